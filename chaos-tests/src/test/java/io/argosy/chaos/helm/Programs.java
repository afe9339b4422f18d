package io.argosy.chaos.helm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Finds and runs external programs. */
final class Programs {

    static final Path HOME = Path.of(System.getProperty("argosy.home"));

    private static final int TIMEOUT_SECONDS = 180;

    record Result(int exitCode, String out, String err) {

        /** Asserts that the program succeeded, and returns its standard output. */
        String assertSucceeded() {
            assertThat(exitCode).as("exit code after:%n%s%s", out, err).isZero();
            return out;
        }

        /** Asserts that the program failed, and returns all its output. */
        String assertFailed() {
            assertThat(exitCode).as("exit code after:%n%s%s", out, err).isNotZero();
            return out + err;
        }
    }

    private Programs() {}

    /** Returns a program that {@code scripts/setup-tests.sh TOOL} provides, or skips the test. */
    static String findProgramOrSkipTest(String tool, String program) {
        Optional<Path> found = Stream.concat(
                        Stream.of(HOME.resolve("target/tools/" + tool + "/bin").toString()),
                        Arrays.stream(System.getenv("PATH").split(File.pathSeparator, -1)))
                .map(directory -> Path.of(directory, program))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(found.isPresent(), "SKIPPED: needs " + program + "; run scripts/setup-tests.sh " + tool);
        return found.orElseThrow().toString();
    }

    static List<String> concat(List<String> first, String... rest) {
        return Stream.concat(first.stream(), Stream.of(rest)).toList();
    }

    static Result run(List<String> command) throws IOException, InterruptedException {
        return run(new ProcessBuilder(command), "");
    }

    static Result run(ProcessBuilder builder, String input) throws IOException, InterruptedException {
        Path out = Files.createTempFile("argosy-chart", ".out");
        Path err = Files.createTempFile("argosy-chart", ".err");
        Process process =
                builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
        try {
            try (var writer = process.outputWriter()) {
                writer.write(input);
            }
            assertThat(process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS))
                    .as("%s ends; its errors: %s", builder.command(), Files.readString(err))
                    .isTrue();
            return new Result(process.exitValue(), Files.readString(out), Files.readString(err));
        } finally {
            kill(process);
            Files.delete(out);
            Files.delete(err);
        }
    }

    /** Starts a program that appends all its output to a log file. */
    static Process start(List<String> command, Path log) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    /** Kills a process with its descendants, and waits for its end. */
    static void kill(Process process) {
        if (process.isAlive()) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().onExit().join();
        }
    }
}
