package io.argosy.broker.state.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.ProgressChange.Acked;
import io.argosy.broker.state.group.ProgressChange.Advanced;
import io.argosy.broker.state.group.ProgressChange.Leased;
import io.argosy.broker.state.group.ProgressChange.OffsetReset;
import io.argosy.broker.state.group.ProgressChange.Opened;
import io.argosy.broker.state.group.ProgressChange.PullCommitted;
import io.argosy.broker.state.group.ProgressChange.Skipped;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.StateMachine.NoSpaceException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class DeletionCountsTest {

    private static final int TOPIC = 1;
    private static final Duration RETENTION = Duration.ofDays(3);

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final LeaderFixture leader = new LeaderFixture(store);
    private final long now = leader.nowMillis.get();
    private int firstLevel = Feature.LEVEL_SUPPORTED;

    private void startAtLevel(int level) {
        firstLevel = level;
        leader.startAtLevel(level);
    }

    private void createTopic(String topic, int queues) {
        leader.commit(new CreateTopic(now, topic, queues, RETENTION));
    }

    private void publish(int queueId, int messages) {
        for (int i = 0; i < messages; i++) {
            leader.commit(new PublishBatch.Builder(TOPIC, queueId, now, ClientHash.NONE, 1, 2)
                    .add(ByteBuffer.wrap(new byte[] {0x22, 0}), 0, 2, 0)
                    .build());
        }
    }

    private void publishAndTrim(int queueId, int messages) {
        publish(queueId, messages);
        trim();
    }

    private void trim() {
        TrimFixture.deleteAll(leader);
    }

    private void updateProgress(String group, int queueId, ProgressChange... changes) {
        GroupQueueKey queue = new GroupQueueKey(group, TOPIC, queueId);
        leader.commit(new UpdateConsumerProgress(
                now,
                List.of(group),
                Stream.of(changes).map(change -> new QueueChange(queue, change)).toList()));
    }

    private static List<QueueView> queues(ReplicatedState state, String group) {
        return state.consumerGroups().group(group).orElseThrow().queues();
    }

    /** Checks the leader, a restarted replica, and one that applies the whole log in one call, after a full disk. */
    private void assertCounts(long ofTopic, String group, Long... ofQueues) {
        InMemoryStateStore other = new InMemoryStateStore(firstLevel);
        ReplicatedState follower = ReplicatedState.of(other);
        other.setDiskFull(true);
        assertThatThrownBy(() -> follower.machine().apply(leader.raft.entries()))
                .isInstanceOf(NoSpaceException.class);
        other.setDiskFull(false);
        follower.machine().apply(leader.raft.entries());

        assertThat(List.of(leader.state, ReplicatedState.of(store), follower)).allSatisfy(state -> {
            assertThat(state.consumerGroups().messagesDeletedWithoutConsumerGroup(TOPIC))
                    .isEqualTo(ofTopic);
            assertThat(queues(state, group))
                    .extracting(QueueView::deletedUnreadCount)
                    .containsExactly(ofQueues);
        });
    }

    private List<byte[]> storedCounts() {
        List<byte[]> keys = new ArrayList<>();
        store.scan(
                StateStore.Family.META,
                "deleted-unread".getBytes(StandardCharsets.US_ASCII),
                "deleted-unread~".getBytes(StandardCharsets.US_ASCII),
                (key, value) -> keys.add(key));
        return keys;
    }

    static List<ProgressChange> changesThatSkipMessages() {
        // A filter skips messages by acknowledging them without a delivery.
        return List.of(
                new Advanced(10),
                new Skipped(12),
                new OffsetReset(12, 1),
                new OffsetReset(0, 1),
                new PullCommitted(12),
                new Acked(3, 9));
    }

    @ParameterizedTest
    @MethodSource("changesThatSkipMessages")
    void deletedUnreadCountSurvivesConsumerOffsetChanges(ProgressChange move) {
        createTopic("orders", 1);
        publish(0, 10);
        updateProgress("billing", 0, new Opened(0), new Acked(0, 3), new Acked(5, 1));
        trim();
        publish(0, 2);
        assertCounts(0, "billing", 6L);

        updateProgress("billing", 0, move);

        assertCounts(0, "billing", 6L);
    }

    @Test
    void expiredInFlightMessagesCountAsUnreadUnlessAcknowledgedLater() {
        createTopic("orders", 1);
        publish(0, 5);
        updateProgress(
                "billing", 0, new Opened(0), new Leased(0, 2, new Lease(1, Long.MAX_VALUE, 1, "client", 0, false)));
        TrimFixture.deleteExpired(leader, now + RETENTION.toMillis() + 1);
        assertCounts(0, "billing", 5L);

        updateProgress("billing", 0, new Acked(0, 1), new Advanced(5));

        assertCounts(0, "billing", 4L);
    }

    @Test
    void neverConsumedQueueCountsOnlyDeletionsAfterTheGroupSubscribed() {
        createTopic("orders", 2);
        publishAndTrim(1, 4);
        updateProgress("billing", 0, new PullCommitted(0));
        publish(1, 3);
        assertThat(queues(leader.state, "billing")).extracting(QueueView::lag).containsExactly(0L, 3L);
        trim();
        assertCounts(4, "billing", 0L, 3L);

        updateProgress("billing", 1, new PullCommitted(7));

        assertCounts(4, "billing", 0L, 3L);
    }

    @Test
    void deletedMessagesAreCountedPerTopicWhileNoConsumerGroupExists() {
        createTopic("orders", 1);
        updateProgress("billing", 0, new Opened(0));
        publishAndTrim(0, 1);
        leader.commit(new DeleteConsumerGroup(now, "billing", 1, now + 1));
        publishAndTrim(0, 2);
        leader.commit(RestoreOrPurgeDeleted.ofGroup(now, 1, UndoWindow.Action.BACK, now + 1, 2, "billing"));
        publishAndTrim(0, 4);
        updateProgress("billing", 0, new Advanced(7));
        assertCounts(2, "billing", 7L);

        leader.commit(new DeleteTopic(now, "orders"));
        assertThat(storedCounts()).isEmpty();
    }

    @Test
    void deadLettersConsumedByAMonitoringGroupStillCountAsUnread() {
        createTopic("%DLQ%billing", 1);
        publish(0, 5);
        updateProgress("alerts", 0, new Opened(0), new Acked(0, 5));
        TrimFixture.moveAndTrimWholeLog(leader);
        assertThat(leader.groupTable.messagesDeletedWithoutConsumerGroup(TOPIC)).isZero();

        TrimFixture.deleteExpired(leader, now + RETENTION.toMillis() + 1);

        assertThat(leader.groupTable.messagesDeletedWithoutConsumerGroup(TOPIC)).isEqualTo(5);
    }

    @Test
    void savedDeadLettersCountAsUnreadWhenTheyAreReleased() {
        startAtLevel(Feature.HISTORY_FILES.level() - 1);
        createTopic("%DLQ%billing", 1);
        publish(0, 5);
        updateProgress("alerts", 0, new Opened(0), new Acked(0, 5));

        TrimFixture.saveMessagesAndTrimWholeLog(leader);
        assertThat(leader.messages(TOPIC, 0)).hasSize(5);
        assertThat(leader.groupTable.messagesDeletedWithoutConsumerGroup(TOPIC)).isZero();

        var saved = leader.state.savedMessages();
        leader.commit(new ReleaseSavedMessages(
                now, List.of(saved.planReleaseBelow(saved.queues().get(0), 5).orElseThrow())));
        assertThat(leader.groupTable.messagesDeletedWithoutConsumerGroup(TOPIC)).isEqualTo(5);
    }

    @Test
    void redriveGroupInheritsTheDeletionCountOfTheDeadLetterQueue() {
        createTopic("%DLQ%billing", 1);
        publishAndTrim(0, 5);
        publish(0, 3);
        updateProgress("%REDRIVE%billing", 0, new Opened(5), new Acked(6, 1));
        trim();

        assertCounts(5, "%REDRIVE%billing", 2L);
    }

    @Test
    void countsArePersistedOnlyFromFeatureLevel17AndStartEqualOnAllReplicas() {
        startAtLevel(Feature.DELETION_COUNTS.level() - 1);
        leader.commit(new CreateTopic(now, "orders", 1, RETENTION));
        publishAndTrim(0, 1);
        updateProgress("billing", 0, new Opened(1));
        publishAndTrim(0, 2);
        updateProgress("billing", 0, new Advanced(3));
        publishAndTrim(0, 4);
        assertThat(queues(leader.state, "billing"))
                .extracting(QueueView::deletedUnreadCount)
                .containsExactly(6L);
        assertThat(storedCounts()).isEmpty();

        leader.raiseLevel(Feature.DELETION_COUNTS.level());

        assertCounts(0, "billing", 4L);
    }

    @Test
    void trimVisitsOnlyAFewOf50000Queues() {
        startAtLevel(Feature.HISTORY_FILES.level() - 1);
        createTopic("orders", 50_000);
        updateProgress("billing", 0, new Opened(0));
        for (int queueId = 0; queueId < 50_000; queueId += 100) {
            publish(queueId, 1);
        }
        long visited = store.visitedRows();

        trim();

        assertThat(store.visitedRows() - visited).isLessThan(50);
        assertThat(storedCounts()).isEmpty();
        assertThat(queues(leader.state, "billing")).hasSize(500).allMatch(queue -> queue.deletedUnreadCount() == 1);
    }
}
