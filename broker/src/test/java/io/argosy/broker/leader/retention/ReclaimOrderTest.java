package io.argosy.broker.leader.retention;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerFixtures;
import io.argosy.broker.leader.retention.RetentionStatus.CompactionIssue;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.proto.v1.ClusterSettings;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Expired, replaced and read messages go before unread ones, also after a restore and during a backup outage. */
class ReclaimOrderTest extends HistoryFixture {

    private static final int TABLE = 1;
    private static final Duration HOUR = Duration.ofHours(1);

    private int ledger;
    private int updates;

    private void createTableAndLedger(Duration minLag) {
        createTableAndLedger("", minLag);
    }

    private void createTableAndLedger(String prefix, Duration minLag) {
        leader.raft.trimOnlyWholeSegments();
        leader.commit(BrokerFixtures.compactedTopic(
                now(),
                prefix + "table",
                1,
                CompactionPolicy.of(
                        CleanupPolicy.COMPACT, Duration.ofDays(1).toMillis(), minLag.toMillis(), Long.MAX_VALUE, 0.5)));
        ledger = createTopic(prefix + "ledger", 1, THREE_DAYS);
    }

    private void put(int key, byte @Nullable [] value) {
        leader.commit(new PublishRecords(
                now(),
                TABLE,
                0,
                0,
                now(),
                TestRecordBatch.of()
                        .add(now(), ("k" + key).getBytes(UTF_8), value)
                        .build()));
    }

    /** Sends values of one percent of the limit each. No send may be rejected. */
    private void update(int keys, int percent) {
        SpaceMonitor space = leader.spaceMonitor(LogCapacity.fixed(LIMIT_BYTES), group -> false);
        for (int i = 0; i < percent; i++) {
            put(updates++ % keys, new byte[LIMIT_BYTES / 100 - 200]);
            leader.nowMillis.addAndGet(1000);
            TrimFixture.checkAsTheBrokerDoes(retention);
            assertThat(retention.gate().rejectionReason()).isEmpty();
            SpacePolicy policy = space.refresh();
            assertThat(policy.backlogs().stream().flatMap(backlog -> policy.sendLimitOf(backlog).stream()))
                    .allMatch(limit -> limit.freeBytes() > 0);
        }
    }

    private void restore(boolean handOver) {
        leader.commit(new MarkRestored(now(), 1000, Optional.empty(), false, handOver));
    }

    @Test
    void expiredMessagesGoBeforeTheirPeriodicCheck() {
        createTableAndLedger(Duration.ZERO);
        int events = createTopic("events", 1, HOUR);
        send(events, 25);
        settleAfter(HOUR.minusMinutes(2));
        leader.nowMillis.addAndGet(Duration.ofMinutes(3).toMillis());

        send(ledger, 60);

        assertThat(messages(events)).isEmpty();
        assertThat(startOffset(ledger)).isZero();
    }

    @Test
    void readMessagesOfASmallerTopicGoBeforeUnreadOnes() {
        createTableAndLedger(Duration.ZERO);
        int orders = createTopic("orders", 1, THREE_DAYS);
        send(orders, 20);
        consumeUpTo(orders, 95);

        send(ledger, 72);

        assertThat(startOffset(orders)).isEqualTo(95);
        assertThat(startOffset(ledger)).isZero();
    }

    @Test
    void consumedFloodTakesOnlyTheReadMessagesOfLargeShortLivedTopics() {
        createTableAndLedger(Duration.ZERO);
        int small = createTopic("small", 1, THREE_DAYS);
        int large = createTopic("large", 1, THREE_DAYS);
        int monthly = createTopic("monthly", 1, Duration.ofDays(30));
        int flood = createTopic("flood", 1, THREE_DAYS);
        send(ledger, 15);
        for (int topicId : List.of(small, large, monthly)) {
            send(topicId, topicId == small ? 4 : 15);
            consumeUpTo(topicId, leader.queues.maxOffset(topicId, 0));
        }

        for (int percent = 1; percent <= 100; percent++) {
            send(flood, 1);
            consumeUpTo(flood, 5L * percent);
        }

        assertThat(List.of(ledger, small, monthly)).map(this::startOffset).containsOnly(0L);
        assertThat(messages(large)).hasSizeBetween(22, 25);
    }

    @Test
    void replacedValuesGoBeforeReadMessages() {
        createTableAndLedger(Duration.ZERO);
        send(ledger, 50);
        consumeUpTo(ledger, 250);

        update(20, 100);

        assertThat(startOffset(ledger)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void valuesThatTombstonesDeleteGoBeforeUnreadMessages(boolean firstPassFails) {
        createTableAndLedger(Duration.ZERO);
        update(30, 30);
        settleAfter(HOUR);
        IntStream.range(0, 30).forEach(key -> put(key, null));

        TrimFixture.moveAndTrimWholeLog(leader);
        store(ledger, 250);
        if (firstPassFails) {
            leader.disk.failNthOperation(1);
        }
        settle();
        send(ledger, 20);

        assertThat(startOffset(ledger)).isZero();
    }

    @Test
    void valuesWithinTheMinimumLagCountAndBlockNoSend() {
        createTableAndLedger(HOUR);
        update(1, 40);

        send(ledger, 100);

        assertThat(messages(TABLE)).hasSize(40);
        assertThat(messages(ledger)).hasSizeBetween(140, 180);
    }

    @Test
    void restoreKeepsReplacedValuesUntilTheirSpaceIsNeeded() {
        createTableAndLedger(Duration.ZERO);
        send(ledger, 30);
        restore(false);

        update(2, 25);
        settleAfter(HOUR);
        assertThat(messages(TABLE)).hasSize(25);
        assertThat(retention.status().compactionIssues()).containsEntry("table", CompactionIssue.PAUSED);

        update(2, 150);
        assertThat(startOffset(ledger)).isZero();
    }

    @Test
    void readMessagesGoBeforeReplacedValuesAfterARestore() {
        createTableAndLedger(Duration.ZERO);
        send(ledger, 60);
        consumeUpTo(ledger, 300);
        restore(false);

        update(2, 30);

        assertThat(messages(TABLE)).hasSize(30);
        assertThat(startOffset(ledger)).isPositive();
    }

    @ParameterizedTest
    @ValueSource(ints = {21, Feature.LEVEL_SUPPORTED})
    void handOverStartsNoPauseAndEndsNone(int level) {
        leader.startAtLevel(level);
        restore(true);
        assertThat(leader.queues.isExpirySuspended(now())).isEqualTo(level == 21);

        restore(false);
        restore(true);
        assertThat(leader.queues.isExpirySuspended(now())).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20, 40})
    void backupOutageCostsAGapButNoSendAndNoUnreadMessage(int keys) {
        createTableAndLedger(Duration.ZERO);
        leader.commit(new ConfigureBackup(now(), ConfigureBackup.Action.ENABLE, Duration.ZERO));
        send(ledger, 30);

        update(keys, 200);

        assertThat(startOffset(ledger)).isZero();
        assertThat(leader.state.backup().current().gaps()).hasSize(1);
    }

    @Test
    void failedPassIsReportedAndCostsNoUnreadMessage() {
        createTableAndLedger(Duration.ZERO);
        IntStream.range(0, 30).forEach(i -> put(0, new byte[LIMIT_BYTES / 100]));
        TrimFixture.moveAndTrimWholeLog(leader);
        TrimFixture.corrupt(leader, files().get(0), 1000);

        send(ledger, 52);

        assertThat(retention.status().compactionIssues()).containsEntry("table", CompactionIssue.FAILED);
        assertThat(startOffset(ledger)).isZero();
    }

    @Test
    void passThatKeepsFailingCostsReadMessagesButNoSend() {
        createTableAndLedger(Duration.ZERO);
        IntStream.range(0, 30).forEach(i -> put(0, new byte[LIMIT_BYTES / 100]));
        TrimFixture.moveAndTrimWholeLog(leader);
        TrimFixture.corrupt(leader, files().get(0), 1000);

        for (int percent = 1; percent <= 100; percent++) {
            leader.nowMillis.addAndGet(10_000);
            send(ledger, 1);
            consumeUpTo(ledger, 5L * percent);
        }

        assertThat(retention.status().compactionIssues()).containsEntry("table", CompactionIssue.FAILED);
    }

    @Test
    void valuesThatAreBeingAppliedCostNoUnreadMessage() {
        createTableAndLedger(Duration.ZERO);
        send(ledger, 70);
        leader.raft.holdAppliedIndex();
        IntStream.range(0, 10).forEach(i -> put(0, new byte[LIMIT_BYTES / 100]));

        retention.check();

        assertThat(startOffset(ledger)).isZero();
    }

    @Test
    void fullNamespaceDoesNotRewriteItsTableForEachSend() {
        var settings = ClusterSettings.newBuilder()
                .addNamespaces("shop")
                .putNamespaceStorageLimits("shop", LIMIT_BYTES / 2)
                .build();
        leader.commit(new ReplaceClusterSettings(
                now(), 0, new SettingsVersion(new UUID(1, 1), 1, "g1", 1), ByteBuffer.wrap(settings.toByteArray())));
        createTableAndLedger("shop%", Duration.ZERO);
        update(10, 10);

        assertThat(passesDuringFiftySends()).isBetween(1L, 6L);
        assertThat(messages(ledger)).hasSizeBetween(195, 220);
    }

    @Test
    void storageFullOfUndeletableMessagesDoesNotRewriteATableForEachSend() {
        createTableAndLedger(Duration.ZERO);
        update(10, 10);
        send(createTopic("a", 1, FOREVER), 31);
        send(createTopic("b", 1, FOREVER), 31);

        assertThat(passesDuringFiftySends()).isBetween(1L, 12L);
        assertThat(messages(ledger)).hasSizeBetween(22, 33);
    }

    private long passesDuringFiftySends() {
        send(ledger, 45);
        return IntStream.range(0, 50)
                        .mapToLong(i -> {
                            put(10, new byte[1]);
                            leader.nowMillis.addAndGet(5000);
                            store(ledger, 1);
                            TrimFixture.checkAsTheBrokerDoes(retention);
                            return leader.state
                                    .history()
                                    .manifest()
                                    .compactionOf(TABLE)
                                    .cleanIndex();
                        })
                        .distinct()
                        .count()
                - 1;
    }

    @Test
    void cutByAgeKeepsTheUnreadMessagesOfAnOlderQueue() {
        leader.raft.trimOnlyWholeSegments();
        int stuck = createTopic("stuck", 2, THREE_DAYS);
        int flood = createTopic("flood", 1, THREE_DAYS);
        IntStream.range(0, 50).forEach(i -> leader.commit(batch(stuck, 1, 1, MESSAGE_BYTES)));
        send(stuck, 20);
        consumeUpTo(stuck, 90);

        for (int percent = 1; percent <= 100; percent++) {
            send(flood, 1);
            consumeUpTo(flood, 5L * percent);
        }

        assertThat(startOffset(stuck)).isEqualTo(90);
        assertThat(leader.queues.minOffset(stuck, 1)).isZero();
    }

    @Test
    void searchFiltersOfMovedTinyRecordsCostNoUnreadMessage() {
        leader.raft.trimOnlyWholeSegments();
        int tiny = createTopic("tiny", 1, Duration.ofDays(30));
        var batch = TestRecordBatch.of();
        IntStream.range(0, 1000).forEach(i -> batch.add(now(), new byte[] {(byte) ('a' + i % 26)}, new byte[1]));
        while (usedBytes() < 0.7 * LIMIT_BYTES) {
            leader.commit(new PublishRecords(now(), tiny, 0, 0, now(), batch.build()));
        }

        settle();

        assertThat(files()).isNotEmpty();
        assertThat(startOffset(tiny)).isZero();
    }

    @Test
    void passThatTakesTooLongIsReportedUntilItEnds() {
        createTableAndLedger(Duration.ZERO);
        update(20, 20);
        for (int check = 0; check < 2; check++) {
            leader.nowMillis.addAndGet(HOUR.toMillis());
            retention.check();
        }
        assertThat(retention.status().compactionIssues()).containsEntry("table", CompactionIssue.OVERDUE);

        settle();
        assertThat(retention.status().compactionIssues()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "ab, 1, false, 0",
        "aaaaaabbbc, 1, false, 45",
        "abc, 250, false, 50",
        "aaaaaabbbc, 1, true, 0",
        "abc, 250, true, 12"
    })
    void fullStorageWritesFewBytesAgain(String turns, int messagesPerTurn, boolean isRead, int writtenPercentMax) {
        leader.raft.trimOnlyWholeSegments();
        int scale = 16;
        setLimit((long) scale * LIMIT_BYTES);
        List.of("a", "b", "c").forEach(name -> createTopic(name, 1, THREE_DAYS));
        long writtenBefore = 0;
        for (int i = 0; i < 2000; i++) {
            writtenBefore = i == 1000 ? retention.writtenHistoryBytes() : writtenBefore;
            int turn = i / messagesPerTurn;
            int topicId = 1 + turns.charAt(turn % turns.length()) - 'a';
            leader.commit(batch(topicId, 0, 1, scale * MESSAGE_BYTES - 100));
            if (isRead) {
                consumeUpTo(topicId, leader.queues.maxOffset(topicId, 0));
            }
            TrimFixture.checkAsTheBrokerDoes(retention);
            assertThat(retention.gate().rejectionReason()).isEmpty();
        }

        assertThat((retention.writtenHistoryBytes() - writtenBefore) * 100 / (2L * scale * LIMIT_BYTES))
                .isLessThanOrEqualTo(writtenPercentMax);
    }
}
