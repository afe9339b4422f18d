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
 * unblocked groups. Each group keeps only its next few undelivered offsets in memory (field {@code nextOffsetsToDeliver}). Its other
 * messages are only counted (field {@code uncachedOffsetCount}), and are found by a rescan from offset {@code cacheRefillStartOffset} when those
 * offsets are used up. A blocked group thus takes constant memory and does not delay other groups. For each undelivered
 * offset of a group below {@code scanEndOffset}:
 * <pre>
 * offset &lt; cacheRefillStartOffset:   the offset is in the window
 * offset >= cacheRefillStartOffset:  the offset is counted in uncachedOffsetCount, which can be too high, but never too low
 * </pre>
 */
final class FifoDeliveryScheduler {

    static final int OFFSET_CACHE_INITIAL_SIZE = 32;

    /** The maximum size of a refilled window. A response holds at most this many messages, too. */
    static final int OFFSET_CACHE_SIZE_MAX = 1024;

    /** Scanning ahead stops once this many message groups have a message ready for delivery. */
    private static final int READY_GROUPS_TARGET = 1024;

    /** The number of message groups that can be tracked per queue even if the leader's memory is exhausted. */
    static final int TRACKED_GROUPS_MIN = 64;

    /** The maximum number of messages in one read of the queue's index. */
    private static final int MESSAGES_PER_SCAN = 4096;

    /** The estimated heap bytes for one message group, excluding its window. */
    private static final int BYTES_PER_MESSAGE_GROUP = 144;

    private static final int BYTES_PER_IN_FLIGHT_MESSAGE = 64;
    /** Stands for the unknown message group of an offset that compaction has removed. Delivering one of them finds the gap. */
    static final int REMOVED_HASH = Integer.MIN_VALUE;

    private static final long[] NO_OFFSETS = {};

    /** A range of offsets whose message groups must be looked up in the index. */
    record ScanRange(long from, long limit) {}

    /** The undelivered messages with one message group hash. A message without a group has its own instance. */
    final class PendingMessageGroup {
        private final int hash;
        /**
         * The next offsets to deliver for this message group, in ascending order, at array indexes
         * {@code offsetCacheHead} to {@code offsetCacheTail - 1}. Offsets are removed lazily, so some may already be
         * acknowledged or in flight.
         */
        private long[] nextOffsetsToDeliver = NO_OFFSETS;

        private int offsetCacheHead;
        private int offsetCacheTail;
        private long cacheRefillStartOffset;
        private long uncachedOffsetCount;
        private int inFlightCount;
        private boolean inReadyQueue;
        private boolean removed;

        private PendingMessageGroup(int hash) {
            this.hash = hash;
        }

        private int size() {
            return offsetCacheTail - offsetCacheHead;
        }

        /** Returns the lowest offsets of this message group that await delivery, at most {@code max} of them. */
        List<Long> nextOffsets(int max) {
            List<Long> next = new ArrayList<>();
            for (int i = offsetCacheHead; i < offsetCacheTail && next.size() < max; i++) {
                if (!isNotPending(nextOffsetsToDeliver[i])) {
                    next.add(nextOffsetsToDeliver[i]);
                }
            }
            return next;
        }

        private void append(long offset) {
            if (offsetCacheTail == nextOffsetsToDeliver.length) {
                long[] old = nextOffsetsToDeliver;
                if (2 * size() >= nextOffsetsToDeliver.length) {
                    resize(new long[Math.max(2, 2 * nextOffsetsToDeliver.length)]);
                }
                System.arraycopy(old, offsetCacheHead, nextOffsetsToDeliver, 0, size());
                offsetCacheTail -= offsetCacheHead;
                offsetCacheHead = 0;
            }
            nextOffsetsToDeliver[offsetCacheTail++] = offset;
        }

        private void insert(long offset) {
            int found = Arrays.binarySearch(nextOffsetsToDeliver, offsetCacheHead, offsetCacheTail, offset);
            if (found < 0) {
                int rank = -found - 1 - offsetCacheHead;
                append(offset);
                System.arraycopy(
                        nextOffsetsToDeliver,
                        offsetCacheHead + rank,
                        nextOffsetsToDeliver,
                        offsetCacheHead + rank + 1,
                        size() - 1 - rank);
                nextOffsetsToDeliver[offsetCacheHead + rank] = offset;
            }
        }

        private void remove(long offset) {
            int found = Arrays.binarySearch(nextOffsetsToDeliver, offsetCacheHead, offsetCacheTail, offset);
            if (found >= 0) {
                System.arraycopy(
                        nextOffsetsToDeliver,
                        offsetCacheHead,
                        nextOffsetsToDeliver,
                        offsetCacheHead + 1,
                        found - offsetCacheHead);
                offsetCacheHead++;
            }
        }

        private void dropLeadingNonPendingOffsets() {
            while (offsetCacheHead < offsetCacheTail && isNotPending(nextOffsetsToDeliver[offsetCacheHead])) {
                offsetCacheHead++;
            }
            if (offsetCacheHead == offsetCacheTail) {
                offsetCacheHead = 0;
                offsetCacheTail = 0;
                resize(NO_OFFSETS);
            }
        }

        private void resize(long[] to) {
            long more = (long) Long.BYTES * (to.length - nextOffsetsToDeliver.length);
            offsetCacheBytes += more;
            memory.charge(more);
            nextOffsetsToDeliver = to;
        }
    }

    private final LongPredicate isAcked;
    private final MemoryCharge memory;
    private final Map<Integer, PendingMessageGroup> groupsByHash = new HashMap<>();
    /** The messages that are with a consumer or in a retry delay, by offset, each with the group that it blocks. */
    private final NavigableMap<Long, PendingMessageGroup> groupsByInFlightOffset = new TreeMap<>();
    /** The offsets of in-flight messages whose message group has not been looked up yet. */
    private final NavigableSet<Long> offsetsWithUnknownMessageGroup = new TreeSet<>();

    private final Deque<PendingMessageGroup> readyGroups = new ArrayDeque<>();
    /** The message groups that have undelivered messages but an empty window. */
    private final Set<PendingMessageGroup> groupsNeedingOffsetCacheRefill = new LinkedHashSet<>();

    private int trackedGroupCount;
    private long scanEndOffset;
    private Optional<ScanRange> scan = Optional.empty();
    private boolean lastScanWasCacheRefill;
    /** Whether the scan in progress began before the last {@link #reset}, so that its result must be ignored. */
    private boolean scanIsStale;

    private long offsetCacheBytes;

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
                && (!offsetsWithUnknownMessageGroup.isEmpty()
                        || !groupsNeedingOffsetCacheRefill.isEmpty()
                        || (scanEndOffset < limit && readyGroups.size() < READY_GROUPS_TARGET));
    }

    /** Advances the scan without reading the messages before the offset, which must all be acknowledged. */
    void skipTo(long offset) {
        if (scan.isEmpty()) {
            scanEndOffset = Math.max(scanEndOffset, offset);
        }
    }

    boolean hasFreeMemory() {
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
        boolean ahead =
                scanEndOffset < limit && (further || readyGroups.size() < READY_GROUPS_TARGET) && hasFreeMemory();
        if (!offsetsWithUnknownMessageGroup.isEmpty()) {
            long first = offsetsWithUnknownMessageGroup.first();
            Long last = offsetsWithUnknownMessageGroup.lower(first + MESSAGES_PER_SCAN);
            scan = Optional.of(new ScanRange(first, (last == null ? first : last) + 1));
        } else if (!groupsNeedingOffsetCacheRefill.isEmpty() && !(ahead && lastScanWasCacheRefill)) {
            groupsNeedingOffsetCacheRefill.forEach(
                    group -> group.cacheRefillStartOffset = Math.max(group.cacheRefillStartOffset, base));
            long from = groupsNeedingOffsetCacheRefill.stream()
                    .mapToLong(group -> group.cacheRefillStartOffset)
                    .min()
                    .orElse(scanEndOffset);
            scan = Optional.of(new ScanRange(from, scanEndOffset));
            lastScanWasCacheRefill = true;
        } else if (ahead) {
            scan = Optional.of(new ScanRange(scanEndOffset, limit));
            lastScanWasCacheRefill = false;
        }
        return scan;
    }

    /** Returns the first offset of the lookup in progress. */
    long scanStartOffset() {
        return scan.orElseThrow().from;
    }

    /**
     * Adds the messages that an index lookup has found to their message groups (ordering keys).
     *
     * @param first the offset of the message that the first hash belongs to; earlier offsets of the lookup have no messages
     * @param hashes the message group hashes of consecutive messages; 0 for a message without a group
     */
    void onScanned(long first, List<Integer> hashes) {
        long from = scanStartOffset();
        scan = Optional.empty();
        if (scanIsStale) {
            scanIsStale = false;
            return;
        }
        int windowMax = memory.isFull() ? OFFSET_CACHE_INITIAL_SIZE : OFFSET_CACHE_SIZE_MAX;
        long to = Math.max(from, first + hashes.size());
        boolean ahead = from <= scanEndOffset;
        for (long offset : List.copyOf(offsetsWithUnknownMessageGroup.subSet(from, to))) {
            offsetsWithUnknownMessageGroup.remove(offset);
            memory.release(BYTES_PER_IN_FLIGHT_MESSAGE);
            PendingMessageGroup group = group(offset < first ? REMOVED_HASH : hashes.get((int) (offset - first)));
            markInFlight(group, offset);
            onGroupChanged(group);
        }
        for (int i = 0; i < hashes.size(); i++) {
            long offset = first + i;
            if (isNotPending(offset)) {
                continue;
            }
            if (offset < scanEndOffset) {
                refillOffsetCache(hashes.get(i), offset, from, windowMax);
            } else if (ahead) {
                addScannedOffset(group(hashes.get(i)), offset);
            }
        }
        if (ahead) {
            scanEndOffset = Math.max(scanEndOffset, to);
        }
        for (PendingMessageGroup group : List.copyOf(groupsNeedingOffsetCacheRefill)) {
            if (from <= group.cacheRefillStartOffset
                    && group.cacheRefillStartOffset <= to
                    && group.size() < windowMax) {
                group.cacheRefillStartOffset = to;
                group.uncachedOffsetCount = to >= scanEndOffset ? 0 : group.uncachedOffsetCount;
            }
            onGroupChanged(group);
        }
    }

    /** Forgets all message groups and rescans from the base offset, as a new filter may match skipped messages. */
    void reset(long base) {
        offsetsWithUnknownMessageGroup.addAll(groupsByInFlightOffset.keySet());
        groupsByInFlightOffset.clear();
        groupsByHash.clear();
        readyGroups.clear();
        groupsNeedingOffsetCacheRefill.clear();
        memory.release((long) BYTES_PER_MESSAGE_GROUP * trackedGroupCount + offsetCacheBytes);
        trackedGroupCount = 0;
        offsetCacheBytes = 0;
        scanEndOffset = base;
        scanIsStale = scan.isPresent();
    }

    private PendingMessageGroup group(int hash) {
        return hash == 0 ? newGroup(hash) : groupsByHash.computeIfAbsent(hash, this::newGroup);
    }

    private PendingMessageGroup newGroup(int hash) {
        trackedGroupCount++;
        memory.charge(BYTES_PER_MESSAGE_GROUP);
        return new PendingMessageGroup(hash);
    }

    private void removeGroup(PendingMessageGroup group) {
        if (!group.removed) {
            group.removed = true;
            trackedGroupCount--;
            memory.release(BYTES_PER_MESSAGE_GROUP);
            groupsByHash.remove(group.hash, group);
        }
    }

    private void addScannedOffset(PendingMessageGroup group, long offset) {
        if (group.uncachedOffsetCount == 0 && group.size() < OFFSET_CACHE_INITIAL_SIZE) {
            group.append(offset);
            enqueueIfReady(group);
            return;
        }
        if (group.uncachedOffsetCount == 0) {
            group.cacheRefillStartOffset = offset;
        }
        group.uncachedOffsetCount++;
    }

    /**
     * Refills the bounded cache of an ordering key's undelivered offsets with one offset that was found by rereading
     * the queue's index.
     *
     * @param from the offset at which the rereading started. If that is past the end of the cache, nothing is added,
     *     because messages in between could be missed.
     */
    private void refillOffsetCache(int hash, long offset, long from, int windowMax) {
        PendingMessageGroup group = groupsByHash.get(hash);
        if (group != null
                && group.uncachedOffsetCount > 0
                && from <= group.cacheRefillStartOffset
                && group.cacheRefillStartOffset <= offset
                && group.size() < windowMax) {
            group.append(offset);
            group.cacheRefillStartOffset = offset + 1;
            group.uncachedOffsetCount--;
        }
    }

    // ---- delivery ----

    /** While this is false, nothing may be delivered, because an in-flight message could block any group. */
    boolean areInFlightGroupsKnown() {
        PendingMessageGroup removed = groupsByHash.get(REMOVED_HASH);
        return offsetsWithUnknownMessageGroup.isEmpty() && (removed == null || removed.inFlightCount == 0);
    }

    boolean hasReadyGroup() {
        while (!readyGroups.isEmpty()) {
            PendingMessageGroup first = readyGroups.peekFirst();
            first.dropLeadingNonPendingOffsets();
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
    Optional<PendingMessageGroup> pollReadyGroup() {
        if (!hasReadyGroup()) {
            return Optional.empty();
        }
        PendingMessageGroup next = readyGroups.pollFirst();
        next.inReadyQueue = false;
        return Optional.of(next);
    }

    /**
     * Selects the newest deliverable message whose offset passes the predicate, and returns that offset. A message is
     * deliverable if it is the next one for its ordering key and that key is not blocked. The key moves to the front of
     * the delivery order.
     */
    OptionalLong selectNewestDeliverableOffset(LongPredicate accepted) {
        Optional<PendingMessageGroup> newest = readyGroups.stream()
                .filter(group -> isReady(group) && accepted.test(group.nextOffsetsToDeliver[group.offsetCacheHead]))
                .max(Comparator.comparingLong(group -> group.nextOffsetsToDeliver[group.offsetCacheHead]));
        if (newest.isEmpty()) {
            return OptionalLong.empty();
        }
        PendingMessageGroup group = newest.get();
        readyGroups.removeLastOccurrence(group);
        readyGroups.addFirst(group);
        return OptionalLong.of(group.nextOffsetsToDeliver[group.offsetCacheHead]);
    }

    /** Takes back groups from {@link #pollReadyGroup} from which nothing was delivered. */
    void requeue(List<PendingMessageGroup> groups) {
        groups.forEach(this::enqueueIfReady);
    }

    private static boolean isReady(PendingMessageGroup group) {
        return group.inFlightCount == 0 && group.size() > 0;
    }

    private void enqueueIfReady(PendingMessageGroup group) {
        if (!group.inReadyQueue && isReady(group)) {
            group.inReadyQueue = true;
            readyGroups.addLast(group);
        }
    }

    /** Records a delivery, which blocks the group. The offset must come from {@link PendingMessageGroup#nextOffsets}. */
    void onDelivered(PendingMessageGroup group, long offset) {
        group.remove(offset);
        markInFlight(group, offset);
        onGroupChanged(group);
    }

    private void markInFlight(PendingMessageGroup group, long offset) {
        group.inFlightCount++;
        groupsByInFlightOffset.put(offset, group);
        memory.charge(BYTES_PER_IN_FLIGHT_MESSAGE);
    }

    /** Returns the lowest offset of another in-flight message that blocks the message group with this hash. */
    OptionalLong otherOffsetBlockingMessageGroup(long offset, int hash) {
        PendingMessageGroup group = groupsByHash.get(hash);
        return group == null || group.inFlightCount == 0
                ? OptionalLong.empty()
                : groupsByInFlightOffset.entrySet().stream()
                        .filter(entry -> entry.getValue() == group)
                        .mapToLong(Map.Entry::getKey)
                        .filter(held -> held != offset)
                        .findFirst();
    }

    /** Records that a message is with a consumer or in a retry delay, and so blocks its message group. */
    void blockMessageGroupOf(long offset) {
        if (!groupsByInFlightOffset.containsKey(offset) && offsetsWithUnknownMessageGroup.add(offset)) {
            memory.charge(BYTES_PER_IN_FLIGHT_MESSAGE);
        }
    }

    /** Records that an in-flight message is ready for redelivery, so that its message group continues with it. */
    void unblockMessageGroupOf(long offset) {
        PendingMessageGroup group = groupsByInFlightOffset.remove(offset);
        if (group != null) {
            memory.release(BYTES_PER_IN_FLIGHT_MESSAGE);
            group.inFlightCount--;
            if (offset < scanEndOffset && (group.uncachedOffsetCount == 0 || offset < group.cacheRefillStartOffset)) {
                group.insert(offset);
            } else if (offset < scanEndOffset) {
                group.uncachedOffsetCount++;
            }
            onGroupChanged(group);
        } else if (offsetsWithUnknownMessageGroup.remove(offset)) {
            // The ordering key of this in-flight message was never looked up, so there is no key to unblock. Only
            // release the memory. If an earlier scan of the queue found the message, it is still listed for delivery.
            memory.release(BYTES_PER_IN_FLIGHT_MESSAGE);
        }
    }

    /** Unblocks the groups of the acknowledged or deleted offsets [first, limit). Windows are pruned lazily. */
    void onAcked(long first, long limit) {
        NavigableMap<Long, PendingMessageGroup> ended = groupsByInFlightOffset.subMap(first, true, limit, false);
        NavigableSet<Long> endedUnclassified = offsetsWithUnknownMessageGroup.subSet(first, true, limit, false);
        if (!endedUnclassified.isEmpty()) {
            memory.release((long) BYTES_PER_IN_FLIGHT_MESSAGE * endedUnclassified.size());
            endedUnclassified.clear();
        }
        while (!ended.isEmpty()) {
            PendingMessageGroup group = ended.pollFirstEntry().getValue();
            memory.release(BYTES_PER_IN_FLIGHT_MESSAGE);
            group.inFlightCount--;
            onGroupChanged(group);
        }
    }

    /** Queues a changed message group for delivery, marks it for a refill, or drops it if it has no messages. */
    private void onGroupChanged(PendingMessageGroup group) {
        group.dropLeadingNonPendingOffsets();
        if (group.size() > 0) {
            groupsNeedingOffsetCacheRefill.remove(group);
            enqueueIfReady(group);
        } else if (group.uncachedOffsetCount > 0) {
            groupsNeedingOffsetCacheRefill.add(group);
        } else {
            groupsNeedingOffsetCacheRefill.remove(group);
            if (group.inFlightCount == 0) {
                removeGroup(group);
            }
        }
    }
}
