package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.assertRejected;
import static io.argosy.broker.KafkaAdminClient.resource;
import static io.argosy.broker.KafkaAdminClient.topic;
import static io.argosy.broker.OffloadingCluster.DISK_BYTES;
import static io.argosy.broker.OffloadingCluster.TIMEOUT;
import static io.argosy.broker.OffloadingCluster.TOPIC;
import static io.argosy.broker.OffloadingCluster.assertOk;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.server.remoting.RemotingSocket;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The settings and lookups of Kafka's and RocketMQ's tools, in a broker group that has offloaded more than its cache holds. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class OffloadedLookupsTest {

    private static final String REMOTE_STORAGE = "remote.storage.enable";
    private static final int QUERY_MESSAGE = 12;
    private static final int VIEW_MESSAGE = 33;

    @TempDir
    private static Path directory;

    @AutoClose
    private OffloadingCluster group;

    @AutoClose
    private KafkaAdminClient kafka;

    @BeforeAll
    void start() throws Exception {
        group = new OffloadingCluster(directory, 1);
        assertOk(group.withBackup().change(Action.OFFLOAD_ON));
        var keyed = CreateTopicRequest.newBuilder().setName("keyed").setQueueCount(1);
        assertOk(group.admin().createTopic(keyed.build()).getStatus());
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> !group.client.queues("keyed").isEmpty());
        try (Producer producer = group.client.producer().build()) {
            for (String body : List.of("first", "second")) {
                producer.send(
                        Message.builder("keyed", body.getBytes(UTF_8)).keys("k").build());
                group.send(DISK_BYTES / 2);
            }
        }
        group.awaitOffloaded();
        kafka = KafkaAdminClient.connect(group.cluster.broker(1));
    }

    @BeforeEach
    void emptyCache() throws Exception {
        group.emptyCache();
    }

    @Test
    void remoteStorageIsDescribedAsItIsInEffect() throws Exception {
        kafka.create(topic("tiered", 1).configs(Map.of(REMOTE_STORAGE, "true")), false)
                .get();
        kafka.create(topic("copied", 1).configs(kafka.settings(resource("tiered"))), false)
                .get();
        assertThat(kafka.settings(resource(TOPIC))).containsEntry(REMOTE_STORAGE, "true");

        kafka.set("tiered", Map.of("cleanup.policy", "compact"), false).get();

        assertThat(kafka.settings(resource("tiered"))).containsEntry(REMOTE_STORAGE, "false");
        assertRejected(kafka.set("tiered", Map.of(REMOTE_STORAGE, "true"), false), Errors.INVALID_CONFIG, "compacted");
    }

    @ParameterizedTest
    @CsvSource({
        "remote.storage.enable, false, offload all topics",
        "remote.storage.enable, yes, must be one of",
        "remote.log.copy.disable, true, offload all topics",
        "local.retention.ms, 60000, --local-log",
        "local.retention.bytes, -1, --local-log"
    })
    void settingThatContradictsOffloadingIsRejected(String name, String value, String cause) {
        assertRejected(kafka.create(topic("new", 1).configs(Map.of(name, value)), false), Errors.INVALID_CONFIG, cause);
        assertRejected(kafka.set(TOPIC, Map.of(name, value), false), Errors.INVALID_CONFIG, cause);
    }

    private long offset(String topic, OffsetSpec spec) throws Exception {
        var partition = new TopicPartition(topic, 0);
        return kafka.admin()
                .listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .offset();
    }

    @Test
    @Order(1) // Other tests leave index pages in memory, and downloads in flight.
    void earliestLocalFollowsLatestTieredWithoutADownload() throws Exception {
        kafka.create("empty", 1).get();
        long downloadedBytes = group.leader().historyCache().downloadedBytes();

        await().atMost(TIMEOUT).untilAsserted(() -> {
            long localStart = offset(TOPIC, OffsetSpec.earliestLocal());
            assertThat(offset(TOPIC, OffsetSpec.latestTiered())).isEqualTo(localStart - 1);
            var history = group.leader().state().history();
            assertThat(history.offloadedExtentAt(group.topicId(), 0, localStart - 1))
                    .isPresent();
            assertThat(history.offloadedExtentAt(group.topicId(), 0, localStart))
                    .isEmpty();
        });

        assertThat(offset(TOPIC, OffsetSpec.earliest())).isZero();
        assertThat(offset("empty", OffsetSpec.earliestLocal())).isZero();
        assertThat(offset("empty", OffsetSpec.latestTiered())).isEqualTo(-1);
        assertThat(group.leader().historyCache().downloadedBytes()).isEqualTo(downloadedBytes);
    }

    private List<RemotingSocket.Stored> call(int code, Map<String, String> fields) throws Exception {
        group.emptyCache();
        Map<String, String> all = new HashMap<>(fields);
        all.put("topic", "keyed");
        try (var socket =
                new RemotingSocket(group.cluster.broker(1).clientAddress().toString())) {
            return socket.call(code, all, "").messages();
        }
    }

    @Test
    void remotingClientsFindOffloadedMessagesByKeyInATimeRangeAndByEitherId() throws Exception {
        long downloadedBytes = group.leader().historyCache().downloadedBytes();
        assertThat(call(QUERY_MESSAGE, Map.of("key", "k", "beginTimestamp", "1")))
                .isEmpty();
        assertThat(group.leader().historyCache().downloadedBytes()).isEqualTo(downloadedBytes);

        String endMillis = "" + (Long.MAX_VALUE - 1);
        var found = call(QUERY_MESSAGE, Map.of("key", "k", "beginTimestamp", "1", "endTimestamp", endMillis));
        assertThat(found).extracting(RemotingSocket.Stored::body).containsExactly("second", "first");

        RemotingSocket.Stored first = found.get(1);
        assertThat(call(QUERY_MESSAGE, Map.of("key", first.id(), "_UNIQUE_KEY_QUERY", "true")))
                .extracting(RemotingSocket.Stored::body)
                .containsExactly("first");
        long position = HexFormat.fromHexDigitsToLong(first.offsetMessageId(), 16, 32);
        assertThat(call(VIEW_MESSAGE, Map.of("offset", "" + position)))
                .extracting(RemotingSocket.Stored::body)
                .containsExactly("first");
    }
}
