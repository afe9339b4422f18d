package io.argosy.cli.combination;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;

import io.argosy.wire.name.MessageAttributeRules;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.IsolationLevel;
import org.jspecify.annotations.Nullable;

/** The expected content of one topic: a plain list of all sent messages, the start offsets, and the committed offsets. It numbers queues across broker groups, as Kafka numbers partitions. */
final class TopicModel {

    /** Each character of a key, value or header stands for one byte. A null value is a tombstone. */
    record Content(@Nullable String key, @Nullable String value, List<String> headerValues) {
        boolean hasTextKey() {
            return key != null && key.matches("\\w+");
        }
    }

    /** A message as a reader returns it. */
    record Row(
            int queue,
            long offset,
            @Nullable String key,
            @Nullable String value) {
        /** Converts what RocketMQ's and Argosy's consumers receive. */
        static Row of(int queue, long offset, List<String> keys, String body, Map<String, String> properties) {
            return new Row(
                    queue,
                    offset,
                    keys.isEmpty() ? null : String.join(" ", keys),
                    MessageAttributeRules.marksTombstone(properties) ? null : body);
        }

        @Override
        public String toString() {
            return queue + "/" + offset + " " + (key == null ? null : URLEncoder.encode(key, ISO_8859_1)) + "="
                    + (value == null || value.length() <= 20
                            ? value
                            : value.substring(0, 20) + "(" + value.length() + " bytes)");
        }
    }

    static final class Entry {
        final int queue;
        final long offset;
        final Content content;

        /** Not later than the store time, and later than that of all earlier operations. */
        final long sentMillis;

        /** The timestamp that Kafka consumers see. */
        long recordMillis;

        /** Null until a reader has seen the ID that the broker chose. */
        @Nullable
        String id;

        @Nullable
        String openTransaction;

        boolean isAbortedOrCompacted;
        boolean isKafkaRecord;
        boolean hasAppendTime;

        private Entry(int queue, long offset, Content content, long sentMillis) {
            this.queue = queue;
            this.offset = offset;
            this.content = content;
            this.sentMillis = sentMillis;
        }

        Row row() {
            return new Row(queue, offset, content.key, content.value);
        }

        /** Only Kafka consumers and exports get a key that is not text. */
        Row textRow() {
            return new Row(queue, offset, content.hasTextKey() ? content.key : null, content.value);
        }
    }

    record StagedOffset(String transaction, int queue, long offset) {}

    final List<Entry> entries = new ArrayList<>();
    final long[] startOffsets;
    private final long[] cutOffsets;
    private final long[] skipFloors;
    final List<Integer> queues;
    final Map<Integer, Long> kafkaOffsets = new TreeMap<>();
    final Map<Integer, Long> pullOffsets = new TreeMap<>();
    final List<StagedOffset> stagedOffsets = new ArrayList<>();
    final Set<Entry> acknowledged = new HashSet<>();
    boolean needsKeys;
    boolean usesAppendTime;
    boolean isDeleted;

    TopicModel(List<Integer> queues) {
        this.queues = queues;
        startOffsets = new long[queues.size()];
        cutOffsets = new long[queues.size()];
        skipFloors = new long[queues.size()];
    }

    /** Cuts a queue for space. The consumer groups that have committed a lower offset count the loss from there on. */
    void cut(int queue, long offset) {
        long committed = Math.min(kafkaOffsets.getOrDefault(queue, offset), pullOffsets.getOrDefault(queue, offset));
        skipFloors[queue] = committed > startOffsets[queue] ? Math.min(committed, offset) : lowestReadOffset(queue);
        startOffsets[queue] = offset;
        cutOffsets[queue] = offset;
    }

    /** Returns an offset from which a read certainly gets no error. */
    long lowestReadOffset(int queue) {
        return cutOffsets[queue] == startOffsets[queue] ? skipFloors[queue] : startOffsets[queue];
    }

    Entry append(int queue, Content content, long sentMillis) {
        var entry = new Entry(queue, end(queue, READ_UNCOMMITTED), content, sentMillis);
        entry.hasAppendTime = usesAppendTime;
        entries.add(entry);
        return entry;
    }

    /** Returns the first message of the queue's oldest open transaction. */
    Optional<Entry> firstOpen(int queue) {
        return entries.stream()
                .filter(entry -> entry.queue == queue && entry.openTransaction != null)
                .findFirst();
    }

    long end(int queue, IsolationLevel isolation) {
        return firstOpen(queue)
                .filter(open -> isolation == READ_COMMITTED)
                .map(open -> Math.max(open.offset, startOffsets[queue]))
                .orElseGet(() ->
                        entries.stream().filter(entry -> entry.queue == queue).count());
    }

    /** Returns the messages that a reader of the whole topic gets, in the order in which they were sent. */
    List<Entry> readable(IsolationLevel isolation) {
        return entries.stream()
                .filter(entry -> !entry.isAbortedOrCompacted)
                .filter(entry ->
                        startOffsets[entry.queue] <= entry.offset && entry.offset < end(entry.queue, isolation))
                .toList();
    }

    List<Entry> readable(int queue, long from, IsolationLevel isolation) {
        return readable(isolation).stream()
                .filter(entry -> entry.queue == queue && entry.offset >= from)
                .toList();
    }

    /** Returns what an operator's search finds: also the committed messages that an open transaction holds back. */
    List<Entry> committed() {
        return readable(READ_UNCOMMITTED).stream()
                .filter(entry -> entry.openTransaction == null)
                .toList();
    }

    /** Returns the ID of the transaction that keeps consumers from the message, or else an empty string. */
    String blockingTransaction(Entry entry) {
        return firstOpen(entry.queue)
                .filter(open -> open.offset < entry.offset)
                .map(open -> open.openTransaction)
                .orElse("");
    }

    void endTransaction(String id, boolean commits) {
        for (Entry entry : entries) {
            if (id.equals(entry.openTransaction)) {
                entry.openTransaction = null;
                entry.isAbortedOrCompacted = !commits;
            }
        }
        // An offset takes precedence over those that were staged before it.
        Set<Integer> committedQueues = new HashSet<>();
        for (int i = stagedOffsets.size() - 1; i >= 0; i--) {
            StagedOffset staged = stagedOffsets.get(i);
            if (commits && staged.transaction.equals(id) && committedQueues.add(staged.queue)) {
                kafkaOffsets.put(staged.queue, staged.offset);
            }
            if (staged.transaction.equals(id) || committedQueues.contains(staged.queue)) {
                stagedOffsets.remove(i);
            }
        }
    }

    /** Compacts one broker group's messages before the first that an open transaction holds back, and returns them. */
    List<Entry> compact(List<Integer> hostedQueues, boolean removesTombstones) {
        List<Entry> covered = entries.stream()
                .filter(entry -> hostedQueues.contains(entry.queue))
                .takeWhile(entry -> entry.offset < end(entry.queue, READ_COMMITTED))
                .toList();
        Map<String, Entry> newest = new HashMap<>();
        for (Entry entry : covered) {
            if (!entry.isAbortedOrCompacted && entry.content.key != null) {
                Entry replaced = newest.put(entry.queue + entry.content.key, entry);
                if (replaced != null) {
                    replaced.isAbortedOrCompacted = true;
                }
                entry.isAbortedOrCompacted = removesTombstones
                        && entry.content.value == null
                        && entry.offset < end(entry.queue, READ_COMMITTED) - 1;
            }
        }
        return covered;
    }
}
