package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * A command that holds some or all messages of one log entry. The queue index addresses a message by its ordinal, which
 * is its position in the whole entry.
 *
 * @param bytes a PUBLISH, PUBLISH_COMPACT, PUBLISH_RECORDS, RELEASE or RELEASE_COMPACT command
 * @param firstOrdinal the ordinal of the command's first message
 */
public record MessagePayload(ByteBuffer bytes, int firstOrdinal) {

    /**
     * Returns the command that holds the message with the given ordinal, as a view of the entry's payload. That is the
     * whole payload, or one batch of a PUBLISH_MULTI or PUBLISH_RECORDS entry.
     */
    public static MessagePayload of(ByteBuffer entryPayload, int ordinal) {
        Command.Kind kind = Command.kindOf(entryPayload);
        if (kind == Command.Kind.PUBLISH_RECORDS) {
            return PublishRecords.partContaining(entryPayload, ordinal);
        }
        if (kind != Command.Kind.PUBLISH_MULTI) {
            return new MessagePayload(entryPayload, 0);
        }
        PublishMultiQueue.Part part = PublishMultiQueue.partContaining(entryPayload, ordinal);
        return new MessagePayload(part.batch().bytes(), part.firstOrdinal());
    }

    /** Returns a view of the command with an independent position. */
    @Override
    public ByteBuffer bytes() {
        return bytes.duplicate();
    }

    public int sizeBytes() {
        return bytes.remaining();
    }

    /** Returns a copy that does not share its bytes with a larger or reused buffer. */
    public MessagePayload copy() {
        return new MessagePayload(ByteBuffer.allocate(sizeBytes()).put(bytes()).flip(), firstOrdinal);
    }
}
