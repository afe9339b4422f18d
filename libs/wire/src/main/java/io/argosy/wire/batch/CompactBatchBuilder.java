package io.argosy.wire.batch;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.zip.CRC32C;

/**
 * Builds a {@link CompactBatch} for one queue. Bodies are copied once, into an array that the caller provides and can
 * reuse. Messages without attributes cause no per-message allocation. Not thread-safe.
 */
public final class CompactBatchBuilder {

    private static final int TAG_FIELD = 1;
    private static final int MESSAGE_KEY_FIELD = 2;
    private static final int MESSAGE_GROUP_FIELD = 17;
    private static final int PRIORITY_FIELD = 22;
    private static final int USER_PROPERTIES_FIELD = 2;
    private static final int MAP_ENTRY_KEY_FIELD = 1;
    private static final int MAP_ENTRY_VALUE_FIELD = 2;
    private static final byte[] EMPTY = new byte[0];

    private final byte[] bornHost;

    private byte[] bodies;
    private int bodiesBytes;
    private int count;

    /** The common length of all bodies so far, or -1 before the first. Unused once two lengths differ. */
    private int uniformBodyLength = -1;

    private boolean bodyLengthsDiffer;

    /**
     * The length of each message body, as varints. They are recorded only once two bodies differ in length, because a
     * batch of equal-sized bodies stores a single length.
     */
    private final ProtoBuffer bodyLengths = new ProtoBuffer();

    private final ProtoBuffer attributes = new ProtoBuffer();
    private boolean hasAttributes;
    private boolean hasMessageGroups;

    private final BatchDueTimeEncoder dueTimeEncoder = new BatchDueTimeEncoder();

    /**
     * Creates a builder for an empty batch.
     *
     * @param bodies the buffer for the message bodies, which is replaced by a larger array when it is full
     * @param bornHost the name of the producer's host, which can be empty
     */
    public CompactBatchBuilder(byte[] bodies, String bornHost) {
        this.bodies = bodies;
        this.bornHost = bornHost.getBytes(StandardCharsets.UTF_8);
    }

    /** Adds a message that has only a body. */
    public void add(ByteBuffer body) {
        int length = body.remaining();
        body.get(body.position(), ensureBodyCapacity(length), bodiesBytes, length);
        onBodyAdded(length);
        if (hasAttributes) {
            attributes.writeVarint(0);
            attributes.writeVarint(0);
        }
    }

    /** Adds a message without a message group. */
    public void add(ByteBuffer body, Optional<String> tag, Collection<String> keys, Map<String, String> properties) {
        add(body, tag, keys, properties, Optional.empty());
    }

    /** Adds a message without a priority. */
    public void add(
            ByteBuffer body,
            Optional<String> tag,
            Collection<String> keys,
            Map<String, String> properties,
            Optional<String> messageGroup) {
        add(body, tag, keys, properties, messageGroup, OptionalInt.empty());
    }

    /** Adds a message. Either all messages of a batch must have a message group, or all a priority, or none either. */
    public void add(
            ByteBuffer body,
            Optional<String> tag,
            Collection<String> keys,
            Map<String, String> properties,
            Optional<String> messageGroup,
            OptionalInt priority) {
        if (tag.isEmpty() && keys.isEmpty() && properties.isEmpty() && messageGroup.isEmpty() && priority.isEmpty()) {
            add(body);
            return;
        }
        if (!hasAttributes) {
            hasAttributes = true;
            for (int i = 0; i < count; i++) {
                attributes.writeVarint(0);
                attributes.writeVarint(0);
            }
        }
        int length = body.remaining();
        body.get(body.position(), ensureBodyCapacity(length), bodiesBytes, length);
        onBodyAdded(length);
        ProtoBuffer pairs = new ProtoBuffer();
        for (Map.Entry<String, String> property : properties.entrySet()) {
            ProtoBuffer pair = new ProtoBuffer();
            pair.writeStringField(MAP_ENTRY_KEY_FIELD, property.getKey());
            pair.writeStringField(MAP_ENTRY_VALUE_FIELD, property.getValue());
            pairs.writeNestedField(USER_PROPERTIES_FIELD, pair);
        }
        attributes.writeLengthPrefixed(pairs);
        ProtoBuffer system = new ProtoBuffer();
        if (tag.isPresent()) {
            system.writeStringField(TAG_FIELD, tag.get());
        }
        for (String key : keys) {
            system.writeStringField(MESSAGE_KEY_FIELD, key);
        }
        if (messageGroup.isPresent()) {
            hasMessageGroups = true;
            system.writeStringField(MESSAGE_GROUP_FIELD, messageGroup.get());
        }
        if (priority.isPresent()) {
            system.writeVarint(PRIORITY_FIELD << 3);
            system.writeVarint(priority.getAsInt());
        }
        attributes.writeLengthPrefixed(system);
    }

    /**
     * Copies the messages with the ascending indexes from a stored batch without delivery times into a batch of their own.
     *
     * @param cursor a cursor of the batch, at or before the first of the messages
     * @param bodies the decompressed bodies of the batch
     * @param first the distance of the first copy's ID from the first ID of the batch
     */
    public static ByteBuffer slice(
            CompactBatch source,
            CompactBatchCursor cursor,
            ByteBuffer bodies,
            int[] indexes,
            int first,
            BodyCompressionCodec codec) {
        var part = new CompactBatchBuilder(EMPTY, source.bornHost());
        ByteBuffer bytes = source.bytes();
        for (int i : indexes) {
            cursor.moveTo(i);
            part.add(bodies.slice(cursor.bodyPosition(), cursor.bodyLength()));
            if (source.hasAttributes()) {
                part.attributes.writeLengthPrefixed(bytes, cursor.propertiesPosition(), cursor.propertiesLength());
                part.attributes.writeLengthPrefixed(
                        bytes, cursor.systemPropertiesPosition(), cursor.systemPropertiesLength());
            }
        }
        part.hasAttributes = source.hasAttributes();
        part.hasMessageGroups = source.hasMessageGroups();
        var header = new HeaderFields(
                source.queueId(),
                source.producerId(),
                source.sequence(),
                source.bornMillis(),
                source.messageIdSeconds(),
                source.messageIdCounter() + first);
        ByteBuffer slice = part.seal(header, codec).toByteBuffer();
        CompactBatch.writeTimestampAndTopicId(
                slice.array(), slice.arrayOffset(), source.timestampMillis(), source.topicId());
        return slice;
    }

    /**
     * Returns whether a message with the given delivery time can be added to this batch. Delayed messages in one batch
     * must be due within one second of each other, and cannot be mixed with transactional messages.
     */
    public boolean acceptsDueTime(long millis) {
        return dueTimeEncoder.canAddDueTime(millis);
    }

    /**
     * Sets the delivery time of the message that was added last. Either all messages of a batch must have a delivery
     * time, or none.
     *
     * @param millis the delivery time in epoch milliseconds, or {@link CompactBatch#HALF_MESSAGE_DUE_TIME} for a transactional message
     */
    public void setDueTime(long millis) {
        dueTimeEncoder.add(millis);
    }

    public boolean hasDelayedOrHalfMessages() {
        return dueTimeEncoder.count() > 0;
    }

    /** Returns the delivery time that was set with {@link #setDueTime} for the message at the given index in the batch. */
    public long dueMillis(int ordinal) {
        return dueTimeEncoder.get(ordinal);
    }

    private byte[] ensureBodyCapacity(int length) {
        if (count == CompactBatch.MESSAGE_COUNT_MAX || length > CompactBatch.BODIES_BYTES_MAX - bodiesBytes) {
            throw new IllegalStateException("no space for " + length + " bytes in a batch of " + count + " messages");
        }
        if (length > bodies.length - bodiesBytes) {
            bodies = Arrays.copyOf(bodies, Math.max(bodiesBytes + length, bodies.length * 2));
        }
        return bodies;
    }

    private void onBodyAdded(int length) {
        if (!bodyLengthsDiffer && count > 0 && length != uniformBodyLength) {
            bodyLengthsDiffer = true;
            for (int i = 0; i < count; i++) {
                bodyLengths.writeVarint(uniformBodyLength);
            }
        }
        if (bodyLengthsDiffer) {
            bodyLengths.writeVarint(length);
        } else {
            uniformBodyLength = length;
        }
        bodiesBytes += length;
        count++;
    }

    public int count() {
        return count;
    }

    /** The encoded batch shares this array unless its bodies were compressed. */
    public byte[] bodiesArray() {
        return bodies;
    }

    /**
     * Returns the approximate size of the encoded batch before compression. The few bytes of varint length prefixes in
     * its metadata are not counted.
     */
    public int sizeBytes() {
        return CompactBatch.HEADER_BYTES
                + bornHost.length
                + bodyLengths.size
                + attributes.size
                + dueTimeEncoder.sizeBytes()
                + bodiesBytes;
    }

    /**
     * The header fields that are known only when the batch is sent.
     *
     * @param producerId the random producer ID, or 0 to disable deduplication
     * @param sequence the sequence number among the producer's batches for this queue, starting at 1
     * @param messageIdSeconds the time part of the message IDs; see {@link MessageIdFormatter#toMessageIdSeconds}
     * @param messageIdCounter the counter in the first message's ID, which increases by one for each message
     */
    public record HeaderFields(
            int queueId, long producerId, long sequence, long bornMillis, int messageIdSeconds, int messageIdCounter) {}

    /** Encodes the batch without compression. No message may be added afterward. */
    public SealedBatch seal(HeaderFields header) {
        return seal(header, BodyCompressionCodec.NONE);
    }

    /**
     * Encodes the batch, and compresses the bodies if that makes them smaller. Delayed and transactional messages are
     * never compressed, because the broker reads them individually. No message may be added afterward, but this method
     * can be called again with other header fields.
     */
    public SealedBatch seal(HeaderFields labels, BodyCompressionCodec wanted) {
        if (count == 0) {
            throw new IllegalStateException("an empty batch");
        }
        boolean waits = hasDelayedOrHalfMessages();
        if (waits && dueTimeEncoder.count() != count) {
            throw new IllegalStateException(dueTimeEncoder.count() + " times for " + count + " messages");
        }
        BodyCompressionCodec codec = BodyCompressionCodec.NONE;
        byte[] stored = bodies;
        int storedBytes = bodiesBytes;
        if (wanted != BodyCompressionCodec.NONE && !waits) {
            byte[] compressed = wanted.compress(bodies, bodiesBytes);
            if (compressed.length < bodiesBytes) {
                codec = wanted;
                stored = compressed;
                storedBytes = compressed.length;
            }
        }
        if (!bodyLengthsDiffer && bodyLengths.size == 0) {
            bodyLengths.writeVarint(uniformBodyLength);
        }
        int metaBytes = ProtoBuffer.varintBytes(bornHost.length)
                + bornHost.length
                + ProtoBuffer.varintBytes(bodyLengths.size)
                + bodyLengths.size
                + attributes.size
                + dueTimeEncoder.sizeBytes();
        ProtoBuffer head = new ProtoBuffer(CompactBatch.HEADER_BYTES + metaBytes);
        head.size = CompactBatch.HEADER_BYTES;
        head.writeVarint(bornHost.length);
        head.writeRaw(bornHost, bornHost.length);
        head.writeVarint(bodyLengths.size);
        head.writeRaw(bodyLengths.bytes, bodyLengths.size);
        head.writeRaw(attributes.bytes, attributes.size);
        dueTimeEncoder.writeTo(ByteBuffer.wrap(head.bytes).position(head.size));
        int flags = (bodyLengthsDiffer ? 0 : CompactBatch.FLAG_UNIFORM_LENGTH)
                | (hasAttributes ? CompactBatch.FLAG_ATTRIBUTES : 0)
                | (hasMessageGroups ? CompactBatch.FLAG_MESSAGE_GROUPS : 0)
                | (waits ? CompactBatch.FLAG_DUE_TIMES : 0);
        ByteBuffer header = ByteBuffer.wrap(head.bytes);
        header.put(0, CompactBatch.TYPE_BYTE)
                .put(1, CompactBatch.minVersionFor(flags))
                .putInt(CompactBatch.QUEUE_ID_POS, labels.queueId)
                .putLong(CompactBatch.PRODUCER_POS, labels.producerId)
                .putLong(CompactBatch.SEQUENCE_POS, labels.sequence)
                .putLong(CompactBatch.BORN_TIME_POS, labels.bornMillis)
                .putInt(CompactBatch.MESSAGE_ID_SECONDS_POS, labels.messageIdSeconds)
                .putInt(CompactBatch.MESSAGE_ID_COUNTER_POS, labels.messageIdCounter)
                .putInt(CompactBatch.COUNT_POS, count)
                .put(CompactBatch.FLAGS_POS, (byte) flags)
                .put(CompactBatch.CODEC_POS, codec.code())
                .putInt(CompactBatch.BODIES_BYTES_POS, bodiesBytes)
                .putInt(CompactBatch.META_BYTES_POS, metaBytes);
        CRC32C crc = new CRC32C();
        crc.update(head.bytes, CompactBatch.QUEUE_ID_POS, CompactBatch.CRC_POS - CompactBatch.QUEUE_ID_POS);
        crc.update(head.bytes, CompactBatch.HEADER_BYTES, metaBytes);
        crc.update(stored, 0, storedBytes);
        header.putInt(CompactBatch.CRC_POS, (int) crc.getValue());
        return new SealedBatch(head.bytes, stored, storedBytes);
    }

    /**
     * An encoded batch in two arrays, so that the message bodies need not be copied behind the header.
     *
     * @param headerAndMetadata everything before the bodies: the header and the metadata section
     * @param bodies an array that starts with the possibly compressed bodies
     */
    @SuppressWarnings("ArrayRecordComponent") // The arrays are not copied, and instances are never compared.
    public record SealedBatch(byte[] headerAndMetadata, byte[] bodies, int bodiesBytes) {

        public int sizeBytes() {
            return headerAndMetadata.length + bodiesBytes;
        }

        public ByteBuffer toByteBuffer() {
            return ByteBuffer.allocate(sizeBytes())
                    .put(headerAndMetadata)
                    .put(bodies, 0, bodiesBytes)
                    .flip();
        }
    }

    /** A growable byte array that writes varints and strings in protobuf encoding. */
    private static final class ProtoBuffer {

        private byte[] bytes;
        private int size;

        ProtoBuffer() {
            this.bytes = EMPTY;
        }

        ProtoBuffer(int capacity) {
            this.bytes = new byte[capacity];
        }

        void writeVarint(int value) {
            ensureCapacity(varintBytes(value));
            int rest = value;
            while ((rest & ~0x7f) != 0) {
                bytes[size++] = (byte) ((rest & 0x7f) | 0x80);
                rest >>>= 7;
            }
            bytes[size++] = (byte) rest;
        }

        void writeStringField(int field, String text) {
            byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
            writeVarint(field << 3 | 2);
            writeVarint(utf8.length);
            writeRaw(utf8, utf8.length);
        }

        void writeNestedField(int field, ProtoBuffer content) {
            writeVarint(field << 3 | 2);
            writeLengthPrefixed(content);
        }

        void writeLengthPrefixed(ProtoBuffer content) {
            writeVarint(content.size);
            writeRaw(content.bytes, content.size);
        }

        void writeLengthPrefixed(ByteBuffer source, int position, int length) {
            writeVarint(length);
            ensureCapacity(length);
            source.get(position, bytes, size, length);
            size += length;
        }

        void writeRaw(byte[] source, int length) {
            ensureCapacity(length);
            System.arraycopy(source, 0, bytes, size, length);
            size += length;
        }

        private void ensureCapacity(int more) {
            if (bytes.length - size < more) {
                bytes = Arrays.copyOf(bytes, Math.max(size + more, Math.max(64, bytes.length * 2)));
            }
        }

        static int varintBytes(int value) {
            return value < 1 << 7 ? 1 : value < 1 << 14 ? 2 : value < 1 << 21 ? 3 : value < 1 << 28 ? 4 : 5;
        }
    }
}
