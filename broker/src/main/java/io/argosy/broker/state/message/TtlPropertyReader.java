package io.argosy.broker.state.message;

import io.argosy.wire.name.MessageAttributeRules;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Reads the time to live from a message's user properties, without decoding the other properties. It accepts any bytes,
 * because the applier calls it for every message, and an exception would stop all replicas.
 */
public final class TtlPropertyReader {

    private static final int USER_PROPERTIES_FIELD = 2;
    private static final int KEY_FIELD = 1;
    private static final int VALUE_FIELD = 2;
    private static final ByteBuffer KEY = StandardCharsets.UTF_8.encode(MessageAttributeRules.TTL_PROPERTY);

    private TtlPropertyReader() {}

    /**
     * Returns the time to live in milliseconds; 0 if there is none, or an invalid one that an older leader accepted.
     *
     * @param position the start of a serialized message, or of its user properties in a compact batch
     */
    public static long ttlMillisOf(ByteBuffer bytes, int position, int length) {
        if (length < KEY.remaining()) {
            return 0;
        }
        long millis = 0;
        ProtobufFieldCursor message = new ProtobufFieldCursor(bytes, position, position + length);
        while (message.nextIfWellFormed()) {
            if (message.fieldNumber != USER_PROPERTIES_FIELD) {
                continue;
            }
            ProtobufFieldCursor pair = new ProtobufFieldCursor(bytes, message.valuePosition, message.valueEnd);
            boolean isTtl = false;
            int valuePosition = 0;
            int valueLength = 0;
            while (pair.nextIfWellFormed()) {
                int fieldLength = pair.valueEnd - pair.valuePosition;
                if (pair.fieldNumber == KEY_FIELD) {
                    isTtl = fieldLength == KEY.remaining() && KEY.equals(bytes.slice(pair.valuePosition, fieldLength));
                } else if (pair.fieldNumber == VALUE_FIELD) {
                    valuePosition = pair.valuePosition;
                    valueLength = fieldLength;
                }
            }
            if (isTtl) {
                byte[] value = new byte[valueLength];
                bytes.get(valuePosition, value);
                millis = MessageAttributeRules.parseTtlMillis(new String(value, StandardCharsets.UTF_8));
            }
        }
        return millis;
    }
}
