package io.argosy.broker.state.history;

import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.topic.TopicView;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/**
 * The offloaded files of which the store has said that it has no intact copy. An outage or a denial never adds one. This is local
 * knowledge, and only changes errors and the status. Thread-safe.
 */
public final class MissingObjects {

    private static final int QUEUES_LISTED_MAX = 8;

    private final HistoryTable table;
    private final Map<HistoryFileName, String> causes = new ConcurrentHashMap<>();

    MissingObjects(HistoryTable table) {
        this.table = table;
    }

    /** Returns whether the file was not known to be missing. */
    public boolean add(HistoryFileName name, String cause) {
        return causes.put(name, cause) == null;
    }

    public void remove(HistoryFileName name) {
        causes.remove(name);
    }

    public Optional<String> causeOf(HistoryFileName name) {
        return Optional.ofNullable(causes.get(name));
    }

    /** Returns the files that are still live, by ascending ID. */
    public List<HistoryFileName> names() {
        causes.keySet().removeIf(name -> !table.manifest().isLive(name));
        return causes.keySet().stream()
                .sorted(Comparator.comparingLong(HistoryFileName::id))
                .toList();
    }

    /**
     * Lists the retained offsets in a file by queue, such as "topic orders, queue 0, offsets 10 to 19". May block on the state store.
     *
     * @param topics returns a topic by its ID, or empty to omit the topic
     */
    public String describeOffsets(HistoryFileName name, IntFunction<Optional<TopicView>> topics) {
        Map<String, LongSummaryStatistics> offsetsByQueue = new LinkedHashMap<>();
        boolean hasDeletedTopic = false;
        for (HistoryExtent extent : table.extentsOf(name.id())) {
            TopicView topic = topics.apply(extent.topicId()).orElse(null);
            long firstOffset = table.firstRetainedOffsetOf(extent);
            if (topic != null && firstOffset < extent.endOffset()) {
                // Another topic may have the name of a deleted one, and must not be truncated in its place.
                String kind = topic.isDeleted() ? "deleted topic " : "topic ";
                hasDeletedTopic |= topic.isDeleted();
                LongSummaryStatistics offsets = offsetsByQueue.computeIfAbsent(
                        kind + topic.name() + ", queue " + extent.queueId(), _ -> new LongSummaryStatistics());
                offsets.accept(firstOffset);
                offsets.accept(extent.endOffset() - 1);
            }
        }
        if (offsetsByQueue.isEmpty()) {
            return "no retained messages";
        }
        String listed = offsetsByQueue.entrySet().stream()
                .limit(QUEUES_LISTED_MAX)
                .map(queue -> queue.getKey() + ", offsets " + queue.getValue().getMin() + " to "
                        + queue.getValue().getMax())
                .collect(Collectors.joining("; "));
        int omitted = offsetsByQueue.size() - QUEUES_LISTED_MAX;
        return listed
                + (omitted > 0 ? "; and " + omitted + " more queues" : "")
                + (hasDeletedTopic
                        ? "; instead of truncating a deleted topic, run 'argosy topic delete --deleted'"
                        : "");
    }
}
