package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DeleteBefore.Cause;
import io.argosy.broker.state.history.DeleteBefore.Gap;
import io.argosy.broker.state.history.DeleteBefore.StartOffset;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes a deletion of retention as {@link DeleteBefore} commands of bounded size. Each lists the gaps and aborted records that it deletes,
 * so that they are not counted as a loss. Runs on the thread of its {@link JobSteps}, and blocks on the disk.
 */
record DeletionCommands(ReplicatedState state, SpaceMonitor space, JobSteps steps, InstantSource clock) {

    private static final Logger log = LoggerFactory.getLogger(DeletionCommands.class);

    /** A queue whose gaps before {@code searchOffset} are listed already, or are nobody's loss. */
    private record Remainder(StartOffset start, long searchOffset) {}

    /** Proposes one command at a time, so that sends are applied in between. */
    CompletableFuture<Void> propose(List<StartOffset> offsets, Cause cause) {
        Deque<Remainder> remaining = new ArrayDeque<>();
        offsets.forEach(start -> remaining.add(new Remainder(start, firstSearchOffset(start, cause))));
        return proposeRemaining(remaining, cause);
    }

    private CompletableFuture<Void> proposeRemaining(Deque<Remainder> remaining, Cause cause) {
        if (remaining.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return steps.propose(takeCommand(remaining, cause), Object.class)
                .thenCompose(done -> proposeRemaining(remaining, cause));
    }

    private DeleteBefore takeCommand(Deque<Remainder> remaining, Cause cause) {
        List<StartOffset> offsets = new ArrayList<>();
        List<Gap> gaps = new ArrayList<>();
        while (!remaining.isEmpty()
                && offsets.size() < DeleteBefore.OFFSETS_MAX
                && gaps.size() < DeleteBefore.GAPS_MAX) {
            Remainder queue = remaining.removeFirst();
            StartOffset start = queue.start;
            addGaps(start, queue.searchOffset, gaps);
            long searchedEnd = gaps.size() < DeleteBefore.GAPS_MAX
                    ? start.offset()
                    : gaps.get(gaps.size() - 1).to();
            offsets.add(new StartOffset(start.topicId(), start.queueId(), searchedEnd));
            if (searchedEnd < start.offset()) {
                remaining.addFirst(new Remainder(start, searchedEnd));
            }
        }
        return new DeleteBefore(clock.millis(), offsets, cause, gaps, topicIdsWithPeerReaders(offsets));
    }

    private List<Integer> topicIdsWithPeerReaders(List<StartOffset> offsets) {
        if (!state.features().isOn(Feature.FINISHED_MESSAGE_GAPS)) {
            return List.of();
        }
        return offsets.stream()
                .map(StartOffset::topicId)
                .distinct()
                .filter(topicId -> state.topics()
                        .topicIncludingDeleted(topicId)
                        .filter(space::hasPeerReader)
                        .isPresent())
                .toList();
    }

    private long firstSearchOffset(StartOffset start, Cause cause) {
        if (!excludesGaps(start.topicId())) {
            return start.offset();
        }
        return cause == Cause.ACKNOWLEDGED
                ? state.consumerGroups().firstOffsetCountedBeforeGaps(start.topicId(), start.queueId())
                : state.queues().minOffset(start.topicId(), start.queueId());
    }

    private void addGaps(StartOffset start, long from, List<Gap> gaps) {
        int topicId = start.topicId();
        int queueId = start.queueId();
        if (from >= start.offset()) {
            return;
        }
        // Deleting offloaded messages must not download them, so all their offsets count as messages.
        if (state.history().offloadedExtentAt(topicId, queueId, from).isPresent()) {
            return;
        }
        try {
            state.queues().visitGaps(topicId, queueId, from, start.offset(), gap -> {
                append(start, gap, gaps);
                return gaps.size() < DeleteBefore.GAPS_MAX;
            });
        } catch (CorruptEntryException e) {
            // An unreadable file must not prevent its own deletion.
            log.warn(
                    "all further deleted offsets count as messages topicId={} queueId={} cause={}",
                    topicId,
                    queueId,
                    e.getMessage());
        }
    }

    /** Compaction leaves too many gaps to list, so each offset of a compacted topic counts. */
    private boolean excludesGaps(int topicId) {
        return state.features().isOn(Feature.FINISHED_MESSAGE_GAPS)
                && (state.queues().hasGaps(topicId)
                        || state.queues().transactions().hasAborts(topicId))
                && state.topics()
                        .topicIncludingDeleted(topicId)
                        .filter(topic -> !topic.isCompacted())
                        .isPresent();
    }

    private static void append(StartOffset queue, OffsetInterval gap, List<Gap> gaps) {
        long from = gap.from();
        if (!gaps.isEmpty()) {
            Gap last = gaps.get(gaps.size() - 1);
            if (last.topicId() == queue.topicId() && last.queueId() == queue.queueId() && last.to() == from) {
                from = gaps.remove(gaps.size() - 1).from();
            }
        }
        gaps.add(new Gap(queue.topicId(), queue.queueId(), from, gap.to()));
    }
}
