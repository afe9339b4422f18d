package io.argosy.admin;

import io.argosy.admin.format.TimeArgumentParser;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Filter;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.internal.queues.NewQueueAutoAssigner;
import io.argosy.proto.v2.Code;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the queues of a topic from a start position, each in order, without acknowledging messages or committing
 * offsets.
 *
 * <p>Tags are filtered here instead of on the broker, so that the read position of each queue is always known. With
 * an SQL filter, the position passes skipped messages only when a long poll ends.
 */
public final class TopicBrowser implements AutoCloseable {

    /** The consumer group for browsing messages. The protocol requires one, but no offset is ever committed for it. */
    public static final String READER_GROUP = "argosy-cli-reader";

    private static final Duration SQL_LONG_POLL = Duration.ofMillis(500);

    /** Selects the offset at which reading starts in a queue. */
    public interface StartPosition {
        long offsetIn(PullConsumer consumer, QueueRef queue);

        /**
         * Returns the lowest offset that the user asked to see. If a queue ends before that offset, reading starts at
         * the queue's end. Newly arriving messages are then discarded until the offset is reached.
         */
        default long firstOffset() {
            return 0;
        }

        /** Returns whether the user has named an offset, and so expects each message from there on. */
        default boolean namesOffset() {
            return false;
        }
    }

    private final RetryingClusterClient client;
    private final PullConsumer consumer;
    private final Set<String> tags;
    private final boolean brokerFilters;
    /** The sum of all read positions after the latest poll without messages. */
    private long positionSum;

    private final long firstOffset;
    /** The end offset that each queue had when this browser was opened, until the queue is read that far. */
    private final Map<QueueRef, Long> unfinishedQueues = new HashMap<>();

    /** The offset up to which each queue was last known to be readable. */
    private final Map<QueueRef, Long> readableEnds = new HashMap<>();

    private final List<String> deletedOffsets = new ArrayList<>();
    private final List<String> omittedOffsets = new ArrayList<>();

    private final String topic;
    private final List<QueueRef> partitionMap;
    /** Starts reading queues that are added to the topic later. Empty if the user selected a single queue. */
    private final Optional<NewQueueAutoAssigner> autoAssigner;

    /**
     * Starts reading.
     *
     * @param tags the tag expressions to match; empty for all messages
     * @param sql the SQL filter for the broker to apply; empty for none
     * @param queue the queue to read; null for all queues
     */
    public TopicBrowser(
            RetryingClusterClient client,
            String topic,
            Set<String> tags,
            String sql,
            StartPosition start,
            @Nullable Integer queue) {
        this(client, topic, tags, sql, start, queue, Set.of());
    }

    /** Starts reading all messages, except those in the named broker groups. */
    public TopicBrowser(RetryingClusterClient client, String topic, StartPosition start, Set<String> skippedGroups) {
        this(client, topic, Set.of(), "", start, null, skippedGroups);
    }

    private TopicBrowser(
            RetryingClusterClient client,
            String topic,
            Set<String> tags,
            String sql,
            StartPosition start,
            @Nullable Integer queue,
            Set<String> skippedGroups) {
        this.client = client;
        this.topic = topic;
        this.tags = parseTags(tags);
        this.firstOffset = start.firstOffset();
        List<QueueRef> all = client.request(asked -> asked.queues(topic));
        partitionMap = client.request(asked -> asked.partitionMap(topic));
        List<QueueRef> queues = all.stream()
                .filter(queueRef -> queue == null || numberOf(queueRef) == queue)
                .toList();
        if (queues.isEmpty()) {
            int last = all.stream().mapToInt(this::numberOf).max().orElse(0);
            throw CommandFailure.usage("topic " + topic + " has no queue " + queue + "; it has "
                    + (last == 0 ? "only queue 0" : "queues 0 to " + last));
        }
        this.consumer = client.request(asked -> {
            PullConsumer.Builder builder = asked.pullConsumer(READER_GROUP);
            return (sql.isEmpty() ? builder : builder.filter(Filter.sql(sql)).longPolling(SQL_LONG_POLL)).build();
        });
        this.brokerFilters = !sql.isEmpty();
        this.autoAssigner = queue == null
                ? Optional.of(new NewQueueAutoAssigner(this::startOffset, consumer::assign))
                : Optional.empty();
        autoAssigner.ifPresent(assigner -> assigner.add(queues));
        try {
            for (QueueRef queueRef : queues) {
                if (!skippedGroups.contains(queueRef.group())) {
                    startReadingQueue(queueRef, start);
                }
            }
        } catch (ArgosyException e) {
            consumer.close();
            throw e;
        }
    }

    private int numberOf(QueueRef queue) {
        return partitionMap.isEmpty() ? queue.queueId() : partitionMap.indexOf(queue);
    }

    /** Parses tag expressions as brokers do: {@code a || b} is two tags, and {@code *} matches all. */
    private static Set<String> parseTags(Set<String> expressions) {
        Set<String> tags = new HashSet<>();
        for (String expression : expressions) {
            for (String tag : expression.split("\\|\\|", -1)) {
                tags.add(tag.strip());
            }
        }
        return tags.contains("*") ? Set.of() : tags;
    }

    private void startReadingQueue(QueueRef queue, StartPosition start) {
        long from = client.request(asked -> start.offsetIn(consumer, queue));
        long end = client.request(asked -> consumer.endOffset(queue));
        long firstStored = from > firstOffset && from < end ? firstStoredOffset(queue, from) : from;
        if (start.namesOffset() && firstStored > firstOffset) {
            deletedOffsets.add(describeOffsets(queue, firstOffset, firstStored));
        }
        if (firstStored < from) {
            omittedOffsets.add(describeOffsets(queue, Math.max(firstOffset, firstStored), from));
        }
        if (from < end) {
            unfinishedQueues.put(queue, end);
        }
        readableEnds.put(queue, end);
        consumer.assign(queue, from);
    }

    /** Returns the start offset, or an earlier one if reading starts at the queue's beginning, and stored messages precede that. */
    private long firstStoredOffset(QueueRef queue, long from) {
        if (client.request(asked -> consumer.beginningOffset(queue)) != from) {
            return from;
        }
        try {
            return Math.min(from, client.request(asked -> consumer.oldestStoredOffset(queue)));
        } catch (ArgosyException.Refused e) {
            rethrowUnlessBrokerIsTooOld(e);
            return from; // An older broker stores no message before the beginning.
        }
    }

    /**
     * Counts the messages behind open Kafka transactions as existing, so that they are either read or {@linkplain #heldBackOffsets
     * reported}. Call it before reading.
     *
     * @return false if a broker is too old to tell
     */
    public boolean includeHeldBackMessages() {
        try {
            readableEnds.forEach((queue, readable) -> {
                long end = client.request(asked -> consumer.endOffsetWithHeldBack(queue));
                if (end > Math.max(readable, firstOffset)) {
                    unfinishedQueues.put(queue, end);
                }
            });
            return true;
        } catch (ArgosyException.Refused e) {
            rethrowUnlessBrokerIsTooOld(e);
            return false;
        }
    }

    /** An older broker rejects a kind of offset that it does not know as a bad request. */
    private static void rethrowUnlessBrokerIsTooOld(ArgosyException.Refused error) {
        if (error.code() != Code.BAD_REQUEST_VALUE) {
            throw error;
        }
    }

    /** After reading has finished, describes the offsets of each queue that could not be read. */
    public List<String> heldBackOffsets() {
        removeFinishedQueues();
        return unfinishedQueues.entrySet().stream()
                .sorted(Comparator.comparingInt(end -> numberOf(end.getKey())))
                .map(end -> describeOffsets(end.getKey(), consumer.position(end.getKey()), end.getValue()))
                .toList();
    }

    /** Describes the offsets of each queue that the start position asked for, but that were already deleted. */
    public List<String> deletedOffsets() {
        return List.copyOf(deletedOffsets);
    }

    /** Describes the offsets before the start position that still hold unacknowledged messages, which cannot be read by offset. */
    public List<String> omittedOffsets() {
        return List.copyOf(omittedOffsets);
    }

    private String describeOffsets(QueueRef queue, long from, long end) {
        return "offsets " + from + " to " + (end - 1) + (partitionMap.isEmpty() ? " of queue " : " of partition ")
                + numberOf(queue);
    }

    private CompletableFuture<Long> startOffset(QueueRef queue) {
        return CompletableFuture.completedFuture(client.request(asked -> consumer.beginningOffset(queue)));
    }

    /** Returns the number of broker groups that host the topic, according to the client's route. */
    public static long brokerGroupCount(RetryingClusterClient client, String topic) {
        return client.request(asked -> asked.queues(topic)).stream()
                .map(QueueRef::group)
                .distinct()
                .count();
    }

    /** Returns the offset of the queue's oldest retained message. Fails if the topic does not exist. */
    public static long firstOffset(ArgosyClient client, QueueRef queue) {
        try (PullConsumer consumer = client.pullConsumer(READER_GROUP).build()) {
            return consumer.beginningOffset(queue);
        }
    }

    /** Parses {@code --from}: "beginning", "end", an offset, -N for the last N messages, or a time. */
    public static StartPosition start(String where) {
        if (where.equals("beginning")) {
            return PullConsumer::beginningOffset;
        }
        if (where.equals("end")) {
            return PullConsumer::endOffset;
        }
        if (where.matches("\\d{1,18}")) {
            return new FromOffset(Long.parseLong(where));
        }
        if (where.matches("-\\d{1,18}")) {
            return new LastMessages(-Long.parseLong(where));
        }
        Instant time = TimeArgumentParser.tryParse(where)
                .orElseThrow(() -> CommandFailure.usage("invalid --from " + where
                        + ": use beginning, end, an offset, -N for the last N messages of each queue, or a time such as "
                        + TimeArgumentParser.EXAMPLES));
        return (consumer, queue) -> consumer.offsetAt(queue, time);
    }

    private record LastMessages(long count) implements StartPosition {
        @Override
        public long offsetIn(PullConsumer consumer, QueueRef queue) {
            return Math.max(consumer.beginningOffset(queue), consumer.endOffset(queue) - count);
        }
    }

    private record FromOffset(long firstOffset) implements StartPosition {
        @Override
        public boolean namesOffset() {
            return true;
        }

        @Override
        public long offsetIn(PullConsumer consumer, QueueRef queue) {
            long kept = Math.max(firstOffset, consumer.beginningOffset(queue));
            return Math.min(kept, consumer.endOffset(queue));
        }
    }

    /** Returns whether all messages that existed at the start have been read, or are still held back. */
    public boolean hasReadPreexistingMessages() {
        if (hasReachedReadableEnds()) {
            unfinishedQueues
                    .keySet()
                    .forEach(queue -> readableEnds.put(queue, client.request(asked -> consumer.endOffset(queue))));
        }
        return hasReachedReadableEnds();
    }

    private boolean hasReachedReadableEnds() {
        return unfinishedQueues.keySet().stream()
                .allMatch(queue -> consumer.position(queue) >= readableEnds.getOrDefault(queue, 0L));
    }

    /**
     * Returns whether all queues have been read to their current end. If this is false and still no messages arrive,
     * the cause is a slow cluster and not an idle topic.
     */
    public boolean isAtEnd() {
        return consumer.assigned().stream()
                .allMatch(queue -> consumer.position(queue) >= client.request(asked -> consumer.endOffset(queue)));
    }

    /**
     * Polls for the next messages.
     *
     * @param onlyOld whether to omit messages stored after reading started
     * @return the polled messages that pass the filters, or empty if the poll timed out
     */
    public Optional<List<ReceivedMessage>> next(Duration timeout, boolean onlyOld) {
        if (!onlyOld) {
            autoAssigner.ifPresent(assigner -> assigner.applyRoute(client.request(asked -> asked.queues(topic))));
        }
        List<ReceivedMessage> messages = consumer.poll(timeout);
        if (messages.isEmpty()) {
            // The last offsets of a queue can lack their messages, if these were lost in a damaged backup.
            removeFinishedQueues();
            return brokerFilters && hasAdvanced() ? Optional.of(List.of()) : Optional.empty();
        }
        QueueRef queue = messages.get(0).queue();
        long end = unfinishedQueues.getOrDefault(queue, 0L);
        if (brokerFilters) {
            removeFinishedQueues();
        } else if (messages.get(messages.size() - 1).queueOffset() + 1 >= end) {
            unfinishedQueues.remove(queue);
        }
        return Optional.of(messages.stream()
                .filter(message -> message.queueOffset() >= firstOffset)
                .filter(message -> !onlyOld || message.queueOffset() < end)
                .filter(message ->
                        tags.isEmpty() || message.tag().filter(tags::contains).isPresent())
                .toList());
    }

    private void removeFinishedQueues() {
        unfinishedQueues.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
    }

    private boolean hasAdvanced() {
        long before = positionSum;
        positionSum = consumer.assigned().stream().mapToLong(consumer::position).sum();
        return positionSum != before;
    }

    @Override
    public void close() {
        consumer.close();
    }
}
