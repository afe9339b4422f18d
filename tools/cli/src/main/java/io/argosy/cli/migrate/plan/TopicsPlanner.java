package io.argosy.cli.migrate.plan;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CommandFailure;
import io.argosy.cli.migrate.BrokerMapping;
import io.argosy.cli.migrate.SourceTopics;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.TopicRetention;
import io.argosy.wire.topic.TopicSetting;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Translates the topics of applications. Their permissions are set when their copies begin. */
final class TopicsPlanner {

    private final MigrationPlan plan;
    private final SourceCluster source;
    private final BrokerMapping mapping;
    private final Map<String, Map<String, String>> settingsByBroker;

    TopicsPlanner(
            MigrationPlan plan,
            SourceCluster source,
            BrokerMapping mapping,
            Map<String, Map<String, String>> settingsByBroker) {
        this.plan = plan;
        this.source = source;
        this.mapping = mapping;
        this.settingsByBroker = settingsByBroker;
    }

    void addAll() {
        SourceTopics topics = SourceTopics.of(source);
        plan.section("topics");
        for (String name : topics.applicationTopics()) {
            topics.obstacleOf(name)
                    .ifPresentOrElse(reason -> plan.omit("topic", name, reason), () -> add(topics, name));
        }
        topics.applicationTopics().stream()
                .map(Namespaces::prefixOf)
                .filter(prefix -> !prefix.isEmpty())
                .distinct()
                .forEach(namespace -> plan.omit(
                        "namespace",
                        namespace,
                        "if its clients send the namespace apart from the topic name, as gRPC clients do, run 'argosy namespace create "
                                + namespace + "'; they otherwise share topics with other namespaces"));
    }

    private void add(SourceTopics topics, String name) {
        List<BrokerMapping.Segment> segments = topics.segmentsOf(name);
        List<BrokerMapping.Part> parts;
        CreateTopicRequest definition;
        try {
            parts = mapping.partsOf(name, segments, List.of());
            definition = topics.definitionOf(name, parts, Optional.empty());
        } catch (CommandFailure unsuitableMapping) {
            plan.omit("topic", name, unsuitableMapping.getMessage());
            return;
        }
        if (topics.settingsOf(name).values().stream().anyMatch(SourceTopic::isMixed)) {
            plan.omit(
                    "message groups of topic",
                    name,
                    "it has message.type=MIXED and becomes a normal topic, to which gRPC producers cannot send a message"
                            + " group; move such messages to a FIFO topic first");
        }
        Map<String, Integer> queuesByGroup = new LinkedHashMap<>();
        parts.forEach(part -> queuesByGroup.put(part.brokerGroup(), part.queueCount()));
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
        if (!mapping.isEmpty()) {
            queuesByGroup.keySet().forEach(entry.putArray("broker-group")::add);
        }
        if (definition.getType() == TopicType.TOPIC_TYPE_FIFO) {
            entry.put(TopicSetting.TYPE.key(), "fifo");
        } else if (definition.getOrdered()) {
            entry.put(TopicSetting.ORDERED.key(), true);
        }
        topics.retentionOf(name, broker -> settingsByBroker.getOrDefault(broker, Map.of()))
                .map(time -> time.equals(TopicRetention.FOREVER) ? "forever" : time.toHours() + "h")
                .ifPresent(text -> entry.put(TopicSetting.RETENTION.key(), text));
    }
}
