package io.argosy.wire.batch;

import java.nio.charset.StandardCharsets;
import java.time.Instant;

/**
 * Encodes message IDs in RocketMQ's format. An ID is 17 bytes, written as 34 uppercase hex digits: the format version
 * (1 byte), the origin (8), the seconds since 2021 (4) and a counter (4).
 *
 * <p>Argosy uses the random producer ID as the origin. RocketMQ's clients use their MAC address (6) and process ID (2),
 * but many containers have the same values for those.
 */
public final class MessageIdFormatter {

    public static final int LENGTH = 34;

    private static final long EPOCH_SECONDS =
            Instant.parse("2021-01-01T00:00:00Z").getEpochSecond();
    private static final byte[] HEX = "0123456789ABCDEF".getBytes(StandardCharsets.US_ASCII);

    private MessageIdFormatter() {}

    /** Converts epoch milliseconds to the seconds field of a message ID. */
    public static int toMessageIdSeconds(long epochMillis) {
        return (int) (Math.floorDiv(epochMillis, 1000L) - EPOCH_SECONDS);
    }

    /** Converts the seconds field of a message ID, which comes from the client's clock, to epoch milliseconds. */
    public static long createdAtMillis(int seconds) {
        return (EPOCH_SECONDS + Integer.toUnsignedLong(seconds)) * 1000;
    }

    /** Writes a message ID into the array as 34 ASCII hex digits. */
    public static void write(long producer, int seconds, int counter, byte[] target, int at) {
        target[at] = '0';
        target[at + 1] = '1';
        writeHex((int) (producer >>> 32), target, at + 2);
        writeHex((int) producer, target, at + 10);
        writeHex(seconds, target, at + 18);
        writeHex(counter, target, at + 26);
    }

    public static String format(long producer, int seconds, int counter) {
        byte[] digits = new byte[LENGTH];
        write(producer, seconds, counter, digits, 0);
        return new String(digits, StandardCharsets.ISO_8859_1);
    }

    private static void writeHex(int value, byte[] target, int at) {
        for (int i = 0; i < 8; i++) {
            target[at + i] = HEX[(value >>> (28 - 4 * i)) & 15];
        }
    }
}
