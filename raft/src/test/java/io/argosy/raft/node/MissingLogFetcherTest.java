package io.argosy.raft.node;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static io.argosy.raft.storage.TestStores.joinSingleMemberGroup;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.raft.storage.TestStores;
import io.argosy.raft.transport.BulkTransferMessages;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Runs repairs step by step, with simulated peers, disk and clock. */
class MissingLogFetcherTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final long LAST_INDEX = 120;
    private static final ReplicaId FIRST_PEER = new ReplicaId(2);
    private static final ReplicaId SECOND_PEER = new ReplicaId(3);

    private final Random random = new Random(5);
    private final FaultyDisk disk = new FaultyDisk(random);
    private final FaultyDisk peerDisk = new FaultyDisk(random);
    private final Queue<IoAction> pendingResponses = new ArrayDeque<>();
    private final List<Long> unrepairableIndexes = new ArrayList<>();
    private long nowNanos = 1;
    private long firstNeededIndex = 1;
    private long trimmableIndex;
    private long commitIndex = LAST_INDEX;
    private long peerCommitIndex = LAST_INDEX;
    /** Peers that do not answer. */
    private final Set<ReplicaId> downPeers = new HashSet<>();

    private interface IoAction {
        void run() throws IOException;
    }

    private DiskReplicaStore openStore(FaultyDisk where) throws IOException {
        return TestStores.open(where, DIRECTORY, TestStores.fsyncConfig(12 << 10), random);
    }

    /** All stores hold the same entries in files of the same size. */
    private DiskReplicaStore populatedStore(FaultyDisk where) throws IOException {
        return populatedStore(where, Long.MAX_VALUE);
    }

    /** As {@link #populatedStore(FaultyDisk)}, but from the index on the entries are of another leader. */
    private DiskReplicaStore populatedStore(FaultyDisk where, long otherFrom) throws IOException {
        DiskReplicaStore store = openStore(where);
        joinSingleMemberGroup(store, new UUID(7, 7));
        for (long index = store.log().lastIndex() + 1; index <= LAST_INDEX; index++) {
            appendAndSync(store, List.of(index < otherFrom ? entry(index) : entryOfAnotherLeader(index)));
        }
        return store;
    }

    private static LogEntry entry(long index) {
        byte[] payload = new byte[400];
        payload[0] = (byte) index;
        return LogEntry.of(index, termOf(index), EntryType.COMMAND, ByteBuffer.wrap(payload));
    }

    private static LogEntry entryOfAnotherLeader(long index) {
        return entryWithTerm(index, 9);
    }

    /** Returns the first index of each segment, in order. */
    private static List<Long> segmentStartIndexes(DiskReplicaStore store) {
        return LongStream.rangeClosed(store.log().firstIndex(), LAST_INDEX)
                .mapToObj(store.log()::firstIndexOfSegmentContaining)
                .distinct()
                .toList();
    }

    /** Populates a store and closes it, so that its files can be corrupted. */
    private List<Long> populateSegments(FaultyDisk where) throws IOException {
        try (DiskReplicaStore store = populatedStore(where)) {
            return segmentStartIndexes(store);
        }
    }

    /** Corrupts the payload of the segment's first entry. */
    private void corruptFirstEntryOfSegment(long firstIndexOfFile) {
        corruptFirstEntryOfSegment(disk, firstIndexOfFile);
    }

    private static void corruptFirstEntryOfSegment(FaultyDisk where, long firstIndexOfFile) {
        where.flipBits(DIRECTORY.resolve(String.format(Locale.ROOT, "%020d.log", firstIndexOfFile)), 8_192 + 300, 4);
    }

    private MissingLogFetcher newFetcher(DiskReplicaStore store, DiskReplicaStore peer) {
        return newFetcher(store, peer, peer);
    }

    private MissingLogFetcher newFetcher(DiskReplicaStore store, DiskReplicaStore first, DiskReplicaStore second) {
        Map<ReplicaId, PeerLogServer> sources = Map.of(
                FIRST_PEER, new PeerLogServer(first.log(), () -> peerCommitIndex, () -> {}),
                SECOND_PEER, new PeerLogServer(second.log(), () -> peerCommitIndex, () -> {}));
        return new MissingLogFetcher(
                store,
                new BulkFetchClient() {
                    @Override
                    public void send(ReplicaId from, BulkTransferMessages.Request request, CompletionHandler receiver) {
                        Optional<BulkTransferMessages.Response> response = downPeers.contains(from)
                                ? Optional.empty()
                                : Optional.of(Objects.requireNonNull(sources.get(from))
                                        .read((BulkTransferMessages.ReadLog) request));
                        pendingResponses.add(() -> receiver.receive(response));
                    }

                    @Override
                    public long nowNanos() {
                        return nowNanos;
                    }
                },
                new ByteRateLimiter(1L << 30),
                new LocalReplica());
    }

    private final class LocalReplica implements MissingLogFetcher.ReplicaCallbacks {
        @Override
        public List<ReplicaId> peers() {
            return List.of(FIRST_PEER, SECOND_PEER);
        }

        @Override
        public long committedIndex() {
            return commitIndex;
        }

        @Override
        public long firstNeededIndex() {
            return firstNeededIndex;
        }

        @Override
        public long trimmableIndex() {
            return trimmableIndex;
        }

        @Override
        public void runOnWriter(RaftLogWriter.DiskAction action, Runnable done) {
            pendingResponses.add(() -> {
                action.run();
                done.run();
            });
        }

        @Override
        public void onUnrepairable(IndexRange entries) {
            unrepairableIndexes.add(entries.from());
        }

        @Override
        public void onRepaired() {
            // Asserted by what the log says.
        }

        @Override
        public void onTrimmed() {
            // Asserted by what the log says.
        }
    }

    private void repair(DiskReplicaStore store, DiskReplicaStore peer) throws IOException {
        repair(store, peer, peer);
    }

    /** Runs the fetcher for longer than any possible repair takes. */
    private void repair(DiskReplicaStore store, DiskReplicaStore first, DiskReplicaStore second) throws IOException {
        MissingLogFetcher fetch = newFetcher(store, first, second);
        fetch.scheduleMissingEntryCheck(nowNanos);
        runFetcherFor(fetch, 10);
    }

    /** Steps the fetcher for the given time, and answers its requests between two steps. */
    private void runFetcherFor(MissingLogFetcher fetch, int seconds) throws IOException {
        long untilNanos = nowNanos + TimeUnit.SECONDS.toNanos(seconds);
        while (nowNanos < untilNanos) {
            long waitNanos = fetch.step(nowNanos);
            IoAction response = pendingResponses.poll();
            if (response != null) {
                response.run();
            } else {
                nowNanos += Math.min(waitNanos, TimeUnit.MILLISECONDS.toNanos(100));
            }
        }
    }

    @Test
    void repairBlockedByAFullDiskStartsOnceThereIsSpace() throws IOException {
        try (DiskReplicaStore peer = populatedStore(peerDisk);
                DiskReplicaStore store = populatedStore(disk)) {
            corruptFirstEntryOfSegment(segmentStartIndexes(store).get(2));
            store.log().verify();
            MissingLogFetcher fetch = newFetcher(store, peer);
            fetch.scheduleMissingEntryCheck(nowNanos);
            disk.limitFreeSpace(0);
            assertThatThrownBy(() -> runFetcherFor(fetch, 1)).isInstanceOf(DiskFullException.class);
            fetch.abort();
            disk.setQuota(Long.MAX_VALUE);

            runFetcherFor(fetch, 10);

            assertThat(store.log().corruptRanges()).isEmpty();
        }
    }

    /**
     * A file is damaged whose entries are not known to be committed, except up to the given indexes. The first peer has
     * other entries there, the second the same ones: only the same ones may be taken.
     */
    private void assertRepairRequiresMatchingTerm(long committedHere, long committedThere) throws IOException {
        try (DiskReplicaStore store = populatedStore(disk)) {
            List<Long> files = segmentStartIndexes(store);
            long lost = files.get(files.size() - 2);
            try (DiskReplicaStore another = populatedStore(new FaultyDisk(random), lost);
                    DiskReplicaStore same = populatedStore(peerDisk)) {
                commitIndex = Math.max(committedHere, lost - 1);
                peerCommitIndex = Math.max(committedThere, lost - 1);
                corruptFirstEntryOfSegment(lost);
                store.log().verify();
                assertThat(store.log().corruptRanges()).isNotEmpty();

                repair(store, another, same);

                assertThat(store.log().corruptRanges()).isEmpty();
                for (long index = lost; index <= LAST_INDEX; index++) {
                    LogEntry found = store.log().read(index, 1).get(0);
                    assertThat(found.term()).isEqualTo(entry(index).term());
                    assertThat(found.payload()).isEqualTo(entry(index).payload());
                }
            }
        }
    }

    @Test
    void fetchedUncommittedEntryMustMatchTheTermOfTheLocalEntry() throws IOException {
        assertRepairRequiresMatchingTerm(0, 0);
    }

    @Test
    void entryNotCommittedAtThePeerMustMatchTheLocalTerm() throws IOException {
        assertRepairRequiresMatchingTerm(LAST_INDEX, 0);
    }

    @Test
    void entryNotCommittedLocallyMustMatchTheLocalTerm() throws IOException {
        assertRepairRequiresMatchingTerm(0, LAST_INDEX);
    }

    /**
     * The second file is damaged, and the peers have trimmed it. It is left out only once all of them have said so and
     * the state covers it.
     */
    private void assertCorruptSegmentNotSkippedEarly(ReplicaId... silent) throws IOException {
        try (DiskReplicaStore peer = populatedStore(peerDisk);
                DiskReplicaStore store = populatedStore(disk)) {
            long lost = segmentStartIndexes(store).get(1);
            peer.log().trim(segmentStartIndexes(store).get(3) - 1);
            corruptFirstEntryOfSegment(lost);
            store.log().verify();
            firstNeededIndex = LAST_INDEX;
            downPeers.addAll(List.of(silent));
            MissingLogFetcher fetch = newFetcher(store, peer);
            fetch.scheduleMissingEntryCheck(nowNanos);

            runFetcherFor(fetch, 10);

            assertThat(store.log().firstIndex()).isEqualTo(1);
            assertThat(store.log().corruptRanges()).isNotEmpty();
            assertThat(unrepairableIndexes).contains(lost);

            downPeers.clear();
            trimmableIndex = LAST_INDEX;
            runFetcherFor(fetch, 10);

            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().firstIndex()).isGreaterThan(lost);
        }
    }

    @Test
    void corruptEntriesAreNotSkippedWhileAPeerMayHaveACopy() throws IOException {
        trimmableIndex = LAST_INDEX;
        assertCorruptSegmentNotSkippedEarly(SECOND_PEER);
    }

    @Test
    void corruptEntriesAreNotSkippedUntilDurablyApplied() throws IOException {
        assertCorruptSegmentNotSkippedEarly();
    }

    @Test
    void entriesThatNoPeerHasDoNotBlockTheRepairOfTheRest() throws IOException {
        try (DiskReplicaStore peer = populatedStore(peerDisk);
                DiskReplicaStore store = populatedStore(disk)) {
            List<Long> files = segmentStartIndexes(store);
            corruptFirstEntryOfSegment(files.get(1));
            corruptFirstEntryOfSegment(files.get(3));
            store.log().verify();
            peer.log().trim(files.get(2) - 1);

            repair(store, peer);

            assertThat(store.log().corruptRanges())
                    .singleElement()
                    .satisfies(damage -> assertThat(damage.fromIndex()).isEqualTo(files.get(1)));
        }
    }

    /** Corrupts the segment's first entry in both stores. */
    private void loseSegmentOnBothReplicas(DiskReplicaStore store, DiskReplicaStore peer, long firstIndexOfFile)
            throws IOException {
        corruptFirstEntryOfSegment(disk, firstIndexOfFile);
        store.log().verify();
        corruptFirstEntryOfSegment(peerDisk, firstIndexOfFile);
        peer.log().verify();
    }

    @Test
    void backfillProceedsDespiteUnrepairedCorruption() throws IOException {
        try (DiskReplicaStore peer = populatedStore(peerDisk);
                DiskReplicaStore second = populatedStore(new FaultyDisk(random));
                DiskReplicaStore store = populatedStore(disk)) {
            List<Long> files = segmentStartIndexes(store);
            store.log().trim(files.get(2) - 1);
            loseSegmentOnBothReplicas(store, peer, files.get(4));
            second.log().trim(files.get(5) - 1);

            repair(store, peer, second);

            assertThat(store.log().corruptRanges()).hasSize(1);
            assertThat(store.log().firstIndex()).isEqualTo(1);
        }
    }

    @Test
    void entryLostOnOnePeerAndTrimmedOnTheOtherIsSkipped() throws IOException {
        try (DiskReplicaStore peer = populatedStore(peerDisk);
                DiskReplicaStore second = populatedStore(new FaultyDisk(random));
                DiskReplicaStore store = populatedStore(disk)) {
            List<Long> files = segmentStartIndexes(store);
            loseSegmentOnBothReplicas(store, peer, files.get(1));
            second.log().trim(files.get(3) - 1);
            trimmableIndex = LAST_INDEX;
            firstNeededIndex = files.get(3);

            repair(store, peer, second);

            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().firstIndex()).isEqualTo(files.get(2));
        }
    }

    @Test
    void lostFirstSegmentIsSkippedIfAllPeersTrimmedIt() throws IOException {
        List<Long> files = populateSegments(disk);
        corruptHeaders(files.get(0));
        trimmableIndex = LAST_INDEX;
        firstNeededIndex = files.get(1);
        try (DiskReplicaStore peer = populatedStore(peerDisk);
                DiskReplicaStore store = openStore(disk)) {
            peer.log().trim(files.get(3) - 1);

            repair(store, peer);

            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().firstIndex()).isEqualTo(files.get(1));
        }
        try (DiskReplicaStore store = openStore(disk)) {
            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().firstIndex()).isEqualTo(files.get(1));
        }
    }

    @Test
    void lostFirstSegmentIsRepairedOnlyFromTheFirstNeededIndex() throws IOException {
        List<Long> files = populateSegments(disk);
        corruptHeaders(files.get(0));
        trimmableIndex = LAST_INDEX;
        firstNeededIndex = 4;
        assertThat(files.get(1)).isEqualTo(5);
        try (DiskReplicaStore peer = populatedStore(peerDisk);
                DiskReplicaStore second = populatedStore(new FaultyDisk(random));
                DiskReplicaStore store = openStore(disk)) {
            // Entry 2, which follows the membership.
            peerDisk.flipBits(DIRECTORY.resolve(String.format(Locale.ROOT, "%020d.log", 1)), 8_192 + 512 + 300, 4);
            peer.log().verify();
            assertThat(peer.log().corruptRanges()).hasSize(1);
            second.log().trim(files.get(3) - 1);

            repair(store, peer, second);

            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().firstIndex()).isEqualTo(4);
        }
    }

    @Test
    void responseToARequestFromBeforeASnapshotIsIgnored() throws IOException {
        try (DiskReplicaStore peer = populatedStore(peerDisk);
                DiskReplicaStore store = populatedStore(disk)) {
            List<Long> files = segmentStartIndexes(store);
            corruptFirstEntryOfSegment(files.get(2));
            store.log().verify();
            MissingLogFetcher fetch = newFetcher(store, peer);
            fetch.scheduleMissingEntryCheck(nowNanos);
            fetch.step(nowNanos);
            assertThat(pendingResponses).hasSize(1);
            store.log().trim(files.get(4) - 1);
            fetch.restart();
            fetch.step(nowNanos);
            assertThat(pendingResponses).hasSize(2);

            runFetcherFor(fetch, 10);

            assertThat(store.log().firstIndex()).isEqualTo(1);
        }
    }

    @Test
    void segmentRepairWaitsForAPeerThatKnowsThePrevLogTerm() throws IOException {
        List<Long> files;
        try (DiskReplicaStore peer = populatedStore(peerDisk);
                DiskReplicaStore store = populatedStore(disk)) {
            files = segmentStartIndexes(peer);
            store.log().trim(files.get(3) - 1);
        }
        corruptHeaders(files.get(3));
        corruptHeaders(peerDisk, files.get(2));
        firstNeededIndex = files.get(3);
        try (DiskReplicaStore corrupted = openStore(peerDisk);
                DiskReplicaStore whole = populatedStore(new FaultyDisk(random));
                DiskReplicaStore store = openStore(disk)) {
            repair(store, corrupted);
            assertThat(store.log().corruptRanges()).hasSize(1);

            repair(store, corrupted, whole);

            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().terms().get(0)).isEqualTo(new TermStart(files.get(3) - 1, termOf(files.get(3) - 1)));
        }
    }

    @Test
    void backfillWaitsForAPeerThatKnowsThePrevLogTerm() throws IOException {
        List<Long> files = populateSegments(peerDisk);
        corruptHeaders(peerDisk, files.get(2));
        try (DiskReplicaStore corrupted = openStore(peerDisk);
                DiskReplicaStore whole = populatedStore(new FaultyDisk(random));
                DiskReplicaStore store = populatedStore(disk)) {
            store.log().trim(files.get(4) - 1);
            repair(store, corrupted);
            assertThat(store.log().firstIndex()).isEqualTo(files.get(4));

            repair(store, corrupted, whole);

            assertThat(store.log().firstIndex()).isEqualTo(1);
            assertThat(store.log().terms()).isEqualTo(whole.log().terms());
        }
    }

    /** The preceding term is lost with the header, and the tail mark holds only the last entry's term. */
    @Test
    void repairOfTheOnlySegmentRestoresThePrevLogTerm() throws IOException {
        try (DiskReplicaStore peer = populatedStore(peerDisk)) {
            long only;
            try (DiskReplicaStore store = populatedStore(disk)) {
                only = segmentStartIndexes(store).get(segmentStartIndexes(store).size() - 1);
                store.log().trim(only - 1);
                assertThat(store.log().firstIndex()).isEqualTo(only);
                appendAndSync(peer, List.of(entryWithTerm(LAST_INDEX + 1, 9)));
                appendAndSync(store, List.of(entryWithTerm(LAST_INDEX + 1, 9)));
            }
            corruptHeaders(only);
            firstNeededIndex = only;
            commitIndex = peerCommitIndex = LAST_INDEX + 1;
            try (DiskReplicaStore store = openStore(disk)) {
                repair(store, peer);
                assertThat(store.log().corruptRanges()).isEmpty();
            }

            try (DiskReplicaStore store = openStore(disk)) {
                assertThat(store.log().corruptRanges()).isEmpty();
                assertThat(store.log().terms().get(0)).isEqualTo(new TermStart(only - 1, termOf(only - 1)));
                firstNeededIndex = 1;
                repair(store, peer);
                assertThat(store.log().firstIndex()).isEqualTo(1);
            }
        }
    }

    /** The applied entries are in no file any more: their terms are unknown here, and no entry follows them. */
    @Test
    void lostLogTailWithUnknownTermsIsRepairedFromAPeer() throws IOException {
        try (DiskReplicaStore peer = populatedStore(peerDisk)) {
            for (long index = LAST_INDEX + 1; index <= LAST_INDEX + 3; index++) {
                peer.log().append(List.of(entryWithTerm(index, 9)));
            }
            peer.log().sync();
            commitIndex = peerCommitIndex = LAST_INDEX + 3;
            try (DiskReplicaStore store = populatedStore(disk)) {
                store.restoredState(LAST_INDEX + 3);

                repair(store, peer);

                assertThat(store.log().corruptRanges()).isEmpty();
                assertThat(store.log().terms()).isEqualTo(peer.log().terms());
                appendAndSync(store, List.of(entryWithTerm(LAST_INDEX + 4, 9)));
            }
            try (DiskReplicaStore store = openStore(disk)) {
                assertThat(store.log().corruptRanges()).isEmpty();
                assertThat(store.log().terms()).isEqualTo(peer.log().terms());
                // The header of the last file says what was guessed: it must not be the first one.
                store.log().trim(LAST_INDEX + 3);
                assertThat(store.log().firstIndex()).isEqualTo(LAST_INDEX + 1);
            }
        }
    }

    @Test
    void adjacentSegmentsWithLostHeadersAreReplacedByOne() throws IOException {
        try (DiskReplicaStore peer = populatedStore(peerDisk)) {
            List<Long> files = populateSegments(disk);
            corruptHeaders(files.get(2));
            corruptHeaders(files.get(3));
            try (DiskReplicaStore store = openStore(disk)) {
                repair(store, peer);
                assertThat(store.log().corruptRanges()).isEmpty();
            }
            try (DiskReplicaStore store = openStore(disk)) {
                assertThat(store.log().corruptRanges()).isEmpty();
                assertThat(store.log().terms()).isEqualTo(peer.log().terms());
            }
        }
    }

    @Test
    void truncationDeletesALaterSegmentWithCorruptHeaders() throws IOException {
        List<Long> files = populateSegments(disk);
        corruptHeaders(files.get(2));
        try (DiskReplicaStore store = openStore(disk)) {
            store.log().truncateFrom(files.get(1) + 1);
            for (long index = files.get(1) + 1; index <= LAST_INDEX; index++) {
                store.log().append(List.of(entryWithTerm(index, 9)));
            }
            store.log().sync();
        }
        try (DiskReplicaStore store = openStore(disk)) {
            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().lastIndex()).isEqualTo(LAST_INDEX);
        }
    }

    /** The segment that would record the truncation is lost, so the log continues in a new one. */
    @Test
    void lostFirstSegmentCanBeTruncatedAndRepaired() throws IOException {
        List<Long> files = populateSegments(disk);
        long index = files.get(1) - 3;
        corruptHeaders(files.get(0));
        try (DiskReplicaStore store = openStore(disk)) {
            store.log().truncateFrom(index, termOf(index - 1));
            for (long next = index; next <= LAST_INDEX; next++) {
                appendAndSync(store, List.of(entryOfAnotherLeader(next)));
            }
        }
        try (DiskReplicaStore peer = populatedStore(peerDisk, index);
                DiskReplicaStore store = openStore(disk)) {
            assertThat(store.log().corruptRanges()).hasSize(1);

            repair(store, peer);

            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().terms()).isEqualTo(peer.log().terms());
        }
        try (DiskReplicaStore store = openStore(disk)) {
            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().lastIndex()).isEqualTo(LAST_INDEX);
        }
    }

    /** The term of the entry before the log is lost with its only file; the leader that truncates tells it. */
    @Test
    void fullyLostLogTakesItsPrevLogTermFromTheLeader() throws IOException {
        long only;
        try (DiskReplicaStore store = populatedStore(disk)) {
            only = segmentStartIndexes(store).get(segmentStartIndexes(store).size() - 1);
            store.log().trim(only - 1);
        }
        corruptHeaders(only);
        try (DiskReplicaStore store = openStore(disk)) {
            store.log().truncateFrom(only, termOf(only - 1));
        }

        try (DiskReplicaStore store = openStore(disk)) {
            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().lastIndex()).isEqualTo(only - 1);
            assertThat(store.log().terms()).containsExactly(new TermStart(only - 1, termOf(only - 1)));
        }
    }

    /** A log must know its preceding term, and only the lost entries could confirm the term in the header. */
    @Test
    void segmentDoesNotBecomeTheLogStartWhileItsPrevLogTermIsLost() throws IOException {
        try (DiskReplicaStore store = populatedStore(disk)) {
            long lastFile = store.log().firstIndexOfSegmentContaining(LAST_INDEX);
            store.restoredState(LAST_INDEX + 3);
            appendAndSync(store, List.of(entryWithTerm(LAST_INDEX + 4, 9)));

            store.log().trim(LAST_INDEX + 3);

            assertThat(store.log().firstIndex()).isEqualTo(lastFile);
        }
    }

    @Test
    void segmentWithAKnownPrevLogTermCanBecomeTheLogStart() throws IOException {
        List<Long> files = populateSegments(disk);
        corruptHeaders(files.get(2));
        try (DiskReplicaStore store = openStore(disk)) {
            store.log().trim(files.get(3) - 1);

            assertThat(store.log().firstIndex()).isEqualTo(files.get(3));
            assertThat(store.log().terms().get(0)).isEqualTo(new TermStart(files.get(3) - 1, termOf(files.get(3) - 1)));
        }
    }

    private static long termOf(long index) {
        return 1 + index / 50;
    }

    private static LogEntry entryWithTerm(long index, long term) {
        return LogEntry.of(index, term, EntryType.COMMAND, ByteBuffer.wrap(new byte[400]));
    }

    private void corruptHeaders(long firstIndexOfFile) {
        corruptHeaders(disk, firstIndexOfFile);
    }

    private static void corruptHeaders(FaultyDisk where, long firstIndexOfFile) {
        Path file = DIRECTORY.resolve(String.format(Locale.ROOT, "%020d.log", firstIndexOfFile));
        where.flipBits(file, 100, 4);
        where.flipBits(file, 100 + 4096, 4);
    }
}
