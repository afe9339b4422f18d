package io.argosy.broker.state.queue;

import io.argosy.broker.state.saved.SavedMessageTable;
import io.argosy.broker.state.saved.SavedRow;
import java.util.List;
import java.util.Optional;

/** Reads the saved messages of one response from the state store, several rows at a time. Not thread-safe. */
public final class SavedRowCursor {

    private final SavedMessageTable savedMessages;
    private final int topicId;
    private final int queueId;
    private final List<ConsecutiveMessageRange> ranges;
    private final long readBytes;

    private List<SavedRow> rows = List.of();
    private int nextIndex;

    /**
     * @param ranges the message ranges that the response may contain, in offset order
     * @param readBytes the number of bytes after which one read of the store ends
     */
    public SavedRowCursor(
            SavedMessageTable savedMessages,
            int topicId,
            int queueId,
            List<ConsecutiveMessageRange> ranges,
            long readBytes) {
        this.savedMessages = savedMessages;
        this.topicId = topicId;
        this.queueId = queueId;
        this.ranges = ranges;
        this.readBytes = readBytes;
    }

    /** Returns the range's row; empty if it is not saved. Ask in offset order. May block on disk I/O. */
    public Optional<SavedRow> rowOf(ConsecutiveMessageRange range) {
        for (; nextIndex < rows.size(); nextIndex++) {
            if (rows.get(nextIndex).contains(topicId, queueId, range.baseOffset())) {
                return Optional.of(rows.get(nextIndex));
            }
        }
        if (!savedMessages.contains(topicId, queueId, range.baseOffset())) {
            return Optional.empty();
        }
        rows = savedMessages.read(
                topicId,
                queueId,
                range.baseOffset(),
                ranges.get(ranges.size() - 1).endOffset(),
                readBytes);
        nextIndex = 0;
        return rows.stream().findFirst();
    }
}
