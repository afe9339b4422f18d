package io.argosy.wire.batch;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * An immutable view of one encoded message batch; the package documentation describes the layout. Use {@link #check}
 * once when a batch is received, and {@link #of}, which takes constant time, for bytes that were already validated.
 */
public final class CompactBatch {

    /**
     * The value of the first byte of every batch. It is also the batch's command type in the Raft log, so a batch is
     * appended as a log entry without a wrapper.
     */
    public static final byte TYPE_BYTE = 6;

    public static final byte VERSION = 1;

    /**
     * The format version of batches that contain delayed, transactional or FIFO messages. Brokers accept this version
     * once their feature level is at least 9.
     */
    public static final byte VERSION_2 = 2;

    /** The delivery times of all delayed messages in one batch must lie less than this many milliseconds apart. */
    public static final int DUE_TIME_SPREAD_LIMIT_MILLIS = 1000;

    /**
     * The special delivery time that marks an uncommitted transactional message, which RocketMQ calls a half message.
     * Such a message is not delivered until its transaction commits.
     */
    public static final long HALF_MESSAGE_DUE_TIME = 0;

    public static final int HEADER_BYTES = 68;
    public static final int MESSAGE_COUNT_MAX = 0xffff;

    /** The maximum uncompressed size of all bodies, which bounds the memory needed to decompress a batch. */
    public static final int BODIES_BYTES_MAX = 16 << 20;

    static final int TIMESTAMP_POS = 2;
    static final int TOPIC_ID_POS = 10;
    static final int QUEUE_ID_POS = 14;
    static final int PRODUCER_POS = 18;
    static final int SEQUENCE_POS = 26;
    static final int BORN_TIME_POS = 34;
    static final int MESSAGE_ID_SECONDS_POS = 42;
    static final int MESSAGE_ID_COUNTER_POS = 46;
    static final int COUNT_POS = 50;
    static final int FLAGS_POS = 54;
    static final int CODEC_POS = 55;
    static final int BODIES_BYTES_POS = 56;
    static final int META_BYTES_POS = 60;
    static final int CRC_POS = 64;

    static final int FLAG_UNIFORM_LENGTH = 1;
    static final int FLAG_ATTRIBUTES = 2;
    static final int FLAG_DUE_TIMES = 4;
    static final int FLAG_MESSAGE_GROUPS = 8;

    private static final int FLAGS_OF_VERSION_1 = FLAG_UNIFORM_LENGTH | FLAG_ATTRIBUTES;
    private static final int FLAGS_KNOWN = FLAGS_OF_VERSION_1 | FLAG_DUE_TIMES | FLAG_MESSAGE_GROUPS;

    /**
     * The latest delivery time that a well-formed batch may contain, which keeps arithmetic on these times from
     * overflowing. It is far above any time that brokers accept.
     */
    private static final long TIME_MAX_MILLIS = 1L << 60;

    private final ByteBuffer bytes;
    private final int startPosition;
    private final int endPosition;

    private CompactBatch(ByteBuffer bytes) {
        this.bytes = bytes;
        this.startPosition = bytes.position();
        this.endPosition = bytes.limit();
    }

    /**
     * Wraps a batch that passed {@link #check} earlier and has since been protected by checksums, such as a batch from
     * the log or a server.
     *
     * @param bytes the batch, from position to limit; not copied, and must not change
     * @throws IllegalArgumentException if the header is invalid or has an unknown version
     */
    public static CompactBatch of(ByteBuffer bytes) {
        String problem = headerProblem(bytes);
        if (!problem.isEmpty()) {
            throw new IllegalArgumentException(problem);
        }
        return new CompactBatch(bytes);
    }

    public sealed interface CheckResult {

        /**
         * A batch with a correct checksum and consistent lengths. The contents of attributes and compressed bodies have
         * not been validated.
         */
        record Valid(CompactBatch batch, int shortestBodyBytes, int longestBodyBytes) implements CheckResult {}

        record Invalid(String problem) implements CheckResult {}
    }

    /** Validates a batch from an untrusted caller. The bytes from position to limit are used without copying. */
    public static CheckResult check(ByteBuffer bytes) {
        String problem = headerProblem(bytes);
        if (!problem.isEmpty()) {
            return new CheckResult.Invalid(problem);
        }
        CompactBatch batch = new CompactBatch(bytes);
        if (batch.crc() != bytes.getInt(batch.startPosition + CRC_POS)) {
            return new CheckResult.Invalid("the checksum of the batch is wrong");
        }
        return batch.validateMetadata();
    }

    /** Returns the message count in the header of a batch that has not been validated yet. */
    public static int declaredMessageCount(byte[] bytes, int at, int sizeBytes) {
        return sizeBytes < HEADER_BYTES
                ? 0
                : Math.max(0, Math.min(MESSAGE_COUNT_MAX, ByteBuffer.wrap(bytes).getInt(at + COUNT_POS)));
    }

    /** Returns the uncompressed size of the bodies according to the header of a batch not yet validated. */
    public static int declaredBodiesBytes(byte[] bytes, int at, int sizeBytes) {
        return sizeBytes < HEADER_BYTES ? 0 : Math.max(0, ByteBuffer.wrap(bytes).getInt(at + BODIES_BYTES_POS));
    }

    /**
     * Returns whether an unvalidated batch declares format version 1. That version supports only plain messages: no
     * delayed, transactional or FIFO messages.
     */
    public static boolean declaresVersion1(byte[] bytes, int at, int sizeBytes) {
        return sizeBytes >= HEADER_BYTES && bytes[at + 1] == VERSION;
    }

    /** Returns the producer ID in the header of a batch that has not been validated yet, or 0 if there is none. */
    public static long declaredProducerId(byte[] bytes, int at, int sizeBytes) {
        return sizeBytes < HEADER_BYTES ? 0 : ByteBuffer.wrap(bytes).getLong(at + PRODUCER_POS);
    }

    private static String headerProblem(ByteBuffer bytes) {
        int start = bytes.position();
        int size = bytes.remaining();
        if (size < HEADER_BYTES) {
            return "a batch of " + size + " bytes";
        }
        int flags = bytes.get(start + FLAGS_POS);
        if ((flags & ~FLAGS_KNOWN) != 0) {
            return "unknown flags " + flags + " in a batch";
        }
        if (bytes.get(start) != TYPE_BYTE || bytes.get(start + 1) != minVersionFor(flags)) {
            return "not a compact batch of version " + minVersionFor(flags);
        }
        int count = bytes.getInt(start + COUNT_POS);
        if (count < 1 || count > MESSAGE_COUNT_MAX) {
            return "a batch of " + count + " messages, 1 to " + MESSAGE_COUNT_MAX + " are allowed";
        }
        byte codec = bytes.get(start + CODEC_POS);
        if (BodyCompressionCodec.ofCode(codec).isEmpty()) {
            return "codec " + codec + " of a batch is unknown";
        }
        if ((flags & FLAG_DUE_TIMES) != 0 && codec != BodyCompressionCodec.NONE.code()) {
            return "the bodies of messages that wait are compressed";
        }
        if ((flags & FLAG_DUE_TIMES) != 0 && (flags & FLAG_MESSAGE_GROUPS) != 0) {
            return "messages that wait have message groups";
        }
        int bodiesBytes = bytes.getInt(start + BODIES_BYTES_POS);
        if (bodiesBytes < 0 || bodiesBytes > BODIES_BYTES_MAX) {
            return "bodies of " + bodiesBytes + " bytes, at most " + BODIES_BYTES_MAX + " are allowed in a batch";
        }
        int metaBytes = bytes.getInt(start + META_BYTES_POS);
        if (metaBytes < 0 || metaBytes > size - HEADER_BYTES) {
            return "meta section of " + metaBytes + " bytes in a batch of " + size;
        }
        int stored = size - HEADER_BYTES - metaBytes;
        if (codec == BodyCompressionCodec.NONE.code() && stored != bodiesBytes) {
            return "bodies of " + stored + " bytes instead of " + bodiesBytes;
        }
        if (stored > bodiesBytes) {
            return "bodies of " + bodiesBytes + " bytes that were compressed to " + stored;
        }
        return "";
    }

    /**
     * Returns the lowest format version that supports the given header flags. A batch must use that version, so that
     * older readers can read as many batches as possible.
     */
    static byte minVersionFor(int flags) {
        return (flags & ~FLAGS_OF_VERSION_1) == 0 ? VERSION : VERSION_2;
    }

    private int crc() {
        CRC32C crc = new CRC32C();
        ByteBuffer part = bytes.duplicate();
        crc.update(part.limit(startPosition + CRC_POS).position(startPosition + QUEUE_ID_POS));
        crc.update(part.limit(endPosition).position(startPosition + HEADER_BYTES));
        return (int) crc.getValue();
    }

    /**
     * Validates the metadata section between the header and the bodies. Every varint must end inside the section, and
     * the lengths must add up to the sizes in the header.
     */
    private CheckResult validateMetadata() {
        if (hasDelayedOrHalfMessages() && !hasValidDueTimes()) {
            return new CheckResult.Invalid(
                    "the times in a batch are truncated, or more than " + DUE_TIME_SPREAD_LIMIT_MILLIS + " ms apart");
        }
        VarintReader meta = new VarintReader(bytes, startPosition + HEADER_BYTES, dueTimesPosition());
        meta.skip(meta.next());
        int lengthsEnd = meta.checkedPositionAfter(meta.next());
        int shortest = Integer.MAX_VALUE;
        int longest = 0;
        long sum = 0;
        int lengths = hasUniformLengths() ? 1 : count();
        for (int i = 0; i < lengths; i++) {
            int length = meta.next();
            shortest = Math.min(shortest, length);
            longest = Math.max(longest, length);
            sum += length;
        }
        if (meta.malformed() || meta.position() != lengthsEnd) {
            return new CheckResult.Invalid("the lengths in a batch do not fill their section");
        }
        if ((hasUniformLengths() ? sum * count() : sum) != bodiesBytes()) {
            return new CheckResult.Invalid("the lengths in a batch add up to "
                    + (hasUniformLengths() ? sum * count() : sum) + " instead of " + bodiesBytes());
        }
        if (hasAttributes()) {
            for (int i = 0; i < count() && !meta.malformed(); i++) {
                meta.skip(meta.next());
                meta.skip(meta.next());
            }
        }
        if (meta.malformed() || meta.position() != dueTimesPosition()) {
            return new CheckResult.Invalid("the attributes in a batch do not fill their section");
        }
        return new CheckResult.Valid(this, shortest, longest);
    }

    private boolean hasValidDueTimes() {
        if (bodiesPosition() - metaPosition() < Long.BYTES || dueTimesPosition() < metaPosition()) {
            return false;
        }
        long first = firstDueMillis();
        boolean sound = first >= 0 && first <= TIME_MAX_MILLIS;
        for (int i = 0; sound && first != HALF_MESSAGE_DUE_TIME && i < count(); i++) {
            sound = dueMillis(i) - first < DUE_TIME_SPREAD_LIMIT_MILLIS;
        }
        return sound;
    }

    /**
     * Writes the leader's timestamp and the topic ID into the header of an encoded batch. The checksum does not cover
     * these fields, so it stays valid. No other thread may be reading the array.
     */
    public static void writeTimestampAndTopicId(byte[] target, int batchAt, long timestampMillis, int topicId) {
        ByteBuffer.wrap(target)
                .putLong(batchAt + TIMESTAMP_POS, timestampMillis)
                .putInt(batchAt + TOPIC_ID_POS, topicId);
    }

    /** Reads the topic ID from the header of an encoded batch, where the leader wrote it with {@link #writeTimestampAndTopicId}. */
    public static int readTopicIdFromHeader(byte[] bytes, int batchAt) {
        return ByteBuffer.wrap(bytes).getInt(batchAt + TOPIC_ID_POS);
    }

    public byte version() {
        return bytes.get(startPosition + 1);
    }

    public long timestampMillis() {
        return bytes.getLong(startPosition + TIMESTAMP_POS);
    }

    public int topicId() {
        return bytes.getInt(startPosition + TOPIC_ID_POS);
    }

    public int queueId() {
        return bytes.getInt(startPosition + QUEUE_ID_POS);
    }

    /** Returns the ID of the producer that sent the batch, or 0 if the broker should not deduplicate the batch. */
    public long producerId() {
        return bytes.getLong(startPosition + PRODUCER_POS);
    }

    public long sequence() {
        return bytes.getLong(startPosition + SEQUENCE_POS);
    }

    public long bornMillis() {
        return bytes.getLong(startPosition + BORN_TIME_POS);
    }

    public int messageIdSeconds() {
        return bytes.getInt(startPosition + MESSAGE_ID_SECONDS_POS);
    }

    /** Returns the counter part of the first message's ID. The counter increases by one for each further message. */
    public int messageIdCounter() {
        return bytes.getInt(startPosition + MESSAGE_ID_COUNTER_POS);
    }

    public int count() {
        return bytes.getInt(startPosition + COUNT_POS);
    }

    public boolean hasAttributes() {
        return (bytes.get(startPosition + FLAGS_POS) & FLAG_ATTRIBUTES) != 0;
    }

    /**
     * Returns whether the batch holds messages that are not deliverable yet. Such a batch contains either only delayed
     * messages or only uncommitted transactional messages.
     */
    public boolean hasDelayedOrHalfMessages() {
        return (bytes.get(startPosition + FLAGS_POS) & FLAG_DUE_TIMES) != 0;
    }

    /**
     * Returns the delivery time, in epoch milliseconds, of the delayed message at the given index in the batch. Returns
     * {@link #HALF_MESSAGE_DUE_TIME} if the batch holds transactional messages.
     */
    public long dueMillis(int ordinal) {
        long first = firstDueMillis();
        return first == HALF_MESSAGE_DUE_TIME
                ? HALF_MESSAGE_DUE_TIME
                : first + bytes.getChar(dueTimesPosition() + ordinal * Character.BYTES);
    }

    private long firstDueMillis() {
        return bytes.getLong(bodiesPosition() - Long.BYTES);
    }

    /**
     * Returns the buffer position of the delayed messages' delivery times, which directly precede the bodies. If the
     * batch has no such times, returns the position of the bodies.
     */
    private int dueTimesPosition() {
        return hasDelayedOrHalfMessages()
                ? bodiesPosition()
                        - Long.BYTES
                        - (firstDueMillis() == HALF_MESSAGE_DUE_TIME ? 0 : count() * Character.BYTES)
                : bodiesPosition();
    }

    /**
     * Returns a copy of the batch without the delivery times of its delayed messages. Consumers get this copy, because
     * they may not be able to parse those times.
     */
    public ByteBuffer withoutDueTimes() {
        int headBytes = dueTimesPosition() - startPosition;
        int flags = bytes.get(startPosition + FLAGS_POS) & ~FLAG_DUE_TIMES;
        ByteBuffer copy = ByteBuffer.allocate(headBytes + endPosition - bodiesPosition())
                .put(bytes.slice(startPosition, headBytes))
                .put(storedBodies())
                .flip();
        copy.put(1, minVersionFor(flags)).put(FLAGS_POS, (byte) flags).putInt(META_BYTES_POS, headBytes - HEADER_BYTES);
        return copy.putInt(CRC_POS, new CompactBatch(copy).crc());
    }

    /** Either all messages of a batch have a message group, or none does. */
    public boolean hasMessageGroups() {
        return (bytes.get(startPosition + FLAGS_POS) & FLAG_MESSAGE_GROUPS) != 0;
    }

    boolean hasUniformLengths() {
        return (bytes.get(startPosition + FLAGS_POS) & FLAG_UNIFORM_LENGTH) != 0;
    }

    public BodyCompressionCodec codec() {
        return BodyCompressionCodec.ofCode(bytes.get(startPosition + CODEC_POS)).orElseThrow();
    }

    /** Returns the uncompressed size of all bodies. */
    public int bodiesBytes() {
        return bytes.getInt(startPosition + BODIES_BYTES_POS);
    }

    /**
     * Returns the size of the batch's metadata section, which lies between the header and the bodies and holds the body
     * lengths and message attributes.
     */
    public int metaBytes() {
        return bytes.getInt(startPosition + META_BYTES_POS);
    }

    public int sizeBytes() {
        return endPosition - startPosition;
    }

    /** Returns the encoded batch, to which a {@link CompactBatchCursor}'s property, tag and key positions refer. */
    public ByteBuffer bytes() {
        return bytes.duplicate();
    }

    int metaPosition() {
        return startPosition + HEADER_BYTES;
    }

    int bodiesPosition() {
        return startPosition + HEADER_BYTES + bytes.getInt(startPosition + META_BYTES_POS);
    }

    /** Returns the producer's host name, which can be empty. */
    public String bornHost() {
        VarintReader meta = new VarintReader(bytes, metaPosition(), bodiesPosition());
        byte[] text = new byte[meta.next()];
        bytes.get(meta.position(), text);
        return new String(text, StandardCharsets.UTF_8);
    }

    /** Returns the bodies as the producer sent them, possibly compressed. */
    private ByteBuffer storedBodies() {
        return bytes.slice(bodiesPosition(), endPosition - bodiesPosition());
    }

    /**
     * Returns the concatenated, decompressed bodies. Uncompressed bodies are not copied.
     *
     * @return the bodies, or empty if the producer's compressed data is invalid
     */
    public Optional<ByteBuffer> decompressBodies() {
        ByteBuffer stored = storedBodies();
        if (codec() == BodyCompressionCodec.NONE) {
            return Optional.of(stored);
        }
        byte[] compressed = new byte[stored.remaining()];
        stored.get(compressed);
        return codec().decompress(compressed, bodiesBytes()).map(ByteBuffer::wrap);
    }

    /** Returns a cursor positioned before the first message. */
    public CompactBatchCursor cursor() {
        return new CompactBatchCursor(this);
    }

    /**
     * Writes the ID of the message at index {@code ordinal} into the array, as {@link MessageIdFormatter#LENGTH} ASCII
     * characters.
     */
    public void writeMessageId(int ordinal, byte[] target, int at) {
        MessageIdFormatter.write(producerId(), messageIdSeconds(), messageIdCounter() + ordinal, target, at);
    }

    public String messageId(int ordinal) {
        return MessageIdFormatter.format(producerId(), messageIdSeconds(), messageIdCounter() + ordinal);
    }

    @Override
    public String toString() {
        return "compact(" + count() + " messages, " + sizeBytes() + " bytes, producer " + producerId() + " sequence "
                + sequence() + ")";
    }
}
