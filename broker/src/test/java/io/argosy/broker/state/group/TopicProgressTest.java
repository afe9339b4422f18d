package io.argosy.broker.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class TopicProgressTest {

    private static final int ORDERS_ID = 1;
    private static final int BILLS_ID = 2;

    private static QueueView queue(int topicId, int queueId, long base, long lag, long end) {
        return new QueueView(topicId, queueId, base, end - base - lag, 1, lag, OptionalLong.empty(), 2, end, false);
    }

    /** Each message was stored a second after the one before it, and in the second queue a minute earlier. */
    private static OptionalLong storedMillis(int topicId, int queueId, long offset) {
        return OptionalLong.of(1_000_000 + 1000 * offset - 60_000L * queueId);
    }

    @Test
    void topicProgressSumsItsQueuesAndReportsTheOldestUnreadMessage() {
        List<TopicProgress> progress = TopicProgress.of(
                List.of(
                        queue(BILLS_ID, 0, 5, 5, 10),
                        queue(ORDERS_ID, 0, 40, 50, 100),
                        queue(ORDERS_ID, 1, 70, 20, 100)),
                TopicProgressTest::storedMillis);

        assertThat(progress)
                .containsExactly(
                        new TopicProgress(ORDERS_ID, 70, storedMillis(ORDERS_ID, 1, 70), 2, 130, 4),
                        new TopicProgress(BILLS_ID, 5, storedMillis(BILLS_ID, 0, 5), 1, 5, 2));
    }

    @Test
    void unreadMessagesWithoutACommittedOffsetAreNotCompleted() {
        var queue = new QueueView(ORDERS_ID, 0, 0, 0, 0, 100, OptionalLong.empty(), 0, 100, true);

        assertThat(TopicProgress.of(List.of(queue), (topicId, queueId, offset) -> OptionalLong.empty()))
                .containsExactly(new TopicProgress(ORDERS_ID, 0, OptionalLong.empty(), 0, 0, 0));
    }

    @Test
    void fullyConsumedQueueHasNoOldestUnreadTime() {
        List<TopicProgress> progress =
                TopicProgress.of(List.of(queue(ORDERS_ID, 0, 100, 0, 100)), (topic, queue, at) -> {
                    throw new AssertionError("not asked");
                });

        assertThat(progress).containsExactly(new TopicProgress(ORDERS_ID, 0, OptionalLong.empty(), 1, 100, 2));
    }

    /** The difference between two samples is therefore the number of new messages. */
    @Test
    void consumedPlusLagEqualsWritten() {
        // The first 30 were deleted, 10 of them unread.
        QueueView passing = new QueueView(ORDERS_ID, 0, 20, 5, 0, 65, OptionalLong.empty(), 10, 100, false);

        TopicProgress progress = TopicProgress.of(List.of(passing), TopicProgressTest::storedMillis)
                .get(0);

        assertThat(progress.completedCount() + progress.lag()).isEqualTo(100);
    }
}
