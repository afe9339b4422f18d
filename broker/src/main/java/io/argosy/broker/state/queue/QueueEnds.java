package io.argosy.broker.state.queue;

/** What a queue holds now: offsets from the first to before the last end. Any thread; may look into the store. */
public interface QueueEnds {

    /** Lowest offset that can still be read; equals {@link #maxOffset} if the queue is empty. 0 for unknown queues. */
    long minOffset(int topicId, int queueId);

    /** The offset after the last message that can be read; 0 for unknown queues. */
    long maxOffset(int topicId, int queueId);
}
