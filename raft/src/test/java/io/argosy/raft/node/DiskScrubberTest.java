package io.argosy.raft.node;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static io.argosy.raft.storage.TestStores.joinSingleMemberGroup;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.ScrubStatus;
import io.argosy.raft.SharedFiles;
import io.argosy.raft.StateMachine;
import io.argosy.raft.core.HardState;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.raft.storage.TestStores;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Damage in files that no reader touches is found, at a bounded rate, on virtual time. */
class DiskScrubberTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final String SEALED_SEGMENT = "00000000000000000001.log";
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    /** Two copies of a segment's header, then the records. */
    private static final int BOTH_HEADER_COPIES_BYTES = 8192;

    private final SplittableRandom random = new SplittableRandom(3);
    private final FaultyDisk disk = new FaultyDisk(random);
    private final TreeMap<String, String> stateFiles = new TreeMap<>();
    private DiskReplicaStore store = openStore();
    private long nowNanos = 77;
    private int corruptionReports;
    private List<String> corruptSharedFiles = List.of();

    private DiskReplicaStore openStore() {
        try {
            return TestStores.open(disk, DIRECTORY, TestStores.fsyncConfig(256 << 10), random);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Eight files of the log, 2 MB. */
    @BeforeEach
    void writeSampleLog() throws IOException {
        joinSingleMemberGroup(store, new UUID(1, 1));
        store.saveHardState(new HardState(4, Optional.of(new ReplicaId(2))));
        for (long index = 2; index < 202; index++) {
            byte[] payload = new byte[10_000];
            random.nextBytes(payload);
            appendAndSync(store, List.of(LogEntry.of(index, 4, EntryType.COMMAND, ByteBuffer.wrap(payload))));
        }
        store.runMaintenance();
        assertThat(disk.list(DIRECTORY)).contains(SEALED_SEGMENT);
    }

    private final class State implements StateMachine {

        @Override
        public SharedFiles sharedFiles() {
            return new SharedFiles() {
                @Override
                public List<String> corruptFiles() {
                    return corruptSharedFiles;
                }
            };
        }

        @Override
        public long durableAppliedIndex() {
            return 0;
        }

        @Override
        public void apply(List<LogEntry> entries) {}

        @Override
        public long snapshot(Path directory) {
            return 0;
        }

        @Override
        public void restore(Path directory) {}

        @Override
        public Optional<CheckedFile> verifyNextStateFile(String name) {
            return Optional.ofNullable(stateFiles.higherEntry(name))
                    .map(file -> new CheckedFile(
                            file.getKey(), 1000, Optional.of(file.getValue()).filter(v -> !v.isEmpty())));
        }
    }

    private DiskScrubber newScrubber(RaftConfig.ScrubConfig config) {
        return new DiskScrubber(
                store,
                new State(),
                config,
                () -> corruptionReports++,
                (action, done) -> {
                    try {
                        action.run();
                    } catch (IOException e) {
                        throw new AssertionError(e);
                    }
                    done.run();
                },
                nowNanos);
    }

    /** Steps until the given number of scrubs have finished. Returns the seconds that passed. */
    private long runScrubs(DiskScrubber scrub, long finished) throws IOException {
        long begun = nowNanos;
        while (scrub.status().completedPasses() < finished) {
            long wait = scrub.step(nowNanos);
            assertThat(wait).as("never stuck").isBetween(1L, Duration.ofDays(30).toNanos());
            nowNanos += wait;
        }
        return (nowNanos - begun) / SECOND;
    }

    @Test
    void intactStoreIsScrubbedWithoutWrites() throws IOException {
        long operations = disk.operationCount();

        DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.DEFAULT);
        runScrubs(scrub, 1);

        assertThat(disk.operationCount()).isEqualTo(operations);
        assertThat(scrub.status().corruptCount()).isZero();
        assertThat(scrub.status().totalBytes()).isGreaterThan(2_000_000);
        assertThat(scrub.status().doneBytes()).isEqualTo(scrub.status().totalBytes());
        assertThat(scrub.status().running()).isFalse();
    }

    @Test
    void firstScrubRunsAtTheRateLimitAndLaterOnesWaitForTheInterval() throws IOException {
        DiskScrubber scrub = newScrubber(new RaftConfig.ScrubConfig(Duration.ofHours(1), 300_000));

        long first = runScrubs(scrub, 1);
        long second = runScrubs(scrub, 2);
        long third = runScrubs(scrub, 3);

        assertThat(first).isBetween(6L, 9L);
        // From beginning to beginning.
        assertThat(first + second).isBetween(3600L, 3620L);
        assertThat(third).isBetween(3590L, 3610L);
    }

    @Test
    void scrubNeverExceedsTheRateLimit() throws IOException {
        for (long cap : new long[] {300_000, 700_000, 5_000_000}) {
            DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.NEVER);
            scrub.startPass(cap, nowNanos);

            long seconds = runScrubs(scrub, 1);

            // But for the last stretch, after which there is nothing to wait for.
            assertThat(seconds).isGreaterThanOrEqualTo(1_000_000L / cap);
        }
    }

    @Test
    void withoutAnIntervalScrubsAreManual() throws IOException {
        DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.NEVER);
        assertThat(scrub.step(nowNanos)).isEqualTo(Long.MAX_VALUE);

        scrub.startPass(0, nowNanos);
        runScrubs(scrub, 1);

        assertThat(scrub.step(nowNanos + Duration.ofDays(400).toNanos())).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void corruptEntryIsReportedOnceAndCountedWhenRepaired() throws IOException {
        disk.flipBits(DIRECTORY.resolve(SEALED_SEGMENT), BOTH_HEADER_COPIES_BYTES + 50_000, 1);
        DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.DEFAULT);

        runScrubs(scrub, 1);

        assertThat(corruptionReports).isEqualTo(1);
        assertThat(store.log().corruptRanges()).hasSize(1);
        ScrubStatus found = scrub.status();
        assertThat(found.corruptCount()).isEqualTo(1);
        assertThat(found.repairedCount()).isZero();
        assertThat(found.openIssues()).singleElement().asString().contains(SEALED_SEGMENT);
        store.log().truncateFrom(2);
        scrub.step(nowNanos);
        assertThat(scrub.status().openIssues()).isEmpty();
        assertThat(scrub.status().repairedCount()).isEqualTo(1);
    }

    /** Corruption that a read finds next to the requested entries would otherwise never be repaired. */
    @Test
    void corruptionFoundOutsideTheScrubIsAlsoReported() throws IOException {
        DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.DEFAULT);
        runScrubs(scrub, 1);
        disk.flipBits(DIRECTORY.resolve(SEALED_SEGMENT), BOTH_HEADER_COPIES_BYTES + 50_000, 1);

        store.log().verify();
        scrub.step(nowNanos);

        assertThat(store.log().corruptRanges()).hasSize(1);
        assertThat(corruptionReports).isEqualTo(1);
    }

    /** A header has two copies, so an ordinary read would not notice the loss of one. */
    @Test
    void segmentWithALostHeaderCopyIsRewritten() throws IOException {
        for (int position : new int[] {30, 4096 + 30}) {
            disk.flipBits(DIRECTORY.resolve(SEALED_SEGMENT), position, 4);
            DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.DEFAULT);

            runScrubs(scrub, 1);

            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().filesWithCorruptMetadata()).containsExactly(SEALED_SEGMENT);
            assertThat(corruptionReports).isEqualTo(1);
            assertThat(store.log().rangesToRepair().get(0).from()).isEqualTo(1);
            rewriteFirstFile();
            scrub.step(nowNanos);
            assertThat(scrub.status().openIssues()).isEmpty();
            assertThat(scrub.status().repairedCount()).isEqualTo(1);
            corruptionReports = 0;
        }
        store.close();
        store = openStore();
        assertThat(store.log().corruptRanges()).isEmpty();
        assertThat(store.log().lastIndex()).isEqualTo(201);
    }

    private void rewriteFirstFile() throws IOException {
        var range = store.log().rangesToRepair().get(0);
        try (var patch = store.beginReplacementSegment(range, 0)) {
            while (!patch.isComplete()) {
                patch.add(store.log().read(patch.nextIndex(), 1 << 20));
            }
            patch.seal();
            assertThat(store.insertSegment(patch)).isTrue();
        }
    }

    @Test
    void metadataFileIsRewrittenAfterAnyFlippedByte() throws IOException {
        for (String name : List.of("identity", "hardstate", "tailmark", "membership", "00000000000000000001.index")) {
            Path file = DIRECTORY.resolve(name);
            byte[] whole = disk.content(file);
            int[] parts = switch (name) {
                case "hardstate", "tailmark" -> new int[] {0, 27, 4096, 4096 + 27};
                case "membership" -> new int[] {0, 27, 8192, 8192 + 27};
                default -> new int[] {0, whole.length / 2, whole.length - 1};
            };
            for (int at : parts) {
                disk.flipBits(file, at, 1 << random.nextInt(8));
                DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.DEFAULT);

                runScrubs(scrub, 1);

                assertThat(scrub.status().repairedCount())
                        .as(name + " at " + at)
                        .isEqualTo(1);
                assertThat(scrub.status().openIssues()).isEmpty();
                DiskScrubber again = newScrubber(RaftConfig.ScrubConfig.DEFAULT);
                runScrubs(again, 1);
                assertThat(again.status().corruptCount()).as(name + " at " + at).isZero();
            }
        }
        HardState vote = store.hardState();
        store.close();
        store = openStore();
        assertThat(store.hardState()).isEqualTo(vote);
        assertThat(store.log().corruptRanges()).isEmpty();
    }

    /** An older version of a file passes every checksum. */
    @Test
    void voteFileReplacedByAnOlderVersionIsRewritten() throws IOException {
        Path file = DIRECTORY.resolve("hardstate");
        byte[] older = disk.content(file);
        store.saveHardState(new HardState(9, Optional.of(new ReplicaId(1))));
        byte[] newer = disk.content(file);
        for (int i = 0; i < older.length; i++) {
            disk.flipBits(file, i, older[i] ^ newer[i]);
        }

        runScrubs(newScrubber(RaftConfig.ScrubConfig.DEFAULT), 1);
        store.close();
        store = openStore();

        assertThat(store.hardState()).isEqualTo(new HardState(9, Optional.of(new ReplicaId(1))));
    }

    @Test
    void corruptStateFileIsReportedUntilASnapshotReplacesIt() throws IOException {
        stateFiles.put("000012.sst", "");
        stateFiles.put("000034.sst", "block checksum mismatch");
        DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.DEFAULT);

        runScrubs(scrub, 1);

        assertThat(scrub.status().corruptCount()).isEqualTo(1);
        assertThat(scrub.status().openIssues()).containsExactly("000034.sst: block checksum mismatch");
        scrub.abortPassAfterSnapshotInstall(nowNanos);
        scrub.startPass(0, nowNanos);
        assertThat(scrub.status().openIssues()).isEmpty();
        assertThat(scrub.status().repairedCount()).isEqualTo(1);
    }

    @Test
    void truncationDuringAScrubIsNotCorruption() throws IOException {
        DiskScrubber scrub = newScrubber(new RaftConfig.ScrubConfig(Duration.ofHours(1), 100_000));
        scrub.step(nowNanos);
        for (int i = 0; i < 40; i++) {
            nowNanos += SECOND;
            scrub.step(nowNanos);
            if (i % 5 == 4) {
                store.log().truncateFrom(store.log().lastIndex() - 20);
                append(store.log().lastIndex() + 1);
            }
            if (i % 7 == 6) {
                store.log().trim(i);
            }
        }
        runScrubs(scrub, 2);

        assertThat(store.log().corruptRanges()).isEmpty();
        assertThat(scrub.status().corruptCount()).isZero();
    }

    private void append(long index) throws IOException {
        appendAndSync(store, List.of(LogEntry.of(index, 5, EntryType.COMMAND, ByteBuffer.wrap(new byte[9000]))));
    }

    /** A sector that cannot be read any more is damage, not the end of the replica. */
    @Test
    void unreadableSectorIsCorruption() throws IOException {
        disk.makeUnreadable(DIRECTORY.resolve(SEALED_SEGMENT), BOTH_HEADER_COPIES_BYTES + 70_000, 512);
        DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.DEFAULT);

        runScrubs(scrub, 1);

        assertThat(store.log().corruptRanges()).isNotEmpty();
        assertThat(store.log().corruptRanges().get(0).file()).isEqualTo(SEALED_SEGMENT);
        assertThat(store.log().read(2, 1)).hasSize(1);
    }

    @Test
    void corruptSharedFilesAreCountedOnceAndLeftToTheApplication() throws IOException {
        DiskScrubber scrub = newScrubber(RaftConfig.ScrubConfig.DEFAULT);
        corruptSharedFiles = List.of("history/a", "history/b");
        runScrubs(scrub, 2);
        assertThat(scrub.status().corruptCount()).isEqualTo(2);

        corruptSharedFiles = List.of("history/b");
        scrub.step(nowNanos);

        assertThat(scrub.status().corruptCount()).isEqualTo(2);
        assertThat(scrub.status().repairedCount()).isEqualTo(1);
        assertThat(scrub.status().openIssues()).singleElement().asString().contains("history/b");
        assertThat(corruptionReports).isZero();
    }
}
