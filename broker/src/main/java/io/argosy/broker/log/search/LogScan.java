package io.argosy.broker.log.search;

import io.argosy.broker.log.MessageLog;
import io.argosy.raft.Entry;
import io.argosy.raft.RaftNode.DamagedEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Reads entries one after the other, and counts what it reads. Waits for the disk. Not thread-safe. */
final class LogScan {

    private static final int READ_BYTES = 1 << 20;

    private final MessageLog log;
    private long bytes;
    private long diskBytes;
    private long damaged;

    LogScan(MessageLog log) {
        this.log = log;
    }

    /** Of all entries that were looked at. */
    long bytes() {
        return bytes;
    }

    /** Of those that were in no cache of this process. */
    long diskBytes() {
        return diskBytes;
    }

    /** How many entries could not be read. */
    long damaged() {
        return damaged;
    }

    /**
     * Visits entries in [from, to] until the visitor has seen enough. Those that are damaged here are left out.
     *
     * @return whether it came to the end
     */
    boolean visit(long from, long to, Predicate<Entry> visitor) {
        long index = Math.max(from, log.firstIndex());
        while (index <= to) {
            for (Entry entry : next(index)) {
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

    private List<Entry> next(long index) {
        Optional<Entry> cached = log.cached(index);
        if (cached.isPresent()) {
            return List.of(cached.get());
        }
        try {
            List<Entry> entries = log.readBlocking(index, READ_BYTES);
            entries.forEach(entry -> diskBytes += entry.frameBytes());
            return entries;
        } catch (DamagedEntryException e) {
            damaged++;
            return List.of();
        } catch (TrimmedException e) {
            return List.of();
        }
    }
}
