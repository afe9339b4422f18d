package io.argosy.broker.leader.backup;

import io.argosy.archive.Archive;
import io.argosy.archive.ExpiredTimelineException;
import io.argosy.archive.JournalHead;
import io.argosy.archive.Seal;
import io.argosy.archive.Timeline;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.backup.BackupState.TimelineFork;
import io.argosy.broker.state.command.BackupTimeline;
import io.argosy.broker.state.command.BeginBackupTimeline;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a new timeline, which is one continuous history of the Raft log in the backup. This is needed after the backup
 * is enabled, reset or taken over from another cluster, and after a forced recovery. The broker group's earlier
 * timelines are sealed (closed to writes) first, so that a restore finds only one open timeline.
 */
final class TimelineStarter {

    private static final Logger log = LoggerFactory.getLogger(TimelineStarter.class);

    /** The interval at which a broker group whose backup was disabled checks the store for a take-over. */
    private static final Duration DISABLED_POLL_INTERVAL = Duration.ofMinutes(1);

    private final SessionContext context;
    private final BackupState state;
    private final Runnable onTakenOver;
    private final TaskSlot slot;
    private final UUID groupUuid;
    private final long recoveryEpoch;
    private Optional<Long> lastPollNanos = Optional.empty();

    /**
     * @param onTakenOver called if it turns out that another cluster has taken over this broker group's backup; this can
     *     be discovered after a reset or a forced Raft recovery, and while the backup is disabled
     */
    TimelineStarter(SessionContext context, BackupState state, Runnable onTakenOver) {
        this.context = context;
        this.state = state;
        this.onTakenOver = onTakenOver;
        this.slot = new TaskSlot(context);
        this.groupUuid = context.dependencies.raft().status().groupUuid().orElseThrow();
        this.recoveryEpoch = context.environment.recoveryEpoch().getAsLong();
    }

    boolean isOwnTimeline(BackupTimeline timeline) {
        return timeline.groupUuid().equals(groupUuid) && timeline.recoveryEpoch() == recoveryEpoch;
    }

    void runNextStepIfReady() {
        if (!slot.isReady()) {
            return;
        }
        // List the backup's timelines (histories of the log) first, and confirm leadership afterwards. The listed
        // timelines will be closed to writes, and this order ensures that none of them belongs to a newer leader.
        slot.run(
                "list the timelines",
                this::earlierTimelines,
                earlier -> slot.await("confirm the leadership", context.confirmLeadership(), index -> {
                    if (context.state().timeline().equals(state.timeline())) {
                        slot.run("seal the previous timeline", () -> sealEarlierTimelines(earlier), Runnable::run);
                    }
                }));
    }

    /** Checks periodically for a take-over while the backup is disabled. Never writes to the store. */
    void watchForTakeOver() {
        if (slot.isReady()
                && lastPollNanos
                        .map(nanos -> context.hasElapsed(nanos, DISABLED_POLL_INTERVAL))
                        .orElse(true)) {
            lastPollNanos = Optional.of(context.nowNanos());
            slot.run("look for a take-over", this::detectTakeOver, found -> {
                if (found) {
                    onTakenOver.run();
                }
            });
        }
    }

    /** Runs on the I/O executor. */
    private boolean detectTakeOver() {
        try {
            return readStoreOwners().ownTimelines().stream().anyMatch(JournalHead::isTakenOver);
        } catch (IOException e) {
            // This is no error, because an operator who has disabled the backup may also have removed the store.
            log.debug("cannot look for a take-over of the disabled backup reason={}", e.toString());
            return false;
        }
    }

    /** Runs on the I/O executor. */
    StoreOwners readStoreOwners() throws IOException {
        return StoreOwners.read(context.dependencies.openArchive(), groupUuid);
    }

    /** Returns the timelines that this broker group has written. Runs on the I/O executor. */
    private List<JournalHead> earlierTimelines() throws IOException {
        StoreOwners owners = readStoreOwners();
        owners.readErrors().forEach(e -> log.warn("an unreadable backup timeline stays unsealed: {}", e.getMessage()));
        return owners.ownTimelines();
    }

    /**
     * Closes the given backup timelines (histories of the log) to writes. Also decides whether the new timeline can
     * reuse the objects of the previous one. Runs on the I/O executor, and returns the step that the event loop must
     * run next.
     */
    private Runnable sealEarlierTimelines(List<JournalHead> earlier) throws IOException {
        Archive archive = context.dependencies.openArchive();
        boolean recovered = state.timeline().isPresent();
        Seal seal = new Seal(recovered ? Seal.Reason.RECOVERY : Seal.Reason.RESET, groupUuid, context.nowMillis());
        for (JournalHead head : earlier) {
            // A timeline accepts one seal only. Either this seal makes a simultaneous take-over fail, or the take-over
            // came first and fences this broker group.
            JournalHead sealed = head.seal().isPresent() ? head : archive.seal(head.timeline(), seal);
            if (sealed.isTakenOver()) {
                return onTakenOver;
            }
        }
        Optional<TimelineFork> fork = state.forkPointForNewTimeline().filter(TimelineFork::parentObjectsReusable);
        Optional<JournalHead> parent;
        try {
            parent = fork.isEmpty()
                    ? Optional.empty()
                    : archive.timeline(fork.get().timeline()).map(Timeline::head);
        } catch (ExpiredTimelineException e) {
            return recovered ? onTakenOver : () -> startTimeline(0);
        }
        if (recovered && parent.isPresent()) {
            JournalHead head = parent.get();
            if (head.seal()
                    .filter(found -> !found.successorGroupUuid().equals(groupUuid))
                    .filter(found -> head.owner().groupUuid().equals(groupUuid))
                    .isPresent()) {
                return onTakenOver;
            }
            log.warn(
                    "the broker group was recovered, so its backup continues in a new timeline. The previous timeline"
                            + " may hold entries that the recovery lost previous={} previousLastIndex={} forkIndex={}",
                    head.timeline(),
                    head.lastPosition().index(),
                    fork.orElseThrow().index());
        }
        long inheritedIndex = parent.filter(head -> head.seal().isPresent()
                        && head.isRestorable(fork.orElseThrow().index()))
                .map(head -> fork.orElseThrow().index())
                .orElse(0L);
        return () -> startTimeline(inheritedIndex);
    }

    private void startTimeline(long inheritedIndex) {
        BackupTimeline timeline = new BackupTimeline(context.environment.ids().get(), groupUuid, recoveryEpoch);
        slot.await(
                "replicate the new timeline",
                context.propose(new BeginBackupTimeline(context.nowMillis(), timeline, inheritedIndex)),
                next -> {});
    }

    Optional<String> problem() {
        return slot.problem();
    }
}
