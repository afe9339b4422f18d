package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode;
import io.argosy.raft.storage.TestFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Log that is damaged or missing on one replica comes back from the others (R32, D2). */
@Tag("R32")
class RepairTest {

    @TempDir
    private Path directory = Path.of(".");

    private Replicas threeReplicas() {
        return Replicas.inMemory(directory, 3, new MemoryNetwork())
                .storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 64 << 10, 1L << 30));
    }

    private static void write(Replicas replicas, int count) {
        replicas.commit("first");
        replicas.commitFiller("", count);
    }

    private List<Path> segments(Replicas replicas, int number) throws IOException {
        try (Stream<Path> files = Files.list(replicas.directoryOf(Replicas.id(number)))) {
            return files.filter(f -> f.toString().endsWith(".log")).sorted().toList();
        }
    }

    private static void awaitRepaired(RaftNode node, RaftNode like) {
        await().until(() -> node.status().corruptRanges().isEmpty()
                && node.status().catchup().isEmpty()
                && logsMatch(node, like));
    }

    /** The replica finds no damage at its next start, and may lead. */
    private static void assertIntactAfterRestart(Replicas replicas, int id) throws Exception {
        replicas.stop(id);
        RaftServer node = replicas.start(id);
        assertThat(node.status().corruptRanges()).isEmpty();
        awaitRepaired(node, replicas.node(replicas.leader()));
    }

    /** Every entry can be read, and is the same. */
    private static boolean logsMatch(RaftNode node, RaftNode like) {
        long last = like.status().commitIndex();
        if (node.status().commitIndex() < last
                || node.status().firstIndex() > like.status().firstIndex()) {
            return false;
        }
        long index = Math.max(like.status().firstIndex(), node.status().firstIndex());
        while (index <= last) {
            try {
                LogEntry here = node.log().readBlocking(index, 1).get(0);
                LogEntry there = like.log().readBlocking(index, 1).get(0);
                if (here.term() != there.term() || !here.payload().equals(there.payload())) {
                    return false;
                }
            } catch (RaftNode.CorruptEntryException | RaftNode.TrimmedException e) {
                return false;
            }
            index++;
        }
        return true;
    }

    /** In the head of the file, in a payload, in the head of a record, near the end. */
    @ParameterizedTest
    @ValueSource(longs = {100, 20_000, 8192 + 20, 60_000})
    void corruptSegmentIsRewrittenFromPeers(long position) throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            write(replicas, 120);
            int hurt = replicas.follower();
            replicas.stop(hurt);
            Path file = segments(replicas, hurt).get(1);
            TestFiles.flipByte(file, position);
            if (position == 100) {
                TestFiles.flipByte(file, position + 4096); // both copies
            }
            try (Stream<Path> indexes = Files.list(replicas.directoryOf(Replicas.id(hurt)))) {
                for (Path index :
                        indexes.filter(f -> f.toString().endsWith(".index")).toList()) {
                    Files.delete(index);
                }
            }

            RaftServer node = replicas.start(hurt);

            awaitRepaired(node, replicas.node(replicas.leader()));
            assertIntactAfterRestart(replicas, hurt);
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    /** Damage in files that no reader touches, while the replica runs. */
    @Test
    void corruptionAtRestInAnyFileIsFoundByAScrubAndRepaired() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            // What a follower gets at once lies in one file, however large.
            for (int file = 0; file < 4; file++) {
                write(replicas, 40);
            }
            int hurt = replicas.follower();
            RaftServer node = replicas.node(hurt);
            RaftServer leader = replicas.node(replicas.leader());
            await().until(() -> node.status().appliedIndex() > 160);
            await().until(() -> node.scrubStatus().completedPasses() == 1);
            Path data = replicas.directoryOf(Replicas.id(hurt));
            List<Path> logs = segments(replicas, hurt);
            TestFiles.flipByte(logs.get(0), 30_000); // a payload
            TestFiles.flipByte(logs.get(1), 100); // one copy of a header
            TestFiles.flipByte(logs.get(2), 8192 + 20); // the head of a record
            TestFiles.flipByte(logs.get(logs.size() - 1), 8192 + 200); // in the file that is written
            TestFiles.flipByte(data.resolve("identity"), 20);
            TestFiles.flipByte(data.resolve("hardstate"), 4096 + 20);
            TestFiles.flipByte(data.resolve(logs.get(0).getFileName().toString().replace(".log", ".index")), 40);

            node.scrub(100 << 20);

            await().until(() -> node.scrubStatus().completedPasses() == 2
                    && node.scrubStatus().openIssues().isEmpty());
            awaitRepaired(node, leader);
            assertThat(node.scrubStatus().corruptCount()).isGreaterThanOrEqualTo(5);
            assertThat(node.scrubStatus().repairedCount())
                    .isEqualTo(node.scrubStatus().corruptCount());
            assertThat(replicas.exitCodes).isEmpty();
            replicas.stop(hurt);
            RaftServer again = replicas.start(hurt);
            await().until(() -> again.scrubStatus().completedPasses() == 1);
            assertThat(again.scrubStatus().corruptCount()).isZero();
            awaitRepaired(again, leader);
        }
    }

    @Test
    void missingSegmentIsRestored() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            write(replicas, 120);
            int hurt = replicas.follower();
            replicas.stop(hurt);
            Files.delete(segments(replicas, hurt).get(1));

            RaftServer node = replicas.start(hurt);

            awaitRepaired(node, replicas.node(replicas.leader()));
        }
    }

    /** The term of the entry before the log is lost with the header. */
    @Test
    void firstSegmentIsRestoredWithoutAnyHeader() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            write(replicas, 120);
            int hurt = replicas.follower();
            replicas.stop(hurt);
            Path first = segments(replicas, hurt).get(0);
            TestFiles.flipByte(first, 100);
            TestFiles.flipByte(first, 100 + 4096);

            RaftServer node = replicas.start(hurt);

            awaitRepaired(node, replicas.node(replicas.leader()));
            assertIntactAfterRestart(replicas, hurt);
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    @Test
    void activeSegmentIsRepairedDuringAppends() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            write(replicas, 10);
            int hurt = replicas.follower();
            replicas.stop(hurt);
            TestFiles.flipByte(segments(replicas, hurt).get(0), 12_000);

            RaftServer node = replicas.start(hurt);
            write(replicas, 10);

            awaitRepaired(node, replicas.node(replicas.leader()));
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    /** Returns the index up to which all was committed, once the replica has applied it. */
    private static long writeUntilApplied(Replicas replicas, int count, int by) {
        write(replicas, count);
        long all = replicas.node(replicas.leader()).status().commitIndex();
        await().until(() -> replicas.node(by).status().appliedIndex() >= all);
        return all;
    }

    /** Damages the first file of the log, which the other replicas trim while this one is down. */
    private RaftServer restartCorrupted(Replicas replicas, int hurt, long... positions) throws Exception {
        replicas.stop(hurt);
        for (long position : positions) {
            TestFiles.flipByte(segments(replicas, hurt).get(0), position);
        }
        trimTo(replicas, 60);
        return replicas.start(hurt);
    }

    /** The state must apply the entry, and no replica has it any more. */
    @Test
    void replicaGetsASnapshotIfAllPeersTrimmedItsCorruptEntry() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            int hurt = replicas.follower();
            long all = writeUntilApplied(replicas, 150, hurt);

            RaftServer node = restartCorrupted(replicas, hurt, 12_000);

            await().until(() -> node.status().appliedIndex() >= all
                    && node.status().catchup().isEmpty());
            assertThat(node.status().lastIndex()).isGreaterThanOrEqualTo(all);
            replicas.machine(hurt).makeDurable();
            node.trim(60);
            await().until(() -> node.status().corruptRanges().isEmpty());
            replicas.commit("last");
            replicas.awaitCommands(commands -> commands.contains("last"));
            assertThat(replicas.machine(hurt).commands())
                    .isEqualTo(replicas.machine(replicas.leader()).commands());
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    /** The state has already applied the first of two damaged entries of a file. */
    @Test
    void stateMachineBlockedByAnotherCorruptEntryGetsASnapshot() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            int hurt = replicas.follower();
            writeUntilApplied(replicas, 10, hurt);
            replicas.machine(hurt).makeDurable();
            long all = writeUntilApplied(replicas, 150, hurt);

            RaftServer node = restartCorrupted(replicas, hurt, 12_000, 50_000);

            await().until(() -> node.status().appliedIndex() >= all);
            replicas.machine(hurt).makeDurable();
            await().until(() -> node.status().corruptRanges().isEmpty());
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    /** The state covers the damaged entry; what is still needed of its file stays. */
    @Test
    void corruptEntryIsSkippedIfAllPeersTrimmedIt() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            int hurt = replicas.follower();
            long all = writeUntilApplied(replicas, 150, hurt);
            replicas.machine(hurt).makeDurable();
            replicas.machine(hurt).retainFrom(20);

            RaftServer node = restartCorrupted(replicas, hurt, 12_000);

            await().until(() -> node.status().corruptRanges().isEmpty()
                    && node.status().appliedIndex() >= all
                    && !node.status().backfilling());
            assertThat(node.log().readBlocking(20, 1).get(0).index()).isEqualTo(20);
            replicas.commit("last");
            replicas.awaitCommands(commands -> commands.contains("last"));
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    private static void trimTo(Replicas replicas, long index) {
        for (int number : replicas.runningIds()) {
            RaftNode node = replicas.node(number);
            await().until(() -> node.status().appliedIndex() >= index + 60);
            replicas.machine(number).makeDurable();
            node.trim(index);
            await().until(() -> node.status().firstIndex() > 1);
        }
    }

    @Test
    void replicaBackfillsEntriesBelowItsSnapshot() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            int behind = replicas.follower();
            replicas.stop(behind);
            write(replicas, 150);
            trimTo(replicas, 60);
            RaftServer leader = replicas.node(replicas.leader());
            replicas.machine(behind).retainFrom(leader.status().firstIndex());

            RaftServer node = replicas.start(behind);

            awaitRepaired(node, leader);
            assertThat(node.status().firstIndex()).isEqualTo(leader.status().firstIndex());
            assertThat(node.status().backfilling()).isFalse();
            replicas.machine(behind).makeDurable();
            assertIntactAfterRestart(replicas, behind);
            assertThat(replicas.exitCodes).isEmpty();
        }
    }

    @Test
    void membershipWhoseEntryIsLostStaysInEffectWhileItIsRepaired() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            write(replicas, 10);
            int hurt = replicas.follower();
            assertThat(replicas.node(replicas.leader())
                            .operations()
                            .changeFlushMode(RaftConfig.FlushMode.ASYNC)
                            .join())
                    .isInstanceOf(RaftAdminResult.Done.class);
            write(replicas, 10);
            long all = replicas.node(replicas.leader()).status().commitIndex();
            await().until(() -> replicas.node(hurt).status().commitIndex() >= all);
            assertThat(replicas.node(hurt).status().membership().orElseThrow().isAsync())
                    .isTrue();
            replicas.stop(hurt);
            List<Path> files = segments(replicas, hurt);
            Path last = files.get(files.size() - 1);
            TestFiles.flipByte(last, 100);
            TestFiles.flipByte(last, 100 + 4096);
            RaftServer node = replicas.start(hurt);
            assertThat(node.status().membership().orElseThrow().isAsync())
                    .as("damaged")
                    .isTrue();
            awaitRepaired(node, replicas.node(replicas.leader()));
            assertThat(node.status().membership().orElseThrow().isAsync())
                    .as("repaired")
                    .isTrue();
        }
    }

    /** Power was lost while the entry was written, and the disk has what followed it in the same write. */
    @Test
    void membershipFromASnapshotAppliesOnceItsEntryIsSkipped() throws Exception {
        try (Replicas replicas = threeReplicas().bootstrapped()) {
            int hurt = replicas.follower();
            replicas.stop(hurt);
            // One large file: so no later file's header names the membership of the entry.
            replicas.storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 8 << 20, 1L << 30));
            replicas.start(hurt);
            writeUntilApplied(replicas, 10, hurt);
            Path beside = replicas.directoryOf(Replicas.id(hurt)).resolve("membership");
            byte[] recordedBefore = Files.readAllBytes(beside);
            assertThat(replicas.node(replicas.leader())
                            .operations()
                            .changeFlushMode(RaftConfig.FlushMode.ASYNC)
                            .join())
                    .isInstanceOf(RaftAdminResult.Done.class);
            long all = writeUntilApplied(replicas, 150, hurt);
            byte[] change = bytesOf(
                    replicas.node(hurt).status().membership().orElseThrow().encode());
            replicas.stop(hurt);
            Files.write(beside, recordedBefore);
            Path file = segments(replicas, hurt).get(0);
            int at = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1)
                    .indexOf(new String(change, StandardCharsets.ISO_8859_1), 8192); // the header names memberships too
            TestFiles.flipByte(file, at + 20);
            trimTo(replicas, 60);

            replicas.storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 64 << 10, 1L << 30));
            RaftServer node = replicas.start(hurt);
            await().until(() -> node.status().appliedIndex() >= all);
            replicas.machine(hurt).retainFrom(61);
            replicas.machine(hurt).makeDurable();
            // The file that follows the damaged one names the membership that was known when it was begun, so it is
            // rewritten too.
            write(replicas, 60);
            await().until(() -> node.status().corruptRanges().isEmpty());
            assertThat(node.status().membership().orElseThrow().isAsync())
                    .as("left out")
                    .isTrue();
        }
    }

    private static byte[] bytesOf(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }
}
