package io.argosy.raft.node;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import io.argosy.raft.storage.RaftLog;
import io.argosy.raft.transport.BulkTransferMessages;
import io.argosy.raft.transport.BulkTransferMessages.Reason;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves log entries from the local disk to peers that need to replace corrupt entries, or that lack entries before the
 * start of their log. Runs on the thread of the {@code BulkTransferWorker}.
 */
final class PeerLogServer {

    private static final Logger log = LoggerFactory.getLogger(PeerLogServer.class);

    private final RaftLog raftLog;
    private final LongSupplier committedIndex;
    private final Runnable onCorruption;

    /**
     * Creates the server.
     *
     * @param committedIndex supplies the highest index that is committed and locally durable
     */
    PeerLogServer(RaftLog raftLog, LongSupplier committedIndex, Runnable onCorruption) {
        this.raftLog = raftLog;
        this.committedIndex = committedIndex;
        this.onCorruption = onCorruption;
    }

    BulkTransferMessages.Response read(BulkTransferMessages.ReadLog request) {
        long from = request.fromIndex();
        // Get the commit index before reading the entries. Otherwise an entry could be read while uncommitted, then be
        // replaced, and wrongly be reported to the peer as committed.
        long committed = committedIndex.getAsLong();
        if (from > raftLog.lastIndex()) {
            return new BulkTransferMessages.Rejected(Reason.NEVER_HAD, "the log ends at " + raftLog.lastIndex());
        }
        try {
            List<LogEntry> entries = raftLog.read(from, request.bytesMax());
            int wanted = (int) Math.min(entries.size(), request.toIndex() - from + 1);
            return new BulkTransferMessages.LogChunk(
                    raftLog.isPrevTermKnown(from) ? termAt(from - 1) : BulkTransferMessages.LogChunk.TERM_UNKNOWN,
                    raftLog.firstIndexOfSegmentContaining(Math.min(request.toIndex(), raftLog.lastIndex())),
                    committed,
                    entries.subList(0, wanted));
        } catch (TrimmedException e) {
            return new BulkTransferMessages.Rejected(Reason.TRIMMED, String.valueOf(e.getMessage()));
        } catch (CorruptEntryException e) {
            onCorruption.run();
            return new BulkTransferMessages.Rejected(Reason.DAMAGED, String.valueOf(e.getMessage()));
        } catch (IOException | IllegalArgumentException e) {
            log.warn("cannot read log for a peer request={}", request, e);
            return new BulkTransferMessages.Rejected(Reason.LATER, String.valueOf(e.getMessage()));
        }
    }

    private long termAt(long index) {
        long term = 0;
        for (TermStart start : raftLog.terms()) {
            if (start.firstIndex() <= index) {
                term = start.term();
            }
        }
        return term;
    }
}
