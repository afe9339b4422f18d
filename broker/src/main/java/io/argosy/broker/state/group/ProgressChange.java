package io.argosy.broker.state.group;

import java.util.Optional;

/**
 * What can happen to the progress of one group in one queue. Unconditional: the leader decides, and every replica
 * applies the change as it is, so that leader, followers and replay reach equal state (R59).
 */
public sealed interface ProgressChange {

    void applyTo(QueueProgress progress);

    /** Both in one, if the next one goes on where this one ends. */
    default Optional<ProgressChange> with(ProgressChange next) {
        if (this instanceof Acked acked && next instanceof Acked more && acked.first + acked.count == more.first) {
            return Optional.of(new Acked(acked.first, acked.count + more.count));
        }
        if (this instanceof Leased leased
                && next instanceof Leased more
                && leased.first + leased.count == more.first
                && leased.lease.equals(more.lease)) {
            return Optional.of(new Leased(leased.first, leased.count + more.count, leased.lease));
        }
        return Optional.empty();
    }

    /** The group has nothing to do with offsets below the base; ignored if it has progress already. */
    record Opened(long base) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.open(base);
        }
    }

    /** Offsets first to first + count - 1 have this lease now: hand-out, change of visibility, release, undo. */
    record Leased(long first, int count, Lease lease) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.lease(first, first + count, lease);
        }
    }

    /** Offsets first to first + count - 1 are done with. */
    record Acked(long first, int count) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.ack(first, first + count);
        }
    }

    /** Nothing below the offset will be delivered any more: the log does not have it. */
    record Advanced(long offset) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.advance(offset);
        }
    }

    /**
     * The group goes on from there, back or ahead: what it knew of the queue is forgotten.
     *
     * @param handlesFrom nonces of receipt handles below this acknowledge nothing any more
     */
    record Sought(long base, long handlesFrom) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.seek(base, handlesFrom);
        }
    }

    /** The group does not want what is before the offset; the rest is as it was. */
    record Skipped(long offset) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.skip(offset);
        }
    }

    /** Where a consumer that pulls by offset says it stands. */
    record PullCommitted(long offset) implements ProgressChange {
        @Override
        public void applyTo(QueueProgress progress) {
            progress.commitPull(offset);
        }
    }
}
