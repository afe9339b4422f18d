package io.argosy.benchmarks;

import java.util.List;

/**
 * The topics and queues that a benchmark sends to.
 *
 * @param topics the topics, used in round-robin order
 * @param queues the number of queues of each topic
 * @param sendsToEveryQueue true to send to all queues in round-robin order, false to let the client choose
 */
public record SendTargetSelector(List<String> topics, int queues, boolean sendsToEveryQueue) {

    public SendTargetSelector {
        topics = List.copyOf(topics);
    }

    static SendTargetSelector of(String topic, int queues) {
        return new SendTargetSelector(List.of(topic), queues, false);
    }

    String topic(long number) {
        return topics.size() == 1 ? topics.get(0) : topics.get((int) (number % topics.size()));
    }

    int queue(long number) {
        return sendsToEveryQueue ? (int) (number / topics.size() % queues) : Driver.Sender.ANY_QUEUE;
    }
}
