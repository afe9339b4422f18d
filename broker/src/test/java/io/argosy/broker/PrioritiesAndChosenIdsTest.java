package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java client's priorities and chosen IDs, against real brokers. */
final class PrioritiesAndChosenIdsTest {

    @TempDir
    private Path directory;

    private static Message.Builder message(String topic) {
        return Message.builder(topic, new byte[100]);
    }

    private static List<ReceivedMessage> pull(ArgosyClient client, QueueRef queue, int count) {
        List<ReceivedMessage> messages = new ArrayList<>();
        try (PullConsumer consumer = client.pullConsumer("readers").build()) {
            consumer.assign(queue, 0);
            await().until(() -> {
                messages.addAll(consumer.poll(Duration.ofSeconds(1)));
                return messages.size() >= count;
            });
        }
        return messages;
    }

    @Test
    void consumersSeeWhatTheProducerHasSet() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1);
                ArgosyClient client = cluster.client();
                Producer producer = client.producer().name("relay").build()) {
            // The first message creates a priority topic and is sent individually; the second is sent in a batch.
            producer.send(message("jobs").priority(100).build());
            producer.send(message("jobs").priority(101).ttl(Duration.ofHours(1)).build());
            producer.atomicSend().add(message("jobs").priority(102).build()).send();
            SendReceipt original =
                    producer.send(message("jobs").priority(103).id("订单-1").build());

            assertThat(producer.send(message("jobs").priority(0).id("订单-1").build()))
                    .isEqualTo(original)
                    .matches(SendReceipt::isDuplicate);
            assertThat(original.isDuplicate()).isFalse();
            Message reminder = message("reminders")
                    .id("r")
                    .deliverAfter(Duration.ofHours(1))
                    .build();
            producer.send(reminder);
            SendReceipt later = producer.send(message("reminders")
                    .id("r")
                    .deliverAfter(Duration.ofHours(2))
                    .build());
            assertThat(producer.recall("reminders", later.recallHandle().orElseThrow()))
                    .as("a duplicate's handle recalls the original")
                    .isTrue();
            assertThat(producer.send(reminder).isDuplicate())
                    .as("after a recall")
                    .isTrue();
            assertThatThrownBy(() -> producer.send(message("jobs").build())).hasMessageContaining("with a priority");
            List<ReceivedMessage> received = pull(client, original.queue(), 4);
            assertThat(received)
                    .extracting(message -> message.priority().orElseThrow())
                    .containsExactly(100, 101, 102, 103);
            assertThat(received.get(1).properties()).containsEntry("ARGOSY_TTL_MS", "3600000");
            assertThat(received.get(3).messageId()).isEqualTo("订单-1");
        }
    }

    @Test
    @LongRun
    void importThatIsRepeatedAfterALeaderChangeStoresEachLineOnce() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 3)) {
            List<SendReceipt> firstHalf = importLines(cluster, 50_000);
            cluster.stopBroker(cluster.awaitLeader());
            List<SendReceipt> all = importLines(cluster, 100_000);

            assertThat(all.subList(0, 50_000)).isEqualTo(firstHalf);
            Map<QueueRef, Long> ends = all.stream()
                    .collect(Collectors.toMap(SendReceipt::queue, receipt -> receipt.queueOffset() + 1, Math::max));
            assertThat(ends.values().stream().mapToLong(Long::longValue).sum()).isEqualTo(100_000);
        }
    }

    private static List<SendReceipt> importLines(LocalCluster cluster, int count) {
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer()
                        .name("import")
                        .deliveryTimeout(Duration.ofMinutes(2))
                        .build()) {
            var sends = IntStream.range(0, count)
                    .mapToObj(line -> producer.sendAsync(
                            message("lines").id("line-" + line).build()))
                    .toList();
            return sends.stream().map(CompletableFuture::join).toList();
        }
    }
}
