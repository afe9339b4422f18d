package io.argosy.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.sim.SimulatedHost;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.HeartbeatResponse;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.Settings;
import io.argosy.wire.protocol.Statuses;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BrokerSessionsTest {

    private record IdleClient(ClientType type) implements BrokerSessions.Owner {
        @Override
        public Settings.Builder settings() {
            return Settings.newBuilder();
        }

        @Override
        public void onSettings(Settings settings) {}
    }

    @ParameterizedTest
    @CsvSource({"PUSH_CONSUMER, 1", "PRODUCER, 0"})
    void onlyAPushConsumerSendsAHeartbeatOneSecondAfterADisconnect(ClientType type, int expected) {
        SimulatedLink simulation = new SimulatedLink();
        SimulatedHost broker = simulation.group.hosts().get(0);
        AtomicInteger heartbeats = new AtomicInteger();
        broker.registerUnaryMethod(MessagingServiceGrpc.getHeartbeatMethod(), request -> {
            heartbeats.incrementAndGet();
            return HeartbeatResponse.newBuilder().setStatus(Statuses.OK).build();
        });
        new BrokerSessions(simulation.link, simulation.signer, new IdleClient(type)).ensureSession("g1");
        simulation.time.advance(Duration.ofSeconds(1));

        simulation.network.disconnect(broker);

        simulation.time.advance(Duration.ofMillis(900));
        assertThat(heartbeats).hasValue(0);
        simulation.time.advance(Duration.ofMillis(600));
        assertThat(heartbeats).hasValue(expected);
    }
}
