package io.argosy.broker.state.queue;

import io.argosy.broker.state.history.HistoryFileWriter;
import io.argosy.broker.state.history.MessageRow;
import io.argosy.broker.state.records.RecordBatch;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A range of messages that are consecutive both in a queue and in one log entry. Immutable.
 *
 * <p>It is stored big endian in an {@link QueueIndexRow}, whose key is topic id (4), queue id (4) and base offset (8):
 * <pre>
 * field         offset  sizeBytes  meaning
 * version            0          1  1; 2 if a message has a message group; 3 if the entry has other messages too; 4 for a gap;
 *                                  5 and 6: as 1 and 3, in a Kafka transaction;
 *                                  plus 0x08 if recordTimes is present;
 *                                  plus 0x10 if size is present, and plus 0x20 if bytesBefore is present;
 *                                  plus 0x40 if all messages have one time to live, or 0x80 if they differ
 * forms              1          1  low 4 bits, tags: 0: no message has one; 1: all equal; 2: one hash each;
 *                                  high 4 bits, message groups: likewise
 * logIndex           2          8
 * firstOrdinal      10          2  of the first message in the entry, unsigned
 * count             12          2  unsigned
 * timestamp         14          8  entry time, milliseconds
 * tagHashes         22   0, 4, 4n  size depends on the form
 * groupHashes            0, 4, 4n  size depends on the form
 * ttls                   0, 8, 8n  time to live in milliseconds, or 0 for none; from feature level 18 on
 * recordTimes               0, 16  the highest record time of a record batch, or -2^63 for other messages; then the
 *                                  highest record time of the queue so far; from feature level 19 on
 * transaction                0, 8  the log index of its BEGIN, or -1; from feature level 21 on
 * size                    0, 2, 4  the bytes of log that the messages take; 4 bytes if the highest bit is set
 * bytesBefore                0, 8  the sum of the sizes of all earlier ranges of the queue
 * </pre>
 *
 * <p>Ranges have a size from feature level 16 on; older ranges count as 0 bytes. To keep rows short, only a row's first
 * range stores {@code cumulativeBytesAtStart}, and only if it is not 0.
 *
 * <p>A <i>gap</i> stands for messages that compaction has removed, and occurs only in history files. It has the log index and times
 * of the last of them, its count in place of {@code firstOrdinal} and {@code count}, and their size in 8 bytes.
 *
 * <p>A <i>sparse</i> range, which also occurs only in history files, has {@link Survivors} before these fields. Its stored count, hashes
 * and times to live are those of the survivors. Only jobs see it: readers get its runs and gaps as ranges of their own.
 *
 * <p>The <i>record time</i> of a Kafka record is set by its producer, and need not increase. That of any other message
 * is its store time. Such messages store {@code recordTimes} only if an earlier record of the queue has a later time.
 */
public final class ConsecutiveMessageRange implements HistoryFileWriter.IndexRange {

    /** The deadline of a message without a time to live. */
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    /** The transaction of messages that are not part of a Kafka transaction. */
    public static final long NO_TRANSACTION = 0;

    /** The transaction of aborted messages whose place compaction has kept, and of the messages of a lost history file. */
    static final long ALWAYS_ABORTED = -1;

    /** The batch time of messages that are not a record batch. */
    static final long NO_BATCH_TIME = Long.MIN_VALUE;

    private static final byte VERSION = 1;
    private static final byte VERSION_WITH_GROUP_HASHES = 2;
    private static final byte VERSION_MULTI_QUEUE = 3;
    private static final byte VERSION_GAP = 4;
    private static final byte VERSION_TRANSACTIONAL = 5;
    private static final byte VERSION_TRANSACTIONAL_MULTI_QUEUE = 6;
    private static final int VERSION_MASK = 0x07;
    private static final int HAS_RECORD_TIMES_FLAG = 0x08;
    private static final int RECORD_TIMES_BYTES = 2 * Long.BYTES;
    private static final int HAS_SIZE_FLAG = 0x10;
    private static final int HAS_BYTES_BEFORE_FLAG = 0x20;
    private static final int TTL_FORM_SHIFT = 6;
    private static final int TAGS_POSITION = 22;

    // Unlike a ByteBuffer, these views allocate nothing. After a trim, ranges of every queue are decoded.
    private static final VarHandle CHAR_HANDLE =
            MethodHandles.byteArrayViewVarHandle(char[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT_HANDLE = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG_HANDLE =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final long baseOffset;
    private final long queueBytesBeforeBaseOffset;
    private final byte[] encodedRow;
    private final int skippedLeadingMessages;
    private final int count;
    private final boolean aborted;
    private final @Nullable Survivors survivors;

    /** The sparse range of which this one is a run. */
    private final @Nullable ConsecutiveMessageRange parent;

    private ConsecutiveMessageRange(
            long baseOffset,
            long queueBytesBeforeBaseOffset,
            byte[] encodedRow,
            int skippedLeadingMessages,
            int count,
            boolean aborted,
            @Nullable Survivors survivors,
            @Nullable ConsecutiveMessageRange parent) {
        this.survivors = survivors;
        this.parent = parent;
        this.aborted = aborted;
        this.baseOffset = baseOffset;
        this.queueBytesBeforeBaseOffset = queueBytesBeforeBaseOffset;
        this.encodedRow = encodedRow;
        this.skippedLeadingMessages = skippedLeadingMessages;
        this.count = count;
    }

    /**
     * Encodes a range that begins a row.
     *
     * @param sizeBytes the bytes of log that the messages take; 0 below feature level 16
     * @param bytesBefore the sum of the sizes of the queue's earlier ranges
     */
    static byte[] encode(
            long logIndex,
            int firstOrdinal,
            int count,
            long timestampMillis,
            TagHashes tags,
            TagHashes groups,
            int sizeBytes,
            long bytesBefore) {
        int tagForm = hashEncoding(firstOrdinal, count, tags);
        int groupForm = hashEncoding(firstOrdinal, count, groups);
        int sizeWidth = sizeBytes == 0 ? 0 : sizeBytes <= Short.MAX_VALUE ? Short.BYTES : Integer.BYTES;
        int flags = (sizeBytes == 0 ? 0 : HAS_SIZE_FLAG) | (bytesBefore == 0 ? 0 : HAS_BYTES_BEFORE_FLAG);
        ByteBuffer target = ByteBuffer.allocate(TAGS_POSITION
                + 4 * (hashCount(tagForm, count) + hashCount(groupForm, count))
                + sizeWidth
                + (bytesBefore == 0 ? 0 : Long.BYTES));
        target.put((byte) (flags | (groupForm == 0 ? VERSION : VERSION_WITH_GROUP_HASHES)))
                .put((byte) (tagForm | groupForm << 4))
                .putLong(logIndex)
                .putShort((short) firstOrdinal)
                .putShort((short) count)
                .putLong(timestampMillis);
        for (int i = 0; i < hashCount(tagForm, count); i++) {
            target.putInt(tags.tagHash(firstOrdinal + i));
        }
        for (int i = 0; i < hashCount(groupForm, count); i++) {
            target.putInt(groups.tagHash(firstOrdinal + i));
        }
        if (sizeWidth == Short.BYTES) {
            target.putShort((short) sizeBytes);
        } else if (sizeWidth == Integer.BYTES) {
            target.putInt(sizeBytes | Integer.MIN_VALUE);
        }
        if (bytesBefore != 0) {
            target.putLong(bytesBefore);
        }
        return target.array();
    }

    /** Encodes one batch of a multi-queue entry. To begin a row, the range needs {@link #withBytesBefore}. */
    static byte[] encodeMultiQueuePart(
            long logIndex, int firstOrdinal, int count, long timestampMillis, TagHashes tags, int sizeBytes) {
        byte[] value = encode(logIndex, firstOrdinal, count, timestampMillis, tags, TagHashes.NONE, sizeBytes, 0);
        value[0] = (byte) ((value[0] & ~VERSION_MASK) | VERSION_MULTI_QUEUE);
        return value;
    }

    /** Returns a copy of an encoded range, which must have no times to live yet, with those of its messages. */
    static byte[] withTtls(byte[] range, MessageTtls ttls) {
        int first = (char) CHAR_HANDLE.get(range, 10);
        int count = (char) CHAR_HANDLE.get(range, 12);
        int form = 1;
        for (int i = 1; i < count && form == 1; i++) {
            form = ttls.ttlMillis(first + i) == ttls.ttlMillis(first) ? 1 : 2;
        }
        int position = hashesEndPosition(range, 0);
        ByteBuffer target = ByteBuffer.allocate(range.length + Long.BYTES * hashCount(form, count));
        target.put(range, 0, position).put(0, (byte) (range[0] | form << TTL_FORM_SHIFT));
        for (int i = 0; i < hashCount(form, count); i++) {
            target.putLong(ttls.ttlMillis(first + i));
        }
        return target.put(range, position, range.length - position).array();
    }

    /** Returns a copy of an encoded range, which must have no record times yet, with the given ones. */
    static byte[] withRecordTimes(byte[] range, long batchTimeMillis, long highestSoFarMillis) {
        int position = ttlsEndPosition(range, 0);
        return ByteBuffer.allocate(range.length + RECORD_TIMES_BYTES)
                .put(range, 0, position)
                .putLong(batchTimeMillis)
                .putLong(highestSoFarMillis)
                .put(range, position, range.length - position)
                .put(0, (byte) (range[0] | HAS_RECORD_TIMES_FLAG))
                .array();
    }

    /** Returns an encoded range of a record batch with its transaction. Add the record times first. */
    static byte[] withTransaction(byte[] range, long beginIndex) {
        if (beginIndex == NO_TRANSACTION) {
            return range;
        }
        int position = sizePosition(range, 0);
        int version = (range[0] & VERSION_MASK) == VERSION_MULTI_QUEUE
                ? VERSION_TRANSACTIONAL_MULTI_QUEUE
                : VERSION_TRANSACTIONAL;
        return ByteBuffer.allocate(range.length + Long.BYTES)
                .put(range, 0, position)
                .putLong(beginIndex)
                .put(range, position, range.length - position)
                .put(0, (byte) ((range[0] & ~VERSION_MASK) | version))
                .array();
    }

    /** Returns the log index at which the Kafka transaction of these messages began, or {@link #NO_TRANSACTION}. */
    public long transaction() {
        return isTransactionalAt(encodedRow, 0)
                ? (long) LONG_HANDLE.get(encodedRow, sizePosition(encodedRow, 0) - Long.BYTES)
                : NO_TRANSACTION;
    }

    private static boolean isTransactionalAt(byte[] bytes, int position) {
        return (bytes[position] & VERSION_MASK) >= VERSION_TRANSACTIONAL;
    }

    /** Returns whether readers must skip these messages. Only the ranges that {@link QueueIndex} locates for readers can say so. */
    public boolean isAborted() {
        return aborted;
    }

    /** Returns a copy of a whole transactional range that counts as aborted without a row in the state. */
    public ConsecutiveMessageRange toAlwaysAborted() {
        byte[] range = encodedRow.clone();
        LONG_HANDLE.set(range, sizePosition(range, 0) - Long.BYTES, ALWAYS_ABORTED);
        return decode(baseOffset, queueBytesBeforeBaseOffset, range);
    }

    ConsecutiveMessageRange asAborted() {
        return new ConsecutiveMessageRange(
                baseOffset,
                queueBytesBeforeBaseOffset,
                encodedRow,
                skippedLeadingMessages,
                count,
                true,
                survivors,
                parent);
    }

    /** Returns a result of {@link #encodeMultiQueuePart} in the form that begins a row. */
    static byte[] withBytesBefore(byte[] part, long bytesBefore) {
        if (bytesBefore == 0) {
            return part;
        }
        return ByteBuffer.allocate(part.length + Long.BYTES)
                .put(part)
                .putLong(bytesBefore)
                .put(0, (byte) (part[0] | HAS_BYTES_BEFORE_FLAG))
                .array();
    }

    /** Returns a whole range with only the messages of this one, which compaction has copied into the given batch. */
    public ConsecutiveMessageRange toWholeRange(MessageEntry batch) {
        return decode(baseOffset(), cumulativeBytesAtStart(), encodeCopy(count, i -> i, batchTimeOf(batch)));
    }

    /** Returns a sparse range with the offsets of this whole one, and with its stored messages of the given indexes, which form the batch. */
    public ConsecutiveMessageRange toSparseRange(int[] indexes, MessageEntry batch, int payloadBytes) {
        int[] positions = positions();
        var kept = Survivors.of(Arrays.stream(indexes).map(i -> positions[i]).toArray(), count, payloadBytes);
        byte[] range = encodeCopy(indexes.length, i -> indexes[i], batchTimeOf(batch));
        return create(baseOffset, queueBytesBeforeBaseOffset, range, kept, null);
    }

    private static long batchTimeOf(MessageEntry batch) {
        return batch.recordBatch().map(RecordBatch::maxTimestampMillis).orElse(NO_BATCH_TIME);
    }

    /** @param indexOf for each message of the copy, its index in this range */
    private byte[] encodeCopy(int messages, IntUnaryOperator indexOf, long batchTimeMillis) {
        int first = firstOrdinal();
        byte[] range = encode(
                logIndex(),
                first,
                messages,
                timestampMillis(),
                ordinal -> tagHash(indexOf.applyAsInt(ordinal - first)),
                ordinal -> messageGroupHash(indexOf.applyAsInt(ordinal - first)),
                (int) sizeBytes(),
                0);
        range[0] = (byte) ((range[0] & ~VERSION_MASK) | VERSION_MULTI_QUEUE);
        if ((encodedRow[0] & HAS_RECORD_TIMES_FLAG) != 0) {
            range = withRecordTimes(range, batchTimeMillis, highestRecordTimeSoFarMillis());
        }
        return hasDeadlines() ? withTtls(range, ordinal -> ttlMillis(indexOf.applyAsInt(ordinal - first))) : range;
    }

    /**
     * Visits this whole range as readers see it, and returns false if the visitor has. The parts of a sparse range are its runs and gaps
     * that overlap [fromOffset, toOffset).
     */
    boolean visitParts(long fromOffset, long toOffset, Predicate<ConsecutiveMessageRange> visitor) {
        if (survivors == null) {
            return visitor.test(this);
        }
        for (Survivors.Runs run = runs(); run.next() && baseOffset + run.start < toOffset; ) {
            if (run.end > Math.max(0, fromOffset - baseOffset) && !visitor.test(partAt(run))) {
                return false;
            }
        }
        return true;
    }

    /** Returns this whole range or, if it is sparse, its last run or gap that starts below the offset. */
    ConsecutiveMessageRange lastPartBelow(long offset) {
        if (survivors == null) {
            return this;
        }
        Survivors.Runs run = runs();
        while (run.next() && baseOffset + run.end < offset) {
            // After the last run, the cursor stays there.
        }
        return partAt(run);
    }

    private ConsecutiveMessageRange partAt(Survivors.Runs run) {
        ConsecutiveMessageRange part = subRange(baseOffset + run.start, baseOffset + run.end);
        if (run.isGap) {
            return part.toGap();
        }
        int removedBefore = run.start - run.survivorsBefore;
        byte[] range = part.encodeCopy(part.count, i -> i - removedBefore, storedRecordTime(0, NO_BATCH_TIME));
        return create(part.baseOffset(), part.cumulativeBytesAtStart(), range, null, this);
    }

    Survivors.Runs runs() {
        return Objects.requireNonNull(survivors).runs();
    }

    @Nullable
    ConsecutiveMessageRange parent() {
        return parent;
    }

    ConsecutiveMessageRange whole() {
        return create(baseOffset, queueBytesBeforeBaseOffset, encodedRow, survivors, parent);
    }

    /** Returns the distance of each stored message of this whole range from its base offset. */
    public int[] positions() {
        return survivors == null ? IntStream.range(0, count).toArray() : survivors.positions();
    }

    /** Returns the number of messages of the whole range. A sparse range has more offsets. */
    public int storedCount() {
        return wholeCount(encodedRow);
    }

    private int offsetCount() {
        return survivors == null ? storedCount() : survivors.offsetCount();
    }

    /** Like {@link #sizeBytes}, but for a sparse range the size of its data in the file. */
    public long storedBytes() {
        return survivors == null ? sizeBytes() : survivors.payloadBytes();
    }

    /** Returns the gap that replaces these messages. */
    public ConsecutiveMessageRange toGap() {
        return gapFrom(this);
    }

    /** Returns one gap for this range and the next; empty unless both are gaps, are adjacent, and fit into one. */
    public Optional<ConsecutiveMessageRange> joinGap(ConsecutiveMessageRange next) {
        return isGap() && next.isGap() && endOffset() == next.baseOffset() && count <= Integer.MAX_VALUE - next.count
                ? Optional.of(next.gapFrom(this))
                : Optional.empty();
    }

    private ConsecutiveMessageRange gapFrom(ConsecutiveMessageRange first) {
        byte[] gap = ByteBuffer.allocate(TAGS_POSITION + Long.BYTES)
                .put((byte) (VERSION_GAP | HAS_SIZE_FLAG))
                .put((byte) 0)
                .putLong(logIndex())
                .putInt((int) (endOffset() - first.baseOffset()))
                .putLong(timestampMillis())
                .putLong(cumulativeBytesAtEnd() - first.cumulativeBytesAtStart())
                .array();
        long highest = highestRecordTimeSoFarMillis();
        return decode(
                first.baseOffset(),
                first.cumulativeBytesAtStart(),
                highest == timestampMillis() ? gap : withRecordTimes(gap, NO_BATCH_TIME, highest));
    }

    /** Returns whether compaction has removed these messages. */
    public boolean isGap() {
        return isGapAt(encodedRow, 0);
    }

    /** Returns false if this range only covers offsets: it is a gap, or keeps the place of aborted or lost messages. */
    public boolean hasMessages() {
        return !isGap() && transaction() != ALWAYS_ABORTED;
    }

    private static boolean isGapAt(byte[] bytes, int position) {
        return (bytes[position] & VERSION_MASK) == VERSION_GAP;
    }

    private static int wholeCount(byte[] range) {
        return isGapAt(range, 0) ? (int) INT_HANDLE.get(range, 10) : (char) CHAR_HANDLE.get(range, 12);
    }

    /** Returns whether the row holds exactly the whole range from which this one was taken. */
    boolean isStoredIn(MessageRow row) {
        return row.firstOffset() == baseOffset
                && row.endOffset() == baseOffset + offsetCount()
                && row.payload().sizeBytes() > 0
                && SparsePayload.survivorCount(row.payload()) == (survivors == null ? 0 : storedCount());
    }

    /** The range must be whole. */
    @Override
    public byte[] encodeForRow(boolean beginsRow) {
        boolean hasBytesBefore = (encodedRow[0] & HAS_BYTES_BEFORE_FLAG) != 0;
        byte[] range = Arrays.copyOf(encodedRow, encodedRow.length - (hasBytesBefore ? Long.BYTES : 0));
        range[0] &= ~HAS_BYTES_BEFORE_FLAG;
        range = beginsRow ? withBytesBefore(range, queueBytesBeforeBaseOffset) : range;
        return survivors == null
                ? range
                : ByteBuffer.allocate(survivors.encoded().limit() + range.length)
                        .put(survivors.encoded().duplicate())
                        .put(range)
                        .array();
    }

    /** Returns the length in bytes of the encoded message range that starts at the given position of the array. */
    static int encodedBytes(byte[] bytes, int position) {
        requireRangeAt(bytes, position);
        int length = sizePosition(bytes, position);
        if ((bytes[position] & HAS_SIZE_FLAG) != 0) {
            length +=
                    isGapAt(bytes, position) ? Long.BYTES : bytes[position + length] < 0 ? Integer.BYTES : Short.BYTES;
        }
        return length + ((bytes[position] & HAS_BYTES_BEFORE_FLAG) == 0 ? 0 : Long.BYTES);
    }

    /** Returns the length of the encoded range at the given position, up to the end of its hashes. */
    private static int hashesEndPosition(byte[] bytes, int position) {
        int forms = bytes[position + 1];
        int count = (char) CHAR_HANDLE.get(bytes, position + 12);
        return TAGS_POSITION + 4 * (hashCount(forms & 0xf, count) + hashCount(forms >> 4, count));
    }

    private static int ttlsEndPosition(byte[] bytes, int position) {
        int count = (char) CHAR_HANDLE.get(bytes, position + 12);
        return hashesEndPosition(bytes, position) + Long.BYTES * hashCount(ttlForm(bytes[position]), count);
    }

    private static int sizePosition(byte[] bytes, int position) {
        return ttlsEndPosition(bytes, position)
                + ((bytes[position] & HAS_RECORD_TIMES_FLAG) == 0 ? 0 : RECORD_TIMES_BYTES)
                + (isTransactionalAt(bytes, position) ? Long.BYTES : 0);
    }

    private static int ttlForm(byte version) {
        return (version & 0xff) >> TTL_FORM_SHIFT;
    }

    private static void requireRangeAt(byte[] bytes, int position) {
        int version = bytes.length - position < TAGS_POSITION ? 0 : bytes[position] & VERSION_MASK;
        if (version < VERSION || version > VERSION_TRANSACTIONAL_MULTI_QUEUE) {
            throw new IllegalStateException("queue index value of " + bytes.length + " bytes is not of version 1 to 6");
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private static int hashEncoding(int firstOrdinal, int count, TagHashes hashes) {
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

    private static int hashCount(int form, int count) {
        return form == 2 ? count : form;
    }

    /**
     * Decodes an array that holds exactly one range.
     *
     * @param previousEndBytes the {@link #cumulativeBytesAtEnd} of the previous range in the row; 0 for the first range
     */
    static ConsecutiveMessageRange decode(long baseOffset, long previousEndBytes, byte[] value) {
        return create(baseOffset, previousEndBytes, value, null, null);
    }

    /** Like {@link #decode}, also for a sparse range or one of its runs. */
    static ConsecutiveMessageRange create(
            long baseOffset,
            long previousEndBytes,
            byte[] value,
            @Nullable Survivors survivors,
            @Nullable ConsecutiveMessageRange parent) {
        requireRangeAt(value, 0);
        long baseBytes = (value[0] & HAS_BYTES_BEFORE_FLAG) == 0
                ? previousEndBytes
                : (long) LONG_HANDLE.get(value, value.length - Long.BYTES);
        int count = survivors == null ? wholeCount(value) : survivors.offsetCount();
        return new ConsecutiveMessageRange(baseOffset, baseBytes, value, 0, count, false, survivors, parent);
    }

    @Override
    public long logIndex() {
        return (long) LONG_HANDLE.get(encodedRow, 2);
    }

    /** Returns whether the log entry that holds these messages also holds other batches, or was split by compaction. */
    public boolean isMultiQueue() {
        int version = encodedRow[0] & VERSION_MASK;
        return version == VERSION_MULTI_QUEUE || version == VERSION_TRANSACTIONAL_MULTI_QUEUE;
    }

    /** Returns the zero-based position of this range's first message among all messages of its log entry. */
    public int firstOrdinal() {
        return (char) CHAR_HANDLE.get(encodedRow, 10) + skippedLeadingMessages;
    }

    @Override
    public int count() {
        return count;
    }

    /** Returns the queue offset of the first message. */
    @Override
    public long baseOffset() {
        return baseOffset + skippedLeadingMessages;
    }

    /** Returns the queue offset after the last message. */
    public long endOffset() {
        return baseOffset() + count;
    }

    /** Returns whether the size of these messages is known, which it is if they were stored at feature level 16. */
    public boolean hasSize() {
        return (encodedRow[0] & HAS_SIZE_FLAG) != 0;
    }

    /** Returns the bytes of log that these messages take; 0 for a gap. */
    public long sizeBytes() {
        return isGap() ? 0 : cumulativeBytesAtEnd() - cumulativeBytesAtStart();
    }

    /** Returns the total size of all earlier messages of the queue, including deleted ones. */
    @Override
    public long cumulativeBytesAtStart() {
        return bytesUpTo(skippedLeadingMessages);
    }

    /** Returns the total size of all messages of the queue below {@link #endOffset}, including deleted ones. */
    @Override
    public long cumulativeBytesAtEnd() {
        return bytesUpTo(skippedLeadingMessages + count);
    }

    /** The index has only the size of a whole range, so each of its messages counts with the average size. */
    private long bytesUpTo(int messages) {
        if (!hasSize()) {
            return queueBytesBeforeBaseOffset;
        }
        int position = sizePosition(encodedRow, 0);
        if (isGap()) {
            return queueBytesBeforeBaseOffset
                    + (messages < wholeCount(encodedRow) ? 0 : (long) LONG_HANDLE.get(encodedRow, position));
        }
        long size = encodedRow[position] < 0
                ? (int) INT_HANDLE.get(encodedRow, position) & Integer.MAX_VALUE
                : (char) CHAR_HANDLE.get(encodedRow, position);
        return queueBytesBeforeBaseOffset + size * messages / offsetCount();
    }

    /** Returns the timestamp of the log entry that holds these messages, which is also their store time. */
    @Override
    public long timestampMillis() {
        return (long) LONG_HANDLE.get(encodedRow, 14);
    }

    /** Returns whether these messages are Kafka records, each of which has its own record time. */
    public boolean isRecordBatch() {
        return storedRecordTime(0, NO_BATCH_TIME) != NO_BATCH_TIME;
    }

    /** Returns whether {@link #maxRecordTimeMillis} includes earlier messages, or other runs of a sparse range. */
    public boolean isPartOfBatch() {
        return skippedLeadingMessages > 0 || parent != null;
    }

    /** Returns the highest record time of the whole range. */
    public long maxRecordTimeMillis() {
        return isRecordBatch() ? storedRecordTime(0, NO_BATCH_TIME) : timestampMillis();
    }

    /** Returns the highest record time of this range and all earlier ones, including deleted ones; at least 0. */
    @Override
    public long highestRecordTimeSoFarMillis() {
        return storedRecordTime(1, timestampMillis());
    }

    private long storedRecordTime(int field, long absent) {
        return (encodedRow[0] & HAS_RECORD_TIMES_FLAG) == 0
                ? absent
                : (long) LONG_HANDLE.get(encodedRow, ttlsEndPosition(encodedRow, 0) + Long.BYTES * field);
    }

    /** Returns whether a message of this range may have a deadline. */
    public boolean hasDeadlines() {
        return ttlForm(encodedRow[0]) != 0;
    }

    /** Returns the time at which the i-th message in this range expires, or {@link #NO_DEADLINE}. */
    public long deadlineMillis(int i) {
        long ttlMillis = hasDeadlines() ? ttlMillis(i) : 0;
        return ttlMillis == 0 ? NO_DEADLINE : timestampMillis() + ttlMillis;
    }

    private long ttlMillis(int i) {
        int index = ttlForm(encodedRow[0]) == 1 ? 0 : skippedLeadingMessages + i;
        return (long) LONG_HANDLE.get(encodedRow, hashesEndPosition(encodedRow, 0) + Long.BYTES * index);
    }

    /** Returns the tag hash ({@code BytesHash#ofTag}) of the i-th message in this range, or 0 if it has no tag. */
    public int tagHash(int i) {
        return hash(encodedRow[1] & 0xf, TAGS_POSITION, i);
    }

    /** Returns the message group hash of the i-th message in this range, or 0 if it has none. */
    public int messageGroupHash(int i) {
        int tags = hashCount(encodedRow[1] & 0xf, (char) CHAR_HANDLE.get(encodedRow, 12));
        return hash(encodedRow[1] >> 4, TAGS_POSITION + 4 * tags, i);
    }

    private int hash(int form, int position, int i) {
        return switch (form) {
            case 0 -> 0;
            case 1 -> (int) INT_HANDLE.get(encodedRow, position);
            default -> (int) INT_HANDLE.get(encodedRow, position + 4 * (skippedLeadingMessages + i));
        };
    }

    /** Returns the messages of this range whose offsets are in [fromOffset, toOffset). There must be at least one. */
    public ConsecutiveMessageRange subRange(long fromOffset, long toOffset) {
        long from = Math.max(fromOffset, baseOffset());
        long to = Math.min(toOffset, endOffset());
        if (from >= to) {
            throw new IllegalArgumentException("nothing of " + this + " between " + fromOffset + " and " + toOffset);
        }
        return new ConsecutiveMessageRange(
                baseOffset,
                queueBytesBeforeBaseOffset,
                encodedRow,
                (int) (from - baseOffset),
                (int) (to - from),
                aborted,
                survivors,
                parent);
    }

    @Override
    public String toString() {
        return "run(" + baseOffset() + "+" + count + " in entry " + logIndex() + " from " + firstOrdinal() + ")";
    }
}
