package io.argosy.broker.leader.retention;

import static io.argosy.broker.state.command.FullLogPolicy.DELETE_OLDEST;
import static io.argosy.broker.state.command.FullLogPolicy.REFUSE;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.consume.ConsumerProgressWorkload;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.BackupTimeline;
import io.argosy.broker.state.command.BeginBackupTimeline;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.RecordBackupProgress;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicView;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Retention while the backup is behind and therefore postpones trims. */
final class StalledBackupRetentionTest {

    private static final int LOG_BYTES_MAX = 1_000_000;
    private static final int ONE_PERCENT_OF_LOG_BYTES = LOG_BYTES_MAX / 100;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private LogRetention retention =
            leader.retention(LOG_BYTES_MAX, 2 * ONE_PERCENT_OF_LOG_BYTES, (deleted, full, then) -> then.run());

    private void createTopicsAndEnableTheBackup(int level) {
        leader.raft.trimOnlyWholeSegments();
        leader.startAtLevel(level);
        leader.commit(new ConfigureBackup(leader.nowMillis.get(), ConfigureBackup.Action.ENABLE, Duration.ZERO));
        ReservedTopics.create(leader, "clicks", DELETE_OLDEST, 0);
        ReservedTopics.create(leader, "ledger", REFUSE, 0);
        ReservedTopics.create(leader, "payments", DELETE_OLDEST, 9 * ONE_PERCENT_OF_LOG_BYTES);
        leader.commit(
                ConsumerProgressWorkload.consumeUpTo("stopped", topic("ledger").topicId(), 0, 0));
    }

    private TopicView topic(String name) {
        return leader.topics.topic(name).orElseThrow();
    }

    /** Sends one message of 1% of the log limit, and checks retention as the broker does. */
    private void send(String name) {
        int bytes = ONE_PERCENT_OF_LOG_BYTES - 100;
        leader.commit(new PublishBatch.Builder(
                        topic(name).topicId(), 0, leader.nowMillis.get(), PublishBatch.ClientHash.NONE, 1, bytes)
                .add(ByteBuffer.allocate(bytes), 0, bytes, 0)
                .build());
        TrimFixture.checkAsTheBrokerDoes(retention);
    }

    /** Sends messages, and asserts after each one that no topic rejects sends. */
    private void send(String name, int messages) {
        for (int i = 0; i < messages; i++) {
            send(name);
            assertThat(topicsRejectingSends()).isEmpty();
        }
    }

    private List<String> topicsRejectingSends() {
        return leader.topics.all().stream()
                .filter(topic -> retention.gate().rejectionReason().isPresent()
                        || retention.gate().rejectionReason(topic).isPresent())
                .map(TopicView::name)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {20, Feature.LEVEL_SUPPORTED})
    void trimAheadOfAStalledBackupKeepsUnreadMessagesInReservedSpace(int level) {
        createTopicsAndEnableTheBackup(level);
        send("payments", 9);

        send("clicks", 200);

        int payments = topic("payments").topicId();
        assertThat(leader.queues.firstOffsetInLog(payments, 0)).isEqualTo(9);
        assertThat(leader.queues.minOffset(payments, 0)).isZero();
        assertThat(leader.state.backup().current().gaps()).hasSize(1);
    }

    @Test
    void trimOfTheOnlySegmentFirstWaitsForTheBackup() {
        createTopicsAndEnableTheBackup(21);
        retention = leader.retention(LOG_BYTES_MAX, LOG_BYTES_MAX, (deleted, full, then) -> then.run());
        for (int i = 0; i < 100 && retention.gate().rejectionReason().isEmpty(); i++) {
            send("clicks");
        }
        TrimFixture.checkAsTheBrokerDoes(retention);
        assertThat(leader.state.backup().current().gaps()).isEmpty();

        leader.nowMillis.addAndGet(5000);
        TrimFixture.checkAsTheBrokerDoes(retention);

        assertThat(leader.state.backup().current().gaps()).hasSize(1);
    }

    @Test
    void trimOfAnOversizedSegmentLeavesNoGapInAHealthyBackup() {
        createTopicsAndEnableTheBackup(21);
        var timeline = new BackupTimeline(new UUID(1, 1), new UUID(2, 2), 0);
        leader.commit(new BeginBackupTimeline(leader.nowMillis.get(), timeline, 0));
        retention = leader.retention(32L * LOG_BYTES_MAX, LOG_BYTES_MAX, (deleted, full, then) -> then.run());
        send("clicks", 60);
        recordUploadOfWholeLog(timeline);
        send("clicks", 20);

        // The operator lowers the limit, and the segment size with it.
        retention = leader.retention(LOG_BYTES_MAX / 10, LOG_BYTES_MAX / 320, (deleted, full, then) -> then.run());
        for (int second = 0; second < 4; second++) {
            TrimFixture.checkAsTheBrokerDoes(retention);
            leader.nowMillis.addAndGet(1000);
            TrimFixture.checkAsTheBrokerDoes(retention);
            assertThat(leader.state.backup().current().gaps()).isEmpty();
            recordUploadOfWholeLog(timeline);
        }

        assertThat(topicsRejectingSends()).isEmpty();
    }

    private void recordUploadOfWholeLog(BackupTimeline timeline) {
        var progress = new BackupProgress(1, leader.raft.status().appliedIndex(), 1, 0, 0, 0, 0, 0, "");
        leader.commit(new RecordBackupProgress(leader.nowMillis.get(), timeline.id(), false, progress));
    }

    @ParameterizedTest
    @ValueSource(ints = {20, Feature.LEVEL_SUPPORTED})
    void trimPostponedUntilTheLogIsFullCausesNoRejectedSends(int level) {
        createTopicsAndEnableTheBackup(level);
        send("clicks", 20);
        send("ledger", 15);

        send("clicks", 52);

        assertThat(leader.queues.trimIndex()).isPositive();
        assertThat(leader.queues.minOffset(topic("ledger").topicId(), 0)).isZero();
    }
}
