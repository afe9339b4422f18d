package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.ClusterAccess;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.QueueReading;
import io.argosy.admin.format.Fields;
import io.argosy.admin.format.Json;
import io.argosy.admin.format.Look;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.wire.name.LetterProperties;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Counts the dead-letter messages of a consumer group by original topic and failure reason.
 *
 * @param count the maximum number of messages to read from each queue, newest first
 */
public record CountFailureReasons(String group, long count) implements Query<CountFailureReasons.Result> {

    public static final long COUNT_DEFAULT = 10_000;

    /**
     * The dead-letter counts by cause.
     *
     * @param causes the counts, most frequent cause first
     */
    public record Result(String group, long stored, long read, List<Letters> causes) implements Report {
        @Override
        public String kind() {
            return "DeadLetterReasons";
        }

        @Override
        public ObjectNode json() {
            ObjectNode body =
                    Json.object().put("name", group).put("letters", stored).put("lookedAt", read);
            return body.set("reasons", FIELDS.array(causes));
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
                    properties.getOrDefault(LetterProperties.ORIGIN_TOPIC, "?"),
                    properties.getOrDefault(LetterProperties.REASON, "?"),
                    properties.getOrDefault(LetterProperties.FAILURE_KIND, ""));
        }
    }

    /**
     * The count and time range of the dead-letter messages with one cause.
     *
     * @param failure the full failure text if all messages share it, and otherwise the normalized text
     */
    public record Letters(Cause cause, String failure, long count, Instant first, Instant last) {
        Letters and(Letters others) {
            return new Letters(
                    cause,
                    failure.equals(others.failure) ? failure : cause.failureKind,
                    count + others.count,
                    first.isBefore(others.first) ? first : others.first,
                    last.isAfter(others.last) ? last : others.last);
        }
    }

    /** Identifies the original message, which all its dead-letter copies share. */
    private record Origin(String topic, String messageId) {}

    public static final Fields<Letters> FIELDS = new Fields<Letters>()
            .both("TOPIC", "topic", letters -> letters.cause.topic)
            .both("REASON", "reason", letters -> letters.cause.reason, Look.PLAIN.at(2))
            .both("LETTERS", "letters", Letters::count)
            .both("FIRST", "first", letters -> letters.first, Look.PLAIN.leftOut(1))
            .both("LAST", "last", letters -> letters.last, Look.PLAIN.leftOut(2))
            .column("FAILURE", Letters::failure, Look.SPARSE.broken())
            .said("failure", Letters::failure)
            .said("failureKind", letters -> letters.cause.failureKind);

    /** Starts reading at the newest messages of each queue, and counts all stored messages. */
    private static final class Newest implements QueueReading.Start {
        private final long countMax;
        private long all;
        private long read;

        Newest(long countMax) {
            this.countMax = countMax;
        }

        @Override
        public long in(PullConsumer consumer, QueueRef queue) {
            long first = consumer.beginningOffset(queue);
            long end = consumer.endOffset(queue);
            all += end - first;
            return Math.max(first, end - countMax);
        }
    }

    @Override
    public Result run(ClusterAccess cluster, EachBrokerGroup each) {
        Newest newest = new Newest(count);
        Map<Cause, Letters> causes = new HashMap<>();
        Map<Origin, Letters> last = new HashMap<>();
        Consumer<Letters> counted = letter -> causes.merge(letter.cause, letter, Letters::and);
        LetterReading.read(cluster, group, newest, letter -> {
            newest.read++;
            Cause cause = Cause.of(letter.properties());
            String failure = letter.properties().getOrDefault(LetterProperties.FAILURE, "");
            Letters before = last.put(
                    new Origin(cause.topic, letter.messageId()),
                    new Letters(cause, failure, 1, letter.storedAt(), letter.storedAt()));
            if (before != null && !letter.properties().containsKey(LetterProperties.RETURNS)) {
                counted.accept(before); // Not a redrive: the message was sent or consumed twice, so both copies count.
            }
            return true;
        });
        last.values().forEach(counted);
        List<Letters> sorted = causes.values().stream()
                .sorted(Comparator.comparingLong(Letters::count)
                        .reversed()
                        .thenComparing(letters -> letters.cause.topic)
                        .thenComparing(letters -> letters.cause.reason)
                        .thenComparing(letters -> letters.cause.failureKind))
                .toList();
        return new Result(group, newest.all, newest.read, sorted);
    }
}
