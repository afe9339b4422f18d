package io.argosy.cli.migrate.source;

import java.util.Comparator;

/** A queue of one RocketMQ broker. */
public record SourceQueue(String topic, int id) implements Comparable<SourceQueue> {

    private static final Comparator<SourceQueue> ORDER =
            Comparator.comparing(SourceQueue::topic).thenComparingInt(SourceQueue::id);

    @Override
    public int compareTo(SourceQueue other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return "queue " + id + " of topic '" + topic + "'";
    }
}
