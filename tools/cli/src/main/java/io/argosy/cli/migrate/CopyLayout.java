package io.argosy.cli.migrate;

import io.argosy.cli.migrate.BrokerMapping.Part;
import io.argosy.cli.migrate.BrokerMapping.Segment;
import io.argosy.wire.name.ShellQuoting;
import java.util.List;
import java.util.Optional;
import java.util.Set;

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

    /** Returns a sentence with the remedy if a part is in one of these draining broker groups, whose queues producers omit. */
    Optional<String> drainProblem(Set<String> draining) {
        return parts.stream()
                .map(Part::brokerGroup)
                .filter(draining::contains)
                .findFirst()
                .map(brokerGroup -> "topic " + topic + " cannot move to broker group " + brokerGroup
                        + ", which is being drained, so keys would change their queues; run 'argosy broker-group undrain "
                        + ShellQuoting.quoteLastArgument(brokerGroup)
                        + "', or copy the topic to another broker group with --map");
    }

    /** Returns a sentence with the remedy if a broker group has the name of one of the topic's brokers, but begins with the queues of another. */
    Optional<String> broadcastProblem() {
        List<String> brokers = segments().stream().map(Segment::broker).toList();
        return parts.stream()
                .filter(part -> brokers.contains(part.brokerGroup())
                        && !part.segments().getFirst().broker().equals(part.brokerGroup()))
                .findFirst()
                .map(part -> "broadcasting consumers of topic " + topic + " would apply their offsets for broker "
                        + part.brokerGroup() + " to the queues of broker "
                        + part.segments().getFirst().broker()
                        + ", and could skip messages; copy the topic to a broker group of another name with --map");
    }

    List<Segment> segments() {
        return parts.stream().flatMap(part -> part.segments().stream()).toList();
    }
}
