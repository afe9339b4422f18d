package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.BrokerMapping.Part;
import io.argosy.cli.migrate.BrokerMapping.Segment;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.TopicRetention;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The settings of RocketMQ's topics, by broker and name, as of one request to each broker. */
public record SourceTopics(SourceCluster source, Map<String, NavigableMap<String, SourceTopic>> byBroker) {

    private static final long RETENTION_HOURS_MAX = 3660 * 24;

    public static SourceTopics of(SourceCluster source) {
        Map<String, NavigableMap<String, SourceTopic>> byBroker = new ConcurrentHashMap<>();
        Workers.forEach(source.brokers().values(), broker -> byBroker.put(broker.name(), broker.topics()));
        return new SourceTopics(source, new TreeMap<>(byBroker));
    }

    /** Returns the names of the topics that applications have created. */
    public SortedSet<String> applicationTopics() {
        return byBroker.values().stream()
                .flatMap(topics -> topics.values().stream())
                .filter(SourceTopic::isOfApplications)
                .map(SourceTopic::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the topic's settings by broker. */
    public Map<String, SourceTopic> settingsOf(String topic) {
        Map<String, SourceTopic> settings = new TreeMap<>();
        byBroker.forEach((broker, topics) -> {
            SourceTopic found = topics.get(topic);
            if (found != null) {
                settings.put(broker, found);
            }
        });
        return settings;
    }

    /** Returns the longest {@code fileReservedTime} of the topic's brokers, if they report one. */
    public Optional<Duration> retentionOf(String topic, Function<String, Map<String, String>> settingsOfBroker) {
        return settingsOf(topic).keySet().stream()
                .map(broker -> settingsOfBroker.apply(broker).getOrDefault("fileReservedTime", ""))
                .filter(hours -> hours.matches("[1-9]\\d{0,9}"))
                .map(Long::parseLong)
                .max(Long::compare)
                .map(hours -> hours > RETENTION_HOURS_MAX ? TopicRetention.FOREVER : Duration.ofHours(hours));
    }

    /** Returns whether the broker has answered, and has no such topic. */
    boolean lacks(String broker, String topic) {
        Map<String, SourceTopic> topics = byBroker.get(broker);
        return topics != null && !topics.containsKey(topic);
    }

    /** Returns why the topic cannot be copied. */
    public Optional<String> obstacleOf(String topic) {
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
                return Optional.of(
                        "on " + entry.getKey() + ", " + each.obstacle().get());
            }
            if (each.isSealed()) {
                return Optional.of("it has no queues on broker " + entry.getKey() + ", as after a cut-over. "
                        + UnrecordedSeal.REMEDY);
            }
        }
        if (settings.values().stream().map(SourceTopic::isFifo).distinct().count() > 1) {
            return Optional.of(
                    "only some of its brokers have message.type=FIFO; correct that with 'mqadmin updateTopic'");
        }
        // Producers omit the queues of a read-only broker, so keys would change their queues in Argosy.
        if (settings.values().stream()
                        .map(SourceTopic::clientPermission)
                        .distinct()
                        .count()
                > 1) {
            return Optional.of(
                    "its permission differs between its brokers; correct that with 'mqadmin updateTopicPerm',"
                            + " or delete it from the read-only brokers");
        }
        return nameProblem(topic).or(() -> routeProblem(topic));
    }

    private static Optional<String> nameProblem(String topic) {
        Optional<String> error = ResourceNames.topicNameError(topic);
        if (error.isEmpty() && !ResourceNames.creatableBySend(topic)) {
            return Optional.of("Argosy reserves this name");
        }
        return error;
    }

    private Optional<String> routeProblem(String topic) {
        try {
            source.producerOrder(topic);
            return Optional.empty();
        } catch (SourceException e) {
            if (e.reason() != SourceException.Reason.UNSUPPORTED) {
                throw e;
            }
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the name, type and ordering of the topic in Argosy. Fails if its type does not allow these parts.
     *
     * @param existing the topic that Argosy has already, which keeps its type
     */
    public CreateTopicRequest definitionOf(String topic, List<Part> parts, Optional<TopicInfo> existing) {
        Collection<SourceTopic> settings = settingsOf(topic).values();
        var definition = CreateTopicRequest.newBuilder().setName(topic);
        if (existing.isPresent()) {
            definition
                    .setType(existing.get().getType())
                    .setOrdered(existing.get().getOrdered());
        } else if (settings.stream().anyMatch(SourceTopic::isFifo)) {
            definition.setType(TopicType.TOPIC_TYPE_FIFO);
        } else {
            definition.setOrdered(settings.stream().anyMatch(SourceTopic::order));
        }
        CommandFailure.rejectIfPresent(
                definition.getType() == TopicType.TOPIC_TYPE_FIFO && parts.size() > 1,
                "FIFO topic " + topic + " must be in one broker group; follow it alone, with --map "
                        + parts.stream()
                                .flatMap(part -> part.segments().stream())
                                .map(Segment::broker)
                                .collect(Collectors.joining(","))
                        + "=GROUP");
        return definition.build();
    }

    /** Returns a sentence with the remedy if the topic's brokers or queue counts differ from its copy. A seal is no difference. */
    Optional<String> queueChangeSince(TopicCopy copy) {
        Map<String, Integer> copied = new TreeMap<>();
        copy.layout().segments().forEach(segment -> copied.put(segment.broker(), segment.queueCount()));
        Map<String, Integer> found = new TreeMap<>();
        settingsOf(copy.name())
                .forEach((broker, topic) -> found.put(
                        broker,
                        topic.isSealed()
                                ? copied.getOrDefault(broker, 0)
                                : Math.max(topic.readQueues(), topic.writeQueues())));
        return found.equals(copied)
                ? Optional.empty()
                : Optional.of("topic " + copy.name() + " has the queues " + found
                        + " in RocketMQ, but its copy began with " + copied
                        + ", so it cannot be cut over. Start any broker that is down; otherwise "
                        + copy.restartAdvice());
    }

    /** Returns the topic's queues in the order in which its producers list them. */
    public List<Segment> segmentsOf(String topic) {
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
