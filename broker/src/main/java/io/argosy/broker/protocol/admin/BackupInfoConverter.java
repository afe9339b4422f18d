package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.proto.v1.BackupGap;
import io.argosy.proto.v1.BackupInfo;

/** Converts the state of the backup to its form in admin responses. */
public final class BackupInfoConverter {

    private BackupInfoConverter() {}

    public static BackupInfo toProto(BackupState state, BackupConfig config, long nowMillis) {
        BackupProgress progress = state.progress();
        BackupInfo.Builder info = BackupInfo.newBuilder()
                .setState(
                        switch (state.mode()) {
                            case OFF -> BackupInfo.State.OFF;
                            case ON -> BackupInfo.State.STARTING;
                            case HANDING_OVER -> BackupInfo.State.HANDING_OVER;
                            case TAKEN_OVER -> BackupInfo.State.TAKEN_OVER;
                        })
                .setUrl(config.url().orElse(""))
                .setEncrypted(config.keyFile().isPresent())
                .setWindowMillis(state.window().toMillis())
                .setTimeline(state.timeline().map(own -> own.id().toString()).orElse(""))
                .setArchivedIndex(progress.archivedIndex())
                .setArchivedMillis(progress.archivedMillis())
                .setRestorableFromMillis(progress.restorableFromMillis())
                .setCheckpointMillis(progress.checkpointMillis())
                .setSizeBytes(progress.sizeBytes())
                .setVerifiedMillis(progress.verifiedMillis())
                .setDamage(progress.damage())
                .setNowMillis(nowMillis);
        state.gaps()
                .forEach(gap -> info.addGaps(BackupGap.newBuilder()
                        .setFirstIndex(gap.firstIndex())
                        .setLastIndex(gap.lastIndex())
                        .setFromMillis(gap.fromMillis())
                        .setUntilMillis(gap.untilMillis())
                        .setDeletedMillis(gap.deletedMillis())));
        return info.build();
    }
}
