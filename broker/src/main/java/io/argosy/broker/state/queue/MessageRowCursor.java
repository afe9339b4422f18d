package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.MarkLost;
import io.argosy.broker.state.history.MessageRow;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the messages of one response that were copied out of the log, to history files or as saved messages. It reads several
 * rows at a time. Not thread-safe.
 */
public final class MessageRowCursor {

    private final QueueIndex queues;
    private final int topicId;
    private final int queueId;
    private final long endOffset;
    private final long bytesPerRead;

    private List<MessageRow> rows = List.of();
    private int nextIndex;
    private long readBytes;
    private @Nullable SplitRow split;

    /** @param ranges the message ranges that the response may contain, in offset order */
    public MessageRowCursor(
            QueueIndex queues, int topicId, int queueId, List<ConsecutiveMessageRange> ranges, long bytesPerRead) {
        this.queues = queues;
        this.topicId = topicId;
        this.queueId = queueId;
        this.endOffset = ranges.isEmpty() ? 0 : ranges.get(ranges.size() - 1).endOffset();
        this.bytesPerRead = bytesPerRead;
    }

    /** Returns whether the range is read from a copy instead of the log. Does not block. */
    public boolean isCopied(ConsecutiveMessageRange range) {
        return queues.isCopied(topicId, queueId, range);
    }

    /** Returns whether the range's row is read already, or would keep all reads together within the size of one. */
    public boolean fitsIntoOneRead(ConsecutiveMessageRange range) {
        return buffered(range).isPresent() || readBytes + range.sizeBytes() <= bytesPerRead;
    }

    /**
     * Returns the range's row; empty if it is not copied or was deleted. Ask in offset order. May block on disk I/O.
     *
     * @throws CorruptEntryException if this replica has no intact copy of the history file
     * @throws OutdatedRangeException if the range was compacted since it was located
     */
    public Optional<MessageRow> rowOf(ConsecutiveMessageRange range) {
        ConsecutiveMessageRange sparse = range.parent();
        if (sparse == null) {
            return storedRowOf(range);
        }
        long key = SplitRow.cacheKey(sparse);
        if (split == null || !split.isOf(sparse)) {
            split = queues.splitRows().get(key).filter(row -> row.isOf(sparse)).orElse(null);
        }
        if (split == null) {
            Optional<MessageRow> row = storedRowOf(sparse);
            if (row.isEmpty() || !sparse.isStoredIn(row.get())) {
                return row; // The messages are deleted or lost.
            }
            split = new SplitRow(sparse, row.get().payload());
            queues.splitRows().remove(key);
            queues.splitRows().put(key, split);
        }
        return Optional.of(split.rowOf(topicId, queueId, range));
    }

    private Optional<MessageRow> storedRowOf(ConsecutiveMessageRange range) {
        Optional<MessageRow> row = rowAtStartOf(range);
        if (row.isPresent() && isOutdated(range, row.get())) {
            throw new OutdatedRangeException(range);
        }
        return row;
    }

    boolean isOutdated(ConsecutiveMessageRange range, MessageRow row) {
        ByteBuffer bytes = row.payload().bytes();
        return queues.hasGaps(topicId)
                && !range.isStoredIn(row)
                && !(bytes.hasRemaining() && MarkLost.isEncodedIn(bytes));
    }

    private Optional<MessageRow> rowAtStartOf(ConsecutiveMessageRange range) {
        Optional<MessageRow> row = buffered(range);
        if (row.isPresent() || !isCopied(range)) {
            return row;
        }
        long bytesMax = bytesPerRead - readBytes % Math.max(1, bytesPerRead);
        // Saved messages come first, because they are deleted only after they are in a history file.
        rows = !queues.savedMessages().contains(topicId, queueId, range.baseOffset())
                ? List.of()
                : queues.savedMessages().read(topicId, queueId, range.baseOffset(), endOffset, bytesMax).stream()
                        .map(saved -> new MessageRow(
                                topicId, queueId, saved.firstOffset(), saved.endOffset(), saved.payload()))
                        .toList();
        if (rows.isEmpty()) {
            rows = queues.historyReader().read(topicId, queueId, range.baseOffset(), endOffset, bytesMax);
        }
        rows.forEach(each -> readBytes += each.payload().sizeBytes());
        nextIndex = 0;
        return rows.stream().findFirst();
    }

    private Optional<MessageRow> buffered(ConsecutiveMessageRange range) {
        for (; nextIndex < rows.size(); nextIndex++) {
            if (rows.get(nextIndex).contains(topicId, queueId, range.baseOffset())) {
                return Optional.of(rows.get(nextIndex));
            }
        }
        return Optional.empty();
    }
}
