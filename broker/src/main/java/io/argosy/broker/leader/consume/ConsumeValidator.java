package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.ReadLimits;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Validates the fields of consumer requests. A failed check throws a {@link BrokerError}. */
final class ConsumeValidator {

    static final long RECEIVE_INVISIBLE_MILLIS_MIN = 10_000;
    static final long INVISIBLE_MILLIS_MAX = 12 * 3_600_000L;

    private ConsumeValidator() {}

    static int validateQueueId(TopicView topic, QueueName queue) {
        if (queue.queueId() < 0 || queue.queueId() >= topic.queueCount()) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "topic " + topic.name() + " has no queue " + queue.queueId() + ", it has " + topic.queueCount());
        }
        return queue.queueId();
    }

    static long validateOffset(long offset) {
        if (offset < 0) {
            throw new BrokerError(ErrorCode.ILLEGAL_OFFSET, "offset " + offset + " is negative");
        }
        return offset;
    }

    static void requireClientId(CallContext context) {
        if (context.clientId().isBlank()) {
            throw new BrokerError(ErrorCode.CLIENT_ID_REQUIRED, "header x-mq-client-id is required");
        }
    }

    static long validateInvisibleMillis(Duration requested, long min) {
        long millis = requested.toMillis();
        // Keep the first words of these error texts. They are the same as in RocketMQ's server, and applications match
        // on them.
        if (millis < min) {
            throw new BrokerError(
                    ErrorCode.ILLEGAL_INVISIBLE_TIME,
                    "the invisibleTime is too small: " + millis + " ms, at least " + min + " are needed");
        }
        if (millis > INVISIBLE_MILLIS_MAX) {
            throw new BrokerError(
                    ErrorCode.ILLEGAL_INVISIBLE_TIME,
                    "the invisibleTime is too large: " + millis + " ms, at most " + INVISIBLE_MILLIS_MAX
                            + " are allowed");
        }
        return millis;
    }

    /**
     * Returns the time at which a long poll must end, which is always before the request's deadline. Time that the
     * request has already waited, for example at a previous leader, is deducted from {@code waitMax}.
     */
    static long pollUntilNanos(Duration waitMax, CallContext context, long nowNanos) {
        long pollMaxMillis = ReadLimits.WAIT_MAX.toMillis();

        long pollNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(0, Math.min(waitMax.toMillis(), pollMaxMillis)));
        long leftNanos = context.deadlineNanos() - nowNanos - ConsumeConfig.RESPONSE_DEADLINE_MARGIN.toNanos();
        return nowNanos + Math.max(0, Math.min(pollNanos - context.alreadyWaitedNanos(), leftNanos));
    }
}
