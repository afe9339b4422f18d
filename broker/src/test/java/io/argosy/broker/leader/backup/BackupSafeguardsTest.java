package io.argosy.broker.leader.backup;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.HandOverMark;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.InMemoryStore.Fault;
import io.argosy.archive.InMemoryStore.FaultPolicy;
import io.argosy.archive.InMemoryStore.Operation;
import io.argosy.archive.JournalHead;
import io.argosy.archive.LogPosition;
import io.argosy.archive.Seal;
import io.argosy.archive.TimelineOwner;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.ConfigureBackup.Action;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.BackupInfo.State;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules that keep an operator's mistake from causing two primaries or deleting history. */
final class BackupSafeguardsTest {

    private static final Duration SETTLE_TIME = ofSeconds(12);
    private static final FaultPolicy STORE_DOWN = (operation, key) -> Fault.DROP_REQUEST;
    private static final UUID OTHER_UUID = new UUID(7, 7);
    private static final Seal TAKE_OVER_SEAL = new Seal(Seal.Reason.TAKE_OVER, OTHER_UUID, 1);

    @TempDir
    private Path directory;

    private final InMemoryStore store = new InMemoryStore();
    private final InMemoryStore reliableStore = store.withFaults(FaultPolicy.NONE);
    private final Archive archive = new Archive(reliableStore, ArchiveKeys.NONE, "g1");
    private ArchivingReplica replica;
    private UUID timeline;
    private int featureLevel;

    @BeforeEach
    void enableBackup(TestInfo test) {
        featureLevel = test.getTags().contains("level-16") ? 16 : Feature.LEVEL_SUPPORTED;
        replica = start(store, List.of());
        assertThat(rejectionMessageOf(Action.ENABLE, false)).isEmpty();
        timeline = UUID.fromString(replica.status().getTimeline());
    }

    private ArchivingReplica start(InMemoryStore at, List<LogEntry> log) {
        return new ArchivingReplica(
                at, BackupConfig.toDirectory(directory, ofSeconds(5), ofMinutes(10)), directory, log, 0, featureLevel);
    }

    /** Runs a change, and returns its error or an empty string. */
    private String rejectionMessageOf(Action action, boolean acceptTwoPrimaries) {
        var outcome = replica.requestBackupChange(action, acceptTwoPrimaries);
        replica.runFor(SETTLE_TIME);
        assertThat(outcome).isCompleted();
        return ((Outcome.Done<Optional<String>>) outcome.join()).result().orElse("");
    }

    private HandOverMark handOver() {
        assertThat(rejectionMessageOf(Action.HAND_OVER, false)).isEmpty();
        return currentHandOverMark();
    }

    private HandOverMark currentHandOverMark() {
        return HandOverMark.parse(replica.status().getHandOverMark());
    }

    private JournalHead journalHead() throws IOException {
        return archive.timeline(timeline).orElseThrow().head();
    }

    private boolean acceptsWrites() {
        return replica.proposer.fence().closedReason().isEmpty();
    }

    /** Lets the time pass and takes a checkpoint. Returns the earliest time that is then restorable. */
    private long earliestRestorableMillisAfter(Duration time) {
        replica.advanceClockWithoutRunningTasks(time);
        replica.commit(replica.dataCommand(10));
        replica.runFor(SETTLE_TIME);
        return replica.status().getRestorableFromMillis();
    }

    @Test
    void recordedHandOverIndexCoversAllAckedEntriesAndSurvivesARestart() throws IOException {
        replica.commit(replica.dataCommand(10));
        long acknowledged = replica.raft.status().appliedIndex();
        HandOverMark mark = handOver();

        replica = start(store, replica.raft.entries());
        assertThat(acceptsWrites()).isFalse();
        assertThat(rejectionMessageOf(Action.DISABLE, true)).contains("is being handed over");
        assertThat(rejectionMessageOf(Action.ENABLE, true)).contains("is being handed over");

        assertThat(handOver()).isEqualTo(mark);
        assertThat(mark.index()).isGreaterThanOrEqualTo(acknowledged);
        assertThat(mark.isActiveIn(journalHead())).isTrue();
    }

    @Test
    @Tag("level-16")
    void cancellingAHandOverRequiresTheObjectStoreEvenBelowTheFeatureLevel() throws IOException {
        rejectionMessageOf(Action.HAND_OVER, false);
        assertThat(replica.status().getState()).isEqualTo(State.HANDED_OVER);
        assertThat(journalHead().handOverIndex()).isEmpty();

        store.setFaults(STORE_DOWN);
        assertThat(rejectionMessageOf(Action.CANCEL_HAND_OVER, false)).contains("keeps rejecting clients");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CANCEL_HAND_OVER", "RESET"})
    void backupIsNotMarkedHandedOverAgainWhileTheCancellationIsUncommitted(Action action) throws IOException {
        handOver();
        replica.raft.pauseCommits();
        var _ = replica.requestBackupChange(action, false);
        replica.runFor(SETTLE_TIME);
        assertThat(journalHead().handOverIndex()).isEmpty();
        assertThat(acceptsWrites()).isFalse();

        replica.raft.resumeCommits();
        replica.runFor(SETTLE_TIME);
        assertThat(replica.status().getState()).isEqualTo(State.ARCHIVING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CANCEL_HAND_OVER", "RESET"})
    void groupStaysFencedIfTheStoreIsReadOnlyUnresponsiveOrDifferent(Action action) {
        handOver();
        store.setFaults((operation, key) -> operation == Operation.CREATE ? Fault.DROP_REQUEST : Fault.NONE);
        assertThat(rejectionMessageOf(action, false)).contains("injected fault");
        replica.ioStalled = true;
        assertThat(rejectionMessageOf(action, false)).contains("did not respond");
        replica = start(new InMemoryStore(), replica.raft.entries());
        assertThat(rejectionMessageOf(action, false)).contains("lacks that timeline", "--accept-two-primaries");
        assertThat(acceptsWrites()).isFalse();

        assertThat(rejectionMessageOf(action, true)).isEmpty();
        assertThat(acceptsWrites()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"CANCEL_HAND_OVER", "RESET"})
    void backupChangeFailsAfterAPreviouslyUndetectedTakeOver(Action action) throws IOException {
        archive.sealIfHandOverActive(handOver(), TAKE_OVER_SEAL);

        assertThat(rejectionMessageOf(action, true)).contains("taken over");
        assertThat(replica.status().getState()).isEqualTo(State.TAKEN_OVER);
    }

    @Test
    void forcedHandOverCancellationIsRecordedOnceTheObjectStoreRecovers() throws IOException {
        handOver();
        store.setFaults(STORE_DOWN);
        assertThat(rejectionMessageOf(Action.CANCEL_HAND_OVER, true)).isEmpty();

        store.setFaults(FaultPolicy.NONE);
        replica.runFor(SETTLE_TIME);

        assertThat(journalHead().handOverIndex()).isEmpty();
    }

    @Test
    void termChangeDuringCancellationLeavesTheHandOverInEffect() throws IOException {
        handOver();
        var outcome = replica.requestBackupChange(Action.CANCEL_HAND_OVER, false);
        replica.term += 2;
        replica.runFor(SETTLE_TIME);

        assertThat(outcome).isCompletedWithValueMatching(Outcome.NotLeader.class::isInstance);
        assertThat(currentHandOverMark().isActiveIn(journalHead())).isTrue();
    }

    @Test
    void backupResetDoesNotUndoAConcurrentHandOver() {
        var reset = replica.requestBackupChange(Action.RESET, false);

        String rejection = rejectionMessageOf(Action.HAND_OVER, false);

        assertThat(reset).isCompleted();
        assertThat(acceptsWrites()).isEqualTo(!rejection.isEmpty());
    }

    @Test
    void detectedTakeOverFencesWritesEvenIfTheLogRejectsProposals() throws IOException {
        archive.seal(timeline, TAKE_OVER_SEAL);
        replica.raft.rejectProposalsWith(new ProposeResult.Busy("the log is full"));

        replica.runFor(SETTLE_TIME);

        assertThat(acceptsWrites()).isFalse();
    }

    @Test
    void reenablingTheBackupDetectsATakeOverDespiteACorruptTimeline() throws IOException {
        rejectionMessageOf(Action.DISABLE, false);
        store.overwrite("g1/" + OTHER_UUID + "/journal/0000000000000000001", new byte[1]);
        archive.seal(timeline, TAKE_OVER_SEAL);

        assertThat(rejectionMessageOf(Action.ENABLE, false)).contains("unreadable");
        assertThat(replica.status().getState()).isEqualTo(State.TAKEN_OVER);
    }

    @Test
    void takeOverWritesNothingToAnotherClustersBackupStore() throws IOException {
        InMemoryStore foreign = new InMemoryStore();
        new Archive(foreign, ArchiveKeys.NONE, "g1")
                .openWriter(OTHER_UUID, new TimelineOwner(OTHER_UUID, 0), new LogPosition(0, 0, 1, 0), 1);
        List<String> keys = foreign.keys();
        replica.commit(new MarkRestored(replica.nowMillis(), 1 << 20, Optional.of(timeline)));

        replica = start(foreign, replica.raft.entries());
        replica.runFor(SETTLE_TIME);

        assertThat(replica.status().getState()).isEqualTo(State.FAILING);
        assertThat(replica.status().getProblem()).contains("another cluster");
        assertThat(foreign.keys()).isEqualTo(keys);
    }

    @Test
    void objectStoreThatStopsEnforcingConditionalWritesIsDetected() {
        store.setFaults((operation, key) -> {
            try {
                if (operation == Operation.CREATE) {
                    reliableStore.delete(key);
                }
                return Fault.NONE;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        earliestRestorableMillisAfter(ofDays(1));
        assertThat(replica.status().getState()).isEqualTo(State.FAILING);

        replica = start(store, replica.raft.entries());
        replica.runFor(SETTLE_TIME);
        assertThat(rejectionMessageOf(Action.HAND_OVER, false)).contains("backup.s3.createOnlyHeader");
    }

    @Test
    void storeClientThatCannotBeLoadedIsReported() {
        store.setFaults((operation, key) -> {
            throw new NoClassDefFoundError("jdk/net/Sockets");
        });

        assertThat(rejectionMessageOf(Action.RESET, false)).contains("NoClassDefFoundError: jdk/net/Sockets");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ALTER", "ENABLE"})
    void shortenedBackupWindowDeletesNothingForAnHourEvenAfterARestart(Action action) {
        long first = earliestRestorableMillisAfter(ofHours(2));
        earliestRestorableMillisAfter(ofHours(2));
        replica.configureBackup(action, ofMinutes(1));
        replica = start(store, replica.raft.entries());

        assertThat(earliestRestorableMillisAfter(ofMinutes(59))).isEqualTo(first);
        assertThat(earliestRestorableMillisAfter(ofMinutes(11))).isGreaterThan(first);
    }

    @Test
    void backupResetDoesNotBypassTheGracePeriodOfAShortenedBackupWindow() throws IOException {
        rejectionMessageOf(Action.DISABLE, false);
        replica.configureBackup(Action.ENABLE, ofMinutes(1));
        rejectionMessageOf(Action.RESET, false);

        earliestRestorableMillisAfter(ofMinutes(58));
        assertThat(archive.timelineIds()).contains(timeline);
        earliestRestorableMillisAfter(ofMinutes(11));
        assertThat(archive.timelineIds()).doesNotContain(timeline);
    }

    @Test
    @Tag("level-16")
    void restoreSuspendsBackupExpiryOnlyIfTheFeatureLevelSupportsIt() {
        replica.configureBackup(Action.ALTER, ofMinutes(1));
        replica.commit(new MarkRestored(replica.nowMillis(), 1 << 20, Optional.of(timeline)));
        assertThat(replica.state.backup().current().expirySuspendedUntilMillis())
                .isZero();

        replica.commit(new RaiseFeatureLevel(replica.nowMillis(), Feature.LEVEL_SUPPORTED));

        replica.commit(new MarkRestored(replica.nowMillis(), 1 << 20, Optional.of(timeline)));
        assertThat(replica.status().getGraceUntilMillis())
                .isEqualTo(replica.nowMillis() + ofHours(1).toMillis());
    }

    @Test
    void clockThatJumpsAheadDeletesNothingForAnHour() {
        long first = earliestRestorableMillisAfter(ofHours(2));

        assertThat(earliestRestorableMillisAfter(ofDays(365))).isEqualTo(first);
        assertThat(earliestRestorableMillisAfter(ofMinutes(58))).isEqualTo(first);
        assertThat(earliestRestorableMillisAfter(ofMinutes(11))).isGreaterThan(first);
    }
}
