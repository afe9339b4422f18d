package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.CommitHistoryFiles;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFileSet;
import io.argosy.broker.state.history.HistoryUsage;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.history.SetOffloading;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.broker.state.store.StateCorruptionPolicy;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A broker group with many offloaded files, which have no content. */
final class LargeManifestTest {

    private static final Logger log = LoggerFactory.getLogger(LargeManifestTest.class);

    private static final int FILE_BYTES = 24 << 20;
    private static final int FILES_PER_JOB = 8;
    private static final int QUEUES = 8;
    private static final int MESSAGES_PER_FILE = 1000;

    @TempDir
    private Path directory;

    @Test
    void retentionReachesAndDropsTheFilesOfAPurgedTopicAmongManyOthers() throws IOException {
        try (StateStore store = openStore()) {
            var leader = new LeaderFixture(store);
            int kept = createTopic(leader, "kept");
            int purged = createTopic(leader, "purged");
            addFiles(leader, kept, 0, 2400);
            addFiles(leader, purged, 0, 160);
            leader.commit(new DeleteTopic(leader.nowMillis.get(), "purged"));
            LogRetention retention = leader.retention(1L << 30, 1 << 20, (deleted, isTooFull, then) -> then.run());

            for (int round = 0; round < 10; round++) {
                runRound(leader, retention);
            }

            HistoryFileSet files = leader.state.history().manifest().fileSet();
            assertThat(files.offloadedCount()).isEqualTo(2400);
            assertThat(files.offloadedBytes()).isEqualTo(2400L * FILE_BYTES);
            assertThat(files.hasOffloaded(purged)).isFalse();
            assertThat(leader.queues.historyUsage().of(kept).offloadedBytes()).isEqualTo(2400L * FILE_BYTES);
            assertThat(new LeaderFixture(store).state.history().manifest())
                    .isEqualTo(leader.state.history().manifest());
        }
    }

    /** After a loss of the store, a reset of the backup waits for this. */
    @Test
    void truncatedFilesAreDroppedEvenIfTheBackupNeverGetsTheirCommit() throws IOException {
        try (StateStore store = openStore()) {
            var leader = new LeaderFixture(store);
            int topicId = createTopic(leader, "lost");
            leader.commit(new ConfigureBackup(leader.nowMillis.get(), ConfigureBackup.Action.ENABLE, Duration.ZERO));
            addFiles(leader, topicId, 0, 16);
            truncate(leader, topicId, 8);

            runRound(leader, leader.retention(1L << 30, 1 << 20, (deleted, isTooFull, then) -> then.run()));

            assertThat(leader.state.history().manifest().fileSet().offloadedCount())
                    .isEqualTo(8);
        }
    }

    @Test
    void aLargeTruncationIsMeasuredExactlyForEachFile() throws IOException {
        try (StateStore store = openStore()) {
            var leader = new LeaderFixture(store);
            int topicId = createTopic(leader, "truncated");
            addFiles(leader, topicId, 0, 6000);
            truncate(leader, topicId, 5600);

            HistoryUsage usage = leader.queues.historyUsage();
            assertThat(usage.of(topicId).offloadedBytes()).isCloseTo(400L * FILE_BYTES, within(1000L));
            assertThat(leader.state.history().manifest().files().values())
                    .map(usage::retainedBytes)
                    .containsExactlyElementsOf(IntStream.range(0, 6000)
                            .mapToObj(file -> file < 5600 ? 0L : FILE_BYTES)
                            .toList());
        }
    }

    /** The queues have no messages, so their start is moved as by an import. The next command writes that. */
    private static void truncate(LeaderFixture leader, int topicId, int fileCount) {
        TopicView topic = leader.topics.topic(topicId).orElseThrow();
        for (int queueId = 0; queueId < QUEUES; queueId++) {
            leader.queues.startAt(
                    topic, queueId, (long) fileCount / QUEUES * MESSAGES_PER_FILE, leader.nowMillis.get());
        }
        leader.commit(new DeleteBefore(leader.nowMillis.get(), List.of()));
    }

    /** Logs the CPU time of each step, and the heap. Ten tebibytes take about this many files. */
    @Test
    @LongRun
    void commandsAndChecksDoNotVisitAllOf440000Files() throws IOException {
        int count = 440_000;
        try (StateStore store = openStore()) {
            var leader = new LeaderFixture(store);
            int topicId = createTopic(leader, "kept");
            addFiles(leader, topicId, 0, count);
            // The fixture's log visits all its entries to list the segments.
            List<LogEntry> entries = leader.raft.entries();
            leader.raft.replaceLog(List.of(entries.get(entries.size() - 1)));
            LogRetention retention = leader.retention(1L << 30, 1 << 20, (deleted, isTooFull, then) -> then.run());
            List<Long> jobMicros = new ArrayList<>();
            List<Long> roundMicros = new ArrayList<>();
            for (int job = 0; job < 200; job++) {
                int first = count + job * FILES_PER_JOB;
                jobMicros.add(cpuMicrosOf(() -> addFiles(leader, topicId, first, FILES_PER_JOB)));
                roundMicros.add(cpuMicrosOf(() -> runRound(leader, retention)));
            }
            // The rounds so far have examined almost a quarter of the files.
            truncate(leader, topicId, count / 8);
            List<Long> searchingMicros = cpuMicrosOfRounds(leader, retention);
            log.info("after a truncation, among the retained files roundMicros={}", searchingMicros);
            truncate(leader, topicId, count / 2);
            List<Long> droppingMicros = cpuMicrosOfRounds(leader, retention);
            log.info("after a truncation, among the deleted files roundMicros={}", droppingMicros);
            long heapBytes = liveHeapBytes();
            ReplicatedState[] loaded = new ReplicatedState[1];
            long loadMicros = cpuMicrosOf(() -> loaded[0] = ReplicatedState.of(store));
            log.info(
                    "large manifest files={} jobMicros={} roundMicros={} loadMicros={} heapMiB={}",
                    count,
                    jobMicros.stream().skip(20).mapToLong(Long::longValue).summaryStatistics(),
                    roundMicros.stream().skip(20).mapToLong(Long::longValue).summaryStatistics(),
                    loadMicros,
                    (liveHeapBytes() - heapBytes) >> 20);

            // CPU time does not depend on the machine's load, and loading visits every file.
            assertThat(loaded[0].history().manifest().fileSet().offloadedCount())
                    .isBetween(count - 2000, count + 2000);
            assertThat(searchingMicros.stream().sorted().toList().get(10)).isLessThan(loadMicros / 50);
            assertThat(droppingMicros.stream().sorted().toList().get(10)).isLessThan(loadMicros / 50);
            assertThat(jobMicros.stream().sorted().toList().get(100)).isLessThan(loadMicros / 100);
            assertThat(roundMicros.stream().sorted().toList().get(100)).isLessThan(loadMicros / 100);
        }
    }

    private StateStore openStore() throws IOException {
        return RocksStateStore.open(directory, 64 << 20, StateCorruptionPolicy.FAIL);
    }

    private static int createTopic(LeaderFixture leader, String name) {
        leader.raiseLevel(Feature.OFFLOADING.level());
        leader.commit(new SetOffloading(1, new Offloading(true, 0, 0)));
        leader.commit(new CreateTopic(leader.nowMillis.get(), name, QUEUES, Duration.ofDays(365)));
        return leader.topics.topic(name).orElseThrow().topicId();
    }

    private static void addFiles(LeaderFixture leader, int topicId, int first, int count) {
        long nowMillis = leader.nowMillis.get();
        for (int job = first; job < first + count; job += FILES_PER_JOB) {
            List<Long> ids = new ArrayList<>();
            long number = job / QUEUES;
            for (int queueId = 0; queueId < QUEUES; queueId++) {
                var extent = new HistoryExtent(
                        topicId,
                        queueId,
                        number * MESSAGES_PER_FILE,
                        (number + 1) * MESSAGES_PER_FILE,
                        1,
                        1,
                        nowMillis,
                        nowMillis,
                        nowMillis,
                        number * FILE_BYTES,
                        FILE_BYTES,
                        FILE_BYTES,
                        0,
                        0,
                        0);
                ids.add(leader.commit(new AddHistoryFile(nowMillis, FILE_BYTES, 0, 0, List.of(extent), true)));
            }
            long movedIndex = leader.queues.movedIndex();
            leader.commit(new CommitHistoryFiles(
                    nowMillis,
                    leader.queues.trimIndex(),
                    movedIndex,
                    Math.max(1, movedIndex),
                    ids,
                    List.of(),
                    Optional.empty()));
        }
    }

    private static void runRound(LeaderFixture leader, LogRetention retention) {
        leader.nowMillis.addAndGet(5000);
        retention.check();
    }

    private static List<Long> cpuMicrosOfRounds(LeaderFixture leader, LogRetention retention) {
        List<Long> micros = new ArrayList<>();
        for (int round = 0; round < 20; round++) {
            micros.add(cpuMicrosOf(() -> runRound(leader, retention)));
        }
        return micros;
    }

    private static long cpuMicrosOf(Runnable step) {
        long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        step.run();
        return (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before) / 1000;
    }

    private static long liveHeapBytes() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
