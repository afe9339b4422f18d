package io.argosy.broker.restore;

import com.google.protobuf.ByteString;
import io.argosy.archive.ArchiveException;
import io.argosy.archive.JournalHead;
import io.argosy.archive.LogPosition;
import io.argosy.archive.Seal;
import io.argosy.archive.Timeline;
import io.argosy.broker.protocol.admin.AuditRecorder;
import io.argosy.broker.restore.BackupReplayer.Progress;
import io.argosy.broker.restore.RestorePeers.Peer;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.proto.v1.ChangeNote;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.RestoreState;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.raft.Membership;
import io.argosy.wire.route.DescribeClusterService;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * Proposes the promotion of a broker group that is being restored from a backup. A promotion ends the restore, so that
 * the replicas can start as ordinary brokers. This class first checks that a promotion is possible. If the restored
 * group takes over from the original one, it then seals the backup against further writes by the original. Finally, it
 * chooses the last log entry to restore and the commands to append after it. {@link RestoreAgreement} spreads the
 * proposal to the other replicas. Every step can be repeated.
 *
 * @param writesBackup whether {@code backup.url} is set, so that the promoted group can continue the backup
 */
record Promoter(
        RestoreConfig config,
        boolean writesBackup,
        ArchiveOpener archive,
        RestoreFile file,
        RestorePeers peers,
        RestoreAgreement agreement,
        BackupReplayer replayer,
        InstantSource clock,
        RandomGenerator random) {

    /**
     * The first Raft term of a restored broker group is this much higher than the highest term in the backup. The
     * original group may have reached higher terms than the backup shows. Receipt handles contain the term, and all
     * handles of the original group must count as older than the new ones.
     */
    private static final long TERM_DISTANCE = 1 << 16;

    /**
     * The bounds of a random shift that is applied to tickets after a restore. A ticket identifies a delayed or
     * transactional message by its log index, and the shift is added to that index. It is random so that two restores
     * of one backup do not issue the same tickets. RocketMQ's message IDs have 42 bits for the index, which allows for
     * about 900 successive restores.
     */
    private static final long TICKET_SHIFT_MIN = 1L << 30;

    private static final long TICKET_SHIFT_MAX = 1L << 33;

    /**
     * Proposes to end the restore (a promotion). Returns the promotion that this replica has accepted, which is an
     * earlier one if the request is a retry.
     *
     * @param caller the operator, for the audit log
     */
    Promotion promote(boolean takeOver, PassedOnBy caller) throws PromotionRejectedException, IOException {
        Membership membership =
                file.membership().orElseThrow(() -> new PromotionRejectedException(agreement.waitingFor()));
        peers.awaitConnections();
        List<Peer> responses = peers.ask(false);
        agreement.update(responses);
        if (!file.record().hasPromotion()) {
            requireMajority(membership, responses);
            requireReplayed(replayer.progress(), takeOver);
            ByteString replaced = takeOver ? seal(membership.groupUuid()) : ByteString.EMPTY;
            // Pause the replay on the other replicas before reading the end of the backup here. No replica can then
            // have replayed beyond that end.
            var unused = peers.ask(true);
            try {
                Progress progress = replayer.catchUp();
                requireReplayed(progress, takeOver);
                agreement.accept(propose(takeOver, progress, caller)
                        .setReplacedGroupUuid(replaced)
                        .build());
            } finally {
                replayer.resume();
            }
        }
        Promotion accepted = file.record().getPromotion();
        if (accepted.getTakeOver() != takeOver) {
            throw new PromotionRejectedException("the broker group was already promoted with "
                    + (accepted.getTakeOver() ? "--take-over" : "--copy"));
        }
        return accepted;
    }

    private void requireMajority(Membership membership, List<Peer> responses) throws PromotionRejectedException {
        List<SyncStandbyResponse> members = agreement.members(responses);
        if (members.size() + 1 < membership.majority()) {
            throw new PromotionRejectedException("a promotion needs " + membership.majority() + " of "
                    + membership.voters().size() + " replicas: "
                    + responses.stream()
                            .filter(peer ->
                                    peer.restoring().filter(members::contains).isEmpty())
                            .map(peer -> peer.name() + " "
                                    + (peer.failure().isEmpty() ? "is not part of this restore" : peer.failure()))
                            .collect(Collectors.joining("; ")));
        }
        long targetMillis = config.to().map(Instant::toEpochMilli).orElse(0L);
        for (SyncStandbyResponse member : members) {
            if (member.getInfo().getTargetMillis() != targetMillis) {
                throw new PromotionRejectedException("replica " + member.getReplicaId()
                        + " has another time in restore.to: use the same value and time zone on all replicas");
            }
        }
    }

    /**
     * Rejects the promotion if the replay of the backup has not reached its end. There is one exception, so that an
     * outage of the object store cannot prevent a failover. A standby cluster that cannot read the backup may be
     * promoted as an independent copy, with the entries that it has.
     */
    private void requireReplayed(Progress progress, boolean takeOver) throws PromotionRejectedException {
        boolean failed = progress.state() == RestoreState.RESTORE_STATE_FAILED;
        boolean mayCopy = config.to().isEmpty() && progress.position().isPresent();
        if (failed && (takeOver || !mayCopy)) {
            throw new PromotionRejectedException("the replay has stopped: " + progress.problem()
                    + (mayCopy ? ". --copy promotes what was replayed, without fencing the original group" : ""));
        }
        if (progress.state() == RestoreState.RESTORE_STATE_REPLAYING
                || progress.position().isEmpty()) {
            throw new PromotionRejectedException(
                    "the replay is at " + progress.percent() + " %: wait until 'argosy backup status' shows its end");
        }
    }

    /**
     * Seals the backup's current timeline (the log history that is being written). The original broker group stops at
     * its next write to the backup.
     *
     * @return the UUID of the original group
     */
    private ByteString seal(UUID groupUuid) throws PromotionRejectedException, IOException {
        if (!writesBackup) {
            throw new PromotionRejectedException(
                    "a take-over continues the backup, but backup.url is not set: set it to " + config.from()
                            + " and restart the replicas, which keep what they have replayed");
        }
        UUID current = currentTimeline().id();
        JournalHead sealed = archive.open().seal(current, new Seal(Seal.Reason.TAKE_OVER, groupUuid, clock.millis()));
        Seal seal = sealed.seal().orElseThrow();
        if (seal.reason() != Seal.Reason.TAKE_OVER) {
            throw new PromotionRejectedException("the original group cannot be fenced, because it has ended timeline "
                    + current + " and not yet begun the next one. Run the command again; if the original group no"
                    + " longer exists, promote with --copy and run 'argosy backup enable'");
        }
        if (!seal.successorGroupUuid().equals(groupUuid)) {
            throw new PromotionRejectedException("another broker group (" + seal.successorGroupUuid()
                    + ") took over this backup at " + Instant.ofEpochMilli(seal.timeMillis())
                    + ". If that group no longer exists, promote with --copy and run 'argosy backup enable'");
        }
        return DescribeClusterService.bytes(sealed.owner().groupUuid());
    }

    /**
     * Returns the backup timeline (log history) that the original broker group writes or last wrote. It may be newer
     * than the timeline that is being restored.
     */
    private Timeline currentTimeline() throws IOException {
        Optional<Timeline> restored =
                archive.open().timeline(UUID.fromString(file.record().getTimeline()));
        if (restored.isPresent() && restored.get().head().seal().isEmpty()) {
            return restored.get();
        }
        return archive.open()
                .currentTimeline()
                .orElseThrow(() -> new IOException(config.from() + " contains no backup"));
    }

    private Promotion.Builder propose(boolean takeOver, Progress progress, PassedOnBy caller) throws IOException {
        String timeline = file.record().getTimeline();
        LogPosition end = progress.position().orElseThrow();
        if (progress.state() == RestoreState.RESTORE_STATE_FAILED) {
            // Ask the other replicas for their positions again. A replica may have replayed one more chunk of the
            // backup after it was told to pause.
            for (SyncStandbyResponse other : agreement.members(peers.ask(true))) {
                if (other.getRecord().getTimeline().equals(timeline)
                        && other.getInfo().getReplayedIndex() > end.index()) {
                    end = new LogPosition(
                            other.getInfo().getReplayedIndex(),
                            other.getReplayedTerm(),
                            other.getInfo().getReplayedMillis(),
                            0);
                }
            }
        }
        long nowMillis = clock.millis();
        List<Command> commands = new ArrayList<>();
        commands.add(new MarkRestored(
                nowMillis,
                random.nextLong(TICKET_SHIFT_MIN, TICKET_SHIFT_MAX),
                takeOver ? Optional.of(UUID.fromString(timeline)) : Optional.empty()));
        long highestTerm = end.term();
        String warning = progress.problem();
        try {
            Timeline current = currentTimeline();
            JournalHead head = current.head();
            highestTerm = Math.max(highestTerm, head.last().term());
            boolean reachesEnd = current.id().toString().equals(timeline)
                    && end.index() == head.last().index();
            if (takeOver && config.to().isEmpty() && !reachesEnd) {
                warning = "the backup ends at entry " + head.last().index() + " of timeline " + current.id() + ", "
                        + head.last().time() + ", which the replay could not reach";
            }
            current.newestUsers().ifPresent(users -> commands.add(asCopy(users, nowMillis)));
            for (Timeline each : archive.open().timelines()) {
                highestTerm = Math.max(highestTerm, each.head().last().term());
            }
        } catch (IOException e) {
            // A damaged backup object only causes a warning. Retrying would not repair it, and in a take-over the
            // original broker group has already been stopped.
            if (!(e instanceof ArchiveException) && (takeOver || config.to().isPresent())) {
                throw e;
            }
            warning = warning.isEmpty() ? String.valueOf(e.getMessage()) : warning;
        }
        ChangeNote event = ChangeNote.newBuilder()
                .setKind(NoteKind.NOTE_KIND_CHANGE)
                .setBy(caller)
                .setAction("promote broker group")
                .setDetails((takeOver ? "take-over" : "copy") + ", restored to " + end.time() + ", last index "
                        + end.index() + ", timeline " + timeline)
                .build();
        commands.addAll(AuditRecorder.commandsOfCompletedChange(event, nowMillis));
        return Promotion.newBuilder()
                .setId(random.nextLong())
                .setTakeOver(takeOver)
                .setTimeline(timeline)
                .setEndIndex(end.index())
                .setEndMillis(end.timeMillis())
                .setTerm(highestTerm + TERM_DISTANCE)
                .addAllCommands(commands.stream()
                        .map(command -> ByteString.copyFrom(command.encode()))
                        .toList())
                .setWarning(warning);
    }

    /**
     * Returns the command that installs the newest users and permissions from the backup. A user who was revoked after
     * the restored point in time thus stays revoked.
     */
    private static Command asCopy(ByteBuffer archived, long nowMillis) {
        ReplaceClusterSettings newest = ReplaceClusterSettings.decode(archived);
        return new ReplaceClusterSettings(nowMillis, ReplaceClusterSettings.COPY, newest.version(), newest.content());
    }
}
