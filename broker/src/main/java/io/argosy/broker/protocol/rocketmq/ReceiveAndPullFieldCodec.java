package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.api.ReadLimits;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.wire.protocol.ClientBehavior;
import java.time.Duration;

/** Decodes and encodes the fields that receive and pull requests have in common. */
final class ReceiveAndPullFieldCodec {

    static final int BATCH_MAX = ReadLimits.ROCKETMQ_MESSAGES_MAX;

    private ReceiveAndPullFieldCodec() {}

    static RawFilterExpression toRawFilter(FilterExpression filter) {
        return new RawFilterExpression(filter.getType() == FilterType.SQL, filter.getExpression());
    }

    /** Caps the requested number of messages. {@code rocketMqMax} applies to all but the Argosy Java client. */
    static int batchSize(int asked, CallContext context, int rocketMqMax) {
        boolean anySize = context.client().has(ClientBehavior.ACCEPTS_ANY_BATCH_SIZE);
        return Math.min(asked, anySize ? ReadLimits.MESSAGES_MAX : rocketMqMax);
    }

    static Duration longPollTimeout(boolean given, com.google.protobuf.Duration timeout) {
        return given ? duration(timeout) : ReadLimits.WAIT_MAX;
    }

    /** Truncates to milliseconds, and clamps the seconds to avoid overflow, because a client can send any value. */
    static Duration duration(com.google.protobuf.Duration duration) {
        long seconds = Math.max(-1_000_000_000L, Math.min(duration.getSeconds(), 1_000_000_000L));
        return Duration.ofMillis(seconds * 1000 + duration.getNanos() / 1_000_000);
    }
}
