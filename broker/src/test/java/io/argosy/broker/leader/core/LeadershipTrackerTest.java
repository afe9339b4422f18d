package io.argosy.broker.leader.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeadershipView.View;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class LeadershipTrackerTest {

    private static final ReplicaId SELF = new ReplicaId(1);
    private static final ReplicaId OTHER = new ReplicaId(2);

    private final LeadershipTracker leadership = new LeadershipTracker(SELF);
    private final List<View> observedViews = new ArrayList<>();

    @Test
    void leaderServesOnlyAfterAnEntryOfItsOwnTermWasApplied() {
        leadership.onChange(() -> observedViews.add(leadership.view()));

        leadership.onRoleChanged(new RoleChange(RaftRole.LEADER, 3, Optional.of(SELF)));
        leadership.onApplied(List.of(entry(10, 2)));
        leadership.onApplied(List.of(entry(11, 2), entry(12, 3)));
        leadership.onApplied(List.of(entry(13, 3)));

        assertThat(observedViews)
                .containsExactly(new View(3, Optional.empty(), false), new View(3, Optional.of(SELF), true));
    }

    @Test
    void followerDoesNotStartServingAfterApplyingACurrentTermEntry() {
        leadership.onRoleChanged(new RoleChange(RaftRole.FOLLOWER, 3, Optional.of(OTHER)));
        leadership.onApplied(List.of(entry(10, 3)));

        assertThat(leadership.view()).isEqualTo(new View(3, Optional.of(OTHER), false));
    }

    @Test
    void deposedLeaderStopsServingImmediately() {
        leadership.onRoleChanged(new RoleChange(RaftRole.LEADER, 3, Optional.of(SELF)));
        leadership.onApplied(List.of(entry(10, 3)));
        leadership.onRoleChanged(new RoleChange(RaftRole.FOLLOWER, 3, Optional.empty()));

        assertThat(leadership.view()).isEqualTo(new View(3, Optional.empty(), false));
    }

    @Test
    void updatesOfAnOlderTermAreIgnored() {
        leadership.onRoleChanged(new RoleChange(RaftRole.FOLLOWER, 4, Optional.of(OTHER)));
        leadership.onRoleChanged(new RoleChange(RaftRole.LEADER, 3, Optional.of(SELF)));

        assertThat(leadership.view()).isEqualTo(new View(4, Optional.of(OTHER), false));
    }

    private static LogEntry entry(long index, long term) {
        return LogEntry.of(index, term, EntryType.NOOP, ByteBuffer.allocate(0));
    }
}
