package io.argosy.broker.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.leader.consume.ConsumerMetadataReplicator;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.ProposeResult;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ConsumeModeTrackerTest implements LeadershipView {

    private final ReplicatedState state = ReplicatedState.of(new InMemoryStateStore());
    private final SingleNodeRaft raft = new SingleNodeRaft(state.machine());
    private long term = 1;
    private long nowNanos;
    private boolean featureOn = true;

    private final ConsumerMetadataReplicator replicator = new ConsumerMetadataReplicator(
            state.consumers(),
            new CommandProposer(raft, state.machine()::result),
            this,
            () -> featureOn,
            Runnable::run,
            InstantSource.fixed(Instant.EPOCH));
    private final ConsumeModeTracker groups = new ConsumeModeTracker(replicator, () -> List.of("g"), () -> nowNanos);

    @Override
    public View view() {
        return new View(term, Optional.empty(), true);
    }

    @Override
    public void onChange(Runnable listener) {}

    private void advanceTime(Duration time) {
        nowNanos += time.toNanos();
    }

    @Test
    void userWithManyUnreplicatedRecordsDoesNotDisplaceThoseOfOthers() {
        featureOn = false;
        groups.setBroadcasts("quiet", "g", true);

        for (int i = 0; i < 11_000; i++) {
            replicator.put("busy", new UUID(1, i), 1);
        }

        assertThat(groups.isBroadcast("g")).isTrue();
        assertThat(replicator.get(new UUID(1, 0))).isZero();
        assertThat(replicator.get(new UUID(1, 10_999))).isOne();
    }

    @Test
    void onlyANewLeaderWaitsForConnectedConsumersAndOnlyOnce() {
        groups.retainConnected(Map.of("g", "user"));
        assertThat(groups.reconnectTimeLeft("g")).isEmpty();

        term++;
        groups.retainConnected(Map.of());
        advanceTime(Duration.ofSeconds(5));
        groups.retainConnected(Map.of());
        assertThat(groups.reconnectTimeLeft("g")).contains(ClientRegistry.NEW_LEADER_GRACE.minusSeconds(5));
        advanceTime(ClientRegistry.NEW_LEADER_GRACE);
        assertThat(groups.reconnectTimeLeft("g")).isEmpty();

        groups.retainConnected(Map.of());
        term++;
        assertThat(groups.reconnectTimeLeft("g")).isEmpty();
    }

    @Test
    void newLeaderKeepsWaitingAfterTheFirstConsumerReconnects() {
        groups.onConnected("user", "g");
        term++;

        groups.onConnected("user", "g");

        assertThat(groups.reconnectTimeLeft("g")).isPresent();
    }

    @Test
    void newLeaderDoesNotWaitForConsumersThatHadStopped() {
        groups.onConnected("user", "g");
        groups.retainConnected(Map.of());

        term++;

        assertThat(groups.reconnectTimeLeft("g")).isEmpty();
    }

    @Test
    void unchangedConsumerRecordWritesNoLogEntry() {
        groups.setBroadcasts("user", "g", true);

        groups.setBroadcasts("user", "g", true);
        groups.setBroadcasts("user", "other", false);

        assertThat(raft.entries()).hasSize(1);
    }

    @Test
    void changeThatTheLogRejectedIsProposedAgain() {
        raft.rejectWith(new ProposeResult.Busy("disk full"));
        groups.setBroadcasts("user", "g", true);
        raft.acceptAll();

        replicator.flush();

        term++;
        assertThat(groups.isBroadcast("g")).isTrue();
    }

    @Test
    void belowTheFeatureLevelARecordLastsForTheTermAndWritesNoEntry() {
        featureOn = false;

        groups.setBroadcasts("user", "g", true);

        assertThat(groups.isBroadcast("g")).isTrue();
        assertThat(raft.entries()).isEmpty();
        term++;
        assertThat(groups.isBroadcast("g")).isFalse();
    }
}
