package io.argosy.cli.migrate.source;

import static io.argosy.cli.migrate.source.RealRocketMq.NAME_SERVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.migrate.source.RealRocketMq.Layout;
import io.argosy.cli.migrate.source.RealRocketMq.Mode;
import io.argosy.cli.migrate.source.RealRocketMq.Version;
import io.argosy.cli.migrate.source.RocketMqRequests.Popped;
import io.argosy.cli.migrate.source.RocketMqRequests.Sent;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Checks what the package assumes about RocketMQ. A cluster takes long to start, so each test has many steps. */
@LongRun
@ExtendWith(NetworkNamespace.class)
final class RealRocketMqSourceTest {

    /** Level 20 has a queue that cannot be pulled. */
    private static final String LEVELS = "messageDelayLevel=1s 8s" + " 1h".repeat(18);

    private static final String FREQUENT_CHECKS = "transactionCheckInterval=3000";

    @Test
    void rocketMq4WithASlaveIsRead(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        Layout layout = Layout.of(Version.V4, Mode.MASTER_SLAVE, 1, 2).with(LEVELS, FREQUENT_CHECKS);
        try (var rocketMq = RealRocketMq.start(directory, layout);
                var source = RocketMqCluster.open(rocketMq.access())) {
            SourceBroker broker = source.brokers().firstEntry().getValue();
            checkReadsAndSeal(rocketMq, source);
            checkTransactions(rocketMq, broker);
            checkPendingMessages(rocketMq, broker, Version.V4, () -> {});
            checkCorruption(rocketMq, broker);
            checkTls(rocketMq);
        }
    }

    @Test
    void twoDledgerBrokersAreRead(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        // Timers that are more than 20 seconds away are rolled.
        Layout layout =
                Layout.of(Version.V5, Mode.DLEDGER, 2, 1).with(LEVELS, FREQUENT_CHECKS, "timerRollWindowSlot=20");
        try (var rocketMq = RealRocketMq.start(directory, layout);
                var source = RocketMqCluster.open(rocketMq.access())) {
            SourceBroker broker = source.brokers().firstEntry().getValue();
            checkReadsAndSeal(rocketMq, source);
            checkAttributesAndOrder(rocketMq, source);
            checkTransactions(rocketMq, broker);
            checkPendingMessages(rocketMq, broker, Version.V5, () -> {
                await().until(() -> readAll(broker, SystemTopics.TIMERS).stream()
                        .anyMatch(timer -> timer.properties().containsKey("TIMER_ROLL_TIMES")));
                RealRocketMq.Replica master = rocketMq.master(broker.name());
                master.kill();
                master.start();
            });
            checkCorruption(rocketMq, broker);
            checkTls(rocketMq);
        }
    }

    @Test
    void scanIsTheSameOnANewDledgerLeader(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        checkNewMaster(directory, Layout.of(Version.V5, Mode.DLEDGER, 1, 3));
    }

    @Test
    void scanIsTheSameOnAMasterThatTheControllerElects(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        checkNewMaster(directory, Layout.of(Version.V5, Mode.CONTROLLER, 1, 2));
    }

    private static void checkNewMaster(Path directory, Layout layout) {
        try (var rocketMq = RealRocketMq.start(directory, layout.with(LEVELS));
                var source = RocketMqCluster.open(rocketMq.access())) {
            SourceBroker broker = source.brokers().firstEntry().getValue();
            long epoch = broker.masterEpoch();
            checkPendingMessages(
                    rocketMq,
                    broker,
                    Version.V5,
                    () -> rocketMq.master(broker.name()).kill());
            assertThat(broker.masterEpoch()).isGreaterThan(epoch + 1);
        }
    }

    private static void checkReadsAndSeal(RealRocketMq rocketMq, SourceCluster source) throws Exception {
        rocketMq.createTopic("orders", 2);
        // The client compresses large bodies.
        List<ClientProgram> producers = List.of(
                rocketMq.client(NAME_SERVER, "produce orders prefix=large count=12 size=20000"),
                rocketMq.client(NAME_SERVER, "produce orders prefix=batched count=1000 batch=50"));
        ClientProgram consumer = rocketMq.client(NAME_SERVER, "consume orders billing");
        List<String> sent = new ArrayList<>();
        for (ClientProgram producer : producers) {
            producer.awaitExit().lines("sent").forEach(line -> sent.add(String.join(" ", line.subList(1, 5))));
        }
        assertThat(sent).as(producers.get(1).output()).hasSize(1012);
        await().until(() -> consumer.lines("received").size() >= sent.size());
        SourceBroker first = source.brokers().firstEntry().getValue();
        assertThat(first.consumers("billing")).singleElement().satisfies(connected -> {
            assertThat(connected.topics()).containsExactly("orders");
            assertThat(connected.usesPop()).isFalse();
        });
        consumer.stop();
        await().until(() -> first.consumers("billing").isEmpty());

        List<String> read = new ArrayList<>();
        for (SourceBroker broker : source.brokers().values()) {
            SourceTopic orders = SourceTopic.of("orders", 2);
            assertThat(broker.topics().values())
                    .filteredOn(SourceTopic::isOfApplications)
                    .containsExactly(orders);
            assertThat(broker.consumerGroups()).containsOnlyKeys("billing");
            Map<SourceQueue, List<StoredRemotingMessage>> pulled = new TreeMap<>();
            for (int id = 0; id < 2; id++) {
                SourceQueue queue = new SourceQueue("orders", id);
                List<StoredRemotingMessage> messages = readAll(broker, queue);
                pulled.put(queue, messages);
                messages.forEach(message ->
                        read.add(message.id() + ' ' + broker.name() + ' ' + queue.id() + ' ' + message.queueOffset()));
                assertThat(broker.bounds(queue)).isEqualTo(new SourceBroker.Bounds(0, messages.size()));
                await().untilAsserted(() -> assertThat(broker.consumerOffsets())
                        .contains(new SourceBroker.ConsumerOffset("billing", queue, messages.size())));
                assertThat(broker.read(queue, messages.size() + 5L, 10).messages())
                        .isEmpty();
                assertThat(broker.clockMillis() - messages.get(0).storeMillis()).isBetween(0L, 600_000L);
            }

            seal(broker, orders);
            try (RocketMqRequests requests = rocketMq.requests(broker.name())) {
                assertThatThrownBy(() -> requests.send(new SourceQueue("orders", 0), "late"))
                        .hasMessageContaining("rejected");
                pulled.forEach(
                        (queue, messages) -> assertThat(readAll(broker, queue)).isEqualTo(messages));
                assertThat(source.producerOrder("orders")).isEqualTo(rocketMq.brokers());
                requests.configureTopic("orders", 2, 2, SourceTopic.WRITABLE);
                pulled.forEach(
                        (queue, messages) -> assertThat(readAll(broker, queue)).isEqualTo(messages));
            }
            broker.updateTopic(SourceTopic.decode(orders.encode()));
            assertThat(broker.topics()).containsEntry("orders", orders);

            assertThat(broker.consumerGroups()).containsOnlyKeys("billing");
            assertThat(((RocketMqBroker) broker).offsetsOf(SystemTopics.TOOLS_GROUP::equals))
                    .isEmpty();
            assertThat(broker.bounds(new SourceQueue("OFFSET_MOVED_EVENT", 0)).end())
                    .isZero();
        }
        assertThat(read).containsExactlyInAnyOrderElementsOf(sent);
    }

    private static void checkAttributesAndOrder(RealRocketMq rocketMq, SourceCluster source) throws IOException {
        rocketMq.createTopic("fifo", 3, "message.type=FIFO", "queue.type=SimpleCQ");
        SourceBroker broker = source.brokers().firstEntry().getValue();
        SourceTopic fifo = settingsOf(broker, "fifo");
        assertThat(fifo.isFifo()).isTrue();
        seal(broker, fifo);
        broker.updateTopic(SourceTopic.decode(fifo.encode()));
        assertThat(broker.topics()).containsEntry("fifo", fifo);

        rocketMq.setProducerOrder("fifo", "broker-b:3;broker-a:3");
        assertThat(source.producerOrder("fifo")).containsExactly("broker-b", "broker-a");
        rocketMq.setProducerOrder("fifo", "broker-b:3;broker-a:2");
        assertThatThrownBy(() -> source.producerOrder("fifo")).hasMessageContaining("orderTopicConf");
        assertThat(source.producerOrder("absent")).isEmpty();
    }

    private static void checkTransactions(RealRocketMq rocketMq, SourceBroker broker) {
        rocketMq.createTopic("payments", 1);
        SourceQueue queue = new SourceQueue("payments", 0);
        PendingMessages pending = broker.pending(Set.of("payments"), Set.of());
        assertThat(pending.openTransactions()).isEmpty();
        try (RocketMqRequests requests = rocketMq.requests(broker.name())) {
            requests.send(new SourceQueue("orders", 0), "elsewhere", "TRAN_MSG=true");
            requests.endTransaction(requests.send(queue, "committed", "TRAN_MSG=true"), true);
            requests.endTransaction(requests.send(queue, "rolled-back", "TRAN_MSG=true"), false);
            Sent open = requests.send(queue, "open", "TRAN_MSG=true");
            await().untilAsserted(() -> assertThat(pending.openTransactions())
                    .extracting(PendingMessages.OpenTransaction::messageId)
                    .containsExactly("id-open"));

            // A status check copies the half message. The producer still commits the original.
            await().until(() -> halfMessageCount(broker, "id-open") > 1);
            assertThat(pending.openTransactions()).hasSize(1);
            assertThat(broker.pending(Set.of("payments"), Set.of()).openTransactions())
                    .extracting(PendingMessages.OpenTransaction::messageId)
                    .contains("id-open");
            requests.endTransaction(open, true);
            await().until(() -> pending.openTransactions().isEmpty());
            assertThat(readAll(broker, queue))
                    .extracting(StoredRemotingMessage::id)
                    .containsExactly("id-committed", "id-open");

            // The checker passes that outcome, and continues to copy the half message.
            long count = halfMessageCount(broker, "id-open");
            await().until(() -> halfMessageCount(broker, "id-open") >= count + 2);
            assertThat(broker.pending(Set.of("payments"), Set.of()).openTransactions())
                    .isEmpty();
        }
    }

    private static long halfMessageCount(SourceBroker broker, String id) {
        return readAll(broker, SystemTopics.HALF_MESSAGES).stream()
                .filter(half -> half.id().equals(id))
                .count();
    }

    private static void checkPendingMessages(
            RealRocketMq rocketMq, SourceBroker broker, Version version, Runnable disturbance) {
        rocketMq.createTopic("jobs", 2);
        rocketMq.createTopic("others", 1);
        SourceQueue jobs = new SourceQueue("jobs", 1);
        SourceQueue retries = new SourceQueue(SystemTopics.retryTopic("workers"), 0);
        List<String> expected = new ArrayList<>();
        // Each of these is either among the items or below a recorded end, depending on the timing.
        List<String> racing = new ArrayList<>();
        try (RocketMqRequests requests = rocketMq.requests(broker.name())) {
            requests.createGroup("workers");
            requests.send(jobs, "delivered", "DELAY=1");
            requests.send(jobs, "distant", "DELAY=3");
            requests.send(jobs, "level-20", "DELAY=20", "UNIQ_KEY=");
            requests.send(new SourceQueue("others", 0), "foreign", "DELAY=3");
            requests.sendBack("workers", requests.send(jobs, "retried").commitLogOffset(), 1);
            await().until(() -> broker.bounds(retries).end() == 1);
            requests.commitOffset("workers", retries, 1);
            requests.sendBack("workers", requests.send(jobs, "unread").commitLogOffset(), 1);
            requests.sendBack("workers", requests.send(jobs, "waiting").commitLogOffset(), 3);
            requests.sendBack("workers", requests.send(jobs, "dead").commitLogOffset(), -1);
            expected.addAll(List.of(
                    "DELAYED jobs 1  distant",
                    "DELAYED jobs 1  level-20",
                    "RETRY jobs -1 workers unread",
                    "RETRY jobs -1 workers waiting",
                    "DEAD_LETTER jobs -1 workers dead"));
            if (version == Version.V5) {
                expected.addAll(addTimersAndPop(broker, requests));
                requests.send(jobs, "soon-timer", "TIMER_DELAY_MS=8000");
                racing.add("soon-timer");
            }
            await().until(() -> broker.bounds(retries).end() == 2);
            requests.send(jobs, "soon", "DELAY=2");
            racing.add("soon");
        }

        PendingMessages pending = broker.pending(Set.of("jobs"), Set.of("workers", "poppers"));
        assertThat(pending.unsupported()).isEmpty();
        broker.updateTopic(settingsOf(broker, "jobs").sealed());
        broker.updateTopic(settingsOf(broker, retries.topic()).sealed());
        String checkpoint = pending.checkpoint();
        SourceQueue otherJobs = new SourceQueue("jobs", 0);
        long end = broker.bounds(jobs).end();
        Map<SourceQueue, Long> ends = Map.of(otherJobs, broker.bounds(otherJobs).end(), jobs, end);
        readAll(broker, jobs).stream()
                .filter(copied -> copied.queueOffset() < end)
                .forEach(copied -> racing.remove(copied.body().toStringUtf8()));
        racing.forEach(body -> expected.add((body.equals("soon") ? "DELAYED" : "TIMER") + " jobs 1  " + body));

        PendingMessages.Scan scan = pending.scan(checkpoint, ends);
        assertThat(describe(scan)).containsExactlyInAnyOrderElementsOf(expected).endsWith(expected.get(4));
        List<String> keys = scan.items().stream().map(PendingItem::sortKey).toList();
        assertThat(keys).isSorted().doesNotHaveDuplicates();

        await().until(() -> broker.bounds(jobs).end() >= end + racing.size());
        await().until(() ->
                broker.replicasWithout(List.of(settingsOf(broker, "jobs"))).isEmpty());
        disturbance.run();
        PendingMessages.Scan later =
                broker.pending(Set.of("jobs"), Set.of("workers", "poppers")).scan(checkpoint, ends);
        assertThat(later.items()).extracting(PendingItem::sortKey).isEqualTo(keys);
        assertThat(describe(later)).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(later.unexpectedArrivals()).isEmpty();

        broker.updateTopic(SourceTopic.of("jobs", 2));
        try (RocketMqRequests requests = rocketMq.requests(broker.name())) {
            // A new master first waits for its slaves.
            await().ignoreException(AssertionError.class)
                    .until(() -> requests.send(jobs, "intruder").queueOffset() >= 0);
        }
        await().untilAsserted(() -> assertThat(later.unexpectedArrivals())
                .extracting(PendingMessages.UnexpectedArrival::messageId)
                .containsOnly("id-intruder"));
    }

    private static List<String> addTimersAndPop(SourceBroker broker, RocketMqRequests requests) {
        SourceQueue jobs = new SourceQueue("jobs", 1);
        requests.send(jobs, "timer-delivered", "TIMER_DELAY_MS=1000");
        requests.send(jobs, "timer", "TIMER_DELIVER_MS=" + (broker.clockMillis() + 3_600_000));
        requests.recall(requests.send(jobs, "recalled", "TIMER_DELAY_SEC=3600"));

        SourceQueue queue = new SourceQueue("jobs", 0);
        SourceQueue popRetries = new SourceQueue("%RETRY%poppers_jobs", 0);
        requests.createGroup("poppers");
        List.of("acknowledged", "held", "extended", "expired-1", "expired-2", "expired-3")
                .forEach(body -> requests.send(queue, body));
        await().until(() -> broker.bounds(queue).end() == 6);
        List<Popped> popped = requests.pop("poppers", queue, 3, 3_600_000);
        requests.acknowledge(popped.get(0));
        requests.changeInvisibleDuration(popped.get(2), 7_200_000);
        assertThat(requests.pop("poppers", queue, 3, 1_000)).hasSize(3);
        await().until(() -> broker.bounds(popRetries).end() == 3);
        // Leave only retries to receive, and take two of them.
        requests.commitOffset("poppers", jobs, broker.bounds(jobs).end());
        List<Popped> again = requests.pop("poppers", new SourceQueue("jobs", -1), 2, 3_600_000);
        assertThat(again).extracting(Popped::queue).containsExactly(popRetries, popRetries);
        requests.acknowledge(again.get(0));
        List<StoredRemotingMessage> retried = readAll(broker, popRetries);
        await().until(() ->
                broker.consumerOffsets().contains(new SourceBroker.ConsumerOffset("poppers", popRetries, 2)));
        return List.of(
                "TIMER jobs 1  timer",
                "POP_UNACKNOWLEDGED jobs 0 poppers held",
                "POP_UNACKNOWLEDGED jobs 0 poppers extended",
                "POP_RETRY jobs -1 poppers " + retried.get(1).body().toStringUtf8(),
                "POP_RETRY jobs -1 poppers " + retried.get(2).body().toStringUtf8());
    }

    /** A crash can leave a replica's index pointing at other records. */
    private static void checkCorruption(RealRocketMq rocketMq, SourceBroker broker) throws IOException {
        rocketMq.createTopic("fragile", 1);
        SourceQueue queue = new SourceQueue("fragile", 0);
        long foreign;
        try (RocketMqRequests requests = rocketMq.requests(broker.name())) {
            foreign = requests.send(new SourceQueue("others", 0), "foreign").commitLogOffset();
            requests.sendAll(6, index -> queue, index -> "message-" + index);
        }
        await().until(() -> broker.bounds(queue).end() == 6);
        List<StoredRemotingMessage> messages = readAll(broker, queue);
        Path index = rocketMq.master(broker.name()).store().resolve("consumequeue/fragile/0/" + "0".repeat(20));
        try (RandomAccessFile file = new RandomAccessFile(index.toFile(), "rw")) {
            file.seek(2 * 20L);
            file.writeLong(messages.get(0).commitLogOffset());
            file.seek(4 * 20L);
            file.writeLong(foreign);
        }

        QueueRead read = broker.read(queue, 0, 100);
        assertThat(read.messages()).isEqualTo(messages.subList(0, 2));
        assertThat(read.gap().orElseThrow().detail()).contains("leads to offset 0");
        read = broker.read(queue, 3, 100);
        assertThat(read.messages()).isEqualTo(messages.subList(3, 4));
        assertThat(read.gap().orElseThrow().nextOffset()).isEqualTo(5);
        assertThat(broker.read(queue, 5, 100).messages()).isEqualTo(messages.subList(5, 6));
    }

    /** By default, RocketMQ also accepts TLS, with a self-signed certificate. */
    private static void checkTls(RealRocketMq rocketMq) {
        try (var source = RocketMqCluster.open(withTls(true))) {
            SourceBroker broker = source.brokers().firstEntry().getValue();
            SourceQueue queue = new SourceQueue("payments", 0);
            seal(broker, SourceTopic.of("payments", 1));
            assertThat(readAll(broker, queue)).hasSize(2);
            assertThat(source.brokers().keySet()).containsExactlyElementsOf(rocketMq.brokers());
        }
        assertThatThrownBy(() -> RocketMqCluster.open(withTls(false)).close()).hasMessageContaining("--from-tls-ca");
    }

    private static SourceAccess withTls(boolean insecure) {
        return new SourceAccess(
                List.of(NAME_SERVER),
                Optional.empty(),
                Optional.empty(),
                Optional.of(new SourceAccess.Tls(Optional.empty(), insecure)),
                Duration.ofMinutes(1));
    }

    private static SourceTopic settingsOf(SourceBroker broker, String topic) {
        return Objects.requireNonNull(broker.topics().get(topic));
    }

    private static void seal(SourceBroker broker, SourceTopic topic) {
        assertThat(broker.replicasWithout(List.of(topic.sealed()))).isNotEmpty();
        broker.updateTopic(topic.sealed());
        await().until(() -> broker.replicasWithout(List.of(topic.sealed())).isEmpty());
    }

    static List<String> describe(PendingMessages.Scan scan) {
        List<StoredRemotingMessage> messages = scan.load(scan.items());
        List<String> lines = new ArrayList<>();
        for (PendingItem item : scan.items()) {
            lines.add(item.kind() + " " + item.topic() + ' ' + item.queueId() + ' ' + item.group() + ' '
                    + messages.get(lines.size()).body().toStringUtf8());
        }
        return lines;
    }

    static List<StoredRemotingMessage> readAll(SourceBroker broker, SourceQueue queue) {
        List<StoredRemotingMessage> messages = new ArrayList<>();
        QueueRead read;
        do {
            read = broker.read(queue, messages.size(), 1000);
            assertThat(read.gap()).isEmpty();
        } while (messages.addAll(read.messages()));
        return messages;
    }
}
