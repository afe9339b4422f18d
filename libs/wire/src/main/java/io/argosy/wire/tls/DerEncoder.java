package io.argosy.wire.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Encodes the subset of DER (X.690) that certificates need. The JDK has no public API for creating certificates. */
final class DerEncoder {

    private static final int BOOLEAN = 0x01;
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int OCTET_STRING = 0x04;
    private static final int OBJECT_IDENTIFIER = 0x06;
    private static final int UTF8_STRING = 0x0c;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** Certificates encode times before this instant with a two-digit year (RFC 5280, section 4.1.2.5). */
    private static final Instant UTC_TIME_LIMIT = Instant.parse("2050-01-01T00:00:00Z");

    private DerEncoder() {}

    static byte[] sequence(byte[]... parts) {
        return tagged(SEQUENCE, parts);
    }

    static byte[] set(byte[]... parts) {
        return tagged(SET, parts);
    }

    static byte[] integer(BigInteger value) {
        return tagged(INTEGER, value.toByteArray());
    }

    static byte[] booleanTrue() {
        return tagged(BOOLEAN, new byte[] {(byte) 0xff});
    }

    static byte[] octetString(byte[] content) {
        return tagged(OCTET_STRING, content);
    }

    static byte[] utf8String(String text) {
        return tagged(UTF8_STRING, text.getBytes(StandardCharsets.UTF_8));
    }

    static byte[] time(Instant instant) {
        String text = TIME.format(instant);
        boolean shortYear = instant.isBefore(UTC_TIME_LIMIT);
        return tagged(
                shortYear ? UTC_TIME : GENERALIZED_TIME,
                (shortYear ? text.substring(2) : text).getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Encodes a DER bit string.
     *
     * @param unusedBits the number of unused bits in the last byte
     */
    static byte[] bitString(int unusedBits, byte[] content) {
        return tagged(BIT_STRING, new byte[] {(byte) unusedBits}, content);
    }

    /**
     * Encodes an ASN.1 object identifier (OID).
     *
     * @param dotted the identifier in dotted form, such as {@code 2.5.4.3}
     */
    static byte[] objectIdentifier(String dotted) {
        String[] arcs = dotted.split("\\.", -1);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        // DER encodes the first two components of an object identifier as one number.
        writeBase128(
                out, new BigInteger(arcs[0]).multiply(BigInteger.valueOf(40)).add(new BigInteger(arcs[1])));
        for (int i = 2; i < arcs.length; i++) {
            writeBase128(out, new BigInteger(arcs[i]));
        }
        return tagged(OBJECT_IDENTIFIER, out.toByteArray());
    }

    /**
     * Writes a number in base 128: seven bits per byte, most significant first, with the high bit set in every byte
     * except the last.
     */
    private static void writeBase128(ByteArrayOutputStream out, BigInteger value) {
        for (int group = Math.max(0, value.bitLength() - 1) / 7; group >= 0; group--) {
            int bits = value.shiftRight(7 * group).intValue() & 0x7f;
            out.write(group == 0 ? bits : bits | 0x80);
        }
    }

    static byte[] tagged(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.writeBytes(part);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        int length = content.size();
        if (length < 0x80) {
            out.write(length);
        } else if (length < 0x100) {
            out.write(0x81);
            out.write(length);
        } else {
            out.write(0x82);
            out.write(length >> 8);
            out.write(length);
        }
        out.writeBytes(content.toByteArray());
        return out.toByteArray();
    }
}
