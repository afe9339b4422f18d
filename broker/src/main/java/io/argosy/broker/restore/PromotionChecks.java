package io.argosy.broker.restore;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveException;
import io.argosy.archive.ClampedPeriod;
import io.argosy.archive.HandOverMark;
import io.argosy.archive.JournalHead;
import io.argosy.archive.LogPosition;
import io.argosy.archive.Seal;
import io.argosy.archive.Timeline;
import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.restore.BackupReplayer.ReplayResult;
import io.argosy.broker.restore.BackupReplayer.ReplayedHistory;
import io.argosy.broker.restore.RestorePeers.Inspection;
import io.argosy.broker.restore.RestorePeers.Peer;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.proto.v1.CheckResult;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.PromotionCheck;
import io.argosy.proto.v1.PromotionReport;
import io.argosy.proto.v1.ReplicaFacts;
import io.argosy.proto.v1.RestoreInfo;
import io.argosy.proto.v1.RestoreState;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.proto.v1.TransactionFacts;
import io.argosy.raft.MajorityWallClock;
import io.argosy.raft.Membership;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of all checks that precede a promotion. The checks change nothing, except that a take-over writes and deletes
 * test objects in the store. Every responding replica is checked, because any of them can become the leader.
 */
final class PromotionChecks {

    static final String REPLAY_CHECK_NAME = "replay";
    static final String TRANSACTIONS_CHECK_NAME = "transactions";
    static final String OFFLOADED_FILES_CHECK_NAME = "offloaded-files";

    private static final Logger log = LoggerFactory.getLogger(PromotionChecks.class);

    /** A promotion has one command for each file that it drops, and must fit into one request. */
    private static final int DROPPED_FILES_MAX = 10_000;

    /**
     * The report, and the checked values from which the promotion is built.
     *
     * @param backup empty if the backup is unreadable
     * @param newerUserSettings the users and permissions that replace the replayed ones
     * @param lostOffloadedFiles the files whose messages a salvage lets consumers skip
     * @param unneededOffloadedFiles unreachable files without retained messages, which the new backup would report as damage
     * @param nowMillis the time on which the replicas agree
     */
    record Result(
            PromotionReport report,
            ReplayResult replayResult,
            LogPosition logEnd,
            Optional<BackupView> backup,
            Optional<ReplaceClusterSettings> newerUserSettings,
            List<HistoryFile> lostOffloadedFiles,
            List<HistoryFile> unneededOffloadedFiles,
            long nowMillis) {}

    private final RestoringReplica.Dependencies dependencies;
    private final RestoreConfig config;
    private final ReplicaInspector inspector;
    private final PromoteStandbyRequest request;
    private final Membership membership;
    private final ReplayResult replayResult;
    private final List<SyncStandbyResponse> memberStates;

    private final SortedMap<Integer, ReplicaFacts> replicas = new TreeMap<>();

    /** The wall clock of each replica, minus the local monotonic clock. */
    private final SortedMap<Integer, Long> clockOffsets = new TreeMap<>();

    private final List<String> failedInspections = new ArrayList<>();
    private Optional<BackupView> backup = Optional.empty();
    private Optional<IOException> backupFailure = Optional.empty();
    private Optional<ReplaceClusterSettings> newerUserSettings = Optional.empty();
    private List<HistoryFile> lostOffloadedFiles = List.of();
    private List<HistoryFile> unneededOffloadedFiles = List.of();
    private LogPosition logEnd;

    /** @param memberStates the responses of the other replicas that take part in this restore */
    PromotionChecks(
            ReplicaInspector inspector,
            PromoteStandbyRequest request,
            Membership membership,
            ReplayResult replayResult,
            List<SyncStandbyResponse> memberStates) {
        this.dependencies = inspector.dependencies();
        this.config = dependencies.config();
        this.inspector = inspector;
        this.request = request;
        this.membership = membership;
        this.replayResult = replayResult;
        this.memberStates = memberStates;
        this.logEnd = replayResult.progress().position().orElseThrow();
    }

    /** Runs the checks, given the responses of all other replicas. */
    Result run(List<Peer> peers) throws IOException {
        extendToLongestReplicaLog();
        try {
            backup = Optional.of(BackupView.read(
                    dependencies.archive().open(), UUID.fromString(replayResult.timeline()), membership.groupUuid()));
        } catch (IOException e) {
            backupFailure = Optional.of(e);
        }
        PromotionCheck.Builder users = checkUsers();
        Optional<ReplaceClusterSettings> effective = newerUserSettings.or(replayResult::userSettings);
        ClusterSettings settings = effective.isPresent()
                ? ClusterSettings.parseFrom(effective.get().content().duplicate())
                : ClusterSettings.getDefaultInstance();
        var inspection = InspectStandbyRequest.newBuilder().addAllLockedKeys(settings.getLockedKeysList());
        PromotionCheck.Builder owner = checkBackupStoreOwner(inspection.build());
        if (replicas.isEmpty()) {
            inspectAllReplicas(inspection.build());
        }
        PromotionReport.Builder report = PromotionReport.newBuilder()
                .addChecks(replicas(peers).setName("replicas"))
                .addChecks(checkReplay().setName(REPLAY_CHECK_NAME))
                .addChecks(checkPrimaryHandedOver().setName("hand-over-mark"))
                .addChecks(owner.setName("store-owner"))
                .addChecks(checkUserSecretsDecryptable(settings).setName("cluster-secret"))
                .addChecks(users.setName("users"))
                .addChecks(checkSpace().setName("free-space"))
                .addChecks(checkClocks().setName("clocks"))
                .setTimeline(replayResult.timeline())
                .setEndIndex(logEnd.index())
                .setEndMillis(logEnd.timeMillis())
                .setFenced(backup.filter(BackupView::hasOwnSeal).isPresent());
        Optional<PromotionCheck.Builder> restoreTime = config.targetTime().map(this::checkRestoreTime);
        boolean reachesTarget =
                restoreTime.isPresent() && restoreTime.get().getLoss().isEmpty();
        addTransactionsCheck(report, reachesTarget ? config.targetTime().orElseThrow() : logEnd.time());
        checkSalvageLoss().ifPresent(check -> report.addChecks(check.setName("salvage")));
        ReplayedHistory history = replayResult.history().orElse(null);
        if (history != null && history.manifest().fileSet().offloadedCount() > 0) {
            report.addChecks(checkOffloadedFiles(history).setName(OFFLOADED_FILES_CHECK_NAME));
        }
        restoreTime.ifPresent(check -> report.addChecks(check.setName("restore-time")));
        return new Result(
                report.build(),
                replayResult,
                logEnd,
                backup,
                newerUserSettings,
                lostOffloadedFiles,
                unneededOffloadedFiles,
                nowMillis());
    }

    private boolean hasReplayFailed() {
        return replayResult.progress().state() == RestoreState.RESTORE_STATE_FAILED;
    }

    /** If this replica cannot read the rest of the backup, another one may have replayed more. */
    private void extendToLongestReplicaLog() {
        for (SyncStandbyResponse other : memberStates) {
            RestoreInfo info = other.getInfo();
            if (hasReplayFailed()
                    && other.getRecord().getTimeline().equals(replayResult.timeline())
                    && info.getReplayedIndex() > logEnd.index()) {
                logEnd = new LogPosition(info.getReplayedIndex(), other.getReplayedTerm(), info.getReplayedMillis(), 0);
            }
        }
    }

    private void inspectAllReplicas(InspectStandbyRequest inspection) {
        List<Integer> ids = memberStates.stream()
                .filter(member -> member.getInfo().getChecksPromotion())
                .map(SyncStandbyResponse::getReplicaId)
                .toList();
        List<Inspection> all = new ArrayList<>(dependencies.peers().inspect(ids, inspection));
        all.add(new Inspection(
                dependencies.raft().self().value(),
                Optional.of(inspector.inspect(inspection)),
                dependencies.nanoClock().getAsLong(),
                ""));
        for (Inspection each : all) {
            if (each.facts().isPresent()) {
                replicas.put(each.id(), each.facts().get());
                clockOffsets.put(
                        each.id(),
                        each.facts().get().getClockMillis() - TimeUnit.NANOSECONDS.toMillis(each.receivedNanos()));
            } else {
                failedInspections.add("replica " + each.id() + " could not be checked (" + each.failure() + ")");
            }
        }
    }

    private PromotionCheck.Builder replicas(List<Peer> peers) {
        String unchecked = peers.stream()
                .filter(peer -> !replicas.containsKey(peer.id()))
                .map(peer -> peer.name() + " " + peerNotCheckedReason(peer))
                .collect(Collectors.joining("; "));
        String ofAll = " of " + membership.voters().size() + " replicas";
        if (memberStates.size() + 1 < membership.majority()) {
            return failedCheck("a promotion needs " + membership.majority() + ofAll + ": " + unchecked);
        }
        if (!failedInspections.isEmpty()) {
            return failedCheck(String.join("; ", failedInspections) + ": run the command again, or stop that replica");
        }
        long targetMillis = config.targetTime().map(Instant::toEpochMilli).orElse(0L);
        for (SyncStandbyResponse member : memberStates) {
            if (member.getInfo().getTargetMillis() != targetMillis) {
                return failedCheck("replica " + member.getReplicaId()
                        + " has another time in restore.to: use the same value and time zone on all replicas");
            }
        }
        return passedCheck("checked " + replicas.size() + ofAll + (unchecked.isEmpty() ? "" : ": " + unchecked));
    }

    private String peerNotCheckedReason(Peer peer) {
        if (peer.restoreState().filter(memberStates::contains).isPresent()) {
            return "runs an older version";
        }
        return peer.failure().isEmpty() ? "is not part of this restore" : peer.failure();
    }

    /**
     * Returns whether this is a copy of a standby that cannot reach its store. An outage of the store must not prevent a
     * failover, so {@code --copy} accepts the loss of uploads that the standby has never seen.
     */
    private boolean isCopyWithUnreachableBackupStore() {
        return !request.getTakeOver()
                && config.targetTime().isEmpty()
                && backupFailure
                        .filter(failure -> !(failure instanceof ArchiveException))
                        .isPresent();
    }

    private String backupUnreadableReason() {
        return "the backup is unreadable: " + BackupReplayer.describeFailure(backupFailure.orElseThrow());
    }

    private PromotionCheck.Builder checkReplay() {
        String reached = logEnd.time() + " (entry " + logEnd.index() + ")";
        if (config.targetTime().isPresent()) {
            return passedCheck("restored to " + reached + "; everything later is discarded");
        }
        if (backup.isEmpty()) {
            var check = dataLossResult(
                    PromotionLoss.NEWER_ENTRIES,
                    "the broker group may lack newer entries than " + reached + ", because "
                            + backupUnreadableReason());
            return isCopyWithUnreachableBackupStore() && replayResult.lastKnownBackupEndIndex() <= logEnd.index()
                    ? check.setResult(CheckResult.CHECK_RESULT_ACCEPTED)
                    : check;
        }
        // A copy of a chosen timeline replaces nothing, so newer timelines do not matter.
        boolean chosen = config.timeline().isPresent() && !request.getTakeOver();
        BackupView view = backup.get();
        JournalHead head = (chosen ? view.restoredTimeline() : view.currentTimeline()).head();
        // Before the seal, the primary may have uploaded more since the replay caught up.
        boolean follows = !view.isCurrentTimelineSealed()
                && !hasReplayFailed()
                && BackupReplayer.containsRange(
                        head, logEnd.index(), head.lastPosition().index());
        if ((chosen || view.restoresCurrentTimeline())
                && (logEnd.index() >= head.lastPosition().index() || follows)) {
            return !chosen && view.ambiguousTimelineReason().isPresent()
                    ? dataLossResult(
                            PromotionLoss.NEWER_ENTRIES,
                            "another timeline may have entries after " + reached + ": "
                                    + view.ambiguousTimelineReason().get())
                    : passedCheck("the backup reaches " + reached
                            + (request.getExpectedMark().isEmpty()
                                    ? "; anything that the original has not uploaded is lost"
                                    : ""));
        }
        String problem = replayResult.progress().problem();
        return dataLossResult(
                PromotionLoss.NEWER_ENTRIES,
                "the replay ends at " + reached + ", but the backup ends at "
                        + head.lastPosition().time() + " (entry "
                        + head.lastPosition().index() + " of timeline " + head.timeline() + ")"
                        + (problem.isEmpty() ? "" : ": " + problem));
    }

    /** A missing mark is not a loss that can be accepted, because the primary still has the data. */
    private PromotionCheck.Builder checkPrimaryHandedOver() {
        if (request.getExpectedMark().isEmpty()) {
            return passedCheck("no mark is expected, so this promotion is not a planned hand-over");
        }
        if (!request.getTakeOver()) {
            return failedCheck(
                    "a planned hand-over needs --take-over, because the primary could still cancel it after --copy");
        }
        if (backup.isEmpty()) {
            return failedCheck(backupUnreadableReason());
        }
        HandOverMark mark = HandOverMark.parse(request.getExpectedMark());
        JournalHead current = backup.get().currentTimeline().head();
        if (!mark.timeline().equals(current.timeline())) {
            return failedCheck(
                    "the mark is in timeline " + mark.timeline() + ", but the current timeline of " + config.backupUrl()
                            + " is " + current.timeline()
                            + ". Copy the mark from the primary's latest hand-over. If the mark is correct, set"
                            + " restore.from to the primary's backup.url");
        }
        if (!mark.isActiveIn(current)) {
            return failedCheck(
                    config.backupUrl() + " does not have the mark " + mark + ": the mark is mistyped, its hand-over was"
                            + " cancelled, or this store is an outdated copy. Run 'argosy backup hand-over' on the primary"
                            + " again, and use the mark that it prints");
        }
        String remedy = config.targetTime().isPresent()
                ? "For a hand-over without loss, remove restore.to and restart the brokers. To restore to "
                        + config.targetTime().get() + " and discard everything later, omit --expect-mark"
                : "Remove restore.timeline if it is set, or fix the replay";
        return backup.get().restoresCurrentTimeline() && logEnd.index() >= mark.index()
                ? passedCheck("the replay has reached the mark " + mark)
                : failedCheck("the replay ends at entry " + logEnd.index() + " of timeline " + replayResult.timeline()
                        + ", before the mark " + mark + ". " + remedy);
    }

    /** For a take-over, also inspects the replicas, because they must look for a test object while it exists. */
    private PromotionCheck.Builder checkBackupStoreOwner(InspectStandbyRequest inspection) {
        if (!request.getTakeOver()) {
            return passedCheck("a copy neither fences the original nor writes to the store");
        }
        if (dependencies.backupArchive().isEmpty()) {
            return failedCheck(ReplicaInspector.MISSING_BACKUP_URL_MESSAGE);
        }
        String copy = ". --copy promotes what was replayed, without fencing the original group";
        if (backup.isEmpty()) {
            return failedCheck(backupUnreadableReason() + copy);
        }
        JournalHead current = backup.get().currentTimeline().head();
        if (current.seal().isPresent() && !backup.get().isCurrentTimelineSealed()) {
            return failedCheck(backupSealedReason(current));
        }
        try {
            Archive target = dependencies.backupArchive().get().open();
            UUID probe = dependencies.newUuid();
            target.writeProbeObject(probe);
            try {
                inspectAllReplicas(
                        inspection.toBuilder().setProbe(probe.toString()).build());
                Archive source = dependencies.archive().open();
                boolean sameStore = source.hasProbeObject(probe);
                if (!sameStore) {
                    // The seal is written to restore.from.
                    source.writeProbeObject(probe);
                    source.deleteProbeObject(probe);
                }
                return checkBackupTargetOwner(target, current, sameStore);
            } finally {
                target.deleteProbeObject(probe);
            }
        } catch (IOException e) {
            return failedCheck("a take-over must write to restore.from and backup.url: "
                    + BackupReplayer.describeFailure(e) + copy);
        }
    }

    private static String backupSealedReason(JournalHead head) {
        Seal seal = head.seal().orElseThrow();
        return (seal.reason() == Seal.Reason.TAKE_OVER
                        ? "another broker group (" + seal.successorGroupUuid() + ") took over this backup at "
                                + Instant.ofEpochMilli(seal.timeMillis())
                        : "the original group cannot be fenced, because it has ended timeline " + head.timeline()
                                + " and not yet begun the next one. Run the command again")
                + ". If that group no longer exists, promote with --copy and run 'argosy backup enable'";
    }

    /** Checks that nobody else writes to {@code backup.url} once the current timeline in restore.from is sealed. */
    private PromotionCheck.Builder checkBackupTargetOwner(Archive target, JournalHead current, boolean sameStore)
            throws IOException {
        for (var replica : replicas.entrySet()) {
            if (!replica.getValue().getStoreProblem().isEmpty()) {
                return failedCheck("replica " + replica.getKey() + ": "
                        + replica.getValue().getStoreProblem());
            }
        }
        Optional<String> uncertain = backup.orElseThrow().ambiguousTimelineReason();
        if (sameStore && uncertain.isPresent()) {
            return dataLossResult(
                    PromotionLoss.NEWER_ENTRIES,
                    "the writer of another timeline may not be fenced: " + uncertain.get());
        }
        for (Timeline timeline : target.timelines()) {
            if (timeline.head().seal().isEmpty() && !(sameStore && timeline.id().equals(current.timeline()))) {
                return failedCheck("backup.url holds the open timeline " + timeline.id() + " of broker group "
                        + timeline.head().owner().groupUuid() + ", which this take-over would not fence. Correct"
                        + " restore.from, or give this cluster its own backup.url");
            }
        }
        return passedCheck((backup.orElseThrow().isCurrentTimelineSealed() ? "has fenced" : "fences") + " broker group "
                + current.owner().groupUuid()
                + (sameStore ? "" : "; the backup continues in another store, because backup.url differs"));
    }

    private PromotionCheck.Builder checkUsers() {
        String outdated = "the users, permissions and access mode of " + logEnd.time()
                + " apply, even if they were changed later, because ";
        if (backup.isEmpty()) {
            var check = dataLossResult(PromotionLoss.NEWER_USERS, outdated + backupUnreadableReason());
            return isCopyWithUnreachableBackupStore() ? check.setResult(CheckResult.CHECK_RESULT_ACCEPTED) : check;
        }
        try {
            newerUserSettings = backup.get()
                    .userSettingsAfter(logEnd.index(), membership.groupUuid())
                    .filter(newest -> replayResult
                            .userSettings()
                            .map(own -> newest.version().isNewerThan(own.version()))
                            .orElse(true));
            return passedCheck("the newest users and permissions in the backup apply");
        } catch (IOException e) {
            return dataLossResult(
                    PromotionLoss.NEWER_USERS,
                    outdated + "the newest are unreadable: " + BackupReplayer.describeFailure(e));
        }
    }

    private PromotionCheck.Builder checkUserSecretsDecryptable(ClusterSettings settings) {
        if (settings.getUsersList().stream().allMatch(user -> user.getSecretsCount() == 0)) {
            return passedCheck("no user has a secret");
        }
        String locked = replicas.entrySet().stream()
                .filter(replica -> !replica.getValue().getUnlocksUsers())
                .map(replica -> replica.getKey().toString())
                .collect(Collectors.joining(", "));
        return locked.isEmpty()
                ? passedCheck("the cluster secret decrypts the users' secrets")
                : dataLossResult(
                        PromotionLoss.USER_SECRETS,
                        "no user can log in, because the cluster secret of replica " + locked + " does not decrypt the"
                                + " users' secrets. Install the original cluster's secret file on all replicas");
    }

    /** Returns empty if the restore involves no salvage. */
    private Optional<PromotionCheck.Builder> checkSalvageLoss() {
        SalvageLoss lost = replayResult.salvageLoss();
        int self = dependencies.raft().self().value();
        long ownIndex = replayResult.progress().position().orElseThrow().index();
        Optional<String> conflict = memberStates.stream()
                .flatMap(member -> lost.promotionConflictWith(member, self, ownIndex).stream())
                .findFirst();
        if (conflict.isPresent() || (!config.salvage() && lost.lostEntries().isEmpty())) {
            return conflict.map(PromotionChecks::failedCheck);
        }
        String level = lost.lostEntries().isEmpty()
                ? ""
                : "; the salvaged log needs feature level " + Feature.SALVAGE.level()
                        + ", so a lower level is raised permanently";
        return Optional.of(
                lost.queueLossDescriptions().isEmpty()
                        ? passedCheck("the replayed entries lack no retained message" + level)
                        : dataLossResult(PromotionLoss.DAMAGED_MESSAGES, lost.describe(self) + level));
    }

    private PromotionCheck.Builder checkOffloadedFiles(ReplayedHistory history) throws IOException {
        UnreachableFiles unreachable = UnreachableFiles.find(history.manifest(), dependencies);
        List<String> queues = List.of();
        if (!unreachable.files().isEmpty()) {
            queues = inspector.replayer().describeMessagesIn(unreachable.files());
            // Retention drops any further ones.
            unneededOffloadedFiles = inspector.replayer().filesWithoutRetainedMessages(unreachable.files()).stream()
                    .limit(DROPPED_FILES_MAX)
                    .toList();
        }
        if (queues.isEmpty()) {
            return passedCheck("the store has all offloaded messages" + dependenceOnOrigin(history));
        }
        queues.forEach(queue -> log.warn("a promotion cannot serve the offloaded messages of {}", queue));
        boolean isLost = unreachable.storeProblems().isEmpty();
        if (isLost && config.salvage() && unreachable.files().size() <= DROPPED_FILES_MAX) {
            lostOffloadedFiles = new ArrayList<>(unreachable.files());
            lostOffloadedFiles.removeAll(new HashSet<>(unneededOffloadedFiles));
        }
        return dataLossResult(
                PromotionLoss.OFFLOADED_MESSAGES,
                unreachable.files().size() + " offloaded files are "
                        + (isLost
                                ? "missing from the store"
                                : "unreachable (" + String.join("; ", unreachable.storeProblems()) + ")")
                        + ". "
                        + (lostOffloadedFiles.isEmpty()
                                ? "Until the files are back or 'argosy topic truncate' has passed them, consumers stop at"
                                : "Consumers skip")
                        + " these messages: "
                        + LostMessages.join(queues, dependencies.raft().self().value()));
    }

    private String dependenceOnOrigin(ReplayedHistory history) {
        if (!request.getTakeOver()) {
            return ". The copy reads them from restore.from, which must stay set on all replicas. The original may"
                    + " delete them from " + history.fileExpiry() + " on; 'argosy backup offload off' or"
                    + " 'argosy backup enable' makes the copy independent";
        }
        return dependencies.separateBackupArchive().isEmpty()
                ? ""
                : ". Keep restore.from set until 'argosy backup status' shows archiving, because they are copied to backup.url";
    }

    /**
     * Adds nothing for a hand-over, and for a cluster with one broker group.
     *
     * @param restored the time up to which the restored data is complete
     */
    private void addTransactionsCheck(PromotionReport.Builder report, Instant restored) {
        SplitTransactionRisk risk = replayResult.splitRisk();
        if (!request.getExpectedMark().isEmpty() || (risk.peers().isEmpty() && !risk.hasHadBranches())) {
            return;
        }
        TransactionFacts.Builder facts = TransactionFacts.newBuilder()
                .addAllOtherGroups(risk.peers())
                .setRestoredMillis(restored.toEpochMilli());
        boolean hasBranches = risk.hasHadBranches();
        String unsearched = "";
        if (!hasBranches && backup.isPresent() && config.targetTime().isPresent()) {
            try {
                hasBranches = SplitTransactionRisk.hasBranchAfter(
                        backup.get().restoredTimeline(), logEnd.index(), dependencies.readAheadExecutor());
            } catch (IOException e) {
                unsearched = ". The later entries are unreadable: " + BackupReplayer.describeFailure(e);
            }
        }
        PromotionCheck.Builder check;
        if (hasBranches) {
            String common;
            try {
                Instant time = risk.latestCommonTime(dependencies.archive(), restored);
                facts.setLatestCommonMillis(time.toEpochMilli());
                common = time.toString();
            } catch (IOException e) {
                common = "unknown, because " + e.getMessage();
            }
            check = dataLossResult(
                    PromotionLoss.SPLIT_TRANSACTIONS,
                    SplitTransactionRisk.describeInterval(restored) + ". The latest common time is " + common);
        } else {
            check = passedCheck(SplitTransactionRisk.describeWithoutTransactions(restored) + unsearched);
        }
        report.addChecks(check.setName(TRANSACTIONS_CHECK_NAME)).setTransactions(facts);
    }

    private PromotionCheck.Builder checkSpace() {
        // The other replicas' sizes can include trimmed entries, so they count only if one of them is ahead.
        long logBytes = logEnd.equals(replayResult.progress().position().orElseThrow())
                ? inspector.replayer().logSize().bytes()
                : replicas.values().stream()
                        .mapToLong(ReplicaFacts::getLogBytes)
                        .max()
                        .orElseThrow();
        if (replayResult
                .history()
                .filter(history -> history.manifest().offloading().enabled())
                .isPresent()) {
            return checkSpaceWithOffloading(logBytes);
        }
        // After offloading was turned off, the remaining files are moved to the replicas.
        return checkSpaceFor(logBytes + offloadedBytes());
    }

    private long offloadedBytes() {
        return replayResult
                .history()
                .map(history -> history.manifest().fileSet().offloadedBytes())
                .orElse(0L);
    }

    /** With offloading, full disks delete nothing. */
    private PromotionCheck.Builder checkSpaceWithOffloading(long localBytes) {
        String local =
                "the replicas store " + formatMebibytes(localBytes) + ", and their size limit deletes no messages";
        if (localBytes < THRESHOLDS.full() * smallestCapacityBytes()) {
            return passedCheck(local);
        }
        return passedCheck(local + ". A replica is full, so sends may be rejected until "
                + (request.getTakeOver() ? "the log is offloaded" : "it has more space or the copy has a backup"));
    }

    private long smallestCapacityBytes() {
        return replicas.values().stream()
                .mapToLong(ReplicaFacts::getCapacityBytes)
                .min()
                .orElseThrow();
    }

    private PromotionCheck.Builder checkSpaceFor(long logBytes) {
        long neededBytes = (long) (logBytes / THRESHOLDS.reclaim()) + 1;
        List<String> remedies = new ArrayList<>();
        replicas.forEach((id, facts) -> {
            long missingBytes = neededBytes - facts.getCapacityBytes();
            if (missingBytes > 0) {
                remedies.add("replica " + id + " needs "
                        + (facts.getCapacityFixed()
                                ? "a raft.maxBytes of at least " + formatMebibytes(neededBytes)
                                : formatMebibytes((long) (missingBytes / LogCapacity.FREE_DISK_RATIO))
                                        + " more free disk space"));
            }
        });
        String size = "the log of " + formatMebibytes(logBytes);
        if (remedies.isEmpty()) {
            return passedCheck(size + " is below the size at which retention deletes messages");
        }
        if (isOversizedOnlyByDeletedMessages(logBytes)) {
            return passedCheck(size + " includes deleted messages, and the retained ones fit");
        }
        if (hasStorageLimitOfOriginal()) {
            return passedCheck(size + " is near the storage limit. No replica has a lower limit than the original, so"
                    + " retention deletes only the messages that the original would delete");
        }
        var check = dataLossResult(
                PromotionLoss.OLDEST_MESSAGES,
                size + " is so full that retention deletes the oldest messages at once, even unread ones: "
                        + String.join("; ", remedies));
        return isOversizedOnlyByTrimmedEntries(logBytes) ? check.setResult(CheckResult.CHECK_RESULT_ACCEPTED) : check;
    }

    /** An original cuts only after its messages have passed the threshold of the other rules, so its backup can end above it. */
    private boolean hasStorageLimitOfOriginal() {
        long limitBytes =
                replayResult.history().map(ReplayedHistory::storageLimitBytes).orElse(0L);
        return limitBytes > 0 && smallestCapacityBytes() >= limitBytes;
    }

    /** With history files, deleted messages can keep a healthy primary above the threshold for long. */
    private boolean isOversizedOnlyByDeletedMessages(long logBytes) {
        long capacityBytes = smallestCapacityBytes();
        long unreplayedBytes = Math.max(
                0, logBytes - offloadedBytes() - inspector.replayer().logSize().bytes());
        // A fuller storage may lack the space to rewrite its history files.
        return logBytes < THRESHOLDS.nearlyFull() * capacityBytes
                && inspector
                        .replayer()
                        .retainedBytes()
                        .filter(bytes -> bytes + unreplayedBytes <= THRESHOLDS.reclaim() * capacityBytes)
                        .isPresent();
    }

    /**
     * Returns whether the log is too large only because of its partly trimmed first segment. A primary that deletes by
     * size stays just below the threshold, so a standby of the same size, whose segments begin elsewhere, is often just
     * above it. That must not prevent a failover.
     */
    private boolean isOversizedOnlyByTrimmedEntries(long logBytes) {
        long untrimmedBytes = logBytes - Math.min(dependencies.raft().storage().segmentBytes(), logBytes / 10);
        return inspector.replayer().logSize().partlyTrimmed()
                && replicas.values().stream()
                        .allMatch(facts -> untrimmedBytes < THRESHOLDS.reclaim() * facts.getCapacityBytes());
    }

    /** Rounds up, so that following the advice is enough. */
    private static String formatMebibytes(long bytes) {
        return ((bytes + (1 << 20) - 1) >> 20) + "MiB";
    }

    /** Returns the median. Of two clocks it is the earlier one, because the time of the log can only advance. */
    private long medianClockOffset() {
        return clockOffsets.values().stream().sorted().toList().get((clockOffsets.size() - 1) / 2);
    }

    private long nowMillis() {
        return medianClockOffset()
                + TimeUnit.NANOSECONDS.toMillis(dependencies.nanoClock().getAsLong());
    }

    private PromotionCheck.Builder checkClocks() {
        long agreed = medianClockOffset();
        List<String> wrong = clockOffsets.entrySet().stream()
                .filter(clock -> Math.abs(clock.getValue() - agreed) > MajorityWallClock.SKEW_MILLIS_MAX)
                .map(clock ->
                        "; the clock of replica " + clock.getKey() + " is " + Math.abs(clock.getValue() - agreed) / 1000
                                + (clock.getValue() > agreed ? " s ahead" : " s behind"))
                .toList();
        String now = Instant.ofEpochMilli(nowMillis()) + String.join("", wrong);
        if (2 * wrong.size() >= clockOffsets.size()) {
            return dataLossResult(
                    PromotionLoss.RESTORE_TIMES,
                    "new entries may be misdated, because no majority of the clocks agrees with " + now
                            + ". Correct the clocks");
        }
        if (nowMillis() + MajorityWallClock.SKEW_MILLIS_MAX < logEnd.timeMillis()) {
            return dataLossResult(
                    PromotionLoss.RESTORE_TIMES,
                    "new entries are misdated until " + logEnd.time()
                            + ", the time of the last restored entry, because the" + " clocks show " + now
                            + ". Correct the clocks, or wait");
        }
        return passedCheck("the agreed time is " + now + "; a restore does not extend the time to live of a message");
    }

    private PromotionCheck.Builder checkRestoreTime(Instant time) {
        String unknown = "entries from before " + time + " may be missing, because ";
        if (backup.isEmpty()) {
            return dataLossResult(PromotionLoss.NEWER_ENTRIES, unknown + backupUnreadableReason());
        }
        try {
            return ClampedPeriod.containing(
                            backup.get().restoredTimeline(),
                            time.toEpochMilli(),
                            logEnd,
                            MajorityWallClock.SKEW_MILLIS_MAX)
                    .map(period -> dataLossResult(
                            PromotionLoss.NEWER_ENTRIES,
                            unknown + "a wrong clock has misdated the entries between " + period.startExclusive()
                                    + " and " + period.until() + ". Set restore.to to one of these two times"))
                    .orElseGet(() -> passedCheck("the backup shows no wrong clock at " + time));
        } catch (IOException e) {
            return dataLossResult(
                    PromotionLoss.NEWER_ENTRIES,
                    unknown + "their times cannot be checked: " + BackupReplayer.describeFailure(e));
        }
    }

    private static PromotionCheck.Builder passedCheck(String detail) {
        return PromotionCheck.newBuilder()
                .setResult(CheckResult.CHECK_RESULT_PASSED)
                .setDetail(detail);
    }

    private static PromotionCheck.Builder failedCheck(String detail) {
        return PromotionCheck.newBuilder()
                .setResult(CheckResult.CHECK_RESULT_FAILED)
                .setDetail(detail);
    }

    private PromotionCheck.Builder dataLossResult(PromotionLoss loss, String detail) {
        var check = failedCheck(detail).setLoss(loss.label());
        return request.getAcceptedLossesList().contains(loss.label())
                ? check.setResult(CheckResult.CHECK_RESULT_ACCEPTED)
                : check;
    }
}
