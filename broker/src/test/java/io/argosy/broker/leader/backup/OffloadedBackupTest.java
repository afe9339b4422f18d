package io.argosy.broker.leader.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.Checkpoint;
import io.argosy.archive.HistoryObjects;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.InMemoryStore.Fault;
import io.argosy.archive.InMemoryStore.FaultPolicy;
import io.argosy.archive.InMemoryStore.Operation;
import io.argosy.archive.JournalHead;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.SampleArchive;
import io.argosy.archive.Seal;
import io.argosy.archive.VerificationProgress;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.history.SetOffloading;
import io.argosy.proto.v1.BackupInfo.State;
import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** How the backup keeps, copies and reads the objects of offloaded files, on virtual time. Their content is opaque here. */
final class OffloadedBackupTest {

    private static final Duration SETTLE_TIME = ofSeconds(20);
    private static final Duration WINDOW = ofMinutes(30);
    private static final Duration CHECKPOINT_INTERVAL = ofMinutes(10);

    /** Expiry can be an hour behind the window. */
    private static final Duration EXPIRY_TIME = WINDOW.plus(ofHours(1)).plus(CHECKPOINT_INTERVAL.multipliedBy(2));

    /** Longer than one block of an object. */
    private static final String LONG_TEXT = "0123456".repeat(400_000);

    @TempDir
    private Path directory;

    private final InMemoryStore store = new InMemoryStore();
    private ArchivingReplica replica;

    @BeforeEach
    void start() {
        var config = new BackupConfig(
                        Optional.of("file:/own"),
                        Optional.empty(),
                        ofSeconds(5),
                        CHECKPOINT_INTERVAL,
                        0,
                        BackupConfig.S3.DEFAULT)
                .withOrigin(Optional.of("file:/origin"));
        replica = new ArchivingReplica(store, config, directory, List.of(), 0);
        replica.commit(new SetOffloading(replica.nowMillis(), new Offloading(true, 0, 0)));
    }

    private Archive archive() {
        return new Archive(store.withFaults(FaultPolicy.NONE), replica.keys, "g1");
    }

    private JournalHead head() throws IOException {
        return archive().currentTimeline().orElseThrow().head();
    }

    private HistoryDirectory cache() {
        return replica.state.localHistory().directory().cache();
    }

    private List<HistoryFileName> missingFiles() {
        return replica.state.localHistory().missingObjects().names();
    }

    private long readableUntilMillis() {
        return replica.archiver.offloadStore().readableUntilMillis();
    }

    private void enableBackup() {
        replica.configureBackup(Action.ENABLE, WINDOW);
        replica.runFor(SETTLE_TIME);
    }

    private static FaultPolicy inHistory(Operation wanted, Fault fault) {
        return (operation, key) -> operation == wanted && key.contains("/history/") ? fault : Fault.NONE;
    }

    private HistoryFileName stage(String text) throws IOException {
        ByteBuffer content = UTF_8.encode(text);
        var name = new HistoryFileName(
                replica.raft.status().appliedIndex() + 1, content.remaining(), LogEntry.crcOf(content));
        replica.commit(new AddHistoryFile(replica.nowMillis(), name.sizeBytes(), name.checksum(), 0, List.of(), true));
        cache().install(name, content);
        return name;
    }

    private CompletableFuture<Void> upload(HistoryFileName name) {
        return settled(replica.archiver.offloadStore().upload(name));
    }

    private <T> CompletableFuture<T> settled(CompletableFuture<T> future) {
        replica.runFor(SETTLE_TIME);
        assertThat(future).isDone();
        return future;
    }

    private long commitFiles(List<HistoryFileName> staged, HistoryFileName... retired) {
        long index = replica.raft.status().appliedIndex();
        replica.commit(new CommitHistoryFiles(
                replica.nowMillis(),
                replica.state.queues().trimIndex(),
                replica.state.queues().movedIndex(),
                index,
                staged.stream().map(HistoryFileName::id).toList(),
                Stream.of(retired).map(HistoryFileName::id).toList(),
                Optional.empty()));
        return index;
    }

    private void trimWholeLog() {
        long index = commitFiles(List.of());
        replica.runFor(SETTLE_TIME);
        replica.commit(new TrimLog(replica.nowMillis(), index));
    }

    private HistoryFileName offload(String text, HistoryFileName... retired) throws IOException {
        HistoryFileName name = stage(text);
        upload(name).join();
        commitFiles(List.of(name), retired);
        cache().delete(name);
        return name;
    }

    private void drop(HistoryFileName name) {
        replica.commit(new DropHistoryFile(replica.nowMillis(), name.id(), false));
    }

    /** Reads a file as the cache does. */
    private String download(HistoryFileName name) throws IOException {
        settled(replica.archiver.offloadStore().download(name)).join();
        String text = UTF_8.decode(cache().read(name, 0, name.sizeBytes())).toString();
        cache().delete(name);
        return text;
    }

    private static List<String> keysOf(InMemoryStore in, HistoryFileName name) {
        return in.keys().stream().filter(key -> key.contains(name.toString())).toList();
    }

    private byte[] objectOf(String key) throws IOException {
        return store.get(key, 0, ObjectStore.OBJECT_BYTES_MAX).orElseThrow();
    }

    private String requestReset() {
        var outcome = settled(replica.requestBackupChange(Action.RESET, false)).join();
        return ((Outcome.Done<Optional<String>>) outcome).result().orElse("");
    }

    /** Turns the replica into a copy, whose files are only in the origin. Any write to the origin then fails the test. */
    private List<HistoryFileName> restoreAsCopy(String... texts) throws IOException {
        var _ = new SampleArchive(replica.origin, replica.keys, "g1", directory);
        HistoryObjects objects = new Archive(replica.origin, replica.keys, "g1").history();
        List<HistoryFileName> names = new ArrayList<>();
        for (String text : texts) {
            HistoryFileName name = stage(text);
            objects.upload(name.toString(), List.of(UTF_8.encode(text)));
            cache().delete(name);
            names.add(name);
        }
        commitFiles(names);
        replica.commit(new MarkRestored(replica.nowMillis(), MarkRestored.TICKET_SHIFT_MIN, Optional.empty()));
        replica.origin.setFaults((operation, key) -> {
            assertThat(operation).isIn(Operation.GET, Operation.LIST);
            return Fault.NONE;
        });
        return names;
    }

    /** <a href="https://github.com/milvus-io/milvus/issues/21731">A collector that trusted an incomplete list.</a> */
    @Test
    void failedUploadEndsTheOnesThatWaitBehindIt() throws IOException {
        enableBackup();
        List<HistoryFileName> staged = List.of(stage("a"), stage("b"), stage("c"), stage("d"));
        store.setFaults(inHistory(Operation.CREATE, Fault.DROP_REQUEST));

        var uploads =
                staged.stream().map(replica.archiver.offloadStore()::upload).toList();
        replica.runFor(SETTLE_TIME);

        assertThatThrownBy(uploads.getFirst()::join).hasCauseInstanceOf(IOException.class);
        assertThatThrownBy(uploads.getLast()::join).hasCauseInstanceOf(CancellationException.class);
    }

    @Test
    void uploadThatHangsFailsAndIsReported() throws IOException {
        enableBackup();
        HistoryFileName name = stage("a");
        var hasHung = new AtomicBoolean();
        store.setFaults((operation, key) -> {
            if (operation == Operation.CREATE && key.contains("/history/") && !hasHung.getAndSet(true)) {
                replica.runFor(ofMinutes(4));
            }
            return Fault.NONE;
        });

        assertThat(upload(name)).isCompletedExceptionally();
        assertThat(replica.archiver.offloadStore().problem()).get().asString().contains("has not finished an upload");
    }

    @Test
    void garbageCollectionSparesFilesThatOnlyTheManifestLists() throws IOException {
        enableBackup();
        HistoryFileName retired = offload("retired");
        HistoryFileName dropped = offload("dropped");
        HistoryFileName live = offload("live", retired);
        HistoryFileName staged = stage("staged");
        upload(staged).join();
        drop(dropped);
        trimWholeLog();

        replica.runFor(EXPIRY_TIME);

        assertThat(archive().history().listedBy(head().checkpoints().get(0))).containsExactly(live.toString());
        assertThat(archive().history().storedNames())
                .containsExactlyInAnyOrder(retired.toString(), live.toString(), staged.toString());
    }

    @Test
    void garbageCollectionReadsOneListAndKeepsTheFilesOfEveryCheckpoint() throws IOException {
        enableBackup();
        List<HistoryFileName> files = new ArrayList<>();
        for (int round = 0; round < 14; round++) {
            files.add(offload("file " + round));
            if (round >= 2) {
                drop(files.get(round - 2));
            }
            if (round % 3 == 0) {
                trimWholeLog();
            }
            replica.runFor(CHECKPOINT_INTERVAL);
            for (Checkpoint checkpoint : head().checkpoints()) {
                assertThat(archive().history().storedNames())
                        .containsAll(archive().history().listedBy(checkpoint));
            }
        }
        assertThat(keysOf(store, files.get(0))).isEmpty();

        List<String> manifests = new ArrayList<>();
        InMemoryStore observed = store.withFaults((operation, key) -> {
            if (key.contains("/manifest/")) {
                manifests.add(key);
            }
            return Fault.NONE;
        });
        assertThat(new Archive(observed, replica.keys, "g1").deleteExpiredHistory())
                .isZero();
        assertThat(head().checkpoints()).hasSizeGreaterThan(2);
        assertThat(manifests).hasSize(1);
    }

    /** <a href="https://github.com/apache/pulsar/pull/21686">A cleanup after an unknown outcome.</a> */
    @ParameterizedTest
    @EnumSource(names = {"DROP_RESPONSE", "DELAY"})
    void uploadWithAnUnknownOutcomeRemovesNothing(Fault fault) throws IOException {
        enableBackup();
        HistoryFileName file = stage("uncertain");
        store.setFaults((operation, key) -> {
            assertThat(operation == Operation.DELETE && key.contains("/history/"))
                    .isFalse();
            return inHistory(Operation.CREATE, fault).faultOf(operation, key);
        });
        assertThat(upload(file)).isCompletedExceptionally();
        store.runDelayedRequests();
        assertThat(keysOf(store, file)).hasSize(1);

        store.setFaults(inHistory(Operation.GET, Fault.DROP_REQUEST));
        assertThat(upload(file)).as("a failed read of the existing object").isCompletedExceptionally();
        assertThat(keysOf(store, file)).hasSize(1);

        store.setFaults(FaultPolicy.NONE);
        upload(file).join();
        commitFiles(List.of(file));
        cache().delete(file);
        assertThat(download(file)).isEqualTo("uncertain");
    }

    /** <a href="https://github.com/apache/kafka/pull/16959">Failed copies that stayed, and counted against the limit.</a> */
    @Test
    void objectOfAFailedJobIsNotCountedAndExpires() throws IOException {
        enableBackup();
        HistoryFileName file = stage("orphan");
        store.setFaults(inHistory(Operation.CREATE, Fault.DELAY));
        assertThat(upload(file)).isCompletedExceptionally();
        assertThat(replica.state.history().manifest().fileSet().offloadedBytes())
                .isZero();
        drop(file);
        store.setFaults(FaultPolicy.NONE);
        store.runDelayedRequests();
        assertThat(keysOf(store, file)).hasSize(1);
        trimWholeLog();

        replica.runFor(EXPIRY_TIME);

        assertThat(keysOf(store, file)).isEmpty();
    }

    /** <a href="https://github.com/AutoMQ/automq/issues/400">A timeout that was taken for absence.</a> */
    @ParameterizedTest
    @EnumSource(names = {"GET", "LIST"})
    void failedRequestIsNoMissingObject(Operation failing) throws IOException {
        enableBackup();
        HistoryFileName file = offload("under the old key");
        replica.keys = ArchiveKeys.parse(SampleArchive.KEY + "\nunencrypted", "test");
        replica.term++;
        store.setFaults(inHistory(failing, Fault.DROP_REQUEST));

        assertThatThrownBy(() -> download(file)).hasMessageContaining("injected fault");
        replica.runFor(CHECKPOINT_INTERVAL.multipliedBy(2));

        assertThat(missingFiles()).isEmpty();
        store.setFaults(FaultPolicy.NONE);
        assertThat(download(file)).isEqualTo("under the old key");
    }

    /** Leaves an empty store that accepts writes, like the mount point of a directory. */
    private void unmountStore() throws IOException {
        for (String key : store.keys()) {
            store.delete(key);
        }
    }

    @Test
    void uploadToTheMountPointOfAnUnmountedStoreFails() throws IOException {
        enableBackup();
        HistoryFileName file = stage("only copy");

        unmountStore();

        assertThat(upload(file)).isCompletedExceptionally();
    }

    @Test
    void logEntriesInTheMountPointOfAnUnmountedStoreMakeNoObjectMissing() throws IOException {
        enableBackup();
        HistoryFileName file = offload("hidden");
        unmountStore();
        store.setFaults((operation, key) -> key.contains("/journal/") ? Fault.DROP_REQUEST : Fault.NONE);
        commitFiles(List.of());
        replica.runFor(SETTLE_TIME);
        store.setFaults(FaultPolicy.NONE);
        assertThat(store.keys()).anyMatch(key -> key.contains("/log/"));

        assertThatThrownBy(() -> download(file)).hasMessageContaining("no backup of this broker group");
        assertThat(missingFiles()).isEmpty();
    }

    @Test
    void keyRotationDeletesTheOldObjectOnlyAfterTheNewOneIsIntact() throws IOException {
        enableBackup();
        HistoryFileName file = offload("rotated");
        List<String> oldKeys = keysOf(store, file);
        replica.keys = ArchiveKeys.parse(SampleArchive.KEY + "\nunencrypted", "test");
        replica.term++;
        store.setFaults(inHistory(Operation.CREATE, Fault.DROP_REQUEST));
        replica.runFor(CHECKPOINT_INTERVAL.multipliedBy(2));
        assertThat(keysOf(store, file)).isEqualTo(oldKeys);
        assertThat(download(file)).isEqualTo("rotated");

        store.setFaults(FaultPolicy.NONE);
        replica.runFor(ofHours(1));

        assertThat(keysOf(store, file)).hasSize(1).doesNotContainAnyElementsOf(oldKeys);
        replica.keys = SampleArchive.keys();
        assertThat(download(file)).isEqualTo("rotated");
    }

    /** During a rotation, two leaders can each regard the other's object as superseded. */
    @Test
    void deposedLeaderStopsDeletingSupersededObjects() throws IOException {
        enableBackup();
        HistoryFileName file = offload("rotated");
        replica.keys = ArchiveKeys.parse(SampleArchive.KEY + "\nunencrypted", "test");
        replica.term++;
        replica.runFor(ofMinutes(45));
        long checkpointIndex = newestCheckpointIndex();
        store.setFaults((operation, key) -> {
            boolean checksNewObject = operation == Operation.GET
                    && key.contains(file.toString())
                    && keysOf(store, file).size() == 2
                    && newestCheckpointIndex() > checkpointIndex;
            if (checksNewObject) {
                store.setFaults(FaultPolicy.NONE);
                replica.ioStalled = true;
                replica.term++;
                replica.runFor(ofSeconds(1));
            }
            return Fault.NONE;
        });

        replica.runFor(CHECKPOINT_INTERVAL.multipliedBy(3));

        assertThat(replica.ioStalled).isTrue();
        assertThat(keysOf(store, file)).hasSize(2);
    }

    @Test
    void lateDeletionByALeaderWithAnotherOrderOfKeysLeavesACopy() throws IOException {
        enableBackup();
        HistoryFileName file = offload("rotated");
        replica.keys = ArchiveKeys.parse(SampleArchive.KEY + "\nunencrypted", "test");
        replica.term++;
        store.setFaults(inHistory(Operation.DELETE, Fault.DELAY));
        replica.runFor(ofHours(1).plus(CHECKPOINT_INTERVAL.multipliedBy(2)));

        store.setFaults(FaultPolicy.NONE);
        replica.keys = ArchiveKeys.parse("unencrypted\n" + SampleArchive.KEY, "test");
        replica.term++;
        replica.runFor(CHECKPOINT_INTERVAL.multipliedBy(2));
        store.runDelayedRequests();

        assertThat(keysOf(store, file)).hasSize(1);
        assertThat(download(file)).isEqualTo("rotated");
    }

    /** Appends a quarter of the log bytes that cause a checkpoint, several times. */
    private void growLog(int quarters) {
        for (int i = 0; i < quarters; i++) {
            replica.commit(replica.dataCommand(ArchivingReplica.CHECKPOINT_LOG_BYTES / 4));
            replica.runFor(ofSeconds(10));
        }
    }

    @Test
    void growthOfTheLogCausesCheckpointsOnlyWithOffloading() throws IOException {
        enableBackup();
        growLog(3);
        assertThat(head().checkpoints()).hasSize(1);
        growLog(9);
        assertThat(head().checkpoints()).hasSize(4);

        replica.commit(new SetOffloading(replica.nowMillis(), Offloading.OFF));
        growLog(8);

        assertThat(head().checkpoints()).hasSize(4);
    }

    @Test
    void newLeaderCountsTheLogSinceThePreviousCheckpoint() throws IOException {
        enableBackup();
        growLog(3);
        replica.term++;
        growLog(3);

        assertThat(head().checkpoints()).hasSize(2);
    }

    @Test
    void largeCheckpointsAreTakenLessOften() throws IOException {
        replica.snapshotPaddingBytes = ArchivingReplica.CHECKPOINT_LOG_BYTES * 3 / 10;
        enableBackup();
        growLog(11);
        assertThat(head().checkpoints()).hasSize(1);
        growLog(2);

        assertThat(head().checkpoints()).hasSize(2);
    }

    @Test
    void intermediateCheckpointsListNoFilesAndPostponeNoRegularOne() throws IOException {
        enableBackup();
        HistoryFileName file = offload("listed");
        store.delete(keysOf(store, file).get(0));
        List<String> listings = new ArrayList<>();
        List<String> manifestReads = new ArrayList<>();
        store.setFaults((operation, key) -> {
            if (operation == Operation.LIST && key.contains("/history/")) {
                listings.add(key);
            } else if (operation == Operation.GET && key.contains("/manifest/")) {
                manifestReads.add(key);
            }
            return Fault.NONE;
        });

        growLog(40);
        assertThat(head().checkpoints()).hasSize(11);
        assertThat(archive().history().listedBy(head().checkpoints().getLast())).containsExactly(file.toString());
        assertThat(listings).isEmpty();

        growLog(24);
        assertThat(missingFiles()).containsExactly(file);

        String early = head().checkpoints().get(2).manifest().key();
        manifestReads.clear();
        listings.clear();
        growLog(64);
        assertThat(listings).isNotEmpty();
        assertThat(manifestReads).as("a later expiry").doesNotContain(early);
    }

    private long newestCheckpointIndex() {
        try {
            List<Checkpoint> checkpoints = head().checkpoints();
            return checkpoints.get(checkpoints.size() - 1).index();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void checkpointCompletesWithoutAMissingObjectAndNoticesItsReturn() throws IOException {
        enableBackup();
        HistoryFileName file = offload("lost");
        String key = keysOf(store, file).get(0);
        byte[] object = objectOf(key);
        store.delete(key);

        replica.runFor(CHECKPOINT_INTERVAL.multipliedBy(2));

        assertThat(newestCheckpointIndex()).isGreaterThan(file.id());
        assertThat(replica.status().getState()).isEqualTo(State.ARCHIVING);
        assertThat(missingFiles()).containsExactly(file);
        assertThat(archive().verify(false, VerificationProgress.NONE).problems())
                .singleElement()
                .asString()
                .contains(file.toString(), "is missing");

        store.overwrite(key, object);
        replica.runFor(CHECKPOINT_INTERVAL.multipliedBy(2));

        assertThat(missingFiles()).isEmpty();
        assertThat(archive().verify(true, VerificationProgress.NONE).problems()).isEmpty();
    }

    /** <a href="https://github.com/kopia/kopia/issues/3492">Later snapshots that did not upload a lost object again.</a> */
    @Test
    void lostAndAlteredObjectsAreUploadedAgainFromTheCache() throws IOException {
        enableBackup();
        HistoryFileName lost = offload("lost");
        HistoryFileName altered = offload("altered");
        cache().install(lost, UTF_8.encode("lost"));
        cache().install(altered, UTF_8.encode("altered"));
        store.delete(keysOf(store, lost).get(0));
        String key = keysOf(store, altered).get(0);
        byte[] object = objectOf(key);
        object[object.length - 1] ^= 1;
        store.overwrite(key, object);

        replica.runFor(CHECKPOINT_INTERVAL.multipliedBy(2));
        assertThat(keysOf(store, lost)).hasSize(1);
        assertThat(missingFiles()).isEmpty();
        assertThat(archive().verify(true, VerificationProgress.NONE).problems()).hasSize(1);
        replica.runFor(ofHours(1));

        assertThat(archive().verify(true, VerificationProgress.NONE).problems()).isEmpty();
    }

    @Test
    void anotherStoreIsNoLossAndAcceptsAResetOnlyWithAllObjects() throws IOException {
        enableBackup();
        HistoryFileName file = offload("moved");
        String key = keysOf(store, file).get(0);
        byte[] object = objectOf(key);
        for (String each : store.keys()) {
            store.delete(each);
        }
        replica.term++;

        assertThatThrownBy(() -> download(file)).hasMessageContaining("no backup of this broker group");
        assertThat(missingFiles()).isEmpty();
        assertThat(replica.status().getState()).isEqualTo(State.DIVERGED);
        assertThat(readableUntilMillis()).as("no other cluster deletes").isZero();
        assertThat(requestReset()).contains("lacks 1 offloaded file").doesNotContain("truncate");

        store.overwrite(key, object);
        assertThat(requestReset()).isEmpty();
        trimWholeLog();
        replica.runFor(EXPIRY_TIME);

        assertThat(replica.status().getState()).isEqualTo(State.ARCHIVING);
        assertThat(download(file)).isEqualTo("moved");
    }

    @Test
    void repeatedResetUsesAListingThatOutlastedTheFirstRequest() throws IOException {
        enableBackup();
        offload("one of very many");
        store.setFaults((operation, key) -> {
            if (operation == Operation.LIST && key.contains("/history/")) {
                replica.runFor(ofSeconds(10));
            }
            return Fault.NONE;
        });

        assertThat(requestReset()).contains("try again");
        assertThat(requestReset()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"RESET", "TAKE_OVER"})
    void originalReportsWhenItsSuccessorMayDeleteItsFiles(Seal.Reason reason) throws IOException {
        enableBackup();
        offload("shared");
        replica.runFor(SETTLE_TIME);
        assertThat(readableUntilMillis()).isZero();
        long lastSharedMillis = head().lastPosition().timeMillis();

        archive().seal(head().timeline(), new Seal(reason, new UUID(7, 7), replica.nowMillis()));
        replica.runFor(ofMinutes(5));

        assertThat(readableUntilMillis() - WINDOW.toMillis()).isBetween(lastSharedMillis - 60_000, lastSharedMillis);
    }

    /** <a href="https://github.com/redpanda-data/redpanda/pull/6683">Deletions that must spare the source of a read replica.</a> */
    @Test
    void copyWithItsOwnBackupCopiesItsFilesAndNeverChangesTheOrigin() throws IOException {
        List<HistoryFileName> files = restoreAsCopy("kept", "dropped");
        List<String> originKeys = replica.origin.keys();
        assertThat(download(files.get(0))).isEqualTo("kept");
        assertThat(readableUntilMillis()).isPositive();

        enableBackup();
        assertThat(readableUntilMillis()).isZero();
        assertThat(archive().history().storedNames()).hasSize(2);
        drop(files.get(1));
        trimWholeLog();
        replica.runFor(EXPIRY_TIME.plus(ofHours(1)));

        assertThat(archive().history().storedNames())
                .containsExactly(files.get(0).toString());
        assertThat(replica.origin.keys()).isEqualTo(originKeys);
        replica.origin.setFaults((operation, key) -> Fault.DROP_REQUEST);
        assertThat(download(files.get(0))).isEqualTo("kept");
    }

    @Test
    void fileOfACopyIsMissingOnlyIfBothStoresSaySo() throws IOException {
        HistoryFileName file = restoreAsCopy("expired").get(0);
        replica.origin
                .withFaults(FaultPolicy.NONE)
                .delete(keysOf(replica.origin, file).get(0));

        store.setFaults((operation, key) -> Fault.DROP_REQUEST);
        assertThatThrownBy(() -> download(file)).hasMessageContaining("injected fault");
        store.setFaults(FaultPolicy.NONE);
        replica.origin.setFaults((operation, key) -> Fault.DROP_REQUEST);
        assertThatThrownBy(() -> download(file)).hasMessageContaining("restore.from: injected fault");
        assertThat(missingFiles()).isEmpty();

        replica.origin.setFaults(FaultPolicy.NONE);
        assertThatThrownBy(() -> download(file)).hasMessageContaining("is missing");
        assertThat(missingFiles()).containsExactly(file);
    }

    @Test
    void copyThatLacksAKeyOfItsOriginIsNotToldToAbandonIt() throws IOException {
        replica.keys = SampleArchive.keys();
        HistoryFileName file = restoreAsCopy("encrypted").get(0);
        replica.keys = ArchiveKeys.NONE;

        assertThatThrownBy(() -> download(file))
                .hasMessageContaining("is encrypted with the key")
                .hasMessageNotContaining("remove restore.from");
        assertThat(missingFiles()).isEmpty();
    }

    @Test
    void firstCheckpointOfACopyWaitsForAnUnreachableOrigin() throws IOException {
        restoreAsCopy("remote");
        replica.origin.setFaults((operation, key) -> Fault.DROP_REQUEST);
        enableBackup();
        assertThat(replica.status().getState()).isEqualTo(State.FAILING);
        assertThat(replica.status().getProblem()).contains("restore.from");
        assertThat(readableUntilMillis()).isPositive();

        replica.origin.setFaults(FaultPolicy.NONE);
        assertThat(requestReset()).as("the origin has the file").isEmpty();

        assertThat(replica.status().getState()).isEqualTo(State.ARCHIVING);
    }

    @Test
    void originSuppliesTheRestOfADamagedObjectButIsNotAskedForNewerFiles() throws IOException {
        HistoryFileName file = restoreAsCopy(LONG_TEXT).get(0);
        enableBackup();
        String key = keysOf(store, file).get(0);
        byte[] object = objectOf(key);
        object[object.length - 1] ^= 1;
        store.overwrite(key, object);
        assertThat(download(file).equals(LONG_TEXT)).isTrue();

        HistoryFileName newer = offload("newer");
        store.delete(keysOf(store, newer).get(0));
        replica.origin.setFaults((operation, any) -> Fault.DROP_REQUEST);

        assertThatThrownBy(() -> download(newer)).hasMessageContaining("is missing");
    }

    @Test
    void reloadOfTheBackupSettingsKeepsTheOrigin() throws IOException {
        HistoryFileName file = restoreAsCopy("remote").get(0);

        assertThat(replica.archiver.replaceUnusedConfig(BackupConfig.DEFAULT)).isTrue();

        assertThat(download(file)).isEqualTo("remote");
    }
}
