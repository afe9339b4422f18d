package io.argosy.broker.metrics;

import io.argosy.broker.leader.retention.TopicAtRisk;
import io.argosy.broker.leader.retention.UnreadDeletionMonitor;
import io.argosy.broker.state.topic.TopicCatalog;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The metrics about topics that lose unread messages or are about to. A counter starts at 0 when its topic appears, because Prometheus
 * does not count a first sample as an increase.
 */
public final class UnreadMessageMetrics {

    /** The maximum number of topics in each list that a scrape reports. */
    private static final int TOPICS_MAX = 10_000;

    /** The data sources of the metrics. */
    public record Sources(
            TopicCatalog topics, UnreadDeletionMonitor deletions, Supplier<List<TopicAtRisk>> topicsAtRiskGauge) {}

    private final Sources sources;
    private final TaggedCounterFamily deletedCounters;
    private final MultiGauge topicsAtRiskGauge;
    private final MultiGauge retentionAtRiskGauge;

    UnreadMessageMetrics(MeterRegistry registry, Sources sources) {
        this.sources = sources;
        this.deletedCounters = new TaggedCounterFamily(
                registry,
                "argosy.topic.deleted.unread",
                "Messages deleted from queues that no consumer group had started to read",
                (before, now) -> now);
        this.topicsAtRiskGauge = MultiGauge.builder("argosy.topic.at.risk")
                .description("1 for a topic that is about to lose unread messages or to reject sends")
                .register(registry);
        this.retentionAtRiskGauge = MultiGauge.builder("argosy.topic.retention.at.risk")
                .description("1 for a topic whose retention a lack of space is about to shorten")
                .register(registry);
    }

    void update() {
        // After a restart, a sample of 0 would make the stored count look like a new loss.
        boolean counted = sources.deletions.hasLoadedDeletionCounts();
        Map<Tags, Long> counts = new HashMap<>();
        Map<String, MultiGauge.Row<?>> risks = new HashMap<>();
        Map<String, MultiGauge.Row<?>> retentionRisks = new HashMap<>();
        sources.topics.all().stream().limit(TOPICS_MAX).forEach(topic -> {
            counts.put(Tags.of("topic", topic.name()), 0L);
            risks.put(topic.name(), topicAtRiskGaugeRow(topic.name(), "", 0));
            retentionRisks.put(topic.name(), topicAtRiskGaugeRow(topic.name(), "", 0));
        });
        sources.deletions.topicLosses().stream()
                .limit(TOPICS_MAX)
                .forEach(loss -> counts.put(Tags.of("topic", loss.topic().name()), loss.messages()));
        sources.topicsAtRiskGauge.get().stream().limit(TOPICS_MAX).forEach(risk -> {
            String topic = risk.topic().name();
            (risk.consequence() == TopicAtRisk.Consequence.SHORTENS_RETENTION ? retentionRisks : risks)
                    .put(
                            topic,
                            topicAtRiskGaugeRow(
                                    topic, risk.largestBacklog().topic().name(), 1));
        });
        deletedCounters.update(counted ? counts : Map.of());
        topicsAtRiskGauge.register(List.copyOf(risks.values()), true);
        retentionAtRiskGauge.register(List.copyOf(retentionRisks.values()), true);
    }

    private static MultiGauge.Row<?> topicAtRiskGaugeRow(String topic, String largestTopic, int value) {
        return MultiGauge.Row.of(Tags.of("topic", topic, "largest_topic", largestTopic), value);
    }
}
