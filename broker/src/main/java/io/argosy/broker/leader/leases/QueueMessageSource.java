package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.DownloadRetry;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.HeldBackRanges;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueOffsetRanges;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.queue.StoredMessages;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Reads the committed messages of queues on this replica. Thread-safe; methods may block on the state store. */
public interface QueueMessageSource extends QueueOffsetRanges {

    /** Returns the first offset stored at or after the time, or {@link #maxOffset} if there is none. */
    long offsetAt(int topicId, int queueId, long timestampMillis);

    /**
     * Reads messages from the offset, or from {@link #minOffset} if that is higher, until the count or byte limit is
     * reached. Returns at least one message if any exists. Gaps are passed, and do not count.
     */
    CompletableFuture<List<StoredMessage>> read(int topicId, int queueId, long offset, int messagesMax, long bytesMax);

    /** Like {@link #read}, but waits for an offloaded file instead of failing. Further attempts run on the executor. */
    default CompletableFuture<List<StoredMessage>> readWithDownloads(
            int topicId, int queueId, long offset, int messagesMax, long bytesMax, Executor executor) {
        return DownloadRetry.of(() -> read(topicId, queueId, offset, messagesMax, bytesMax), executor);
    }

    /** See {@link HeldBackRanges#committedEndOffset}. */
    default long committedEndOffset(int topicId, int queueId) {
        return maxOffset(topicId, queueId);
    }

    /** Returns the next gaps and aborted ranges at or after the offset. It does a bounded amount of work. */
    default List<OffsetInterval> gaps(int topicId, int queueId, long offset) {
        return List.of();
    }

    /** Like {@link #read}, but may return whole batches. */
    default CompletableFuture<? extends List<? extends StoredMessages>> readBatches(
            int topicId, int queueId, long offset, int messagesMax, long bytesMax) {
        return read(topicId, queueId, offset, messagesMax, bytesMax);
    }

    /** Receives the offset of a message and the hash of its tag or message group, which is 0 if it has none. */
    interface HashVisitor {
        void visit(long offset, int tagHash);
    }

    /**
     * Calls the visitor with the tag hash of each of up to {@code messagesMax} messages, in order, starting at the
     * offset. Reads only the queue index, not the messages.
     *
     * @return the offset after the last visited message, or the given offset if there is none
     */
    long visitTagHashes(int topicId, int queueId, long offset, int messagesMax, HashVisitor visitor);

    /** Like {@link #visitTagHashes}, but for message group hashes. */
    long visitMessageGroupHashes(int topicId, int queueId, long offset, int messagesMax, HashVisitor visitor);

    /** Returns whether any message of the topic has ever had a time to live. Does not block. */
    boolean hasExpiringMessages(int topicId);

    /**
     * Returns when the time to live of each of {@code count} messages ends. A message that has none, or does not exist,
     * has {@link ConsecutiveMessageRange#NO_DEADLINE}. Reads only the queue index. The result ends before an
     * unreadable history file.
     */
    long[] deadlines(int topicId, int queueId, long offset, int count);

    static QueueMessageSource of(QueueIndex index, QueueReader reader) {
        return new QueueMessageSource() {
            @Override
            public long minOffset(int topicId, int queueId) {
                return index.minOffset(topicId, queueId);
            }

            @Override
            public boolean isCountedCutFrom(int topicId, int queueId, long offset) {
                return index.isCountedCutFrom(topicId, queueId, offset);
            }

            @Override
            public long contiguousStart(int topicId, int queueId) {
                return index.contiguousStart(topicId, queueId);
            }

            @Override
            public long maxOffset(int topicId, int queueId) {
                return index.maxOffset(topicId, queueId);
            }

            @Override
            public long stableOffset(int topicId, int queueId) {
                return index.stableOffset(topicId, queueId);
            }

            @Override
            public long committedEndOffset(int topicId, int queueId) {
                return new HeldBackRanges(index, topicId, queueId).committedEndOffset();
            }

            @Override
            public long offsetAt(int topicId, int queueId, long timestampMillis) {
                return index.offsetAt(topicId, queueId, timestampMillis);
            }

            @Override
            public long visitTagHashes(int topicId, int queueId, long offset, int messagesMax, HashVisitor visitor) {
                return visit(index.locate(topicId, queueId, offset, messagesMax), offset, true, visitor);
            }

            @Override
            public long visitMessageGroupHashes(
                    int topicId, int queueId, long offset, int messagesMax, HashVisitor visitor) {
                return visit(index.locate(topicId, queueId, offset, messagesMax), offset, false, visitor);
            }

            @Override
            public List<OffsetInterval> gaps(int topicId, int queueId, long offset) {
                return index.gaps(topicId, queueId, offset);
            }

            @Override
            public boolean hasExpiringMessages(int topicId) {
                return index.hasExpiringMessages(topicId);
            }

            @Override
            public long[] deadlines(int topicId, int queueId, long offset, int count) {
                long[] deadlines = new long[count];
                Arrays.fill(deadlines, ConsecutiveMessageRange.NO_DEADLINE);
                long existingEnd = Math.min(offset + count, index.stableOffset(topicId, queueId));
                List<ConsecutiveMessageRange> ranges = index.locate(topicId, queueId, offset, count);
                for (ConsecutiveMessageRange range : ranges) {
                    for (long at = range.baseOffset(); at < Math.min(range.endOffset(), offset + count); at++) {
                        deadlines[(int) (at - offset)] = range.deadlineMillis((int) (at - range.baseOffset()));
                    }
                }
                long end = ranges.isEmpty()
                        ? existingEnd
                        : ranges.get(ranges.size() - 1).endOffset();
                return end < existingEnd ? Arrays.copyOf(deadlines, (int) (end - offset)) : deadlines;
            }

            private long visit(List<ConsecutiveMessageRange> ranges, long offset, boolean tags, HashVisitor visitor) {
                for (ConsecutiveMessageRange range : ranges) {
                    for (int i = 0; i < range.count(); i++) {
                        visitor.visit(range.baseOffset() + i, tags ? range.tagHash(i) : range.messageGroupHash(i));
                    }
                }
                return ranges.isEmpty() ? offset : ranges.get(ranges.size() - 1).endOffset();
            }

            @Override
            public CompletableFuture<List<StoredMessage>> read(
                    int topicId, int queueId, long offset, int messagesMax, long bytesMax) {
                return locate(topicId, queueId, offset, messagesMax)
                        .thenCompose(ranges -> reader.read(topicId, queueId, ranges, bytesMax));
            }

            @Override
            public CompletableFuture<List<StoredMessages>> readBatches(
                    int topicId, int queueId, long offset, int messagesMax, long bytesMax) {
                return locate(topicId, queueId, offset, messagesMax)
                        .thenCompose(ranges -> reader.readBatches(topicId, queueId, ranges, bytesMax));
            }

            private CompletableFuture<List<ConsecutiveMessageRange>> locate(
                    int topicId, int queueId, long offset, int messagesMax) {
                try {
                    return CompletableFuture.completedFuture(index.locate(topicId, queueId, offset, messagesMax));
                } catch (CorruptEntryException e) {
                    return CompletableFuture.failedFuture(e);
                }
            }
        };
    }
}
