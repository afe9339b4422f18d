package io.argosy.cli.backup;

import static io.argosy.cli.TestClusters.simpleConsumer;
import static io.argosy.cli.backup.Site.firstGroupReplica;
import static io.argosy.cli.backup.StoredMessages.body;
import static io.argosy.cli.backup.StoredMessages.message;
import static io.argosy.cli.backup.StoredMessages.send;
import static io.argosy.cli.backup.StoredMessages.uncompressedProducer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStores;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordBatchBuilder;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Compression;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.Transaction;
import io.argosy.client.TransactionDecision;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Salvages a damaged backup with the commands that an operator uses, and reads past the lost messages. */
@LongRun
class SalvageTest {

    private static final Duration LONG_DURATION = Duration.ofHours(1);
    private static final String LOST_BODY = "damaged-body";
    private static final int PULL_CODE = 11;

    @TempDir
    private Path root;

    @Test
    void readersSkipLostOffsetsOnEveryReplicaAndInTheNextBackup() throws Exception {
        try (Site site = new Site(root, "site", 1);
                ArgosyClient client = site.createGroupsWithBackup().client()) {
            Stream.of("orders", "payments").forEach(topic -> site.runOk("topic create", topic, "--queues", "1"));
            site.runOk("topic create steps --queues 1 --type fifo");
            try (Producer producer = client.producer()
                    .compression(Compression.NONE)
                    .transactionChecker(half -> TransactionDecision.UNKNOWN, "payments")
                    .build()) {
                for (String body : List.of("first", LOST_BODY, "last", LOST_BODY)) {
                    producer.send(message("orders", body).keys("key").tag("tag").build());
                    producer.send(message("steps", body).messageGroup("one").build());
                    site.awaitArchived();
                }
                producer.send(message("payments", LOST_BODY)
                        .deliverAfter(LONG_DURATION)
                        .build());
                Transaction open = producer.sendInTransaction(
                        message("payments", LOST_BODY).build());
                try (SimpleConsumer holder = simpleConsumer(client, "retrying", "orders")) {
                    List<ReceivedMessage> held = new ArrayList<>();
                    await().until(() -> held.addAll(holder.receive(4, LONG_DURATION)) && held.size() == 4);
                }
                awaitCheckpoint(site);
                site.wipeAll();
                corruptBackup(site);

                salvage(site);

                assertThatThrownBy(open::commit).isInstanceOf(ArgosyException.Refused.class);
                assertThat(site.runOk("timer list -o json").items()).isEmpty();
                assertReadable(site, client, "retrying");

                // An empty replica must get a snapshot, because it cannot apply the lost entries.
                site.restore(firstGroupReplica(3), Optional.empty());
                site.awaitReady();
                awaitCheckpoint(site);
                site.wipeAll();
                site.restoreAll(Optional.empty()).awaitRestores("following");
                site.promote("--copy");
                assertReadable(site, client, "restored");

                for (String topic : List.of("orders", "steps")) {
                    try (PullConsumer slow = client.pullConsumer("slow").build()) {
                        QueueRef queue = client.queues(topic).get(0);
                        slow.assign(queue, 0);
                        slow.commit(queue, 0);
                    }
                }
                site.runOk("topic create flood --queues 1");
                long lastIndex = site.broker(site.leader()).node().status().appliedIndex();
                await().until(() -> {
                    send(producer, "flood", "", 5, 200_000);
                    return site.broker(site.leader()).node().status().firstIndex() > lastIndex;
                });
                assertReadable(site, client, "saved");
            }
        }
    }

    @Test
    void salvageIntoASingleReplicaCopyKeepsAllMessagesOfOtherTopics() throws Exception {
        try (Site site = Site.withOneReplica(root, "site");
                ArgosyClient client = site.createGroupsWithBackup().client();
                Producer producer = uncompressedProducer(client)) {
            Stream.of("scratch", "orders").forEach(topic -> site.runOk("topic create", topic, "--queues", "1"));
            send(producer, "scratch", LOST_BODY, 1);
            site.awaitArchived();
            var orders = send(producer, "orders", "order-", 50);
            awaitCheckpoint(site);
            site.wipeAll();
            corruptBackup(site);

            site.enableSalvage().restoreAll(Optional.empty()).awaitRestores("following");
            site.promote("--copy", "--accept-loss", "damaged-messages");

            assertThat(StoredMessages.read(client, "orders")).isEqualTo(orders);
        }
    }

    @Test
    @LongRun
    void salvageKeepsTheKafkaBatchesAroundALostOne() throws Exception {
        try (Site site = Site.withOneReplica(root, "site");
                ArgosyClient client = site.createGroupsWithBackup().client()) {
            site.runOk("topic create orders --queues 1");
            for (String value : List.of("first", LOST_BODY, "last")) {
                RecordBatchBuilder records = new RecordBatchBuilder(0, 1000);
                records.add(null, StandardCharsets.UTF_8.encode(value));
                records.add(null, null);
                ByteBuffer command =
                        new PublishRecords(1, 1, 0, 0, value.hashCode(), RecordBatch.of(records.build(1))).encode();
                CompletableFuture<ProposeResult> result = new CompletableFuture<>();
                site.broker(site.leader()).node().propose(command, LogEntry.crcOf(command), result::complete);
                assertThat(result.get()).isInstanceOf(ProposeResult.Committed.class);
                site.awaitArchived();
            }
            awaitCheckpoint(site);
            site.wipeAll();
            corruptBackup(site);

            site.enableSalvage().restoreAll(Optional.empty()).awaitRestores("following");
            site.promote("--copy", "--accept-loss", "damaged-messages");

            try (PullConsumer consumer = client.pullConsumer("reader").build()) {
                consumer.assign(client.queues("orders").get(0), 0);
                List<ReceivedMessage> read = new ArrayList<>();
                await().until(() -> read.addAll(consumer.poll(Duration.ofSeconds(1))) && read.size() >= 4);
                assertThat(read)
                        .map(message -> message.queueOffset() + ":" + StoredMessages.body(message))
                        .containsExactly("0:first", "1:", "4:last", "5:");
            }
        }
    }

    /** Promotes replicas 1 and 2, and leaves replica 3 with the data of the failed ordinary restore. */
    private static void salvage(Site site) {
        site.restoreAll(Optional.empty()).awaitRestores("failed");
        RestoreTest.assertRejected(site.tryPromote("--take-over"), "restore.salvage");
        site.stopAll();
        site.enableSalvage().restore(firstGroupReplica(1), Optional.empty());
        site.restore(firstGroupReplica(2), Optional.empty());
        site.awaitRestores("following");
        RestoreTest.assertRejected(
                site.tryPromote("--take-over"),
                "topic orders queue 0: offset 1, offset 3",
                "topic steps queue 0: offset 1, offset 3",
                "topic payments queue 0: 2 delayed or uncommitted");
        site.promote("--take-over", "--accept-loss", "damaged-messages");
    }

    private static void awaitCheckpoint(Site site) throws IOException {
        long index = site.broker(site.leader()).node().status().appliedIndex();
        BackupConfig config = site.config(firstGroupReplica(1)).backup();
        try (ObjectStore store = ObjectStores.open(config.url().orElseThrow(), config.storeOptions())) {
            Archive archive = new Archive(store, ArchiveKeys.NONE, "g1");
            await().until(() -> archive.currentTimeline().orElseThrow().head().checkpoints().stream()
                    .anyMatch(checkpoint -> checkpoint.index() >= index));
        }
    }

    private static void corruptBackup(Site site) throws IOException {
        try (Stream<Path> files = Files.walk(site.backupDir())) {
            for (Path file : files.filter(path -> path.resolveSibling("").endsWith("log"))
                    .toList()) {
                String content = Files.readString(file, StandardCharsets.ISO_8859_1);
                Files.writeString(
                        file, content.replace(LOST_BODY, "X" + LOST_BODY.substring(1)), StandardCharsets.ISO_8859_1);
            }
        }
    }

    private static void assertReadable(Site site, ArgosyClient client, String group) throws IOException {
        for (String topic : List.of("orders", "steps")) {
            List<String> received = new ArrayList<>();
            try (SimpleConsumer consumer = simpleConsumer(client, group, topic)) {
                await().until(() -> {
                    for (ReceivedMessage message : consumer.receive(4, LONG_DURATION)) {
                        received.add(body(message));
                        consumer.ack(message);
                    }
                    return received.size() >= 2;
                });
            }
            assertThat(received).containsExactlyInAnyOrder("first", "last");
            assertThat(site.runOk("consume", topic, "--until-end").out()).containsSubsequence("first", "last");
        }

        site.runOk("consume orders --group", group + "-filtered", "--tag", "tag", "--count", "2")
                .assertOutContains("first", "last");
        assertRemotingPullsSkipLostOffsets(site, group + "-remoting");
        assertThat(site.runOk("message list orders -o json").items()).hasSize(2);
        assertThat(site.runOk("message query orders --key key -o json").items()).hasSize(2);
    }

    private static void assertRemotingPullsSkipLostOffsets(Site site, String group) throws IOException {
        Map<String, String> pull = new HashMap<>(Map.of("consumerGroup", group, "topic", "orders", "queueId", "0"));
        pull.putAll(Map.of("queueOffset", "0", "maxMsgNums", "1", "sysFlag", "4", "subscription", "*"));
        List<String> bodies = new ArrayList<>();
        try (var socket =
                new RemotingSocket(site.config(site.leader()).listen().client().toString())) {
            await().untilAsserted(() -> {
                RemotingSocket.ReceivedFrame response = socket.call(PULL_CODE, pull, "");
                bodies.add(response.bodyText());
                pull.put("queueOffset", response.fields().getOrDefault("nextBeginOffset", pull.get("queueOffset")));
                assertThat(pull).as(response.toString()).containsEntry("queueOffset", "4");
            });
        }
        assertThat(bodies).filteredOn(body -> !body.isEmpty()).hasSize(2);
        assertThat(String.join("", bodies)).containsSubsequence("first", "last");
    }
}
