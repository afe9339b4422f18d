package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command that copies unread messages into the state store, because their log entries are about to be trimmed. The
 * messages keep their offsets. Its result is a Boolean that tells whether every part took effect.
 */
public record SaveMessages(long timestampMillis, List<QueuePart> queues) implements Command {

    /** The encoded size of a {@link QueuePart} without its rows. */
    public static final int QUEUE_OVERHEAD_BYTES = 36;

    /** The encoded size of a {@link Row} without its payload. */
    public static final int ROW_OVERHEAD_BYTES = 8;

    /**
     * Consecutive messages of one queue. The part takes effect only if it continues the queue's saved messages, or if
     * the queue has none and the first message is not trimmed yet.
     *
     * @param firstLogIndex the log index of the first message
     * @param nextLogIndex a lower bound for the log index of the queue's next message. A part without rows only raises
     *     this bound
     */
    public record QueuePart(
            int topicId, int queueId, long firstOffset, long firstLogIndex, long nextLogIndex, List<Row> rows) {
        public QueuePart {
            rows = List.copyOf(rows);
        }

        /** Returns the encoded size of this part. */
        public int sizeBytes() {
            return QUEUE_OVERHEAD_BYTES
                    + rows.stream()
                            .mapToInt(row -> ROW_OVERHEAD_BYTES + row.payload.sizeBytes())
                            .sum();
        }
    }

    /** The {@code count} messages of one range of the queue index. */
    public record Row(int count, MessagePayload payload) {}

    public SaveMessages {
        queues = List.copyOf(queues);
    }

    public long count() {
        return queues.stream()
                .flatMap(part -> part.rows.stream())
                .mapToLong(Row::count)
                .sum();
    }

    @Override
    public Kind kind() {
        return Kind.SAVE;
    }

    @Override
    public ByteBuffer encode() {
        int sizeBytes =
                Integer.BYTES + queues.stream().mapToInt(QueuePart::sizeBytes).sum();
        ByteBuffer payload = CommandCodec.allocate(this, sizeBytes).putInt(queues.size());
        for (QueuePart part : queues) {
            payload.putInt(part.topicId)
                    .putInt(part.queueId)
                    .putLong(part.firstOffset)
                    .putLong(part.firstLogIndex)
                    .putLong(part.nextLogIndex)
                    .putInt(part.rows.size());
            for (Row row : part.rows) {
                payload.putChar((char) row.count)
                        .putChar((char) row.payload.firstOrdinal())
                        .putInt(row.payload.sizeBytes())
                        .put(row.payload.bytes());
            }
        }
        return payload.flip();
    }

    /**
     * Decodes the command. The payloads of its rows are views, not copies.
     *
     * @throws IllegalArgumentException if the bytes are not a SAVE command of a known version
     */
    public static SaveMessages decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.SAVE, (timestampMillis, rest) -> {
            List<QueuePart> queues = new ArrayList<>();
            for (int left = rest.getInt(); left > 0; left--) {
                queues.add(new QueuePart(
                        rest.getInt(), rest.getInt(), rest.getLong(), rest.getLong(), rest.getLong(), rows(rest)));
            }
            if (rest.hasRemaining()) {
                throw new IllegalArgumentException("SAVE command with " + rest.remaining() + " bytes too many");
            }
            return new SaveMessages(timestampMillis, queues);
        });
    }

    private static List<Row> rows(ByteBuffer rest) {
        List<Row> rows = new ArrayList<>();
        for (int left = rest.getInt(); left > 0; left--) {
            int count = rest.getChar();
            int firstOrdinal = rest.getChar();
            int length = rest.getInt();
            rows.add(new Row(count, new MessagePayload(rest.slice(rest.position(), length), firstOrdinal)));
            rest.position(rest.position() + length);
        }
        return rows;
    }
}
