package io.argosy.client.internal.batch;

import io.argosy.client.QueueRef;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.internal.send.InFlightLimiter;
import io.argosy.client.internal.send.Partitioner;
import io.argosy.client.internal.send.SendLane;
import java.util.Optional;

/** The batches that wait to be sent to one queue. Guarded by the lock of {@link InFlightLimiter}. */
final class QueueSendBacklog extends SendLane<SendBatch> {

    final TopicSendBacklogs topic;
    final RouteQueue queue;
    final QueueRef ref;
    /** This backlog's node in its topic's list of ready or lingering backlogs. */
    final IntrusiveList.Link<QueueSendBacklog> link = new IntrusiveList.Link<>(this);
    /** The sequence number of the last batch that was sent. */
    long sequence;
    /** The number of messages assigned to this backlog, which is used to balance the queues. */
    long assigned;

    /**
     * The backlog of the queue that replaced this queue at the same index of the topic's route. Set only if the number
     * of queues stayed the same.
     */
    Optional<Successor> successor = Optional.empty();

    /**
     * The backlog of a queue that replaced another queue in the topic's route.
     *
     * @param sequence that backlog's batch sequence number at the time of the replacement; if its number is higher now,
     *     it has sent a batch since
     */
    record Successor(QueueSendBacklog backlog, long sequence) {}

    QueueSendBacklog(TopicSendBacklogs topic, RouteQueue queue) {
        this.topic = topic;
        this.queue = queue;
        this.ref = Partitioner.ref(queue);
        this.sequence = topic.sequenceOfRemoved;
    }
}
