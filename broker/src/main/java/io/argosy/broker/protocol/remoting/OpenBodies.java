package io.argosy.broker.protocol.remoting;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.Message;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientPort;
import io.argosy.server.remoting.Request;
import java.util.Optional;

/**
 * Opens the messages of one answer that official clients compressed: classic ones cannot. A small one may become large,
 * so that there is an end to it. What was opened counts as memory for answers until the client has read it.
 */
final class OpenBodies {

    /** Of one answer; the first message may have more alone. */
    private static final int BYTES_MAX = ClientPort.BODY_BYTES_MAX;

    private final Request request;
    private final ByteBudget answers;
    private int bytes;

    OpenBodies(Request request) {
        this.request = request;
        this.answers = request.connection.answerMemory();
    }

    /** For a message that is no answer. */
    static Message alone(Message message) {
        return message.getSystemProperties().getBodyEncoding() == Encoding.GZIP
                ? Bodies.gzipped(message.getBody(), Bodies.OPENED_BYTES_MAX)
                        .filter(body -> body.size() <= Bodies.OPENED_BYTES_MAX)
                        .map(body -> message.toBuilder().setBody(body).build())
                        .orElse(message)
                : message;
    }

    /** @return empty if there is no room for it in this answer, or now */
    Optional<Message> open(Message message) {
        if (message.getSystemProperties().getBodyEncoding() != Encoding.GZIP) {
            return Optional.of(message);
        }
        int left = bytes == 0 ? Bodies.OPENED_BYTES_MAX : BYTES_MAX - bytes;
        if (left <= 0 || answers.isFull()) {
            return Optional.empty();
        }
        Optional<ByteString> body = Bodies.gzipped(message.getBody(), left);
        if (body.isEmpty() || body.get().size() > Bodies.OPENED_BYTES_MAX) {
            return Optional.of(message); // The consumer gets it as it was sent.
        }
        int size = body.get().size();
        if (size > left) {
            return Optional.empty();
        }
        bytes += size;
        request.holds(size);
        return Optional.of(message.toBuilder().setBody(body.get()).build());
    }
}
