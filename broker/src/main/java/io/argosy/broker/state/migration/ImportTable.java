package io.argosy.broker.state.migration;

import static io.argosy.broker.state.store.KeyRange.IMPORT_RECORDS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.command.ChangeImport;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ImportRecord;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;

/** Applies the steps of imports, and holds the records of the migration tool. The applier thread writes; any thread may read. */
public final class ImportTable implements CommandApplier {

    /** The result of a {@link ChangeImport}. */
    public enum Outcome {
        DONE,
        /** The condition of the step does not hold. */
        CONFLICT,
        NO_SUCH_TOPIC
    }

    private final TopicTable topics;
    private final QueueIndex queues;
    private final PendingMessageTable pending;
    private final StoreWriteBuffer writes = new StoreWriteBuffer(IMPORT_RECORDS.family());

    /** By topic ID and key. */
    private volatile Map<Integer, Map<String, ImportRecord>> records = Map.of();

    public ImportTable(StateStore store, TopicTable topics, QueueIndex queues, PendingMessageTable pending) {
        this.topics = topics;
        this.queues = queues;
        this.pending = pending;
        reload(store);
        topics.onDelete(this::onTopicDeleted);
    }

    /** Returns a topic's records, sorted by key. */
    public List<ImportRecord> recordsOf(int topicId) {
        return List.copyOf(records.getOrDefault(topicId, Map.of()).values());
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.IMPORT);
    }

    @Override
    public void reload(StateStore store) {
        writes.clear();
        Map<Integer, Map<String, ImportRecord>> loaded = new ConcurrentHashMap<>();
        store.scan(IMPORT_RECORDS, (key, value) -> {
            ImportRecord record = ImportRecord.decode(ByteBuffer.wrap(value));
            loaded.computeIfAbsent(IMPORT_RECORDS.suffixOf(key).getInt(), absent -> new ConcurrentSkipListMap<>())
                    .put(record.key(), record);
            return true;
        });
        records = loaded;
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        ChangeImport command = ChangeImport.decode(payload);
        Optional<TopicView> topic = topics.topic(command.topicId());
        if (topic.isEmpty()) {
            return Outcome.NO_SUCH_TOPIC;
        }
        boolean isDone = switch (command.step()) {
            case ChangeImport.Begin begin -> begin(topic.get(), begin.queueCount());
            case ChangeImport.StartAt start -> startAt(topic.get(), start, entryTimeMillis);
            case ChangeImport.StoreRecord store -> store(command.topicId(), store.record());
            case ChangeImport.Open _ -> open(topic.get(), entry.index());
        };
        return isDone ? Outcome.DONE : Outcome.CONFLICT;
    }

    private boolean begin(TopicView topic, int queueCount) {
        if (topic.queueCount() != queueCount) {
            return false;
        }
        if (topic.importEndIndex() == 0 && !hasHadMessages(topic)) {
            topics.setImportEndIndex(topic, TopicView.IMPORTING);
            return true;
        }
        return topic.isImporting();
    }

    private boolean hasHadMessages(TopicView topic) {
        return pending.totalsByTopic().containsKey(topic.topicId())
                || IntStream.range(0, topic.queueCount()).anyMatch(queueId -> queues.nextOffset(topic, queueId) > 0);
    }

    private boolean startAt(TopicView topic, ChangeImport.StartAt start, long entryTimeMillis) {
        if (!topic.isImporting()
                || !topic.hasQueue(start.queueId())
                || queues.nextOffset(topic, start.queueId()) != start.expectedEndOffset()
                || start.offset() < start.expectedEndOffset()) {
            return false;
        }
        queues.startAt(topic, start.queueId(), start.offset(), entryTimeMillis);
        return true;
    }

    private boolean open(TopicView topic, long logIndex) {
        if (topic.isImporting()) {
            topics.setImportEndIndex(topic, logIndex);
        }
        return topic.importEndIndex() != 0;
    }

    /** Stores a record of an existing topic, or returns false if the stored one has another version. Applier thread only. */
    public boolean store(int topicId, ImportRecord record) {
        ImportRecord stored = records.getOrDefault(topicId, Map.of()).get(record.key());
        if (record.version() != (stored == null ? 0 : stored.version())) {
            return false;
        }
        var next = new ImportRecord(record.key(), record.version() + 1, record.value());
        records.computeIfAbsent(topicId, absent -> new ConcurrentSkipListMap<>())
                .put(next.key(), next);
        writes.put(key(topicId, next.key()), next.encode());
        return true;
    }

    private void onTopicDeleted(int topicId) {
        if (records.remove(topicId) != null) {
            writes.deleteRange(key(topicId, ""), key(topicId + 1, ""));
        }
    }

    /** Later entries must find a new start offset, however a replica batches them. */
    @Override
    public boolean endsBatch() {
        return queues.endsBatch();
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        writes.drainTo(batch);
    }

    private static byte[] key(int topicId, String name) {
        byte[] bytes = name.getBytes(UTF_8);
        return IMPORT_RECORDS
                .newKey(4 + bytes.length)
                .putInt(topicId)
                .put(bytes)
                .array();
    }
}
