package io.argosy.broker.metrics;

import io.argosy.broker.leader.retention.RetentionObstacle;
import io.argosy.broker.leader.retention.RetentionStatus;
import io.argosy.broker.leader.retention.RetentionStatus.CompactionIssue;
import io.argosy.broker.leader.retention.StorageCapacity;
import io.argosy.broker.leader.retention.TopicBacklog;
import io.argosy.proto.v1.GaugeValue;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The state of retention and compaction. The alerts and {@code argosy cluster status} get the same gauges. */
public final class RetentionMetrics {

    private static final int SCRAPED_ROWS_MAX = 1000;
    private static final int DESCRIBED_ROWS_MAX = 10;

    /** @param backlogs empty on a follower */
    public record Sources(
            Supplier<RetentionStatus> status,
            Supplier<List<TopicBacklog>> backlogs,
            Supplier<Map<String, Double>> absenceRatios,
            LongPredicate isExpirySuspended,
            InstantSource clock) {}

    /** @param label empty for a gauge without a label */
    private record Family(String name, String label, MultiGauge gauge, Supplier<Map<String, Double>> values) {
        /** Returns the highest values. Without any, a 0 with an empty label keeps the metric present. */
        Stream<Map.Entry<String, Double>> rows(int rowsMax) {
            Map<String, Double> all = values.get();
            return (all.isEmpty() ? Map.of("", 0.0) : all)
                    .entrySet().stream()
                            .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
                            .limit(rowsMax);
        }
    }

    private final MeterRegistry registry;
    private final Sources sources;
    private final List<Family> families = new ArrayList<>();

    RetentionMetrics(MeterRegistry registry, Sources sources) {
        this.registry = registry;
        this.sources = sources;
        add(
                "argosy_log_capacity_bytes",
                "",
                "Size that this replica can hold",
                () -> capacity(own -> (double) own.ownBytes()));
        add(
                "argosy_log_capacity_low",
                "",
                "1 while this replica cannot hold the storage limit",
                () -> capacity(own -> own.canHoldLimit() ? 0.0 : 1.0));
        add(
                "argosy_log_limit_pending_bytes",
                "",
                "Lower storage limit that waits for the end of its grace period",
                () -> Map.of("", (double) sources.status.get().deferredLimitBytes()));
        add(
                "argosy_retention_step",
                "step",
                "1 for the running step of retention",
                () -> Map.of(labelOf(sources.status.get().step()), 1.0));
        add("argosy_retention_obstacle", "obstacle", "1 for the reason why no space is freed", this::obstacle);
        add(
                "argosy_topic_unread_age_ratio",
                "topic",
                "Age of the oldest unread message, divided by the retention",
                this::unreadAgeRatios);
        add(
                "argosy_group_absence_ratio",
                "group",
                "Time for which a consumer group has had no consumers, divided by the expiry period",
                sources.absenceRatios);
        for (CompactionIssue issue : CompactionIssue.values()) {
            add(
                    "argosy_topic_compaction_" + labelOf(issue),
                    "topic",
                    "1 for a topic whose compaction is in this state",
                    () -> topicsWith(issue));
        }
    }

    private void add(String name, String label, String description, Supplier<Map<String, Double>> values) {
        MultiGauge gauge = MultiGauge.builder(name).description(description).register(registry);
        families.add(new Family(name, label, gauge, values));
    }

    private static String labelOf(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private Map<String, Double> capacity(Function<StorageCapacity, Double> value) {
        return Map.of("", sources.status.get().capacity().map(value).orElse(Double.NaN));
    }

    private Map<String, Double> obstacle() {
        RetentionObstacle obstacle = sources.status.get().obstacle();
        return obstacle == RetentionObstacle.NONE ? Map.of() : Map.of(labelOf(obstacle), 1.0);
    }

    private Map<String, Double> unreadAgeRatios() {
        long nowMillis = sources.clock.millis();
        return sources.backlogs.get().stream()
                .filter(backlog -> backlog.unreadAgeRatio(nowMillis) > 0 && !sources.isExpirySuspended.test(nowMillis))
                .collect(Collectors.toMap(
                        backlog -> backlog.topic().name(), backlog -> backlog.unreadAgeRatio(nowMillis), Math::max));
    }

    private Map<String, Double> topicsWith(CompactionIssue issue) {
        return sources.status.get().compactionIssues().entrySet().stream()
                .filter(topic -> topic.getValue() == issue)
                .collect(Collectors.toMap(Map.Entry::getKey, topic -> 1.0));
    }

    /** Measures the values for the next scrape. */
    void update() {
        for (Family family : families) {
            List<MultiGauge.Row<?>> rows = new ArrayList<>();
            family.rows(SCRAPED_ROWS_MAX)
                    .forEach(row -> rows.add(MultiGauge.Row.of(
                            family.label.isEmpty() ? Tags.empty() : Tags.of(family.label, row.getKey()),
                            row.getValue())));
            family.gauge.register(rows, true);
        }
    }

    /** Returns the current values, which need no scrape. */
    List<GaugeValue> describe() {
        return families.stream()
                .flatMap(family -> family.rows(DESCRIBED_ROWS_MAX)
                        .filter(row -> !row.getValue().isNaN())
                        .map(row -> GaugeValue.newBuilder()
                                .setName(family.name)
                                .setLabel(row.getKey())
                                .setValue(row.getValue())
                                .build()))
                .toList();
    }
}
