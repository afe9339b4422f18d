package io.argosy.broker.state.queue;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.history.CompactionProgress;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.HistoryReader;
import io.argosy.broker.state.history.HistoryTable;
import io.argosy.broker.state.history.HistoryUsage;
import io.argosy.broker.state.history.StartOffsets;
import io.argosy.broker.state.saved.SavedMessageTable;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongBinaryOperator;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;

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
 * messages up to its log index, except those in the {@link SavedMessageTable}, and the messages that have expired at its time.
 *
 * <p>This class applies the commands that delete messages. {@link QueueAppender} writes new rows, {@link RangeLocator} finds the
 * ranges that readers see, and {@link DerivedMinOffsets} has the earlier rules.
 */
public final class QueueIndex implements CommandApplier, QueueOffsetRanges {

    private final StateStore store;
    private final TopicTable topics;
    private final SavedMessageTable savedMessages;
    private final StartOffsets startOffsets;
    private final CutOffsets cutOffsets;
    private final HistoryTable history;
    private final MovedIndexRows movedRows;
    private final HistoryUsage historyUsage;
    private final LogIndexLruCache<SplitRow> splitRows = SplitRow.newCache();
    private final TransactionalRanges transactions;
    private final List<QueueAppendListener> listeners = new CopyOnWriteArrayList<>();
    private final TopicLogBytes logBytes;
    private final QueueOffsetCache offsets;
    private final DerivedMinOffsets derivedMinOffsets;
    private final RangeLocator locator;
    private final QueueAppender appender;

    private volatile TrimPoint trim;
    private volatile QueueIndexReader reader;

    // Only the applier thread uses the following fields.
    private final NewRange newRange = new NewRange();
    private final QueueAppendListener endOffsetListener = this::notifyListeners;
    private boolean trimPointChanged;
    private LongBinaryOperator trimIndexLimiter = (trimmedIndex, wantedIndex) -> wantedIndex;
    private TrimListener trimListener = (previousIndex, upToIndex, entryTimeMillis) -> {};
    private DeletionListener deletionListener = (topicId, offsetsByQueue, command) -> {};

    /** The applier thread's view. Readers use {@link #trim}, which follows once all messages below are visible. */
    private TrimPoint appliedTrim;

    private LongPredicate expirySuspended = millis -> false;
    private BooleanSupplier exactExpiryEnabled = () -> false;

    private Map<Integer, CompactionProgress> cleanedCompactions = Map.of();
    private long cleanedCommitIndex = -1;
    private final QueueIndexCleaner cleaner = new QueueIndexCleaner(this::isTrimmed);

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
        this.cutOffsets = new CutOffsets(store);
        this.history = new HistoryTable(
                store, this::trimIndex, id -> topics.topicIncludingDeleted(id).isPresent(), startOffsets);
        this.movedRows = new MovedIndexRows(history, new HistoryReader(history, directory));
        this.historyUsage = new HistoryUsage(history, startOffsets, topics);
        history.onChange(this::cleanAfterMove);
        this.transactions = new TransactionalRanges(store);
        history.onPassFinished(before -> transactions.forgetUpToIndex(before.topicId(), before.cleanIndex()));
        this.store = store;
        this.topics = topics;
        this.savedMessages = new SavedMessageTable(store);
        this.offsets = new QueueOffsetCache(topics, startOffsets, this::reader);
        this.derivedMinOffsets = new DerivedMinOffsets(store, topics, savedMessages, offsets, this::reader);
        this.locator = new RangeLocator(this, topics, this::reader);
        this.appender = new QueueAppender(store, topics, offsets, bufferLimits);
        this.reader = new QueueIndexReader(store, appender.buffer(), movedRows, new IndexRowHints());
        this.trim = TrimPoint.load(store, 1);
        this.appliedTrim = trim;
        this.logBytes = new TopicLogBytes(store);
        topics.beforeRetentionChange(this::recordExpiryFloor);
        topics.onDelete(this::onTopicDeleted);
        topics.onQueuesAdded(offsets::onQueuesAdded);
    }

    private QueueIndexReader reader() {
        return reader;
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

    /** Gets a topic's new start offsets by queue ID, before {@link #minOffset} rises. */
    @FunctionalInterface
    public interface DeletionListener {
        void beforeDeletion(int topicId, Map<Integer, Long> offsetsByQueue, DeleteBefore command);
    }

    /** Call this before the first entry is applied. */
    public void beforeDeletion(DeletionListener listener) {
        deletionListener = listener;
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

    LogIndexLruCache<SplitRow> splitRows() {
        return splitRows;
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

    /** Returns whether some of the topic's messages may be only in the backup's store. Does not block. */
    public boolean hasOffloaded(int topicId) {
        return history.manifest().fileSet().hasOffloaded(topicId);
    }

    /** Returns whether compaction or a full storage may have removed messages between the topic's offsets. Does not block. */
    public boolean hasGaps(int topicId) {
        return movedRows.hasGaps(topicId);
    }

    /** Like {@link #hasGaps}, but false once the moved messages, among which all gaps are, have been deleted. May block on the store. */
    public boolean retainsGaps(TopicView topic) {
        int topicId = topic.topicId();
        return hasGaps(topicId)
                && IntStream.range(0, topic.queueCount())
                        .anyMatch(queueId -> minOffset(topicId, queueId) < history.endOffset(topicId, queueId));
    }

    /** Returns the offset that DELETE_BEFORE has stored. It can be below {@link #minOffset} until the first job. */
    public long storedStartOffset(int topicId, int queueId) {
        return startOffsets.get(topicId, queueId);
    }

    public CutOffsets cutOffsets() {
        return cutOffsets;
    }

    /** Returns whether a message at or after the offset was deleted for lack of space. Does not block. */
    public boolean wasCutFrom(int topicId, int queueId, long offset) {
        return cutOffsets.wasCutFrom(topicId, queueId, offset);
    }

    @Override
    public boolean isCountedCutFrom(int topicId, int queueId, long offset) {
        return cutOffsets.isCountedCutFrom(topicId, queueId, offset);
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
        visitStoredRanges(
                topicId, queueId, fromOffset, toOffset, range -> range.visitParts(fromOffset, toOffset, visitor));
    }

    /** Like {@link #visitRanges}, but does not split sparse ranges. */
    public void visitStoredRanges(
            int topicId, int queueId, long fromOffset, long toOffset, Predicate<ConsecutiveMessageRange> visitor) {
        visitRemainingRanges(topicId, queueId, new ContiguousRanges(fromOffset, toOffset, visitor));
    }

    /** Returns the gaps and aborted ranges among the next ranges from the offset on. It fails as {@link #locate} does. */
    public List<OffsetInterval> gaps(int topicId, int queueId, long offset) {
        return locator.gaps(topicId, queueId, offset);
    }

    /**
     * Visits the gaps and aborted ranges within [fromOffset, toOffset) in order, until the visitor returns false. It fails as {@link #locate}
     * does.
     */
    public void visitGaps(int topicId, int queueId, long fromOffset, long toOffset, Predicate<OffsetInterval> visitor) {
        locator.visitGaps(topicId, queueId, fromOffset, toOffset, visitor);
    }

    void visitRemainingRanges(int topicId, int queueId, ContiguousRanges ranges) {
        locator.visitRemainingRanges(topicId, queueId, ranges);
    }

    /** Returns the first offset of the retained range that holds a position within {@link #cumulativeQueueBytes}, or of its offloaded extent. */
    public long offsetAtBytes(int topicId, int queueId, long bytes) {
        return reader.searchWithoutDownloads(
                topicId,
                queueId,
                minOffset(topicId, queueId),
                maxOffset(topicId, queueId),
                range -> range.cumulativeBytesAtEnd() > bytes);
    }

    public TopicIndexScanner scanner(int topicId) {
        return new TopicIndexScanner(this, reader, offsets, topicId);
    }

    /** Returns whether no message expires by age at the given time; see {@link #suspendExpiryWhile}. */
    public boolean isExpirySuspended(long millis) {
        return expirySuspended.test(millis);
    }

    /** Returns false if no visible message of the topic has ever had a time to live. Does not block. */
    public boolean hasExpiringMessages(int topicId) {
        return appender.hasExpiringMessages(topicId);
    }

    /** Returns the number of messages appended since this process started. */
    public long appendedCount() {
        return appender.appendedCount();
    }

    /**
     * Returns a counter of the bytes appended to the topic's queues. It starts at 0 when the process starts or a
     * snapshot is installed, so only differences are meaningful. Does not block.
     */
    public long appendedBytes(int topicId) {
        TopicOffsets cache = offsets.find(topicId, 0);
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
        return offsets.endBytes(topicId, queueId);
    }

    @Override
    public long minOffset(int topicId, int queueId) {
        // The first job stores the derived offsets before it sets the moved index, so that index is read first.
        long derived = movedIndex() == 0 ? derivedMinOffsets.minOffset(topicId, queueId, trim) : 0;
        return Math.max(derived, startOffsets.get(topicId, queueId));
    }

    /**
     * Predicts the queue's minimum offset after a retention run. The run would delete the log up to the given index,
     * except for the messages that are saved now, and all messages that are expired at the given time.
     */
    public long minOffsetAfterTrim(int topicId, int queueId, long upToIndex, long timeMillis) {
        TrimPoint then = new TrimPoint(Math.max(trim.logIndex(), upToIndex), expiryClockAfterTrim(trim, timeMillis), 0);
        long min = minOffset(topicId, queueId);
        long max = maxOffset(topicId, queueId);
        return derivedMinOffsets
                .firstRetainedMessage(topicId, queueId, min, max, then)
                .map(MessagePosition::offset)
                .orElse(max);
    }

    private long expiryClockAfterTrim(TrimPoint previous, long trimMillis) {
        return expirySuspended.test(trimMillis) ? previous.timeMillis() : Math.max(previous.timeMillis(), trimMillis);
    }

    @Override
    public boolean hadAcknowledgedGaps(int topicId) {
        return cutOffsets.hasContiguousStarts(topicId);
    }

    @Override
    public long contiguousStart(int topicId, int queueId) {
        return Math.max(minOffset(topicId, queueId), cutOffsets.contiguousStart(topicId, queueId));
    }

    @Override
    public long maxOffset(int topicId, int queueId) {
        return offsets.endOffset(topicId, queueId);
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
        return locator.isAborted(topicId, queueId, range);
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
            int topicId, int queueId, OffsetInterval interval, int messagesMax, int rangesMax, long bytesMax) {
        return locator.locate(topicId, queueId, interval, messagesMax, rangesMax, bytesMax);
    }

    /** Returns the offset of the first message stored at or after the time; {@link #maxOffset} if there is none. */
    public long offsetAt(int topicId, int queueId, long timestampMillis) {
        return firstOffsetMatching(topicId, queueId, range -> range.timestampMillis() >= timestampMillis);
    }

    /** Like {@link #offsetAt}, but rounds up to the end of an offloaded extent that cannot be read now. */
    public long estimateOffsetAt(int topicId, int queueId, long timestampMillis) {
        try {
            return offsetAt(topicId, queueId, timestampMillis);
        } catch (CorruptEntryException unreadable) {
            long lowerBound = reader.searchWithoutDownloads(
                    topicId,
                    queueId,
                    minOffset(topicId, queueId),
                    maxOffset(topicId, queueId),
                    range -> range.timestampMillis() >= timestampMillis);
            return history.offloadedExtentAt(topicId, queueId, lowerBound)
                    .orElseThrow(() -> unreadable)
                    .endOffset();
        }
    }

    /** Returns the first retained offset whose range passes a monotonic test; {@link #maxOffset} if there is none. */
    public long firstOffsetMatching(int topicId, int queueId, Predicate<ConsecutiveMessageRange> passes) {
        return reader.binarySearchOffset(
                topicId, queueId, minOffset(topicId, queueId), maxOffset(topicId, queueId), passes);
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
     * is offloaded or unreadable.
     */
    public Optional<MessagePosition> firstMessageAtOrAfter(int topicId, int queueId, long offset) {
        long min = minOffset(topicId, queueId);
        long from = Math.max(offset, min);
        Optional<MessagePosition> found =
                offsets.cachedFirstMessage(topicId, queueId).filter(first -> first.offset() == from);
        if (found.isPresent() || from >= maxOffset(topicId, queueId)) {
            return found;
        }
        found = reader.readPosition(topicId, queueId, from);
        found.filter(first -> from == min).ifPresent(first -> offsets.cacheFirstMessage(topicId, queueId, first));
        return found.isEmpty() && minOffset(topicId, queueId) > from
                ? firstMessageAtOrAfter(topicId, queueId, from)
                : found;
    }

    /** Like {@link #firstMessageAtOrAfter}, but opens no history file. Of a moved message, only the offset is exact. */
    public Optional<MessagePosition> estimateFirstMessageAtOrAfter(int topicId, int queueId, long offset) {
        long from = Math.max(offset, minOffset(topicId, queueId));
        return movedRows
                .estimatePosition(topicId, queueId, from)
                .or(() -> firstMessageAtOrAfter(topicId, queueId, from));
    }

    /** Returns the store time of the queue's newest message; empty if the queue is empty. */
    public OptionalLong newestMessageMillis(int topicId, int queueId) {
        long newest = maxOffset(topicId, queueId) - 1;
        return newest < minOffset(topicId, queueId)
                ? OptionalLong.empty()
                : storeTimeMillisAt(topicId, queueId, newest);
    }

    /** Returns the offset of a log entry's message; empty if it was deleted, was never appended, is aborted, lost or uncommitted. */
    public OptionalLong offsetOf(int topicId, int queueId, long logIndex, int ordinal) {
        return locator.offsetOf(topicId, queueId, logIndex, ordinal);
    }

    /** Returns whether compaction has removed a message that a log entry has appended. Returns false if it may be deleted instead. */
    public boolean isCompacted(int topicId, int queueId, long logIndex, int ordinal) {
        boolean compacts = topics.topic(topicId).filter(TopicView::isCompacted).isPresent()
                || history.manifest().compactionOf(topicId).cleanIndex() > 0;
        return compacts
                && hasGaps(topicId)
                && logIndex <= movedIndex(topicId)
                && offsetOf(topicId, queueId, logIndex, ordinal).isEmpty()
                && locator.hasGapAt(topicId, queueId, logIndex);
    }

    /** Returns the offset of the first message stored at or after the log index, or else {@link #maxOffset}. */
    public long firstOffsetFromLogIndex(int topicId, int queueId, long logIndex) {
        long low = minOffset(topicId, queueId);
        long high = maxOffset(topicId, queueId);
        // Fast path: a client that tails a topic polls all of its queues, and most have no new messages.
        // The binary search passes offloaded files without downloading them.
        if (low == high
                || (!movedRows.isOffloaded(topicId, queueId, high - 1)
                        && reader.lastRangeBelow(topicId, queueId, high)
                                .filter(range -> range.logIndex() < logIndex)
                                .isPresent())) {
            return high;
        }
        return reader.binarySearchOffset(topicId, queueId, low, high, range -> range.logIndex() >= logIndex);
    }

    /** Returns the last range of retained messages below the offset and the stable one; empty if there are none. */
    public Optional<ConsecutiveMessageRange> rangeBefore(int topicId, int queueId, long wantedOffset) {
        return rangeBefore(topicId, queueId, wantedOffset, IsolationLevel.READ_COMMITTED);
    }

    /** Like {@link #rangeBefore(int, int, long)}, below the {@link #readableEnd} of the isolation level. */
    public Optional<ConsecutiveMessageRange> rangeBefore(
            int topicId, int queueId, long wantedOffset, IsolationLevel isolation) {
        return locator.rangeBefore(topicId, queueId, Math.min(wantedOffset, readableEnd(topicId, queueId, isolation)));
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
        return trim.logIndex();
    }

    /** Returns a counter that changes whenever retention may have deleted messages; 0 if retention has never run. */
    public long trimCount() {
        return trim.generation();
    }

    private boolean isTrimmed(int topicId, int queueId, ConsecutiveMessageRange range) {
        long movedIndex = movedIndex();
        // The derived minimum offset is found in the rows, so it must not pass rows that only a start offset has
        // deleted.
        return movedIndex == 0
                ? !derivedMinOffsets.retains(topicId, queueId, range, trim)
                : range.logIndex() <= movedIndex(topicId) || range.endOffset() <= startOffsets.get(topicId, queueId);
    }

    /** A job that writes no file passes only deleted messages, whose deletion has started a cleanup. */
    private void cleanAfterMove() {
        HistoryManifest manifest = history.manifest();
        long commitIndex = manifest.newestCommitIndex();
        if (manifest.movedIndex() > 0
                && (commitIndex > cleanedCommitIndex || !manifest.compactions().equals(cleanedCompactions))) {
            cleanedCommitIndex = commitIndex;
            cleanedCompactions = manifest.compactions();
            cleaner.scheduleCleanup();
        }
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
        return append(
                topic,
                queueId,
                newRange.set(logIndex, firstOrdinal, count, timestampMillis, tags, groups, ttls, sizeBytes),
                /* sharesEntry= */ false);
    }

    /**
     * Appends a range, and returns its first offset.
     *
     * @param sharesEntry whether the entry has other batches. If so, call {@link #finishLogEntry} after its last
     */
    long append(TopicView topic, int queueId, NewRange range, boolean sharesEntry) {
        savedMessages.onAppended(topic.topicId(), queueId, range.logIndex());
        logBytes.add(topic.topicId(), range.logIndex(), range.sizeBytes());
        return appender.append(topic, queueId, range, sharesEntry);
    }

    /** Makes the records of a Kafka transaction readable, or skipped, and notifies the listeners of its queues. */
    public void endTransaction(long beginIndex, boolean aborted, long logIndex) {
        for (TransactionalRanges.Queue queue : transactions.end(beginIndex).stream()
                .sorted(Comparator.comparingInt(TransactionalRanges.Queue::topicId)
                        .thenComparingInt(TransactionalRanges.Queue::queueId))
                .toList()) {
            topics.topicIncludingDeleted(queue.topicId()).ifPresent(topic -> {
                long end = nextOffset(topic, queue.queueId());
                appender.markDirty(offsets.of(topic), queue.topicId(), queue.queueId());
                if (aborted) {
                    transactions.markAborted(beginIndex, queue, end, logIndex);
                }
            });
        }
    }

    void finishLogEntry(int topicId, long logIndex) {
        appender.buffer().finishLogEntry(topicId, logIndex);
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
        return appender.nextOffset(topic, queueId);
    }

    @Override
    public void reload(StateStore source) {
        trimPointChanged = false;
        cleaner.restart();
        transactions.reload();
        logBytes.reload(source);
        savedMessages.reload();
        cutOffsets.reload(source);
        startOffsets.reload(source);
        derivedMinOffsets.reload(source);
        appender.reload(source);
        reader = new QueueIndexReader(store, appender.buffer(), movedRows, new IndexRowHints());
        TrimPoint stored = TrimPoint.load(source, trim.generation() + 1);
        offsets.clear();
        splitRows.clear();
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
            return savedMessages.save(save, appliedTrim.logIndex(), this::nextOffsetOf);
        }
        if (kind != Command.Kind.TRIM_LOG) {
            if (kind == Command.Kind.DELETE_BEFORE) {
                deleteBefore(DeleteBefore.decode(payload));
            } else {
                savedMessages.release(ReleaseSavedMessages.decode(payload));
            }
            onMinOffsetsRaised();
            return NO_RESULT;
        }
        TrimLog command = TrimLog.decode(payload);
        // Delete the log no further than this TRIM_LOG command's own index, so that messages stored after the command
        // are never deleted.
        long requested = Math.min(command.upToIndex(), entry.index());
        long wanted = movedIndex() == 0 ? savedMessages.maxTrimIndex(requested) : Math.min(requested, movedIndex());
        long upTo = trimIndexLimiter.applyAsLong(appliedTrim.logIndex(), wanted);
        trimListener.onTrimmed(appliedTrim.logIndex(), upTo, entryTimeMillis);
        logBytes.trim(upTo);
        // The entry time can be later than the time for which the leader has dead-lettered the unacknowledged messages.
        long expiryMillis = expiryClockAfterTrim(
                appliedTrim, exactExpiryEnabled.getAsBoolean() ? command.timestampMillis() : entryTimeMillis);
        appliedTrim = new TrimPoint(Math.max(appliedTrim.logIndex(), upTo), expiryMillis, appliedTrim.generation() + 1);
        trimPointChanged = true;
        return NO_RESULT;
    }

    /** A new generation makes readers compute the minimum offsets again. */
    private void onMinOffsetsRaised() {
        appliedTrim = new TrimPoint(appliedTrim.logIndex(), appliedTrim.timeMillis(), appliedTrim.generation() + 1);
        trimPointChanged = true;
    }

    /** Truncates a queue at an offset beyond its end, which its next message gets. The caller's entry must end the batch. */
    public void startAt(TopicView topic, int queueId, long offset, long timeMillis) {
        appender.skipTo(topic, queueId, offset);
        var start = new DeleteBefore.StartOffset(topic.topicId(), queueId, offset);
        deleteBefore(new DeleteBefore(timeMillis, List.of(start), DeleteBefore.Cause.TRUNCATION));
        onMinOffsetsRaised();
    }

    /** Ends the batch after a deletion, so that appliers get the same {@link #minOffset} on every replica. */
    @Override
    public boolean endsBatch() {
        return trimPointChanged;
    }

    private void recordExpiryFloor(TopicView topic) {
        if (exactExpiryEnabled.getAsBoolean() && movedIndex() == 0) {
            derivedMinOffsets.expiryFloors().recordLastTrim(topic, appliedTrim.timeMillis());
        }
    }

    private void deleteBefore(DeleteBefore command) {
        Map<Integer, Map<Integer, Long>> byTopic = new TreeMap<>();
        for (DeleteBefore.StartOffset start : command.offsets()) {
            transactions.forgetBelowOffset(
                    start.topicId(), start.queueId(), startOffsets.get(start.topicId(), start.queueId()));
            nextOffsetOf(start.topicId(), start.queueId()).ifPresent(end -> {
                long offset = Math.min(start.offset(), end);
                deleteBefore(start.topicId(), start.queueId(), offset, command.cause());
                byTopic.computeIfAbsent(start.topicId(), id -> new TreeMap<>()).put(start.queueId(), offset);
            });
        }
        byTopic.forEach((topicId, starts) -> deletionListener.beforeDeletion(topicId, starts, command));
    }

    private void deleteBefore(int topicId, int queueId, long offset, DeleteBefore.Cause cause) {
        if (cause != DeleteBefore.Cause.ACKNOWLEDGED) {
            startOffsets.raise(topicId, queueId, offset);
        } else if (topics.topic(topicId)
                .flatMap(TopicView::redriveConsumerGroup)
                .isPresent()) {
            // Tools read dead letters by offset, and must find all that wait. The gaps of that queue hold only redriven
            // ones.
            return;
        }
        cutOffsets.onDeletion(topicId, queueId, contiguousStart(topicId, queueId), offset, cause);
    }

    private OptionalLong nextOffsetOf(int topicId, int queueId) {
        return topics.topicIncludingDeleted(topicId).filter(topic -> topic.hasQueue(queueId)).stream()
                .mapToLong(topic -> nextOffset(topic, queueId))
                .findFirst();
    }

    private void onTopicDeleted(int topicId) {
        savedMessages.onTopicDeleted(topicId);
        startOffsets.onTopicDeleted(topicId);
        cutOffsets.onTopicDeleted(topicId);
        history.onTopicDeleted(topicId);
        transactions.onTopicDeleted(topicId);
        derivedMinOffsets.expiryFloors().onTopicDeleted(topicId);
        offsets.onTopicDeleted(topicId);
        appender.onTopicDeleted(topicId);
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        appender.writeTo(batch);
        savedMessages.writeChanges(batch);
        startOffsets.writeTo(batch);
        cutOffsets.writeTo(batch);
        transactions.writeTo(batch);
        if (trimPointChanged) {
            appliedTrim.writeTo(batch);
        }
        logBytes.writeTo(batch);
        derivedMinOffsets.expiryFloors().writeTo(batch);
        cleaner.run(store, batch, appender.changedQueueCount());
    }

    @Override
    public void publishChanges() {
        savedMessages.visible(); // Readers must see that messages are saved before they see the trim of their entries.
        // Readers must see the new index rows before the end offsets that refer to them.
        appender.buffer().publishToReaders();
        transactions.publishChanges();
        appender.publishEndOffsets(endOffsetListener);
        if (trimPointChanged) {
            // Show readers the queues' new end offsets first, and only then the boundary up to which retention has
            // deleted messages. Retention may have deleted messages that were appended just now. A reader that saw the
            // boundary but not those messages would cache too low a minimum offset, and the replicas could then
            // disagree.
            trimPointChanged = false;
            cutOffsets.publishChanges(); // A reader that sees a new start offset must also see its cause.
            startOffsets.publishChanges();
            // After the first job, a trim makes no row obsolete.
            if (movedIndex() == 0 || appliedTrim.logIndex() == trim.logIndex()) {
                cleaner.scheduleCleanup();
            }
            trim = appliedTrim;
        }
    }

    private void notifyListeners(int topicId, int queueId, long end) {
        long stable = stableOffsetBelow(topicId, queueId, end);
        for (QueueAppendListener listener : listeners) {
            listener.onAppended(topicId, queueId, stable);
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
