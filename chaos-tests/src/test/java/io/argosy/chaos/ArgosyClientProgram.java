package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Compression;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.GroupOptions;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.PushConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.TopicOptions;
import io.argosy.client.TransactionDecision;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Uses each kind of message and consumer of the Argosy Java client on new topics, and checks the results. It also runs
 * in a {@link ReleaseClassLoader}, so it may use only the public API of the release with the given feature level, 20 or higher.
 */
public record ArgosyClientProgram(String endpoints, String superuser, String secret, int featureLevel)
        implements Runnable {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int TOPIC_NOT_FOUND = 40402;

    /** Returns this program, linked against the client of an earlier release. */
    Runnable withClientOf(ClassLoader release) throws ReflectiveOperationException {
        return release.loadClass(getClass().getName())
                .asSubclass(Runnable.class)
                .getConstructor(String.class, String.class, String.class, int.class)
                .newInstance(endpoints, superuser, secret, featureLevel);
    }

    @Override
    public void run() {
        try (ArgosyClient client = ArgosyClient.builder()
                        .endpoints(endpoints)
                        .accessKey(superuser, secret)
                        .tlsInsecure()
                        .requestTimeout(TIMEOUT)
                        .build();
                Producer producer = client.producer()
                        .name("program")
                        .transactionChecker(message -> TransactionDecision.UNKNOWN)
                        .build()) {
            pullCompressedMessages(client);
            pushFilteredMessages(client, producer);
            retryOrderedMessages(client, producer);
            receiveTransactionalAndDelayedMessages(client, producer);
            receiveByPriority(client, producer);
            if (featureLevel >= 21) {
                receiveTombstone(client, producer);
            }
            assertThatThrownBy(() -> client.admin().alterTopic("missing", new TopicOptions().queues(2)))
                    .isInstanceOfSatisfying(
                            ArgosyException.Refused.class,
                            rejected -> assertThat(rejected.code()).isEqualTo(TOPIC_NOT_FOUND));
        }
    }

    private static void pullCompressedMessages(ArgosyClient client) {
        String name = createTopicAndGroup(
                client, new TopicOptions().type(TopicOptions.Type.NORMAL).queues(1));
        String body = "compressible ".repeat(500);
        List<String> ids = new ArrayList<>();
        for (Compression compression : List.of(Compression.NONE, Compression.LZ4, Compression.ZSTD)) {
            try (Producer producer = client.producer().compression(compression).build()) {
                var message = message(name, body).tag("new").keys("a", "b").property("city", "Köln");
                ids.add(producer.send(message.build()).messageId());
            }
        }
        try (PullConsumer consumer = client.pullConsumer(name).build()) {
            consumer.subscribe(name);
            List<ReceivedMessage> received = new ArrayList<>();
            await().until(() -> {
                received.addAll(consumer.poll(Duration.ofSeconds(1)));
                return received.size() >= ids.size();
            });
            consumer.commit();

            assertThat(received).map(ReceivedMessage::messageId).isEqualTo(ids);
            assertThat(received).allSatisfy(message -> {
                assertThat(bodyOf(message)).isEqualTo(body);
                assertThat(message.tag()).contains("new");
                assertThat(message.keys()).containsExactly("a", "b");
                assertThat(message.properties()).containsEntry("city", "Köln");
            });
            QueueRef queue = client.queues(name).get(0);
            assertThat(consumer.committed(queue)).hasValue(consumer.endOffset(queue));
        }
    }

    private static void pushFilteredMessages(ArgosyClient client, Producer producer) {
        String name = createTopicAndGroup(
                client, new TopicOptions().type(TopicOptions.Type.NORMAL).queues(2));
        for (String size : List.of("1", "2", "3", "4")) {
            producer.sendOneWay(message(name, size).property("size", size).build());
        }
        producer.flush();
        List<String> bodies = new CopyOnWriteArrayList<>();
        PushConsumer consumer = client.pushConsumer(name)
                .subscribe(name, Filter.sql("size > 2"))
                .listener(message -> {
                    bodies.add(bodyOf(message));
                    return ConsumeResult.SUCCESS;
                })
                .build();
        try (consumer) {
            await().untilAsserted(() -> assertThat(bodies).containsOnly("3", "4"));
            awaitAcknowledgements(client, name);
        }
    }

    private static void retryOrderedMessages(ArgosyClient client, Producer producer) {
        String name = createTopicAndGroup(
                client, new TopicOptions().type(TopicOptions.Type.FIFO).queues(1));
        producer.send(message(name, "first").messageGroup("order").build());
        producer.send(message(name, "second").messageGroup("order").build());
        try (SimpleConsumer consumer = simpleConsumer(client, name)) {
            consumer.changeInvisible(expect(consumer, "first"), Duration.ofMillis(10));
            ReceivedMessage retried = expect(consumer, "first");
            assertThat(retried.deliveryAttempt()).isEqualTo(2);
            consumer.ack(retried);
            assertThat(expect(consumer, "second").messageGroup()).contains("order");
        }
    }

    private static void receiveTransactionalAndDelayedMessages(ArgosyClient client, Producer producer) {
        String name = createTopicAndGroup(
                client, new TopicOptions().type(TopicOptions.Type.NORMAL).queues(1));
        try (SimpleConsumer consumer = simpleConsumer(client, name)) {
            producer.sendInTransaction(message(name, "rolled back").build()).rollback();
            producer.sendInTransaction(message(name, "committed").build()).commit();
            producer.atomicSend()
                    .acknowledge(name, expect(consumer, "committed"))
                    .add(message(name, "atomic").build())
                    .send();
            consumer.ack(expect(consumer, "atomic"));

            SendReceipt recalled = producer.send(
                    message(name, "recalled").deliverAfter(Duration.ofHours(1)).build());
            assertThat(producer.recall(name, recalled.recallHandle().orElseThrow()))
                    .isTrue();
            producer.send(
                    message(name, "delayed").deliverAfter(Duration.ofMillis(50)).build());
            consumer.ack(expect(consumer, "delayed"));
            awaitAcknowledgements(client, name);
        }
    }

    private static void receiveByPriority(ArgosyClient client, Producer producer) {
        String name = createTopicAndGroup(
                client, new TopicOptions().type(TopicOptions.Type.PRIORITY).queues(2));
        producer.send(message(name, "low").priority(0).ttl(Duration.ofHours(1)).build());
        Message high = message(name, "high").priority(1).id("chosen").build();
        SendReceipt original = producer.send(high);
        assertThat(producer.send(high)).isEqualTo(original);
        try (SimpleConsumer consumer = simpleConsumer(client, name)) {
            assertThat(expect(consumer, "high").messageId()).isEqualTo("chosen");
            assertThat(expect(consumer, "low").properties()).containsEntry("ARGOSY_TTL_MS", "3600000");
        }
    }

    private static void receiveTombstone(ArgosyClient client, Producer producer) {
        String name = createTopicAndGroup(
                client, new TopicOptions().queues(1).cleanupPolicy(TopicOptions.CleanupPolicy.COMPACT));
        producer.send(message(name, "value").keys("key").build());
        producer.send(Message.tombstone(name, "key").build());
        assertThat(client.isCompacted(name)).isTrue();
        try (SimpleConsumer consumer = simpleConsumer(client, name)) {
            consumer.ack(expect(consumer, "value"));
            ReceivedMessage tombstone = expect(consumer, "");
            assertThat(tombstone.isTombstone()).isTrue();
            assertThat(tombstone.keys()).containsExactly("key");
        }
    }

    /** Returns the name that the new topic and the new consumer group share. */
    private static String createTopicAndGroup(ArgosyClient client, TopicOptions options) {
        String name = "program-" + UUID.randomUUID();
        client.admin().createTopic(name, options);
        client.admin().createGroup(name, new GroupOptions());
        return name;
    }

    private static SimpleConsumer simpleConsumer(ArgosyClient client, String name) {
        return client.simpleConsumer(name).subscribe(name).build();
    }

    /** Receives the next message, which must have this body. */
    private static ReceivedMessage expect(SimpleConsumer consumer, String body) {
        List<ReceivedMessage> received = await().pollDelay(Duration.ZERO)
                .until(() -> consumer.receive(1, Duration.ofHours(1)), messages -> !messages.isEmpty());
        assertThat(received).map(ArgosyClientProgram::bodyOf).containsExactly(body);
        return received.get(0);
    }

    private static void awaitAcknowledgements(ArgosyClient client, String group) {
        await().untilAsserted(() -> assertThat(
                        client.admin().describeGroup(group).orElseThrow().queues())
                .isNotEmpty()
                .allMatch(queue -> queue.inFlight() == 0));
    }

    private static Message.Builder message(String topic, String body) {
        return Message.builder(topic, body.getBytes(UTF_8));
    }

    private static String bodyOf(ReceivedMessage message) {
        return new String(message.body(), UTF_8);
    }
}
