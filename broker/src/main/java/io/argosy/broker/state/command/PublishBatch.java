package io.argosy.broker.state.command;

import io.argosy.wire.batch.BytesHash;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The PUBLISH command: a batch of messages for one queue, serialized exactly as the clients sent them. When the command
 * is applied, each message is either stored or reported as a duplicate. An instance is an immutable view of the
 * payload, whose layout the package documentation specifies. Version 2 (feature level 18) has the same layout, and
 * marks the message IDs as {@linkplain #hasChosenIds chosen by the application}.
 */
public final class PublishBatch implements Command {

    public static final int MESSAGES_MAX = 0xffff;
    static final int MESSAGE_TABLE_POSITION = 36;
    static final int MESSAGE_OVERHEAD_BYTES = 8;
    private static final byte VERSION = 1;
    private static final byte VERSION_WITH_CHOSEN_IDS = 2;

    private final ByteBuffer payload;
    private final int startPosition;
    private final int count;

    private PublishBatch(ByteBuffer payload) {
        this.payload = payload;
        this.startPosition = payload.position();
        this.count = payload.getShort(startPosition + 34) & 0xffff;
    }

    /**
     * Wraps a payload, from position to limit, without copying it.
     *
     * @throws IllegalArgumentException if the bytes are not a PUBLISH command of a known version
     */
    public static PublishBatch of(ByteBuffer payload) {
        if (payload.remaining() < MESSAGE_TABLE_POSITION
                || Command.kindOf(payload) != Kind.PUBLISH
                || (Command.versionOf(payload) != VERSION && Command.versionOf(payload) != VERSION_WITH_CHOSEN_IDS)) {
            throw new IllegalArgumentException("not a PUBLISH command of version 1 or 2");
        }
        PublishBatch batch = new PublishBatch(payload);
        long end = MESSAGE_TABLE_POSITION + (long) batch.count * MESSAGE_OVERHEAD_BYTES;
        for (int i = 0; i < batch.count && end <= payload.remaining(); i++) {
            int length = batch.messageLength(i);
            end += length < 0 ? Integer.MAX_VALUE : length;
        }
        if (batch.count == 0 || end != payload.remaining()) {
            throw new IllegalArgumentException("PUBLISH command of " + batch.count + " messages has "
                    + payload.remaining() + " bytes instead of " + end);
        }
        return batch;
    }

    @Override
    public Kind kind() {
        return Kind.PUBLISH;
    }

    @Override
    public long timestampMillis() {
        return Command.timestampMillisOf(payload);
    }

    public int topicId() {
        return payload.getInt(startPosition + 10);
    }

    public int queueId() {
        return payload.getInt(startPosition + 14);
    }

    /** Returns the upper half of the hash of the producer's client id. Both halves are 0 if deduplication is off. */
    public long clientHashHighBits() {
        return payload.getLong(startPosition + 18);
    }

    public long clientHashLowBits() {
        return payload.getLong(startPosition + 26);
    }

    /** Returns whether the application chose the message IDs. The client hash then identifies a named producer. */
    public boolean hasChosenIds() {
        return Command.versionOf(payload) == VERSION_WITH_CHOSEN_IDS;
    }

    public int count() {
        return count;
    }

    public int messageLength(int ordinal) {
        return payload.getInt(startPosition + MESSAGE_TABLE_POSITION + ordinal * MESSAGE_OVERHEAD_BYTES);
    }

    /** Returns the {@link BytesHash#ofTag} of the message's tag, or 0 if it has no tag. */
    public int tagHash(int ordinal) {
        return payload.getInt(startPosition + MESSAGE_TABLE_POSITION + ordinal * MESSAGE_OVERHEAD_BYTES + 4);
    }

    /** Returns the position of the first message in {@link #encode()}. The other messages follow without gaps. */
    public int messagesPosition() {
        return startPosition + MESSAGE_TABLE_POSITION + count * MESSAGE_OVERHEAD_BYTES;
    }

    /**
     * Returns the byte position in {@link #encode()} of the message with the given index in this batch. An index equal
     * to the message count gives the end of the last message. Takes linear time.
     */
    public int positionOf(int ordinal) {
        int position = messagesPosition();
        for (int i = 0; i < ordinal; i++) {
            position += messageLength(i);
        }
        return position;
    }

    /** Returns a view of a message's bytes, in time linear in the ordinal. */
    public ByteBuffer message(int ordinal) {
        return payload.slice(positionOf(ordinal), messageLength(ordinal));
    }

    @Override
    public ByteBuffer encode() {
        return payload.duplicate();
    }

    /** Returns a batch of version 1, which clients can decode, with a range of these messages. It may be this batch. */
    public PublishBatch slice(int first, int partCount) {
        if (partCount == count && !hasChosenIds()) {
            return this;
        }
        int position = positionOf(first);
        int bytes = 0;
        for (int i = first; i < first + partCount; i++) {
            bytes += messageLength(i);
        }
        Builder part = new Builder(topicId(), queueId(), timestampMillis(), ClientHash.NONE, partCount, bytes);
        for (int i = first; i < first + partCount; i++) {
            part.add(payload, position, messageLength(i), tagHash(i));
            position += messageLength(i);
        }
        return part.build();
    }

    /** Returns the size of the header and the table of lengths and tag hashes that precede the messages. */
    public static int overheadBytes(int count) {
        return MESSAGE_TABLE_POSITION + count * MESSAGE_OVERHEAD_BYTES;
    }

    /** Builds a payload, copying each message once. The message count and total size must be known in advance. */
    public static final class Builder {

        private final byte[] bytes;
        private final ByteBuffer payload;
        private int ordinal;
        private int messagePosition;

        public Builder(int topicId, int queueId, long timestampMillis, ClientHash client, int count, int messageBytes) {
            if (count < 1 || count > MESSAGES_MAX) {
                throw new IllegalArgumentException("batch of " + count + " messages");
            }
            bytes = new byte[overheadBytes(count) + messageBytes];
            payload = ByteBuffer.wrap(bytes);
            Command.putHeader(
                    payload,
                    Kind.PUBLISH,
                    client.isNamedProducer() ? VERSION_WITH_CHOSEN_IDS : VERSION,
                    timestampMillis);
            payload.putInt(topicId)
                    .putInt(queueId)
                    .putLong(client.high())
                    .putLong(client.low())
                    .putShort((short) count);
            messagePosition = overheadBytes(count);
        }

        public Builder add(ByteBuffer source, int position, int length, int tagHash) {
            payload.putInt(length).putInt(tagHash);
            source.get(position, bytes, messagePosition, length);
            messagePosition += length;
            ordinal++;
            return this;
        }

        public PublishBatch build() {
            if (payload.position() != overheadBytes(ordinal) || messagePosition != bytes.length) {
                throw new IllegalStateException("batch has " + ordinal + " messages and " + messagePosition
                        + " bytes, announced were " + bytes.length);
            }
            return PublishBatch.of(payload.duplicate().rewind());
        }
    }

    /**
     * The 128-bit hash of a producer's client id. Deduplication needs it because message ids of different producers may
     * collide (D15).
     */
    public record ClientHash(long high, long low, boolean isNamedProducer) {

        /** The value that turns deduplication off for a batch. */
        public static final ClientHash NONE = new ClientHash(0, 0);

        public ClientHash(long high, long low) {
            this(high, low, false);
        }

        /** Uses a cryptographic hash, so that no user can find a name that collides with another user's producer. */
        public static ClientHash ofNamedProducer(String user, String name) {
            byte[] text = (user.length() + ":" + user + name).getBytes(StandardCharsets.UTF_8);
            ByteBuffer hash = ByteBuffer.wrap(newDigest().digest(text));
            return new ClientHash(hash.getLong(), hash.getLong(), true);
        }

        /** Returns the hash function for named producers and their message IDs. */
        public static MessageDigest newDigest() {
            try {
                return MessageDigest.getInstance("SHA-256");
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("every Java platform has SHA-256", e);
            }
        }

        public static ClientHash of(String clientId) {
            long high = BytesHash.hash(clientId, BytesHash.SEED_HIGH);
            return new ClientHash(high == 0 ? 1 : high, BytesHash.hash(clientId, BytesHash.SEED_LOW));
        }
    }
}
