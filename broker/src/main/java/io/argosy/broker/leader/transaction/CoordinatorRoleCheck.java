package io.argosy.broker.leader.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.directory.DirectoryTable;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps a coordinator from deciding by an old directory, as after a pause of its process. It surveys the other broker groups in the
 * background, so a request waits only if those surveys have not run. If no broker group responds, the coordinator continues,
 * because an outage of either would otherwise stop a cluster of two. Thread-safe.
 */
final class CoordinatorRoleCheck {

    /** A check counts from its start, because a response can be older than its arrival. */
    private static final Duration VALIDITY = Duration.ofSeconds(10);

    private static final Duration INTERVAL = Duration.ofSeconds(4);

    /** A survey does not wait for a broker group that has missed an earlier one, so a check repeats it for this long. */
    private static final Duration WAIT_MAX = Duration.ofMillis(2500);

    private static final Duration RETRY_DELAY = Duration.ofMillis(250);

    private final DirectoryTable directory;
    private final BranchRouter router;
    private final MonotonicScheduler timers;

    /** When the latest completed check began. */
    private volatile OptionalLong checkedNanos = OptionalLong.empty();

    private CompletableFuture<Void> running = completedFuture(null);

    CoordinatorRoleCheck(DirectoryTable directory, BranchRouter router, MonotonicScheduler timers) {
        this.directory = directory;
        this.router = router;
        this.timers = timers;
    }

    /** Returns a future of whether this broker group is the coordinator, as far as a recent survey shows. Never fails. */
    CompletableFuture<Boolean> isCoordinator() {
        if (directory.isEmpty()) {
            return completedFuture(router.isCoordinator());
        }
        if (isCheckedWithin(VALIDITY)) {
            return completedFuture(router.isLatestCoordinator());
        }
        return check().thenCompose(done -> isCoordinator());
    }

    /** Call it on the leader. */
    void poll() {
        if (!directory.isEmpty() && router.isCoordinator() && !isCheckedWithin(INTERVAL)) {
            var _ = check();
        }
    }

    private boolean isCheckedWithin(Duration age) {
        OptionalLong checked = checkedNanos;
        return checked.isPresent() && timers.nanoTime() - checked.getAsLong() < age.toNanos();
    }

    private synchronized CompletableFuture<Void> check() {
        if (running.isDone()) {
            running = new CompletableFuture<>();
            survey(timers.nanoTime(), running);
        }
        return running;
    }

    private void survey(long startNanos, CompletableFuture<Void> done) {
        var _ = router.survey().thenAccept(view -> {
            if (!view.isIsolated() || timers.nanoTime() - startNanos >= WAIT_MAX.toNanos()) {
                checkedNanos = OptionalLong.of(startNanos);
                done.complete(null);
            } else {
                timers.schedule(RETRY_DELAY.toNanos(), () -> survey(startNanos, done));
            }
        });
    }
}
