package io.argosy.broker.leader.leases;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * Enforces in-order delivery within each message group (the messages with the same ordering key) of one queue. A
 * message group is blocked while one of its messages is with a consumer or in a retry delay. Once the group is
 * unblocked, its lowest offsets are delivered next. Runs on the event loop.
 *
 * <p>The queue's index is scanned for message groups once, up to {@link #scanEndOffset}, and only as far as needed to find
 * unblocked groups. Each group keeps only its next few undelivered offsets in memory (field {@code offsetWindow}). Its other
 * messages are only counted (field {@code uncachedCount}), and are found by a rescan from offset {@code refillOffset} when those
 * offsets are used up. A blocked group thus takes constant memory and does not delay other groups. For each undelivered
 * offset of a group below {@code scanEndOffset}:
 * <pre>
 * offset &lt; refillOffset:   the offset is in the window
 * offset >= refillOffset:  the offset is counted in uncachedCount, which can be too high, but never too low
 * </pre>
 */
final class FifoDeliveryScheduler {

    static final int OFFSET_WINDOW_INITIAL_SIZE = 32;

    /** The maximum size of a refilled window. A response holds at most this many messages, too. */
    static final int OFFSET_WINDOW_SIZE_MAX = 1024;

    /** Scanning ahead stops once this many message groups have a message ready for delivery. */
    private static final int READY_GROUPS_TARGET = 1024;

    /** The number of message groups that can be tracked per queue even if the leader's memory is exhausted. */
    static final int TRACKED_GROUPS_MIN = 64;

    /** The maximum number of messages in one read of the queue's index. */
    private static final int SCAN_MESSAGES = 4096;

    /** The estimated heap bytes for one message group, excluding its window. */
    private static final int BYTES_PER_MESSAGE_GROUP = 144;

    private static final int IN_FLIGHT_BYTES = 64;
    private static final long[] NO_OFFSETS = {};

    /** A range of offsets whose message groups must be looked up in the index. */
    record ScanRange(long from, long limit) {}

    /** The undelivered messages with one message group hash. A message without a group has its own instance. */
    final class PendingGroup {
        private final int hash;
        /**
         * The next offsets to deliver for this message group, in ascending order, at array indexes {@code head} to
         * {@code tail - 1}. Offsets are removed lazily, so some may already be acknowledged or in flight.
         */
        private long[] offsetWindow = NO_OFFSETS;

        private int head;
        private int tail;
        private long refillOffset;
        private long uncachedCount;
        private int inFlightCount;
        private boolean inReadyQueue;
        private boolean removed;

        private PendingGroup(int hash) {
            this.hash = hash;
        }

        private int size() {
            return tail - head;
        }

        /** Returns the lowest offsets of this message group that await delivery, at most {@code max} of them. */
        List<Long> nextOffsets(int max) {
            List<Long> next = new ArrayList<>();
            for (int i = head; i < tail && next.size() < max; i++) {
                if (!isNotPending(offsetWindow[i])) {
                    next.add(offsetWindow[i]);
                }
            }
            return next;
        }

        private void append(long offset) {
            if (tail == offsetWindow.length) {
                long[] old = offsetWindow;
                if (2 * size() >= offsetWindow.length) {
                    resize(new long[Math.max(2, 2 * offsetWindow.length)]);
                }
                System.arraycopy(old, head, offsetWindow, 0, size());
                tail -= head;
                head = 0;
            }
            offsetWindow[tail++] = offset;
        }

        private void insert(long offset) {
            int found = Arrays.binarySearch(offsetWindow, head, tail, offset);
            if (found < 0) {
                int rank = -found - 1 - head;
                append(offset);
                System.arraycopy(offsetWindow, head + rank, offsetWindow, head + rank + 1, size() - 1 - rank);
                offsetWindow[head + rank] = offset;
            }
        }

        private void remove(long offset) {
            int found = Arrays.binarySearch(offsetWindow, head, tail, offset);
            if (found >= 0) {
                System.arraycopy(offsetWindow, head, offsetWindow, head + 1, found - head);
                head++;
            }
        }

        private void prune() {
            while (head < tail && isNotPending(offsetWindow[head])) {
                head++;
            }
            if (head == tail) {
                head = 0;
                tail = 0;
                resize(NO_OFFSETS);
            }
        }

        private void resize(long[] to) {
            long more = (long) Long.BYTES * (to.length - offsetWindow.length);
            windowBytes += more;
            memory.charge(more);
            offsetWindow = to;
        }
    }

    private final LongPredicate isAcked;
    private final MemoryCharge memory;
    private final Map<Integer, PendingGroup> groupsByHash = new HashMap<>();
    /** The messages that are with a consumer or in a retry delay, by offset, each with the group that it blocks. */
    private final NavigableMap<Long, PendingGroup> groupsByInFlightOffset = new TreeMap<>();
    /** The offsets of in-flight messages whose message group has not been looked up yet. */
    private final NavigableSet<Long> unclassifiedOffsets = new TreeSet<>();

    private final Deque<PendingGroup> readyGroups = new ArrayDeque<>();
    /** The message groups that have undelivered messages but an empty window. */
    private final Set<PendingGroup> groupsToRefill = new LinkedHashSet<>();

    private int trackedGroupCount;
    private long scanEndOffset;
    private Optional<ScanRange> scan = Optional.empty();
    private boolean rescanned;
    /** Whether the scan in progress began before the last {@link #reset}, so that its result must be ignored. */
    private boolean scanIsStale;

    private long windowBytes;

    FifoDeliveryScheduler(long begin, LongPredicate isAcked, MemoryCharge memory) {
        this.scanEndOffset = begin;
        this.isAcked = isAcked;
        this.memory = memory;
    }

    /** Returns the offset up to which every message's group has been looked up at least once. */
    long scanEndOffset() {
        return scanEndOffset;
    }

    /** Returns whether the message is acknowledged, leased, or matches no connected consumer's filter. */
    private boolean isNotPending(long offset) {
        return isAcked.test(offset) || groupsByInFlightOffset.containsKey(offset);
    }

    // ---- scanning ----

    /** Returns whether the message groups of more messages below {@code limit} must be looked up. */
    boolean needsScan(long limit) {
        return scan.isEmpty()
                && (!unclassifiedOffsets.isEmpty()
                        || !groupsToRefill.isEmpty()
                        || (scanEndOffset < limit && readyGroups.size() < READY_GROUPS_TARGET));
    }

    /** Advances the scan without reading the messages before the offset, which must all be acknowledged. */
    void skipTo(long offset) {
        if (scan.isEmpty()) {
            scanEndOffset = Math.max(scanEndOffset, offset);
        }
    }

    boolean hasMemory() {
        return trackedGroupCount < TRACKED_GROUPS_MIN || !memory.isFull();
    }

    /**
     * Returns the next range of offsets whose ordering keys must be looked up in the queue's index, or empty if no
     * lookup is needed now. The caller does the lookup and passes the result to {@link #onScanned}.
     *
     * @param base the offset below which all messages are acknowledged
     * @param further whether to read ahead even though enough messages are ready, because a consumer's filter matches
     *     none of them
     */
    Optional<ScanRange> scan(long base, long limit, boolean further) {
        if (scan.isPresent()) {
            return Optional.empty();
        }
        scanEndOffset = Math.max(scanEndOffset, base);
        boolean ahead = scanEndOffset < limit && (further || readyGroups.size() < READY_GROUPS_TARGET) && hasMemory();
        if (!unclassifiedOffsets.isEmpty()) {
            long first = unclassifiedOffsets.first();
            Long last = unclassifiedOffsets.lower(first + SCAN_MESSAGES);
            scan = Optional.of(new ScanRange(first, (last == null ? first : last) + 1));
        } else if (!groupsToRefill.isEmpty() && !(ahead && rescanned)) {
            groupsToRefill.forEach(group -> group.refillOffset = Math.max(group.refillOffset, base));
            long from = groupsToRefill.stream()
                    .mapToLong(group -> group.refillOffset)
                    .min()
                    .orElse(scanEndOffset);
            scan = Optional.of(new ScanRange(from, scanEndOffset));
            rescanned = true;
        } else if (ahead) {
            scan = Optional.of(new ScanRange(scanEndOffset, limit));
            rescanned = false;
        }
        return scan;
    }

    /**
     * Adds the messages that an index lookup has found to their message groups (ordering keys).
     *
     * @param first the offset of the message that the first hash belongs to; earlier messages need no delivery
     * @param hashes the message group hashes of consecutive messages; 0 for a message without a group
     */
    void onScanned(long first, List<Integer> hashes) {
        long from = scan.orElseThrow().from;
        scan = Optional.empty();
        if (scanIsStale) {
            scanIsStale = false;
            return;
        }
        int windowMax = memory.isFull() ? OFFSET_WINDOW_INITIAL_SIZE : OFFSET_WINDOW_SIZE_MAX;
        long to = Math.max(from, first + hashes.size());
        boolean ahead = from <= scanEndOffset;
        for (long offset : List.copyOf(unclassifiedOffsets.subSet(first, to))) {
            unclassifiedOffsets.remove(offset);
            memory.release(IN_FLIGHT_BYTES);
            PendingGroup group = group(hashes.get((int) (offset - first)));
            markInFlight(group, offset);
            onGroupChanged(group);
        }
        for (int i = 0; i < hashes.size(); i++) {
            long offset = first + i;
            if (isNotPending(offset)) {
                continue;
            }
            if (offset < scanEndOffset) {
                refillWindow(hashes.get(i), offset, from, windowMax);
            } else if (ahead) {
                addScannedOffset(group(hashes.get(i)), offset);
            }
        }
        if (ahead) {
            scanEndOffset = Math.max(scanEndOffset, to);
        }
        for (PendingGroup group : List.copyOf(groupsToRefill)) {
            if (from <= group.refillOffset && group.refillOffset <= to && group.size() < windowMax) {
                group.refillOffset = to;
                group.uncachedCount = to >= scanEndOffset ? 0 : group.uncachedCount;
            }
            onGroupChanged(group);
        }
    }

    /** Forgets all message groups and rescans from the base offset, as a new filter may match skipped messages. */
    void reset(long base) {
        unclassifiedOffsets.addAll(groupsByInFlightOffset.keySet());
        groupsByInFlightOffset.clear();
        groupsByHash.clear();
        readyGroups.clear();
        groupsToRefill.clear();
        memory.release((long) BYTES_PER_MESSAGE_GROUP * trackedGroupCount + windowBytes);
        trackedGroupCount = 0;
        windowBytes = 0;
        scanEndOffset = base;
        scanIsStale = scan.isPresent();
    }

    private PendingGroup group(int hash) {
        return hash == 0 ? newGroup(hash) : groupsByHash.computeIfAbsent(hash, this::newGroup);
    }

    private PendingGroup newGroup(int hash) {
        trackedGroupCount++;
        memory.charge(BYTES_PER_MESSAGE_GROUP);
        return new PendingGroup(hash);
    }

    private void removeGroup(PendingGroup group) {
        if (!group.removed) {
            group.removed = true;
            trackedGroupCount--;
            memory.release(BYTES_PER_MESSAGE_GROUP);
            groupsByHash.remove(group.hash, group);
        }
    }

    private void addScannedOffset(PendingGroup group, long offset) {
        if (group.uncachedCount == 0 && group.size() < OFFSET_WINDOW_INITIAL_SIZE) {
            group.append(offset);
            enqueueIfReady(group);
            return;
        }
        if (group.uncachedCount == 0) {
            group.refillOffset = offset;
        }
        group.uncachedCount++;
    }

    /**
     * Refills the bounded cache of an ordering key's undelivered offsets with one offset that was found by rereading
     * the queue's index.
     *
     * @param from the offset at which the rereading started. If that is past the end of the cache, nothing is added,
     *     because messages in between could be missed.
     */
    private void refillWindow(int hash, long offset, long from, int windowMax) {
        PendingGroup group = groupsByHash.get(hash);
        if (group != null
                && group.uncachedCount > 0
                && from <= group.refillOffset
                && group.refillOffset <= offset
                && group.size() < windowMax) {
            group.append(offset);
            group.refillOffset = offset + 1;
            group.uncachedCount--;
        }
    }

    // ---- delivery ----

    /** While this is false, nothing may be delivered, because an in-flight message could block any group. */
    boolean areInFlightGroupsKnown() {
        return unclassifiedOffsets.isEmpty();
    }

    boolean hasReadyGroup() {
        while (!readyGroups.isEmpty()) {
            PendingGroup first = readyGroups.peekFirst();
            first.prune();
            if (isReady(first)) {
                return true;
            }
            readyGroups.pollFirst();
            first.inReadyQueue = false;
            onGroupChanged(first);
        }
        return false;
    }

    /** Takes the next ready message group. The caller must deliver from it or {@link #requeue} it. */
    Optional<PendingGroup> pollReadyGroup() {
        if (!hasReadyGroup()) {
            return Optional.empty();
        }
        PendingGroup next = readyGroups.pollFirst();
        next.inReadyQueue = false;
        return Optional.of(next);
    }

    /**
     * Selects the newest deliverable message whose offset passes the predicate, and returns that offset. A message is
     * deliverable if it is the next one for its ordering key and that key is not blocked. The key moves to the front of
     * the delivery order.
     */
    OptionalLong selectNewest(LongPredicate accepted) {
        Optional<PendingGroup> newest = readyGroups.stream()
                .filter(group -> isReady(group) && accepted.test(group.offsetWindow[group.head]))
                .max(Comparator.comparingLong(group -> group.offsetWindow[group.head]));
        if (newest.isEmpty()) {
            return OptionalLong.empty();
        }
        PendingGroup group = newest.get();
        readyGroups.removeLastOccurrence(group);
        readyGroups.addFirst(group);
        return OptionalLong.of(group.offsetWindow[group.head]);
    }

    /** Takes back groups from {@link #pollReadyGroup} from which nothing was delivered. */
    void requeue(List<PendingGroup> groups) {
        groups.forEach(this::enqueueIfReady);
    }

    private static boolean isReady(PendingGroup group) {
        return group.inFlightCount == 0 && group.size() > 0;
    }

    private void enqueueIfReady(PendingGroup group) {
        if (!group.inReadyQueue && isReady(group)) {
            group.inReadyQueue = true;
            readyGroups.addLast(group);
        }
    }

    /** Records a delivery, which blocks the group. The offset must come from {@link PendingGroup#nextOffsets}. */
    void onDelivered(PendingGroup group, long offset) {
        group.remove(offset);
        markInFlight(group, offset);
        onGroupChanged(group);
    }

    private void markInFlight(PendingGroup group, long offset) {
        group.inFlightCount++;
        groupsByInFlightOffset.put(offset, group);
        memory.charge(IN_FLIGHT_BYTES);
    }

    /** Returns the lowest offset of another in-flight message that blocks the message group with this hash. */
    OptionalLong otherBlockingOffset(long offset, int hash) {
        PendingGroup group = groupsByHash.get(hash);
        return group == null || group.inFlightCount == 0
                ? OptionalLong.empty()
                : groupsByInFlightOffset.entrySet().stream()
                        .filter(entry -> entry.getValue() == group)
                        .mapToLong(Map.Entry::getKey)
                        .filter(held -> held != offset)
                        .findFirst();
    }

    /** Records that a message is with a consumer or in a retry delay, and so blocks its message group. */
    void block(long offset) {
        if (!groupsByInFlightOffset.containsKey(offset) && unclassifiedOffsets.add(offset)) {
            memory.charge(IN_FLIGHT_BYTES);
        }
    }

    /** Records that an in-flight message is ready for redelivery, so that its message group continues with it. */
    void unblock(long offset) {
        PendingGroup group = groupsByInFlightOffset.remove(offset);
        if (group != null) {
            memory.release(IN_FLIGHT_BYTES);
            group.inFlightCount--;
            if (offset < scanEndOffset && (group.uncachedCount == 0 || offset < group.refillOffset)) {
                group.insert(offset);
            } else if (offset < scanEndOffset) {
                group.uncachedCount++;
            }
            onGroupChanged(group);
        } else if (unclassifiedOffsets.remove(offset)) {
            // The ordering key of this in-flight message was never looked up, so there is no key to unblock. Only
            // release the memory. If an earlier scan of the queue found the message, it is still listed for delivery.
            memory.release(IN_FLIGHT_BYTES);
        }
    }

    /** Unblocks the groups of the acknowledged or deleted offsets [first, limit). Windows are pruned lazily. */
    void onAcked(long first, long limit) {
        NavigableMap<Long, PendingGroup> ended = groupsByInFlightOffset.subMap(first, true, limit, false);
        NavigableSet<Long> endedUnclassified = unclassifiedOffsets.subSet(first, true, limit, false);
        if (!endedUnclassified.isEmpty()) {
            memory.release((long) IN_FLIGHT_BYTES * endedUnclassified.size());
            endedUnclassified.clear();
        }
        while (!ended.isEmpty()) {
            PendingGroup group = ended.pollFirstEntry().getValue();
            memory.release(IN_FLIGHT_BYTES);
            group.inFlightCount--;
            onGroupChanged(group);
        }
    }

    /** Queues a changed message group for delivery, marks it for a refill, or drops it if it has no messages. */
    private void onGroupChanged(PendingGroup group) {
        group.prune();
        if (group.size() > 0) {
            groupsToRefill.remove(group);
            enqueueIfReady(group);
        } else if (group.uncachedCount > 0) {
            groupsToRefill.add(group);
        } else {
            groupsToRefill.remove(group);
            if (group.inFlightCount == 0) {
                removeGroup(group);
            }
        }
    }
}
