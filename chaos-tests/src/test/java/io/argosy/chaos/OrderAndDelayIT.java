package io.argosy.chaos;

import static io.argosy.chaos.RocketMqClientFactory.bodyOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.SendReceipt;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The unmodified Java client, messages in order and messages that come later, while leaders are killed. For a longer
 * run: {@code -Dargosy.long=true -Dargosy.order.groups=10000 -Dargosy.order.consumers=50 -Dargosy.order.kills=5
 * -Dargosy.delayed=100000}.
 */
@LongRun
@Timeout(1200)
class OrderAndDelayIT {

    private static final int GROUPS = Integer.getInteger("argosy.order.groups", 80);
    private static final int CONSUMERS = Integer.getInteger("argosy.order.consumers", 4);
    private static final int LEADER_KILLS = Integer.getInteger("argosy.order.kills", 1);
    private static final int MESSAGES_PER_GROUP = 8;
    private static final int PRODUCERS = 4;
    private static final int DELAYED_MESSAGES = Integer.getInteger("argosy.delayed", 150);
    private static final int CONCURRENT_SENDS = 500;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @AutoClose
    private static TestCluster cluster;

    private final Queue<String> problems = new ConcurrentLinkedQueue<>();

    @BeforeAll
    static void startCluster() {
        cluster = TestCluster.start("message-order");
        cluster.retryCli(TIMEOUT, "topic", "create", "steps", "--type", "fifo");
    }

    /** Checks the deliveries to one consumer group. */
    private final class OrderChecker {

        private final String name;
        private final Map<String, Integer> lastSequenceByGroup = new ConcurrentHashMap<>();
        private final Set<String> inFlight = ConcurrentHashMap.newKeySet();

        OrderChecker(String name) {
            this.name = name;
        }

        /** Duplicates are allowed, because an acknowledgement or a send response may have been lost. */
        void onMessage(MessageView view) {
            String group = view.getMessageGroup().orElseThrow();
            int number = Integer.parseInt(bodyOf(view));
            if (!inFlight.add(group)) {
                problems.add(name + ": two work on " + group + " at once");
            }
            int before = lastSequenceByGroup.getOrDefault(group, 0);
            if (number > before + 1) {
                problems.add(name + ": " + group + " has " + number + " after " + before);
            }
            lastSequenceByGroup.put(group, Math.max(before, number));
            inFlight.remove(group);
        }

        boolean isComplete() {
            return lastSequenceByGroup.size() == GROUPS
                    && lastSequenceByGroup.values().stream().allMatch(last -> last == MESSAGES_PER_GROUP);
        }
    }

    @Test
    void messageGroupsStayInOrderAcrossFailovers() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        OrderChecker simple = new OrderChecker("simple");
        OrderChecker push = new OrderChecker("push");
        AtomicBoolean over = new AtomicBoolean();
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Future<?>> consumers = new ArrayList<>();
        PushConsumer pushing = client.pushConsumer("pushed", "steps", view -> {
            if (view.getDeliveryAttempt() == 1 && view.getMessageId().hashCode() % 50 == 0) {
                return ConsumeResult.FAILURE;
            }
            push.onMessage(view);
            return ConsumeResult.SUCCESS;
        });
        try {
            for (int i = 0; i < CONSUMERS; i++) {
                Random random = new Random(i);
                consumers.add(threads.submit(() -> consume(client, simple, random, over)));
            }
            List<Future<?>> producers = new ArrayList<>();
            for (int i = 0; i < PRODUCERS; i++) {
                int share = i;
                producers.add(threads.submit(() -> produce(client, share)));
            }
            for (int round = 1; round <= LEADER_KILLS; round++) {
                int least = GROUPS * round / (LEADER_KILLS + 1);
                await().atMost(TIMEOUT).until(() -> simple.lastSequenceByGroup.size() >= least);
                cluster.killAndRestartLeader();
            }
            for (Future<?> producer : producers) {
                producer.get();
            }
            await().atMost(TIMEOUT).until(() -> !problems.isEmpty() || (simple.isComplete() && push.isComplete()));
            over.set(true);
            for (Future<?> consumer : consumers) {
                consumer.get();
            }
            assertThat(problems).isEmpty();
        } finally {
            over.set(true);
            threads.shutdownNow();
            pushing.close();
        }
    }

    /** Each message that was not recalled is delivered once, and never early. */
    @Test
    void delayedMessagesArriveOnTimeAcrossFailovers() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        Map<String, Instant> due = new ConcurrentHashMap<>();
        Map<String, Long> lateMillis = new ConcurrentHashMap<>();
        Random random = new Random(7);
        Set<String> recalled = ConcurrentHashMap.newKeySet();
        try (Producer producer = client.producer("reminders");
                PushConsumer consumer = client.pushConsumer("remind", "reminders", view -> {
                    String body = bodyOf(view);
                    Instant time = due.get(body);
                    long late = Duration.between(time, Instant.now()).toMillis();
                    if (recalled.contains(body) || lateMillis.put(body, late) != null) {
                        problems.add(body + " was recalled, or came before");
                    }
                    return ConsumeResult.SUCCESS;
                })) {
            assertThat(consumer).isNotNull();
            // All must be sent before the first is due.
            Instant begin = Instant.now().plusSeconds(5 + DELAYED_MESSAGES / 1000);
            int spreadMillis = 10_000 + DELAYED_MESSAGES / 2;
            for (int first = 0; first < DELAYED_MESSAGES; first += CONCURRENT_SENDS) {
                Map<String, CompletableFuture<SendReceipt>> sends = new HashMap<>();
                for (int i = first; i < Math.min(DELAYED_MESSAGES, first + CONCURRENT_SENDS); i++) {
                    String body = "remind-" + i;
                    due.put(body, begin.plusMillis(random.nextInt(spreadMillis)));
                    sends.put(
                            body, producer.sendAsync(RocketMqClientFactory.message("reminders", body, due.get(body))));
                }
                for (Map.Entry<String, CompletableFuture<SendReceipt>> send : sends.entrySet()) {
                    SendReceipt receipt = send.getValue().join();
                    if (random.nextInt(10) == 0) {
                        recalled.add(send.getKey());
                        producer.recallMessage("reminders", receipt.getRecallHandle());
                    }
                }
            }
            assertThat(Instant.now()).as("when all were sent").isBefore(begin);
            int killed = cluster.awaitLeader();
            await().atMost(TIMEOUT).until(() -> Instant.now().isAfter(begin.plusSeconds(3)));
            cluster.kill(killed);
            cluster.restart(killed);
            int expected = DELAYED_MESSAGES - recalled.size();
            await().atMost(TIMEOUT).until(() -> lateMillis.size() >= expected);
        }
        List<Long> late = lateMillis.values().stream().sorted().toList();
        System.out.printf(
                Locale.ROOT,
                "%d delayed messages, a leader killed: %d ms late at p50, %d at p99, %d at most%n",
                late.size(),
                late.get(late.size() / 2),
                late.get(late.size() * 99 / 100),
                late.get(late.size() - 1));
        assertThat(problems).isEmpty();
        due.keySet().removeAll(recalled);
        assertThat(lateMillis.keySet()).isEqualTo(due.keySet());
        assertThat(lateMillis.values()).allMatch(millis -> millis >= 0);
    }

    /** Transactions are committed, rolled back or left to the status check, while the leader is killed. */
    @Test
    void transactionsAreCommittedOnceOrNever() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        Set<String> expected = ConcurrentHashMap.newKeySet();
        List<String> received = new ArrayList<>();
        try (Producer producer = client.transactionProducer(
                        "payments",
                        view -> bodyOf(view).endsWith("3")
                                ? TransactionResolution.COMMIT
                                : TransactionResolution.ROLLBACK);
                SimpleConsumer consumer = client.simpleConsumer("ledger", "payments", Duration.ofSeconds(1))) {
            for (int i = 0; i < 40; i++) {
                String body = "pay-" + i;
                Transaction transaction = producer.beginTransaction();
                producer.send(RocketMqClientFactory.message("payments", body), transaction);
                if (i % 5 == 0) {
                    transaction.commit();
                } else if (i % 5 == 1) {
                    transaction.rollback();
                }
                if (i % 5 == 0 || i % 10 == 3) {
                    expected.add(body);
                }
            }
            cluster.killAndRestartLeader();
            await().atMost(TIMEOUT).ignoreExceptions().until(() -> {
                for (MessageView view : consumer.receive(32, Duration.ofSeconds(30))) {
                    received.add(bodyOf(view));
                    consumer.ack(view);
                }
                return received.size() >= expected.size() && cluster.openTransactionCount() == 0;
            });
        }
        assertThat(received).containsExactlyInAnyOrderElementsOf(expected);
    }

    private static Void produce(RocketMqClientFactory client, int share) throws Exception {
        try (Producer producer = client.producer("steps")) {
            for (int number = 1; number <= MESSAGES_PER_GROUP; number++) {
                for (int group = share; group < GROUPS; group += PRODUCERS) {
                    send(producer, "order-" + group, number);
                }
            }
        }
        return null;
    }

    private static void send(Producer producer, String group, int number) throws ClientException {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try {
                producer.send(RocketMqClientFactory.message("steps", group, Integer.toString(number)));
                return;
            } catch (ClientException e) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw e;
                }
            }
        }
    }

    /** Occasionally drops the rest of a response, which must then be redelivered in order. */
    private static Void consume(RocketMqClientFactory client, OrderChecker work, Random random, AtomicBoolean over)
            throws Exception {
        try (SimpleConsumer consumer = client.simpleConsumer("simple", "steps", Duration.ofSeconds(2))) {
            while (!over.get()) {
                try {
                    for (MessageView view : consumer.receive(16, Duration.ofSeconds(10))) {
                        if (random.nextInt(200) == 0) {
                            break;
                        }
                        work.onMessage(view);
                        consumer.ack(view);
                    }
                } catch (ClientException | RuntimeException e) {
                    // The leader was killed. Unacknowledged messages are redelivered.
                }
            }
        }
        return null;
    }
}
