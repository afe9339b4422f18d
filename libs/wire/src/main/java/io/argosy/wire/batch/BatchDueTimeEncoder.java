package io.argosy.wire.batch;

import static io.argosy.wire.batch.CompactBatch.HALF_MESSAGE_DUE_TIME;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Collects and encodes the delivery times of a batch of delayed messages. For a batch of uncommitted transactional
 * messages, it encodes only a marker. Not thread-safe.
 */
final class BatchDueTimeEncoder {

    private static final long[] NO_DUE_TIMES = new long[0];

    /** The delivery time of each delayed message. Stays empty for a batch of transactional messages. */
    private long[] dueTimesMillis = NO_DUE_TIMES;

    private int count;
    private long earliestMillis;
    private long latestMillis;

    boolean canAddDueTime(long time) {
        return count == 0
                || ((time == HALF_MESSAGE_DUE_TIME) == (earliestMillis == HALF_MESSAGE_DUE_TIME)
                        && Math.max(latestMillis, time) - Math.min(earliestMillis, time)
                                < CompactBatch.DUE_TIME_SPREAD_LIMIT_MILLIS);
    }

    void add(long time) {
        if (time < 0 || !canAddDueTime(time)) {
            throw new IllegalArgumentException(
                    "the time " + time + " in a batch from " + earliestMillis + " to " + latestMillis);
        }
        earliestMillis = count == 0 ? time : Math.min(earliestMillis, time);
        latestMillis = Math.max(latestMillis, time);
        if (time != HALF_MESSAGE_DUE_TIME) {
            if (count == dueTimesMillis.length) {
                dueTimesMillis = Arrays.copyOf(dueTimesMillis, Math.max(8, 2 * count));
            }
            dueTimesMillis[count] = time;
        }
        count++;
    }

    long get(int ordinal) {
        return earliestMillis == HALF_MESSAGE_DUE_TIME ? HALF_MESSAGE_DUE_TIME : dueTimesMillis[ordinal];
    }

    int count() {
        return count;
    }

    int sizeBytes() {
        return count == 0 ? 0 : Long.BYTES + (earliestMillis == HALF_MESSAGE_DUE_TIME ? 0 : count * Character.BYTES);
    }

    void writeTo(ByteBuffer target) {
        for (int i = 0; earliestMillis != HALF_MESSAGE_DUE_TIME && i < count; i++) {
            target.putChar((char) (dueTimesMillis[i] - earliestMillis));
        }
        if (count > 0) {
            target.putLong(earliestMillis);
        }
    }
}
