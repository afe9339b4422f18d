package io.argosy.broker.restore;

import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.LogPosition;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.proto.v1.Promotion;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/** The log and the state into which a backup is replayed. Not thread-safe. */
public interface ReplayTarget extends Closeable {

    ReplicatedState state();

    long firstIndex();

    long lastIndex();

    long lastTerm();

    long logBytes();

    /** Returns the size of trimmed files whose space can be reclaimed. */
    long reclaimableBytes();

    long appliedIndex();

    /** Returns whether the last applied entry is exactly the last entry of the log. */
    boolean isConsistent();

    /** Returns whether the last entry of the log is the one at the given position of a backup. */
    boolean endsAt(LogPosition position) throws IOException;

    /**
     * Truncates the log after the given index, and applies all remaining entries that are not applied yet. The state
     * must not be past that index. Unapplied entries exist after a restart, because the state is flushed less often
     * than the log.
     */
    void applyLogUpTo(long index) throws IOException;

    /** Appends the entries that follow the log's last entry, and applies those that the state does not contain. */
    void append(List<ArchivedEntry> archived) throws IOException;

    void sync() throws IOException;

    /** Makes the log and the state durable, and deletes trimmed entries and dropped history files. */
    void flush() throws IOException;

    /**
     * Ends the restore, and prepares this replica to start Raft. If the replica has replayed the whole log, the
     * commands that finish the restore are appended, and the first leader commits them. Otherwise the replica is marked
     * as lacking entries, so that only a replica with the whole log can be elected.
     */
    void promote(Promotion promotion) throws IOException;
}
