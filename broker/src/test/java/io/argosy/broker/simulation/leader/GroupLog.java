package io.argosy.broker.simulation.leader;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.wire.route.HistoryTerms;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;

/**
 * A model of Raft's guarantees: one log of committed entries, and one leader per term. Any prefix of a failed leader's
 * uncommitted entries may survive. A deposed leader does not notice its successor immediately, but commits and confirms
 * nothing. The Raft implementation has its own simulator, in {@code raft/}.
 */
final class GroupLog {

    private static final long ELECTION_NANOS_MIN = 300 * VirtualTime.MILLI;
    private static final long ELECTION_JITTER_NANOS = 1_200 * VirtualTime.MILLI;
    private static final long TICK_NANOS = 50 * VirtualTime.MILLI;

    private final VirtualTime time;
    private final SplittableRandom random;
    private final List<Machine> machines = new ArrayList<>();
    private final List<LogEntry> entries = new ArrayList<>();
    /** Bytes of all entries up to the one at this place. */
    private final List<Long> cumulativeEntryBytes = new ArrayList<>();

    private final LongUnaryOperator tickIntervalNanos;
    private final Consumer<LogEntry> commitListener;
    private long term;
    private Optional<ReplicaLog> leader = Optional.empty();
    private long electionAtNanos = -1;

    /** @param tickIntervalNanos how long it rests between two looks, of usually so many nanoseconds */
    GroupLog(
            VirtualTime time,
            LongUnaryOperator tickIntervalNanos,
            Consumer<LogEntry> commitListener,
            SplittableRandom random) {
        this.commitListener = commitListener;
        this.time = time;
        this.tickIntervalNanos = tickIntervalNanos;
        this.random = random;
    }

    void addMachine(Machine machine) {
        machines.add(machine);
    }

    /** From now on, a leader is elected whenever a majority is available. */
    void start() {
        tick();
    }

    /** Every replica that is in touch with a majority follows the leader; without one, an election comes. */
    private void tick() {
        if (leader.filter(this::remainsLeader).isEmpty()) {
            if (electionAtNanos < 0) {
                electionAtNanos = time.nanos() + ELECTION_NANOS_MIN + random.nextLong(ELECTION_JITTER_NANOS);
            } else if (time.nanos() >= electionAtNanos) {
                electionAtNanos = -1;
                electAnyLeader();
            }
        } else {
            electionAtNanos = -1;
        }
        for (Machine machine : machines) {
            machine.log().ifPresent(this::replicateTo);
        }
        time.schedule(tickIntervalNanos.applyAsLong(TICK_NANOS), this::tick);
    }

    private boolean remainsLeader(ReplicaLog log) {
        return log.isLeader() && canLead(log);
    }

    /** GrpcPeerTransportTest checks that a replica requests no votes before its clock is confirmed. */
    private boolean canLead(ReplicaLog log) {
        return log.isAlive()
                && log.machine().process().orElseThrow().clock().isConfirmed()
                && !log.machine().isPaused()
                && reachesMajority(log.machine());
    }

    boolean reachesMajority(Machine machine) {
        int reached = 0;
        for (Machine other : machines) {
            if (other == machine
                    || (other.isUp() && !other.isPaused() && !other.isIsolated() && !machine.isIsolated())) {
                reached++;
            }
        }
        return reached > machines.size() / 2;
    }

    private void electAnyLeader() {
        List<ReplicaLog> able = machines.stream()
                .flatMap(machine -> machine.log().stream())
                .filter(this::canLead)
                .toList();
        // A replica that lacks history files lets the others campaign first.
        if (!able.stream().allMatch(ReplicaLog::isBackfilling)) {
            able = able.stream().filter(log -> !log.isBackfilling()).toList();
        }
        if (!able.isEmpty()) {
            elect(able.get(random.nextInt(able.size())));
        }
    }

    /** Hands over in good order, if another one can lead. */
    void transferLeadership() {
        if (leader.filter(this::remainsLeader).isEmpty()) {
            return;
        }
        ReplicaLog old = leader.get();
        List<ReplicaLog> able = transferTargets();
        if (!able.isEmpty()) {
            commit(old);
            elect(able.get(random.nextInt(able.size())));
            replicateTo(old);
        }
    }

    boolean hasTransferTarget() {
        return !transferTargets().isEmpty();
    }

    private List<ReplicaLog> transferTargets() {
        return machines.stream()
                .flatMap(machine -> machine.log().stream())
                .filter(log -> !isLeader(log) && canLead(log) && !log.isBackfilling() && !log.isFull())
                .toList();
    }

    private void elect(ReplicaLog next) {
        leader.ifPresent(old -> {
            List<ReplicaLog.Proposal> left = old.uncommittedProposals();
            long known = left.stream()
                    .takeWhile(proposal -> !proposal.unreplicated())
                    .count();
            int survive = old == next ? left.size() : random.nextInt((int) known + 1);
            for (ReplicaLog.Proposal proposal : List.copyOf(left.subList(0, survive))) {
                append(EntryType.COMMAND, old.term(), proposal.payload(), proposal.crc());
            }
        });
        term++;
        leader = Optional.of(next);
        next.becomeLeader(term);
        append(EntryType.NOOP, term, ByteBuffer.allocate(0), LogEntry.crcOf(ByteBuffer.allocate(0)));
        next.advanceCommit(lastIndex());
    }

    /** Updates a replica if the leader can reach it. */
    private void replicateTo(ReplicaLog log) {
        if (log.machine().isPaused() || !log.isAlive()) {
            return;
        }
        boolean hears = leader.filter(newest -> newest != log
                        && newest.isAlive()
                        && !newest.machine().isPaused()
                        && !newest.machine().isIsolated()
                        && !log.machine().isIsolated())
                .isPresent();
        if (hears) {
            log.becomeFollower(term, leader.get().machine().id());
            log.catchUpFrom(leader.get());
            log.advanceCommit(lastIndex());
        } else if (leader.filter(newest -> newest == log).isEmpty() || !reachesMajority(log.machine())) {
            log.onQuorumUnreachable();
        }
    }

    /** The leader's proposals reach a majority. */
    void commit(ReplicaLog log) {
        if (leader.filter(newest -> newest == log).isEmpty() || !remainsLeader(log)) {
            return;
        }
        for (ReplicaLog.Proposal proposal : log.takeUncommittedProposals()) {
            log.onCommitted(append(EntryType.COMMAND, term, proposal.payload(), proposal.crc()), proposal);
        }
        log.advanceCommit(lastIndex());
        for (Machine machine : machines) {
            machine.log()
                    .filter(other -> other != log)
                    .ifPresent(other -> time.schedule(networkDelayNanos(), () -> replicateTo(other)));
        }
    }

    /** Discards the later entries, and appends the command that ends a restore. All replicas must be stopped. */
    void restoreTo(long lastKeptIndex, ByteBuffer command) {
        entries.subList((int) lastKeptIndex, entries.size()).clear();
        cumulativeEntryBytes
                .subList((int) lastKeptIndex, cumulativeEntryBytes.size())
                .clear();
        leader = Optional.empty();
        term += HistoryTerms.JUMP;
        append(EntryType.COMMAND, term, command, LogEntry.crcOf(command));
    }

    private long append(EntryType type, long ofTerm, ByteBuffer payload, int crc) {
        LogEntry entry = LogEntry.of(entries.size() + 1, ofTerm, type, payload, crc);
        entries.add(entry);
        cumulativeEntryBytes.add(bytesUpTo(entries.size() - 1) + entry.frameBytes());
        commitListener.accept(entry);
        return entry.index();
    }

    boolean isLeader(ReplicaLog log) {
        return leader.filter(newest -> newest == log).isPresent();
    }

    long term() {
        return term;
    }

    long lastIndex() {
        return entries.size();
    }

    /** Of all entries: a change of the code that leaves it as it was changes no decision of this run. */
    long checksum() {
        long sum = 0;
        for (LogEntry entry : entries) {
            sum = 31 * (31 * sum + entry.term()) + entry.payloadCrc();
        }
        return sum;
    }

    LogEntry entry(long index) {
        return entries.get((int) index - 1);
    }

    /** Of all entries up to the index. */
    long bytesUpTo(long index) {
        return index <= 0 ? 0 : cumulativeEntryBytes.get((int) index - 1);
    }

    List<Machine> machines() {
        return machines;
    }

    /** Of one message between two machines. */
    long networkDelayNanos() {
        return 50_000 + random.nextLong(2 * VirtualTime.MILLI);
    }
}
