package io.argosy.cli.config;

import static io.argosy.cli.config.TopicCase.CLEANUP_POLICY;
import static io.argosy.cli.config.TopicCase.QUEUES;
import static io.argosy.cli.config.TopicCase.TYPE;
import static java.util.Objects.requireNonNull;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.cli.TopicCluster;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.Message;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Prepares, reads and deletes the topics of {@link TopicCase}s through the admin protocol, without any tool's rules. */
final class StoredTopics implements AutoCloseable {

    private final TopicCluster cluster;
    private final AdminClient admin;
    private final Map<String, Group> brokerGroups = new TreeMap<>();

    StoredTopics(TopicCluster cluster) {
        this.cluster = cluster;
        this.admin = cluster.openAdminClient();
        admin.groups().forEach(group -> brokerGroups.put(group.name(), group));
    }

    /** Creates the topic that the case starts from, if any. */
    void prepare(TopicCase change, String topic) {
        if (change.isCreation()) {
            return;
        }
        Map<String, String> existing = change.existing();
        List<String> hosts = change.existingHosts();
        String type = existing.getOrDefault(TYPE, "normal").toUpperCase(Locale.ROOT);
        var create = CreateTopicRequest.newBuilder().setName(topic).setType(TopicType.valueOf("TOPIC_TYPE_" + type));
        if (existing.containsKey(CLEANUP_POLICY)) {
            create.getCompactionBuilder().setCleanupPolicy(CleanupPolicy.CLEANUP_POLICY_COMPACT);
        }

        if (TopicCase.isPinned(existing) && hosts.size() > 1) {
            create.setQueueCount(Integer.parseInt(existing.getOrDefault(QUEUES, "")));
            create.addAllPartitionGroups(hosts);
            admin.request(group(hosts.get(0)), stub -> stub.createTopic(create.build()));
        } else {
            create.setQueueCount(TopicCase.queuesPerHost(existing, hosts.size()));
            hosts.forEach(host -> admin.request(group(host), stub -> stub.createTopic(create.build())));
            if (TopicCase.isPinned(existing)) {
                var pin = AlterTopicRequest.newBuilder().setName(topic).setPin(true);
                admin.request(group(hosts.get(0)), stub -> stub.alterTopic(pin.build()));
            }
        }
        if (change.hasUnreadRecord()) {
            send(topic, create.getType());
        }
    }

    private Group group(String name) {
        return requireNonNull(brokerGroups.get(name));
    }

    private void send(String topic, TopicType type) {
        Message.Builder message = Message.builder(topic, new byte[1]).keys("key");
        if (type == TopicType.TOPIC_TYPE_FIFO) {
            message.messageGroup("key");
        } else if (type == TopicType.TOPIC_TYPE_PRIORITY) {
            message.priority(0);
        }
        try (ArgosyClient client = cluster.openClient();
                var producer = client.producer().build()) {
            producer.send(message.build());
        }
    }

    private Map<String, TopicInfo> copiesOf(String topic) {
        return copiesOf(topic, brokerGroups.keySet());
    }

    Map<String, TopicInfo> copiesOf(String topic, Collection<String> hosts) {
        Map<String, TopicInfo> copies = new TreeMap<>();
        for (String host : hosts) {
            CommandFailure.emptyIfNotFound(() -> admin.forGroup(group(host))
                            .describeTopic(topic, false)
                            .getTopic())
                    .ifPresent(copy -> copies.put(host, copy));
        }
        return copies;
    }

    /**
     * Returns the values that the topic's copies have, by key; empty if it does not exist. It omits the names of the
     * broker groups, which depend on the name of the topic.
     */
    Map<String, Set<String>> read(String topic) {
        Map<String, TopicInfo> copies = copiesOf(topic);
        Map<String, Set<String>> values = new TreeMap<>();
        for (TopicInfo copy : copies.values()) {
            for (TopicSetting setting : TopicSetting.values()) {
                add(values, setting.key(), TopicValues.of(copy).text(setting));
            }
            add(values, "hosts", copies.size());
            add(values, "queues of a host", copy.getQueueCount());
            add(values, "pinned", copy.getPinned());
            // A map of one broker group numbers the partitions as a pin without a map does.
            boolean isMapped = copy.hasPartitionMap()
                    && new PartitionMap(copy.getPartitionMap())
                                    .permittedGroups()
                                    .size()
                            > 1;
            add(values, "mapped", isMapped);
            add(values, "old retention", copy.getOldRetentionMillis());
            add(values, "old size limit", copy.getOldRetentionBytes());
            add(values, "compacts later", copy.getCompactsFromMillis() != 0);
            add(values, "deletes later", copy.getDeletesFromMillis() != 0);
        }
        return values;
    }

    private static void add(Map<String, Set<String>> values, String key, Object value) {
        values.computeIfAbsent(key, first -> new TreeSet<>()).add(value.toString());
    }

    /** Frees the topic's reserve, and keeps the lists that {@code apply} reads short. */
    void delete(String topic) {
        var request = DeleteTopicRequest.newBuilder().setName(topic).setForGood(true);
        copiesOf(topic).forEach((host, copy) -> {
            if (!copy.hasPartitionMap()
                    || new PartitionMap(copy.getPartitionMap()).owner().equals(host)) {
                admin.request(group(host), stub -> stub.deleteTopic(request.build()));
            }
        });
    }

    @Override
    public void close() {
        admin.close();
    }
}
