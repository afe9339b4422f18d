package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerFixtures;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.RecordReader.Target;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.transaction.TransactionFixture;
import io.argosy.raft.RaftNode.NotLeaderException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordOffsetLookupTest {
    private static final String NONE = "-1@-1";

    private RecordReadFixture broker = new RecordReadFixture();

    private static TestRecordBatch timed(long... times) {
        TestRecordBatch batch = TestRecordBatch.of();
        LongStream.of(times).forEach(time -> batch.add(time, null, null));
        return batch;
    }

    private String at(long timeMillis) {
        return broker.find(Target.TIME, timeMillis).outcome();
    }

    private String find(Target target) {
        return broker.find(target, 0).outcome();
    }

    @ParameterizedTest
    @ValueSource(ints = {20, Feature.LEVEL_SUPPORTED})
    void searchByTimeFindsTheRecordInsideItsBatchOrNone(int level) {
        broker.leader.startAtLevel(level);
        broker.publish(timed(2, 4, 6, 6).codec(RecordCodec.GZIP), 1, 0);
        List<String> expected = List.of("0@2", "0@2", "1@4", "1@4", "2@6", "2@6", NONE);

        assertThat(LongStream.rangeClosed(1, 7).mapToObj(this::at)).isEqualTo(expected);
        assertThat(find(Target.HIGHEST_TIME)).isEqualTo("2@6");
        if (broker.leader.features.isOn(Feature.HISTORY_FILES)) {
            TrimFixture.moveAndTrimWholeLog(broker.leader);
        } else {
            broker.saveAndTrim();
        }
        assertThat(LongStream.rangeClosed(1, 7).mapToObj(this::at)).isEqualTo(expected);
    }

    @Test
    void emptyQueueAndRecordsWithoutATimeHaveNoMatch() {
        assertThat(Stream.of(Target.values()).map(this::find))
                .containsExactly("0@-1", "0@-1", NONE, NONE, "0@-1", NONE);
        broker.publish(timed(-1, -1), 0);
        assertThat(Stream.of(Target.values()).map(this::find))
                .containsExactly("0@-1", "2@-1", NONE, NONE, "0@-1", NONE);
        broker.trim(broker.publish(timed(5), 0));
        assertThat(Stream.of(Target.values()).map(this::find))
                .containsExactly("3@-1", "3@-1", NONE, NONE, "3@-1", NONE);
    }

    @Test
    void searchEqualsAScanForUnorderedTimesMixedProtocolsTrimsAndRestarts() {
        SplittableRandom random = new SplittableRandom(1);
        List<Long> times = new ArrayList<>();
        List<Long> logIndexes = new ArrayList<>();
        for (int step = 0; step < 300; step++) {
            broker.nowMillis += random.nextInt(5);
            long now = broker.nowMillis;
            int kind = random.nextInt(3);
            long[] added = kind == 0
                    ? new long[] {now, now}
                    : random.longs(random.nextInt(1, 4), now - 200, now + 50).toArray();
            long index = switch (kind) {
                case 0 -> broker.publishMessages("a", "b");
                case 1 -> broker.publish(timed(added), 0);
                default -> broker.publish(timed(added), 1, 0);
            };
            LongStream.of(added).forEach(times::add);
            logIndexes.addAll(Collections.nCopies(added.length, index));
            if (random.nextInt(20) == 0) {
                broker.trim(index - random.nextInt(1, 4));
            }
            if (random.nextInt(30) == 0) {
                broker = broker.restart();
            }
            long trimIndex = broker.leader.queues.trimIndex();
            int start =
                    (int) logIndexes.stream().filter(each -> each <= trimIndex).count();
            random.longs(5, now - 100, now + 50)
                    .forEach(time -> assertThat(at(time)).isEqualTo(scan(times, start, time)));
            assertThat(find(Target.HIGHEST_TIME))
                    .isEqualTo(scan(times, start, Collections.max(times.subList(start, times.size()))));
        }
    }

    @Test
    void searchEqualsAScanOfTheRecordsThatCompactionLeaves() {
        var leader = new LeaderFixture(new InMemoryStateStore());
        leader.commit(BrokerFixtures.compactedTopic(
                1, "orders", 2, CompactionPolicy.of(CleanupPolicy.COMPACT, 0, 0, 1, 0.5)));
        broker = new RecordReadFixture(leader);
        var retention = leader.retention(2_000_000, 64_000, (losses, full, then) -> then.run());
        var random = new SplittableRandom(1);
        List<Long> times = new ArrayList<>();
        Map<Integer, Integer> offsetsByKey = new HashMap<>();
        for (int pass = 0; pass < 8; pass++) {
            var batch = TestRecordBatch.of();
            for (int key : random.ints(20, 0, 30).toArray()) {
                long time = random.nextLong(1, 50);
                Optional.ofNullable(offsetsByKey.put(key, times.size())).ifPresent(removed -> times.set(removed, -1L));
                times.add(time);
                batch.add(time, new byte[] {(byte) key}, new byte[1]);
            }
            broker.publish(batch, 1, 0);
            for (int check = 0; check < 20; check++) {
                leader.nowMillis.addAndGet(5000);
                leader.machine.flush();
                retention.check();
            }

            LongStream.rangeClosed(1, 50).forEach(time -> assertThat(at(time)).isEqualTo(scan(times, 0, time)));
            assertThat(find(Target.HIGHEST_TIME)).isEqualTo(scan(times, 0, Collections.max(times)));
        }
    }

    private static String scan(List<Long> times, int start, long wanted) {
        return IntStream.range(start, times.size())
                .filter(offset -> times.get(offset) >= wanted)
                .mapToObj(offset -> offset + "@" + times.get(offset))
                .findFirst()
                .orElse(NONE);
    }

    @Test
    void searchIgnoresTheDeletedRecordsOfABatch() {
        broker.publish(timed(9, 2, 4, 3), 0);
        broker.publish(timed(5), 0);

        broker.leader.commit(new DeleteBefore(1, List.of(new DeleteBefore.StartOffset(1, 0, 1))));
        assertThat(List.of(at(1), at(3), at(5), at(9), find(Target.HIGHEST_TIME)))
                .containsExactly("1@2", "2@4", "4@5", NONE, "4@5");

        broker.leader.commit(new DeleteBefore(1, List.of(new DeleteBefore.StartOffset(1, 0, 3))));
        assertThat(List.of(at(1), at(4))).containsExactly("3@3", "4@5");
    }

    @Test
    void searchEndsWhereAFetchDoesAndSkipsAbortedRecords() {
        var producer = new TransactionFixture(() -> broker.leader);
        broker.publish(timed(1, 7), 0);
        var open = producer.begin(producer.init("open"));
        producer.send(open, 0, "a");
        broker.publish(timed(7), 0);
        assertThat(List.of(at(8), find(Target.HIGHEST_TIME))).containsExactly(NONE, "1@7");

        broker.isolation = IsolationLevel.READ_UNCOMMITTED;
        assertThat(List.of(at(8), find(Target.HIGHEST_TIME))).containsOnly("2@" + broker.leader.nowMillis.get());

        producer.end(open, false);
        assertThat(List.of(at(8), find(Target.HIGHEST_TIME))).containsExactly(NONE, "1@7");
    }

    @Test
    void searchReadsFewIndexRows() {
        LongStream.range(0, 1000).forEach(time -> broker.publish(timed(time), 0));
        InMemoryStateStore store = (InMemoryStateStore) broker.leader.store;
        long before = store.visitedRows();

        assertThat(List.of(at(700), at(1000), find(Target.HIGHEST_TIME))).containsExactly("700@700", NONE, "999@999");
        assertThat(store.visitedRows() - before).isLessThan(50);
    }

    @Test
    void scanAfterTheDeletionOfTheHighestTimeIsSplitIntoTasks() {
        broker.trim(broker.publish(timed(9000), 0));
        int last = RecordTimeSearch.RANGES_PER_TASK + 2;
        LongStream.rangeClosed(1, last).forEach(time -> broker.publish(timed(time), 0));

        assertThat(find(Target.HIGHEST_TIME)).isEqualTo(last + "@" + last);
        assertThat(broker.taskCount).isEqualTo(3);
        assertThat(at(9000)).isEqualTo(NONE);
    }

    @Test
    void unreadableBatchIsAnErrorAndNotAWrongOffset() {
        broker.leader.raft.makeUnreadableUpTo(broker.publish(timed(1, 2), 0));

        assertThat(at(2)).isEqualTo("HA_NOT_AVAILABLE");
    }

    @Test
    void isolatedOldLeaderReportsNoOffset() {
        for (Target target : Target.values()) {
            broker.quorumRound = new CompletableFuture<>();
            var lookup = broker.find(target, 0);
            assertThat(lookup.outcome()).isEqualTo("waiting");
            broker.quorumRound.completeExceptionally(new NotLeaderException("no quorum"));
            assertThat(lookup.outcome()).isEqualTo("not leader");
        }
    }

    @Test
    void lookupNeedsAPermission() {
        broker.authorized = false;

        assertThat(find(Target.END)).isEqualTo("FORBIDDEN");
    }
}
