package io.argosy.client.internal.ordered;

import io.argosy.client.internal.send.SendLane;
import java.util.Comparator;
import java.util.List;

/**
 * A send pipeline (lane): a FIFO list of messages for one topic and broker group. It has at most one request in flight,
 * which preserves message order. Guarded by the lock of {@link OrderedSender}.
 */
final class OrderedLane extends SendLane<OrderedMessage> {

    final TopicLaneSelector topic;
    final String brokerGroup;
    /** The index of this object among the topic's parallel send pipelines (lanes) to the same broker group. */
    final int laneIndex;

    long queuedBytes;

    /**
     * The number of queues over which the topic's message groups (ordering keys) are hashed, as the broker last
     * reported. The client needs it to compute each message's queue, and so to build batches. While it is unknown (0),
     * messages are sent individually.
     */
    int fifoQueueCount;

    /** Whether a timer is scheduled to check again if the queued messages should be sent. */
    boolean lingerTimerArmed;

    /** Whether the queued messages are sent without lingering, for example because a caller is flushing. */
    boolean skipsLinger;

    /** The consecutive requests that needed a retry. While it is positive, the next request backs off. */
    int retries;

    long retryAtNanos;

    /**
     * The highest {@link OrderedMessage#sequence} among the messages that this send pipeline has sent. A message with a
     * lower number must not be rerouted to this pipeline, because it would arrive out of order.
     */
    long highestSentSequence;

    OrderedLane(TopicLaneSelector topic, String brokerGroup, int laneIndex) {
        this.laneIndex = laneIndex;
        this.topic = topic;
        this.brokerGroup = brokerGroup;
    }

    void add(OrderedMessage send) {
        queuedSends.addLast(send);
        queuedBytes += send.sizeBytes;
    }

    void addFirst(OrderedMessage send) {
        queuedSends.addFirst(send);
        queuedBytes += send.sizeBytes;
    }

    /** Adds messages rerouted from another lane, and restores the order in which the producer accepted them. */
    void merge(List<OrderedMessage> sends) {
        sends.forEach(this::add);
        List<OrderedMessage> sorted = queuedSends.stream()
                .sorted(Comparator.comparingLong(send -> send.sequence))
                .toList();
        queuedSends.clear();
        queuedSends.addAll(sorted);
    }

    OrderedMessage remove() {
        OrderedMessage first = queuedSends.remove();
        queuedBytes -= first.sizeBytes;
        return first;
    }

    /** Removes the messages that can fail over, oldest first: those without a message group or a fixed queue. */
    List<OrderedMessage> removeMessagesEligibleForFailover() {
        List<OrderedMessage> taken =
                queuedSends.stream().filter(send -> send.allowsAnyQueue).toList();
        queuedSends.removeIf(send -> send.allowsAnyQueue);
        taken.forEach(send -> queuedBytes -= send.sizeBytes);
        return taken;
    }

    /** Returns the number of queued messages, plus one if a request is ready or in flight. */
    int outstandingWorkCount() {
        return queuedSends.size() + (isBusy() ? 1 : 0);
    }
}
