package io.argosy.broker;

import io.argosy.broker.protocol.rocketmq.CatchUp;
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
 * What a replica that has just been started must apply before it is like the others. It knows only what it has
 * received, so it asks its leader how far the group is. If it takes long to get there, the group has gone on meanwhile,
 * and it asks again. Each look at it takes the next step.
 */
final class CatchingUp implements CatchUp {

    /** Elections take far less: the group has no leader, and people must be able to see what is left of it. */
    private static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Applied in a moment: not worth a detour of clients. */
    private static final long LITTLE_ENTRIES = 1_000;

    /** As a leader sees it, from whom a busy replica always lacks something. */
    static final long MUCH_TO_A_LEADER = 20_000;

    /** A replica that gets there within this time lacks no more than what came in it. */
    private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A replica that is as slow as its group is fast would never be done. */
    private static final int ROUNDS_MAX = 10;

    /** Then it goes by what it has received: leaders of all versions answer, if they can be reached at all. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Supplier<RaftStatus> status;
    private final Function<ReplicaId, CompletableFuture<Long>> committedAt;
    private final LongSupplier nanoClock;
    private final List<Runnable> whenOver = new ArrayList<>(1);

    private Optional<CompletableFuture<Long>> question = Optional.empty();
    private OptionalLong askedFirstNanos = OptionalLong.empty();
    private OptionalLong leaderlessSinceNanos = OptionalLong.empty();
    private OptionalLong target = OptionalLong.empty();
    private long targetNanos;
    private int rounds;
    private boolean over;

    /** @param committedAt up to which index a replica knows the log to be committed */
    CatchingUp(
            Supplier<RaftStatus> status,
            Function<ReplicaId, CompletableFuture<Long>> committedAt,
            LongSupplier nanoClock) {
        this.status = status;
        this.committedAt = committedAt;
        this.nanoClock = nanoClock;
    }

    @Override
    public boolean isOver() {
        return missing().isEmpty();
    }

    @Override
    public boolean lacksMuch() {
        return !isOver() && lacks(status.get()) > LITTLE_ENTRIES;
    }

    /** Whether name servers may know this replica: it serves, or there is no leader that it could serve for. */
    boolean isToBeFound() {
        return isOver() || isLeaderless();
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
        return nowNanos - leaderlessSinceNanos.getAsLong() >= ELECTION_NANOS;
    }

    /** Runs the action once it is over; at once if it is. */
    void whenOver(Runnable action) {
        synchronized (this) {
            if (!over) {
                whenOver.add(action);
                return;
            }
        }
        action.run();
    }

    /** For people; empty once it is over. */
    Optional<String> missing() {
        List<Runnable> actions;
        synchronized (this) {
            if (over) {
                return Optional.empty();
            }
            RaftStatus now = status.get();
            over = isOver(now);
            if (!over) {
                return Optional.of(
                        target.isEmpty()
                                ? "the leader has not reported its commit index yet"
                                : "applied " + now.appliedIndex() + " of " + target.getAsLong() + " entries");
            }
            actions = List.copyOf(whenOver);
            whenOver.clear();
        }
        actions.forEach(Runnable::run);
        return Optional.empty();
    }

    private synchronized long lacks(RaftStatus now) {
        return target.orElse(now.appliedIndex()) - now.appliedIndex();
    }

    private boolean isOver(RaftStatus now) {
        if (now.leader().isEmpty()) {
            return false;
        }
        long nowNanos = nanoClock.getAsLong();
        if (target.isEmpty() || (isThere(now) && !isLastRound(nowNanos))) {
            if (now.leading()) {
                aim(now.commitIndex(), nowNanos);
            } else {
                ask(now, nowNanos);
            }
        }
        return isThere(now) && isLastRound(nowNanos);
    }

    private boolean isLastRound(long nowNanos) {
        return nowNanos - targetNanos <= ROUND_NANOS || rounds >= ROUNDS_MAX;
    }

    private boolean isThere(RaftStatus now) {
        return target.isPresent() && now.appliedIndex() >= target.getAsLong();
    }

    private void aim(long index, long nowNanos) {
        target = OptionalLong.of(index);
        targetNanos = nowNanos;
        askedFirstNanos = OptionalLong.empty();
        rounds++;
    }

    private void ask(RaftStatus now, long nowNanos) {
        if (askedFirstNanos.isEmpty()) {
            askedFirstNanos = OptionalLong.of(nowNanos);
        }
        CompletableFuture<Long> asked =
                question.orElseGet(() -> committedAt.apply(now.leader().orElseThrow()));
        question = Optional.of(asked).filter(open -> !open.isDone());
        if (asked.isDone() && !asked.isCompletedExceptionally()) {
            aim(Math.max(now.commitIndex(), asked.join()), nowNanos);
        } else if (nowNanos - askedFirstNanos.getAsLong() >= PATIENCE_NANOS) {
            aim(now.commitIndex(), nowNanos);
        }
    }
}
