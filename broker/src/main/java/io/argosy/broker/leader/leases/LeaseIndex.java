package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.state.group.Lease;
import java.util.ArrayList;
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
 * Indexes the delivered but unacknowledged messages of a {@link LeaseTable} by offset, lease expiry time, receive
 * request and client, splits their ranges, and accounts for their memory. Used on the event loop only.
 */
final class LeaseIndex {

    private static final Comparator<UnackedRange> BY_EXPIRY = Comparator.comparingLong(
                    (UnackedRange delivery) -> delivery.lease.visibleAtMillis())
            .thenComparingInt(delivery -> delivery.queue.key.queueId())
            .thenComparingLong(delivery -> delivery.lastOffset);

    /** The heap overhead of a string, excluding its characters. */
    private static final int STRING_OVERHEAD_BYTES = 48;

    private record Assignment(String clientId, int number) {
        static Assignment of(Lease lease) {
            return new Assignment(lease.clientId(), AssignmentKeys.assignmentOf(lease.receiveAttemptHash()));
        }
    }

    private final MemoryCharge memory;
    private final MemoryCharge failureTextMemory;
    /** The messages whose lease has not expired, ordered by expiry time. */
    private final NavigableSet<UnackedRange> activeLeases = new TreeSet<>(BY_EXPIRY);

    private final Map<Long, Set<UnackedRange>> rangesByReceiveAttempt = new HashMap<>();
    private final Map<Assignment, Set<UnackedRange>> rangesByAssignment = new HashMap<>();
    private final Map<String, Integer> autoRenewLeaseCountsByClient = new HashMap<>();
    private int count;
    private int reservedExpiredCount;

    LeaseIndex(LeaderMemoryBudget memory) {
        this.memory = new MemoryCharge(memory.accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES));
        this.failureTextMemory = new MemoryCharge(memory.accountFor(LeaderMemoryBudget.Category.FAILURE_TEXTS));
    }

    void add(UnackedRange delivery) {
        addToCounts(delivery, delivery.count());
        insert(delivery);
    }

    private void insert(UnackedRange delivery) {
        delivery.queue.deliveries.put(delivery.lastOffset, delivery);
        if (delivery.state == UnackedRange.State.EXPIRED) {
            delivery.queue.expired.put(delivery.lastOffset, delivery);
        } else {
            activeLeases.add(delivery);
        }
        if (AssignmentKeys.isAttached(delivery.lease.receiveAttemptHash())) {
            rangesByAssignment
                    .computeIfAbsent(Assignment.of(delivery.lease), key -> new LinkedHashSet<>())
                    .add(delivery);
        }
        if (delivery.lease.receiveAttemptHash() != 0) {
            rangesByReceiveAttempt
                    .computeIfAbsent(delivery.lease.receiveAttemptHash(), key -> new TreeSet<>(BY_EXPIRY))
                    .add(delivery);
        }
    }

    /** Must be called before the range's lease is replaced, because the index is keyed by its fields. */
    void remove(UnackedRange delivery) {
        Lease lease = delivery.lease;
        addToCounts(delivery, -delivery.count());
        delivery.queue.deliveries.remove(delivery.lastOffset);
        if (delivery.state == UnackedRange.State.EXPIRED) {
            delivery.queue.expired.remove(delivery.lastOffset);
        } else {
            activeLeases.remove(delivery);
        }
        if (AssignmentKeys.isAttached(lease.receiveAttemptHash())) {
            removeFrom(rangesByAssignment, Assignment.of(lease), delivery);
        }
        if (lease.receiveAttemptHash() != 0) {
            removeFrom(rangesByReceiveAttempt, lease.receiveAttemptHash(), delivery);
        }
    }

    private static <K> void removeFrom(Map<K, Set<UnackedRange>> ranges, K key, UnackedRange delivery) {
        ranges.computeIfPresent(key, (same, known) -> {
            known.remove(delivery);
            return known.isEmpty() ? null : known;
        });
    }

    /** Removes the first messages of a range, but not all of them. This changes no key. */
    void removeFirst(UnackedRange delivery, int messages) {
        addToCounts(delivery, -messages);
        delivery.offset += messages;
    }

    /** Moves a range that no consumer holds to the state {@link UnackedRange.State#EXPIRED}. */
    void reserveExpired(UnackedRange range) {
        remove(range);
        range.state = UnackedRange.State.EXPIRED;
        add(range);
    }

    int reservedExpiredCount() {
        return reservedExpiredCount;
    }

    private void addToCounts(UnackedRange range, int messages) {
        if (range.state == UnackedRange.State.EXPIRED) {
            reservedExpiredCount += messages;
            range.queue.expiredCount += messages;
        }
        Lease lease = range.lease;
        count += messages;
        memory.charge((long) messages * LeaseTable.BYTES_PER_LEASE);
        failureTextMemory.charge((long) messages * failureTextBytes(lease));
        if (lease.autoRenew()) {
            autoRenewLeaseCountsByClient.merge(
                    lease.clientId(), messages, (before, more) -> before + more == 0 ? null : before + more);
        }
    }

    /** Splits a range that overlaps [first, end) at these two offsets, and returns the part between them. */
    UnackedRange split(UnackedRange range, long first, long end) {
        if (range.offset < first) {
            insert(range.splitBelow(first));
        }
        if (range.endOffset() <= end) {
            return range;
        }
        UnackedRange part = range.splitBelow(end);
        insert(part);
        return part;
    }

    /** Returns the queue's ranges in [first, end), after splitting those that cross a boundary. */
    List<UnackedRange> rangesWithin(QueueDeliveryState queue, long first, long end) {
        List<UnackedRange> ranges = new ArrayList<>();
        Optional<UnackedRange> next = queue.firstDelivery(first, end);
        while (next.isPresent()) {
            ranges.add(split(next.get(), first, end));
            next = queue.firstDelivery(next.get().endOffset(), end);
        }
        return ranges;
    }

    /** Splits the ranges into ranges of one message each, and returns these. */
    List<UnackedRange> splitIntoMessages(List<UnackedRange> ranges) {
        List<UnackedRange> messages = new ArrayList<>();
        for (UnackedRange range : ranges) {
            for (long offset = range.offset; offset <= range.lastOffset; offset++) {
                messages.add(split(range, offset, offset + 1));
            }
        }
        return messages;
    }

    /** The text is on the heap twice (lease table and replicated state), usually at one byte per character. */
    private static int failureTextBytes(Lease lease) {
        return lease.failure().isEmpty()
                ? 0
                : 2 * (STRING_OVERHEAD_BYTES + lease.failure().length());
    }

    /** Removes the running lease. The message is still counted, because its delivery attempts must be kept. */
    void onExpired(UnackedRange delivery) {
        activeLeases.remove(delivery);
    }

    /** Returns the single message whose lease expired first. */
    Optional<UnackedRange> firstExpired(long nowMillis) {
        return activeLeases.isEmpty() || activeLeases.first().lease.visibleAtMillis() > nowMillis
                ? Optional.empty()
                : Optional.of(activeLeases.first()).map(range -> split(range, range.offset, range.offset + 1));
    }

    OptionalLong nextExpiryMillis() {
        return activeLeases.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(activeLeases.first().lease.visibleAtMillis());
    }

    /** Returns the unacknowledged messages that were delivered for one receive request and its retries. */
    List<UnackedRange> rangesOfReceiveAttempt(long attemptKey) {
        return List.copyOf(rangesByReceiveAttempt.getOrDefault(attemptKey, Set.of()));
    }

    /** Returns the in-flight messages whose {@link AssignmentKeys key} is attached to the client's assignment. */
    List<UnackedRange> rangesOfAssignment(String clientId, int assignment) {
        return rangesByAssignment.getOrDefault(new Assignment(clientId, assignment), Set.of()).stream()
                .filter(range -> range.state == UnackedRange.State.IN_FLIGHT)
                .toList();
    }

    /** Returns a copy, so the caller may change leases while it iterates. */
    List<UnackedRange> unexpiredRanges(Predicate<UnackedRange> chosen) {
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
