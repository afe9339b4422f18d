package io.argosy.broker.state;

import static io.argosy.broker.BrokerFixtures.retentionSettings;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.TestSettings;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.leader.retention.DeletedResourcePurger;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.command.UndoWindow.Action;
import io.argosy.broker.state.command.UndoWindow.Result;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.release.ConditionalEnqueueApplier;
import io.argosy.broker.state.settings.SettingsSynchronizer;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.topic.TopicCatalog.Change;
import io.argosy.broker.state.topic.TopicCommandOutcome;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchBuilder.HeaderFields;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Deletions and shorter retentions that are taken back, on the state machine. */
final class UndoTest {

    private static final long NOW = 1_700_000_000_000L;
    private static final long MINUTE = 60_000;
    private static final long UNDO_DEADLINE = NOW + UndoWindow.UNDELETE_PERIOD.toMillis();
    private static final Duration THREE_DAYS = Duration.ofDays(3);
    private static final int ORDERS_ID = 1;

    private InMemoryStateStore store = new InMemoryStateStore();
    private LeaderFixture leader = new LeaderFixture(store);

    @BeforeEach
    void createOrders() {
        createTopic("orders", 1);
    }

    private TopicCommandOutcome createTopic(String name, int queues) {
        return leader.commit(new CreateTopic(NOW, name, queues, THREE_DAYS), TopicCommandOutcome.class);
    }

    /** From what is stored, without an entry that is applied again. */
    private void restart() {
        leader.machine.flush();
        store = store.crashAndReopen();
        leader = new LeaderFixture(store, leader.raft.entries());
    }

    private static PublishBatch batch(int topicId, int count) {
        PublishBatch.Builder batch = new PublishBatch.Builder(topicId, 0, NOW, ClientHash.NONE, count, 2 * count);
        for (int i = 0; i < count; i++) {
            batch.add(ByteBuffer.wrap(new byte[] {0x22, 0}), 0, 2, 0);
        }
        return batch.build();
    }

    private void updateProgress(String group, int topicId, ProgressChange... changes) {
        GroupQueueKey queue = new GroupQueueKey(group, topicId, 0);
        leader.commit(new UpdateConsumerProgress(
                NOW,
                List.of(group),
                Stream.of(changes).map(change -> new QueueChange(queue, change)).toList()));
    }

    private void consumeMessages(String group, int count) {
        updateProgress(group, ORDERS_ID, new ProgressChange.Opened(0), new ProgressChange.Acked(0, count));
    }

    private long lag(String group) {
        return leader.groupTable.group(group).orElseThrow().queues().stream()
                .mapToLong(QueueView::lag)
                .sum();
    }

    private long messageCount(int topicId) {
        return leader.queues.maxOffset(topicId, 0) - leader.queues.minOffset(topicId, 0);
    }

    private void deleteTopic(String topic) {
        leader.commit(new DeleteTopic(NOW, topic, UNDO_DEADLINE));
    }

    private Result restoreOrPurgeTopic(int id, Action step, String name) {
        return leader.commit(RestoreOrPurgeDeleted.ofTopic(NOW, id, step, UNDO_DEADLINE, NOW, name), Result.class);
    }

    private Result restoreOrPurgeGroup(int id, Action step, String name) {
        return leader.commit(RestoreOrPurgeDeleted.ofGroup(NOW, id, step, UNDO_DEADLINE, 90, name), Result.class);
    }

    private int rowCount(Family... families) {
        List<byte[]> keys = new ArrayList<>();
        for (Family family : families) {
            store.scan(family, new byte[0], new byte[] {-1, -1, -1, -1, -1}, (key, value) -> keys.add(key));
        }
        return keys.size();
    }

    private List<Long> storePendingMessages(int count, PendingReleaseCondition condition) {
        long index = leader.commit(
                new StorePendingMessages(NOW, Collections.nCopies(count, condition), batch(ORDERS_ID, count), ""));
        return IntStream.range(0, count)
                .mapToObj(i -> PendingMessage.ticket(index, i))
                .toList();
    }

    private void releasePendingMessages(List<Long> tickets) {
        leader.commit(new ConditionalEnqueue(
                NOW, new ConditionalEnqueue.PendingDue(tickets), batch(ORDERS_ID, tickets.size())));
    }

    @Test
    void undeleteRestoresMessagesConsumerProgressAndPendingMessages() {
        for (int i = 0; i < 100; i++) {
            leader.commit(batch(ORDERS_ID, 1000));
        }
        consumeMessages("billing", 50_000);
        consumeMessages("shipping", 40_000);
        List<Long> delayed = storePendingMessages(50, new PendingReleaseCondition.Time(NOW));
        List<Long> open = storePendingMessages(5, new PendingReleaseCondition.Commit());

        deleteTopic("orders");
        restart();

        assertThat(leader.topics.all()).isEmpty();
        assertThat(leader.topics.topic(ORDERS_ID)).isEmpty();
        assertThat(leader.groupTable.group("billing").orElseThrow().queues()).isEmpty();
        assertThat(leader.groupTable.hasReadRetainedMessages("billing")).isTrue();

        leader.commit(batch(ORDERS_ID, 7)); // Refused.
        updateProgress("billing", ORDERS_ID, new ProgressChange.Acked(50_000, 10)); // Was in flight.
        releasePendingMessages(delayed.subList(0, 30));
        releasePendingMessages(open.subList(0, 2));
        restart();
        assertThat(restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "orders")).isEqualTo(Result.DONE);
        releasePendingMessages(delayed);
        releasePendingMessages(open);
        restart();

        assertThat(leader.topics.topic("orders").map(TopicView::topicId)).contains(ORDERS_ID);
        assertThat(leader.messages(ORDERS_ID, 0)).hasSize(100_055);
        assertThat(lag("billing")).isEqualTo(50_045);
        assertThat(lag("shipping")).isEqualTo(60_055);
        assertThat(leader.pendingTable.totals().messages()).isZero();
    }

    @Test
    void batchCommittedWhileItsTopicIsDeletedIsRestoredWithTheTopic() {
        CompactBatch batch =
                CompactBatch.of(CompactBatches.command(CompactBatches.pendingBatch(9, 0, 1, 0, 0, 0), NOW, ORDERS_ID));
        long first = PendingMessage.ticket(leader.commit(new StorePendingBatch(NOW, "", "orders", batch)), 0);

        deleteTopic("orders");
        leader.commit(new ReleasePendingBatch(NOW, first, batch));
        restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "orders");

        assertThat(leader.messages(ORDERS_ID, 0)).hasSize(3);
    }

    @Test
    void nameConflictLosesNoMessageOfEitherTopic() {
        leader.commit(batch(ORDERS_ID, 5));
        deleteTopic("orders");
        createTopic("orders", 1);
        leader.commit(batch(2, 3));
        List<Change> heard = new ArrayList<>();
        leader.topics.onChange(heard::add);

        assertThat(restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "orders")).isEqualTo(Result.NAME_TAKEN);
        assertThat(restoreOrPurgeTopic(ORDERS_ID, Action.REPLACE, "orders")).isEqualTo(Result.DONE);
        assertThat(restoreOrPurgeTopic(ORDERS_ID, Action.REPLACE, "orders"))
                .as("repeated")
                .isEqualTo(Result.DONE);

        assertThat(heard).hasExactlyElementsOfTypes(Change.Deleted.class, Change.Created.class);
        restart();
        assertThat(restoreOrPurgeTopic(2, Action.BACK, "orders-new")).isEqualTo(Result.DONE);
        restart();
        assertThat(leader.topics.all())
                .extracting(topic -> topic.name() + " " + messageCount(topic.topicId()))
                .containsExactly("orders 5", "orders-new 3");
        assertThat(leader.topics.softDeletedTopics()).isEmpty();
    }

    @Test
    void messagesHeldByPushConsumersAreRedeliveredSoonWithoutUsingAnAttempt() {
        leader.commit(batch(ORDERS_ID, 2));
        Lease pushed = new Lease(1, NOW + 180 * MINUTE, 5, "c", 0, true);
        Lease asked = new Lease(1, NOW + 60 * MINUTE, 6, "d", 0, false);
        updateProgress(
                "billing",
                ORDERS_ID,
                new ProgressChange.Opened(0),
                new ProgressChange.Leased(0, 1, pushed),
                new ProgressChange.Leased(1, 1, asked));

        deleteTopic("orders");
        restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "orders");
        restart();

        assertThat(leader.groupTable
                        .copyProgress(new GroupQueueKey("billing", ORDERS_ID, 0))
                        .orElseThrow()
                        .leases()
                        .values())
                .containsExactly(new Lease(0, NOW + 30_000, 5, "", 0, false), asked);
    }

    @Test
    void firstBatchToATopicUndeletedUnderANewNameIsNotADuplicate() {
        ByteBuffer first = CompactBatches.command(CompactBatches.batch(7, 0, 1, "a"), NOW, ORDERS_ID);
        leader.raft.propose(first, LogEntry.crcOf(first), result -> {});
        deleteTopic("orders");
        restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "old-orders");
        restart();

        ByteBuffer next = CompactBatches.command(CompactBatches.batch(7, 0, 1, "b"), NOW, ORDERS_ID);
        leader.raft.propose(next, LogEntry.crcOf(next), result -> {});

        assertThat(messageCount(ORDERS_ID)).isEqualTo(2);
    }

    /** Replicas that do not know the level forget the producers, and all must hold the same. */
    @ParameterizedTest
    @CsvSource({"9, 2", "10, 1"})
    void batchRetriedAfterUndeleteIsStoredOnce(int level, int stored) {
        leader.startAtLevel(level);
        ByteBuffer batch = CompactBatches.command(CompactBatches.batch(7, 0, 1, "a"), NOW, ORDERS_ID);
        leader.raft.propose(batch.duplicate(), LogEntry.crcOf(batch), result -> {});
        deleteTopic("orders");
        restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "orders");
        restart();

        leader.raft.propose(batch.duplicate(), LogEntry.crcOf(batch), result -> {});

        assertThat(messageCount(ORDERS_ID)).isEqualTo(stored);
    }

    /** As clients up to commit 87d45687 send, if the queue has left their route meanwhile. */
    @ParameterizedTest
    @CsvSource({"9, 1", "10, 1", "10, 5"})
    void producerThatRestartsItsSequenceLosesNothing(int level, int lastSequence) {
        leader.startAtLevel(level);
        send(lastSequence, Integer.MAX_VALUE);
        deleteTopic("orders");
        restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "orders");
        restart();

        send(1, Integer.MIN_VALUE);
        send(1, Integer.MIN_VALUE);

        assertThat(messageCount(ORDERS_ID)).isEqualTo(2);
    }

    @Test
    void dedupStateFromBelowFeatureLevel10IsDroppedOnUndelete() {
        leader.startAtLevel(9);
        send(1, 100);
        leader.raiseLevel(10);
        deleteTopic("orders");
        restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "orders");

        send(1, 200);

        assertThat(messageCount(ORDERS_ID)).isEqualTo(2);
    }

    /** A batch that comes from a broker group that is down has a new sequence number, and its old ids. */
    @Test
    void retriedBatchesAreDeduplicatedEvenIfMessageIdsAreOutOfOrder() {
        send(5, 200);
        send(6, 100);
        restart();

        send(5, 200);
        send(6, 100);

        assertThat(messageCount(ORDERS_ID)).isEqualTo(2);
    }

    private void send(long sequence, int idCounter) {
        CompactBatchBuilder batch = new CompactBatchBuilder(new byte[8], "there");
        batch.add(ByteBuffer.allocate(1));
        byte[] sealed = ByteString.copyFrom(batch.seal(new HeaderFields(0, 7, sequence, NOW, 1, idCounter))
                        .toByteBuffer())
                .toByteArray();
        ByteBuffer command = CompactBatches.command(sealed, NOW, ORDERS_ID);
        leader.raft.propose(command, LogEntry.crcOf(command), result -> {});
    }

    @Test
    void inFlightReadDoesNotTreatADeletedTopicAsUnreadable() {
        ByteBuffer batch = CompactBatches.command(CompactBatches.batch(7, 0, 1, "a"), NOW, ORDERS_ID);
        leader.raft.propose(batch, LogEntry.crcOf(batch), result -> {});

        deleteTopic("orders");

        assertThat(leader.messages(ORDERS_ID, 0)).hasSize(1);
    }

    @Test
    void noDeadLetterGoesToADeletedTopic() {
        createTopic("letters", 1);
        updateProgress(
                "billing",
                ORDERS_ID,
                new ProgressChange.Opened(0),
                new ProgressChange.Leased(0, 1, new Lease(1, 9, 5, "c", 0, false)));
        deleteTopic("letters");
        ConditionalEnqueue deadLetter = new ConditionalEnqueue(
                NOW, new ConditionalEnqueue.LeasedMessage("billing", ORDERS_ID, 0, 0, 5), batch(2, 1));

        assertThat(leader.commit(deadLetter, ConditionalEnqueueApplier.Outcome.class))
                .isEqualTo(ConditionalEnqueueApplier.Outcome.NO_SUCH_QUEUE);
        assertThat(messageCount(2)).isZero();
    }

    @Test
    void deletedTopicKeepsItsRetention() {
        leader.commit(new CreateTopic(NOW, "short", 1, Duration.ofMinutes(1)));
        leader.commit(batch(ORDERS_ID, 5));
        deleteTopic("orders");

        assertThat(leader.topics.retentionRangeAt(NOW).orElseThrow().maxRetention())
                .isEqualTo(THREE_DAYS);
        TrimFixture.deleteExpired(leader, NOW + 10 * MINUTE);
        assertThat(messageCount(ORDERS_ID)).isEqualTo(5);
        TrimFixture.deleteExpired(leader, NOW + THREE_DAYS.toMillis() + 1);
        assertThat(messageCount(ORDERS_ID)).isZero();
    }

    @Test
    void deletedResourcesArePurgedAfterADay() {
        leader.commit(batch(ORDERS_ID, 5));
        consumeMessages("billing", 2);
        deleteTopic("orders");
        leader.commit(new DeleteConsumerGroup(NOW, "billing", 7, UNDO_DEADLINE));
        boolean[] leads = {true};
        DeletedResourcePurger due =
                new DeletedResourcePurger(leader.state, leader.proposer, () -> leads[0], leader.clock);

        leader.nowMillis.set(UNDO_DEADLINE - MINUTE);
        due.purgeExpired();
        leader.nowMillis.set(UNDO_DEADLINE);
        leads[0] = false;
        due.purgeExpired();
        assertThat(leader.topics.softDeletedTopics()).hasSize(1);
        assertThat(leader.groupTable.deletedGroups()).hasSize(1);

        leads[0] = true;
        due.purgeExpired();
        assertThat(rowCount(Family.TOPICS, Family.QUEUE_INDEX, Family.GROUPS, Family.PROGRESS))
                .isZero();
        assertThat(restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "orders")).isEqualTo(Result.MISSING);
        assertThat(restoreOrPurgeGroup(1, Action.BACK, "billing")).isEqualTo(Result.MISSING);
    }

    @Test
    void stalePurgeCommandDoesNotAffectUndeletedOrRedeletedResources() {
        consumeMessages("billing", 1);
        assertThat(restoreOrPurgeTopic(ORDERS_ID, Action.GONE, "")).isEqualTo(Result.MISSING);
        assertThat(restoreOrPurgeGroup(1, Action.GONE, "")).isEqualTo(Result.MISSING);
        leader.commit(new DeleteTopic(NOW, "orders", UNDO_DEADLINE + 1));
        leader.commit(new DeleteConsumerGroup(NOW, "billing", 7, UNDO_DEADLINE + 1));

        assertThat(restoreOrPurgeTopic(ORDERS_ID, Action.GONE, "")).isEqualTo(Result.MISSING);
        assertThat(restoreOrPurgeGroup(1, Action.GONE, "")).isEqualTo(Result.MISSING);
        assertThat(leader.topics.softDeletedTopics()).hasSize(1);
        assertThat(leader.groupTable.deletedGroups()).hasSize(1);
    }

    @Test
    void oldestDeletedTopicIsPurgedOnlyIfThatFreesEnoughQueues() {
        int wide = TopicLimits.QUEUES_MAX;
        int most = (int) (TopicTable.BROKER_GROUP_QUEUES_MAX / wide);
        for (int i = 0; i < most; i++) {
            createTopic("wide" + i, wide);
        }
        leader.commit(new DeleteTopic(NOW, "orders", UNDO_DEADLINE - 1));

        assertThat(createTopic("more", wide)).isInstanceOf(TopicCommandOutcome.TooManyQueues.class);
        assertThat(leader.topics.softDeletedTopics()).hasSize(1);

        deleteTopic("wide0");
        deleteTopic("wide1");
        assertThat(createTopic("more", wide)).isInstanceOf(TopicCommandOutcome.Created.class);
        restart();
        assertThat(leader.topics.softDeletedTopics())
                .extracting(TopicView::name)
                .containsExactly("wide1");
    }

    @Test
    void removedBrokerGroupRejectsUndelete() {
        deleteTopic("orders");
        long index = leader.commit(new SetBrokerGroupStage(NOW, BrokerGroupStage.LEAVING, 0));
        leader.commit(new SetBrokerGroupStage(NOW, BrokerGroupStage.GONE, index));

        assertThat(restoreOrPurgeTopic(ORDERS_ID, Action.BACK, "orders")).isEqualTo(Result.MISSING);
    }

    @Test
    void numberOfRestorableDeletionsIsLimited() {
        for (int i = 0; i <= UndoWindow.SOFT_DELETED_MAX; i++) {
            createTopic("t", 1);
            leader.commit(new DeleteTopic(NOW, "t", UNDO_DEADLINE + i));
            updateProgress("g", ORDERS_ID);
            leader.commit(new DeleteConsumerGroup(NOW, "g", 7, UNDO_DEADLINE + i));
        }

        assertThat(leader.topics
                        .softDeletedTopics()
                        .mapToLong(TopicView::restorableUntilMillis)
                        .min())
                .hasValue(UNDO_DEADLINE + 1);
        assertThat(leader.groupTable.deletedGroups().get(0).restorableUntilMillis())
                .isEqualTo(UNDO_DEADLINE + 1);
        assertThat(rowCount(Family.GROUPS)).isEqualTo(UndoWindow.SOFT_DELETED_MAX);
    }

    private void setMaxAttempts(String group, int number, long changedMillis) {
        ConsumerGroupSettings settings = TestSettings.groupWithMaxAttempts(number);
        leader.commit(new ConfigureConsumerGroup(NOW, group, settings.withChangeTime(changedMillis)));
    }

    @Test
    void undeletedGroupKeepsProgressAndSettingsButNotReceiptHandles() {
        leader.commit(batch(ORDERS_ID, 10));
        consumeMessages("billing", 6);
        setMaxAttempts("billing", 3, NOW - 5);
        leader.commit(new DeleteConsumerGroup(NOW, "billing", 7, UNDO_DEADLINE));
        restart();
        assertThat(leader.groupTable.groups()).isEmpty();
        assertThat(leader.groupTable.firstUnreadOffsets(ORDERS_ID))
                .as("it holds no log")
                .isEmpty();
        consumeMessages("billing", 1);
        setMaxAttempts("billing", 9, NOW + 5);
        ConsumerGroupSettings ofTheOther = leader.groupTable.settings("billing");

        assertThat(restoreOrPurgeGroup(1, Action.BACK, "billing")).isEqualTo(Result.NAME_TAKEN);
        assertThat(restoreOrPurgeGroup(1, Action.REPLACE, "billing")).isEqualTo(Result.DONE);
        assertThat(restoreOrPurgeGroup(1, Action.REPLACE, "billing"))
                .as("repeated")
                .isEqualTo(Result.DONE);
        restart();
        assertThat(restoreOrPurgeGroup(2, Action.BACK, "billing-new")).isEqualTo(Result.DONE);
        restart();

        assertThat(lag("billing")).isEqualTo(4);
        assertThat(lag("billing-new")).isEqualTo(9);
        assertThat(leader.groupTable.settings("billing").deliveryAttempts()).contains(3);
        assertThat(leader.groupTable.shouldSyncSettings("billing", ofTheOther, NOW))
                .as("from a broker group that still has the other one")
                .isFalse();
        assertThat(leader.groupTable.minValidHandleNonce("billing")).isEqualTo(90);
        assertThat(rowCount(Family.GROUPS)).isEqualTo(2);
    }

    @Test
    void deletedGroupDropsProgressOfAPurgedTopic() {
        consumeMessages("billing", 6);
        leader.commit(new DeleteConsumerGroup(NOW, "billing", 7, UNDO_DEADLINE));

        leader.commit(new DeleteTopic(NOW, "orders"));

        assertThat(leader.groupTable.deletedGroups().get(0).topicIds()).isEmpty();
        assertThat(rowCount(Family.PROGRESS)).isZero();
    }

    private void setRetention(Duration retention, long afterMinutes) {
        long now = NOW + afterMinutes * MINUTE;
        TopicSettings settings = retentionSettings(Optional.empty(), Optional.of(retention));
        leader.commit(new ConfigureTopic(
                now,
                "orders",
                settings.withChangeTime(now).withRetentionGracePeriod(RetentionGracePeriod.forAnHour(now))));
    }

    private long messageCountAfterTrim(long afterMinutes) {
        TrimFixture.deleteExpired(leader, NOW + afterMinutes * MINUTE);
        restart();
        return messageCount(ORDERS_ID);
    }

    @Test
    void retentionDecreaseRevertedWithinTheGracePeriodDeletesNothing() {
        leader.commit(batch(ORDERS_ID, 5));
        setRetention(Duration.ofHours(1), 600);
        assertThat(messageCountAfterTrim(659)).isEqualTo(5);
        assertThat(leader.topics
                        .retentionRangeAt(NOW + 659 * MINUTE)
                        .orElseThrow()
                        .maxRetention())
                .isEqualTo(THREE_DAYS);

        setRetention(THREE_DAYS, 659);

        assertThat(messageCountAfterTrim(800)).isEqualTo(5);
    }

    @Test
    void repeatingAShorterRetentionDoesNotExtendTheGracePeriod() {
        leader.commit(batch(ORDERS_ID, 5));
        setRetention(Duration.ofHours(1), 600);
        setRetention(Duration.ofHours(1), 650);

        assertThat(messageCountAfterTrim(661)).isZero();
    }

    @Test
    void longestRetentionAppliesDuringTheGracePeriod() {
        leader.commit(batch(ORDERS_ID, 5));
        setRetention(Duration.ofHours(1), 600);
        setRetention(Duration.ofHours(2), 630);

        assertThat(messageCountAfterTrim(689)).isEqualTo(5);
        assertThat(messageCountAfterTrim(691)).isZero();
    }

    @Test
    void immediateOptionEndsTheGracePeriod() {
        expireMessagesImmediately();
    }

    private void expireMessagesImmediately() {
        leader.commit(batch(ORDERS_ID, 5));
        setRetention(Duration.ofHours(1), 600);

        leader.commit(new ConfigureTopic(
                NOW + 601 * MINUTE, "orders", retentionSettings(Optional.empty(), Optional.of(Duration.ofHours(1)))));

        assertThat(messageCountAfterTrim(602)).isZero();
    }

    @Test
    void expiredMessagesDoNotReturnWithALongerRetention() {
        expireMessagesImmediately();
        setRetention(THREE_DAYS, 700);
        restart();
        assertThat(messageCount(ORDERS_ID)).isZero();
        assertThat(messageCountAfterTrim(710)).isZero();

        setRetention(THREE_DAYS.plusDays(1), 720);
        assertThat(messageCountAfterTrim(730)).isZero();
    }

    @Test
    void shorterRetentionDeletesNothingBeforeTheNextTrim() {
        leader.commit(batch(ORDERS_ID, 5));
        assertThat(messageCountAfterTrim(600)).isEqualTo(5);
        leader.commit(new ConfigureTopic(
                NOW + 601 * MINUTE, "orders", retentionSettings(Optional.empty(), Optional.of(Duration.ofHours(1)))));
        restart();

        assertThat(messageCount(ORDERS_ID)).isEqualTo(5);
        assertThat(messageCountAfterTrim(602)).isZero();
    }

    @Test
    void brokerGroupThatCopiesAShorterRetentionGetsItsOwnGracePeriod() {
        LeaderFixture other = new LeaderFixture(new InMemoryStateStore());
        other.commit(new CreateTopic(NOW, "orders", 1, THREE_DAYS));
        setRetention(Duration.ofHours(1), 0);
        ByteBuffer copy = new SettingsSynchronizer(leader.topics, leader.groupTable)
                .readPage("", 15)
                .settingsCommands()
                .get(0)
                .encode();
        SettingsSynchronizer theirs = new SettingsSynchronizer(other.topics, other.groupTable);

        other.commit(theirs.toLocalCommand(copy, 15, NOW + 300 * MINUTE).orElseThrow());

        TopicView copied = other.topics.topic("orders").orElseThrow();
        assertThat(copied.retentionAt(NOW + 359 * MINUTE)).isEqualTo(THREE_DAYS);
        assertThat(copied.retentionAt(NOW + 360 * MINUTE)).hasHours(1);
        assertThat(theirs.toLocalCommand(copy, 15, NOW + 301 * MINUTE)).isEmpty();
    }

    @Test
    void topicUndeleteDoesNotShortenRetentionInOtherBrokerGroups() {
        LeaderFixture other = new LeaderFixture(new InMemoryStateStore());
        other.commit(new CreateTopic(NOW, "orders", 1, Duration.ofHours(1)));
        deleteTopic("orders");
        other.commit(new DeleteTopic(NOW, "orders", UNDO_DEADLINE));

        restoreOrPurgeTopic(ORDERS_ID, Action.REPLACE, "orders");
        other.commit(RestoreOrPurgeDeleted.ofTopic(NOW + 5, ORDERS_ID, Action.REPLACE, UNDO_DEADLINE, NOW, "orders"));

        TopicSettings longer = leader.topics.topic("orders").orElseThrow().clusterWideSettings();
        TopicSettings shorter = other.topics.topic("orders").orElseThrow().clusterWideSettings();
        assertThat(longer.isNewerThan(shorter)).isTrue();
    }

    @Test
    void commandsRoundTripAndPermanentDeletionsUseTheOriginalLayout() {
        DeleteTopic topic = new DeleteTopic(3, "Grüße", UNDO_DEADLINE);
        DeleteConsumerGroup group = new DeleteConsumerGroup(3, "Grüße", 7, UNDO_DEADLINE);
        RestoreOrPurgeDeleted topicBack =
                RestoreOrPurgeDeleted.ofTopic(3, 4, Action.REPLACE, UNDO_DEADLINE, 7, "Grüße");
        RestoreOrPurgeDeleted groupBack =
                RestoreOrPurgeDeleted.ofGroup(3, 4, Action.REPLACE, UNDO_DEADLINE, 7, "Grüße");

        assertThat(DeleteTopic.decode(topic.encode())).isEqualTo(topic);
        assertThat(DeleteConsumerGroup.decode(group.encode())).isEqualTo(group);
        assertThat(RestoreOrPurgeDeleted.decode(topicBack.encode())).isEqualTo(topicBack);
        assertThat(RestoreOrPurgeDeleted.decode(groupBack.encode())).isEqualTo(groupBack);
        assertThat(Command.versionOf(new DeleteTopic(3, "t").encode())).isOne();
        assertThat(Command.versionOf(new DeleteConsumerGroup(3, "g", 7, 0).encode()))
                .isOne();
    }
}
