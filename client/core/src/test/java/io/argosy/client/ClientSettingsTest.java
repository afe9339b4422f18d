package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.argosy.client.internal.ClientSettings;
import io.argosy.client.internal.HostPort;
import io.argosy.client.sim.LoopbackCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An empty or malformed setting selects the default or is rejected at once. It never looks like a network failure. */
final class ClientSettingsTest {

    private static final Path EMPTY_PATH = Path.of("");

    @AutoClose
    private final LoopbackCluster cluster = new LoopbackCluster(1);

    private final ArgosyClient.Builder builder = LoopbackCluster.clientBuilder(cluster.allEndpoints());

    ClientSettingsTest() throws IOException {}

    @Test
    void blankSettingsCountAsUnsetButBlankCertificatePathsEnableTls() {
        try (ArgosyClient client = builder.namespace(" ")
                .accessKey("", "")
                .trustedCertificates(EMPTY_PATH)
                .certificate(EMPTY_PATH, EMPTY_PATH)
                .build()) {
            ClientSettings settings = client.link().settings();

            assertThat(settings.namespace()).isEmpty();
            assertThat(settings.accessKey()).isEmpty();
            assertThat(settings.trustedCertificates()).isEmpty();
            assertThat(settings.certificate()).isEmpty();
            assertThat(settings.tls()).isTrue();
        }
    }

    private static void assertRejected(Runnable setting, String error) {
        assertThatIllegalArgumentException().isThrownBy(setting::run).withMessageContaining(error);
    }

    @Test
    void incompleteSettingPairsAndValuesWithLineBreaksAreRejected() {
        assertRejected(() -> builder.accessKey("shop", ""), "the secret key is empty");
        assertRejected(() -> builder.accessKey("", "secret"), "the access key is empty");
        assertRejected(() -> builder.certificate(Path.of("shop.pem"), EMPTY_PATH), "the key path is empty");
        assertRejected(() -> builder.accessKey("shop\n", "secret"), "line break");
        assertRejected(() -> builder.namespace("shop\n"), "line break");
    }

    @ParameterizedTest
    @ValueSource(strings = {"${HOST}:8081", "broker..svc:8081", "http://broker:8081", "broker/path"})
    void malformedHostIsRejected(String endpoints) {
        assertRejected(() -> builder.endpoints(endpoints), "no valid host name");
    }

    @Test
    void unusualHostsAreValid() {
        assertThat(HostPort.parseList("my_broker_1,[::1]:1,fe80::1%eth0,broker.svc.,3f2a9c"))
                .allMatch(HostPort::hasValidHost);
    }

    @Test
    void firstSendWaitsForTheRouteEvenIfTheMaxBlockTimeIsZero() {
        cluster.createTopic("t", 1);
        try (ArgosyClient client = builder.build()) {
            Producer producer = client.producer().buffer(1 << 20, Duration.ZERO).build();

            assertThat(producer.send(Message.of("t", new byte[1])).queueOffset())
                    .isZero();
        }
    }
}
