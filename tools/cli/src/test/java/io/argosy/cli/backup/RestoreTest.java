package io.argosy.cli.backup;

import static io.argosy.cli.TestClusters.simpleConsumer;
import static io.argosy.cli.backup.Site.firstGroupReplica;
import static io.argosy.cli.backup.StoredMessages.body;
import static io.argosy.cli.backup.StoredMessages.message;
import static io.argosy.cli.backup.StoredMessages.read;
import static io.argosy.cli.backup.StoredMessages.send;
import static io.argosy.cli.backup.StoredMessages.timeBetweenRequests;
import static io.argosy.cli.backup.StoredMessages.uncompressedProducer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.broker.Broker;
import io.argosy.cli.Run;
import io.argosy.cli.backup.StoredMessages.Position;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.Transaction;
import io.argosy.client.TransactionDecision;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores a broker group to a time, with the commands that an operator uses. */
class RestoreTest {

    private static final Duration LONG_DURATION = Duration.ofHours(1);

    @TempDir
    private Path root;

    @Test
    void pointInTimeRestoreRejectsStaleHandlesOfRunningClients() throws Exception {
        try (Site site = LongRun.ENABLED ? new Site(root, "site", 1) : Site.withOneReplica(root, "site")) {
            restoreWhileClientsKeepRunning(site);
        }
    }

    /** Creates the site's broker group, restores it to an earlier time, and checks its state and its clients. */
    static void restoreWhileClientsKeepRunning(Site site) throws Exception {
        try (ArgosyClient client = site.createGroupsWithBackup().client();
                Producer producer = transactionalProducer(site, client);
                SimpleConsumer billing = simpleConsumer(client, "billing", "orders");
                PullConsumer audit = client.pullConsumer("audit").build()) {
            QueueRef queue = client.queues("orders").get(0);
            site.runOk("user create revoked");
            Map<Position, String> orders = send(producer, "orders", "kept-", 6);
            billing.ack(receive(billing, 3));
            ReceivedMessage inFlight = receive(billing, 1).get(0);
            audit.assign(queue, 0);
            poll(audit, 6);
            audit.commit();
            String keptDelay = sendDelayed(producer, "kept-delay");
            Transaction open =
                    producer.sendInTransaction(message("payments", "kept-open").build());
            SendReceipt urgent = sendJobs(site, client);
            Instant time = timeBetweenRequests();

            send(producer, "orders", "lost-", 4);
            sendJob(client, "late", 1, LONG_DURATION);
            billing.ack(inFlight);
            ReceivedMessage lostHandle = receive(billing, 6).get(5);
            poll(audit, 4);
            String lostDelay = sendDelayed(producer, "lost-delay");
            Transaction lost =
                    producer.sendInTransaction(message("payments", "lost-open").build());
            assertThat(producer.recall("reminders", keptDelay)).isTrue();
            site.runOk("user delete revoked --yes");
            site.awaitArchived();
            site.wipeAll();

            site.restoreAll(Optional.of(time)).awaitRestores("ready");
            await().untilAsserted(() -> site.run("backup status").assertOutContains("is being restored", "--admin"));
            site.promote("--take-over");

            assertThat(read(client, "orders")).isEqualTo(orders);
            assertThat(site.runOk("user list").out()).doesNotContain("revoked");
            JsonNode event = site.runOk("audit list -o json").json().at("/items/0");
            assertThat(event.get("action").asText()).isEqualTo("promote broker group");
            assertThat(event.get("details").asText()).startsWith("take-over, restored to ");
            assertThat(event.get("address").asText()).startsWith("127.0.0.1:");
            assertThat(event.get("clusterSecret").asBoolean()).isTrue();
            assertThat(event.get("outcome").asText()).isEqualTo("done");
            assertThat(site.runOk("timer list -o json").items())
                    .extracting(timer -> timer.get("recallHandle").asText())
                    .containsExactly(keptDelay);
            assertThat(site.runOk("txn list -o json").items()).hasSize(1);
            assertThatThrownBy(() -> audit.commit(queue, 10)).hasMessageContaining("was restored from a backup");
            assertThat(audit.committed(queue)).hasValue(6);

            assertThat(send(producer, "orders", "new-", 5)).containsEntry(new Position(queue, 9), "new-3");
            assertThatThrownBy(() -> billing.ack(lostHandle)).isInstanceOf(ArgosyException.Refused.class);
            assertThat(receive(billing, 8))
                    .allMatch(redelivered -> redelivered.deliveryAttempt() == 1)
                    .extracting(StoredMessages::body)
                    .containsExactlyInAnyOrder(
                            "kept-3", "kept-4", "kept-5", "new-0", "new-1", "new-2", "new-3", "new-4");
            assertThat(poll(audit, 5)).containsExactly("new-0", "new-1", "new-2", "new-3", "new-4");

            String newDelay = sendDelayed(producer, "new-delay");
            Transaction fresh =
                    producer.sendInTransaction(message("payments", "new-open").build());
            assertThat(producer.recall("reminders", lostDelay)).isFalse();
            assertThatThrownBy(lost::commit).isInstanceOf(ArgosyException.Refused.class);
            assertThat(producer.recall("reminders", newDelay)).isTrue();
            open.commit();
            fresh.commit();
            assertThat(read(client, "payments").values()).containsExactlyInAnyOrder("kept-open", "new-open");
            assertJobsAreRestored(site, client, urgent);
        }
    }

    @Test
    @LongRun
    void pointInTimeRestoreMatchesSentMessagesAfterFailoversAndTrims() throws Exception {
        try (Site site = new Site(root, "site", 1)) {
            List<Instant> times = new ArrayList<>();
            List<Map<Position, String>> histories = new ArrayList<>();
            Map<Position, String> invoices;
            SendReceipt urgent;
            try (ArgosyClient client = site.createGroupsWithBackup().client();
                    Producer producer = uncompressedProducer(client)) {
                site.runOk("topic create orders --queues 4");
                site.runOk("topic create invoices --queues 2");
                invoices = send(producer, "invoices", "unread-", 20);
                urgent = sendJobs(site, client);
                Map<Position, String> sent = new HashMap<>();
                for (int round = 0; round < 3; round++) {
                    String prefix = round + "-";
                    var load = CompletableFuture.supplyAsync(
                            () -> send(producer, "orders", prefix, 200, 50_000), Background.THREADS);
                    Site.Id leader = site.leader();
                    site.stop(leader);
                    sent.putAll(load.join());
                    site.start(leader);
                    site.awaitReady();
                    times.add(timeBetweenRequests());
                    histories.add(new HashMap<>(sent));
                    sent.putAll(send(producer, "orders", "after-" + prefix, 1));
                    site.awaitArchived();
                }
                assertThat(read(client, "orders")).as("the log was trimmed").hasSizeLessThan(sent.size());
            }
            site.wipeAll();
            Run verified = Run.of("backup verify --from", "file:" + site.backupDir(), "--replay");
            verified.assertOutContains("matches the checkpoint");
            verified.assertSucceeded();

            // The operator changes the time before the promotion: first to a later one, then to an earlier one.
            site.restoreAll(Optional.of(times.get(1))).awaitRestores("ready");
            site.stopAll();
            site.restoreAll(Optional.of(times.get(2))).awaitRestores("ready");
            site.stopAll();
            for (int round : new int[] {0, 2, 1}) {
                // The primary may have had a trim pending at that time, which the restored broker group then performs.
                site.restoreAll(Optional.of(times.get(round))).promote("--copy", "--accept-loss", "oldest-messages");
                try (ArgosyClient client = site.client()) {
                    assertIsTailOf(read(client, "orders"), histories.get(round));
                    assertThat(read(client, "invoices"))
                            .as("saved before the trims")
                            .isEqualTo(invoices);
                    assertJobsAreRestored(site, client, urgent);
                }
                assertThat(site.backupStatuses().get(0).get("state").asText()).isEqualTo("off");
                site.wipeAll();
            }
        }
    }

    @Test
    @LongRun
    void twoBrokerGroupsAreRestoredToTheSamePointInTime() throws Exception {
        try (Site site = new Site(root, "site", 2)) {
            site.createGroupsWithBackup().runOk("topic create orders --queues 2 --broker-group g1,g2");
            Map<Position, String> kept = new HashMap<>();
            Instant time;
            try (ArgosyClient client = site.client();
                    Producer producer = client.producer().build()) {
                sendToBothGroups(producer, "kept-", kept);
                time = timeBetweenRequests();
                sendToBothGroups(producer, "undone-", new HashMap<>());
                site.awaitArchived();
            }
            site.wipeAll();

            site.restoreAll(Optional.of(time)).promote("--take-over");

            try (ArgosyClient client = site.client()) {
                await().untilAsserted(() -> assertThat(read(client, "orders")).isEqualTo(kept));
            }
        }
    }

    private static void sendToBothGroups(Producer producer, String prefix, Map<Position, String> sent) {
        await().until(() -> {
            sent.putAll(send(producer, "orders", prefix + sent.size() + "-", 10));
            return StoredMessages.brokerGroupCount(sent) == 2;
        });
    }

    /** Retention by size has deleted the oldest messages, so each queue must have an unbroken end of the history. */
    private static void assertIsTailOf(Map<Position, String> restored, Map<Position, String> history) {
        assertThat(restored).hasSizeGreaterThan(100);
        assertThat(history).containsAllEntriesOf(restored);
        assertThat(restored.keySet())
                .map(place -> new Position(place.queue(), place.offset() + 1))
                .allMatch(next -> restored.containsKey(next) == history.containsKey(next));
    }

    @Test
    @LongRun
    void restoreStopsAndReportsAnInvalidTimeACorruptObjectOrMissingReplicas() throws Exception {
        try (Site site = new Site(root, "site", 1)) {
            Map<Position, String> orders = site.createGroupsWithBackup().sendOrders("kept-", 20);
            Instant time = timeBetweenRequests();
            site.sendOrders("lost-", 1);
            site.awaitArchived();
            site.wipeAll();

            site.restore(firstGroupReplica(1), Optional.of(time));
            site.start(firstGroupReplica(2));
            await().untilAsserted(() -> assertThat(
                            site.restoreStatuses().get(0).get("problem").asText())
                    .contains("replica 2", "runs without restore.from", "replica 3", "does not respond"));
            site.run("raft bootstrap --admin", site.adminAddresses()).assertErrContains("is being restored");
            site.stopAll();

            site.restoreAll(Optional.of(time.minus(LONG_DURATION))).awaitRestores("failed");
            assertRejected(site.tryPromote("--copy"), "before its oldest checkpoint", "nearest later restorable time");
            site.stopAll();
            assertThatThrownBy(() -> Broker.start(site.config(firstGroupReplica(1)), FatalErrorHandler.HALT))
                    .hasMessageContaining("unfinished restore");

            Path chunk = firstChunk(site);
            byte[] intact = Files.readAllBytes(chunk);
            byte[] damaged = intact.clone();
            damaged[damaged.length / 2] ^= 1;
            Files.write(chunk, damaged);
            site.restoreAll(Optional.of(time)).awaitRestores("failed");
            assertRejected(site.tryPromote("--copy"), String.valueOf(chunk.getFileName()));

            Files.write(chunk, intact);
            site.awaitRestores("ready");
            site.stop(firstGroupReplica(2));
            site.stop(firstGroupReplica(3));
            assertRejected(site.tryPromote("--copy"), "needs 2 of 3 replicas");

            site.restore(firstGroupReplica(3), Optional.of(time));
            site.awaitRestores("ready");
            String promoted = site.promote("--copy").out();
            assertThat(site.promote("--copy").out()).as("a repeated promotion").isEqualTo(promoted);
            assertRejected(site.tryPromote("--take-over"), "already promoted with --copy");
            assertThat(site.read("orders")).isEqualTo(orders);
        }
    }

    private static Path firstChunk(Site site) throws IOException {
        try (Stream<Path> files = Files.walk(site.backupDir())) {
            return files.filter(file ->
                            Files.isRegularFile(file) && file.resolveSibling("").endsWith("log"))
                    .sorted()
                    .findFirst()
                    .orElseThrow();
        }
    }

    static void assertRejected(Run run, String... reasons) {
        run.assertFailed(CliExitCodes.REJECTED, reasons);
    }

    private static Producer transactionalProducer(Site site, ArgosyClient client) {
        Stream.of("orders", "reminders", "payments")
                .forEach(topic -> site.runOk("topic create", topic, "--queues", "1"));
        return client.producer()
                .transactionChecker(half -> TransactionDecision.UNKNOWN, "payments")
                .build();
    }

    /** Fills a priority topic, and returns the receipt of the urgent message that does not expire during the test. */
    private static SendReceipt sendJobs(Site site, ArgosyClient client) {
        site.runOk("topic create jobs --type priority --queues 3 --dedup-window 1h");
        sendJob(client, "routine", 0, LONG_DURATION);
        sendJob(client, "stale", 2, Duration.ofMillis(1));
        return sendJob(client, "urgent", 2, LONG_DURATION);
    }

    private static SendReceipt sendJob(ArgosyClient client, String id, int priority, Duration ttl) {
        try (Producer relay = client.producer().name("relay").build()) {
            return relay.send(
                    message("jobs", id).id(id).priority(priority).ttl(ttl).build());
        }
    }

    /** Checks priority, expiry and deduplication. The ID "late" was unused at the restored time. */
    private static void assertJobsAreRestored(Site site, ArgosyClient client, SendReceipt urgent) {
        assertThat(sendJob(client, "urgent", 2, LONG_DURATION)).isEqualTo(urgent);
        sendJob(client, "late", 1, LONG_DURATION);
        try (SimpleConsumer workers = simpleConsumer(client, "workers", "jobs")) {
            assertThat(receive(workers, 3))
                    .extracting(StoredMessages::body)
                    .containsExactly("urgent", "late", "routine");
        }
        await().untilAsserted(
                        () -> site.run("group describe workers").assertOutContains("1 dead-lettered, 0 discarded"));
    }

    private static String sendDelayed(Producer producer, String body) {
        return producer.send(
                        message("reminders", body).deliverAfter(LONG_DURATION).build())
                .recallHandle()
                .orElseThrow();
    }

    private static List<ReceivedMessage> receive(SimpleConsumer consumer, int count) {
        List<ReceivedMessage> received = new ArrayList<>();
        await().until(() -> {
            received.addAll(consumer.receive(count - received.size(), LONG_DURATION));
            return received.size() == count;
        });
        return received;
    }

    private static List<String> poll(PullConsumer consumer, int count) {
        List<String> bodies = new ArrayList<>();
        await().until(() -> {
            consumer.poll(Duration.ofSeconds(1)).forEach(message -> bodies.add(body(message)));
            return bodies.size() >= count;
        });
        return bodies;
    }
}
