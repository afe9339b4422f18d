package io.argosy.broker.leader.backup;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.InMemoryStore.Fault;
import io.argosy.archive.InMemoryStore.FaultPolicy;
import io.argosy.archive.InMemoryStore.Operation;
import io.argosy.archive.JournalHead;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.SampleArchive;
import io.argosy.archive.VerificationProgress;
import io.argosy.archive.VerificationReport;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.proto.v1.BackupInfo.State;
import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the leader uploads, expires and repairs history files. Their content is opaque here. */
final class HistoryBackupTest {

    private static final Duration SETTLE_TIME = ofSeconds(20);
    private static final FaultPolicy REJECTS_HISTORY = (operation, key) ->
            operation == Operation.CREATE && key.contains("/history/") ? Fault.DROP_REQUEST : Fault.NONE;

    @TempDir
    private Path directory;

    private final InMemoryStore store = new InMemoryStore();
    private ArchivingReplica replica;

    @BeforeEach
    void start() {
        replica = new ArchivingReplica(store, BackupConfig.DEFAULT, directory, List.of(), 0);
    }

    private Archive archive() {
        return new Archive(store, replica.keys, "g1");
    }

    private JournalHead head() throws IOException {
        return archive().currentTimeline().orElseThrow().head();
    }

    private long appliedIndex() {
        return replica.raft.status().appliedIndex();
    }

    private void enableBackup() {
        replica.configureBackup(Action.ENABLE, ofHours(1));
        replica.runFor(SETTLE_TIME);
    }

    private HistoryFileName move(String text, HistoryFileName... retired) throws IOException {
        ByteBuffer content = StandardCharsets.UTF_8.encode(text);
        var name = new HistoryFileName(appliedIndex() + 1, content.remaining(), LogEntry.crcOf(content));
        replica.commit(new AddHistoryFile(replica.nowMillis(), name.sizeBytes(), name.checksum(), 0, List.of()));
        replica.state.localHistory().directory().install(name, content);
        replica.commit(new CommitHistoryFiles(
                replica.nowMillis(),
                replica.state.queues().trimIndex(),
                replica.state.queues().movedIndex(),
                appliedIndex(),
                List.of(name.id()),
                Stream.of(retired).map(HistoryFileName::id).toList(),
                Optional.empty()));
        return name;
    }

    private void trimWholeLog() {
        long index = appliedIndex();
        var queues = replica.state.queues();
        replica.commit(new CommitHistoryFiles(
                replica.nowMillis(),
                queues.trimIndex(),
                queues.movedIndex(),
                index,
                List.of(),
                List.of(),
                Optional.empty()));
        replica.commit(new TrimLog(replica.nowMillis(), index));
    }

    private void drop(HistoryFileName name) throws IOException {
        replica.commit(new DropHistoryFile(replica.nowMillis(), name.id(), false));
        replica.state.localHistory().directory().delete(name);
    }

    private List<String> keysOf(HistoryFileName name) {
        return store.keys().stream()
                .filter(key -> key.contains(name.toString()))
                .toList();
    }

    private String download(HistoryFileName name) throws IOException {
        return StandardCharsets.UTF_8
                .decode(archive().history().read(name.toString()))
                .toString();
    }

    private VerificationReport verify(boolean read) throws IOException {
        return archive().verify(read, VerificationProgress.NONE);
    }

    @Test
    void entryIsBackedUpOnlyAfterTheFileThatItMakesLive() throws IOException {
        enableBackup();
        store.setFaults(REJECTS_HISTORY);
        HistoryFileName file = move("moved");
        replica.runFor(SETTLE_TIME);
        assertThat(head().lastPosition().index()).isLessThanOrEqualTo(file.id());
        assertThat(replica.status().getProblem()).contains("cannot upload a history file");

        store.setFaults(FaultPolicy.NONE);
        replica.runFor(SETTLE_TIME);

        assertThat(head().lastPosition().index()).isGreaterThan(file.id());
        assertThat(download(file)).isEqualTo("moved");
    }

    @Test
    void firstCheckpointWaitsForExistingFilesAndIsRetakenIfOneIsDropped() throws IOException {
        HistoryFileName dropped = move("dropped");
        HistoryFileName kept = move("kept");
        trimWholeLog();
        store.setFaults(REJECTS_HISTORY);
        enableBackup();
        assertThat(head().checkpoints()).isEmpty();

        drop(dropped);
        store.setFaults(FaultPolicy.NONE);
        replica.runFor(SETTLE_TIME);

        assertThat(archive().history().listedBy(head().checkpoints().get(0))).containsExactly(kept.toString());
        assertThat(download(kept)).isEqualTo("kept");
    }

    @Test
    void fileThatIsDroppedBeforeItsUploadBecomesAGap() throws IOException {
        enableBackup();
        store.setFaults(REJECTS_HISTORY);
        HistoryFileName first = move("first");
        replica.runFor(SETTLE_TIME);
        HistoryFileName second = move("second", first);
        trimWholeLog();
        drop(first);

        store.setFaults(FaultPolicy.NONE);
        replica.runFor(SETTLE_TIME);

        assertThat(head().gaps()).hasSize(1);
        assertThat(head().isRestorable(first.id() + 1)).isFalse();
        assertThat(head().isRestorable(head().lastPosition().index())).isTrue();
        assertThat(replica.status().getState()).isEqualTo(State.ARCHIVING);
        assertThat(download(second)).isEqualTo("second");
    }

    @Test
    void corruptLocalFileIsUploadedOnlyAfterItsRepair() throws IOException {
        enableBackup();
        HistoryFileName file = move("intact");
        Files.writeString(directory.resolve(HistoryDirectory.NAME).resolve(file.toString()), "broken");
        replica.runFor(SETTLE_TIME);
        HistoryDirectory local = replica.state.localHistory().directory();
        assertThat(local.corruptNames()).containsExactly(file);
        assertThat(keysOf(file)).isEmpty();

        local.install(file, StandardCharsets.UTF_8.encode("intact"));
        replica.runFor(SETTLE_TIME);

        assertThat(download(file)).isEqualTo("intact");
    }

    @Test
    void objectExpiresWithTheLastCheckpointOfAnyTimelineThatNeedsIt() throws IOException {
        enableBackup();
        HistoryFileName kept = move("kept");
        HistoryFileName dropped = move("dropped");
        replica.runFor(SETTLE_TIME);
        drop(dropped);
        replica.configureBackup(Action.RESET, Duration.ZERO);
        trimWholeLog();
        replica.runFor(SETTLE_TIME);
        assertThat(head().checkpoints().get(0).firstRequiredLogIndex()).isGreaterThan(dropped.id());
        assertThat(download(dropped)).as("the sealed timeline needs it").isEqualTo("dropped");

        replica.runFor(ofHours(3));

        assertThat(keysOf(dropped)).isEmpty();
        assertThat(download(kept)).isEqualTo("kept");
        assertThat(verify(true).problems()).isEmpty();
    }

    @Test
    void nothingExpiresWhileAnOpenTimelineHasNoCheckpoint() throws IOException {
        enableBackup();
        String orphan = new HistoryFileName(0, 1, 0).toString();
        archive().history().upload(orphan, List.of(ByteBuffer.allocate(1)));
        assertThat(archive().deleteExpiredHistory()).isEqualTo(1);
        archive().history().upload(orphan, List.of(ByteBuffer.allocate(1)));

        var _ = new SampleArchive(store, replica.keys, "g1", directory);

        assertThat(archive().deleteExpiredHistory()).isZero();
    }

    @Test
    void keyRotationReplacesTheObjectsOfLiveFiles() throws IOException {
        enableBackup();
        HistoryFileName file = move("moved");
        replica.runFor(SETTLE_TIME);

        replica.keys = ArchiveKeys.parse(SampleArchive.KEY + "\nunencrypted", "test");
        assertThat(download(file)).as("under the old key").isEqualTo("moved");
        replica.term++;
        replica.runFor(ofMinutes(61));

        assertThat(keysOf(file)).hasSize(1);
        replica.keys = SampleArchive.keys();
        assertThat(download(file)).isEqualTo("moved");
    }

    @Test
    void verificationReportsDamagedObjectsAndTheLeaderRepairsThem() throws IOException {
        HistoryFileName altered = move("altered");
        HistoryFileName missing = move("missing");
        enableBackup();
        String key = keysOf(altered).get(0);
        byte[] bytes = store.get(key, 0, ObjectStore.OBJECT_BYTES_MAX).orElseThrow();
        bytes[bytes.length - 1] ^= 1;
        store.overwrite(key, bytes);
        store.delete(keysOf(missing).get(0));

        assertThat(verify(false).problems()).singleElement().asString().contains(missing.toString(), "is missing");
        assertThat(verify(true).problems()).hasSize(2);
        assertThat(verify(true).timelines().get(0).periods()).isEmpty();

        replica.runFor(ofMinutes(65));

        assertThat(verify(true).problems()).isEmpty();
    }

    @Test
    void damagedFileOfALaterEntryEndsTheVerifiedPeriod() throws IOException {
        enableBackup();
        HistoryFileName file = move("truncated");
        replica.runFor(SETTLE_TIME);

        store.overwrite(keysOf(file).get(0), new byte[1]);

        assertThat(verify(false).problemCount()).isEqualTo(1);
        assertThat(verify(false).timelines().get(0).periods().get(0).to().index())
                .isEqualTo(file.id() - 1);
    }
}
