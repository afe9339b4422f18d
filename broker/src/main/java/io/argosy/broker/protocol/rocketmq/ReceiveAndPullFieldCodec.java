package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.api.ReadLimits;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Decodes and encodes the fields that receive and pull requests have in common. */
final class ReceiveAndPullFieldCodec {

    /** The maximum number of messages in one response to a RocketMQ client. */
    static final int BATCH_MAX = 32;

    private ReceiveAndPullFieldCodec() {}

    static RawFilterExpression toRawFilter(FilterExpression filter) {
        return new RawFilterExpression(filter.getType() == FilterType.SQL, filter.getExpression());
    }

    /** Caps the requested number of messages. {@code rocketMqMax} applies to all but the Argosy Java client. */
    static int batchSize(int asked, CallContext context, int rocketMqMax) {
        boolean argosyClient = context.userAgent().toLowerCase(Locale.ROOT).startsWith("argosy");
        return Math.min(asked, argosyClient ? ReadLimits.MESSAGES_MAX : rocketMqMax);
    }

    static Duration longPollTimeout(boolean given, com.google.protobuf.Duration timeout) {
        return given ? duration(timeout) : ReadLimits.WAIT_MAX;
    }

    /** Truncates to milliseconds, and clamps the seconds to avoid overflow, because a client can send any value. */
    static Duration duration(com.google.protobuf.Duration duration) {
        long seconds = Math.max(-1_000_000_000L, Math.min(duration.getSeconds(), 1_000_000_000L));
        return Duration.ofMillis(seconds * 1000 + duration.getNanos() / 1_000_000);
    }

    /** Returns the status, then one response per message, in a mutable list that can take a final response. */
    static List<ByteString> encodeResponses(
            ByteString status, List<DeliveredMessage> messages, DeliveredMessageEncoder encoder) {
        List<ByteString> responses = new ArrayList<>(messages.size() + 2);
        responses.add(status);
        messages.forEach(message -> responses.add(encoder.encodeResponse(message.bytes(), message.metadata())));
        return responses;
    }
}
