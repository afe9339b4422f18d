package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.OffsetSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The stored messages of a topic that follow an unread message of their queue, although no consumer group needs them: every consumer
 * group has acknowledged them, or their transaction was aborted. A start offset cannot delete them, so a full storage replaces them by
 * gaps. The sets are never changed.
 *
 * @param logBytes their size in the log
 * @param fileBytes their size in history files
 * @param fileIds the files that are worth rewriting for them
 * @param offsets their offsets by queue ID, which can include gaps
 * @param acknowledged the part of the offsets that every consumer group has acknowledged
 */
public record FinishedMessages(
        long logBytes,
        long fileBytes,
        NavigableSet<Long> fileIds,
        Map<Integer, OffsetSet> offsets,
        Map<Integer, OffsetSet> acknowledged) {

    public static final FinishedMessages NONE = new FinishedMessages(0, 0, new TreeSet<>(), Map.of(), Map.of());

    public long bytes() {
        return logBytes + fileBytes;
    }

    FinishedMessages withFileBytes(long bytes) {
        return new FinishedMessages(logBytes, bytes, fileIds, offsets, acknowledged);
    }

    /** The sizes are estimates, which must not exceed that of the backlog. */
    FinishedMessages limitedTo(long bytesMax) {
        if (bytes() <= bytesMax) {
            return this;
        }
        long inLog = Math.min(logBytes, bytesMax);
        return new FinishedMessages(inLog, bytesMax - inLog, fileIds, offsets, acknowledged);
    }
}
