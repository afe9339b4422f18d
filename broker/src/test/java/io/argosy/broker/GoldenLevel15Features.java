package io.argosy.broker;

import static org.awaitility.Awaitility.await;

import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.BackupTimeline;
import io.argosy.broker.state.command.BeginBackupTimeline;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.RecordBackupProgress;
import io.argosy.broker.state.pending.PendingMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * Stores an example of each feature of level 15, for {@link GoldenWriter}. The replicas have no backup store, so these
 * are the only backup commands in the log.
 */
final class GoldenLevel15Features {

    static final UUID PARENT_TIMELINE = new UUID(15, 1);
    static final UUID TIMELINE = new UUID(15, 2);
    static final Duration RESTORE_WINDOW = Duration.ofDays(30);
    static final String CORRUPTION_TEXT = "an object is missing";

    private static final long INDEXES_SKIPPED_BY_RESTORE = 1L << 20;

    private final GoldenWriter writer;
    private final LocalCluster cluster;

    GoldenLevel15Features(GoldenWriter writer, LocalCluster cluster) {
        this.writer = writer;
        this.cluster = cluster;
    }

    /** Takes over a backup. Call it first, so that the writer's first trim leaves a gap. */
    void takeOverBackup() throws Exception {
        await().atMost(Duration.ofSeconds(60))
                .until(() -> cluster.broker(cluster.awaitLeader()).isAtLatestFeatureLevel());
        UUID group = cluster.broker(1).node().status().groupUuid().orElseThrow();
        writer.commit(new MarkRestored(GoldenWriter.now(), INDEXES_SKIPPED_BY_RESTORE, Optional.of(PARENT_TIMELINE)));
        writer.commit(new ConfigureBackup(GoldenWriter.now(), ConfigureBackup.Action.ALTER, RESTORE_WINDOW));
        writer.commit(new BeginBackupTimeline(GoldenWriter.now(), new BackupTimeline(TIMELINE, group, 0), 0));
    }

    /** Returns the ticket of a delayed message in the state. After {@link #takeOverBackup}, clients see another one. */
    static long storedPendingMessageTicket(Optional<String> recallHandle) {
        return recallHandle.flatMap(RecallHandle::decode).orElseThrow().delayedMessageTicket()
                - PendingMessage.ticket(INDEXES_SKIPPED_BY_RESTORE, 0);
    }

    /** Closes the gap, and leaves a failed verification. */
    void writeSampleData() throws Exception {
        long now = GoldenWriter.now();
        long index = cluster.broker(cluster.awaitLeader()).node().status().appliedIndex();
        writer.commit(new RecordBackupProgress(
                now, TIMELINE, false, new BackupProgress(9, index, now, index, now, now, 4096, now, CORRUPTION_TEXT)));
    }
}
