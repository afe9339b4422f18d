package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.DownloadRetry;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Scans queues for messages that match a consumer's filter, on the worker threads. For a tag filter, it uses the tag
 * hashes in the queue index and reads only the likely matches. For an SQL filter, it reads every message. Each scan
 * does a bounded amount of work and reports where it stopped.
 */
public record FilterScanner(QueueMessageSource queueMessages, Executor workers) {

    private static final int INDEX_BATCH_SIZE = 4096;
    private static final int SCAN_MESSAGES_MAX = 65_536;
    private static final int READ_BATCH_SIZE = 1024;
    private static final long READ_BYTES = 1 << 20;
    private static final long SCAN_BYTES_MAX = 8 << 20;

    /**
     * The result of a scan.
     *
     * @param endOffset the offset below which all messages were evaluated
     * @param matches the matching messages, in offset order
     */
    public record ScanResult(long endOffset, List<StoredMessage> matches) {}

    private record Range(long firstOffset, long endOffset) {}

    /**
     * Searches a queue for messages that match the filter, from offset {@code from} up to {@code limit}. Must be called
     * on a worker thread.
     *
     * @param matchesMax the maximum number of matches
     * @param bytesMax the maximum total size of the matches, which only a single match can exceed
     */
    public CompletableFuture<ScanResult> scanQueue(
            int topicId, int queueId, MessageFilter filter, long from, long limit, int matchesMax, long bytesMax) {
        QueueScan look = new QueueScan(topicId, queueId, filter, limit, matchesMax, bytesMax);
        look.scannedOffset = Math.max(from, queueMessages.minOffset(topicId, queueId));
        look.start = look.scannedOffset;
        look.run();
        return look.result;
    }

    /** Like {@link #scanQueue}, but waits for an offloaded file instead of failing. */
    public CompletableFuture<ScanResult> scanWithDownloads(
            int topicId, int queueId, MessageFilter filter, long from, long limit, int matchesMax, long bytesMax) {
        return DownloadRetry.of(() -> scanQueue(topicId, queueId, filter, from, limit, matchesMax, bytesMax), workers);
    }

    /**
     * The hashes of the message groups (ordering keys) of consecutive messages in a queue.
     *
     * @param minOffset the queue's oldest retained offset
     * @param firstOffset the offset of the message that the first hash belongs to. The scanned offsets before it have no
     *     messages
     */
    record GroupHashes(long minOffset, long firstOffset, List<Integer> hashes) {}

    /** Reads from the queue index, and passes a leading gap of any length. Must be called on a worker thread. */
    GroupHashes readMessageGroupHashes(int topicId, int queueId, long from, long limit) {
        long start = Math.max(from, queueMessages.minOffset(topicId, queueId));
        long[] first = {start};
        List<Integer> hashes = new ArrayList<>();
        int maxCount = (int) Math.min(Math.max(0, limit - start), INDEX_BATCH_SIZE);
        queueMessages.visitMessageGroupHashes(topicId, queueId, start, maxCount, (offset, hash) -> {
            if (hashes.isEmpty()) {
                first[0] = Math.min(offset, limit);
            }
            if (offset < Math.min(limit, first[0] + INDEX_BATCH_SIZE)) {
                while (first[0] + hashes.size() < offset) {
                    hashes.add(FifoDeliveryScheduler.REMOVED_HASH);
                }
                hashes.add(Math.max(hash, FifoDeliveryScheduler.REMOVED_HASH + 1));
            }
        });
        return new GroupHashes(queueMessages.minOffset(topicId, queueId), first[0], hashes);
    }

    private final class QueueScan {

        final CompletableFuture<ScanResult> result = new CompletableFuture<>();
        private final int topicId;
        private final int queueId;
        private final MessageFilter filter;
        private final long limit;
        private final int matchesMax;
        private final long bytesMax;
        private final ProtoMessageValidator validator = new ProtoMessageValidator();
        private final List<StoredMessage> matches = new ArrayList<>();
        private final Deque<Range> candidates = new ArrayDeque<>();
        private long start;
        /** The offset up to which the queue index has been searched for messages that may match the filter. */
        private long scannedOffset;

        private int readCount;
        private long readBytes;
        private long matchedBytes;

        QueueScan(int topicId, int queueId, MessageFilter filter, long limit, int matchesMax, long bytesMax) {
            this.topicId = topicId;
            this.queueId = queueId;
            this.filter = filter;
            this.limit = limit;
            this.matchesMax = matchesMax;
            this.bytesMax = bytesMax;
        }

        /** Scans until done or a disk read is needed. Loops instead of chaining futures, as most reads hit memory. */
        void run() {
            while (!result.isDone()) {
                while (candidates.isEmpty() && scannedOffset < limit && scannedOffset - start < SCAN_MESSAGES_MAX) {
                    try {
                        findCandidates();
                    } catch (CorruptEntryException e) {
                        stop(scannedOffset, e);
                        return;
                    }
                }
                if (candidates.isEmpty()) {
                    result.complete(new ScanResult(scannedOffset, matches));
                    return;
                }
                Range next = candidates.peekFirst();
                if (isFull() || readBytes >= SCAN_BYTES_MAX) {
                    result.complete(new ScanResult(next.firstOffset, matches));
                    return;
                }
                CompletableFuture<List<StoredMessage>> read = queueMessages.read(
                        topicId,
                        queueId,
                        next.firstOffset,
                        (int) Math.min(next.endOffset - next.firstOffset, nextReadSize()),
                        READ_BYTES);
                if (!read.isDone()) {
                    CompletableFuture<?> _ = read.whenCompleteAsync(this::resume, workers);
                    return;
                }
                CompletableFuture<?> _ = read.whenComplete(this::readCandidate);
            }
        }

        /** Continues after a read. Passes exceptions to the result, as the calling future would swallow them. */
        private void resume(@Nullable List<StoredMessage> messages, @Nullable Throwable failure) {
            try {
                readCandidate(messages, failure);
                run();
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
        }

        /** Starts with the missing matches, and doubles while the messages do not match. */
        private int nextReadSize() {
            return Math.min(READ_BATCH_SIZE, Math.max(matchesMax - matches.size(), readCount));
        }

        private boolean isFull() {
            return matches.size() >= matchesMax || matchedBytes >= bytesMax;
        }

        /** The first match always fits, so that a large message does not stop the consumer. */
        private boolean hasRoomFor(StoredMessage message) {
            return matches.isEmpty()
                    || (matches.size() < matchesMax
                            && matchedBytes + message.bytes().remaining() <= bytesMax);
        }

        private void stop(long end, @Nullable Throwable failure) {
            if (matches.isEmpty() && end == start) {
                result.completeExceptionally(failure == null ? new IllegalStateException("nothing was read") : failure);
            } else {
                result.complete(new ScanResult(end, matches));
            }
        }

        private void findCandidates() {
            if (!filter.isTagFilter()) {
                long end = Math.min(limit, scannedOffset + READ_BATCH_SIZE);
                candidates.add(new Range(scannedOffset, end));
                scannedOffset = end;
                return;
            }
            long end = queueMessages.visitTagHashes(
                    topicId,
                    queueId,
                    scannedOffset,
                    (int) Math.min(limit - scannedOffset, INDEX_BATCH_SIZE),
                    (offset, tagHash) -> {
                        if (offset < limit && filter.mayMatch(tagHash)) {
                            add(offset);
                        }
                    });
            scannedOffset = end > scannedOffset
                    ? Math.min(end, limit)
                    : limit; // An empty result means that retention deleted the range.
        }

        private void add(long offset) {
            Range last = candidates.peekLast();
            if (last != null && last.endOffset == offset) {
                candidates.pollLast();
                candidates.addLast(new Range(last.firstOffset, offset + 1));
            } else {
                candidates.addLast(new Range(offset, offset + 1));
            }
        }

        private void readCandidate(@Nullable List<StoredMessage> messages, @Nullable Throwable failure) {
            Range range = candidates.pollFirst();
            if (range == null) {
                return;
            }
            long end = range.firstOffset;
            if (messages == null || messages.isEmpty()) {
                end = Math.min(range.endOffset, Math.max(end, queueMessages.minOffset(topicId, queueId)));
                if (end == range.firstOffset) {
                    // The message could not be read although retention has not deleted it, so it is corrupt and awaits
                    // repair. End the scan before this message.
                    stop(range.firstOffset, failure);
                    return;
                }
            } else {
                for (StoredMessage message : messages) {
                    if (message.offset() >= range.endOffset) {
                        end = range.endOffset; // The rest of the range was deleted or compacted.
                        scannedOffset = Math.max(scannedOffset, Math.min(limit, message.offset()));
                        break;
                    }
                    readBytes += message.bytes().remaining();
                    readCount++;
                    if (!message.isLost() && validator.scan(message.bytes()) && filter.matches(validator)) {
                        if (!hasRoomFor(message)) {
                            result.complete(new ScanResult(end, matches));
                            return;
                        }
                        matches.add(message);
                        matchedBytes += message.bytes().remaining();
                    }
                    end = message.offset() + 1;
                }
            }
            if (end < range.endOffset) {
                candidates.addFirst(new Range(end, range.endOffset));
            }
        }
    }
}
