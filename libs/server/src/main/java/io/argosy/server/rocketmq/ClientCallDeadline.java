package io.argosy.server.rocketmq;

import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The deadline of a client call.
 *
 * @param timeoutNanos the time that remained when the server read the call's headers
 * @param deadlineNanos the client's deadline on this process's monotonic clock
 * @param responseDeadlineNanos the latest time, on the same clock, at which to send a response so that it arrives before the
 *     deadline
 * @param unlimited whether the client set no deadline, so gRPC will never end the call
 */
record ClientCallDeadline(
        long timeoutNanos, long deadlineNanos, long responseDeadlineNanos, boolean unlimited, LongSupplier nanoClock) {

    /** The timeout for calls without a deadline. RocketMQ gRPC clients always set one. */
    private static final long DEFAULT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * The last fifth of a call's timeout is reserved for sending the response. The margin is generous because sending
     * is slower when many calls end at the same time.
     */
    private static final int RESPONSE_MARGIN_DIVISOR = 5;

    private static final long RESPONSE_MARGIN_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);

    /** Reads the deadline of the call that is starting from the current gRPC context. */
    static ClientCallDeadline fromCurrentContext(LongSupplier nanoClock) {
        Deadline deadline = Context.current().getDeadline();
        long leftNanos = deadline == null ? DEFAULT_TIMEOUT_NANOS : deadline.timeRemaining(TimeUnit.NANOSECONDS);
        long deadlineNanos = nanoClock.getAsLong() + leftNanos;
        long responseNanos = deadlineNanos - Math.max(RESPONSE_MARGIN_NANOS_MIN, leftNanos / RESPONSE_MARGIN_DIVISOR);
        return new ClientCallDeadline(leftNanos, deadlineNanos, responseNanos, deadline == null, nanoClock);
    }

    /**
     * Schedules the action for the last moment at which a response can still reach the client before its deadline. Runs
     * the action immediately if that moment has passed.
     */
    void runBeforeDeadline(Runnable action) {
        delayedExecutor(responseDeadlineNanos - nanoClock.getAsLong()).execute(action);
    }

    /**
     * Runs the action after 30 s if the call has no deadline. Such a call would otherwise stay open forever if the
     * client never reads its response. Does nothing for a call with a deadline, which gRPC ends itself.
     */
    void onResponseReadTimeout(Runnable action) {
        if (unlimited) {
            delayedExecutor(DEFAULT_TIMEOUT_NANOS).execute(action);
        }
    }

    private static Executor delayedExecutor(long nanos) {
        return CompletableFuture.delayedExecutor(Math.max(0, nanos), TimeUnit.NANOSECONDS, Runnable::run);
    }
}
