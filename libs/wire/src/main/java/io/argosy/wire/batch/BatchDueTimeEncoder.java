package io.argosy.wire.batch;

import static io.argosy.wire.batch.CompactBatch.HALF_MESSAGE;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Collects and encodes the delivery times of a batch of delayed messages. For a batch of uncommitted transactional
 * messages, it encodes only a marker. Not thread-safe.
 */
final class BatchDueTimeEncoder {

    private static final long[] NONE = new long[0];

    /** The delivery time of each delayed message. Stays empty for a batch of transactional messages. */
    private long[] millis = NONE;

    private int count;
    private long earliestMillis;
    private long latestMillis;

    boolean accepts(long time) {
        return count == 0
                || ((time == HALF_MESSAGE) == (earliestMillis == HALF_MESSAGE)
                        && Math.max(latestMillis, time) - Math.min(earliestMillis, time)
                                < CompactBatch.DUE_WITHIN_MILLIS);
    }

    void add(long time) {
        if (time < 0 || !accepts(time)) {
            throw new IllegalArgumentException(
                    "the time " + time + " in a batch from " + earliestMillis + " to " + latestMillis);
        }
        earliestMillis = count == 0 ? time : Math.min(earliestMillis, time);
        latestMillis = Math.max(latestMillis, time);
        if (time != HALF_MESSAGE) {
            if (count == millis.length) {
                millis = Arrays.copyOf(millis, Math.max(8, 2 * count));
            }
            millis[count] = time;
        }
        count++;
    }

    long get(int ordinal) {
        return earliestMillis == HALF_MESSAGE ? HALF_MESSAGE : millis[ordinal];
    }

    int count() {
        return count;
    }

    int sizeBytes() {
        return count == 0 ? 0 : Long.BYTES + (earliestMillis == HALF_MESSAGE ? 0 : count * Character.BYTES);
    }

    void writeTo(ByteBuffer target) {
        for (int i = 0; earliestMillis != HALF_MESSAGE && i < count; i++) {
            target.putChar((char) (millis[i] - earliestMillis));
        }
        if (count > 0) {
            target.putLong(earliestMillis);
        }
    }
}
