package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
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
 * Indexes the delivered but unacknowledged messages of a {@link LeaseTable} by lease expiry time, by receive request
 * and by client, and accounts for their memory. Used on the event loop only.
 */
final class LeaseIndex {

    private static final Comparator<UnackedMessage> BY_EXPIRY = Comparator.comparingLong(
                    (UnackedMessage delivery) -> delivery.lease.visibleAtMillis())
            .thenComparingInt(delivery -> delivery.queue.key.queueId())
            .thenComparingLong(delivery -> delivery.offset);

    /** The heap overhead of a string, excluding its characters. */
    private static final int STRING_OVERHEAD_BYTES = 48;

    private final MemoryCharge memory;
    private final MemoryCharge failureTextMemory;
    /** The messages whose lease has not expired, ordered by expiry time. */
    private final NavigableSet<UnackedMessage> activeLeases = new TreeSet<>(BY_EXPIRY);

    private final Map<Long, Set<UnackedMessage>> messagesByReceiveAttempt = new HashMap<>();
    private final Map<String, Integer> autoRenewLeaseCountsByClient = new HashMap<>();
    private int count;

    LeaseIndex(LeaderMemoryBudget memory) {
        this.memory = new MemoryCharge(memory.accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES));
        this.failureTextMemory = new MemoryCharge(memory.accountFor(LeaderMemoryBudget.Category.FAILURE_TEXTS));
    }

    void add(UnackedMessage delivery) {
        Lease lease = delivery.lease;
        count++;
        memory.charge(LeaseTable.BYTES_PER_LEASE);
        failureTextMemory.charge(failureTextBytes(lease));
        activeLeases.add(delivery);
        if (lease.receiveAttemptHash() != 0) {
            messagesByReceiveAttempt
                    .computeIfAbsent(lease.receiveAttemptHash(), key -> new TreeSet<>(BY_EXPIRY))
                    .add(delivery);
        }
        if (lease.autoRenew()) {
            autoRenewLeaseCountsByClient.merge(lease.clientId(), 1, Integer::sum);
        }
    }

    /** Must be called before the message's lease is replaced, because the index is keyed by its fields. */
    void remove(UnackedMessage delivery) {
        Lease lease = delivery.lease;
        count--;
        memory.release(LeaseTable.BYTES_PER_LEASE);
        failureTextMemory.release(failureTextBytes(lease));
        activeLeases.remove(delivery);
        if (lease.receiveAttemptHash() != 0) {
            messagesByReceiveAttempt.computeIfPresent(lease.receiveAttemptHash(), (key, known) -> {
                known.remove(delivery);
                return known.isEmpty() ? null : known;
            });
        }
        if (lease.autoRenew()) {
            autoRenewLeaseCountsByClient.computeIfPresent(
                    lease.clientId(), (client, before) -> before == 1 ? null : before - 1);
        }
    }

    /** The text is on the heap twice (lease table and replicated state), usually at one byte per character. */
    private static int failureTextBytes(Lease lease) {
        return lease.failure().isEmpty()
                ? 0
                : 2 * (STRING_OVERHEAD_BYTES + lease.failure().length());
    }

    /** Removes the running lease. The message is still counted, because its delivery attempts must be kept. */
    void onExpired(UnackedMessage delivery) {
        activeLeases.remove(delivery);
    }

    Optional<UnackedMessage> firstExpired(long nowMillis) {
        return activeLeases.isEmpty() || activeLeases.first().lease.visibleAtMillis() > nowMillis
                ? Optional.empty()
                : Optional.of(activeLeases.first());
    }

    OptionalLong nextExpiryMillis() {
        return activeLeases.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(activeLeases.first().lease.visibleAtMillis());
    }

    /** Returns the unacknowledged messages that were delivered for one receive request and its retries. */
    List<UnackedMessage> messagesOfReceiveAttempt(long attemptKey) {
        return List.copyOf(messagesByReceiveAttempt.getOrDefault(attemptKey, Set.of()));
    }

    /** Returns a copy, so the caller may change leases while it iterates. */
    List<UnackedMessage> unexpiredMessages(Predicate<UnackedMessage> chosen) {
        return activeLeases.stream().filter(chosen).toList();
    }

    /** Returns the IDs of the push consumers that have received messages and not acknowledged them yet. */
    Set<String> autoRenewingClients() {
        return new LinkedHashSet<>(autoRenewLeaseCountsByClient.keySet());
    }

    boolean hasAutoRenewingLeases(String clientId) {
        return autoRenewLeaseCountsByClient.containsKey(clientId);
    }

    int count() {
        return count;
    }

    void chargeMemoryToUser(String user) {
        memory.chargeTo(user);
        failureTextMemory.chargeTo(user);
    }

    /** Returns whether the memory for unacknowledged messages is exhausted, in total or for the charged user. */
    boolean isFull() {
        return memory.isFull();
    }

    boolean canStoreFailureTexts() {
        return !failureTextMemory.isFull();
    }

    void close() {
        memory.close();
        failureTextMemory.close();
    }
}
