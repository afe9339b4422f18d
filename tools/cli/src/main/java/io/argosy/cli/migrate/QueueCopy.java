package io.argosy.cli.migrate;

import io.argosy.cli.migrate.CopyProgress.Position;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceQueue;
import java.util.Optional;

/** A queue of RocketMQ and its copy, as of one request to Argosy. */
record QueueCopy(Origin origin, TargetTopic part, int queueId, Position progress, long beginMillis) {

    /** Identifies the queue in RocketMQ. */
    record Origin(String broker, SourceQueue queue) {

        @Override
        public String toString() {
            return queue + " on broker " + broker;
        }
    }

    long startOffset() {
        return part.state().getStartOffsets(queueId);
    }

    long endOffset() {
        return part.state().getEndOffsets(queueId);
    }

    /**
     * Returns a sentence with the remedy if copying more cannot make an unopened copy equal to its source.
     *
     * @param source must have been read after this copy
     */
    Optional<String> mismatchWith(SourceBroker.Bounds source) {
        if (startOffset() <= source.start() && endOffset() <= source.end()) {
            return Optional.empty();
        }
        String remedy = endOffset() > source.end()
                ? "; "
                : ". The copy was truncated, or a new master has older messages than the former one. Wait until"
                        + " RocketMQ has deleted the messages below offset " + startOffset() + ", or ";
        return Optional.of(origin + " has the offsets " + source.start() + " to " + source.end()
                + ", but its copy has " + startOffset() + " to " + endOffset() + ", so it cannot be cut over" + remedy
                + TopicCopy.restartAdvice(part.name()));
    }

    /** Returns the offset from which the stored messages have yet to be compared with their source. */
    long verifiedOffset() {
        return Math.max(startOffset(), progress.verifiedOffset());
    }
}
