package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;

/** The unmodified Node.js client. What its scripts print, and the client's log, is in a folder of the test class. */
final class NodeClient {

    private final NodeJsScriptRunner scriptRunner;
    private final Path directory;
    private final List<Process> startedProcesses = new ArrayList<>();
    private Map<String, String> environment = Map.of();

    private NodeClient(NodeJsScriptRunner scriptRunner, Path directory) {
        this.scriptRunner = scriptRunner;
        this.directory = directory;
    }

    /** For scripts that are started from now on. */
    void environment(Map<String, String> variables) {
        environment = Map.copyOf(variables);
    }

    /** Skips the test, visibly, where Node.js is not there. */
    static NodeClient find(String name) throws Exception {
        Optional<NodeJsScriptRunner> scripts = NodeJsScriptRunner.findInstalled(TestCluster.homePath());
        Assumptions.assumeTrue(
                scripts.isPresent(), "SKIPPED: needs Node.js and its RocketMQ client; run scripts/setup-tests.sh");
        Path directory = TestCluster.workPath(name);
        RunDirectoryCleaner.delete(directory);
        Files.createDirectories(directory);
        return new NodeClient(scripts.orElseThrow(), directory);
    }

    /** Runs a script to its end and returns what it printed. */
    String run(int secondsMax, String... scriptAndArguments) throws Exception {
        Path out = directory.resolve("out.log");
        Path err = directory.resolve("err.log");
        Process process = processBuilder(scriptAndArguments)
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        String command = String.join(" ", scriptAndArguments);
        if (!process.waitFor(secondsMax, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError(command + " took longer than " + secondsMax + " s");
        }
        assertThat(process.exitValue())
                .as("%s%n%s%n%s", command, Files.readString(out), Files.readString(err))
                .isZero();
        return Files.readString(out);
    }

    /** Starts a script that goes on until its standard input ends; what it prints is added to that file. */
    Process start(String log, String... scriptAndArguments) throws IOException {
        Process process = processBuilder(scriptAndArguments)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(directory.resolve(log).toFile()))
                .redirectError(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(log + ".err").toFile()))
                .start();
        startedProcesses.add(process);
        return process;
    }

    /** Ends what {@link #start} has started. */
    void stop() throws IOException, InterruptedException {
        for (Process process : startedProcesses) {
            process.getOutputStream().close();
        }
        for (Process process : startedProcesses) {
            if (!process.waitFor(10, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor();
            }
        }
        startedProcesses.clear();
    }

    /** What was printed to a file of {@link #start}, by lines. */
    List<String> lines(String log) throws IOException {
        String printed = Files.readString(directory.resolve(log));
        // The last line may be incomplete.
        return printed.substring(0, printed.lastIndexOf('\n') + 1).lines().toList();
    }

    /** Returns the message bodies that {@code consume.js} has printed. */
    Set<String> bodies(String... logs) throws IOException {
        Set<String> bodies = new TreeSet<>();
        for (String log : logs) {
            lines(log).forEach(line -> bodies.add(line.split(" ", 3)[2]));
        }
        return bodies;
    }

    void clear(String log) throws IOException {
        Files.writeString(directory.resolve(log), "");
    }

    private ProcessBuilder processBuilder(String... scriptAndArguments) {
        String[] arguments = Arrays.copyOfRange(scriptAndArguments, 1, scriptAndArguments.length);
        ProcessBuilder builder = scriptRunner.command(directory, scriptAndArguments[0], arguments);
        builder.environment().putAll(environment);
        return builder;
    }
}
