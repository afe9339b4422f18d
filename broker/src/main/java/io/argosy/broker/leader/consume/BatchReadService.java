package io.argosy.broker.leader.consume;

import static java.util.concurrent.Executors.newFixedThreadPool;

import io.argosy.broker.api.BatchReader;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.consume.RecreatedTopicOffsetGuard.ClientPosition;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.SavedRowCursor;
import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.NotCommittedException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.wire.grpc.DaemonThreads;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Implements {@link BatchReader} with this replica's queue index, tail cache, saved rows and log files. Committed log
 * entries never change, so followers can serve reads too.
 */
public final class BatchReadService implements BatchReader, AutoCloseable {

    private static final int THREADS_PER_POOL = 2;

    /** Larger than a read, which also covers the unrelated log entries between the requested ones. */
    private static final int BUFFER_BYTES = READ_BYTES_MAX + (128 << 10);

    private static final ThreadLocal<ByteBuffer> READ_BUFFER =
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(BUFFER_BYTES));

    private static final int RANGES_PER_READ_MIN = 8;
    private static final int RANGES_PER_READ_MAX = 1024;

    private final ConsumeService consumeService;
    private final ClientRegistry clients;
    private final ReplicatedState state;
    private final MessageLog log;
    private final LongSupplier nanoClock;
    private final ExecutorService tailWorkers;
    private final ExecutorService diskWorkers;
    private final BacklogReadThrottle throttle;
    private final ParkedFetchRegistry waiters = new ParkedFetchRegistry();
    private final LogIndexLruCache<LogEntry> entryCache = FetchDiskReader.newCache();
    private final Set<ReadSession> sessions = ConcurrentHashMap.newKeySet();

    /** @param cpuLoad the machine's CPU load since the last call, from 0 to 1; negative if unknown */
    public BatchReadService(
            ConsumeService consumeService,
            ClientRegistry clients,
            ReplicatedState state,
            MessageLog log,
            DoubleSupplier cpuLoad,
            LongSupplier nanoClock,
            String threadPrefix) {
        this.consumeService = consumeService;
        this.clients = clients;
        this.state = state;
        this.log = log;
        this.nanoClock = nanoClock;
        tailWorkers = newFixedThreadPool(THREADS_PER_POOL, DaemonThreads.numbered(threadPrefix + "-tail"));
        diskWorkers = newFixedThreadPool(THREADS_PER_POOL, DaemonThreads.numbered(threadPrefix + "-disk"));
        LongSupplier diskSessions = () ->
                sessions.stream().filter(session -> session.lastReadFromDisk).count();
        throttle = new BacklogReadThrottle(cpuLoad, state.queues()::appendedCount, diskSessions, nanoClock);
        state.queues().addAppendListener(waiters);
        state.topics().onChange(change -> {
            if (change instanceof TopicCatalog.Change.Deleted) {
                submit(tailWorkers, () -> waiters.wakeTopics(this::isDeleted));
            }
        });
    }

    @Override
    public Session openSession() {
        ReadSession session = new ReadSession();
        sessions.add(session);
        return session;
    }

    @Override
    public Optional<String> groupOf(Caller caller) {
        return clients.groupOf(caller.uniqueClientKey());
    }

    @Override
    public boolean isPaused(String group) {
        return consumeService.pauseOf(group).isPresent();
    }

    @Override
    public void close() {
        tailWorkers.shutdownNow();
        diskWorkers.shutdownNow();
    }

    private boolean isDeleted(int topicId) {
        return state.topics().topic(topicId).isEmpty();
    }

    private static void submit(ExecutorService workers, Runnable task) {
        try {
            workers.execute(task);
        } catch (RejectedExecutionException e) {
            // The broker is stopping. Its port is closed, and clients move to other replicas.
            assert workers.isShutdown();
        }
    }

    private final class ReadSession implements Session {

        /** Whether the last read needed the disk, so that the next task runs on a disk thread. */
        volatile boolean lastReadFromDisk;
        /** The moving average of a range's size in a response, to estimate how many ranges the next read needs. */
        int averageRangeBytes = 16 << 10;

        @Override
        public void execute(Runnable task) {
            if (!lastReadFromDisk) {
                submit(tailWorkers, task);
                return;
            }
            submit(diskWorkers, () -> {
                long startNanos = nanoClock.getAsLong();
                task.run();
                LockSupport.parkNanos(this, throttle.pauseNanos(nanoClock.getAsLong() - startNanos));
            });
        }

        @Override
        public Cursor open(Caller caller, QueueName queue, String clientTopic, long offset) {
            TopicView topic =
                    consumeService.dependencies().topicAccess().requireAuthorizedTopic(caller, Use.READ, queue.topic());
            if (!topic.hasQueue(queue.queueId())) {
                throw new BrokerError(
                        ErrorCode.BAD_REQUEST,
                        "topic " + clientTopic + " has no queue " + Integer.toUnsignedString(queue.queueId())
                                + ", it has " + topic.queueCount());
            }
            ClientPosition position =
                    consumeService.offsetGuard().clientPosition(caller, topic, queue.queueId(), false);
            return new QueueCursor(
                    BatchReadService.this,
                    this,
                    topic.topicId(),
                    queue.queueId(),
                    clientTopic,
                    ConsumeValidator.validateOffset(offset),
                    position);
        }

        @Override
        public void close() {
            sessions.remove(this);
        }
    }

    private record QueueCursor(
            BatchReadService reader,
            ReadSession session,
            int topicId,
            int queueId,
            String clientVisibleTopicName,
            long offset,
            ClientPosition position)
            implements Cursor {

        @Override
        public Optional<Result> read(int bytesMax, Sink sink) {
            Bounds bounds = bounds();
            if (offset > bounds.minOffset() && position.isOfDeletedTopic(offset)) {
                String text = RecreatedTopicOffsetGuard.topicRecreatedErrorText(
                        clientVisibleTopicName, offset, bounds.minOffset());
                return error(ErrorCode.PRECONDITION_FAILED, text, bounds.minOffset(), bounds);
            }
            position.recordRead(offset, offset);
            // Only the leader rejects an offset past the end of the queue, because a follower may simply not have
            // applied the newest messages yet.
            boolean leading =
                    reader.consumeService.dependencies().leadership().view().isLeader();
            if (offset < bounds.minOffset() || (leading && offset > bounds.maxOffset())) {
                return offsetOutOfRangeResult(bounds);
            }
            if (offset >= bounds.maxOffset()) {
                return Optional.of(new Result(Optional.empty(), offset, bounds, false));
            }
            int rangesMax = RANGES_PER_READ_MIN
                    + Math.min(RANGES_PER_READ_MAX - RANGES_PER_READ_MIN, bytesMax / session.averageRangeBytes);
            var ranges = reader.state.queues().locate(topicId, queueId, offset, Integer.MAX_VALUE, rangesMax);
            if (ranges.isEmpty() || ranges.get(0).baseOffset() > offset) {
                return offsetOutOfRangeResult(bounds()); // The messages were trimmed meanwhile.
            }
            try {
                return load(ranges, Math.min(bytesMax, READ_BYTES_MAX), sink, bounds);
            } catch (TrimmedException | CorruptEntryException | NotCommittedException e) {
                // The queue index may point to log entries that this replica cannot read, for example while it installs
                // a snapshot.
                Bounds now = bounds();
                String text = "this replica does not have the message, another may";
                return offset < now.minOffset()
                        ? offsetOutOfRangeResult(now)
                        : error(ErrorCode.HA_NOT_AVAILABLE, text, offset, now);
            }
        }

        private Optional<Result> load(List<ConsecutiveMessageRange> ranges, int bytesMax, Sink sink, Bounds bounds) {
            var disk = new FetchDiskReader(
                    ranges, reader.entryCache, indexes -> reader.log.readScattered(indexes, READ_BUFFER.get()));
            var saved = new SavedRowCursor(reader.state.savedMessages(), topicId, queueId, ranges, bytesMax);
            boolean neededDisk = false;
            int count = 0;
            int bytes = 0;
            for (; count < ranges.size() && (count == 0 || (bytes < bytesMax && sink.omittedCount() == 0)); count++) {
                ConsecutiveMessageRange range = ranges.get(count);
                Function<LogEntry, MessageEntry> view = stored -> MessageEntry.of(stored, range.firstOrdinal());
                Optional<MessageEntry> entry =
                        reader.log.cachedEntry(range.logIndex()).map(view);
                if (entry.isEmpty() && session.lastReadFromDisk) {
                    neededDisk = true;
                    entry = saved.rowOf(range).map(row -> MessageEntry.of(row.payload()));
                    entry = entry.isPresent() ? entry : disk.entryOf(count).map(view);
                }
                if (entry.isEmpty() || (count > 0 && bytes + entry.get().sizeBytes() > bytesMax)) {
                    break;
                }
                bytes += sink.add(range, entry.get());
            }
            session.lastReadFromDisk = neededDisk || count == 0;
            if (count == 0) {
                return Optional.empty(); // The first entry is not in memory, and this thread must not read the disk.
            }
            session.averageRangeBytes = Math.max(1, (3 * session.averageRangeBytes + bytes / count) / 4);
            long nextOffset = ranges.get(count - 1).endOffset() - sink.omittedCount();
            if (neededDisk) {
                reader.throttle.recordSent(nextOffset - offset);
            }
            position.recordRead(offset, nextOffset);
            return Optional.of(new Result(Optional.empty(), nextOffset, bounds, neededDisk));
        }

        @Override
        public Runnable awaitAppend(Runnable callback) {
            session.lastReadFromDisk = false; // The next messages will be in the tail cache.
            Runnable cancel = reader.waiters.add(topicId, queueId, callback);
            // A message may have arrived since the read.
            if (reader.state.queues().maxOffset(topicId, queueId) > offset || reader.isDeleted(topicId)) {
                cancel.run();
                callback.run();
            }
            return cancel;
        }

        private Bounds bounds() {
            QueueIndex queues = reader.state.queues();
            return new Bounds(queues.minOffset(topicId, queueId), queues.maxOffset(topicId, queueId));
        }

        private Optional<Result> offsetOutOfRangeResult(Bounds bounds) {
            String text =
                    "offset " + offset + " is outside of [" + bounds.minOffset() + ", " + bounds.maxOffset() + "]";
            long nearest = Math.max(bounds.minOffset(), Math.min(offset, bounds.maxOffset()));
            return error(ErrorCode.OFFSET_NOT_FOUND, text, nearest, bounds);
        }

        private static Optional<Result> error(ErrorCode code, String text, long nextOffset, Bounds bounds) {
            return Optional.of(new Result(Optional.of(new BrokerError(code, text)), nextOffset, bounds, false));
        }
    }
}
