package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.api.ShareSessionApi.Acquired;
import io.argosy.broker.api.ShareSessionApi.Sink;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaseTable;
import io.argosy.broker.leader.leases.LeasedBatch.LeasedRange;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Passes the messages that a share consumer has leased to its response, as many as fit. It acquires only offsets that have a
 * record, because a consumer would return any other as a gap. It loads on reader threads, and is then used on the event loop.
 */
final class ShareRecordLoader {

    private static final int RANGES_PER_READ_MAX = 4096;

    /** The leases in one queue, and what became of them. */
    private static final class QueueLoad {
        final TopicView topic;
        final QueueName name;
        /** Sorted by offset. */
        final List<LeasedRange> leased = new ArrayList<>();

        final List<Acquired> acquired = new ArrayList<>();
        /** The offsets that have no message for the consumer group. They can extend beyond the leases. */
        final List<OffsetInterval> skipped = new ArrayList<>();

        long minOffset;
        int position;
        /** All leased offsets below this one are acquired or skipped. */
        long nextOffset;
        /** The end of the last batch in the response. */
        long sentEndOffset;
        /** The end of the offsets that were searched for gaps. */
        long searchedEndOffset;

        /** Present if loading has stopped at an offloaded file. */
        Optional<FileNotCachedException> miss = Optional.empty();

        long bytes;

        QueueLoad(TopicView topic, int queueId) {
            this.topic = topic;
            this.name = new QueueName(topic.name(), queueId);
        }
    }

    private final LeaderShareSession session;
    private final ConsumeContext shared;
    private final QueueIndex index;
    private final Caller caller;
    private final Sink sink;
    private final List<QueueLoad> queues = new ArrayList<>();
    private final Map<QueueName, BrokerError> errors = new HashMap<>();
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();
    private final int bytesMax;
    private int position;
    private int bytes;
    private boolean isFull;
    private boolean lacksMemory;
    private boolean neededDisk;

    ShareRecordLoader(LeaderShareSession session, Caller caller, List<ShareLeaser.Leased> leased, Sink sink) {
        this.session = session;
        this.shared = session.service.shared();
        this.index = session.service.collaborators().state().queues();
        this.caller = caller;
        this.sink = sink;
        this.bytesMax = session.reader.limitResponseBytes(sink.bytesMax());
        for (ShareLeaser.Leased each : leased) {
            Map<Integer, QueueLoad> byQueueId = new LinkedHashMap<>();
            for (LeasedRange range : each.batch().ranges()) {
                byQueueId
                        .computeIfAbsent(range.queue().key.queueId(), id -> new QueueLoad(each.topic(), id))
                        .leased
                        .add(range);
            }
            queues.addAll(byQueueId.values());
        }
        queues.forEach(queue -> queue.leased.sort(Comparator.comparingLong(LeasedRange::firstOffset)));
    }

    /** The future never fails. */
    CompletableFuture<Void> load() {
        session.reader.execute(this::loadQueues);
        return loaded;
    }

    private void loadQueues() {
        for (; position < queues.size() && !isFull; position++) {
            QueueLoad queue = queues.get(position);
            try {
                if (!loadQueue(queue)) {
                    session.reader.usesDisk = true;
                    session.reader.execute(this::loadQueues);
                    return;
                }
            } catch (FileNotCachedException e) {
                queue.miss = Optional.of(e);
            } catch (RuntimeException e) {
                // A client discards the records of a partition with an error. The next request meets the fault again.
                if (queue.acquired.isEmpty()) {
                    errors.put(queue.name, RecordReadService.errorOf(e, caller));
                }
            }
        }
        session.reader.recordResponse(neededDisk, bytes);
        loaded.complete(null);
    }

    /** Returns false if loading must continue in a task on a disk thread. */
    private boolean loadQueue(QueueLoad queue) {
        while (queue.position < queue.leased.size() && !isFull) {
            LeasedRange range = queue.leased.get(queue.position);
            queue.nextOffset = Math.max(queue.nextOffset, range.firstOffset());
            if (queue.nextOffset >= range.firstOffset() + range.count()) {
                queue.position++;
            } else if (!read(queue, range)) {
                return false;
            }
        }
        return true;
    }

    /** Reads the next part of a leased range. Returns false if that needs a disk thread. */
    private boolean read(QueueLoad queue, LeasedRange leased) {
        int topicId = queue.topic.topicId();
        int queueId = queue.name.queueId();
        var wanted = new OffsetInterval(queue.nextOffset, leased.firstOffset() + leased.count());
        int bytesLeft = Math.max(1, bytesMax - bytes);
        var ranges = index.locate(topicId, queueId, wanted, Integer.MAX_VALUE, RANGES_PER_READ_MAX, bytesLeft);
        if (ranges.isEmpty()) {
            findGaps(queue, wanted.from());
            queue.nextOffset = wanted.to();
            return true;
        }
        BatchLoader.Read read = session.reader.read(topicId, queueId, ranges, bytesLeft);
        try {
            return addRanges(queue, leased, ranges, read);
        } finally {
            neededDisk |= read.neededDisk();
            read.releaseFiles();
        }
    }

    private boolean addRanges(
            QueueLoad queue, LeasedRange leased, List<ConsecutiveMessageRange> ranges, BatchLoader.Read read) {
        for (int i = 0; i < ranges.size() && !isFull; i++) {
            ConsecutiveMessageRange range = ranges.get(i);
            if (range.baseOffset() > queue.nextOffset || range.isAborted()) {
                findGaps(queue, queue.nextOffset);
            }
            if (range.endOffset() <= queue.sentEndOffset) {
                acquire(queue, range.baseOffset(), range.endOffset(), leased);
                continue;
            }
            // A batch in a file cannot be reduced, so it must not be larger than the lease.
            boolean mayFitLease = range.firstOrdinal() + range.count() <= leased.count();
            Optional<FetchedRecordBatch> batch = sink.acceptsFiles() && mayFitLease
                    ? read.batchInFileAt(i).filter(whole -> whole.recordCount() <= leased.count())
                    : Optional.empty();
            if (batch.isEmpty()) {
                Optional<MessageEntry> entry = read.entryAt(i);
                if (entry.isEmpty()) {
                    return i > 0;
                }
                batch = entry.get().toRecordBatchFor(session.group, range, Math.max(0, bytesMax - bytes));
            }
            if (batch.isPresent()) {
                add(queue, range, batch.get(), leased);
            } else {
                queue.skipped.add(new OffsetInterval(range.baseOffset(), range.endOffset()));
                queue.nextOffset = range.endOffset();
            }
        }
        return true;
    }

    /** Finds the deleted, compacted and aborted offsets ahead, so that they need not all be leased to be skipped. */
    private void findGaps(QueueLoad queue, long offset) {
        queue.minOffset = index.minOffset(queue.topic.topicId(), queue.name.queueId());
        if (offset >= queue.searchedEndOffset) {
            for (OffsetInterval gap : index.gaps(queue.topic.topicId(), queue.name.queueId(), offset)) {
                queue.skipped.add(gap);
                queue.searchedEndOffset = gap.to();
            }
        }
    }

    private void add(QueueLoad queue, ConsecutiveMessageRange range, FetchedRecordBatch batch, LeasedRange leased) {
        long first = range.baseOffset();
        long end = Math.min(range.endOffset(), batch.endOffset());
        if (send(queue, batch.restInFile() == null ? batch.reducedTo(first, end) : batch)) {
            acquire(queue, first, end, leased);
            isFull = end < range.endOffset();
        } else {
            isFull = true;
        }
    }

    private static void acquire(QueueLoad queue, long from, long end, LeasedRange leased) {
        long first = from;
        int attempt = leased.lease().attempt();
        int last = queue.acquired.size() - 1;
        if (last >= 0
                && queue.acquired.get(last).end() == first
                && queue.acquired.get(last).attempt() == attempt) {
            first = queue.acquired.remove(last).first();
        }
        queue.acquired.add(new Acquired(first, end, attempt));
        queue.nextOffset = end;
    }

    /** The first batch is exempt from the byte limit, so that the consumer always makes progress. */
    private boolean send(QueueLoad queue, FetchedRecordBatch batch) {
        if (bytes > 0 && batch.sizeBytes() > bytesMax - bytes) {
            return false;
        }
        if (!sink.add(queue.name, batch)) {
            lacksMemory = true;
            return false;
        }
        bytes += batch.sizeBytes();
        queue.bytes += batch.sizeBytes();
        queue.sentEndOffset = batch.endOffset();
        return true;
    }

    Map<QueueName, List<Acquired>> acquired() {
        Map<QueueName, List<Acquired>> byQueue = new HashMap<>();
        for (QueueLoad queue : queues) {
            if (!queue.acquired.isEmpty()) {
                byQueue.put(queue.name, queue.acquired);
            }
        }
        return byQueue;
    }

    Map<QueueName, BrokerError> errors() {
        return errors;
    }

    boolean lacksMemory() {
        return lacksMemory;
    }

    /**
     * Makes the leased messages that the consumer will not get available again, and acknowledges the offsets without a message.
     *
     * @param isSent whether the consumer gets the response
     */
    void undoUnsentLeases(boolean isSent) {
        LeaderSubscriptions term = shared.term();
        for (QueueLoad queue : queues) {
            if (shared.dependencies().topics().topic(queue.topic.topicId()).isPresent()) {
                Consumer<ActiveSubscription> undo =
                        active -> undoUnsentLeases(queue, isSent ? queue.acquired : List.of(), active);
                term.whenLeading(() -> term.withSubscription(session.group, queue.topic, undo, () -> {}), () -> {});
            }
        }
    }

    private void undoUnsentLeases(QueueLoad queue, List<Acquired> sent, ActiveSubscription active) {
        LeaseTable leases = active.subscription.leases;
        int queueId = queue.name.queueId();
        int next = 0;
        for (LeasedRange range : queue.leased) {
            long offset = range.firstOffset();
            long end = offset + range.count();
            while (offset < end) {
                while (next < sent.size() && sent.get(next).end() <= offset) {
                    next++;
                }
                long sentFrom =
                        next < sent.size() ? Math.min(end, sent.get(next).first()) : end;
                if (offset < sentFrom) {
                    leases.undoLeases(queueId, offset, (int) (sentFrom - offset), range.lease());
                }
                offset = sentFrom < end ? sent.get(next).end() : end;
            }
        }
        leases.dropBelow(queueId, queue.minOffset);
        if (!queue.skipped.isEmpty()) {
            leases.skipGaps(queueId, queue.skipped);
        }
        long count = sent.stream().mapToLong(each -> each.end() - each.first()).sum();
        if (count > 0) {
            active.averageMessageBytes = (int) (queue.bytes / count);
            shared.dependencies().liveness().recordReceived(session.clientId, (int) count);
        }
        queue.miss.ifPresent(miss -> active.awaitDownload(queueId, miss));
        active.wake();
    }
}
