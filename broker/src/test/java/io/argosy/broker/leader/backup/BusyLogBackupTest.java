package io.argosy.broker.leader.backup;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.ChunkBuilder;
import io.argosy.archive.EntryReader;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.InMemoryStore.Fault;
import io.argosy.archive.JournalHead;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.proto.v1.BackupInfo.State;
import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The backup of a broker group whose log is full or grows quickly. */
final class BusyLogBackupTest {

    private static final Duration SETTLE_TIME = ofSeconds(12);
    private static final int ENTRY_BYTES = 50_000;

    private final InMemoryStore store = new InMemoryStore();
    private ArchivingReplica replica;

    @BeforeEach
    void start(@TempDir Path directory) {
        replica = new ArchivingReplica(store, BackupConfig.DEFAULT, directory, List.of(), 0);
    }

    private long appendFillerEntries(int bytes) {
        for (int written = 0; written < bytes; written += ENTRY_BYTES) {
            // The outcome of an unknown audit event fills the log without changing the state.
            long unknownEvent = Long.MAX_VALUE - replica.raft.status().lastIndex();
            replica.commit(new RecordAuditEvent(replica.nowMillis(), unknownEvent, ByteBuffer.allocate(ENTRY_BYTES)));
        }
        return replica.raft.status().appliedIndex();
    }

    private void enableBackup() {
        replica.configureBackup(Action.ENABLE, ofDays(2));
        replica.runFor(SETTLE_TIME);
    }

    @Test
    void logTrimDuringTheFirstUploadLeavesNoBackupGap() throws IOException {
        long oldIndex = appendFillerEntries(1);
        // The oldest entries stay unreadable until retention has deleted them.
        replica.raft.makeUnreadableUpTo(oldIndex);
        enableBackup();
        replica.commit(new TrimLog(replica.nowMillis(), oldIndex));
        replica.raft.makeUnreadableUpTo(0);

        long newIndex = appendFillerEntries(1);
        replica.runFor(SETTLE_TIME.multipliedBy(2));

        JournalHead head = new Archive(store, ArchiveKeys.NONE, "g1")
                .currentTimeline()
                .orElseThrow()
                .head();
        assertThat(replica.status().getState()).isEqualTo(State.ARCHIVING);
        assertThat(replica.status().getGapsList()).isEmpty();
        assertThat(head.gaps()).hasSize(1);
        assertThat(head.gapsEndingRestorablePeriods()).isEmpty();
        assertThat(head.restorablePeriods())
                .singleElement()
                .satisfies(period -> assertThat(period.to().index()).isGreaterThanOrEqualTo(newIndex));
    }

    @Test
    void uploadsAreThrottledWhileTheBackupIsCaughtUp() {
        enableBackup();

        long index = appendFillerEntries(1_000_000);
        replica.runFor(SETTLE_TIME);

        assertThat(replica.status().getArchivedIndex()).isGreaterThanOrEqualTo(index);
        assertThat(replica.uploadPauseCount)
                .as("three while hashing, three while writing")
                .isEqualTo(6);
    }

    @Test
    void onlyTheLastChunkOfAnUploadBacklogIsThrottled() {
        enableBackup();

        // Two full chunks, and a rest that is too small for a pause.
        long index = appendFillerEntries(16_900_000);
        replica.runFor(SETTLE_TIME);

        assertThat(replica.status().getArchivedIndex()).isGreaterThanOrEqualTo(index);
        assertThat(replica.uploadPauseCount)
                .as("the pauses of the second chunk")
                .isEqualTo(64);
    }

    @Test
    void bufferReuseDoesNotCorruptRetriedUploads() throws IOException {
        enableBackup();
        replica.raft.setCacheEnabled(false);
        long firstIndex = replica.raft.status().appliedIndex() + 1;
        Set<String> failedOnce = new HashSet<>();
        store.setFaults(
                (operation, key) -> key.contains("/log/") && failedOnce.add(key) ? Fault.DROP_REQUEST : Fault.NONE);

        long lastIndex = appendFillerEntries((ChunkPipeline.UPLOADS_MAX + 2) * ChunkBuilder.TARGET_BYTES);
        replica.runFor(SETTLE_TIME);

        assertThat(replica.raft.readBufferCount()).isEqualTo(ChunkPipeline.UPLOADS_MAX);
        EntryReader backup = new Archive(store, ArchiveKeys.NONE, "g1")
                .currentTimeline()
                .orElseThrow()
                .read(firstIndex, lastIndex, Runnable::run);
        long index = firstIndex;
        while (backup.next() instanceof EntryReader.Entries chunk) {
            for (ArchivedEntry entry : chunk.entries()) {
                LogEntry logged = replica.raft.log().readBlocking(index++, 1).get(0);
                assertThat(entry.payload()).isEqualTo(logged.payload());
            }
        }
        assertThat(index).isEqualTo(lastIndex + 1);
    }

    @Test
    void chunksOfOneSecondShareAJournalRecord() {
        enableBackup();
        long recordsBefore = countObjectKeysContaining("/journal/");
        long chunksBefore = countObjectKeysContaining("/log/");

        long index = 0;
        for (int i = 0; i < 3; i++) {
            index = appendFillerEntries(ChunkBuilder.TARGET_BYTES);
            replica.runFor(Duration.ofMillis(400));
        }
        replica.runFor(Duration.ofMillis(100));

        assertThat(replica.status().getArchivedIndex()).isEqualTo(index);
        assertThat(countObjectKeysContaining("/log/") - chunksBefore).isEqualTo(3);
        assertThat(countObjectKeysContaining("/journal/") - recordsBefore)
                .as("one record at once, and one a second later")
                .isEqualTo(2);
    }

    private long countObjectKeysContaining(String part) {
        return store.keys().stream().filter(key -> key.contains(part)).count();
    }

    @Test
    void uploadsAreNotThrottledDuringAHandOver() {
        enableBackup();

        appendFillerEntries(1_000_000);
        replica.configureBackup(Action.HAND_OVER, Duration.ZERO);
        replica.runFor(SETTLE_TIME);

        assertThat(replica.status().getState()).isEqualTo(State.HANDED_OVER);
        assertThat(replica.uploadPauseCount).isZero();
    }
}
