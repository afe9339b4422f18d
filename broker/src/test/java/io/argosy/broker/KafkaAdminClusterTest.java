package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.ONE_DAY;
import static io.argosy.broker.KafkaAdminClient.RETENTION;
import static io.argosy.broker.KafkaAdminClient.assertRejected;
import static io.argosy.broker.KafkaAdminClient.auditEvents;
import static io.argosy.broker.KafkaAdminClient.resource;
import static io.argosy.broker.KafkaAdminClient.topic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.client.Message;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ChangeMembershipRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.FlushMode;
import io.argosy.proto.v1.NoteKind;
import io.argosy.server.listener.ClientLimits;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests admin requests that reach another replica than the one that must execute them. */
@LongRun
final class KafkaAdminClusterTest {
    @Test
    void followersServeTopicRequestsAndDeletionsSurviveAFailover(@TempDir Path directory) throws Exception {
        try (var cluster = LocalCluster.start(directory, 3);
                var kafka = KafkaAdminClient.connect(cluster.broker(1))) {
            int leader = cluster.awaitLeader();
            var first = new TopicPartition("orders", 0);
            var second = new TopicPartition("orders", 1);
            try (var follower = new KafkaTestClient(
                    cluster.broker(leader % 3 + 1).clientAddress().port())) {
                var creation = new CreateTopicsRequestData();
                creation.topics()
                        .add(new CreateTopicsRequestData.CreatableTopic()
                                .setName("orders")
                                .setNumPartitions(2)
                                .setReplicationFactor((short) 3));
                assertThat(follower.<CreateTopicsResponseData>call(creation, 7)
                                .topics()
                                .find("orders")
                                .topicId())
                        .isEqualTo(kafka.describe("orders").topicId());

                var description = new DescribeConfigsRequestData()
                        .setResources(List.of(new DescribeConfigsRequestData.DescribeConfigsResource()
                                .setResourceType(ConfigResource.Type.TOPIC.id())
                                .setResourceName("orders")
                                .setConfigurationKeys(List.of(RETENTION))));
                for (int i = 0; i < 10; i++) {
                    kafka.set("orders", Map.of(RETENTION, ONE_DAY + i, "min.insync.replicas", "2"), false)
                            .get();
                    assertThat(follower.<DescribeConfigsResponseData>call(description, 4)
                                    .results()
                                    .get(0)
                                    .configs()
                                    .get(0)
                                    .value())
                            .isEqualTo(ONE_DAY + i);
                }

                for (String group : List.of("kept", "before", "after")) {
                    kafka.commit(group, first, second);
                }
                assertThat(follower.<ListGroupsResponseData>call(new ListGroupsRequestData(), 0))
                        .isEqualTo(new ListGroupsResponseData());
                assertThat(follower.<DescribeGroupsResponseData>call(
                                        new DescribeGroupsRequestData().setGroups(List.of("kept")), 5)
                                .groups()
                                .get(0)
                                .errorCode())
                        .isEqualTo(Errors.NOT_COORDINATOR.code());
            }
            kafka.deleteGroup("before").get();
            kafka.deleteOffset("kept", first).get();

            cluster.stopBroker(leader);
            kafka.create(new NewTopic("later", 1, (short) 3), false).get();
            kafka.deleteGroup("after").get();
            cluster.startBroker(leader);
            cluster.transferLeadership(leader);
            assertThat(kafka.groups()).containsExactly("kept");
            assertThat(kafka.committed("kept")).containsExactly(second);
        }
    }

    @Test
    void consumerOfAnotherBrokerGroupProtectsAllOffsets(@TempDir Path directory) throws Exception {
        try (var cluster = LocalCluster.start(directory, 1);
                var kafka = KafkaAdminClient.connect(cluster.broker(1))) {
            var local = new TopicPartition("local", 0);
            kafka.create("local", 1).get();
            kafka.commit("billing", local);
            startSecondBrokerGroup(cluster, kafka);
            try (var client = cluster.client();
                    var producer = client.producer().build();
                    var consumer =
                            client.simpleConsumer("billing").subscribe("remote").build()) {
                producer.send(Message.of("remote", new byte[1]));
                await().until(() -> !consumer.receive(1, Duration.ofMinutes(1)).isEmpty());

                assertRejected(kafka.deleteGroup("billing"), Errors.NON_EMPTY_GROUP, "");
                assertThat(kafka.committed("billing")).contains(local);
            }
        }
    }

    @Test
    void resultsNeedSessionMemoryAndReleaseIt(@TempDir Path directory) throws Exception {
        try (var cluster = LocalCluster.start(directory, 1);
                var kafka = KafkaAdminClient.connect(cluster.broker(1))) {
            kafka.create("local", 1).get();
            startSecondBrokerGroup(cluster, kafka);
            kafka.commit("billing", new TopicPartition("remote", 0));
            Broker broker = cluster.broker(1);
            var memory = FieldSupport.extraction()
                    .fieldValue("replica.clientLimits", ClientLimits.class, broker)
                    .sessionMemoryBudget();
            var manyGroups = new DescribeGroupsRequestData().setGroups(Collections.nCopies(200, "billing"));
            var allSizes = new DescribeLogDirsRequestData().setTopics(null);

            // The last quarter is for small reservations, so the request fits but its results do not.
            long quarter = memory.capacityBytes() / 4;
            memory.forceReserve(memory.capacityBytes() - quarter);
            assertThat(closesConnection(broker, manyGroups)).isTrue();
            assertThat(closesConnection(broker, allSizes)).isFalse();

            memory.forceReserve(quarter);
            assertThat(closesConnection(broker, allSizes)).isTrue();
            try (var client = new KafkaTestClient(broker.clientAddress().port())) {
                ListGroupsResponseData list = client.call(new ListGroupsRequestData(), 0);
                assertThat(list.errorCode()).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE.code());
            }

            memory.release(memory.capacityBytes());
            assertThat(closesConnection(broker, manyGroups)).isFalse();
            assertThat(kafka.groups()).containsExactly("billing");
            await().untilAsserted(() -> assertThat(memory.usedBytes()).isZero());
        }
    }

    private static boolean closesConnection(Broker broker, ApiMessage request) {
        try (var client = new KafkaTestClient(broker.clientAddress().port())) {
            client.send(request, 2);
            return client.isClosedByBroker();
        }
    }

    @Test
    void flushSettingsDependOnTheBrokerGroupOfTheTopic(@TempDir Path directory) throws Exception {
        try (var cluster = LocalCluster.start(directory, 1);
                var kafka = KafkaAdminClient.connect(cluster.broker(1))) {
            kafka.create("local", 1).get();
            var _ = startSecondBrokerGroup(cluster, kafka)
                    .changeMembership(ChangeMembershipRequest.newBuilder()
                            .setFlush(FlushMode.FLUSH_MODE_ASYNC)
                            .build());

            kafka.set("local", Map.of("flush.messages", "1"), false).get();
            kafka.set("remote", Map.of("flush.messages", "" + Long.MAX_VALUE), false)
                    .get();
            assertRejected(kafka.set("remote", Map.of("flush.messages", "1"), false), Errors.INVALID_CONFIG, "fsync");
        }
    }

    @Test
    void namedConsumerGroupsAreFoundAmongOthersInAnotherBrokerGroup(@TempDir Path directory) throws Exception {
        try (var cluster = LocalCluster.start(directory, 1);
                var kafka = KafkaAdminClient.connect(cluster.broker(1));
                var client =
                        new KafkaTestClient(cluster.broker(1).clientAddress().port())) {
            startSecondBrokerGroup(cluster, kafka);
            for (String group : List.of("a", "b", "b1", "b2", "b3", "b4", "b5", "c", "d")) {
                kafka.commit(group, new TopicPartition("remote", 0));
            }

            DescribeGroupsResponseData response =
                    client.call(new DescribeGroupsRequestData().setGroups(List.of("", "b", "bb", "c", "e")), 5);

            assertThat(response.groups())
                    .extracting(group -> group.groupState())
                    .containsExactly("Dead", "Empty", "Dead", "Empty", "Dead");
        }
    }

    /** The new broker group hosts the topic "remote". */
    private static AdminGrpc.AdminBlockingStub startSecondBrokerGroup(LocalCluster cluster, KafkaAdminClient kafka)
            throws Exception {
        ReplicaAddresses addresses = LocalCluster.freeAddresses();
        cluster.startGroup("g2", addresses);
        await().untilAsserted(() ->
                assertThat(kafka.admin().describeCluster().nodes().get()).hasSize(2));
        var admin = cluster.admin(addresses.admin());
        var _ = admin.createTopic(CreateTopicRequest.newBuilder()
                .setName("remote")
                .setQueueCount(1)
                .build());
        return admin;
    }

    @Test
    void requestsReachTheBrokerGroupThatHostsTheTopic(@TempDir Path directory) throws Exception {
        try (var cluster = LocalCluster.start(directory, 1);
                var kafka = KafkaAdminClient.connect(cluster.broker(1))) {
            ReplicaAddresses other = LocalCluster.freeAddresses();
            cluster.startGroup("g2", other);
            await().untilAsserted(() ->
                    assertThat(kafka.admin().describeCluster().nodes().get()).hasSize(2));
            for (String host : List.of("g1", "g2")) {
                String name = IntStream.range(0, 100)
                        .mapToObj(i -> "topic-" + i)
                        .filter(topic -> TopicPlacementPolicy.rankGroups(topic, List.of("g1", "g2"), group -> group)
                                .get(0)
                                .equals(host))
                        .findFirst()
                        .orElseThrow();
                kafka.create(name, 1).get();
                assertRejected(kafka.create(name, 1), Errors.TOPIC_ALREADY_EXISTS, name);
                kafka.grow(name, 2, false).get();
                kafka.set(name, Map.of(RETENTION, ONE_DAY), false).get();
                assertThat(kafka.settings(resource(name))).containsEntry(RETENTION, ONE_DAY);

                kafka.commit("billing", new TopicPartition(name, 0), new TopicPartition(name, 1));
                assertThat(kafka.groups()).containsExactly("billing");
                kafka.deleteOffset("billing", new TopicPartition(name, 0)).get();
                assertThat(kafka.committed("billing")).containsExactly(new TopicPartition(name, 1));
                kafka.deleteGroup("billing").get();
                assertThat(kafka.committed("billing")).isEmpty();

                kafka.delete(name).get();
                assertThat(kafka.admin().listTopics().names().get()).isEmpty();
                assertThat(auditEvents(
                                host.equals("g1") ? cluster.admin(1) : cluster.admin(other.admin()),
                                NoteKind.NOTE_KIND_CHANGE))
                        .contains("(anonymous) delete topic topic:" + name);
                kafka.create(name, 1).get();
                kafka.delete(name).get();
            }
        }
    }
}
