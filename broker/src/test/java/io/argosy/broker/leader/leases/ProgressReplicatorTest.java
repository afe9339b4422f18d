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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressReplicatorTest {

    @Test
    void acknowledgementsWaitToShareAnEntryOnlyUnderLoad() {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        ManualLoop loop = new ManualLoop();
        ProgressReplicator replicator = new ProgressReplicator(leader.proposer, loop, loop);
        loop.onIterationEnd(replicator::flush);
        List<Boolean> committed = new ArrayList<>();
        for (int concurrent : new int[] {1, 1, 2, 1, 1}) {
            for (int i = 0; i < concurrent; i++) {
                replicator.enqueue(new GroupQueueKey("g", 1, 0), new ProgressChange.Acked(0, 1));
                replicator.onSharedCommit(outcome -> committed.add(outcome.isDone()));
            }
            replicator.flush();
            loop.runUntilIdle();
        }
        assertThat(committed).hasSize(4);
        int entries = leader.raft.entries().size();

        loop.advance(Duration.ofMillis(5));

        assertThat(committed).hasSize(6).containsOnly(true);
        assertThat(leader.raft.entries()).hasSize(entries + 1);
    }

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
