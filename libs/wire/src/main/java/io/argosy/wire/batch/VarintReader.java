package io.argosy.wire.batch;

import java.nio.ByteBuffer;

/**
 * Reads varint lengths from a byte range. After the first error, {@link #malformed} stays true, and the values read are
 * meaningless.
 */
final class VarintReader {

    private static final int BITS_MAX = 31;

    private final ByteBuffer in;
    private final int endPosition;
    private int position;
    private boolean malformed;

    VarintReader(ByteBuffer in, int position, int endPosition) {
        this.in = in;
        this.position = position;
        this.endPosition = endPosition;
    }

    VarintReader copy() {
        VarintReader copy = new VarintReader(in, position, endPosition);
        copy.malformed = malformed;
        return copy;
    }

    /** Reads a number from 0 to 2^31 - 1, or returns 0 after marking the input as malformed. */
    int next() {
        int value = 0;
        for (int shift = 0; shift < BITS_MAX && position < endPosition; shift += 7) {
            byte b = in.get(position++);
            value |= (b & 0x7f) << shift;
            if (b >= 0) {
                if (value < 0 || (shift == 28 && b > 7)) {
                    break;
                }
                return value;
            }
        }
        malformed = true;
        return 0;
    }

    void skip(int lengthBytes) {
        checkedPositionAfter(lengthBytes);
        if (!malformed) {
            position += lengthBytes;
        }
    }

    /**
     * Returns the position that lies {@code lengthBytes} after the current one, without advancing. Marks the input as
     * malformed if that position is beyond the end of the range.
     */
    int checkedPositionAfter(int lengthBytes) {
        if (malformed || lengthBytes > endPosition - position) {
            malformed = true;
            return position;
        }
        return position + lengthBytes;
    }

    int position() {
        return position;
    }

    boolean malformed() {
        return malformed;
    }
}
