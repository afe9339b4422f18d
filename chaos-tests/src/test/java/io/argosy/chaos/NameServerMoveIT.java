package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves a name server to another IP address under the same name, with the default DNS caches of the JVM and gRPC. */
@LongRun
class NameServerMoveIT {

    private final List<Process> processes = new ArrayList<>();
    private final Path directory;
    private final Path hostsFile;
    private final Map<String, String> environment;

    NameServerMoveIT(@TempDir Path directory) {
        this.directory = directory;
        hostsFile = directory.resolve("hosts");
        String options = String.join(" ", TestCluster.JVM_FLAGS) + " -Djdk.net.hosts.file=" + hostsFile;
        environment = Map.of("ARGOSY_JAVA_OPTS", options, "JAVA_OPTS", options, "ARGOSY_PROFILE", "none");
    }

    @AfterEach
    void stopProcesses() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Test
    void brokerAndProducerReconnectWithoutARestartOrAFailedSend() throws Exception {
        Files.writeString(hostsFile, "127.0.0.1 names.test");
        try (TestCluster cluster = TestCluster.start("namesrv-move", 1, environment)) {
            int port = cluster.replicaPort(0);
            Path config = cluster.directory().resolve("broker-1.yaml");
            Files.writeString(config, Files.readString(config).replace("namesrv: 127.0.0.1", "namesrv: names.test"));
            cluster.restart(1);
            Process producer = start("produce", "moved", "--file=-", "--endpoints=names.test:" + port, "--timeout=60s");
            try (PrintStream lines = new PrintStream(producer.getOutputStream(), true, UTF_8)) {
                lines.println("before");
                await().ignoreExceptions()
                        .until(() -> cluster.runCli("consume", "moved", "--group=g", "--count=1")
                                .contains("before"));

                cluster.killNameServers();
                Files.writeString(hostsFile, "127.0.0.2 names.test");
                start(
                        "namesrv",
                        "--config",
                        cluster.directory().resolve("namesrv.yaml").toString(),
                        "--client.host=127.0.0.2",
                        "--registration.host=127.0.0.2");

                await().atMost(Duration.ofMinutes(2))
                        .pollInterval(Duration.ofSeconds(1))
                        .ignoreExceptions()
                        .untilAsserted(() -> {
                            lines.println("during");
                            try (InputStream metrics = URI.create("http://127.0.0.1:" + (port + 2) + "/metrics")
                                    .toURL()
                                    .openStream()) {
                                assertThat(new String(metrics.readAllBytes(), UTF_8))
                                        .contains("argosy_namesrv_groups 1")
                                        .containsPattern("argosy_client_connections [1-9]");
                            }
                        });
            }
            assertThat(producer.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(producer.exitValue())
                    .as(Files.readString(directory.resolve("produce")))
                    .isZero();
        }
    }

    private Process start(String... arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(TestCluster.requiredProperty("argosy.home") + "/scripts/argosy")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(arguments[0]).toFile());
        builder.command().addAll(List.of(arguments));
        builder.environment().putAll(environment);
        Process process = builder.start();
        processes.add(process);
        return process;
    }
}
