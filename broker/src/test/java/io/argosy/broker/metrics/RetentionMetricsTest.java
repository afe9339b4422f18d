package io.argosy.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.retention.RetentionObstacle;
import io.argosy.broker.leader.retention.RetentionStatus;
import io.argosy.broker.leader.retention.RetentionStatus.CompactionIssue;
import io.argosy.broker.leader.retention.RetentionStep;
import io.argosy.broker.leader.retention.StorageCapacity;
import io.argosy.broker.leader.retention.TopicBacklogs;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class RetentionMetricsTest {
    private static final RetentionStatus FOLLOWER =
            new RetentionStatus(Optional.empty(), RetentionStep.IDLE, RetentionObstacle.NONE, Map.of(), 0);

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private RetentionStatus status = FOLLOWER;
    private boolean isExpirySuspended;
    private final RetentionMetrics metrics = new RetentionMetrics(
            registry,
            new RetentionMetrics.Sources(
                    () -> status,
                    new TopicBacklogs(leader.state, group -> false, leader.clock, () -> 0)::measureAll,
                    Map::of,
                    millis -> isExpirySuspended,
                    leader.clock));

    /** Returns the gauges above 0, which a description and a scrape must agree on. */
    private List<String> raised() {
        List<String> described = metrics.describe().stream()
                .filter(gauge -> gauge.getValue() > 0)
                .map(gauge -> gauge.getName() + "/" + gauge.getLabel())
                .toList();
        metrics.update();
        assertThat(registry.getMeters())
                .filteredOn(meter -> ((Gauge) meter).value() > 0)
                .map(meter -> meter.getId().getName() + "/"
                        + meter.getId().getTags().stream()
                                .map(tag -> tag.getValue())
                                .findFirst()
                                .orElse(""))
                .containsExactlyInAnyOrderElementsOf(described);
        return described;
    }

    @Test
    void issuesAreReportedOnlyWhileTheyLast() {
        status = new RetentionStatus(
                Optional.of(new StorageCapacity(100, true, 100, 50, 100)),
                RetentionStep.MOVE,
                RetentionObstacle.DISK_SPACE,
                Map.of("a", CompactionIssue.FAILED, "b", CompactionIssue.PAUSED, "c", CompactionIssue.OVERDUE),
                40);
        assertThat(raised())
                .containsExactlyInAnyOrder(
                        "argosy_log_capacity_bytes/",
                        "argosy_log_capacity_low/",
                        "argosy_log_limit_pending_bytes/",
                        "argosy_retention_step/move",
                        "argosy_retention_obstacle/disk_space",
                        "argosy_topic_compaction_failed/a",
                        "argosy_topic_compaction_paused/b",
                        "argosy_topic_compaction_overdue/c");
        status = FOLLOWER;
        assertThat(raised()).containsExactly("argosy_retention_step/idle");
    }

    @Test
    void ageIsNotReportedWhileExpiryIsSuspended() {
        leader.commit(new CreateTopic(leader.clock.millis(), "ledger", 1, Duration.ofDays(3)));
        leader.commit(new PublishBatch.Builder(1, 0, leader.clock.millis(), PublishBatch.ClientHash.NONE, 1, 10)
                .add(ByteBuffer.allocate(10), 0, 10, 0)
                .build());
        leader.nowMillis.addAndGet(1000);
        assertThat(raised()).contains("argosy_topic_unread_age_ratio/ledger");
        isExpirySuspended = true;
        assertThat(raised()).containsExactly("argosy_retention_step/idle");
    }
}
