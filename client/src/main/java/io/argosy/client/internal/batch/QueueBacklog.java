package io.argosy.client.internal.batch;

import io.argosy.client.QueueRef;
import io.argosy.client.internal.Queue;
import io.argosy.client.internal.send.Departures;
import io.argosy.client.internal.send.Lane;
import java.util.Optional;

/** What waits for one queue. Guarded by the lock of {@link Departures}. */
final class QueueBacklog extends Lane<SendBatch> {

    final TopicQueues topic;
    final Queue queue;
    final QueueRef ref;
    /** In the ready or in the lingering backlogs of its topic. */
    final IntrusiveList.Link<QueueBacklog> link = new IntrusiveList.Link<>(this);
    /** Of the batch that left last. */
    long sequence;
    /** Messages that were given to this backlog, for an even spread. */
    long assigned;

    /** The backlog that took this one's position in the route, if the number of queues stayed the same. */
    Optional<Successor> successor = Optional.empty();

    /** @param sequence of the successor at that time; it rises when a batch leaves there */
    record Successor(QueueBacklog backlog, long sequence) {}

    QueueBacklog(TopicQueues topic, Queue queue) {
        this.topic = topic;
        this.queue = queue;
        this.ref = ref(queue);
        this.sequence = topic.sequenceOfRemoved;
    }

    static QueueRef ref(Queue queue) {
        return new QueueRef(queue.topic(), queue.group(), queue.queueId());
    }
}
