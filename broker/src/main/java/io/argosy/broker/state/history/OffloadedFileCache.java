package io.argosy.broker.state.history;

import io.argosy.broker.log.HistoryDirectory;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.function.Function;

/** The local copies of offloaded files. Implementations are thread-safe, and never wait for the store. */
public interface OffloadedFileCache {

    /** For a state without access to the store, such as that of a stopped replica. */
    OffloadedFileCache NONE = new OffloadedFileCache() {
        @Override
        public <T> T read(HistoryFile file, int topicId, Function<HistoryDirectory, T> read) {
            throw new CorruptEntryException("history file " + file.name() + " is only in the backup's store");
        }

        @Override
        public void readAhead(HistoryFile file, int topicId) {}
    };

    /**
     * Passes the directory that has the file to the function.
     *
     * @param topicId the topic that is read. Topics take turns in downloading
     * @throws FileNotCachedException if the file must be downloaded first
     * @throws CorruptEntryException if the store has no intact copy either
     */
    <T> T read(HistoryFile file, int topicId, Function<HistoryDirectory, T> read);

    /** Downloads a file that a reader will probably need soon, if that delays no other reader. */
    void readAhead(HistoryFile file, int topicId);
}
