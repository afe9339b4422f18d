package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.consume.ConsumerProgressWorkload;
import io.argosy.broker.leader.retention.UnreadDeletionMonitor.Loss;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.BackupTimeline;
import io.argosy.broker.state.command.BeginBackupTimeline;
import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.CopyPendingToStore;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishBatch.ClientHash;
import io.argosy.broker.state.command.RecordBackupProgress;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TraceSettings;
import io.argosy.raft.EntryType;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchBuilder.HeaderFields;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogRetentionTest {

    private static final int MESSAGE_BYTES = 1000;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    private final AtomicLong nowNanos = new AtomicLong();
    private final UnreadDeletionMonitor deletionMonitor = new UnreadDeletionMonitor(
            leader.groupTable, leader.topics, TraceSettings.DEFAULT, leader.queues::trimCount, nowNanos::get);

    private final Set<String> expiredGroups = new HashSet<>();

    private LogRetention retention(long logBytesMax) {
        return retention(LogCapacity.fixed(logBytesMax));
    }

    private LogRetention retention(LogCapacity capacity) {
        return leader.retention(
                capacity,
                10 * MESSAGE_BYTES,
                expiredGroups::contains,
                (deleted, full, then) -> then.run(),
                leader.clock);
    }

    private void publish(int messages) {
        publish(messages, MESSAGE_BYTES);
    }

    private void publish(int messages, int messageBytes) {
        publish(1, messages, messageBytes);
    }

    private void publish(int topicId, int messages, int messageBytes) {
        ByteString bytes = ByteString.copyFrom(new byte[messageBytes]);
        for (int i = 0; i < messages; i++) {
            leader.commit(new PublishBatch.Builder(topicId, 0, leader.nowMillis.get(), ClientHash.NONE, 1, messageBytes)
                    .add(bytes.asReadOnlyByteBuffer(), 0, messageBytes, 0)
                    .build());
        }
    }

    private void createTopic(String name, Duration retention) {
        leader.commit(new CreateTopic(
                leader.nowMillis.get(),
                name,
                1,
                retention,
                name.equals("kept") ? FullLogPolicy.REFUSE : FullLogPolicy.DELETE_OLDEST,
                TopicType.NORMAL));
    }

    private void advanceTime(Duration time) {
        leader.nowMillis.addAndGet(time.toMillis());
    }

    @AtEachRetentionLevel
    void expiredMessagesStayUntilTheyAreInTheBackup(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofHours(2));
        LogRetention retention = retention(1 << 30);
        BackupTimeline timeline = new BackupTimeline(new UUID(1, 1), new UUID(2, 2), 0);
        leader.commit(new ConfigureBackup(leader.nowMillis.get(), ConfigureBackup.Action.ENABLE, Duration.ZERO));
        leader.commit(new BeginBackupTimeline(leader.nowMillis.get(), timeline, 0));
        publish(10);
        long archivedIndex = leader.raft.status().appliedIndex() - 5;
        leader.commit(new RecordBackupProgress(
                leader.nowMillis.get(),
                timeline.id(),
                false,
                new BackupProgress(1, archivedIndex, 1, 0, 0, 0, 0, 0, "")));
        advanceTime(Duration.ofDays(1));

        retention.check();

        assertThat(leader.queues.trimIndex()).isEqualTo(archivedIndex);
        assertThat(leader.state.backup().current().gaps()).isEmpty();
    }

    @AtEachRetentionLevel
    void expiredMessagesAreDeleted(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofHours(2));
        LogRetention retention = retention(1 << 30);
        publish(5);
        advanceTime(Duration.ofHours(1));
        publish(5);
        retention.check();
        assertThat(leader.queues.minOffset(1, 0)).isZero();
        advanceTime(Duration.ofMinutes(61));

        retention.check();

        assertThat(leader.queues.minOffset(1, 0)).isEqualTo(5);
        assertThat(leader.queues.maxOffset(1, 0)).isEqualTo(10);
    }

    @AtEachRetentionLevel
    void logGrowthTriggersTrimsBeforeAFastProducerIsRejected(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofHours(2));
        long logBytesMax = 400 * MESSAGE_BYTES;
        LogRetention retention = retention(logBytesMax);
        AtomicBoolean due = new AtomicBoolean();
        leader.machine.onApplied(entries -> due.compareAndSet(false, retention.isCheckDueAfterApplying(entries)));
        int checks = 0;

        for (int sent = 0; sent < 2000; sent++) {
            publish(1);
            while (due.getAndSet(false)) {
                retention.check();
                checks++;
            }
            assertThat(retention.gate().rejectionReason()).isEmpty();
            assertThat(leader.raft.status().logBytes()).isLessThan((long) (0.8 * logBytesMax));
        }

        assertThat(leader.raft.status().logBytes()).isGreaterThan(logBytesMax / 2);
        assertThat(checks).as("not after every entry").isLessThan(1000);
    }

    @AtEachRetentionLevel
    void sendsAreThrottledAndThenRejectedWhileNoRetentionCheckCanRun(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofHours(2));
        LogRetention retention = retention(400 * MESSAGE_BYTES);
        retention.check();
        leader.machine.onApplied(retention::isCheckDueAfterApplying);

        publish(250);
        assertThat(retention.gate().allowedBytesPerSecond(1)).isEmpty();
        publish(50);
        assertThat(retention.gate().allowedBytesPerSecond(1)).isPresent();
        assertThat(retention.gate().rejectionReason()).isEmpty();
        publish(60);
        assertThat(retention.gate().rejectionReason()).isPresent();
    }

    /** @return their tickets */
    private List<Long> storeHalfMessages(int entries) {
        List<Long> tickets = new ArrayList<>();
        for (int i = 0; i < entries; i++) {
            PublishBatch.Builder batch =
                    new PublishBatch.Builder(1, 0, leader.nowMillis.get(), ClientHash.NONE, 3, 3 * MESSAGE_BYTES);
            for (int k = 0; k < 3; k++) {
                long ticket = PendingMessage.ticket(leader.raft.status().lastIndex() + 1, k);
                batch.add(bodyOf(ticket), 0, MESSAGE_BYTES, 0);
                tickets.add(ticket);
            }
            leader.commit(new StorePendingMessages(
                    leader.nowMillis.get(),
                    Collections.nCopies(3, new PendingReleaseCondition.Commit()),
                    batch.build(),
                    ""));
        }
        return tickets;
    }

    private static ByteBuffer bodyOf(long ticket) {
        return ByteBuffer.allocate(MESSAGE_BYTES).putLong(0, ticket);
    }

    private void assertPendingBodiesInStateStore(List<Long> tickets) {
        assertThat(tickets)
                .allSatisfy(
                        ticket -> assertThat(leader.pendingTable.find(ticket).map(PendingMessage::bytes))
                                .contains(bodyOf(ticket)));
        assertThat(leader.pendingTable.totals().messages()).isEqualTo(tickets.size());
    }

    @Test
    void pendingMessagesOutliveLogRetention() {
        createTopic("orders", Duration.ofHours(2));
        List<Long> tickets = storeHalfMessages(1000);
        long last = leader.raft.status().lastIndex();
        advanceTime(Duration.ofHours(3));

        retention(1 << 30).check();

        assertThat(leader.queues.trimIndex()).isEqualTo(last);
        assertPendingBodiesInStateStore(tickets);
    }

    @Test
    void logFullOfPendingMessagesIsTrimmedAndNeverOverflows() {
        createTopic("orders", Duration.ofHours(2));
        List<Long> tickets = storeHalfMessages(100);
        long logBytesMax = (long) (leader.raft.status().logBytes() / 0.91);
        LogRetention retention = retention(logBytesMax);
        retention.check();
        assertThat(retention.gate().rejectionReason()).isPresent();

        for (int looks = 0; looks < 100; looks++) {
            retention.check();
            assertThat(leader.raft.status().logBytes()).isLessThan(logBytesMax);
        }

        assertThat(retention.gate().rejectionReason()).isEmpty();
        assertPendingBodiesInStateStore(tickets);
    }

    /** @return the first ticket */
    private long storePendingBatch(int messages, int bodyBytes, String host) {
        long now = leader.nowMillis.get();
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[messages * bodyBytes], host);
        for (int i = 0; i < messages; i++) {
            builder.add(
                    ByteBuffer.allocate(bodyBytes).putInt(0, i),
                    Optional.of("tag").filter(any -> builder.count() % 10 == 1),
                    List.of(),
                    Map.of());
            builder.setDueTime(now + Duration.ofDays(30).toMillis() + i % 1000);
        }
        ByteBuffer sealed = builder.seal(new HeaderFields(0, 0, 0, now, 1, 1)).toByteBuffer();
        byte[] bytes = new byte[sealed.remaining()];
        sealed.get(bytes);
        CompactBatch.writeTimestampAndTopicId(bytes, 0, now, 1);
        return PendingMessage.ticket(
                leader.commit(new StorePendingBatch(now, "", "orders", CompactBatch.of(ByteBuffer.wrap(bytes)))), 0);
    }

    private List<PendingMessage> pendingMessagesInLog() {
        List<PendingMessage> all = new ArrayList<>();
        leader.pendingTable.scanMessagesInLog(
                0,
                Long.MAX_VALUE,
                message -> all.add(leader.pendingReader.loadPayload(message).orElseThrow()));
        return all;
    }

    private List<CopyPendingToStore> loggedCopyPendingCommands() {
        return leader.raft.entries().stream()
                .filter(entry -> entry.type() == EntryType.COMMAND)
                .filter(entry -> Command.kindOf(entry.payload()) == Command.Kind.KEEP)
                .map(entry -> CopyPendingToStore.decode(entry.payload()))
                .toList();
    }

    /** As single ones they are seven times as large, and each batch is more than one trim keeps. */
    @Test
    void fullLogOfSmallCompactMessagesGetsShorterAndNeverOverflows() {
        createTopic("orders", Duration.ofHours(2));
        for (int i = 0; i < 20; i++) {
            storePendingBatch(200, 16, "host");
        }
        List<PendingMessage> all = pendingMessagesInLog();
        long logBytesMax = (long) (leader.raft.status().logBytes() / 0.91);
        LogRetention retention = retention(logBytesMax);

        for (int looks = 0; looks < 100; looks++) {
            retention.check();
            assertThat(leader.raft.status().logBytes()).isLessThan(logBytesMax);
        }

        assertThat(retention.gate().rejectionReason()).isEmpty();
        assertThat(all)
                .hasSize(4000)
                .allMatch(message -> leader.pendingTable.find(message.ticket()).equals(Optional.of(message)));
    }

    @Test
    void compactPendingMessagesAreChargedAtTheirStateStoreSize() {
        createTopic("orders", Duration.ofHours(2));
        storePendingBatch(200, 16, "host");
        long counted = leader.pendingTable.totals().bytes();
        long taken = pendingMessagesInLog().stream()
                .mapToLong(message -> message.bytes().remaining())
                .sum();
        advanceTime(Duration.ofHours(3));

        retention(1 << 30).check();

        assertThat(counted).isCloseTo(taken, withinPercentage(10));
        assertThat(leader.pendingTable.totals().bytes()).isEqualTo(taken);
    }

    @Test
    void onlyTheStillPendingMessagesOfABatchAreCopiedToTheStateStore() {
        createTopic("orders", Duration.ofHours(2));
        long now = leader.nowMillis.get();
        long little = storePendingBatch(30, 16, "host");
        long much = storePendingBatch(30, 16, "host");
        LongStream.range(2, 30).forEach(i -> leader.commit(new CancelPendingMessage(now, little + i, 1)));
        leader.commit(new CancelPendingMessage(now, much, 1));
        List<PendingMessage> all = pendingMessagesInLog();
        advanceTime(Duration.ofHours(3));

        retention(1 << 30).check();

        assertThat(loggedCopyPendingCommands()).singleElement().satisfies(keep -> {
            assertThat(keep.messages()).map(CopyPendingToStore.Message::ticket).containsExactly(little, little + 1);
            assertThat(keep.batches())
                    .map(CopyPendingToStore.Batch::logIndex)
                    .containsExactly(PendingMessage.logIndexOf(much));
        });
        assertThat(leader.pendingTable.totals().messages()).isEqualTo(2 + 29);
        assertThat(all)
                .allSatisfy(message ->
                        assertThat(leader.pendingTable.find(message.ticket())).contains(message));
    }

    /** Each single message has the name of the host. */
    @Test
    void pendingMessagesAreCopiedToTheStateStoreInBoundedBatches() {
        createTopic("orders", Duration.ofHours(2));
        storePendingBatch(30, 16, "h".repeat(100_000));
        storePendingBatch(30, 16, "h".repeat(100_000));
        storePendingBatch(400, 16, "h".repeat(100_000));
        advanceTime(Duration.ofHours(3));

        leader.preTrimCopier().copy(leader.raft.status().lastIndex(), List.of(), 1 << 20, upToIndex -> {});

        assertThat(loggedCopyPendingCommands())
                .map(CopyPendingToStore::messageCount)
                .containsExactly(30, 30, 3, 3, 3);
    }

    /** Else a log whose oldest file waits, and is larger than the room that is left, would be full for ever. */
    @Test
    void trimCommandsAreAcceptedBeyondTheLogLimit() {
        createTopic("orders", Duration.ofHours(2));
        storeHalfMessages(5);
        long last = leader.raft.status().lastIndex();
        advanceTime(Duration.ofHours(3));

        retention(1 << 30).check();

        assertThat(leader.raft.entries())
                .filteredOn(entry -> leader.machine.isCommandRequiredForLogTrim(entry.payload()))
                .extracting(entry -> entry.index() - last)
                .containsExactly(1L, 2L, 3L, 4L);
        assertThat(leader.queues.trimIndex()).isEqualTo(last);
    }

    @Test
    void trimStopsBeforeUnreadablePendingMessagesAndContinuesOnceTheyAreReadable() {
        createTopic("orders", Duration.ofHours(2));
        List<Long> tickets = storeHalfMessages(5);
        long first = PendingMessage.logIndexOf(tickets.get(0));
        publish(100);
        LogRetention retention = retention((long) (leader.raft.status().logBytes() / 0.8));
        leader.raft.makeUnreadableUpTo(first);

        retention.check();
        assertThat(leader.queues.trimIndex()).isEqualTo(first - 1);

        leader.raft.makeUnreadableUpTo(0);
        for (int looks = 0; looks < 20; looks++) {
            retention.check();
        }
        assertPendingBodiesInStateStore(tickets);
    }

    @Test
    void messagesExpireDuringABlockedTrimWithoutRepeatedLogEntries() {
        createTopic("orders", Duration.ofHours(2));
        createTopic("archive", Duration.ofDays(2));
        long first = PendingMessage.logIndexOf(storeHalfMessages(1).get(0));
        publish(100);
        LogRetention retention = retention((long) (leader.raft.status().logBytes() / 0.8));
        leader.raft.makeUnreadableUpTo(first);
        retention.check();
        assertThat(leader.queues.trimIndex()).isEqualTo(first - 1);
        long last = leader.raft.status().lastIndex();
        advanceTime(Duration.ofHours(3));

        for (int looks = 0; looks < 4; looks++) {
            retention.check();
        }

        assertThat(leader.queues.minOffset(1, 0)).isEqualTo(100);
        assertThat(leader.raft.status().lastIndex()).isEqualTo(last + 1);
    }

    @AtEachRetentionLevel
    void segmentsAreDeletedOnlyOnceTheStateIsDurable(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofHours(2));
        LogRetention retention = retention(1 << 30);
        publish(5);
        advanceTime(Duration.ofHours(3));
        retention.check();
        retention.check();
        assertThat(leader.raft.log().firstIndex()).isEqualTo(1);

        leader.machine.flush();
        retention.check();

        assertThat(leader.raft.log().firstIndex()).isGreaterThan(6);
    }

    @AtEachRetentionLevel
    void shortRetentionTopicExpiresMessagesWithoutTrimmingTheSharedLog(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofHours(2));
        createTopic("archive", Duration.ofDays(2));
        LogRetention retention = retention(1 << 30);
        publish(5);
        advanceTime(Duration.ofHours(3));

        retention.check();

        assertThat(leader.queues.minOffset(1, 0)).isEqualTo(5);
        assertThat(leader.queues.trimIndex()).isZero();
    }

    @AtEachRetentionLevel
    void idleBrokerGroupIsNotTrimmed(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofHours(2));
        LogRetention retention = retention(1 << 30);
        retention.check();
        publish(1);
        long before = leader.raft.entries().size();
        for (int i = 0; i < 100; i++) {
            advanceTime(Duration.ofMinutes(1));
            retention.check();
        }

        assertThat(leader.raft.entries()).hasSize((int) before);
    }

    @AtEachRetentionLevel
    void oldestMessagesAreDeletedWhenTheDiskFills(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofDays(3));
        long logBytesMax = 100 * MESSAGE_BYTES;
        LogRetention retention = retention(logBytesMax);
        for (int i = 0; i < 500; i++) {
            publish(1);
            retention.check();

            assertThat(leader.raft.status().logBytes()).isLessThan(logBytesMax * 9 / 10);
            assertThat(retention.gate().rejectionReason()).isEmpty();
        }
        assertThat(leader.queues.minOffset(1, 0)).isBetween(400L, 499L);
        assertThat(leader.messages(1, 0)).hasSizeGreaterThan(30);
    }

    /** Who looks every few seconds would refuse messages of a fast producer in between. */
    @AtEachRetentionLevel
    void logAtItsLimitIsRecheckedSoonAndTrimmedMinimally(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofDays(3));
        long logBytesMax = 100 * MESSAGE_BYTES;
        LogRetention retention = retention(logBytesMax);
        retention.check();
        assertThat(retention.isShortOfSpace()).isFalse();
        while (leader.raft.status().logBytes() < logBytesMax * 3 / 4) {
            publish(1);
        }

        retention.check();
        assertThat(retention.isShortOfSpace()).isTrue();
        for (int i = 0; i < 5; i++) {
            retention.check();
        }

        assertThat(retention.isShortOfSpace()).isFalse();
        assertThat(leader.raft.status().logBytes()).isGreaterThan(logBytesMax / 2);
    }

    /**
     * Old batches of a megabyte, then messages that come one by one: half of the entries are nearly all of the bytes.
     */
    @AtEachRetentionLevel
    void smallNewMessagesStayWhenLargeOldOnesGiveEnoughSpace(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofDays(3));
        long logBytesMax = 100 * MESSAGE_BYTES;
        LogRetention retention = retention(logBytesMax);
        publish(40);
        while (leader.raft.status().logBytes() < logBytesMax * 76 / 100) {
            publish(1, 1);
        }

        for (int i = 0; i < 5; i++) {
            retention.check();
        }

        assertThat(leader.queues.minOffset(1, 0)).isBetween(5L, 20L);
        assertThat(retention.isShortOfSpace()).isFalse();
    }

    @AtEachRetentionLevel
    void oldestMessagesAreDeletedWhenOtherFilesFillTheDiskForAnHour(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofDays(3));
        AtomicLong freeBytes = new AtomicLong(1000 * MESSAGE_BYTES);
        LogRetention retention = retention((logBytes, spareBytes) -> logBytes + freeBytes.get());
        publish(90);
        retention.check();
        assertThat(leader.queues.minOffset(1, 0)).isZero();

        freeBytes.set(20 * MESSAGE_BYTES);
        for (int i = 0; i < 2; i++) {
            retention.check();
            advanceTime(Duration.ofHours(2));
        }
        retention.check();

        assertThat(leader.queues.minOffset(1, 0)).isBetween(10L, 60L);
        assertThat(retention.gate().rejectionReason()).isEmpty();
    }

    @AtEachRetentionLevel
    void sendsAreRejectedOnAFullDiskAndResumeOnceSpaceIsFreed(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofDays(3));
        LogRetention retention = retention(100 * MESSAGE_BYTES);
        publish(95);
        leader.raft.pauseCommits();
        retention.check();
        assertThat(retention.gate().rejectionReason())
                .hasValueSatisfying(reason -> assertThat(reason).startsWith("log full"));
        assertThat(leader.raft.status().diskFull()).isTrue();

        leader.raft.resumeCommits();
        for (int i = 0; i < 5; i++) {
            retention.check();
        }

        assertThat(retention.gate().rejectionReason()).isEmpty();
        assertThat(leader.raft.status().diskFull()).isFalse();
    }

    @AtEachRetentionLevel
    void followerProposesNothing(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofHours(2));
        LogRetention retention = retention(1 << 30);
        publish(5);
        advanceTime(Duration.ofHours(30));
        leader.raft.setLeader(false);
        long before = leader.raft.entries().size();

        retention.check();

        assertThat(leader.raft.entries()).hasSize((int) before);
    }

    // ---- what groups have not read ----

    @AtEachRetentionLevel
    void unreadDeletionsAreReportedByGroupAndTopic(int level) {
        leader.startAtLevel(level);
        createTopic("orders", Duration.ofDays(3));
        LogRetention retention = retention(100 * MESSAGE_BYTES);
        publish(10);
        leader.commit(ConsumerProgressWorkload.consumeUpTo("slow", 1, 0, 4));
        leader.commit(ConsumerProgressWorkload.consumeUpTo("done", 1, 0, 10));
        retention.check();
        deletionMonitor.scan(true);
        assertThat(deletionMonitor.losses()).isEmpty();

        publish(70);
        retention.check();

        long deleted = leader.queues.minOffset(1, 0);
        assertThat(deleted).isGreaterThan(10);
        deletionMonitor.scan(true);
        assertThat(deletionMonitor.losses())
                .containsExactly(
                        new Loss("slow", leader.topics.topic(1).orElseThrow(), deleted - 4),
                        new Loss("done", leader.topics.topic(1).orElseThrow(), deleted - 10));
    }

    @Test
    void fullTopicThatRetainsUnreadMessagesRejectsSendsWhileOthersAcceptBelowLevel16() {
        leader.startAtLevel(Feature.RESERVES.level() - 1);
        createTopic("kept", Duration.ofDays(3));
        createTopic("others", Duration.ofDays(3));
        LogRetention retention = retention(100 * MESSAGE_BYTES);
        publish(1, 20, MESSAGE_BYTES);
        leader.commit(ConsumerProgressWorkload.consumeUpTo("slow", 1, 0, 5));
        publish(2, 60, MESSAGE_BYTES);

        for (int i = 0; i < 5; i++) {
            retention.check();
        }

        assertThat(leader.queues.minOffset(1, 0))
                .as("trimmed up to what is unread")
                .isEqualTo(5);
        assertThat(retention.gate().rejectionReason(leader.topics.topic(1).orElseThrow()))
                .hasValueSatisfying(reason -> assertThat(reason).contains("topic kept", "group slow"));
        assertThat(retention.gate().rejectionReason(leader.topics.topic(2).orElseThrow()))
                .isEmpty();
        assertThat(retention.gate().rejectionReason()).isEmpty();

        leader.commit(ConsumerProgressWorkload.consumeUpTo("slow", 1, 0, 20));
        for (int i = 0; i < 5; i++) {
            retention.check();
        }

        assertThat(retention.gate().rejectionReason(leader.topics.topic(1).orElseThrow()))
                .isEmpty();
        assertThat(retention.isShortOfSpace()).isFalse();
    }

    @Test
    void absentGroupProtectsItsUnreadMessagesBelowLevel16Too() {
        leader.startAtLevel(Feature.RESERVES.level() - 1);
        createTopic("kept", Duration.ofDays(3));
        createTopic("others", Duration.ofDays(3));
        LogRetention retention = retention(100 * MESSAGE_BYTES);
        publish(1, 20, MESSAGE_BYTES);
        leader.commit(ConsumerProgressWorkload.consumeUpTo("slow", 1, 0, 5));
        publish(2, 60, MESSAGE_BYTES);
        expiredGroups.add("slow");

        for (int i = 0; i < 5; i++) {
            retention.check();
        }

        assertThat(leader.queues.minOffset(1, 0)).isEqualTo(5);
    }

    /** One log for all: a group that stands still may cost the other topics their room, but says so. */
    @Test
    void fullLogErrorShowsTheCauseToProducersAndResourceNamesOnlyToOperatorsBelowLevel16() {
        leader.startAtLevel(Feature.RESERVES.level() - 1);
        createTopic("kept", Duration.ofDays(3));
        createTopic("others", Duration.ofDays(3));
        LogRetention retention = retention(100 * MESSAGE_BYTES);
        leader.commit(ConsumerProgressWorkload.consumeUpTo("slow", 1, 0, 0));
        publish(1, 1, MESSAGE_BYTES);
        publish(2, 92, MESSAGE_BYTES);

        retention.check();

        assertThat(retention.gate().rejectionReason())
                .hasValueSatisfying(reason -> assertThat(reason)
                        .contains("log full", "raft.maxBytes", "all topics", "--when-full refuse")
                        .doesNotContain("kept", "slow"));
        assertThat(retention.gate().fullTopics())
                .singleElement()
                .satisfies(full -> assertThat(full.reason()).contains("topic kept", "group slow"));
    }

    @AtEachRetentionLevel
    void unreadMessagesAreNotKeptBeyondTheRetentionOfTheirTopic(int level) {
        leader.startAtLevel(level);
        createTopic("kept", Duration.ofHours(2));
        createTopic("others", Duration.ofDays(3));
        LogRetention retention = retention(100 * MESSAGE_BYTES);
        leader.commit(ConsumerProgressWorkload.consumeUpTo("slow", 1, 0, 0));
        publish(1, 20, MESSAGE_BYTES);
        advanceTime(Duration.ofHours(3));
        publish(2, 60, MESSAGE_BYTES);

        for (int i = 0; i < 5; i++) {
            retention.check();
        }

        assertThat(retention.gate().fullTopics()).isEmpty();
        assertThat(leader.queues.trimIndex()).isGreaterThan(10);
    }

    @AtEachRetentionLevel
    void queueThatAGroupNeverOpenedCountsAsUnread(int level) {
        leader.startAtLevel(level);
        leader.commit(new CreateTopic(
                leader.nowMillis.get(), "kept", 2, Duration.ofDays(3), FullLogPolicy.REFUSE, TopicType.NORMAL));
        createTopic("others", Duration.ofDays(3));
        LogRetention retention = retention(100 * MESSAGE_BYTES);
        leader.commit(ConsumerProgressWorkload.consumeUpTo("slow", 1, 1, 0));
        publish(1, 20, MESSAGE_BYTES);
        publish(2, 70, MESSAGE_BYTES);

        for (int i = 0; i < 5; i++) {
            retention.check();
        }

        assertThat(leader.queues.minOffset(1, 0)).isZero();
        if (leader.features.isOn(Feature.RESERVES)) {
            assertThat(TrimFixture.backlogs(leader).get(0).firstUnreadOffsets()).containsEntry(0, 0L);
        } else {
            assertThat(retention.gate().fullTopics()).hasSize(1);
        }
    }

    @Test
    void topicWithoutConsumerGroupsIsNotProtectedFromTrimmingBelowLevel16() {
        leader.startAtLevel(Feature.RESERVES.level() - 1);
        createTopic("kept", Duration.ofDays(3));
        LogRetention retention = retention(100 * MESSAGE_BYTES);
        publish(80);

        retention.check();

        assertThat(retention.gate().fullTopics()).isEmpty();
        assertThat(leader.queues.minOffset(1, 0)).isPositive();
    }

    /** An offset reset, a new consumer group or a change to {@code refuse} leaves such a backlog. */
    @ParameterizedTest
    @ValueSource(ints = {20, Feature.LEVEL_SUPPORTED})
    void oversizedBacklogSurvivesTrims(int level) {
        leader.startAtLevel(level);
        createTopic("kept", Duration.ofDays(3));
        createTopic("others", Duration.ofDays(3));
        LogRetention retention = retention(400 * MESSAGE_BYTES);
        publish(1, 230, MESSAGE_BYTES);
        leader.commit(ConsumerProgressWorkload.consumeUpTo("slow", 1, 0, 0));

        for (int i = 0; i < 400; i++) {
            publish(2, 1, MESSAGE_BYTES);
            TrimFixture.checkAsTheBrokerDoes(retention);
            assertThat(retention.gate().rejectionReason()).isEmpty();
        }

        assertThat(leader.queues.firstOffsetInLog(1, 0)).isEqualTo(230);
        assertThat(leader.queues.minOffset(1, 0)).isZero();
    }

    /** The topic is larger than the part of the storage that a topic with deletable messages would keep. */
    @ParameterizedTest
    @CsvSource({"false, 0", "true, 0", "false, 20", "true, 20"})
    void lackOfSpaceDeletesFromARefuseTopicOnlyWhatAllItsGroupsHaveRead(boolean hasUnusedGroup, long readOffset) {
        createTopic("kept", Duration.ofDays(3));
        createTopic("others", Duration.ofDays(3));
        LogRetention retention = retention(400 * MESSAGE_BYTES);
        publish(1, 200, MESSAGE_BYTES);
        expiredGroups.add("unused");
        if (hasUnusedGroup) {
            leader.commit(ConsumerProgressWorkload.consumeUpTo("unused", 1, 0, 5));
        }
        if (readOffset > 0) {
            leader.commit(ConsumerProgressWorkload.consumeUpTo("active", 1, 0, readOffset));
        }

        for (int i = 0; i < 200; i++) {
            publish(2, 1, MESSAGE_BYTES);
            TrimFixture.checkAsTheBrokerDoes(retention);
            assertThat(retention.gate().rejectionReason()).isEmpty();
        }

        assertThat(leader.queues.minOffset(1, 0)).isEqualTo(hasUnusedGroup ? 5 : readOffset);
        assertThat(leader.queues.minOffset(2, 0)).isPositive();
    }
}
