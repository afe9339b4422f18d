package io.argosy.broker.state.queue;

/** The result of applying a publish command, with the offset of each message by its ordinal in the entry. */
public sealed interface PublishOutcome {

    /** Returns the queue offset of a message, whether this entry or an earlier one stored it. */
    default long offset(int ordinal) {
        throw new IllegalStateException("nothing was stored");
    }

    /** All messages were new. */
    record Stored(long baseOffset) implements PublishOutcome {
        @Override
        public long offset(int ordinal) {
            return baseOffset + ordinal;
        }
    }

    /** Some messages were duplicates, whose originals may be in other queues of the topic. */
    final class SomeDuplicates implements PublishOutcome {

        private final long[] offsets;

        SomeDuplicates(long[] offsets) {
            this.offsets = offsets;
        }

        @Override
        public long offset(int ordinal) {
            return offsets[ordinal];
        }
    }

    /**
     * The compact batch is older than one that its producer already stored, so the producer no longer awaits a
     * response.
     */
    record Superseded() implements PublishOutcome {
        @Override
        public long offset(int ordinal) {
            return -1;
        }
    }

    /** Nothing is stored: a compact batch has message groups that do not belong to its queue. */
    record WrongQueue() implements PublishOutcome {}

    /** Nothing is stored: the topic was deleted before this entry, or has no such queue. */
    record NoSuchQueue() implements PublishOutcome {}
}
