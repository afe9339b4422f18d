package io.argosy.client.internal.ordered;

import io.argosy.client.internal.send.SendLane;
import java.util.Comparator;
import java.util.List;

/**
 * A lane: a FIFO list of messages for one broker group, which is sent with one request in flight at a time. Guarded by
 * the lock of {@link OrderedSender}.
 */
final class OrderedLane extends SendLane<OrderedMessage> {

    final TopicLaneSelector topic;
    final String brokerGroup;
    /** The index of this object among the topic's parallel send pipelines (lanes) to the same broker group. */
    final int number;

    long waitingBytes;

    /**
     * The number of queues over which the broker distributes message groups, from the last response. While it is 0,
     * messages are sent individually instead of in batches.
     */
    int groupQueues;

    /** Whether a timer is scheduled to check again if the queued messages should be sent. */
    boolean timerArmed;

    /** Whether the queued messages are sent without lingering, for example because a caller is flushing. */
    boolean skipsLinger;

    /**
     * The number of consecutive requests that needed a retry. While it is positive, the next request waits for a
     * backoff delay.
     */
    int retries;

    long retryAtNanos;

    /** The highest {@link OrderedMessage#sequence} that this lane has sent. */
    long sentSequenceMax;

    OrderedLane(TopicLaneSelector topic, String brokerGroup, int number) {
        this.number = number;
        this.topic = topic;
        this.brokerGroup = brokerGroup;
    }

    void add(OrderedMessage send) {
        waiting.addLast(send);
        waitingBytes += send.sizeBytes;
    }

    /** Adds a message ahead of all queued messages. */
    void addFirst(OrderedMessage send) {
        waiting.addFirst(send);
        waitingBytes += send.sizeBytes;
    }

    /**
     * Adds messages that were rerouted from another send pipeline, and sorts all queued messages into the order in
     * which the producer accepted them.
     */
    void merge(List<OrderedMessage> sends) {
        sends.forEach(this::add);
        List<OrderedMessage> sorted = waiting.stream()
                .sorted(Comparator.comparingLong(send -> send.sequence))
                .toList();
        waiting.clear();
        waiting.addAll(sorted);
    }

    OrderedMessage remove() {
        OrderedMessage first = waiting.remove();
        waitingBytes -= first.sizeBytes;
        return first;
    }

    /** Removes and returns the messages that may go to any queue, oldest first. */
    List<OrderedMessage> removeMovable() {
        List<OrderedMessage> taken =
                waiting.stream().filter(send -> send.anyQueue).toList();
        waiting.removeIf(send -> send.anyQueue);
        taken.forEach(send -> waitingBytes -= send.sizeBytes);
        return taken;
    }

    /** Returns a relative measure of how long a new message would wait in this lane. */
    int load() {
        return waiting.size() + (isBusy() ? 1 : 0);
    }
}
