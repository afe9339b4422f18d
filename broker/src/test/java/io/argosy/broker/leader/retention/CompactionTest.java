package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.TrimFixture.moveAndTrimWholeLog;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerFixtures;
import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.MessageRowCursor;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.RecordCursor;
import io.argosy.broker.state.records.TestRecordBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Passes keep the newest message of each key, and run when the topic's settings say so. */
class CompactionTest extends HistoryFixture {

    private static final int TOPIC = 1;
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration HOUR = Duration.ofHours(1);

    private RecordCodec codec = RecordCodec.NONE;

    private void createTopic(int queues, CleanupPolicy cleanup, Duration minLag, long maxLagMillis) {
        leader.commit(BrokerFixtures.compactedTopic(
                now(),
                "table",
                queues,
                CompactionPolicy.of(cleanup, DAY.toMillis(), minLag.toMillis(), maxLagMillis, 0.5)));
    }

    private void createTopic(long maxLagMillis) {
        createTopic(1, CleanupPolicy.COMPACT, Duration.ZERO, maxLagMillis);
    }

    private void configure(UnaryOperator<TopicSettings> change) {
        leader.commit(new ConfigureTopic(
                now(), "table", change.apply(BrokerFixtures.retentionSettings(Optional.empty(), Optional.empty()))));
    }

    /** Sends one Kafka batch. "a=1" is a value, "a" a tombstone, and "=1" has no key. */
    private void send(String... records) {
        send(0, Arrays.asList(records));
    }

    private void send(int queueId, List<String> records) {
        var batch = TestRecordBatch.of().codec(codec);
        for (String record : records) {
            String[] parts = record.split("=", -1);
            batch.add(
                    now(),
                    parts[0].isEmpty() ? null : parts[0].getBytes(UTF_8),
                    parts.length == 1 ? null : parts[1].getBytes(UTF_8));
        }
        leader.commit(new PublishRecords(now(), TOPIC, queueId, 0, now(), batch.build()));
    }

    private List<String> records() {
        return records(0);
    }

    /** Returns "offset:key=value" as a Kafka consumer reads it. */
    private List<String> records(int queueId) {
        List<String> records = new ArrayList<>();
        var ranges = leader.queues.locate(TOPIC, queueId, 0, Integer.MAX_VALUE);
        var copies = new MessageRowCursor(leader.queues, TOPIC, queueId, ranges, 1 << 20);
        for (ConsecutiveMessageRange range : ranges) {
            FetchedRecordBatch batch = copies.rowOf(range)
                    .map(row -> MessageEntry.of(row.payload()))
                    .orElseGet(() -> MessageEntry.of(
                            leader.messageLog.cachedEntry(range.logIndex()).orElseThrow(), range.firstOrdinal()))
                    .toRecordBatch(range, 1 << 20);
            assertThat(batch.batch().getInt(RecordBatch.CHECKSUM_POSITION))
                    .isEqualTo(RecordBatch.checksumOf(batch.batch()));
            for (RecordCursor record = RecordBatch.of(batch.batch()).cursor(); record.next(); ) {
                ByteBuffer key = record.key();
                ByteBuffer value = record.value();
                records.add((batch.baseOffset() + record.index()) + ":" + (key == null ? "" : UTF_8.decode(key))
                        + (value == null ? "" : "=" + UTF_8.decode(value)));
            }
        }
        return records;
    }

    private long retainedBytes() {
        return TrimFixture.backlogs(leader).get(0).retainedBytes();
    }

    @Test
    void newestValuesTombstonesEmptyValuesAndKeylessMessagesStay() {
        createTopic(Long.MAX_VALUE);
        send("a=1", "b=1", "=x", "c=1", "d=1");
        send("a=2", "b", "=x", "d=");
        send("a=3", "e=1");

        settleAfter(HOUR.minusMinutes(1));
        assertThat(records()).hasSize(11);
        settleAfter(Duration.ofMinutes(1));

        List<String> expected = List.of("2:=x", "3:c=1", "6:b", "7:=x", "8:d=", "9:a=3", "10:e=1");
        assertThat(records()).isEqualTo(expected);
        assertThat(startOffset(TOPIC)).isZero();
        restart();
        assertThat(records()).isEqualTo(expected);
        assertNothingLeaked();
    }

    @Test
    void tombstoneOfAQuietTopicStaysForItsRetentionAfterThePassAndThenGoes() {
        createTopic(Long.MAX_VALUE);
        send("a=1", "a", "b=1", "c");

        settleAfter(DAY.multipliedBy(5));
        settleAfter(DAY.minusMinutes(5));
        assertThat(records()).containsExactly("1:a", "2:b=1", "3:c");
        restart();
        settleAfter(Duration.ofMinutes(5));

        assertThat(records()).as("the newest offset stays").containsExactly("2:b=1", "3:c");
        long finishedMillis =
                leader.state.history().manifest().compactionOf(TOPIC).finishedMillis();
        settleAfter(DAY.plusHours(1));
        assertThat(leader.state.history().manifest().compactionOf(TOPIC).finishedMillis())
                .as("no further pass")
                .isEqualTo(finishedMillis);
    }

    @Test
    void passesWaitInsteadOfFillingTheDiskWhileTheBackupIsBehind() {
        leader.commit(new ConfigureBackup(now(), ConfigureBackup.Action.ENABLE, Duration.ZERO));
        createTopic(1);
        for (int key = 0; key < 30; key++) {
            send(key + "=" + "x".repeat(LIMIT_BYTES / 200));
        }

        for (int pass = 0; pass < 8; pass++) {
            send("1=" + pass, "29=" + pass);
            settleAfter(HOUR);
        }

        assertThat(leader.state.localHistory().sizeBytes()).isLessThan(LIMIT_BYTES / 2);
        assertThat(leader.state.backup().current().gaps()).isEmpty();
    }

    @Test
    void lowerLocalLimitThatACompactedTopicExceedsIsHarmfulWithOffloading() {
        createTopic(Long.MAX_VALUE);
        send("a=" + "x".repeat(LIMIT_BYTES / 5));
        long unlimited = Long.MAX_VALUE / 4;
        var limits = new StorageLimits(unlimited, 0, NamespaceReserves.NONE, true, LIMIT_BYTES / 5);

        assertThat(new LimitReduction(new SpacePolicy(limits, TrimFixture.backlogs(leader))).harm())
                .get()
                .asString()
                .contains("must stay on the replicas");
    }

    @Test
    void frequentPassesNeitherPostponeNorHastenTheRemovalOfTombstones() {
        createTopic(1);
        for (int hour = 0; hour < 60; hour++) {
            send("gone" + hour, "last=" + hour);
            settleAfter(HOUR);
            List<String> records = records();
            for (int young = Math.max(0, hour - 23); young <= hour; young++) {
                assertThat(records).contains(2 * young + ":gone" + young);
            }
        }

        assertThat(records()).noneMatch(record -> record.matches(".*:gone\\d"));
    }

    @Test
    void youngMessagesAreNeitherRemovedNorReplaceOlderOnes() {
        createTopic(1, CleanupPolicy.COMPACT, HOUR, HOUR.toMillis());
        send("a=1", "a=2");
        settleAfter(HOUR.dividedBy(2));
        send("a=3", "a=4");

        settleAfter(HOUR.dividedBy(2));
        assertThat(records()).containsExactly("1:a=2", "2:a=3", "3:a=4");
        settleAfter(HOUR.dividedBy(2));
        assertThat(records()).containsExactly("3:a=4");
    }

    @Test
    void dirtyRatioDefersAPassAndTheMaximumLagForcesIt() {
        createTopic(DAY.toMillis());
        send(0, IntStream.range(0, 100).mapToObj(i -> i + "=1").toList());
        settleAfter(HOUR);
        send("7=2");

        settleAfter(DAY.minusHours(1));
        assertThat(records()).contains("7:7=1");
        settleAfter(HOUR);
        assertThat(records()).hasSize(100).doesNotContain("7:7=1");
    }

    @ParameterizedTest
    @EnumSource(RecordCodec.class)
    void splitBatchesStayCompressed(RecordCodec used) {
        codec = used;
        createTopic(1);
        String value = "v".repeat(100);
        send(0, IntStream.range(0, 300).mapToObj(i -> i + "=" + value).toList());
        send("150=new");
        List<String> expected = new ArrayList<>(records());
        expected.remove(150);

        settle();

        assertThat(records()).isEqualTo(expected);
        assertThat(retainedBytes()).isLessThan(3000);
    }

    /** The map of this storage limit holds 2,500 keys. The topic is several times the limit before compaction. */
    @Test
    void moreKeysThanTheMapHoldsAreCompactedBesideMovesTrimsAndRestarts() {
        createTopic(3, CleanupPolicy.COMPACT, Duration.ZERO, DAY.toMillis());
        var random = new Random(7);
        List<Map<Integer, String>> expected = List.of(new HashMap<>(), new HashMap<>(), new HashMap<>());
        for (int i = 0; i < 900; i++) {
            int queueId = random.nextInt(3);
            int firstKey = 50 * random.nextInt(40);
            List<String> batch = new ArrayList<>();
            for (int key = firstKey; key < firstKey + 100; key++) {
                batch.add(key + "=" + i + "v".repeat(30));
                expected.get(queueId)
                        .put(
                                key,
                                leader.queues.maxOffset(TOPIC, queueId) + batch.size() - 1 + ":"
                                        + batch.get(batch.size() - 1));
            }
            send(queueId, batch);
            leader.nowMillis.addAndGet(500);
            retention.check();
            assertThat(retention.gate().rejectionReason()).isEmpty();
            if (i % 200 == 199) {
                restart();
            }
        }
        settleAfter(DAY);

        for (int queueId = 0; queueId < 3; queueId++) {
            assertThat(records(queueId).stream().sorted().toList())
                    .isEqualTo(expected.get(queueId).values().stream().sorted().toList());
        }
        assertThat(leader.queues.trimIndex()).isGreaterThan(300);
        assertThat(retainedBytes()).isLessThan(6200 * 50);
        assertNothingLeaked();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 8, 10, 12})
    void passSucceedsAfterAnyDiskOperationHasFailed(int operation) {
        createTopic(1);
        send("a=1", "b=1");
        moveAndTrimWholeLog(leader);
        send("a=2", "c=1");
        leader.disk.failNthOperation(operation);

        settle();
        settleAfter(Duration.ofMinutes(2));

        assertThat(records()).containsExactly("1:b=1", "2:a=2", "3:c=1");
        assertNothingLeaked();
    }

    @Test
    void otherTopicsOfASharedFileAreUnchanged() {
        createTopic(1);
        int other = createTopic("other", 1, FOREVER);
        send("a=1", "a=2");
        leader.commit(new PublishRecords(
                now(),
                other,
                0,
                0,
                1,
                TestRecordBatch.of()
                        .add(1, new byte[1], null)
                        .add(1, new byte[1], null)
                        .build()));
        List<StoredMessage> before = messages(other);
        moveAndTrimWholeLog(leader);

        settle();

        assertThat(records()).containsExactly("1:a=2");
        assertThat(messages(other)).isEqualTo(before);
    }

    @Test
    void topicThatIsAlwaysDuePausesBetweenPasses() {
        createTopic(1);
        Set<Long> passEnds = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            send("a=" + i);
            leader.nowMillis.addAndGet(100);
            leader.machine.flush();
            retention.check();
            passEnds.add(leader.state.history().manifest().compactionOf(TOPIC).finishedMillis());
        }

        assertThat(passEnds).hasSizeBetween(2, 3);
    }

    @Test
    void longPauseEndsWhenTheTopicFillsHalfOfItsShare() {
        createTopic(1);
        send("a=1", "a=2");
        for (int i = 0;
                i < 20 && leader.state.history().manifest().compactionOf(TOPIC).cleanIndex() == 0;
                i++) {
            leader.nowMillis.addAndGet(Duration.ofMinutes(3).toMillis());
            leader.machine.flush();
            retention.check();
        }
        send("a=3");
        settle();
        assertThat(records()).as("during the pause").hasSize(2);

        for (int i = 0; i < 7; i++) {
            send("a=" + "v".repeat(LIMIT_BYTES / 20));
        }
        settle();

        assertThat(records()).hasSize(1);
    }

    @Test
    void passIgnoresTheDirtyRatioOnceTheDirtyBytesEqualTheRestOfTheShare() {
        createTopic(Long.MAX_VALUE);
        String value = "=" + "v".repeat(LIMIT_BYTES / 25);
        for (int key = 0; key < 12; key++) {
            send(key + value);
        }
        settleAfter(HOUR);
        moveAndTrimWholeLog(leader);
        send(0 + value);
        settleAfter(HOUR);
        assertThat(records().size()).isEqualTo(13);

        send(1 + value);
        settleAfter(HOUR);

        assertThat(records().size()).isEqualTo(12);
    }

    @Test
    void gapsStayReadableAfterCompactionIsTurnedOff() {
        createTopic(1);
        send("a=1", "a=2");
        settle();
        configure(settings -> settings.withCompaction(BrokerFixtures.cleanupPolicy(CleanupPolicy.DELETE))
                .withRetention(FOREVER));
        send("a=3");

        settleAfter(DAY.multipliedBy(4));

        assertThat(leader.queues.firstOffsetInLog(TOPIC, 0)).isEqualTo(3);
        assertThat(records()).containsExactly("1:a=2", "2:a=3");
    }

    @Test
    void retentionAppliesOnlyWithDelete() {
        createTopic(1);
        send("a=1", "b=1");
        settleAfter(DAY.multipliedBy(30));
        assertThat(records()).hasSize(2);

        configure(settings -> settings.withCompaction(BrokerFixtures.cleanupPolicy(CleanupPolicy.COMPACT_DELETE)));
        send("b=2");
        settleAfter(HOUR);

        assertThat(records()).containsExactly("2:b=2");
    }

    @Test
    void sizeLimitDoesNotCountRemovedMessages() {
        createTopic(1, CleanupPolicy.COMPACT_DELETE, Duration.ZERO, 1);
        configure(settings -> settings.withSizeLimit(Optional.of(RetentionSizeLimit.of(20_000))));
        send("old=1");
        for (int i = 0; i < 10; i++) {
            send("busy=" + "v".repeat(5000));
            settle();
        }
        assertThat(records()).hasSize(2).contains("0:old=1");

        for (int i = 0; i < 6; i++) {
            send(i + "=" + "v".repeat(5000));
        }
        settle();
        assertThat(records()).hasSizeBetween(3, 5).doesNotContain("0:old=1");
    }

    /** A read that overlaps a pass may return removed messages. The newer message of each key follows them. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAReadThatLocatedBeforeAPassCanReturnRemovedMessages(boolean logKeepsEntries) {
        if (logKeepsEntries) {
            leader.raft.trimOnlyWholeSegments();
        }
        createTopic(1);
        send("a=1", "b=1", "c=1", "b=2");
        moveAndTrimWholeLog(leader);
        List<StoredMessage> all = messages(TOPIC);
        List<StoredMessage> survivors = List.of(all.get(0), all.get(2), all.get(3));
        var reader = new QueueReader(leader.messageLog, leader.topics, leader.queues);
        var located = leader.queues.locate(TOPIC, 0, 0, 4);
        // A partial read leaves the whole batch in the reader's caches.
        assertThat(reader.read(TOPIC, 0, located, 1).join()).containsExactly(all.get(0));

        settle();

        assertThat(reader.read(TOPIC, 0, located, 1 << 20).join()).isIn(all, survivors);
        assertThat(reader.read(TOPIC, 0, leader.queues.locate(TOPIC, 0, 0, 4), 1 << 20)
                        .join())
                .isEqualTo(survivors);
        assertThat(messages(TOPIC)).isEqualTo(survivors);
    }

    @Test
    void readerWhoseBatchAPassHasReplacedGetsTheSurvivors() {
        createTopic(1);
        send("a=1", "b=1", "c=1", "b=2");
        moveAndTrimWholeLog(leader);
        var reader = new QueueReader(leader.messageLog, leader.topics, leader.queues);
        var located = leader.queues.locate(TOPIC, 0, 0, 4);

        settle();

        assertThat(reader.read(TOPIC, 0, located, 1 << 20).join())
                .map(StoredMessage::offset)
                .containsExactly(0L, 2L, 3L);
        assertThat(reader.read(TOPIC, 0, List.of(located.get(0).subRange(1, 2)), 1 << 20)
                        .join())
                .map(StoredMessage::offset)
                .containsExactly(2L);
    }

    @Test
    void purgedTopicLeavesNoProgressOrFile() {
        createTopic(1);
        send("a=1", "a=2");
        settle();

        leader.commit(new DeleteTopic(now(), "table"));
        settle();
        restart();

        assertThat(leader.state.history().manifest().compactions()).isEmpty();
        assertThat(files()).isEmpty();
    }

    @Test
    void removedMessagesAreToldFromKeptAndDeletedOnes() {
        createTopic(1);
        List<Long> logIndexes = new ArrayList<>();
        for (String record : List.of("a=1", "b=1", "c=1", "d=1", "b=2", "c=2")) {
            send(record);
            logIndexes.add(leader.raft.status().lastIndex());
        }
        settle();

        assertThat(logIndexes)
                .map(index -> leader.queues.isCompacted(TOPIC, 0, index, 0))
                .containsExactly(false, true, true, false, false, false);
        truncate(TOPIC, 0, 1);
        assertThat(leader.queues.isCompacted(TOPIC, 0, logIndexes.get(0), 0)).isFalse();
    }
}
