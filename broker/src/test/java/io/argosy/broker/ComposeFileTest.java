package io.argosy.broker;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.server.config.ConfigSources;
import io.argosy.server.config.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** The three replicas of {@code docs/compose.yaml}. */
final class ComposeFileTest {

    private static final String YAML_MERGE_KEY = "<<";

    @Test
    void replicasFormAGroupThatExternalClientsCanReach() throws IOException {
        Map<?, ?> services = services("outside", "0.0.0.0");
        List<BrokerConfig> replicas = replicas(services);

        assertThat(childMap(services, "namesrv").get("network_mode")).isEqualTo("host");
        assertThat(replicas).extracting(BrokerConfig::replica).containsExactly(1, 2, 3);
        assertThat(replicas).allSatisfy(config -> {
            assertThat(config.replicas()).hasSize(3).isEqualTo(replicas.get(0).replicas());
            HostPort client =
                    requireNonNull(config.replicas().get(config.replica())).client();
            assertThat(client.host()).isEqualTo("outside");
            assertThat(config.listen().client()).isEqualTo(new HostPort("0.0.0.0", client.port()));
        });
    }

    @Test
    void replicasDivideTheDiskOfTheirVolumes() throws IOException {
        assertThat(replicas(services("127.0.0.1", "127.0.0.1")))
                .extracting(config -> config.raft().replicasPerDisk())
                .containsExactly(3, 3, 3);
    }

    /** Access control is off at first. */
    @Test
    void remoteAccessIsOffByDefault() throws IOException {
        Map<?, ?> services = services("127.0.0.1", "127.0.0.1");

        assertThat(childMap(childMap(services, "namesrv"), "environment").get("ARGOSY_CLIENT_HOST"))
                .isEqualTo("127.0.0.1");
        assertThat(replicas(services))
                .extracting(config -> config.listen().client().host())
                .containsOnly("127.0.0.1");
    }

    private static List<BrokerConfig> replicas(Map<?, ?> services) {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(id -> config(childMap(childMap(services, "broker-" + id), "environment")))
                .toList();
    }

    /** Substitutes the two variables, whose defaults come from the file. */
    private static Map<?, ?> services(String host, String listen) throws IOException {
        String text = Files.readString(Path.of("../docs/compose.yaml"))
                .replace("${ARGOSY_HOST:-127.0.0.1}", host)
                .replace("${ARGOSY_LISTEN:-127.0.0.1}", listen);
        Map<?, ?> file = (Map<?, ?>) new Load(LoadSettings.builder().build()).loadFromString(text);
        return childMap(file, "services");
    }

    private static Map<?, ?> childMap(Map<?, ?> parent, String key) {
        return (Map<?, ?>) requireNonNull(parent.get(key), key);
    }

    private static BrokerConfig config(Map<?, ?> environment) {
        Map<String, String> variables = new HashMap<>();
        childMap(environment, YAML_MERGE_KEY).forEach((name, value) -> variables.put("" + name, "" + value));
        environment.forEach((name, value) -> variables.put("" + name, "" + value));
        variables.remove(YAML_MERGE_KEY);
        return BrokerConfigKeys.configOf(
                new ConfigSources(Optional.empty(), variables, List.of()).load(BrokerConfigKeys.ALL));
    }
}
