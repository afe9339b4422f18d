package io.argosy.cli.migrate;

import io.argosy.cli.migrate.BrokerMapping.Segment;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.cli.migrate.source.SourceTopic;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The settings of RocketMQ's topics, by broker and name, as of one request to each broker. */
record SourceTopics(SourceCluster source, Map<String, NavigableMap<String, SourceTopic>> byBroker) {

    static SourceTopics of(SourceCluster source) {
        Map<String, NavigableMap<String, SourceTopic>> byBroker = new ConcurrentHashMap<>();
        Workers.forEach(source.brokers().values(), broker -> byBroker.put(broker.name(), broker.topics()));
        return new SourceTopics(source, new TreeMap<>(byBroker));
    }

    /** Returns the names of the topics that applications have created. */
    SortedSet<String> applicationTopics() {
        return byBroker.values().stream()
                .flatMap(topics -> topics.values().stream())
                .filter(SourceTopic::isOfApplications)
                .map(SourceTopic::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the topic's settings by broker. */
    Map<String, SourceTopic> settingsOf(String topic) {
        Map<String, SourceTopic> settings = new TreeMap<>();
        byBroker.forEach((broker, topics) -> {
            SourceTopic found = topics.get(topic);
            if (found != null) {
                settings.put(broker, found);
            }
        });
        return settings;
    }

    /** Returns why the topic cannot be copied. */
    Optional<String> obstacleOf(String topic) {
        Map<String, SourceTopic> settings = settingsOf(topic);
        if (settings.isEmpty()) {
            return Optional.of("RocketMQ has no such topic");
        }
        for (Map.Entry<String, SourceTopic> entry : settings.entrySet()) {
            SourceTopic each = entry.getValue();
            if (!each.isOfApplications()) {
                return Optional.of(
                        "RocketMQ has created it; a cut-over moves the retries and dead letters of its consumer groups");
            }
            if (each.obstacle().isPresent()) {
                return each.obstacle();
            }
            if (each.isSealed()) {
                return Optional.of("it has no queues on broker " + entry.getKey());
            }
        }
        return Optional.empty();
    }

    /** Returns the topic's queues in the order in which its producers list them. */
    List<Segment> segmentsOf(String topic) {
        Map<String, SourceTopic> settings = settingsOf(topic);
        // An orderTopicConf can omit a broker that still has messages.
        return Stream.concat(source.producerOrder(topic).stream(), settings.keySet().stream())
                .distinct()
                .filter(settings::containsKey)
                .map(broker -> new Segment(
                        broker, Objects.requireNonNull(settings.get(broker)).readQueues()))
                .toList();
    }
}
