package io.argosy.raft.node;

import static java.util.stream.Collectors.toSet;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.LogEnd;
import io.argosy.raft.core.RestoredRaftState;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import io.argosy.raft.node.QuorumLossRecovery.PlanResult.RecoveryPlan;
import io.argosy.raft.node.QuorumLossRecovery.PlanResult.Rejected;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.wire.route.HistoryTerms;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Forcibly recovers a Raft group that has permanently lost the majority of its voters (docs/internals/raft-rules.md,
 * section 12). It works offline on the data directories of the surviving replicas, and locks them while open. Entries
 * stored only on the failed replicas are lost, even if they were acknowledged.
 *
 * <p>The most up-to-date survivor gets a new log entry, in a much higher term, with a membership that omits the failed
 * replicas. All survivors store that term. They also increment the recovery epoch, a counter of forced recoveries.
 * Peers and name servers reject replicas with an older epoch, so the failed replicas cannot return. An interrupted
 * recovery must be repeated from the start.
 */
public final class QuorumLossRecovery implements AutoCloseable {

    private static final int READ_BYTES_MAX = 4 << 20;

    private final List<OpenStore> openStores = new ArrayList<>();

    private record OpenStore(DiskReplicaStore store, SurvivingReplica survivor) {}

    /**
     * The state found in the data directory of a surviving replica.
     *
     * @param appliedIndex the last index that its state machine has durably applied, which is therefore known to be
     *     committed
     * @param membership the membership in effect at the end of its log
     * @param mayHaveLostLogTail whether it has lost entries from the end of its log. It then votes as if it still had
     *     them, and so rejects even a candidate whose log equals its current one
     */
    public record SurvivingReplica(
            Path directory,
            ReplicaId id,
            UUID storeUuid,
            String groupName,
            long recoveryEpoch,
            long term,
            long firstIndex,
            long lastIndex,
            long lastTerm,
            long appliedIndex,
            List<CorruptRange> corruptRanges,
            Membership membership,
            boolean mayHaveLostLogTail) {}

    /** A recovery plan, or the reason why the Raft group cannot be recovered. */
    public sealed interface PlanResult {

        record Rejected(String reason) implements PlanResult {}

        /**
         * The changes that the recovery will write.
         *
         * @param source the surviving replica whose log is kept
         * @param membership the new membership
         */
        record RecoveryPlan(SurvivingReplica source, Membership membership, long term, long recoveryEpoch)
                implements PlanResult {}
    }

    /** Reads the applied index of the state in a data directory, or 0 if there is no state. */
    public interface AppliedIndexReader {
        long readAppliedIndex(Path directory) throws IOException;
    }

    /**
     * Opens the data directories and recovers their logs as a normal startup would.
     *
     * @throws Disk.StoreLockedException if a process is using one of the directories
     * @throws io.argosy.raft.storage.CorruptStoreException if a directory is too corrupt for a replica to start
     * @throws IllegalArgumentException if a directory does not belong to a member of a group
     */
    public static QuorumLossRecovery open(
            Disk disk, List<Path> directories, RaftConfig.StorageConfig storage, AppliedIndexReader applied)
            throws IOException {
        QuorumLossRecovery all = new QuorumLossRecovery();
        try {
            for (Path directory : directories) {
                if (!disk.exists(directory.resolve("identity"))) {
                    throw new IllegalArgumentException(directory + " is not the data directory of a replica");
                }
                DiskReplicaStore store =
                        DiskReplicaStore.openWithoutMaintenanceThread(disk, directory, storage, UUID::randomUUID);
                try {
                    all.openStores.add(
                            new OpenStore(store, survivor(directory, store, applied.readAppliedIndex(directory))));
                } catch (IOException | RuntimeException e) {
                    store.close();
                    throw e;
                }
            }
            return all;
        } catch (IOException | RuntimeException e) {
            all.close();
            throw e;
        }
    }

    private static SurvivingReplica survivor(Path directory, DiskReplicaStore store, long appliedIndex)
            throws IOException {
        RestoredRaftState restored =
                store.restoredState(Math.max(appliedIndex, store.log().firstIndex() - 1));
        Membership membership = restored.membership()
                .orElseThrow(() -> new IllegalArgumentException(directory + " holds a store that belongs to no group"))
                .membership();
        RaftMember self = membership.members().stream()
                .filter(member -> member.hasStoreUuid(store.storeUuid()))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(directory + " holds store " + store.storeUuid()
                        + ", which is not a member of its group: it was removed, or never added"));
        List<TermStart> terms = restored.terms();
        return new SurvivingReplica(
                directory,
                self.id(),
                store.storeUuid(),
                store.groupName().orElse(""),
                store.recoveryEpoch(),
                restored.hardState().term(),
                restored.firstIndex(),
                restored.lastIndex(),
                terms.isEmpty() ? 0 : terms.get(terms.size() - 1).term(),
                appliedIndex,
                store.log().corruptRanges(),
                membership,
                !restored.hardState().highestLogEnd().equals(LogEnd.NONE));
    }

    /** Returns the survivors, in the order in which their directories were given. */
    public List<SurvivingReplica> survivors() {
        return openStores.stream().map(OpenStore::survivor).toList();
    }

    /**
     * Plans the recovery without changing anything.
     *
     * @param dead the replicas that did not survive, which will be removed permanently
     * @param wanted the surviving replica whose log is kept, or empty for the most up-to-date one
     */
    public PlanResult plan(Set<ReplicaId> dead, Optional<ReplicaId> wanted) {
        List<SurvivingReplica> survivors = survivors();
        Set<UUID> groups = survivors.stream()
                .map(survivor -> survivor.membership.groupUuid())
                .collect(toSet());
        if (groups.size() != 1) {
            return new Rejected("the directories belong to different groups: " + groups);
        }
        Set<ReplicaId> alive =
                survivors.stream().map(SurvivingReplica::id).collect(Collectors.toCollection(TreeSet::new));
        if (alive.size() != survivors.size()) {
            return new Rejected("two of the directories are copies of the same replica: specify each replica once");
        }
        SurvivingReplica ahead = survivors.stream()
                .max(Comparator.comparingLong(SurvivingReplica::lastTerm)
                        .thenComparingLong(SurvivingReplica::lastIndex)
                        .thenComparing(survivor -> survivor.corruptRanges.isEmpty())
                        .thenComparing(SurvivingReplica::id, Comparator.reverseOrder()))
                .orElseThrow();
        Optional<SurvivingReplica> source = wanted.isEmpty()
                ? Optional.of(ahead)
                : survivors.stream().filter(s -> s.id.equals(wanted.get())).findFirst();
        if (source.isEmpty()) {
            return new Rejected("no directory of replica " + wanted.get() + " was given");
        }
        return plan(source.get(), alive, dead);
    }

    private PlanResult plan(SurvivingReplica source, Set<ReplicaId> alive, Set<ReplicaId> dead) {
        Membership before = source.membership;
        for (RaftMember member : before.members()) {
            boolean lives = alive.contains(member.id());
            if (lives == dead.contains(member.id())) {
                return new Rejected(
                        lives
                                ? "replica " + member.id() + " is listed as dead, but its directory was given"
                                : "replica " + member.id()
                                        + " of the group is neither given as a directory nor listed as dead");
            }
        }
        for (ReplicaId id : dead) {
            if (before.member(id).isEmpty()) {
                return new Rejected("replica " + id + " is listed as dead, but is not a member of the group");
            }
        }
        for (ReplicaId id : alive) {
            if (before.member(id).isEmpty()) {
                return new Rejected("replica " + id + " is not a member of the group according to replica " + source.id
                        + ": omit its directory, and add the replica again afterwards");
            }
        }
        List<RaftMember> left =
                before.voters().stream().filter(v -> alive.contains(v.id())).toList();
        long whole = survivors().stream()
                .filter(survivor -> !survivor.mayHaveLostLogTail
                        && before.voter(survivor.id).isPresent())
                .count();
        if (left.size() >= before.majority() && whole >= before.majority()) {
            return new Rejected(left.size() + " of " + before.voters().size()
                    + " voters are left, a majority: start them, and replace the others with 'argosy raft"
                    + " replace'. No data needs to be lost");
        }
        if (!source.corruptRanges.isEmpty()) {
            return new Rejected("the log of replica " + source.id + " is corrupt at " + source.corruptRanges
                    + ", and a replica with a corrupt log cannot be the leader: recover from another replica"
                    + " (--from), or from a backup");
        }
        List<RaftMember> learners =
                before.learners().stream().filter(l -> alive.contains(l.id())).toList();
        if (left.isEmpty()) {
            // Only learners survive, so the replica whose log is kept becomes the only voter.
            left = List.of(before.member(source.id).orElseThrow());
            learners = learners.stream().filter(l -> !l.id().equals(source.id)).toList();
        }
        if (left.stream().noneMatch(voter -> voter.id().equals(source.id))) {
            return new Rejected("replica " + source.id
                    + " has the most recent log but is a learner, which cannot be the leader while voters are"
                    + " left: omit the other replicas and add them again afterwards");
        }
        List<ReplicaId> retired =
                Stream.concat(before.retiredIds().stream(), dead.stream()).toList();
        long term = maxOverSurvivors(SurvivingReplica::term) + HistoryTerms.JUMP;
        long epoch = maxOverSurvivors(SurvivingReplica::recoveryEpoch) + 1;
        return new RecoveryPlan(
                source, new Membership(before.groupUuid(), left, learners, retired, before.flush()), term, epoch);
    }

    private long maxOverSurvivors(ToLongFunction<SurvivingReplica> value) {
        return survivors().stream().mapToLong(value).max().orElseThrow();
    }

    /** Visits the commands of the kept log that its state machine has not durably applied. The recovery commits them. */
    public void forEachUnappliedCommand(RecoveryPlan plan, Consumer<ByteBuffer> visitor) throws IOException {
        long next = Math.max(plan.source().appliedIndex() + 1, plan.source().firstIndex());
        while (next <= plan.source().lastIndex()) {
            for (LogEntry entry : sourceStore(plan).log().read(next, READ_BYTES_MAX)) {
                if (entry.type() == EntryType.COMMAND) {
                    visitor.accept(entry.payload());
                }
                next++;
            }
        }
    }

    private DiskReplicaStore sourceStore(RecoveryPlan plan) {
        return openStores.get(survivors().indexOf(plan.source())).store;
    }

    /**
     * Executes the plan. The changes are durable on return.
     *
     * @param commands tell the state machine about the recovery. They precede the membership, so that an interrupted recovery
     *     cannot take effect without them
     */
    public void execute(RecoveryPlan plan, List<ByteBuffer> commands) throws IOException {
        // First make every surviving replica store the new term with a vote for the replica whose log is kept, so that
        // no other leader can be elected in that term.
        HardState state = new HardState(plan.term(), Optional.of(plan.source().id()));
        for (OpenStore store : openStores) {
            store.store.saveHardState(state);
        }
        for (OpenStore store : openStores) {
            store.store.raiseRecoveryEpoch(plan.recoveryEpoch());
        }
        List<LogEntry> entries = new ArrayList<>();
        long index = plan.source().lastIndex() + 1;
        for (ByteBuffer command : commands) {
            entries.add(LogEntry.of(index++, plan.term(), EntryType.COMMAND, command));
        }
        entries.add(LogEntry.of(
                index, plan.term(), EntryType.CONFIG, plan.membership().encode()));
        DiskReplicaStore source = sourceStore(plan);
        source.log().append(entries);
        source.log().sync();
        source.runMaintenance();
    }

    @Override
    public void close() throws IOException {
        IOException failed = null;
        for (OpenStore store : openStores) {
            try {
                store.store.close();
            } catch (IOException e) {
                failed = e;
            }
        }
        openStores.clear();
        if (failed != null) {
            throw failed;
        }
    }
}
