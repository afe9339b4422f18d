package io.argosy.broker.leader.history;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Decides which topics of a job share history files, and which of these files are offloaded. Immutable. */
public final class FileGrouping {

    /** A topic with this many bytes in a job gets files of its own, which can be dropped without a rewrite. */
    private static final long OWN_FILES_BYTES = 4 << 20;

    /** The same for a topic that has an eighth of a small job. */
    private static final long OWN_FILES_BYTES_MIN = 64 << 10;

    /** An offloaded file ends after this many bytes of one queue, so that a reader of one queue downloads little of the others. */
    static final long OFFLOADED_QUEUE_BYTES = 4 << 20;

    private static final int SHARED = -1;

    /**
     * The messages of a file have one group.
     *
     * @param retention zero for local files. Rewriting an offloaded file is expensive, so its messages should expire together
     */
    record Group(int topicId, boolean offloaded, Duration retention) {}

    private final boolean offloads;
    private final Set<Integer> topicsWithOwnFiles;

    FileGrouping(List<SelectedRange> selected, Set<Integer> separateTopicIds, boolean offloads) {
        this.offloads = offloads;
        this.topicsWithOwnFiles = new HashSet<>(separateTopicIds);
        Map<Integer, Long> bytesByTopic = new HashMap<>();
        selected.forEach(each -> bytesByTopic.merge(each.topic().topicId(), each.estimatedBytes(), Long::sum));
        long eighth = bytesByTopic.values().stream().mapToLong(Long::longValue).sum() / 8;
        bytesByTopic.forEach((topicId, bytes) -> {
            if (bytes >= Math.min(OWN_FILES_BYTES, Math.max(OWN_FILES_BYTES_MIN, eighth))) {
                topicsWithOwnFiles.add(topicId);
            }
        });
    }

    /** Returns whether jobs offload their files. A restored copy has no store of its own until its backup is enabled. */
    public static boolean offloadsNewFiles(ReplicatedState state) {
        return state.history().manifest().offloading().enabled()
                && state.backup().current().mode().isArchiving();
    }

    Group groupOf(TopicView topic) {
        boolean offloaded = offloads && Offloading.appliesTo(topic);
        return new Group(
                topicsWithOwnFiles.contains(topic.topicId()) ? topic.topicId() : SHARED,
                offloaded,
                offloaded ? topic.retention() : Duration.ZERO);
    }

    /** Returns the ranges with those of each group together and in their order, the shared groups first. */
    List<SelectedRange> sort(List<SelectedRange> selected) {
        Map<Group, List<SelectedRange>> byGroup = new LinkedHashMap<>();
        selected.forEach(range -> byGroup.computeIfAbsent(groupOf(range.topic()), group -> new ArrayList<>())
                .add(range));
        return byGroup.entrySet().stream()
                .sorted(Comparator.comparing(group -> group.getKey().topicId != SHARED))
                .flatMap(group -> group.getValue().stream())
                .toList();
    }
}
