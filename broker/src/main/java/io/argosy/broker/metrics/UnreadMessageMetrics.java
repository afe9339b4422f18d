package io.argosy.broker.metrics;

import io.argosy.broker.leader.retention.TopicLoss;
import io.argosy.broker.state.topic.TopicCatalog;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The metrics about topics that lose unread messages. A counter starts at 0 when its topic appears, because Prometheus
 * does not count a first sample as an increase.
 */
public final class UnreadMessageMetrics {

    /** The maximum number of topics with a counter of 0, and also of topics with a higher one. */
    private static final int TOPICS_MAX = 10_000;

    /**
     * The data sources of the metrics.
     *
     * @param losses the counts of messages that were deleted without a consumer group, the largest first
     */
    public record Sources(TopicCatalog topics, Supplier<List<TopicLoss>> losses) {}

    private final Sources sources;
    private final TaggedCounterFamily deleted;

    UnreadMessageMetrics(MeterRegistry registry, Sources sources) {
        this.sources = sources;
        this.deleted = new TaggedCounterFamily(
                registry,
                "argosy.topic.deleted.unread",
                "Messages deleted from queues that no consumer group had started to read",
                (before, now) -> now);
    }

    void update() {
        Map<Tags, Long> counts = new HashMap<>();
        sources.topics.all().stream()
                .limit(TOPICS_MAX)
                .forEach(topic -> counts.put(Tags.of("topic", topic.name()), 0L));
        sources.losses.get().stream()
                .limit(TOPICS_MAX)
                .forEach(loss -> counts.put(Tags.of("topic", loss.topic().name()), loss.messages()));
        deleted.update(counts);
    }
}
