package io.argosy.broker.state.message;

import io.argosy.wire.batch.BytesHash;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Validates a serialized apache.rocketmq.v2.Message and locates its fields, without deserializing it. One instance can
 * scan many messages in turn; not thread-safe. Positions are absolute in the scanned buffer, and {@link #ABSENT} marks
 * a missing field.
 *
 * <p>The scan is stricter than a protobuf parser, because accepted bytes are stored verbatim and every client must be
 * able to parse them. It rejects:
 *
 * <ul>
 *   <li>a second occurrence of topic, body, system_properties or a sub-message of system_properties, because some
 *       parsers merge the occurrences and others keep only the last;
 *   <li>known fields with the wrong wire type, and protobuf groups;
 *   <li>strings with invalid UTF-8, which no consumer could parse.
 * </ul>
 */
public final class ProtoMessageValidator {

    public static final int ABSENT = -1;

    /** Values of apache.rocketmq.v2.MessageType. */
    public static final int TYPE_UNSPECIFIED = 0;

    public static final int TYPE_NORMAL = 1;
    public static final int TYPE_FIFO = 2;
    public static final int TYPE_DELAY = 3;
    public static final int TYPE_TRANSACTION = 4;
    public static final int TYPE_LITE = 5;
    public static final int TYPE_PRIORITY = 6;

    private static final int VARINT = ProtobufFieldCursor.VARINT;
    private static final int FIXED64 = ProtobufFieldCursor.FIXED64;
    private static final int LENGTH_DELIMITED = ProtobufFieldCursor.LENGTH_DELIMITED;
    private static final int FIXED32 = ProtobufFieldCursor.FIXED32;

    private static final int USER_PROPERTIES_FIELD = 2;
    private static final int TAG_FIELD = 1;
    private static final int KEYS_FIELD = 2;
    private static final String NESTED_MESSAGE_ERROR_LABEL = "a message in system_properties";

    /** The two-byte protobuf tag of message_group (field 17, length-delimited). */
    private static final short MESSAGE_GROUP_TAG = (short) 0x8a01;
    /** The two-byte protobuf tag of priority (field 22, varint). */
    private static final short PRIORITY_TAG = (short) 0xb001;

    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0).asReadOnlyBuffer();

    private ByteBuffer in = EMPTY;
    private int cursor;
    private int limit;
    private @Nullable String problem;

    private int messagePosition;
    private int messageEnd;
    private int topicPosition;
    private int topicLength;
    private int namespacePosition;
    private int namespaceLength;
    private int userPropertyCount;
    private int userPropertyBytes;
    private int systemFieldPosition;
    private int systemPropertiesPosition;
    private int systemPropertiesEnd;
    private int bodyPosition;
    private int bodyLength;
    private int tagPosition;
    private int tagLength;
    private int keyCount;
    private int keyBytes;
    private int messageIdPosition;
    private int messageIdLength;
    private int messageGroupPosition;
    private int messageGroupLength;
    private int liteTopicPosition;
    private int liteTopicLength;
    private int bodyEncoding;
    private int messageType;
    private int queueId;
    private int priority;
    private int seenSystemFieldsMask;

    /** Returns whether the buffer's remaining bytes are a valid message, without moving its position. */
    public boolean scan(ByteBuffer bytes) {
        return scan(bytes, bytes.position(), bytes.remaining());
    }

    /**
     * Scans one message in a range of the buffer.
     *
     * @param bytes the buffer, which is referenced until the next scan and must not change meanwhile
     * @return whether the message is valid; if not, only {@link #problem()} may be called
     */
    public boolean scan(ByteBuffer bytes, int position, int length) {
        in = bytes;
        cursor = position;
        limit = position + length;
        problem = null;
        messagePosition = position;
        messageEnd = limit;
        topicPosition = namespacePosition = systemFieldPosition = systemPropertiesPosition = bodyPosition = ABSENT;
        tagPosition = messageIdPosition = messageGroupPosition = liteTopicPosition = ABSENT;
        topicLength =
                namespaceLength = bodyLength = tagLength = messageIdLength = messageGroupLength = liteTopicLength = 0;
        systemPropertiesEnd = ABSENT;
        userPropertyCount = userPropertyBytes = keyCount = keyBytes = 0;
        bodyEncoding = messageType = priority = 0;
        queueId = ABSENT;
        seenSystemFieldsMask = 0;
        while (problem == null && cursor < limit) {
            scanMessageField();
        }
        return problem == null;
    }

    /**
     * Validates the attributes of one message in a compact batch (the batch format of the Argosy client). Only user
     * properties, a tag, keys, a message group and a priority are allowed.
     *
     * @return whether the attributes are valid; if not, only {@link #problem()} may be called
     */
    public boolean scanAttributes(
            ByteBuffer bytes, int propertiesPosition, int propertiesLength, int systemFields, int systemLength) {
        scan(bytes, propertiesPosition, 0);
        limit = messageEnd = propertiesPosition + propertiesLength;
        while (problem == null && cursor < limit) {
            int tag = readFieldTag();
            if (problem == null && tag != (USER_PROPERTIES_FIELD << 3 | LENGTH_DELIMITED)) {
                fail("field " + (tag >>> 3) + " among user properties");
            } else {
                scanUserProperty();
            }
        }
        if (problem == null) {
            cursor = systemPropertiesPosition = systemFields;
            limit = systemPropertiesEnd = systemFields + systemLength;
        }
        while (problem == null && cursor < limit) {
            int field = in.get(cursor) & 0xff;
            short longTag = cursor + 1 < limit ? in.getShort(cursor) : 0;
            if (field != (TAG_FIELD << 3 | LENGTH_DELIMITED)
                    && field != (KEYS_FIELD << 3 | LENGTH_DELIMITED)
                    && longTag != MESSAGE_GROUP_TAG
                    && longTag != PRIORITY_TAG) {
                fail("field " + (field >>> 3) + " in addition to tag and keys");
            } else {
                scanSystemField();
            }
        }
        return problem == null;
    }

    private void scanMessageField() {
        int fieldPosition = cursor;
        int tag = readFieldTag();
        switch (tag >>> 3) {
            case 1 -> {
                if (expectWireType(tag, LENGTH_DELIMITED, "topic")) {
                    rejectDuplicateField(topicPosition, "topic");
                    scanTopicResource();
                }
            }
            case 2 -> {
                if (expectWireType(tag, LENGTH_DELIMITED, "user_properties")) {
                    scanUserProperty();
                }
            }
            case 3 -> {
                if (expectWireType(tag, LENGTH_DELIMITED, "system_properties")) {
                    rejectDuplicateField(systemPropertiesPosition, "system_properties");
                    systemFieldPosition = fieldPosition;
                    scanSystemProperties();
                }
            }
            case 4 -> {
                if (expectWireType(tag, LENGTH_DELIMITED, "body")) {
                    rejectDuplicateField(bodyPosition, "body");
                    bodyLength = readLength();
                    bodyPosition = cursor;
                    cursor += bodyLength;
                }
            }
            default -> skip(tag);
        }
    }

    private void scanTopicResource() {
        int outer = enterField();
        topicPosition = cursor;
        topicLength = 0;
        while (problem == null && cursor < limit) {
            int tag = readFieldTag();
            switch (tag >>> 3) {
                case 1 -> {
                    namespaceLength = scanString(tag, "topic.resource_namespace");
                    namespacePosition = cursor - namespaceLength;
                }
                case 2 -> {
                    topicLength = scanString(tag, "topic.name");
                    topicPosition = cursor - topicLength;
                }
                default -> skip(tag);
            }
        }
        limit = outer;
    }

    private void scanUserProperty() {
        int outer = enterField();
        int keyLength = 0;
        int valueLength = 0;
        while (problem == null && cursor < limit) {
            int tag = readFieldTag();
            switch (tag >>> 3) {
                case 1 -> keyLength = scanString(tag, "user_properties.key");
                case 2 -> valueLength = scanString(tag, "user_properties.value");
                default -> skip(tag);
            }
        }
        userPropertyCount++;
        userPropertyBytes += keyLength + valueLength;
        limit = outer;
    }

    private void scanSystemProperties() {
        int outer = enterField();
        systemPropertiesPosition = cursor;
        systemPropertiesEnd = limit;
        while (problem == null && cursor < limit) {
            scanSystemField();
        }
        limit = outer;
    }

    private void scanSystemField() {
        int tag = readFieldTag();
        int field = tag >>> 3;
        switch (field) {
            case 1 -> {
                tagLength = scanString(tag, "tag");
                tagPosition = cursor - tagLength;
            }
            case 2 -> {
                keyBytes += scanString(tag, "keys");
                keyCount++;
            }
            case 3 -> {
                messageIdLength = scanString(tag, "message_id");
                messageIdPosition = cursor - messageIdLength;
            }
            case 17 -> {
                messageGroupLength = scanString(tag, "message_group");
                messageGroupPosition = cursor - messageGroupLength;
            }
            case 21 -> {
                liteTopicLength = scanString(tag, "lite_topic");
                liteTopicPosition = cursor - liteTopicLength;
            }
            case 8, 10, 12, 18 -> {
                if (expectWireType(tag, LENGTH_DELIMITED, "a text in system_properties")) {
                    scanString("system_properties");
                }
            }
            case 4 -> scanNestedMessage(tag, 1, NESTED_MESSAGE_ERROR_LABEL, "digest");
            case 7, 9, 11, 15, 19 -> scanNestedMessage(tag, 2, NESTED_MESSAGE_ERROR_LABEL, "");
            case 20 -> scanNestedMessage(tag, 0, "dead_letter_queue", "dead_letter_queue");
            case 5 -> bodyEncoding = (int) readVarintField(tag);
            case 6 -> messageType = (int) readVarintField(tag);
            case 13 -> queueId = (int) readVarintField(tag);
            case 22 -> priority = (int) readVarintField(tag);
            case 14, 16 -> readVarintField(tag);
            default -> skip(tag);
        }
        if (field < 32) {
            seenSystemFieldsMask |= 1 << field;
        }
    }

    /**
     * Validates a nested Digest, Timestamp, Duration or DeadLetterQueue message. Each of these types has two fields.
     *
     * @param varints how many of the fields, counted from the first, are numbers; the remaining fields are strings
     */
    private void scanNestedMessage(int outerTag, int varints, String name, String stringName) {
        rejectDuplicateSystemField(outerTag);
        if (!expectWireType(outerTag, LENGTH_DELIMITED, name)) {
            return;
        }
        int outer = enterField();
        while (problem == null && cursor < limit) {
            int tag = readFieldTag();
            int field = tag >>> 3;
            if (field > 2) {
                skip(tag);
            } else if (field <= varints) {
                readVarintField(tag);
            } else {
                scanString(tag, stringName);
            }
        }
        limit = outer;
    }

    // ---- low-level parsing ----

    private void fail(String text) {
        if (problem == null) {
            problem = text + " at byte " + (cursor - messagePosition);
        }
        cursor = limit;
    }

    private void rejectDuplicateField(int seen, String field) {
        if (seen != ABSENT) {
            fail("a second field " + field);
        }
    }

    private void rejectDuplicateSystemField(int tag) {
        if ((seenSystemFieldsMask & (1 << (tag >>> 3))) != 0) {
            fail("a second field " + (tag >>> 3) + " in system_properties");
        }
    }

    private boolean expectWireType(int tag, int wireType, String field) {
        if ((tag & 7) != wireType) {
            fail("wire type " + (tag & 7) + " for " + field);
            return false;
        }
        return true;
    }

    /** Moves the limit to the end of a length-delimited field. The caller must restore the returned old limit. */
    private int enterField() {
        int outer = limit;
        int length = readLength();
        if (problem == null) {
            limit = cursor + length;
        }
        return outer;
    }

    private int readFieldTag() {
        long tag = readVarint();
        if (tag >>> 3 == 0 || tag >>> 32 != 0) {
            fail("field number " + (tag >>> 3));
            return LENGTH_DELIMITED | (1 << 30);
        }
        return (int) tag;
    }

    private long readVarintField(int tag) {
        if ((tag & 7) != VARINT) {
            // Calling expect() would concatenate the error text even for valid messages.
            fail("wire type " + (tag & 7) + " for field " + (tag >>> 3));
            return 0;
        }
        return readVarint();
    }

    private long readVarint() {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            if (cursor >= limit) {
                fail("truncated number");
                return 0;
            }
            byte b = in.get(cursor++);
            value |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                return value;
            }
        }
        fail("number of more than ten bytes");
        return 0;
    }

    private int readLength() {
        long length = readVarint();
        if (length < 0 || length > limit - cursor) {
            fail("length " + length + " beyond the end");
            return 0;
        }
        return (int) length;
    }

    /** Validates and skips a string field, and returns its length. */
    private int scanString(String field) {
        int length = readLength();
        if (!Utf8Validator.isValid(in, cursor, length)) {
            fail(field + " is not UTF-8");
            return 0;
        }
        cursor += length;
        return length;
    }

    /** Checks that the field is length-delimited, then reads it like {@link #scanString(String)}. */
    private int scanString(int tag, String field) {
        return expectWireType(tag, LENGTH_DELIMITED, field) ? scanString(field) : 0;
    }

    private void skip(int tag) {
        switch (tag & 7) {
            case VARINT -> readVarint();
            case FIXED64 -> skipBytes(8);
            case LENGTH_DELIMITED -> skipBytes(readLength());
            case FIXED32 -> skipBytes(4);
            default -> fail("wire type " + (tag & 7));
        }
    }

    private void skipBytes(int count) {
        if (count > limit - cursor) {
            fail("truncated field");
        } else {
            cursor += count;
        }
    }

    // ---- results of the last scan ----

    /** Returns why the last scan failed; empty if it succeeded. */
    public String problem() {
        return problem == null ? "" : problem;
    }

    /** Returns the scanned buffer. */
    public ByteBuffer bytes() {
        return in;
    }

    public int messagePosition() {
        return messagePosition;
    }

    public int messageLength() {
        return messageEnd - messagePosition;
    }

    /** Returns the topic name; empty if the message has none. */
    public String topic() {
        return topicPosition == ABSENT ? "" : text(topicPosition, topicLength);
    }

    /** Returns whether the topic name equals the given UTF-8 bytes. */
    public boolean topicEquals(ByteBuffer other, int position, int length) {
        return topicLength == length
                && (length == 0 || in.slice(topicPosition, length).mismatch(other.slice(position, length)) == ABSENT);
    }

    /** Returns whether the topic name equals the given ASCII name, without allocating a string. */
    public boolean topicEquals(String name) {
        if (topicLength != name.length()) {
            return false;
        }
        for (int i = 0; i < topicLength; i++) {
            if (in.get(topicPosition + i) != name.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    public int topicPosition() {
        return topicPosition;
    }

    public int topicLength() {
        return topicLength;
    }

    public String namespace() {
        return namespacePosition == ABSENT ? "" : text(namespacePosition, namespaceLength);
    }

    public int userPropertyCount() {
        return userPropertyCount;
    }

    /** Returns the total UTF-8 size of all user property keys and values. */
    public int userPropertyBytes() {
        return userPropertyBytes;
    }

    /** Returns the position of the protobuf tag of the system_properties field, or {@link #ABSENT}. */
    public int systemFieldPosition() {
        return systemFieldPosition;
    }

    /** Returns the position of the content of system_properties. */
    public int systemPropertiesPosition() {
        return systemPropertiesPosition;
    }

    /** Returns the position after the last byte of system_properties. */
    public int systemPropertiesEnd() {
        return systemPropertiesEnd;
    }

    /** Returns whether system_properties contains the field with this number. */
    public boolean hasSystemField(int number) {
        return (seenSystemFieldsMask & (1 << number)) != 0;
    }

    public int bodyPosition() {
        return bodyPosition;
    }

    /** Returns the body size in bytes; 0 if there is no body. */
    public int bodyLength() {
        return bodyLength;
    }

    public Optional<String> tag() {
        return optionalText(tagPosition, tagLength);
    }

    public int tagLength() {
        return tagLength;
    }

    /** Returns the {@link BytesHash#ofTag} of the tag, or 0 if there is no tag. */
    public int tagHash() {
        return tagLength == 0 ? 0 : BytesHash.ofTag(in, tagPosition, tagLength);
    }

    /** Returns the message group's hash, like {@link SystemPropertyReader#messageGroupHashOf}; 0 if there is none. */
    public int messageGroupHash() {
        return messageGroupLength == 0 ? 0 : BytesHash.ofTag(in, messageGroupPosition, messageGroupLength);
    }

    public int keyCount() {
        return keyCount;
    }

    /** Returns the total UTF-8 size of all message keys. */
    public int keyBytes() {
        return keyBytes;
    }

    public String messageId() {
        return messageIdPosition == ABSENT ? "" : text(messageIdPosition, messageIdLength);
    }

    public int messageIdPosition() {
        return messageIdPosition;
    }

    public int messageIdLength() {
        return messageIdLength;
    }

    public Optional<String> messageGroup() {
        return optionalText(messageGroupPosition, messageGroupLength);
    }

    public Optional<String> liteTopic() {
        return optionalText(liteTopicPosition, liteTopicLength);
    }

    /** Returns the apache.rocketmq.v2.Encoding number of the body; 0 if unspecified. */
    public int bodyEncoding() {
        return bodyEncoding;
    }

    /** Returns the apache.rocketmq.v2.MessageType number that the client declared; 0 if unspecified. */
    public int messageType() {
        return messageType;
    }

    /**
     * Infers the type of a message that declares none, from fields such as its delivery time and message group. A
     * transactional message has no such field, so it is reported as normal.
     */
    public int derivedMessageType() {
        if (hasDeliveryTimestamp()) {
            return TYPE_DELAY;
        }
        if (messageGroupLength > 0) {
            return TYPE_FIFO;
        }
        if (liteTopicLength > 0) {
            return TYPE_LITE;
        }
        return hasPriority() ? TYPE_PRIORITY : TYPE_NORMAL;
    }

    public boolean hasDeliveryTimestamp() {
        return hasSystemField(11);
    }

    public boolean hasBornTimestamp() {
        return hasSystemField(7);
    }

    public boolean hasPriority() {
        return hasSystemField(22);
    }

    /** Returns the priority, which may be negative; 0 if there is none. */
    public int priority() {
        return priority;
    }

    /** Returns the queue id that the client requested, which may be out of range, or {@link #ABSENT}. */
    public int queueId() {
        return queueId;
    }

    /** Visits the user properties in wire order. A key may occur twice, in which case the last value applies. */
    public void visitUserProperties(PairVisitor visitor) {
        ProtobufFieldCursor cursor = new ProtobufFieldCursor(in, messagePosition, messageEnd);
        while (cursor.next()) {
            if (cursor.fieldNumber != 2) {
                continue;
            }
            ProtobufFieldCursor pair = new ProtobufFieldCursor(in, cursor.valuePosition, cursor.valueEnd);
            int keyPosition = cursor.valuePosition;
            int keyLength = 0;
            int valuePosition = cursor.valuePosition;
            int valueLength = 0;
            while (pair.next()) {
                if (pair.fieldNumber == 1) {
                    keyPosition = pair.valuePosition;
                    keyLength = pair.valueEnd - pair.valuePosition;
                } else if (pair.fieldNumber == 2) {
                    valuePosition = pair.valuePosition;
                    valueLength = pair.valueEnd - pair.valuePosition;
                }
            }
            if (!visitor.visit(in, keyPosition, keyLength, valuePosition, valueLength)) {
                return;
            }
        }
    }

    /** Visits the message keys in order. */
    public void visitKeys(RangeVisitor visitor) {
        if (systemPropertiesPosition == ABSENT) {
            return;
        }
        ProtobufFieldCursor cursor = new ProtobufFieldCursor(in, systemPropertiesPosition, systemPropertiesEnd);
        while (cursor.next()) {
            if (cursor.fieldNumber == 2
                    && !visitor.visit(in, cursor.valuePosition, cursor.valueEnd - cursor.valuePosition)) {
                return;
            }
        }
    }

    /** Visits a byte range, and returns whether to continue. */
    @FunctionalInterface
    public interface RangeVisitor {
        boolean visit(ByteBuffer bytes, int position, int length);
    }

    /** Visits the byte ranges of a key and its value, and returns whether to continue. */
    @FunctionalInterface
    public interface PairVisitor {
        boolean visit(ByteBuffer bytes, int keyPosition, int keyLength, int valuePosition, int valueLength);
    }

    private Optional<String> optionalText(int position, int length) {
        return position == ABSENT ? Optional.empty() : Optional.of(text(position, length));
    }

    private String text(int position, int length) {
        byte[] copy = new byte[length];
        in.get(position, copy);
        return new String(copy, StandardCharsets.UTF_8);
    }
}
