package io.argosy.embedded;

import io.argosy.broker.BrokerConfig;
import io.argosy.broker.ReplicaRestore;
import io.argosy.broker.restore.PromotionRejectedException;
import io.argosy.broker.restore.PromotionReports;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.broker.restore.RestoringReplica;
import io.argosy.broker.restore.TransactionVerdict;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.PromotionCheck;
import io.argosy.proto.v1.PromotionReport;
import io.argosy.proto.v1.RestoreInfo;
import io.argosy.proto.v1.RestoreState;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.process.ComponentLifecycle;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Restores a stopped development cluster from its own backup. The new replicas are built in the subdirectory
 * {@code restoring}, which is renamed to {@code restored} when all are complete. Only then do they replace the old
 * replicas. A failed restore therefore changes nothing, and an interrupted one can be repeated.
 */
final class DevRestore {

    /** The subdirectory to which a restore moves the old replicas' data. */
    static final String PRE_RESTORE_DATA_DIR = "before-restore";

    private static final String RESTORING_DIR = "restoring";
    private static final String RESTORED_DIR = "restored";

    private final Path directory;
    private final Function<Path, List<BrokerConfig>> replicaConfigsForDirectory;

    /** @param replicaConfigsForDirectory returns the configurations of all replicas, with their data directories in the given directory */
    DevRestore(Path directory, Function<Path, List<BrokerConfig>> replicaConfigsForDirectory) {
        this.directory = directory;
        this.replicaConfigsForDirectory = replicaConfigsForDirectory;
    }

    /**
     * Restores all broker groups to the given time. Afterward, they keep writing to the same backup. The data from
     * after that time stays in the backup and can still be restored.
     *
     * @param progress receives a line for the user when the replay has advanced
     * @throws ServerStartException if the time cannot be restored, or the cluster is running
     */
    void restoreTo(Instant time, List<String> acceptedLosses, Consumer<String> progress) {
        try (ComponentLifecycle running = new ComponentLifecycle()) {
            for (BrokerConfig old : replicaConfigsForDirectory.apply(directory)) {
                if (Files.isDirectory(old.dataDir())) {
                    running.add("lock", new FileSystemDisk().lock(old.dataDir()));
                }
            }
            replayAndPromote(time, acceptedLosses, progress);
            deleteRecursively(directory.resolve(PRE_RESTORE_DATA_DIR));
            Files.move(directory.resolve(RESTORING_DIR), directory.resolve(RESTORED_DIR));
        } catch (Disk.StoreLockedException e) {
            throw new ServerStartException(
                    ExitCode.DATA_FOLDER_IN_USE, "the cluster in " + directory + " is running", e);
        } catch (IOException | PromotionRejectedException e) {
            throw new ServerStartException(ExitCode.START_FAILED, "the restore failed: " + e.getMessage(), e);
        }
    }

    private void replayAndPromote(Instant time, List<String> acceptedLosses, Consumer<String> progress)
            throws IOException, PromotionRejectedException {
        var request = PromoteStandbyRequest.newBuilder()
                .setTakeOver(true)
                .addAllAcceptedLosses(acceptedLosses)
                .build();
        Optional<String> failure;
        try (ComponentLifecycle running = new ComponentLifecycle()) {
            List<RestoringReplica> replicas = new ArrayList<>();
            SortedMap<String, RestoringReplica> firstOfEachGroup = new TreeMap<>();
            for (BrokerConfig config : replicaConfigsForDirectory.apply(directory.resolve(RESTORING_DIR))) {
                var restore =
                        new RestoreConfig(config.backup().url().orElseThrow(), Optional.of(time), Optional.empty());
                RestoringReplica replica = running.add("restore", ReplicaRestore.start(config, restore))
                        .replica();
                replicas.add(replica);
                if (config.replica() == config.replicas().firstKey()) {
                    firstOfEachGroup.put(config.group(), replica);
                }
            }
            failure = awaitReplay(replicas, progress);
            if (failure.isEmpty()) {
                failure = firstFailedPromotionCheck(firstOfEachGroup, request, progress);
            }
            if (failure.isEmpty()) {
                for (RestoringReplica replica : firstOfEachGroup.values()) {
                    var _ = replica.promote(request, PassedOnBy.getDefaultInstance());
                }
                replicas.forEach(replica -> replica.done().join());
            }
        }
        if (failure.isPresent()) {
            deleteRecursively(directory.resolve(RESTORING_DIR));
            throw new ServerStartException(ExitCode.START_FAILED, failure.get() + " The cluster is unchanged.");
        }
    }

    /**
     * Checks all broker groups before any is promoted, and returns the failed checks, if any.
     *
     * @throws ServerStartException if a check fails after an earlier attempt has sealed a backup. The new replicas must
     *     then be kept, because only they can continue that backup.
     */
    private static Optional<String> firstFailedPromotionCheck(
            SortedMap<String, RestoringReplica> groups, PromoteStandbyRequest request, Consumer<String> progress)
            throws IOException, PromotionRejectedException {
        SortedMap<String, PromotionReport> byGroup = new TreeMap<>();
        boolean sealed = false;
        for (var group : groups.entrySet()) {
            PromotionReport report = group.getValue().checkPromotion(request);
            byGroup.put(group.getKey(), report);
            sealed |= report.getFenced() || group.getValue().info().hasPromotion();
        }
        List<PromotionReport> reports = new ArrayList<>(byGroup.values());
        Optional<PromotionCheck> verdict = TransactionVerdict.of(byGroup);
        if (verdict.isPresent()) {
            reports.replaceAll(TransactionVerdict::otherChecksOf);
            reports.add(PromotionReports.reportOf(verdict.get()));
        }
        Optional<String> failure = reports.stream()
                .flatMap(report -> PromotionReports.describeFailures(report).stream())
                .findFirst();
        if (failure.isEmpty()) {
            reports.forEach(report -> PromotionReports.operatorNotices(report).forEach(progress));
            progress.accept(PromotionReports.KAFKA_APPLICATIONS_NOTICE);
        } else if (sealed) {
            throw new ServerStartException(
                    ExitCode.START_FAILED, failure.get() + "; " + PromotionReports.FENCED_NOTICE);
        }
        return failure.map(reason -> reason + ".");
    }

    /** Waits until all replicas have replayed the backup, or one has failed. Returns the failure, if any. */
    private static Optional<String> awaitReplay(List<RestoringReplica> replicas, Consumer<String> progress) {
        int shownPercent = 0;
        while (true) {
            int shown = shownPercent;
            List<RestoreInfo> infos = ConditionPoller.await(
                    "the replay to advance",
                    () -> Optional.of(replicas.stream()
                                    .map(RestoringReplica::info)
                                    .toList())
                            .filter(now -> firstRestoreError(now).isPresent() || progressPercent(now) > shown));
            int percent = progressPercent(infos);
            if (firstRestoreError(infos).isPresent() || percent == 100) {
                return firstRestoreError(infos);
            }
            if (percent / 10 > shownPercent / 10) {
                progress.accept("replayed " + percent + " % of the backup");
            }
            shownPercent = percent;
        }
    }

    private static int progressPercent(List<RestoreInfo> infos) {
        return infos.stream()
                .mapToInt(info -> info.hasPromotion() ? 100 : info.getPercent())
                .min()
                .orElseThrow();
    }

    private static Optional<String> firstRestoreError(List<RestoreInfo> infos) {
        return infos.stream()
                .filter(info -> info.getState() == RestoreState.RESTORE_STATE_FAILED)
                .map(RestoreInfo::getProblem)
                .findFirst();
    }

    /** Replaces the old replicas' data directories with the restored ones, if a completed restore has left any. */
    void installRestoredData() {
        Path restored = directory.resolve(RESTORED_DIR);
        try {
            for (BrokerConfig config : replicaConfigsForDirectory.apply(directory)) {
                Path relative = directory.relativize(config.dataDir());
                if (Files.exists(restored.resolve(relative))) {
                    if (Files.exists(config.dataDir())) {
                        move(
                                config.dataDir(),
                                directory.resolve(PRE_RESTORE_DATA_DIR).resolve(relative));
                    }
                    move(restored.resolve(relative), config.dataDir());
                }
            }
            deleteRecursively(restored);
        } catch (IOException e) {
            throw ServerStartException.cannotWrite(directory, e);
        }
    }

    private static void move(Path from, Path to) throws IOException {
        Files.createDirectories(to.resolveSibling(""));
        Files.move(from, to);
    }

    private static void deleteRecursively(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
