package io.argosy.broker.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.group.ReadState.Verdict;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.server.session.ClientKind;
import io.argosy.wire.route.HistoryTerms;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader changes while a consumer reads a topic outside its coordinator's broker group. */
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
        assertThat(host.verdictForPushConsumer("remote")).isEqualTo(Verdict.REJECT);
    }

    @Test
    void forcedRecoveryOfTheHostRemovesTheMembersOnce() {
        SimulatedCluster world = new SimulatedCluster(1, PlantedFault.NONE);
        SimulatedConsumer consumer = new SimulatedConsumer("remote", world.start("a"));
        SimulatedLeader host = world.start("b");
        world.refreshRoutes(host);
        host.create("remote");
        world.run(3000);
        world.await(consumer.start());

        host.replica.raft.becomeLeaderInTerm(HistoryTerms.JUMP + 1);
        host.replica.commit(new MarkRestored(1, 1000, Optional.empty(), /* forcedRecovery= */ true));
        world.start("b");
        world.await(consumer.coordinator.cluster.survey());
        var undone = consumer.commit(7, "");
        world.run(8000);
        assertThat(undone).isDone();

        assertThat(consumer.coordinator.service.groups().isInUse("remote")).isFalse();
        SimulatedConsumer successor = new SimulatedConsumer("remote", consumer.coordinator);
        assertThat(world.await(successor.start())).isZero();
        world.run(8000);
        assertThat(world.await(successor.commit(1, ""))).isEmpty();
    }
}
