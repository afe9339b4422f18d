package io.argosy.client.internal.ordered;

import io.argosy.client.internal.send.SendLane;
import java.util.Comparator;
import java.util.List;

/**
 * A lane of messages that wait, in order, to be sent to one broker group. Guarded by the lock of {@link OrderedSender}.
 */
final class OrderedLane extends SendLane<OrderedMessage> {

    final TopicLanes topic;
    final String brokerGroup;
    /** The index of this lane among the topic's lanes to the same broker group. */
    final int number;

    long waitingBytes;

    /** The number of queues for message groups, from the last response. While it is 0, messages are not batched. */
    int groupQueues;

    /** Whether a timer is scheduled to reconsider this lane. */
    boolean timerArmed;

    /** Whether the queued messages are sent without lingering, for example because a caller is flushing. */
    boolean skipsLinger;

    /** The number of consecutive requests that need a retry. While it is positive, the lane waits for its backoff. */
    int retries;

    long retryAtNanos;

    /** The highest {@link OrderedMessage#sequence} that this lane has sent. */
    long sentSequenceMax;

    OrderedLane(TopicLanes topic, String brokerGroup, int number) {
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

    /** Adds messages from another lane, and restores the order of acceptance. */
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
