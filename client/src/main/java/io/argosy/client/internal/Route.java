package io.argosy.client.internal;

import java.util.List;

/**
 * The route of a topic: its queues, in the cluster's fixed order.
 *
 * @param groups the names of the broker groups that host the topic's queues
 */
public record Route(String topic, List<Queue> queues, List<String> groups) {

    public Route {
        queues = List.copyOf(queues);
        groups = List.copyOf(groups);
    }

    public List<Queue> writable() {
        return queues.stream().filter(Queue::writable).toList();
    }
}
