package io.argosy.namesrv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.server.config.ConfigDocsGenerator;
import io.argosy.server.config.ConfigKey;
import io.argosy.server.config.ConfigSources;
import io.argosy.server.config.HostPort;
import io.argosy.wire.tls.ServerTlsConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class NamesrvConfigTest {

    private static final Path DOCUMENT = Path.of("../docs/reference/configuration.md");

    @Test
    void defaultsMatchTheDocumentedValues() {
        NamesrvConfig config =
                NamesrvConfig.of(new ConfigSources(Optional.empty(), Map.of(), List.of("secretFile=cluster.secret"))
                        .load(NamesrvConfig.KEYS));

        assertThat(config)
                .isEqualTo(new NamesrvConfig(
                        new HostPort("127.0.0.1", 8081),
                        new HostPort("127.0.0.1", 8082),
                        new HostPort("127.0.0.1", 8083),
                        Path.of("cluster.secret"),
                        Duration.ofSeconds(10),
                        Duration.ofMinutes(2),
                        ServerTlsConfig.DEFAULT,
                        true));
    }

    @Test
    void certificateWithoutItsKeyIsRejected() {
        assertThatThrownBy(() -> NamesrvConfig.of(new ConfigSources(
                                Optional.empty(),
                                Map.of(),
                                List.of("secretFile=cluster.secret", "client.tlsCertificate=chain.pem"))
                        .load(NamesrvConfig.KEYS)))
                .hasMessageContaining("client.tlsCertificate and client.tlsKey must be set together");
    }

    /** Rewritten with {@code -Ddocs.rewrite=true}. */
    @Test
    void everyKeyIsDocumented() throws Exception {
        String document = Files.readString(DOCUMENT);
        String expected = ConfigDocsGenerator.replaceMarkedSection(document, "namesrv", renderKeys(document));
        if (Boolean.getBoolean("docs.rewrite")) {
            Files.writeString(DOCUMENT, expected);
        } else {
            assertThat(document).isEqualTo(expected);
        }
    }

    /** Only names the keys whose rows the broker's table already has. */
    private static String renderKeys(String document) {
        String brokerTable = document.substring(document.indexOf("<!-- begin broker -->"));
        String header = ConfigDocsGenerator.renderMarkdown(List.of());
        Map<Boolean, List<ConfigKey<?>>> bySharing = NamesrvConfig.KEYS.stream()
                .collect(Collectors.partitioningBy(key -> brokerTable.contains(
                        ConfigDocsGenerator.renderMarkdown(List.of(key)).substring(header.length()))));
        return ConfigDocsGenerator.renderMarkdown(bySharing.getOrDefault(false, List.of()))
                + bySharing.getOrDefault(true, List.of()).stream()
                        .map(key -> "`" + key.name() + "`")
                        .collect(Collectors.joining(
                                ", ", "\nThese keys are the same as [for a broker](#broker-keys): ", ".\n"));
    }
}
