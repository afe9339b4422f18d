package io.argosy.broker.state.command;

import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.records.RecordBatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The command that publishes one Kafka record batch to a queue. A log entry holds one or more of these commands back to
 * back, so each <i>part</i> of an entry is a complete command. The parts of an entry have the same topic and time. Their
 * records are numbered consecutively, and are at most {@link RecordBatch#RECORDS_MAX} in total.
 *
 * @param userHash see {@link #hashOfUser}
 * @param messageIdSeed a random number from which other protocols derive the message IDs of the records
 * @param restartsSequence whether the batch is stored even if earlier batches of its producer are missing
 */
public record PublishRecords(
        long timestampMillis,
        int topicId,
        int queueId,
        long userHash,
        long messageIdSeed,
        RecordBatch batch,
        boolean restartsSequence)
        implements Command {
    /** The size of the command without its batch. */
    public static final int OVERHEAD_BYTES = HEADER_BYTES + 24;

    private static final byte VERSION = 1;
    private static final byte VERSION_RESTART = 2;

    public PublishRecords(
            long timestampMillis, int topicId, int queueId, long userHash, long messageIdSeed, RecordBatch batch) {
        this(timestampMillis, topicId, queueId, userHash, messageIdSeed, batch, false);
    }

    public PublishRecords withBatch(RecordBatch other) {
        return new PublishRecords(timestampMillis, topicId, queueId, userHash, messageIdSeed, other, restartsSequence);
    }

    /** Consumers can read producer IDs, so each user has its own. This hash tells the users apart; it is 0 without one. */
    public static long hashOfUser(String user) {
        return user.isEmpty()
                ? 0
                : ByteBuffer.wrap(PublishBatch.ClientHash.newDigest().digest(user.getBytes(StandardCharsets.UTF_8)))
                        .getLong();
    }

    @Override
    public Kind kind() {
        return Kind.PUBLISH_RECORDS;
    }

    public int sizeBytes() {
        return OVERHEAD_BYTES + batch.sizeBytes();
    }

    @Override
    public ByteBuffer encode() {
        return encodeAll(List.of(this));
    }

    /** Encodes the parts of one log entry. */
    public static ByteBuffer encodeAll(List<PublishRecords> parts) {
        int sizeBytes = 0;
        for (PublishRecords part : parts) {
            sizeBytes += part.sizeBytes();
        }
        ByteBuffer payload = ByteBuffer.allocate(sizeBytes);
        for (PublishRecords part : parts) {
            Command.putHeader(
                    payload,
                    Kind.PUBLISH_RECORDS,
                    part.restartsSequence ? VERSION_RESTART : VERSION,
                    part.timestampMillis);
            payload.putInt(part.topicId)
                    .putInt(part.queueId)
                    .putLong(part.userHash)
                    .putLong(part.messageIdSeed);
            part.batch.writeTo(payload);
        }
        return payload.flip();
    }

    /**
     * Decodes the part at the payload's position. Its batch is a view of the payload.
     *
     * @throws IllegalArgumentException if the bytes are not a PUBLISH_RECORDS command of a known version
     */
    public static PublishRecords decode(ByteBuffer payload) {
        boolean restarts = payload.remaining() >= HEADER_BYTES && Command.versionOf(payload) == VERSION_RESTART;
        return CommandCodec.decode(
                payload,
                Kind.PUBLISH_RECORDS,
                restarts ? VERSION_RESTART : VERSION,
                (timestampMillis, rest) -> new PublishRecords(
                        timestampMillis,
                        rest.getInt(),
                        rest.getInt(),
                        rest.getLong(),
                        rest.getLong(),
                        RecordBatch.of(rest),
                        restarts));
    }

    /** Decodes all parts of a payload. Fails like {@link #decode}. */
    public static List<PublishRecords> decodeAll(ByteBuffer payload) {
        List<PublishRecords> parts = new ArrayList<>();
        for (ByteBuffer rest = payload.duplicate(); rest.hasRemaining(); ) {
            PublishRecords part = decode(rest);
            parts.add(part);
            rest.position(rest.position() + part.sizeBytes());
        }
        return parts;
    }

    /** Returns views of all parts of a payload. Fails like {@link #decode}. */
    public static List<MessagePayload> parts(ByteBuffer payload) {
        List<MessagePayload> parts = new ArrayList<>();
        int firstOrdinal = 0;
        int position = payload.position();
        for (PublishRecords part : decodeAll(payload)) {
            parts.add(new MessagePayload(payload.slice(position, part.sizeBytes()), firstOrdinal));
            firstOrdinal += part.batch.count();
            position += part.sizeBytes();
        }
        return parts;
    }

    /** Returns a view of the part that holds the record with the given ordinal, without decoding the other parts. */
    public static MessagePayload partContaining(ByteBuffer payload, int ordinal) {
        int firstOrdinal = 0;
        for (int position = payload.position(); position < payload.limit(); ) {
            int batchAt = position + OVERHEAD_BYTES;
            int end =
                    batchAt + RecordBatch.LEADER_EPOCH_POSITION + payload.getInt(batchAt + RecordBatch.LENGTH_POSITION);
            int count = payload.getInt(batchAt + RecordBatch.COUNT_POSITION);
            if (ordinal < firstOrdinal + count) {
                return new MessagePayload(payload.slice(position, end - position), firstOrdinal);
            }
            firstOrdinal += count;
            position = end;
        }
        throw new IllegalArgumentException("no record " + ordinal + " in an entry of " + firstOrdinal);
    }
}
