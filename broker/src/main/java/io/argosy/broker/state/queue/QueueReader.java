package io.argosy.broker.state.queue;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.history.MessageRow;
import io.argosy.broker.state.message.CompactBatchExpander;
import io.argosy.broker.state.message.RecordBatchExpander;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;

/**
 * Reads the messages at the locations that the queue index returns. Cached recent entries are read synchronously; older
 * ones are read from disk on the log's reader threads. Saved messages and history files are read on the calling thread.
 */
public final class QueueReader {

    /** The maximum distance, in log entries, between two message ranges that are fetched with one disk read. */
    private static final long COALESCED_READ_ENTRY_GAP_MAX = 256;

    /**
     * For log entries that hold batches of many queues: the maximum distance, in entries, between two message ranges
     * that are fetched with one disk read. It is lower than the usual limit, {@link #COALESCED_READ_ENTRY_GAP_MAX}, because most bytes
     * of such an entry belong to other queues.
     */
    private static final long MULTI_QUEUE_ENTRY_GAP_MAX = 8;

    private static final int DISK_READ_BYTES = 1 << 20;

    private static final long BODY_CACHE_BYTES_MAX = 4 << 20;
    private static final long READ_BYTES_MAX = 8 << 20;

    /** The estimated heap overhead of each cached value. */
    private static final int CACHE_OVERHEAD_BYTES = 256;

    /** The size of a cache that holds the largest Kafka batch. */
    public static final long RECORD_CACHE_BYTES_MIN = RecordBatch.DECOMPRESSED_BYTES_MAX + (1 << 20);

    private final MessageLog log;
    private final TopicTable topics;
    private final QueueIndex queues;

    // Caches of recently read log entries and of their decompressed bodies. Consumers without batch support take a few
    // messages at a time, so each request would otherwise read and decompress the whole batch again.
    private final LogIndexLruCache<LogEntry> entryCache =
            new LogIndexLruCache<>(READ_BYTES_MAX, entry -> entry.payloadBytes() + CACHE_OVERHEAD_BYTES);
    private final LogIndexLruCache<MessageRow> rowCache =
            new LogIndexLruCache<>(READ_BYTES_MAX, row -> row.payload().sizeBytes() + CACHE_OVERHEAD_BYTES);
    private final LogIndexLruCache<ByteBuffer> bodyCache =
            new LogIndexLruCache<>(BODY_CACHE_BYTES_MAX, bodies -> bodies.remaining() + CACHE_OVERHEAD_BYTES);
    private final LogIndexLruCache<RecordBatchExpander> recordCache;

    /** Creates a reader for occasional lookups, which caches only small Kafka batches. */
    public QueueReader(MessageLog log, TopicTable topics, QueueIndex queues) {
        this(log, topics, queues, BODY_CACHE_BYTES_MAX);
    }

    /**
     * Creates a reader of the given log.
     *
     * @param topics provides the topic names for messages from stored batches, which contain only a topic id
     * @param recordCacheBytes the heap for partly read Kafka batches, which are cached after decompression
     */
    public QueueReader(MessageLog log, TopicTable topics, QueueIndex queues, long recordCacheBytes) {
        this.recordCache =
                new LogIndexLruCache<>(recordCacheBytes, records -> records.sizeBytes() + 4 * CACHE_OVERHEAD_BYTES);
        this.log = log;
        this.queues = queues;
        this.topics = topics;
    }

    /**
     * Reads the messages of the given ranges in order, until their total size reaches {@code bytesMax}. At least one
     * message is read unless the list is empty. If compaction has removed the messages meanwhile, either cached copies
     * of them or later messages are returned. The future is already complete on return if all messages were cached.
     *
     * @param ranges the message ranges in ascending log order, as {@link QueueIndex#locate} returns them
     * @return a future that fails with a possibly wrapped {@link CorruptEntryException} or {@link TrimmedException} if
     *     the first range is unreadable. If a later range is unreadable, the future returns the messages before that
     *     range
     */
    public CompletableFuture<List<StoredMessage>> read(
            int topicId, int queueId, List<ConsecutiveMessageRange> ranges, long bytesMax) {
        return new ReadOperation(topicId, queueId, ranges, bytesMax, false)
                .start()
                .thenApply(messages ->
                        messages.stream().map(StoredMessage.class::cast).toList());
    }

    /** Like {@link #read}, but does not split a compact batch if all its messages are read. */
    public CompletableFuture<List<StoredMessages>> readBatches(
            int topicId, int queueId, List<ConsecutiveMessageRange> ranges, long bytesMax) {
        return new ReadOperation(topicId, queueId, ranges, bytesMax, true).start();
    }

    private final class ReadOperation {

        private final int topicId;
        private final int queueId;
        private final List<ConsecutiveMessageRange> ranges;
        private final MessageRowCursor copiedRows;
        private final long bytesMax;
        private final boolean wholeBatches;
        private final List<StoredMessages> messages = new ArrayList<>();
        private long bytes;
        private int nextIndex;

        ReadOperation(
                int topicId, int queueId, List<ConsecutiveMessageRange> ranges, long bytesMax, boolean wholeBatches) {
            this.wholeBatches = wholeBatches;
            this.topicId = topicId;
            this.queueId = queueId;
            this.copiedRows =
                    new MessageRowCursor(queues, topicId, queueId, ranges, Math.min(bytesMax, DISK_READ_BYTES));
            this.ranges = ranges;
            this.bytesMax = bytesMax;
        }

        CompletableFuture<List<StoredMessages>> start() {
            try {
                return continueRead(List.of()).exceptionallyCompose(this::restartIfOutdated);
            } catch (OutdatedRangeException e) {
                return restartIfOutdated(e);
            } catch (CorruptEntryException e) {
                return messages.isEmpty()
                        ? CompletableFuture.failedFuture(e)
                        : CompletableFuture.completedFuture(messages);
            }
        }

        private CompletableFuture<List<StoredMessages>> restartIfOutdated(Throwable failure) {
            if (!(failure instanceof OutdatedRangeException || failure.getCause() instanceof OutdatedRangeException)) {
                return CompletableFuture.failedFuture(failure);
            }
            if (!messages.isEmpty()) {
                return CompletableFuture.completedFuture(messages);
            }
            int count = ranges.stream().mapToInt(ConsecutiveMessageRange::count).sum();
            return CompletableFuture.completedFuture(ranges.get(0).baseOffset())
                    .thenApply(offset -> queues.locate(topicId, queueId, offset, count))
                    .thenCompose(
                            current -> new ReadOperation(topicId, queueId, current, bytesMax, wholeBatches).start());
        }

        /** Uses the fetched and cached entries. A miss starts an asynchronous disk read that calls this again. */
        CompletableFuture<List<StoredMessages>> continueRead(List<LogEntry> fetched) {
            while (nextIndex < ranges.size() && (messages.isEmpty() || bytes < bytesMax)) {
                ConsecutiveMessageRange range = ranges.get(nextIndex);
                if (range.isAborted()) {
                    collectMessages(range, MessageEntry.SKIPPED);
                    nextIndex++;
                    continue;
                }
                Optional<RecordBatchExpander> records = recordCache.get(range.logIndex());
                if (records.isPresent()) {
                    collectRecords(range, records.get(), 0);
                    nextIndex++;
                    continue;
                }
                Optional<MessageEntry> payload = fetchedEntry(fetched, range.logIndex())
                        .or(() -> log.cachedEntry(range.logIndex()))
                        .or(() -> entryCache.get(range.logIndex()))
                        .map(entry -> MessageEntry.of(entry, range.firstOrdinal()))
                        .map(found -> found.isLost() ? readCopy(range).orElse(found) : found)
                        .or(() -> readCopy(range));
                if (payload.isEmpty()) {
                    return fetch(range);
                }
                collectMessages(range, payload.get());
                nextIndex++;
            }
            return CompletableFuture.completedFuture(messages);
        }

        private Optional<LogEntry> fetchedEntry(List<LogEntry> entries, long index) {
            if (entries.isEmpty()) {
                return Optional.empty();
            }
            long at = index - entries.get(0).index();
            return at >= 0 && at < entries.size() ? Optional.of(entries.get((int) at)) : Optional.empty();
        }

        private Optional<MessageEntry> readCopy(ConsecutiveMessageRange range) {
            if (!copiedRows.isCopied(range)) {
                return Optional.empty();
            }
            // A message must not keep a buffer with other rows in memory, so the payload is copied.
            Optional<MessageRow> row = rowCache.get(range.logIndex())
                    .filter(cached -> cached.contains(topicId, queueId, range.baseOffset())
                            && !copiedRows.isOutdated(range, cached))
                    .or(() -> copiedRows.rowOf(range).map(MessageRow::withUnsharedPayload));
            // Cache only a row that this read may leave unfinished.
            row.filter(found -> found.endOffset() - found.firstOffset() > 1)
                    .ifPresent(found -> rowCache.put(range.logIndex(), found));
            return row.map(found -> MessageEntry.of(found.payload()));
        }

        private CompletableFuture<List<StoredMessages>> fetch(ConsecutiveMessageRange range) {
            long index = range.logIndex();
            long near = range.isMultiQueue() ? MULTI_QUEUE_ENTRY_GAP_MAX : COALESCED_READ_ENTRY_GAP_MAX;
            boolean nearby =
                    nextIndex + 1 < ranges.size() && ranges.get(nextIndex + 1).logIndex() - index <= near;
            return log.read(index, nearby ? DISK_READ_BYTES : 1)
                    .thenCompose(found -> {
                        // Copy each log entry out of the shared read buffer. Otherwise one message would keep the whole
                        // buffer alive, while only its own size counts against the memory limits.
                        List<LogEntry> entries = found.stream()
                                .map(LogEntry::withUnsharedPayload)
                                .toList();
                        entries.forEach(entry -> entryCache.put(entry.index(), entry));
                        return continueRead(entries);
                    })
                    .exceptionallyCompose(failure -> {
                        if (!isMissing(failure)) {
                            return CompletableFuture.failedFuture(failure);
                        }
                        if (messages.isEmpty()) {
                            // The messages may have been copied and their entry trimmed while the read was waiting.
                            readCopy(range).ifPresent(payload -> collectMessages(range, payload));
                        }
                        return messages.isEmpty()
                                ? CompletableFuture.failedFuture(failure)
                                : CompletableFuture.completedFuture(messages);
                    });
        }

        private boolean isMissing(Throwable failure) {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            return cause instanceof CorruptEntryException || cause instanceof TrimmedException;
        }

        /** Collects nothing if the topic was deleted permanently. */
        private void collectRecords(ConsecutiveMessageRange range, RecordBatchExpander records, int firstOrdinal) {
            topics.topicIncludingDeleted(topicId)
                    .map(topic -> records.messages(topic.name()))
                    .ifPresent(byIndex ->
                            collect(range, ordinal -> byIndex.apply(ordinal - firstOrdinal), Optional.empty()));
        }

        private void collectAndCacheRecords(ConsecutiveMessageRange range, MessageEntry entry) {
            RecordBatchExpander records = entry.recordExpander();
            int countBefore = messages.size();
            collectRecords(range, records, entry.firstOrdinal());
            // The cache holds one batch per log entry. Batches that share an entry are small.
            if (messages.size() - countBefore < records.count() && !range.isMultiQueue()) {
                recordCache.put(range.logIndex(), records);
            }
        }

        private void collectMessages(ConsecutiveMessageRange range, MessageEntry entry) {
            if (entry.recordBatch().isPresent()) {
                collectAndCacheRecords(range, entry);
                return;
            }
            Optional<StoredMessages.Batch> whole = wholeBatches
                    ? topics.topicIncludingDeleted(topicId)
                            .flatMap(topic -> entry.asWholeBatch(range, topic.name(), bytesMax - bytes))
                    : Optional.empty();
            if (whole.isPresent()) {
                bytes += whole.get().sizeBytes();
                messages.add(whole.get());
                return;
            }
            entry.messages(batch -> expander(range, batch))
                    .ifPresent(byOrdinal -> collect(range, byOrdinal, entry.targetGroup()));
        }

        private void collect(
                ConsecutiveMessageRange range, IntFunction<ByteBuffer> byOrdinal, Optional<String> targetGroup) {
            for (int i = 0; i < range.count() && (messages.isEmpty() || bytes < bytesMax); i++) {
                int ordinal = range.firstOrdinal() + i;
                ByteBuffer message = byOrdinal.apply(ordinal);
                bytes += message.remaining();
                messages.add(new StoredMessage(
                        range.baseOffset() + i,
                        message,
                        range.timestampMillis(),
                        range.logIndex(),
                        ordinal,
                        targetGroup));
            }
        }

        /** Returns empty if the topic was deleted permanently or the bodies cannot be decompressed. */
        private Optional<CompactBatchExpander> expander(ConsecutiveMessageRange range, CompactBatch batch) {
            return topics.topicIncludingDeleted(batch.topicId())
                    .flatMap(topic ->
                            bodies(range, batch).map(bodies -> new CompactBatchExpander(batch, bodies, topic.name())));
        }

        private Optional<ByteBuffer> bodies(ConsecutiveMessageRange range, CompactBatch batch) {
            // Skip the cache of decompressed bodies if the batch is uncompressed or shares its log entry with other
            // batches. The cache holds only one batch per log entry, and batches that share an entry are small.
            if (batch.codec() == BodyCompressionCodec.NONE || range.isMultiQueue()) {
                return batch.decompressBodies();
            }
            long logIndex = range.logIndex();
            return bodyCache.get(logIndex).or(() -> {
                Optional<ByteBuffer> bodies = batch.decompressBodies();
                bodies.ifPresent(found -> bodyCache.put(logIndex, found));
                return bodies;
            });
        }
    }
}
