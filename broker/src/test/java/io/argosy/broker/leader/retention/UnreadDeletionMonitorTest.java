package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TraceSettings;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UnreadDeletionMonitorTest {

    private static final int ORDERS_TOPIC_ID = 1;
    private static final int INVOICES_TOPIC_ID = 2;

    private final AtomicLong nowNanos = new AtomicLong();
    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final UnreadDeletionMonitor monitor = monitor(nowNanos::get);

    private UnreadDeletionMonitor monitor(LongSupplier nanoClock) {
        return new UnreadDeletionMonitor(
                leader.groupTable,
                leader.topics,
                TraceSettings.DEFAULT,
                UnreadDeletionMonitor.deletionsAndRestoresOf(leader.state),
                nanoClock);
    }

    @BeforeEach
    void createTopic() {
        leader.commit(new CreateTopic(leader.nowMillis.get(), "orders", 1, Duration.ofDays(3)));
        leader.commit(new CreateTopic(leader.nowMillis.get(), "invoices", 1, Duration.ofDays(3)));
    }

    private void startReading(String group, int queueId) {
        GroupQueueKey queue = new GroupQueueKey(group, ORDERS_TOPIC_ID, queueId);
        leader.commit(new UpdateConsumerProgress(
                leader.nowMillis.get(),
                List.of(group),
                List.of(new QueueChange(
                        queue, new ProgressChange.Opened(leader.queues.minOffset(ORDERS_TOPIC_ID, queueId))))));
    }

    private void publishAndDelete(int topicId, int messages) {
        long lastIndex = 0;
        for (int i = 0; i < messages; i++) {
            lastIndex =
                    leader.commit(new PublishBatch.Builder(topicId, 0, leader.nowMillis.get(), ClientHash.NONE, 1, 8)
                            .add(ByteBuffer.allocate(8), 0, 8, 0)
                            .build());
        }
        TrimFixture.deleteUpTo(leader, lastIndex);
    }

    @Test
    void lossOfARestoredTopicIsReportedWithoutAFurtherDeletion() {
        publishAndDelete(INVOICES_TOPIC_ID, 3);
        long now = leader.nowMillis.get();
        leader.commit(new DeleteTopic(now, "invoices", now + 1000));
        monitor.scan(true);
        assertThat(monitor.topicLosses()).isEmpty();

        leader.commit(RestoreOrPurgeDeleted.ofTopic(
                now, INVOICES_TOPIC_ID, UndoWindow.Action.BACK, now + 1000, now, "invoices"));
        monitor.scan(true);

        assertThat(monitor.topicLosses()).extracting(TopicLoss::messages).containsExactly(3L);
    }

    @Test
    void leaderWarnsImmediatelyAndThenHourlyWhileDeletionsContinue() {
        startReading("slow", 0);
        assertThat(monitor.scan(true)).as("nothing was deleted").isZero();

        int warnings = 0;
        for (int minute = 0; minute < 150; minute++) {
            publishAndDelete(ORDERS_TOPIC_ID, 2);
            publishAndDelete(INVOICES_TOPIC_ID, 1);
            warnings += monitor.scan(true);
            nowNanos.addAndGet(Duration.ofMinutes(1).toNanos());
        }

        assertThat(warnings)
                .as("three for the consumer group, and three for the topic without one")
                .isEqualTo(6);
        assertThat(monitor.losses())
                .extracting(UnreadDeletionMonitor.Loss::group, UnreadDeletionMonitor.Loss::messages)
                .containsExactly(tuple("slow", 300L));
        assertThat(monitor.topicLosses())
                .extracting(loss -> loss.topic().name(), TopicLoss::messages)
                .containsExactly(tuple("invoices", 150L));
    }

    @Test
    void followerCountsButDoesNotWarn() {
        startReading("slow", 0);
        publishAndDelete(ORDERS_TOPIC_ID, 10);
        publishAndDelete(INVOICES_TOPIC_ID, 10);

        assertThat(monitor.scan(false)).isZero();
        assertThat(monitor.losses()).hasSize(1);
        assertThat(monitor.topicLosses()).hasSize(1);
    }

    @Test
    void deletedMessageCountOfATopicIsKeptWhenAConsumerGroupStartsLater() {
        publishAndDelete(ORDERS_TOPIC_ID, 100);
        monitor.scan(true);
        startReading("late", 0);
        publishAndDelete(ORDERS_TOPIC_ID, 7);
        monitor.scan(true);

        assertThat(monitor.topicLosses()).extracting(TopicLoss::messages).containsExactly(100L);
        assertThat(monitor.losses())
                .extracting(UnreadDeletionMonitor.Loss::messages)
                .containsExactly(7L);
    }

    @Test
    void belowFeatureLevel17ARestartedReplicaCountsOnlyNewDeletionsOfATopic() {
        leader.startAtLevel(Feature.DELETION_COUNTS.level() - 1);
        publishAndDelete(ORDERS_TOPIC_ID, 100);
        leader.groupTable.reload(leader.store);
        UnreadDeletionMonitor restarted = monitor(nowNanos::get);
        restarted.scan(true);
        assertThat(restarted.hasLoadedDeletionCounts()).isTrue();
        assertThat(restarted.topicLosses()).isEmpty();

        publishAndDelete(ORDERS_TOPIC_ID, 3);
        restarted.scan(true);

        assertThat(restarted.topicLosses()).extracting(TopicLoss::messages).containsExactly(3L);
    }

    @Test
    void slowScanIsRepeatedOnlyAfterAPause() {
        UnreadDeletionMonitor slow =
                monitor(() -> nowNanos.addAndGet(Duration.ofMillis(100).toNanos()));
        publishAndDelete(ORDERS_TOPIC_ID, 1);
        slow.scan(true);
        publishAndDelete(ORDERS_TOPIC_ID, 1);

        slow.scan(true);
        assertThat(slow.topicLosses()).extracting(TopicLoss::messages).containsExactly(1L);

        nowNanos.addAndGet(Duration.ofSeconds(5).toNanos());
        slow.scan(true);
        assertThat(slow.topicLosses()).extracting(TopicLoss::messages).containsExactly(2L);
    }
}
