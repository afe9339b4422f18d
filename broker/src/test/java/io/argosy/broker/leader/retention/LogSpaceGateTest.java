package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.store.InMemoryStateStore;
import org.junit.jupiter.api.Test;

class LogSpaceGateTest {

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    private final LogSpaceGate gate =
            new LogSpaceGate(leader.raft, new SendPacer(leader.clock), () -> RetentionObstacle.NONE);

    @Test
    void replicaThatIsSmallerThanTheMajorityStaysFullForRaftWhileItsGateOpensBriefly() {
        var capacity = new StorageCapacity(1300, true, 1300, 1000, Long.MAX_VALUE);
        gate.onLogMeasured(870, capacity);
        assertThat(leader.raft.status().diskFull()).isFalse();

        gate.onLogMeasured(900, capacity);
        gate.onLogMeasured(870, capacity);
        assertThat(gate.rejectionReason()).isEmpty();
        assertThat(leader.raft.status().diskFull()).isTrue();

        gate.onLogMeasured(840, capacity);
        assertThat(leader.raft.status().diskFull()).isFalse();
    }

    @Test
    void replicaThatIsAsLargeAsTheMajorityIsFullForRaftOnlyWhileItsGateIsClosed() {
        var capacity = new StorageCapacity(1000, true, 1000, 1000, Long.MAX_VALUE);
        gate.onLogMeasured(900, capacity);
        assertThat(leader.raft.status().diskFull()).isTrue();

        gate.onLogMeasured(870, capacity);
        assertThat(leader.raft.status().diskFull()).isFalse();
    }
}
