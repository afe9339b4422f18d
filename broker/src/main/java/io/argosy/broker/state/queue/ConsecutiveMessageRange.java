package io.argosy.broker.state.queue;

import java.nio.ByteBuffer;

/**
 * A range of messages that are consecutive both in a queue and in one log entry. Immutable.
 *
 * <p>It is stored big endian in an {@link QueueIndexRow}, whose key is topic id (4), queue id (4) and base offset (8):
 * <pre>
 * field         offset  sizeBytes  meaning
 * version            0          1  1; 2 if a message has a message group; 3 if the entry is a PUBLISH_MULTI
 * forms              1          1  low 4 bits, tags: 0: no message has one; 1: all equal; 2: one hash each;
 *                                  high 4 bits, message groups: likewise
 * logIndex           2          8
 * firstOrdinal      10          2  of the first message in the entry, unsigned
 * count             12          2  unsigned
 * timestamp         14          8  entry time, milliseconds
 * tagHashes         22   0, 4, 4n  size depends on the form
 * groupHashes            0, 4, 4n  size depends on the form
 * </pre>
 */
public final class ConsecutiveMessageRange {

    private static final byte VERSION = 1;
    private static final byte VERSION_GROUPS = 2;
    private static final byte VERSION_MULTI = 3;
    private static final int TAGS_POSITION = 22;

    private final long baseOffset;
    private final byte[] value;
    private final int skipped;
    private final int count;

    private ConsecutiveMessageRange(long baseOffset, byte[] value, int skipped, int count) {
        this.baseOffset = baseOffset;
        this.value = value;
        this.skipped = skipped;
        this.count = count;
    }

    static byte[] encode(
            long logIndex, int firstOrdinal, int count, long timestampMillis, TagHashes tags, TagHashes groups) {
        int tagForm = form(firstOrdinal, count, tags);
        int groupForm = form(firstOrdinal, count, groups);
        ByteBuffer target =
                ByteBuffer.allocate(TAGS_POSITION + 4 * (hashes(tagForm, count) + hashes(groupForm, count)));
        target.put(groupForm == 0 ? VERSION : VERSION_GROUPS)
                .put((byte) (tagForm | groupForm << 4))
                .putLong(logIndex)
                .putShort((short) firstOrdinal)
                .putShort((short) count)
                .putLong(timestampMillis);
        for (int i = 0; i < hashes(tagForm, count); i++) {
            target.putInt(tags.tagHash(firstOrdinal + i));
        }
        for (int i = 0; i < hashes(groupForm, count); i++) {
            target.putInt(groups.tagHash(firstOrdinal + i));
        }
        return target.array();
    }

    /** Encodes the queue index record for one batch of a log entry that holds batches for several queues. */
    static byte[] encodePart(long logIndex, int firstOrdinal, int count, long timestampMillis, TagHashes tags) {
        byte[] value = encode(logIndex, firstOrdinal, count, timestampMillis, tags, TagHashes.NONE);
        value[0] = VERSION_MULTI;
        return value;
    }

    /** Returns the length in bytes of the encoded message range that starts at the given position of the array. */
    static int encodedBytes(byte[] bytes, int position) {
        requireRunAt(bytes, position);
        int forms = bytes[position + 1];
        int count = ByteBuffer.wrap(bytes).getChar(position + 12);
        return TAGS_POSITION + 4 * (hashes(forms & 0xf, count) + hashes(forms >> 4, count));
    }

    private static void requireRunAt(byte[] bytes, int position) {
        if (bytes.length - position < TAGS_POSITION || bytes[position] < VERSION || bytes[position] > VERSION_MULTI) {
            throw new IllegalStateException("queue index value of " + bytes.length + " bytes is not of version 1 to 3");
        }
    }

    private static int form(int firstOrdinal, int count, TagHashes hashes) {
        if (hashes == TagHashes.NONE) {
            return 0;
        }
        int first = hashes.tagHash(firstOrdinal);
        for (int i = 1; i < count; i++) {
            if (hashes.tagHash(firstOrdinal + i) != first) {
                return 2;
            }
        }
        return first == 0 ? 0 : 1;
    }

    private static int hashes(int form, int count) {
        return form == 2 ? count : form;
    }

    static ConsecutiveMessageRange decode(long baseOffset, byte[] value) {
        requireRunAt(value, 0);
        return new ConsecutiveMessageRange(
                baseOffset, value, 0, ByteBuffer.wrap(value).getShort(12) & 0xffff);
    }

    public long logIndex() {
        return ByteBuffer.wrap(value).getLong(2);
    }

    /** Returns whether the log entry that holds these messages also holds batches for other queues. */
    public boolean sharesEntry() {
        return value[0] == VERSION_MULTI;
    }

    /** Returns the zero-based position of this range's first message among all messages of its log entry. */
    public int firstOrdinal() {
        return (ByteBuffer.wrap(value).getShort(10) & 0xffff) + skipped;
    }

    public int count() {
        return count;
    }

    /** Returns the queue offset of the first message. */
    public long baseOffset() {
        return baseOffset + skipped;
    }

    /** Returns the queue offset after the last message. */
    public long endOffset() {
        return baseOffset() + count;
    }

    /** Returns the timestamp of the log entry that holds these messages, which is also their store time. */
    public long timestampMillis() {
        return ByteBuffer.wrap(value).getLong(14);
    }

    /** Returns the tag hash ({@code BytesHash#ofTag}) of the i-th message in this range, or 0 if it has no tag. */
    public int tagHash(int i) {
        return hash(value[1] & 0xf, TAGS_POSITION, i);
    }

    /**
     * Returns the hash of the FIFO message group (ordering key) of the i-th message in this range, or 0 if it has none.
     */
    public int groupHash(int i) {
        int tags = hashes(value[1] & 0xf, ByteBuffer.wrap(value).getShort(12) & 0xffff);
        return hash(value[1] >> 4, TAGS_POSITION + 4 * tags, i);
    }

    private int hash(int form, int position, int i) {
        return switch (form) {
            case 0 -> 0;
            case 1 -> ByteBuffer.wrap(value).getInt(position);
            default -> ByteBuffer.wrap(value).getInt(position + 4 * (skipped + i));
        };
    }

    /** Returns the messages of this range whose offsets are in [fromOffset, toOffset). There must be at least one. */
    public ConsecutiveMessageRange between(long fromOffset, long toOffset) {
        long from = Math.max(fromOffset, baseOffset());
        long to = Math.min(toOffset, endOffset());
        if (from >= to) {
            throw new IllegalArgumentException("nothing of " + this + " between " + fromOffset + " and " + toOffset);
        }
        return new ConsecutiveMessageRange(baseOffset, value, (int) (from - baseOffset), (int) (to - from));
    }

    @Override
    public String toString() {
        return "run(" + baseOffset() + "+" + count + " in entry " + logIndex() + " from " + firstOrdinal() + ")";
    }
}
