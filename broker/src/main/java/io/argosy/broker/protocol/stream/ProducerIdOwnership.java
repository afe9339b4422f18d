package io.argosy.broker.protocol.stream;

import io.argosy.broker.state.queue.CompactBatchApplier;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Remembers which user owns each producer ID, so that other users cannot publish with that ID. It knows only the
 * producers that this replica has seen since startup.
 *
 * <p>Producer IDs are not secret, because every consumer can read them from message IDs. Without this check, another
 * user could publish higher sequence numbers under an ID. The real producer's batches would then be dropped as
 * duplicates. Thread-safe; a stream normally looks up its producer ID only once.
 */
final class ProducerIdOwnership {

    /** Equals the number of producers for which the replicated state keeps deduplication data. */
    private static final int PRODUCERS_MAX = 1_000_000;

    private static final long CLEANUP_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final class Owner {
        final String user;
        int streamCount;
        long releasedNanos;

        Owner(String user) {
            this.user = user;
        }
    }

    private final LongSupplier nanoClock;
    private final Map<Long, Owner> owners = new HashMap<>();
    private long lastSweepNanos;

    ProducerIdOwnership(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.lastSweepNanos = nanoClock.getAsLong();
    }

    /** Returns whether the producer ID belongs to another user. Always false for a caller without a user. */
    synchronized boolean isOwnedByOtherUser(long producer, String user) {
        Owner owner = owners.get(producer);
        return owner != null && !user.isEmpty() && !owner.user.equals(user);
    }

    /**
     * Claims a producer ID for a user who has stored a batch with it.
     *
     * @return whether the claim was recorded; if so, call {@link #release} when the stream ends
     */
    synchronized boolean claim(long producer, String user) {
        long now = nanoClock.getAsLong();
        if (now - lastSweepNanos >= CLEANUP_INTERVAL_NANOS) {
            lastSweepNanos = now;
            owners.values().removeIf(owner -> owner.streamCount == 0 && isExpired(now - owner.releasedNanos));
        }
        if (user.isEmpty() || (owners.size() >= PRODUCERS_MAX && !owners.containsKey(producer))) {
            return false;
        }
        Owner owner = owners.computeIfAbsent(producer, first -> new Owner(user));
        if (!owner.user.equals(user)) {
            return false;
        }
        owner.streamCount++;
        return true;
    }

    /** Returns whether a producer idle for this long has left the deduplication state, and so needs no owner. */
    private static boolean isExpired(long nanos) {
        return nanos >= TimeUnit.MILLISECONDS.toNanos(CompactBatchApplier.DEDUP_WINDOW_MILLIS);
    }

    synchronized void release(long producer) {
        Owner owner = owners.get(producer);
        if (owner != null) {
            owner.streamCount--;
            owner.releasedNanos = nanoClock.getAsLong();
        }
    }
}
