package io.argosy.chaos.helm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerMain;
import io.argosy.namesrv.NamesrvMain;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.process.ServerLauncher;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/**
 * One JVM that runs {@code --check} for many server configurations. Unlike the test's JVM, it has an empty hosts file,
 * so it sends no DNS queries for the names of the Services.
 */
final class ConfigCheckProcess implements AutoCloseable {

    private static final String RESULT_PREFIX = "exit code ";

    private final Process process;

    ConfigCheckProcess() throws IOException {
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Dkeystore.pkcs12.keyPbeIterationCount=1",
                        "-Djdk.net.hosts.file=/dev/null",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ConfigCheckProcess.class.getName())
                .redirectErrorStream(true)
                .start();
    }

    /** Asserts that the {@code broker} or {@code namesrv} in the pod accepts the file, and returns its output. */
    String check(String server, String pod, Path file) throws IOException {
        process.outputWriter(UTF_8)
                .append(server + " " + pod + " " + file + "\n")
                .flush();
        BufferedReader lines = process.inputReader(UTF_8);
        StringBuilder output = new StringBuilder();
        String line = lines.readLine();
        while (line != null && !line.startsWith(RESULT_PREFIX)) {
            output.append(line).append('\n');
            line = lines.readLine();
        }
        assertThat(line).as("%s", output).isEqualTo(RESULT_PREFIX + 0);
        return output.toString();
    }

    @Override
    public void close() {
        Programs.kill(process);
    }

    public static void main(String[] args) {
        new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().forEach(line -> {
            String[] words = line.split(" ", 3);
            ServerLauncher launcher = words[0].equals("namesrv")
                    ? NamesrvMain.launcher()
                    : BrokerMain.launcher(new FileSystemDisk(), InstantSource.system());
            var result = launcher.start(
                    List.of("--config", words[2], "--check"), Map.of("ARGOSY_SELF", words[1]), System.out, System.err);
            System.out.println(RESULT_PREFIX + result.exitCode().value());
        });
    }
}
