package io.argosy.broker.state.queue;

import java.nio.ByteBuffer;
import java.util.stream.IntStream;

/**
 * Tells which offsets of a sparse range still have a message. It is a view of the bytes that precede the range in its page, whose
 * layout the package {@code state.history} specifies. Immutable.
 */
record Survivors(ByteBuffer encoded) {

    static final byte VERSION = 7;

    private static final int LENGTH_POSITION = 1;
    private static final int PAYLOAD_BYTES_POSITION = 5;
    private static final int OFFSET_COUNT_POSITION = 9;
    private static final int HEADER_BYTES = 11;

    /** A run length of at least this value follows it in two bytes. */
    private static final int LONG_RUN = 0xff;

    /** @param positions the ascending positions of the messages among the offsets */
    static Survivors of(int[] positions, int offsetCount, int payloadBytes) {
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + 1 + offsetCount)
                .put(VERSION)
                .putInt(0)
                .putInt(payloadBytes)
                .putChar((char) offsetCount);
        int next = 0;
        boolean isGap = true;
        for (int start = 0, end = 0; end < offsetCount; start = end, isGap = !isGap) {
            if (isGap) {
                end = next < positions.length ? positions[next] : offsetCount;
            } else {
                for (; next < positions.length && positions[next] == end; next++) {
                    end++;
                }
            }
            out.put((byte) Math.min(end - start, LONG_RUN));
            if (end - start >= LONG_RUN) {
                out.putChar((char) (end - start));
            }
        }
        return new Survivors(out.putInt(LENGTH_POSITION, out.position()).flip());
    }

    /** Returns the number of bytes that precede the range at the position; 0 unless it is sparse. */
    static int encodedBytes(byte[] row, int position) {
        return position < row.length && row[position] == VERSION
                ? ByteBuffer.wrap(row).getInt(position + LENGTH_POSITION)
                : 0;
    }

    int payloadBytes() {
        return encoded.getInt(PAYLOAD_BYTES_POSITION);
    }

    int offsetCount() {
        return encoded.getChar(OFFSET_COUNT_POSITION);
    }

    int[] positions() {
        IntStream.Builder positions = IntStream.builder();
        for (Runs run = new Runs(); run.next(); ) {
            IntStream.range(run.start, run.isGap ? run.start : run.end).forEach(positions);
        }
        return positions.build().toArray();
    }

    Runs runs() {
        return new Runs();
    }

    /** A cursor over the alternating runs of removed and surviving messages. Only the first run can be empty. */
    final class Runs {
        private final ByteBuffer lengths = encoded.duplicate().position(HEADER_BYTES);
        int start;
        int end;
        int survivorsBefore;
        boolean isGap;

        boolean next() {
            if (!lengths.hasRemaining()) {
                return false;
            }
            int length = Byte.toUnsignedInt(lengths.get());
            survivorsBefore += isGap ? 0 : end - start;
            start = end;
            end += length == LONG_RUN ? lengths.getChar() : length;
            isGap = !isGap;
            return true;
        }
    }
}
