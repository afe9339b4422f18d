package io.argosy.server.listener;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A limit on the bytes that are in memory at one time. An instance is either the whole limit (the pool), which all
 * connections use, or one caller's view of that pool (a share).
 *
 * <p>Two rules keep callers from starving each other. First, large reservations must leave a quarter of the limit free
 * for small ones. Second, a caller may hold no more than remains free. So one caller gets at most half of the limit,
 * two callers get a third each, and something is always left for the next caller. Small reservations may exceed a
 * caller's limit by a little, so that its large sends do not block its own acknowledgements.
 *
 * <p>Thread-safe. A lock is taken only while reservations are waiting.
 */
public final class ByteBudget {

    /** The largest reservation that counts as small. */
    public static final int SMALL_BYTES_MAX = 64 << 10;

    private final Pool pool;
    private final boolean isShare;
    /** The bytes currently reserved through this instance, which normally represents one caller. */
    private final AtomicLong held = new AtomicLong();
    /** The number of this caller's reservations that wait for free space; guarded by {@code pool.waiting}. */
    private int waitingHere;

    /** The limit and the total usage, which the budgets of all callers have in common. */
    private static final class Pool {
        final long max;
        final int waitingMax;
        final AtomicLong taken = new AtomicLong();
        final Map<String, ByteBudget> ofUsers = new ConcurrentHashMap<>();
        /** The waiting reservations in arrival order. Guarded by the set itself. */
        final Set<PendingReservation> waiting = new LinkedHashSet<>();

        volatile boolean anythingWaits;

        Pool(long max, int waitingMax) {
            this.max = max;
            this.waitingMax = waitingMax;
        }
    }

    /** @param waitingMax how many reservations can wait for free space */
    public ByteBudget(long max, int waitingMax) {
        this(new Pool(max, waitingMax), false);
    }

    private ByteBudget(Pool pool, boolean isShare) {
        this.pool = pool;
        this.isShare = isShare;
    }

    /**
     * Creates a budget for one caller, such as a connection, that draws on the same overall limit. Bytes must be
     * released to the budget that reserved them.
     */
    public ByteBudget newShare() {
        return new ByteBudget(pool, true);
    }

    /**
     * Returns a user's own budget, which draws on the same overall limit. The user must be authenticated, because these
     * budgets are never removed.
     *
     * @param user the user name, or empty to get this object itself
     */
    public ByteBudget of(String user) {
        if (user.isEmpty()) {
            return this;
        }
        ByteBudget known = pool.ofUsers.get(user);
        return known != null ? known : pool.ofUsers.computeIfAbsent(user, first -> newShare());
    }

    /**
     * Reserves all of the bytes or none. So that a very large request can still proceed, it may exceed the overall
     * limit if nothing is reserved at all, and the caller's limit if the caller has nothing reserved.
     *
     * @return whether the bytes were reserved; if so, the caller must release them once with {@link #release}
     */
    public boolean take(long bytes) {
        long now;
        do {
            now = pool.taken.get();
            long limit = bytes <= SMALL_BYTES_MAX ? pool.max : pool.max - pool.max / 4;
            if ((now > 0 && now + bytes > limit) || exceedsShare(bytes, now)) {
                return false;
            }
        } while (!pool.taken.compareAndSet(now, now + bytes));
        addHeld(bytes);
        return true;
    }

    private boolean exceedsShare(long bytes, long taken) {
        long own = held.get();
        long free = pool.max - taken - bytes;
        long allowed = bytes > SMALL_BYTES_MAX ? free : Math.min(free + pool.max / 4, pool.max / 2 + pool.max / 16);
        return isShare && own > 0 && own + bytes > allowed;
    }

    /**
     * Reserves memory for data that a client can send without waiting for flow control. Such data may exceed the normal
     * limits by a quarter. A well-behaved client never needs that margin.
     *
     * @return false if even that limit is exceeded and the call must be aborted
     */
    boolean takeUnsolicited(long bytes) {
        long tolerated = pool.max + pool.max / 4;
        if (pool.taken.get() + bytes > tolerated || held.get() + bytes > tolerated / 2) {
            return false;
        }
        forceTake(bytes);
        return true;
    }

    /** Reserves bytes regardless of the limit, because they are already in memory. */
    public void forceTake(long bytes) {
        pool.taken.addAndGet(bytes);
        addHeld(bytes);
    }

    public void release(long bytes) {
        forceTake(-bytes);
        if (pool.anythingWaits) {
            admit();
        }
    }

    private void addHeld(long bytes) {
        if (isShare) {
            held.addAndGet(bytes);
        }
    }

    /** Returns whether not even one more byte fits. */
    public boolean isFull() {
        long taken = pool.taken.get();
        return taken >= pool.max || exceedsShare(1, taken);
    }

    /**
     * Returns whether this caller has reached its own limit. Always false for a caller that has reserved nothing, even
     * if the overall limit is reached.
     */
    public boolean isShareUsedUp() {
        return exceedsShare(1, pool.taken.get());
    }

    /**
     * Returns the free space divided by {@code parts}, but at least {@link #SMALL_BYTES_MAX}. The result never exceeds
     * {@code wanted}.
     */
    public long share(long wanted, int parts) {
        return Math.max(Math.min(wanted, SMALL_BYTES_MAX), Math.min(wanted, (pool.max - pool.taken.get()) / parts));
    }

    /** Returns the bytes that all callers have taken. */
    public long taken() {
        return pool.taken.get();
    }

    /** Returns the limit for all callers together. */
    public long max() {
        return pool.max;
    }

    /**
     * Reserves the bytes as soon as they fit. Waiting reservations are granted in arrival order, skipping those that do
     * not fit yet. Places in the wait queue are limited per caller by the same rule as bytes.
     *
     * @param admitted runs once the bytes are reserved, possibly before this method returns, on the thread that freed
     *     the space; must not block
     * @return the pending reservation, or empty if the wait queue is full
     */
    public Optional<PendingReservation> await(long bytes, Runnable admitted) {
        PendingReservation last = new PendingReservation(bytes, admitted);
        synchronized (pool.waiting) {
            int free = pool.waitingMax - pool.waiting.size();
            if (free <= 0 || (isShare && waitingHere >= free)) {
                return Optional.empty();
            }
            pool.waiting.add(last);
            waitingHere++;
            pool.anythingWaits = true;
        }
        admit(); // Space may have been freed since the caller last checked.
        return Optional.of(last);
    }

    private void admit() {
        List<PendingReservation> fitting = new ArrayList<>();
        synchronized (pool.waiting) {
            for (Iterator<PendingReservation> all = pool.waiting.iterator(); all.hasNext(); ) {
                PendingReservation next = all.next();
                if (next.tryTake()) {
                    all.remove();
                    fitting.add(next);
                }
            }
            pool.anythingWaits = !pool.waiting.isEmpty();
        }
        fitting.forEach(next -> next.admitted.run());
    }

    /** A reservation that waits for free space. */
    public final class PendingReservation {

        private final long bytes;
        private final Runnable admitted;

        private PendingReservation(long bytes, Runnable admitted) {
            this.bytes = bytes;
            this.admitted = admitted;
        }

        private boolean tryTake() {
            boolean fits = take(bytes);
            waitingHere -= fits ? 1 : 0;
            return fits;
        }

        /**
         * Cancels this reservation. Returns false if it was already admitted, in which case its action runs or has run.
         */
        public boolean cancel() {
            synchronized (pool.waiting) {
                boolean waited = pool.waiting.remove(this);
                waitingHere -= waited ? 1 : 0;
                pool.anythingWaits = !pool.waiting.isEmpty();
                return waited;
            }
        }
    }
}
