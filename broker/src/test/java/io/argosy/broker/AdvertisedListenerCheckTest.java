package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.server.doctor.SystemCheckResult;
import io.argosy.server.doctor.SystemCheckResult.Verdict;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdvertisedListenerCheckTest {

    private static final Map<String, String> HOSTS = Map.of("mq1", "127.0.1.1", "mq2", "203.0.113.2");

    @ParameterizedTest
    @CsvSource({"0.0.0.0, ADVICE, /etc/hosts", "mq1, PROBLEM, client.host: 0.0.0.0"})
    void advertisedNameThatResolvesToLoopbackIsReported(
            String listen, Verdict verdict, String fix, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("broker.yaml"), """
                replica: 1
                replicas:
                  1: {client: "mq1:10911", peer: "mq1:10912", admin: "mq1:10913"}
                  2: {client: "mq2:10911", peer: "mq2:10912", admin: "mq2:10913"}
                dataFolder: data
                secretFile: secret
                client.host: %s
                """.formatted(listen));
        AdvertisedListenerCheck check = new AdvertisedListenerCheck(
                BrokerConfigFile.read(Optional.of(file), Map.of()),
                address -> new InetSocketAddress(HOSTS.getOrDefault(address.host(), address.host()), address.port()));

        SystemCheckResult client = check.runAll().get(0);

        assertThat(client.verdict()).isEqualTo(verdict);
        assertThat(client.formatLine()).contains("mq1 resolves to a loopback address", fix);
    }
}
