package io.argosy.broker.protocol.admin;

import com.google.protobuf.InvalidProtocolBufferException;
import io.argosy.broker.state.pending.WaitingBodies;
import io.argosy.broker.state.pending.WaitingMessage;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * What lists tell of the bytes of a waiting message.
 *
 * @param id empty if they cannot be read: the message is listed all the same, so that an operator can end it
 * @param problem why they cannot; empty if they can
 */
record WaitingContent(String id, List<String> keys, String problem) {

    /** May wait for the disk. */
    static WaitingContent of(WaitingMessage message, WaitingBodies bodies) {
        try {
            // One that has ended meanwhile has no bytes, which are read as a message without id and keys.
            SystemProperties system = Message.parseFrom(
                            bodies.whole(message).map(WaitingMessage::bytes).orElse(ByteBuffer.allocate(0)))
                    .getSystemProperties();
            return new WaitingContent(system.getMessageId(), system.getKeysList(), "");
        } catch (InvalidProtocolBufferException | WaitingBodies.UnreadableException e) {
            return new WaitingContent("", List.of(), "cannot be read: " + e.getMessage());
        }
    }

    /** The id, or why it is not known. */
    String label() {
        return problem.isEmpty() ? id : problem;
    }
}
