package io.argosy.broker.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.server.session.ClientKind;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The coordinator's broker group gets a new leader while a consumer reads a topic of another broker group. */
final class CoordinatorFailoverTest {

    @ParameterizedTest
    @ValueSource(ints = {0, 8000})
    void membersKeepTheirTopicBesideALaterConsumerOfAnotherProtocol(int millisBeforeCommit) {
        SimulatedCluster world = new SimulatedCluster(1, PlantedFault.NONE);
        SimulatedConsumer consumer = new SimulatedConsumer("remote", world.start("a"));
        SimulatedLeader host = world.start("b");
        world.refreshRoutes(host);
        host.create("remote");
        world.run(3000);
        world.await(consumer.start());
        host.clients.onActivity("push", ClientKind.PUSH_CONSUMER, "remote");

        consumer.coordinator = world.start("a");
        world.await(consumer.coordinator.cluster.survey());
        world.run(millisBeforeCommit);

        assertThat(world.await(consumer.commit(1, ""))).isEmpty();
        assertThat(host.coordinator.isConsuming("remote", "remote")).isTrue();
    }
}
