package io.argosy.chaos.helm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;

/** A set of Linux namespaces, which an idle process keeps alive until they are closed or the test JVM ends. */
final class Namespaces implements AutoCloseable {

    private final Process holderProcess;

    /** @param command enters new network, mount and UTS namespaces, prints "ready", and then reads its input */
    Namespaces(List<String> command) throws IOException {
        holderProcess = new ProcessBuilder(command).redirectErrorStream(true).start();
        String line = holderProcess.inputReader().readLine();
        if (!"ready".equals(line)) {
            close();
        }
        assertThat(line).as("the output of %s", command).isEqualTo("ready");
    }

    long pid() {
        return holderProcess.pid();
    }

    /** Returns a command line that runs a program in these namespaces. */
    List<String> nsenterCommand(String... command) {
        return Programs.concat(List.of("nsenter", "--target=" + pid(), "--net", "--mount", "--uts"), command);
    }

    /** Runs a program that must succeed. */
    void run(String input, String... command) throws IOException, InterruptedException {
        Programs.run(new ProcessBuilder(nsenterCommand(command)), input).assertSucceeded();
    }

    @Override
    public void close() {
        Programs.kill(holderProcess);
    }
}
