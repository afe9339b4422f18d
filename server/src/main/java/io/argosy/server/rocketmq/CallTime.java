package io.argosy.server.rocketmq;

import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * How long a client waits for its call.
 *
 * @param deadlineNanos on this process's monotonic clock, like {@code answerNanos}
 * @param answerNanos when an answer should leave to arrive in time
 * @param endless the client gave no deadline, at which gRPC would end the call
 */
record CallTime(long deadlineNanos, long answerNanos, boolean endless, LongSupplier nanoClock) {

    /** For callers that give no deadline; no official client does that. */
    private static final long DEFAULT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Of the client's time, for the way of the answer: those of many calls that end together take longer. */
    private static final int ANSWER_PARTS = 5;

    private static final long ANSWER_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

    /** Of the call that is beginning. */
    static CallTime now(LongSupplier nanoClock) {
        Deadline deadline = Context.current().getDeadline();
        long leftNanos = deadline == null ? DEFAULT_NANOS : deadline.timeRemaining(TimeUnit.NANOSECONDS);
        long deadlineNanos = nanoClock.getAsLong() + leftNanos;
        long answerNanos = deadlineNanos - Math.max(ANSWER_NANOS_MIN, leftNanos / ANSWER_PARTS);
        return new CallTime(deadlineNanos, answerNanos, deadline == null, nanoClock);
    }

    /** Runs the action when an answer would just arrive in time; at once if it is later than that. */
    void whenShort(Runnable action) {
        in(answerNanos - nanoClock.getAsLong()).execute(action);
    }

    /** The answer has begun to leave: runs the action when reading it has taken too long. */
    void whenReadTooSlowly(Runnable action) {
        if (endless) {
            in(DEFAULT_NANOS).execute(action);
        }
    }

    private static Executor in(long nanos) {
        return CompletableFuture.delayedExecutor(Math.max(0, nanos), TimeUnit.NANOSECONDS, Runnable::run);
    }
}
