package io.argosy.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class ListenAddressKeysTest {

    private static final ConfigValueType<String> HOST = ConfigValueType.text(Pattern.compile("\\S+"), "a host");
    private static final ConfigKey<String> CLIENT_HOST = ConfigKey.of("client.host", HOST, "127.0.0.1", "Host");
    private static final ConfigKey<Integer> CLIENT_PORT =
            ConfigKey.of("client.port", ConfigValueType.integer(0, 65535), 8081, "Port");
    private static final ConfigKey<String> PEER_HOST = ConfigKey.of("peer.host", HOST, "127.0.0.1", "Host");
    private static final ConfigKey<Integer> PEER_PORT =
            ConfigKey.of("peer.port", ConfigValueType.integer(0, 65535), 8082, "Port");

    private static List<String> conflicts(String yaml) {
        ResolvedConfig config = new ConfigSources(Optional.of(YamlFile.parse("broker.yaml", yaml)), Map.of(), List.of())
                .load(List.of(CLIENT_HOST, CLIENT_PORT, PEER_HOST, PEER_PORT));
        return ListenAddressKeys.portConflicts(
                config,
                List.of(new ListenAddressKeys(CLIENT_HOST, CLIENT_PORT), new ListenAddressKeys(PEER_HOST, PEER_PORT)));
    }

    @Test
    void portConflictIsReportedWithItsConfigLine() {
        assertThat(conflicts("peer.port: 8081"))
                .containsExactly(
                        "broker.yaml:1:12: peer.port: client.port and peer.port must be two ports, and both are"
                                + " 8081; there are peer.port=8081 (broker.yaml:1:12), client.port=8081 (default)");
        assertThat(conflicts("client.port: 8082"))
                .singleElement()
                .asString()
                .startsWith("broker.yaml:1:14: client.port");
        assertThat(conflicts("peer.port: 8081\npeer.host: 0.0.0.0")).hasSize(1);
    }

    @Test
    void differentHostsOrEphemeralPortsDoNotConflict() {
        assertThat(conflicts("peer.port: 8081\npeer.host: 10.0.0.1")).isEmpty();
        assertThat(conflicts("peer.port: 0\nclient.port: 0")).isEmpty();
        assertThat(conflicts("peer.port: 8083")).isEmpty();
    }
}
