package io.argosy.broker.leader.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LogWriteMeter;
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
    private boolean featureEnabled = true;

    private final ConsumerMetadataReplicator replicator = new ConsumerMetadataReplicator(
            state.consumers(),
            new CommandProposer(raft, state.machine()::result),
            this,
            () -> featureEnabled,
            Runnable::run,
            InstantSource.fixed(Instant.EPOCH),
            LogWriteMeter.NONE);
    private final ConsumeModeTracker tracker = new ConsumeModeTracker(replicator, () -> List.of("g"), () -> nowNanos);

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
    void oneUserCannotEvictTheConsumerMetadataOfOtherUsers() {
        featureEnabled = false;
        tracker.setBroadcastMode("quiet", "g", true);

        for (int i = 0; i < 11_000; i++) {
            replicator.put("busy", new UUID(1, i), 1);
        }

        assertThat(tracker.isBroadcast("g")).isTrue();
        assertThat(replicator.get(new UUID(1, 0))).isZero();
        assertThat(replicator.get(new UUID(1, 10_999))).isOne();
    }

    @Test
    void consumerReconnectGracePeriodAppliesOnceAfterALeaderChange() {
        tracker.replaceConnectedGroups(Map.of("g", "user"));
        assertThat(tracker.reconnectTimeLeft("g")).isEmpty();

        term++;
        tracker.replaceConnectedGroups(Map.of());
        advanceTime(Duration.ofSeconds(5));
        tracker.replaceConnectedGroups(Map.of());
        assertThat(tracker.reconnectTimeLeft("g")).contains(ClientRegistry.NEW_LEADER_GRACE.minusSeconds(5));
        advanceTime(ClientRegistry.NEW_LEADER_GRACE);
        assertThat(tracker.reconnectTimeLeft("g")).isEmpty();

        tracker.replaceConnectedGroups(Map.of());
        term++;
        assertThat(tracker.reconnectTimeLeft("g")).isEmpty();
    }

    @Test
    void newLeaderKeepsWaitingAfterTheFirstConsumerReconnects() {
        tracker.onConnected("user", "g");
        term++;

        tracker.onConnected("user", "g");

        assertThat(tracker.reconnectTimeLeft("g")).isPresent();
    }

    @Test
    void newLeaderDoesNotWaitForConsumersThatHadStopped() {
        tracker.onConnected("user", "g");
        tracker.replaceConnectedGroups(Map.of());

        term++;

        assertThat(tracker.reconnectTimeLeft("g")).isEmpty();
    }

    @Test
    void unchangedConsumerRecordWritesNoLogEntry() {
        tracker.setBroadcastMode("user", "g", true);

        tracker.setBroadcastMode("user", "g", true);
        tracker.setBroadcastMode("user", "other", false);

        assertThat(raft.entries()).hasSize(1);
    }

    @Test
    void changeThatTheLogRejectedIsProposedAgain() {
        raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));
        tracker.setBroadcastMode("user", "g", true);
        raft.acceptAllProposals();

        replicator.flush();

        term++;
        assertThat(tracker.isBroadcast("g")).isTrue();
    }

    @Test
    void belowTheFeatureLevelConsumeModeIsKeptInMemoryUntilTheTermEnds() {
        featureEnabled = false;

        tracker.setBroadcastMode("user", "g", true);

        assertThat(tracker.isBroadcast("g")).isTrue();
        assertThat(raft.entries()).isEmpty();
        term++;
        assertThat(tracker.isBroadcast("g")).isFalse();
    }
}
