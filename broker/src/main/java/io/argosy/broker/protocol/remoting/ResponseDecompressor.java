package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.Message;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.remoting.RemotingRequest;
import java.util.Optional;

/**
 * Decompresses the messages of one response that gRPC clients compressed, because remoting clients cannot. The total
 * size is limited, and counts as response memory until the client has read the response.
 */
final class ResponseDecompressor {

    /** The maximum decompressed size of one response. A single message may exceed it. */
    private static final int BYTES_MAX = ClientListenerFactory.BODY_BYTES_MAX;

    private final RemotingRequest request;
    private final ByteBudget answers;
    private int bytes;

    ResponseDecompressor(RemotingRequest request) {
        this.request = request;
        this.answers = request.connection.answerMemory();
    }

    /** Decompresses a message that is not part of a response. */
    static Message inflateOne(Message message) {
        return message.getSystemProperties().getBodyEncoding() == Encoding.GZIP
                ? BodyDecompressor.gunzip(message.getBody(), BodyDecompressor.INFLATED_BYTES_MAX)
                        .filter(body -> body.size() <= BodyDecompressor.INFLATED_BYTES_MAX)
                        .map(body -> message.toBuilder().setBody(body).build())
                        .orElse(message)
                : message;
    }

    /** Returns the decompressed message; empty if it does not fit in this response or the response memory is full. */
    Optional<Message> decompress(Message message) {
        if (message.getSystemProperties().getBodyEncoding() != Encoding.GZIP) {
            return Optional.of(message);
        }
        int left = bytes == 0 ? BodyDecompressor.INFLATED_BYTES_MAX : BYTES_MAX - bytes;
        if (left <= 0 || answers.isFull()) {
            return Optional.empty();
        }
        Optional<ByteString> body = BodyDecompressor.gunzip(message.getBody(), left);
        if (body.isEmpty() || body.get().size() > BodyDecompressor.INFLATED_BYTES_MAX) {
            return Optional.of(message); // The consumer gets the body as it was sent.
        }
        int size = body.get().size();
        if (size > left) {
            return Optional.empty();
        }
        bytes += size;
        request.charge(size);
        return Optional.of(message.toBuilder().setBody(body.get()).build());
    }
}
