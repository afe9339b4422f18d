package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.pending.PendingMessageTable.Totals;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.Namespaces;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class PendingMessageBudgetTest {

    private static final int MESSAGE_BYTES = 10_000;
    /** A log whose quarter holds 64 messages. */
    private static final int LOG_BYTES = 256 * MESSAGE_BYTES;

    private final InMemoryStateStore store = new InMemoryStateStore();
    private final LeaderFixture leader = new LeaderFixture(store);
    private final long now = leader.clock.millis();
    private StorageLimits pool = new StorageLimits(LOG_BYTES, 0, NamespaceReserves.NONE, true);
    private PendingMessageBudget budget = new PendingMessageBudget(leader.state, () -> pool, leader.clock);
    private PendingReleaseCondition condition = new PendingReleaseCondition.Time(now + 60_000);

    private TopicView topic(String name) {
        if (leader.topics.topic(name).isEmpty()) {
            leader.commit(new CreateTopic(now, name, 1, Duration.ofDays(3)));
        }
        return leader.topics.topic(name).orElseThrow();
    }

    private PublishBatch message(String name) {
        return new PublishBatch.Builder(topic(name).topicId(), 0, now, ClientHash.NONE, 1, MESSAGE_BYTES)
                .add(ByteBuffer.allocate(MESSAGE_BYTES), 0, MESSAGE_BYTES, 0)
                .build();
    }

    private long storePending(String name) {
        return PendingMessage.ticket(
                leader.commit(new StorePendingMessages(now, List.of(condition), message(name), "")), 0);
    }

    /** Sends messages until one is rejected, and returns how many were accepted. */
    private int sendUntilRejected(String name) {
        int sent = 0;
        for (; sent < 500 && budget.rejectionReason(topic(name)).isEmpty(); sent++) {
            var _ = storePending(name);
        }
        return sent;
    }

    @Test
    void pendingMessagesAreCappedPerTopicAndSurviveTrimsWithoutBlockingOtherSends() {
        LogRetention retention = leader.retention(LOG_BYTES, 4 * MESSAGE_BYTES, (deleted, full, then) -> then.run());

        assertThat(sendUntilRejected("reminders")).isEqualTo(48);
        for (int i = 0; i < 300; i++) {
            leader.commit(message("payments"));
            TrimFixture.checkAsTheBrokerDoes(retention);
            assertThat(retention.gate().rejectionReason()).isEmpty();
        }

        assertThat(leader.pendingTable.totalsByTopic()).isEqualTo(Map.of(1, new Totals(48, 48 * MESSAGE_BYTES)));
        condition = new PendingReleaseCondition.Commit();
        assertThat(sendUntilRejected("payments")).isEqualTo(12);
        assertThat(budget.rejectionReason(topic("payments")).orElseThrow())
                .contains("topic payments", "delayed and transactional", "share")
                .doesNotContain("reminders");
    }

    @Test
    void numberOfMessagesIsLimitedToo() {
        budget = new PendingMessageBudget(leader.state, () -> pool, leader.clock, 16);

        assertThat(sendUntilRejected("reminders")).isEqualTo(12);
        assertThat(sendUntilRejected("payments")).isEqualTo(3);
    }

    @Test
    void oneNamespaceCannotExhaustTheBudgetWithManyTopics() {
        pool = new StorageLimits(
                pool.limitBytes(), 0, new NamespaceReserves(Namespaces.of(List.of("shop", "bank")), Map.of()), true);
        int sent = 0;
        for (int i = 0; i < 20; i++) {
            sent += sendUntilRejected("shop%t" + i);
        }

        assertThat(sent)
                .as("the namespace's share, and one message for each share below its size")
                .isEqualTo(48 + 7);
        assertThat(sendUntilRejected("bank%payments")).isEqualTo(9);
    }

    @Test
    void loweredLimitKeepsPendingMessagesAndRejectsSendsOnlyToTheirTopic() {
        assertThat(sendUntilRejected("reminders")).isEqualTo(48);

        pool = new StorageLimits(pool.limitBytes() / 2, 0, NamespaceReserves.NONE, true);

        assertThat(sendUntilRejected("reminders")).isZero();
        assertThat(sendUntilRejected("payments")).isEqualTo(6);
    }

    @Test
    void twoOverBudgetTopicsOrNamespacesCannotStarveOtherTopics() {
        for (int i = 0; i < 2 * 64; i++) {
            var _ = storePending(i % 2 == 0 ? "shop%reminders" : "bank%reminders");
        }

        assertThat(sendUntilRejected("shop%reminders") + sendUntilRejected("bank%reminders"))
                .isZero();
        assertThat(sendUntilRejected("payments")).isEqualTo(3);

        pool = new StorageLimits(
                pool.limitBytes(), 0, new NamespaceReserves(Namespaces.of(List.of("shop", "bank")), Map.of()), true);
        assertThat(sendUntilRejected("shop%reminders") + sendUntilRejected("bank%reminders"))
                .isZero();
        assertThat(sendUntilRejected("invoices")).isEqualTo(2);
    }

    @Test
    void perTopicTotalsExcludePreUpgradeMessagesAndSurviveARestart() {
        leader.startAtLevel(Feature.PENDING_BY_TOPIC.level() - 1);
        long old = storePending("reminders");
        assertThat(sendUntilRejected("reminders")).isEqualTo(63);
        assertThat(leader.pendingTable.totalsByTopic()).isEmpty();

        leader.raiseLevel(Feature.LEVEL_SUPPORTED);
        long recent = storePending("reminders");
        assertThat(sendUntilRejected("reminders")).isEqualTo(11);
        leader.pendingTable.reload(store);
        leader.commit(new CancelPendingMessage(now, old, 1));
        leader.commit(new CancelPendingMessage(now, recent, 1));

        assertThat(new PendingMessageTable(store, leader.features)
                        .totalsByTopic()
                        .get(1))
                .extracting(Totals::messages)
                .isEqualTo(11L);
    }

    @Test
    void onlyPermanentTopicDeletionFreesPendingMessageBudget() {
        assertThat(sendUntilRejected("purged")).isEqualTo(48);
        assertThat(sendUntilRejected("restorable")).isEqualTo(12);
        leader.commit(new DeleteTopic(now, "purged"));
        leader.commit(new DeleteTopic(now, "restorable", now + 1000));

        new OrphanedMessageCanceler(leader.state, leader.proposer, budget::isHalfUsed, leader.clock).continueScan();

        assertThat(leader.pendingTable.totalsByTopic()).containsOnlyKeys(2);
        assertThat(sendUntilRejected("payments")).isEqualTo(39);
    }
}
