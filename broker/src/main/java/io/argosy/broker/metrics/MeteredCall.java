package io.argosy.broker.metrics;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.protocol.rocketmq.DelegatingResponseSink;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.wire.protocol.CombinedSends;
import io.argosy.wire.protocol.RangeDelivery;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Wraps an RPC handler to record its latency and count its error codes. It inspects only the first bytes of each
 * response. A call that combines sends counts once for each of them.
 */
record MeteredCall(
        String method,
        LeaderRpcHandler call,
        Timer latency,
        Consumer<String> onRejected,
        Counter deliveredCounter,
        LongSupplier nanoClock)
        implements LeaderRpcHandler {

    /**
     * The protobuf tag with which a status response begins. Every response of the RocketMQ gRPC protocol has
     * {@code Status status = 1}, and every status has {@code Code code = 1}.
     */
    private static final byte STATUS_FIELD = 0x0a;

    private static final byte CODE_FIELD = 0x08;

    @Override
    public void handle(CallContext context, ByteString request, ResponseSink sink) {
        int requestCount = CombinedSends.requestCount(method, request);
        call.handle(context, request, new MeteredSink(sink, requestCount, nanoClock.getAsLong()));
    }

    /** Returns the status code at the start of a response, or 0 if the response does not start with one. */
    static int readStatusCode(ByteString response) {
        int codeAt = statusFieldPosition(response);
        if (codeAt < 0) {
            return 0;
        }
        int code = 0;
        for (int i = codeAt, shift = 0; i < response.size() && shift < 32; i++, shift += 7) {
            byte part = response.byteAt(i);
            code |= (part & 0x7f) << shift;
            if (part >= 0) {
                return code;
            }
        }
        return 0;
    }

    /** Returns the byte position of the status code in a serialized response, or -1 if there is none. */
    private static int statusFieldPosition(ByteString response) {
        if (response.size() < 4 || response.byteAt(0) != STATUS_FIELD) {
            return -1;
        }
        int i = 1;
        while (i < response.size() && response.byteAt(i) < 0) {
            i++;
        }
        i++;
        return i + 1 < response.size() && response.byteAt(i) == CODE_FIELD ? i + 1 : -1;
    }

    private final class MeteredSink extends DelegatingResponseSink {

        private final int requestCount;
        private final long startNanos;

        MeteredSink(ResponseSink sink, int requestCount, long startNanos) {
            super(sink);
            this.requestCount = requestCount;
            this.startNanos = startNanos;
        }

        @Override
        public void next(ByteString response) {
            int code = readStatusCode(response);
            if (code == 0) {
                deliveredCounter.increment(RangeDelivery.messageCount(response));
            } else if (code == Code.MULTIPLE_RESULTS_VALUE && requestCount > 1) {
                countFailedSends(response);
            } else {
                countIfFailed(code, requestCount);
            }
            super.next(response);
        }

        private void countFailedSends(ByteString response) {
            try {
                for (SendResultEntry result :
                        SendMessageResponse.parseFrom(response).getEntriesList()) {
                    countIfFailed(result.getStatus().getCodeValue(), 1);
                }
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException("the response to a send cannot be parsed", e);
            }
        }

        private void countIfFailed(int code, int requests) {
            if (code == Code.OK_VALUE || code == Code.MESSAGE_NOT_FOUND_VALUE) {
                return;
            }
            Code named = Code.forNumber(code);
            for (int i = 0; i < requests; i++) {
                onRejected.accept(named == null ? Integer.toString(code) : named.name());
            }
        }

        @Override
        public void complete() {
            long tookNanos = nanoClock.getAsLong() - startNanos;
            for (int i = 0; i < requestCount; i++) {
                latency.record(tookNanos, TimeUnit.NANOSECONDS);
            }
            super.complete();
        }
    }
}
