package io.argosy.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.backup.Site;
import io.argosy.cli.migrate.source.ClientProgram;
import io.argosy.cli.migrate.source.NetworkNamespace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs {@code argosy migrate rocketmq} as processes, which a test can kill. */
final class MigrationTool {

    static final Duration WAIT = Duration.ofMinutes(5);

    private final Site site;
    private final Path directory;
    private int processCount;

    MigrationTool(Site site, Path directory) {
        this.site = site;
        this.directory = directory;
    }

    /** Returns the command that starts the CLI with a small heap. */
    static List<String> argosy() {
        List<String> command = NetworkNamespace.java("160m", System.getProperty("java.class.path"));
        command.add("io.argosy.cli.ArgosyMain");
        return command;
    }

    /** Starts a process whose environment selects the cluster. */
    ClientProgram startProcess(List<String> command) throws IOException {
        Path output = directory.resolve("tool-" + processCount++ + ".log");
        var builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("ARGOSY_PROFILE", "none");
        builder.environment().put("ARGOSY_ENDPOINTS", site.endpoints());
        builder.environment()
                .put("ARGOSY_SECRET_FILE", site.runner().secretFile().toString());
        return new ClientProgram(builder.start(), output);
    }

    /** @param arguments separated by spaces */
    ClientProgram start(String arguments) throws IOException {
        List<String> command = argosy();
        command.addAll(List.of(("migrate rocketmq " + arguments).split(" ", -1)));
        return startProcess(command);
    }

    /** Returns the output of a command that must succeed. */
    String run(String arguments) throws IOException, InterruptedException {
        String output = start(arguments).awaitExit().output();
        System.out.println("argosy migrate rocketmq " + arguments + ":\n" + output);
        return output;
    }

    static void awaitOutput(ClientProgram program, String text) {
        await().atMost(WAIT)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> !program.process().isAlive() || program.output().contains(text));
        assertThat(program.output()).contains(text);
    }

    static void kill(ClientProgram program) {
        program.process().destroyForcibly().onExit().join();
    }
}
