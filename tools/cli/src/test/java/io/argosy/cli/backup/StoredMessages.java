package io.argosy.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/** Sends and reads messages as maps from their place to their body, so that two histories can be compared. */
final class StoredMessages {

    record Position(QueueRef queue, long offset) {}

    private StoredMessages() {}

    static Message.Builder message(String topic, String body) {
        return Message.builder(topic, body.getBytes(UTF_8));
    }

    static String body(ReceivedMessage message) {
        return new String(message.body(), UTF_8).strip();
    }

    static Producer uncompressedProducer(ArgosyClient client) {
        return client.producer().compression(Compression.NONE).build();
    }

    static long brokerGroupCount(Map<Position, String> messages) {
        return messages.keySet().stream()
                .map(position -> position.queue().group())
                .distinct()
                .count();
    }

    /** Sends messages one by one, and returns where they were stored. */
    static Map<Position, String> send(Producer producer, String topic, String prefix, int count) {
        return send(producer, topic, prefix, count, 0);
    }

    /** @param padding the number of spaces after each body, which the returned and the read bodies omit */
    static Map<Position, String> send(Producer producer, String topic, String prefix, int count, int padding) {
        Map<Position, String> sent = new HashMap<>();
        for (int i = 0; i < count; i++) {
            SendReceipt receipt = producer.send(
                    message(topic, prefix + i + " ".repeat(padding)).build());
            sent.put(new Position(receipt.queue(), receipt.queueOffset()), prefix + i);
        }
        return sent;
    }

    /** Reads all retained messages of a topic. */
    static Map<Position, String> read(ArgosyClient client, String topic) {
        Map<Position, String> read = new HashMap<>();
        try (PullConsumer consumer = client.pullConsumer("reader").build()) {
            long count = 0;
            for (QueueRef queue : client.queues(topic)) {
                long first = consumer.beginningOffset(queue);
                count += consumer.endOffset(queue) - first;
                consumer.assign(queue, first);
            }
            long expected = count;
            await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(1)).until(() -> {
                consumer.poll(Duration.ofMillis(expected == 0 ? 0 : 200))
                        .forEach(message ->
                                read.put(new Position(message.queue(), message.queueOffset()), body(message)));
                return read.size() >= expected;
            });
        }
        return read;
    }

    /** Returns a time that is later than all finished requests, and earlier than all following ones. */
    static Instant timeBetweenRequests() {
        Duration clockTolerance = Duration.ofMillis(50);
        Instant time = Instant.now().plus(clockTolerance);
        await().until(() -> Instant.now().isAfter(time.plus(clockTolerance)));
        return time;
    }
}
