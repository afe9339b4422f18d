package io.argosy.raft.core;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.MembershipChange;
import io.argosy.raft.RaftAdminRejection;
import io.argosy.raft.RaftAdminRejection.Reason;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.raft.RoleChangeReason;
import io.argosy.raft.core.LostEntryElectionBounds.LostTermGap;
import io.argosy.raft.core.RaftMessage.AppendRequest;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.Heartbeat;
import io.argosy.raft.core.RaftMessage.HeartbeatResponse;
import io.argosy.raft.core.RaftMessage.LeaderResigned;
import io.argosy.raft.core.RaftMessage.SnapshotOffer;
import io.argosy.raft.core.RaftMessage.TimeoutNow;
import io.argosy.raft.core.RaftMessage.VoteRejection;
import io.argosy.raft.core.RaftMessage.VoteRequest;
import io.argosy.raft.core.RaftMessage.VoteResponse;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import io.argosy.raft.core.RaftOutput.ReadReady;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * The Raft algorithm as a deterministic state machine without I/O. Input methods change only memory.
 * {@link #takeEffects} then returns the resulting work: disk writes, messages and entries to apply. The event loop
 * calls that method once after all pending inputs, so that their work is batched.
 *
 * <p>The same state and inputs always produce the same work. Not thread-safe.
 *
 * <p>A replica ignores all inputs in two cases: its data directory belongs to no Raft group, or the membership lists
 * its ID with a different data directory. Such a replica never votes, campaigns or acknowledges (D1, R36).
 */
public final class RaftCore {

    // This replica's identity and settings, followed by the components that implement parts of the algorithm.
    private final RaftCoreConfig config;
    private final RandomGenerator random;
    private final PauseAwareClock clock;
    private final RaftLogView log;
    private final DurabilityTracker durability;
    private final RaftOutbox outbox = new RaftOutbox();
    private final ReadIndexQueue readIndexQueue = new ReadIndexQueue();
    private final MissingDataTracker missingDataTracker = new MissingDataTracker();
    private final LostEntryElectionBounds electionBounds;
    private final TreeMap<ReplicaId, Long> streamSessionsByPeer = new TreeMap<>();
    private final LogReplicator replicator;
    private final CatchUpTracker catchUp = new CatchUpTracker(this::commitIndex);
    private final DivergenceDetector divergence = new DivergenceDetector();
    private final DiskHealth disk;
    private final AdaptiveElectionTimeout timeouts;
    private final MembershipChangeValidator changeValidator;
    private final TransferTargetSelector transferTargets;

    // The memberships in the log. The fields that follow describe this replica's place in the latest membership.
    private final MembershipHistory memberships;
    private VoteTally votes = new VoteTally(Set.of());
    /**
     * Whether this replica may take part in Raft; if not, it ignores all inputs. False until the replica has joined a
     * Raft group. Also false if the membership lists its ID with another data directory, as after a disk wipe.
     */
    private boolean participatesInGroup;

    private boolean voter;
    private int priority = RaftMember.PRIORITY_DEFAULT;
    private long nowNanos;

    // Persistent state (Raft paper, figure 2).
    private long term;
    private Optional<ReplicaId> votedFor;
    private HardState lastEmittedHardState;

    // Volatile state. lastApplied <= commitIndex <= lastIndex
    private RaftRole role = RaftRole.FOLLOWER;
    private final List<RoleChangeReason> pendingRoleChangeReasons = new ArrayList<>();
    private RoleChangeReason leaderLossReason = RoleChangeReason.LEADER_DOWN;
    private Optional<ReplicaId> leader = Optional.empty();
    private long commitIndex;
    private long lastApplied;
    /**
     * The highest index up to which this log is known to match the current leader's, based on the appends received
     * since startup.
     */
    private long lastIndexMatchingLeader;

    private boolean electable;

    // Election state.
    private long electionDeadlineNanos;
    private long lastLeaderContactNanos;
    /** The term of the last message received from a leader, which arrived at {@code lastLeaderContactNanos}. */
    private long lastLeaderContactTerm;
    /** How much later than usual the leader's next message may arrive, according to its latest heartbeat (R65). */
    private long leaderIdleDelayNanos;

    private Optional<HeartbeatResponse> lastHeartbeatResponse = Optional.empty();
    /**
     * Whether the last leader is known to have died or resigned, and no new leader is known yet. For a limited time,
     * this replica then reports the leader's loss in its vote requests, and retries elections with short timeouts.
     */
    private boolean leaderLost;

    private long fastElectionRetryEndNanos;
    /** This candidate's vote request, and the time at which it is resent to the voters that have not responded. */
    private Optional<VoteRequest> voteRequest = Optional.empty();

    private long voteRequestRetryAtNanos;

    // Leader state.
    private long firstIndexOfLeaderTerm;
    private final HeartbeatSchedule heartbeats;
    private boolean heartbeatDue;
    private Optional<LeadershipTransfer> transfer = Optional.empty();
    /** When this leader next looks for a more suitable leader, such as a replica with a higher priority. */
    private long nextPreferredLeaderCheckNanos;
    /**
     * Whether this leader's removal from the membership is committed. If so, it steps down at the end of the current
     * event loop iteration (R52).
     */
    private boolean removalCommitted;

    private Optional<ReplicaId> snapshotSource = Optional.empty();

    // The values last reported to the event loop, and the output that takeEffects() has not returned yet.
    private long lastEmittedApplyIndex;
    private RoleChange lastRoleChange;
    private boolean configChanged;
    private List<ReadReady> readsReady = new ArrayList<>();
    private List<Long> failedReads = new ArrayList<>();

    public RaftCore(RaftCoreConfig config, RestoredRaftState restored, RandomGenerator random, long nowNanos) {
        this.config = config;
        this.random = random;
        this.nowNanos = nowNanos;
        this.clock = new PauseAwareClock(fastElectionNanos() / 2, nowNanos);
        this.heartbeats = new HeartbeatSchedule(config);
        this.log = new RaftLogView(restored.firstIndex(), restored.lastIndex(), restored.terms());
        this.durability = new DurabilityTracker(restored.hardState(), restored.lastIndex());
        this.term = restored.hardState().term();
        this.votedFor = restored.hardState().votedFor();
        this.electionBounds = new LostEntryElectionBounds(log, durability, missingDataTracker, restored.hardState());
        this.lastEmittedHardState = restored.hardState();
        this.commitIndex = restored.appliedIndex();
        this.lastApplied = restored.appliedIndex();
        this.lastEmittedApplyIndex = restored.appliedIndex();
        this.electable = restored.electable();
        this.lastRoleChange = new RoleChange(RaftRole.FOLLOWER, term, Optional.empty());
        this.disk = new DiskHealth(config);
        this.timeouts = new AdaptiveElectionTimeout(config, nowNanos);
        this.replicator = new LogReplicator(config, log, outbox, missingDataTracker, timeouts);
        this.changeValidator = new MembershipChangeValidator(config, log, replicator, catchUp, missingDataTracker);
        this.transferTargets = new TransferTargetSelector(config, log, replicator, disk);
        this.memberships = new MembershipHistory(restored.memberships());
        if (restored.appliedIndex() > restored.lastIndex()) {
            throw new InvariantViolation("state machine applied " + restored.appliedIndex() + " but the log ends at "
                    + restored.lastIndex());
        }
        if (log.lastTerm() > term) {
            throw new InvariantViolation("log ends in term " + log.lastTerm() + " beyond the current term " + term);
        }
        reconfigure();
        configChanged = false;
        resetElectionTimer();
    }

    /** Applies a new or initial membership. */
    private void reconfigure() {
        if (memberships.current().isEmpty()) {
            return;
        }
        configChanged = true;
        Membership membership = memberships.current().get().membership();
        participatesInGroup = !membership.isMemberWithDifferentStoreUuid(config.self(), config.storeUuid());
        voter = participatesInGroup && membership.voter(config.self()).isPresent();
        priority = membership.member(config.self()).map(RaftMember::priority).orElse(RaftMember.PRIORITY_DEFAULT);
        votes = newVoteTally(membership);
        replicator.reconfigure(membership, streamSessionsByPeer, role == RaftRole.LEADER, nowNanos);
        if (role == RaftRole.LEADER) {
            // A smaller majority may have been reached already (R46).
            advanceCommit();
            confirmReads();
        }
    }

    // ---------------------------------------------------------------------------------------------------- inputs

    /**
     * Advances the election and heartbeat timers. A tick that is late by more than a quarter of the minimum election timeout
     * indicates that this process was paused, and advances the timers by only one tick (R48).
     */
    public void tick(long nowNanos) {
        updateCurrentTime(nowNanos);
        if (!participatesInGroup) {
            return;
        }
        if (role == RaftRole.LEADER) {
            tickLeader();
        } else if (this.nowNanos - electionDeadlineNanos >= 0) {
            campaign();
        } else if (role == RaftRole.PRE_CANDIDATE || role == RaftRole.CANDIDATE) {
            resendUnansweredVoteRequests();
        }
    }

    /**
     * Returns the time from the last input until the next call of {@link #tick} is needed, or 0 if every tick is.
     */
    public long nanosUntilNextTimer() {
        if (!participatesInGroup) {
            return inputGapNanosMax();
        }
        return switch (role) {
            case LEADER ->
                transfer.isPresent() || replicator.hasDeferredEntries() ? 0 : heartbeats.nanosUntilDue(nowNanos);
            case FOLLOWER -> Math.min(electionDeadlineNanos - nowNanos, inputGapNanosMax());
            case PRE_CANDIDATE, CANDIDATE -> 0;
        };
    }

    public void receive(ReplicaId from, RaftMessage message, long nowNanos) {
        updateCurrentTime(nowNanos);
        if (!participatesInGroup) {
            return;
        }
        // Process messages from non-members too, because this log may not yet have the entry that added the sender
        // (Raft dissertation, 4.1). A removed replica still cannot force an election, because vote requests are
        // rejected while a leader is alive (R12).
        int peer = replicator.positionInPeerArray(from);
        switch (message) {
            case AppendRequest m -> onAppend(from, m);
            case AppendResponse m -> {
                if (peer >= 0 && checkResponseTermOrStepDown(m.term())) {
                    replicator.onAppendResponse(replicator.peers()[peer], m, this.nowNanos);
                    advanceCommit();
                    sendTimeoutNow();
                }
            }
            case Heartbeat m -> onHeartbeat(from, m);
            case HeartbeatResponse m -> {
                if (peer >= 0 && checkResponseTermOrStepDown(m.term())) {
                    replicator.onHeartbeatResponse(replicator.peers()[peer], m, this.nowNanos);
                    confirmReads();
                }
            }
            case VoteRequest m -> onVoteRequest(from, m);
            case VoteResponse m -> onVoteResponse(from, m);
            case LeaderResigned m -> onLeaderResigned(from, m);
            case TimeoutNow m -> onTimeoutNow(from, m);
            case SnapshotOffer m -> onSnapshotOffer(from, m);
        }
    }

    /** The immediate response to a proposal: the entry was appended to the leader's log, or was rejected. */
    public sealed interface ProposalDecision {
        record Accepted(long index, long term) implements ProposalDecision {}

        record NotLeader(Optional<ReplicaId> leader) implements ProposalDecision {}

        record Busy(String reason) implements ProposalDecision {}
    }

    /**
     * Appends an entry to the leader's log.
     *
     * @param type must be {@link EntryType#COMMAND}; entries of other types are created only by this class
     */
    public ProposalDecision propose(EntryType type, ByteBuffer payload, int payloadCrc) {
        if (type != EntryType.COMMAND) {
            throw new IllegalArgumentException("only commands are proposed, not " + type);
        }
        if (role != RaftRole.LEADER) {
            return new ProposalDecision.NotLeader(leader);
        }
        if (transfer.isPresent() || !voter) {
            // No entries are appended during a leadership transfer, so that the target can catch up. The new leader
            // will accept proposals shortly.
            return new ProposalDecision.NotLeader(Optional.empty());
        }
        long uncommittedBytes = log.bytesAfter(commitIndex);
        int frameBytes = LogEntry.HEADER_BYTES + payload.remaining();
        if (uncommittedBytes > 0 && uncommittedBytes + frameBytes > config.uncommittedBytesMax()) {
            return new ProposalDecision.Busy(uncommittedBytes + " bytes are not committed yet");
        }
        long index = log.lastIndex() + 1;
        log.append(LogEntry.of(index, term, type, payload, payloadCrc));
        replicator.scheduleAppendSend();
        heartbeats.recordActivity(nowNanos);
        return new ProposalDecision.Accepted(index, term);
    }

    /**
     * Starts a linearizable read, by requesting the index that must be applied before the read is served (ReadIndex).
     * The result is returned later as a {@link RaftOutput.ReadReady} or in {@link RaftOutput#failedReads()}. The read
     * fails immediately if this replica is not the leader.
     *
     * @param context an identifier that is unique for each call
     */
    public void requestRead(long context) {
        if (role != RaftRole.LEADER || !readIndexQueue.add(context)) {
            failedReads.add(context);
        }
    }

    /** Reports that the write request with this sequence number and all earlier requests are durable. */
    public void onPersisted(long sequence) {
        durability.onPersisted(sequence, term);
        if (role == RaftRole.CANDIDATE && termIsDurable()) {
            voteForSelf();
            becomeLeaderIfElected();
        } else if (role == RaftRole.LEADER) {
            advanceCommit();
        }
        electionBounds.clearIfLostEntriesRestored(term, commitIndex);
        evictOldEntries();
    }

    public void onApplied(long index) {
        if (index < lastApplied || index > lastEmittedApplyIndex) {
            throw new InvariantViolation(
                    "applied " + index + " outside of " + lastApplied + ".." + lastEmittedApplyIndex);
        }
        lastApplied = index;
        memberships.discardBelow(index);
    }

    /**
     * Reports the hash of a block of 1,024 entries that this replica has applied ({@link AppliedEntryHasher}), so that
     * it can be compared with the leader's hash.
     *
     * @throws InvariantViolation if a leader reported a different hash for the same entries
     */
    public void onAppliedEntriesHashed(long endIndex, long hash) {
        divergence.onApplied(endIndex, hash);
    }

    /**
     * Reports that a new network stream for append requests to the peer is open. The session number identifies the new
     * stream. Requests that were sent on earlier streams may have been lost.
     */
    public void onPeerStreamOpened(ReplicaId peer, long session) {
        streamSessionsByPeer.put(peer, session);
        int position = replicator.positionInPeerArray(peer);
        if (position >= 0) {
            replicator.onStreamOpened(replicator.peers()[position], session, nowNanos);
        }
    }

    /** Reports that the append stream to the peer broke. The peer gets only heartbeats until {@link #onPeerStreamOpened}. */
    public void onPeerUnreachable(ReplicaId peer) {
        streamSessionsByPeer.remove(peer);
        int position = replicator.positionInPeerArray(peer);
        if (position >= 0) {
            replicator.onStreamBroken(replicator.peers()[position], nowNanos);
        }
    }

    /**
     * Reports that the peer's process has died: its connections were reset and a new connection is refused. If the peer
     * was the leader, an election starts without waiting for the election timeout.
     */
    public void onPeerProcessDied(ReplicaId peer, long nowNanos) {
        updateCurrentTime(nowNanos);
        if (participatesInGroup && role == RaftRole.FOLLOWER && isLeader(peer)) {
            onLeaderLost(peer, RoleChangeReason.LEADER_DOWN);
        }
    }

    /**
     * Supplies the entries that were read from the disk for a lagging peer, as requested by a
     * {@link RaftOutput.LogRead}. An empty list means that the read failed, which suspends replication to the peer
     * (R22).
     */
    public void onLogRead(ReplicaId peer, long session, List<LogEntry> entries) {
        int position = replicator.positionInPeerArray(peer);
        if (position >= 0 && role == RaftRole.LEADER) {
            replicator.onLogRead(replicator.peers()[position], session, entries, term, commitIndex, nowNanos);
        }
    }

    /**
     * Reports the disk latency. A leader with a slow disk steps down, and does not campaign until the disk has
     * recovered (docs/internals/raft-rules.md, section 8).
     *
     * @param oldestPendingNanos the age of the oldest unfinished write or fsync, or 0 if there is none
     */
    public void onDiskLatency(long oldestPendingNanos, long nowNanos) {
        updateCurrentTime(nowNanos);
        disk.updateSlowness(oldestPendingNanos, this.nowNanos);
        boolean onlyThisSlow =
                disk.isSlow() && replicator.hasHealthySuccessor(this.nowNanos, config.electionMinNanos());
        disk.updateLag(commitIndex, durability.durableIndex(), onlyThisSlow, this.nowNanos);
        if (isStall(oldestPendingNanos) || (onlyThisSlow && disk.hasLaggedBehindPeersTooLong(this.nowNanos))) {
            resign(RoleChangeReason.SLOW_DISK);
        }
    }

    /** Returns whether a write of this age ends the leadership, even if all replicas' disks are slow. */
    public boolean isStall(long writeNanos) {
        return writeNanos > 10 * config.electionMinNanos();
    }

    /**
     * Reports whether the disk is full (R35). A replica with a full disk rejects all proposals, so leadership moves to
     * another replica if possible.
     *
     * <p>The caller also passes true to give up leadership for other reasons: a wrong clock, or an operator's request.
     * Those are reported as a full disk because older peers understand no other reason (R62).
     */
    public void setDiskFull(boolean full) {
        disk.full(full, nowNanos);
    }

    /** Sets whether this replica may be the leader. A replica with corrupt entries steps down and does not campaign. */
    public void electable(boolean electable) {
        this.electable = electable;
        if (!electable) {
            resign(RoleChangeReason.CORRUPT_DATA);
        }
    }

    /**
     * Reports the log entries that are currently corrupt or missing on this disk. While there are any:
     * <ul>
     *   <li>A leader steps down.
     *   <li>A follower acknowledges a corrupt entry only if it is already committed.
     *   <li>The replica campaigns only if no corrupt entry is known to be committed. It then claims only the log before
     *       the first one.
     * </ul>
     *
     * @param ranges the corrupt or missing ranges, in ascending order
     */
    public void onCorruption(List<LostEntryRange> ranges) {
        if (missingDataTracker.installingSnapshot()) {
            return; // The log is being replaced. Remaining corruption is reported again.
        }
        if (missingDataTracker.updateCorruptRanges(ranges, durability.durableIndex())) {
            electable(missingDataTracker.hasNoCorruptEntries());
            if (role == RaftRole.PRE_CANDIDATE || role == RaftRole.CANDIDATE) {
                stepDown(); // It campaigned with a log that it no longer has.
            }
        }
    }

    /**
     * Reports whether the local log has all entries that the state machine needs (D2). A replica that is still fetching
     * older entries campaigns only if no replica with a complete log can.
     *
     * @param completeFrom the index from which the local log has no trimmed or corrupt entries
     * @param neededFrom the lowest index that the state machine needs; a leader also compares its peers' logs with it
     */
    public void setAvailableAndNeededLogStart(long completeFrom, long neededFrom) {
        missingDataTracker.setAvailableAndNeededLogStart(completeFrom, neededFrom);
    }

    /**
     * Requests a snapshot from the leader, because the state machine cannot continue from the log. Either its data is
     * lost, or its next entry is corrupt here and trimmed on all peers. Until the snapshot arrives, this replica still
     * votes and acknowledges, but cannot be the leader.
     *
     * @param upToIndex the lowest log index that the snapshot must cover
     */
    public void requestSnapshot(long upToIndex) {
        missingDataTracker.requestSnapshot(upToIndex);
        resign(RoleChangeReason.CORRUPT_DATA);
    }

    /** The action to take for a received snapshot. */
    public enum SnapshotAction {
        /** Discard the snapshot: it is not useful, or this replica is a leader or candidate (R26). */
        NO,
        /**
         * Retry the installation later. The snapshot would discard entries that this replica may have acknowledged, and
         * its future votes must still respect them. So the log's last term and index must be persisted first.
         */
        NOT_YET,
        /**
         * Replace the state machine's state with the snapshot, and empty the log so that it continues after the
         * snapshot's last index.
         */
        STATE_AND_LOG,
        /**
         * Replace only the state machine's state. The log is kept, because it contains the snapshot's last entry and
         * later entries that this replica has acknowledged.
         */
        STATE_ONLY
    }

    /**
     * Decides whether and how to install a snapshot that has been downloaded and verified. Once the installation has
     * started, this replica accepts no entries until {@link #onSnapshotInstalled} is called, but continues to vote based on its
     * log.
     */
    public SnapshotAction beginSnapshotInstall(long index, long snapshotTerm) {
        boolean hasEntry = index <= commitIndex
                || (index >= log.firstIndex() - 1
                        && index <= log.lastIndex()
                        && !missingDataTracker.isTermUnknown(index)
                        && log.termAt(index) == snapshotTerm);
        boolean useful = !hasEntry || (missingDataTracker.isSnapshotSufficient(index) && index >= log.firstIndex() - 1);
        if (!useful
                || index < lastApplied
                || role != RaftRole.FOLLOWER
                || snapshotTerm > term
                || missingDataTracker.installingSnapshot()) {
            return SnapshotAction.NO;
        }
        if (!termIsDurable()) {
            return SnapshotAction.NO; // Never persist a snapshot before the current term is durable (R5).
        }
        if (hasEntry && index > durability.durableIndex()) {
            return SnapshotAction.NO; // The state machine must not get ahead of the durable log (R41).
        }
        if (!hasEntry && electionBounds.mayHaveAckedAfter(index, snapshotTerm)) {
            electionBounds.rememberLogEndForVoting();
            if (durability.durableHardState().highestLogEnd().isBehind(electionBounds.highestLogEnd())) {
                return SnapshotAction.NOT_YET;
            }
        }
        missingDataTracker.setInstallingSnapshot(true);
        return hasEntry ? SnapshotAction.STATE_ONLY : SnapshotAction.STATE_AND_LOG;
    }

    /** Reports that a snapshot has durably replaced the state machine's state, while the log was kept unchanged. */
    public void onSnapshotInstalledKeepingLog(long index) {
        if (!missingDataTracker.installingSnapshot() || index > log.lastIndex()) {
            throw new InvariantViolation(
                    "installed a state of index " + index + " over a log up to " + log.lastIndex());
        }
        missingDataTracker.onSnapshotInstalled();
        commitIndex = Math.max(commitIndex, index);
        lastApplied = index;
        lastEmittedApplyIndex = Math.max(lastEmittedApplyIndex, index);
        memberships.discardBelow(index);
    }

    /**
     * Reports that a snapshot has durably replaced the state machine's state, and that the log was emptied and now
     * starts after the snapshot's index.
     */
    public void onSnapshotInstalled(long index, long snapshotTerm, Optional<IndexedMembership> config) {
        if (!missingDataTracker.installingSnapshot() || index <= commitIndex) {
            throw new InvariantViolation("installed a snapshot of index " + index + " at commit index " + commitIndex);
        }
        missingDataTracker.onSnapshotInstalled();
        missingDataTracker.updateCorruptRanges(List.of(), index);
        electable = true;
        log.resetAfter(index, snapshotTerm);
        lastIndexMatchingLeader = Math.min(lastIndexMatchingLeader, index);
        durability.resetAfter(index);
        commitIndex = index;
        lastApplied = index;
        lastEmittedApplyIndex = index;
        config.ifPresent(memberships::resetTo);
        reconfigure();
    }

    public boolean isInstallingSnapshot() {
        return missingDataTracker.installingSnapshot();
    }

    /** Reports that entries fetched from a peer were added before the start of the log. */
    public void onEntriesPrepended(long firstIndex, List<TermStart> older) {
        log.prepend(firstIndex, older);
    }

    /**
     * Supplies the terms and memberships on disk after corrupt entries were repaired from a peer. The values in memory
     * may be wrong, because an unreadable entry has a guessed term and hides any membership in it. Call this before
     * reporting the repair to {@link #onCorruption}, after which this replica may become the leader.
     */
    public void onLogRepaired(List<TermStart> terms, List<IndexedMembership> memberships) {
        if (missingDataTracker.installingSnapshot()) {
            return; // A snapshot may already have replaced the log on disk.
        }
        long upTo = Math.min(commitIndex, durability.durableIndex());
        log.replaceTerms(terms, upTo);
        boolean changed = this.memberships.replaceUpTo(memberships, durability.durableIndex());
        this.memberships.discardBelow(lastApplied);
        if (changed) {
            if (role == RaftRole.PRE_CANDIDATE || role == RaftRole.CANDIDATE) {
                stepDown(); // The votes were counted for a different membership.
            }
            reconfigure();
        }
    }

    /** Returns whether the log has no known corrupt entries. */
    public boolean isLogIntact() {
        return missingDataTracker.hasNoCorruptEntries();
    }

    /** Reports that all entries below the index were trimmed. */
    public void onTrimmed(long firstIndex) {
        if (firstIndex > lastApplied + 1) {
            throw new InvariantViolation("trim to " + firstIndex + " but only " + lastApplied + " is applied");
        }
        log.trim(firstIndex);
    }

    /**
     * Reports that this replica has joined a Raft group, and has durably stored the group's initial membership as log
     * entry 1. A replica that is not in the initial membership then waits for the entry that adds it.
     */
    public void onJoinedGroup(Membership membership, long nowNanos) {
        updateCurrentTime(nowNanos);
        if (memberships.current().isPresent()) {
            throw new InvariantViolation("adopted twice");
        }
        log.onBootstrapped();
        durability.onBootstrapped();
        memberships.append(1, membership);
        reconfigure();
        resetElectionTimer();
    }

    /** Steps down if this replica is the leader, and notifies the peers. Call it before a planned stop. */
    public void resign() {
        resign(RoleChangeReason.SHUTDOWN);
    }

    private void resign(RoleChangeReason reason) {
        if (role != RaftRole.LEADER) {
            return;
        }
        pendingRoleChangeReasons.add(reason);
        for (PeerProgress peer : replicator.peers()) {
            outbox.sendImmediately(peer.id, new LeaderResigned(term));
        }
        stepDown();
        electionDeadlineNanos = nowNanos + config.electionMaxNanos() + randomElectionNanos();
    }

    /**
     * Starts a membership change, which takes effect immediately and is complete when its entry is committed. Rejects a
     * change that would risk safety (R49, R50), the quorum, or the last copy of an entry.
     */
    public RaftAdminDecision changeMembership(MembershipChange change, long nowNanos) {
        RaftAdminDecision judged = validateMembershipChange(change, nowNanos);
        if (!(judged instanceof RaftAdminDecision.Allowed allowed)) {
            return judged;
        }
        Membership next = allowed.next();
        long index = log.lastIndex() + 1;
        log.append(LogEntry.of(index, term, EntryType.CONFIG, next.encode()));
        heartbeats.recordActivity(nowNanos);
        memberships.append(index, next);
        reconfigure();
        return new RaftAdminDecision.Appended(index, term);
    }

    /**
     * Validates a membership change like {@link #changeMembership}, but changes nothing and returns
     * {@link RaftAdminDecision.Allowed} on success. When validating its own removal, the leader does not count itself
     * toward the quorum.
     */
    public RaftAdminDecision validateMembershipChange(MembershipChange change, long nowNanos) {
        updateCurrentTime(nowNanos);
        if (role != RaftRole.LEADER) {
            return new RaftAdminDecision.NotLeader(leader);
        }
        if (commitIndex < firstIndexOfLeaderTerm) {
            return rejected(Reason.TERM_NOT_OPEN, "the leader has not committed anything in its term yet: try again");
        }
        if (memberships.currentIndex() > commitIndex) {
            return rejected(
                    Reason.CHANGE_UNDER_WAY,
                    "the previous membership change, entry " + memberships.currentIndex()
                            + ", is not committed yet: try again");
        }
        if (transfer.isPresent()) {
            return rejected(Reason.TRANSFER_UNDER_WAY, "a leadership transfer is in progress: try again");
        }
        Membership now = memberships.current().orElseThrow().membership();
        MembershipChangeValidator.ValidationResult judged = changeValidator.validate(change, now, this.nowNanos);
        if (judged instanceof MembershipChangeValidator.ValidationResult.Denied denied) {
            return new RaftAdminDecision.Rejected(denied.reason());
        }
        return new RaftAdminDecision.Allowed(((MembershipChangeValidator.ValidationResult.Allowed) judged).next());
    }

    /**
     * Makes a leader step down as if it had seen this higher term, and campaign at once, as the target of a transfer does.
     */
    public void skipToTerm(long higherTerm, long nowNanos) {
        updateCurrentTime(nowNanos);
        if (role != RaftRole.LEADER || higherTerm <= term) {
            return;
        }
        becomeFollower(higherTerm, Optional.empty());
        if (mayCampaign() && electionBounds.hasNoLostEntries(commitIndex)) {
            startElection(/* transfer= */ true);
        }
    }

    /**
     * Starts a leadership transfer (Raft dissertation, 3.10; R13). Proposals are rejected until the target is the
     * leader, or until the transfer times out.
     *
     * @param to the target, or empty to select the best voter
     */
    public RaftAdminDecision transferLeadership(Optional<ReplicaId> to, long nowNanos) {
        updateCurrentTime(nowNanos);
        if (role != RaftRole.LEADER) {
            return new RaftAdminDecision.NotLeader(leader);
        }
        if (transfer.isPresent()) {
            return rejected(
                    Reason.TRANSFER_UNDER_WAY,
                    "a leadership transfer to replica " + transfer.get().target()
                            + " is already in progress: try again");
        }
        Optional<ReplicaId> target = to.or(
                () -> transferTargets.bestTarget(commitIndex, this.nowNanos).map(peer -> peer.id));
        if (target.isEmpty()) {
            return rejected(
                    Reason.NO_SUCCESSOR,
                    "no other voter is reachable, caught up and has a healthy disk: run 'argosy cluster"
                            + " status' for details");
        }
        if (target.get().equals(config.self())) {
            return rejected(
                    Reason.ALREADY_LEADER, "replica " + target.get() + " is already the leader: no change is needed");
        }
        int position = replicator.positionInPeerArray(target.get());
        if (position < 0) {
            return rejected(
                    Reason.UNKNOWN_REPLICA,
                    "the group has no replica " + target.get() + ": 'argosy raft status' lists its replicas");
        }
        Optional<RaftAdminRejection> unfit =
                transferTargets.checkEligible(replicator.peers()[position], commitIndex, this.nowNanos);
        if (unfit.isPresent()) {
            return new RaftAdminDecision.Rejected(unfit.get());
        }
        beginTransfer(target.get(), RoleChangeReason.TRANSFER_REQUESTED);
        return new RaftAdminDecision.TransferStarted(target.get());
    }

    private static RaftAdminDecision rejected(Reason reason, String text) {
        return new RaftAdminDecision.Rejected(new RaftAdminRejection(reason, text));
    }

    // --------------------------------------------------------------------------------------------------- effects

    public boolean hasEffects() {
        return outbox.hasImmediateMessages()
                || needsPersist()
                || highestApplicableIndex() > lastEmittedApplyIndex
                || !readsReady.isEmpty()
                || !failedReads.isEmpty()
                || roleChanged()
                || configChanged
                || replicator.hasLogReadRequests()
                || snapshotSource.isPresent()
                || (role == RaftRole.LEADER
                        && (heartbeatDue || replicator.appendSendScheduled() || canStartReadIndexRound()));
    }

    /** Makes a leader send its heartbeats, and thus its commit index, at the next tick. */
    public void advanceHeartbeat() {
        heartbeats.advanceTo(nowNanos);
    }

    /**
     * Returns the work that the inputs since the last call have produced for the event loop, such as disk writes,
     * messages to send and entries to apply.
     */
    public RaftOutput takeEffects() {
        if (role == RaftRole.LEADER) {
            if (canStartReadIndexRound()) {
                readIndexQueue.startRound(commitIndex);
                heartbeatDue = true;
                confirmReads();
            }
            if (heartbeatDue) {
                heartbeatDue = false;
                replicator.sendHeartbeats(
                        term, commitIndex, readIndexQueue.lastRound(), divergence, heartbeats.idleDelayNanos());
            }
            if (replicator.appendSendScheduled()) {
                replicator.divideLink(commitIndex, transfer.isPresent(), nowNanos);
                replicator.sendAppends(term, commitIndex, nowNanos);
            }
            if (removalCommitted) {
                stepDownAfterRemoval();
            }
        }
        Optional<PersistRequest> persist = needsPersist() ? Optional.of(takePersistRequest()) : Optional.empty();
        lastEmittedApplyIndex = highestApplicableIndex();
        Optional<RoleChange> roleChange = Optional.empty();
        if (roleChanged()) {
            lastRoleChange = new RoleChange(role, term, leader, pendingRoleChangeReasons);
            roleChange = Optional.of(lastRoleChange);
        }
        pendingRoleChangeReasons.clear();
        Optional<ReplicaId> snapshotFrom = snapshotSource;
        snapshotSource = Optional.empty();
        checkIndexInvariants();
        return new RaftOutput(
                persist,
                outbox.takeImmediateMessages(),
                lastEmittedApplyIndex,
                takeReadyReads(),
                takeFailedReads(),
                roleChange,
                takeConfigChange(),
                replicator.takeLogReadRequests(),
                snapshotFrom);
    }

    /**
     * Checks the invariants between the applied, commit, durable and last indexes, and between the terms. This cheap
     * check runs at the end of each event loop iteration, also in production, so that no message is sent from an
     * inconsistent state.
     */
    private void checkIndexInvariants() {
        boolean ordered = lastApplied <= lastEmittedApplyIndex
                && lastEmittedApplyIndex <= commitIndex
                && commitIndex <= log.lastIndex()
                && lastEmittedApplyIndex <= durability.durableIndex()
                && durability.durableIndex() <= log.lastIndex()
                && log.lastTerm() <= term
                && (role != RaftRole.LEADER || durability.durableHardState().term() == term);
        if (!ordered) {
            throw new InvariantViolation("inconsistent state: " + describe());
        }
    }

    /** Returns this replica's role, term, indexes and other Raft state as text, for diagnostics. */
    public String describe() {
        return "role=" + role + " term=" + term + " votedFor=" + votedFor + " leader=" + leader + " handedHardState="
                + lastEmittedHardState + " durableHardState=" + durability.durableHardState() + " log="
                + log.firstIndex()
                + ".." + log.lastIndex() + " lastTerm=" + log.lastTerm() + " tailFirst=" + log.firstCachedIndex()
                + " durableIndex=" + durability.durableIndex() + " commitIndex=" + commitIndex + " handedApplyIndex="
                + lastEmittedApplyIndex + " lastApplied=" + lastApplied + " termFirstIndex=" + firstIndexOfLeaderTerm
                + " electable=" + electable + " reached=" + electionBounds.highestLogEnd() + " lost="
                + missingDataTracker.corruptRanges()
                + " diskSlow="
                + disk.isSlow() + " diskFull=" + disk.isFull() + " installing="
                + missingDataTracker.installingSnapshot()
                + " transfer=" + transferTarget() + " membership=" + memberships.current();
    }

    private boolean needsPersist() {
        return log.hasChangesToPersist() || outbox.hasMessagesAwaitingPersist() || hardStateChanged();
    }

    private PersistRequest takePersistRequest() {
        Optional<HardState> changed = Optional.empty();
        if (hardStateChanged()) {
            if (term < lastEmittedHardState.term()) {
                throw new InvariantViolation("term " + term + " after term " + lastEmittedHardState.term());
            }
            if (term == lastEmittedHardState.term()
                    && lastEmittedHardState.votedFor().isPresent()
                    && !votedFor.equals(lastEmittedHardState.votedFor())) {
                throw new InvariantViolation("vote for " + votedFor + " after " + lastEmittedHardState);
            }
            lastEmittedHardState = new HardState(term, votedFor, electionBounds.highestLogEnd());
            changed = Optional.of(lastEmittedHardState);
        }
        OptionalLong truncateFrom = log.takePendingTruncationIndex();
        List<LogEntry> entries = log.takeEntriesToPersist();
        long sequence = durability.recordWrite(lastEmittedHardState, log.lastIndex());
        long prevTerm = truncateFrom.isPresent() ? log.termAt(truncateFrom.getAsLong() - 1) : 0;
        return new PersistRequest(
                sequence, term, changed, truncateFrom, prevTerm, entries, outbox.takeMessagesAwaitingPersist());
    }

    private boolean hardStateChanged() {
        return term != lastEmittedHardState.term()
                || !votedFor.equals(lastEmittedHardState.votedFor())
                || !electionBounds.highestLogEnd().equals(lastEmittedHardState.highestLogEnd());
    }

    /** Returns the index up to which entries may be applied. The state must never be ahead of the durable log (R41). */
    private long highestApplicableIndex() {
        if (missingDataTracker.needsSnapshot()) {
            return lastEmittedApplyIndex;
        }
        return Math.max(lastEmittedApplyIndex, Math.min(commitIndex, durability.durableIndex()));
    }

    private boolean roleChanged() {
        return lastRoleChange.role() != role
                || lastRoleChange.term() != term
                || !lastRoleChange.leader().equals(leader);
    }

    private Optional<IndexedMembership> takeConfigChange() {
        if (!configChanged) {
            return Optional.empty();
        }
        configChanged = false;
        return memberships.current();
    }

    private List<ReadReady> takeReadyReads() {
        if (readsReady.isEmpty()) {
            return List.of();
        }
        List<ReadReady> taken = readsReady;
        readsReady = new ArrayList<>();
        return taken;
    }

    private List<Long> takeFailedReads() {
        if (failedReads.isEmpty()) {
            return List.of();
        }
        List<Long> taken = failedReads;
        failedReads = new ArrayList<>();
        return taken;
    }

    // --------------------------------------------------------------------------------------------------- queries

    public RaftRole role() {
        return role;
    }

    public long term() {
        return term;
    }

    public Optional<ReplicaId> leader() {
        return leader;
    }

    /** {@link RaftOutput#commitIndex()} may be lower than this, because it is capped at the durable index. */
    public long commitIndex() {
        return commitIndex;
    }

    public long lastIndex() {
        return log.lastIndex();
    }

    /** Returns the highest index that is durable on this replica's disk. */
    public long durableIndex() {
        return durability.durableIndex();
    }

    /** Returns the entry if it is still in memory. */
    public Optional<LogEntry> cachedEntry(long index) {
        return index < log.firstCachedIndex() || index > log.lastIndex()
                ? Optional.empty()
                : Optional.of(log.get(index));
    }

    /** Returns the replication status of the peers. The values are stale unless this replica is the leader. */
    public List<RaftStatus.PeerStatus> peers() {
        return replicator.peerStatuses(catchUp, nowNanos);
    }

    /** Returns the membership in effect, committed or not, or empty while this replica belongs to no group. */
    public Optional<IndexedMembership> membership() {
        return memberships.current();
    }

    /** Returns the membership in effect at the index, which must not be below the last applied index (R25). */
    public Optional<IndexedMembership> membershipAt(long index) {
        return memberships.at(index);
    }

    public Optional<ReplicaId> transferTarget() {
        return transfer.map(LeadershipTransfer::target);
    }

    // ------------------------------------------------------------------------------------------------- elections

    private void campaign() {
        leader = Optional.empty();
        if (!mayCampaign()) {
            resetElectionTimer();
            return;
        }
        pendingRoleChangeReasons.add(usesFastElectionRetry() ? leaderLossReason : RoleChangeReason.ELECTION_TIMEOUT);
        // A pre-vote changes no state, so a replica that cannot win does not raise its term (Raft dissertation, 9.6).
        role = RaftRole.PRE_CANDIDATE;
        startVoteTally();
        voteForSelf();
        electionDeadlineNanos = nowNanos + (usesFastElectionRetry() ? fastElectionNanos() : randomElectionNanos());
        if (votes.hasWon() || votes.noVoterHasMoreEntries()) {
            startElection(false);
            return;
        }
        boolean backfilling = missingDataTracker.shouldDeferCampaign(nowNanos, 2 * config.electionMaxNanos());
        LogEnd end = electionBounds.logEndForCampaign(commitIndex);
        requestVotes(
                new VoteRequest(term + 1, end.index(), end.term(), true, false, usesFastElectionRetry(), backfilling));
    }

    /**
     * Sends the vote request to all other voters. A pre-vote request is sent immediately. A real vote request is sent
     * only once the new term and this replica's vote for itself are durable (R1).
     */
    private void requestVotes(VoteRequest request) {
        voteRequest = Optional.of(request);
        voteRequestRetryAtNanos = nowNanos + config.heartbeatNanos();
        for (PeerProgress peer : replicator.peers()) {
            if (peer.voter && request.preVote()) {
                outbox.sendImmediately(peer.id, request);
            } else if (peer.voter) {
                outbox.sendWhenDurable(peer.id, request);
            }
        }
    }

    /**
     * Resends the vote request to the voters that have not responded. On a lossy network, a candidate that needs every
     * remaining voter would rarely win with one request per campaign (Raft paper, 5.5).
     */
    private void resendUnansweredVoteRequests() {
        if (voteRequest.isEmpty()
                || nowNanos - voteRequestRetryAtNanos < 0
                || !mayCampaign()
                || (role == RaftRole.CANDIDATE && !termIsDurable())) {
            return;
        }
        voteRequestRetryAtNanos = nowNanos + config.heartbeatNanos();
        if (role == RaftRole.CANDIDATE && votes.noVoterHasMoreEntries()) {
            requestLostEntryDiscard();
            return;
        }
        for (PeerProgress peer : replicator.peers()) {
            if (peer.voter && votes.awaitsResponseFrom(peer.id)) {
                outbox.sendImmediately(peer.id, voteRequest.get());
            }
        }
    }

    private void startElection(boolean transfer) {
        advanceTerm(term + 1);
        votedFor = Optional.of(config.self());
        role = RaftRole.CANDIDATE;
        leader = Optional.empty();
        startVoteTally();
        // A vote takes two fsyncs, so a shorter timeout would abandon elections on a busy machine.
        electionDeadlineNanos = nowNanos + randomElectionNanos();
        LogEnd end = electionBounds.logEndForCampaign(commitIndex);
        requestVotes(new VoteRequest(term, end.index(), end.term(), false, transfer, usesFastElectionRetry(), false));
    }

    private boolean mayCampaign() {
        boolean hasLog = electable
                || (!missingDataTracker.hasNoCorruptEntries()
                        && missingDataTracker.firstLostIndexAfter(0) > commitIndex);
        boolean fit = hasLog
                && !disk.isSlow()
                && !missingDataTracker.installingSnapshot()
                && !missingDataTracker.needsSnapshot();
        return participatesInGroup && fit && (voter || wasVoterBeforePendingChange());
    }

    /**
     * Returns whether the local entry at {@code prev} has a different term than the leader's entry at that index.
     * Committed entries never conflict. Neither does the last trimmed entry if its term is unknown, because it is
     * committed too (R21).
     */
    private boolean hasTermConflictAt(long prev, long prevTerm) {
        return prev > commitIndex && log.termAt(prev) != prevTerm && !log.isUnknownTermBeforeLogStart(prev);
    }

    /**
     * Starts counting votes for a new campaign. If this replica wins, it will truncate its log at its first corrupt
     * uncommitted entry, which also removes any later membership change. So the votes are counted against the last
     * membership before that entry.
     */
    private void startVoteTally() {
        Optional<IndexedMembership> inForce = memberships
                .at(electionBounds.logEndForCampaign(commitIndex).index())
                .or(memberships::current);
        votes = newVoteTally(inForce.orElseThrow().membership());
    }

    private static VoteTally newVoteTally(Membership membership) {
        return new VoteTally(membership.voters().stream().map(RaftMember::id).collect(Collectors.toSet()));
    }

    /**
     * Casts this replica's vote for itself, unless it has lost entries that it may have acknowledged. A replica must
     * not vote for any candidate that lacks such entries, and that includes itself.
     */
    private void voteForSelf() {
        if (electionBounds.hasNoLostEntries(commitIndex)) {
            votes.recordGrantedVote(config.self());
        } else if (electionBounds.mayHaveTornEntriesAfter(electionBounds.logEndForCampaign(commitIndex), commitIndex)) {
            votes.recordVoterWithLostEntries(config.self());
        }
    }

    /**
     * Breaks an election deadlock that corrupt entries cause. Some voters have rejected this candidate because their
     * logs are longer, although they cannot read the extra entries (LOST_MORE). This method asks them to disregard
     * those entries and grant their votes. Called only once every voter has responded, and none has a readable entry
     * that this log lacks.
     */
    private void requestLostEntryDiscard() {
        LogEnd end = electionBounds.logEndForCampaign(commitIndex);
        VoteRequest request = new VoteRequest(term, end.index(), end.term(), false, false, false, false, true);
        for (PeerProgress peer : replicator.peers()) {
            if (votes.hasLostEntries(peer.id)) {
                outbox.sendImmediately(peer.id, request);
            }
        }
        votes.recordGrantedVote(config.self());
    }

    /**
     * Truncates the log at its first uncommitted entry that is corrupt or missing. Called just before this replica
     * becomes the leader.
     */
    private void discardLostEntries() {
        long lost = missingDataTracker.firstLostIndexAfter(commitIndex);
        if (lost == 0) {
            return;
        }
        truncateFrom(lost);
    }

    private void truncateFrom(long index) {
        truncateFrom(index, index);
    }

    private void truncateFrom(long index, long membershipsFrom) {
        log.truncateFrom(index);
        lastIndexMatchingLeader = Math.min(lastIndexMatchingLeader, index - 1);
        durability.onTruncated(index);
        electable |= missingDataTracker.truncateFrom(index);
        if (memberships.truncateFrom(membershipsFrom)) {
            reconfigure();
        }
    }

    /**
     * Returns whether this replica was a voter before the latest membership change, and that change is not committed
     * yet. Such a replica may still campaign, although non-voters otherwise never do (R53).
     *
     * <p>For example, replicas 1 and 2 are the voters, and only replica 1 has the entry that removes replica 1. Replica
     * 2 has a shorter log and cannot win. So replica 1 must win without its own vote, commit its removal and leave
     * (Raft dissertation, 4.2.2).
     *
     * <p>This also works after a restart that lost the commit index, because the previous membership was committed
     * before the change was appended (R50).
     */
    private boolean wasVoterBeforePendingChange() {
        Optional<IndexedMembership> before = memberships.at(memberships.currentIndex() - 1);
        return before.isPresent()
                && memberships.currentIndex() > commitIndex
                && before.get()
                        .membership()
                        .voter(config.self())
                        .filter(member -> member.hasStoreUuid(config.storeUuid()))
                        .isPresent();
    }

    private void onVoteRequest(ReplicaId from, VoteRequest m) {
        if (m.term() < term || (m.preVote() && m.term() == term)) {
            rejectVote(from, m, VoteRejection.STALE_TERM);
        } else if (wasRemoved(from)) {
            rejectVote(from, m, VoteRejection.UNKNOWN_MEMBER);
        } else if (!m.leadershipTransfer() && leaderIsAlive(m)) {
            // Reject without adopting the candidate's term, so that a partitioned replica cannot depose a leader that
            // the others can still reach (R12).
            rejectVote(from, m, VoteRejection.LEADER_ALIVE);
        } else if (m.preVote()) {
            if (candidateLogIsBehind(m)) {
                rejectVote(from, m, voteRejectionForStaleLog(m));
                campaignInsteadOfCandidate(m);
            } else if (m.backfilling() && isBetterLeaderThan(m)) {
                rejectVote(from, m, VoteRejection.CANDIDATE_HOLLOW);
                if (role == RaftRole.FOLLOWER) {
                    campaign();
                }
            } else {
                outbox.sendImmediately(from, new VoteResponse(m.term(), true, true, VoteRejection.NONE));
                deferCampaignAfterPreVote(from, m);
            }
        } else {
            onNonPreVoteRequest(from, m);
        }
    }

    /**
     * Returns whether this replica would be a better leader than a candidate that is still fetching older log entries.
     * That is the case if both logs end at the same entry and this log is complete.
     */
    private boolean isBetterLeaderThan(VoteRequest m) {
        return mayCampaign()
                && electionBounds.hasNoLostEntries(commitIndex)
                && !missingDataTracker.isBackfilling()
                && log.lastTerm() == m.lastTerm()
                && log.lastIndex() == m.lastIndex();
    }

    private void onNonPreVoteRequest(ReplicaId from, VoteRequest m) {
        if (m.term() > term) {
            becomeFollower(m.term(), Optional.empty()); // Adopted even if the vote is refused below (R8).
        }
        // The same candidate gets the vote again if it retries (R6).
        boolean free = votedFor.isEmpty() || votedFor.get().equals(from);
        if (!free) {
            rejectVote(from, m, VoteRejection.ALREADY_VOTED);
        } else if (candidateLogIsBehind(m)
                && !(m.discardsLostEntries() && electionBounds.mayHaveTornEntriesAfter(m.logEnd(), commitIndex))) {
            rejectVote(from, m, voteRejectionForStaleLog(m));
        } else {
            votedFor = Optional.of(from);
            resetElectionTimer();
            sendWhenTermIsDurable(from, new VoteResponse(term, true, false, VoteRejection.NONE));
        }
    }

    /**
     * Returns whether the candidate was removed from the membership by a committed entry. An uncommitted removal does
     * not count, because it may be reverted, and the candidate may then need this replica's vote.
     */
    private boolean wasRemoved(ReplicaId candidate) {
        Optional<IndexedMembership> current = memberships.current();
        return current.isPresent()
                && current.get().index() <= commitIndex
                && current.get().membership().isRetired(candidate);
    }

    private void rejectVote(ReplicaId to, VoteRequest m, VoteRejection rejection) {
        sendWhenTermIsDurable(to, new VoteResponse(term, false, m.preVote(), rejection));
    }

    /** Returns whether the candidate's log is less up to date than this replica's (Raft paper, section 5.4.1). */
    private boolean candidateLogIsBehind(VoteRequest m) {
        return m.logEnd().isBehind(electionBounds.logEndForVoting());
    }

    private VoteRejection voteRejectionForStaleLog(VoteRequest m) {
        return electionBounds.mayHaveTornEntriesAfter(m.logEnd(), commitIndex)
                ? VoteRejection.LOST_MORE
                : VoteRejection.LOG_BEHIND;
    }

    /**
     * Returns whether a vote request must be rejected because a leader is alive (Raft dissertation, 4.2.3). A leader is
     * alive if it is this replica, or was heard within the minimum election timeout. That period is halved if the
     * candidate reports that the leader's process has died.
     */
    private boolean leaderIsAlive(VoteRequest m) {
        if (role == RaftRole.LEADER) {
            return true;
        }
        long spanNanos = m.leaderLost()
                ? config.electionMinNanos() / 2
                : timeouts.scaleTimeout(config.electionMinNanos(), nowNanos);
        return leader.isPresent() && nowNanos - lastLeaderContactNanos < spanNanos;
    }

    private void onVoteResponse(ReplicaId from, VoteResponse m) {
        // Detect responses to an earlier election round by their term. A granted pre-vote carries the term in which
        // this replica would campaign, and a real vote response carries at least the current term.
        boolean late = m.preVote() ? m.granted() && m.term() != term + 1 : m.term() < term;
        if (m.preVote() == (role == RaftRole.PRE_CANDIDATE) && !late) {
            votes.recordResponse(from);
        }
        if (!m.granted()) {
            // A higher term makes this replica follow; it is never a grant (R7).
            if (m.term() > term) {
                becomeFollower(m.term(), Optional.empty());
            } else if (m.rejection() == VoteRejection.LOST_MORE) {
                onVoteRejectedForLostEntries(from, m);
            } else if (!m.preVote() && role == RaftRole.CANDIDATE && m.term() == term) {
                retrySoonIfLeaderIsLost();
            }
            return;
        }
        if (m.preVote() && role == RaftRole.PRE_CANDIDATE && m.term() == term + 1) {
            votes.recordGrantedVote(from);
            if (votes.hasWon() || votes.noVoterHasMoreEntries()) {
                startElection(false);
            }
        } else if (!m.preVote() && role == RaftRole.CANDIDATE && m.term() == term) {
            votes.recordGrantedVote(from);
            becomeLeaderIfElected();
        }
    }

    /**
     * Counts a LOST_MORE vote rejection, which means that the voter's log was longer but its additional entries are
     * corrupt. The response carries the voter's own term, which is at most this candidate's term.
     */
    private void onVoteRejectedForLostEntries(ReplicaId from, VoteResponse m) {
        if (m.preVote() && role == RaftRole.PRE_CANDIDATE) {
            votes.recordVoterWithLostEntries(from);
            if (votes.noVoterHasMoreEntries()) {
                startElection(false);
            }
        } else if (!m.preVote() && role == RaftRole.CANDIDATE && m.term() == term) {
            votes.recordVoterWithLostEntries(from);
            becomeLeaderIfElected();
        }
    }

    private void becomeLeaderIfElected() {
        if (!votes.hasWon() && votes.noVoterHasMoreEntries()) {
            requestLostEntryDiscard();
        }
        if (!votes.hasWon()) {
            return;
        }
        discardLostEntries();
        role = RaftRole.LEADER;
        leader = Optional.of(config.self());
        leaderLost = false;
        replicator.startTerm(nowNanos);
        catchUp.start(log.lastIndex(), nowNanos);
        // Entries of older terms commit only together with an entry of this term, so append a no-op now (R14, R15).
        firstIndexOfLeaderTerm = log.lastIndex() + 1;
        log.append(LogEntry.of(firstIndexOfLeaderTerm, term, EntryType.NOOP, ByteBuffer.allocate(0)));
        heartbeatDue = true;
        heartbeats.start(nowNanos);
        nextPreferredLeaderCheckNanos = nowNanos + 2 * config.electionMaxNanos();
    }

    // ------------------------------------------------------------------- fast election after a known leader failure

    /**
     * Starts an election without waiting for the election timeout, because the leader is known to have died or
     * resigned. The remaining voters campaign one after another, ordered by priority and ID, to avoid split votes.
     * Skipping the timeout is safe, because its only purpose is to prevent needless leader changes.
     */
    private void onLeaderLost(ReplicaId lost, RoleChangeReason reason) {
        leaderLossReason = reason;
        leader = Optional.empty();
        leaderLost = true;
        fastElectionRetryEndNanos = nowNanos + config.electionMinNanos();
        int rank = 0;
        for (PeerProgress peer : replicator.peers()) {
            if (peer.voter && (disk.isFull() || peerHasElectionPrecedence(peer)) && !peer.id.equals(lost)) {
                rank++;
            }
        }
        if (rank == 0) {
            campaign();
        } else {
            electionDeadlineNanos = nowNanos + rank * fastElectionNanos() + randomUpTo(fastElectionNanos() / 2);
        }
    }

    private boolean peerHasElectionPrecedence(PeerProgress peer) {
        return peer.priority > priority || (peer.priority == priority && peer.id.compareTo(config.self()) < 0);
    }

    /**
     * Returns whether this replica should retry elections with short timeouts, which it does just after the leader is
     * known to have died or resigned. A voter that has not noticed the failure yet rejects a vote request now, but will
     * grant it shortly.
     */
    private boolean usesFastElectionRetry() {
        return leaderLost && fastElectionRetryEndNanos - nowNanos > 0;
    }

    /** Shortens this candidate's timeout after a rejected vote, which probably means that the votes are split. */
    private void retrySoonIfLeaderIsLost() {
        if (leaderLost) {
            long waitNanos = 5 * fastElectionNanos() + randomUpTo(5 * fastElectionNanos());
            electionDeadlineNanos = nowNanos + Math.min(waitNanos, electionDeadlineNanos - nowNanos);
        }
    }

    /**
     * Starts this replica's own campaign immediately if the candidate that requests its vote has a less up-to-date log.
     * This applies only if both know that the leader has died or resigned. The candidate may have rejected this replica
     * before it knew.
     */
    private void campaignInsteadOfCandidate(VoteRequest m) {
        if (m.leaderLost() && leaderLost && role != RaftRole.CANDIDATE) {
            campaign();
        }
    }

    /**
     * Delays this replica's own campaign after it granted a pre-vote, to avoid a split vote. If both replicas are
     * campaigning, the one with the lower priority withdraws, and on a tie the one with the higher ID.
     *
     * <p>This applies only just after the leader has died or resigned. At other times, a candidate that cannot win
     * could keep delaying one that can (R10).
     */
    private void deferCampaignAfterPreVote(ReplicaId candidate, VoteRequest m) {
        if (!usesFastElectionRetry()) {
            return;
        }
        int position = replicator.positionInPeerArray(candidate);
        if (role == RaftRole.PRE_CANDIDATE
                && m.leaderLost()
                && position >= 0
                && peerHasElectionPrecedence(replicator.peers()[position])) {
            role = RaftRole.FOLLOWER;
        }
        if (role == RaftRole.FOLLOWER) {
            long waitNanos = 5 * fastElectionNanos() + randomUpTo(fastElectionNanos());
            if (electionDeadlineNanos - nowNanos < waitNanos) {
                electionDeadlineNanos = nowNanos + waitNanos;
            }
        }
    }

    private void onLeaderResigned(ReplicaId from, LeaderResigned m) {
        if (m.term() > term) {
            becomeFollower(m.term(), Optional.empty());
        } else if (m.term() == term && role == RaftRole.FOLLOWER && isLeader(from)) {
            onLeaderLost(from, RoleChangeReason.LEADER_RESIGNED);
        }
    }

    private void onTimeoutNow(ReplicaId from, TimeoutNow m) {
        if (m.term() == term
                && role == RaftRole.FOLLOWER
                && isLeader(from)
                && mayCampaign()
                && electionBounds.hasNoLostEntries(commitIndex)) {
            pendingRoleChangeReasons.add(RoleChangeReason.TRANSFER_TARGET);
            startElection(true);
        }
    }

    // ------------------------------------------------------------------------------------------------- followers

    private void onAppend(ReplicaId from, AppendRequest m) {
        if (m.term() < term) {
            rejectOldLeader(from, m);
            return;
        }
        onLeaderMessage(from, m.term());
        if (missingDataTracker.installingSnapshot()) {
            return;
        }
        LostTermGap gap =
                electionBounds.checkAppendAgainstLostTerms(m, commitIndex, nowNanos, 2 * config.electionMaxNanos());
        if (m.prevIndex() > log.lastIndex()
                || gap.prevTermUnknown()
                || hasTermConflictAt(m.prevIndex(), m.prevTerm())) {
            rejectAppend(from, m, gap);
            return;
        }
        requirePrevTermMatchesIfCommitted(from, m.prevIndex(), m.prevTerm());
        electionBounds.updateLastIndexLeaderMustResend(m, term);
        appendMissingEntries(from, m, gap.overwrittenByLeader());
        long verified = m.prevIndex() + m.entries().size();
        acknowledgeAppend(from, m, verified);
        lastIndexMatchingLeader = Math.max(lastIndexMatchingLeader, verified);
        commitEntriesMatchingLeader(m.commitIndex());
    }

    /**
     * Rejects an append from a deposed leader with the newer term, so that it steps down (R9). The response carries 0
     * as the ID of the replication stream, which matches no open stream.
     */
    private void rejectOldLeader(ReplicaId from, AppendRequest m) {
        sendWhenTermIsDurable(
                from, new AppendResponse(term, 0, true, m.prevIndex(), 0, 0, lastApplied, disk.isSlowOrFull()));
    }

    /** Rejects an append that does not match this log, with a hint of the index at which the leader should retry. */
    private void rejectAppend(ReplicaId from, AppendRequest m, LostTermGap gap) {
        long prev = m.prevIndex();
        // Search backward for the last index at which both logs may match. The result need not be lower than the commit
        // index, because committed entries always match.
        long hint = log.lastIndexWithTermAtMost(Math.min(prev - 1, log.lastIndex()), m.prevTerm());
        hint = Math.max(gap.appendRetryIndex(hint), Math.min(commitIndex, prev - 1));
        long hintTerm = log.isUnknownTermBeforeLogStart(hint) ? m.term() : log.termAt(hint);
        electionBounds.recordAppendRejection(m.session(), prev);
        AppendResponse rejection =
                new AppendResponse(term, m.session(), true, prev, hintTerm, hint, lastApplied, disk.isSlowOrFull());
        if (m.prevEntryAcknowledged()) {
            recordLostEntry(from, new LogEnd(m.prevTerm(), prev));
            outbox.sendWhenDurable(from, rejection);
        } else {
            sendWhenTermIsDurable(from, rejection);
        }
    }

    /** Acknowledges the matching part of the log to the leader, once that part is durable. */
    private void acknowledgeAppend(ReplicaId from, AppendRequest m, long verified) {
        // Also acknowledge all committed entries, which always match the leader's log. After this replica has installed
        // a snapshot, this saves the leader from searching for the matching index entry by entry.
        long same = Math.max(verified, Math.min(commitIndex, durability.durableIndex()));
        long claimed = missingDataTracker.ackableIndex(same, commitIndex);
        AppendResponse response =
                new AppendResponse(term, m.session(), false, claimed, 0, 0, lastApplied, disk.isSlowOrFull());
        if (durability.durableIndex() >= claimed) {
            sendWhenTermIsDurable(from, response);
        } else {
            outbox.sendWhenDurable(from, response);
        }
    }

    /**
     * Records that this replica has lost an entry that it acknowledged, because it was restored from an older backup
     * (R36). Until its log reaches that entry again, it votes as if it had the entry.
     *
     * <p>The backup may also lack this replica's vote in the current term. To avoid voting twice, it assumes that it
     * voted for the current leader.
     */
    private void recordLostEntry(ReplicaId from, LogEnd acknowledged) {
        electionBounds.recordLostEntry(acknowledged);
        votedFor = votedFor.or(() -> Optional.of(from));
    }

    /**
     * Appends the entries of an append request that this log lacks. This is the only place where a follower truncates
     * its log. It does so at a term conflict (R16), or at corrupt entries whose terms are unknown.
     *
     * <p>This replica may have acknowledged those corrupt entries. So it first records where its log ended, and votes
     * as if it still had them until they are replaced.
     */
    private void appendMissingEntries(ReplicaId from, AppendRequest m, boolean replacesUnknown) {
        long prev = m.prevIndex();
        List<LogEntry> entries = m.entries();
        int count = entries.size();
        boolean reconfigured = false;
        int i = 0;
        for (; i < count; i++) {
            long index = prev + 1 + i;
            LogEntry entry = entries.get(i);
            if (entry.index() != index) {
                throw new InvariantViolation("entry " + i + " after index " + prev + " from " + from + " is " + entry);
            }
            if (index > log.lastIndex()) {
                break;
            }
            if (missingDataTracker.isTermUnknown(index) && electionBounds.lostEntryCouldHaveTerm(index, entry.term())) {
                if (index <= commitIndex || !replacesUnknown) {
                    continue;
                }
                electionBounds.rememberLogEndForVoting();
                // Keep the initial membership even if entry 1 is truncated. The leader's entry 1 is appended next and
                // contains the same membership.
                truncateFrom(index, Math.max(2, index));
                log.restoreTermBeforeLogStart(
                        index - 1, i == 0 ? m.prevTerm() : entries.get(i - 1).term());
                break;
            }
            if (index >= log.firstIndex() && log.termAt(index) != entry.term()) {
                if (index <= commitIndex) {
                    throw new InvariantViolation("committed entry " + index + " has term " + log.termAt(index)
                            + " here and " + entry.term() + " at leader " + from + " of term " + term
                            + "; commit index " + commitIndex);
                }
                truncateFrom(index);
                break;
            }
        }
        for (; i < count; i++) {
            LogEntry entry = entries.get(i);
            log.append(entry);
            if (entry.type() == EntryType.CONFIG
                    && (entry.index() > 1 || memberships.current().isEmpty())) {
                memberships.append(entry.index(), Membership.decode(entry.payload()));
                reconfigured = true;
            }
        }
        if (reconfigured) {
            reconfigure();
        }
    }

    private void requirePrevTermMatchesIfCommitted(ReplicaId from, long prev, long prevTerm) {
        if (prev <= commitIndex
                && prev >= log.firstIndex() - 1
                && log.termAt(prev) != prevTerm
                && !electionBounds.isTermUnknown(prev)) {
            throw new InvariantViolation("committed entry " + prev + " has term " + log.termAt(prev) + " here and "
                    + prevTerm + " at leader " + from + " of term " + term + "; commit index " + commitIndex);
        }
    }

    private void onSnapshotOffer(ReplicaId from, SnapshotOffer m) {
        if (m.term() < term) {
            sendWhenTermIsDurable(
                    from,
                    new HeartbeatResponse(
                            term,
                            0,
                            0,
                            0,
                            lastApplied,
                            disk.isSlowOrFull(),
                            missingDataTracker.logCompleteFromIndex()));
            return;
        }
        onLeaderMessage(from, m.term());
        long prev = m.prevIndex();
        boolean needed = prev > log.lastIndex()
                || hasTermConflictAt(prev, m.prevTerm())
                || (prev > commitIndex && missingDataTracker.isTermUnknown(prev));
        if (needed && !missingDataTracker.installingSnapshot()) {
            snapshotSource = Optional.of(from);
        }
    }

    private void onHeartbeat(ReplicaId from, Heartbeat m) {
        if (m.term() < term) {
            sendWhenTermIsDurable(
                    from,
                    new HeartbeatResponse(
                            term,
                            0,
                            0,
                            0,
                            lastApplied,
                            disk.isSlowOrFull(),
                            missingDataTracker.logCompleteFromIndex()));
            return;
        }
        onLeaderMessage(from, m.term());
        divergence.onLeaderHash(from, m.appliedHashEndIndex(), m.appliedEntriesHash());
        commitEntriesMatchingLeader(m.commitIndex());
        if (missingDataTracker.needsSnapshot() && !missingDataTracker.installingSnapshot()) {
            snapshotSource = Optional.of(from);
        }
        leaderIdleDelayNanos = m.idleDelayNanos();
        var response = new HeartbeatResponse(
                term,
                m.readRound(),
                m.session(),
                durability.durableIndex(),
                lastApplied,
                disk.isSlowOrFull(),
                missingDataTracker.logCompleteFromIndex(),
                config.idleHeartbeatNanos());
        if (!m.responseOptional() || !lastHeartbeatResponse.equals(Optional.of(response))) {
            lastHeartbeatResponse = Optional.of(response);
            outbox.sendImmediately(from, response);
        }
    }

    /**
     * Advances the commit index toward the leader's, but only over entries that the leader's appends have shown to
     * match its log. Later local entries may come from another leader, so they must not be committed (R18).
     */
    private void commitEntriesMatchingLeader(long leaderCommitIndex) {
        // The commit index must not change during a snapshot installation, because the decision to install the snapshot
        // was based on it.
        if (!missingDataTracker.installingSnapshot()) {
            commitTo(Math.min(leaderCommitIndex, lastIndexMatchingLeader));
        }
    }

    private void onLeaderMessage(ReplicaId from, long leaderTerm) {
        if (leaderTerm == term && (role == RaftRole.LEADER || (leader.isPresent() && !isLeader(from)))) {
            throw new InvariantViolation("two leaders in term " + term + ": " + from + " and " + leader.orElseThrow());
        }
        if (leaderTerm > term || role != RaftRole.FOLLOWER || leader.isEmpty()) {
            becomeFollower(leaderTerm, Optional.of(from));
        }
        leaderLost = false;
        if (lastLeaderContactTerm == term) {
            long gapNanos = nowNanos - lastLeaderContactNanos - leaderIdleDelayNanos;
            if (sleepsThroughHeartbeats()) {
                timeouts.recordUncertainGap(gapNanos, nowNanos);
            } else {
                timeouts.recordMessageGap(gapNanos, nowNanos);
            }
        }
        leaderIdleDelayNanos = 0;
        lastLeaderContactTerm = term;
        lastLeaderContactNanos = nowNanos;
        missingDataTracker.onLeaderContact();
        resetElectionTimer();
    }

    private void commitTo(long index) {
        if (index <= commitIndex) {
            return;
        }
        if (index > log.lastIndex()) {
            throw new InvariantViolation("commit of " + index + " but the log ends at " + log.lastIndex());
        }
        boolean configCommitted = commitIndex < memberships.currentIndex() && index >= memberships.currentIndex();
        commitIndex = index;
        evictOldEntries();
        if (configCommitted && role == RaftRole.LEADER) {
            // A membership change has just committed. Keep replicating to any removed replica for a while, so that it
            // learns of the commit. Send a heartbeat now, because this leader may have removed itself and be about to
            // step down.
            replicator.setRemovedPeerReplicationDeadline(nowNanos + config.electionMaxNanos());
            heartbeatDue = true;
            removalCommitted = !voter;
        }
    }

    // ------------------------------------------------------------------------------------------------- the leader

    private void tickLeader() {
        if (!replicator.isQuorumActive(nowNanos, timeouts.scaleTimeout(config.electionMaxNanos(), nowNanos))) {
            // Step down, because no majority has responded for an election timeout (CheckQuorum). The others may have
            // elected another leader, and proposals to this one cannot commit.
            pendingRoleChangeReasons.add(RoleChangeReason.NO_QUORUM);
            stepDown();
            return;
        }
        if (heartbeats.nanosUntilDue(nowNanos) <= 0) {
            heartbeats.scheduleNext(transfer.isEmpty() ? replicator.acceptedIdleIntervalNanos(nowNanos) : 0, nowNanos);
            heartbeatDue = true;
            replicator.retryAppends(nowNanos);
            transfer.ifPresent(LeadershipTransfer::allowResend);
            sendTimeoutNow();
        }
        if (replicator.hasDeferredEntries()) {
            replicator.scheduleAppendSend();
        }
        catchUp.tick(nowNanos);
        replicator.divideLink(commitIndex, transfer.isPresent(), nowNanos);
        replicator.dropRemovedPeers(nowNanos);
        if (transfer.isPresent() && transfer.get().isExpired(nowNanos)) {
            transfer = Optional.empty();
        }
        maybeTransferLeadership();
    }

    /**
     * Transfers leadership if a better replica is available. Normally, that means a replica with a higher priority. If
     * this leader is still fetching older log entries, any eligible replica is better. If this leader's disk is full,
     * any replica with a healthy disk is better. The check runs periodically, and waits longer after it has started a
     * transfer.
     */
    private void maybeTransferLeadership() {
        if (nowNanos - nextPreferredLeaderCheckNanos < 0
                || transfer.isPresent()
                || memberships.currentIndex() > commitIndex) {
            return;
        }
        nextPreferredLeaderCheckNanos = nowNanos + config.electionMaxNanos();
        Optional<PeerProgress> best = transferTargets.bestTarget(commitIndex, nowNanos);
        if (best.filter(this::isBetterLeader).isPresent()) {
            nextPreferredLeaderCheckNanos = nowNanos + 20 * config.electionMaxNanos();
            beginTransfer(
                    best.get().id,
                    best.get().priority > priority ? RoleChangeReason.LOWER_PRIORITY : RoleChangeReason.INELIGIBLE);
        }
    }

    private boolean isBetterLeader(PeerProgress peer) {
        boolean hasRoom = disk.isPersistentlyFull(nowNanos) && !peer.diskSlow;
        return (peer.priority > priority && !peer.diskSlow) || missingDataTracker.isBackfilling() || hasRoom;
    }

    private void beginTransfer(ReplicaId target, RoleChangeReason reason) {
        transfer = Optional.of(new LeadershipTransfer(target, reason, nowNanos, config.electionMinNanos()));
        heartbeats.recordActivity(nowNanos);
        sendTimeoutNow();
    }

    /**
     * Sends TimeoutNow to the target of the leadership transfer, which makes it start an election immediately. Does
     * nothing until the target has the whole log.
     */
    private void sendTimeoutNow() {
        if (role != RaftRole.LEADER || transfer.isEmpty()) {
            return;
        }
        int position = replicator.positionInPeerArray(transfer.get().target());
        if (position >= 0 && replicator.peers()[position].matchIndex < log.lastIndex()) {
            transfer.get()
                    .extendWhileReplicating(replicator.peers()[position], commitIndex < log.lastIndex(), nowNanos);
        }
        if (position >= 0
                && transfer.get().shouldSendTimeoutNow(replicator.peers()[position].matchIndex, log.lastIndex())) {
            outbox.sendImmediately(transfer.get().target(), new TimeoutNow(term));
        }
    }

    /**
     * Steps down after this leader's removal from the membership has committed, and tells the most suitable remaining
     * voter to start an election immediately (R52).
     */
    private void stepDownAfterRemoval() {
        transferTargets
                .bestTarget(commitIndex, nowNanos)
                .ifPresent(peer -> outbox.sendImmediately(peer.id, new TimeoutNow(term)));
        pendingRoleChangeReasons.add(RoleChangeReason.REMOVED);
        stepDown();
    }

    /** Returns whether a response belongs to this leader's term (R19). A higher term makes this replica a follower. */
    private boolean checkResponseTermOrStepDown(long responseTerm) {
        if (responseTerm > term) {
            becomeFollower(responseTerm, Optional.empty());
        }
        return role == RaftRole.LEADER && responseTerm == term;
    }

    private void advanceCommit() {
        long claimed = missingDataTracker.ackableIndex(durability.durableIndex(), commitIndex);
        long copied = replicator.majorityMatchIndex(claimed);
        // Only entries of the current term commit by counting replicas; older entries commit with them (R14, figure 8).
        if (role == RaftRole.LEADER && copied >= firstIndexOfLeaderTerm) {
            commitTo(copied);
        }
    }

    private boolean canStartReadIndexRound() {
        // A leader does not know the latest commit index until it has committed an entry of its own term (R44).
        return readIndexQueue.canStartRound() && commitIndex >= firstIndexOfLeaderTerm;
    }

    private void confirmReads() {
        if (readIndexQueue.hasPendingRounds()) {
            readIndexQueue.confirm(replicator.majorityReadRound(), readsReady);
        }
    }

    // ---------------------------------------------------------------------------------------------------- helpers

    /** Becomes a follower in the given term, which is the current term or a higher one. */
    private void becomeFollower(long newTerm, Optional<ReplicaId> newLeader) {
        if (role == RaftRole.LEADER) {
            pendingRoleChangeReasons.add(
                    transfer.map(LeadershipTransfer::reason).orElse(RoleChangeReason.HIGHER_TERM));
        }
        if (newTerm > term) {
            advanceTerm(newTerm);
            resetElectionTimer();
        }
        endLeadership();
        role = RaftRole.FOLLOWER;
        leader = newLeader;
    }

    /** Becomes a follower without a known leader, in the same term. */
    private void stepDown() {
        endLeadership();
        role = RaftRole.FOLLOWER;
        leader = Optional.empty();
        resetElectionTimer();
    }

    private void endLeadership() {
        if (role == RaftRole.LEADER) {
            heartbeatDue = false;
            removalCommitted = false;
            transfer = Optional.empty();
            readIndexQueue.failAll(failedReads);
        }
    }

    private void advanceTerm(long newTerm) {
        if (newTerm <= term) {
            throw new InvariantViolation("term " + newTerm + " after term " + term);
        }
        term = newTerm;
        votedFor = Optional.empty();
        lastIndexMatchingLeader = 0;
        outbox.dropMessagesAwaitingPersist();
    }

    private boolean isLeader(ReplicaId replica) {
        return leader.isPresent() && leader.get().equals(replica);
    }

    private boolean termIsDurable() {
        HardState durable = durability.durableHardState();
        return durable.term() == term && durable.votedFor().equals(votedFor);
    }

    /** Sends the message as soon as the term and vote are durable (R1; docs/internals/raft-rules.md, section 7). */
    private void sendWhenTermIsDurable(ReplicaId to, RaftMessage message) {
        if (termIsDurable()) {
            outbox.sendImmediately(to, message);
        } else {
            outbox.sendWhenDurable(to, message);
        }
    }

    private void evictOldEntries() {
        log.evict(Math.min(commitIndex, durability.durableIndex()), config.tailCacheBytesMax());
    }

    /**
     * Evicts the entries up to the given index from memory, provided that they are committed and durable. Called for
     * entries that have been cached long enough. Later reads of them go to the disk.
     */
    public void evictUpTo(long index) {
        log.evict(Math.min(index, Math.min(commitIndex, durability.durableIndex())), 0);
    }

    private void updateCurrentTime(long now) {
        boolean paused = clock.advance(now, inputGapNanosMax() + config.electionMinNanos() / 4);
        nowNanos = clock.nowNanos();
        if (paused) {
            // The followers' timers have run during the pause.
            heartbeats.advanceTo(nowNanos);
        }
    }

    /**
     * Returns how long this replica may go without an input or a tick. A gap that exceeds this by a quarter of the minimum
     * election timeout is a pause (R48). A follower thus recognizes every pause that lasts until its election timer expires.
     */
    private long inputGapNanosMax() {
        long quarterNanos = config.electionMinNanos() / 4;
        if (role == RaftRole.LEADER) {
            return Math.max(quarterNanos, heartbeats.nanosUntilDue(nowNanos));
        }
        if (sleepsThroughHeartbeats()) {
            return Math.max(quarterNanos, lastLeaderContactNanos + 3 * quarterNanos - nowNanos);
        }
        return quarterNanos;
    }

    /** Returns whether this follower needs no tick between heartbeats. It then cannot tell a short pause from packet loss. */
    private boolean sleepsThroughHeartbeats() {
        return leader.isPresent() && leaderIdleDelayNanos > 0 && !timeouts.needsExactGaps(nowNanos);
    }

    private void resetElectionTimer() {
        electionDeadlineNanos = nowNanos
                + randomElectionNanos()
                + (hasHigherPriorityVoter() || disk.isFull() ? config.electionMinNanos() : 0);
    }

    /**
     * Returns whether another voter has a higher leader priority. This replica then campaigns later than that voter. It
     * still campaigns, because that voter may be down.
     */
    private boolean hasHigherPriorityVoter() {
        for (PeerProgress peer : replicator.peers()) {
            if (peer.voter && peer.priority > priority && !isLeader(peer.id)) {
                return true;
            }
        }
        return false;
    }

    private long randomElectionNanos() {
        long configuredNanos =
                config.electionMinNanos() + randomUpTo(config.electionMaxNanos() - config.electionMinNanos());
        return timeouts.scaleTimeout(configuredNanos, nowNanos);
    }

    private long randomUpTo(long boundNanos) {
        return boundNanos > 0 ? random.nextLong(boundNanos) : 0;
    }

    /**
     * Returns the short delay between campaigns that is used when the leader has died or resigned. With default timing
     * it is 20 ms, enough for a few network round trips.
     */
    private long fastElectionNanos() {
        return config.heartbeatNanos() * 2 / 5;
    }
}
