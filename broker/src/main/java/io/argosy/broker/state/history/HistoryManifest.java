package io.argosy.broker.state.history;

import io.argosy.broker.log.HistoryFileName;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The history files at one log index. Immutable.
 *
 * @param movedIndex the log index up to which all retained messages are in live files; 0 until the first job
 * @param lastCommandIndex the log index of the last command that changed the manifest
 *
 * @param compactions the topics that can have gaps, by ID
 */
public record HistoryManifest(
        long movedIndex,
        long lastCommandIndex,
        HistoryFileSet fileSet,
        Map<Integer, CompactionProgress> compactions,
        Offloading offloading) {

    /** Returns the files by ID. With offloading, there are too many to visit them all in each check. */
    public NavigableMap<Long, HistoryFile> files() {
        return fileSet.all();
    }

    /** Returns the log index of the command that made the newest file live; 0 if there is none. */
    public long newestCommitIndex() {
        for (HistoryFile file : files().descendingMap().values()) {
            if (file.commitIndex() > 0) {
                return file.commitIndex();
            }
        }
        return 0;
    }

    public boolean isLive(HistoryFileName name) {
        HistoryFile file = files().get(name.id());
        return file != null && file.name().equals(name) && file.state() == HistoryFile.State.LIVE;
    }

    public CompactionProgress compactionOf(int topicId) {
        return Objects.requireNonNullElseGet(compactions.get(topicId), () -> CompactionProgress.none(topicId));
    }

    /** Returns the log index up to which the topic's retained messages are in live files. */
    public long movedIndexOf(int topicId) {
        CompactionProgress progress = compactions.get(topicId);
        return progress == null ? movedIndex : Math.max(movedIndex, progress.movedIndex());
    }

    /** Returns the files in a state, by ascending ID. */
    public List<HistoryFile> filesIn(HistoryFile.State state) {
        Map<Long, HistoryFile> candidates = state == HistoryFile.State.LIVE ? files() : fileSet.localOrTransient();
        return candidates.values().stream()
                .filter(file -> file.state() == state)
                .toList();
    }

    /** Returns the files in a state that are not offloaded, by ascending ID. */
    public List<HistoryFile> localFilesIn(HistoryFile.State state) {
        return fileSet.localOrTransient().values().stream()
                .filter(file -> file.state() == state && !file.isOffloaded())
                .toList();
    }

    /** Returns those of the files that are in a state. */
    public List<HistoryFile> filesIn(HistoryFile.State state, List<Long> ids) {
        return ids.stream()
                .flatMap(id -> Stream.ofNullable(files().get(id)))
                .filter(file -> file.state() == state)
                .toList();
    }

    /** Returns whether the command takes effect if it is applied next. */
    public boolean accepts(CommitHistoryFiles command, long trimIndex) {
        List<HistoryFile> staged = filesIn(HistoryFile.State.STAGED, command.stagedIds());
        return command.expectedTrimIndex() == trimIndex
                && command.expectedMovedIndex() == movedIndex
                && staged.size() == command.stagedIds().size()
                && (offloading.enabled() || staged.stream().noneMatch(HistoryFile::isOffloaded))
                && filesIn(HistoryFile.State.LIVE, command.retiredIds()).size()
                        == command.retiredIds().size();
    }

    /** Returns whether the file will never be needed again. That is not known of a file that a later command adds. */
    public boolean hasDropped(HistoryFileName name) {
        HistoryFile file = files().get(name.id());
        return name.id() <= lastCommandIndex
                && (file == null || !file.name().equals(name) || file.state() == HistoryFile.State.LOST);
    }
}
