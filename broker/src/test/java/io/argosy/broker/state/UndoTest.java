package io.argosy.broker.state;

import static io.argosy.broker.BrokerFixtures.retentionSettings;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.TestSettings;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.leader.retention.DeletedResourcePurger;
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
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.command.UndoWindow.Action;
import io.argosy.broker.state.command.UndoWindow.Result;
import io.argosy.broker.state.feature.Feature;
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
    private static final long UNDO_DEADLINE = NOW + UndoWindow.DELETION.toMillis();
    private static final Duration THREE_DAYS = Duration.ofDays(3);
    private static final int ORDERS_ID = 1;

    private InMemoryStateStore store = new InMemoryStateStore();
    private LeaderFixture leader = new LeaderFixture(store);

    @BeforeEach
    void createOrders() {
        create("orders", 1);
    }

    private TopicCommandOutcome create(String name, int queues) {
        return leader.commit(new CreateTopic(NOW, name, queues, THREE_DAYS), TopicCommandOutcome.class);
    }

    /** From what is stored, without an entry that is applied again. */
    private void restart() {
        leader.machine.flush();
        store = store.crash();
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

    private void read(String group, int count) {
        updateProgress(group, ORDERS_ID, new ProgressChange.Opened(0), new ProgressChange.Acked(0, count));
    }

    private long lag(String group) {
        return leader.progress.group(group).orElseThrow().queues().stream()
                .mapToLong(QueueView::lag)
                .sum();
    }

    private long messages(int topicId) {
        return leader.queues.maxOffset(topicId, 0) - leader.queues.minOffset(topicId, 0);
    }

    private void delete(String topic) {
        leader.commit(new DeleteTopic(NOW, topic, UNDO_DEADLINE));
    }

    private Result topic(int id, Action step, String name) {
        return leader.commit(RestoreOrPurgeDeleted.ofTopic(NOW, id, step, UNDO_DEADLINE, NOW, name), Result.class);
    }

    private Result group(int id, Action step, String name) {
        return leader.commit(RestoreOrPurgeDeleted.ofGroup(NOW, id, step, UNDO_DEADLINE, 90, name), Result.class);
    }

    private int rows(Family... families) {
        List<byte[]> keys = new ArrayList<>();
        for (Family family : families) {
            store.scan(family, new byte[0], new byte[] {-1, -1, -1, -1, -1}, (key, value) -> keys.add(key));
        }
        return keys.size();
    }

    private List<Long> storePending(int count, PendingReleaseCondition condition) {
        long index = leader.commit(
                new StorePendingMessages(NOW, Collections.nCopies(count, condition), batch(ORDERS_ID, count), ""));
        return IntStream.range(0, count)
                .mapToObj(i -> PendingMessage.ticket(index, i))
                .toList();
    }

    private void releasePending(List<Long> tickets) {
        leader.commit(new ConditionalEnqueue(
                NOW, new ConditionalEnqueue.PendingDue(tickets), batch(ORDERS_ID, tickets.size())));
    }

    @Test
    void undeleteRestoresMessagesConsumerProgressAndPendingMessages() {
        for (int i = 0; i < 100; i++) {
            leader.commit(batch(ORDERS_ID, 1000));
        }
        read("billing", 50_000);
        read("shipping", 40_000);
        List<Long> delayed = storePending(50, new PendingReleaseCondition.Time(NOW));
        List<Long> open = storePending(5, new PendingReleaseCondition.Commit());

        delete("orders");
        restart();

        assertThat(leader.topics.all()).isEmpty();
        assertThat(leader.topics.topic(ORDERS_ID)).isEmpty();
        assertThat(leader.progress.group("billing").orElseThrow().queues()).isEmpty();
        assertThat(leader.progress.hasReadRetainedMessages("billing")).isTrue();

        leader.commit(batch(ORDERS_ID, 7)); // Refused.
        updateProgress("billing", ORDERS_ID, new ProgressChange.Acked(50_000, 10)); // Was in flight.
        releasePending(delayed.subList(0, 30));
        releasePending(open.subList(0, 2));
        restart();
        assertThat(topic(ORDERS_ID, Action.BACK, "orders")).isEqualTo(Result.DONE);
        releasePending(delayed);
        releasePending(open);
        restart();

        assertThat(leader.topics.topic("orders").map(TopicView::topicId)).contains(ORDERS_ID);
        assertThat(leader.messages(ORDERS_ID, 0)).hasSize(100_055);
        assertThat(lag("billing")).isEqualTo(50_045);
        assertThat(lag("shipping")).isEqualTo(60_055);
        assertThat(leader.pendingTable.totals().messages()).isZero();
    }

    @Test
    void batchCommittedWhileItsTopicIsDeletedIsRestoredWithTheTopic() {
        leader.commit(new RaiseFeatureLevel(NOW, Feature.LEVEL_SUPPORTED));
        CompactBatch batch =
                CompactBatch.of(CompactBatches.command(CompactBatches.pending(9, 0, 1, 0, 0, 0), NOW, ORDERS_ID));
        long first = PendingMessage.ticket(leader.commit(new StorePendingBatch(NOW, "", "orders", batch)), 0);

        delete("orders");
        leader.commit(new ReleasePendingBatch(NOW, first, batch));
        topic(ORDERS_ID, Action.BACK, "orders");

        assertThat(leader.messages(ORDERS_ID, 0)).hasSize(3);
    }

    @Test
    void nameConflictLosesNoMessageOfEitherTopic() {
        leader.commit(batch(ORDERS_ID, 5));
        delete("orders");
        create("orders", 1);
        leader.commit(batch(2, 3));
        List<Change> heard = new ArrayList<>();
        leader.topics.onChange(heard::add);

        assertThat(topic(ORDERS_ID, Action.BACK, "orders")).isEqualTo(Result.NAME_TAKEN);
        assertThat(topic(ORDERS_ID, Action.REPLACE, "orders")).isEqualTo(Result.DONE);
        assertThat(topic(ORDERS_ID, Action.REPLACE, "orders")).as("repeated").isEqualTo(Result.DONE);

        assertThat(heard).hasExactlyElementsOfTypes(Change.Deleted.class, Change.Created.class);
        restart();
        assertThat(topic(2, Action.BACK, "orders-new")).isEqualTo(Result.DONE);
        restart();
        assertThat(leader.topics.all())
                .extracting(topic -> topic.name() + " " + messages(topic.topicId()))
                .containsExactly("orders 5", "orders-new 3");
        assertThat(leader.topics.deleted()).isEmpty();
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

        delete("orders");
        topic(ORDERS_ID, Action.BACK, "orders");
        restart();

        assertThat(leader.progress
                        .copyOf(new GroupQueueKey("billing", ORDERS_ID, 0))
                        .orElseThrow()
                        .leases()
                        .values())
                .containsExactly(new Lease(0, NOW + 30_000, 5, "", 0, false), asked);
    }

    @Test
    void firstBatchToATopicUndeletedUnderANewNameIsNotADuplicate() {
        leader.commit(new RaiseFeatureLevel(NOW, Feature.LEVEL_SUPPORTED));
        ByteBuffer first = CompactBatches.command(CompactBatches.batch(7, 0, 1, "a"), NOW, ORDERS_ID);
        leader.raft.propose(first, LogEntry.crcOf(first), result -> {});
        delete("orders");
        topic(ORDERS_ID, Action.BACK, "old-orders");
        restart();

        ByteBuffer next = CompactBatches.command(CompactBatches.batch(7, 0, 1, "b"), NOW, ORDERS_ID);
        leader.raft.propose(next, LogEntry.crcOf(next), result -> {});

        assertThat(messages(ORDERS_ID)).isEqualTo(2);
    }

    /** Replicas that do not know the level forget the producers, and all must hold the same. */
    @ParameterizedTest
    @CsvSource({"9, 2", "10, 1"})
    void batchRetriedAfterUndeleteIsStoredOnce(int level, int stored) {
        leader.commit(new RaiseFeatureLevel(NOW, level));
        ByteBuffer batch = CompactBatches.command(CompactBatches.batch(7, 0, 1, "a"), NOW, ORDERS_ID);
        leader.raft.propose(batch.duplicate(), LogEntry.crcOf(batch), result -> {});
        delete("orders");
        topic(ORDERS_ID, Action.BACK, "orders");
        restart();

        leader.raft.propose(batch.duplicate(), LogEntry.crcOf(batch), result -> {});

        assertThat(messages(ORDERS_ID)).isEqualTo(stored);
    }

    /** As clients up to commit 87d45687 send, if the queue has left their route meanwhile. */
    @ParameterizedTest
    @CsvSource({"9, 1", "10, 1", "10, 5"})
    void producerThatRestartsItsSequenceLosesNothing(int level, int lastSequence) {
        leader.commit(new RaiseFeatureLevel(NOW, level));
        send(lastSequence, Integer.MAX_VALUE);
        delete("orders");
        topic(ORDERS_ID, Action.BACK, "orders");
        restart();

        send(1, Integer.MIN_VALUE);
        send(1, Integer.MIN_VALUE);

        assertThat(messages(ORDERS_ID)).isEqualTo(2);
    }

    @Test
    void dedupStateFromBelowLevelTenIsDroppedOnUndelete() {
        leader.commit(new RaiseFeatureLevel(NOW, 9));
        send(1, 100);
        leader.commit(new RaiseFeatureLevel(NOW, 10));
        delete("orders");
        topic(ORDERS_ID, Action.BACK, "orders");

        send(1, 200);

        assertThat(messages(ORDERS_ID)).isEqualTo(2);
    }

    /** A batch that comes from a broker group that is down has a new sequence number, and its old ids. */
    @Test
    void lateDuplicateIsDetectedAfterABatchWithOlderIds() {
        leader.commit(new RaiseFeatureLevel(NOW, Feature.LEVEL_SUPPORTED));
        send(5, 200);
        send(6, 100);
        restart();

        send(5, 200);
        send(6, 100);

        assertThat(messages(ORDERS_ID)).isEqualTo(2);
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

        delete("orders");

        assertThat(leader.messages(ORDERS_ID, 0)).hasSize(1);
    }

    @Test
    void noDeadLetterGoesToADeletedTopic() {
        create("letters", 1);
        updateProgress(
                "billing",
                ORDERS_ID,
                new ProgressChange.Opened(0),
                new ProgressChange.Leased(0, 1, new Lease(1, 9, 5, "c", 0, false)));
        delete("letters");
        ConditionalEnqueue deadLetter = new ConditionalEnqueue(
                NOW, new ConditionalEnqueue.LeasedMessage("billing", ORDERS_ID, 0, 0, 5), batch(2, 1));

        assertThat(leader.commit(deadLetter, ConditionalEnqueueApplier.Outcome.class))
                .isEqualTo(ConditionalEnqueueApplier.Outcome.NO_SUCH_QUEUE);
        assertThat(messages(2)).isZero();
    }

    @Test
    void deletedTopicKeepsItsRetention() {
        leader.commit(new CreateTopic(NOW, "short", 1, Duration.ofMinutes(1)));
        leader.commit(batch(ORDERS_ID, 5));
        delete("orders");

        assertThat(leader.topics.retentions(NOW).orElseThrow().maxRetention()).isEqualTo(THREE_DAYS);
        leader.commit(new TrimLog(NOW + 10 * MINUTE, 0));
        assertThat(messages(ORDERS_ID)).isEqualTo(5);
        leader.commit(new TrimLog(NOW + THREE_DAYS.toMillis() + 1, 0));
        assertThat(messages(ORDERS_ID)).isZero();
    }

    @Test
    void deletedResourcesArePurgedAfterADay() {
        leader.commit(batch(ORDERS_ID, 5));
        read("billing", 2);
        delete("orders");
        leader.commit(new DeleteConsumerGroup(NOW, "billing", 7, UNDO_DEADLINE));
        boolean[] leads = {true};
        DeletedResourcePurger due =
                new DeletedResourcePurger(leader.state, leader.proposer, () -> leads[0], leader.clock);

        leader.nowMillis.set(UNDO_DEADLINE - MINUTE);
        due.purgeExpired();
        leader.nowMillis.set(UNDO_DEADLINE);
        leads[0] = false;
        due.purgeExpired();
        assertThat(leader.topics.deleted()).hasSize(1);
        assertThat(leader.progress.deleted()).hasSize(1);

        leads[0] = true;
        due.purgeExpired();
        assertThat(rows(Family.TOPICS, Family.QUEUE_INDEX, Family.GROUPS, Family.PROGRESS))
                .isZero();
        assertThat(topic(ORDERS_ID, Action.BACK, "orders")).isEqualTo(Result.MISSING);
        assertThat(group(1, Action.BACK, "billing")).isEqualTo(Result.MISSING);
    }

    @Test
    void latePurgeAffectsNeitherARestoreNorALaterDeletion() {
        read("billing", 1);
        assertThat(topic(ORDERS_ID, Action.GONE, "")).isEqualTo(Result.MISSING);
        assertThat(group(1, Action.GONE, "")).isEqualTo(Result.MISSING);
        leader.commit(new DeleteTopic(NOW, "orders", UNDO_DEADLINE + 1));
        leader.commit(new DeleteConsumerGroup(NOW, "billing", 7, UNDO_DEADLINE + 1));

        assertThat(topic(ORDERS_ID, Action.GONE, "")).isEqualTo(Result.MISSING);
        assertThat(group(1, Action.GONE, "")).isEqualTo(Result.MISSING);
        assertThat(leader.topics.deleted()).hasSize(1);
        assertThat(leader.progress.deleted()).hasSize(1);
    }

    @Test
    void oldestDeletedTopicIsPurgedOnlyIfThatFreesEnoughQueues() {
        int wide = TopicLimits.QUEUES_MAX;
        int most = (int) (TopicTable.GROUP_QUEUES_MAX / wide);
        for (int i = 0; i < most; i++) {
            create("wide" + i, wide);
        }
        leader.commit(new DeleteTopic(NOW, "orders", UNDO_DEADLINE - 1));

        assertThat(create("more", wide)).isInstanceOf(TopicCommandOutcome.TooManyQueues.class);
        assertThat(leader.topics.deleted()).hasSize(1);

        delete("wide0");
        delete("wide1");
        assertThat(create("more", wide)).isInstanceOf(TopicCommandOutcome.Created.class);
        restart();
        assertThat(leader.topics.deleted()).extracting(TopicView::name).containsExactly("wide1");
    }

    @Test
    void removedBrokerGroupRejectsUndelete() {
        delete("orders");
        long index = leader.commit(new SetBrokerGroupStage(NOW, BrokerGroupStage.LEAVING, 0));
        leader.commit(new SetBrokerGroupStage(NOW, BrokerGroupStage.GONE, index));

        assertThat(topic(ORDERS_ID, Action.BACK, "orders")).isEqualTo(Result.MISSING);
    }

    @Test
    void restorableDeletionsAreLimited() {
        for (int i = 0; i <= UndoWindow.DELETED_MAX; i++) {
            create("t", 1);
            leader.commit(new DeleteTopic(NOW, "t", UNDO_DEADLINE + i));
            updateProgress("g", ORDERS_ID);
            leader.commit(new DeleteConsumerGroup(NOW, "g", 7, UNDO_DEADLINE + i));
        }

        assertThat(leader.topics
                        .deleted()
                        .mapToLong(TopicView::deletedUntilMillis)
                        .min())
                .hasValue(UNDO_DEADLINE + 1);
        assertThat(leader.progress.deleted().get(0).untilMillis()).isEqualTo(UNDO_DEADLINE + 1);
        assertThat(rows(Family.GROUPS)).isEqualTo(UndoWindow.DELETED_MAX);
    }

    private void attempts(String group, int number, long changedMillis) {
        ConsumerGroupSettings settings = TestSettings.attempts(number);
        leader.commit(new ConfigureConsumerGroup(NOW, group, settings.withChangeTime(changedMillis)));
    }

    @Test
    void undeletedGroupKeepsProgressAndSettingsButNotReceiptHandles() {
        leader.commit(batch(ORDERS_ID, 10));
        read("billing", 6);
        attempts("billing", 3, NOW - 5);
        leader.commit(new DeleteConsumerGroup(NOW, "billing", 7, UNDO_DEADLINE));
        restart();
        assertThat(leader.progress.groups()).isEmpty();
        assertThat(leader.progress.firstUnreadOffsets(ORDERS_ID))
                .as("it holds no log")
                .isEmpty();
        read("billing", 1);
        attempts("billing", 9, NOW + 5);
        ConsumerGroupSettings ofTheOther = leader.progress.settings("billing");

        assertThat(group(1, Action.BACK, "billing")).isEqualTo(Result.NAME_TAKEN);
        assertThat(group(1, Action.REPLACE, "billing")).isEqualTo(Result.DONE);
        assertThat(group(1, Action.REPLACE, "billing")).as("repeated").isEqualTo(Result.DONE);
        restart();
        assertThat(group(2, Action.BACK, "billing-new")).isEqualTo(Result.DONE);
        restart();

        assertThat(lag("billing")).isEqualTo(4);
        assertThat(lag("billing-new")).isEqualTo(9);
        assertThat(leader.progress.settings("billing").attempts()).contains(3);
        assertThat(leader.progress.shouldSyncSettings("billing", ofTheOther, NOW))
                .as("from a broker group that still has the other one")
                .isFalse();
        assertThat(leader.progress.handlesFrom("billing")).isEqualTo(90);
        assertThat(rows(Family.GROUPS)).isEqualTo(2);
    }

    @Test
    void deletedGroupDropsProgressOfAPurgedTopic() {
        read("billing", 6);
        leader.commit(new DeleteConsumerGroup(NOW, "billing", 7, UNDO_DEADLINE));

        leader.commit(new DeleteTopic(NOW, "orders"));

        assertThat(leader.progress.deleted().get(0).topicIds()).isEmpty();
        assertThat(rows(Family.PROGRESS)).isZero();
    }

    private void setRetention(Duration retention, long afterMinutes) {
        long now = NOW + afterMinutes * MINUTE;
        TopicSettings settings = retentionSettings(Optional.empty(), Optional.of(retention));
        leader.commit(new ConfigureTopic(
                now, "orders", settings.withChangeTime(now).withGrace(RetentionGracePeriod.forAnHour(now))));
    }

    private long messagesAfterTrim(long afterMinutes) {
        leader.commit(new TrimLog(NOW + afterMinutes * MINUTE, 0));
        restart();
        return messages(ORDERS_ID);
    }

    @Test
    void retentionDecreaseRevertedWithinTheGracePeriodDeletesNothing() {
        leader.commit(batch(ORDERS_ID, 5));
        setRetention(Duration.ofHours(1), 600);
        assertThat(messagesAfterTrim(659)).isEqualTo(5);
        assertThat(leader.topics.retentions(NOW + 659 * MINUTE).orElseThrow().maxRetention())
                .isEqualTo(THREE_DAYS);

        setRetention(THREE_DAYS, 659);

        assertThat(messagesAfterTrim(800)).isEqualTo(5);
    }

    @Test
    void repeatingAShorterRetentionDoesNotExtendTheGracePeriod() {
        leader.commit(batch(ORDERS_ID, 5));
        setRetention(Duration.ofHours(1), 600);
        setRetention(Duration.ofHours(1), 650);

        assertThat(messagesAfterTrim(661)).isZero();
    }

    @Test
    void longestRetentionAppliesDuringTheGracePeriod() {
        leader.commit(batch(ORDERS_ID, 5));
        setRetention(Duration.ofHours(1), 600);
        setRetention(Duration.ofHours(2), 630);

        assertThat(messagesAfterTrim(689)).isEqualTo(5);
        assertThat(messagesAfterTrim(691)).isZero();
    }

    @Test
    void immediateOptionEndsTheGracePeriod() {
        leader.commit(batch(ORDERS_ID, 5));
        setRetention(Duration.ofHours(1), 600);

        leader.commit(new ConfigureTopic(
                NOW + 601 * MINUTE, "orders", retentionSettings(Optional.empty(), Optional.of(Duration.ofHours(1)))));

        assertThat(messagesAfterTrim(602)).isZero();
    }

    @Test
    void expiredMessagesDoNotReturnWithALongerRetention() {
        leader.commit(new RaiseFeatureLevel(NOW, Feature.DELETION_COUNTS.level()));
        immediateOptionEndsTheGracePeriod();
        setRetention(THREE_DAYS, 700);
        restart();
        assertThat(messages(ORDERS_ID)).isZero();
        assertThat(messagesAfterTrim(710)).isZero();

        setRetention(THREE_DAYS.plusDays(1), 720);
        assertThat(messagesAfterTrim(730)).isZero();
    }

    @Test
    void shorterRetentionDeletesNothingBeforeTheNextTrim() {
        leader.commit(new RaiseFeatureLevel(NOW, Feature.DELETION_COUNTS.level()));
        leader.commit(batch(ORDERS_ID, 5));
        assertThat(messagesAfterTrim(600)).isEqualTo(5);
        leader.commit(new ConfigureTopic(
                NOW + 601 * MINUTE, "orders", retentionSettings(Optional.empty(), Optional.of(Duration.ofHours(1)))));
        restart();

        assertThat(messages(ORDERS_ID)).isEqualTo(5);
        assertThat(messagesAfterTrim(602)).isZero();
    }

    @Test
    void brokerGroupThatCopiesAShorterRetentionGetsItsOwnGracePeriod() {
        LeaderFixture other = new LeaderFixture(new InMemoryStateStore());
        other.commit(new CreateTopic(NOW, "orders", 1, THREE_DAYS));
        setRetention(Duration.ofHours(1), 0);
        ByteBuffer copy = new SettingsSynchronizer(leader.topics, leader.progress)
                .page("", false)
                .copies()
                .get(0)
                .encode();
        SettingsSynchronizer theirs = new SettingsSynchronizer(other.topics, other.progress);

        other.commit(theirs.toLocalCommand(copy, NOW + 300 * MINUTE).orElseThrow());

        TopicView copied = other.topics.topic("orders").orElseThrow();
        assertThat(copied.retentionAt(NOW + 359 * MINUTE)).isEqualTo(THREE_DAYS);
        assertThat(copied.retentionAt(NOW + 360 * MINUTE)).hasHours(1);
        assertThat(theirs.toLocalCommand(copy, NOW + 301 * MINUTE)).isEmpty();
    }

    @Test
    void lastRestoredBrokerGroupDoesNotShortenRetentionOfOthers() {
        LeaderFixture other = new LeaderFixture(new InMemoryStateStore());
        other.commit(new CreateTopic(NOW, "orders", 1, Duration.ofHours(1)));
        delete("orders");
        other.commit(new DeleteTopic(NOW, "orders", UNDO_DEADLINE));

        topic(ORDERS_ID, Action.REPLACE, "orders");
        other.commit(RestoreOrPurgeDeleted.ofTopic(NOW + 5, ORDERS_ID, Action.REPLACE, UNDO_DEADLINE, NOW, "orders"));

        TopicSettings longer = leader.topics.topic("orders").orElseThrow().sharedSettings();
        TopicSettings shorter = other.topics.topic("orders").orElseThrow().sharedSettings();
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
