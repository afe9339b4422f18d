package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerFixtures;
import io.argosy.broker.leader.retention.WriteBlockedTopic.Cause;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.wire.name.Namespaces;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SendLimitsTest extends SpaceFixture {

    private SendLimits sendLimits() {
        return new SendLimits(limits(), topics.stream().map(Topic::view).toList(), backlogs());
    }

    private Optional<Cause> blockOf(Topic topic) {
        return sendLimits().blockOf(topic.backlog()).map(WriteBlockedTopic::cause);
    }

    @ParameterizedTest
    @CsvSource({"COMPACT", "COMPACT_DELETE"})
    void compactedTopicIsRejectedAtItsShareOfReadMessages(CleanupPolicy cleanup) {
        Topic prices = new Topic("prices", 4499, 0);
        prices.compaction = BrokerFixtures.cleanupPolicy(cleanup);
        assertThat(blockOf(prices)).isEmpty();

        prices.readBytes++;

        assertThat(sendLimits().blockOf(prices.backlog()).orElseThrow().reason())
                .contains("it is compacted");
    }

    @ParameterizedTest
    @CsvSource({"false, 6000", "true, 4500"})
    void singleForeverTopicIsRejectedAtItsShareWhetherReadOrNot(boolean hasNamespaces, long shareBytes) {
        namespaces = hasNamespaces ? namespaces : Namespaces.NONE;
        Topic ledger = new Topic("ledger", shareBytes - 1, 0);
        ledger.forever = true;
        Topic flood = new Topic("flood", 0, LIMIT_BYTES);
        assertThat(blockOf(ledger)).isEmpty();

        ledger.readBytes++;

        assertThat(blockOf(ledger)).contains(Cause.FOREVER);
        assertThat(blockOf(flood)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, 6000", "false, 750"})
    void refuseTopicCountsOnlyItsUnreadMessages(boolean withHistoryFiles, long shareBytes) {
        hasHistoryFiles = withHistoryFiles;
        namespaces = Namespaces.NONE;
        Topic orders = new Topic("orders", 3000, shareBytes - 1);
        orders.refuses = true;
        assertThat(blockOf(orders)).isEmpty();

        orders.unreadBytes++;

        assertThat(blockOf(orders)).contains(Cause.SHARE);
    }

    @Test
    void refuseTopicWithAReserveIsRejectedThere() {
        Topic orders = new Topic("orders", 0, 100);
        orders.refuses = true;
        orders.reserveBytes = 100;

        assertThat(blockOf(orders)).contains(Cause.RESERVE);
    }

    @Test
    void storageLimitRejectsOnlyTheUndeletableTopicsOfItsNamespace() {
        storageLimits.put("a", 1000L);
        List<Topic> ledgers =
                List.of(new Topic("a%one", 600, 0), new Topic("a%two", 400, 0), new Topic("b%one", 1000, 0));
        ledgers.forEach(topic -> topic.forever = true);
        var _ = new Topic("a%clicks", 5000, 0);

        assertThat(topics)
                .map(topic -> blockOf(topic).map(Cause::name).orElse(""))
                .containsExactly("NAMESPACE", "NAMESPACE", "", "");
    }

    @Test
    void copiesExceedTheLimitOfTheirNamespaceByAtMostAThird() {
        storageLimits.put("a", 900L);
        Topic ledger = new Topic("a%ledger", 0, 900);
        ledger.refuses = true;
        Topic holder = new Topic("%DLQ%a%payers", 0, 0);

        assertThat(copyRejection(ledger, holder, 300)).isEmpty();
        assertThat(copyRejection(ledger, holder, 301).orElseThrow()).contains("--storage");
    }

    @Test
    void copiesLeaveTheReservesOfOtherTopicsFree() {
        Topic ledger = new Topic("ledger", 0, 5_000);
        ledger.refuses = true;
        new Topic("settlements", 1_000, 0).reserveBytes = 1_000;
        Topic holder = new Topic("%DLQ%payers", 0, 0);

        assertThat(copyRejection(ledger, holder, 1_999)).isEmpty();
        assertThat(copyRejection(ledger, holder, 2_000)).isPresent();
    }

    @Test
    void topicWithoutAShareIsNotToldToDiscardItsMessages() {
        new Topic("ledger", 0, 8_000).refuses = true;
        Topic payments = new Topic("payments", 0, 10);
        payments.refuses = true;

        var block = new SendLimits(limits(), List.of(), backlogs()).blockOf(payments.backlog());

        assertThat(block.orElseThrow().reason()).contains("other topics").doesNotContain("seek");
    }

    @Test
    void backlogAboveTheBudgetLeavesALittleSpaceForTheMessagesThatFail() {
        Topic ledger = new Topic("ledger", 0, 8_200);
        ledger.refuses = true;
        Topic holder = new Topic("%DLQ%payers", 0, 0);

        assertThat(copyRejection(ledger, holder, 200)).isEmpty();
        assertThat(copyRejection(ledger, holder, 201)).isPresent();
    }

    @Test
    void pendingRetriesCountTowardsTheBoundOfTheirNamespace() {
        storageLimits.put("a", 900L);
        Topic retries = new Topic("%RETRY%a%payers", 0, 0);
        retries.pendingBytes = 1_201;
        var limits =
                new SendLimits(limits(), List.of(), List.of(retries.backlog().withProtection(List.of(), true)));

        assertThat(limits.copyRejectionReason(retries.view(), true).orElseThrow())
                .contains("--storage");
    }

    @Test
    void shareThatDeadLettersFillIsNotBlamedOnTheStoredMessages() {
        Topic table = new Topic("table", 100, 0);
        table.compaction = CompactionPolicy.of(CleanupPolicy.COMPACT, 0, 0, Long.MAX_VALUE, 0.5);
        var charge = new TopicBacklog.Charge(table.view(), 4_000);
        TopicBacklog copies = new Topic("%DLQ%payers", 0, 4_000).backlog().withProtection(List.of(charge), false);

        WriteBlockedTopic block = TopicAtRisk.find(new SpacePolicy(limits(), List.of(table.backlog(), copies)), 0.5)
                .get(0)
                .expectedBlock()
                .orElseThrow();

        assertThat(block.isFilledByOwnMessages()).isFalse();
        assertThat(new WriteBlockedTopic(
                                table.view(),
                                Optional.empty(),
                                4_000,
                                Cause.FOREVER,
                                block.failedMessageTopic(),
                                false,
                                block.limitSetting())
                        .reason())
                .contains("send the values again")
                .doesNotContain("dlq redrive");
    }

    private Optional<String> copyRejection(Topic origin, Topic holder, long copiedBytes) {
        TopicBacklog copies =
                holder.backlog().withProtection(List.of(new TopicBacklog.Charge(origin.view(), copiedBytes)), false);
        return new SendLimits(limits(), topics.stream().map(Topic::view).toList(), List.of(origin.backlog(), copies))
                .copyRejectionReason(holder.view(), true);
    }

    @Test
    void reservesShrinkInProportionToFitThePoolAndTheirNamespace() {
        new Topic("a%large", 0, 0).reserveBytes = 1500;
        new Topic("a%small", 0, 0).reserveBytes = 500;
        assertThat(sendLimits().reserveOf(1)).isEqualTo(750);

        reserveLimits.put("a", 100L);
        assertThat(sendLimits().reserveOf(2)).isEqualTo(25);
    }

    @Test
    void topicsThatSendUntilTheyAreRejectedStayWithinFourFifthsOfTheLimit() {
        forRandomTopics(random -> {
            topics.forEach(topic -> {
                topic.readBytes = 0;
                topic.unreadBytes = 0;
            });
            for (Topic topic : topics) {
                topic.unreadBytes = sendLimits()
                        .limitOf(topic.backlog())
                        .map(SendLimits.Limit::limitBytes)
                        .orElse(LIMIT_BYTES);
            }

            assertThat(backlogs().stream()
                            .mapToLong(TopicBacklog::undeletableBytes)
                            .sum())
                    .isLessThanOrEqualTo(LIMIT_BYTES * 8 / 10);
        });
    }
}
