package io.argosy.broker;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.ScrubStatus;
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.StateMachine;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * A group of one replica in memory: what is proposed is committed and applied on the proposing thread, each entry a run
 * of its own, and the listener is called before propose returns (unless another thread is applying: then that one does
 * it). Proposals can be held back, and refused. Give {@link #entries} to a new node to see a restart.
 */
public final class SingleNodeRaft implements RaftNode {

    private static final ReplicaId SELF = new ReplicaId(1);
    private static final UUID GROUP_UUID = new UUID(2, 2);
    private static final UUID STORE_UUID = new UUID(1, 1);

    private record PendingProposal(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener) {}

    private final StateMachine stateMachine;
    private final List<LogEntry> entries = new ArrayList<>();
    private final Queue<PendingProposal> pendingProposals = new ArrayDeque<>();
    private final Queue<CompletableFuture<Long>> pendingReads = new ArrayDeque<>();
    private Optional<ProposeResult> rejection = Optional.empty();
    private boolean commitsPaused;
    private boolean readsPaused;
    private int readCount;
    private long lastUnreadableIndex;
    private long logBytes;
    private final NavigableSet<Long> segmentEnds = new TreeSet<>();
    private long segmentBytes;
    private long activeSegmentBytes;
    private boolean trimsWholeSegments;
    private boolean applying;
    private boolean cacheEnabled = true;
    private final Set<Object> distinctReadBuffers = Collections.newSetFromMap(new IdentityHashMap<>());
    private boolean isLeader = true;
    private boolean rejectsWrites;
    private long term = 1;
    private long lastInheritedLogIndex;
    private long appliedIndexMax = Long.MAX_VALUE;
    private long firstIndex = 1;
    private Optional<Membership> membership = Optional.empty();
    private BiFunction<ReplicaId, String, Optional<ByteBuffer>> peerFiles = (peer, name) -> Optional.empty();

    public SingleNodeRaft(StateMachine stateMachine) {
        this(stateMachine, List.of());
    }

    /** Replays what the state machine does not hold durably. */
    public SingleNodeRaft(StateMachine stateMachine, List<LogEntry> log) {
        this.stateMachine = stateMachine;
        log.forEach(this::append);
        firstIndex = log.isEmpty() ? firstIndex : log.get(0).index();
        List<LogEntry> replay = log.stream()
                .filter(entry -> entry.index() > stateMachine.durableAppliedIndex())
                .toList();
        if (!replay.isEmpty()) {
            stateMachine.apply(replay);
        }
    }

    /** Everything committed so far. */
    public synchronized List<LogEntry> entries() {
        return List.copyOf(entries);
    }

    /** Proposals wait from now on, until {@link #resumeCommits}. */
    public synchronized void pauseCommits() {
        commitsPaused = true;
    }

    public void resumeCommits() {
        synchronized (this) {
            commitsPaused = false;
        }
        commitPendingProposals();
    }

    /** From now on every proposal gets this answer and enters no log. */
    public synchronized void rejectProposalsWith(ProposeResult result) {
        rejection = Optional.of(result);
    }

    public synchronized void acceptAllProposals() {
        rejection = Optional.empty();
    }

    /** Gives this result to the proposals that {@link #pauseCommits} holds back. They enter no log. */
    public void failPendingProposals(ProposeResult result) {
        drain(pendingProposals).forEach(proposal -> proposal.listener.accept(result));
    }

    /** Calls of {@link #readIndex} wait from now on, until {@link #resumeReads} or {@link #failPendingReads}. */
    public synchronized void pauseReads() {
        readsPaused = true;
    }

    public void resumeReads() {
        synchronized (this) {
            readsPaused = false;
        }
        drain(pendingReads).forEach(read -> read.complete(status().appliedIndex()));
    }

    public void failPendingReads() {
        drain(pendingReads).forEach(read -> read.completeExceptionally(new NotLeaderException("deposed")));
    }

    private synchronized <T> List<T> drain(Queue<T> pending) {
        List<T> all = List.copyOf(pending);
        pending.clear();
        return all;
    }

    /** Returns the number of calls of {@link #readIndex}. */
    public synchronized int readCount() {
        return readCount;
    }

    /** Returns the number of different arrays into which entries have been read. */
    public synchronized int readBufferCount() {
        return distinctReadBuffers.size();
    }

    /** Whether {@link LogReader#cachedEntry} finds entries. */
    public synchronized void setCacheEnabled(boolean yes) {
        cacheEnabled = yes;
    }

    /** Sets the size at which a segment is sealed from now on. By default, each entry is a segment. */
    public synchronized void setSegmentBytes(long bytes) {
        segmentBytes = bytes;
    }

    /** Keeps a partly trimmed segment, as a real log does. By default, a trimmed entry is unreadable at once. */
    public synchronized void trimOnlyWholeSegments() {
        trimsWholeSegments = true;
    }

    /** Takes the log of another replica in place of its own, as after a snapshot; applies nothing. */
    public synchronized void replaceLog(List<LogEntry> log) {
        entries.clear();
        segmentEnds.clear();
        logBytes = 0;
        activeSegmentBytes = 0;
        log.forEach(this::append);
        firstIndex = log.get(0).index();
    }

    /** Entries up to the index cannot be read, until this is called with a lower one. */
    public synchronized void makeUnreadableUpTo(long index) {
        lastUnreadableIndex = index;
    }

    /** Proposals are refused with NotLeader while not leading. */
    public synchronized void setLeader(boolean yes) {
        isLeader = yes;
        term++;
    }

    public synchronized void becomeLeaderInTerm(long newTerm) {
        isLeader = true;
        term = newTerm;
    }

    /** Starts a new term as the leader, with an entry of the previous leader that is applied only by {@link #resumeCommits}. */
    public synchronized void becomeLeaderWithEntry(ByteBuffer payload) {
        setLeader(true);
        pauseCommits();
        pendingProposals.add(new PendingProposal(payload, LogEntry.crcOf(payload), result -> {}));
        lastInheritedLogIndex = lastIndex() + pendingProposals.size();
    }

    /** Sets the membership that a history job needs. */
    public void becomeOnlyVoter() {
        setMembers(new Membership(GROUP_UUID, List.of(new RaftMember(SELF, STORE_UUID))));
    }

    /** Others belong to the group as well, and do nothing. */
    public synchronized void setMembers(Membership members) {
        membership = Optional.of(members);
    }

    /** Sets the function that returns a whole file of another member, by its name. */
    public synchronized void setPeerFiles(BiFunction<ReplicaId, String, Optional<ByteBuffer>> files) {
        peerFiles = files;
    }

    @Override
    public void propose(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener) {
        if (LogEntry.crcOf(payload) != payloadCrc) {
            throw new IllegalArgumentException("checksum does not fit the payload");
        }
        Optional<ProposeResult> rejected;
        synchronized (this) {
            rejected = isLeader ? rejection : Optional.of(new ProposeResult.NotLeader(Optional.empty()));
            if (rejected.isEmpty()) {
                pendingProposals.add(new PendingProposal(payload, payloadCrc, listener));
            }
        }
        rejected.ifPresent(listener);
        commitPendingProposals();
    }

    private void commitPendingProposals() {
        synchronized (this) {
            if (applying) {
                return; // the one that applies, up the stack or on another thread, takes it
            }
            applying = true;
        }
        for (Optional<PendingProposal> next = nextProposal(); next.isPresent(); next = nextProposal()) {
            commit(next.get());
        }
    }

    private synchronized Optional<PendingProposal> nextProposal() {
        Optional<PendingProposal> next =
                commitsPaused ? Optional.empty() : Optional.ofNullable(pendingProposals.poll());
        applying = next.isPresent();
        return next;
    }

    private void commit(PendingProposal proposal) {
        LogEntry entry;
        synchronized (this) {
            entry = LogEntry.of(
                    firstIndex + entries.size(), term, EntryType.COMMAND, proposal.payload, proposal.payloadCrc);
            append(entry);
        }
        stateMachine.apply(List.of(entry));
        proposal.listener.accept(new ProposeResult.Committed(entry.index(), entry.term()));
    }

    @Override
    public synchronized CompletableFuture<Long> readIndex() {
        readCount++;
        if (readsPaused) {
            CompletableFuture<Long> read = new CompletableFuture<>();
            pendingReads.add(read);
            return read;
        }
        return isLeader
                ? CompletableFuture.completedFuture(lastIndex())
                : CompletableFuture.failedFuture(new NotLeaderException("told not to lead"));
    }

    private void append(LogEntry entry) {
        entries.add(entry);
        logBytes += entry.frameBytes();
        activeSegmentBytes += entry.frameBytes();
        if (activeSegmentBytes >= segmentBytes) {
            sealSegment(entry.index());
        }
    }

    private void sealSegment(long lastIndex) {
        segmentEnds.add(lastIndex);
        activeSegmentBytes = 0;
    }

    private long lastIndex() {
        return firstIndex + entries.size() - 1;
    }

    /** Reports no later entry as applied. Raft raises that index only after readers can see the entries' effects. */
    public synchronized void holdAppliedIndex() {
        appliedIndexMax = lastIndex();
    }

    @Override
    public synchronized RaftStatus status() {
        long appliedIndex = Math.min(lastIndex(), appliedIndexMax);
        long lastIndex = Math.max(appliedIndex, lastInheritedLogIndex);
        return new RaftStatus(
                SELF,
                STORE_UUID,
                Optional.of(membership.map(Membership::groupUuid).orElse(GROUP_UUID)),
                membership,
                false,
                isLeader ? RaftRole.LEADER : RaftRole.FOLLOWER,
                term,
                isLeader ? Optional.of(SELF) : Optional.empty(),
                Optional.empty(),
                firstIndex,
                lastIndex,
                lastIndex,
                appliedIndex,
                appliedIndex,
                logBytes,
                0,
                List.of(),
                List.of(),
                false,
                rejectsWrites,
                false,
                Optional.empty(),
                Optional.empty());
    }

    @Override
    public void scrub(long bytesPerSecond) {}

    @Override
    public synchronized CompletableFuture<Optional<ByteBuffer>> readPeerFile(
            ReplicaId peer, String name, long position, int length) {
        return CompletableFuture.completedFuture(peerFiles
                .apply(peer, name)
                .map(file -> file.slice((int) position, Math.min(length, file.limit() - (int) position))));
    }

    @Override
    public ScrubStatus scrubStatus() {
        return ScrubStatus.NONE;
    }

    @Override
    public AdminOperations operations() {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<UUID> bootstrap() {
        return CompletableFuture.completedFuture(GROUP_UUID);
    }

    @Override
    public void close() {}

    @Override
    public LogReader log() {
        return new Reader();
    }

    @Override
    public synchronized void setRejectsWrites(boolean rejects) {
        rejectsWrites = rejects;
    }

    @Override
    public synchronized void trim(long upToIndex) {
        long end = trimsWholeSegments ? Objects.requireNonNullElse(segmentEnds.floor(upToIndex), 0L) : upToIndex;
        while (firstIndex <= end && !entries.isEmpty()) {
            logBytes -= entries.remove(0).frameBytes();
            firstIndex++;
        }
    }

    @Override
    public synchronized void rollSegment() {
        sealSegment(lastIndex());
    }

    private final class Reader implements LogReader {

        @Override
        public long firstIndex() {
            synchronized (SingleNodeRaft.this) {
                return firstIndex;
            }
        }

        @Override
        public List<SegmentSummary> segments() {
            synchronized (SingleNodeRaft.this) {
                List<SegmentSummary> segments = new ArrayList<>();
                long first = firstIndex;
                long bytes = 0;
                Long end = segmentEnds.ceiling(first);
                for (LogEntry entry : entries) {
                    bytes += entry.frameBytes();
                    if (end != null && entry.index() == end) {
                        segments.add(new SegmentSummary(first, entry.index(), bytes));
                        first = entry.index() + 1;
                        end = segmentEnds.ceiling(first);
                        bytes = 0;
                    }
                }
                segments.add(new SegmentSummary(first, lastIndex(), bytes));
                return segments;
            }
        }

        @Override
        public Optional<LogEntry> cachedEntry(long index) {
            synchronized (SingleNodeRaft.this) {
                return cacheEnabled && index > lastUnreadableIndex && index >= firstIndex && index <= lastIndex()
                        ? Optional.of(entries.get((int) (index - firstIndex)))
                        : Optional.empty();
            }
        }

        @Override
        public CompletableFuture<List<LogEntry>> read(long fromIndex, int bytesMax) {
            try {
                return CompletableFuture.completedFuture(readBlocking(fromIndex, bytesMax));
            } catch (TrimmedException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        /** Returns views of the buffer as a real log does, so that a test fails if it reuses the buffer too early. */
        @Override
        public List<LogEntry> readBlocking(long[] indexes, int from, int to, ByteBuffer room) {
            LogEntry entry = readBlocking(indexes[from], 1).get(0);
            if (entry.payloadBytes() > room.clear().remaining()) {
                return List.of(entry);
            }
            synchronized (SingleNodeRaft.this) {
                if (room.hasArray() && room.arrayOffset() == 0) {
                    distinctReadBuffers.add(room.array());
                }
            }
            ByteBuffer view = room.put(entry.payload()).slice(0, entry.payloadBytes());
            return List.of(LogEntry.of(entry.index(), entry.term(), entry.type(), view, entry.payloadCrc()));
        }

        @Override
        public List<LogEntry> readBlocking(long fromIndex, int bytesMax) {
            synchronized (SingleNodeRaft.this) {
                if (fromIndex < firstIndex) {
                    throw new TrimmedException("entry " + fromIndex + " is below " + firstIndex);
                }
                if (fromIndex <= lastUnreadableIndex) {
                    throw new CorruptEntryException("entry " + fromIndex + " is damaged");
                }
                List<LogEntry> read = new ArrayList<>();
                long bytes = 0;
                for (long i = fromIndex; i <= lastIndex() && (read.isEmpty() || bytes < bytesMax); i++) {
                    LogEntry entry = entries.get((int) (i - firstIndex));
                    read.add(entry);
                    bytes += entry.frameBytes();
                }
                return read;
            }
        }
    }
}
