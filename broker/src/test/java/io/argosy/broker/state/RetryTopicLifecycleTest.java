package io.argosy.broker.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.command.UndoWindow.Action;
import io.argosy.broker.state.command.UndoWindow.Result;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicView;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A retry topic is deleted, restored and purged with its consumer group. */
final class RetryTopicLifecycleTest {

    private static final long NOW = 1_700_000_000_000L;
    private static final long DEADLINE = NOW + UndoWindow.UNDELETE_PERIOD.toMillis();
    private static final String RETRIES = "%RETRY%billing";

    private InMemoryStateStore store = new InMemoryStateStore();
    private LeaderFixture leader = new LeaderFixture(store);

    @Test
    void permanentDeletionLeavesOnlyTheDeadLetterQueue() {
        createGroupWithRetries();
        createTopic("%DLQ%billing");

        deleteGroup(0);
        restart();

        assertThat(leader.topics.allIncludingDeleted())
                .extracting(TopicView::name)
                .containsExactly("%DLQ%billing");
    }

    @Test
    void restoreBringsBackTheRetryTopicAndItsOffsets() {
        int topicId = createGroupWithRetries();
        deleteGroup(DEADLINE);
        restart();
        assertThat(idOf(RETRIES)).isEmpty();

        assertThat(restore(1, Action.BACK, "billing")).isEqualTo(Result.DONE);
        restart();

        assertThat(idOf(RETRIES)).contains(topicId);
        assertThat(leader.groupTable.topicIdsOf("billing")).containsExactly(topicId);
    }

    @Test
    void restoreUnderAnotherNameRenamesTheRetryTopic() {
        int old = createGroupWithRetries();
        deleteGroup(DEADLINE);
        int newer = createGroupWithRetries();

        assertThat(restore(1, Action.BACK, "billing")).isEqualTo(Result.NAME_TAKEN);
        assertThat(restore(1, Action.BACK, "audit")).isEqualTo(Result.DONE);

        assertThat(idOf("%RETRY%audit")).contains(old);
        assertThat(idOf(RETRIES)).contains(newer).isNotEqualTo(Optional.of(old));
    }

    @Test
    void replacedConsumerGroupKeepsItsOwnRetryTopic() {
        int old = createGroupWithRetries();
        deleteGroup(DEADLINE);
        int newer = createGroupWithRetries();

        assertThat(restore(1, Action.REPLACE, "billing")).isEqualTo(Result.DONE);
        assertThat(restore(1, Action.REPLACE, "billing"))
                .as("a retried request")
                .isEqualTo(Result.DONE);
        assertThat(restore(2, Action.BACK, "billing-new")).isEqualTo(Result.DONE);

        assertThat(idOf(RETRIES)).contains(old);
        assertThat(idOf("%RETRY%billing-new")).contains(newer);
    }

    @Test
    void purgeRemovesTheRetryTopic() {
        createGroupWithRetries();
        deleteGroup(DEADLINE);

        leader.commit(RestoreOrPurgeDeleted.purgeGroup(NOW, 1, DEADLINE));

        assertThat(leader.topics.allIncludingDeleted()).isEmpty();
    }

    @Test
    void retryTopicWithoutStoredOffsetsIsDeletedAndRestored() {
        int topicId = createTopic(RETRIES);

        deleteGroup(DEADLINE);
        assertThat(idOf(RETRIES)).isEmpty();

        assertThat(restore(1, Action.BACK, "billing")).isEqualTo(Result.DONE);
        assertThat(idOf(RETRIES)).contains(topicId);
    }

    @Test
    void retriesThatArriveAfterTheDeletionTakeTheName() {
        int old = createGroupWithRetries();
        deleteGroup(DEADLINE);
        int late = createTopic(RETRIES);

        assertThat(restore(1, Action.BACK, "billing")).isEqualTo(Result.NAME_TAKEN);
        assertThat(restore(1, Action.REPLACE, "billing")).isEqualTo(Result.DONE);

        assertThat(idOf(RETRIES)).contains(old);
        assertThat(leader.topics.softDeletedTopics())
                .extracting(TopicView::topicId)
                .containsExactly(late);
    }

    @Test
    void retryTopicThatWasRestoredFirstStays() {
        int topicId = createGroupWithRetries();
        deleteGroup(DEADLINE);
        leader.commit(RestoreOrPurgeDeleted.ofTopic(NOW, topicId, Action.BACK, 0, 0, RETRIES));

        assertThat(restore(1, Action.REPLACE, "billing")).isEqualTo(Result.DONE);

        assertThat(idOf(RETRIES)).contains(topicId);
    }

    @Test
    void retryTopicThatWasDeletedEarlierStaysDeleted() {
        createGroupWithRetries();
        leader.commit(new DeleteTopic(NOW, RETRIES, DEADLINE - 1));
        deleteGroup(DEADLINE);

        assertThat(restore(1, Action.BACK, "billing")).isEqualTo(Result.DONE);

        assertThat(idOf(RETRIES)).isEmpty();
    }

    @Test
    void retryTopicStaysBelowFeatureLevel23() {
        leader.startAtLevel(22);
        int topicId = createGroupWithRetries();

        deleteGroup(0);

        assertThat(idOf(RETRIES)).contains(topicId);
    }

    @Test
    void expiryMustKeepAConsumerGroupWhoseRetryIsNotDueYet() {
        int topicId = createGroupWithRetries();
        assertThat(RetryCounts.wouldBeDeletedWith(leader.state, "billing")).isFalse();
        var batch = new PublishBatch.Builder(topicId, 0, NOW, PublishBatch.ClientHash.NONE, 1, 2);
        batch.add(ByteBuffer.wrap(new byte[] {0x22, 0}), 0, 2, 0);

        leader.commit(
                new StorePendingMessages(NOW, List.of(new PendingReleaseCondition.Time(DEADLINE)), batch.build(), ""));

        assertThat(RetryCounts.wouldBeDeletedWith(leader.state, "billing")).isTrue();
    }

    private int createTopic(String name) {
        leader.commit(new CreateTopic(NOW, name, 1, Duration.ofDays(3)));
        return idOf(name).orElseThrow();
    }

    private int createGroupWithRetries() {
        int topicId = createTopic(RETRIES);
        var commit = new QueueChange(new GroupQueueKey("billing", topicId, 0), new ProgressChange.PullCommitted(0));
        leader.commit(new UpdateConsumerProgress(NOW, List.of("billing"), List.of(commit)));
        return topicId;
    }

    private void deleteGroup(long untilMillis) {
        leader.commit(new DeleteConsumerGroup(NOW, "billing", 1, untilMillis));
    }

    private Result restore(int groupId, Action action, String name) {
        return leader.commit(RestoreOrPurgeDeleted.ofGroup(NOW, groupId, action, DEADLINE + 1, 2, name), Result.class);
    }

    private Optional<Integer> idOf(String topic) {
        return leader.topics.topic(topic).map(TopicView::topicId);
    }

    private void restart() {
        leader.machine.flush();
        store = store.crashAndReopen();
        leader = new LeaderFixture(store, leader.raft.entries());
    }
}
