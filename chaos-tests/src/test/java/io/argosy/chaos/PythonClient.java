package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;

/** The unmodified Python client, from {@code scripts/setup-tests.sh} or the interpreter {@code -Dargosy.python}. */
final class PythonClient {

    private static final Path PACKAGES_DIRECTORY = TestCluster.homePath("target/tools/python-client");

    private final Path directory;
    private final String pythonExecutable;

    private PythonClient(Path directory, String pythonExecutable) {
        this.directory = directory;
        this.pythonExecutable = pythonExecutable;
    }

    /** Skips the test, visibly, where it is not installed. */
    static PythonClient find() throws IOException {
        Path directory = Files.createDirectories(TestCluster.workPath("python-client"));
        String given = System.getProperty("argosy.python", "");
        if (!given.isEmpty()) {
            return new PythonClient(directory, given);
        }
        Assumptions.assumeTrue(
                Files.exists(PACKAGES_DIRECTORY.resolve("installed")),
                "SKIPPED: needs the RocketMQ Python client; run scripts/setup-tests.sh");
        return new PythonClient(directory, "python3");
    }

    /** Runs a script to its end and returns what it printed. */
    String run(int secondsMax, String script, String... arguments) throws IOException, InterruptedException {
        List<String> command = command(script, arguments);
        Process process = processBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(outputFile().toFile())
                .start();
        if (!process.waitFor(secondsMax, TimeUnit.SECONDS)) {
            process.destroyForcibly().waitFor();
        }
        String printed = Files.readString(outputFile());
        assertThat(process.exitValue()).as("%s%n%s", command, printed).isZero();
        return printed;
    }

    /** The caller reads what the script prints, and ends it. */
    Process start(String script, String... arguments) throws IOException {
        return processBuilder(command(script, arguments))
                .redirectError(outputFile().toFile())
                .start();
    }

    private List<String> command(String script, String... arguments) {
        Path scripts = TestCluster.homePath("chaos-tests/src/test/python");
        List<String> command = new ArrayList<>(
                List.of(pythonExecutable, scripts.resolve(script).toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    private ProcessBuilder processBuilder(List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        // The client writes its log below the user's home.
        builder.environment().put("HOME", directory.toString());
        builder.environment().put("PYTHONPATH", PACKAGES_DIRECTORY.toString());
        return builder;
    }

    private Path outputFile() {
        return directory.resolve("out.log");
    }
}
