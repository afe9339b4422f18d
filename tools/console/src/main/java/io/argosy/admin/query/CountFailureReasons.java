package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.TopicBrowser;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.wire.name.DeadLetterProperties;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Counts the dead-letter messages of a consumer group by original topic and failure reason.
 *
 * @param messagesPerQueueMax the maximum number of messages to read from each queue, newest first
 */
public record CountFailureReasons(String group, long messagesPerQueueMax)
        implements ClusterQuery<CountFailureReasons.Result> {

    public static final long MESSAGES_PER_QUEUE_DEFAULT = 10_000;

    /** @param causes the counts, most frequent cause first */
    public record Result(String group, long storedCount, long readCount, List<CauseCount> causes)
            implements QueryResult {
        @Override
        public String kind() {
            return "DeadLetterReasons";
        }

        @Override
        public ObjectNode json() {
            ObjectNode body = JsonDocuments.newObject()
                    .put("name", group)
                    .put("letters", storedCount)
                    .put("lookedAt", readCount);
            return body.set("reasons", FIELDS.toJsonArray(causes));
        }
    }

    /**
     * The original topic and failure reason of a dead-letter message.
     *
     * @param failureKind the normalized failure text; empty if the consumer reported none
     */
    public record Cause(String topic, String reason, String failureKind) {
        public static Cause of(Map<String, String> properties) {
            return new Cause(
                    properties.getOrDefault(DeadLetterProperties.ORIGIN_TOPIC, "?"),
                    properties.getOrDefault(DeadLetterProperties.REASON, "?"),
                    properties.getOrDefault(DeadLetterProperties.FAILURE_KIND, ""));
        }
    }

    /**
     * The count and time range of the dead-letter messages with one cause.
     *
     * @param failure the full failure text if all messages share it, and otherwise the normalized text
     */
    public record CauseCount(Cause cause, String failure, long count, Instant firstTime, Instant lastTime) {
        CauseCount merge(CauseCount others) {
            return new CauseCount(
                    cause,
                    failure.equals(others.failure) ? failure : cause.failureKind,
                    count + others.count,
                    firstTime.isBefore(others.firstTime) ? firstTime : others.firstTime,
                    lastTime.isAfter(others.lastTime) ? lastTime : others.lastTime);
        }
    }

    /** Identifies the original message, which all its dead-letter copies share. */
    private record Origin(String topic, String messageId) {}

    public static final OutputFields<CauseCount> FIELDS = new OutputFields<CauseCount>()
            .columnAndJson("TOPIC", "topic", deadLetters -> deadLetters.cause.topic)
            .columnAndJson(
                    "REASON", "reason", deadLetters -> deadLetters.cause.reason, ColumnLayout.PLAIN.atPosition(2))
            .columnAndJson("MESSAGES", "letters", CauseCount::count)
            .columnAndJson("FIRST", "first", deadLetters -> deadLetters.firstTime, ColumnLayout.PLAIN.withHideOrder(1))
            .columnAndJson("LAST", "last", deadLetters -> deadLetters.lastTime, ColumnLayout.PLAIN.withHideOrder(2))
            .column("FAILURE", CauseCount::failure, ColumnLayout.SPARSE.wrapped())
            .jsonIfSet("failure", CauseCount::failure)
            .jsonIfSet("failureKind", deadLetters -> deadLetters.cause.failureKind);

    /** Starts at the newest {@code countMax} messages of each queue, and sums the queues' stored messages. */
    private static final class NewestMessagesStart implements TopicBrowser.StartPosition {
        private final long countMax;
        private long totalCount;
        private long readCount;

        NewestMessagesStart(long countMax) {
            this.countMax = countMax;
        }

        @Override
        public long offsetIn(PullConsumer consumer, QueueRef queue) {
            long first = consumer.beginningOffset(queue);
            long end = consumer.endOffset(queue);
            totalCount += end - first;
            return Math.max(first, end - countMax);
        }
    }

    @Override
    public Result run(ClusterConnectionConfig cluster, BrokerGroupFanOut fanOut) {
        NewestMessagesStart newest = new NewestMessagesStart(messagesPerQueueMax);
        Map<Cause, CauseCount> causes = new HashMap<>();
        Map<Origin, CauseCount> last = new HashMap<>();
        Consumer<CauseCount> counted = deadLetter -> causes.merge(deadLetter.cause, deadLetter, CauseCount::merge);
        DeadLetterQueueReader.read(cluster, fanOut, group, newest, deadLetter -> {
            newest.readCount++;
            Cause cause = Cause.of(deadLetter.properties());
            String failure = deadLetter.properties().getOrDefault(DeadLetterProperties.FAILURE, "");
            CauseCount before = last.put(
                    new Origin(cause.topic, deadLetter.messageId()),
                    new CauseCount(cause, failure, 1, deadLetter.storedAt(), deadLetter.storedAt()));
            if (before != null && !deadLetter.properties().containsKey(DeadLetterProperties.REDRIVE_COUNT)) {
                // Two dead letters have the same message ID. Normally the message was sent back to its topic (redriven)
                // and failed again, and it is counted once. Here the later dead letter was never redriven, so the
                // message was really sent or consumed twice. Count both.
                counted.accept(before);
            }
            return true;
        });
        last.values().forEach(counted);
        List<CauseCount> sorted = causes.values().stream()
                .sorted(Comparator.comparingLong(CauseCount::count)
                        .reversed()
                        .thenComparing(deadLetters -> deadLetters.cause.topic)
                        .thenComparing(deadLetters -> deadLetters.cause.reason)
                        .thenComparing(deadLetters -> deadLetters.cause.failureKind))
                .toList();
        // Messages can arrive between counting a queue and starting to read it.
        return new Result(group, Math.max(newest.totalCount, newest.readCount), newest.readCount, sorted);
    }
}
