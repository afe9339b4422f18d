package io.argosy.broker.leader.retention;

import static io.argosy.broker.state.command.FullLogPolicy.DELETE_OLDEST;
import static io.argosy.broker.state.command.FullLogPolicy.REFUSE;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.BatchReader.Bounds;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.TopicReserve;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.transaction.TransactionFixture;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Acknowledged and aborted messages behind an unread one are not needed. The limit holds 500 messages. */
class FinishedMessagesTest extends GatedHistoryFixture {

    private final TransactionFixture transactions = new TransactionFixture(() -> leader);

    private int topicWithFailingMessage(FullLogPolicy whenFull) {
        int jobs = createTopic("jobs", whenFull);
        store(jobs, 1);
        change("workers", jobs, new ProgressChange.Opened(0));
        return jobs;
    }

    @ParameterizedTest
    @EnumSource(FullLogPolicy.class)
    void oneRetriedMessageCostsNoUnreadMessageAndNoSend(FullLogPolicy whenFull) {
        int ledger = createTopic("ledger", whenFull);
        send(ledger, 45);
        int jobs = topicWithFailingMessage(whenFull);
        ByteBuffer failing = messages(jobs).get(0).bytes();

        sendAcknowledged("workers", jobs, 600);
        restart();
        sendAcknowledged("workers", jobs, 200);

        assertThat(messages(ledger)).hasSize(225);
        assertThat(messages(jobs).get(0).bytes()).isEqualTo(failing);
        assertThat(lostCount("workers")).isZero();
    }

    @Test
    void reserveKeepsTheNewestMessagesBehindAnUnreadOne() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        var reserve = Optional.of(TopicReserve.withoutLimits(8L * MESSAGE_BYTES));
        leader.commit(new ConfigureTopic(now(), "jobs", TopicSettings.NONE.withReserve(reserve)));
        sendAcknowledged("workers", jobs, 56);

        send(createTopic("clicks", DELETE_OLDEST), 100);

        assertThat(offsets(jobs)).hasSizeLessThan(40).startsWith(0L).endsWith(50L, 51L, 52L, 53L, 54L, 55L, 56L);
    }

    @Test
    void readersByOffsetBeginAfterTheLastGap() {
        int jobs = topicWithFailingMessage(REFUSE);
        sendAcknowledged("workers", jobs, 500);

        long start = Bounds.of(leader.queues, jobs, 0).minOffset();
        assertThat(start).isGreaterThan(100);
        assertThat(leader.queues.isCountedCutFrom(jobs, 0, 1)).isFalse();
        assertThat(offsets(jobs))
                .startsWith(0L)
                .containsAll(LongStream.rangeClosed(start, 500).boxed().toList());
    }

    @Test
    void manyUnreadMessagesInsideBatchesKeepTheirOffsetsAndBytes() {
        int jobs = createTopic("jobs", REFUSE);
        change("workers", jobs, new ProgressChange.Opened(0));
        List<StoredMessage> failing = new ArrayList<>();
        for (long first = 0; first < 4000; first += 20) {
            assertThat(rejection(jobs)).isEmpty();
            leader.commit(batch(jobs, 0, 20, 1000));
            failing.add(messageAt(jobs, first + 7));
            acknowledge("workers", jobs, first, 7);
            acknowledge("workers", jobs, first + 8, 12);
        }

        Map<Long, ByteBuffer> stored =
                messages(jobs).stream().collect(Collectors.toMap(StoredMessage::offset, StoredMessage::bytes));
        assertThat(stored).hasSizeLessThan(2000);
        assertThat(failing).allSatisfy(message -> assertThat(stored).containsEntry(message.offset(), message.bytes()));
    }

    private StoredMessage messageAt(int topicId, long offset) {
        return new QueueReader(leader.messageLog, leader.topics, leader.queues)
                .read(topicId, 0, leader.queues.locate(topicId, 0, offset, 1), 1)
                .join()
                .get(0);
    }

    @Test
    void messagesStayUntilEveryConsumerGroupHasReadThem() {
        int jobs = topicWithFailingMessage(REFUSE);
        change("audit", jobs, new ProgressChange.PullCommitted(1));
        sendAcknowledged("workers", jobs, 250);

        assertThat(offer(jobs, 500)).isBetween(40, 60);
        send(createTopic("clicks", DELETE_OLDEST), 40);

        assertThat(messages(jobs)).hasSize((int) leader.queues.maxOffset(jobs, 0));
        change("audit", jobs, new ProgressChange.PullCommitted(251));
        assertThat(rejection(jobs)).isEmpty();
    }

    @Test
    void messagesThatAreAcknowledgedAfterTheirNeighborsWereRemovedAreRemovedToo() {
        int jobs = topicWithFailingMessage(REFUSE);
        store(jobs, 250);
        sendAcknowledged("workers", jobs, 300);
        acknowledge("workers", jobs, 1, 250);

        int ledger = createTopic("ledger", DELETE_OLDEST);
        send(ledger, 65);

        assertThat(startOffset(ledger)).isZero();
        assertThat(offsets(jobs)).startsWith(0L);
    }

    @Test
    void gapsDoNotHideALaterBacklogFromTheSendGate() {
        int jobs = topicWithFailingMessage(REFUSE);
        sendAcknowledged("workers", jobs, 1200);
        acknowledge("workers", jobs, 0, 1);

        assertThat(offer(jobs, 500)).isBetween(290, 310);
        assertThat(lostCount("workers")).isZero();
    }

    @Test
    void cutOfUnreadMessagesBeforeALargeGapTakesOnlyTheExcess() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        store(jobs, 249);
        sendAcknowledged("workers", jobs, 1200);

        assertThat(offer(createTopic("ledger", REFUSE), 150)).isEqualTo(150);

        assertThat(lostCount("workers")).isBetween(20L, 70L);
    }

    @Test
    void expiredConsumerGroupHasItsRemovedMessagesCounted() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        change("absent", jobs, new ProgressChange.Opened(0));
        expiredGroups.add("absent");
        sendAcknowledged("workers", jobs, 500);

        assertThat(offsets(jobs)).startsWith(0L);
        assertThat(lostCount("workers")).isZero();
        assertThat(lostCount("absent"))
                .isGreaterThanOrEqualTo(501 - offsets(jobs).size());
        assertThat(leader.groupTable.lastLossMillis("absent", jobs)).isPositive();
        assertThat(leader.queues.isCountedCutFrom(jobs, 0, 0))
                .as("it continues after the gaps, as after a cut")
                .isTrue();
    }

    @Test
    void expiredConsumerGroupGetsNoMessageThatIsCountedAsLost() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        store(jobs, 49);
        acknowledge("absent", jobs, 1, 9);
        expiredGroups.add("absent");
        sendAcknowledged("workers", jobs, 450);
        restart();

        var progress = leader.groupTable
                .copyProgress(new GroupQueueKey("absent", jobs, 0))
                .orElseThrow();
        List<Long> deliverable = offsets(jobs).stream()
                .filter(offset -> !progress.isAcked(offset))
                .toList();
        assertThat(deliverable).startsWith(0L).hasSizeLessThan(400);
        assertThat(9 + deliverable.size() + lostCount("absent")).isEqualTo(500);
    }

    @Test
    void deliveredMessagesOfAnExpiredConsumerGroupStayBetweenTheGaps() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        sendAcknowledged("workers", jobs, 10);
        acknowledge("absent", jobs, 0, 5);
        change("absent", jobs, new ProgressChange.Leased(5, 2, new Lease(1, 0, 1, "crashed", 0, false)));
        expiredGroups.add("absent");

        sendAcknowledged("workers", jobs, 490);

        assertThat(offsets(jobs)).startsWith(0L, 5L, 6L).doesNotContain(7L);
        assertThat(List.of(6L, 7L))
                .as("a reader by offset skips only the counted ones")
                .map(offset -> leader.queues.isCountedCutFrom(jobs, 0, offset))
                .containsExactly(false, true);
    }

    @Test
    void gapsFromBeforeAConsumerGroupStartedAreNotItsLoss() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        sendAcknowledged("workers", jobs, 500);
        change("absent", jobs, new ProgressChange.Opened(0));
        expiredGroups.add("absent");
        int stored = offsets(jobs).size();

        sendAcknowledged("workers", jobs, 500);

        var lag =
                leader.groupTable.group("absent").orElseThrow().queues().get(0).unreadCount();
        assertThat(lostCount("absent") + lag).isEqualTo(stored + 500);
    }

    @Test
    void deadLetterQueueWithManyGapsGetsFurtherOnes() {
        int letters = createTopic("%DLQ%payers", DELETE_OLDEST);
        String redrive = topic(letters).redriveConsumerGroup().orElseThrow();
        change(redrive, letters, new ProgressChange.Opened(0));
        change("absent", letters, new ProgressChange.PullCommitted(0));
        expiredGroups.add("absent");
        for (long first = 0; first < 3L * DeleteBefore.GAPS_MAX * 10; first += 100) {
            leader.commit(batch(letters, 0, 100, 200));
            List<QueueChange> changes = LongStream.range(0, 10)
                    .mapToObj(i -> leader.queues.maxOffset(letters, 0) - 99 + 10 * i)
                    .map(offset -> new QueueChange(
                            new GroupQueueKey(redrive, letters, 0), new ProgressChange.Acked(offset, 9)))
                    .toList();
            leader.commit(new UpdateConsumerProgress(now(), List.of(redrive), changes));
            assertThat(rejection(letters)).isEmpty();
        }

        assertThat(offsets(letters)).startsWith(0L, 10L, 20L).hasSizeLessThan(DeleteBefore.GAPS_MAX * 20);
    }

    @Test
    void rejectionNamesTheConsumerGroupWithTheLargestBacklog() {
        int jobs = topicWithFailingMessage(REFUSE);
        change("stopped", jobs, new ProgressChange.PullCommitted(1));
        while (rejection(jobs).isEmpty()) {
            sendAcknowledged("workers", jobs, 1);
        }

        assertThat(rejection(jobs).orElseThrow()).contains("group stopped").doesNotContain("workers");
    }

    @Test
    void restoredConsumerGroupHasTheMessagesCountedThatWereRemovedWhileItWasDeleted() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        change("deleted", jobs, new ProgressChange.Opened(0));
        int groupId = leader.groupTable.group("deleted").orElseThrow().groupId();
        long until = now() + UndoWindow.UNDELETE_PERIOD.toMillis();
        leader.commit(new DeleteConsumerGroup(now(), "deleted", 1, until));
        sendAcknowledged("workers", jobs, 500);
        restart();

        leader.commit(RestoreOrPurgeDeleted.ofGroup(now(), groupId, UndoWindow.Action.BACK, until, 2, "deleted"));

        assertThat(offsets(jobs)).hasSizeLessThan(400);
        assertThat(lostCount("deleted"))
                .isGreaterThanOrEqualTo(501 - offsets(jobs).size());
    }

    @Test
    void unacknowledgedMessageOfADeletedConsumerGroupStaysBetweenTheGaps() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        sendAcknowledged("workers", jobs, 100);
        acknowledge("deleted", jobs, 0, 50);
        acknowledge("deleted", jobs, 51, 50);
        leader.commit(new DeleteConsumerGroup(now(), "deleted", 1, now() + UndoWindow.UNDELETE_PERIOD.toMillis()));

        sendAcknowledged("workers", jobs, 400);

        assertThat(offsets(jobs)).startsWith(0L, 50L);
    }

    @Test
    void consumerGroupThatNowReadsByOffsetGetsNoGaps() {
        int jobs = topicWithFailingMessage(REFUSE);
        sendAcknowledged("workers", jobs, 200);
        leader.groupTable.setReadByOffset((group, topicId) -> true);

        send(createTopic("clicks", DELETE_OLDEST), 80);

        assertThat(messages(jobs)).hasSize(201);
        assertThat(Bounds.of(leader.queues, jobs, 0).minOffset()).isZero();
    }

    @Test
    void onlyAConsumerGroupWithUnreadMessagesBetweenTheGapsIsResetToBeforeThem() {
        int jobs = topicWithFailingMessage(REFUSE);
        sendAcknowledged("workers", jobs, 500);
        long start = Bounds.of(leader.queues, jobs, 0).minOffset();
        change("kafka", jobs, new ProgressChange.PullCommitted(0));
        acknowledge("switched", jobs, 0, 501);

        assertThat(List.of("new", "kafka", "switched", "workers"))
                .map(group -> leader.groupTable.earliestResetOffset(new GroupQueueKey(group, jobs, 0)))
                .containsExactly(start, start, start, 0L);
    }

    @Test
    void offsetResetMakesTheMessagesNeededAgain() {
        int jobs = topicWithFailingMessage(REFUSE);
        sendAcknowledged("workers", jobs, 100);
        TopicBacklog before = backlog(jobs);
        sendAcknowledged("workers", jobs, 1);
        assertThat(backlog(jobs).confirms(before)).isTrue();

        change("workers", jobs, new ProgressChange.OffsetReset(0, 1));

        assertThat(backlog(jobs).confirms(before)).isFalse();
        send(createTopic("clicks", DELETE_OLDEST), 80);
        assertThat(messages(jobs)).hasSize(102);
    }

    @Test
    void abortedTransactionsBlockNoSendAndCostNoUnreadRecord() {
        int payments = createTopic("payments", REFUSE);
        int ledger = createTopic("ledger", DELETE_OLDEST);
        send(ledger, 45);
        change("billing", payments, new ProgressChange.PullCommitted(0));
        transactions.run(true, "first");

        for (int i = 0; i < 100; i++) {
            assertThat(rejection(payments)).isEmpty();
            transactions.run(false, "a".repeat(LIMIT_BYTES / 50));
        }
        transactions.run(true, "last");

        assertThat(startOffset(ledger)).isZero();
        assertThat(transactions.values(0)).containsExactly("first", "last");
        assertThat(Bounds.of(leader.queues, payments, 0).minOffset()).isZero();
    }

    @Test
    void deletedAbortedRecordsAreNoLoss() {
        int payments = createTopic("payments", DELETE_OLDEST);
        transactions.run(true, "read");
        change("billing", payments, new ProgressChange.PullCommitted(0));
        change("current", payments, new ProgressChange.PullCommitted(0));
        transactions.run(true, "unread");
        change("billing", payments, new ProgressChange.PullCommitted(1));
        change("current", payments, new ProgressChange.PullCommitted(2));
        transactions.run(false, "a", "b", "c");

        settleAfter(THREE_DAYS.plusHours(1));
        restart();

        assertThat(startOffset(payments)).isEqualTo(5);
        assertThat(List.of("billing", "current")).map(this::lostCount).containsExactly(1L, 0L);
        assertThat(leader.groupTable.lastLossMillis("billing", payments)).isPositive();
        assertThat(leader.groupTable.lastLossMillis("current", payments)).isZero();
    }

    @Test
    void topicWithoutAConsumerGroupCountsOnlyItsCommittedRecordsInSeveralCommands() {
        int payments = createTopic("payments", DELETE_OLDEST);
        int committed = DeleteBefore.GAPS_MAX + 2;
        for (int i = 0; i < committed; i++) {
            transactions.run(false, "a");
            transactions.run(true, "b");
        }

        settleAfter(THREE_DAYS.plusHours(1));

        assertThat(startOffset(payments)).isEqualTo(2L * committed);
        assertThat(leader.groupTable.messagesDeletedWithoutConsumerGroup(payments))
                .isEqualTo(committed);
    }

    @Test
    void deletedGapsAreNoLoss() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        sendAcknowledged("workers", jobs, 500);
        change("workers", jobs, new ProgressChange.OffsetReset(0, 1));
        int stored = offsets(jobs).size();

        settleAfter(THREE_DAYS.plusHours(1));

        assertThat(lostCount("workers")).isEqualTo(stored).isLessThan(400);
    }

    @Test
    void resetBeforeTheGapsKeepsThemAcknowledged() {
        int jobs = topicWithFailingMessage(REFUSE);
        sendAcknowledged("workers", jobs, 500);
        long start = Bounds.of(leader.queues, jobs, 0).minOffset();

        change("workers", jobs, new ProgressChange.OffsetReset(0, 1, start));
        restart();

        assertThat(leader.groupTable
                        .group("workers")
                        .orElseThrow()
                        .queues()
                        .get(0)
                        .unreadCount())
                .isEqualTo(1 + 501 - start);
    }

    @Test
    void sizeLimitDeletesInsideAnExtentOfATopicWithGaps() {
        int jobs = topicWithFailingMessage(DELETE_OLDEST);
        store(jobs, 99);
        sendAcknowledged("workers", jobs, 400);
        int limit = offsets(jobs).size() - 5;
        var sizeLimit = Optional.of(RetentionSizeLimit.of((long) limit * MESSAGE_BYTES));
        leader.commit(new ConfigureTopic(now(), "jobs", TopicSettings.NONE.withSizeLimit(sizeLimit)));

        settleAfter(Duration.ofHours(2));

        assertThat(offsets(jobs)).hasSizeBetween(limit - 2, limit + 2);
    }

    @Test
    void openRecordsStayUnreadAfterAConsumerGroupHasCommittedPastThem() {
        int payments = createTopic("payments", REFUSE);
        transactions.send(transactions.begin(transactions.init("open")), 0, "a", "b");

        change("uncommitted", payments, new ProgressChange.PullCommitted(2));

        assertThat(backlog(payments).undeletableBytes())
                .isEqualTo(backlog(payments).retainedBytes())
                .isPositive();
    }

    @Test
    void readMessagesOfALongRetentionStayBehindAnUnreadOneUnlessTheirTopicIsTheLargest() {
        int ledger = createTopic("ledger", 1, Duration.ofDays(3650), REFUSE);
        store(ledger, 1);
        sendAcknowledged("books", ledger, 80);

        send(createTopic("clicks", DELETE_OLDEST), 150);
        assertThat(messages(ledger)).hasSize(81);

        sendAcknowledged("books", ledger, 400);
        assertThat(offsets(ledger)).startsWith(0L).hasSizeBetween(150, 220);
    }

    @Test
    void level22CountsAllMessagesBehindAnUnreadOne() {
        leader.startAtLevel(22);
        int jobs = topicWithFailingMessage(REFUSE);
        sendAcknowledged("workers", jobs, 280);

        assertThat(offer(jobs, 100)).isLessThan(30);
        assertThat(leader.queues.hasGaps(jobs)).isFalse();
    }
}
