package io.argosy.cli.migrate.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A running program that uses RocketMQ's client, and that stops when its input closes. */
public record ClientProgram(Process process, Path outputFile) {

    /** Returns the further words of each complete output line that begins with the word. */
    public List<List<String>> lines(String firstWord) {
        return output().lines()
                .filter(line -> line.startsWith(firstWord + ' '))
                .map(line -> List.of(line.substring(firstWord.length() + 1).split(" ", -1)))
                .toList();
    }

    public String output() {
        try {
            String text = Files.readString(outputFile);
            return text.substring(0, text.lastIndexOf('\n') + 1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public ClientProgram awaitExit() throws InterruptedException {
        assertThat(process.waitFor(5, TimeUnit.MINUTES) && process.exitValue() == 0)
                .withFailMessage(() -> "the program did not end successfully:\n" + output())
                .isTrue();
        return this;
    }

    /** Returns when an orderly consumer has received its last message. */
    public void pause() throws IOException {
        process.getOutputStream().write('\n');
        process.getOutputStream().flush();
        await().until(() -> !lines("paused").isEmpty());
    }

    /** Stops the program in an orderly way, so that a consumer commits its offsets. */
    public ClientProgram stop() throws IOException, InterruptedException {
        process.getOutputStream().close();
        return awaitExit();
    }
}
