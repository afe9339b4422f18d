package io.argosy.broker.state.message;

import io.argosy.broker.state.message.MessageScan.RangeVisitor;
import io.argosy.wire.batch.BytesHash;
import java.nio.ByteBuffer;

/**
 * Reads single system properties of messages that passed a {@link MessageScan} once: nothing is checked again, so it is
 * cheap.
 */
public final class SystemFields {

    /** Of a message without the field. */
    public static final int ABSENT = MessageScan.ABSENT;

    /** Numbers of fields in apache.rocketmq.v2.SystemProperties. */
    public static final int KEYS = 2;

    public static final int MESSAGE_ID = 3;

    private static final int SYSTEM_PROPERTIES = 3;
    private static final int DELIVERY_TIMESTAMP = 11;
    private static final int MESSAGE_GROUP = 17;

    private SystemFields() {}

    /** Stands before the system properties; ends at once if there are none. */
    private static Walk system(ByteBuffer message, int position, int length) {
        Walk walk = new Walk(message, position, position + length);
        while (walk.next()) {
            if (walk.field == SYSTEM_PROPERTIES) {
                return new Walk(message, walk.valuePosition, walk.valueEnd);
            }
        }
        return new Walk(message, position, position);
    }

    /**
     * The position and length of message_id, packed as {@code position << 32 | length}; {@link #ABSENT} if it has none.
     */
    public static long messageIdOf(ByteBuffer message, int position, int length) {
        Walk system = system(message, position, length);
        long found = ABSENT;
        while (system.next()) {
            if (system.field == MESSAGE_ID) {
                found = (long) system.valuePosition << 32 | (system.valueEnd - system.valuePosition);
            }
        }
        return found;
    }

    /** Shows the visitor all texts of the field, in order, until it has seen enough. */
    public static void texts(ByteBuffer message, int position, int length, int field, RangeVisitor visitor) {
        texts(system(message, position, length), message, field, visitor);
    }

    /** The same of system properties that stand alone, as a compact batch has them. */
    public static void textsOf(ByteBuffer system, int position, int length, int field, RangeVisitor visitor) {
        texts(new Walk(system, position, position + length), system, field, visitor);
    }

    private static void texts(Walk system, ByteBuffer bytes, int field, RangeVisitor visitor) {
        while (system.next()) {
            if (system.field == field
                    && !visitor.visit(bytes, system.valuePosition, system.valueEnd - system.valuePosition)) {
                return;
            }
        }
    }

    /** The message group, as {@link BytesHash#ofTag} of its text; 0 if it has none. */
    public static int groupHashOf(ByteBuffer message, int position, int length) {
        Walk system = system(message, position, length);
        int hash = 0;
        while (system.next()) {
            if (system.field == MESSAGE_GROUP) {
                hash = BytesHash.ofTag(message, system.valuePosition, system.valueEnd - system.valuePosition);
            }
        }
        return hash;
    }

    /** The delivery time in milliseconds since 1970, 0 if it has none; a broken one saturates. */
    public static long deliveryMillisOf(ByteBuffer message, int position, int length) {
        Walk system = system(message, position, length);
        while (system.next()) {
            if (system.field == DELIVERY_TIMESTAMP) {
                return millis(new Walk(message, system.valuePosition, system.valueEnd));
            }
        }
        return 0;
    }

    private static long millis(Walk timestamp) {
        long seconds = 0;
        long nanos = 0;
        while (timestamp.next()) {
            seconds = timestamp.field == 1 ? timestamp.number : seconds;
            nanos = timestamp.field == 2 ? timestamp.number : nanos;
        }
        // A time before 1970 is as good as now.
        return Math.max(1, Math.min(seconds, Long.MAX_VALUE / 2000) * 1000 + nanos / 1_000_000);
    }
}
