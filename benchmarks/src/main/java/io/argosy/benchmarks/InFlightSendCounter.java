package io.argosy.benchmarks;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** Counts in-flight sends, so that a driver can flush a client that has no flush method. Thread-safe. */
public final class InFlightSendCounter {

    private final AtomicLong count = new AtomicLong();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition idle = lock.newCondition();

    public void begin() {
        count.incrementAndGet();
    }

    public void end() {
        if (count.decrementAndGet() == 0) {
            lock.lock();
            try {
                idle.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    /** @throws TimeoutException if sends are still in flight after the timeout */
    public void awaitNone(Duration atMost) throws InterruptedException, TimeoutException {
        long leftNanos = atMost.toNanos();
        lock.lock();
        try {
            while (count.get() > 0) {
                if (leftNanos <= 0) {
                    throw new TimeoutException(count.get() + " sends without an outcome after "
                            + TimeUnit.NANOSECONDS.toSeconds(atMost.toNanos()) + " s");
                }
                leftNanos = idle.awaitNanos(leftNanos);
            }
        } finally {
            lock.unlock();
        }
    }
}
