package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.pending.PendingMessageTable.CancelResult;
import io.argosy.proto.v2.MessageType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A recall succeeds only if every host of its topic has stored it. */
final class RecallAcrossBrokerGroupsTest {
    private static final String TOPIC = "bills";
    private static final int TOPIC_ID = 2;
    private static final long DUE_SECONDS = 1_700_003_600;

    private final SimulatedCluster world = new SimulatedCluster(1, PlantedFault.NONE);
    private long ticket;

    @BeforeEach
    void storeACopyInTwoOfThreeBrokerGroups() {
        world.clockSkewMillis = 1;
        world.startWithTopics(List.of("g1", "g2", "g3"));
        ticket = sendDelayed(world.leader("g1").replica);
        sendDelayed(world.leader("g2").replica);
        world.run(6000);
    }

    @Test
    void recallFailsUntilAnIsolatedHostIsBack() {
        world.isolated.add("g2");
        assertThat(recall()).isInstanceOf(Outcome.Rejected.class);
        assertThat(hasRecall("g1")).isTrue();
        assertThat(hasRecall("g2")).isFalse();

        world.isolated.clear();
        world.run(6000);

        assertThat(recall().isDone()).isTrue();
        assertThat(hasRecall("g2")).isTrue();
    }

    @Test
    void recallSucceedsWithoutABrokerGroupThatLacksTheTopic() {
        world.isolated.add("g3");

        assertThat(recall().isDone()).isTrue();
        assertThat(hasRecall("g2")).isTrue();
    }

    private static long sendDelayed(LeaderFixture host) {
        var properties = propertiesWithId("a")
                .setMessageType(MessageType.DELAY)
                .setDeliveryTimestamp(Timestamp.newBuilder().setSeconds(DUE_SECONDS));
        String handle = host.send(sendRequest(textMessage(TOPIC, properties, "body")))
                .getEntries(0)
                .getRecallHandle();
        return RecallHandle.decode(handle).orElseThrow().delayedMessageTicket();
    }

    private Outcome<CancelResult> recall() {
        var outcome = new CompletableFuture<Outcome<CancelResult>>();
        world.leader("g1").recalls.recall(TOPIC_ID, ticket, outcome::complete);
        return world.await(outcome);
    }

    private boolean hasRecall(String group) {
        return world.leader(group).replica.pendingTable.recalls().hasRecallsAround(TOPIC_ID, DUE_SECONDS * 1000);
    }
}
