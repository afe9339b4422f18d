package io.argosy.broker.log.search;

import io.argosy.broker.log.MessageLog;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Reads log entries sequentially and counts the bytes read. Blocks on disk I/O. Not thread-safe. */
final class SequentialLogReader {

    private static final int READ_BYTES = 1 << 20;

    private final MessageLog log;
    private long bytes;
    private long diskBytes;
    private long corruptCount;

    SequentialLogReader(MessageLog log) {
        this.log = log;
    }

    /** Returns the total size of the visited entries. */
    long bytes() {
        return bytes;
    }

    /** Returns the number of bytes that were read from disk because Raft no longer had the entries in memory. */
    long diskBytes() {
        return diskBytes;
    }

    long corruptCount() {
        return corruptCount;
    }

    /**
     * Visits the entries in [from, to] until the visitor returns false. Skips corrupt entries.
     *
     * @return whether the scan reached the end of the range
     */
    boolean visit(long from, long to, Predicate<LogEntry> visitor) {
        long index = Math.max(from, log.firstIndex());
        while (index <= to) {
            for (LogEntry entry : readBatch(index)) {
                if (entry.index() > to) {
                    return true;
                }
                index = entry.index();
                bytes += entry.frameBytes();
                if (!visitor.test(entry)) {
                    return false;
                }
            }
            index = Math.max(index + 1, log.firstIndex());
        }
        return true;
    }

    private List<LogEntry> readBatch(long index) {
        Optional<LogEntry> cached = log.cachedEntry(index);
        if (cached.isPresent()) {
            return List.of(cached.get());
        }
        try {
            List<LogEntry> entries = log.readBlocking(index, READ_BYTES);
            entries.forEach(entry -> diskBytes += entry.frameBytes());
            return entries;
        } catch (CorruptEntryException e) {
            corruptCount++;
            return List.of();
        } catch (TrimmedException e) {
            return List.of();
        }
    }
}
