package io.argosy.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.examples.ExamplesCluster;
import io.argosy.wire.testing.Host;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * Runs shell blocks with bash, as a reader would. The {@code argosy} on its PATH hands words and standard input to this
 * process, which spares a JVM for each command, and prints what comes back.
 */
final class Bash implements AutoCloseable {

    private static final long CODE_BLOCK_TIMEOUT_SECONDS = 180;

    private static final String CLI_STUB_SCRIPT = """
            #!/usr/bin/env bash
            call=$(mktemp -d "$ARGOSY_CALLS/XXXXXX")
            cat >"$call/in"
            printf '%s\\0' "$PWD" "$@" >"$call/words"
            exec 3<>"/dev/tcp/127.0.0.1/$ARGOSY_PORT"
            echo "${call##*/}" >&3
            read -r code <&3
            cat "$call/out"
            cat "$call/err" >&2
            exit "$code"
            """;

    private final BiFunction<Path, List<String>, ExamplesCluster.Outcome> cli;
    private final Path directory;
    private final Path callOutputDirectory;
    private final Path binDirectory;
    private final Tables tables = new Tables();
    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    /** Commands of a pipe run side by side. */
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** @param dir an empty one */
    Bash(ExamplesCluster cluster, Path dir) throws IOException {
        this((directory, arguments) -> cluster.run(arguments), dir);
    }

    /** @param cli executes {@code argosy}, given the shell's working directory and the arguments */
    Bash(BiFunction<Path, List<String>, ExamplesCluster.Outcome> cli, Path directory) throws IOException {
        Host.assumeLinux("the GNU tools that the manual's shell blocks use");
        this.cli = cli;
        this.directory = Files.createDirectories(directory.resolve("reader"));
        callOutputDirectory = Files.createDirectories(directory.resolve("calls"));
        binDirectory = Files.createDirectories(directory.resolve("bin"));
        Path argosy = Files.writeString(binDirectory.resolve("argosy"), CLI_STUB_SCRIPT);
        Files.setPosixFilePermissions(argosy, PosixFilePermissions.fromString("rwx------"));
        threads.execute(this::acceptCliCalls);
    }

    /** Runs the commands, each of which must succeed, and returns what they printed. */
    String run(Page.Block block) throws IOException, InterruptedException {
        ExamplesCluster.Outcome outcome = run(block.text(), directory, block.location());
        assertThat(outcome.exitCode())
                .as(
                        "exit code of %s (if no test can run it, put <!-- not run: REASON --> before it), which printed:%n%s",
                        block.location(), outcome.out())
                .isZero();
        return outcome.out();
    }

    /** Runs a script until a command fails. The result has both output streams in {@code out}. */
    ExamplesCluster.Outcome run(String script, Path directory, String where) throws IOException, InterruptedException {
        Path output = Files.createTempFile(callOutputDirectory, "block", ".out");
        String stopAtFailure = "set -e -o pipefail\ntrap 'echo \"FAILED: $BASH_COMMAND\" >&2' ERR\n";
        ProcessBuilder bash = new ProcessBuilder("bash", "-c", stopAtFailure + script + "wait\n")
                .directory(directory.toFile())
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        bash.environment().merge("PATH", binDirectory.toString(), (path, first) -> first + File.pathSeparator + path);
        bash.environment().put("ARGOSY_CALLS", callOutputDirectory.toString());
        bash.environment().put("ARGOSY_PORT", String.valueOf(server.getLocalPort()));
        Process process = bash.start();
        try {
            boolean ended = process.waitFor(CODE_BLOCK_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            String printed = Files.readString(output);
            assertThat(ended).as("%s ends; so far: %s", where, printed).isTrue();
            return new ExamplesCluster.Outcome(process.exitValue(), printed, "");
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    private void acceptCliCalls() {
        while (!server.isClosed()) {
            try {
                Socket call = server.accept();
                threads.execute(() -> serveCliCall(call));
            } catch (IOException e) {
                if (!server.isClosed()) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    private void serveCliCall(Socket socket) {
        try (socket) {
            StringBuilder name = new StringBuilder();
            for (int c = socket.getInputStream().read();
                    c != '\n' && c >= 0;
                    c = socket.getInputStream().read()) {
                name.append((char) c);
            }
            Path call = callOutputDirectory.resolve(name.toString());
            List<String> words = List.of(Files.readString(call.resolve("words")).split("\0"));
            ExamplesCluster.Outcome outcome = cli.apply(Path.of(words.get(0)), arguments(words, call.resolve("in")));
            tables.parseCommandOutput(outcome.out());
            Files.writeString(call.resolve("out"), outcome.out());
            Files.writeString(call.resolve("err"), outcome.err());
            socket.getOutputStream().write((outcome.exitCode() + "\n").getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Files are named from the folder of the shell, which is not that of this process, nor is the standard input. */
    private List<String> arguments(List<String> words, Path input) {
        Path where = Path.of(words.get(0));
        List<String> arguments = new ArrayList<>();
        for (String word : words.subList(1, words.size())) {
            boolean afterFile =
                    !arguments.isEmpty() && arguments.get(arguments.size() - 1).equals("--file");
            if (afterFile) {
                arguments.add((word.equals("-") ? input : where.resolve(word)).toString());
            } else {
                arguments.add(tables.resolvePlaceholder(word));
            }
        }
        return arguments;
    }

    @Override
    public void close() throws IOException {
        server.close();
        threads.shutdownNow();
    }
}
