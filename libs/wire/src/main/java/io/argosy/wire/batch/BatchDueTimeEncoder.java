package io.argosy.wire.batch;

import static io.argosy.wire.batch.CompactBatch.HALF;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Collects and encodes the delivery times of a batch of delayed messages. For a batch of uncommitted transactional
 * messages, it encodes only a marker. Not thread-safe.
 */
final class BatchDueTimeEncoder {

    private static final long[] NONE = new long[0];

    /**
     * The delivery time of each delayed message in the batch. Stays empty for a batch of transactional messages, which
     * have no delivery time.
     */
    private long[] millis = NONE;

    private int count;
    private long first;
    private long last;

    boolean accepts(long time) {
        return count == 0
                || ((time == HALF) == (first == HALF)
                        && Math.max(last, time) - Math.min(first, time) < CompactBatch.DUE_WITHIN_MILLIS);
    }

    void add(long time) {
        if (time < 0 || !accepts(time)) {
            throw new IllegalArgumentException("the time " + time + " in a batch from " + first + " to " + last);
        }
        first = count == 0 ? time : Math.min(first, time);
        last = Math.max(last, time);
        if (time != HALF) {
            if (count == millis.length) {
                millis = Arrays.copyOf(millis, Math.max(8, 2 * count));
            }
            millis[count] = time;
        }
        count++;
    }

    long get(int ordinal) {
        return first == HALF ? HALF : millis[ordinal];
    }

    int count() {
        return count;
    }

    int sizeBytes() {
        return count == 0 ? 0 : Long.BYTES + (first == HALF ? 0 : count * Character.BYTES);
    }

    void writeTo(ByteBuffer target) {
        for (int i = 0; first != HALF && i < count; i++) {
            target.putChar((char) (millis[i] - first));
        }
        if (count > 0) {
            target.putLong(first);
        }
    }
}
