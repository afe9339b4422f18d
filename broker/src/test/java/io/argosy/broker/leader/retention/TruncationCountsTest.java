package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.consume.ConsumerProgressWorkload;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.history.DeleteBefore;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A truncation is no loss, and hides none that retention causes before or after it. */
class TruncationCountsTest extends HistoryFixture {

    private static final int TOPIC = 1;

    @BeforeEach
    void fillTopic() {
        store(createTopic("orders", 2, THREE_DAYS), 20);
    }

    private void expireBelow(long offset) {
        leader.commit(new DeleteBefore(now(), List.of(new DeleteBefore.StartOffset(TOPIC, 0, offset))));
    }

    private void truncateAsUser(long offset) {
        new TopicTruncator(leader.proposer, leader.clock)
                .truncate(leader.topics.topic(TOPIC).orElseThrow(), Map.of(0, offset), outcome -> {});
        assertThat(startOffset(TOPIC)).isEqualTo(offset);
    }

    private long lossOfConsumerGroup() {
        return leader.groupTable.group("g").orElseThrow().queues().stream()
                .mapToLong(QueueView::deletedUnreadCount)
                .sum();
    }

    @Test
    void topicWithoutConsumerGroupCountsOnlyExpiredMessages() {
        expireBelow(3);
        truncateAsUser(10);
        expireBelow(12);
        restart();

        assertThat(leader.groupTable.messagesDeletedWithoutConsumerGroup(TOPIC)).isEqualTo(5);
    }

    @Test
    void consumerGroupCountsOnlyExpiredMessages() {
        consumeUpTo(TOPIC, 1);
        expireBelow(3);
        truncateAsUser(10);
        expireBelow(12);
        restart();

        assertThat(lossOfConsumerGroup()).isEqualTo(4);
    }

    @Test
    void lossBeforeATruncationStaysWhenTheConsumerGroupStartsTheQueue() {
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", TOPIC, 1, 0));
        expireBelow(3);
        truncateAsUser(10);
        assertThat(lossOfConsumerGroup()).isEqualTo(3);

        consumeUpTo(TOPIC, 10);

        assertThat(lossOfConsumerGroup()).isEqualTo(3);
    }
}
