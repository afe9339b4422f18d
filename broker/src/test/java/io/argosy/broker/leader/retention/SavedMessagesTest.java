package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.TrimFixture.saveMessagesAndTrimWholeLog;
import static io.argosy.broker.leader.retention.TrimFixture.saveUnreadMessages;
import static io.argosy.broker.leader.retention.TrimFixture.trim;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.consume.ConsumerProgressWorkload;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Saving unread messages before a trim, reading them, and releasing them, below feature level 21. */
class SavedMessagesTest {

    private static final int QUIET_TOPIC = 1;
    private static final int BUSY_TOPIC = 2;
    private static final int QUEUES = 4;
    private static final int LOG_BYTES_MAX = 400_000;
    private static final Duration RETENTION = Duration.ofDays(3);

    private final InMemoryStateStore store = new InMemoryStateStore();
    private LeaderFixture leader = new LeaderFixture(store);
    private Executor deletionExecutor = Runnable::run;
    private LogRetention retention = retention();
    private int sequence;

    @BeforeEach
    void createTopics() {
        leader.startAtLevel(Feature.HISTORY_FILES.level() - 1);
        leader.commit(new CreateTopic(now(), "quiet", QUEUES, RETENTION));
        leader.commit(new CreateTopic(now(), "flood", 1, RETENTION));
    }

    private LogRetention retention() {
        return leader.retention(LOG_BYTES_MAX, 10_000, (deleted, full, then) -> deletionExecutor.execute(then));
    }

    private long now() {
        return leader.nowMillis.get();
    }

    private PublishBatch batch(int topicId, int queueId, int messages, int messageBytes) {
        var batch =
                new PublishBatch.Builder(topicId, queueId, now(), ClientHash.NONE, messages, messages * messageBytes);
        for (int i = 0; i < messages; i++) {
            ByteBuffer message = Message.newBuilder()
                    .setSystemProperties(
                            SystemProperties.newBuilder().setMessageId(Integer.toString(100_000 + ++sequence)))
                    .setBody(ByteString.copyFrom(new byte[messageBytes - (messageBytes > 139 ? 13 : 12)]))
                    .build()
                    .toByteString()
                    .asReadOnlyByteBuffer();
            batch.add(message, 0, messageBytes, 0);
        }
        return batch.build();
    }

    private long publish(int queueId, int messageBytes) {
        return leader.commit(batch(QUIET_TOPIC, queueId, 1, messageBytes));
    }

    private CompactBatch compactBatch(int queueId, int messages, int bodyBytes, boolean delayed) {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[messages * bodyBytes], "host");
        for (int i = 0; i < messages; i++) {
            builder.add(ByteBuffer.allocate(bodyBytes).putInt(0, ++sequence));
            if (delayed) {
                builder.setDueTime(now() + 1000);
            }
        }
        ByteBuffer sealed = builder.seal(new CompactBatchBuilder.HeaderFields(queueId, sequence, 1, now(), 1, sequence))
                .toByteBuffer();
        byte[] bytes = new byte[sealed.remaining()];
        sealed.get(bytes);
        CompactBatch.writeTimestampAndTopicId(bytes, 0, now(), QUIET_TOPIC);
        return CompactBatch.of(ByteBuffer.wrap(bytes));
    }

    private void publishToAllQueues(int bodyBytes) {
        leader.commit(new PublishMultiQueue(
                now(),
                IntStream.range(0, QUEUES)
                        .mapToObj(queueId -> compactBatch(queueId, 2, bodyBytes, false))
                        .toList()));
    }

    /** Enqueues a delayed batch of which every second message was canceled. */
    private void enqueuePartlyCanceledDelayedBatch(int queueId, int messages, int bodyBytes) {
        CompactBatch batch = compactBatch(queueId, messages, bodyBytes, true);
        long ticket = PendingMessage.ticket(leader.commit(new StorePendingBatch(now(), "", "quiet", batch)), 0);
        for (int i = 0; i < messages; i += 2) {
            leader.commit(new CancelPendingMessage(now(), ticket + i, QUIET_TOPIC));
        }
        leader.commit(new ReleasePendingBatch(now(), ticket, batch));
    }

    private void sendAtomically(int queueId) {
        var targets = List.of(
                new ConditionalEnqueue.QueueTarget(BUSY_TOPIC, 0, 2),
                new ConditionalEnqueue.QueueTarget(QUIET_TOPIC, queueId, 1));
        leader.commit(new ConditionalEnqueue(
                now(), new ConditionalEnqueue.AtomicSend(targets, List.of()), batch(BUSY_TOPIC, 0, 3, 40)));
    }

    /** Writes the given number of bytes to the busy topic, and checks retention as the broker does. */
    private void fillBusyTopic(long bytes) {
        for (long sent = 0; sent < bytes; sent += 4000) {
            leader.commit(batch(BUSY_TOPIC, 0, 1, 4000));
            retention.check();
            assertThat(retention.gate().rejectionReason()).isEmpty();
        }
    }

    private void advanceTimeAndCheckRetention(Duration time) {
        leader.nowMillis.addAndGet(time.toMillis());
        retention.check();
        retention.check();
    }

    private List<StoredMessage> messages(int queueId) {
        return leader.messages(QUIET_TOPIC, queueId);
    }

    private <C> List<C> loggedCommands(Command.Kind kind, Function<ByteBuffer, C> decoder) {
        return leader.raft.entries().stream()
                .filter(entry -> entry.type() == EntryType.COMMAND && Command.kindOf(entry.payload()) == kind)
                .map(entry -> decoder.apply(entry.payload()))
                .toList();
    }

    private int savedMessageRowCount() {
        int[] rows = {0};
        store.scan(Family.SAVED, new byte[0], new byte[] {(byte) 0xff}, (key, value) -> ++rows[0] > 0);
        return rows[0];
    }

    private void seek(String group, int queueId, long offset) {
        GroupQueueKey queue = new GroupQueueKey(group, QUIET_TOPIC, queueId);
        leader.commit(new UpdateConsumerProgress(
                now(),
                List.of(),
                List.of(new UpdateConsumerProgress.QueueChange(queue, new ProgressChange.OffsetReset(offset, 0)))));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void unreadMessagesOfEveryKindOfEntrySurviveFloodsAndRestarts(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Map<Integer, List<StoredMessage>> expected = new HashMap<>();
        for (int round = 0; round < 40; round++) {
            int queueId = random.nextInt(QUEUES);
            switch (random.nextInt(5)) {
                case 0 -> leader.commit(batch(QUIET_TOPIC, queueId, 3, 30));
                case 1 -> {
                    ByteBuffer payload = compactBatch(queueId, 3, 8, false).bytes();
                    leader.raft.propose(payload, LogEntry.crcOf(payload), result -> {});
                }
                case 2 -> publishToAllQueues(8);
                case 3 -> enqueuePartlyCanceledDelayedBatch(queueId, 4, random.nextBoolean() ? 8 : 200);
                default -> sendAtomically(queueId);
            }
            for (int each = 0; each < QUEUES; each++) {
                List<StoredMessage> known = expected.computeIfAbsent(each, id -> new ArrayList<>());
                List<StoredMessage> now = messages(each);
                assertThat(now.subList(0, known.size())).isEqualTo(known);
                known.addAll(now.subList(known.size(), now.size()));
            }
            fillBusyTopic(random.nextInt(LOG_BYTES_MAX / 6));
            if (random.nextInt(8) == 0) {
                leader.machine.flush();
                long now = now();
                leader = new LeaderFixture(store, leader.raft.entries());
                leader.nowMillis.set(now);
                retention = retention();
            }
            leader.nowMillis.addAndGet(1000);
        }
        fillBusyTopic(LOG_BYTES_MAX);

        assertThat(leader.queues.minOffset(BUSY_TOPIC, 0)).isPositive();
        expected.forEach((queueId, all) -> {
            assertThat(messages(queueId)).isEqualTo(all);
            assertThat(leader.queues.firstOffsetInLog(QUIET_TOPIC, queueId)).isEqualTo(all.size());
            StoredMessage last = all.get(all.size() - 1);
            assertThat(leader.queues.offsetAt(QUIET_TOPIC, queueId, last.timestampMillis()))
                    .isEqualTo(all.stream()
                            .filter(message -> message.timestampMillis() < last.timestampMillis())
                            .count());
        });
    }

    @Test
    void onlyTheUnreadQueueOfAnEntryIsSaved() {
        for (int i = 0; i < 10; i++) {
            publishToAllQueues(500);
        }
        IntStream.range(1, QUEUES)
                .forEach(queueId -> leader.commit(ConsumerProgressWorkload.consumeUpTo("g", QUIET_TOPIC, queueId, 20)));

        saveMessagesAndTrimWholeLog(leader);

        assertThat(leader.state.savedMessages().bytesOf(QUIET_TOPIC)).isBetween(10_000L, 12_000L);
        assertThat(messages(0)).hasSize(20);
        assertThat(messages(1)).isEmpty();
    }

    @Test
    void partlyCanceledBatchIsSavedWithoutDuplicatingData() {
        enqueuePartlyCanceledDelayedBatch(0, 100, 1000);

        saveMessagesAndTrimWholeLog(leader);

        assertThat(messages(0)).hasSize(50);
        assertThat(leader.state.savedMessages().bytesOf(QUIET_TOPIC)).isBetween(50_000L, 65_000L);
    }

    @Test
    void manyTinyEntriesAreSavedWithOneCommand() {
        for (int i = 0; i < 2000; i++) {
            publish(i % QUEUES, 20);
            leader.commit(batch(BUSY_TOPIC, 0, 1, 20));
        }
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", BUSY_TOPIC, 0, 2000));

        saveMessagesAndTrimWholeLog(leader);

        assertThat(loggedCommands(Command.Kind.SAVE, SaveMessages::decode))
                .singleElement()
                .satisfies(save -> assertThat(save.count()).isEqualTo(2000));
    }

    @Test
    void unchangedQueueNeedsNoSaveCommandInLaterTrims() {
        publish(0, 100);
        saveMessagesAndTrimWholeLog(leader);
        long last = leader.raft.status().lastIndex();

        assertThat(saveUnreadMessages(leader, last, Long.MAX_VALUE)).isEqualTo(last);

        assertThat(leader.raft.status().lastIndex()).isEqualTo(last);
    }

    @Test
    void trimStopsBeforeAnUnreadMessageThatIsNotYetSaved() {
        publish(0, 100);
        saveMessagesAndTrimWholeLog(leader);
        leader.commit(batch(BUSY_TOPIC, 0, 1, 100));
        long next = publish(0, 100);

        trim(leader, next);

        assertThat(leader.queues.trimIndex()).isEqualTo(next - 1);
        assertThat(messages(0)).hasSize(2);
    }

    @Test
    void messageThatArrivesWhileSavingNeitherIsLostNorStopsTheTrim() {
        long first = publish(0, 100);
        leader.raft.pauseCommits();
        leader.proposer.propose(batch(BUSY_TOPIC, 0, 1, 100), outcome -> {});
        leader.proposer.propose(batch(QUIET_TOPIC, 0, 1, 100), outcome -> {});
        saveUnreadMessages(leader, first, Long.MAX_VALUE);
        leader.raft.resumeCommits();

        trim(leader, first + 2);
        assertThat(leader.queues.trimIndex()).isEqualTo(first);
        trim(leader, saveUnreadMessages(leader, first + 1, Long.MAX_VALUE));
        assertThat(leader.queues.trimIndex()).isEqualTo(first + 1);
        saveMessagesAndTrimWholeLog(leader);

        assertThat(messages(0)).hasSize(2);
        assertThat(savedMessageRowCount()).isEqualTo(3);
    }

    @Test
    void savingStopsAtItsBudgetAndTheNextLeaderResumes() {
        List<Long> indexes =
                IntStream.range(0, 20).mapToObj(i -> publish(i % 2, 1000)).toList();
        List<StoredMessage> before = messages(1);

        long clearUpTo = saveUnreadMessages(leader, indexes.get(19), 5000);
        assertThat(clearUpTo).isEqualTo(indexes.get(4));
        trim(leader, indexes.get(19));
        assertThat(leader.queues.trimIndex()).isEqualTo(clearUpTo);
        leader.machine.flush();
        leader = new LeaderFixture(store, leader.raft.entries());
        saveMessagesAndTrimWholeLog(leader);

        assertThat(messages(1)).isEqualTo(before);
        assertThat(savedMessageRowCount()).isEqualTo(20);
    }

    private void loseAndRegainLeadershipBeforeEachDeletion() {
        deletionExecutor = deletion -> {
            leader.raft.setLeader(false);
            leader.raft.setLeader(true);
            deletion.run();
        };
    }

    @Test
    void trimThatWasPlannedInAnEarlierTermIsPlannedAgain() {
        leader.commit(batch(BUSY_TOPIC, 0, 1, 150_000));
        leader.commit(batch(BUSY_TOPIC, 0, 1, 160_000));
        loseAndRegainLeadershipBeforeEachDeletion();

        retention.check();
        assertThat(leader.queues.trimIndex()).isZero();

        deletionExecutor = Runnable::run;
        retention.check();
        assertThat(leader.queues.trimIndex()).isPositive();
    }

    @Test
    void savedMessageDeletionPlannedInAnEarlierTermIsPlannedAgain() {
        publish(0, 100);
        fillBusyTopic(LOG_BYTES_MAX);
        assertThat(savedMessageRowCount()).isOne();
        loseAndRegainLeadershipBeforeEachDeletion();

        advanceTimeAndCheckRetention(RETENTION.plusHours(1));
        assertThat(savedMessageRowCount()).isOne();

        deletionExecutor = Runnable::run;
        advanceTimeAndCheckRetention(Duration.ofMinutes(1));
        assertThat(savedMessageRowCount()).isZero();
    }

    @Test
    void newLeaderKeepsSavedMessagesWhileATrimIsStillUnapplied() {
        leader.commit(batch(BUSY_TOPIC, 0, 1, 150_000));
        leader.commit(batch(BUSY_TOPIC, 0, 1, 160_000));
        long index = publish(0, 100);
        List<TopicBacklog> quiet = TrimFixture.backlogs(leader).stream()
                .filter(backlog -> backlog.topic().topicId() == QUIET_TOPIC)
                .toList();
        leader.preTrimCopier()
                .copy(
                        index,
                        TrimFixture.unread(leader, quiet, index),
                        Long.MAX_VALUE,
                        clearUpTo -> assertThat(clearUpTo).isEqualTo(index));
        // The new leader's own trim would end before the message, so the saved copy looks unnecessary to it.
        leader.raft.becomeLeaderWithEntry(new TrimLog(now(), index).encode());

        retention.check();
        leader.raft.resumeCommits();
        advanceTimeAndCheckRetention(Duration.ofSeconds(10));

        assertThat(leader.queues.trimIndex()).isGreaterThanOrEqualTo(index);
        assertThat(messages(0)).hasSize(1);
    }

    @Test
    void rejectedSaveCommandStopsTheTrimBeforeItsMessages() {
        long index = publish(0, 100);
        leader.raft.rejectProposalsWith(new ProposeResult.NotLeader(Optional.empty()));

        assertThat(saveUnreadMessages(leader, index, Long.MAX_VALUE)).isEqualTo(index - 1);
    }

    @Test
    void duplicateSaveCommandDoesNotResurrectConsumedMessages() {
        publish(0, 100);
        saveUnreadMessages(leader, leader.raft.status().lastIndex(), Long.MAX_VALUE);
        SaveMessages save =
                loggedCommands(Command.Kind.SAVE, SaveMessages::decode).get(0);
        saveMessagesAndTrimWholeLog(leader);
        long bytes = leader.state.savedMessages().totalBytes();

        assertThat(leader.commit(save, Boolean.class)).isFalse();
        assertThat(leader.state.savedMessages().totalBytes()).isEqualTo(bytes);

        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", QUIET_TOPIC, 0, 1));
        advanceTimeAndCheckRetention(Duration.ofSeconds(5));
        assertThat(leader.commit(save, Boolean.class)).isFalse();
        assertThat(messages(0)).isEmpty();
    }

    @Test
    void unreadableEntryStopsTheTrimAndReportsARemedy() {
        long index = publish(0, 100);
        publish(0, 100);
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", QUIET_TOPIC, 0, 0));
        leader.raft.makeUnreadableUpTo(index);
        while (retention.gate().rejectionReason().isEmpty()) {
            leader.commit(batch(BUSY_TOPIC, 0, 1, 4000));
            retention.check();
        }

        assertThat(leader.queues.trimIndex()).isEqualTo(index - 1);
        assertThat(retention.gate().rejectionReason().orElseThrow())
                .contains("cannot be moved or copied")
                .doesNotContain("quiet");
        PreTrimCopier copier = leader.preTrimCopier();
        copier.copy(index, TrimFixture.unread(leader, TrimFixture.backlogs(leader), index), 1 << 20, upToIndex -> {});
        assertThat(copier.problem().orElseThrow())
                .contains("entry " + index, "topic quiet (queue 0, offsets below 1)", "argosy group seek");

        seek("g", 0, 1);
        IntStream.range(0, 10).forEach(i -> retention.check());

        assertThat(retention.gate().rejectionReason()).isEmpty();
        assertThat(messages(0)).extracting(StoredMessage::offset).containsExactly(1L);
    }

    @Test
    void consumedSavedMessagesAreDeletedWithoutATrim() {
        IntStream.range(0, 5).forEach(i -> leader.commit(batch(QUIET_TOPIC, 0, 2, 100)));
        saveMessagesAndTrimWholeLog(leader);
        long bytes = leader.state.savedMessages().bytesOf(QUIET_TOPIC);

        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", QUIET_TOPIC, 0, 5));
        advanceTimeAndCheckRetention(Duration.ofSeconds(5));
        assertThat(leader.queues.minOffset(QUIET_TOPIC, 0)).isEqualTo(4);
        assertThat(leader.state.savedMessages().bytesOf(QUIET_TOPIC)).isEqualTo(bytes * 3 / 5);
        assertThat(savedMessageRowCount()).isEqualTo(3);

        seek("g", 0, 8);
        advanceTimeAndCheckRetention(Duration.ofSeconds(5));
        assertThat(leader.state.savedMessages().bytesOf(QUIET_TOPIC)).isEqualTo(bytes / 5);

        seek("g", 0, 10);
        advanceTimeAndCheckRetention(Duration.ofSeconds(5));
        assertThat(leader.queues.minOffset(QUIET_TOPIC, 0)).isEqualTo(10);
        assertThat(leader.state.savedMessages().bytesByTopic()).isEmpty();
        assertThat(savedMessageRowCount()).isZero();
    }

    @Test
    void savedMessagesExpireWithTheRetentionOfTheirTopic() {
        publish(0, 100);
        leader.nowMillis.addAndGet(Duration.ofDays(1).toMillis());
        publish(0, 100);
        saveMessagesAndTrimWholeLog(leader);

        advanceTimeAndCheckRetention(Duration.ofDays(2).plusMinutes(1));
        assertThat(messages(0)).extracting(StoredMessage::offset).containsExactly(1L);

        advanceTimeAndCheckRetention(Duration.ofDays(1));
        assertThat(messages(0)).isEmpty();
        assertThat(savedMessageRowCount()).isZero();
    }

    @Test
    void expiredUnreadMessagesAreKeptForADayAfterARestore() {
        publish(0, 100);
        saveMessagesAndTrimWholeLog(leader);
        publish(1, 100);
        leader.nowMillis.addAndGet(RETENTION.multipliedBy(2).toMillis());
        leader.commit(new MarkRestored(now(), 1000, Optional.empty()));

        fillBusyTopic(LOG_BYTES_MAX);
        advanceTimeAndCheckRetention(Duration.ofHours(23));
        assertThat(messages(0)).hasSize(1);
        assertThat(messages(1)).hasSize(1);
        assertThat(savedMessageRowCount()).isEqualTo(2);

        advanceTimeAndCheckRetention(Duration.ofHours(2));
        assertThat(savedMessageRowCount()).isZero();
    }

    @Test
    void trimByAgeSavesNothing() {
        publish(0, 100);

        advanceTimeAndCheckRetention(RETENTION.plusMinutes(1));

        assertThat(messages(0)).isEmpty();
        assertThat(loggedCommands(Command.Kind.SAVE, SaveMessages::decode)).isEmpty();
    }

    @Test
    void topicThatOutgrowsThePoolLosesItsSavedMessagesOnlyAtTheNextTrim() {
        publish(0, 100);
        fillBusyTopic(LOG_BYTES_MAX);
        while (retention.isShortOfSpace()) {
            retention.check();
        }
        trim(leader, leader.raft.status().lastIndex());
        IntStream.range(0, 20).forEach(i -> publish(0, LOG_BYTES_MAX / 100));

        advanceTimeAndCheckRetention(Duration.ofMinutes(1));
        assertThat(messages(0)).hasSize(21);

        fillBusyTopic(LOG_BYTES_MAX);
        // The topic is protected again once the trims have left few enough of its messages.
        assertThat(leader.queues.minOffset(QUIET_TOPIC, 0)).isGreaterThan(10);
        assertThat(leader.state.savedMessages().totalBytes()).isLessThanOrEqualTo(LOG_BYTES_MAX / 10);
    }

    @Test
    void offsetResetToBeforeTheSavedMessagesSavesTheEarlierOnesToo() {
        IntStream.range(0, 4).forEach(i -> publish(0, 100));
        leader.commit(ConsumerProgressWorkload.consumeUpTo("g", QUIET_TOPIC, 0, 2));
        saveUnreadMessages(leader, leader.raft.status().lastIndex(), Long.MAX_VALUE);
        assertThat(leader.state.savedMessages().find(QUIET_TOPIC, 0).map(SavedQueue::firstOffset))
                .contains(2L);

        seek("g", 0, 1);
        fillBusyTopic(LOG_BYTES_MAX);

        assertThat(messages(0)).extracting(StoredMessage::offset).containsExactly(1L, 2L, 3L);
    }

    @Test
    void purgingATopicDeletesItsSavedMessagesAndUnblocksTheTrim() {
        publish(0, 100);
        saveMessagesAndTrimWholeLog(leader);
        long next = publish(0, 100);

        leader.commit(new DeleteTopic(now(), "quiet"));
        trim(leader, next);

        assertThat(leader.queues.trimIndex()).isEqualTo(next);
        assertThat(leader.state.savedMessages().queues()).isEmpty();
        assertThat(savedMessageRowCount()).isZero();
    }

    @Test
    void indexOfSavedMessagesSurvivesTheCleanupOfTrimmedRows() {
        IntStream.range(0, 50).forEach(i -> publish(0, 20));
        saveMessagesAndTrimWholeLog(leader);

        IntStream.range(0, 50).forEach(i -> leader.commit(batch(BUSY_TOPIC, 0, 1, 20)));

        assertThat(messages(0)).hasSize(50);
    }
}
