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

    private final AtomicInteger told = new AtomicInteger();
    private RaftStatus status = ReplicaReadinessTest.status(Optional.of(new UUID(1, 1)), Optional.empty(), 0, 0);
    private CompletableFuture<Long> answer = new CompletableFuture<>();
    private long nowNanos;
    private final StartupCatchUpTracker catchingUp =
            new StartupCatchUpTracker(() -> status, leader -> answer, () -> nowNanos);

    private void has(long received, long applied) {
        status = ReplicaReadinessTest.status(
                Optional.of(new UUID(1, 1)), Optional.of(new ReplicaId(2)), received, applied);
    }

    private void pass(Duration time) {
        nowNanos += time.toNanos();
    }

    @Test
    void replicaThatHasReceivedNothingYetAsksItsLeaderHowFarTheGroupIs() {
        catchingUp.whenOver(told::incrementAndGet);
        has(0, 0);
        assertThat(catchingUp.missing())
                .hasValueSatisfying(text -> assertThat(text).contains("has not reported"));
        assertThat(catchingUp.isFarBehind()).isFalse();

        answer.complete(67_000L);

        assertThat(catchingUp.missing()).contains("applied 0 of 67000 entries");
        assertThat(catchingUp.isFarBehind()).isTrue();
        has(67_000, 66_500);
        assertThat(catchingUp.isOver()).isFalse();
        assertThat(catchingUp.isFarBehind()).isFalse();
        assertThat(told).hasValue(0);
        has(67_000, 67_000);
        assertThat(catchingUp.isOver()).isTrue();
        assertThat(told).hasValue(1);
    }

    @Test
    void slowReplicaQueriesTheLeaderAgain() {
        answer.complete(50_000L);
        has(10, 10);
        assertThat(catchingUp.isFarBehind()).isTrue();

        pass(Duration.ofMinutes(1));
        answer = CompletableFuture.completedFuture(60_000L);
        has(50_000, 50_000);
        assertThat(catchingUp.missing()).contains("applied 50000 of 60000 entries");

        pass(Duration.ofMillis(900));
        has(60_000, 60_000);
        assertThat(catchingUp.isOver()).isTrue();
        has(90_000, 60_000);
        assertThat(catchingUp.isOver()).isTrue();
    }

    @Test
    void replicaThatCannotQueryTheLeaderAgainUsesTheLastResponse() {
        answer.complete(50_000L);
        has(10, 10);
        assertThat(catchingUp.isOver()).isFalse();
        answer = CompletableFuture.failedFuture(new IllegalStateException("no way to its port for tools"));
        pass(Duration.ofMinutes(1));
        has(60_000, 60_000);
        assertThat(catchingUp.isOver()).isFalse();

        pass(Duration.ofSeconds(5));

        assertThat(catchingUp.isOver()).isTrue();
    }

    /** Else operators would see no group at all, when they need to know what is left of it. */
    @Test
    void whoIsLeftWithoutALeaderIsToBeFound() {
        assertThat(catchingUp.shouldRegister()).isFalse();
        pass(Duration.ofSeconds(5));
        assertThat(catchingUp.shouldRegister()).isTrue();

        has(10, 10);
        assertThat(catchingUp.shouldRegister()).isFalse();
    }

    @Test
    void leaderThatCannotBeAskedKeepsNobodyOut() {
        answer = CompletableFuture.failedFuture(new IllegalStateException("no way to its port for tools"));
        has(20, 20);
        assertThat(catchingUp.isOver()).isFalse();

        pass(Duration.ofSeconds(5));

        assertThat(catchingUp.isOver()).isTrue();
    }
}
