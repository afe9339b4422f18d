package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.queue.StoredMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Scans queues for messages that match a filter, on the worker threads. For a tag filter it uses the hashes in the
 * index and reads only likely matches; for an SQL filter it reads every message. Each scan is bounded and reports where
 * it stopped.
 */
public record FilterScanner(QueueMessageSource queueMessages, Executor workers) {

    private static final int INDEX_MESSAGES = 4096;
    private static final int SCAN_MESSAGES_MAX = 65_536;
    private static final int READ_MESSAGES = 1024;
    private static final long READ_BYTES = 1 << 20;
    private static final long SCAN_BYTES_MAX = 8 << 20;

    /**
     * The result of a scan.
     *
     * @param end the offset below which all messages were evaluated
     * @param matches the matching messages, in offset order
     */
    public record ScanResult(long end, List<StoredMessage> matches) {}

    private record Range(long first, long end) {}

    /**
     * Scans from the offset up to the limit, or until enough messages match. Must be called on a worker.
     *
     * @param enough the number of matches after which the scan stops
     * @param bytesMax the total size of matches after which the scan stops
     */
    public CompletableFuture<ScanResult> scanQueue(
            int topicId, int queueId, MessageFilter filter, long from, long limit, int enough, long bytesMax) {
        QueueScan look = new QueueScan(topicId, queueId, filter, limit, enough, bytesMax);
        look.at = Math.max(from, queueMessages.minOffset(topicId, queueId));
        look.start = look.at;
        look.run();
        return look.result;
    }

    /**
     * The message group hashes of consecutive messages.
     *
     * @param minOffset the queue's oldest retained offset
     * @param first the offset of the first hash
     */
    record GroupHashes(long minOffset, long first, List<Integer> hashes) {}

    /** Reads message group hashes from the index. Must be called on a worker. */
    GroupHashes groups(int topicId, int queueId, long from, long limit) {
        long first = Math.max(from, queueMessages.minOffset(topicId, queueId));
        List<Integer> hashes = new ArrayList<>();
        int maxCount = (int) Math.min(Math.max(0, limit - first), INDEX_MESSAGES);
        long end = queueMessages.groups(topicId, queueId, first, maxCount, (offset, hash) -> hashes.add(hash));
        // Messages that retention deleted in the meantime are missing at the start.
        return new GroupHashes(queueMessages.minOffset(topicId, queueId), end - hashes.size(), hashes);
    }

    private final class QueueScan {

        final CompletableFuture<ScanResult> result = new CompletableFuture<>();
        private final int topicId;
        private final int queueId;
        private final MessageFilter filter;
        private final long limit;
        private final int enough;
        private final long bytesMax;
        private final ProtoMessageValidator scan = new ProtoMessageValidator();
        private final List<StoredMessage> wanted = new ArrayList<>();
        private final Deque<Range> candidates = new ArrayDeque<>();
        private long start;
        /** The offset up to which the index was read. All candidates are below it. */
        private long at;

        private long readBytes;
        private long wantedBytes;

        QueueScan(int topicId, int queueId, MessageFilter filter, long limit, int enough, long bytesMax) {
            this.topicId = topicId;
            this.queueId = queueId;
            this.filter = filter;
            this.limit = limit;
            this.enough = enough;
            this.bytesMax = bytesMax;
        }

        /**
         * Continues the scan. This loops instead of chaining futures, because most reads complete immediately from
         * memory.
         */
        void run() {
            while (!result.isDone()) {
                while (candidates.isEmpty() && at < limit && at - start < SCAN_MESSAGES_MAX) {
                    findCandidates();
                }
                if (candidates.isEmpty()) {
                    result.complete(new ScanResult(at, wanted));
                    return;
                }
                Range next = candidates.peekFirst();
                if (wanted.size() >= enough || wantedBytes >= bytesMax || readBytes >= SCAN_BYTES_MAX) {
                    result.complete(new ScanResult(next.first, wanted));
                    return;
                }
                CompletableFuture<List<StoredMessage>> read = queueMessages.read(
                        topicId, queueId, next.first, (int) Math.min(next.end - next.first, READ_MESSAGES), READ_BYTES);
                if (!read.isDone()) {
                    CompletableFuture<?> unused = read.whenCompleteAsync(this::resume, workers);
                    return;
                }
                CompletableFuture<?> unused = read.whenComplete(this::take);
            }
        }

        /**
         * Continues after an asynchronous read. It reports exceptions itself, because the calling future would swallow
         * them.
         */
        private void resume(@Nullable List<StoredMessage> messages, @Nullable Throwable failure) {
            try {
                take(messages, failure);
                run();
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
        }

        private void stop(long end, @Nullable Throwable failure) {
            if (wanted.isEmpty() && end == start) {
                result.completeExceptionally(failure == null ? new IllegalStateException("nothing was read") : failure);
            } else {
                result.complete(new ScanResult(end, wanted));
            }
        }

        private void findCandidates() {
            if (!filter.isOfTags()) {
                long end = Math.min(limit, at + READ_MESSAGES);
                candidates.add(new Range(at, end));
                at = end;
                return;
            }
            long end = queueMessages.tags(
                    topicId, queueId, at, (int) Math.min(limit - at, INDEX_MESSAGES), (offset, tagHash) -> {
                        if (filter.mayMatch(tagHash)) {
                            add(offset);
                        }
                    });
            at = end > at ? end : limit; // An empty result means that retention deleted the range.
        }

        private void add(long offset) {
            Range last = candidates.peekLast();
            if (last != null && last.end == offset) {
                candidates.pollLast();
                candidates.addLast(new Range(last.first, offset + 1));
            } else {
                candidates.addLast(new Range(offset, offset + 1));
            }
        }

        private void take(@Nullable List<StoredMessage> messages, @Nullable Throwable failure) {
            Range range = candidates.pollFirst();
            if (range == null) {
                return;
            }
            long end = range.first;
            if (messages == null || messages.isEmpty()) {
                end = Math.min(range.end, Math.max(end, queueMessages.minOffset(topicId, queueId)));
                if (end == range.first) {
                    // The message is corrupt and awaits repair, so the filter cannot be evaluated yet.
                    stop(range.first, failure);
                    return;
                }
            } else {
                for (StoredMessage message : messages) {
                    if (message.offset() >= range.end) {
                        end = range.end; // Retention deleted the range in the meantime.
                        break;
                    }
                    readBytes += message.bytes().remaining();
                    end = message.offset() + 1;
                    if (scan.scan(message.bytes()) && filter.matches(scan)) {
                        wanted.add(message);
                        wantedBytes += message.bytes().remaining();
                    }
                }
            }
            if (end < range.end) {
                candidates.addFirst(new Range(end, range.end));
            }
        }
    }
}
