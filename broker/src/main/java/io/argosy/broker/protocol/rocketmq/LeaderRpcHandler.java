package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.proto.v2.Code;

/**
 * The handler of a gRPC method that only the leader serves. It turns request bytes into response bytes. It is called on
 * a network thread of the leader, whichever replica the client is connected to, and must not block.
 */
@FunctionalInterface
public interface LeaderRpcHandler {

    void handle(CallContext context, ByteString request, ResponseSink sink);

    /** A handler that takes a parsed request. A {@link BrokerError} that it throws becomes the response. */
    @FunctionalInterface
    interface ParsedRequestHandler<Q> {
        void handle(CallContext context, Q request, ResponseSink sink);
    }

    static <Q> LeaderRpcHandler withRequestParser(Parser<Q> parser, ParsedRequestHandler<Q> call) {
        return (context, bytes, sink) -> {
            try {
                call.handle(context, parser.parseFrom(bytes), sink);
            } catch (InvalidProtocolBufferException e) {
                sink.failWithStatus(Code.BAD_REQUEST, "request cannot be parsed: " + e.getMessage());
            } catch (BrokerError rejection) {
                sink.reject(rejection);
            }
        };
    }
}
