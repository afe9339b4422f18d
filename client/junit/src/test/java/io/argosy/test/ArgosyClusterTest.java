package io.argosy.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.GroupDescription;
import io.argosy.client.GroupLag;
import io.argosy.client.GroupOptions;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.PushConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.TopicOptions;
import io.argosy.client.TransactionDecision;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** What a test can do with its cluster. */
@ArgosyTest
@Order(2)
final class ArgosyClusterTest {

    private static final int KILL_COUNT = LongRun.ENABLED ? 20 : 2;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration TEN_MINUTES = Duration.ofMinutes(10);

    private final ArgosyCluster cluster;

    private final ArgosyClient client;
    private final Producer producer;

    ArgosyClusterTest(ArgosyCluster cluster) {
        this.cluster = cluster;
        client = cluster.client().requestTimeout(TIMEOUT).build();
        producer = client.producer().deliveryTimeout(TIMEOUT.multipliedBy(2)).build();
    }

    @AfterEach
    void restartReplicasAndCloseClient() {
        try (client) {
            cluster.replicas().dead().forEach(cluster::start);
        }
    }

    @Test
    void advancingTimeExpiresMessages() {
        cluster.createTopic("offers", TopicOptions.Type.PRIORITY);
        producer.send(Message.builder("offers", new byte[1]).priority(0).build());
        producer.send(
                Message.builder("offers", new byte[1]).priority(1).ttl(HOUR).build());
        producer.send(Message.builder("offers", new byte[1])
                .priority(2)
                .ttl(TEN_MINUTES)
                .build());

        cluster.advanceTime(TEN_MINUTES);

        SimpleConsumer consumer =
                client.simpleConsumer("offering").subscribe("offers").build();
        assertThat(receive(consumer).priority()).hasValue(1);
        assertThat(receive(consumer).priority()).hasValue(0);
        eventually()
                .untilAsserted(() ->
                        assertThat(client.admin().deadLetters("offering", 10)).hasSize(1));
    }

    @Test
    void chosenIdIsDeduplicatedAcrossALeaderKillUntilTimeAdvancesPastTheWindow() {
        sendFromNewRelay("first");
        cluster.killLeader();
        sendFromNewRelay("duplicate");
        cluster.advanceTime(HOUR);
        sendFromNewRelay("later");

        assertThat(cluster.bodies("outbox")).containsExactly("first", "later");
    }

    private void sendFromNewRelay(String body) {
        try (Producer relay = client.producer()
                .name("relay")
                .deliveryTimeout(TIMEOUT.multipliedBy(2))
                .build()) {
            relay.send(
                    Message.builder("outbox", body.getBytes(UTF_8)).id("row-1").build());
        }
    }

    @Test
    void advancingTimeExpiresLeasesAndRetryDelays() {
        producer.send(message("leased", "one"));
        SimpleConsumer consumer = client.simpleConsumer("leasing")
                .subscribe("leased")
                .awaitDuration(Duration.ofMillis(50))
                .build();
        assertThat(receive(consumer).deliveryAttempt()).isEqualTo(1);

        cluster.advanceTime(HOUR.minusMinutes(5));
        assertThat(consumer.receive(1, HOUR)).isEmpty();
        cluster.advanceTime(Duration.ofMinutes(5));
        ReceivedMessage again = receive(consumer);
        assertThat(again.deliveryAttempt()).isEqualTo(2);

        consumer.changeInvisible(again, TEN_MINUTES);
        cluster.advanceTime(Duration.ofMinutes(5));
        assertThat(consumer.receive(1, HOUR)).isEmpty();
        cluster.advanceTime(Duration.ofMinutes(5));
        assertThat(receive(consumer).deliveryAttempt()).isEqualTo(3);
    }

    @Test
    void failedMessageIsRedeliveredAfterTheRetryDelayOfItsGroup() {
        client.admin().createGroup("retrying", new GroupOptions().delays(TEN_MINUTES));
        producer.send(message("retried", "one"));
        List<Instant> attempts = new CopyOnWriteArrayList<>();
        PushConsumer _ = client.pushConsumer("retrying")
                .subscribe("retried")
                .listener(message -> {
                    attempts.add(cluster.clock().instant());
                    return attempts.size() == 1 ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
                })
                .build();
        eventually().until(() -> !attempts.isEmpty());

        // The delay begins when the cluster hears of the failure.
        eventually().until(() -> {
            cluster.advanceTime(TEN_MINUTES);
            return attempts.size() >= 2;
        });

        assertThat(Duration.between(attempts.get(0), attempts.get(1))).isGreaterThanOrEqualTo(TEN_MINUTES);
    }

    @Test
    void pushConsumerKeepsItsConnectionAndMessagesWhenTimeAdvances() throws InterruptedException {
        producer.send(message("pushed", "slow"));
        BlockingQueue<String> heard = new LinkedBlockingQueue<>();
        CountDownLatch done = new CountDownLatch(1);
        PushConsumer _ = client.pushConsumer("pushing")
                .subscribe("pushed")
                .concurrency(4)
                .listener(message -> {
                    heard.add(new String(message.body(), UTF_8) + " " + message.deliveryAttempt());
                    done.await();
                    return ConsumeResult.SUCCESS;
                })
                .build();
        assertThat(heard.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("slow 1");
        List<String> consumers = eventually()
                .until(
                        () -> client.admin()
                                .describeGroup("pushing")
                                .map(GroupDescription::consumers)
                                .orElse(List.of()),
                        ids -> !ids.isEmpty());

        cluster.advanceTime(HOUR.multipliedBy(2));
        producer.send(message("pushed", "next"));

        assertThat(heard.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("next 1");
        done.countDown();
        eventually().until(() -> describePushGroup().lag() == 0);
        eventually()
                .untilAsserted(() ->
                        assertThat(describePushGroup().consumers()).hasSize(1).isEqualTo(consumers));
        assertThat(heard).isEmpty();
    }

    private GroupDescription describePushGroup() {
        return client.admin().describeGroup("pushing").orElseThrow();
    }

    @Test
    void advancingTimeTriggersTransactionChecks() {
        cluster.createTopic("checked", TopicOptions.Type.NORMAL);
        List<Instant> checks = new CopyOnWriteArrayList<>();
        Producer asked = client.producer()
                .transactionChecker(
                        message -> {
                            checks.add(message.bornAt());
                            return checks.size() < 4 ? TransactionDecision.UNKNOWN : TransactionDecision.COMMIT;
                        },
                        "checked")
                .build();
        var _ = asked.sendInTransaction(message("checked", "paid"));
        assertThat(cluster.bodies("checked")).isEmpty();

        // Four, because in real time those would outlast the patience: 6 s, and 30 s for each further one.
        await().atMost(Duration.ofSeconds(95)).until(() -> {
            cluster.advanceTime(Duration.ofSeconds(30));
            return checks.size() >= 4;
        });

        eventually().untilAsserted(() -> assertThat(cluster.bodies("checked")).containsExactly("paid"));
    }

    @Test
    void advancingTimeExpiresMessagesWithRetentionCountedFromTheDeliveryTime() {
        client.admin().createTopic("brief", new TopicOptions().retention(HOUR));
        producer.send(message("brief", "brief"));
        producer.send(message("kept", "old"));
        producer.send(Message.builder("kept", "late".getBytes(UTF_8))
                .deliverAfter(Duration.ofDays(7))
                .build());

        cluster.advanceTime(Duration.ofDays(1));
        assertThat(cluster.bodies("brief")).isEmpty();
        assertThat(cluster.bodies("kept")).containsExactly("old");

        cluster.advanceTime(Duration.ofDays(6));
        assertThat(cluster.bodies("kept")).containsExactly("late");
    }

    @Test
    void messageBodiesAreListedOldestFirstWithoutCreatingAConsumerGroup() {
        List<String> sent = List.of("订单", "b", "c", "d", "e");
        for (String body : sent) {
            producer.send(Message.builder("spread", body.getBytes(UTF_8))
                    .partitionKey(body)
                    .build());
            cluster.advanceTime(Duration.ofMillis(5));
        }

        assertThat(cluster.bodies("spread")).isEqualTo(sent);
        assertThat(client.admin().groups()).extracting(GroupLag::name).doesNotContain("argosy-test");
    }

    @Test
    void createTopicIsIdempotentButRejectsAnotherType() {
        cluster.createTopic("steps", TopicOptions.Type.FIFO);
        cluster.createTopic("steps", TopicOptions.Type.FIFO);
        producer.send(Message.builder("steps", "first".getBytes(UTF_8))
                .messageGroup("order")
                .build());

        assertThat(cluster.bodies("steps")).containsExactly("first");
        assertThatIllegalStateException()
                .isThrownBy(() -> cluster.createTopic("steps", TopicOptions.Type.NORMAL))
                .withMessage("topic 'steps' exists, and is FIFO: give each test topics of its own");
    }

    @Test
    void killAndRestartLoseNoAcknowledgedMessage() {
        List<String> sent = new ArrayList<>();
        for (int kill = 0; kill < KILL_COUNT; kill++) {
            List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
            int killed = 0;
            for (int i = 0; i < 200; i++) {
                sent.add(kill + "/" + i);
                sends.add(producer.sendAsync(message("lasting", kill + "/" + i)));
                if (i == 50) {
                    sends.get(i).join();
                } else if (i == 100) {
                    killed = cluster.killLeader();
                }
            }
            sends.forEach(CompletableFuture::join);
            assertThat(cluster.leader()).isNotEqualTo(killed);
            cluster.start(killed);
        }

        assertThat(cluster.bodies("lasting")).containsExactlyInAnyOrderElementsOf(sent);
    }

    /** A leader that did not know the group would give its queues to a second reader, too. */
    @Test
    void subscribedPullConsumerCreatesItsGroupBeforeTheFirstCommit() {
        producer.send(message("shared", "one"));
        PullConsumer consumer = client.pullConsumer("sharing").build();
        consumer.subscribe("shared");

        eventually().until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());

        assertThat(client.admin().describeGroup("sharing")).isPresent();
    }

    @Test
    void clockAdvanceSurvivesMajorityLossAndRestart() {
        producer.send(Message.builder("outage", "due".getBytes(UTF_8))
                .deliverAfter(HOUR.multipliedBy(2))
                .build());
        cluster.kill(1);
        cluster.advanceTime(HOUR);
        assertThatIllegalStateException()
                .isThrownBy(cluster::killLeader)
                .withMessageContaining("[1] are already stopped");
        assertThatIllegalStateException()
                .isThrownBy(() -> cluster.kill(1))
                .withMessage("replica 1 is stopped: start(1) restarts it");

        cluster.kill(2);
        for (Runnable needsLeader : List.<Runnable>of(
                () -> cluster.bodies("outage"), () -> cluster.advanceTime(HOUR), cluster::killLeader)) {
            assertThatIllegalStateException()
                    .isThrownBy(needsLeader::run)
                    .withMessage("replicas [1, 2] of 3 are stopped, so no leader can be elected: call start(1) first");
        }

        cluster.kill(3);
        cluster.start(1);
        cluster.start(2);
        assertThat(cluster.bodies("outage")).isEmpty();
        cluster.advanceTime(HOUR);
        assertThat(cluster.bodies("outage")).containsExactly("due");
    }

    @Test
    void apiMisuseFailsWithAHelpfulMessage() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cluster.advanceTime(Duration.ofSeconds(-1)))
                .withMessage("the duration for advanceTime must be zero or more, not PT-1S");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cluster.advanceTime(Duration.ofSeconds(Long.MAX_VALUE)))
                .withMessageStartingWith("at most 50 years can pass in a cluster");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cluster.bodies("unheard"))
                .withMessage("there is no topic 'unheard': its first message creates it, and so does createTopic");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cluster.kill(4))
                .withMessage("there is no replica 4: choose one of [1, 2, 3]");
        assertThatIllegalStateException()
                .isThrownBy(() -> cluster.start(1))
                .withMessage("replica 1 is running: only a killed replica can be started");
    }

    private static ReceivedMessage receive(SimpleConsumer consumer) {
        return eventually()
                .until(() -> consumer.receive(1, HOUR), messages -> !messages.isEmpty())
                .get(0);
    }

    private static ConditionFactory eventually() {
        return await().pollDelay(Duration.ZERO);
    }

    private static Message message(String topic, String body) {
        return Message.of(topic, body.getBytes(UTF_8));
    }
}
