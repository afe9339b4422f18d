package io.argosy.cli.migrate.plan;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.BrokerMapping;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.topic.TopicSetting;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Translates the topics of applications. It sets no permission, because an import and its cut-over control that. */
final class TopicsPlanner {

    private static final long RETENTION_HOURS_MAX = 3660 * 24;

    private final MigrationPlan plan;
    private final SourceCluster source;
    private final BrokerMapping mapping;
    private final boolean namesBrokerGroups;
    private final Map<String, Map<String, String>> settingsByBroker;

    TopicsPlanner(
            MigrationPlan plan,
            SourceCluster source,
            BrokerMapping mapping,
            boolean namesBrokerGroups,
            Map<String, Map<String, String>> settingsByBroker) {
        this.plan = plan;
        this.source = source;
        this.mapping = mapping;
        this.namesBrokerGroups = namesBrokerGroups;
        this.settingsByBroker = settingsByBroker;
    }

    void addAll() {
        Map<String, Map<String, SourceTopic>> topics = new TreeMap<>();
        source.brokers()
                .forEach((name, broker) -> broker.topics().values().stream()
                        .filter(SourceTopic::isOfApplications)
                        .forEach(topic -> topics.computeIfAbsent(topic.name(), first -> new TreeMap<>())
                                .put(name, topic)));
        plan.section("topics");
        topics.forEach((name, byBroker) -> {
            try {
                obstacle(name, byBroker)
                        .ifPresentOrElse(reason -> plan.omit("topic", name, reason), () -> add(name, byBroker));
            } catch (SourceException e) {
                if (e.reason() != SourceException.Reason.UNSUPPORTED) {
                    throw e;
                }
                plan.omit("topic", name, e.getMessage());
            }
        });
    }

    private static Optional<String> obstacle(String name, Map<String, SourceTopic> byBroker) {
        for (Map.Entry<String, SourceTopic> part : byBroker.entrySet()) {
            Optional<String> obstacle = part.getValue().isSealed()
                    ? Optional.of("it has no queues, as after the start of a cut-over")
                    : part.getValue().obstacle();
            if (obstacle.isPresent()) {
                return Optional.of("on " + part.getKey() + ", " + obstacle.get());
            }
        }
        if (byBroker.values().stream().map(SourceTopic::isFifo).distinct().count() > 1) {
            return Optional.of(
                    "only some of its brokers have message.type=FIFO; correct that with 'mqadmin updateTopic'");
        }
        return ResourceNames.topicNameError(name)
                .or(() -> Optional.of("Argosy reserves this name")
                        .filter(reason -> !ResourceNames.creatableBySend(name)));
    }

    private void add(String name, Map<String, SourceTopic> byBroker) {
        List<String> order = source.producerOrder(name).stream()
                .filter(byBroker::containsKey)
                .toList();
        List<BrokerMapping.Segment> segments = new ArrayList<>();
        for (String broker : order) {
            segments.add(new BrokerMapping.Segment(
                    broker, Objects.requireNonNull(byBroker.get(broker)).writeQueues()));
        }
        Map<String, Integer> queuesByGroup = new LinkedHashMap<>();
        try {
            mapping.partsOf(name, segments, List.of())
                    .forEach(part -> queuesByGroup.put(part.brokerGroup(), part.queueCount()));
        } catch (CommandFailure changesOrder) {
            plan.omit("topic", name, changesOrder.getMessage());
            return;
        }
        boolean fifo = byBroker.values().stream().anyMatch(SourceTopic::isFifo);
        if (fifo && queuesByGroup.size() > 1) {
            plan.omit(
                    "topic",
                    name,
                    "a FIFO topic must have one broker group; pass --map " + String.join(",", order) + "=GROUP");
            return;
        }
        if (Set.copyOf(queuesByGroup.values()).size() != 1) {
            plan.omit(
                    "topic",
                    name,
                    "a file cannot give broker groups different queue counts " + queuesByGroup
                            + ", so 'follow' creates the topic");
            return;
        }
        ObjectNode entry = plan.section("topics").putObject(name);
        entry.put(
                "queues",
                queuesByGroup.values().stream().mapToInt(Integer::intValue).sum());
        if (namesBrokerGroups) {
            queuesByGroup.keySet().forEach(entry.putArray("broker-group")::add);
        }
        if (fifo) {
            entry.put(TopicSetting.TYPE.key(), "fifo");
        } else if (byBroker.values().stream().anyMatch(SourceTopic::order)) {
            entry.put(TopicSetting.ORDERED.key(), true);
        }
        byBroker.keySet().stream()
                .map(broker -> settingsByBroker.getOrDefault(broker, Map.of()).getOrDefault("fileReservedTime", ""))
                .filter(hours -> hours.matches("[1-9]\\d{0,9}"))
                .mapToLong(Long::parseLong)
                .max()
                .ifPresent(hours ->
                        entry.put(TopicSetting.RETENTION.key(), hours > RETENTION_HOURS_MAX ? "forever" : hours + "h"));
    }
}
