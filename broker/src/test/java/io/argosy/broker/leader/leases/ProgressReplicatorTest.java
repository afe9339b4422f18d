package io.argosy.broker.leader.leases;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.LogEntry;
import io.argosy.wire.protocol.ConsumerFailureText;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressReplicatorTest {

    @Test
    void longFailureReasonsAreSplitAcrossLogEntries() {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        ManualLoop loop = new ManualLoop();
        ProgressReplicator replicator = new ProgressReplicator(leader.proposer, loop, loop);
        int before = leader.raft.entries().size();
        int count = 5000;
        for (int i = 0; i < count; i++) {
            String failure = "\u8ba2".repeat(ConsumerFailureText.CHARS_MAX - 4) + i;
            replicator.enqueueUrgently(
                    new GroupQueueKey("g", 1, 0),
                    new ProgressChange.Leased(i, 1, new Lease(1, 5, 6, "", 0, Lease.Kind.TIMED, failure)));
        }

        for (int turn = 0; turn < 10; turn++) {
            replicator.flush();
            loop.runUntilIdle();
        }

        List<LogEntry> entries = leader.raft.entries().stream().skip(before).toList();
        assertThat(entries)
                .allSatisfy(entry -> assertThat(entry.payload().remaining()).isLessThan(2 << 20));
        assertThat(entries.stream().flatMap(entry -> UpdateConsumerProgress.decode(entry.payload()).changes().stream()))
                .hasSize(count);
    }
}
