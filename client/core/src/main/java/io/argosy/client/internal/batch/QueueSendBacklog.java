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
    /**
     * The list node that links this object into one of its topic's two lists: the queues that are ready to send, or
     * those still waiting for more messages (lingering).
     */
    final IntrusiveList.Link<QueueSendBacklog> link = new IntrusiveList.Link<>(this);
    /**
     * The sequence number of the last batch that this producer sent to this queue. Brokers use it to detect duplicates.
     */
    long sequence;
    /**
     * The number of messages that the producer has assigned to this queue. It is used to spread messages evenly over
     * the topic's queues.
     */
    long assigned;

    /**
     * The queue that has replaced this one after a route change, for example because the topic moved to another broker
     * group. It is the queue at the same index in the new route. Empty unless the old and new routes have the same
     * number of queues.
     */
    Optional<Successor> successor = Optional.empty();

    /**
     * A reference to the queue that has taken an old queue's place in the topic's route.
     *
     * @param sequence the new queue's last batch sequence number at the time of the route change; a higher current
     *     number shows that a batch has been sent to the new queue since
     */
    record Successor(QueueSendBacklog backlog, long sequence) {}

    QueueSendBacklog(TopicSendBacklogs topic, RouteQueue queue) {
        this.topic = topic;
        this.queue = queue;
        this.ref = Partitioner.ref(queue);
        this.sequence = topic.sequenceOfRemoved;
    }
}
