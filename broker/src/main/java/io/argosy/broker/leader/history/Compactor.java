package io.argosy.broker.leader.history;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.history.CompactionProgress;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out which compaction passes are due, and runs one at a time. The topics take turns. Runs on the thread of its {@link JobSteps}.
 */
public final class Compactor {

    private static final Logger log = LoggerFactory.getLogger(Compactor.class);

    /** A pass costs several commits and files, so fewer bytes wait until they are {@link #SMALL_SECTION_WAIT} old. */
    private static final long SECTION_BYTES_MIN = 1 << 20;

    private static final Duration SMALL_SECTION_WAIT = Duration.ofHours(1);

    /** A busy topic is due again at once. While it has space, it pauses this long, and as long as its last pass took. */
    private static final Duration PAUSE_MIN = Duration.ofSeconds(5);

    /** Also bounds the effect of a clock that jumps. */
    private static final Duration PAUSE_MAX = Duration.ofMinutes(10);

    private static final long RETRY_MILLIS_MIN = 1000;
    private static final long RETRY_MILLIS_MAX = 60_000;

    private static final Duration OVERDUE_AFTER = Duration.ofMinutes(30);

    public record Dependencies(ReplicatedState state, HistoryJob job, JobSteps steps, InstantSource clock) {}

    /** Where a topic stands between two passes. */
    public enum Schedule {
        NOT_DUE,
        DUE,
        RUNNING,
        /** The last pass has failed, and is not retried yet. */
        RETRY_DELAY,
        /** The same after a minute of failures. */
        FAILING
    }

    /**
     * @param dirtyBytes the messages that a pass would examine for the first time
     * @param lastPassIndex the log index at which this process began the last finished pass
     * @param hasFailed whether the last attempt has failed
     * @param isOverdue whether a pass has been due for half an hour, and has not finished
     */
    public record TopicState(
            Schedule schedule, long dirtyBytes, long lastPassIndex, boolean hasFailed, boolean isOverdue) {}

    /** The local schedule of a topic. It is reset when the topic's settings change. */
    private static final class Passes {
        final CompactionPolicy policy;
        long pausedUntilMillis;
        long retryMillis;
        long dueSinceMillis = Long.MAX_VALUE;
        long lastPassIndex;
        boolean hasFailed;

        Passes(CompactionPolicy policy) {
            this.policy = policy;
        }
    }

    private final Dependencies dependencies;
    private final ReplicatedState state;
    private final QueueIndex queues;
    private final Map<Integer, Passes> passesByTopicId = new HashMap<>();
    private @Nullable CompactionPass pass;
    private long passIndex;
    private int lastTopicId;
    private BooleanSupplier isCurrent = () -> false;

    public Compactor(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.state = dependencies.state;
        this.queues = state.queues();
    }

    /** Returns the size that a topic's messages had in the log when they arrived after its last pass. */
    public static long dirtyBytes(QueueIndex queues, TopicView topic) {
        long bytes = -queues.history().manifest().compactionOf(topic.topicId()).cleanBytes();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            bytes += queues.cumulativeQueueBytes(topic.topicId(), queueId);
        }
        return Math.max(0, bytes);
    }

    /**
     * Returns the state of each topic, by ID. May block on the disk.
     *
     * @param retainedBytes the topics that may be compacted, with their sizes
     * @param termIsCurrent tests whether this replica still leads in the same term
     */
    public Map<Integer, TopicState> inspect(Map<TopicView, Long> retainedBytes, BooleanSupplier termIsCurrent) {
        Map<Integer, CompactionPolicy> policies = new HashMap<>();
        retainedBytes.keySet().forEach(topic -> policies.put(topic.topicId(), topic.compaction()));
        passesByTopicId
                .entrySet()
                .removeIf(known ->
                        !isCurrent.getAsBoolean() || !known.getValue().policy.equals(policies.get(known.getKey())));
        isCurrent = termIsCurrent;
        pass = passesByTopicId.containsKey(lastTopicId) ? pass : null;
        Map<Integer, TopicState> states = new HashMap<>();
        retainedBytes.forEach((topic, bytes) -> states.put(topic.topicId(), inspect(topic, bytes)));
        return states;
    }

    private TopicState inspect(TopicView topic, long retainedBytes) {
        long nowMillis = dependencies.clock.millis();
        Passes passes = passesByTopicId.computeIfAbsent(topic.topicId(), id -> new Passes(topic.compaction()));
        CompactionProgress progress = state.history().manifest().compactionOf(topic.topicId());
        long dirtyBytes = dirtyBytes(queues, topic);
        long cleanBytes = progress.cleanIndex() == 0 ? 0 : Math.max(0, retainedBytes - dirtyBytes);
        var rule = new DueRule(topic.compaction(), progress, cleanBytes, nowMillis);
        // The first test needs no search. Messages from before feature level 16 have no size.
        long earliestMillis =
                progress.finishedMillis() - topic.compaction().minLag().toMillis();
        boolean mayBecomeDue = passes.dueSinceMillis == Long.MAX_VALUE
                && !isPaused(passes, nowMillis)
                && rule.isDue(
                        dirtyBytes, dirtyBytes > 0 || progress.cleanIndex() == 0 ? earliestMillis : Long.MAX_VALUE);
        if (mayBecomeDue || (dirtyBytes > 0 && holdsMessagesBack(topic))) {
            try {
                // The measured size can include messages beyond the applied index.
                DirtySection dirty = DirtySection.find(queues, topic, Long.MAX_VALUE - 1, nowMillis);
                dirtyBytes = Math.max(0, dirty.endBytes() - progress.cleanBytes());
                if (mayBecomeDue && rule.isDue(dirtyBytes, dirty.oldestMillis())) {
                    passes.dueSinceMillis = nowMillis;
                }
            } catch (CorruptEntryException e) {
                onFailure(topic, passes, e);
            }
        }
        Schedule schedule = pass != null && lastTopicId == topic.topicId()
                ? Schedule.RUNNING
                : passes.hasFailed && isPaused(passes, nowMillis)
                        ? (passes.retryMillis < RETRY_MILLIS_MAX ? Schedule.RETRY_DELAY : Schedule.FAILING)
                        : passes.hasFailed || passes.dueSinceMillis < Long.MAX_VALUE ? Schedule.DUE : Schedule.NOT_DUE;
        return new TopicState(
                schedule,
                Math.min(dirtyBytes, retainedBytes),
                passes.lastPassIndex,
                passes.hasFailed,
                nowMillis - OVERDUE_AFTER.toMillis() > passes.dueSinceMillis);
    }

    private boolean holdsMessagesBack(TopicView topic) {
        return !topic.compaction().minLag().isZero()
                || IntStream.range(0, topic.queueCount())
                        .anyMatch(id -> queues.transactions()
                                .oldestOpen(topic.topicId(), id)
                                .isPresent());
    }

    private static boolean isPaused(Passes passes, long nowMillis) {
        return nowMillis < passes.pausedUntilMillis && passes.pausedUntilMillis <= nowMillis + PAUSE_MAX.toMillis();
    }

    /** Runs one step of the current pass, or else begins a pass of the next of the inspected topics. */
    public CompletableFuture<Void> runStep(NavigableSet<Integer> topicIds, long appliedIndex, long jobBytes) {
        lastTopicId =
                pass != null ? lastTopicId : Objects.requireNonNullElse(topicIds.higher(lastTopicId), topicIds.first());
        Passes passes = Objects.requireNonNull(passesByTopicId.get(lastTopicId));
        TopicView topic = state.topics()
                .topic(lastTopicId)
                .filter(found -> found.compaction().equals(passes.policy))
                .orElseThrow(() -> new JobSteps.InterruptedJobException("a topic has changed"));
        return dependencies
                .steps
                .runAfter(0, () -> {
                    if (pass == null) {
                        passIndex = appliedIndex;
                        pass = new CompactionPass(
                                dependencies,
                                topic,
                                DirtySection.find(queues, topic, appliedIndex, dependencies.clock.millis()),
                                jobBytes);
                    }
                    CompactionPass current = pass;
                    return current.runStep(jobBytes).thenRun(() -> {
                        if (current.isFinished()) {
                            pass = null;
                            passes.lastPassIndex = passIndex;
                            passes.dueSinceMillis = Long.MAX_VALUE;
                            passes.hasFailed = false;
                            passes.pausedUntilMillis = dependencies.clock.millis()
                                    + Math.max(
                                            PAUSE_MIN.toMillis(),
                                            Math.min(current.elapsedMillis(), PAUSE_MAX.toMillis()));
                        }
                    });
                })
                .exceptionally(failure -> {
                    pass = null;
                    onFailure(topic, passes, failure instanceof CompletionException ? failure.getCause() : failure);
                    return null;
                });
    }

    /** A topic that cannot be compacted must delay neither the other topics nor the trims. */
    private void onFailure(TopicView topic, Passes passes, @Nullable Throwable cause) {
        if (cause instanceof JobSteps.InterruptedJobException || cause instanceof StoreClosedException) {
            throw new CompletionException(cause);
        }
        long nowMillis = dependencies.clock.millis();
        if (!passes.hasFailed || !isPaused(passes, nowMillis)) {
            passes.retryMillis =
                    passes.hasFailed ? Math.min(2 * passes.retryMillis, RETRY_MILLIS_MAX) : RETRY_MILLIS_MIN;
            passes.hasFailed = true;
            passes.pausedUntilMillis = nowMillis + passes.retryMillis;
            log.warn("cannot compact a topic, retrying within a minute topic={}", topic.name(), cause);
        }
    }

    private record DueRule(CompactionPolicy policy, CompactionProgress progress, long cleanBytes, long nowMillis) {

        boolean isDue(long dirtyBytes, long oldestMillis) {
            long ageMillis = oldestMillis == Long.MAX_VALUE ? -1 : Math.max(0, nowMillis - oldestMillis);

            boolean isDirty = ageMillis >= 0
                    && dirtyBytes >= policy.dirtyRatio() * (dirtyBytes + cleanBytes)
                    && (dirtyBytes >= SECTION_BYTES_MIN || ageMillis >= SMALL_SECTION_WAIT.toMillis());
            return isDirty
                    || ageMillis >= policy.maxLagMillis()
                    || progress.expiredTombstoneIndex(nowMillis, policy.deleteRetention()) > 0;
        }
    }
}
