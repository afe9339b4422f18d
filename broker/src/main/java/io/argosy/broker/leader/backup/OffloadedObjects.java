package io.argosy.broker.leader.backup;

import io.argosy.archive.ContentSink;
import io.argosy.archive.DamagedObjectException;
import io.argosy.archive.HistoryObjects;
import io.argosy.archive.MissingKeyException;
import io.argosy.broker.leader.backup.BackupEnvironment.ArchiveOpener;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.MissingObjects;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the objects of offloaded files, on any replica. A restored broker group also reads from its origin, and never writes there.
 * Thread-safe; methods block on the stores.
 */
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
     * @throws DamagedObjectException if all stores have responded, and none has an intact copy
     */
    void download(HistoryFileName name, HistoryDirectory.Draft draft) throws IOException {
        MissingObjects missing = dependencies.state().localHistory().missingObjects();
        try {
            readFromAnyStore(name, new ResumingSink(draft::append));
            missing.remove(name);
        } catch (DamagedObjectException damage) {
            if (dependencies.state().history().manifest().isLive(name)
                    && missing.add(name, damage.key() + " " + damage.problem())) {
                log.error("the only copy of offloaded messages is unreadable: {}", describe(name));
            }
            throw damage;
        }
    }

    private void readFromAnyStore(HistoryFileName name, ResumingSink sink) throws IOException {
        Optional<ArchiveOpener> origin = originOf(name);
        if (origin.isEmpty()) {
            readFromOnlyStore(name, sink);
            return;
        }
        IOException ownFailure = null;
        if (dependencies.environment().config().url().isPresent()) {
            try {
                // The store of a copy is empty until its backup is enabled.
                read(dependencies.environment().archive(), name, sink, !hasBackup());
                return;
            } catch (IOException e) {
                ownFailure = e;
            }
        }
        try {
            read(origin.get(), name, sink, false);
        } catch (DamagedObjectException damage) {
            throw ownFailure == null ? damage : ownFailure;
        } catch (IOException e) {
            String own = ownFailure == null || ownFailure instanceof DamagedObjectException
                    ? ""
                    : "backup.url: " + TaskSlot.describe(ownFailure) + "; ";
            String advice = e instanceof MissingKeyException
                    ? ""
                    : ". If that store is permanently lost, remove restore.from and restart the brokers";
            throw new IOException(own + "restore.from: " + TaskSlot.describe(e) + advice, e);
        }
    }

    private void readFromOnlyStore(HistoryFileName name, ResumingSink sink) throws IOException {
        try {
            read(dependencies.environment().archive(), name, sink, false);
        } catch (IOException e) {
            if (hasBackup()
                    || e instanceof DamagedObjectException
                    || dependencies.environment().origin().isPresent()) {
                throw e;
            }
            throw new IOException(
                    "this copy reads offloaded files from the backup of the original, so every replica needs that"
                            + " URL in restore.from. The attempt with backup.url failed: " + TaskSlot.describe(e),
                    e);
        }
    }

    /** @param mayBeEmpty false if a store without timelines is a failure, because a directory that is not mounted looks the same */
    private static void read(ArchiveOpener store, HistoryFileName name, ResumingSink sink, boolean mayBeEmpty)
            throws IOException {
        HistoryObjects objects = store.open().history();
        try {
            objects.read(name.toString(), sink.fromStart());
        } catch (DamagedObjectException damage) {
            if (!mayBeEmpty && !objects.hasTimelines()) {
                throw new IOException(
                        "the store has no backup of this broker group. If its directory is not mounted, mount it. If its URL is wrong, correct it",
                        damage);
            }
            throw damage;
        }
    }

    private boolean hasBackup() {
        return dependencies.state().backup().current().mode() != BackupState.Mode.OFF;
    }

    /** Returns empty unless the origin can have the file. */
    private Optional<ArchiveOpener> originOf(HistoryFileName name) {
        BackupConfig config = dependencies.environment().config();
        boolean precedesRestore =
                dependencies.state().restores().points().logIndexes().higher(name.id()) != null;
        return dependencies
                .environment()
                .origin()
                .filter(origin -> precedesRestore && !config.originUrl().equals(config.url()));
    }

    /** Passes each byte on once, although a second store begins again with the first. */
    private static final class ResumingSink {
        private final ContentSink target;
        private long deliveredBytes;
        private long position;

        ResumingSink(ContentSink target) {
            this.target = target;
        }

        ContentSink fromStart() {
            position = 0;
            return this::accept;
        }

        /** All stores divide a file into the same blocks. */
        private void accept(ByteBuffer block) throws IOException {
            position += block.remaining();
            if (position > deliveredBytes) {
                target.accept(block);
                deliveredBytes = position;
            }
        }
    }

    /** Describes a missing object and the messages in it, for operators. */
    String describe(HistoryFileName name) {
        ReplicatedState state = dependencies.state();
        MissingObjects missing = state.localHistory().missingObjects();
        return missing.causeOf(name).orElse("history file " + name + " is missing") + " ("
                + missing.describeOffsets(name, state.topics()::topicIncludingDeleted) + ")";
    }

    boolean hasRetainedMessages(HistoryFileName name) {
        ReplicatedState state = dependencies.state();
        HistoryFile file = state.history().manifest().files().get(name.id());
        return file != null && state.queues().historyUsage().retainedBytes(file) > 0;
    }

    /** Returns the live offloaded files that the listings of all stores lack. */
    List<HistoryFileName> unlistedFiles() throws IOException {
        // A file that becomes live during the listing may be absent from it.
        List<HistoryFileName> files = dependencies.state().history().manifest().filesIn(HistoryFile.State.LIVE).stream()
                .filter(HistoryFile::isOffloaded)
                .map(HistoryFile::name)
                .toList();
        List<HistoryFileName> unlisted = unlistedIn(dependencies.environment().archive(), files);
        Optional<ArchiveOpener> origin = unlisted.isEmpty() ? Optional.empty() : originOf(unlisted.get(0));
        return origin.isPresent() ? unlistedIn(origin.get(), unlisted) : unlisted;
    }

    private static List<HistoryFileName> unlistedIn(ArchiveOpener store, List<HistoryFileName> files)
            throws IOException {
        Set<String> stored = store.open().history().namesUnderAnyKey();
        return files.stream().filter(name -> !stored.contains(name.toString())).toList();
    }
}
