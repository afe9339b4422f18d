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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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

    private Replicas replicas;

    @BeforeEach
    void bootstrap() throws IOException {
        replicas = Replicas.inMemory(directory, 3, new MemoryNetwork())
                .storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 64 << 10, 1L << 30));
        replicas.bootstrapped();
    }

    @AfterEach
    void close() {
        replicas.close();
    }

    private void commitCommands(int count) {
        replicas.commit("first");
        replicas.commitPaddedCommands("", count);
    }

    private List<Path> segments(int number) throws IOException {
        return files(number, ".log");
    }

    private List<Path> files(int number, String suffix) throws IOException {
        return TestFiles.list(replicas.directoryOf(Replicas.id(number))).stream()
                .filter(file -> file.toString().endsWith(suffix))
                .toList();
    }

    private void enableAsyncFlush() {
        var operations = replicas.leaderNode().operations();
        assertThat(operations.changeFlushMode(RaftConfig.FlushMode.ASYNC).join())
                .isInstanceOf(RaftAdminResult.Done.class);
    }

    private static boolean isAsync(RaftNode node) {
        return node.status().membership().orElseThrow().usesAsyncFlush();
    }

    private void awaitRepaired(RaftNode node, RaftNode like) {
        replicas.awaitCatchUp(() -> node.status().corruptRanges().isEmpty()
                && node.status().catchup().isEmpty()
                && logsMatch(node, like));
    }

    /** The replica finds no damage at its next start, and may lead. */
    private void assertIntactAfterRestart(int id) throws Exception {
        replicas.stop(id);
        RaftServer node = replicas.start(id);
        assertThat(node.status().corruptRanges()).isEmpty();
        awaitRepaired(node, replicas.leaderNode());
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
        commitCommands(120);
        int follower = replicas.follower();
        replicas.stop(follower);
        Path file = segments(follower).get(1);
        TestFiles.flipByte(file, position);
        if (position == 100) {
            TestFiles.flipByte(file, position + 4096); // both copies
        }
        for (Path index : files(follower, ".index")) {
            Files.delete(index);
        }

        RaftServer node = replicas.start(follower);

        awaitRepaired(node, replicas.leaderNode());
        assertIntactAfterRestart(follower);
        assertThat(replicas.exitCodes).isEmpty();
    }

    /** Damage in files that no reader touches, while the replica runs. */
    @Test
    void corruptionAtRestInAnyFileIsFoundByAScrubAndRepaired() throws Exception {
        // A follower stores each batch in one segment, however large the batch is.
        for (int file = 0; file < 4; file++) {
            commitCommands(40);
        }
        int follower = replicas.follower();
        RaftServer node = replicas.node(follower);
        RaftServer leader = replicas.leaderNode();
        await().until(() -> node.status().appliedIndex() > 160);
        await().until(() -> node.scrubStatus().completedPasses() == 1);
        Path data = replicas.directoryOf(Replicas.id(follower));
        List<Path> logs = segments(follower);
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
        replicas.stop(follower);
        RaftServer again = replicas.start(follower);
        await().until(() -> again.scrubStatus().completedPasses() == 1);
        assertThat(again.scrubStatus().corruptCount()).isZero();
        awaitRepaired(again, leader);
    }

    @Test
    void missingSegmentIsRestored() throws Exception {
        commitCommands(120);
        int follower = replicas.follower();
        replicas.stop(follower);
        Files.delete(segments(follower).get(1));

        RaftServer node = replicas.start(follower);

        awaitRepaired(node, replicas.leaderNode());
    }

    /** The term of the entry before the log is lost with the header. */
    @Test
    void firstSegmentIsRepairedEvenIfBothHeaderCopiesAreCorrupt() throws Exception {
        commitCommands(120);
        int follower = replicas.follower();
        replicas.stop(follower);
        Path first = segments(follower).get(0);
        TestFiles.flipByte(first, 100);
        TestFiles.flipByte(first, 100 + 4096);

        RaftServer node = replicas.start(follower);

        awaitRepaired(node, replicas.leaderNode());
        assertIntactAfterRestart(follower);
        assertThat(replicas.exitCodes).isEmpty();
    }

    @Test
    void activeSegmentIsRepairedDuringAppends() throws Exception {
        commitCommands(10);
        int follower = replicas.follower();
        replicas.stop(follower);
        TestFiles.flipByte(segments(follower).get(0), 12_000);

        RaftServer node = replicas.start(follower);
        commitCommands(10);

        awaitRepaired(node, replicas.leaderNode());
        assertThat(replicas.exitCodes).isEmpty();
    }

    /** Returns the index up to which all was committed, once the replica has applied it. */
    private long writeUntilApplied(int count, int by) {
        commitCommands(count);
        long all = replicas.leaderNode().status().commitIndex();
        await().until(() -> replicas.node(by).status().appliedIndex() >= all);
        return all;
    }

    /** Damages the first file of the log, which the other replicas trim while this one is down. */
    private RaftServer restartCorrupted(int follower, long... positions) throws Exception {
        replicas.stop(follower);
        for (long position : positions) {
            TestFiles.flipByte(segments(follower).get(0), position);
        }
        trimTo(60);
        return replicas.start(follower);
    }

    /** The state must apply the entry, and no replica has it any more. */
    @Test
    void replicaGetsASnapshotIfAllPeersTrimmedItsCorruptEntry() throws Exception {
        int follower = replicas.follower();
        long all = writeUntilApplied(150, follower);

        RaftServer node = restartCorrupted(follower, 12_000);

        await().until(() ->
                node.status().appliedIndex() >= all && node.status().catchup().isEmpty());
        assertThat(node.status().lastIndex()).isGreaterThanOrEqualTo(all);
        replicas.stateMachine(follower).makeDurable();
        node.trim(60);
        await().until(() -> node.status().corruptRanges().isEmpty());
        replicas.commit("last");
        replicas.awaitCommands(commands -> commands.contains("last"));
        assertThat(replicas.stateMachine(follower).commands())
                .isEqualTo(replicas.stateMachine(replicas.leader()).commands());
        assertThat(replicas.exitCodes).isEmpty();
    }

    /** The state has already applied the first of two damaged entries of a file. */
    @Test
    void snapshotIsFetchedIfOnlyTheFirstOfTwoCorruptEntriesWasApplied() throws Exception {
        int follower = replicas.follower();
        writeUntilApplied(10, follower);
        replicas.stateMachine(follower).makeDurable();
        long all = writeUntilApplied(150, follower);

        RaftServer node = restartCorrupted(follower, 12_000, 50_000);

        await().until(() -> node.status().appliedIndex() >= all);
        replicas.stateMachine(follower).makeDurable();
        await().until(() -> node.status().corruptRanges().isEmpty());
        assertThat(replicas.exitCodes).isEmpty();
    }

    /** The state covers the damaged entry; what is still needed of its file stays. */
    @Test
    void corruptEntryIsSkippedIfAllPeersTrimmedIt() throws Exception {
        int follower = replicas.follower();
        long all = writeUntilApplied(150, follower);
        replicas.stateMachine(follower).makeDurable();
        replicas.stateMachine(follower).retainFrom(20);

        RaftServer node = restartCorrupted(follower, 12_000);

        await().until(() -> node.status().corruptRanges().isEmpty()
                && node.status().appliedIndex() >= all
                && !node.status().backfilling());
        assertThat(node.log().readBlocking(20, 1).get(0).index()).isEqualTo(20);
        replicas.commit("last");
        replicas.awaitCommands(commands -> commands.contains("last"));
        assertThat(replicas.exitCodes).isEmpty();
    }

    private void trimTo(long index) {
        for (int number : replicas.runningIds()) {
            RaftNode node = replicas.node(number);
            await().until(() -> node.status().appliedIndex() >= index + 60);
            replicas.stateMachine(number).makeDurable();
            node.trim(index);
            await().until(() -> node.status().firstIndex() > 1);
        }
    }

    @Test
    void replicaBackfillsEntriesBelowItsSnapshot() throws Exception {
        int behind = replicas.follower();
        replicas.stop(behind);
        commitCommands(150);
        trimTo(60);
        RaftServer leader = replicas.leaderNode();
        replicas.stateMachine(behind).retainFrom(leader.status().firstIndex());

        RaftServer node = replicas.start(behind);

        awaitRepaired(node, leader);
        assertThat(node.status().firstIndex()).isEqualTo(leader.status().firstIndex());
        assertThat(node.status().backfilling()).isFalse();
        replicas.stateMachine(behind).makeDurable();
        assertIntactAfterRestart(behind);
        assertThat(replicas.exitCodes).isEmpty();
    }

    @Test
    void membershipWhoseEntryIsLostStaysInEffectWhileItIsRepaired() throws Exception {
        commitCommands(10);
        int follower = replicas.follower();
        enableAsyncFlush();
        commitCommands(10);
        long all = replicas.leaderNode().status().commitIndex();
        await().until(() -> replicas.node(follower).status().commitIndex() >= all);
        assertThat(isAsync(replicas.node(follower))).isTrue();
        replicas.stop(follower);
        List<Path> files = segments(follower);
        Path last = files.get(files.size() - 1);
        TestFiles.flipByte(last, 100);
        TestFiles.flipByte(last, 100 + 4096);
        RaftServer node = replicas.start(follower);
        assertThat(isAsync(node)).as("corrupt").isTrue();
        awaitRepaired(node, replicas.leaderNode());
        assertThat(isAsync(node)).as("repaired").isTrue();
    }

    /** Power was lost while the entry was written, and the disk has what followed it in the same write. */
    @Test
    void snapshotMembershipTakesEffectOnceTheCorruptMembershipEntryIsSkipped() throws Exception {
        int follower = replicas.follower();
        replicas.stop(follower);
        // One large file: so no later file's header names the membership of the entry.
        replicas.storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 8 << 20, 1L << 30));
        replicas.start(follower);
        writeUntilApplied(10, follower);
        Path beside = replicas.directoryOf(Replicas.id(follower)).resolve("membership");
        byte[] recordedBefore = Files.readAllBytes(beside);
        enableAsyncFlush();
        long all = writeUntilApplied(150, follower);
        ByteBuffer change =
                replicas.node(follower).status().membership().orElseThrow().encode();
        replicas.stop(follower);
        Files.write(beside, recordedBefore);
        Path file = segments(follower).get(0);
        // Skip the header, which contains memberships too.
        int at = Files.readString(file, StandardCharsets.ISO_8859_1)
                .indexOf(StandardCharsets.ISO_8859_1.decode(change).toString(), 8192);
        TestFiles.flipByte(file, at + 20);
        trimTo(60);

        replicas.storage(new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 64 << 10, 1L << 30));
        RaftServer node = replicas.start(follower);
        await().until(() -> node.status().appliedIndex() >= all);
        replicas.stateMachine(follower).retainFrom(61);
        replicas.stateMachine(follower).makeDurable();
        // The header of the next segment names the outdated membership, so that segment is rewritten too.
        commitCommands(60);
        await().until(() -> node.status().corruptRanges().isEmpty());
        assertThat(isAsync(node)).as("skipped").isTrue();
    }
}
