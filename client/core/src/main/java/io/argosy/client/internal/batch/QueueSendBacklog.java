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
     * The list node of this queue. Each topic has a list of queues that are ready to send, and a list of queues that
     * wait for more messages (linger). This node is in at most one of them.
     */
    final IntrusiveList.Link<QueueSendBacklog> listNode = new IntrusiveList.Link<>(this);
    /**
     * The sequence number of the last batch that this producer sent to this queue. Brokers use it to detect duplicates.
     */
    long lastBatchSequence;
    /**
     * The number of messages that the producer has assigned to this queue. It is used to spread messages evenly over
     * the topic's queues.
     */
    long assignedMessageCount;

    /**
     * The queue that has replaced this one after a route change, for example because the topic moved to another broker
     * group. The replacement is the queue at the same index in the new route. Empty if there was no such change, or if
     * the number of queues changed.
     */
    Optional<Successor> successor = Optional.empty();

    /**
     * A reference to the queue that has taken an old queue's place in the topic's route.
     *
     * @param lastBatchSequence the new queue's last batch sequence number at the time of the route change; a higher current
     *     number shows that a batch has been sent to the new queue since
     */
    record Successor(QueueSendBacklog backlog, long lastBatchSequence) {}

    QueueSendBacklog(TopicSendBacklogs topic, RouteQueue queue) {
        this.topic = topic;
        this.queue = queue;
        this.ref = Partitioner.toQueueRef(queue);
        this.lastBatchSequence = topic.highestSequenceOfRemovedQueues;
    }
}
