package io.argosy.broker.protocol.stream;

import io.argosy.broker.state.queue.CompactApplier;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Which user each producer belongs to, as this replica has seen since it started. Message ids tell the number of their
 * producer to all who read them, and with that number another one could pass its batches off as newer ones: those of
 * the producer would then count as repetitions. Any thread; asked once by each stream.
 */
final class ProducerOwners {

    /** As many as the state remembers. */
    private static final int MAX = 1_000_000;

    private static final long LOOK_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final class Owner {
        final String user;
        int streams;
        long leftNanos;

        Owner(String user) {
            this.user = user;
        }
    }

    private final LongSupplier nanoClock;
    private final Map<Long, Owner> owners = new HashMap<>();
    private long lookedNanos;

    ProducerOwners(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.lookedNanos = nanoClock.getAsLong();
    }

    /** Whether the producer belongs to another user. Without access keys, nobody can be told from others. */
    synchronized boolean isOfAnother(long producer, String user) {
        Owner owner = owners.get(producer);
        return owner != null && !user.isEmpty() && !owner.user.equals(user);
    }

    /**
     * The user has messages of the producer in the log.
     *
     * @return whether it is noted: then call {@link #release} when the stream ends
     */
    synchronized boolean claim(long producer, String user) {
        long now = nanoClock.getAsLong();
        if (now - lookedNanos >= LOOK_NANOS) {
            lookedNanos = now;
            owners.values().removeIf(owner -> owner.streams == 0 && isForgotten(now - owner.leftNanos));
        }
        if (user.isEmpty() || (owners.size() >= MAX && !owners.containsKey(producer))) {
            return false;
        }
        Owner owner = owners.computeIfAbsent(producer, first -> new Owner(user));
        if (!owner.user.equals(user)) {
            return false;
        }
        owner.streams++;
        return true;
    }

    /** Later the log does not remember its sequence either. */
    private static boolean isForgotten(long nanos) {
        return nanos >= TimeUnit.MILLISECONDS.toNanos(CompactApplier.WINDOW_MILLIS);
    }

    synchronized void release(long producer) {
        Owner owner = owners.get(producer);
        if (owner != null) {
            owner.streams--;
            owner.leftNanos = nanoClock.getAsLong();
        }
    }
}
