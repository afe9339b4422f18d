package io.argosy.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Runs the test scripts that use the unmodified RocketMQ Node.js client. All scripts share one npm installation. */
public final class NodeJsScriptRunner {

    private final Path scripts;
    private final Path project;

    private NodeJsScriptRunner(Path scripts, Path project) {
        this.scripts = scripts;
        this.project = project;
    }

    /** Whether the scripts can run: this is a source tree, and Node.js and npm are installed. */
    public static boolean canRun(Path home) {
        return Files.isDirectory(scripts(home)) && succeeds("node", "--version") && succeeds("npm", "--version");
    }

    private static Path scripts(Path home) {
        return home.resolve("chaos-tests/src/main/node").toAbsolutePath();
    }

    private static boolean succeeds(String... command) {
        try {
            return new ProcessBuilder(command).start().waitFor() == 0;
        } catch (IOException notInstalled) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns the scripts if {@code scripts/setup-tests.sh} has installed the client and Node.js can run it. */
    public static Optional<NodeJsScriptRunner> installed(Path home) {
        Path project = home.resolve("target/tools/node-client").toAbsolutePath();
        return Files.exists(project.resolve("installed")) && canRun(home)
                ? Optional.of(new NodeJsScriptRunner(scripts(home), project))
                : Optional.empty();
    }

    /** Installs the client unless it is up to date. */
    public static NodeJsScriptRunner install(Path home) {
        succeeds(home.resolve("scripts/setup-tests.sh").toString(), "node-client");
        return installed(home)
                .orElseThrow(() -> new IllegalStateException("npm cannot install the RocketMQ Node.js client; see "
                        + home.resolve("target/tools/node-client.log")));
    }

    /** @param folder the directory in which the client writes its log */
    public ProcessBuilder command(Path folder, String script, String... arguments) {
        List<String> command =
                new ArrayList<>(List.of("node", scripts.resolve(script).toString()));
        command.addAll(Arrays.asList(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
        builder.environment().put("NODE_PATH", project.resolve("node_modules").toString());
        // The client writes its log under the user's home directory.
        builder.environment().put("HOME", folder.toString());
        return builder;
    }
}
