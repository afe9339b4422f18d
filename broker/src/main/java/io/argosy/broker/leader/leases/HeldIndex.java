package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.state.group.Lease;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Indexes the {@link HeldMessages} by lease expiry, by receive request and by client, and accounts for their memory.
 * Used on the event loop only.
 */
final class HeldIndex {

    private static final Comparator<Delivery> BY_TIME = Comparator.comparingLong(
                    (Delivery delivery) -> delivery.lease.visibleAtMillis())
            .thenComparingInt(delivery -> delivery.queue.ref.queueId())
            .thenComparingLong(delivery -> delivery.offset);

    /** The heap overhead of a string, excluding its characters. */
    private static final int TEXT_BYTES = 48;

    private final Share memory;
    private final Share failures;
    /** The messages whose lease has not expired, ordered by expiry time. */
    private final NavigableSet<Delivery> inTheirTime = new TreeSet<>(BY_TIME);

    private final Map<Long, Set<Delivery>> byAttempt = new HashMap<>();
    private final Map<String, Integer> autoRenewing = new HashMap<>();
    private int count;

    HeldIndex(WorkingMemory memory) {
        this.memory = new Share(memory.of(WorkingMemory.Use.HELD_MESSAGES));
        this.failures = new Share(memory.of(WorkingMemory.Use.FAILURE_TEXTS));
    }

    void add(Delivery delivery) {
        Lease lease = delivery.lease;
        count++;
        memory.take(HeldMessages.BYTES);
        failures.take(failureBytes(lease));
        inTheirTime.add(delivery);
        if (lease.attemptKey() != 0) {
            byAttempt
                    .computeIfAbsent(lease.attemptKey(), key -> new TreeSet<>(BY_TIME))
                    .add(delivery);
        }
        if (lease.autoRenew()) {
            autoRenewing.merge(lease.clientId(), 1, Integer::sum);
        }
    }

    /** Removes a message. Must be called before its lease changes. */
    void remove(Delivery delivery) {
        Lease lease = delivery.lease;
        count--;
        memory.giveBack(HeldMessages.BYTES);
        failures.giveBack(failureBytes(lease));
        inTheirTime.remove(delivery);
        if (lease.attemptKey() != 0) {
            byAttempt.computeIfPresent(lease.attemptKey(), (key, known) -> {
                known.remove(delivery);
                return known.isEmpty() ? null : known;
            });
        }
        if (lease.autoRenew()) {
            autoRenewing.computeIfPresent(lease.clientId(), (client, before) -> before == 1 ? null : before - 1);
        }
    }

    /**
     * Estimates the heap for a failure text, which is stored here and in the applied state, usually at one byte per
     * character.
     */
    private static int failureBytes(Lease lease) {
        return lease.failure().isEmpty() ? 0 : 2 * (TEXT_BYTES + lease.failure().length());
    }

    /** Marks the lease as expired. The message stays tracked, because its attempt count is still needed. */
    void over(Delivery delivery) {
        inTheirTime.remove(delivery);
    }

    /** Returns the message with the earliest lease that has expired by now. */
    Optional<Delivery> firstOver(long nowMillis) {
        return inTheirTime.isEmpty() || inTheirTime.first().lease.visibleAtMillis() > nowMillis
                ? Optional.empty()
                : Optional.of(inTheirTime.first());
    }

    OptionalLong nextExpiryMillis() {
        return inTheirTime.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(inTheirTime.first().lease.visibleAtMillis());
    }

    /** Returns the messages that were delivered to the receive request with this key. */
    List<Delivery> ofAttempt(long attemptKey) {
        return List.copyOf(byAttempt.getOrDefault(attemptKey, Set.of()));
    }

    /**
     * Returns a copy of the matching messages with unexpired leases, so the caller may change them while it iterates.
     */
    List<Delivery> inTheirTime(Predicate<Delivery> chosen) {
        return inTheirTime.stream().filter(chosen).toList();
    }

    /** Returns the push consumers that hold leases. */
    Set<String> autoRenewingClients() {
        return new LinkedHashSet<>(autoRenewing.keySet());
    }

    boolean hasAutoRenewing(String clientId) {
        return autoRenewing.containsKey(clientId);
    }

    int count() {
        return count;
    }

    void chargeTo(String user) {
        memory.chargeTo(user);
        failures.chargeTo(user);
    }

    /** Returns whether the memory for in-flight messages, or the user's share of it, is exhausted. */
    boolean isFull() {
        return memory.isFull();
    }

    boolean hasRoomForFailures() {
        return !failures.isFull();
    }

    void close() {
        memory.close();
        failures.close();
    }
}
