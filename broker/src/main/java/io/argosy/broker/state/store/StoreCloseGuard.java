package io.argosy.broker.state.store;

import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Prevents threads from using RocksDB's native memory while it is being freed. Every use of the database runs between
 * {@link #enter} and {@link #exit}; closing and restoring run between {@link #enterExclusively} and
 * {@link #exitExclusively}.
 *
 * <p>This is a lock and not a task queue, because many readers must proceed concurrently. Uses may nest.
 */
final class StoreCloseGuard {

    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

    /** Whether the store is closed. It is set before the database is freed, and is never reset. */
    private volatile boolean closed;

    /**
     * Acquires shared access to the database, which keeps it from being closed or restored. Waits if a snapshot restore
     * is in progress.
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
     * Returns whether a long scan must briefly release the lock ({@link #exit}, then {@link #enter}), because another
     * thread is waiting to close or restore the store. A waiting restore does not count if the scan runs inside another
     * database call, because the outer call would still hold the lock.
     */
    boolean hasExclusiveWaiter() {
        return closed || (lock.hasQueuedThreads() && lock.getReadHoldCount() == 1);
    }

    /** Marks the store as closed, so that later calls to {@link #enter} fail and running scans end. */
    void markClosed() {
        closed = true;
    }

    boolean isClosed() {
        return closed;
    }

    /**
     * Acquires exclusive access, waiting until no other thread uses the database.
     *
     * @throws IllegalStateException if this thread is using the database, as in a scan's visitor, because that would
     *     deadlock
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
