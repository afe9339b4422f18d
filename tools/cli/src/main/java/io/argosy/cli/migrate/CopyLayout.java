package io.argosy.cli.migrate;

import io.argosy.cli.migrate.BrokerMapping.Part;
import io.argosy.cli.migrate.BrokerMapping.Segment;
import java.util.List;

/**
 * The source of a topic's queues. Each part of the copy stores the whole layout.
 *
 * @param topic the name in RocketMQ. A topic that {@code topic undelete --as} has renamed is no copy any more.
 * @param beginMillis when the copy was begun
 * @param abandoned whether the copy is being deleted, so that no cut-over may use it
 */
record CopyLayout(
        String nameServers, String cluster, String topic, long beginMillis, boolean abandoned, List<Part> parts) {

    static final String KEY = "layout";

    CopyLayout {
        parts = List.copyOf(parts);
    }

    CopyLayout asAbandoned() {
        return new CopyLayout(nameServers, cluster, topic, beginMillis, true, parts);
    }

    List<Segment> segments() {
        return parts.stream().flatMap(part -> part.segments().stream()).toList();
    }
}
