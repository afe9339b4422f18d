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
final class MessageGroups {

    /** The initial number of offsets in a group's window. */
    static final int WINDOW = 32;

    /** The size of a refilled window if memory allows: as many messages as fit in one response. */
    static final int WINDOW_MAX = 1024;

    /** The number of free groups at which scanning pauses. */
    private static final int FREE_ENOUGH = 1024;

    /** The number of groups that a queue can always track, even if the shared memory is exhausted. */
    static final int KNOWN_ALWAYS = 64;

    /** Maximum number of messages in one scan. */
    private static final int LOOK_MESSAGES = 4096;

    /** The heap used per group, excluding its window. */
    private static final int GROUP_BYTES = 144;

    private static final int OUT_BYTES = 64;
    private static final long[] NONE = {};

    /** The range of offsets to scan for message groups. */
    record Range(long from, long limit) {}

    /** The pending messages with one message group hash, or a single message without a message group. */
    final class Group {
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

        private Group(int hash) {
            this.hash = hash;
        }

        private int size() {
            return tail - head;
        }

        /** Returns up to {@code max} of the lowest pending offsets. */
        List<Long> next(int max) {
            List<Long> next = new ArrayList<>();
            for (int i = head; i < tail && next.size() < max; i++) {
                if (!isOver(window[i])) {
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

        private void forgetWhatIsOver() {
            while (head < tail && isOver(window[head])) {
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
    private final Share memory;
    private final Map<Integer, Group> byHash = new HashMap<>();
    /** The messages that are leased or in a retry delay, and thus block their groups. */
    private final NavigableMap<Long, Group> out = new TreeMap<>();
    /** The blocking messages whose group is not known yet. No group counts as free until they are scanned. */
    private final NavigableSet<Long> unknown = new TreeSet<>();

    private final Deque<Group> free = new ArrayDeque<>();
    /** The groups whose window is empty although they have more pending messages. */
    private final Set<Group> drained = new LinkedHashSet<>();

    private int known;
    private long end;
    private Optional<Range> look = Optional.empty();
    private boolean lookedBack;
    /** Whether the scan in progress began before {@link #beginAgain}, so that its result must be ignored. */
    private boolean lookIsOld;

    private long windowBytes;

    MessageGroups(long begin, LongPredicate acked, Share memory) {
        this.end = begin;
        this.acked = acked;
        this.memory = memory;
    }

    /** Returns the offset below which every message was scanned at least once. */
    long end() {
        return end;
    }

    /** Returns whether the message is no longer pending, because it is acknowledged, set aside or leased. */
    private boolean isOver(long offset) {
        return acked.test(offset) || out.containsKey(offset);
    }

    // ---- scanning ----

    /** Returns whether a scan below the limit is needed. */
    boolean wantsLook(long limit) {
        return look.isEmpty()
                && (!unknown.isEmpty() || !drained.isEmpty() || (end < limit && free.size() < FREE_ENOUGH));
    }

    /** Skips the scan up to the offset. The messages in between, possibly millions, must be acknowledged. */
    void passOver(long offset) {
        if (look.isEmpty()) {
            end = Math.max(end, offset);
        }
    }

    /** Returns whether there is memory for more groups. */
    boolean hasRoom() {
        return known < KNOWN_ALWAYS || !memory.isFull();
    }

    /**
     * Starts a scan if one is needed, and returns its range. {@link #seen} completes the scan.
     *
     * @param base the offset below which all messages are acknowledged
     * @param further whether to scan although enough groups are free, because a consumer accepts none of them
     */
    Optional<Range> look(long base, long limit, boolean further) {
        if (look.isPresent()) {
            return Optional.empty();
        }
        end = Math.max(end, base);
        boolean ahead = end < limit && (further || free.size() < FREE_ENOUGH) && hasRoom();
        if (!unknown.isEmpty()) {
            long first = unknown.first();
            Long last = unknown.lower(first + LOOK_MESSAGES);
            look = Optional.of(new Range(first, (last == null ? first : last) + 1));
        } else if (!drained.isEmpty() && !(ahead && lookedBack)) {
            drained.forEach(group -> group.more = Math.max(group.more, base));
            long from = drained.stream().mapToLong(group -> group.more).min().orElse(end);
            look = Optional.of(new Range(from, end));
            lookedBack = true;
        } else if (ahead) {
            look = Optional.of(new Range(end, limit));
            lookedBack = false;
        }
        return look;
    }

    /**
     * Applies the result of a scan.
     *
     * @param first the offset of the first hash; the messages before it are finished
     * @param hashes the message group hashes of consecutive messages; 0 for a message without a group
     */
    void seen(long first, List<Integer> hashes) {
        long from = look.orElseThrow().from;
        look = Optional.empty();
        if (lookIsOld) {
            lookIsOld = false;
            return;
        }
        int windowMax = memory.isFull() ? WINDOW : WINDOW_MAX;
        long to = Math.max(from, first + hashes.size());
        boolean ahead = from <= end;
        for (long offset : List.copyOf(unknown.subSet(first, to))) {
            unknown.remove(offset);
            memory.giveBack(OUT_BYTES);
            Group group = group(hashes.get((int) (offset - first)));
            give(group, offset);
            settle(group);
        }
        for (int i = 0; i < hashes.size(); i++) {
            long offset = first + i;
            if (isOver(offset)) {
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
        for (Group group : List.copyOf(drained)) {
            if (from <= group.more && group.more <= to && group.size() < windowMax) {
                group.more = to;
                group.later = to >= end ? 0 : group.later;
            }
            settle(group);
        }
    }

    /** Discards the groups and scans again from the base, because messages that were set aside are pending again. */
    void beginAgain(long base) {
        unknown.addAll(out.keySet());
        out.clear();
        byHash.clear();
        free.clear();
        drained.clear();
        memory.giveBack((long) GROUP_BYTES * known + windowBytes);
        known = 0;
        windowBytes = 0;
        end = base;
        lookIsOld = look.isPresent();
    }

    private Group group(int hash) {
        return hash == 0 ? newGroup(hash) : byHash.computeIfAbsent(hash, this::newGroup);
    }

    private Group newGroup(int hash) {
        known++;
        memory.take(GROUP_BYTES);
        return new Group(hash);
    }

    private void forget(Group group) {
        if (!group.forgotten) {
            group.forgotten = true;
            known--;
            memory.giveBack(GROUP_BYTES);
            byHash.remove(group.hash, group);
        }
    }

    private void found(Group group, long offset) {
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
     * @param from the start of the scan. A group whose window ends before it is skipped, since messages in between
     *     would be missed.
     */
    private void foundAgain(int hash, long offset, long from, int windowMax) {
        Group group = byHash.get(hash);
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

    /** Returns whether the groups of all blocking messages are known. Nothing may be delivered until they are. */
    boolean knowsWhatIsOut() {
        return unknown.isEmpty();
    }

    boolean hasFree() {
        while (!free.isEmpty()) {
            Group first = free.peekFirst();
            first.forgetWhatIsOver();
            if (isFree(first)) {
                return true;
            }
            free.pollFirst();
            first.listed = false;
            settle(first);
        }
        return false;
    }

    /** Removes and returns the next free group. The caller must take a message from it or put it back. */
    Optional<Group> pollFree() {
        if (!hasFree()) {
            return Optional.empty();
        }
        Group next = free.pollFirst();
        next.listed = false;
        return Optional.of(next);
    }

    /**
     * Moves the free group with the newest first message that passes the test to the front, and returns that offset.
     */
    OptionalLong newestFirst(LongPredicate such) {
        Optional<Group> newest = free.stream()
                .filter(group -> isFree(group) && such.test(group.window[group.head]))
                .max(Comparator.comparingLong(group -> group.window[group.head]));
        if (newest.isEmpty()) {
            return OptionalLong.empty();
        }
        Group group = newest.get();
        free.removeLastOccurrence(group);
        free.addFirst(group);
        return OptionalLong.of(group.window[group.head]);
    }

    /** Returns unused groups from {@link #pollFree} to the free list. */
    void putBack(List<Group> groups) {
        groups.forEach(this::list);
    }

    private static boolean isFree(Group group) {
        return group.out == 0 && group.size() > 0;
    }

    private void list(Group group) {
        if (!group.listed && isFree(group)) {
            group.listed = true;
            free.addLast(group);
        }
    }

    /** Records the delivery of a message that {@link Group#next} returned. */
    void take(Group group, long offset) {
        group.remove(offset);
        give(group, offset);
        settle(group);
    }

    private void give(Group group, long offset) {
        group.out++;
        out.put(offset, group);
        memory.take(OUT_BYTES);
    }

    /** Returns the lowest other offset that blocks the message group. */
    OptionalLong heldBeside(long offset, int hash) {
        Group group = byHash.get(hash);
        return group == null || group.out == 0
                ? OptionalLong.empty()
                : out.entrySet().stream()
                        .filter(entry -> entry.getValue() == group)
                        .mapToLong(Map.Entry::getKey)
                        .filter(held -> held != offset)
                        .findFirst();
    }

    /** Records that a message is leased or in a retry delay, and thus blocks its group. */
    void given(long offset) {
        if (!out.containsKey(offset) && unknown.add(offset)) {
            memory.take(OUT_BYTES);
        }
    }

    /** Records that a message can be redelivered and no longer blocks its group. */
    void back(long offset) {
        Group group = out.remove(offset);
        if (group != null) {
            memory.giveBack(OUT_BYTES);
            group.out--;
            if (offset < end && (group.later == 0 || offset < group.more)) {
                group.insert(offset);
            } else if (offset < end) {
                group.later++;
            }
            settle(group);
        } else if (unknown.remove(offset)) {
            // If an earlier scan found the message, its group still has it as pending.
            memory.giveBack(OUT_BYTES);
        }
    }

    /** Records that the messages from {@code first} to {@code limit - 1} are finished. Windows drop them lazily. */
    void done(long first, long limit) {
        NavigableMap<Long, Group> over = out.subMap(first, true, limit, false);
        NavigableSet<Long> unknownOver = unknown.subSet(first, true, limit, false);
        if (!unknownOver.isEmpty()) {
            memory.giveBack((long) OUT_BYTES * unknownOver.size());
            unknownOver.clear();
        }
        while (!over.isEmpty()) {
            Group group = over.pollFirstEntry().getValue();
            memory.giveBack(OUT_BYTES);
            group.out--;
            settle(group);
        }
    }

    /** Reclassifies a group after a change: as free, as drained, or as empty and thus removed. */
    private void settle(Group group) {
        group.forgetWhatIsOver();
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
