package io.argosy.broker.state.queue;

import io.argosy.broker.state.queue.PublishApplier.MessageLocation;
import java.util.BitSet;
import java.util.List;

/**
 * The result of applying a publish command. If messages were stored, it gives the queue offset of each by its position
 * in the log entry.
 */
public sealed interface PublishOutcome {

    /** Returns the message's queue offset; for a duplicate, the offset of the original. */
    default long offset(int ordinal) {
        throw new IllegalStateException("nothing was stored");
    }

    /** All messages were stored at consecutive offsets, starting at {@code baseOffset}. */
    record Stored(long baseOffset) implements PublishOutcome {
        @Override
        public long offset(int ordinal) {
            return baseOffset + ordinal;
        }
    }

    /**
     * Some messages were dropped as duplicates. Each of them reports the offset of its original, which may be in
     * another queue of the topic.
     */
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
     * Nothing is stored: the batch is a late retry, and its producer has already stored a newer batch in this queue.
     * The producer no longer awaits a response.
     */
    record Superseded() implements PublishOutcome {
        @Override
        public long offset(int ordinal) {
            return -1;
        }
    }

    /**
     * Nothing is stored: the batch contains FIFO messages whose message group (ordering key) does not hash to the
     * batch's queue.
     */
    record WrongQueue() implements PublishOutcome {}

    /** Nothing is stored: the topic was deleted before this entry, or has no such queue. */
    record NoSuchQueue() implements PublishOutcome {}

    /**
     * The result for messages whose IDs the application chose.
     *
     * @param locations the location of each message or of its original; see {@link ChosenIdTable#deduplicate}
     * @param duplicates the positions of the messages that were dropped
     */
    record Located(List<MessageLocation> locations, BitSet duplicates) implements PublishOutcome {
        @Override
        public long offset(int ordinal) {
            return locations.get(ordinal).offset();
        }
    }

    /** Nothing is stored: the topic has used up its share of the {@link ChosenIdTable}. */
    record TooManyIds() implements PublishOutcome {}
}
