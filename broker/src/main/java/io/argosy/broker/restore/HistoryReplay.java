package io.argosy.broker.restore;

import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.Checkpoint;
import io.argosy.archive.DamagedObjectException;
import io.argosy.archive.Timeline;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.raft.EntryType;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads the history files that a replay needs. A file is durable before the entry that makes it live is appended, so a
 * standby can be promoted whenever the backup becomes unreachable. Not thread-safe.
 */
final class HistoryReplay {

    private static final Logger log = LoggerFactory.getLogger(HistoryReplay.class);

    private final RestoreFile restoreFile;
    private final boolean salvage;

    /** The file whose damaged object has stopped the replay. */
    private Optional<HistoryFileName> blockingFile = Optional.empty();

    HistoryReplay(RestoreFile restoreFile, boolean salvage) {
        this.restoreFile = restoreFile;
        this.salvage = salvage;
    }

    static boolean isCommit(ArchivedEntry entry) {
        // An unknown command must fail when it is applied, and not before the entries that precede it.
        return entry.type() == EntryType.COMMAND.code() && entry.payload().get() == Command.Kind.COMMIT_FILES.code();
    }

    /** Returns the files to download before the next entry is applied. The backup lacks those of a commit without effect. */
    List<HistoryFileName> filesNeededBy(ArchivedEntry next, ReplicatedState state) {
        if (!isCommit(next)) {
            return List.of();
        }
        CommitHistoryFiles commit = CommitHistoryFiles.decode(next.payload());
        HistoryManifest manifest = state.history().manifest();
        return manifest.accepts(commit, state.queues().trimIndex())
                ? pendingAmong(manifest.filesIn(HistoryFile.State.STAGED, commit.stagedIds()), state)
                : List.of();
    }

    /** Returns the live files that are neither downloaded nor lost, as after a checkpoint was installed. */
    List<HistoryFileName> pendingFiles(ReplicatedState state) {
        return state.localHistory().isComplete()
                ? List.of()
                : pendingAmong(state.localHistory().missingFiles(HistoryFile.State.LIVE), state);
    }

    private List<HistoryFileName> pendingAmong(List<HistoryFile> files, ReplicatedState state) {
        return files.stream()
                .filter(file -> !file.isOffloaded()
                        && !state.localHistory().directory().hasIntact(file.name())
                        && !isLost(file))
                .map(HistoryFile::name)
                .toList();
    }

    /** Returns the live files that a salvage could not read. */
    List<HistoryFile> lostFiles(ReplicatedState state) {
        return state.localHistory().missingFiles(HistoryFile.State.LIVE).stream()
                .filter(this::isLost)
                .toList();
    }

    private boolean isLost(HistoryFile file) {
        return salvage && restoreFile.record().getLostFilesList().contains(file.id());
    }

    /** Downloads a file. A salvage records a damaged one as lost. */
    void download(Timeline timeline, HistoryFileName name, ReplicatedState state) throws IOException {
        blockingFile = Optional.empty();
        try {
            state.localHistory().directory().install(name, timeline.history().read(name.toString()));
        } catch (DamagedObjectException e) {
            if (!salvage) {
                blockingFile = Optional.of(name);
                throw e;
            }
            log.error("the salvage continues without a history file reason={}", e.getMessage());
            restoreFile.update(record -> record.addLostFiles(name.id()));
        }
    }

    /** Returns whether a later checkpoint does without the file that has stopped the replay, which may have expired. */
    boolean isUnblockedBy(Timeline timeline, Checkpoint checkpoint, long appliedIndex) throws IOException {
        return blockingFile.isPresent()
                && checkpoint.index() > appliedIndex
                && !timeline.history()
                        .listedBy(checkpoint)
                        .contains(blockingFile.get().toString());
    }

    void onStoreReplaced() {
        blockingFile = Optional.empty();
    }
}
