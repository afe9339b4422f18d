package io.argosy.chaos.helm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;

/** A set of Linux namespaces, which an idle process keeps alive until they are closed or the test JVM ends. */
final class Namespaces implements AutoCloseable {

    private final Process holder;

    /** @param command enters new network, mount and UTS namespaces, prints "ready", and then reads its input */
    Namespaces(List<String> command) throws IOException {
        holder = new ProcessBuilder(command).redirectErrorStream(true).start();
        String line = holder.inputReader().readLine();
        if (!"ready".equals(line)) {
            close();
        }
        assertThat(line).as("the output of %s", command).isEqualTo("ready");
    }

    long pid() {
        return holder.pid();
    }

    /** Returns a command line that runs a program in these namespaces. */
    List<String> enter(String... command) {
        return Programs.concat(List.of("nsenter", "--target=" + pid(), "--net", "--mount", "--uts"), command);
    }

    /** Runs a program that must succeed. */
    void run(String input, String... command) throws IOException, InterruptedException {
        Programs.run(new ProcessBuilder(enter(command)), input).succeeded();
    }

    @Override
    public void close() {
        Programs.kill(holder);
    }
}
