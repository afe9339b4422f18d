package io.argosy.broker.restore;

import static io.argosy.broker.restore.PromotionReports.FENCED_NOTICE;

import com.google.protobuf.ByteString;
import io.argosy.archive.Archive;
import io.argosy.archive.HandOverMark;
import io.argosy.archive.JournalHead;
import io.argosy.archive.LogPosition;
import io.argosy.archive.Seal;
import io.argosy.broker.leader.access.ClusterSettingsConverter;
import io.argosy.broker.protocol.admin.AuditRecorder;
import io.argosy.broker.protocol.admin.ClusterSettingsDiff;
import io.argosy.broker.restore.BackupReplayer.Progress;
import io.argosy.broker.restore.BackupReplayer.ReplayResult;
import io.argosy.broker.restore.PromotionChecks.Result;
import io.argosy.broker.restore.RestorePeers.Peer;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.proto.v1.AcceptedLoss;
import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.CheckResult;
import io.argosy.proto.v1.LostEntries;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.PromoteStandbyRequest;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.PromotionCheck;
import io.argosy.proto.v1.PromotionReport;
import io.argosy.proto.v1.RestoreState;
import io.argosy.wire.route.DescribeClusterService;
import io.argosy.wire.route.HistoryTerms;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Proposes the promotion of a broker group that is being restored from a backup. A promotion ends the restore, so that
 * the replicas can start as ordinary brokers. A take-over runs the {@link PromotionChecks}, seals the backup
 * against further writes by the original group, replays the rest, and runs the checks again. A copy seals nothing, and
 * checks once. The proposal names the last log entry to restore and the commands to append after it, and
 * {@link RestoreAgreement} spreads it to the other replicas. Every step can be repeated.
 */
record Promoter(
        RestoringReplica.Dependencies dependencies,
        RestoreFile file,
        RestoreAgreement agreement,
        BackupReplayer replayer,
        ReplicaInspector inspector) {

    /** Runs the checks without promoting. */
    PromotionReport dryRunPromotion(PromoteStandbyRequest request) throws PromotionRejectedException, IOException {
        List<Peer> peers = pollPeers();
        if (file.record().hasPromotion()) {
            requireSamePromotion(request);
            return PromotionReport.getDefaultInstance();
        }
        return runChecks(request, () -> peers).report().toBuilder()
                .setFenced(file.record().getFenced())
                .build();
    }

    /**
     * Proposes to end the restore (a promotion). Returns the promotion that this replica has accepted, which is an
     * earlier one if the request is a retry.
     *
     * @param caller the operator, for the audit log
     */
    Promotion promote(PromoteStandbyRequest request, PassedOnBy caller) throws PromotionRejectedException, IOException {
        List<Peer> peers = pollPeers();
        if (!file.record().hasPromotion()) {
            try {
                if (request.getTakeOver()) {
                    sealBackupTimeline(request, requireChecksPassed(runChecks(request, () -> peers)));
                }
                checkAndPropose(request, caller);
            } catch (IOException | RuntimeException e) {
                if (file.record().getFenced()) {
                    throw new IOException(BackupReplayer.describeFailure(e) + "; " + FENCED_NOTICE, e);
                }
                throw e;
            }
        }
        requireSamePromotion(request);
        return file.record().getPromotion();
    }

    private List<Peer> pollPeers() throws PromotionRejectedException, IOException {
        if (file.membership().isEmpty()) {
            throw new PromotionRejectedException(agreement.waitReason());
        }
        List<Peer> peers = dependencies.peers().queryState(false);
        agreement.applyPeerResponses(peers);
        return peers;
    }

    /** Rejects a request that differs from the promotion that this replica has accepted. */
    private void requireSamePromotion(PromoteStandbyRequest request) throws PromotionRejectedException {
        Promotion accepted = file.record().getPromotion();
        if (accepted.getTakeOver() != request.getTakeOver()) {
            throw new PromotionRejectedException("the broker group was already promoted with "
                    + (accepted.getTakeOver() ? "--take-over" : "--copy"));
        }
        if (!request.getExpectedMark().isEmpty() && !request.getExpectedMark().equals(accepted.getMark())) {
            throw new PromotionRejectedException(
                    "the broker group was already promoted without the mark " + request.getExpectedMark());
        }
    }

    private void checkAndPropose(PromoteStandbyRequest request, PassedOnBy caller)
            throws PromotionRejectedException, IOException {
        // This replica pauses first, because the others stay paused only as long as it does.
        replayer.pause();
        try {
            // Pause the replay on the other replicas before reading the end of the backup here. No replica can then
            // have replayed beyond that end.
            List<Peer> paused = dependencies.peers().queryState(true);
            // After a failed replay, the longest replica sets the end, and it may have finished a chunk since the
            // pause.
            Result checked = requireChecksPassed(runChecks(
                    request,
                    () -> replayer.progress().state() == RestoreState.RESTORE_STATE_FAILED
                            ? dependencies.peers().queryState(true)
                            : paused));
            if (request.getTakeOver()
                    && checked.backup()
                            .filter(BackupView::isCurrentTimelineSealed)
                            .isEmpty()) {
                throw new PromotionRejectedException("the backup changed during the promotion, and its current timeline"
                        + " is not sealed: run the command again"
                        + (file.record().getFenced()
                                ? "; another timeline was sealed, so the primary may be fenced"
                                : ""));
            }
            agreement.acceptPromotion(propose(request, checked, caller));
        } finally {
            replayer.resume();
        }
    }

    private Result runChecks(PromoteStandbyRequest request, Supplier<List<Peer>> peers)
            throws PromotionRejectedException, IOException {
        requireReplayedData(replayer.progress());
        ReplayResult replayed = replayer.catchUp();
        requireReplayedData(replayed.progress());
        List<Peer> responses = peers.get();
        Result checked = new PromotionChecks(
                        inspector,
                        request,
                        file.membership().orElseThrow(),
                        replayed,
                        agreement.memberStates(responses))
                .run(responses);
        file.recordSeal(checked.report().getFenced());
        return checked;
    }

    /** Rejects the request if the replica has no data that could be checked. */
    private void requireReplayedData(Progress progress) throws PromotionRejectedException {
        if (progress.state() == RestoreState.RESTORE_STATE_FAILED
                && (dependencies.config().targetTime().isPresent()
                        || progress.position().map(LogPosition::index).orElse(0L) == 0)) {
            throw rejection("the replay has stopped: " + progress.problem());
        }
        if (progress.state() == RestoreState.RESTORE_STATE_REPLAYING
                || progress.position().isEmpty()) {
            throw rejection(
                    "the replay is at " + progress.percent() + " %: wait until 'argosy backup status' shows its end");
        }
    }

    private Result requireChecksPassed(Result checked) throws PromotionRejectedException {
        Optional<String> failures = PromotionReports.describeFailures(checked.report());
        if (failures.isPresent()) {
            throw rejection(failures.get());
        }
        return checked;
    }

    private PromotionRejectedException rejection(String reason) {
        return new PromotionRejectedException(file.record().getFenced() ? reason + "; " + FENCED_NOTICE : reason);
    }

    /**
     * Seals the timeline that was checked. The original broker group stops at its next access to the backup. If another
     * write prevents the seal, the second run of the checks reports it.
     */
    private void sealBackupTimeline(PromoteStandbyRequest request, Result checked) throws IOException {
        UUID self = file.membership().orElseThrow().groupUuid();
        UUID timeline = checked.backup().orElseThrow().currentTimeline().id();
        Seal seal = new Seal(Seal.Reason.TAKE_OVER, self, checked.nowMillis());
        try {
            Archive archive = dependencies.archive().open();
            JournalHead head = request.getExpectedMark().isEmpty()
                    ? archive.seal(timeline, seal)
                    : archive.sealIfHandOverActive(HandOverMark.parse(request.getExpectedMark()), seal);
            file.recordSeal(head.isSealedBy(self));
        } catch (IOException e) {
            throw new IOException(
                    BackupReplayer.describeFailure(e)
                            + "; the seal may have been written, so the primary may be fenced",
                    e);
        }
    }

    private Promotion propose(PromoteStandbyRequest request, Result checked, PassedOnBy caller) {
        boolean takeOver = request.getTakeOver();
        String timeline = checked.replayResult().timeline();
        LogPosition end = checked.logEnd();
        long nowMillis = checked.nowMillis();
        List<PromotionCheck> losses =
                PromotionReports.checksWithResult(checked.report(), CheckResult.CHECK_RESULT_ACCEPTED);
        List<Command> commands = new ArrayList<>();
        commands.add(new MarkRestored(
                nowMillis,
                dependencies.random().nextLong(MarkRestored.TICKET_SHIFT_MIN, MarkRestored.TICKET_SHIFT_MAX),
                takeOver ? Optional.of(UUID.fromString(timeline)) : Optional.empty(),
                /* forcedRecovery= */ false,
                takeOver
                        && !request.getExpectedMark().isEmpty()
                        && losses.isEmpty()
                        && !dependencies.config().salvage()));
        List<LostEntries> lost = checked.replayResult().salvageLoss().lostEntries();
        if (dependencies.config().salvage() || !lost.isEmpty()) {
            commands.addAll(Salvage.postSalvageCommands(checked.replayResult().salvageLoss(), nowMillis));
        }
        checked.lostOffloadedFiles()
                .forEach(missing -> commands.add(new DropHistoryFile(nowMillis, missing.id(), true)));
        checked.unneededOffloadedFiles()
                .forEach(unneeded -> commands.add(new DropHistoryFile(nowMillis, unneeded.id(), false)));
        if (checked.newerUserSettings().isPresent()) {
            commands.addAll(commandsToInstallUsers(
                    checked.replayResult().userSettings(),
                    checked.newerUserSettings().get(),
                    caller,
                    nowMillis));
        }
        ChangeNote event = ChangeNote.newBuilder()
                .setKind(NoteKind.NOTE_KIND_CHANGE)
                .setBy(caller)
                .setAction("promote broker group")
                .setDetails((takeOver ? "take-over" : "copy") + ", restored to " + end.time() + ", last index "
                        + end.index() + ", timeline " + timeline
                        + losses.stream()
                                .map(check -> ", accepted loss " + check.getLoss())
                                .distinct()
                                .collect(Collectors.joining()))
                .build();
        commands.addAll(AuditRecorder.commandsOfCompletedChange(event, nowMillis));
        return Promotion.newBuilder()
                .setId(dependencies.random().nextLong())
                .setTakeOver(takeOver)
                .setTimeline(timeline)
                .setEndIndex(end.index())
                .addAllLost(lost)
                .setEndMillis(end.timeMillis())
                .setMark(request.getExpectedMark())
                .setTerm(Math.max(
                                end.term(),
                                checked.backup().map(BackupView::highestTerm).orElse(0L))
                        + HistoryTerms.JUMP)
                .addAllCommands(commands.stream()
                        .map(command -> ByteString.copyFrom(command.encode()))
                        .toList())
                .setWarning(losses.stream().map(PromotionCheck::getDetail).collect(Collectors.joining("; ")))
                .addAllAcceptedLosses(losses.stream()
                        .map(check -> AcceptedLoss.newBuilder()
                                .setName(check.getLoss())
                                .setDetail(check.getDetail())
                                .build())
                        .toList())
                .setReplacedGroupUuid(checked.backup()
                        .filter(view -> takeOver)
                        .map(view -> DescribeClusterService.uuidToBytes(
                                view.currentTimeline().head().owner().groupUuid()))
                        .orElse(ByteString.EMPTY))
                .build();
    }

    /**
     * Returns the commands that install the newest users and permissions, so that a user who was revoked after the
     * restored time stays revoked. The restore discards the audit events of those changes, so they are recorded again.
     */
    private static List<Command> commandsToInstallUsers(
            Optional<ReplaceClusterSettings> restored,
            ReplaceClusterSettings newest,
            PassedOnBy caller,
            long nowMillis) {
        List<Command> commands = new ArrayList<>();
        commands.add(new ReplaceClusterSettings(
                nowMillis, ReplaceClusterSettings.NO_BASE_VERSION, newest.version(), newest.content()));
        for (String changes : ClusterSettingsDiff.describeChanges(restored, ClusterSettingsConverter.toProto(newest))) {
            ChangeNote event = ChangeNote.newBuilder()
                    .setKind(NoteKind.NOTE_KIND_RIGHTS)
                    .setBy(caller)
                    .setAction("keep newer users and permissions")
                    .setDetails(changes)
                    .build();
            commands.addAll(AuditRecorder.commandsOfCompletedChange(event, nowMillis));
        }
        return commands;
    }
}
