package io.argosy.broker.simulation.leader;

import io.argosy.broker.state.history.HistoryFile;
import io.argosy.raft.CatchUpPriority;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.RaftStatus.PeerStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.raft.ScrubStatus;
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The log as one process of a replica sees it, from its start to its death: what production code knows as the node. */
final class ReplicaLog implements RaftNode {

    private static final UUID GROUP = new UUID(1, 1);
    private static final Membership MEMBERS = new Membership(
            GROUP,
            IntStream.rangeClosed(1, BrokerSimulation.REPLICAS)
                    .mapToObj(ReplicaId::new)
                    .map(id -> new RaftMember(id, storeIdOf(id)))
                    .toList());
    private static final int APPLY_BATCH_ENTRIES_MAX = 32;
    private static final int CACHED_ENTRIES = 64;
    /** Entries are trimmed by whole files. */
    private static final int ENTRIES_PER_FILE = 16;
    /** As in a broker, a file holds at most this part of the storage limit, unless the limit is tiny. */
    private static final int FILES_PER_LIMIT = 32;

    private static final long FILE_BYTES_MIN = 4 << 10;
    /** A leader that reaches no majority gives up after so long. */
    private static final long QUORUM_TIMEOUT_NANOS = 1_500 * VirtualTime.MILLI;
    /** A leader that rejects writes for so long hands over, as in Raft with its default timeouts. */
    private static final long DISK_FULL_GRACE_NANOS = 12 * VirtualTime.SECOND;

    /** @param unreplicated no other replica has it */
    record Proposal(ByteBuffer payload, int crc, Consumer<ProposeResult> listener, boolean unreplicated) {}

    record Snapshot(Path directory, long index) {}

    private record Read(long index, CompletableFuture<Long> response) {}

    private final GroupLog group;
    private final BrokerProcess process;
    private final SplittableRandom random;
    private StateMachine stateMachine;

    private RaftRole role = RaftRole.FOLLOWER;
    private long term;
    private long lastTermAsLeader;
    private Optional<ReplicaId> leader = Optional.empty();
    private long commitIndex;
    private long appliedIndex;
    private long firstIndex;
    /** The last entry of a file that was sealed early. */
    private long rolledIndex;

    private boolean applying;
    private boolean rejectsWrites;
    private long rejectsWritesSinceNanos;
    private long noContactSinceNanos = -1;

    private List<Proposal> uncommittedProposals = new ArrayList<>();
    private boolean commitScheduled;
    private final Map<Long, Proposal> unappliedProposals = new HashMap<>();
    private final List<Read> reads = new ArrayList<>();

    @SuppressWarnings("NullAway.Init")
    ReplicaLog(GroupLog group, BrokerProcess process, SplittableRandom random) {
        this.group = group;
        this.process = process;
        this.random = random;
    }

    /** @param firstIndex of the log on this machine's disk */
    void start(StateMachine machine, long firstIndex) {
        stateMachine = machine;
        this.firstIndex = firstIndex;
        appliedIndex = machine.durableAppliedIndex();
        commitIndex = appliedIndex;
    }

    Machine machine() {
        return process.machine();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the part of the storage limit that the log and the history files use. */
    double usedFraction() {
        return (double) usedBytes() / process.logBytesMax();
    }

    /** Like {@link #usedFraction}, but includes the offloaded files. */
    double storedFraction() {
        long offloadedBytes = process.state().history().manifest().files().values().stream()
                .filter(HistoryFile::isOffloaded)
                .mapToLong(file -> file.name().sizeBytes())
                .sum();
        return (double) (usedBytes() + offloadedBytes) / process.logBytesMax();
    }

    long usedBytes() {
        return logBytes() + process.state().localHistory().sizeBytes();
    }

    /** Returns whether this replica rejects writes while others may have space, which they have only if the disks differ. */
    boolean isFull() {
        return rejectsWrites && machine().sharedDisk().isPresent();
    }

    boolean hasLongBeenFull() {
        return isFull() && process.nanoTime() - rejectsWritesSinceNanos > DISK_FULL_GRACE_NANOS;
    }

    private long logBytes() {
        return group.bytesUpTo(appliedIndex) - group.bytesUpTo(firstIndex - 1);
    }

    /** Returns whether this replica knows that it lacks a live history file, or entries that its state refers to. */
    boolean isBackfilling() {
        return firstIndex > Math.max(1, process.state().machine().firstNeededIndex())
                || !process.state().localHistory().isComplete();
    }

    boolean isLeader() {
        return role == RaftRole.LEADER;
    }

    long term() {
        return term;
    }

    long lastTermAsLeader() {
        return lastTermAsLeader;
    }

    long appliedIndex() {
        return appliedIndex;
    }

    // ---- what the group tells it

    void becomeLeader(long newTerm) {
        failReads();
        term = newTerm;
        lastTermAsLeader = newTerm;
        role = RaftRole.LEADER;
        leader = Optional.of(machine().id());
        noContactSinceNanos = -1;
        // The surviving entries of this replica's earlier term are in the log now.
        uncommittedProposals.forEach(
                proposal -> proposal.listener.accept(new ProposeResult.Indeterminate(newTerm - 1)));
        uncommittedProposals = new ArrayList<>();
        stateMachine.onRoleChanged(new RoleChange(role, term, leader));
    }

    void becomeFollower(long newTerm, ReplicaId newLeader) {
        noContactSinceNanos = -1;
        if (newTerm > term || leader.filter(newLeader::equals).isEmpty()) {
            stepDown(newTerm, Optional.of(newLeader));
        }
    }

    void onQuorumUnreachable() {
        long now = process.nanoTime();
        if (noContactSinceNanos < 0) {
            noContactSinceNanos = now;
        } else if (now - noContactSinceNanos > QUORUM_TIMEOUT_NANOS
                && (role == RaftRole.LEADER || leader.isPresent())) {
            stepDown(term, Optional.empty());
        }
    }

    private void stepDown(long newTerm, Optional<ReplicaId> newLeader) {
        long oldTerm = term;
        term = newTerm;
        role = RaftRole.FOLLOWER;
        leader = newLeader;
        List<Proposal> lost = uncommittedProposals;
        uncommittedProposals = new ArrayList<>();
        if (!group.isLeader(this)) {
            lost.forEach(proposal -> proposal.listener.accept(new ProposeResult.Indeterminate(oldTerm)));
        } else {
            // It may be elected again, and then they are committed: kept for the group, unknown to those that asked.
            lost.forEach(proposal -> {
                proposal.listener.accept(new ProposeResult.Indeterminate(oldTerm));
                uncommittedProposals.add(
                        new Proposal(proposal.payload, proposal.crc, result -> {}, proposal.unreplicated));
            });
        }
        failReads();
        stateMachine.onRoleChanged(new RoleChange(role, term, leader));
    }

    private void failReads() {
        List<Read> failed = List.copyOf(reads);
        reads.clear();
        failed.forEach(
                read -> read.response.completeExceptionally(new NotLeaderException("it does not lead any more")));
    }

    /**
     * Installs a snapshot of the leader if that has trimmed entries which this replica lacks. The entries that the
     * snapshot still needs arrive with it. In histories without a flood, replicas can always replay the whole log.
     */
    void catchUpFrom(ReplicaLog source) {
        BrokerSimulation simulation = process.simulation();
        if (!simulation.script().fillsStorage() || commitIndex + 1 >= source.firstIndex) {
            return;
        }
        installSnapshot(source.takeSnapshot(machine().id() + "-" + source.appliedIndex));
    }

    Snapshot takeSnapshot(String name) {
        Path directory = Path.of("/snapshots", name);
        try {
            return new Snapshot(directory, stateMachine.snapshot(directory));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void installSnapshot(Snapshot snapshot) {
        try {
            stateMachine.restore(snapshot.directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        appliedIndex = snapshot.index;
        process.simulation().checker().recordEvent("replica " + machine().id() + " installs a snapshot");
        commitIndex = appliedIndex;
        firstIndex = stateMachine.firstNeededIndex();
        machine().firstIndex(firstIndex);
        List<Proposal> skipped = List.copyOf(unappliedProposals.values());
        unappliedProposals.clear();
        skipped.forEach(proposal -> proposal.listener.accept(new ProposeResult.Indeterminate(term)));
    }

    void advanceCommit(long newCommitIndex) {
        if (newCommitIndex > commitIndex) {
            commitIndex = newCommitIndex;
            scheduleApply();
        }
    }

    void onCommitted(long index, Proposal proposal) {
        unappliedProposals.put(index, proposal);
    }

    List<Proposal> uncommittedProposals() {
        return uncommittedProposals;
    }

    List<Proposal> takeUncommittedProposals() {
        List<Proposal> taken = uncommittedProposals;
        uncommittedProposals = new ArrayList<>();
        return taken;
    }

    private void scheduleApply() {
        if (!applying) {
            applying = true;
            process.runAfter(process.machine().applyDelayNanos(random), this::apply);
        }
    }

    private void apply() {
        applying = false;
        long end = Math.min(commitIndex, appliedIndex + 1 + random.nextInt(APPLY_BATCH_ENTRIES_MAX));
        if (end <= appliedIndex) {
            return;
        }
        List<LogEntry> run = new ArrayList<>();
        for (long index = appliedIndex + 1; index <= end; index++) {
            run.add(group.entry(index));
        }
        stateMachine.apply(run);
        appliedIndex = end;
        for (LogEntry entry : run) {
            Proposal proposal = unappliedProposals.remove(entry.index());
            if (proposal != null) {
                proposal.listener.accept(new ProposeResult.Committed(entry.index(), entry.term()));
            }
        }
        List<Read> done =
                reads.stream().filter(read -> read.index <= appliedIndex).toList();
        reads.removeAll(done);
        done.forEach(read -> read.response.complete(appliedIndex));
        if (appliedIndex < commitIndex) {
            scheduleApply();
        }
    }

    // ---- what production code asks of it

    @Override
    public void propose(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener) {
        if (LogEntry.crcOf(payload) != payloadCrc) {
            throw new IllegalArgumentException("checksum does not fit the payload");
        }
        process.simulation().onPropose(machine(), payload);
        if (role != RaftRole.LEADER) {
            listener.accept(new ProposeResult.NotLeader(leader));
        } else if (machine().isLogFull()) {
            listener.accept(new ProposeResult.Busy("the disk is full"));
        } else {
            uncommittedProposals.add(new Proposal(payload, payloadCrc, listener, !group.reachesMajority(machine())));
            scheduleCommit();
        }
    }

    private void scheduleCommit() {
        if (!commitScheduled) {
            commitScheduled = true;
            process.runAfter(group.networkDelayNanos() + random.nextLong(3 * VirtualTime.MILLI), () -> {
                commitScheduled = false;
                group.commit(this);
                if (!uncommittedProposals.isEmpty() && role == RaftRole.LEADER) {
                    scheduleCommit();
                }
            });
        }
    }

    @Override
    public CompletableFuture<Long> readIndex() {
        CompletableFuture<Long> response = new CompletableFuture<>();
        if (role != RaftRole.LEADER) {
            response.completeExceptionally(new NotLeaderException("it does not lead"));
            return response;
        }
        Read read = new Read(group.lastIndex(), response);
        Read confirming = new Read(Long.MAX_VALUE, response);
        reads.add(confirming);
        process.runAfter(2 * group.networkDelayNanos(), () -> confirmRead(confirming, read));
        return response;
    }

    /** Once a majority answers that it knows no newer leader; never if this one has to give up first. */
    private void confirmRead(Read confirming, Read read) {
        if (!reads.contains(confirming)) {
            return;
        }
        if (!group.isLeader(this) || !group.reachesMajority(machine())) {
            process.runAfter(10 * group.networkDelayNanos(), () -> confirmRead(confirming, read));
            return;
        }
        reads.remove(confirming);
        if (appliedIndex >= read.index) {
            read.response.complete(appliedIndex);
        } else {
            reads.add(read);
        }
    }

    @Override
    public RaftStatus status() {
        List<PeerStatus> peers = new ArrayList<>();
        for (Machine peer : group.machines()) {
            if (isLeader() && !peer.id().equals(machine().id())) {
                peers.add(statusOf(peer));
            }
        }
        return new RaftStatus(
                machine().id(),
                storeIdOf(machine().id()),
                Optional.of(GROUP),
                Optional.of(MEMBERS),
                false,
                role,
                term,
                leader,
                Optional.empty(),
                firstIndex,
                commitIndex,
                commitIndex,
                commitIndex,
                appliedIndex,
                logBytes(),
                0,
                peers,
                List.of(),
                false,
                rejectsWrites,
                isBackfilling(),
                Optional.empty(),
                Optional.empty());
    }

    private PeerStatus statusOf(Machine peer) {
        Optional<ReplicaLog> log = respondingProcess(peer.id()).map(BrokerProcess::log);
        long matchIndex = log.map(other -> other.commitIndex).orElse(0L);
        return new PeerStatus(
                peer.id(),
                matchIndex,
                matchIndex + 1,
                0,
                "REPLICATE",
                log.isPresent(),
                PeerStatus.MemberRole.VOTER,
                log.map(ReplicaLog::appliedIndex).orElse(0L),
                log.isPresent(),
                false,
                log.filter(ReplicaLog::isBackfilling).isPresent(),
                log.isEmpty(),
                0,
                true,
                CatchUpPriority.NONE);
    }

    private Optional<BrokerProcess> respondingProcess(ReplicaId peer) {
        return process.simulation()
                .reachableProcess(machine(), peer)
                .filter(other -> !other.machine().isPaused());
    }

    private static UUID storeIdOf(ReplicaId id) {
        return new UUID(2, id.value());
    }

    @Override
    public void setRejectsWrites(boolean rejects) {
        rejectsWritesSinceNanos = rejectsWrites ? rejectsWritesSinceNanos : process.nanoTime();
        rejectsWrites = rejects;
    }

    @Override
    public void trim(long upToIndex) {
        long trimmable = Math.max(0, Math.min(upToIndex, stateMachine.durableAppliedIndex()));
        while (fileEnd(firstIndex) <= trimmable) {
            firstIndex = fileEnd(firstIndex) + 1;
        }
        machine().firstIndex(firstIndex);
    }

    /** Returns the last index of the file that holds the entry. The boundaries differ between replicas. */
    private long fileEnd(long index) {
        long shift = (long) machine().id().value() * ENTRIES_PER_FILE / BrokerSimulation.REPLICAS;
        long end = endWithinFileSize(index, index + Math.floorMod(shift - index, ENTRIES_PER_FILE));
        return rolledIndex >= index ? Math.min(rolledIndex, end) : end;
    }

    /** Splits the entries of a file where they exceed its size, and returns the last index of the part that holds the entry. */
    private long endWithinFileSize(long index, long end) {
        long fileBytes = Math.max(FILE_BYTES_MIN, process.logBytesMax() / FILES_PER_LIMIT);
        long first = Math.max(1, end - ENTRIES_PER_FILE + 1);
        for (long next = first + 1; next <= Math.min(end, commitIndex); next++) {
            if (group.bytesUpTo(next) - group.bytesUpTo(first - 1) > fileBytes) {
                if (next > index) {
                    return next - 1;
                }
                first = next;
            }
        }
        return end;
    }

    @Override
    public void rollSegment() {
        rolledIndex = commitIndex;
    }

    @Override
    public LogReader log() {
        return new Reader(CACHED_ENTRIES);
    }

    /** As {@link #log}, with all entries at hand. */
    LogReader fullyCachedLog() {
        return new Reader(Long.MAX_VALUE / 2);
    }

    @Override
    public CompletableFuture<UUID> bootstrap() {
        throw new UnsupportedOperationException("a simulated group is there from the beginning");
    }

    @Override
    public void scrub(long bytesPerSecond) {}

    @Override
    public CompletableFuture<Optional<ByteBuffer>> readPeerFile(
            ReplicaId peer, String name, long position, int length) {
        CompletableFuture<Optional<ByteBuffer>> response = new CompletableFuture<>();
        Optional<BrokerProcess> source = respondingProcess(peer);
        Optional<ByteBuffer> bytes =
                source.flatMap(other -> other.state().machine().sharedFiles().readForPeer(name, position, length));
        process.runAfter(2 * group.networkDelayNanos(), () -> {
            if (source.isPresent()) {
                response.complete(bytes);
            } else {
                response.completeExceptionally(new IOException("replica " + peer + " is unreachable"));
            }
        });
        return response;
    }

    @Override
    public ScrubStatus scrubStatus() {
        return ScrubStatus.NONE;
    }

    @Override
    public AdminOperations operations() {
        throw new UnsupportedOperationException("a simulated group keeps its members");
    }

    @Override
    public void close() {}

    private final class Reader implements LogReader {
        private final long cachedEntryCount;

        Reader(long cachedEntryCount) {
            this.cachedEntryCount = cachedEntryCount;
        }

        @Override
        public long firstIndex() {
            return firstIndex;
        }

        @Override
        public List<SegmentSummary> segments() {
            List<SegmentSummary> segments = new ArrayList<>();
            long first = firstIndex;
            for (; fileEnd(first) <= appliedIndex; first = fileEnd(first) + 1) {
                segments.add(summaryOf(first, fileEnd(first)));
            }
            segments.add(summaryOf(first, appliedIndex));
            return segments;
        }

        private SegmentSummary summaryOf(long first, long last) {
            return new SegmentSummary(first, last, group.bytesUpTo(last) - group.bytesUpTo(first - 1));
        }

        @Override
        public long termAt(long index) {
            return index > 0 && index == firstIndex - 1 ? group.entry(index).term() : LogReader.super.termAt(index);
        }

        @Override
        public Optional<LogEntry> cachedEntry(long index) {
            return index >= firstIndex && index <= commitIndex && index > commitIndex - cachedEntryCount
                    ? Optional.of(group.entry(index))
                    : Optional.empty();
        }

        @Override
        public CompletableFuture<List<LogEntry>> read(long fromIndex, int bytesMax) {
            CompletableFuture<List<LogEntry>> response = new CompletableFuture<>();
            process.runAfter(random.nextLong(5 * VirtualTime.MILLI), () -> {
                try {
                    response.complete(readBlocking(fromIndex, bytesMax));
                } catch (TrimmedException trimmed) {
                    response.completeExceptionally(trimmed);
                }
            });
            return response;
        }

        @Override
        public List<LogEntry> readBlocking(long fromIndex, int bytesMax) {
            if (fromIndex < firstIndex) {
                throw new TrimmedException("entry " + fromIndex + " is below " + firstIndex);
            }
            List<LogEntry> read = new ArrayList<>();
            long bytes = 0;
            for (long i = fromIndex; i <= commitIndex && (read.isEmpty() || bytes < bytesMax); i++) {
                read.add(group.entry(i));
                bytes += group.entry(i).frameBytes();
            }
            return read;
        }
    }
}
