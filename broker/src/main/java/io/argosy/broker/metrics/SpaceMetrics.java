package io.argosy.broker.metrics;

import io.argosy.broker.leader.retention.SpaceReporter;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.proto.v1.LogSpace;
import io.argosy.proto.v1.TopicSpace;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metrics for the space in the log and the history files, and for each topic's use of it. A topic's gauges stay
 * registered between scrapes, because registering thousands of gauges takes much longer than reading them.
 */
final class SpaceMetrics {

    private static final Logger log = LoggerFactory.getLogger(SpaceMetrics.class);

    /** The maximum number of topics with metrics. Beyond it, the topics with the fewest stored bytes are left out. */
    static final int TOPICS_MAX = 10_000;

    private static final Comparator<Map.Entry<String, TopicSpace>> LARGEST_FIRST =
            Comparator.<Map.Entry<String, TopicSpace>>comparingLong(
                            topic -> -topic.getValue().getStoredBytes())
                    .thenComparing(Map.Entry::getKey);

    private final MeterRegistry registry;
    private final Map<String, TopicGauges> gaugesByTopic = new HashMap<>();
    private volatile LogSpace logSpace = LogSpace.getDefaultInstance();

    private final class TopicGauges {
        private final List<Gauge> gauges;
        private volatile TopicSpace space = TopicSpace.getDefaultInstance();

        TopicGauges(String topic) {
            gauges = List.of(
                    registerGauge(
                            topic,
                            "stored.bytes",
                            "The topic's part of the log and the history files",
                            TopicSpace::getStoredBytes),
                    registerGauge(
                            topic,
                            "retained.bytes",
                            "Size of the topic's retained messages",
                            TopicSpace::getRetainedBytes),
                    registerGauge(
                            topic,
                            "oldest.message.timestamp.seconds",
                            "Store time of the topic's oldest message",
                            now -> now.getOldestMessageMillis() == 0 ? Double.NaN : now.getOldestMessageMillis() / 1e3),
                    registerGauge(
                            topic, "unread.bytes", "Size of the topic's unread messages", TopicSpace::getUnreadBytes),
                    registerGauge(
                            topic,
                            "saved.bytes",
                            "Size of the topic's messages that have left the log",
                            TopicSpace::getSavedBytes),
                    registerGauge(
                            topic,
                            "reserve.share.bytes",
                            "Size at which the topic rejects sends or can lose unread messages",
                            now -> now.hasShareBytes() ? (double) now.getShareBytes() : Double.NaN),
                    registerGauge(
                            topic,
                            "protected",
                            "1 while a lack of space deletes none of the topic's unread messages",
                            now -> !now.hasIsProtected() ? Double.NaN : now.getIsProtected() ? 1 : 0));
        }

        private Gauge registerGauge(String topic, String name, String description, ToDoubleFunction<TopicSpace> value) {
            return Gauge.builder("argosy.topic." + name, () -> value.applyAsDouble(space))
                    .description(description)
                    .tag("topic", topic)
                    .register(registry);
        }
    }

    SpaceMetrics(MeterRegistry registry) {
        this.registry = registry;
        registerGauge("argosy.log.limit.bytes", "Limit of the log and the history files", LogSpace::getLimitBytes);
        registerGauge("argosy.log.free.bytes", "The limit minus the log and the history files", LogSpace::getFreeBytes);
        registerGauge("argosy.history.bytes", "Size of the history files", LogSpace::getHistoryBytes);
        registerGauge(
                "argosy.retained.bytes",
                "Size of the retained messages of all topics",
                now -> now.hasRetainedBytes() ? (double) now.getRetainedBytes() : Double.NaN);
        registerGauge(
                "argosy.reserve.pool.bytes", "Space for reserves and the smallest backlogs", LogSpace::getPoolBytes);
        registerGauge(
                "argosy.reserve.pool.used.bytes",
                "Unread bytes in reserves and the smallest backlogs",
                LogSpace::getPoolUsedBytes);
    }

    private void registerGauge(String name, String description, ToDoubleFunction<LogSpace> value) {
        Gauge.builder(name, () -> value.applyAsDouble(logSpace))
                .description(description)
                .register(registry);
    }

    /** Measures the values for the next scrape. Call it from one thread at a time. */
    void refresh(SpaceReporter reporter, TopicCatalog topics) {
        try {
            SpaceReporter.Report report = reporter.recentReport();
            update(report.logSpace(), report.spaceByTopic(topics.all()));
        } catch (UncheckedIOException e) {
            // The scrape must not fail, because the other metrics are what shows that the disk has a problem.
            log.warn("the metrics for log space keep their previous values cause={}", e.getMessage());
        }
    }

    void update(LogSpace newLogSpace, Map<String, TopicSpace> topics) {
        logSpace = newLogSpace;
        Set<String> shown = topics.size() <= TOPICS_MAX
                ? topics.keySet()
                : topics.entrySet().stream()
                        .sorted(LARGEST_FIRST)
                        .limit(TOPICS_MAX)
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet());
        gaugesByTopic.forEach((name, topic) -> {
            if (!shown.contains(name)) {
                topic.gauges.forEach(registry::remove);
            }
        });
        gaugesByTopic.keySet().retainAll(shown);
        topics.forEach((name, space) -> {
            if (shown.contains(name)) {
                gaugesByTopic.computeIfAbsent(name, TopicGauges::new).space = space;
            }
        });
    }
}
