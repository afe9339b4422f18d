package io.argosy.broker.leader.retention.legacy;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.retention.PreTrimHook;
import io.argosy.broker.leader.retention.TopicBacklog;
import io.argosy.broker.leader.retention.UnackedTrimLossFinder;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.ReleaseSavedMessages.Release;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.saved.SavedMessageTable;
import io.argosy.broker.state.saved.SavedQueue;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes the saved messages that were read, have expired or have lost their protection. It runs on the leader. */
final class SavedMessageReleaser {

    private static final Logger log = LoggerFactory.getLogger(SavedMessageReleaser.class);

    private record Queue(int topicId, int queueId) {}

    private final CommandProposer proposer;
    private final QueueIndex queues;
    private final SavedMessageTable savedMessageTable;
    private final UnackedTrimLossFinder unackedLossFinder;
    private final PreTrimHook preTrimHook;
    private final BooleanSupplier logIsFull;
    private final Executor workers;
    private final InstantSource clock;

    /** @param preTrimHook dead-letters the delivered but unacknowledged messages that are about to be deleted */
    SavedMessageReleaser(
            CommandProposer proposer,
            ReplicatedState state,
            PreTrimHook preTrimHook,
            BooleanSupplier logIsFull,
            Executor workers,
            InstantSource clock) {
        this.proposer = proposer;
        this.queues = state.queues();
        this.savedMessageTable = state.savedMessages();
        this.unackedLossFinder = new UnackedTrimLossFinder(state);
        this.preTrimHook = preTrimHook;
        this.logIsFull = logIsFull;
        this.workers = workers;
        this.clock = clock;
    }

    /**
     * Releases the saved messages that need not be kept. May block on the state store.
     *
     * @param savedQueues the queues with saved messages
     * @param backlogs the topics, measured after {@code savedQueues} was listed
     * @param keepsSaved tests by topic ID whether the topic's unread messages stay saved
     * @param planIsCurrent whether the term is still the one in which the backlogs were measured
     * @param then called once, on a thread that may read the state store, with whether all releases were applied
     */
    void release(
            List<SavedQueue> savedQueues,
            List<TopicBacklog> backlogs,
            IntPredicate keepsSaved,
            BooleanSupplier planIsCurrent,
            Consumer<Boolean> then) {
        Map<Integer, TopicBacklog> byTopic = new HashMap<>();
        backlogs.forEach(backlog -> byTopic.put(backlog.topic().topicId(), backlog));
        List<Release> releases = new ArrayList<>();
        for (SavedQueue queue : savedQueues) {
            TopicBacklog backlog = byTopic.get(queue.topicId());
            if (backlog != null) {
                long firstKept =
                        keepsSaved.test(queue.topicId()) ? firstRetainedOffset(queue, backlog) : Long.MAX_VALUE;
                savedMessageTable.planReleaseBelow(queue, firstKept).ifPresent(releases::add);
            }
        }
        if (releases.isEmpty()) {
            then.accept(true);
            return;
        }
        releases.sort(Comparator.comparingInt(Release::topicId).thenComparingInt(Release::queueId));
        preTrimHook.beforeTrim(findUnackedLosses(releases), logIsFull, () -> propose(releases, planIsCurrent, then));
    }

    /** Returns the offset of the first saved message to keep. It may lie beyond the saved messages. */
    private long firstRetainedOffset(SavedQueue queue, TopicBacklog backlog) {
        long first = Math.max(
                backlog.firstUnreadOffsets().getOrDefault(queue.queueId(), Long.MAX_VALUE),
                queues.minOffsetAfterTrim(queue.topicId(), queue.queueId(), 0, clock.millis()));
        // After an offset reset, unread messages can precede the saved ones. All of them are then still in the log.
        // Saved messages can grow only at their end, so they are released, and saved again from the earlier offset.
        return first < queue.firstOffset() ? Long.MAX_VALUE : first;
    }

    private Map<GroupQueueKey, Long> findUnackedLosses(List<Release> releases) {
        Map<Queue, Long> ends = new HashMap<>();
        releases.forEach(release -> ends.put(new Queue(release.topicId(), release.queueId()), release.toOffset()));
        return unackedLossFinder.findLossesBelow((topicId, queueId) -> {
            Long end = ends.get(new Queue(topicId, queueId));
            return end == null ? 0 : Math.min(end, queues.firstOffsetInLog(topicId, queueId));
        });
    }

    private void propose(List<Release> releases, BooleanSupplier planIsCurrent, Consumer<Boolean> then) {
        if (!planIsCurrent.getAsBoolean()) {
            workers.execute(() -> then.accept(false));
            return;
        }
        int count = Math.min(ReleaseSavedMessages.RELEASES_MAX, releases.size());
        proposer.propose(
                new ReleaseSavedMessages(clock.millis(), releases.subList(0, count)),
                outcome -> workers.execute(() -> {
                    if (!outcome.isDone()) {
                        log.warn("saved messages were not released, retrying at the next check result={}", outcome);
                        then.accept(false);
                    } else if (count < releases.size()) {
                        propose(releases.subList(count, releases.size()), planIsCurrent, then);
                    } else {
                        then.accept(true);
                    }
                }));
    }
}
