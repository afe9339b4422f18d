package io.argosy.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.GroupOptions;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PushConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.client.TopicOptions;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The push consumer receives and acknowledges ranges, but each message still has its own outcome. */
@ArgosyTest
@Order(1) // Leaves its cluster unmodified, so ArgosyClusterTest can reuse it in the same JVM.
final class RangeDeliveryTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final AtomicInteger NAMES = new AtomicInteger();

    /** The name of both the topic and the consumer group. */
    private final String name = "ranges" + NAMES.incrementAndGet();

    private final ArgosyClient client;
    private final PushConsumer.Builder consumer;
    private final Queue<ReceivedMessage> processed = new ConcurrentLinkedQueue<>();

    RangeDeliveryTest(ArgosyCluster cluster) {
        client = cluster.client().requestTimeout(TIMEOUT).build();
        client.admin().createTopic(name, new TopicOptions().queues(1));
        client.admin().createGroup(name, new GroupOptions().attempts(1));
        consumer = client.pushConsumer(name).subscribe(name);
    }

    @AfterEach
    void closeClient() {
        client.close();
    }

    @ParameterizedTest
    @EnumSource
    void wholeAndPartialBatchesArriveIntactAndCloseSendsTheLastAcknowledgements(Compression compression) {
        List<SendReceipt> receipts = publish(500, 100, compression);
        PushConsumer running = consumer.listener(this::process).build();
        eventually().pollInterval(Duration.ofMillis(1)).until(() -> processed.size() >= 500);
        running.close();

        assertThat(lag()).isZero();
        assertThat(processed).hasSize(500).allSatisfy(message -> {
            int index = (int) message.queueOffset();
            assertThat(message.messageId()).isEqualTo(receipts.get(index).messageId());
            assertThat(message.body()).isEqualTo(body(index, 100));
            assertThat(message.tag()).hasValue("tag" + index % 2);
            assertThat(message.deliveryAttempt()).isEqualTo(1);
        });
    }

    @Test
    void filterCanSplitAResponseIntoOneRangePerMessage() {
        int matching = LongRun.ENABLED ? 4_000 : 200;
        publish(2 * matching, 10, Compression.NONE);
        consumer.subscribe(name, Filter.tags("tag1"))
                .batchListener(matching, Duration.ofMillis(50), this::processAll)
                .build();
        eventually().until(() -> processed.size() >= matching);
        // A new leader skips unmatched messages only after its grace period, so consume them instead of waiting.
        client.pushConsumer(name)
                .subscribe(name, Filter.tags("tag0"))
                .listener(message -> ConsumeResult.SUCCESS)
                .build();
        eventually().until(() -> lag() == 0);
        assertThat(processed).hasSize(matching).allMatch(message -> message.queueOffset() % 2 == 1);
    }

    @Test
    void blockedMessageStaysUnacknowledgedAndDelaysNoNeighbor() {
        publish(300, 10, Compression.NONE);
        CountDownLatch unblocked = new CountDownLatch(1);
        consumer.concurrency(2)
                .listener(message -> {
                    if (message.queueOffset() == 205) {
                        unblocked.await();
                    }
                    return process(message);
                })
                .build();
        eventually().until(() -> processed.size() == 299 && lag() == 1);
        unblocked.countDown();
        eventually().until(() -> lag() == 0);
        assertThat(processed).hasSize(300);
    }

    @Test
    void poisonMessageInABatchDeadLettersNoNeighborEvenOnTheLastAttempt() {
        List<SendReceipt> receipts = publish(100, 10, Compression.NONE);
        consumer.batchListener(
                        50,
                        TIMEOUT.multipliedBy(2),
                        batch -> batch.stream().anyMatch(message -> message.queueOffset() == 77)
                                ? ConsumeResult.FAILURE
                                : processAll(batch))
                .build();
        eventually()
                .until(() -> processed.size() >= 99
                        && lag() == 0
                        && !client.admin().deadLetters(name, 1).isEmpty());
        assertThat(processed).hasSize(99);
        assertThat(client.admin().deadLetters(name, 100))
                .extracting(ReceivedMessage::messageId)
                .containsExactly(receipts.get(77).messageId());
    }

    @Test
    void cacheLimitCountsDecompressedBodies() {
        publish(200, 10_000, Compression.LZ4);
        CompletableFuture<PushConsumer> running = new CompletableFuture<>();
        AtomicInteger cachedMax = new AtomicInteger();
        running.complete(consumer.cache(1_000, 200_000)
                .batchListener(100, Duration.ofMillis(200), batch -> {
                    cachedMax.accumulateAndGet(running.get().cachedMessages(), Math::max);
                    return processAll(batch);
                })
                .build());
        eventually().until(() -> processed.size() >= 200);
        assertThat(cachedMax).hasValueBetween(1, 22);
    }

    @Test
    void urgentMessageEndsTheWaitOfItsBatchAndKnowsItsDeadline() {
        String topic = name + "-ranked";
        Duration ttl = Duration.ofDays(1);
        try (Producer producer = client.producer().build()) {
            producer.send(Message.builder(topic, new byte[1]).priority(0).build());
            PushConsumer running = consumer.subscribe(topic)
                    .batchListener(100, Duration.ofHours(1), this::processAll)
                    .build();
            eventually().until(() -> running.cachedMessages() == 1);
            producer.send(
                    Message.builder(topic, new byte[1]).priority(255).ttl(ttl).build());
        }

        eventually().until(() -> processed.size() == 2);
        assertThat(processed.remove().expiresAt()).isEmpty();
        assertThat(processed.element().expiresAt())
                .hasValue(processed.element().storedAt().plus(ttl));
    }

    private ConsumeResult process(ReceivedMessage message) {
        return processAll(List.of(message));
    }

    private ConsumeResult processAll(List<ReceivedMessage> batch) {
        processed.addAll(batch);
        return ConsumeResult.SUCCESS;
    }

    private List<SendReceipt> publish(int count, int bodyBytes, Compression compression) {
        try (Producer producer = client.producer()
                .compression(compression)
                .batch(1 << 20, 40)
                .deliveryTimeout(TIMEOUT)
                .build()) {
            List<CompletableFuture<SendReceipt>> sends = IntStream.range(0, count)
                    .mapToObj(i -> producer.sendAsync(Message.builder(name, body(i, bodyBytes))
                            .tag("tag" + i % 2)
                            .build()))
                    .toList();
            return sends.stream().map(CompletableFuture::join).toList();
        }
    }

    private static byte[] body(int index, int bytes) {
        return (index + " ".repeat(bytes)).getBytes(UTF_8);
    }

    private long lag() {
        return client.admin().describeGroup(name).orElseThrow().lag();
    }

    private static ConditionFactory eventually() {
        return await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20));
    }
}
