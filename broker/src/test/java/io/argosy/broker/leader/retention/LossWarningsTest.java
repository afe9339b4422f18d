package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.history.DeleteBefore;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The warnings before unread messages expire, and after a cut. */
final class LossWarningsTest extends HistoryFixture {
    private final TopicBacklogs backlogs = new TopicBacklogs(leader.state, group -> false, leader.clock, () -> 0);

    private double ageRatio(int topicId) {
        return backlogs.backlogOf(leader.topics.topic(topicId).orElseThrow()).unreadAgeRatio(now());
    }

    /** Stores two messages, which are then three days and one day old. */
    private int topicWithOldMessages(String name, Duration period) {
        int topicId = createTopic(name, 1, period, FullLogPolicy.REFUSE);
        for (int days : new int[] {2, 1}) {
            store(topicId, 1);
            leader.nowMillis.addAndGet(Duration.ofDays(days).toMillis());
        }
        return topicId;
    }

    @Test
    void ageFollowsTheOldestUnreadMessage() {
        int ledger = topicWithOldMessages("ledger", Duration.ofDays(4));
        consumeUpTo(ledger, 0);
        assertThat(ageRatio(ledger)).isEqualTo(0.75);
        consumeUpTo(ledger, 1);
        assertThat(ageRatio(ledger)).isEqualTo(0.25);
        consumeUpTo(ledger, 2);
        assertThat(ageRatio(ledger)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"broadcast, 0", "%DLQ%g, 0.25"})
    void withoutAConsumerGroupOnlyDeadLettersCountAfterTheFirstDeletion(String name, double ratio) {
        int topicId = topicWithOldMessages(name, Duration.ofDays(4));
        assertThat(ageRatio(topicId)).isEqualTo(0.75);
        truncate(topicId, 0, 1);
        assertThat(ageRatio(topicId)).isEqualTo(ratio);
    }

    @Test
    void messagesThatNeverExpireHaveNoAge() {
        assertThat(ageRatio(topicWithOldMessages("events", FOREVER))).isZero();
        int table = topicWithOldMessages("table", THREE_DAYS);
        leader.fillCompactedTopic("table");
        assertThat(ageRatio(table)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"true, 0, 1", "true, 2, 0", "false, 0, 0"})
    void onlyACutOfUnreadMessagesKeepsATopicAtRiskForAnHour(boolean isCut, int readCount, int riskCount) {
        int topicId = createTopic("clicks", 1, THREE_DAYS);
        store(topicId, 3);
        consumeUpTo(topicId, readCount);
        var starts = List.of(new DeleteBefore.StartOffset(topicId, 0, 2));
        leader.commit(
                isCut ? new DeleteBefore(now(), starts, DeleteBefore.Cause.SPACE) : new DeleteBefore(now(), starts));
        var policy = new SpacePolicy(
                new StorageLimits(LIMIT_BYTES, LIMIT_BYTES / 10, NamespaceReserves.NONE, true), backlogs.measureAll());
        long endMillis = now() + Duration.ofHours(1).toMillis();
        assertThat(TopicAtRisk.find(policy, 0, leader.state, endMillis - 1)).hasSize(riskCount);
        assertThat(TopicAtRisk.find(policy, 0, leader.state, endMillis)).isEmpty();
    }
}
