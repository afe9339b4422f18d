package io.argosy.server.forwarding;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;

/**
 * Which broker group made a handle. Clients bring them to any address; what else they say only their maker judges, and
 * whether they are whole.
 */
public final class HandleOrigin {

    /** One bit less than there is room for: what older brokers take for a time must not be negative. */
    private static final int MARKS = (1 << 19) - 1;

    private static final int RECEIPT_BYTES = 50;
    private static final int RECEIPT_MARK_AT = 38;
    /** Of the eight bytes there; the others are a time. */
    private static final int RECEIPT_MARK_SHIFT = 44;

    private static final int WAITING_NAME_AT = 21;

    private HandleOrigin() {}

    /** FNV-1a, 64 bits: stable across versions and machines. */
    public static long hashOf(String name) {
        long hash = 0xcbf29ce484222325L;
        for (byte b : name.getBytes(UTF_8)) {
            hash = (hash ^ (b & 0xff)) * 0x100000001b3L;
        }
        return hash;
    }

    /** What stands for the name of a broker group in a receipt handle: never 0. */
    public static int mark(String brokerGroup) {
        return 1 + (int) Long.remainderUnsigned(hashOf(brokerGroup), MARKS);
    }

    /** The mark in a receipt handle; 0 if it is none, or from an older broker. */
    static int ofReceipt(String handle) {
        return decoded(handle)
                .filter(bytes -> bytes.length == RECEIPT_BYTES)
                .map(bytes -> (int) (ByteBuffer.wrap(bytes).getLong(RECEIPT_MARK_AT) >>> RECEIPT_MARK_SHIFT))
                .orElse(0);
    }

    /** The group's name in the handle of a message that waits: a recall handle, or the id of a transaction. */
    public static Optional<String> ofWaiting(String handle) {
        return decoded(handle)
                .filter(bytes -> bytes.length > WAITING_NAME_AT
                        && bytes.length > WAITING_NAME_AT + (bytes[WAITING_NAME_AT] & 0xff))
                .map(bytes -> new String(bytes, WAITING_NAME_AT + 1, bytes[WAITING_NAME_AT] & 0xff, UTF_8));
    }

    private static Optional<byte[]> decoded(String handle) {
        try {
            return Optional.of(Base64.getUrlDecoder().decode(handle));
        } catch (IllegalArgumentException notBase64) {
            return Optional.empty();
        }
    }
}
