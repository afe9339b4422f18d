package io.argosy.broker.restore;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveException;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The offloaded files on which a promoted broker group could not rely, because neither {@code restore.from} nor {@code backup.url}
 * lists an unexpired object for them.
 *
 * @param storeProblems why a store may have some of the files nevertheless. If there is none, the files are known to be lost
 */
record UnreachableFiles(List<HistoryFile> files, List<String> storeProblems) {

    private static final Logger log = LoggerFactory.getLogger(UnreachableFiles.class);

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
            Archive archive = store.open();
            Set<String> stored = archive.history().namesUnderAnyKey();
            UnreachableFiles unlisted = without(stored::contains);
            if (!archive.history().hasTimelines()) {
                // A directory that is not mounted looks like one whose objects are deleted.
                return mayBeEmpty ? unlisted : unlisted.withProblem(key + " has no backup of this broker group");
            }
            UnreachableFiles rest = without(unexpiredFilesOf(archive).and(stored::contains));
            int expiredCount = rest.files.size() - unlisted.files.size();
            return expiredCount == 0
                    ? rest
                    : rest.withProblem(key + " still has " + expiredCount
                            + ", but they have expired, so the original may delete them at any time");
        } catch (IOException e) {
            return withProblem(key + " is unreadable: " + BackupReplayer.describeFailure(e));
        }
    }

    private static Predicate<String> unexpiredFilesOf(Archive archive) throws IOException {
        try {
            return archive.unexpiredHistoryFiles();
        } catch (ArchiveException e) {
            log.info("no history file expires while a part of the backup is unreadable reason={}", e.getMessage());
            return _ -> true;
        }
    }

    private UnreachableFiles without(Predicate<String> name) {
        return new UnreachableFiles(
                files.stream()
                        .filter(file -> !name.test(file.name().toString()))
                        .toList(),
                storeProblems);
    }

    private UnreachableFiles withProblem(String problem) {
        List<String> all = new ArrayList<>(storeProblems);
        all.add(problem);
        return new UnreachableFiles(files, all);
    }
}
