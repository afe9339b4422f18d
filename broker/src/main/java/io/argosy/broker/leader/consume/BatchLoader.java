package io.argosy.broker.leader.consume;

import static java.util.Objects.requireNonNull;

import io.argosy.broker.api.BatchReader;
import io.argosy.broker.leader.core.CommitLatencyMeter;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.MessageRowCursor;
import io.argosy.broker.state.queue.OutdatedRangeException;
import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.raft.LogEntry;
import io.argosy.raft.OpenFileRange;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Loads stored batches from this replica's tail cache, history files and log, and wakes the readers that wait for new
 * ones. Readers that need the disk run on their own threads, and are throttled in favor of producers. Thread-safe.
 */
public final class BatchLoader {
    /** Larger than a read, which also covers the unrelated log entries between the requested ones. */
    private static final int BUFFER_BYTES = BatchReader.READ_BYTES_MAX + (128 << 10);

    /** The part of the read buffer through which a file is verified. It fits into a core's cache. */
    private static final int VERIFICATION_BUFFER_BYTES = 128 << 10;

    private static final ThreadLocal<ByteBuffer> READ_BUFFER =
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(BUFFER_BYTES));

    private final ReplicatedState state;
    private final MessageLog log;
    private final MonotonicScheduler timers;
    private final BacklogRateLimiter limiter;
    private final Executor tailWorkers;
    private final Executor diskWorkers;
    private final BacklogReadThrottle throttle;
    private final ZeroCopyBatchLoader zeroCopy;
    private final AppendWaiters waiters = new AppendWaiters();
    private final LogIndexLruCache<LogEntry> entryCache = FetchDiskReader.newCache();
    private final Set<Reader> readers = ConcurrentHashMap.newKeySet();

    /** @param newPool creates the thread pool with the given name */
    public BatchLoader(
            ReplicatedState state,
            MessageLog log,
            Function<String, Executor> newPool,
            CommitLatencyMeter commitLatency,
            BacklogRateLimiter limiter,
            MonotonicScheduler timers) {
        this.state = state;
        this.log = log;
        this.limiter = limiter;
        this.timers = timers;
        zeroCopy = new ZeroCopyBatchLoader(state, log, timers::nanoTime);
        tailWorkers = newPool.apply("tail");
        diskWorkers = newPool.apply("disk");
        LongSupplier diskReaders =
                () -> readers.stream().filter(reader -> reader.usesDisk).count();
        throttle = new BacklogReadThrottle(commitLatency, state.queues()::appendedCount, diskReaders, timers::nanoTime);
        state.queues().addAppendListener(waiters);
        state.topics().onChange(change -> {
            if (change instanceof TopicCatalog.Change.Deleted && !readers.isEmpty()) {
                tailWorkers.execute(() -> waiters.wakeTopics(this::isDeleted));
            }
        });
    }

    Reader openReader() {
        Reader reader = new Reader();
        readers.add(reader);
        return reader;
    }

    private boolean isDeleted(int topicId) {
        return state.topics().topic(topicId).isEmpty();
    }

    /** The reads of one client connection or stream. Only one of its tasks may read at a time. */
    final class Reader {
        /** Whether tasks run on a disk thread. A task that sets it must end without reading again. */
        volatile boolean usesDisk;

        /** Whether the last read was of old messages. On a full link, readers of new ones can need the disk too. */
        private volatile boolean readsBacklog;

        private volatile long diskPauseEndNanos = timers.nanoTime();

        int limitResponseBytes(int bytesMax) {
            return readsBacklog ? limiter.limitResponseBytes(bytesMax) : bytesMax;
        }

        /** Records a response. After one that needed the disk, the next task runs on a disk thread, and may be delayed. */
        void recordResponse(boolean neededDisk, int bytes) {
            usesDisk = neededDisk;
            if (readsBacklog && bytes > 0) {
                diskPauseEndNanos = timers.nanoTime() + limiter.charge(bytes);
            }
        }

        void execute(Runnable task) {
            if (!usesDisk) {
                tailWorkers.execute(task);
                return;
            }
            long pauseNanos = diskPauseEndNanos - timers.nanoTime();
            if (pauseNanos > 0) {
                timers.schedule(pauseNanos, () -> execute(task));
                return;
            }
            diskWorkers.execute(() -> {
                long startNanos = timers.nanoTime();
                task.run();
                LockSupport.parkNanos(this, throttle.pauseNanos(timers.nanoTime() - startNanos));
            });
        }

        /** Starts a read. Its batches are valid only until the thread starts another, which reuses the buffer. */
        Read read(int topicId, int queueId, List<ConsecutiveMessageRange> ranges, int bytesMax) {
            readsBacklog =
                    usesDisk && !ranges.isEmpty() && ranges.get(0).timestampMillis() <= limiter.backlogEndMillis();
            return new Read(topicId, queueId, ranges, bytesMax, usesDisk);
        }

        /** Waits for the message at the offset, as {@link BatchReader.Cursor#awaitAppend} describes. */
        Runnable awaitAppend(int topicId, int queueId, long offset, IsolationLevel isolation, Runnable callback) {
            usesDisk = false; // The next messages will be in the tail cache.
            Runnable cancel = waiters.add(topicId, queueId, callback);
            // A message may have arrived since the read.
            if (state.queues().readableEnd(topicId, queueId, isolation) > offset || isDeleted(topicId)) {
                cancel.run();
                callback.run();
            }
            return cancel;
        }

        void close() {
            readers.remove(this);
        }
    }

    /** One read of consecutive ranges of a queue. */
    final class Read {
        private final int topicId;
        private final int queueId;
        private final List<ConsecutiveMessageRange> ranges;
        private final MessageRowCursor copies;
        private final FetchDiskReader disk;
        private final boolean mayUseDisk;
        private final List<OpenFileRange> openFiles = new ArrayList<>(0);
        private boolean copiedFromDisk;

        private Read(int topicId, int queueId, List<ConsecutiveMessageRange> ranges, int bytesMax, boolean mayUseDisk) {
            this.topicId = topicId;
            this.queueId = queueId;
            this.ranges = ranges;
            this.copies = new MessageRowCursor(state.queues(), topicId, queueId, ranges, bytesMax);
            this.disk =
                    new FetchDiskReader(ranges, entryCache, indexes -> log.readScattered(indexes, READ_BUFFER.get()));
            this.mayUseDisk = mayUseDisk;
        }

        /**
         * Returns the batch of the range at the list position, which must increase with each call. Fails as
         * {@link MessageLog} does.
         *
         * @return empty if the read must end before this range. For the first range, the caller must locate it again on a disk thread
         */
        Optional<MessageEntry> entryAt(int position) {
            ConsecutiveMessageRange range = ranges.get(position);
            if (range.isAborted()) {
                return Optional.of(MessageEntry.SKIPPED);
            }
            Function<LogEntry, MessageEntry> view = stored -> MessageEntry.of(stored, range.firstOrdinal());
            // The log entry of a copied range can hold messages that compaction has removed.
            Optional<MessageEntry> cached = copies.isCopied(range)
                    ? Optional.empty()
                    : log.cachedEntry(range.logIndex()).map(view);
            if (cached.isPresent() || !mayUseDisk) {
                return cached;
            }
            copiedFromDisk = true;
            try {
                return readFromDisk(position, view);
            } catch (OutdatedRangeException e) {
                return Optional.empty();
            }
        }

        /**
         * Returns the Kafka batch of the range at the list position without reading it into memory, or empty if it must be
         * taken from {@link #entryAt}. The caller must end with {@link #releaseFiles}.
         */
        Optional<FetchedRecordBatch> batchInFileAt(int position) {
            // A disk read also loads the following batches, and occupies the read buffer.
            if (!mayUseDisk || copiedFromDisk) {
                return Optional.empty();
            }
            ByteBuffer scratch = READ_BUFFER.get().clear().slice(0, VERIFICATION_BUFFER_BYTES);
            Optional<FetchedRecordBatch> batch = zeroCopy.open(topicId, queueId, ranges.get(position), scratch);
            if (batch.isPresent()) {
                openFiles.add(requireNonNull(batch.get().restInFile()));
            }
            return batch;
        }

        /** Must be called only once. */
        void releaseFiles() {
            openFiles.forEach(OpenFileRange::release);
        }

        private Optional<MessageEntry> readFromDisk(int position, Function<LogEntry, MessageEntry> view) {
            ConsecutiveMessageRange range = ranges.get(position);
            try {
                if (position > 0 && copies.isCopied(range) && !copies.fitsIntoOneRead(range)) {
                    return Optional.empty();
                }
                return copyOf(range).or(() -> disk.entryOf(position).map(view));
            } catch (TrimmedException | CorruptEntryException e) {
                // The messages may have been moved meanwhile. A later range is left to the next request.
                return position > 0
                        ? Optional.empty()
                        : Optional.of(copyOf(range).orElseThrow(() -> e));
            }
        }

        private Optional<MessageEntry> copyOf(ConsecutiveMessageRange range) {
            return copies.rowOf(range).map(row -> MessageEntry.of(row.payload()));
        }

        boolean neededDisk() {
            return copiedFromDisk || !openFiles.isEmpty();
        }

        void recordSent(long messages) {
            if (neededDisk()) {
                throttle.recordSent(messages);
            }
        }
    }
}
