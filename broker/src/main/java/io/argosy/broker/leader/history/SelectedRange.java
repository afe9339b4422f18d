package io.argosy.broker.leader.history;

import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.topic.TopicView;

/** A whole range of the queue index that a job writes to a history file. */
public record SelectedRange(TopicView topic, int queueId, ConsecutiveMessageRange range) {

    /** Messages from before feature level 16 have no size, and count with this one. */
    private static final int UNKNOWN_MESSAGE_BYTES = 1024;

    long estimatedBytes() {
        return range.hasSize() ? range.sizeBytes() : (long) UNKNOWN_MESSAGE_BYTES * range.count();
    }

    SelectedRange with(ConsecutiveMessageRange other) {
        return new SelectedRange(topic, queueId, other);
    }

    boolean isInQueueOf(SelectedRange other) {
        return topic.topicId() == other.topic.topicId() && queueId == other.queueId;
    }
}
