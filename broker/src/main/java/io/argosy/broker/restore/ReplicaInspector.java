package io.argosy.broker.restore;

import io.argosy.archive.Archive;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.proto.v1.ReplicaFacts;
import io.argosy.wire.access.UserSecretCipher;
import java.io.IOException;
import java.util.UUID;

/** Collects the facts about this replica that the checks of a promotion need. Thread-safe. */
record ReplicaInspector(RestoringReplica.Dependencies dependencies, BackupReplayer replayer) {

    static final String MISSING_BACKUP_URL_MESSAGE =
            "a take-over continues the backup, but backup.url is not set: set it to the value"
                    + " of restore.from and restart the replicas, which keep what they have replayed";

    ReplicaFacts inspect(InspectStandbyRequest request) {
        BackupReplayer.LogSize size = replayer.logSize();
        ClusterSettings keys = ClusterSettings.newBuilder()
                .addAllLockedKeys(request.getLockedKeysList())
                .build();
        return ReplicaFacts.newBuilder()
                .setStoreProblem(request.getProbe().isEmpty() ? "" : storeProblem(UUID.fromString(request.getProbe())))
                .setLogBytes(size.bytes())
                .setCapacityBytes(dependencies.capacity().logBytesMax(size.bytes(), size.reclaimableBytes()))
                .setCapacityFixed(dependencies.capacity().isFixed())
                .setUnlocksUsers(
                        UserSecretCipher.of(keys, dependencies.secret()).isPresent())
                .setClockMillis(dependencies.clock().millis()) // Read last, because the store may be slow.
                .build();
    }

    private String storeProblem(UUID probe) {
        if (dependencies.backupArchive().isEmpty()) {
            return MISSING_BACKUP_URL_MESSAGE;
        }
        try {
            Archive archive = dependencies.backupArchive().get().open();
            if (!archive.hasProbeObject(probe)) {
                return "its backup.url names another store. All replicas need the same bucket or shared directory";
            }
            UUID own = dependencies.newUuid();
            archive.writeProbeObject(own);
            archive.deleteProbeObject(own);
            return "";
        } catch (IOException e) {
            return "backup.url is unusable: " + BackupReplayer.describeFailure(e);
        }
    }
}
