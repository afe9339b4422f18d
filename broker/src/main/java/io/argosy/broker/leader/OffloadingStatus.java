package io.argosy.broker.leader;

import io.argosy.broker.leader.backup.BackupOffloadStore;
import io.argosy.broker.leader.history.HistoryCache;
import io.argosy.broker.leader.retention.LogRetention;
import io.argosy.broker.leader.retention.SpaceMonitor;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.Offloading;
import io.argosy.proto.v1.OffloadingInfo;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Collects what this replica knows about offloading. Any thread may call it. It blocks on the state store if objects are missing. */
record OffloadingStatus(
        ReplicatedState state,
        HistoryCache cache,
        BackupOffloadStore store,
        LogRetention retention,
        SpaceMonitor space) {

    private static final int MISSING_FILES_LISTED_MAX = 3;

    /** Returns empty if offloading is off, and no file is offloaded. */
    Optional<OffloadingInfo> describe() {
        HistoryManifest manifest = state.history().manifest();
        Offloading offloading = manifest.offloading();
        if (!offloading.enabled() && manifest.fileSet().offloadedCount() == 0) {
            return Optional.empty();
        }
        List<HistoryFileName> missing = state.localHistory().missingObjects().names();
        return Optional.of(OffloadingInfo.newBuilder()
                .setEnabled(offloading.enabled())
                .setLimitBytes(offloading.limitBytes())
                .setLocalLogBytes(
                        offloading.localLogBytesWithin(space.lastLimits().localLimitBytes()))
                .setOffloadedBytes(manifest.fileSet().offloadedBytes())
                .setOffloadedFiles(manifest.fileSet().offloadedCount())
                .setCachedBytes(state.localHistory().directory().cache().sizeBytes())
                .setWaitingBytes(retention.bytesWaitingForOffload())
                .setProblem(store.problem()
                        .or(cache::problem)
                        .or(store::backupProblem)
                        .orElse(""))
                .setReadableUntilMillis(manifest.fileSet().offloadedCount() == 0 ? 0 : store.readableUntilMillis())
                .setMissingFiles(missing.size())
                .setMissing(missing.stream()
                        .limit(MISSING_FILES_LISTED_MAX)
                        .map(store::describeMissing)
                        .collect(Collectors.joining("; ")))
                .build());
    }
}
