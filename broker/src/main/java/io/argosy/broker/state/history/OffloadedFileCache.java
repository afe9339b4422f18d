package io.argosy.broker.state.history;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntFunction;

/** The local copies of offloaded files. Implementations are thread-safe, and never wait for the store. */
public interface OffloadedFileCache {

    /** For a state without access to the store, such as that of a stopped replica. */
    OffloadedFileCache NONE = new OffloadedFileCache() {
        @Override
        public <T> T read(HistoryFile file, int topicId, Function<HistoryDirectory, T> read) {
            throw new CorruptEntryException("history file " + file.name() + " is only in the backup's store");
        }
    };

    /**
     * Passes the directory that has the file to the function.
     *
     * @param topicId the topic that is read. Topics take turns in downloading
     * @throws FileNotCachedException if the file must be downloaded first
     * @throws MissingObjectException if the store has no intact copy either
     */
    <T> T read(HistoryFile file, int topicId, Function<HistoryDirectory, T> read);

    /**
     * Downloads the files that a sequential reader of a file will probably need soon, if that delays no other reader.
     *
     * @param nextFiles returns at most so many of the queue's following files, in order
     */
    default void readAheadAfter(HistoryFile file, int topicId, IntFunction<List<HistoryFile>> nextFiles) {}

    /** Reports that a reader has read the last row of an extent. A file that has been read completely is evicted sooner. */
    default void onExtentFinished(HistoryFile file, HistoryExtent extent) {}
}
