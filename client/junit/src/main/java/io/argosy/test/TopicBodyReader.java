package io.argosy.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Reads the bodies of all messages in a topic. It commits no offset, so no consumer group is affected. */
final class TopicBodyReader {

    private static final String GROUP = "argosy-test";
    private static final int TOPIC_NOT_FOUND = 40402;
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

    /**
     * The number of consecutive empty polls after which reading the topic fails. It is high enough for a very busy
     * machine.
     */
    private static final int EMPTY_POLLS_MAX = 120;

    private record Body(Instant storedAt, String text) {}

    private TopicBodyReader() {}

    static List<String> readBodies(String topic, ArgosyClient client) {
        try (PullConsumer consumer = client.pullConsumer(GROUP).build()) {
            Map<QueueRef, Long> ends = new HashMap<>();
            for (QueueRef queue : client.queues(topic)) {
                long end = consumer.endOffset(queue);
                long beginning = end == 0 ? 0 : consumer.beginningOffset(queue);
                if (beginning < end) {
                    ends.put(queue, end);
                    consumer.assign(queue, beginning);
                }
            }
            return readUpToEndOffsets(topic, consumer, ends);
        } catch (ArgosyException.Refused e) {
            if (e.code() != TOPIC_NOT_FOUND) {
                throw e;
            }
            throw new IllegalArgumentException(
                    "there is no topic '" + topic + "': its first message creates it, and so does createTopic", e);
        }
    }

    private static List<String> readUpToEndOffsets(String topic, PullConsumer consumer, Map<QueueRef, Long> ends) {
        List<Body> bodies = new ArrayList<>();
        int emptyPolls = 0;
        // Read until every queue reaches its end offset. After an empty poll, also check the queue's first offset,
        // because retention may have deleted the remaining messages.
        while (emptyPolls == 0
                ? isAnyQueueBeforeEndOffset(ends, consumer::position)
                : isAnyQueueBeforeEndOffset(
                        ends, queue -> Math.max(consumer.position(queue), consumer.beginningOffset(queue)))) {
            List<ReceivedMessage> messages = consumer.poll(POLL_TIMEOUT);
            emptyPolls = messages.isEmpty() ? emptyPolls + 1 : 0;
            if (emptyPolls == EMPTY_POLLS_MAX) {
                throw new IllegalStateException("topic '" + topic + "' cannot be read: see the servers' log");
            }
            messages.stream()
                    .filter(message -> message.queueOffset() < ends.getOrDefault(message.queue(), 0L))
                    .forEach(message -> bodies.add(new Body(message.storedAt(), new String(message.body(), UTF_8))));
        }
        return bodies.stream()
                .sorted(Comparator.comparing(Body::storedAt))
                .map(Body::text)
                .toList();
    }

    private static boolean isAnyQueueBeforeEndOffset(Map<QueueRef, Long> ends, ToLongFunction<QueueRef> reached) {
        return ends.entrySet().stream().anyMatch(end -> reached.applyAsLong(end.getKey()) < end.getValue());
    }
}
