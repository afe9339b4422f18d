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
 * Enforces the delivery order within the message groups of one queue. A message group is blocked while one of its
 * messages is leased or in a retry delay. Once it is free, its lowest offsets are delivered next. Runs on the event
 * loop.
 *
 * <p>The queue is scanned once, up to {@link #end}, and only as far as needed to find free groups. Each group keeps a
 * small window of its next pending offsets. The others are counted, and scanned again when the window is used up. A
 * blocked group thus takes constant memory and does not delay other groups. For each pending offset of a group below
 * the end:
 * <pre>
 * offset &lt; more:   the offset is in the window
 * offset >= more:  the offset is counted in later; later can be too high, never too low
 * </pre>
 */
final class FifoDeliveryScheduler {

    /** The initial number of pending offsets that are kept in memory for each message group. */
    static final int WINDOW = 32;

    /**
     * The number of pending offsets kept in memory for a message group after a rescan, if memory allows. It equals the
     * most messages that fit in one response.
     */
    static final int WINDOW_MAX = 1024;

    /** Scanning pauses once this many message groups are known to be ready for delivery. */
    private static final int FREE_ENOUGH = 1024;

    /** The number of message groups that a queue can always track, even if the shared memory is exhausted. */
    static final int KNOWN_ALWAYS = 64;

    /** Maximum number of messages in one scan. */
    private static final int SCAN_MESSAGES = 4096;

    /** The heap used per message group, excluding its array of pending offsets. */
    private static final int GROUP_BYTES = 144;

    private static final int OUT_BYTES = 64;
    private static final long[] NONE = {};

    /** The range of offsets to scan for message groups. */
    record ScanRange(long from, long limit) {}

    /** The pending messages with one message group hash, or a single message without a message group. */
    final class PendingGroup {
        private final int hash;
        /**
         * The pending offsets in ascending order, at the indexes from head to tail - 1. Some may no longer be pending.
         */
        private long[] window = NONE;

        private int head;
        private int tail;
        private long more;
        private long later;
        private int out;
        private boolean listed;
        private boolean forgotten;

        private PendingGroup(int hash) {
            this.hash = hash;
        }

        private int size() {
            return tail - head;
        }

        /** Returns up to {@code max} of the lowest pending offsets. */
        List<Long> next(int max) {
            List<Long> next = new ArrayList<>();
            for (int i = head; i < tail && next.size() < max; i++) {
                if (!isNotPending(window[i])) {
                    next.add(window[i]);
                }
            }
            return next;
        }

        private void append(long offset) {
            if (tail == window.length) {
                long[] old = window;
                if (2 * size() >= window.length) {
                    resize(new long[Math.max(2, 2 * window.length)]);
                }
                System.arraycopy(old, head, window, 0, size());
                tail -= head;
                head = 0;
            }
            window[tail++] = offset;
        }

        private void insert(long offset) {
            int found = Arrays.binarySearch(window, head, tail, offset);
            if (found < 0) {
                int rank = -found - 1 - head;
                append(offset);
                System.arraycopy(window, head + rank, window, head + rank + 1, size() - 1 - rank);
                window[head + rank] = offset;
            }
        }

        private void remove(long offset) {
            int found = Arrays.binarySearch(window, head, tail, offset);
            if (found >= 0) {
                System.arraycopy(window, head, window, head + 1, found - head);
                head++;
            }
        }

        private void prune() {
            while (head < tail && isNotPending(window[head])) {
                head++;
            }
            if (head == tail) {
                head = 0;
                tail = 0;
                resize(NONE);
            }
        }

        private void resize(long[] to) {
            long more = (long) Long.BYTES * (to.length - window.length);
            windowBytes += more;
            memory.take(more);
            window = to;
        }
    }

    private final LongPredicate acked;
    private final MemoryCharge memory;
    private final Map<Integer, PendingGroup> byHash = new HashMap<>();
    /** The messages that are leased or in a retry delay, and thus block their groups. */
    private final NavigableMap<Long, PendingGroup> out = new TreeMap<>();
    /**
     * The in-flight messages whose message group is not known yet. Nothing is delivered until they are scanned, because
     * they could block any group.
     */
    private final NavigableSet<Long> unknown = new TreeSet<>();

    private final Deque<PendingGroup> free = new ArrayDeque<>();
    /** The message groups that have more pending messages but no offsets left in memory, so that they need a rescan. */
    private final Set<PendingGroup> drained = new LinkedHashSet<>();

    private int known;
    private long end;
    private Optional<ScanRange> scan = Optional.empty();
    private boolean rescanned;
    /** Whether the scan in progress began before {@link #reset}, so that its result must be ignored. */
    private boolean scanIsStale;

    private long windowBytes;

    FifoDeliveryScheduler(long begin, LongPredicate acked, MemoryCharge memory) {
        this.end = begin;
        this.acked = acked;
        this.memory = memory;
    }

    /** Returns the offset below which every message was scanned at least once. */
    long end() {
        return end;
    }

    /**
     * Returns whether the message no longer awaits delivery: it is acknowledged, leased, or matches no connected
     * consumer's filter.
     */
    private boolean isNotPending(long offset) {
        return acked.test(offset) || out.containsKey(offset);
    }

    // ---- scanning ----

    /** Returns whether a scan below the limit is needed. */
    boolean needsScan(long limit) {
        return scan.isEmpty()
                && (!unknown.isEmpty() || !drained.isEmpty() || (end < limit && free.size() < FREE_ENOUGH));
    }

    /**
     * Advances the scan position to the offset without reading the messages in between, which may be millions. They
     * must all be acknowledged.
     */
    void skipTo(long offset) {
        if (scan.isEmpty()) {
            end = Math.max(end, offset);
        }
    }

    /** Returns whether there is memory for more groups. */
    boolean hasMemory() {
        return known < KNOWN_ALWAYS || !memory.isFull();
    }

    /**
     * Starts a scan if one is needed, and returns its range. {@link #scanned} completes the scan.
     *
     * @param base the offset below which all messages are acknowledged
     * @param further whether to scan although enough groups are free, because a consumer accepts none of them
     */
    Optional<ScanRange> scan(long base, long limit, boolean further) {
        if (scan.isPresent()) {
            return Optional.empty();
        }
        end = Math.max(end, base);
        boolean ahead = end < limit && (further || free.size() < FREE_ENOUGH) && hasMemory();
        if (!unknown.isEmpty()) {
            long first = unknown.first();
            Long last = unknown.lower(first + SCAN_MESSAGES);
            scan = Optional.of(new ScanRange(first, (last == null ? first : last) + 1));
        } else if (!drained.isEmpty() && !(ahead && rescanned)) {
            drained.forEach(group -> group.more = Math.max(group.more, base));
            long from = drained.stream().mapToLong(group -> group.more).min().orElse(end);
            scan = Optional.of(new ScanRange(from, end));
            rescanned = true;
        } else if (ahead) {
            scan = Optional.of(new ScanRange(end, limit));
            rescanned = false;
        }
        return scan;
    }

    /**
     * Applies the result of a scan.
     *
     * @param first the offset of the first hash; the messages before it are finished
     * @param hashes the message group hashes of consecutive messages; 0 for a message without a group
     */
    void scanned(long first, List<Integer> hashes) {
        long from = scan.orElseThrow().from;
        scan = Optional.empty();
        if (scanIsStale) {
            scanIsStale = false;
            return;
        }
        int windowMax = memory.isFull() ? WINDOW : WINDOW_MAX;
        long to = Math.max(from, first + hashes.size());
        boolean ahead = from <= end;
        for (long offset : List.copyOf(unknown.subSet(first, to))) {
            unknown.remove(offset);
            memory.release(OUT_BYTES);
            PendingGroup group = group(hashes.get((int) (offset - first)));
            give(group, offset);
            reclassify(group);
        }
        for (int i = 0; i < hashes.size(); i++) {
            long offset = first + i;
            if (isNotPending(offset)) {
                continue;
            }
            if (offset < end) {
                foundAgain(hashes.get(i), offset, from, windowMax);
            } else if (ahead) {
                found(group(hashes.get(i)), offset);
            }
        }
        if (ahead) {
            end = Math.max(end, to);
        }
        for (PendingGroup group : List.copyOf(drained)) {
            if (from <= group.more && group.more <= to && group.size() < windowMax) {
                group.more = to;
                group.later = to >= end ? 0 : group.later;
            }
            reclassify(group);
        }
    }

    /**
     * Discards the known message groups and scans again from the lowest unacknowledged offset. This is needed when
     * messages that no filter matched become deliverable again.
     */
    void reset(long base) {
        unknown.addAll(out.keySet());
        out.clear();
        byHash.clear();
        free.clear();
        drained.clear();
        memory.release((long) GROUP_BYTES * known + windowBytes);
        known = 0;
        windowBytes = 0;
        end = base;
        scanIsStale = scan.isPresent();
    }

    private PendingGroup group(int hash) {
        return hash == 0 ? newGroup(hash) : byHash.computeIfAbsent(hash, this::newGroup);
    }

    private PendingGroup newGroup(int hash) {
        known++;
        memory.take(GROUP_BYTES);
        return new PendingGroup(hash);
    }

    private void forget(PendingGroup group) {
        if (!group.forgotten) {
            group.forgotten = true;
            known--;
            memory.release(GROUP_BYTES);
            byHash.remove(group.hash, group);
        }
    }

    private void found(PendingGroup group, long offset) {
        if (group.later == 0 && group.size() < WINDOW) {
            group.append(offset);
            list(group);
            return;
        }
        if (group.later == 0) {
            group.more = offset;
        }
        group.later++;
    }

    /**
     * Adds an offset that a rescan has found to its message group's in-memory offsets.
     *
     * @param from the start of the rescan. A group whose in-memory offsets end before it is skipped, because messages
     *     in between would be missed.
     */
    private void foundAgain(int hash, long offset, long from, int windowMax) {
        PendingGroup group = byHash.get(hash);
        if (group != null
                && group.later > 0
                && from <= group.more
                && group.more <= offset
                && group.size() < windowMax) {
            group.append(offset);
            group.more = offset + 1;
            group.later--;
        }
    }

    // ---- delivery ----

    /**
     * Returns whether the message groups of all in-flight messages are known. Nothing may be delivered until they are.
     */
    boolean knowsBlockers() {
        return unknown.isEmpty();
    }

    boolean hasFree() {
        while (!free.isEmpty()) {
            PendingGroup first = free.peekFirst();
            first.prune();
            if (isFree(first)) {
                return true;
            }
            free.pollFirst();
            first.listed = false;
            reclassify(first);
        }
        return false;
    }

    /**
     * Removes and returns the next message group that is ready for delivery. The caller must take a message from it or
     * put it back.
     */
    Optional<PendingGroup> pollFree() {
        if (!hasFree()) {
            return Optional.empty();
        }
        PendingGroup next = free.pollFirst();
        next.listed = false;
        return Optional.of(next);
    }

    /**
     * Chooses the unblocked message group whose first message is the newest that passes the test. Moves that group to
     * the front of the delivery order, and returns the message's offset.
     */
    OptionalLong newestFirst(LongPredicate such) {
        Optional<PendingGroup> newest = free.stream()
                .filter(group -> isFree(group) && such.test(group.window[group.head]))
                .max(Comparator.comparingLong(group -> group.window[group.head]));
        if (newest.isEmpty()) {
            return OptionalLong.empty();
        }
        PendingGroup group = newest.get();
        free.removeLastOccurrence(group);
        free.addFirst(group);
        return OptionalLong.of(group.window[group.head]);
    }

    /** Returns unused groups from {@link #pollFree} to the free list. */
    void putBack(List<PendingGroup> groups) {
        groups.forEach(this::list);
    }

    private static boolean isFree(PendingGroup group) {
        return group.out == 0 && group.size() > 0;
    }

    private void list(PendingGroup group) {
        if (!group.listed && isFree(group)) {
            group.listed = true;
            free.addLast(group);
        }
    }

    /** Records the delivery of a message that {@link PendingGroup#next} returned. */
    void take(PendingGroup group, long offset) {
        group.remove(offset);
        give(group, offset);
        reclassify(group);
    }

    private void give(PendingGroup group, long offset) {
        group.out++;
        out.put(offset, group);
        memory.take(OUT_BYTES);
    }

    /** Returns the lowest other offset that blocks the message group. */
    OptionalLong otherBlocker(long offset, int hash) {
        PendingGroup group = byHash.get(hash);
        return group == null || group.out == 0
                ? OptionalLong.empty()
                : out.entrySet().stream()
                        .filter(entry -> entry.getValue() == group)
                        .mapToLong(Map.Entry::getKey)
                        .filter(held -> held != offset)
                        .findFirst();
    }

    /** Records that a message is leased or in a retry delay, and thus blocks its group. */
    void block(long offset) {
        if (!out.containsKey(offset) && unknown.add(offset)) {
            memory.take(OUT_BYTES);
        }
    }

    /** Records that a message can be redelivered and no longer blocks its group. */
    void unblock(long offset) {
        PendingGroup group = out.remove(offset);
        if (group != null) {
            memory.release(OUT_BYTES);
            group.out--;
            if (offset < end && (group.later == 0 || offset < group.more)) {
                group.insert(offset);
            } else if (offset < end) {
                group.later++;
            }
            reclassify(group);
        } else if (unknown.remove(offset)) {
            // Only the memory needs releasing: if an earlier scan found the message, its message group still lists it
            // as pending.
            memory.release(OUT_BYTES);
        }
    }

    /**
     * Records that the messages from {@code first} to {@code limit - 1} are finished. They are removed lazily from the
     * message groups' pending offsets.
     */
    void done(long first, long limit) {
        NavigableMap<Long, PendingGroup> over = out.subMap(first, true, limit, false);
        NavigableSet<Long> unknownOver = unknown.subSet(first, true, limit, false);
        if (!unknownOver.isEmpty()) {
            memory.release((long) OUT_BYTES * unknownOver.size());
            unknownOver.clear();
        }
        while (!over.isEmpty()) {
            PendingGroup group = over.pollFirstEntry().getValue();
            memory.release(OUT_BYTES);
            group.out--;
            reclassify(group);
        }
    }

    /**
     * Updates a message group's status after a change: it becomes ready for delivery, needs a rescan, or is removed
     * because it has no messages.
     */
    private void reclassify(PendingGroup group) {
        group.prune();
        if (group.size() > 0) {
            drained.remove(group);
            list(group);
        } else if (group.later > 0) {
            drained.add(group);
        } else {
            drained.remove(group);
            if (group.out == 0) {
                forget(group);
            }
        }
    }
}
