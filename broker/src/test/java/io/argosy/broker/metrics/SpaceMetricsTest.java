package io.argosy.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.LogSpace;
import io.argosy.proto.v1.TopicSpace;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SpaceMetricsTest {

    private static final LogSpace LOG = LogSpace.newBuilder().setFreeBytes(77).build();

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final SpaceMetrics metrics = new SpaceMetrics(registry);

    private static TopicSpace topicSpace(long bytes) {
        return TopicSpace.newBuilder().setStoredBytes(bytes).build();
    }

    private double value(String metric, String topic) {
        return registry.get(metric).tag("topic", topic).gauge().value();
    }

    @Test
    void gaugesAreUpdatedWhenTopicsChange() {
        metrics.update(LOG, Map.of("orders", topicSpace(1), "clicks", topicSpace(2)));
        assertThat(value("argosy.topic.protected", "orders")).isNaN();

        TopicSpace orders =
                topicSpace(5).toBuilder().setUnreadBytes(3).setIsProtected(true).build();
        metrics.update(LOG, Map.of("orders", orders));

        assertThat(registry.get("argosy.log.free.bytes").gauge().value()).isEqualTo(77);
        assertThat(value("argosy.topic.stored.bytes", "orders")).isEqualTo(5);
        assertThat(value("argosy.topic.unread.bytes", "orders")).isEqualTo(3);
        assertThat(value("argosy.topic.protected", "orders")).isEqualTo(1);
        assertThat(registry.getMeters())
                .noneMatch(meter -> "clicks".equals(meter.getId().getTag("topic")));
    }

    @Test
    void smallestTopicsAreLeftOutBeyondTheLimit() {
        Map<String, TopicSpace> topics = new HashMap<>();
        for (int bytes = 0; bytes <= SpaceMetrics.TOPICS_MAX; bytes++) {
            topics.put("topic" + bytes, topicSpace(bytes));
        }

        metrics.update(LOG, topics);

        assertThat(registry.get("argosy.topic.stored.bytes").gauges())
                .hasSize(SpaceMetrics.TOPICS_MAX)
                .extracting(Gauge::value)
                .doesNotContain(0.0);
    }
}
