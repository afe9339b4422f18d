package io.argosy.broker.leader.backup;

import io.argosy.archive.Archive;
import io.argosy.archive.JournalHead;
import io.argosy.archive.Timeline;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.backup.BackupState;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Tests the object store before a backup is enabled or a fence is lifted.
 * All replicas must use the same store and encryption key, and each
 * must be able to create and delete objects. The store must refuse to overwrite an object. The returned futures never
 * fail; they hold a description of the problem, if there is one.
 */
public final class StoreProbe {

    private final BackupEnvironment environment;
    private final Archiver.Dependencies dependencies;

    StoreProbe(Archiver.Dependencies dependencies) {
        this.environment = dependencies.environment();
        this.dependencies = dependencies;
    }

    /**
     * Runs the leader's part of the object store test. Writes a test object, asks the other replicas to look for that
     * object, and then deletes it. The test also fails if the store holds another cluster's active backup, or if
     * another cluster has taken over this broker group's backup.
     *
     * @param groupUuid the UUID of this broker group, which distinguishes its backup from those of other clusters
     * @param others asks the other replicas to call {@link #probeAsFollower} with the ID of the test object
     */
    public CompletableFuture<Optional<String>> probeAsLeader(
            UUID groupUuid, Function<UUID, CompletableFuture<Optional<String>>> others) {
        UUID probe = environment.ids().get();
        return runCheckAsync(() -> {
                    Archive archive = dependencies.openArchive();
                    archive.writeProbeObject(probe);
                    return foreignBackupProblem(archive, groupUuid);
                })
                .thenCompose(own -> own.isPresent() ? CompletableFuture.completedFuture(own) : others.apply(probe))
                .thenCompose(problem -> runCheckAsync(() -> {
                            dependencies.openArchive().deleteProbeObject(probe);
                            return Optional.empty();
                        })
                        .thenApply(deletion -> problem.or(() -> deletion)));
    }

    /** Reports another cluster's active backup or an unreadable one, which would make a restore ambiguous. */
    private Optional<String> foreignBackupProblem(Archive archive, UUID groupUuid) throws IOException {
        StoreOwners owners = StoreOwners.read(archive, groupUuid);
        if (!owners.readErrors().isEmpty()) {
            return Optional.of(
                    "a timeline is unreadable. " + owners.readErrors().get(0).getMessage()
                            + " If it cannot be repaired, set a new backup.url; or disable the backup, move the directory of"
                            + " that timeline out of the store, and enable the backup again");
        }
        owners.requireOwnership();
        return Optional.empty();
    }

    /**
     * Withdraws the hand-over mark from the current timeline. Success proves that no cluster has taken over, and that
     * no promotion that expects the mark can succeed.
     */
    CompletableFuture<Optional<String>> cancelHandOver(BackupState state) {
        return runCheckAsync(() -> {
            Archive archive = dependencies.openArchive();
            Optional<Timeline> timeline = state.timeline().isEmpty()
                    ? Optional.empty()
                    : archive.timeline(state.timeline().get().id());
            if (timeline.isEmpty()
                    || timeline.get().head().recordNumber() < state.progress().lastJournalRecordNumber()) {
                return Optional.of("the store lacks that timeline or its newest records; check backup.url");
            }
            JournalHead head = timeline.get().head();
            if (head.seal().isEmpty()) {
                head = archive.withdrawHandOverMark(
                        head.timeline(), dependencies.clock().millis());
            }
            return head.seal().map(seal -> "that timeline is sealed");
        });
    }

    /** Checks that the store lists every offloaded file, so that a new timeline in it is complete. */
    CompletableFuture<Optional<String>> checkOffloadedFiles() {
        if (dependencies.state().history().manifest().fileSet().offloadedCount() == 0) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return runCheckAsync(() -> {
            var objects = new OffloadedObjects(dependencies);
            List<HistoryFileName> unlisted = objects.unlistedFiles();
            if (unlisted.isEmpty()) {
                return Optional.empty();
            }
            String lack =
                    "it lacks " + unlisted.size() + (unlisted.size() == 1 ? " offloaded file" : " offloaded files");
            Optional<HistoryFileName> needed =
                    unlisted.stream().filter(objects::hasRetainedMessages).findFirst();
            if (needed.isEmpty()) {
                return Optional.of(
                        lack
                                + ", whose messages are deleted. Try again once retention has removed these files, or copy their objects to this store");
            }
            return Optional.of(
                    lack + ", which have no other copy; for example, "
                            + objects.describe(needed.get())
                            + ". Correct backup.url, or copy the objects to this store. If they are lost, delete their messages with 'argosy topic truncate'");
        });
    }

    /** Checks that this replica can see the leader's test object, and can write and delete its own. */
    public CompletableFuture<Optional<String>> probeAsFollower(UUID leaderProbe) {
        return runCheckAsync(() -> {
            Archive archive = dependencies.openArchive();
            if (!archive.hasProbeObject(leaderProbe)) {
                return Optional.of("the object that the leader wrote is not in "
                        + environment.config().url().orElse("its store")
                        + ". All replicas need the same bucket, or the same shared directory");
            }
            UUID own = environment.ids().get();
            archive.writeProbeObject(own);
            archive.deleteProbeObject(own);
            return Optional.empty();
        });
    }

    private CompletableFuture<Optional<String>> runCheckAsync(Callable<Optional<String>> check) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return check.call();
                    } catch (Exception | LinkageError e) {
                        return Optional.of(TaskSlot.describe(e));
                    }
                },
                environment.ioExecutor());
    }
}
