package io.argosy.broker.state.store;

import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Keeps threads away from native memory that is being freed. Every use of the database runs between {@link #enter}
 * and {@link #exit}; closing and restoring run between {@link #enterExclusively} and {@link #exitExclusively}.
 *
 * <p>This is a lock and not a queue because readers are many and must not wait for each other. Uses may nest.
 */
final class LifetimeGuard {

    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

    /** Never goes back to false. Set before the database is freed. */
    private volatile boolean closed;

    /**
     * Begins a use of the database; waits for a restore in progress.
     *
     * @throws StoreClosedException if the store is closed or closing; {@link #exit} must not be called then
     */
    void enter() {
        lock.readLock().lock();
        if (closed) {
            lock.readLock().unlock();
            throw new StoreClosedException();
        }
    }

    void exit() {
        lock.readLock().unlock();
    }

    /**
     * Whether a long use must {@link #exit} and {@link #enter} again, because a close or a restore is waiting. A nested
     * use cannot release the lock, so it leaves a restore to the outermost one.
     */
    boolean mustYield() {
        return closed || (lock.hasQueuedThreads() && lock.getReadHoldCount() == 1);
    }

    /** Rejects every later use, and tells running scans to end. */
    void markClosed() {
        closed = true;
    }

    boolean isClosed() {
        return closed;
    }

    /**
     * Waits until no other thread uses the database.
     *
     * @throws IllegalStateException if this thread uses it, as a scan's visitor does: it would wait for itself
     */
    void enterExclusively() {
        if (lock.getReadHoldCount() > 0) {
            throw new IllegalStateException(
                    "the state store cannot be closed or restored from within one of its calls");
        }
        lock.writeLock().lock();
    }

    void exitExclusively() {
        lock.writeLock().unlock();
    }
}
