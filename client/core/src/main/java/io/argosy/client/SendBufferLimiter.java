package io.argosy.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits the size of a producer's send buffer, meaning the bytes accepted from the application and not yet
 * acknowledged. While the buffer has space, acquiring space takes one atomic operation. When it is full, sending
 * threads queue on a lock, and only {@link #tryAcquire} can get ahead of them.
 */
final class SendBufferLimiter {

    private final long bytesMax;
    private final AtomicLong usedBytes = new AtomicLong();
    private final ReentrantLock lock = new ReentrantLock(true);
    private final Condition spaceAvailable = lock.newCondition();
    /**
     * The number of threads waiting for buffer space, changed only under the lock. A waiting thread increments this
     * counter and then checks for space once more. {@code release} frees space and then reads this counter. So either
     * the waiter sees the space or {@code release} sees the waiter, and no wake-up is lost.
     */
    private volatile int waiters;

    private volatile boolean closed;

    private final ArgosyException.BufferFull bufferFullException;

    SendBufferLimiter(long bytesMax) {
        this.bytesMax = bytesMax;
        this.bufferFullException = new ArgosyException.BufferFull(bufferFullMessage("is full"), false);
    }

    /**
     * Returns the "buffer full" exception for sends that do not wait for space. One instance is reused, because very
     * many sends can fail under overload.
     */
    ArgosyException.BufferFull bufferFullException() {
        return bufferFullException;
    }

    /**
     * Reserves send buffer space without blocking, and returns whether that succeeded. It can take space ahead of
     * threads that are already waiting.
     */
    boolean tryAcquire(int sizeBytes) {
        requireOpen();
        return tryReserve(sizeBytes);
    }

    /**
     * Acquires space, waiting if necessary. A message larger than the whole buffer is admitted when the buffer is
     * empty.
     *
     * @throws ArgosyException.BufferFull if no space became available in time
     */
    void acquire(int sizeBytes, Duration maxBlock) {
        if (waiters == 0 && !closed && tryReserve(sizeBytes)) {
            return;
        }
        try {
            awaitSpace(sizeBytes, maxBlock);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ArgosyException("interrupted while waiting for space in the send buffer", 0, true);
        }
    }

    private boolean tryReserve(int sizeBytes) {
        long used = usedBytes.get();
        while (used == 0 || used + sizeBytes <= bytesMax) {
            long seen = usedBytes.compareAndExchange(used, used + sizeBytes);
            if (seen == used) {
                return true;
            }
            used = seen;
        }
        return false;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // The volatile counter of waiters is updated only under the lock.
    private void awaitSpace(int sizeBytes, Duration maxBlock) throws InterruptedException {
        long leftNanos = maxBlock.toNanos();
        lock.lockInterruptibly();
        try {
            waiters++;
            while (!closed && !tryReserve(sizeBytes)) {
                if (leftNanos <= 0) {
                    throw new ArgosyException.BufferFull(
                            bufferFullMessage(
                                    "was full for " + TimeUnit.NANOSECONDS.toMillis(maxBlock.toNanos()) + " ms"),
                            true);
                }
                leftNanos = spaceAvailable.awaitNanos(leftNanos);
            }
            requireOpen();
        } finally {
            waiters--;
            // Wake the next waiting thread. Freeing space wakes only one thread, and each thread wakes the next, so
            // that they do not all wake at once.
            spaceAvailable.signal();
            lock.unlock();
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new ArgosyException.Closed("the producer is closed");
        }
    }

    void release(long sizeBytes) {
        usedBytes.addAndGet(-sizeBytes);
        if (waiters > 0) {
            lock.lock();
            try {
                spaceAvailable.signal();
            } finally {
                lock.unlock();
            }
        }
    }

    void close() {
        closed = true;
        lock.lock();
        try {
            spaceAvailable.signalAll();
        } finally {
            lock.unlock();
        }
    }

    long usedBytes() {
        return usedBytes.get();
    }

    private String bufferFullMessage(String since) {
        return "the send buffer of " + bytesMax + " bytes " + since
                + ": the cluster accepts messages more slowly than they are sent, or cannot be reached; slow"
                + " down, or raise bufferBytes or maxBlock";
    }
}
