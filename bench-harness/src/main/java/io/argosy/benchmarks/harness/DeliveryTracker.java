package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.LoadGenerator;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;

/**
 * Numbers messages, and tracks which of them have reached the consumer. A message is pending until its first delivery,
 * or until its send fails. Thread-safe; a first delivery takes no lock.
 */
final class DeliveryTracker {

    /** The sequence number follows the send time that {@link LoadGenerator} writes. */
    private static final int SEQUENCE_OFFSET = Long.BYTES;

    private static final int PAGE_BITS = 1 << 22;

    private final AtomicLong lastSequence = new AtomicLong();
    private final Map<Long, AtomicLongArray> completedPages = new ConcurrentHashMap<>();
    private final Set<Long> failed = ConcurrentHashMap.newKeySet();
    private final LongAdder completed = new LongAdder();
    private final LongAdder duplicates = new LongAdder();

    /** Writes the next sequence number into the body, and returns it. The first is 1. */
    long assignSequence(byte[] body) {
        long sequence = lastSequence.incrementAndGet();
        ByteBuffer.wrap(body).putLong(SEQUENCE_OFFSET, sequence);
        return sequence;
    }

    synchronized void onSendFailure(long sequence) {
        if (complete(sequence)) {
            failed.add(sequence);
        }
    }

    /** Returns whether this is the first delivery of a numbered message. */
    boolean onDelivery(ByteBuffer body) {
        long sequence = body.getLong(body.position() + SEQUENCE_OFFSET);
        if (sequence == 0) {
            return false;
        }
        if (complete(sequence) || removeFailed(sequence)) {
            return true;
        }
        duplicates.increment();
        return false;
    }

    /** A send that failed may still have stored its message. */
    private synchronized boolean removeFailed(long sequence) {
        return failed.remove(sequence);
    }

    private boolean complete(long sequence) {
        AtomicLongArray page =
                completedPages.computeIfAbsent(sequence / PAGE_BITS, _ -> new AtomicLongArray(PAGE_BITS / Long.SIZE));
        long bit = 1L << (sequence % Long.SIZE);
        long before = page.getAndAccumulate((int) (sequence % PAGE_BITS / Long.SIZE), bit, (a, b) -> a | b);
        if ((before & bit) != 0) {
            return false;
        }
        completed.increment();
        return true;
    }

    long pendingCount() {
        return lastSequence.get() - completed.sum();
    }

    /** Returns the number of duplicate deliveries since the last call. */
    long takeDuplicateCount() {
        return duplicates.sumThenReset();
    }
}
