package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.TestSettings;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.broker.state.transaction.TransactionFixture;
import io.argosy.wire.name.ResourceNames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ConsumerGroupExpiryTest {

    private static final Duration WEEK = Duration.ofDays(7);

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final AtomicLong nowNanos = new AtomicLong(-3);
    private final List<String> expiredGroups = new ArrayList<>();
    private List<String> clients = List.of();
    private boolean isLeader = true;
    private ConsumerGroupExpiry expiry = expiry(WEEK);

    /** It opened the topic's queue, in which there is nothing yet. */
    @BeforeEach
    void createGroup() {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3)));
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", 1, 0, 0));
    }

    private ConsumerGroupExpiry expiry(Duration time) {
        return new ConsumerGroupExpiry(
                time, leader.state, () -> isLeader, group -> clients, expiredGroups::add, leader.clock, nowNanos::get);
    }

    private void advanceTime(Duration time) {
        for (int i = 0; i < 100; i++) {
            nowNanos.addAndGet(time.toNanos() / 100);
            leader.nowMillis.addAndGet(time.toMillis() / 100);
            expiry.check();
        }
    }

    @Test
    void idleGroupsExpireOnlyAfterTheFullTimeout() {
        advanceTime(Duration.ofDays(6));
        assertThat(expiry.isExpired("g")).isFalse();
        assertThat(expiredGroups).isEmpty();

        advanceTime(Duration.ofDays(2));

        assertThat(expiredGroups).containsExactly("g");
    }

    @Test
    void idleGroupIsKeptUntilTheTransactionWithItsOffsetHasEnded() {
        var steps = new TransactionFixture(() -> leader);
        var open = steps.begin(steps.init("a"));
        steps.apply(TransactionCommand.stageOffsets(
                1, open, false, Map.of(new GroupQueueKey("g", 1, 0), new CommittedOffset(0, ""))));

        advanceTime(Duration.ofDays(8));
        assertThat(expiredGroups).isEmpty();

        steps.end(open, false);
        advanceTime(Duration.ofDays(1));
        assertThat(expiredGroups).containsExactly("g");
    }

    @Test
    void consumerGroupWithUnprocessedRetriesIsKeptAndStaysExpired() {
        leader.commit(new CreateTopic(1, ResourceNames.RETRY_PREFIX + "g", 1, WEEK));
        long nowMillis = leader.nowMillis.get();
        var retry = new PublishBatch.Builder(2, 0, nowMillis, PublishBatch.ClientHash.NONE, 1, 2)
                .add(ByteBuffer.wrap(new byte[] {0x22, 0}), 0, 2, 0);
        var due =
                new PendingReleaseCondition.Time(nowMillis + Duration.ofDays(30).toMillis());
        leader.commit(new StorePendingMessages(nowMillis, List.of(due), retry.build(), ""));

        advanceTime(Duration.ofDays(8));

        assertThat(expiry.isExpired("g")).isTrue();
        assertThat(expiredGroups).isEmpty();
    }

    @Test
    void clientActivityRestartsTheExpiryTimer() {
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", 1, 0, 5));
        advanceTime(Duration.ofDays(6));
        clients = List.of("c1");
        advanceTime(Duration.ofDays(30));
        clients = List.of();
        advanceTime(Duration.ofDays(6));
        assertThat(expiry.isExpired("g")).isFalse();

        advanceTime(Duration.ofDays(2));
        assertThat(expiry.isExpired("g")).isTrue();
        clients = List.of("c1");
        advanceTime(Duration.ofHours(2));
        assertThat(expiry.isExpired("g")).isFalse();
    }

    /** Else a full topic would be full again for a week after each change. */
    @Test
    void newLeaderExpiresIdleGroupsAfterTheReconnectGracePeriod() {
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", 1, 0, 5));
        isLeader = false;
        advanceTime(Duration.ofDays(8));
        assertThat(expiry.isExpired("g")).isFalse();
        isLeader = true;
        nowNanos.addAndGet(Duration.ofSeconds(30).toNanos());
        expiry.check();
        assertThat(expiry.isExpired("g")).isFalse();

        nowNanos.addAndGet(Duration.ofMinutes(1).toNanos());
        expiry.check();

        assertThat(expiry.isExpired("g")).isTrue();
    }

    @Test
    void progressIsKeptWhileConsumedMessagesAreRetained() {
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", 1, 0, 5));

        advanceTime(Duration.ofDays(30));
        assertThat(expiry.isExpired("g")).isTrue();
        assertThat(expiredGroups).isEmpty();

        leader.commit(new DeleteTopic(1, "orders"));
        advanceTime(Duration.ofDays(8));
        assertThat(expiredGroups).contains("g");
    }

    private void storeUnreadMessage() {
        leader.commit(new PublishBatch.Builder(1, 0, leader.nowMillis.get(), PublishBatch.ClientHash.NONE, 1, 1)
                .add(ByteBuffer.allocate(1), 0, 1, 0)
                .build());
    }

    @Test
    void consumerGroupThatExpiredWithoutLagGetsItsWarningWithTheNextMessage() {
        storeUnreadMessage();
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", 1, 0, 1));
        advanceTime(Duration.ofDays(8));
        assertThat(expiry.isExpired("g")).isTrue();

        storeUnreadMessage();

        advanceTime(Duration.ofMinutes(30));
        assertThat(expiry.isExpired("g")).isFalse();
        advanceTime(Duration.ofMinutes(40));
        assertThat(expiry.isExpired("g")).isTrue();
    }

    @Test
    void offsetsAreKeptWhileAnUnreadMessageIsStoredOrCounted() {
        storeUnreadMessage();
        advanceTime(Duration.ofDays(30));
        assertThat(expiry.isExpired("g")).isTrue();

        leader.commit(new DeleteBefore(1, List.of(new DeleteBefore.StartOffset(1, 0, 1)), DeleteBefore.Cause.SPACE));
        advanceTime(Duration.ofDays(30));

        assertThat(expiredGroups).isEmpty();
    }

    @Test
    void offsetsAreKeptWhileTheirTopicCanBeRestored() {
        storeUnreadMessage();
        leader.commit(new DeleteTopic(1, leader.topics.topic(1).orElseThrow().name(), Long.MAX_VALUE));

        advanceTime(Duration.ofDays(30));

        assertThat(expiredGroups).isEmpty();
    }

    @Test
    void returningConsumerGroupIsProtectedFromItsFirstProgress() {
        storeUnreadMessage();
        advanceTime(Duration.ofDays(8));
        assertThat(expiry.isExpired("g")).isTrue();

        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", 1, 0, 1));

        assertThat(expiry.isExpired("g")).isFalse();
    }

    @Test
    void consumerGroupOfARefuseTopicIsKeptWithoutAnyMessageOrWarning() {
        leader.commit(new CreateTopic(1, "ledger", 1, WEEK, FullLogPolicy.REFUSE, TopicType.NORMAL));
        leader.commit(ConsumerProgressWorkload.consumeUpTo("books", 2, 0, 0));

        advanceTime(Duration.ofDays(6));
        assertThat(expiry.absenceRatios()).isEmpty();
        advanceTime(Duration.ofDays(30));

        assertThat(expiredGroups).containsOnly("g");
    }

    @Test
    void operatorsAreWarnedBeforeUnreadMessagesLoseTheirProtection() {
        storeUnreadMessage();
        advanceTime(Duration.ofDays(5));
        assertThat(expiry.absenceRatios()).isEmpty();

        advanceTime(Duration.ofDays(1));
        assertThat(expiry.absenceRatios().get("g")).isBetween(0.8, 0.9);

        advanceTime(Duration.ofDays(2));
        assertThat(expiry.isExpired("g")).isTrue();
        assertThat(expiry.absenceRatios()).isEmpty();
    }

    @Test
    void newLeaderWarnsForAnHourBeforeUnreadMessagesLoseTheirProtection() {
        storeUnreadMessage();
        isLeader = false;
        advanceTime(Duration.ofDays(8));
        isLeader = true;

        advanceTime(Duration.ofMinutes(50));
        assertThat(expiry.isExpired("g")).isFalse();
        assertThat(expiry.absenceRatios()).containsOnlyKeys("g");

        advanceTime(Duration.ofMinutes(20));
        assertThat(expiry.isExpired("g")).isTrue();
    }

    @Test
    void groupSettingsAreKeptUntilExplicitDeletion() {
        leader.commit(new ConfigureConsumerGroup(1, "g", TestSettings.groupWithMaxAttempts(3)));
        leader.commit(ConsumerProgressWorkload.consumeUpTo("h", 1, 0, 0));
        var settings = new ConsumerGroupSettings(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(Duration.ofDays(7)));
        leader.commit(new ConfigureConsumerGroup(1, "h", settings));

        advanceTime(Duration.ofDays(3000));

        assertThat(expiry.isExpired("g")).isTrue();
        assertThat(expiredGroups).isEmpty();
    }

    @Test
    void pausedGroupDoesNotExpire() {
        leader.commit(new ConfigureConsumerGroup(
                1,
                "g",
                TestSettings.pausedUntil(
                        leader.nowMillis.get() + Duration.ofDays(30).toMillis(), "year end")));

        advanceTime(Duration.ofDays(29));
        assertThat(expiredGroups).isEmpty();

        advanceTime(Duration.ofDays(2));
        assertThat(expiredGroups).contains("g");
    }

    @Test
    void zeroDisablesExpiry() {
        expiry = expiry(Duration.ZERO);

        advanceTime(Duration.ofDays(3000));

        assertThat(expiry.isExpired("g")).isFalse();
        assertThat(expiredGroups).isEmpty();
    }
}
