package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.history.GapWriter;
import io.argosy.broker.leader.history.HistoryJob;
import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DeleteBefore.StartOffset;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicView;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the oldest {@link FinishedMessages} of a topic by gaps, one job at a time (ADR 112). Runs on the thread of its {@link
 * JobSteps}.
 */
final class FinishedMessageRemover {

    private static final Logger log = LoggerFactory.getLogger(FinishedMessageRemover.class);

    private static final long RETRY_MILLIS = 10_000;

    private final ReplicatedState state;
    private final SpaceMonitor space;
    private final DeletionCommands deletions;
    private final HistoryJob job;
    private final JobSteps steps;
    private final InstantSource clock;
    private long failedMillis = Long.MIN_VALUE / 2;

    FinishedMessageRemover(
            LogRetention.Dependencies dependencies, HistoryJob job, DeletionCommands deletions, JobSteps steps) {
        this.state = dependencies.state();
        this.space = dependencies.space();
        this.deletions = deletions;
        this.job = job;
        this.steps = steps;
        this.clock = dependencies.clock();
    }

    /** Runs one job, and returns whether it has changed the state. A failure must not delay the moves and trims that follow. */
    CompletableFuture<Boolean> runJob(RetentionAction.RemoveFinished action, RetentionCheck check) {
        if (Math.abs(clock.millis() - failedMillis) < RETRY_MILLIS) {
            return CompletableFuture.completedFuture(false);
        }
        return steps.<Void>await(done -> done.complete(null))
                .thenCompose(started -> remove(action.backlog(), action.bytesMax(), check))
                .exceptionally(failure -> onFailure(action.backlog().topic(), failure));
    }

    private CompletableFuture<Boolean> remove(TopicBacklog backlog, long bytesMax, RetentionCheck check) {
        TopicView topic = backlog.topic();
        FinishedMessages finished = backlog.finished();
        List<HistoryFile> files =
                state.history().manifest().filesIn(HistoryFile.State.LIVE, List.copyOf(finished.fileIds()));
        var writer = new GapWriter(state, topic, finished.offsets(), files, check.appliedIndex(), bytesMax);
        Map<Integer, Long> endOffsets = writer.endOffsets();
        if (endOffsets.isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        requireStillFinished(backlog);
        // Readers by offset must get their error before the gaps exist.
        return deletions
                .propose(contiguousOffsets(topic, finished, endOffsets), DeleteBefore.Cause.ACKNOWLEDGED)
                .thenCompose(done -> writer.run(job, () -> requireStillFinished(backlog)))
                .thenApply(done -> true);
    }

    /** Returns the offset after the last acknowledged message that the job removes from each queue. */
    private List<StartOffset> contiguousOffsets(
            TopicView topic, FinishedMessages finished, Map<Integer, Long> endOffsets) {
        List<StartOffset> offsets = new ArrayList<>();
        endOffsets.forEach((queueId, end) -> {
            OffsetSet acknowledged = finished.acknowledged().get(queueId);
            long offset = acknowledged == null ? 0 : acknowledged.endOffsetBelow(end);
            if (offset > 0) {
                offsets.add(new StartOffset(topic.topicId(), queueId, offset));
            }
        });
        return offsets;
    }

    /** An offset reset, a new consumer group or a changed setting can make the messages needed again. */
    private void requireStillFinished(TopicBacklog measured) {
        if (space.backlogOf(measured.topic().topicId())
                .filter(now -> now.confirms(measured))
                .isEmpty()) {
            throw new JobSteps.InterruptedJobException("a topic or its consumer groups have changed");
        }
    }

    private boolean onFailure(TopicView topic, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof JobSteps.InterruptedJobException || cause instanceof StoreClosedException) {
            throw new CompletionException(cause);
        }
        failedMillis = clock.millis();
        log.warn("cannot delete acknowledged and aborted messages, retrying topic={}", topic.name(), cause);
        return false;
    }
}
