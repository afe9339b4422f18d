package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class StartupCatchUpTrackerTest {

    private final AtomicInteger notifications = new AtomicInteger();
    private RaftStatus status = ReplicaReadinessTest.status(Optional.of(new UUID(1, 1)), Optional.empty(), 0, 0);
    private CompletableFuture<Long> response = new CompletableFuture<>();
    private long nowNanos;
    private final StartupCatchUpTracker tracker =
            new StartupCatchUpTracker(() -> status, leader -> response, () -> nowNanos);

    private void setStatus(long received, long applied) {
        status = ReplicaReadinessTest.status(
                Optional.of(new UUID(1, 1)), Optional.of(new ReplicaId(2)), received, applied);
    }

    private void advanceTime(Duration time) {
        nowNanos += time.toNanos();
    }

    @Test
    void freshReplicaQueriesTheLeadersCommitIndex() {
        tracker.whenCaughtUp(notifications::incrementAndGet);
        setStatus(0, 0);
        assertThat(tracker.describeRemainingCatchUp())
                .hasValueSatisfying(text -> assertThat(text).contains("has not reported"));
        assertThat(tracker.mayBeFarBehind()).isTrue();

        response.complete(67_000L);

        assertThat(tracker.describeRemainingCatchUp()).contains("applied 0 of 67000 entries");
        assertThat(tracker.mayBeFarBehind()).isTrue();
        setStatus(67_000, 66_500);
        assertThat(tracker.isCaughtUp()).isFalse();
        assertThat(tracker.mayBeFarBehind()).isFalse();
        assertThat(notifications).hasValue(0);
        setStatus(67_000, 67_000);
        assertThat(tracker.isCaughtUp()).isTrue();
        assertThat(notifications).hasValue(1);
    }

    @Test
    void slowReplicaQueriesTheLeaderAgain() {
        response.complete(50_000L);
        setStatus(10, 10);
        assertThat(tracker.mayBeFarBehind()).isTrue();

        advanceTime(Duration.ofMinutes(1));
        response = CompletableFuture.completedFuture(60_000L);
        setStatus(50_000, 50_000);
        assertThat(tracker.describeRemainingCatchUp()).contains("applied 50000 of 60000 entries");

        advanceTime(Duration.ofMillis(900));
        setStatus(60_000, 60_000);
        assertThat(tracker.isCaughtUp()).isTrue();
        setStatus(90_000, 60_000);
        assertThat(tracker.isCaughtUp()).isTrue();
    }

    @Test
    void replicaThatCannotQueryTheLeaderAgainUsesTheLastResponse() {
        response.complete(50_000L);
        setStatus(10, 10);
        assertThat(tracker.isCaughtUp()).isFalse();
        response = CompletableFuture.failedFuture(new IllegalStateException("no way to its port for tools"));
        advanceTime(Duration.ofMinutes(1));
        setStatus(60_000, 60_000);
        assertThat(tracker.isCaughtUp()).isFalse();

        advanceTime(Duration.ofSeconds(5));

        assertThat(tracker.isCaughtUp()).isTrue();
    }

    /** Else operators would see no group at all, when they need to know what is left of it. */
    @Test
    void replicaWithoutALeaderStaysReachable() {
        assertThat(tracker.shouldRegister()).isFalse();
        advanceTime(Duration.ofSeconds(5));
        assertThat(tracker.shouldRegister()).isTrue();

        setStatus(10, 10);
        assertThat(tracker.shouldRegister()).isFalse();
    }

    @Test
    void unreachableLeaderDoesNotBlockClients() {
        response = CompletableFuture.failedFuture(new IllegalStateException("no way to its port for tools"));
        setStatus(20, 20);
        assertThat(tracker.isCaughtUp()).isFalse();

        advanceTime(Duration.ofSeconds(5));

        assertThat(tracker.isCaughtUp()).isTrue();
    }

    @Test
    void outdatedCommitIndexSaysNothingAboutTheLag() {
        response.complete(50_000L);
        setStatus(10, 10);
        assertThat(tracker.isCaughtUp()).isFalse();

        advanceTime(Duration.ofMinutes(1));
        setStatus(49_999, 49_999);

        assertThat(tracker.mayBeFarBehind()).isTrue();
    }
}
