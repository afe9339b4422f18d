package io.argosy.broker.leader.history;

import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.topic.TopicView;

/** A whole range of the queue index that a job writes to a history file. */
public record SelectedRange(TopicView topic, int queueId, ConsecutiveMessageRange range) {

    /** Messages from before feature level 16 have no size, and count with this one. */
    private static final int UNKNOWN_MESSAGE_BYTES = 1024;

    /** A key's part of the search filter, rounded up. It can exceed the size of a small compressed record. */
    private static final int FILTER_BYTES_PER_KEY = 2;

    public long estimatedBytes() {
        int messages = range.isGap() ? 0 : range.storedCount();
        return (range.hasSize() ? range.storedBytes() : (long) UNKNOWN_MESSAGE_BYTES * messages)
                + (topic.isCompacted() ? FILTER_BYTES_PER_KEY * messages : 0);
    }

    SelectedRange with(ConsecutiveMessageRange other) {
        return new SelectedRange(topic, queueId, other);
    }

    boolean isInQueueOf(SelectedRange other) {
        return topic.topicId() == other.topic.topicId() && queueId == other.queueId;
    }
}
