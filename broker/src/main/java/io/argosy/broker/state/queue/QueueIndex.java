package io.argosy.broker.state.queue;

import static io.argosy.broker.state.queue.ConsecutiveMessageRange.NO_BATCH_TIME;
import static io.argosy.broker.state.queue.TopicOffsets.QUEUES_PER_BLOCK;
import static io.argosy.broker.state.queue.TopicOffsets.UNKNOWN;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.history.CompactionProgress;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.HistoryReader;
import io.argosy.broker.state.history.HistoryTable;
import io.argosy.broker.state.history.HistoryUsage;
import io.argosy.broker.state.history.StartOffsets;
import io.argosy.broker.state.saved.SavedMessageTable;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongBinaryOperator;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Maps queue offsets to log entries, like RocketMQ's ConsumeQueue. The index consists of
 * {@link ConsecutiveMessageRange}s: ranges of consecutive messages in one log entry. Each range is one
 * {@link QueueIndexRow}, except that a {@link QueueIndexWriteBuffer} collects several ranges from multi-queue log
 * entries into one row. An unused queue costs nothing, and a used one caches a few numbers, loaded lazily after a
 * restart. The applier thread writes; any thread may read.
 *
 * <p>A queue's minimum offset is its stored start offset, and a trim of the log deletes no message. The rows of deleted messages,
 * and of messages that were moved to history files, are removed from the store incrementally. Each queue's last row is kept,
 * because it determines the queue's next offset.
 *
 * <p>Until the first job has set the {@link #movedIndex}, the rules of feature levels below 21 apply too: a trim deletes the
 * messages up to its log index, except those in the {@link SavedMessageTable}, and the messages that have expired at its time. The
 * minimum offset is then derived from the last trim on demand. That trim is stored in {@link Family#META} under {@code trim}: log
 * index (8 bytes), time (8 bytes).
 */
public final class QueueIndex implements CommandApplier, QueueOffsetRanges {

    private static final byte[] TRIM_POINT_KEY = "trim".getBytes(StandardCharsets.US_ASCII);

    /** The number of index rows that are scanned for a queue's new minimum offset before a binary search is cheaper. */
    private static final int SCANNED_ROWS_MAX = 32;

    // A consumer group acknowledges the gaps that one search returns, which takes memory for each range and offset.
    private static final int GAP_SEARCH_RANGES_MAX = 2048;
    private static final int GAP_SEARCH_OFFSETS_MAX = 4 << 20;

    private final StateStore store;
    private final TopicTable topics;
    private final SavedMessageTable savedMessages;
    private final StartOffsets startOffsets;
    private final HistoryTable history;
    private final MovedIndexRows movedRows;
    private final HistoryUsage historyUsage;
    private final TransactionalRanges transactions;
    private final List<QueueAppendListener> listeners = new CopyOnWriteArrayList<>();

    private volatile @Nullable TopicOffsets[] offsetsByTopicId = new @Nullable TopicOffsets[16];
    private volatile TrimPoint trim;
    private volatile ExpiryFloors expiryFloors;
    private volatile ExpiringTopics expiringTopics;
    private final QueueIndexWriteBuffer.Limits bufferLimits;
    private volatile QueueIndexReader reader;
    private final LongAdder appendedCount = new LongAdder();
    private final TopicLogBytes logBytes;

    // Only the applier thread uses the following fields.
    private final StoreWriteBuffer pendingWrites = new StoreWriteBuffer(Family.QUEUE_INDEX);
    private QueueIndexWriteBuffer buffer;
    private boolean trimPointChanged;
    private LongBinaryOperator trimIndexLimiter = (trimmedIndex, wantedIndex) -> wantedIndex;
    private TrimListener trimListener = (previousIndex, upToIndex, entryTimeMillis) -> {};

    /** The applier thread's view. Readers use {@link #trim}, which follows once all messages below are visible. */
    private TrimPoint appliedTrim;

    private LongPredicate expirySuspended = millis -> false;
    private BooleanSupplier exactExpiryEnabled = () -> false;

    private int[] dirtyQueues = new int[16];
    private int dirtyQueueCount;
    private Map<Integer, CompactionProgress> cleanedCompactions = Map.of();
    private final QueueIndexCleaner cleaner = new QueueIndexCleaner(this::isTrimmed);

    /**
     * The boundary of a trim (a deletion of old messages). Messages up to the log index are deleted unless they are
     * saved. Messages that exceeded their topic's retention at the given time are always deleted.
     */
    private record TrimPoint(long logIndex, long timeMillis, long generation) {}

    /** Creates an index whose moved messages cannot be read. */
    public QueueIndex(StateStore store, TopicTable topics) {
        this(store, topics, HistoryDirectory.empty());
    }

    /** Loads the persisted state from the store. */
    public QueueIndex(StateStore store, TopicTable topics, HistoryDirectory directory) {
        this(store, topics, directory, QueueIndexWriteBuffer.Limits.DEFAULT);
    }

    QueueIndex(
            StateStore store,
            TopicTable topics,
            HistoryDirectory directory,
            QueueIndexWriteBuffer.Limits bufferLimits) {
        this.startOffsets = new StartOffsets(store);
        this.history = new HistoryTable(
                store, this::trimIndex, id -> topics.topicIncludingDeleted(id).isPresent(), startOffsets);
        this.movedRows = new MovedIndexRows(history, new HistoryReader(history, directory));
        this.historyUsage = new HistoryUsage(history, startOffsets, topics);
        history.onChange(this::cleanAfterCompaction);
        this.transactions = new TransactionalRanges(store);
        history.onPassFinished(before -> transactions.forgetUpToIndex(before.topicId(), before.cleanIndex()));
        this.store = store;
        this.topics = topics;
        this.savedMessages = new SavedMessageTable(store);
        this.bufferLimits = bufferLimits;
        this.buffer = loadWriteBuffer(store, topics, bufferLimits, pendingWrites);
        this.reader = new QueueIndexReader(store, buffer, movedRows);
        this.trim = loadTrimPoint(store, 1);
        this.appliedTrim = trim;
        this.logBytes = new TopicLogBytes(store);
        this.expiryFloors = new ExpiryFloors(store);
        this.expiringTopics = new ExpiringTopics(store);
        topics.beforeRetentionChange(this::recordExpiryFloor);
        topics.onDelete(this::onTopicDeleted);
        topics.onQueuesAdded(this::onQueuesAdded);
    }

    private static QueueIndexWriteBuffer loadWriteBuffer(
            StateStore store, TopicTable topics, QueueIndexWriteBuffer.Limits limits, StoreWriteBuffer writes) {
        return new QueueIndexWriteBuffer(
                store, topicId -> topics.topicIncludingDeleted(topicId).isPresent(), limits, writes);
    }

    private static TrimPoint loadTrimPoint(StateStore store, long generation) {
        return store.get(Family.META, TRIM_POINT_KEY)
                .map(ByteBuffer::wrap)
                .map(value -> new TrimPoint(value.getLong(), value.getLong(), generation))
                .orElse(new TrimPoint(0, 0, 0));
    }

    /** Registers a listener for new messages. Call it before the first entry is applied. */
    public void addAppendListener(QueueAppendListener listener) {
        listeners.add(listener);
    }

    /**
     * Sets the function that keeps retention from deleting log entries that are still needed. Call this before the
     * first entry is applied.
     *
     * @param limit given the index up to which the log is already deleted and the requested index, returns the highest
     *     index that may be deleted
     */
    public void setTrimLimiter(LongBinaryOperator limit) {
        trimIndexLimiter = limit;
    }

    /** A component whose replicated state must be updated when retention deletes old log entries (a trim). */
    @FunctionalInterface
    public interface TrimListener {
        /** Called when retention deletes the log entries after {@code previousIndex}, up to {@code upToIndex}. */
        void onTrimmed(long previousIndex, long upToIndex, long entryTimeMillis);
    }

    /** Sets the listener for deletions of old log entries. Call this before the first entry is applied. */
    public void onTrim(TrimListener listener) {
        trimListener = listener;
    }

    /**
     * Sets the predicate that suspends expiry by age: at a time for which it is true, retention deletes no message for
     * being too old. Call this before the first entry is applied.
     */
    public void suspendExpiryWhile(LongPredicate suspendedAtMillis) {
        expirySuspended = suspendedAtMillis;
    }

    /**
     * Sets the test for the expiry rules of feature level 17: a trim expires messages as of its own timestamp, and
     * {@link ExpiryFloors} are stored. Call this before the first entry is applied.
     */
    public void setExactExpiryCondition(BooleanSupplier enabled) {
        exactExpiryEnabled = enabled;
    }

    // The following methods may be called on any thread.

    /** Returns the messages that were copied into the state store, so that they survive a trim. */
    public SavedMessageTable savedMessages() {
        return savedMessages;
    }

    public HistoryTable history() {
        return history;
    }

    public TransactionalRanges transactions() {
        return transactions;
    }

    public HistoryReader historyReader() {
        return movedRows.files();
    }

    public HistoryUsage historyUsage() {
        return historyUsage;
    }

    /** Returns the log index up to which retained messages are in history files; 0 before the first job. Does not block. */
    public long movedIndex() {
        return history.manifest().movedIndex();
    }

    /** Like {@link #movedIndex()}, for one topic. Compaction moves a topic before the others. */
    public long movedIndex(int topicId) {
        return history.manifest().movedIndexOf(topicId);
    }

    /** Returns whether compaction may have removed messages between the topic's offsets. Does not block. */
    public boolean hasGaps(int topicId) {
        return movedRows.hasGaps(topicId);
    }

    /** Returns the offset that DELETE_BEFORE has stored. It can be below {@link #minOffset} until the first job. */
    public long storedStartOffset(int topicId, int queueId) {
        return startOffsets.get(topicId, queueId);
    }

    /** Returns whether a range is read from a history file or from the saved messages instead of the log. Does not block. */
    public boolean isCopied(int topicId, int queueId, ConsecutiveMessageRange range) {
        return range.logIndex() <= movedIndex(topicId) || savedMessages.contains(topicId, queueId, range.baseOffset());
    }

    /**
     * Visits the whole ranges and gaps that overlap [fromOffset, toOffset) in order, until the visitor returns false. It passes over only
     * ranges that are deleted, and fails as {@link #locate} does.
     */
    public void visitRanges(
            int topicId, int queueId, long fromOffset, long toOffset, Predicate<ConsecutiveMessageRange> visitor) {
        visitRemainingRanges(topicId, queueId, new ContiguousRanges(fromOffset, toOffset, visitor));
    }

    /** Returns the gaps and aborted ranges among the next ranges from the offset on. It fails as {@link #locate} does. */
    public List<OffsetInterval> gaps(int topicId, int queueId, long offset) {
        List<OffsetInterval> gaps = new ArrayList<>();
        long from = Math.max(offset, minOffset(topicId, queueId));
        int[] rangesLeft = {GAP_SEARCH_RANGES_MAX};
        visitRanges(topicId, queueId, from, stableOffset(topicId, queueId), range -> {
            if (range.isGap() || isAborted(topicId, queueId, range)) {
                gaps.add(new OffsetInterval(Math.max(from, range.baseOffset()), range.endOffset()));
            }
            return --rangesLeft[0] > 0 && range.endOffset() - from < GAP_SEARCH_OFFSETS_MAX;
        });
        return gaps;
    }

    void visitRemainingRanges(int topicId, int queueId, ContiguousRanges ranges) {
        while (!ranges.isDone()) {
            reader.visitRows(topicId, queueId, ranges);
            if (!ranges.isDone()) {
                ranges.skipTo(offsetAfterMissingRow(topicId, queueId, ranges.nextOffset()));
            }
        }
    }

    /** Returns the first offset of the retained range that holds a position within {@link #cumulativeQueueBytes}. */
    public long offsetAtBytes(int topicId, int queueId, long bytes) {
        return reader.binarySearchOffset(
                topicId,
                queueId,
                minOffset(topicId, queueId),
                maxOffset(topicId, queueId),
                range -> range.cumulativeBytesAtEnd() > bytes);
    }

    public TopicIndexScanner scanner(int topicId) {
        return new TopicIndexScanner(this, reader, topicId);
    }

    /** Returns whether no message expires by age at the given time; see {@link #suspendExpiryWhile}. */
    public boolean isExpirySuspended(long millis) {
        return expirySuspended.test(millis);
    }

    /** Returns false if no visible message of the topic has ever had a time to live. Does not block. */
    public boolean hasExpiringMessages(int topicId) {
        return expiringTopics.contains(topicId);
    }

    /** Returns the number of messages appended since this process started. */
    public long appendedCount() {
        return appendedCount.sum();
    }

    /**
     * Returns a counter of the bytes appended to the topic's queues. It starts at 0 when the process starts or a
     * snapshot is installed, so only differences are meaningful. Does not block.
     */
    public long appendedBytes(int topicId) {
        TopicOffsets cache = offsets(topicId, 0);
        return cache == null ? 0 : cache.appendedBytes.get();
    }

    /** Returns the topic's part of the untrimmed log in bytes; see {@link TopicLogBytes}. Does not block. */
    public long logBytes(int topicId) {
        return logBytes.bytesOf(topicId);
    }

    /**
     * Returns the total size of all messages that the queue ever had. Subtract a message's
     * {@link ConsecutiveMessageRange#cumulativeBytesAtStart} to get the size of the messages from there on.
     */
    public long cumulativeQueueBytes(int topicId, int queueId) {
        TopicOffsets cache = offsets(topicId, queueId);
        if (cache == null) {
            return 0;
        }
        loadEndOffset(cache, topicId, queueId);
        return cache.visibleCumulativeBytes.get(queueId);
    }

    @Override
    public long minOffset(int topicId, int queueId) {
        // The first job stores the derived offsets before it sets the moved index, so that index is read first.
        long derived = movedIndex() == 0 ? derivedMinOffset(topicId, queueId) : 0;
        return Math.max(derived, startOffsets.get(topicId, queueId));
    }

    private long derivedMinOffset(int topicId, int queueId) {
        TopicOffsets cache = offsets(topicId, queueId);
        TrimPoint point = trim;
        if (cache == null || (point.logIndex == 0 && point.timeMillis == 0)) {
            return 0;
        }
        if (cache.minOffsetTrimGenerations.get(queueId) == point.generation) {
            return cache.minOffsets.get(queueId);
        }
        long max = maxOffset(topicId, queueId);
        Optional<MessagePosition> first =
                firstRetainedMessage(topicId, queueId, cache.minOffsets.get(queueId), max, point);
        first.ifPresent(position -> cache.firstMessages.set(queueId, position));
        long found = first.map(MessagePosition::offset).orElse(max);
        // Two threads may cache the queue's minimum offset concurrently, before and after retention has deleted more
        // messages. Both results are lower bounds of the true minimum, so keep the higher one.
        cache.minOffsets.accumulateAndGet(queueId, found, Math::max);
        cache.minOffsetTrimGenerations.accumulateAndGet(queueId, point.generation, Math::max);
        return cache.minOffsets.get(queueId);
    }

    /**
     * Predicts the queue's minimum offset after a retention run. The run would delete the log up to the given index,
     * except for the messages that are saved now, and all messages that are expired at the given time.
     */
    public long minOffsetAfterTrim(int topicId, int queueId, long upToIndex, long timeMillis) {
        TrimPoint then = new TrimPoint(Math.max(trim.logIndex, upToIndex), expiryClockAfterTrim(trim, timeMillis), 0);
        long min = minOffset(topicId, queueId);
        long max = maxOffset(topicId, queueId);
        return firstRetainedMessage(topicId, queueId, min, max, then)
                .map(MessagePosition::offset)
                .orElse(max);
    }

    private long expiryClockAfterTrim(TrimPoint previous, long trimMillis) {
        return expirySuspended.test(trimMillis) ? previous.timeMillis : Math.max(previous.timeMillis, trimMillis);
    }

    @Override
    public long maxOffset(int topicId, int queueId) {
        TopicOffsets cache = offsets(topicId, queueId);
        if (cache == null) {
            return 0;
        }
        loadEndOffset(cache, topicId, queueId);
        return cache.visibleEndOffsets.get(queueId);
    }

    @Override
    public long stableOffset(int topicId, int queueId) {
        return stableOffsetBelow(topicId, queueId, maxOffset(topicId, queueId));
    }

    /** A transaction is published before its records, so the end offset must be read first. */
    private long stableOffsetBelow(int topicId, int queueId, long end) {
        TransactionalRanges.Oldest oldest =
                transactions.oldestOpen(topicId, queueId).orElse(null);
        return oldest == null ? end : Math.min(end, Math.max(oldest.firstOffset(), startOffsets.get(topicId, queueId)));
    }

    /** Returns whether a range's transaction was aborted. That is unknown of deleted messages, so these count as aborted. */
    public boolean isAborted(int topicId, int queueId, ConsecutiveMessageRange range) {
        return range.transaction() != ConsecutiveMessageRange.NO_TRANSACTION
                && (transactions.isAborted(topicId, queueId, range.transaction())
                        || range.endOffset() <= startOffsets.get(topicId, queueId));
    }

    private ConsecutiveMessageRange markIfAborted(int topicId, int queueId, ConsecutiveMessageRange range) {
        return isAborted(topicId, queueId, range) ? range.asAborted() : range;
    }

    /** Reads the queue's end offset, end bytes and highest record time from the store, unless they are cached. */
    private void loadEndOffset(TopicOffsets cache, int topicId, int queueId) {
        if (cache.visibleEndOffsets.get(queueId) != UNKNOWN) {
            return;
        }
        Optional<ConsecutiveMessageRange> last = reader.lastRangeBelow(topicId, queueId, Long.MAX_VALUE);
        // Cache the values, unless the applier thread has set newer ones in the meantime. The offset comes last,
        // because
        // a known offset tells other threads that all are known.
        cache.highestRecordTimes.compareAndSet(
                queueId,
                UNKNOWN,
                last.map(ConsecutiveMessageRange::highestRecordTimeSoFarMillis).orElse(0L));
        cache.visibleCumulativeBytes.compareAndSet(
                queueId,
                UNKNOWN,
                last.map(ConsecutiveMessageRange::cumulativeBytesAtEnd).orElse(0L));
        cache.visibleEndOffsets.compareAndSet(
                queueId, UNKNOWN, last.map(ConsecutiveMessageRange::endOffset).orElse(0L));
    }

    /**
     * Returns the locations in the log of up to {@code messagesMax} messages from the offset on, without the gaps. An offset
     * below {@link #minOffset} is raised to it. The result ends at {@link #stableOffset}, and has aborted ranges marked.
     *
     * @throws CorruptEntryException if this replica has no intact copy of the history file with the first message. A later
     *     such file ends the result. Methods that search for an offset can fail in the same way
     */
    public List<ConsecutiveMessageRange> locate(int topicId, int queueId, long offset, int messagesMax) {
        return locate(topicId, queueId, offset, messagesMax, Integer.MAX_VALUE);
    }

    /** Like {@link #locate(int, int, long, int)}, but returns at most {@code rangesMax} message ranges. */
    public List<ConsecutiveMessageRange> locate(int topicId, int queueId, long offset, int messagesMax, int rangesMax) {
        return locate(topicId, queueId, offset, messagesMax, rangesMax, Long.MAX_VALUE);
    }

    /** Like {@link #locate(int, int, long, int, int)}, but ends with the range whose size reaches {@code bytesMax}. */
    public List<ConsecutiveMessageRange> locate(
            int topicId, int queueId, long offset, int messagesMax, int rangesMax, long bytesMax) {
        return locate(
                topicId,
                queueId,
                new OffsetInterval(offset, stableOffset(topicId, queueId)),
                messagesMax,
                rangesMax,
                bytesMax);
    }

    /** Like the other methods, within an interval that can extend to {@link #maxOffset}. */
    public List<ConsecutiveMessageRange> locate(
            int topicId, int queueId, OffsetInterval offsets, int messagesMax, int rangesMax, long bytesMax) {
        long from = Math.max(offsets.from(), minOffset(topicId, queueId));
        long to = messagesMax > 0 ? offsets.to() : from;
        List<ConsecutiveMessageRange> ranges = new ArrayList<>();
        var visitor = new ContiguousRanges(from, to, new Predicate<>() {
            private long messagesLeft = messagesMax;
            private long bytesLeft = bytesMax;

            @Override
            public boolean test(ConsecutiveMessageRange range) {
                if (range.isGap()) {
                    return true;
                }
                ConsecutiveMessageRange part =
                        range.subRange(from, Math.min(to, Math.max(from, range.baseOffset()) + messagesLeft));
                ranges.add(markIfAborted(topicId, queueId, part));
                messagesLeft -= part.count();
                bytesLeft -= part.sizeBytes();
                return ranges.size() < rangesMax && messagesLeft > 0 && bytesLeft > 0;
            }
        });
        try {
            reader.visitRows(topicId, queueId, visitor);
        } catch (CorruptEntryException e) {
            if (ranges.isEmpty()) {
                throw e;
            }
            return ranges; // The next call begins at the unreadable file, and fails.
        }
        if (visitor.isDone()) {
            return ranges;
        }
        long next = offsetAfterMissingRow(topicId, queueId, visitor.nextOffset());
        return next == Long.MAX_VALUE
                ? List.of()
                : locate(topicId, queueId, new OffsetInterval(next, to), messagesMax, rangesMax, bytesMax);
    }

    /**
     * Returns where a reader continues that found no row for an offset, because the message was deleted meanwhile. That is {@code
     * Long.MAX_VALUE} if the whole topic is gone.
     *
     * @throws CorruptEntryException if the message is not deleted, so that the reader must not skip it
     */
    private long offsetAfterMissingRow(int topicId, int queueId, long offset) {
        long min = minOffset(topicId, queueId);
        if (min > offset || topics.topicIncludingDeleted(topicId).isEmpty()) {
            return min > offset ? min : Long.MAX_VALUE;
        }
        throw new CorruptEntryException("this replica has no index row for offset " + offset + " of queue " + queueId);
    }

    /** Returns the offset of the first message stored at or after the time; {@link #maxOffset} if there is none. */
    public long offsetAt(int topicId, int queueId, long timestampMillis) {
        long low = minOffset(topicId, queueId);
        long high = maxOffset(topicId, queueId);
        return reader.binarySearchOffset(
                topicId, queueId, low, high, range -> range.timestampMillis() >= timestampMillis);
    }

    /**
     * Returns an offset below which all retained messages have a record time before the given one. The range at that
     * offset reaches the time, unless a deleted message has reached it too, or the offset is {@link #maxOffset}.
     */
    public long lowerBoundOfRecordTime(int topicId, int queueId, long timeMillis) {
        long low = minOffset(topicId, queueId);
        long high = maxOffset(topicId, queueId);
        return reader.binarySearchOffset(
                topicId, queueId, low, high, range -> range.highestRecordTimeSoFarMillis() >= timeMillis);
    }

    /** Returns the store time of the first retained message at or after the offset; empty if there is none. */
    public OptionalLong storeTimeMillisAt(int topicId, int queueId, long offset) {
        return firstMessageAtOrAfter(topicId, queueId, offset).stream()
                .mapToLong(MessagePosition::timestampMillis)
                .findFirst();
    }

    /**
     * Returns the first retained message at or after the offset; empty if there is none. Only its offset is exact if its history file
     * is unreadable.
     */
    public Optional<MessagePosition> firstMessageAtOrAfter(int topicId, int queueId, long offset) {
        long min = minOffset(topicId, queueId);
        long from = Math.max(offset, min);
        Optional<MessagePosition> found = cachedFirstMessage(topicId, queueId).filter(first -> first.offset() == from);
        if (found.isPresent() || from >= maxOffset(topicId, queueId)) {
            return found;
        }
        found = reader.readPosition(topicId, queueId, from);
        found.filter(first -> from == min).ifPresent(first -> cacheFirstMessage(topicId, queueId, first));
        return found.isEmpty() && minOffset(topicId, queueId) > from
                ? firstMessageAtOrAfter(topicId, queueId, from)
                : found;
    }

    void cacheFirstMessage(int topicId, int queueId, MessagePosition position) {
        TopicOffsets cache = offsets(topicId, queueId);
        if (cache != null) {
            cache.firstMessages.set(queueId, position);
        }
    }

    private Optional<MessagePosition> cachedFirstMessage(int topicId, int queueId) {
        return Optional.ofNullable(offsets(topicId, queueId)).map(cache -> cache.firstMessages.get(queueId));
    }

    /** Returns the store time of the queue's newest message; empty if the queue is empty. */
    public OptionalLong newestMessageMillis(int topicId, int queueId) {
        long newest = maxOffset(topicId, queueId) - 1;
        return newest < minOffset(topicId, queueId)
                ? OptionalLong.empty()
                : storeTimeMillisAt(topicId, queueId, newest);
    }

    /** Returns the offset of a log entry's message; empty if it was deleted, was never appended, is aborted or is not stable. */
    public OptionalLong offsetOf(int topicId, int queueId, long logIndex, int ordinal) {
        long end = stableOffset(topicId, queueId);
        long from = reader.binarySearchOffset(
                topicId, queueId, minOffset(topicId, queueId), end, range -> range.logIndex() >= logIndex);
        while (from < end) {
            Optional<ConsecutiveMessageRange> located = reader.rangeAtOrAfter(topicId, queueId, from);
            if (located.isEmpty() || located.get().logIndex() != logIndex) {
                return OptionalLong.empty();
            }
            int place = ordinal - located.get().firstOrdinal();
            if (!located.get().isGap() && place >= 0 && place < located.get().count()) {
                return isAborted(topicId, queueId, located.get())
                        ? OptionalLong.empty()
                        : OptionalLong.of(located.get().baseOffset() + place);
            }
            from = located.get().endOffset();
        }
        return OptionalLong.empty();
    }

    /** Returns the offset of the first message stored at or after the log index, or else {@link #maxOffset}. */
    public long firstOffsetFromLogIndex(int topicId, int queueId, long logIndex) {
        long low = minOffset(topicId, queueId);
        long high = maxOffset(topicId, queueId);
        // Fast path: a client that tails a topic polls all of its queues, and most have no new messages.
        if (low == high
                || reader.lastRangeBelow(topicId, queueId, high)
                        .filter(range -> range.logIndex() < logIndex)
                        .isPresent()) {
            return high;
        }
        return reader.binarySearchOffset(topicId, queueId, low, high, range -> range.logIndex() >= logIndex);
    }

    /** Returns the last range of retained messages below the offset and the stable one; empty if there are none. */
    public Optional<ConsecutiveMessageRange> rangeBefore(int topicId, int queueId, long wantedOffset) {
        long offset = Math.min(wantedOffset, stableOffset(topicId, queueId));
        long first = minOffset(topicId, queueId);
        Optional<ConsecutiveMessageRange> last = reader.lastRangeBelow(topicId, queueId, offset);
        while (last.isPresent() && last.get().isGap() && last.get().baseOffset() > first) {
            last = reader.lastRangeBelow(topicId, queueId, last.get().baseOffset());
        }
        return last.filter(range -> !range.isGap() && range.endOffset() > first && offset > first)
                .map(range -> markIfAborted(topicId, queueId, range.subRange(first, offset)));
    }

    /**
     * Returns the offset of the queue's first retained message whose log entry is not trimmed; {@link #maxOffset} if
     * there is none. Retained messages below it are saved.
     */
    public long firstOffsetInLog(int topicId, int queueId) {
        return firstOffsetFromLogIndex(topicId, queueId, trimIndex() + 1);
    }

    /** Returns the whole message range that contains the offset, even if part of it is deleted. */
    public Optional<ConsecutiveMessageRange> rangeAt(int topicId, int queueId, long offset) {
        return reader.findRange(topicId, queueId, offset).filter(range -> !range.isGap());
    }

    /** Returns the log index up to which entries are deleted on all replicas; 0 before the first trim. */
    public long trimIndex() {
        return trim.logIndex;
    }

    /** Returns a counter that changes whenever retention may have deleted messages; 0 if retention has never run. */
    public long trimCount() {
        return trim.generation;
    }

    /**
     * Returns the first message in [floor, max) that is retained after the given trim. This runs for every queue after
     * every trim. It reads nothing if the trim has not reached the queue, and otherwise scans forward from the previous
     * result, because each step of a binary search is a backward seek in the store.
     */
    private Optional<MessagePosition> firstRetainedMessage(
            int topicId, int queueId, long floor, long max, TrimPoint point) {
        if (floor >= max) {
            return Optional.empty();
        }
        RetentionBoundary boundary = retentionBoundary(topicId, queueId, point);
        Optional<MessagePosition> previous =
                cachedFirstMessage(topicId, queueId).filter(first -> first.offset() <= floor);
        if (previous.isPresent() && previous.get().offset() == floor && boundary.retains(previous.get())) {
            return previous;
        }
        TopicOffsets cache = offsets(topicId, queueId);
        int block = queueId / QUEUES_PER_BLOCK;
        if (cache != null
                && cache.trimGenerationByQueueBlock.getAndAccumulate(block, point.generation, Math::max)
                        < point.generation) {
            cacheFirstMessages(cache, topicId, block * QUEUES_PER_BLOCK, point);
            return firstRetainedMessage(topicId, queueId, cache.minOffsets.get(queueId), max, point);
        }
        List<MessagePosition> found = new ArrayList<>(1);
        int[] rowsLeft = {SCANNED_ROWS_MAX};
        reader.scanRows(
                topicId,
                queueId,
                previous.map(MessagePosition::indexRowBaseOffset).orElse(0L),
                max,
                row -> {
                    row.firstMatching(floor, max, boundary::retains).ifPresent(found::add);
                    return found.isEmpty() && --rowsLeft[0] > 0;
                });
        if (rowsLeft[0] > 0) {
            return found.stream().findFirst();
        }
        long offset = reader.binarySearchOffset(topicId, queueId, floor, max, boundary::retains);
        // A later trim can delete the row meanwhile. The offset is then still a lower bound of the result.
        return offset >= max
                ? Optional.empty()
                : reader.readPosition(topicId, queueId, offset)
                        .or(() -> firstRetainedMessage(topicId, queueId, offset + 1, max, point));
    }

    /**
     * Caches the first retained messages of a block of queues. A seek costs about as much as reading
     * {@link #SCANNED_ROWS_MAX} rows, so the scan ends at the first queue that has more.
     */
    private void cacheFirstMessages(TopicOffsets cache, int topicId, int firstQueueId, TrimPoint point) {
        int endQueueId = Math.min(firstQueueId + QUEUES_PER_BLOCK, cache.minOffsets.length());
        Map<Integer, List<QueueIndexRow>> rowsByQueue = new HashMap<>();
        store.scan(Family.QUEUE_INDEX, key(topicId, firstQueueId, 0), key(topicId, endQueueId, 0), (key, value) -> {
            List<QueueIndexRow> rows =
                    rowsByQueue.computeIfAbsent(ByteBuffer.wrap(key).getInt(Integer.BYTES), id -> new ArrayList<>());
            rows.add(QueueIndexRow.of(key, value));
            return rows.size() < SCANNED_ROWS_MAX;
        });
        rowsByQueue.forEach((queueId, rows) -> {
            RetentionBoundary boundary = retentionBoundary(topicId, queueId, point);
            long floor = cache.minOffsets.get(queueId);
            long max = maxOffset(topicId, queueId);
            Optional<MessagePosition> first = Optional.empty();
            for (int i = 0; floor < max && first.isEmpty() && i < rows.size(); i++) {
                if (i + 1 == rows.size() || rows.get(i + 1).baseOffset() > floor) {
                    first = rows.get(i).firstMatching(floor, max, boundary::retains);
                }
            }
            first.ifPresent(position -> {
                cache.firstMessages.set(queueId, position);
                cache.minOffsets.accumulateAndGet(queueId, position.offset(), Math::max);
            });
        });
    }

    /** Returns the oldest store time that is within the topic's retention, as of the given trim. */
    private long retainedSinceMillis(int topicId, TrimPoint point) {
        return topics.topicIncludingDeleted(topicId)
                .map(topic -> expiryFloors.retainedSince(topic, point.timeMillis))
                .orElse(Long.MIN_VALUE);
    }

    private boolean isTrimmed(int topicId, int queueId, ConsecutiveMessageRange range) {
        long movedIndex = movedIndex();
        // The derived minimum offset is found in the rows, so it must not pass rows that only a start offset has
        // deleted.
        return movedIndex == 0
                ? !retentionBoundary(topicId, queueId, trim).retains(range)
                : range.logIndex() <= movedIndex(topicId) || range.endOffset() <= startOffsets.get(topicId, queueId);
    }

    /** Other moves need no cleanup of their own, because a trim follows them. */
    private void cleanAfterCompaction() {
        if (!history.manifest().compactions().equals(cleanedCompactions)) {
            cleanedCompactions = history.manifest().compactions();
            cleaner.scheduleCleanup();
        }
    }

    /**
     * Decides which messages of one queue are retained after a trim. All trimmed messages from the first saved one on are
     * saved, because a trim never leaves a gap after saved messages.
     */
    private record RetentionBoundary(long trimIndex, long firstSavedOffset, long keptSinceMillis) {
        boolean retains(ConsecutiveMessageRange range) {
            return retains(range.endOffset() - 1, range.logIndex(), range.timestampMillis());
        }

        boolean retains(MessagePosition message) {
            return retains(message.offset(), message.logIndex(), message.timestampMillis());
        }

        private boolean retains(long offset, long logIndex, long timestampMillis) {
            return (logIndex > trimIndex || offset >= firstSavedOffset) && timestampMillis >= keptSinceMillis;
        }
    }

    private RetentionBoundary retentionBoundary(int topicId, int queueId, TrimPoint point) {
        long firstSaved = savedMessages
                .find(topicId, queueId)
                .map(SavedQueue::firstOffset)
                .orElse(Long.MAX_VALUE);
        return new RetentionBoundary(point.logIndex, firstSaved, retainedSinceMillis(topicId, point));
    }

    // The following methods are called only on the applier thread.

    /**
     * Appends messages of one log entry to a queue, and returns the offset of the first.
     *
     * @param groups the hash of each message's FIFO message group (ordering key)
     * @param ttls the {@linkplain MessageTtls#resolve resolved} times to live, which count from the timestamp
     * @param sizeBytes the messages' share of the entry; see {@link EntryShares}
     */
    public long append(
            TopicView topic,
            int queueId,
            long logIndex,
            int firstOrdinal,
            int count,
            long timestampMillis,
            TagHashes tags,
            TagHashes groups,
            MessageTtls ttls,
            int sizeBytes) {
        return appendRow(
                topic,
                queueId,
                logIndex,
                firstOrdinal,
                count,
                timestampMillis,
                NO_BATCH_TIME,
                ConsecutiveMessageRange.NO_TRANSACTION,
                tags,
                groups,
                ttls,
                sizeBytes);
    }

    /**
     * Appends a Kafka record batch, and returns the offset of its first record.
     *
     * @param maxTimestampMillis the highest record time in the batch
     * @param sharesEntry whether the entry has other batches. If so, call {@link #finishLogEntry} after its last
     */
    long appendRecordBatch(
            TopicView topic,
            int queueId,
            long logIndex,
            int firstOrdinal,
            int count,
            long timestampMillis,
            long maxTimestampMillis,
            long transaction,
            MessageTtls ttls,
            int sizeBytes,
            boolean sharesEntry) {
        long batchTime = Math.max(-1, maxTimestampMillis); // No search finds a negative time.
        TagHashes none = TagHashes.NONE;
        return sharesEntry
                ? appendToBuffer(
                        topic,
                        queueId,
                        logIndex,
                        firstOrdinal,
                        count,
                        timestampMillis,
                        batchTime,
                        transaction,
                        none,
                        ttls,
                        sizeBytes)
                : appendRow(
                        topic,
                        queueId,
                        logIndex,
                        firstOrdinal,
                        count,
                        timestampMillis,
                        batchTime,
                        transaction,
                        none,
                        none,
                        ttls,
                        sizeBytes);
    }

    private long appendRow(
            TopicView topic,
            int queueId,
            long logIndex,
            int firstOrdinal,
            int count,
            long timestampMillis,
            long batchTimeMillis,
            long transaction,
            TagHashes tags,
            TagHashes groups,
            MessageTtls ttls,
            int sizeBytes) {
        long base = assignOffsets(topic, queueId, count);
        long bytesBefore = getAndAddQueueBytes(topic, queueId, logIndex, sizeBytes);
        savedMessages.onAppended(topic.topicId(), queueId, logIndex);
        buffer.close(topic.topicId(), queueId, logIndex);
        byte[] range = ConsecutiveMessageRange.encode(
                logIndex, firstOrdinal, count, timestampMillis, tags, groups, sizeBytes, bytesBefore);
        range = ConsecutiveMessageRange.withTransaction(
                addRecordTimes(topic, queueId, range, timestampMillis, batchTimeMillis), transaction);
        pendingWrites.put(key(topic.topicId(), queueId, base), addTtls(topic, range, ttls));
        return base;
    }

    /** Appends one batch and returns its first offset. Call {@link #finishLogEntry} after the entry's last. */
    long appendMultiQueuePart(
            TopicView topic,
            int queueId,
            long logIndex,
            int firstOrdinal,
            int count,
            long timestampMillis,
            TagHashes tags,
            MessageTtls ttls,
            int sizeBytes) {
        return appendToBuffer(
                topic,
                queueId,
                logIndex,
                firstOrdinal,
                count,
                timestampMillis,
                NO_BATCH_TIME,
                ConsecutiveMessageRange.NO_TRANSACTION,
                tags,
                ttls,
                sizeBytes);
    }

    private long appendToBuffer(
            TopicView topic,
            int queueId,
            long logIndex,
            int firstOrdinal,
            int count,
            long timestampMillis,
            long batchTimeMillis,
            long transaction,
            TagHashes tags,
            MessageTtls ttls,
            int sizeBytes) {
        long base = assignOffsets(topic, queueId, count);
        long bytesBefore = getAndAddQueueBytes(topic, queueId, logIndex, sizeBytes);
        byte[] run = ConsecutiveMessageRange.encodeMultiQueuePart(
                logIndex, firstOrdinal, count, timestampMillis, tags, sizeBytes);
        run = ConsecutiveMessageRange.withTransaction(
                addRecordTimes(topic, queueId, run, timestampMillis, batchTimeMillis), transaction);
        buffer.append(topic.topicId(), queueId, base, bytesBefore, addTtls(topic, run, ttls));
        savedMessages.onAppended(topic.topicId(), queueId, logIndex);
        return base;
    }

    /**
     * Tracks the queue's highest record time, and stores it in the range unless the range's store time implies it. Queues
     * without record batches need the tracking too: their first batch can be older than the messages before it.
     */
    private byte[] addRecordTimes(TopicView topic, int queueId, byte[] range, long storeMillis, long batchTimeMillis) {
        TopicOffsets cache = offsetsOf(topic);
        boolean isBatch = batchTimeMillis != NO_BATCH_TIME;
        long highest = Math.max(cache.highestRecordTimes.get(queueId), isBatch ? batchTimeMillis : storeMillis);
        cache.highestRecordTimes.setRelease(queueId, highest);
        return isBatch || highest > storeMillis
                ? ConsecutiveMessageRange.withRecordTimes(range, batchTimeMillis, highest)
                : range;
    }

    private byte[] addTtls(TopicView topic, byte[] range, MessageTtls ttls) {
        if (ttls == MessageTtls.NONE) {
            return range;
        }
        expiringTopics.add(topic.topicId());
        return ConsecutiveMessageRange.withTtls(range, ttls);
    }

    /** Makes the records of a Kafka transaction readable, or skipped, and notifies the listeners of its queues. */
    public void endTransaction(long beginIndex, boolean aborted, long logIndex) {
        for (TransactionalRanges.Queue queue : transactions.end(beginIndex).stream()
                .sorted(Comparator.comparingInt(TransactionalRanges.Queue::topicId)
                        .thenComparingInt(TransactionalRanges.Queue::queueId))
                .toList()) {
            topics.topicIncludingDeleted(queue.topicId()).ifPresent(topic -> {
                long end = nextOffset(topic, queue.queueId());
                markDirty(offsetsOf(topic), queue.topicId(), queue.queueId());
                if (aborted) {
                    transactions.markAborted(beginIndex, queue, end, logIndex);
                }
            });
        }
    }

    void finishLogEntry(int topicId, long logIndex) {
        buffer.finishLogEntry(topicId, logIndex);
    }

    private long assignOffsets(TopicView topic, int queueId, int count) {
        TopicOffsets cache = offsetsOf(topic);
        long base = nextOffset(topic, queueId);
        markDirty(cache, topic.topicId(), queueId);
        cache.nextOffsets[queueId] = Math.addExact(base, count);
        appendedCount.add(count);
        return base;
    }

    /** Counts a range that has just got its offsets, and returns the total size of the queue's earlier ranges. */
    private long getAndAddQueueBytes(TopicView topic, int queueId, long logIndex, int sizeBytes) {
        TopicOffsets cache = offsetsOf(topic);
        long before = cache.nextCumulativeBytes[queueId];
        cache.nextCumulativeBytes[queueId] = before + sizeBytes;
        cache.appendedBytes.setRelease(cache.appendedBytes.getPlain() + sizeBytes);
        logBytes.add(topic.topicId(), logIndex, sizeBytes);
        return before;
    }

    /**
     * Counts a log entry of the topic that appends nothing to a queue, such as one with delayed messages.
     *
     * @param sizeBytes see {@link EntryShares}
     */
    public void countUnindexedEntry(int topicId, long logIndex, int sizeBytes) {
        logBytes.add(topicId, logIndex, sizeBytes);
    }

    /** Returns the offset that the next message appended to the queue will get. */
    @Override
    public long nextOffset(TopicView topic, int queueId) {
        TopicOffsets cache = offsetsOf(topic);
        if (cache.nextOffsets[queueId] == UNKNOWN) {
            cache.nextOffsets[queueId] = maxOffset(topic.topicId(), queueId);
            cache.nextCumulativeBytes[queueId] = cumulativeQueueBytes(topic.topicId(), queueId);
        }
        return cache.nextOffsets[queueId];
    }

    @Override
    public void reload(StateStore source) {
        pendingWrites.clear();
        dirtyQueueCount = 0;
        trimPointChanged = false;
        cleaner.restart();
        transactions.reload();
        logBytes.reload(source);
        savedMessages.reload();
        startOffsets.reload(source);
        expiryFloors = new ExpiryFloors(source);
        expiringTopics = new ExpiringTopics(source);
        buffer = loadWriteBuffer(source, topics, bufferLimits, pendingWrites);
        reader = new QueueIndexReader(store, buffer, movedRows);
        TrimPoint stored = loadTrimPoint(source, trim.generation + 1);
        synchronized (this) {
            offsetsByTopicId = new @Nullable TopicOffsets[16];
        }
        trim = stored;
        appliedTrim = stored;
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.TRIM_LOG, Command.Kind.SAVE, Command.Kind.RELEASE_SAVED, Command.Kind.DELETE_BEFORE);
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        Command.Kind kind = Command.kindOf(payload);
        if (kind == Command.Kind.SAVE) {
            SaveMessages save = SaveMessages.decode(payload);
            save.queues().stream()
                    .filter(part -> topics.topicIncludingDeleted(part.topicId()).isPresent())
                    .forEach(part -> countUnindexedEntry(part.topicId(), entry.index(), part.sizeBytes()));
            return savedMessages.save(save, appliedTrim.logIndex, this::nextOffsetOf);
        }
        if (kind != Command.Kind.TRIM_LOG) {
            if (kind == Command.Kind.DELETE_BEFORE) {
                deleteBefore(DeleteBefore.decode(payload));
            } else {
                savedMessages.release(ReleaseSavedMessages.decode(payload));
            }
            // Minimum offsets may have risen. A new generation makes readers compute them again.
            appliedTrim = new TrimPoint(appliedTrim.logIndex, appliedTrim.timeMillis, appliedTrim.generation + 1);
            trimPointChanged = true;
            return NO_RESULT;
        }
        TrimLog command = TrimLog.decode(payload);
        // Delete the log no further than this TRIM_LOG command's own index, so that messages stored after the command
        // are never deleted.
        long requested = Math.min(command.upToIndex(), entry.index());
        long wanted = movedIndex() == 0 ? savedMessages.maxTrimIndex(requested) : Math.min(requested, movedIndex());
        long upTo = trimIndexLimiter.applyAsLong(appliedTrim.logIndex, wanted);
        trimListener.onTrimmed(appliedTrim.logIndex, upTo, entryTimeMillis);
        logBytes.trim(upTo);
        // The entry time can be later than the time for which the leader has dead-lettered the unacknowledged messages.
        long expiryMillis = expiryClockAfterTrim(
                appliedTrim, exactExpiryEnabled.getAsBoolean() ? command.timestampMillis() : entryTimeMillis);
        appliedTrim = new TrimPoint(Math.max(appliedTrim.logIndex, upTo), expiryMillis, appliedTrim.generation + 1);
        trimPointChanged = true;
        return NO_RESULT;
    }

    /** Ends the batch after a deletion, so that appliers get the same {@link #minOffset} on every replica. */
    @Override
    public boolean endsBatch() {
        return trimPointChanged;
    }

    private void recordExpiryFloor(TopicView topic) {
        if (exactExpiryEnabled.getAsBoolean() && movedIndex() == 0) {
            expiryFloors.recordLastTrim(topic, appliedTrim.timeMillis);
        }
    }

    private void deleteBefore(DeleteBefore command) {
        for (DeleteBefore.StartOffset start : command.offsets()) {
            transactions.forgetBelowOffset(
                    start.topicId(), start.queueId(), startOffsets.get(start.topicId(), start.queueId()));
            nextOffsetOf(start.topicId(), start.queueId())
                    .ifPresent(
                            end -> startOffsets.raise(start.topicId(), start.queueId(), Math.min(start.offset(), end)));
        }
    }

    private OptionalLong nextOffsetOf(int topicId, int queueId) {
        return topics.topicIncludingDeleted(topicId).filter(topic -> topic.hasQueue(queueId)).stream()
                .mapToLong(topic -> nextOffset(topic, queueId))
                .findFirst();
    }

    private void onTopicDeleted(int topicId) {
        savedMessages.onTopicDeleted(topicId);
        startOffsets.onTopicDeleted(topicId);
        history.onTopicDeleted(topicId);
        transactions.onTopicDeleted(topicId);
        expiryFloors.onTopicDeleted(topicId);
        expiringTopics.remove(topicId);
        dropOffsets(topicId);
        buffer.onTopicDeleted(topicId);
        pendingWrites.deleteRange(key(topicId, 0, 0), key(topicId + 1, 0, 0));
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        pendingWrites.drainTo(batch);
        savedMessages.writeChanges(batch);
        startOffsets.writeTo(batch);
        transactions.writeTo(batch);
        if (trimPointChanged) {
            batch.put(
                    Family.META,
                    TRIM_POINT_KEY,
                    ByteBuffer.allocate(16)
                            .putLong(appliedTrim.logIndex)
                            .putLong(appliedTrim.timeMillis)
                            .array());
        }
        logBytes.writeTo(batch);
        expiryFloors.writeTo(batch);
        expiringTopics.writeTo(batch);
        cleaner.run(store, batch, dirtyQueueCount / 2);
    }

    @Override
    public void publishChanges() {
        savedMessages.visible(); // Readers must see that messages are saved before they see the trim of their entries.
        buffer.publishToReaders(); // Readers must see the new index rows before the end offsets that refer to them.
        transactions.publishChanges();
        for (int i = 0; i < dirtyQueueCount; i += 2) {
            int topicId = dirtyQueues[i];
            int queueId = dirtyQueues[i + 1];
            TopicOffsets cache = offsetsByTopicId[topicId];
            if (cache == null) {
                continue; // A later log entry in the batch being applied has deleted this topic.
            }
            cache.dirty[queueId] = false;
            long end = cache.nextOffsets[queueId];
            cache.visibleCumulativeBytes.setRelease(queueId, cache.nextCumulativeBytes[queueId]);
            cache.visibleEndOffsets.set(queueId, end);
            long stable = stableOffsetBelow(topicId, queueId, end);
            for (QueueAppendListener listener : listeners) {
                listener.onAppended(topicId, queueId, stable);
            }
        }
        dirtyQueueCount = 0;
        if (trimPointChanged) {
            // Show readers the queues' new end offsets first, and only then the boundary up to which retention has
            // deleted messages. Retention may have deleted messages that were appended just now. A reader that saw the
            // boundary but not those messages would cache too low a minimum offset, and the replicas could then
            // disagree.
            trimPointChanged = false;
            startOffsets.publishChanges();
            trim = appliedTrim;
            cleaner.scheduleCleanup();
        }
    }

    private void markDirty(TopicOffsets cache, int topicId, int queueId) {
        if (cache.dirty[queueId]) {
            return;
        }
        cache.dirty[queueId] = true;
        if (dirtyQueueCount == dirtyQueues.length) {
            dirtyQueues = Arrays.copyOf(dirtyQueues, dirtyQueues.length * 2);
        }
        dirtyQueues[dirtyQueueCount++] = topicId;
        dirtyQueues[dirtyQueueCount++] = queueId;
    }

    // The following code maintains the in-memory cache of each queue's first and end offsets.

    /** Returns the cached offsets of the queue's topic, or null if the queue does not exist. */
    private @Nullable TopicOffsets offsets(int topicId, int queueId) {
        Optional<TopicView> topic = topics.topicIncludingDeleted(topicId);
        if (topic.isEmpty() || !topic.get().hasQueue(queueId)) {
            return null;
        }
        return offsetsOf(topic.get());
    }

    private TopicOffsets offsetsOf(TopicView topic) {
        @Nullable TopicOffsets[] cache = offsetsByTopicId;
        TopicOffsets known = topic.topicId() < cache.length ? cache[topic.topicId()] : null;
        return known == null ? newOffsets(topic) : known;
    }

    /** Synchronized because readers also call it, for topics that the applier has not touched since startup. */
    private synchronized TopicOffsets newOffsets(TopicView topic) {
        @Nullable TopicOffsets[] cache = offsetsByTopicId;
        if (topic.topicId() >= cache.length) {
            cache = Arrays.copyOf(cache, Math.max(topic.topicId() + 1, cache.length * 2));
        }
        TopicOffsets known = cache[topic.topicId()];
        if (known == null) {
            // The queues of a new topic are empty, so do not look up their end offsets in the store. That lookup could
            // be slow: it would scan all RocksDB tombstones of a deleted topic whose keys sort just before the new
            // topic's.
            known = new TopicOffsets(topic.queueCount(), topics.wasCreatedSinceLoad(topic) ? 0 : UNKNOWN);
            cache[topic.topicId()] = known;
        }
        offsetsByTopicId = cache;
        return known;
    }

    /** Enlarges the offset cache. Readers may keep using the old one, whose values are all in the store too. */
    private synchronized void onQueuesAdded(TopicView topic) {
        @Nullable TopicOffsets[] cache = offsetsByTopicId;
        TopicOffsets known = topic.topicId() < cache.length ? cache[topic.topicId()] : null;
        if (known == null) {
            newOffsets(topic);
        } else {
            cache[topic.topicId()] = known.resizedCopy(topic.queueCount());
            offsetsByTopicId = cache;
        }
    }

    private synchronized void dropOffsets(int topicId) {
        @Nullable TopicOffsets[] cache = offsetsByTopicId;
        if (topicId < cache.length) {
            cache[topicId] = null;
        }
    }

    static byte[] key(int topicId, int queueId, long offset) {
        return ByteBuffer.allocate(16)
                .putInt(topicId)
                .putInt(queueId)
                .putLong(offset)
                .array();
    }
}
