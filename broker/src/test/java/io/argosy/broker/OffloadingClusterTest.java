package io.argosy.broker;

import static io.argosy.broker.OffloadingCluster.BODY_BYTES;
import static io.argosy.broker.OffloadingCluster.DISK_BYTES;
import static io.argosy.broker.OffloadingCluster.QUEUES;
import static io.argosy.broker.OffloadingCluster.TIMEOUT;
import static io.argosy.broker.OffloadingCluster.TOPIC;
import static io.argosy.broker.OffloadingCluster.assertOk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.LocalHistory;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ChangeBackupRequest;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.proto.v1.PlanTruncationRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SeekGroupResponse;
import io.argosy.proto.v1.TruncateTopicRequest;
import io.argosy.proto.v1.UndeleteRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OffloadingClusterTest {

    @TempDir
    private Path directory;

    @Test
    void everyClientReadsTwiceTheDiskFromTheStoreEvenFromAWipedReplica() throws Exception {
        try (var group = new OffloadingCluster(directory, 3)) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            group.send(2 * DISK_BYTES);
            group.awaitOffloaded();
            assertThat(group.leader().archiver().status().getGapsList()).isEmpty();

            int wiped = group.cluster.awaitLeader() % 3 + 1;
            group.cluster.stopBroker(wiped);
            try (Stream<Path> files =
                    Files.list(LocalCluster.dataDir(directory, wiped).resolve("state"))) {
                for (Path file : files.toList()) {
                    Files.delete(file);
                }
            }
            group.cluster.startBroker(wiped);
            group.cluster.transferLeadership(wiped);
            assertThat(group.leader().state().localHistory().sizeBytes()).isZero();
            assertThat(group.leader().historyCache().downloadedBytes()).isZero();

            for (var reader : group.clients().readers(group.client, "billing").entrySet()) {
                assertThat(reader.getValue().call()).as(reader.getKey()).isEqualTo(group.sent);
                assertThat(group.status().getCachedBytes()).isLessThan(DISK_BYTES * 2 / 3);
            }
        }
    }

    @Test
    void anOutageOfTheStoreDeletesNothingAndIsNoMissingObject() throws Exception {
        var store = new UnmountableStore(directory);
        try (var group = new OffloadingCluster(directory, 1)) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            group.send(DISK_BYTES / 2);
            group.awaitOffloaded();
            group.emptyCache();
            store.unmount();
            await().alias("the alert needs no reader")
                    .atMost(TIMEOUT)
                    .until(() -> !group.status().getProblem().isEmpty());

            try (PullConsumer consumer = group.client.pullConsumer("replay").build()) {
                consumer.assign(group.client.queues(TOPIC).get(0), 0);
                await().atMost(TIMEOUT).untilAsserted(() -> {
                    assertThat(consumer.poll(Duration.ofMillis(100))).isEmpty();
                    assertThat(group.status().getProblem()).contains("cannot download");
                });
                group.send(DISK_BYTES / 2);
                assertThat(group.status().getMissingFiles()).isZero();
                assertThat(group.leader().state().queues().minOffset(group.topicId(), 0))
                        .isZero();

                store.mount();
                var first = await().atMost(TIMEOUT)
                        .pollInSameThread()
                        .until(() -> consumer.poll(Duration.ofMillis(100)), messages -> !messages.isEmpty());
                assertThat(first.get(0).queueOffset()).isZero();
            }
            group.awaitOffloaded();
            assertThat(group.leader().archiver().status().getGapsList()).isEmpty();
            assertThat(group.clients().readWithKafka()).isEqualTo(group.sent);
        }
    }

    /** Replaces the store atomically, because the backup recreates a missing directory. */
    @Test
    void aMissingObjectNamesItsOffsetsAndATruncationPassesIt() throws Exception {
        try (var group = new OffloadingCluster(directory, 1)) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            group.send(DISK_BYTES / 2);
            group.awaitOffloaded();
            group.emptyCache();
            HistoryFile lost = deleteFirstObject(group, group.topicId());

            assertThatThrownBy(() -> group.clients().readWithRemoting())
                    .hasMessageContaining("topic ledger, queue 0, offsets 0 to");
            assertThat(group.status().getMissing()).contains("is missing", "topic ledger, queue 0, offsets 0 to");
            assertThat(group.change(Action.RESET).getMessage()).contains("lacks 1 offloaded file");

            var truncation = TruncateTopicRequest.newBuilder().setName(TOPIC).setTopicId(group.topicId());
            group.leader()
                    .state()
                    .history()
                    .extentsOf(lost.id())
                    .forEach(extent -> truncation.addQueues(TruncateTopicRequest.QueueStart.newBuilder()
                            .setQueueId(extent.queueId())
                            .setOffset(extent.endOffset())));
            assertOk(group.admin().truncateTopic(truncation.build()).getStatus());
            await().atMost(TIMEOUT).until(() -> group.status().getMissingFiles() == 0);
            assertOk(group.change(Action.RESET));
        }
    }

    @Test
    void aMissingObjectNamesOnlyTheMessagesThatRemainAndHowToDeleteThem() throws Exception {
        try (var group = new OffloadingCluster(directory, 1);
                Producer producer = group.client.producer().build()) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            int quietId = group.createTopic(CreateTopicRequest.newBuilder().setName("quiet"));
            int oldId = group.createTopic(CreateTopicRequest.newBuilder().setName("old"));
            for (String topic : List.of("quiet", "quiet", "old")) {
                producer.send(Message.of(topic, new byte[1]));
            }
            group.send(DISK_BYTES / 2);
            group.awaitOffloaded();
            assertOk(group.admin()
                    .deleteTopic(DeleteTopicRequest.newBuilder().setName("old").build())
                    .getStatus());
            group.emptyCache();
            deleteFirstObject(group, oldId);

            truncate(group, "quiet", quietId, 1);
            assertThat(group.change(Action.RESET).getMessage())
                    .contains("topic quiet, queue 0, offsets 1 to 1", "deleted topic old", "topic delete --deleted");

            truncate(group, "quiet", quietId, 2);
            assertThat(group.change(Action.RESET).getMessage()).doesNotContain("quiet");
        }
    }

    private static void truncate(OffloadingCluster group, String topic, int topicId, long offset) throws Exception {
        var request = TruncateTopicRequest.newBuilder()
                .setName(topic)
                .setTopicId(topicId)
                .addQueues(TruncateTopicRequest.QueueStart.newBuilder().setOffset(offset));
        assertOk(group.admin().truncateTopic(request.build()).getStatus());
    }

    @Test
    void switchingConvertsTheFilesInBothDirectionsUnlessTheyDoNotFit() throws Exception {
        try (var group = new OffloadingCluster(directory, 1)) {
            assertThat(group.change(Action.OFFLOAD_ON).getMessage()).contains("argosy backup enable");
            group.withBackup().send(DISK_BYTES * 5 / 8);
            await().atMost(TIMEOUT)
                    .until(() -> !group.manifest()
                            .localFilesIn(HistoryFile.State.LIVE)
                            .isEmpty());

            var tooSmall = ChangeBackupRequest.newBuilder()
                    .setAction(Action.OFFLOAD_ON)
                    .setOffloadLimitBytes(DISK_BYTES / 2);
            assertThat(group.change(tooSmall).getMessage()).contains("keeps only", "--limit");
            assertOk(group.change(ChangeBackupRequest.newBuilder()
                    .setAction(Action.OFFLOAD_ON)
                    .setDryRun(true)));
            assertThat(group.manifest().offloading().enabled()).isFalse();
            assertOk(group.change(Action.OFFLOAD_ON));
            group.awaitOffloaded();
            await().atMost(TIMEOUT)
                    .until(() -> group.leader().state().localHistory().sizeBytes() == 0);
            assertThat(group.change(Action.DISABLE).getMessage()).contains("only copy");

            group.emptyCache();
            assertOk(group.change(Action.OFFLOAD_OFF));
            await().atMost(TIMEOUT)
                    .until(() -> !group.leader().archiver().status().hasOffloading());
            assertThat(group.clients().readWithKafka()).isEqualTo(group.sent);

            assertOk(group.change(Action.OFFLOAD_ON));
            group.send(DISK_BYTES / 2);
            assertThat(group.change(Action.OFFLOAD_OFF).getMessage()).contains("keeps only", "raft.maxBytes");
        }
    }

    @Test
    void theLimitDeletesTheOldestMessagesWithoutADownload() throws Exception {
        try (var group = new OffloadingCluster(directory, 1)) {
            long limitBytes = 3 * DISK_BYTES / 2;
            assertOk(group.withBackup()
                    .change(ChangeBackupRequest.newBuilder()
                            .setAction(Action.OFFLOAD_ON)
                            .setOffloadLimitBytes(limitBytes)));
            group.send(DISK_BYTES);
            group.awaitOffloaded();
            group.emptyCache();
            group.send(DISK_BYTES);

            QueueIndex queues = group.leader().state().queues();
            int topicId = group.topicId();
            await().atMost(TIMEOUT).untilAsserted(() -> {
                long retained = IntStream.range(0, QUEUES)
                        .mapToLong(queue -> queues.maxOffset(topicId, queue) - queues.minOffset(topicId, queue))
                        .sum();
                assertThat(retained * BODY_BYTES).isBetween(limitBytes / 2, limitBytes * 4 / 5);
                assertThat(group.status().getOffloadedBytes()).isLessThan(limitBytes * 3 / 4);
            });
            assertThat(group.leader().historyCache().downloadedBytes()).isZero();
        }
    }

    @Test
    void aDeletedCompactedTopicLeavesTheDiskUntilItIsRestored() throws Exception {
        try (var group = new OffloadingCluster(directory, 1);
                Producer producer =
                        group.client.producer().compression(Compression.NONE).build()) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            int topicId = group.createTopic(BrokerFixtures.compactedTopicRequest("table", 1));
            producer.send(
                    Message.builder("table", new byte[BODY_BYTES]).keys("key").build());
            group.send(DISK_BYTES / 2);
            group.awaitOffloaded();
            LocalHistory local = group.leader().state().localHistory();
            assertThat(local.sizeBytes()).isPositive();

            var deletion = DeleteTopicRequest.newBuilder().setName("table");
            assertOk(group.admin().deleteTopic(deletion.build()).getStatus());
            group.awaitRetention(() -> local.sizeBytes() == 0);

            group.emptyCache();
            var restore = UndeleteRequest.newBuilder().setName("table").setId(topicId);
            assertOk(group.admin().undeleteTopic(restore.build()).getStatus());
            group.awaitRetention(() -> !group.manifest().fileSet().hasOffloaded(topicId));
            assertThat(local.sizeBytes()).isGreaterThan(BODY_BYTES);
        }
    }

    @Test
    void anUnacknowledgedMessageOutlastsAnOutageAndIsThenDeadLettered() throws Exception {
        var store = new UnmountableStore(directory);
        try (var group = new OffloadingCluster(directory, 1);
                Producer producer = group.client.producer().build()) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            var brief = CreateTopicRequest.newBuilder()
                    .setRetentionMillis(Duration.ofHours(1).toMillis());
            int unreadId = group.createTopic(brief.setName("unread"));
            int deliveredId = group.createTopic(brief.setName("delivered"));
            producer.send(Message.of("unread", new byte[1]));
            producer.send(Message.of("delivered", new byte[1]));
            try (SimpleConsumer consumer = group.client
                    .simpleConsumer("billing")
                    .subscribe("delivered")
                    .build()) {
                assertThat(consumer.receive(1, Duration.ofMinutes(10))).hasSize(1);
            }
            group.send(DISK_BYTES / 2);
            group.awaitOffloaded();
            group.emptyCache();
            ReplicatedState state = group.leader().state();

            store.unmount();
            group.cluster.broker(1).advanceTime(Duration.ofHours(2));
            await().atMost(TIMEOUT).until(() -> state.queues().minOffset(unreadId, 0) == 1);
            assertThat(state.queues().minOffset(deliveredId, 0)).isZero();

            store.mount();
            group.cluster.broker(1).advanceTime(Duration.ofHours(1));
            group.awaitRetention(() -> state.queues().minOffset(deliveredId, 0) == 1);
            int deadLettersId =
                    state.topics().topic("%DLQ%billing").orElseThrow().topicId();
            assertThat(state.queues().maxOffset(deadLettersId, 0)).isOne();
        }
    }

    @Test
    void movesThatWaitForTheStoreCostOtherTopicsNoDeadLetter() throws Exception {
        var store = new UnmountableStore(directory);
        try (var group = new OffloadingCluster(directory, 1);
                Producer producer = group.client.producer().build()) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            var brief = CreateTopicRequest.newBuilder()
                    .setRetentionMillis(Duration.ofHours(1).toMillis());
            group.createTopic(brief.setName("expiring"));
            int localId = group.createTopic(brief.setName("local"));
            group.createTopic(CreateTopicRequest.newBuilder().setName("failed"));
            var oneAttempt = ConfigureGroupRequest.newBuilder()
                    .setName("strict")
                    .setCreate(true)
                    .setAttempts(1)
                    .setIfAllFail(IfAllFail.IF_ALL_FAIL_GO_ON);
            assertOk(group.admin().configureGroup(oneAttempt.build()).getStatus());
            List<String> readers = List.of("mail", "audit", "search", "billing");
            List<SimpleConsumer> consumers = new ArrayList<>();
            try {
                consumers.add(holdMessages(group, producer, "failed", 16, "strict"));
                consumers.add(holdMessages(group, producer, "expiring", 100, "a"));
                group.send(DISK_BYTES / 2);
                group.awaitOffloaded();
                producer.send(Message.of("local", new byte[1]));
                for (String reader : readers) {
                    consumers.add(holdMessages(group, producer, "local", 0, reader));
                }
                group.emptyCache();
                ReplicatedState state = group.leader().state();

                store.unmount();
                group.cluster.broker(1).advanceTime(Duration.ofHours(2));
                assertThat(consumers.getFirst().receive(1, Duration.ofMinutes(10)))
                        .isEmpty();
                group.awaitRetention(() -> state.queues().minOffset(localId, 0) == 1);

                assertThat(readers).allSatisfy(reader -> {
                    int id =
                            state.topics().topic("%DLQ%" + reader).orElseThrow().topicId();
                    assertThat(state.queues().maxOffset(id, 0)).isOne();
                });
            } finally {
                consumers.forEach(SimpleConsumer::close);
            }
        }
    }

    /** Sends further messages, and returns a consumer that has received all of the topic's messages. */
    private static SimpleConsumer holdMessages(
            OffloadingCluster group, Producer producer, String topic, int count, String consumerGroup) {
        for (int i = 0; i < count; i++) {
            producer.send(Message.of(topic, new byte[1]));
        }
        SimpleConsumer consumer = group.client
                .simpleConsumer(consumerGroup)
                .subscribe(topic)
                .awaitDuration(Duration.ofSeconds(1))
                .build();
        var received = new AtomicInteger();
        await().atMost(TIMEOUT)
                .until(() -> received.addAndGet(
                                consumer.receive(32, Duration.ofMinutes(10)).size())
                        >= Math.max(1, count));
        return consumer;
    }

    @Test
    void retentionCanBeShortenedDuringAnOutage() throws Exception {
        var store = new UnmountableStore(directory);
        try (var group = new OffloadingCluster(directory, 1);
                Producer producer = group.client.producer().build()) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            group.createTopic(CreateTopicRequest.newBuilder().setName("aged"));
            producer.send(Message.of("aged", new byte[1]));
            group.cluster.broker(1).advanceTime(Duration.ofHours(10));
            producer.send(Message.of("aged", new byte[1]));
            group.send(DISK_BYTES / 2);
            group.awaitOffloaded();
            group.emptyCache();
            store.unmount();

            var response = group.admin()
                    .alterTopic(AlterTopicRequest.newBuilder()
                            .setName("aged")
                            .setRetentionMillis(Duration.ofHours(5).toMillis())
                            .build());

            assertOk(response.getStatus());
            assertThat(response.getTooOldThen()).isBetween(1L, 2L);
        }
    }

    @Test
    void retentionDeletesAPartOfAnOffloadedExtent() throws Exception {
        try (var group = new OffloadingCluster(directory, 1);
                Producer producer =
                        group.client.producer().compression(Compression.NONE).build()) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            int agedId = group.createTopic(CreateTopicRequest.newBuilder()
                    .setName("aged")
                    .setRetentionMillis(Duration.ofHours(12).toMillis()));
            int sizedId = group.createTopic(
                    CreateTopicRequest.newBuilder().setName("sized").setRetentionBytes(4500));
            producer.send(Message.of("aged", new byte[1]));
            group.cluster.broker(1).advanceTime(Duration.ofHours(10));
            producer.send(Message.of("aged", new byte[1]));
            for (int i = 0; i < 4; i++) {
                producer.send(Message.of("sized", new byte[900]));
            }
            group.send(DISK_BYTES / 2);
            group.awaitOffloaded();
            group.emptyCache();
            QueueIndex queues = group.leader().state().queues();
            long sizedStart = queues.minOffset(sizedId, 0);

            producer.send(Message.of("sized", new byte[1900]));
            group.cluster.broker(1).advanceTime(Duration.ofHours(3));

            group.awaitRetention(() -> queues.minOffset(agedId, 0) > 0 && queues.minOffset(sizedId, 0) > sizedStart);
            assertThat(queues.minOffset(agedId, 0)).isOne();
            assertThat(queues.minOffset(sizedId, 0)).isLessThan(4);
        }
    }

    @Test
    void aSeekByTimeWaitsForItsDownloadAndNamesAMissingObject() throws Exception {
        try (var group = new OffloadingCluster(directory, 1)) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            group.send(QUEUES * BODY_BYTES);
            group.cluster.broker(1).advanceTime(Duration.ofMinutes(2));
            long millis = group.leader().archiver().status().getNowMillis()
                    - Duration.ofMinutes(1).toMillis();
            group.send(DISK_BYTES / 2);
            group.awaitOffloaded();
            try (PullConsumer consumer = group.client.pullConsumer("replay").build()) {
                consumer.commit(group.client.queues(TOPIC).get(0), 0);
            }

            group.emptyCache();
            SeekGroupResponse found = seek(group, millis);
            assertOk(found.getStatus());
            assertThat(found.getQueuesList()).hasSize(QUEUES).allMatch(queue -> queue.getToOffset() == 1);

            deleteFirstObject(group, group.topicId());
            group.emptyCache();
            await().atMost(TIMEOUT).untilAsserted(() -> {
                var status = seek(group, millis).getStatus();
                assertThat(status.getMessage()).contains("has no intact copy", "queue 0, offsets 0 to");
                assertThat(status.getTemporary()).isFalse();
            });
            var truncation = PlanTruncationRequest.newBuilder().setName(TOPIC).setTimeMillis(millis);
            assertThat(group.admin()
                            .planTruncation(truncation.build())
                            .getStatus()
                            .getMessage())
                    .contains("has no intact copy");
        }
    }

    private static SeekGroupResponse seek(OffloadingCluster group, long millis) throws Exception {
        var request = SeekGroupRequest.newBuilder()
                .setGroup("replay")
                .setTopic(TOPIC)
                .setTimeMillis(millis)
                .setDryRun(true);
        return group.admin()
                .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .seekGroup(request.build());
    }

    private static HistoryFile deleteFirstObject(OffloadingCluster group, int topicId) throws IOException {
        HistoryFile file = group.leader()
                .state()
                .history()
                .extentAtOrAfter(topicId, 0, 0)
                .orElseThrow()
                .file();
        try (Stream<Path> objects = Files.walk(group.store)) {
            Files.delete(objects.filter(path ->
                            path.getFileName().toString().startsWith(file.name().toString()))
                    .findFirst()
                    .orElseThrow());
        }
        return file;
    }

    @Test
    void aDeletedCompactedTopicIsRestoredOnlyIfItFitsTheReplicas() throws Exception {
        try (var group = new OffloadingCluster(directory, 1);
                Producer producer =
                        group.client.producer().compression(Compression.NONE).build()) {
            assertOk(group.withBackup().change(Action.OFFLOAD_ON));
            int firstId = createTable(group, producer, "first");
            assertOk(group.admin()
                    .deleteTopic(
                            DeleteTopicRequest.newBuilder().setName("first").build())
                    .getStatus());
            createTable(group, producer, "second");

            var restore =
                    UndeleteRequest.newBuilder().setName("first").setId(firstId).build();
            assertThat(group.admin().undeleteTopic(restore).getStatus().getMessage())
                    .contains("stays on the replicas", "raft.maxBytes");

            assertOk(group.admin()
                    .deleteTopic(
                            DeleteTopicRequest.newBuilder().setName("second").build())
                    .getStatus());
            assertOk(group.admin().undeleteTopic(restore).getStatus());
        }
    }

    /** Creates a compacted topic that fills most of its share. */
    private static int createTable(OffloadingCluster group, Producer producer, String name) throws Exception {
        int topicId = group.createTopic(BrokerFixtures.compactedTopicRequest(name, 1));
        for (int i = 0; i < 32; i++) {
            producer.send(Message.builder(name, new byte[(int) DISK_BYTES / 128])
                    .keys("key" + i)
                    .build());
        }
        return topicId;
    }
}
