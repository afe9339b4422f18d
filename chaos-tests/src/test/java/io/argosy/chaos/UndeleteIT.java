package io.argosy.chaos;

import static io.argosy.chaos.RocketMqClientFactory.bodyOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.Transaction;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.junit.jupiter.api.Test;

/** The wrong topic is deleted under load, all replicas are killed, and then it is brought back. */
@LongRun
class UndeleteIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String TOPIC = "orders";
    private static final int MESSAGES = 100_000;
    private static final int DELAYED_MESSAGES = 50;
    private static final int TRANSACTIONS = 5;
    private static final List<String> GROUPS = List.of("billing", "shipping");

    @Test
    void everyAcknowledgedMessageIsInTheUndeletedOrTheRecreatedTopic() throws Exception {
        try (TestCluster cluster = TestCluster.start("undelete");
                ArgosyClient client = cluster.newClient();
                Producer producer = client.producer().build()) {
            cluster.retryCli(TIMEOUT, "raft", "features", "--raise");
            cluster.runCli("topic", "create", TOPIC);
            IntStream.range(0, MESSAGES)
                    .mapToObj(i -> producer.sendAsync(message("first-" + i).build()))
                    .toList()
                    .forEach(CompletableFuture::join);
            GROUPS.forEach(group -> consumeHalfOfTheMessages(client, group));
            List<Transaction> open = IntStream.range(0, TRANSACTIONS)
                    .mapToObj(i ->
                            producer.sendInTransaction(message("waited-t" + i).build()))
                    .toList();
            for (int i = 0; i < DELAYED_MESSAGES; i++) {
                // Some come due while the topic is deleted.
                var _ = producer.send(message("waited-d" + i)
                        .deliverAfter(Duration.ofSeconds(i + 1))
                        .build());
            }
            RocketMqClientFactory official = TestCluster.grpcClient(cluster.endpoints(), false);

            Set<String> acknowledged = new HashSet<>();
            try (var theirs = official.producer(TOPIC);
                    Load ours = new Load(
                            "ours-", body -> producer.sendAsync(message(body).build()));
                    Load others =
                            new Load("theirs-", body -> theirs.sendAsync(RocketMqClientFactory.message(TOPIC, body)))) {
                List<Load> loads = List.of(ours, others);
                loads.forEach(Load::awaitNextAck);
                cluster.runCli("topic", "delete", TOPIC, "--yes");
                loads.forEach(Load::awaitNextAck);
                killLeaderThenAllReplicas(cluster);
                loads.forEach(Load::awaitNextAck);
                cluster.runCli("topic", "undelete", TOPIC, "--replace");
                loads.forEach(Load::awaitNextAck);
                loads.forEach(load -> acknowledged.addAll(load.finish()));
            }
            cluster.runCli("topic", "undelete", TOPIC, "--as", "orders-new");
            open.forEach(Transaction::commit);
            await().atMost(TIMEOUT)
                    .until(() ->
                            cluster.cliJson("timer", "list").required("items").isEmpty());

            List<String> old = bodies(client, TOPIC);
            assertThat(old).filteredOn(body -> body.startsWith("first-")).hasSize(MESSAGES);
            assertThat(old)
                    .filteredOn(body -> body.startsWith("waited-"))
                    .hasSize(DELAYED_MESSAGES + TRANSACTIONS)
                    .doesNotHaveDuplicates();
            for (String group : GROUPS) {
                await().atMost(TIMEOUT).untilAsserted(() -> {
                    JsonNode lag = cluster.cliJson("group", "describe", group).required("lag");
                    assertThat(lag.asLong()).isEqualTo(old.size() - MESSAGES / 2);
                });
            }
            old.forEach(acknowledged::remove);
            assertThat(acknowledged).as("in the new topic").isNotEmpty();
            bodies(client, "orders-new").forEach(acknowledged::remove);
            assertThat(acknowledged).as("lost").isEmpty();
            consumeRenamedTopic(official, "orders-new");
        }
    }

    private static Message.Builder message(String body) {
        return Message.builder(TOPIC, body.getBytes(UTF_8));
    }

    private static void killLeaderThenAllReplicas(TestCluster cluster) {
        int leader = cluster.awaitLeader();
        cluster.kill(leader);
        await().atMost(TIMEOUT).until(() -> cluster.leader().isPresent());
        IntStream.rangeClosed(1, cluster.replicaCount())
                .filter(id -> id != leader)
                .forEach(cluster::kill);
        IntStream.rangeClosed(1, cluster.replicaCount()).forEach(cluster::restartWithoutWaiting);
        cluster.awaitReady();
        cluster.retryCli(TIMEOUT, "topic", "list", "--deleted");
    }

    private static void consumeHalfOfTheMessages(ArgosyClient client, String group) {
        try (SimpleConsumer consumer =
                client.simpleConsumer(group).subscribe(TOPIC).build()) {
            for (int left = MESSAGES / 2; left > 0; ) {
                List<ReceivedMessage> messages = consumer.receive(Math.min(left, 256), TIMEOUT);
                consumer.ack(messages);
                left -= messages.size();
            }
        }
    }

    private static List<String> bodies(ArgosyClient client, String topic) {
        List<QueueRef> queues = await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(ArgosyException.class)
                .until(() -> client.queues(topic), found -> !found.isEmpty());
        List<String> bodies = new ArrayList<>();
        try (PullConsumer reader = client.pullConsumer("checker").build()) {
            long all = queues.stream().mapToLong(reader::endOffset).sum();
            queues.forEach(queue -> reader.assign(queue, 0));
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
                reader.poll(Duration.ofSeconds(1)).forEach(message -> bodies.add(new String(message.body(), UTF_8)));
                return bodies.size() >= all;
            });
        }
        return bodies;
    }

    /** A RocketMQ gRPC client acknowledges under the topic name that the message carries. */
    private static void consumeRenamedTopic(RocketMqClientFactory official, String topic) throws Exception {
        try (var consumer = official.simpleConsumer("late", topic, Duration.ofSeconds(2))) {
            await().atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(ClientException.class)
                    .until(() -> {
                        boolean ofTheirs = false;
                        for (MessageView view : consumer.receive(32, TIMEOUT)) {
                            assertThat(view.getTopic()).isEqualTo(topic);
                            consumer.ack(view);
                            ofTheirs |= bodyOf(view).startsWith("theirs-");
                        }
                        return ofTheirs;
                    });
        }
    }

    /** Sends 250 messages per second, and ignores failed sends. */
    private static final class Load implements AutoCloseable {

        private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
        private final Set<String> ackedBodies = ConcurrentHashMap.newKeySet();
        private final AtomicInteger sentCount = new AtomicInteger();
        private final AtomicInteger completedSends = new AtomicInteger();
        private final AtomicInteger highestAckedNumber = new AtomicInteger();

        Load(String prefix, Function<String, CompletableFuture<?>> send) {
            var _ = scheduler.scheduleAtFixedRate(() -> sendOne(prefix, send), 0, 4, TimeUnit.MILLISECONDS);
        }

        private void sendOne(String prefix, Function<String, CompletableFuture<?>> send) {
            int number = sentCount.incrementAndGet();
            var _ = send.apply(prefix + number).whenComplete((receipt, failure) -> {
                if (failure == null) {
                    ackedBodies.add(prefix + number);
                    highestAckedNumber.accumulateAndGet(number, Math::max);
                }
                completedSends.incrementAndGet();
            });
        }

        /** Until one that is sent from now on is acknowledged. */
        void awaitNextAck() {
            int before = sentCount.get();
            await().atMost(TIMEOUT).until(() -> highestAckedNumber.get() > before + 100);
        }

        /** Ends the load, and returns what was acknowledged. */
        Set<String> finish() {
            scheduler.shutdown();
            await().atMost(TIMEOUT).until(() -> scheduler.isTerminated() && completedSends.get() == sentCount.get());
            return ackedBodies;
        }

        @Override
        public void close() {
            scheduler.shutdownNow();
        }
    }
}
