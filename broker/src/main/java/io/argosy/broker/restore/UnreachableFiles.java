package io.argosy.broker.restore;

import io.argosy.archive.HistoryObjects;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The offloaded files that a promoted broker group could not read now, because neither {@code restore.from} nor {@code backup.url}
 * lists them.
 *
 * @param storeProblems why stores could not be listed. If there is none, the files are known to be lost
 */
record UnreachableFiles(List<HistoryFile> files, List<String> storeProblems) {

    /** Blocks on the stores. */
    static UnreachableFiles find(HistoryManifest manifest, RestoringReplica.Dependencies dependencies) {
        List<HistoryFile> offloaded = manifest.filesIn(HistoryFile.State.LIVE).stream()
                .filter(HistoryFile::isOffloaded)
                .toList();
        var found = new UnreachableFiles(offloaded, List.of())
                .withoutFilesIn(dependencies.archive(), "restore.from", /* mayBeEmpty= */ false);
        Optional<ArchiveOpener> own = dependencies.separateBackupArchive();
        return own.isPresent() ? found.withoutFilesIn(own.get(), "backup.url", /* mayBeEmpty= */ true) : found;
    }

    private UnreachableFiles withoutFilesIn(ArchiveOpener store, String key, boolean mayBeEmpty) {
        if (files.isEmpty()) {
            return this;
        }
        try {
            HistoryObjects objects = store.open().history();
            Set<String> stored = objects.namesUnderAnyKey();
            var rest = new UnreachableFiles(
                    files.stream()
                            .filter(file -> !stored.contains(file.name().toString()))
                            .toList(),
                    storeProblems);
            // A directory that is not mounted looks like one whose objects are deleted.
            return mayBeEmpty || objects.hasTimelines()
                    ? rest
                    : rest.withProblem(key + " has no backup of this broker group");
        } catch (IOException e) {
            return withProblem(key + " is unreadable: " + BackupReplayer.describeFailure(e));
        }
    }

    private UnreachableFiles withProblem(String problem) {
        List<String> all = new ArrayList<>(storeProblems);
        all.add(problem);
        return new UnreachableFiles(files, all);
    }
}
