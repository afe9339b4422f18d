package io.argosy.cli.migrate;

import io.argosy.cli.migrate.CopyProgress.Position;
import io.argosy.cli.migrate.source.SourceQueue;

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

    /** Returns the offset from which the stored messages have yet to be compared with their source. */
    long verifiedOffset() {
        return Math.max(startOffset(), progress.verifiedOffset());
    }
}
