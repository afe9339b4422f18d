package io.argosy.broker.state.group;

import java.util.Collections;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * One consumer group's progress in one queue. The applied state and the leader's not yet replicated view are both
 * instances of this class, and are updated by the same {@link ProgressChange}s. Not thread-safe.
 *
 * <p>Every offset is either acknowledged, leased (delivered at least once) or untouched.
 * <pre>
 * base = min offset not acknowledged
 * next = min offset neither acknowledged nor leased;  base <= next
 * </pre>
 * Offsets above {@code nextOffset} can be acknowledged or leased, because a new leader accepts acknowledgements for
 * deliveries that the previous leader never logged (D20).
 */
public final class QueueProgress {

    private static final long NO_OFFSET = -1;

    private AckedOffsets acked;
    private final NavigableMap<Long, Lease> leases;
    private long nextOffset;
    private long pullOffset;
    private boolean hasStartOffset;
    private long minValidReceiptNonce;

    public QueueProgress() {
        acked = new AckedOffsets(0);
        leases = new TreeMap<>();
        pullOffset = NO_OFFSET;
    }

    public QueueProgress(QueueProgress source) {
        acked = new AckedOffsets(source.acked);
        leases = new TreeMap<>(source.leases);
        nextOffset = source.nextOffset;
        pullOffset = source.pullOffset;
        hasStartOffset = source.hasStartOffset;
        minValidReceiptNonce = source.minValidReceiptNonce;
    }

    /** Returns the lowest valid receipt handle nonce: 0 until an offset reset raises it to invalidate handles. */
    public long minValidReceiptNonce() {
        return minValidReceiptNonce;
    }

    /** Returns whether the consumer group's starting offset in this queue has been set. */
    public boolean hasStartOffset() {
        return hasStartOffset;
    }

    public long baseOffset() {
        return acked.baseOffset();
    }

    public long nextOffset() {
        return nextOffset;
    }

    /** Returns the estimated heap size of the acknowledgements above the lowest unacknowledged offset. */
    public long ackedOffsetsMemoryBytes() {
        return acked.memoryBytes();
    }

    AckedOffsets acked() {
        return acked;
    }

    public boolean isAcked(long offset) {
        return acked.contains(offset);
    }

    /** Returns the lowest unacknowledged offset at or above the given one. */
    public long nextUnacked(long from) {
        return acked.nextUnacked(from);
    }

    public Optional<Lease> lease(long offset) {
        return Optional.ofNullable(leases.get(offset));
    }

    public NavigableMap<Long, Lease> leases() {
        return Collections.unmodifiableNavigableMap(leases);
    }

    /** Returns the leases of the offsets in [first, end). */
    public NavigableMap<Long, Lease> leases(long first, long end) {
        return Collections.unmodifiableNavigableMap(leases.subMap(first, true, end, false));
    }

    public OptionalLong pullOffset() {
        return pullOffset == NO_OFFSET ? OptionalLong.empty() : OptionalLong.of(pullOffset);
    }

    /**
     * Returns the offset at which a pull consumer resumes: the committed offset or the first unread message, whichever
     * is later. Returns empty if the consumer group has never read this queue.
     */
    public OptionalLong resumeOffset() {
        return hasStartOffset || pullOffset != NO_OFFSET
                ? OptionalLong.of(Math.max(firstUnreadOffset(), pullOffset))
                : OptionalLong.empty();
    }

    /**
     * Returns whether the consumer group's position in this queue is the offset that a pull consumer committed.
     * Otherwise, the position follows the per-message acknowledgements of push consumers.
     *
     * <p>The committed offset applies in two cases. In the first, acknowledgements were never tracked in this queue. In
     * the second, the committed offset is ahead of the acknowledgements and no message is in flight. The
     * acknowledgements are then only left over from an offset reset or from former push consumers.
     */
    public boolean usesCommittedOffset() {
        return !hasStartOffset || (leases.isEmpty() && pullOffset > baseOffset());
    }

    /** Returns the offset below which every message is acknowledged, skipped, or committed by a pull consumer. */
    long firstUnreadOffset() {
        if (usesCommittedOffset()) {
            return Math.max(baseOffset(), pullOffset);
        }
        long first = baseOffset();
        while (lease(first).filter(Lease::isSkipped).isPresent()) {
            first = nextUnacked(first + 1);
        }
        return first;
    }

    /** Returns whether any message at or above the offset was delivered, acknowledged or committed. */
    boolean hasProgressFrom(long first) {
        return firstUnreadOffset() > first
                || acked.count(first, Long.MAX_VALUE) > 0
                || !leases.tailMap(first, true).isEmpty();
    }

    /** Counts the messages in [from, end) that are not acknowledged, skipped or committed, even if in flight. */
    long countUnread(long from, long end) {
        long first = Math.max(from, firstUnreadOffset());
        if (first >= end) {
            return 0;
        }
        long skipped =
                leases(first, end).values().stream().filter(Lease::isSkipped).count();
        return end - first - acked.count(first, end) - skipped;
    }

    /** Returns the lowest offset at or above the given one that is neither acknowledged nor leased. */
    public long nextUndelivered(long from) {
        long offset = Math.max(from, nextOffset);
        while (true) {
            long candidate = acked.nextUnacked(offset);
            if (!leases.containsKey(candidate)) {
                return candidate;
            }
            offset = candidate + 1;
        }
    }

    void initStartOffset(long base) {
        if (!hasStartOffset) {
            hasStartOffset = true;
            advanceBaseOffset(base);
        }
    }

    public void lease(long first, long end, Lease lease) {
        for (long offset = first; offset < end; offset++) {
            if (!acked.contains(offset)) {
                leases.put(offset, lease);
            }
        }
        advanceNextOffset(first);
    }

    void ack(long first, long end) {
        if (!leases.isEmpty()) {
            leases.subMap(first, true, end, false).clear();
        }
        acked.add(first, end);
        advanceNextOffset(first);
    }

    void advanceBaseOffset(long offset) {
        if (offset > acked.baseOffset()) {
            leases.headMap(offset, false).clear();
            acked.advanceBaseOffset(offset);
            nextOffset = nextUndelivered(acked.baseOffset());
        }
    }

    void seek(long base, long newHandlesFrom) {
        acked = new AckedOffsets(base);
        leases.clear();
        nextOffset = base;
        hasStartOffset = hasStartOffset || pullOffset == NO_OFFSET;
        minValidReceiptNonce = Math.max(minValidReceiptNonce, newHandlesFrom);
        pullOffset = pullOffset == NO_OFFSET ? NO_OFFSET : base;
    }

    void skip(long offset) {
        hasStartOffset = hasStartOffset || pullOffset == NO_OFFSET;
        advanceBaseOffset(offset);
        pullOffset = pullOffset == NO_OFFSET ? NO_OFFSET : Math.max(pullOffset, offset);
    }

    void commitPullOffset(long offset) {
        pullOffset = offset;
    }

    void restore(long base, boolean wasOpened, OptionalLong pull, long oldHandlesFrom) {
        minValidReceiptNonce = oldHandlesFrom;
        acked = new AckedOffsets(base);
        hasStartOffset = wasOpened;
        pullOffset = pull.orElse(NO_OFFSET);
        nextOffset = base;
    }

    void restoreLease(long offset, Lease lease) {
        leases.put(offset, lease);
    }

    /** Recomputes the lowest offset that is neither acknowledged nor leased. Call this after loading both. */
    void onRestored() {
        nextOffset = nextUndelivered(acked.baseOffset());
    }

    private void advanceNextOffset(long touchedFrom) {
        if (touchedFrom <= nextOffset) {
            nextOffset = nextUndelivered(nextOffset);
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof QueueProgress that && describe().equals(that.describe());
    }

    @Override
    public int hashCode() {
        return describe().hashCode();
    }

    @Override
    public String toString() {
        return describe();
    }

    private String describe() {
        StringBuilder text = new StringBuilder("opened=" + hasStartOffset + " handles=" + minValidReceiptNonce
                + " base=" + baseOffset() + " next=" + nextOffset + " pull=" + pullOffset + " acked=");
        OptionalLong first = acked.nextAcked(0);
        while (first.isPresent()) {
            long end = acked.nextUnacked(first.getAsLong());
            text.append(first.getAsLong()).append('-').append(end - 1).append(',');
            first = acked.nextAcked(end);
        }
        return text.append(" leases=").append(leases).toString();
    }
}
