package io.argosy.client;

import io.argosy.client.CompactBatchMessage.SharedBatchData;
import io.argosy.client.internal.FetchedMessageRange;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Lazily decodes a {@link FetchedMessageRange}, which is a range of consecutive messages from one stored batch. Not thread-safe.
 */
abstract class FetchedRangeDecoder {

    private static final byte PUBLISH_COMMAND_KIND = 1;
    private static final byte PUBLISH_COMMAND_VERSION = 1;

    /**
     * The byte position of the 2-byte message count in a stored PUBLISH log entry. The count is followed by a table
     * with a 4-byte length and a 4-byte tag hash for each message.
     */
    private static final int PUBLISH_MESSAGE_COUNT_POSITION = 34;

    private static final int PUBLISH_MESSAGE_TABLE_POSITION = 36;
    private static final int PUBLISH_TABLE_ROW_BYTES = 8;

    /** Signals that the fetched bytes are corrupt, or in a format that this client does not know. */
    static final class CorruptRangeException extends Exception {
        private static final long serialVersionUID = 1L;

        CorruptRangeException(String message) {
            super(message, null, false, false);
        }
    }

    /** Validates the bytes of a fetched range of messages, and returns a decoder for them. */
    static FetchedRangeDecoder of(FetchedMessageRange range, QueueRef queue) throws CorruptRangeException {
        ByteBuffer payload = range.payload();
        byte kind = payload.remaining() > 1 ? payload.get(payload.position()) : 0;
        return switch (kind) {
            case CompactBatch.TYPE_BYTE -> ofCompactBatch(range, queue);
            case PUBLISH_COMMAND_KIND -> ofPublishBatch(range, queue);
            default -> throw new CorruptRangeException("a stored command of kind " + kind);
        };
    }

    /** Returns the next {@code count} messages, or fewer if the fetched range has no more. */
    abstract List<ReceivedMessage> next(int count);

    private static FetchedRangeDecoder ofCompactBatch(FetchedMessageRange range, QueueRef queue)
            throws CorruptRangeException {
        if (CompactBatch.check(range.payload()) instanceof CompactBatch.CheckResult.Valid sound) {
            CompactBatch batch = sound.batch();
            requireInBounds(range, batch.count());
            ByteBuffer bodies = batch.decompressBodies()
                    .orElseThrow(() -> new CorruptRangeException("the bodies of " + batch + " cannot be decompressed"))
                    .asReadOnlyBuffer();
            return new CompactBatchDecoder(range, new SharedBatchData(batch, bodies, queue, range.timestampMillis()));
        }
        throw new CorruptRangeException("a batch is corrupt");
    }

    private static FetchedRangeDecoder ofPublishBatch(FetchedMessageRange range, QueueRef queue)
            throws CorruptRangeException {
        ByteBuffer payload = range.payload();
        if (payload.remaining() < PUBLISH_MESSAGE_TABLE_POSITION || payload.get(1) != PUBLISH_COMMAND_VERSION) {
            throw new CorruptRangeException("a stored command of " + payload.remaining() + " bytes");
        }
        int count = payload.getShort(PUBLISH_MESSAGE_COUNT_POSITION) & 0xffff;
        requireInBounds(range, count);
        long end = PUBLISH_MESSAGE_TABLE_POSITION + (long) count * PUBLISH_TABLE_ROW_BYTES;
        for (int i = 0; i < count && end <= payload.remaining(); i++) {
            end += payload.getInt(PUBLISH_MESSAGE_TABLE_POSITION + i * PUBLISH_TABLE_ROW_BYTES) & 0xffffffffL;
        }
        if (end != payload.remaining()) {
            throw new CorruptRangeException("a stored command of " + payload.remaining() + " bytes instead of " + end);
        }
        return new PublishCommandDecoder(range, queue, count);
    }

    private static void requireInBounds(FetchedMessageRange range, int count) throws CorruptRangeException {
        if (range.count() < 1 || range.firstIndexInBatch() < 0 || range.firstIndexInBatch() > count - range.count()) {
            throw new CorruptRangeException(
                    "messages " + range.firstIndexInBatch() + "+" + range.count() + " of " + count);
        }
    }

    private static final class CompactBatchDecoder extends FetchedRangeDecoder {

        private final SharedBatchData sharedBatchData;
        private final CompactBatchCursor cursor;
        private final int endMessageIndex;
        private int messageIndex;
        private long offset;

        CompactBatchDecoder(FetchedMessageRange range, SharedBatchData sharedBatchData) {
            this.sharedBatchData = sharedBatchData;
            this.cursor = sharedBatchData.batch().cursor();
            this.messageIndex = range.firstIndexInBatch();
            this.endMessageIndex = messageIndex + range.count();
            this.offset = range.baseOffset();
        }

        @Override
        List<ReceivedMessage> next(int count) {
            int end = Math.min(endMessageIndex, messageIndex + count);
            List<ReceivedMessage> messages = new ArrayList<>(end - messageIndex);
            while (messageIndex < end) {
                cursor.moveTo(messageIndex++);
                messages.add(new CompactBatchMessage(sharedBatchData, offset++, cursor));
            }
            return messages;
        }
    }

    private static final class PublishCommandDecoder extends FetchedRangeDecoder {

        private final ByteBuffer payload;
        private final QueueRef queue;
        private final long timestampMillis;
        private final int endMessageIndex;
        private int messageIndex;
        private long offset;
        private int position;

        PublishCommandDecoder(FetchedMessageRange range, QueueRef queue, int countInPayload) {
            this.payload = range.payload();
            this.queue = queue;
            this.timestampMillis = range.timestampMillis();
            this.endMessageIndex = range.firstIndexInBatch() + range.count();
            this.offset = range.baseOffset();
            this.position = PUBLISH_MESSAGE_TABLE_POSITION + countInPayload * PUBLISH_TABLE_ROW_BYTES;
            while (messageIndex < range.firstIndexInBatch()) {
                position += messageLength(messageIndex++);
            }
        }

        private int messageLength(int at) {
            return payload.getInt(PUBLISH_MESSAGE_TABLE_POSITION + at * PUBLISH_TABLE_ROW_BYTES);
        }

        @Override
        List<ReceivedMessage> next(int count) {
            int end = Math.min(endMessageIndex, messageIndex + count);
            List<ReceivedMessage> messages = new ArrayList<>(end - messageIndex);
            while (messageIndex < end) {
                int length = messageLength(messageIndex++);
                messages.add(
                        new LazyProtobufMessage(queue, offset++, timestampMillis, payload.slice(position, length)));
                position += length;
            }
            return messages;
        }
    }
}
