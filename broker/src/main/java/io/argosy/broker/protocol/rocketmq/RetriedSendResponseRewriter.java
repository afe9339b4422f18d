package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.argosy.proto.v1.SendTogetherResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.wire.protocol.Statuses;

/**
 * Rewrites the response to a send that was retried after a leader was lost. If the new leader rejects the retry, the
 * first attempt may still be in the log, so the client must not conclude that nothing was stored.
 */
public final class RetriedSendResponseRewriter {

    private RetriedSendResponseRewriter() {}

    /** Returns the response with each error replaced by a status that means "outcome unknown". */
    public static ByteString rewrite(ByteString response) {
        SendMessageResponse.Builder told = parse(SendMessageResponse.parser(), response).toBuilder();
        told.setStatus(rewriteStatus(told.getStatus()));
        told.getEntriesBuilderList().forEach(entry -> entry.setStatus(rewriteStatus(entry.getStatus())));
        return told.build().toByteString();
    }

    /**
     * Replaces an error in the response to a retried atomic send with a status that means "outcome unknown".
     * INVALID_RECEIPT_HANDLE is kept, because the leader reports it only if no attempt took effect.
     */
    public static ByteString rewriteAtomicSendResponse(ByteString response) {
        SendTogetherResponse reply = parse(SendTogetherResponse.parser(), response);
        return reply.getStatus().getCode() == Code.INVALID_RECEIPT_HANDLE
                ? response
                : reply.toBuilder()
                        .setStatus(rewriteStatus(reply.getStatus()))
                        .build()
                        .toByteString();
    }

    private static <A> A parse(Parser<A> parser, ByteString response) {
        try {
            return parser.parseFrom(response);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("no response to a send", e);
        }
    }

    private static Status rewriteStatus(Status status) {
        return switch (status.getCode()) {
            case OK, MULTIPLE_RESULTS, PROXY_TIMEOUT -> status;
            default ->
                Statuses.of(
                        Code.PROXY_TIMEOUT,
                        "the leader was lost while the request was in flight, the message may be stored; the next"
                                + " leader responded " + status.getCode() + ": " + status.getMessage());
        };
    }
}
