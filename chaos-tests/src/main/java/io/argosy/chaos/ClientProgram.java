package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.wire.grpc.DaemonThreads;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A client in a child process, such as {@code ClassicProgram} or {@code send.js}. It reads commands and prints events,
 * each as one line of words that are separated by tabs.
 */
public final class ClientProgram implements AutoCloseable {

    private final Process process;
    private final PrintWriter commands;
    private final CompletableFuture<Void> output;
    private volatile boolean stoppedSending;

    /**
     * @param log the file to which the program's standard error is appended
     * @param listener receives the words of each line, including lines that the client library prints
     */
    public ClientProgram(ProcessBuilder command, Path log, Consumer<String[]> listener) throws IOException {
        process = command.redirectError(Redirect.appendTo(log.toFile())).start();
        commands = new PrintWriter(process.outputWriter(UTF_8), true);
        output = CompletableFuture.runAsync(
                () -> readOutput(listener),
                task -> DaemonThreads.named("client-output").newThread(task).start());
    }

    private void readOutput(Consumer<String[]> listener) {
        process.inputReader(UTF_8).lines().map(line -> line.split("\t", -1)).forEach(words -> {
            listener.accept(words);
            if (words[0].equals("> stopped")) {
                stoppedSending = true;
            }
        });
    }

    /** Has no effect if the program has exited, which {@link #output} reports. */
    public void sendCommand(String... words) {
        commands.println(String.join("\t", words));
    }

    /** Returns whether the program has completed its last send after the command {@code stop}. */
    public boolean hasStoppedSending() {
        return stoppedSending;
    }

    /** Makes the program exit after the commands that were sent. */
    public void endInput() {
        commands.close();
    }

    /** Completes when the program's output ends, and fails if the listener throws. */
    public CompletableFuture<Void> output() {
        return output;
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
