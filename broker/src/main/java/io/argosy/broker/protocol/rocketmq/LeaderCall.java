package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.proto.v2.Code;

/**
 * One method of apache.rocketmq.v2.MessagingService that only the leader can serve, from request bytes to response
 * bytes. Called on a transport thread of the leader, whichever replica the client is connected to: must not block.
 */
@FunctionalInterface
public interface LeaderCall {

    void handle(CallContext context, ByteString request, ResponseSink sink);

    /** The same from a request that was read. A {@link BrokerError} that this throws is the answer. */
    @FunctionalInterface
    interface OfRequest<Q> {
        void handle(CallContext context, Q request, ResponseSink sink);
    }

    static <Q> LeaderCall reading(Parser<Q> parser, OfRequest<Q> call) {
        return (context, bytes, sink) -> {
            try {
                call.handle(context, parser.parseFrom(bytes), sink);
            } catch (InvalidProtocolBufferException e) {
                sink.refuse(Code.BAD_REQUEST, "request cannot be parsed: " + e.getMessage());
            } catch (BrokerError refusal) {
                sink.reject(refusal);
            }
        };
    }
}
