package io.argosy.broker.state.message;

import io.argosy.broker.state.message.ProtoMessageValidator.RangeVisitor;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import java.nio.ByteBuffer;

/**
 * Reads individual system properties from a serialized message that {@link ProtoMessageValidator} has already validated. Reads
 * are cheap because nothing is validated again.
 */
public final class SystemPropertyReader {

    /** The result for a message that lacks the field. */
    public static final int ABSENT = ProtoMessageValidator.ABSENT;

    /** Field numbers in apache.rocketmq.v2.SystemProperties. */
    private static final int KEYS_FIELD = 2;

    public static final int MESSAGE_ID_FIELD = 3;

    private static final int SYSTEM_PROPERTIES_FIELD = 3;
    private static final int DELIVERY_TIMESTAMP_FIELD = 11;
    private static final int MESSAGE_GROUP_FIELD = 17;
    private static final int PRIORITY_FIELD = 22;

    private SystemPropertyReader() {}

    /** Returns a cursor over the message's system properties, which is empty if there are none. */
    private static ProtobufFieldCursor systemPropertyCursor(ByteBuffer message, int position, int length) {
        ProtobufFieldCursor cursor = new ProtobufFieldCursor(message, position, position + length);
        while (cursor.next()) {
            if (cursor.fieldNumber == SYSTEM_PROPERTIES_FIELD) {
                return new ProtobufFieldCursor(message, cursor.valuePosition, cursor.valueEnd);
            }
        }
        return new ProtobufFieldCursor(message, position, position);
    }

    /** Returns the position and length of message_id, packed as {@code position << 32 | length}, or {@link #ABSENT}. */
    public static long packedMessageIdRangeOf(ByteBuffer message, int position, int length) {
        ProtobufFieldCursor system = systemPropertyCursor(message, position, length);
        long found = ABSENT;
        while (system.next()) {
            if (system.fieldNumber == MESSAGE_ID_FIELD) {
                found = (long) system.valuePosition << 32 | (system.valueEnd - system.valuePosition);
            }
        }
        return found;
    }

    /** Visits each message key in the system properties in order, until the visitor returns false. */
    public static void visitKeys(ByteBuffer message, int position, int length, RangeVisitor visitor) {
        visitKeys(systemPropertyCursor(message, position, length), message, visitor);
    }

    /** Like {@link #visitKeys}, for a range with only the system properties, as compact batches store them. */
    public static void visitKeysInSystemProperties(ByteBuffer system, int position, int length, RangeVisitor visitor) {
        visitKeys(new ProtobufFieldCursor(system, position, position + length), system, visitor);
    }

    private static void visitKeys(ProtobufFieldCursor system, ByteBuffer bytes, RangeVisitor visitor) {
        while (system.next()) {
            if (system.fieldNumber == KEYS_FIELD
                    && !visitor.visit(bytes, system.valuePosition, system.valueEnd - system.valuePosition)) {
                return;
            }
        }
    }

    /** Returns the {@link BytesHash#ofTag} hash of the message group, or 0 if the message has none. */
    public static int messageGroupHashOf(ByteBuffer message, int position, int length) {
        ProtobufFieldCursor system = systemPropertyCursor(message, position, length);
        int hash = 0;
        while (system.next()) {
            if (system.fieldNumber == MESSAGE_GROUP_FIELD) {
                hash = BytesHash.ofTag(message, system.valuePosition, system.valueEnd - system.valuePosition);
            }
        }
        return hash;
    }

    /** Returns whether the messages of a validated batch have priorities. Either all of them have one, or none. */
    public static boolean hasPriorities(CompactBatch batch) {
        if (!batch.hasAttributes()) {
            return false;
        }
        CompactBatchCursor first = batch.cursor();
        first.moveTo(0);
        int position = first.systemPropertiesPosition();
        var system = new ProtobufFieldCursor(batch.bytes(), position, position + first.systemPropertiesLength());
        while (system.next()) {
            if (system.fieldNumber == PRIORITY_FIELD) {
                return true;
            }
        }
        return false;
    }

    /** Returns the delivery time in epoch milliseconds, or 0 if there is none. An out-of-range time is clamped. */
    public static long deliveryMillisOf(ByteBuffer message, int position, int length) {
        ProtobufFieldCursor system = systemPropertyCursor(message, position, length);
        while (system.next()) {
            if (system.fieldNumber == DELIVERY_TIMESTAMP_FIELD) {
                return millis(new ProtobufFieldCursor(message, system.valuePosition, system.valueEnd));
            }
        }
        return 0;
    }

    private static long millis(ProtobufFieldCursor timestamp) {
        long seconds = 0;
        long nanos = 0;
        while (timestamp.next()) {
            seconds = timestamp.fieldNumber == 1 ? timestamp.varintValue : seconds;
            nanos = timestamp.fieldNumber == 2 ? timestamp.varintValue : nanos;
        }
        // Clamp a delivery time before 1970 to 1 ms, because 0 means "no delivery time". A time in the past causes
        // immediate delivery.
        return Math.max(1, Math.min(seconds, Long.MAX_VALUE / 2000) * 1000 + nanos / 1_000_000);
    }
}
