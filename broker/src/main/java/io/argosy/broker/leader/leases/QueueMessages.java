package io.argosy.broker.leader.leases;

import io.argosy.broker.state.queue.MessageRun;
import io.argosy.broker.state.queue.QueueEnds;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The messages of the queues, as applied here. Callable from any thread; may look into the store. */
public interface QueueMessages extends QueueEnds {

    /** First offset stored at or after the time; {@link #maxOffset} if there is none. */
    long offsetAt(int topicId, int queueId, long timestampMillis);

    /**
     * Messages from the offset on (from {@link #minOffset} if that is higher), at least one if there is one, until
     * number or bytes reach their bound.
     */
    CompletableFuture<List<StoredMessage>> read(int topicId, int queueId, long offset, int messagesMax, long bytesMax);

    /** Sees the offset of a message and the hash of its tag, 0 without one. */
    interface TagVisitor {
        void visit(long offset, int tagHash);
    }

    /**
     * Visits messages from the offset on, in order, at most so many, without reading them.
     *
     * @return the offset after the last one; the given offset if there is none
     */
    long tags(int topicId, int queueId, long offset, int messagesMax, TagVisitor visitor);

    /** As {@link #tags}, with the hashes of message groups. */
    long groups(int topicId, int queueId, long offset, int messagesMax, TagVisitor visitor);

    static QueueMessages of(QueueIndex index, QueueReader reader) {
        return new QueueMessages() {
            @Override
            public long minOffset(int topicId, int queueId) {
                return index.minOffset(topicId, queueId);
            }

            @Override
            public long maxOffset(int topicId, int queueId) {
                return index.maxOffset(topicId, queueId);
            }

            @Override
            public long offsetAt(int topicId, int queueId, long timestampMillis) {
                return index.offsetAt(topicId, queueId, timestampMillis);
            }

            @Override
            public long tags(int topicId, int queueId, long offset, int messagesMax, TagVisitor visitor) {
                long end = offset;
                for (MessageRun run : index.locate(topicId, queueId, offset, messagesMax)) {
                    for (int i = 0; i < run.count(); i++) {
                        visitor.visit(run.baseOffset() + i, run.tagHash(i));
                    }
                    end = run.endOffset();
                }
                return end;
            }

            @Override
            public long groups(int topicId, int queueId, long offset, int messagesMax, TagVisitor visitor) {
                long end = offset;
                for (MessageRun run : index.locate(topicId, queueId, offset, messagesMax)) {
                    for (int i = 0; i < run.count(); i++) {
                        visitor.visit(run.baseOffset() + i, run.groupHash(i));
                    }
                    end = run.endOffset();
                }
                return end;
            }

            @Override
            public CompletableFuture<List<StoredMessage>> read(
                    int topicId, int queueId, long offset, int messagesMax, long bytesMax) {
                return reader.read(index.locate(topicId, queueId, offset, messagesMax), bytesMax);
            }
        };
    }
}
