package io.argosy.broker.leader.consume;

import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.filter.IllegalFilterException;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.MessageQueue;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** What is legal in a request of a consumer; each check throws the {@link BrokerError} that the protocol asks for. */
final class Requests {

    static final long RECEIVE_INVISIBLE_MILLIS_MIN = 10_000;
    static final long INVISIBLE_MILLIS_MAX = 12 * 3_600_000L;

    private Requests() {}

    static int queueId(TopicView topic, MessageQueue queue) {
        if (queue.getId() < 0 || queue.getId() >= topic.queueCount()) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "topic " + topic.name() + " has no queue " + queue.getId() + ", it has " + topic.queueCount());
        }
        return queue.getId();
    }

    static void clientId(CallContext context) {
        if (context.clientId().isBlank()) {
            throw new BrokerError(ErrorCode.CLIENT_ID_REQUIRED, "header x-mq-client-id is required");
        }
    }

    static Filter filter(FilterExpression filter) {
        try {
            return filter.getType() == FilterType.SQL
                    ? Filter.ofSql(filter.getExpression())
                    : Filter.ofTags(filter.getExpression());
        } catch (IllegalFilterException illegal) {
            throw new BrokerError(ErrorCode.ILLEGAL_FILTER_EXPRESSION, String.valueOf(illegal.getMessage()));
        }
    }

    static int batchSize(int asked, CallContext context) {
        int max = ourClient(context) ? ConsumeConfig.OWN_BATCH_MAX : ConsumeConfig.BATCH_MAX;
        return Math.max(1, Math.min(asked, max));
    }

    /** Its channel calls itself {@code argosy-client/<version>} in front of what gRPC says. */
    static boolean ourClient(CallContext context) {
        return context.userAgent().toLowerCase(Locale.ROOT).startsWith("argosy");
    }

    static long receiveInvisibleMillis(Duration asked) {
        return invisibleMillis(asked, RECEIVE_INVISIBLE_MILLIS_MIN);
    }

    static long changeInvisibleMillis(Duration asked) {
        return invisibleMillis(asked, 0);
    }

    private static long invisibleMillis(Duration asked, long min) {
        long millis = millisOf(asked);
        // Programs look for these words of the official server.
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

    /** When a call that found nothing is answered: always before its deadline. What it waited elsewhere counts. */
    static long pollUntilNanos(boolean given, Duration timeout, CallContext context, long nowNanos) {
        long pollMaxMillis = ConsumeConfig.POLL_MAX.toMillis();
        long askedMillis = given ? millisOf(timeout) : pollMaxMillis;
        long pollNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(0, Math.min(askedMillis, pollMaxMillis)));
        long leftNanos = context.deadlineNanos() - nowNanos - ConsumeConfig.ANSWER_MARGIN.toNanos();
        return nowNanos + Math.max(0, Math.min(pollNanos - context.waitedNanos(), leftNanos));
    }

    /** Saturates, as all numbers of clients must. */
    static long millisOf(Timestamp time) {
        long seconds = Math.max(0, Math.min(time.getSeconds(), 1_000_000_000_000L));
        return seconds * 1000 + time.getNanos() / 1_000_000;
    }

    /** Saturates: a client can send any number of seconds. */
    private static long millisOf(Duration duration) {
        long seconds = Math.max(-1_000_000_000L, Math.min(duration.getSeconds(), 1_000_000_000L));
        return seconds * 1000 + duration.getNanos() / 1_000_000;
    }
}
