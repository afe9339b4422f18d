package io.argosy.raft.sim;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.RaftCore;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.HeartbeatResponse;
import io.argosy.raft.core.RaftMessage.VoteRequest;
import io.argosy.raft.core.RaftMessage.VoteResponse;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import io.argosy.raft.core.RaftOutput.ReadReady;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * What must hold whatever happens. Names as in docs/internals/raft-rules.md: E1 one leader per term, E2 log matching, E3 leader
 * completeness, E4 committed entries never change, E5 a leader only appends, E6 committed means durable on a majority,
 * E7 one vote per term, E8 nothing runs backwards, E9 applied, committed, acknowledged stay within the log.
 */
final class Invariants {

    private final SimulatedCluster cluster;
    private final Map<Long, String> leadersByTerm = new HashMap<>();
    private final Map<String, ReplicaId> votes = new HashMap<>();
    private final List<LogEntry> committedEntries = new ArrayList<>();
    private final List<Membership> memberships = new ArrayList<>();
    private final Map<String, Long> minReadIndexes = new HashMap<>();
    private final long[] terms;
    private final long[] commitIndexes;
    private final long[] appliedIndexes;
    private final String[] leaderTermAndIdByReplica;
    private long readsConfirmed;

    Invariants(SimulatedCluster cluster, int replicas) {
        this.cluster = cluster;
        this.terms = new long[replicas];
        this.commitIndexes = new long[replicas];
        this.appliedIndexes = new long[replicas];
        this.leaderTermAndIdByReplica = new String[replicas];
        Arrays.fill(leaderTermAndIdByReplica, "");
    }

    /** Highest index that any replica knew to be committed. */
    long committedIndex() {
        return committedEntries.size();
    }

    /** Highest index up to which the disk holds what was committed. */
    long matchIndexOf(SimulatedReplica replica) {
        long index = Math.min(replica.disk().lastIndex(), committedEntries.size());
        while (index > 0 && !sameEntry(replica.disk().get(index), committedEntries.get((int) index - 1))) {
            index--;
        }
        return index;
    }

    long readsConfirmed() {
        return readsConfirmed;
    }

    void onRestarted(SimulatedReplica replica) {
        int i = replica.replicaIndex();
        RaftCore core = replica.core();
        require(core.term() >= replica.disk().hardState().term(), replica, () -> "E8 term after restart");
        terms[i] = core.term();
        commitIndexes[i] = core.commitIndex();
        appliedIndexes[i] = replica.appliedIndex();
        leaderTermAndIdByReplica[i] = "";
    }

    /** After a turn of the replica's driver. */
    void afterStep(SimulatedReplica replica) {
        int i = replica.replicaIndex();
        RaftCore core = replica.core();
        require(core.term() >= terms[i], replica, () -> "E8 term");
        require(core.commitIndex() >= commitIndexes[i], replica, () -> "E8 commit index");
        require(core.commitIndex() <= core.lastIndex(), replica, () -> "E9 commit index beyond the log");
        require(replica.appliedIndex() <= core.commitIndex(), replica, () -> "E9 applied beyond commit");
        require(core.durableIndex() <= replica.disk().lastIndex(), replica, () -> "E9 durable beyond the disk");
        terms[i] = core.term();
        commitIndexes[i] = core.commitIndex();
        recordCommitted(replica);
        if (core.role() == RaftRole.LEADER) {
            String me = core.term() + "/" + replica.id();
            if (!leaderTermAndIdByReplica[i].equals(me)) {
                leaderTermAndIdByReplica[i] = me;
                onElected(replica);
            }
        }
    }

    private void onElected(SimulatedReplica replica) {
        RaftCore core = replica.core();
        String name = "replica " + replica.id() + " from " + cluster.describeSeedAndTime();
        String other = leadersByTerm.putIfAbsent(core.term(), name);
        require(other == null, replica, () -> "E1 two leaders in term " + core.term() + ": " + other);
        for (int i = 1; i <= committedEntries.size(); i++) {
            int index = i;
            require(
                    index <= replica.writtenEntries().size()
                            && sameEntry(replica.writtenEntries().get(index - 1), committedEntries.get(index - 1)),
                    replica,
                    () -> "E3 leader lacks committed entry " + index);
        }
    }

    private void recordCommitted(SimulatedReplica replica) {
        long commit = replica.core().commitIndex();
        while (committedEntries.size() < commit) {
            int index = committedEntries.size() + 1;
            LogEntry entry = replica.writtenEntries().get(index - 1);
            require(
                    isDurableOnAMajority(replica, entry),
                    replica,
                    () -> "E6 " + entry + " is not durable on a majority");
            committedEntries.add(entry);
            if (entry.type() == EntryType.CONFIG) {
                memberships.add(Membership.decode(entry.payload()));
            }
        }
    }

    /** Of the voters in force, or, if that membership was appended in this very turn, of those before. */
    private boolean isDurableOnAMajority(SimulatedReplica replica, LogEntry entry) {
        if (isDurableOnAMajority(replica.core().membership().orElseThrow().membership(), entry)) {
            return true;
        }
        List<LogEntry> log = replica.writtenEntries();
        int judged = 0;
        for (int i = log.size() - 1; i >= 0 && judged < 2; i--) {
            if (log.get(i).type() != EntryType.CONFIG) {
                continue;
            }
            if (isDurableOnAMajority(Membership.decode(log.get(i).payload()), entry)) {
                return true;
            }
            judged++;
        }
        return false;
    }

    private boolean isDurableOnAMajority(Membership membership, LogEntry entry) {
        int holders = 0;
        for (SimulatedReplica r : cluster.replicas()) {
            if (r.disk().hasEntry(entry.index(), entry.term())
                    && membership.voter(r.id()).isPresent()) {
                holders++;
            }
        }
        return holders >= membership.majority();
    }

    Membership committedMembership() {
        return memberships.isEmpty() ? cluster.membership() : memberships.get(memberships.size() - 1);
    }

    int committedMembershipCount() {
        return memberships.size();
    }

    void onApplied(SimulatedReplica replica, LogEntry entry) {
        int i = replica.replicaIndex();
        require(
                entry.index() == appliedIndexes[i] + 1,
                replica,
                () -> "E8 applied " + entry + " after " + appliedIndexes[i]);
        appliedIndexes[i] = entry.index();
        require(
                replica.disk().hasEntry(entry.index(), entry.term()),
                replica,
                () -> "R41 applied before durable " + entry);
        recordCommitted(replica);
        require(
                sameEntry(entry, committedEntries.get((int) entry.index() - 1)),
                replica,
                () -> "E4 applied " + entry + " but committed is " + committedEntries.get((int) entry.index() - 1));
    }

    void onPersisting(SimulatedReplica replica, PersistRequest persist) {
        if (persist.truncateFrom().isPresent()) {
            long from = persist.truncateFrom().getAsLong();
            require(from > commitIndexes[replica.replicaIndex()], replica, () -> "R17 truncation from " + from);
            require(
                    !leaderTermAndIdByReplica[replica.replicaIndex()].equals(persist.term() + "/" + replica.id()),
                    replica,
                    () -> "E5 leader truncates from " + from);
        }
    }

    void onSynced(SimulatedReplica replica) {
        long last = Math.min(replica.disk().lastIndex(), committedEntries.size());
        require(last >= replica.disk().flushedAppliedIndex(), replica, () -> "E4 applied entries left the disk");
    }

    void onSent(SimulatedReplica replica, ReplicaId to, RaftMessage message) {
        HardState durable = replica.disk().hardState();
        if (message instanceof VoteRequest m && !m.preVote()) {
            checkVote(replica, m.term(), replica.id());
        } else if (message instanceof VoteResponse m && !m.preVote() && m.granted()) {
            checkVote(replica, m.term(), to);
        } else if (message instanceof AppendResponse m) {
            require(durable.term() >= m.term(), replica, () -> "R1 answer of term " + m.term() + " is not durable");
            if (!m.rejected() && durable.term() == m.term()) {
                require(
                        m.index() <= replica.disk().lastIndex(),
                        replica,
                        () -> "E9 acknowledged beyond the disk: " + m);
            }
        } else if (message instanceof HeartbeatResponse m) {
            require(m.durableIndex() <= replica.disk().lastIndex(), replica, () -> "E9 durable claim: " + m);
        }
    }

    private void checkVote(SimulatedReplica replica, long term, ReplicaId candidate) {
        HardState durable = replica.disk().hardState();
        require(
                durable.term() > term
                        || (durable.term() == term
                                && durable.votedFor().filter(candidate::equals).isPresent()),
                replica,
                () -> "R1 vote for " + candidate + " in term " + term + " but durable is " + durable);
        ReplicaId earlier = votes.putIfAbsent(replica.id() + "/" + term, candidate);
        require(
                earlier == null || earlier.equals(candidate),
                replica,
                () -> "E7 votes for " + earlier + " and " + candidate);
    }

    void onReadStarted(SimulatedReplica replica, long context) {
        minReadIndexes.put(replica.id() + "/" + context, committedIndex());
    }

    void onReadConfirmed(SimulatedReplica replica, ReadReady ready) {
        Long floor = minReadIndexes.remove(replica.id() + "/" + ready.context());
        require(floor != null, replica, () -> "R44 read answered twice: " + ready);
        require(floor != null && ready.index() >= floor, replica, () -> "R44 stale read " + ready + " below " + floor);
        readsConfirmed++;
    }

    void onReadFailed(SimulatedReplica replica, long context) {
        require(minReadIndexes.remove(replica.id() + "/" + context) != null, replica, () -> "R44 read failed twice");
    }

    /** E2 over all disks; costs their size, so it is not run after every event. */
    void checkLogsMatch() {
        List<SimulatedReplica> all = cluster.replicas();
        for (int a = 0; a < all.size(); a++) {
            for (int b = a + 1; b < all.size(); b++) {
                boolean sameFromHere = false;
                SimulatedDisk left = all.get(a).disk();
                SimulatedDisk right = all.get(b).disk();
                for (long i = Math.min(left.lastIndex(), right.lastIndex()); i >= 1; i--) {
                    if (sameEntry(left.get(i), right.get(i))) {
                        sameFromHere = true;
                        continue;
                    }
                    long index = i;
                    boolean sameTerm = left.get(i).term() == right.get(i).term();
                    require(sameTerm || !sameFromHere, all.get(a), () -> "E2 logs differ below a match at " + index);
                    require(!sameTerm, all.get(a), () -> "E2 entry " + index + " differs");
                }
            }
        }
    }

    private static boolean sameEntry(LogEntry a, LogEntry b) {
        return a == b
                || (a.index() == b.index()
                        && a.term() == b.term()
                        && a.type() == b.type()
                        && a.payloadCrc() == b.payloadCrc());
    }

    /** The message is built only on failure, because building it costs far more than the check. */
    private void require(boolean holds, SimulatedReplica replica, Supplier<String> rule) {
        if (!holds) {
            throw new AssertionError(rule.get() + " at replica " + replica.id() + "; " + cluster.describeSeedAndTime());
        }
    }
}
