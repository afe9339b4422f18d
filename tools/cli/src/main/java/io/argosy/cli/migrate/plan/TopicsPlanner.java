package io.argosy.cli.migrate.plan;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.BrokerMapping;
import io.argosy.cli.migrate.SourceTopics;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.wire.topic.TopicSetting;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Translates the topics of applications. Their permissions are set when their copies begin. */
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
        SourceTopics topics = SourceTopics.of(source);
        plan.section("topics");
        for (String name : topics.applicationTopics()) {
            topics.obstacleOf(name)
                    .ifPresentOrElse(
                            reason -> plan.omit("topic", name, reason),
                            () -> add(name, topics.settingsOf(name), topics.segmentsOf(name)));
        }
    }

    private void add(String name, Map<String, SourceTopic> byBroker, List<BrokerMapping.Segment> segments) {
        List<String> order =
                segments.stream().map(BrokerMapping.Segment::broker).toList();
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
