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
 * The message groups of one queue whose messages come in order. While a consumer has a message of a group, or one waits
 * for its next attempt, the rest of the group waits; then its lowest ones go. On the loop.
 *
 * <p>The queue is looked through once, up to {@link #end}, as far as is needed to find groups that are free. Of each
 * group only the next few waiting messages are kept. The others are counted, and looked up again once those few are
 * given out: so a group that is held up costs the same however many messages it has, and the others go on. For each
 * group, and each offset of it below the end that waits:
 *
 * <pre>
 * offset &lt; more:   it is in the window
 * offset >= more:  it is counted in later; later can be too high, never too low
 * </pre>
 */
final class MessageGroups {

    /** Messages that a group keeps at first. */
    static final int WINDOW = 32;

    /** The same once it has used those up, if there is memory: as many as fit into one answer. */
    static final int WINDOW_MAX = 1024;

    /** Free groups that are known: then there is no need to look further. */
    private static final int FREE_ENOUGH = 1024;

    /** Groups that a queue can always know, whatever others take of the memory. */
    static final int KNOWN_ALWAYS = 64;

    /** As many as one look finds. */
    private static final int LOOK_MESSAGES = 4096;

    /** Of heap, beside the window. */
    private static final int GROUP_BYTES = 144;

    private static final int OUT_BYTES = 64;
    private static final long[] NONE = {};

    /** Where to look which message groups there are. */
    record Range(long from, long limit) {}

    /** Messages with one hash, or a single one without a group. */
    final class Group {
        private final int hash;
        /** Ascending: those from head to tail - 1 wait, but for some that are over. */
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

        /** The lowest that wait, at most so many. */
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
    /** Messages that a consumer has, or that wait for their next attempt. */
    private final NavigableMap<Long, Group> out = new TreeMap<>();
    /** The same, of which the group must be looked up first: until then it is not known which groups are free. */
    private final NavigableSet<Long> unknown = new TreeSet<>();

    private final Deque<Group> free = new ArrayDeque<>();
    /** Groups that have used up their window, and have more. */
    private final Set<Group> drained = new LinkedHashSet<>();

    private int known;
    private long end;
    private Optional<Range> look = Optional.empty();
    private boolean lookedBack;
    /** The look that is under way was begun before all was forgotten. */
    private boolean lookIsOld;

    private long windowBytes;

    MessageGroups(long begin, LongPredicate acked, Share memory) {
        this.end = begin;
        this.acked = acked;
        this.memory = memory;
    }

    /** Everything below was looked at once. */
    long end() {
        return end;
    }

    /** It does not wait any more. */
    private boolean isOver(long offset) {
        return acked.test(offset) || out.containsKey(offset);
    }

    // ---- looking ----

    /** It would be good to know more of the queue, up to the limit. */
    boolean wantsLook(long limit) {
        return look.isEmpty()
                && (!unknown.isEmpty() || !drained.isEmpty() || (end < limit && free.size() < FREE_ENOUGH));
    }

    /** All that was not looked at below the offset is acknowledged, perhaps millions. */
    void passOver(long offset) {
        if (look.isEmpty()) {
            end = Math.max(end, offset);
        }
    }

    /** There is memory for more groups. */
    boolean hasRoom() {
        return known < KNOWN_ALWAYS || !memory.isFull();
    }

    /**
     * Begins a look; {@link #seen} ends it.
     *
     * @param base everything below it is finished
     * @param further although enough groups are free: a consumer wants none of them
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
     * What the look found.
     *
     * @param first offset of the first hash; what is before it is done with
     * @param hashes of message groups, in order, 0 without one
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

    /** Some messages wait again that were over: what is known is found again. */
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

    /** @param from where the look began: what a group has between its window and there would be left out */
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

    // ---- giving out ----

    /** Else the queue waits until it is known of which message groups consumers have messages. */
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

    /** The next group of which no consumer has a message; the caller takes something, or puts it back. */
    Optional<Group> pollFree() {
        if (!hasFree()) {
            return Optional.empty();
        }
        Group next = free.pollFirst();
        next.listed = false;
        return Optional.of(next);
    }

    /** Of the free groups that begin with such a message, the one with the newest comes next: returns its offset. */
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

    /** What was taken out and not used is there again. */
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

    /** A consumer gets the message, which {@link Group#next} named. */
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

    /** The lowest other message of the group that a consumer has, or that waits for its next attempt. */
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

    /** A consumer has the message, or it must not be delivered now. */
    void given(long offset) {
        if (!out.containsKey(offset) && unknown.add(offset)) {
            memory.take(OUT_BYTES);
        }
    }

    /** It can be delivered again, with all of its group that no consumer has. */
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
            // If it was found before, its group knows it yet.
            memory.giveBack(OUT_BYTES);
        }
    }

    /**
     * From first to limit - 1: they are not delivered any more. Those that waited are left out when their turn comes.
     */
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

    /** After a change of the group: lists it if it is free, and forgets it if it has nothing. */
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
