package io.argosy.broker;

import static io.argosy.broker.KafkaFetchTest.commit;
import static io.argosy.broker.KafkaFetchTest.connect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** OffsetCommit identifies topics by their IDs from version 10 on. */
final class KafkaTopicIdCommitTest {

    @Test
    void commitForADeletedTopicDoesNotReachItsSuccessorInAnyBrokerGroup(@TempDir Path directory) throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1)) {
            List<Broker> hosts = List.of(cluster.broker(1), cluster.startGroup("g0", LocalCluster.freeAddresses()));
            await().until(() -> hosts.stream().allMatch(KafkaTopicIdCommitTest::knowsCoordinatorAndPeer));
            try (KafkaAdminClient kafka = KafkaAdminClient.connect(hosts.get(0))) {
                for (Broker host : hosts) {
                    recreateAndCommit(kafka, hosts, host, "orders" + hosts.indexOf(host));
                }
            }
        }
    }

    private static boolean knowsCoordinatorAndPeer(Broker broker) {
        BrokerGroupCluster groups = broker.leader().brokerGroups().orElseThrow();
        return groups.stored().coordinator().isPresent()
                && groups.stored().listings().size() == 2;
    }

    private static void recreateAndCommit(KafkaAdminClient kafka, List<Broker> brokers, Broker host, String topic)
            throws Exception {
        var create = new CreateTopic(0, topic, 1, Duration.ofDays(1));
        commit(host, create);
        Uuid deleted = kafka.describe(topic).topicId();
        await().untilAsserted(
                        () -> assertThat(commitOffset(brokers, topic, deleted)).contains(Errors.NONE));

        commit(host, new DeleteTopic(0, topic));
        commit(host, create);

        await().untilAsserted(
                        () -> assertThat(commitOffset(brokers, topic, deleted)).contains(Errors.UNKNOWN_TOPIC_ID));
        assertThat(kafka.committed(topic)).isEmpty();
        Uuid successor = kafka.describe(topic).topicId();
        await().untilAsserted(() ->
                assertThat(commitOffset(brokers, topic, successor)).contains(Errors.NONE));
        assertThat(kafka.committed(topic)).containsExactly(new TopicPartition(topic, 0));
    }

    /** Returns the error of each broker, of which one is the coordinator. */
    private static List<Errors> commitOffset(List<Broker> brokers, String group, Uuid topicId) {
        var request = new OffsetCommitRequestData()
                .setGroupId(group)
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setTopicId(topicId)
                        .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(50)))));
        return brokers.stream()
                .map(broker -> {
                    try (var client = connect(broker)) {
                        OffsetCommitResponseData response = client.call(request, 10);
                        return Errors.forCode(
                                response.topics().get(0).partitions().get(0).errorCode());
                    }
                })
                .toList();
    }
}
