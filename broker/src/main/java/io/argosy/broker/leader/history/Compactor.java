package io.argosy.broker.leader.history;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.history.CompactionProgress;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the compaction passes that are due, and runs one at a time. The topics take turns. Runs on the thread of its {@link
 * JobSteps}.
 */
public final class Compactor {

    private static final Logger log = LoggerFactory.getLogger(Compactor.class);

    /** A pass costs several commits and files, so fewer bytes wait until they are {@link #SMALL_SECTION_WAIT} old. */
    private static final long SECTION_BYTES_MIN = 1 << 20;

    private static final Duration SMALL_SECTION_WAIT = Duration.ofHours(1);

    /** A busy topic is due again at once. It pauses this long, and, while it has space, as long as its last pass took. */
    private static final Duration PAUSE_MIN = Duration.ofSeconds(5);

    /** Also bounds the effect of a clock that jumps. */
    private static final Duration PAUSE_MAX = Duration.ofMinutes(10);

    private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

    /** From this usage on, and near its limit, a topic has a lower dirty ratio. With its sends rejected, it would never reach its own. */
    private static final double CROWDED_USAGE = 0.4;

    private static final double CROWDED_DIRTY_RATIO = 0.1;

    public record Dependencies(ReplicatedState state, HistoryJob job, JobSteps steps, InstantSource clock) {}

    /** @param isNearLimit whether the topic may soon reject sends unless a pass shrinks it */
    public record TopicSize(long retainedBytes, boolean isNearLimit) {}

    /** @param earlyEndMillis the end for a topic that is near its limit */
    private record Pause(long earlyEndMillis, long endMillis) {

        boolean isActive(TopicSize size, long nowMillis) {
            return nowMillis < (size.isNearLimit ? earlyEndMillis : endMillis);
        }
    }

    private final Dependencies dependencies;
    private final ReplicatedState state;
    private final QueueIndex queues;
    private final Map<Integer, Pause> pausesByTopicId = new HashMap<>();
    private @Nullable CompactionPass pass;
    private int lastTopicId;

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
     * Runs the next step, and returns whether there was one.
     *
     * @param sizes the size of each topic that may be compacted now, by ID
     * @param isCurrent tests whether this replica still leads in the same term
     */
    public CompletableFuture<Boolean> runStep(
            NavigableMap<Integer, TopicSize> sizes,
            long appliedIndex,
            double usedRatio,
            long jobBytes,
            BooleanSupplier isCurrent) {
        if (pass != null && !(pass.isCurrent() && isUnchanged(pass.topic(), sizes))) {
            pass = null;
        }
        return dependencies
                .steps
                .runAfter(0, () -> {
                    if (pass == null) {
                        pass = nextPass(sizes, appliedIndex, usedRatio, jobBytes, isCurrent);
                    }
                    CompactionPass current = pass;
                    return current == null
                            ? CompletableFuture.completedFuture(false)
                            : current.runStep(jobBytes).thenApply(done -> {
                                if (current.isFinished()) {
                                    pass = null;
                                    pause(PAUSE_MIN, current.elapsedMillis());
                                }
                                return true;
                            });
                })
                .exceptionally(this::onFailure);
    }

    private void pause(Duration min, long wantedMillis) {
        long nowMillis = dependencies.clock.millis();
        long millis = Math.max(min.toMillis(), Math.min(wantedMillis, PAUSE_MAX.toMillis()));
        pausesByTopicId.put(lastTopicId, new Pause(nowMillis + min.toMillis(), nowMillis + millis));
    }

    private boolean isUnchanged(TopicView topic, Map<Integer, TopicSize> compactable) {
        return compactable.containsKey(topic.topicId())
                && state.topics()
                        .topic(topic.topicId())
                        .map(TopicView::compaction)
                        .equals(Optional.of(topic.compaction()));
    }

    /** A topic that cannot be compacted must delay neither the other topics nor the trims. */
    private boolean onFailure(Throwable failure) {
        pass = null;
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof JobSteps.InterruptedJobException || cause instanceof StoreClosedException) {
            throw new CompletionException(cause);
        }
        pause(RETRY_DELAY, 0);
        String topic = state.topics().topic(lastTopicId).map(TopicView::name).orElse("");
        log.warn("cannot compact a topic, retrying in a minute topic={}", topic, cause);
        return false;
    }

    private @Nullable CompactionPass nextPass(
            NavigableMap<Integer, TopicSize> sizes,
            long appliedIndex,
            double usedRatio,
            long jobBytes,
            BooleanSupplier isCurrent) {
        long nowMillis = dependencies.clock.millis();
        pausesByTopicId
                .values()
                .removeIf(pause -> pause.endMillis <= nowMillis || pause.endMillis > nowMillis + PAUSE_MAX.toMillis());
        List<Map.Entry<Integer, TopicSize>> inTurn =
                new ArrayList<>(sizes.tailMap(lastTopicId, false).entrySet());
        inTurn.addAll(sizes.headMap(lastTopicId, true).entrySet());
        for (Map.Entry<Integer, TopicSize> next : inTurn) {
            lastTopicId = next.getKey();
            TopicView topic = state.topics().topic(lastTopicId).orElse(null);
            TopicSize size = next.getValue();
            Pause pause = pausesByTopicId.get(lastTopicId);
            if (topic == null || (pause != null && pause.isActive(size, nowMillis))) {
                continue;
            }
            CompactionProgress progress = state.history().manifest().compactionOf(lastTopicId);
            long dirtyBytes = dirtyBytes(queues, topic);
            long cleanBytes = progress.cleanIndex() == 0 ? 0 : Math.max(0, size.retainedBytes - dirtyBytes);
            boolean isCrowded = usedRatio >= CROWDED_USAGE || size.isNearLimit;
            var rule = new DueRule(topic.compaction(), progress, cleanBytes, isCrowded, nowMillis);
            // The first test needs no search. Messages from before feature level 16 have no size.
            long earliestMillis =
                    progress.finishedMillis() - topic.compaction().minLag().toMillis();
            if (rule.isDue(
                    dirtyBytes, dirtyBytes > 0 || progress.cleanIndex() == 0 ? earliestMillis : Long.MAX_VALUE)) {
                DirtySection dirty = DirtySection.find(queues, topic, appliedIndex, nowMillis);
                if (rule.isDue(dirty.endBytes() - progress.cleanBytes(), dirty.oldestMillis())) {
                    return new CompactionPass(dependencies, topic, dirty, jobBytes, isCurrent);
                }
            }
        }
        return null;
    }

    private record DueRule(
            CompactionPolicy policy, CompactionProgress progress, long cleanBytes, boolean isCrowded, long nowMillis) {

        boolean isDue(long dirtyBytes, long oldestMillis) {
            long ageMillis = oldestMillis == Long.MAX_VALUE ? -1 : Math.max(0, nowMillis - oldestMillis);
            double ratio = isCrowded ? Math.min(policy.dirtyRatio(), CROWDED_DIRTY_RATIO) : policy.dirtyRatio();
            boolean isDirty = ageMillis >= 0
                    && dirtyBytes >= ratio * (dirtyBytes + cleanBytes)
                    && (dirtyBytes >= SECTION_BYTES_MIN || ageMillis >= SMALL_SECTION_WAIT.toMillis());
            return isDirty
                    || ageMillis >= policy.maxLagMillis()
                    || progress.expiredTombstoneIndex(nowMillis, policy.deleteRetention()) > 0;
        }
    }
}
