package io.argosy.broker.leader.backup;

import io.argosy.archive.DamagedObjectException;
import io.argosy.archive.HistoryObjects;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.MissingObjects;
import io.argosy.broker.state.topic.TopicView;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the objects of offloaded files, on any replica. Thread-safe; methods block on the store. */
record OffloadedObjects(Archiver.Dependencies dependencies) {

    private static final Logger log = LoggerFactory.getLogger(OffloadedObjects.class);

    /** Installs a file in the cache. */
    void install(HistoryFileName name) throws IOException {
        try (HistoryDirectory.Draft draft =
                dependencies.state().localHistory().directory().cache().newDraft()) {
            download(name, draft);
            draft.publish(name);
        }
    }

    /**
     * Appends a file to an empty draft, and records whether its object is missing.
     *
     * @throws DamagedObjectException if the store has no intact copy
     */
    void download(HistoryFileName name, HistoryDirectory.Draft draft) throws IOException {
        HistoryObjects objects = dependencies.environment().archive().open().history();
        MissingObjects missing = dependencies.state().localHistory().missingObjects();
        try {
            objects.read(name.toString(), draft::append);
            missing.remove(name);
        } catch (DamagedObjectException damage) {
            requireBackup(objects, damage);
            if (dependencies.state().history().manifest().isLive(name)
                    && missing.add(name, damage.key() + " " + damage.problem())) {
                log.error("the only copy of offloaded messages is unreadable: {}", describe(name));
            }
            throw damage;
        }
    }

    /** A directory that is not mounted looks like one whose objects are deleted. */
    private static void requireBackup(HistoryObjects objects, DamagedObjectException damage) throws IOException {
        if (!objects.hasTimelines()) {
            throw new IOException(
                    "the store has no backup of this broker group. If its directory is not mounted, mount it. If backup.url is wrong, correct it",
                    damage);
        }
    }

    /** Describes a missing object and the messages in it, for operators. */
    String describe(HistoryFileName name) {
        ReplicatedState state = dependencies.state();
        MissingObjects missing = state.localHistory().missingObjects();
        return missing.causeOf(name).orElse("history file " + name + " is missing") + " ("
                + missing.describeOffsets(
                        name, id -> state.topics().topicIncludingDeleted(id).map(TopicView::name)) + ")";
    }

    /** Returns the live offloaded files that a listing of the store lacks. */
    List<HistoryFileName> unlistedFiles() throws IOException {
        // A file that becomes live during the listing may be absent from it.
        List<HistoryFile> files = dependencies.state().history().manifest().filesIn(HistoryFile.State.LIVE);
        Set<String> stored =
                dependencies.environment().archive().open().history().namesUnderAnyKey();
        return files.stream()
                .filter(file ->
                        file.isOffloaded() && !stored.contains(file.name().toString()))
                .map(HistoryFile::name)
                .toList();
    }
}
