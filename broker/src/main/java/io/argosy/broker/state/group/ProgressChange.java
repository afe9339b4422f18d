package io.argosy.broker.state.group;

import java.util.Optional;

/**
 * A change of one consumer group's progress in one queue. The leader decides each change, and every replica applies it
 * unconditionally, so the leader, followers and log replay reach the same state (R59).
 */
public sealed interface ProgressChange
        permits ProgressChange.Opened,
                ProgressChange.Leased,
                ProgressChange.Acked,
                ProgressChange.Advanced,
                ProgressChange.OffsetReset,
                ProgressChange.Skipped,
                ProgressChange.PullCommitted,
                CommittedOffset {

    void applyTo(QueueProgress progress);

    /** Merges adjacent ranges if both changes acknowledge or both set the same lease; otherwise returns empty. */
    default Optional<ProgressChange> merge(ProgressChange next) {
        if (this instanceof Acked acked
                && next instanceof Acked more
                && acked.expired == more.expired
                && acked.firstOffset + acked.count == more.firstOffset) {
            return Optional.of(new Acked(acked.firstOffset, acked.count + more.count, acked.expired));
        }
        if (this instanceof Leased leased
                && next instanceof Leased more
                && leased.firstOffset + leased.count == more.firstOffset
                && leased.lease.equals(more.lease)) {
            return Optional.of(new Leased(leased.firstOffset, leased.count + more.count, leased.lease));
        }
        return Optional.empty();
    }

    /** Sets the consumer group's starting offset in the queue. Ignored if it is already set. */
    record Opened(long baseOffset) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.initStartOffset(baseOffset);
        }
    }

    /**
     * Sets the lease of {@code count} consecutive messages. This records a delivery, a changed visibility timeout, a
     * message that its consumer gave back, or a delivery that never reached its consumer.
     */
    record Leased(long firstOffset, int count, Lease lease) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.lease(firstOffset, firstOffset + count, lease);
        }
    }

    /**
     * Acknowledges {@code count} consecutive offsets.
     *
     * @param expired whether the messages are discarded because their time to live has ended
     */
    record Acked(long firstOffset, int count, boolean expired) implements ProgressChange {

        public Acked(long firstOffset, int count) {
            this(firstOffset, count, false);
        }

        @Override
        public void applyTo(QueueProgress progress) {
            if (expired) {
                progress.countExpired(new ExpiredCounts(0, progress.countUnacked(firstOffset, firstOffset + count)));
            }
            progress.ack(firstOffset, firstOffset + count);
        }
    }

    /** Advances the consumer group to the offset, because earlier messages were deleted from the log. */
    record Advanced(long offset) implements ProgressChange {
        /** Records only that Kafka consumers have subscribed to the topic. */
        public static final Advanced SUBSCRIBED = new Advanced(0);

        /** Records only that the consumer group reads the topic in another broker group. All stored messages count as its unread ones. */
        public static final Advanced READS_IN_PEER = new Advanced(-1);

        @Override
        public void applyTo(QueueProgress progress) {
            progress.advanceBaseOffset(offset);
        }
    }

    /**
     * Resets the consumer group to an earlier or later offset, discarding its acknowledgements and leases in the queue.
     *
     * @param minValidReceiptNonce the lowest nonce (delivery number) that a receipt handle must have after the reset, so that
     *     handles of earlier deliveries become invalid
     * @param keptEndOffset the acknowledgements below this offset stay, because their messages may be gaps; 0 below feature level 23
     */
    record OffsetReset(long baseOffset, long minValidReceiptNonce, long keptEndOffset) implements ProgressChange {

        public OffsetReset(long baseOffset, long minValidReceiptNonce) {
            this(baseOffset, minValidReceiptNonce, 0);
        }

        @Override
        public void applyTo(QueueProgress progress) {
            progress.seek(baseOffset, minValidReceiptNonce, keptEndOffset);
        }
    }

    /** Skips all messages before the offset, and leaves the progress of later messages unchanged. */
    record Skipped(long offset) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.skip(offset);
        }
    }

    /** Records the offset that a pull consumer committed. */
    record PullCommitted(long offset) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.commitPullOffset(offset);
        }
    }
}
