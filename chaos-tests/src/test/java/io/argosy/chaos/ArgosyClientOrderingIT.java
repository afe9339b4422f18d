package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.client.Transaction;
import io.argosy.client.TransactionDecision;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Sends ordered, delayed and transactional messages with the Argosy Java client while the leader is killed. */
@ExtendWith(SharedCluster.class)
@LongRun
class ArgosyClientOrderingIT {

    private static final int GROUPS = 200;
    private static final int MESSAGES_PER_GROUP = 30;
    private static final int THREADS = 64;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static TestCluster cluster;

    @AutoClose
    private static ArgosyClient client;

    private final Queue<String> problems = new ConcurrentLinkedQueue<>();

    @BeforeAll
    static void connect(TestCluster shared) {
        cluster = shared;
        client = cluster.newClient();
        cluster.retryCli(TIMEOUT, "topic", "create", "our-steps", "--type", "fifo", "--queues", "1");
        // On a busy machine the first call of a process takes longer than any later one.
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> client.queues("our-steps").size() == 1);
    }

    /** Processes message groups concurrently, and checks the order within each. */
    private final class OrderChecker {
        private final Map<String, Integer> lastSequenceByGroup = new ConcurrentHashMap<>();
        private final Set<String> inFlight = ConcurrentHashMap.newKeySet();

        /** No thread goes on before all have a group. */
        private final CountDownLatch allThreadsBusy = new CountDownLatch(THREADS);

        ConsumeResult onMessage(ReceivedMessage message) throws InterruptedException {
            String group = message.messageGroup().orElseThrow();
            int number = Integer.parseInt(text(message));
            if (!inFlight.add(group)) {
                problems.add("two work on " + group + " at once");
            }
            try {
                allThreadsBusy.countDown();
                allThreadsBusy.await();
                int before = lastSequenceByGroup.getOrDefault(group, 0);
                if (number > before + 1) {
                    problems.add(group + " has " + number + " after " + before);
                }
                if (message.deliveryAttempt() == 1 && number == 5 && group.hashCode() % 10 == 0) {
                    return ConsumeResult.FAILURE;
                }
                lastSequenceByGroup.put(group, Math.max(before, number));
                return ConsumeResult.SUCCESS;
            } finally {
                inFlight.remove(group);
            }
        }

        boolean isComplete() {
            return lastSequenceByGroup.size() == GROUPS
                    && lastSequenceByGroup.values().stream().allMatch(last -> last == MESSAGES_PER_GROUP);
        }
    }

    @Test
    void fifoDelayedAndTransactionalMessagesSurviveALeaderKill() {
        OrderChecker steps = new OrderChecker();
        Set<String> received = ConcurrentHashMap.newKeySet();
        Map<String, Instant> due = new ConcurrentHashMap<>();
        client.pushConsumer("our-work")
                .subscribe("our-steps")
                .concurrency(THREADS)
                .listener(steps::onMessage)
                .build();
        client.pushConsumer("our-others")
                .subscribe("our-reminders")
                .subscribe("our-payments")
                .listener(message -> {
                    String body = text(message);
                    if (!received.add(body) || Instant.now().isBefore(due.getOrDefault(body, Instant.MIN))) {
                        problems.add(body + " came twice or early");
                    }
                    return ConsumeResult.SUCCESS;
                })
                .build();
        try (Producer producer = client.producer()
                .transactionChecker(message ->
                        text(message).equals("asked") ? TransactionDecision.COMMIT : TransactionDecision.UNKNOWN)
                .build()) {
            Transaction committed = producer.sendInTransaction(message("our-payments", "committed"));
            Transaction rolledBack = producer.sendInTransaction(message("our-payments", "rolled back"));
            SendReceipt recalled = producer.send(Message.builder("our-reminders", "recalled".getBytes(UTF_8))
                    .deliverAfter(Duration.ofHours(1))
                    .build());
            Instant begin = Instant.now().plusSeconds(5);
            for (int i = 0; i < 20; i++) {
                String body = "remind-" + i;
                due.put(body, begin.plusMillis(200L * i));
                producer.sendOneWay(Message.builder("our-reminders", body.getBytes(UTF_8))
                        .deliverAt(begin.plusMillis(200L * i))
                        .build());
            }
            List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
            for (int number = 1; number <= MESSAGES_PER_GROUP; number++) {
                for (int group = 0; group < GROUPS; group++) {
                    sends.add(producer.sendAsync(Message.builder(
                                    "our-steps", Integer.toString(number).getBytes(UTF_8))
                            .messageGroup("order-" + group)
                            .build()));
                }
                if (number == MESSAGES_PER_GROUP / 2) {
                    sends.get(0).join();
                    cluster.kill(cluster.awaitLeader());
                }
            }
            producer.flush();
            assertThat(sends).allSatisfy(send -> assertThat(send).isCompleted());

            String handle = recalled.recallHandle().orElseThrow();
            assertThat(producer.recall("our-reminders", handle)).isTrue();
            assertThat(producer.recall("our-reminders", handle)).isTrue();
            committed.commit();
            rolledBack.rollback();
            Transaction asked = producer.sendInTransaction(message("our-payments", "asked"));

            await().atMost(TIMEOUT)
                    .until(() -> !problems.isEmpty() || (steps.isComplete() && received.size() == due.size() + 2));
            assertThat(problems).isEmpty();
            assertThat(received).containsAll(due.keySet()).contains("committed", "asked");
            asked.commit();
            assertThatThrownBy(asked::rollback).isInstanceOf(ArgosyException.Refused.class);
        }
    }

    private static Message message(String topic, String body) {
        return Message.of(topic, body.getBytes(UTF_8));
    }

    private static String text(ReceivedMessage message) {
        return new String(message.body(), UTF_8);
    }
}
