package io.argosy.broker.restore;

import io.argosy.archive.ArchiveException;
import io.argosy.archive.Checkpoint;
import io.argosy.archive.EntryReader;
import io.argosy.archive.JournalHead;
import io.argosy.archive.Timeline;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.broker.state.topic.TopicView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;

/**
 * Checks that a backup can be replayed. A checkpoint is a copy of the broker's state. The check loads the backup's
 * second newest checkpoint, applies the log entries up to the newest one, and compares the two states.
 *
 * @param differences the queue ends, consumer progress, pending messages and history files that differ; empty if the check has passed
 */
public record ReplayCheck(Checkpoint from, Checkpoint to, List<String> differences) {

    private static final long STATE_STORE_MEMORY_BYTES = 64L << 20;

    /**
     * Runs the check.
     *
     * @param scratch an empty directory with space for two checkpoints, which the caller deletes
     * @param percent receives the progress of the replay
     * @return empty if the timeline has no two checkpoints without a gap between them
     */
    public static Optional<ReplayCheck> run(Timeline timeline, Path scratch, LongConsumer percent) throws IOException {
        JournalHead head = timeline.head();
        List<Checkpoint> checkpoints = head.checkpoints();
        for (int i = checkpoints.size() - 1; i > 0; i--) {
            Checkpoint from = checkpoints.get(i - 1);
            Checkpoint to = checkpoints.get(i);
            if (head.restorablePeriods().stream()
                    .anyMatch(period -> period.from().index() <= from.index()
                            && to.index() <= period.to().index())) {
                SortedMap<String, String> replayed =
                        replay(timeline, from, to.index(), scratch.resolve("from"), percent);
                SortedMap<String, String> stored = replay(timeline, to, to.index(), scratch.resolve("to"), percent);
                return Optional.of(new ReplayCheck(from, to, differences(replayed, stored)));
            }
        }
        return Optional.empty();
    }

    private static SortedMap<String, String> replay(
            Timeline timeline, Checkpoint from, long toIndex, Path directory, LongConsumer percent) throws IOException {
        timeline.downloadCheckpoint(from, directory, doneBytes -> {});
        try (RocksStateStore store = RocksStateStore.open(directory, STATE_STORE_MEMORY_BYTES)) {
            ReplicatedState state = ReplicatedState.of(store);
            EntryReader reader = timeline.read(from.index() + 1, toIndex, Runnable::run);
            while (reader.next() instanceof EntryReader.Entries chunk) {
                state.machine()
                        .apply(chunk.entries().stream()
                                .map(ReplayedStore::toLogEntry)
                                .toList());
                percent.accept(100 * (store.appliedIndex() - from.index()) / (toIndex - from.index()));
            }
            if (store.appliedIndex() != toIndex) {
                throw new ArchiveException(
                        "The replay has reached entry " + store.appliedIndex() + " instead of " + toIndex + ".");
            }
            return summarizeState(state);
        }
    }

    private static SortedMap<String, String> summarizeState(ReplicatedState state) {
        SortedMap<String, String> facts = new TreeMap<>();
        facts.put("pending messages", state.pending().totals().toString());
        facts.put("history files", state.history().manifest().toString());
        for (TopicView topic : state.topics().all()) {
            for (int queue = 0; queue < topic.queueCount(); queue++) {
                facts.put(
                        "offsets of queue " + queue + " of topic " + topic.name(),
                        state.queues().minOffset(topic.topicId(), queue) + " to "
                                + state.queues().maxOffset(topic.topicId(), queue));
            }
            for (String group : state.consumerGroups().groups()) {
                state.consumerGroups()
                        .copyProgress(group, topic.topicId())
                        .forEach((queue, progress) -> facts.put(
                                "progress of consumer group " + group + " in queue " + queue + " of topic "
                                        + topic.name(),
                                progress.toString()));
            }
        }
        return facts;
    }

    private static List<String> differences(SortedMap<String, String> replayed, SortedMap<String, String> stored) {
        TreeSet<String> names = new TreeSet<>(replayed.keySet());
        names.addAll(stored.keySet());
        return names.stream()
                .filter(name -> !Objects.equals(replayed.get(name), stored.get(name)))
                .toList();
    }
}
