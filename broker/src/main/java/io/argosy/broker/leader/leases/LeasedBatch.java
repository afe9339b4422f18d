package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages that were selected for one receive request and leased to its consumer. They are stored as ranges of
 * consecutive offsets that share a lease.
 */
public final class LeasedBatch {

    /** A range of {@code count} consecutive offsets in a queue that share a lease. */
    public record LeasedRange(QueueDeliveryState queue, long firstOffset, int count, Lease lease) {}

    private final boolean resent;
    private final List<LeasedRange> ranges = new ArrayList<>();
    private int messageCount;
    boolean urgent;

    /**
     * @param resent whether these messages are being resent to a client that retried its request. The first response
     *     may have arrived, so the messages must not be given to other consumers if this one fails.
     */
    LeasedBatch(boolean resent) {
        this.resent = resent;
    }

    public boolean resent() {
        return resent;
    }

    /** Returns whether the consumer should not wait for more messages, mainly because those wait for these. */
    public boolean isUrgent() {
        return urgent;
    }

    public List<LeasedRange> ranges() {
        return ranges;
    }

    public boolean isEmpty() {
        return ranges.isEmpty();
    }

    public int messageCount() {
        return messageCount;
    }

    /** Returns the key that identifies the receive request and its retries; 0 if the client never retries a request. */
    long receiveAttemptKey() {
        return AssignmentKeys.detach(ranges.get(0).lease().receiveAttemptHash());
    }

    void add(LeasedRange range) {
        messageCount += range.count;
        int last = ranges.size() - 1;
        if (last >= 0) {
            LeasedRange before = ranges.get(last);
            if (before.queue == range.queue
                    && before.firstOffset + before.count == range.firstOffset
                    && before.lease.equals(range.lease)) {
                ranges.set(
                        last,
                        new LeasedRange(range.queue, before.firstOffset, before.count + range.count, range.lease));
                return;
            }
        }
        ranges.add(range);
    }
}
