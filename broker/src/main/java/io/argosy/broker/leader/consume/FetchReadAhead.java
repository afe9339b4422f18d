package io.argosy.broker.leader.consume;

import io.argosy.broker.api.RecordReader.CopiedBatches;
import io.argosy.broker.api.RecordReader.ReadAheadSink;
import io.argosy.broker.leader.consume.QueueBatches.Selection;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.queue.QueueIndex;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a session's next two responses from a backlog while the client processes the last one (ADR 85). It only replaces
 * reads: the next fetch still checks its leadership, permissions and offsets. Thread-safe.
 */
final class FetchReadAhead {

    private static final Logger log = LoggerFactory.getLogger(FetchReadAhead.class);

    /** How long the batches wait for the next fetch. A slower client gets no read-ahead. */
    static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A client that orders its queues itself may never reach some batches, which must not keep their files open. */
    private static final long AGE_NANOS_MAX = 3 * EXPIRY_NANOS;

    /** The batches that start at a position, which their holder must release. */
    record Loaded(CopiedBatches copy, int sizeBytes, long endOffset, long readNanos) {}

    private record Position(int topicId, int queueId, long offset, IsolationLevel isolation) {

        static Position of(Selection selection) {
            return new Position(selection.topicId(), selection.queueId(), selection.offset(), selection.isolation());
        }
    }

    private final QueueIndex index;
    private final BatchLoader.Reader reader;
    private final MonotonicScheduler timers;

    // Guarded by this. Memory is released without the lock, because that can resume other requests.
    private final Map<Position, Loaded> loaded = new HashMap<>();
    /** Rises whenever batches are released, so that an earlier pass cannot add any afterwards. */
    private long generation;
    /** Present from a response until the next fetch or the expiry. */
    private Optional<MonotonicScheduler.Handle> expiry = Optional.empty();

    private int runningReadCount;
    private Optional<Runnable> afterRead = Optional.empty();
    private boolean clientIsPrompt;
    private boolean closed;

    FetchReadAhead(QueueIndex index, BatchLoader.Reader reader, MonotonicScheduler timers) {
        this.index = index;
        this.reader = reader;
        this.timers = timers;
    }

    /**
     * Stops reading, because a fetch has arrived. The fetch must end with {@link #start} or {@link #discard}.
     *
     * @param startFetch runs once the queue that is being read is loaded, so that the fetch does not read it again
     */
    void stop(Runnable startFetch) {
        synchronized (this) {
            clientIsPrompt = expiry.isPresent();
            cancelExpiry();
            if (runningReadCount > 0) {
                afterRead = Optional.of(startFetch);
                return;
            }
        }
        startFetch.run();
    }

    private void cancelExpiry() {
        expiry.ifPresent(MonotonicScheduler.Handle::cancel);
        expiry = Optional.empty();
    }

    /** Returns the size of the batches that were read for the position, or 0 if there are none. */
    synchronized int sizeBytesAt(Selection selection) {
        Loaded found = loaded.get(Position.of(selection));
        return found == null ? 0 : found.sizeBytes;
    }

    synchronized Optional<Loaded> take(Selection selection) {
        return Optional.ofNullable(loaded.remove(Position.of(selection)));
    }

    /**
     * Starts to read for the next fetches, and releases the batches that they will not ask for or that are too old.
     *
     * @param expected the queues of the next fetch, in the order in which it will read them
     * @param bytesMax the size of one response
     * @param acceptsFiles whether large batches may stay in their files
     */
    void start(List<Selection> expected, int bytesMax, ReadAheadSink sink, boolean acceptsFiles) {
        Set<Position> wanted = new HashSet<>();
        expected.forEach(selection -> wanted.add(Position.of(selection)));
        long nowNanos = timers.nanoTime();
        release((position, batches) -> !wanted.contains(position) || nowNanos - batches.readNanos >= AGE_NANOS_MAX);
        long spareBytes = sink.spareBytes();
        Pass pass;
        synchronized (this) {
            if (closed) {
                return;
            }
            long started = generation;
            expiry = Optional.of(timers.schedule(EXPIRY_NANOS, () -> expire(started)));
            if (!clientIsPrompt) {
                return;
            }
            int heldBytes = loaded.values().stream().mapToInt(Loaded::sizeBytes).sum();
            // Other sessions need scarce memory for their first response.
            int responses = 2L * bytesMax - heldBytes <= spareBytes ? 2 : 1;
            pass = new Pass(started, expected.iterator(), responses * bytesMax - heldBytes, sink, acceptsFiles);
        }
        reader.execute(pass);
    }

    private void expire(long started) {
        synchronized (this) {
            if (generation != started || expiry.isEmpty()) {
                return;
            }
            expiry = Optional.empty();
        }
        discard();
    }

    void discard() {
        release((position, batches) -> true);
    }

    void close() {
        synchronized (this) {
            closed = true;
            cancelExpiry();
        }
        discard();
    }

    private void release(BiPredicate<Position, Loaded> isUnwanted) {
        List<Loaded> unwanted = new ArrayList<>();
        synchronized (this) {
            generation++;
            loaded.entrySet()
                    .removeIf(each -> isUnwanted.test(each.getKey(), each.getValue()) && unwanted.add(each.getValue()));
        }
        unwanted.forEach(each -> each.copy.release());
    }

    private synchronized boolean tryBeginRead(long started) {
        boolean allowed = generation == started && expiry.isPresent();
        runningReadCount += allowed ? 1 : 0;
        return allowed;
    }

    private synchronized boolean tryKeep(long started, Selection selection, Loaded batches) {
        return generation == started && loaded.putIfAbsent(Position.of(selection), batches) == null;
    }

    private void endRead() {
        Optional<Runnable> waiting;
        synchronized (this) {
            runningReadCount--;
            waiting = afterRead;
            afterRead = Optional.empty();
        }
        waiting.ifPresent(Runnable::run);
    }

    /** The reads between two fetches. Each task reads one queue, so that other sessions get the thread. */
    private final class Pass implements Runnable {

        private final long startGeneration;
        private final Iterator<Selection> remaining;
        private final ReadAheadSink sink;
        private final boolean acceptsFiles;
        private int remainingBytes;
        private int readCount;

        Pass(
                long startGeneration,
                Iterator<Selection> remaining,
                int bytesMax,
                ReadAheadSink sink,
                boolean acceptsFiles) {
            this.startGeneration = startGeneration;
            this.remaining = remaining;
            this.remainingBytes = bytesMax;
            this.sink = sink;
            this.acceptsFiles = acceptsFiles;
        }

        @Override
        public void run() {
            if (!remaining.hasNext() || readCount++ >= RecordFetch.COSTLY_READS_MAX || !tryBeginRead(startGeneration)) {
                return;
            }
            try {
                if (read(remaining.next())) {
                    reader.execute(this);
                }
            } catch (RuntimeException e) {
                log.debug("cannot read ahead; the next fetch repeats the read and reports its error", e);
            } finally {
                endRead();
            }
        }

        /** Returns whether to continue with the next queue. */
        private boolean read(Selection next) {
            if (sizeBytesAt(next) > 0) {
                return true;
            }
            if (next.bytesMax() > Math.min(remainingBytes, sink.spareBytes())) {
                return false;
            }
            List<ConsecutiveMessageRange> ranges = next.locate(index);
            // At the end of a queue, the next fetch may find more messages than this read.
            if (ranges.isEmpty() || ranges.get(ranges.size() - 1).endOffset() >= next.maxOffset()) {
                return true;
            }
            BatchLoader.Read read = reader.read(next.topicId(), next.queueId(), ranges, next.bytesMax());
            try {
                return load(next, ranges, read);
            } finally {
                read.releaseFiles();
            }
        }

        /** Returns whether the batches were loaded and kept. */
        private boolean load(Selection next, List<ConsecutiveMessageRange> ranges, BatchLoader.Read read) {
            QueueBatches batches = next.load(ranges, read, acceptsFiles).orElse(null);
            CopiedBatches copy = batches == null || batches.sizeBytes() == 0
                    ? null
                    : sink.copy(batches.batches(), batches.sizeBytes()).orElse(null);
            if (batches == null || copy == null) {
                return false;
            }
            var result = new Loaded(copy, batches.sizeBytes(), batches.endOffset(), timers.nanoTime());
            boolean kept = tryKeep(startGeneration, next, result);
            if (kept) {
                read.recordSent(batches.endOffset() - next.offset());
                remainingBytes -= batches.sizeBytes();
            } else {
                copy.release();
            }
            return kept;
        }
    }
}
