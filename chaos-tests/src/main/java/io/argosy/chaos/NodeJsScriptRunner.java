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

    private final Path scriptsDirectory;
    private final Path projectDirectory;

    private NodeJsScriptRunner(Path scriptsDirectory, Path projectDirectory) {
        this.scriptsDirectory = scriptsDirectory;
        this.projectDirectory = projectDirectory;
    }

    /** Returns whether {@code home} is a source checkout, and Node.js and npm are installed. */
    public static boolean canRun(Path home) {
        return Files.isDirectory(scriptsDirectory(home))
                && commandSucceeds("node", "--version")
                && commandSucceeds("npm", "--version");
    }

    private static Path scriptsDirectory(Path home) {
        return home.resolve("chaos-tests/src/main/node").toAbsolutePath();
    }

    private static boolean commandSucceeds(String... command) {
        try {
            return new ProcessBuilder(command).start().waitFor() == 0;
        } catch (IOException notInstalled) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns empty if Node.js or its RocketMQ client from {@code scripts/setup-tests.sh} is missing. */
    public static Optional<NodeJsScriptRunner> findInstalled(Path home) {
        Path project = home.resolve("target/tools/node-client").toAbsolutePath();
        return Files.exists(project.resolve("installed")) && canRun(home)
                ? Optional.of(new NodeJsScriptRunner(scriptsDirectory(home), project))
                : Optional.empty();
    }

    /** Installs the RocketMQ Node.js client, unless it is already up to date, and returns a script runner. */
    public static NodeJsScriptRunner install(Path home) {
        commandSucceeds(home.resolve("scripts/setup-tests.sh").toString(), "node-client");
        return findInstalled(home)
                .orElseThrow(() -> new IllegalStateException("npm cannot install the RocketMQ Node.js client; see "
                        + home.resolve("target/tools/node-client.log")));
    }

    /**
     * Returns a process builder that runs the given Node.js test script.
     *
     * @param directory the working directory, in which the RocketMQ Node.js client also writes its log
     */
    public ProcessBuilder command(Path directory, String script, String... arguments) {
        List<String> command =
                new ArrayList<>(List.of("node", scriptsDirectory.resolve(script).toString()));
        command.addAll(Arrays.asList(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        builder.environment()
                .put("NODE_PATH", projectDirectory.resolve("node_modules").toString());
        // The RocketMQ Node.js client writes its log under $HOME, so point HOME at the test's directory.
        builder.environment().put("HOME", directory.toString());
        return builder;
    }
}
