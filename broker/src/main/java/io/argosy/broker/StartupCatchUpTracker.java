package io.argosy.broker;

import io.argosy.broker.protocol.rocketmq.StartupCatchUpStatus;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tracks whether a newly started replica has caught up with its leader. The replica asks the leader for the commit
 * index and waits until it has applied that index. If that takes long, many new entries may have been committed
 * meanwhile, so it asks again. This class has no thread; it advances whenever its status is queried.
 */
final class StartupCatchUpTracker implements StartupCatchUpStatus {

    /**
     * How long a starting replica waits for a leader before it registers with the name servers anyway, so that
     * operators can see it. A normal election takes far less time.
     */
    private static final long LEADER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A starting replica within this lag serves clients, because it catches up too soon to redirect them. */
    private static final long LAG_ENTRIES_MAX = 1_000;

    /** The lag in entries above which a follower is still catching up. Generous, as a busy follower always lags. */
    static final long FOLLOWER_LAG_MAX = 20_000;

    /** A replica that reaches the leader's commit index within this time lacks so little that it is caught up. */
    private static final long FINAL_ROUND_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    /**
     * The maximum number of times that the replica fetches the leader's commit index and catches up to it. Without this
     * limit, a replica that applies entries only as fast as they are written would never count as caught up.
     */
    private static final int ROUNDS_MAX = 10;

    /**
     * How long a starting replica waits for the leader to report its commit index. After that, the replica catches up
     * to its own commit index instead. A reachable leader always responds, even if it runs an older version.
     */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Supplier<RaftStatus> status;
    private final Function<ReplicaId, CompletableFuture<Long>> commitIndexFetcher;
    private final LongSupplier nanoClock;
    private final List<Runnable> listeners = new ArrayList<>(1);

    private Optional<CompletableFuture<Long>> pendingCommitIndexRequest = Optional.empty();
    private OptionalLong firstQueryNanos = OptionalLong.empty();
    private OptionalLong leaderlessSinceNanos = OptionalLong.empty();
    private OptionalLong targetIndex = OptionalLong.empty();
    private long targetSetAtNanos;
    private int catchUpRoundCount;
    private boolean caughtUp;

    /**
     * Creates the tracker.
     *
     * @param commitIndexFetcher requests the commit index of another replica
     */
    StartupCatchUpTracker(
            Supplier<RaftStatus> status,
            Function<ReplicaId, CompletableFuture<Long>> commitIndexFetcher,
            LongSupplier nanoClock) {
        this.status = status;
        this.commitIndexFetcher = commitIndexFetcher;
        this.nanoClock = nanoClock;
    }

    @Override
    public boolean isCaughtUp() {
        return describeRemainingCatchUp().isEmpty();
    }

    @Override
    public boolean mayBeFarBehind() {
        return !isCaughtUp() && !isNearRecentTarget(status.get());
    }

    /** True once the replica has caught up, or its Raft group has had no leader for several seconds. */
    boolean shouldRegister() {
        return isCaughtUp() || isLeaderless();
    }

    private synchronized boolean isLeaderless() {
        if (status.get().leader().isPresent()) {
            leaderlessSinceNanos = OptionalLong.empty();
            return false;
        }
        long nowNanos = nanoClock.getAsLong();
        if (leaderlessSinceNanos.isEmpty()) {
            leaderlessSinceNanos = OptionalLong.of(nowNanos);
        }
        return nowNanos - leaderlessSinceNanos.getAsLong() >= LEADER_WAIT_NANOS;
    }

    /** Runs the action once the replica has caught up, or immediately if it already has. */
    void whenCaughtUp(Runnable action) {
        synchronized (this) {
            if (!caughtUp) {
                listeners.add(action);
                return;
            }
        }
        action.run();
    }

    /** Describes the remaining catch-up work, or returns empty once the replica has caught up. */
    Optional<String> describeRemainingCatchUp() {
        List<Runnable> actions;
        synchronized (this) {
            if (caughtUp) {
                return Optional.empty();
            }
            RaftStatus now = status.get();
            caughtUp = isCaughtUp(now);
            if (!caughtUp) {
                return Optional.of(
                        targetIndex.isEmpty()
                                ? "the leader has not reported its commit index yet"
                                : "applied " + now.appliedIndex() + " of " + targetIndex.getAsLong() + " entries");
            }
            actions = List.copyOf(listeners);
            listeners.clear();
        }
        actions.forEach(Runnable::run);
        return Optional.empty();
    }

    private synchronized boolean isNearRecentTarget(RaftStatus now) {
        return targetIndex.isPresent()
                && isLastRound(nanoClock.getAsLong())
                && targetIndex.getAsLong() - now.appliedIndex() <= LAG_ENTRIES_MAX;
    }

    private boolean isCaughtUp(RaftStatus now) {
        if (now.leader().isEmpty()) {
            return false;
        }
        long nowNanos = nanoClock.getAsLong();
        if (targetIndex.isEmpty() || (hasReachedTargetIndex(now) && !isLastRound(nowNanos))) {
            if (now.isLeader()) {
                setTargetIndex(now.commitIndex(), nowNanos);
            } else {
                requestCommitIndex(now, nowNanos);
            }
        }
        return hasReachedTargetIndex(now) && isLastRound(nowNanos);
    }

    private boolean isLastRound(long nowNanos) {
        return nowNanos - targetSetAtNanos <= FINAL_ROUND_NANOS_MAX || catchUpRoundCount >= ROUNDS_MAX;
    }

    private boolean hasReachedTargetIndex(RaftStatus now) {
        return targetIndex.isPresent() && now.appliedIndex() >= targetIndex.getAsLong();
    }

    private void setTargetIndex(long index, long nowNanos) {
        targetIndex = OptionalLong.of(index);
        targetSetAtNanos = nowNanos;
        firstQueryNanos = OptionalLong.empty();
        catchUpRoundCount++;
    }

    private void requestCommitIndex(RaftStatus now, long nowNanos) {
        if (firstQueryNanos.isEmpty()) {
            firstQueryNanos = OptionalLong.of(nowNanos);
        }
        CompletableFuture<Long> asked = pendingCommitIndexRequest.orElseGet(
                () -> commitIndexFetcher.apply(now.leader().orElseThrow()));
        pendingCommitIndexRequest = Optional.of(asked).filter(open -> !open.isDone());
        if (asked.isDone() && !asked.isCompletedExceptionally()) {
            setTargetIndex(Math.max(now.commitIndex(), asked.join()), nowNanos);
        } else if (nowNanos - firstQueryNanos.getAsLong() >= TIMEOUT_NANOS) {
            setTargetIndex(now.commitIndex(), nowNanos);
        }
    }
}
