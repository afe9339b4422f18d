package io.argosy.broker.state.group;

import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;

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

    /**
     * The lowest valid receipt nonce after an offset reset that omits queues of an unread topic. Such a reset has no handles to
     * invalidate, and the value tells it from the reset of a queue that was read. Real nonces begin with a Raft term.
     */
    public static final long NONCE_OF_RESET_AMONG_UNREAD_QUEUES = 1;

    private static final long NO_OFFSET = -1;

    private AckedOffsets acked;
    private final LeaseRanges leases;
    private long nextOffset;
    private long pullOffset;
    private boolean hasStartOffset;
    private boolean onlyReset;
    private long minValidReceiptNonce;
    private ExpiredCounts expiredCounts = ExpiredCounts.NONE;

    public QueueProgress() {
        acked = new AckedOffsets(0);
        leases = new LeaseRanges();
        pullOffset = NO_OFFSET;
    }

    public QueueProgress(QueueProgress source) {
        acked = new AckedOffsets(source.acked);
        leases = new LeaseRanges(source.leases);
        expiredCounts = source.expiredCounts;
        nextOffset = source.nextOffset;
        pullOffset = source.pullOffset;
        hasStartOffset = source.hasStartOffset;
        onlyReset = source.onlyReset;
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

    /**
     * Like {@link #hasStartOffset}, but false if an offset reset and offset commits explain all the progress. These can
     * hide earlier leases, so the result must not decide where a consumer starts.
     */
    public boolean wasReadWithLeases() {
        boolean wasReset = minValidReceiptNonce != 0;
        return hasStartOffset && (!wasReset || pullOffset == NO_OFFSET || hasProgressFrom(pullOffset));
    }

    /** Returns whether the queue has a start offset that no offset reset alone explains. */
    public boolean hasLeasingStart() {
        return hasStartOffset && !onlyReset;
    }

    /** Returns whether a skip to the offset would move the position of leasing consumers, or that of pull consumers. */
    public boolean hasPositionBefore(long offset) {
        return (hasStartOffset && baseOffset() < offset) || (pullOffset != NO_OFFSET && pullOffset < offset);
    }

    /** Returns whether an offset reset has set the start offset, and nothing was leased or acknowledged since. */
    boolean isOnlyReset() {
        return onlyReset;
    }

    void markOnlyReset() {
        onlyReset = true;
    }

    /** Returns false if this only records that Kafka consumers have subscribed. */
    public boolean hasPosition() {
        return resumeOffset().isPresent() || hasProgressFrom(0);
    }

    /** Returns whether the position fixes the start in the topic, so that a queue without one must have been added later. */
    public boolean fixesTopicStart() {
        return hasPosition() && !isResetAmongUnreadQueues();
    }

    /** Returns whether an offset reset has set the position, and no consumer has leased or committed anything since. */
    public boolean hasOnlyResetPosition() {
        return onlyReset || isResetAmongUnreadQueues();
    }

    /** Returns whether a consumer has set or changed the position. */
    public boolean hasConsumerPosition() {
        return hasPosition() && !hasOnlyResetPosition();
    }

    /** A reset that omits queues of an unread topic stores a committed offset, and no start offset. */
    private boolean isResetAmongUnreadQueues() {
        return !hasStartOffset
                && minValidReceiptNonce == NONCE_OF_RESET_AMONG_UNREAD_QUEUES
                && pullOffset == baseOffset();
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

    /** Complete only in the applied state: the leader's view does not count moves to the dead-letter queue. */
    ExpiredCounts expiredCounts() {
        return expiredCounts;
    }

    void countExpired(ExpiredCounts more) {
        expiredCounts = expiredCounts.plus(more);
    }

    public long countUnacked(long from, long end) {
        long first = Math.max(from, baseOffset());
        return Math.max(0, end - first) - acked.count(first, end);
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

    /** Returns the lowest offset with a lease at or above the given one, or {@link Long#MAX_VALUE}. */
    long nextLeased(long from) {
        return leases.nextLeased(from);
    }

    public Optional<Lease> lease(long offset) {
        return leases.rangeAt(offset).map(LeaseRanges.Range::lease);
    }

    /** Returns an offset up to which the messages share the lease of the given one, which must have a lease. */
    long endOfLease(long offset) {
        return leases.rangeAt(offset).orElseThrow().end();
    }

    public boolean hasLeases() {
        return !leases.isEmpty();
    }

    /** Returns a copy of the leases with one entry per message. {@link #leaseRanges()} is much cheaper. */
    public NavigableMap<Long, Lease> leases() {
        NavigableMap<Long, Lease> byOffset = new TreeMap<>();
        for (LeaseRanges.Range range : leaseRanges()) {
            range.offsets().forEach(offset -> byOffset.put(offset, range.lease()));
        }
        return byOffset;
    }

    public List<LeaseRanges.Range> leaseRanges() {
        return leaseRanges(0, Long.MAX_VALUE);
    }

    /** Returns a copy of the leases of the offsets in [first, end), as the longest possible ranges. */
    List<LeaseRanges.Range> leaseRanges(long first, long end) {
        return leases.within(first, end);
    }

    /** Counts the offsets in [first, end) that have a selected lease. */
    public int countLeases(long first, long end, Predicate<Lease> selected) {
        int count = 0;
        for (LeaseRanges.Range range : leaseRanges(first, end)) {
            count += selected.test(range.lease()) ? range.count() : 0;
        }
        return count;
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

    /** Returns whether consumers have leased messages, and no committed offset has replaced their position. */
    boolean followsLeases() {
        return !usesCommittedOffset() && !onlyReset;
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

    /** Returns the offsets after {@link #firstUnreadOffset} that are read. The caller must not change the set. */
    OffsetSet readOutOfOrder() {
        return usesCommittedOffset() ? new OffsetSet() : acked.aboveBaseOffset();
    }

    /** Returns the offset after the last message that was read or delivered. */
    long readEndOffset() {
        return Math.max(Math.max(firstUnreadOffset(), readOutOfOrder().endOffset()), leases.endOffset());
    }

    /** Returns whether any message at or above the offset was delivered, acknowledged or committed. */
    boolean hasProgressFrom(long first) {
        return firstUnreadOffset() > first
                || acked.count(first, Long.MAX_VALUE) > 0
                || leases.nextLeased(first) != Long.MAX_VALUE;
    }

    /** Counts the messages in [from, end) that are not acknowledged, skipped or committed, even if in flight. */
    long countUnread(long from, long end) {
        long first = Math.max(from, firstUnreadOffset());
        if (first >= end) {
            return 0;
        }
        return countUnacked(first, end) - countLeases(first, end, Lease::isSkipped);
    }

    /** Returns the lowest offset at or above the given one that is neither acknowledged nor leased. */
    public long nextUndelivered(long from) {
        long offset = Math.max(from, nextOffset);
        while (true) {
            long candidate = acked.nextUnacked(offset);
            Optional<LeaseRanges.Range> leased = leases.rangeAt(candidate);
            if (leased.isEmpty()) {
                return candidate;
            }
            offset = leased.get().end();
        }
    }

    /** Returns the end of the consecutive undelivered offsets that begin at {@code first}, at most {@code limit}. */
    public long endOfUndelivered(long first, long limit) {
        return Math.min(leases.nextLeased(first), endOfUnacked(first, limit));
    }

    private long endOfUnacked(long first, long limit) {
        return limit == first + 1
                ? limit
                : Math.min(limit, acked.nextAcked(first).orElse(limit));
    }

    void initStartOffset(long base) {
        if (!hasStartOffset) {
            hasStartOffset = true;
            advanceBaseOffset(base);
        }
    }

    public void lease(long first, long end, Lease lease) {
        onlyReset = false;
        long from = acked.nextUnacked(first);
        while (from < end) {
            long to = endOfUnacked(from, end);
            leases.put(from, to, lease);
            from = to == end ? end : acked.nextUnacked(to);
        }
        advanceNextOffset(first);
    }

    void ack(long first, long end) {
        onlyReset = false;
        leases.remove(first, end);
        acked.add(first, end);
        advanceNextOffset(first);
    }

    void advanceBaseOffset(long offset) {
        if (offset > acked.baseOffset()) {
            leases.remove(0, offset);
            acked.advanceBaseOffset(offset);
            nextOffset = nextUndelivered(acked.baseOffset());
        }
    }

    void seek(long base, long newHandlesFrom, long keptEndOffset) {
        if (keptEndOffset > base) {
            acked.removeFrom(keptEndOffset);
            acked.advanceBaseOffset(base);
        } else {
            acked = new AckedOffsets(base);
        }
        leases.clear();
        nextOffset = acked.baseOffset();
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

    void restoreLeases(long first, long end, Lease lease) {
        leases.put(first, end, lease);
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
        return text.append(" leases=").append(leaseRanges()).toString();
    }
}
