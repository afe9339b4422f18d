package io.argosy.chaos.run;

import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.QueueReader;
import io.argosy.chaos.history.ChaosConsumerGroup;
import io.argosy.chaos.history.ChaosHistoryChecker;
import io.argosy.chaos.history.ChaosTopic;
import io.argosy.chaos.history.HistoryEvent;
import io.argosy.chaos.history.TestMessageBody;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/** Reads all queues at the end of a chaos run, and reports each stored message to the history checker. */
final class FinalQueueReader implements AutoCloseable {

    private static final String DLQ_PREFIX = "%DLQ%";

    private final ArgosyClient client;
    private final ChaosHistoryChecker history;
    private final boolean mayBeTrimmed;
    private final PullConsumer reader;
    /** The next offset to read in each queue. */
    private final Map<QueueRef, Long> positions = new HashMap<>();

    /**
     * @param mayBeTrimmed whether retention may have deleted messages; if false, messages missing from the start of a queue
     *     count as lost
     */
    FinalQueueReader(ArgosyClient client, ChaosHistoryChecker history, boolean mayBeTrimmed) {
        this.client = client;
        this.history = history;
        this.mayBeTrimmed = mayBeTrimmed;
        this.reader = client.pullConsumer("chaos-checker").build();
    }

    /** Reports the messages added since the previous call, except those of temporary topics. */
    void readNewMessages() {
        for (ChaosTopic topic : ChaosTopic.values()) {
            for (QueueRef queue : client.queues(topic.topicName())) {
                int place = topic.queueKey(queue.queueId());
                long end = QueueReader.readRetained(
                        reader,
                        queue,
                        positions.getOrDefault(queue, 0L),
                        mayBeTrimmed,
                        begin -> history.onTrimmed(place, mayBeTrimmed ? begin : 0),
                        storedMessageRecorder(place, history));
                positions.put(queue, end);
            }
        }
    }

    /** The offset range and content hash of a queue, which must be the same whichever replica is the leader. */
    record QueueDigest(long startOffset, long endOffset, long hash) {}

    /**
     * Reads the test topics from the current leader and returns a hash of each queue, so that replicas can be compared.
     * Each hash covers the messages up to the offset that {@link #readNewMessages} reached.
     */
    Map<QueueRef, QueueDigest> queueDigests(String endpoints) {
        Map<QueueRef, QueueDigest> served = new HashMap<>();
        // Use a new client, because an existing one would keep reading from the previous leader for a few seconds.
        try (ArgosyClient fresh = ProcessCluster.client(endpoints).build();
                PullConsumer own = fresh.pullConsumer("chaos-checker").build()) {
            positions.forEach((queue, end) -> served.put(queue, digest(own, queue, end)));
        }
        return served;
    }

    private QueueDigest digest(PullConsumer consumer, QueueRef queue, long end) {
        AtomicLong start = new AtomicLong();
        AtomicLong hash = new AtomicLong();
        LongConsumer restart = begin -> {
            start.set(begin);
            hash.set(0);
        };
        long last = QueueReader.readRetained(consumer, queue, 0, mayBeTrimmed, restart, message -> {
            if (message.queueOffset() < end) {
                hash.set(31 * (31 * hash.get() + message.queueOffset()) + Arrays.hashCode(message.body()));
            }
        });
        return new QueueDigest(start.get(), Math.min(last, end), hash.get());
    }

    /** Returns a callback that reports a message as stored in the queue with the key {@code place}. */
    static Consumer<ReceivedMessage> storedMessageRecorder(int place, ChaosHistoryChecker history) {
        return message -> {
            OptionalLong id = TestMessageBody.parseId(message.body());
            history.add(
                    id.isPresent()
                            ? HistoryEvent.foundInQueue(place, message.queueOffset(), id.getAsLong())
                            : HistoryEvent.corruptMessageReceived(place, message.queueOffset()));
        };
    }

    /** Counts the output of {@link ChaosConsumerGroup#PROCESSING}: one message for each that it processed. */
    long countOutputTopicMessages() {
        return countMessages(ChaosConsumerGroup.RESULTS_TOPIC);
    }

    /**
     * Finds out which messages the {@code PROCESSING} consumer group has processed. That group copies each message to
     * an output topic, so every message found there is recorded as a delivery. Call this only once. Returns false if
     * retention has deleted part of the output topic.
     */
    boolean tryRecordProcessedMessages() {
        boolean whole = true;
        for (QueueRef queue : queuesOf(ChaosConsumerGroup.RESULTS_TOPIC)) {
            long begin = readQueueIntoHistory(
                    queue,
                    id -> HistoryEvent.delivered(
                            ChaosConsumerGroup.PROCESSING, id, 0, System.nanoTime(), System.currentTimeMillis()));
            whole &= begin == 0;
        }
        return whole;
    }

    /** Returns the queues of a topic, or an empty list if the topic has not been created yet. */
    private List<QueueRef> queuesOf(String topic) {
        try {
            List<QueueRef> queues = client.queues(topic);
            // Check that the topic exists by reading an offset, which throws if it does not. The route cannot tell:
            // with topic auto-creation, it lists queues even for a topic that does not exist yet.
            var _ = reader.beginningOffset(queues.get(0));
            return queues;
        } catch (ArgosyException.Refused unknown) {
            return List.of();
        }
    }

    /** Returns how many messages were ever moved to the consumer group's dead-letter queue. */
    long countDeadLetters(ChaosConsumerGroup group) {
        return countMessages(DLQ_PREFIX + group.groupName());
    }

    private long countMessages(String topic) {
        return queuesOf(topic).stream().mapToLong(reader::endOffset).sum();
    }

    /** Reports the messages in all dead-letter queues. Call this only once. */
    void readDeadLetters() {
        for (ChaosConsumerGroup group : ChaosConsumerGroup.values()) {
            for (QueueRef queue : queuesOf(DLQ_PREFIX + group.groupName())) {
                readQueueIntoHistory(queue, id -> HistoryEvent.deadLettered(group, id));
            }
        }
    }

    /** Reports an event for each message with an intact body, and returns the offset at which the queue starts. */
    private long readQueueIntoHistory(QueueRef queue, LongFunction<HistoryEvent> fact) {
        LongConsumer add = id -> history.add(fact.apply(id));
        Consumer<ReceivedMessage> target =
                message -> TestMessageBody.parseId(message.body()).ifPresent(add);
        AtomicLong start = new AtomicLong();
        QueueReader.readRetained(reader, queue, 0, mayBeTrimmed, start::set, target);
        return start.get();
    }

    @Override
    public void close() {
        reader.close();
    }
}
