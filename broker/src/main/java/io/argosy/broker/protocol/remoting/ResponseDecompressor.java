package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.Message;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.remoting.RemotingRequest;
import io.argosy.wire.protocol.MessageBodyDecoder;
import java.util.Optional;

/**
 * Decompresses the message bodies in one response to a remoting client, which cannot read bodies that gRPC clients
 * compressed. The total decompressed size is limited. It counts toward the memory limit for responses until the client
 * has read the response.
 */
final class ResponseDecompressor {

    /** The maximum decompressed size of one response. A single message may exceed it. */
    private static final int DECOMPRESSED_BYTES_MAX = ClientListenerFactory.BODY_BYTES_MAX;

    private final RemotingRequest request;
    private final ByteBudget responseBudget;
    private int decompressedBytes;

    ResponseDecompressor(RemotingRequest request) {
        this.request = request;
        this.responseBudget = request.connection.responseMemoryBudget();
    }

    /** Ignores the response memory limit. An uncompressed, corrupt or oversized message is returned unchanged. */
    static Message decompressIgnoringMemoryBudget(Message message) {
        return message.toBuilder()
                .setBody(MessageBodyDecoder.decode(message, MessageBodyDecoder.BYTES_MAX))
                .build();
    }

    /** Returns the decompressed message; empty if it does not fit in this response or the response memory is full. */
    Optional<Message> decompress(Message message) {
        if (message.getSystemProperties().getBodyEncoding() != Encoding.GZIP) {
            return Optional.of(message);
        }
        int left = decompressedBytes == 0 ? MessageBodyDecoder.BYTES_MAX : DECOMPRESSED_BYTES_MAX - decompressedBytes;
        if (left <= 0 || responseBudget.isFull()) {
            return Optional.empty();
        }
        Optional<ByteString> body = MessageBodyDecoder.inflate(message.getBody(), left);
        if (body.isEmpty() || body.get().size() > MessageBodyDecoder.BYTES_MAX) {
            return Optional.of(message); // The body is corrupt or too large, so it is delivered still compressed.
        }
        int size = body.get().size();
        if (size > left) {
            return Optional.empty();
        }
        decompressedBytes += size;
        request.chargeMemory(size);
        return Optional.of(message.toBuilder().setBody(body.get()).build());
    }
}
