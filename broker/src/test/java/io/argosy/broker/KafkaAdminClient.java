package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ListChangesRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.NotedChange;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/** Kafka's admin client, with the calls that tests repeat. */
record KafkaAdminClient(Admin admin) implements AutoCloseable {
    static final String RETENTION = "retention.ms";
    static final String ONE_DAY = "86400000";

    static KafkaAdminClient connect(Broker broker) {
        return new KafkaAdminClient(
                Admin.create(Map.of("bootstrap.servers", broker.clientAddress().toString())));
    }

    static KafkaAdminClient logIn(Broker broker, String user, String secret) {
        return new KafkaAdminClient(Admin.create(loginSettings(broker, user, secret)));
    }

    static Map<String, Object> loginSettings(Broker broker, String user, String secret) {
        return Map.of(
                "bootstrap.servers",
                broker.clientAddress().toString(),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username='%s' password='%s';"
                        .formatted(user, secret));
    }

    static void assertRejected(KafkaFuture<?> result, Errors error, String reason) {
        assertThatThrownBy(result::get)
                .cause()
                .isInstanceOf(error.exception().getClass())
                .hasMessageContaining(reason);
    }

    static NewTopic topic(String name, int partitions) {
        return new NewTopic(name, partitions, (short) 1);
    }

    static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    KafkaFuture<Void> create(NewTopic topic, boolean validateOnly) {
        return admin.createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(validateOnly))
                .all();
    }

    KafkaFuture<Void> create(String name, int partitions) {
        return create(topic(name, partitions), false);
    }

    KafkaFuture<Void> grow(String name, int partitions, boolean validateOnly) {
        return admin.createPartitions(
                        Map.of(name, NewPartitions.increaseTo(partitions)),
                        new CreatePartitionsOptions().validateOnly(validateOnly))
                .all();
    }

    KafkaFuture<Void> delete(String topic) {
        return admin.deleteTopics(List.of(topic)).all();
    }

    KafkaFuture<Void> set(String topic, Map<String, String> settings, boolean validateOnly) {
        List<AlterConfigOp> changes = settings.entrySet().stream()
                .map(setting -> new AlterConfigOp(
                        new ConfigEntry(setting.getKey(), setting.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        return admin.incrementalAlterConfigs(
                        Map.of(resource(topic), changes), new AlterConfigsOptions().validateOnly(validateOnly))
                .all();
    }

    Map<String, String> settings(ConfigResource resource) throws Exception {
        return only(admin.describeConfigs(List.of(resource)).all()).entries().stream()
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    TopicDescription describe(String topic) throws Exception {
        return only(admin.describeTopics(List.of(topic), new DescribeTopicsOptions().includeAuthorizedOperations(true))
                .allTopicNames());
    }

    ConsumerGroupDescription describeGroup(String group) throws Exception {
        return only(admin.describeConsumerGroups(List.of(group)).all());
    }

    List<String> groups() throws Exception {
        return admin.listGroups().all().get().stream()
                .map(GroupListing::groupId)
                .toList();
    }

    void commit(String group, TopicPartition... partitions) throws Exception {
        admin.alterConsumerGroupOffsets(
                        group,
                        Stream.of(partitions)
                                .collect(Collectors.toMap(partition -> partition, any -> new OffsetAndMetadata(0))))
                .all()
                .get();
    }

    Set<TopicPartition> committed(String group) throws Exception {
        return admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get()
                .keySet();
    }

    KafkaFuture<Void> deleteOffset(String group, TopicPartition partition) {
        return admin.deleteConsumerGroupOffsets(group, Set.of(partition)).all();
    }

    KafkaFuture<Void> deleteGroup(String group) {
        return admin.deleteConsumerGroups(List.of(group)).all();
    }

    int controller() throws Exception {
        return admin.describeCluster().controller().get().id();
    }

    Map<TopicPartition, ReplicaInfo> sizes() throws Exception {
        return only(admin.describeLogDirs(List.of(controller())).allDescriptions())
                .values()
                .iterator()
                .next()
                .replicaInfos();
    }

    private static <K, V> V only(KafkaFuture<Map<K, V>> result) throws Exception {
        return result.get().values().iterator().next();
    }

    /** Makes the client the only member, with this partition, and returns its member ID. */
    static String join(KafkaTestClient client, String group, TopicPartition partition) {
        var request = new JoinGroupRequestData()
                .setGroupId(group)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(600_000)
                .setRebalanceTimeoutMs(600_000);
        request.protocols()
                .add(new JoinGroupRequestData.JoinGroupRequestProtocol()
                        .setName("range")
                        .setMetadata(Utils.toArray(
                                ConsumerProtocol.serializeSubscription(new Subscription(List.of(partition.topic()))))));
        JoinGroupResponseData joined = client.call(request, 3);
        var assignment = new SyncGroupRequestData.SyncGroupRequestAssignment()
                .setMemberId(joined.memberId())
                .setAssignment(Utils.toArray(ConsumerProtocol.serializeAssignment(new Assignment(List.of(partition)))));
        SyncGroupResponseData synced = client.call(
                new SyncGroupRequestData()
                        .setGroupId(group)
                        .setGenerationId(joined.generationId())
                        .setMemberId(joined.memberId())
                        .setAssignments(List.of(assignment)),
                3);
        assertThat(synced.errorCode()).isZero();
        return joined.memberId();
    }

    /** Returns the user, action and resource of each audit event of a kind. */
    static List<String> auditEvents(AdminGrpc.AdminBlockingStub broker, NoteKind kind) {
        return broker.listChanges(ListChangesRequest.newBuilder().addKinds(kind).build()).getChangesList().stream()
                .map(NotedChange::getNote)
                .map(note -> note.getBy().getUser() + " " + note.getAction() + " " + note.getResource())
                .toList();
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
