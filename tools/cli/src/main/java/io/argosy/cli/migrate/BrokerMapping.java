package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.source.SourceCluster;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** The option that says which broker group takes the queues of each RocketMQ broker. */
public final class BrokerMapping {

    /** The queues of a topic on one broker. */
    public record Segment(String broker, int queueCount) {}

    /** The queues of a topic in one broker group, which are those of its segments in order. */
    public record Part(String brokerGroup, List<Segment> segments) {

        public Part {
            segments = List.copyOf(segments);
        }

        public int queueCount() {
            return segments.stream().mapToInt(Segment::queueCount).sum();
        }
    }

    @Option(
            names = "--map",
            paramLabel = "BROKER[,...]=GROUP",
            description =
                    "Broker group that takes the queues of these RocketMQ brokers. Can be repeated (default: the broker"
                            + " group that already has a topic of one broker, the one of the same name, or the only one)")
    private List<String> rules = new ArrayList<>();

    /** Returns whether {@code --map} is absent. */
    public boolean isEmpty() {
        return rules.isEmpty();
    }

    boolean names(String broker) {
        return groupsByBroker().containsKey(broker);
    }

    /** Fails with a usage error if a rule is malformed, or names a broker that the cluster lacks. */
    public void validate(SourceCluster source) {
        for (String broker : groupsByBroker().keySet()) {
            CommandFailure.throwUsageErrorIf(
                    !source.brokers().containsKey(broker),
                    "--map names the unknown broker '" + broker + "'; RocketMQ has "
                            + String.join(", ", source.brokers().keySet()));
        }
    }

    private Map<String, String> groupsByBroker() {
        Map<String, String> groups = new HashMap<>();
        for (String rule : rules) {
            String[] sides = rule.split("=", -1);
            CommandFailure.throwUsageErrorIf(
                    sides.length != 2 || sides[1].isBlank(),
                    "invalid --map '" + rule + "': write BROKER=GROUP, such as broker-a,broker-b=g1");
            for (String broker : sides[0].split(",", -1)) {
                CommandFailure.throwUsageErrorIf(
                        groups.put(broker.strip(), sides[1].strip()) != null,
                        "--map names broker '" + broker.strip() + "' twice");
            }
        }
        return groups;
    }

    /**
     * Returns the broker group of a broker.
     *
     * @param brokerGroups the names of Argosy's broker groups; empty if they are unknown
     */
    private String groupOf(String broker, Collection<String> brokerGroups) {
        String group = groupsByBroker()
                .getOrDefault(
                        broker,
                        brokerGroups.size() == 1 ? brokerGroups.iterator().next() : broker);
        CommandFailure.rejectIfPresent(
                !brokerGroups.isEmpty() && !brokerGroups.contains(group),
                "there is no broker group '" + group + "' for RocketMQ's broker " + broker + "; pass --map " + broker
                        + "=GROUP with one of " + String.join(", ", brokerGroups));
        return group;
    }

    /**
     * Returns the parts of a topic. Fails unless producers would list the queues in the same order, so that each key keeps its queue.
     *
     * @param segments in the order in which RocketMQ's producers list them
     */
    public List<Part> partsOf(String topic, List<Segment> segments, Collection<String> brokerGroups) {
        // Argosy's routes list the broker groups by name.
        NavigableMap<String, List<Segment>> byGroup = new TreeMap<>();
        for (Segment segment : segments) {
            String group = groupOf(segment.broker, brokerGroups);
            CommandFailure.rejectIfPresent(
                    !byGroup.isEmpty() && group.compareTo(byGroup.lastKey()) < 0,
                    "keys of topic " + topic + " would change their queues, because its producers list the brokers as "
                            + segments.stream().map(Segment::broker).collect(Collectors.joining(", "))
                            + "; use --map to give them broker groups in alphabetical order, or the same one");
            byGroup.computeIfAbsent(group, absent -> new ArrayList<>()).add(segment);
        }
        return byGroup.entrySet().stream()
                .map(entry -> new Part(entry.getKey(), entry.getValue()))
                .toList();
    }
}
