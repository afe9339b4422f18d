package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.joinSingleMemberGroup;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.HardState;
import io.argosy.raft.storage.FaultyDisk.PowerLostException;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The store against a list, with power failures at every point (R2 to R5, R20, R23, R33, R38). */
class CrashTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final UUID GROUP = new UUID(7, 7);

    /** The bounds of the store's contents after a crash. */
    private record AllowedStates(List<LogEntry> syncedEntries, List<LogEntry> writtenEntries) {}

    /** One run: a store, the list it is compared with, and the disk that fails below it. */
    @SuppressWarnings("NullAway.Init") // Opened as the first step of each story.
    private static final class Run {
        final Random random;
        final RaftConfig.StorageConfig config;
        final Supplier<UUID> uuids;
        FaultyDisk disk;
        DiskReplicaStore store;
        Membership membership;

        /** {@code entries.get(0)} is index 1; trimmed ones stay in the list. */
        List<LogEntry> syncedEntries = new ArrayList<>();

        List<LogEntry> writtenEntries = new ArrayList<>();
        /** The other state that a crash may leave, while a truncation runs. */
        Optional<List<LogEntry>> truncatedEntries = Optional.empty();

        long firstIndexMin = 1;
        long firstIndexMax = 1;
        HardState savedHardState = HardState.INITIAL;
        HardState pendingHardState = HardState.INITIAL;
        long term = 1;
        int crashCount;
        int corruptionCount;

        Run(long seed, long segmentBytes) throws IOException {
            random = new Random(seed);
            config = TestStores.fsyncConfig(segmentBytes);
            uuids = () -> new UUID(random.nextLong(), random.nextLong());
            disk = new FaultyDisk(random);
        }

        void open() throws IOException {
            store = DiskReplicaStore.openWithoutMaintenanceThread(disk, DIRECTORY, config, uuids);
        }

        void joinGroup() throws IOException {
            membership = joinSingleMemberGroup(store, GROUP);
            LogEntry first = LogEntry.of(1, 0, EntryType.CONFIG, membership.encode());
            writtenEntries.add(first);
            syncedEntries.add(first);
        }

        void append(int count, int bytesMax) throws IOException {
            List<LogEntry> batch = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                if (random.nextInt(20) == 0) {
                    term++;
                }
                byte[] payload = new byte[random.nextInt(bytesMax)];
                if (random.nextBoolean()) {
                    random.nextBytes(payload);
                }
                batch.add(LogEntry.of(writtenEntries.size() + 1L, term, EntryType.COMMAND, ByteBuffer.wrap(payload)));
                writtenEntries.add(batch.get(i));
            }
            store.log().append(batch);
        }

        void sync() throws IOException {
            store.log().sync();
            syncedEntries = new ArrayList<>(writtenEntries);
        }

        void truncateFrom(long index) throws IOException {
            List<LogEntry> after = new ArrayList<>(writtenEntries.subList(0, (int) index - 1));
            truncatedEntries = Optional.of(after);
            store.log().truncateFrom(index);
            writtenEntries = after;
            syncedEntries = new ArrayList<>(after);
            truncatedEntries = Optional.empty();
            term++;
        }

        void trim(long index) throws IOException {
            firstIndexMax = Math.max(firstIndexMax, Math.min(index, syncedEntries.size()) + 1);
            store.log().trim(index);
            firstIndexMin = store.log().firstIndex();
        }

        void saveHardState() throws IOException {
            pendingHardState =
                    new HardState(savedHardState.term() + 1, Optional.of(new ReplicaId(random.nextInt(9) + 1)));
            store.saveHardState(pendingHardState);
            savedHardState = pendingHardState;
        }

        void randomStep() throws IOException {
            switch (random.nextInt(12)) {
                case 0 -> saveHardState();
                case 1 -> {
                    if (writtenEntries.size() > store.log().firstIndex() + 1) {
                        long span = writtenEntries.size() - store.log().firstIndex();
                        truncateFrom(writtenEntries.size() - (long) (span * Math.pow(random.nextDouble(), 3)));
                    }
                }
                case 2 -> trim(random.nextInt(syncedEntries.size() + 1));
                case 3, 4 -> store.runMaintenance();
                case 5 -> append(1 + random.nextInt(3), 2000);
                case 6 -> checkAgainstModel(new AllowedStates(writtenEntries, writtenEntries));
                default -> {
                    append(1 + random.nextInt(4), 3000);
                    sync();
                }
            }
        }

        /** Power fails, the machine starts again, perhaps several times; then the store is compared with the list. */
        void crash() throws IOException {
            restartOn(disk.crash());
        }

        /** As {@link #crash}, but only the process dies, and the page cache survives. */
        void kill() throws IOException {
            restartOn(disk.afterProcessCrash());
        }

        private void restartOn(FaultyDisk survivor) throws IOException {
            crashCount++;
            disk = survivor;
            while (true) {
                try {
                    if (random.nextInt(3) == 0) {
                        disk.losePowerAt(1 + random.nextInt(6));
                    }
                    open();
                    if (disk.powerLost()) {
                        throw new PowerLostException();
                    }
                    disk.losePowerAt(Long.MAX_VALUE / 2);
                    break;
                } catch (PowerLostException e) {
                    disk = disk.crash();
                }
            }
            assertThat(store.hardState()).isIn(savedHardState, pendingHardState);
            savedHardState = store.hardState();
            RaftLog log = store.log();
            AllowedStates before = new AllowedStates(syncedEntries, writtenEntries);
            if (truncatedEntries.isPresent() && (log.lastIndex() < syncedEntries.size() || !matches(log, before))) {
                before = new AllowedStates(truncatedEntries.get(), truncatedEntries.get());
            }
            checkAgainstModel(before);
            assertThat(log.firstIndex()).isBetween(firstIndexMin, firstIndexMax);
            firstIndexMin = log.firstIndex();
            writtenEntries = new ArrayList<>(before.writtenEntries().subList(0, (int) log.lastIndex()));
            truncatedEntries = Optional.empty();
            if (!log.corruptRanges().isEmpty()) {
                // Nothing acknowledged is in there: a leader would send it again.
                corruptionCount++;
                long from = log.corruptRanges().get(0).fromIndex();
                assertThat(from).isGreaterThan(before.syncedEntries().size());
                log.truncateFrom(from);
                writtenEntries = new ArrayList<>(writtenEntries.subList(0, (int) from - 1));
                assertThat(log.corruptRanges()).isEmpty();
            }
            syncedEntries = new ArrayList<>(writtenEntries);
            checkAgainstModel(new AllowedStates(writtenEntries, writtenEntries));
            term += 2;
        }

        private boolean matches(RaftLog log, AllowedStates allowed) throws IOException {
            for (long i = log.firstIndex(); i <= log.lastIndex(); i++) {
                if (i > allowed.writtenEntries().size()
                        || !entryMatches(log, i, allowed.writtenEntries().get((int) i - 1), false)) {
                    return false;
                }
            }
            return true;
        }

        void checkAgainstModel(AllowedStates allowed) throws IOException {
            RaftLog log = store.log();
            assertThat(log.lastIndex()).isBetween((long) allowed.syncedEntries().size(), (long)
                    allowed.writtenEntries().size());
            for (long i = log.firstIndex(); i <= log.lastIndex(); i++) {
                LogEntry expected = allowed.writtenEntries().get((int) i - 1);
                assertThat(entryMatches(
                                log, i, expected, i <= allowed.syncedEntries().size()))
                        .as("entry %d", i)
                        .isTrue();
            }
            for (long i = log.firstIndex(); i <= log.lastIndex(); ) {
                List<LogEntry> run = readableEntries(log, i);
                for (LogEntry entry : run) {
                    assertThat(entry.index()).isEqualTo(i);
                    assertThat(entry.payload())
                            .isEqualTo(allowed.writtenEntries().get((int) i - 1).payload());
                    i++;
                }
                i += run.isEmpty() ? 1 : 0;
            }
            if (log.corruptRanges().isEmpty()) {
                for (long i = log.firstIndex() - 1; i <= log.lastIndex(); i++) {
                    long index = i;
                    long found = log.terms().stream()
                            .filter(t -> t.firstIndex() <= index)
                            .reduce((a, b) -> b)
                            .orElseThrow()
                            .term();
                    long expected = i == 0
                            ? 0
                            : allowed.writtenEntries().get((int) i - 1).term();
                    assertThat(found).as("term of %d", i).isEqualTo(expected);
                }
            }
            assertThat(store.restoredState(0).membership().orElseThrow().membership())
                    .isEqualTo(membership);
        }

        private static List<LogEntry> readableEntries(RaftLog log, long index) throws IOException {
            try {
                return log.read(index, 20_000);
            } catch (CorruptEntryException e) {
                return List.of();
            }
        }

        private static boolean entryMatches(RaftLog log, long index, LogEntry expected, boolean mustBeThere)
                throws IOException {
            try {
                LogEntry found = log.read(index, 1).get(0);
                return found.index() == index
                        && found.term() == expected.term()
                        && found.type() == expected.type()
                        && found.payload().equals(expected.payload());
            } catch (CorruptEntryException e) {
                return !mustBeThere;
            }
        }
    }

    @Test
    @Tag("R20")
    @Tag("R38")
    void logMatchesAModelThroughRandomStepsAndCrashes() throws IOException {
        int crashes = 0;
        int damaged = 0;
        int runs = 0;
        for (long seed = 0; seed < 600; seed++) {
            if (!CaseSampler.includes(seed, 9)) {
                continue;
            }
            runs++;
            Run run = new Run(seed, (12 + seed % 5 * 9) << 10);
            if (seed % 7 < 3) {
                run.disk.enableDirectWrites(OptionalInt.of(1024 << seed % 7));
            }
            try {
                run.open();
                run.joinGroup();
                for (int step = 0; step < 60; step++) {
                    if (run.random.nextInt(12) == 0) {
                        run.disk.losePowerAt(1 + run.random.nextInt(8));
                    }
                    try {
                        run.randomStep();
                    } catch (PowerLostException e) {
                        run.crash();
                    }
                    if (run.random.nextInt(25) == 0) {
                        run.crash();
                    }
                }
                run.disk.losePowerAt(Long.MAX_VALUE / 2);
                run.store.close();
                run.open();
                run.checkAgainstModel(new AllowedStates(run.writtenEntries, run.writtenEntries));
                assertThat(run.store.log().corruptRanges()).isEmpty();
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
            crashes += run.crashCount;
            damaged += run.corruptionCount;
        }
        assertThat(crashes).isGreaterThan(runs * 5 / 3);
        assertThat(damaged).isPositive();
    }

    /** Runs the same sequence with a power failure at its first, second, third ... operation. */
    @Test
    @Tag("R38")
    void survivesAPowerFailureInEveryOperation() throws IOException {
        for (int variant = 0; variant < 4; variant++) {
            if (!CaseSampler.includes(variant, 4)) {
                continue;
            }
            boolean finished = false;
            for (int failAt = 1; !finished; failAt++) {
                Run run = new Run(variant * 10_000L + failAt, 20 << 10);
                run.open();
                run.joinGroup();
                run.disk.losePowerAt(failAt);
                try {
                    for (int i = 0; i < 12; i++) {
                        run.append(2, 2500);
                        run.sync();
                        if (i % 4 == 3) {
                            run.store.runMaintenance();
                        }
                    }
                    run.saveHardState();
                    run.truncateFrom(run.writtenEntries.size() - 1);
                    run.append(1, 100);
                    run.sync();
                    run.truncateFrom(run.writtenEntries.size() - 12);
                    run.append(3, 100);
                    run.sync();
                    run.trim(6);
                    run.append(6, 3000);
                    run.sync();
                    run.trim(12);
                    run.saveHardState();
                    finished = true;
                } catch (PowerLostException e) {
                    run.crash();
                    run.append(3, 500);
                    run.sync();
                    run.checkAgainstModel(new AllowedStates(run.writtenEntries, run.writtenEntries));
                }
            }
        }
    }

    /** Appends of all alignments, direct and buffered, synced and not, cut at each operation by a crash or a kill. */
    @Test
    @Tag("R63")
    void directAppendsSurviveAPowerFailureOrAKillInEveryOperation() throws IOException {
        long directWrites = 0;
        for (int variant = 0; variant < 12; variant++) {
            if (!CaseSampler.includes(variant, 3)) {
                continue;
            }
            boolean finished = false;
            for (int failAt = 1; !finished; failAt++) {
                Run run = new Run(variant * 10_000L + failAt, 96 << 10);
                run.disk.enableDirectWrites(OptionalInt.of(1024 << variant % 4));
                run.open();
                run.joinGroup();
                run.disk.losePowerAt(failAt);
                try {
                    for (int i = 0; i < 10; i++) {
                        run.append(3, 9000);
                        if (i % 3 != 1) {
                            run.sync();
                        }
                    }
                    finished = true;
                } catch (PowerLostException e) {
                    if (variant < 8) {
                        run.crash();
                    } else {
                        run.kill();
                    }
                    run.append(3, 9000);
                    run.sync();
                    run.crash();
                }
                directWrites += run.disk.directWriteCount();
            }
        }
        assertThat(directWrites).isGreaterThan(LongRun.ENABLED ? 500 : 166);
    }

    @Test
    @Tag("R4")
    void storeCreationAndGroupJoinAreAtomicAtEveryCrashPoint() throws IOException {
        for (int seed = 0; seed < 10; seed++) {
            boolean finished = false;
            for (int failAt = 1; !finished; failAt++) {
                Run run = new Run(seed * 1000L + failAt, 20 << 10);
                run.disk.losePowerAt(failAt);
                Optional<UUID> uuid = Optional.empty();
                boolean adopted = false;
                try {
                    run.open();
                    uuid = Optional.of(run.store.storeUuid());
                    run.joinGroup();
                    adopted = true;
                    run.store.close();
                    finished = true;
                } catch (PowerLostException e) {
                    assertThat(failAt).isLessThan(200);
                }
                run.disk = run.disk.crash();
                run.open();
                uuid.ifPresent(u -> assertThat(run.store.storeUuid()).isEqualTo(u));
                assertThat(run.store.groupUuid()).isIn(Optional.empty(), Optional.of(GROUP));
                if (adopted) {
                    assertThat(run.store.groupUuid()).contains(GROUP);
                }
                RaftLog log = run.store.log();
                if (log.corruptRanges().isEmpty()) {
                    assertThat(log.lastIndex()).isEqualTo(run.store.groupUuid().isPresent() ? 1 : 0);
                    Membership membership = joinSingleMemberGroup(run.store, GROUP);
                    var restored = run.store.restoredState(0).membership().orElseThrow();
                    assertThat(restored.membership()).isEqualTo(membership);
                    assertThat(log.lastIndex()).isEqualTo(1);
                }
            }
        }
    }

    /** Guards the disk: a store that never forces must lose data, else these tests prove nothing. */
    @Test
    void simulatedDiskLosesUnsyncedWritesInACrash() throws IOException {
        int lost = 0;
        for (int seed = 0; seed < 200; seed++) {
            FaultyDisk disk = new FaultyDisk(new Random(seed));
            Path file = DIRECTORY.resolve("naive");
            byte[] bytes = new byte[64 * 1024];
            new SplittableRandom(seed).nextBytes(bytes);
            try (Disk.DiskFile open = disk.open(file, true)) {
                open.write(new ByteBuffer[] {ByteBuffer.wrap(bytes)}, 1, 0);
            }
            FaultyDisk after = disk.crash();
            if (!after.exists(file) || !ByteBuffer.wrap(after.content(file)).equals(ByteBuffer.wrap(bytes))) {
                lost++;
            }
        }
        assertThat(lost).isGreaterThan(150);
    }
}
