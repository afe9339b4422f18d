package io.argosy.broker.leader.retention.legacy;

import io.argosy.broker.leader.retention.LogRetention;
import io.argosy.broker.leader.retention.LogSpaceGate;
import io.argosy.broker.leader.retention.RetentionCheck;
import io.argosy.broker.leader.retention.SpacePolicy;
import io.argosy.broker.leader.retention.TopicBacklog;
import io.argosy.broker.leader.retention.UnackedTrimLossFinder;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.saved.SavedQueue;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trims the log for all topics at once. Before a trim by size, it saves the unread messages of {@code refuse} topics, and those that
 * fit a reserve or are among the smallest backlogs. Below feature level 16 nothing can be saved, so the trim stops at the unread
 * messages of a {@code refuse} topic. Checks run one at a time.
 */
public final class SavingRetention implements RetentionCheck.Handler {

    private static final Logger log = LoggerFactory.getLogger(SavingRetention.class);

    /** The interval at which saved messages that were read or have expired are released, while no trim is due. */
    private static final long RELEASE_INTERVAL_MILLIS = 5000;

    private final LogRetention.Dependencies dependencies;
    private final LogSpaceGate gate;
    private final QueueIndex queues;
    private final SavedMessageReleaser releaser;
    private long lastReleaseMillis;

    public SavingRetention(LogRetention.Dependencies dependencies, LogSpaceGate gate) {
        this.dependencies = dependencies;
        this.gate = gate;
        this.queues = dependencies.state().queues();
        this.releaser = new SavedMessageReleaser(
                dependencies.proposer(),
                dependencies.state(),
                dependencies.preTrimHook(),
                gate::isTooFullForDeadLettering,
                dependencies.copier().workers(),
                dependencies.clock());
    }

    @Override
    public CompletableFuture<Boolean> handle(RetentionCheck check) {
        // List the saved queues before the backlogs are measured, so that no measurement is older than what it
        // releases.
        List<SavedQueue> saved = queues.savedMessages().queues();
        boolean releases = !saved.isEmpty()
                && (check.indexBySize() > 0
                        || check.expiryIsDue()
                        || Math.abs(check.nowMillis() - lastReleaseMillis) >= RELEASE_INTERVAL_MILLIS);
        List<TopicBacklog> backlogs = List.of();
        List<TopicBacklog> kept = List.of();
        if (releases || check.indexBySize() > 0) {
            SpacePolicy policy = dependencies.space().refresh();
            backlogs = policy.backlogs();
            kept = backlogs.stream()
                    .filter(backlog -> backlog.hasUnread() && policy.isBacklogProtected(backlog))
                    .toList();
        }
        boolean canSave = dependencies.state().features().isOn(Feature.RESERVES);
        long bySize = canSave ? check.indexBySize() : stopAtRefuseTopics(check.indexBySize(), kept);
        long upToIndex = Math.min(Math.max(bySize, check.indexByAge()), check.appliedIndex());
        // Only a trim by size deletes messages that have not expired, so only that one saves or drops unread messages.
        boolean deletesUnexpired = bySize > Math.max(check.indexByAge(), queues.trimIndex());
        List<TopicBacklog> toSave = deletesUnexpired && canSave ? kept : List.of();

        CompletableFuture<Boolean> released = new CompletableFuture<>();
        if (releases) {
            lastReleaseMillis = check.nowMillis();
            Set<Integer> keptIds =
                    kept.stream().map(backlog -> backlog.topic().topicId()).collect(Collectors.toSet());
            releaser.release(
                    saved,
                    backlogs,
                    id -> !deletesUnexpired || keptIds.contains(id),
                    check.isCurrent(),
                    released::complete);
        } else {
            released.complete(true);
        }
        return released.thenCompose(
                        done -> done ? copy(upToIndex, toSave, check) : CompletableFuture.completedFuture(0L))
                .thenCompose(copiedIndex -> trim(Math.min(copiedIndex, check.deletableIndex()), check)
                        .thenApply(done -> done && copiedIndex < upToIndex));
    }

    private long stopAtRefuseTopics(long wantedIndex, List<TopicBacklog> backlogs) {
        List<TopicBacklog> blocking = backlogs.stream()
                .filter(backlog -> backlog.topic().rejectsWhenFull()
                        && backlog.slowestGroup().isPresent())
                .filter(backlog -> backlog.oldestUnreadLogIndex() <= wantedIndex)
                .sorted(Comparator.comparingLong(TopicBacklog::oldestUnreadLogIndex))
                .toList();
        gate.setTrimBlockers(blocking);
        return blocking.isEmpty() ? wantedIndex : blocking.get(0).oldestUnreadLogIndex() - 1;
    }

    private CompletableFuture<Long> copy(long upToIndex, List<TopicBacklog> toSave, RetentionCheck check) {
        if (upToIndex <= queues.trimIndex()) {
            return CompletableFuture.completedFuture(upToIndex);
        }
        CompletableFuture<Long> copied = new CompletableFuture<>();
        var unread =
                new UnreadCopySource(dependencies.state(), dependencies.log(), toSave, upToIndex, dependencies.clock());
        dependencies.copier().copy(upToIndex, List.of(unread), check.copyBytesMax(), copied::complete);
        return copied;
    }

    /** Returns whether a trim was committed. */
    private CompletableFuture<Boolean> trim(long upToIndex, RetentionCheck check) {
        // If topics have different retention periods, the time of a trim expires messages even when no entry can be
        // deleted.
        boolean expires = check.expiryIsDue()
                && dependencies
                        .state()
                        .topics()
                        .retentionRangeAt(check.nowMillis())
                        .filter(range -> !range.minRetention().equals(range.maxRetention()))
                        .isPresent();
        if (upToIndex <= queues.trimIndex() && !expires) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> trimmed = new CompletableFuture<>();
        var losses = new UnackedTrimLossFinder(dependencies.state())
                .findLossesBelow((topicId, queueId) ->
                        queues.minOffsetAfterTrim(topicId, queueId, upToIndex, check.nowMillis()));
        dependencies.preTrimHook().beforeTrim(losses, gate::isTooFullForDeadLettering, () -> {
            if (!check.isCurrent().getAsBoolean()) {
                trimmed.complete(false);
                return;
            }
            dependencies.proposer().propose(new TrimLog(check.nowMillis(), upToIndex), outcome -> {
                if (outcome.isDone()) {
                    log.info(
                            "trimmed the log upToIndex={} usedPercent={}",
                            upToIndex,
                            Math.round(100 * check.usedRatio()));
                } else {
                    log.warn(
                            "log was not trimmed, retrying at the next check upToIndex={} result={}",
                            upToIndex,
                            outcome);
                }
                trimmed.complete(outcome.isDone());
            });
        });
        return trimmed;
    }
}
