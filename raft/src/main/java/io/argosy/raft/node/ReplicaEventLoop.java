package io.argosy.raft.node;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode.AdminOperations;
import io.argosy.raft.RaftNode.LogReader;
import io.argosy.raft.RaftNode.NotLeaderException;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.raft.RoleChangeReason;
import io.argosy.raft.StateMachine;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.LogEnd;
import io.argosy.raft.core.LostEntryRange;
import io.argosy.raft.core.RaftCore;
import io.argosy.raft.core.RaftCoreConfig;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RaftOutput;
import io.argosy.raft.core.RaftOutput.OutboundMessage;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import io.argosy.raft.core.RestoredRaftState;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.RaftLog;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.storage.SnapshotManifest;
import io.argosy.raft.transport.BulkTransferMessages;
import io.argosy.raft.transport.PeerTransport;
import io.argosy.raft.transport.PeerTransport.PeerListener;
import io.argosy.raft.transport.PeerTransport.StoreDescription;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jctools.queues.MpscUnboundedArrayQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica's event loop and its workers, without any threads. Each iteration feeds the queued inputs to the
 * {@link RaftCore}, collects the resulting work once, and passes it to the log writer, the transport and the applier.
 * The workers report progress through increasing counters rather than events, so completions cannot be lost or pile up.
 *
 * <p>{@link RaftServer} runs this loop and the workers on threads. The simulator instead runs the loop, the
 * {@link #writer} and the {@link #applier} one step at a time in virtual time.
 *
 * <p>The input queue limits proposals and peer messages by count and size. Beyond those limits, a proposal is rejected
 * as busy and a message is dropped, which Raft tolerates. All other inputs are rare.
 */
final class ReplicaEventLoop implements SteppedWorker {

    private static final Logger log = LoggerFactory.getLogger(ReplicaEventLoop.class);

    static final String LOOP_THREAD = "loop";

    private static final int INBOX_PROPOSALS_MAX = 1 << 16;
    private static final int INBOX_MESSAGES_MAX = 1 << 16;
    private static final int INPUTS_PER_STEP_MAX = 4096;
    private static final int MESSAGE_OVERHEAD_BYTES = 64;
    private static final long FSYNC_POLL_MILLIS = 100;
    private static final long APPEND_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final RaftConfig config;
    private final ReplicaId self;
    private final ReplicaStore store;
    private final RaftLog raftLog;
    private final StateMachine stateMachine;
    private final PeerTransport transport;
    private final RaftEnvironment environment;
    private final long tickNanos;
    private final long idleNanosMax;
    private final long electionMinNanos;

    private final RaftCore core;
    private final LogTailCache tailCache;
    private final CacheEvictionAgeTracker cacheEvictionAgeTracker;
    private final RaftLogWriter writer;
    private final LogApplier applier;
    private final Executor readExecutor;
    private final CommittedLogReader committedLogReader;
    private final GroupBootstrapper bootstrapper;
    private final BulkTransferWorker bulkTransferWorker;
    private final WakeupSignal wake;
    private final PendingAdminRequests pendingAdminRequests;
    private final RaftAdminOperations adminOperations;

    // The queue of inputs for the event loop. The counters below it limit how many proposals and peer messages may be
    // queued.
    private final Queue<RaftLoopEvent> inbox = new MpscUnboundedArrayQueue<>(1024);
    private final AtomicInteger inboxProposals = new AtomicInteger();
    private final AtomicLong inboxProposalBytes = new AtomicLong();
    private final AtomicInteger inboxMessages = new AtomicInteger();
    private final AtomicLong inboxMessageBytes = new AtomicLong();
    private final long inboxMessageBytesMax;

    // The following fields are accessed only by the thread that runs the event loop.
    private final Map<Long, CompletableFuture<Long>> waitingReads = new HashMap<>();
    private final RaftInputRingBuffer recentInputHistory = new RaftInputRingBuffer();
    private final DiagnosticBundleWriter diagnostics;
    private long lastReadContext;
    private long persistedSequence;
    private long appliedIndex;
    private long nextTickNanos;
    private final RecentMaximum longestWrite;
    /** The time until which the loop may sleep after its latest step. */
    private long sleepEndNanos;

    /** How late the ticks were, for example because of a JVM pause. */
    private final RecentMaximum longestTickDelay;

    private boolean stopping;
    private boolean flushModeMismatch;
    /**
     * The term and index of the last entry that this replica may have acknowledged but has since lost. It is remembered
     * here so that each such loss is logged only once.
     */
    private LogEnd highestLogEnd;

    /**
     * Whether the state machine has lost data that the log can no longer replay. No entries are then applied until a
     * snapshot has replaced the state.
     */
    private volatile boolean stateMachineDataLost;
    /** A downloaded snapshot that cannot be installed until a pending write of the term and vote file is durable. */
    private Optional<SnapshotManifest> deferredSnapshot = Optional.empty();
    /** Whether the log on disk has been trimmed, but {@code RaftCore} has not been told yet. */
    private boolean trimNotificationPending;

    private volatile CoreSnapshot coreSnapshot;
    private volatile Optional<Membership> membership;
    private volatile boolean voter;
    private volatile boolean rejectsWrites;
    private volatile OptionalLong avoidLeadershipUntilNanos = OptionalLong.empty();
    private volatile boolean closing;
    private volatile boolean loopEnded;
    private volatile Optional<String> failure = Optional.empty();
    private final AtomicBoolean failed = new AtomicBoolean();
    private final AtomicLong trimmedIndex = new AtomicLong();
    private final FollowerReadTracker followerReads = new FollowerReadTracker();

    /** Updated at each tick. */
    private boolean hasFollowerReaders;

    /** An immutable copy of the role, term and indexes in {@code RaftCore}, published for other threads. */
    private record CoreSnapshot(
            RaftRole role,
            long term,
            Optional<ReplicaId> leader,
            long lastIndex,
            long durableIndex,
            long commitIndex,
            Optional<ReplicaId> transferTarget,
            List<RaftStatus.PeerStatus> peers) {}

    /**
     * The signals that wake the event loop and each worker thread, and the thread pool that reads the log.
     *
     * @param readExecutor the executor for disk reads, which may reject tasks
     */
    record WorkerSignals(
            WakeupSignal loop,
            WakeupSignal writer,
            WakeupSignal applier,
            WakeupSignal bulkTransfer,
            Executor readExecutor) {}

    /**
     * Restores the replica from its store.
     *
     * @param disk the disk that contains the store
     * @param transport a transport that is not started yet
     */
    ReplicaEventLoop(
            RaftConfig config,
            Disk disk,
            ReplicaStore store,
            StateMachine stateMachine,
            PeerTransport transport,
            RaftEnvironment environment,
            WorkerSignals lanes)
            throws IOException {
        this.wake = lanes.loop();
        this.readExecutor = lanes.readExecutor();
        this.config = config;
        this.diagnostics = new DiagnosticBundleWriter(disk, config);
        this.self = config.self();
        this.store = store;
        this.raftLog = store.log();
        this.stateMachine = stateMachine;
        this.transport = transport;
        this.environment = environment;
        RaftConfig.ElectionTiming timing = config.timing();
        RaftConfig.ReplicationLimits limits = config.limits();
        this.tickNanos = timing.tick().toNanos();
        // Ticks also publish the status, which must stay current even with a long election timeout.
        this.idleNanosMax = 5 * timing.heartbeat().toNanos();
        this.electionMinNanos = timing.electionMin().toNanos();
        this.inboxMessageBytesMax = 4L
                * (limits.inflightBytesMax() + (long) limits.batchBytesMax())
                * config.peers().size();
        finishInterruptedSnapshotInstall();
        long durablyApplied = stateMachine.durableAppliedIndex();
        // If the log no longer has the entries that the state machine must apply next, the state machine has lost data
        // and needs a snapshot.
        this.stateMachineDataLost = durablyApplied < raftLog.firstIndex() - 1;
        RestoredRaftState restored = store.restoredState(Math.max(durablyApplied, raftLog.firstIndex() - 1));
        this.highestLogEnd = restored.hardState().highestLogEnd();
        this.membership = restored.membership().map(IndexedMembership::membership);
        this.voter = membership.filter(this::isVoterIn).isPresent();
        long now = environment.nanoClock().getAsLong();
        this.core = new RaftCore(
                new RaftCoreConfig(
                        self,
                        store.storeUuid(),
                        timing.heartbeat().toNanos(),
                        timing.electionMin().toNanos(),
                        timing.electionMax().toNanos(),
                        limits.batchBytesMax(),
                        limits.inflightBytesMax(),
                        limits.uncommittedBytesMax(),
                        // RaftCore needs to keep only a few entries in memory, because LogTailCache holds the same
                        // entries and also older ones.
                        Math.min(limits.tailCacheBytes(), limits.inflightBytesMax()),
                        APPEND_INTERVAL_NANOS,
                        limits.catchupBytesPerSecond()),
                restored,
                environment.random(),
                now);
        this.nextTickNanos = now + tickNanos;
        this.sleepEndNanos = now;
        this.longestWrite = new RecentMaximum(now);
        this.longestTickDelay = new RecentMaximum(now);
        this.appliedIndex = durablyApplied;
        this.tailCache = new LogTailCache(limits.tailCacheBytes());
        this.cacheEvictionAgeTracker = new CacheEvictionAgeTracker(now);
        this.applier =
                new LogApplier(stateMachine, durablyApplied, tailCache, raftLog, this::onCorruption, lanes.applier());
        this.writer = new RaftLogWriter(
                config, disk, store, transport, environment.nanoClock(), new WriterCallbacks(), lanes.writer());
        writer.setSharedFiles(stateMachine.sharedFiles());
        membership.ifPresent(this::applyFlushMode);
        if (restored.hardState().highestLogEnd().isUnknown()) {
            log.warn(
                    "this machine restarted with unsynced entries: the replica will not vote until a leader"
                            + " has resent them. If this happened to a majority of replicas, no leader can be elected:"
                            + " run 'argosy raft recover' replica={} term={} lastIndex={}",
                    self,
                    restored.hardState().term(),
                    restored.lastIndex());
        }
        this.committedLogReader =
                new CommittedLogReader(tailCache, raftLog, readExecutor, applier::targetIndex, this::onCorruption);
        this.bootstrapper = new GroupBootstrapper(
                config,
                transport,
                environment.uuids(),
                this::describe,
                (group, members) -> joinGroup(group, members, 0));
        this.pendingAdminRequests =
                new PendingAdminRequests(core, 2 * timing.electionMax().toNanos());
        this.adminOperations = new RaftAdminOperations(config, store, transport, this::status, this::enqueue);
        this.bulkTransferWorker = new BulkTransferWorker(
                store,
                stateMachine,
                transport,
                environment.nanoClock(),
                new PeerLogServer(raftLog, applier::targetIndex, this::onCorruption),
                limits.catchupBytesPerSecond(),
                config.storage().scrub(),
                manifest -> enqueue(new RaftLoopEvent.SnapshotComplete(manifest)),
                new FetcherCallbacks(),
                this::onCorruption,
                lanes.bulkTransfer());
        this.coreSnapshot = captureCoreSnapshot();
        core.onCorruption(corruptRanges());
        notifyCoreOfLogRange();
        if (stateMachineDataLost) {
            log.error(
                    "the state is lost, it ends at entry {} and the log begins at {}: waiting for a snapshot from the"
                            + " leader replica={}",
                    durablyApplied,
                    raftLog.firstIndex(),
                    self);
            core.requestSnapshot(raftLog.firstIndex() - 1);
        }
    }

    /**
     * Reports to {@code RaftCore} the index from which the local log has no trimmed or corrupt entries, and the lowest
     * index that the state machine still needs to read (D2).
     */
    private void notifyCoreOfLogRange() {
        long completeFrom = raftLog.firstIndex();
        for (RaftStatus.CorruptRange damage : raftLog.corruptRanges()) {
            completeFrom = Math.max(completeFrom, damage.toIndex() + 1);
        }
        if (!stateMachine.sharedFiles().isComplete()) {
            // The files replace older entries. Peers compare this index with the first one that they need themselves.
            completeFrom = Long.MAX_VALUE - 1;
        }
        core.setAvailableAndNeededLogStart(completeFrom, stateMachine.firstNeededIndex());
    }

    private List<LostEntryRange> corruptRanges() {

        return raftLog.corruptRanges().stream()
                .sorted(Comparator.comparingLong(RaftStatus.CorruptRange::fromIndex))
                .map(damage -> new LostEntryRange(
                        damage.fromIndex(),
                        damage.toIndex(),
                        raftLog.isTermKnown(damage.fromIndex()) && raftLog.isTermKnown(damage.toIndex()),
                        raftLog.hasPossiblyTornRanges(damage.fromIndex())
                                && raftLog.hasPossiblyTornRanges(damage.toIndex())))
                .toList();
    }

    /** Gives the {@link MissingLogFetcher} access to this replica. */
    private final class FetcherCallbacks implements MissingLogFetcher.ReplicaCallbacks {
        @Override
        public List<ReplicaId> peers() {
            Optional<ReplicaId> leader = coreSnapshot.leader();
            Comparator<ReplicaId> leaderFirst = Comparator.comparing(id -> !leader.equals(Optional.of(id)));
            return membership.stream()
                    .flatMap(group -> group.members().stream())
                    .map(RaftMember::id)
                    .filter(id -> !id.equals(self))
                    .sorted(leaderFirst.thenComparing(Comparator.naturalOrder()))
                    .toList();
        }

        @Override
        public long committedIndex() {
            return applier.targetIndex();
        }

        @Override
        public long firstNeededIndex() {
            return stateMachineDataLost ? Long.MAX_VALUE : stateMachine.firstNeededIndex();
        }

        @Override
        public void runOnWriter(RaftLogWriter.DiskAction action, Runnable done) {
            writer.submitStoreChange(action, () -> bulkTransferWorker.enqueue(done::run));
        }

        @Override
        public void onUnrepairable(IndexRange entries) {
            enqueue(new RaftLoopEvent.Unrepairable(entries));
        }

        @Override
        public void onRepaired() {
            enqueue(new RaftLoopEvent.LogRepaired());
        }

        @Override
        public long trimmableIndex() {
            return ReplicaEventLoop.this.trimmableIndex();
        }

        @Override
        public void onTrimmed() {
            enqueue(new RaftLoopEvent.Trimmed());
        }
    }

    /**
     * Completes a snapshot installation that a crash interrupted, by restoring the state machine from the snapshot. The
     * log was already adjusted to the snapshot when the store was opened.
     */
    private void finishInterruptedSnapshotInstall() throws IOException {
        if (store.publishedSnapshot().isPresent()) {
            stateMachine.restore(store.snapshotDirectory());
            store.discardSnapshot();
            log.info(
                    "finished installing a snapshot index={}",
                    store.publishedSnapshot().get().index());
        }
    }

    /** Starts the network transport to the peers. The event loop and its workers may start running after this call. */
    void start() {
        transport.start(new TransportListener());
        bulkTransferWorker.scheduleLogRepairCheck();
        membership.ifPresent(transport::joinGroup);
        if (membership.isEmpty()) {
            log.info(
                    "store is empty and belongs to no group: it waits to be bootstrapped or added"
                            + " replica={} group={} store={}",
                    self,
                    config.groupName(),
                    store.storeUuid());
        } else if (!voter) {
            log.warn(
                    "store is not a voter of its group: it waits to be added replica={} store={} membership={}",
                    self,
                    store.storeUuid(),
                    membership.get());
        }
    }

    /** Returns the state of the Raft algorithm, which only the thread that runs the event loop may use. */
    RaftCore core() {
        return core;
    }

    RaftLogWriter writer() {
        return writer;
    }

    BulkTransferWorker bulkTransferWorker() {
        return bulkTransferWorker;
    }

    LogApplier applier() {
        return applier;
    }

    // ------------------------------------------------------------------------------------------------ any thread

    void propose(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener) {
        int bytes = payload.remaining();
        if (bytes > LogEntry.PAYLOAD_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "payload of " + bytes + " bytes, at most " + LogEntry.PAYLOAD_BYTES_MAX + " are allowed");
        }
        CoreSnapshot seen = coreSnapshot;
        if (closing || failed.get() || seen.role() != RaftRole.LEADER) {
            listener.accept(new ProposeResult.NotLeader(seen.leader().filter(l -> !l.equals(self))));
            return;
        }
        Optional<String> full = stateMachine.hasFreeDiskSpace()
                ? writer.proposalRejectionReason(
                        LogEntry.HEADER_BYTES + bytes + inboxProposalBytes.get(),
                        stateMachine.isCommandRequiredForLogTrim(payload))
                : Optional.of("disk full: the state cannot be written");
        if (full.isPresent()) {
            listener.accept(new ProposeResult.Busy(full.get()));
            return;
        }
        if (inboxProposals.get() >= INBOX_PROPOSALS_MAX
                || inboxProposalBytes.get() > config.limits().uncommittedBytesMax()) {
            listener.accept(new ProposeResult.Busy("too many proposals are queued for the Raft loop"));
            return;
        }
        inboxProposals.incrementAndGet();
        inboxProposalBytes.addAndGet(bytes);
        enqueue(new RaftProposal(payload, payloadCrc, listener));
    }

    void setRejectsWrites(boolean rejects) {
        rejectsWrites = rejects;
    }

    void avoidLeadershipFor(long forNanos) {
        avoidLeadershipUntilNanos = OptionalLong.of(environment.nanoClock().getAsLong() + forNanos);
    }

    /** Returns how much longer this replica avoids leadership on an operator's request, or 0 if it does not. */
    long remainingDrainNanos(long nowNanos) {
        return Math.max(0, avoidLeadershipUntilNanos.orElse(nowNanos) - nowNanos);
    }

    CompletableFuture<Long> readIndex() {
        CompletableFuture<Long> response = new CompletableFuture<>();
        enqueue(new RaftLoopEvent.ReadIndexRequested(response));
        return response;
    }

    RaftStatus status() {
        CoreSnapshot seen = coreSnapshot;
        Optional<Membership> group = membership;
        return new RaftStatus(
                self,
                store.storeUuid(),
                group.map(Membership::groupUuid),
                group,
                !voter,
                seen.role(),
                seen.term(),
                seen.leader(),
                seen.transferTarget(),
                raftLog.firstIndex(),
                seen.lastIndex(),
                seen.durableIndex(),
                seen.commitIndex(),
                applier.appliedIndex(),
                raftLog.sizeBytes(),
                raftLog.spareSegmentBytes(),
                seen.peers(),
                raftLog.corruptRanges(),
                writer.oldestPendingNanos(environment.nanoClock().getAsLong()) > electionMinNanos,
                isOutOfSpace(),
                isBackfilling(),
                bulkTransferWorker.progress(),
                failure);
    }

    List<ReplicaId> readableFollowers() {
        long now = environment.nanoClock().getAsLong();
        CoreSnapshot seen = coreSnapshot;
        if (seen.role() != RaftRole.LEADER) {
            return !isStale() && voter && remainingDrainNanos(now) == 0 ? List.of(self) : List.of();
        }
        // A drained follower reports a slow disk.
        return seen.peers().stream()
                .filter(peer -> peer.memberRole() == RaftStatus.PeerStatus.MemberRole.VOTER)
                .filter(peer -> !peer.unresponsive() && !peer.diskSlow() && !peer.backfilling())
                .filter(peer -> followerReads.isWithinLag(
                        peer.appliedIndex(), FollowerReadTracker.SELECTION_LAG_NANOS_MAX, now))
                .map(RaftStatus.PeerStatus::id)
                .toList();
    }

    boolean isStale() {
        long now = environment.nanoClock().getAsLong();
        return !followerReads.isWithinLag(applier.appliedIndex(), FollowerReadTracker.SERVING_LAG_NANOS_MAX, now);
    }

    void recordFollowerRead() {
        followerReads.recordReader(environment.nanoClock().getAsLong());
    }

    CompletableFuture<UUID> bootstrap() {
        return bootstrapper.bootstrap();
    }

    CompletableFuture<Void> finishBootstrap(ReplicaId source) {
        return bootstrapper.finishBootstrapFromPeer(source);
    }

    AdminOperations operations() {
        return adminOperations;
    }

    LogReader log() {
        return committedLogReader;
    }

    /**
     * Returns whether there is no space for new entries, because the log or the state machine's disk is full, or the
     * application has reported that it rejects writes (R35).
     */
    private boolean isOutOfSpace() {
        return writer.isFull() || rejectsWrites || !stateMachine.hasFreeDiskSpace();
    }

    /** Returns whether this replica lacks older entries or files that the state machine still needs to read (D2). */
    private boolean isBackfilling() {
        return membership.isPresent()
                && (raftLog.firstIndex() > Math.max(1, stateMachine.firstNeededIndex())
                        || !stateMachine.sharedFiles().isComplete());
    }

    /**
     * Trims the log up to the index, within two limits. Entries that the state machine has not durably applied are kept
     * (D11). So are the entries after a snapshot that a peer is downloading, because that peer needs them next.
     */
    void trim(long upToIndex) {
        long bounded = Math.min(upToIndex, trimmableIndex());
        if (bounded > trimmedIndex.get()) {
            trimmedIndex.accumulateAndGet(bounded, Math::max);
            writer.trim(bounded);
        }
    }

    void rollSegment() {
        writer.rollSegment();
    }

    private long trimmableIndex() {
        return Math.min(stateMachine.durableAppliedIndex(), indexPinnedBySnapshot());
    }

    /**
     * Returns the highest index that may be trimmed without disrupting the download of a snapshot. A snapshot is kept
     * for a while after its download, but it no longer limits trims once every peer has the log up to its index
     * or is down. A peer that returns too late gets a new snapshot.
     */
    private long indexPinnedBySnapshot() {
        long pinned = bulkTransferWorker.indexPinnedBySnapshot();
        RaftStatus now = status();
        boolean passed = now.isLeader()
                && now.peers().stream().allMatch(peer -> peer.unresponsive() || peer.matchIndex() > pinned);
        return passed ? Long.MAX_VALUE : pinned;
    }

    private void enqueue(RaftLoopEvent input) {
        inbox.add(input);
        wake.signal();
        if (loopEnded) {
            rejectQueuedEvents();
        }
    }

    /** Notifies the event loop that a disk read may have found corruption. */
    void onCorruption() {
        enqueue(new RaftLoopEvent.DamageFound());
    }

    private StoreDescription describe() {
        return new StoreDescription(new RaftMember(self, store.storeUuid()), membership, store.initialMembership());
    }

    private CompletableFuture<Void> joinGroup(String groupName, Membership adopted, long recoveryEpoch) {
        CompletableFuture<Void> response = new CompletableFuture<>();
        if (!groupName.equals(config.groupName())) {
            response.completeExceptionally(new IllegalStateException(
                    "replica " + self + " is configured for group " + config.groupName() + ", not " + groupName));
        } else if (adopted.isMemberWithDifferentStoreUuid(self, store.storeUuid())) {
            response.completeExceptionally(new IllegalStateException("replica " + self + " is store "
                    + store.storeUuid() + ", and its id belongs to another store in " + adopted));
        } else {
            writer.joinGroup(groupName, adopted, recoveryEpoch, response);
        }
        return response;
    }

    private final class TransportListener implements PeerListener {
        @Override
        public void onMessage(ReplicaId from, RaftMessage message) {
            int bytes = MESSAGE_OVERHEAD_BYTES;
            if (message instanceof RaftMessage.AppendRequest append) {
                for (LogEntry entry : append.entries()) {
                    bytes += entry.frameBytes();
                }
            }
            if (inboxMessages.get() >= INBOX_MESSAGES_MAX || inboxMessageBytes.get() > inboxMessageBytesMax) {
                log.debug("inbox is full, dropped a message from={}", from);
                return;
            }
            inboxMessages.incrementAndGet();
            inboxMessageBytes.addAndGet(bytes);
            enqueue(new RaftLoopEvent.MessageReceived(from, message, bytes));
        }

        @Override
        public void onPeerStreamOpened(ReplicaId peer, long session) {
            enqueue(new RaftLoopEvent.PeerStateChanged(peer, RaftLoopEvent.PeerEvent.RESET, session));
        }

        @Override
        public void onPeerUnreachable(ReplicaId peer) {
            enqueue(new RaftLoopEvent.PeerStateChanged(peer, RaftLoopEvent.PeerEvent.UNREACHABLE, 0));
        }

        @Override
        public void onPeerProcessDied(ReplicaId peer) {
            enqueue(new RaftLoopEvent.PeerStateChanged(peer, RaftLoopEvent.PeerEvent.LOST, 0));
        }

        @Override
        public CompletableFuture<BulkTransferMessages.Response> onBulkRequest(
                ReplicaId from, BulkTransferMessages.Request request) {
            return bulkTransferWorker.serve(from, request);
        }

        @Override
        public StoreDescription describeStore() {
            return describe();
        }

        @Override
        public CompletableFuture<Void> onJoinGroupRequest(String groupName, Membership adopted, long recoveryEpoch) {
            return joinGroup(groupName, adopted, recoveryEpoch);
        }
    }

    private final class WriterCallbacks implements RaftLogWriter.WriterListener {
        @Override
        public void onPersisted() {
            wake.signal();
        }

        @Override
        public void onJoined(Membership adopted, CompletableFuture<Void> response) {
            enqueue(new RaftLoopEvent.Adopted(adopted, response));
        }

        @Override
        public void onTrimmed() {
            enqueue(new RaftLoopEvent.Trimmed());
        }
    }

    // ----------------------------------------------------------------------------------------------- loop thread

    @Override
    public boolean hasWork() {
        return !inbox.isEmpty() || writer.persistedSequence() != persistedSequence || failed.get();
    }

    @Override
    public long step() {
        if (stopping || failed.get()) {
            loopEnded = true;
            rejectQueuedEvents();
            return WORKER_STOPPED;
        }
        long now = environment.nanoClock().getAsLong();
        pollWriterAndApplierProgress(now);
        int taken = 0;
        for (RaftLoopEvent input = inbox.poll(); input != null; input = inbox.poll()) {
            // Report finished disk writes to RaftCore before each input. Otherwise a peer's response could be processed
            // before RaftCore learns of the local write that preceded the request.
            pollWriterAndApplierProgress(now);
            recentInputHistory.recordInput(input, now);
            handleEvent(input, now);
            if (++taken == INPUTS_PER_STEP_MAX) {
                break;
            }
        }
        boolean ticked = now - nextTickNanos >= 0;
        if (ticked) {
            notifyCoreOfLogRange();
            core.tick(now);
            long writeNanos = writer.oldestPendingNanos(now);
            longestWrite.record(writeNanos, now);
            longestTickDelay.record(Math.min(now - nextTickNanos, now - sleepEndNanos), now);
            core.onDiskLatency(writeNanos, now);
            if (core.isStall(writeNanos)) {
                applier.abandonProposalsUpTo(core.term());
            }
            core.setDiskFull(isOutOfSpace() || transport.isLocalClockSkewed() || remainingDrainNanos(now) > 0);
            evictOldEntries(now);
            hasFollowerReaders = followerReads.hasReaders(now);
            if (core.role() == RaftRole.LEADER) {
                followerReads.recordLeaderCommit(core.commitIndex(), now);
            }
            nextTickNanos = now + tickNanos;
        }
        if (core.hasEffects()) {
            performEffects(core.takeEffects());
        }
        pendingAdminRequests.completeFinishedRequests(now);
        if (ticked) {
            coreSnapshot = captureCoreSnapshot();
        }
        sleepEndNanos = now + idleNanos();
        return stopping || core.hasEffects()
                ? 0
                : Math.max(0, nextTickNanos - environment.nanoClock().getAsLong());
    }

    /** Returns how long the event loop may sleep if no input arrives, because no Raft timer is due before then. */
    @Override
    public long idleNanos() {
        return Math.min(core.nanosUntilNextTimer(), idleNanosMax);
    }

    private void evictOldEntries(long now) {
        long old = Math.min(cacheEvictionAgeTracker.evictableUpTo(core.lastIndex(), now), core.durableIndex());
        tailCache.dropUpTo(old);
        core.evictUpTo(old);
    }

    private void pollWriterAndApplierProgress(long now) {
        long persisted = writer.persistedSequence();
        if (persisted != persistedSequence) {
            persistedSequence = persisted;
            recentInputHistory.recordPersisted(persisted, now);
            core.onPersisted(persisted);
            deferredSnapshot.ifPresent(this::maybeInstallSnapshot);
        }
        long applied = applier.appliedIndex();
        // Do not report the applied index to RaftCore during a snapshot installation. The index may then already be the
        // snapshot's, which is beyond the entries that RaftCore knows.
        if (applied != appliedIndex && !core.isInstallingSnapshot()) {
            appliedIndex = applied;
            recentInputHistory.recordApplied(applied, now);
            core.onApplied(applied);
            for (var window = applier.pollAppliedEntriesHash();
                    window.isPresent();
                    window = applier.pollAppliedEntriesHash()) {
                core.onAppliedEntriesHashed(
                        window.get().endIndex(), window.get().hash());
            }
        }
        if (trimNotificationPending) {
            notifyCoreOfTrim();
        }
    }

    private void handleEvent(RaftLoopEvent input, long now) {
        switch (input) {
            case RaftProposal proposal -> {
                inboxProposals.decrementAndGet();
                inboxProposalBytes.addAndGet(-proposal.sizeBytes);
                propose(proposal);
            }
            case RaftLoopEvent.MessageReceived received -> {
                inboxMessages.decrementAndGet();
                inboxMessageBytes.addAndGet(-received.sizeBytes());
                core.receive(received.from(), received.message(), now);
                if (received.message() instanceof RaftMessage.Heartbeat heartbeat && heartbeat.term() == core.term()) {
                    followerReads.recordLeaderCommit(heartbeat.commitIndex(), now);
                }
            }
            case RaftLoopEvent.ReadIndexRequested read -> {
                long context = ++lastReadContext;
                waitingReads.put(context, read.response());
                core.requestRead(context);
            }
            case RaftLoopEvent.PeerStateChanged peer -> {
                switch (peer.event()) {
                    case RESET -> core.onPeerStreamOpened(peer.peer(), peer.session());
                    case UNREACHABLE -> core.onPeerUnreachable(peer.peer());
                    case LOST -> core.onPeerProcessDied(peer.peer(), now);
                }
            }
            case RaftLoopEvent.LogReadCompleted read -> core.onLogRead(read.peer(), read.session(), read.entries());
            case RaftLoopEvent.RareEvent other -> handleRareEvent(other, now);
        }
    }

    private void propose(RaftProposal proposal) {
        RaftCore.ProposalDecision proposed = core.propose(EntryType.COMMAND, proposal.payload, proposal.payloadCrc);
        switch (proposed) {
            case RaftCore.ProposalDecision.Accepted accepted -> {
                proposal.index = accepted.index();
                proposal.term = accepted.term();
                applier.registerWaiter(proposal);
            }
            case RaftCore.ProposalDecision.NotLeader notLeader ->
                proposal.listener.accept(new ProposeResult.NotLeader(notLeader.leader()));
            case RaftCore.ProposalDecision.Busy busy -> proposal.listener.accept(new ProposeResult.Busy(busy.reason()));
        }
    }

    private void handleRareEvent(RaftLoopEvent.RareEvent input, long now) {
        switch (input) {
            case RaftLoopEvent.Adopted adopted -> {
                if (membership.isEmpty()) {
                    core.onJoinedGroup(adopted.membership(), now);
                    applyFlushMode(adopted.membership());
                    onReconfigured(adopted.membership());
                    log.info(
                            "adopted into a group replica={} group={} membership={}",
                            self,
                            config.groupName(),
                            adopted.membership());
                }
                adopted.response().complete(null);
            }
            case RaftLoopEvent.Trimmed _ -> {
                notifyCoreOfTrim();
                notifyCoreOfLogState();
            }
            case RaftLoopEvent.DamageFound _ -> {
                if (!raftLog.corruptRanges().isEmpty()) {
                    // Log only a summary, because RaftLog has already logged each corrupt range.
                    log.error(
                            "entries are corrupt on this disk: they are not served, and this replica cannot be the"
                                    + " leader until it has fetched them from other replicas; no action is needed replica={} places={}",
                            self,
                            raftLog.corruptRanges().size());
                }
                notifyCoreOfLogState();
                bulkTransferWorker.scheduleLogRepairCheck();
            }
            case RaftLoopEvent.LogRepaired _ -> {
                core.onEntriesPrepended(raftLog.firstIndex(), raftLog.terms());
                notifyCoreOfLogState();
                if (raftLog.corruptRanges().isEmpty()) {
                    log.info("the log is complete replica={} firstIndex={}", self, raftLog.firstIndex());
                }
            }
            case RaftLoopEvent.Unrepairable found -> requestSnapshotCovering(found.entries());
            case RaftLoopEvent.SnapshotComplete complete -> maybeInstallSnapshot(complete.manifest());
            case RaftLoopEvent.StateRestored restored -> {
                // The state machine has restored the snapshot, so queue a task on the log writer that adjusts the log
                // to match. No earlier append can run after that task, because the queue is FIFO and RaftCore has
                // accepted no entries since the snapshot installation began.
                SnapshotManifest manifest = restored.manifest();
                writer.submitStoreChange(
                        () -> {
                            if (restored.keepsLog()) {
                                store.recordSnapshotKeepingLog(manifest);
                            } else {
                                store.resetLog(manifest);
                            }
                            store.discardSnapshot();
                        },
                        () -> enqueue(new RaftLoopEvent.SnapshotTakenOver(manifest, restored.keepsLog())));
            }
            case RaftLoopEvent.SnapshotTakenOver taken -> onSnapshotInstalled(taken.manifest(), taken.keepsLog());
            case RaftLoopEvent.Change change ->
                pendingAdminRequests.track(core.changeMembership(change.change(), now), change.response(), now);
            case RaftLoopEvent.Judge asked ->
                pendingAdminRequests.track(core.validateMembershipChange(asked.change(), now), asked.response(), now);
            case RaftLoopEvent.Transfer asked ->
                pendingAdminRequests.track(core.transferLeadership(asked.to(), now), asked.response(), now);
            case RaftLoopEvent.SkipToTerm asked -> core.skipToTerm(asked.term(), now);
            case RaftLoopEvent.Close _ -> {
                core.resign();
                stopping = true;
            }
        }
    }

    /**
     * Tells the Raft core that the log on disk was trimmed. The report is postponed during a snapshot installation, and
     * until the core knows that all trimmed entries are applied.
     */
    private void notifyCoreOfTrim() {
        long first = raftLog.firstIndex();
        trimNotificationPending = core.isInstallingSnapshot() || first > appliedIndex + 1;
        if (!trimNotificationPending) {
            core.onTrimmed(first);
        }
    }

    /**
     * Tells {@code RaftCore} which log entries are corrupt, and which terms and memberships the log has. <p>A repair
     * may run concurrently, so the corrupt ranges are read first and the terms and memberships second. In the opposite
     * order, a just-repaired entry could be reported as intact but with its outdated term or membership.
     */
    private void notifyCoreOfLogState() {
        List<LostEntryRange> lost = corruptRanges();
        core.onLogRepaired(raftLog.terms(), raftLog.memberships());
        core.onCorruption(lost);
        notifyCoreOfLogRange();
    }

    /**
     * Requests a snapshot if the state machine is blocked by a corrupt log entry that cannot be repaired. The argument
     * is an index range in one segment file, and no peer can provide the first entry of that range. A segment is
     * repaired only as a whole, so later corrupt entries in the range cannot be repaired either. They may block the
     * state machine even if the first entry is already applied.
     */
    private void requestSnapshotCovering(IndexRange entries) {
        long appliedHere = applier.appliedIndex();
        OptionalLong blocking = raftLog.corruptRanges().stream()
                .filter(damage -> damage.toIndex() > appliedHere && damage.toIndex() >= entries.from())
                .mapToLong(damage -> Math.max(Math.max(damage.fromIndex(), appliedHere + 1), entries.from()))
                .min();
        if (blocking.isPresent()
                && blocking.getAsLong() <= entries.to()
                && (blocking.getAsLong() == entries.from() || blocking.getAsLong() <= applier.targetIndex())) {
            log.warn(
                    "cannot apply a corrupt entry that the other replicas have trimmed: waiting for a snapshot"
                            + " index={} replica={}",
                    blocking.getAsLong(),
                    self);
            core.requestSnapshot(blocking.getAsLong());
        }
    }

    private void maybeInstallSnapshot(SnapshotManifest manifest) {
        RaftCore.SnapshotAction install = core.beginSnapshotInstall(manifest.index(), manifest.term());
        deferredSnapshot = install == RaftCore.SnapshotAction.NOT_YET ? Optional.of(manifest) : Optional.empty();
        if (deferredSnapshot.isPresent()) {
            return;
        }
        if (install == RaftCore.SnapshotAction.NO) {
            log.info("a snapshot is no longer needed index={}", manifest.index());
            bulkTransferWorker.discardSnapshot();
            return;
        }
        log.info("installing a snapshot index={} term={} install={}", manifest.index(), manifest.term(), install);
        boolean keepsLog = install == RaftCore.SnapshotAction.STATE_ONLY;
        bulkTransferWorker.markSnapshotReadyToInstall(
                keepsLog,
                () -> applier.restore(
                        store.snapshotDirectory(),
                        manifest.index(),
                        () -> enqueue(new RaftLoopEvent.StateRestored(manifest, keepsLog))));
    }

    private void onSnapshotInstalled(SnapshotManifest manifest, boolean keepsLog) {
        stateMachineDataLost = false;
        if (keepsLog) {
            core.onSnapshotInstalledKeepingLog(manifest.index());
            notifyCoreOfLogState();
        } else {
            tailCache.resetAfter(manifest.index());
            core.onSnapshotInstalled(manifest.index(), manifest.term(), manifest.membership());
        }
        applier.applyUpTo(manifest.index(), true);
        notifyCoreOfLogRange();
        appliedIndex = manifest.index();
        bulkTransferWorker.onSnapshotInstalled();
        coreSnapshot = captureCoreSnapshot();
        log.info(
                "a snapshot is installed, the log continues after it index={} term={} replica={}",
                manifest.index(),
                manifest.term(),
                self);
    }

    /**
     * Carries out the work that {@code RaftCore} produced in this iteration, such as disk writes, messages and entries
     * to apply. Safety depends on the order; see {@link RaftOutput}.
     */
    private void performEffects(RaftOutput effects) {
        // Apply a changed flush mode before queuing the writes, so that the membership entry that turns off
        // asynchronous flush is itself fsynced.
        effects.membership().ifPresent(config -> applyFlushMode(config.membership()));
        if (effects.persist().isPresent()) {
            PersistRequest persist = effects.persist().get();
            if (persist.truncateFrom().isPresent()) {
                tailCache.truncateFrom(persist.truncateFrom().getAsLong());
            }
            tailCache.add(persist.entries(), core.durableIndex());
            persist.hardState().ifPresent(this::logLostEntries);
            writer.setServesReads(core.role() == RaftRole.LEADER || hasFollowerReaders);
            writer.persist(persist);
        }
        for (OutboundMessage outbound : effects.immediateMessages()) {
            transport.send(outbound.to(), outbound.message());
        }
        if (!stateMachineDataLost) {
            if (hasFollowerReaders && effects.commitIndex() > applier.targetIndex()) {
                core.advanceHeartbeat();
            }
            applier.applyUpTo(effects.commitIndex(), core.role() == RaftRole.LEADER || hasFollowerReaders);
        }
        for (RaftOutput.ReadReady ready : effects.readsReady()) {
            CompletableFuture<Long> response = waitingReads.remove(ready.context());
            if (response != null) {
                applier.registerWaiter(ready.index(), response);
            }
        }
        for (long context : effects.failedReads()) {
            CompletableFuture<Long> response = waitingReads.remove(context);
            if (response != null) {
                response.completeExceptionally(notLeaderException());
            }
        }
        effects.membership().ifPresent(config -> onReconfigured(config.membership()));
        effects.roleChange().ifPresent(this::publishRoleChange);
        for (RaftOutput.LogRead read : effects.logReads()) {
            readForFollower(read);
        }
        effects.snapshotSource().ifPresent(bulkTransferWorker::fetchSnapshot);
    }

    private void logLostEntries(HardState next) {
        if (!next.highestLogEnd().equals(LogEnd.NONE) && !next.highestLogEnd().equals(highestLogEnd)) {
            log.error(
                    "entries that this replica may have acknowledged are missing: its disk lost them, or its"
                            + " data directory was restored from an older copy. It votes as if it had them until a"
                            + " leader has resent them. If no replica has them, no leader can be elected: run 'argosy"
                            + " raft recover' to continue with the longest log replica={} upToIndex={} upToTerm={}"
                            + " lastIndex={}",
                    self,
                    next.highestLogEnd().index(),
                    next.highestLogEnd().term(),
                    core.lastIndex());
        }
        highestLogEnd = next.highestLogEnd();
    }

    private void applyFlushMode(Membership effectiveMembership) {
        writer.setAsyncFlush(effectiveMembership.usesAsyncFlush());
        if (!flushModeMismatch
                && effectiveMembership.flush() != config.storage().flush()) {
            flushModeMismatch = true;
            log.warn(
                    "the group's flush mode is {}, but this replica is configured with {}: the group's mode"
                            + " applies, change it with 'argosy raft flush' replica={}",
                    effectiveMembership.flush(),
                    config.storage().flush(),
                    self);
        }
    }

    /** Blocks until the log is fsynced or this replica stops. Must not be called from a worker thread. */
    void syncLog() {
        if (membership.filter(Membership::usesAsyncFlush).isEmpty()) {
            return;
        }
        CountDownLatch synced = new CountDownLatch(1);
        writer.submitStoreChange(raftLog::sync, synced::countDown);
        try {
            while (!synced.await(FSYNC_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                if (failed.get() || closing) {
                    return; // No need to wait: shutdown fsyncs the log when it closes the store.
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void onReconfigured(Membership effectiveMembership) {
        if (membership.filter(effectiveMembership::equals).isPresent()) {
            return;
        }
        membership = Optional.of(effectiveMembership);
        voter = isVoterIn(effectiveMembership);
        transport.joinGroup(effectiveMembership);
        log.info(
                "membership voters={} learners={} replica={} group={}",
                effectiveMembership.voters(),
                effectiveMembership.learners(),
                self,
                config.groupName());
    }

    private boolean isVoterIn(Membership effectiveMembership) {
        return effectiveMembership
                .voter(self)
                .filter(member -> member.hasStoreUuid(store.storeUuid()))
                .isPresent();
    }

    private void publishRoleChange(RoleChange change) {
        for (RoleChangeReason reason : change.reasons()) {
            log.info(
                    "{} reason={} longestWriteMs={} longestPauseMs={} replica={} group={}",
                    reason.isStepDown() ? "stepped down" : "started an election",
                    reason.label(),
                    longestWrite.maximumMillis(),
                    longestTickDelay.maximumMillis(),
                    self,
                    config.groupName());
        }
        log.info(
                "role={} term={} leader={} replica={} group={} lastIndex={} commitIndex={}",
                change.role(),
                change.term(),
                change.leader().map(ReplicaId::toString).orElse("unknown"),
                self,
                config.groupName(),
                core.lastIndex(),
                core.commitIndex());
        recentInputHistory.recordRole(
                change.role() == RaftRole.LEADER,
                change.term(),
                change.leader().map(ReplicaId::value).orElse(0),
                core.lastIndex(),
                core.commitIndex(),
                environment.nanoClock().getAsLong());
        coreSnapshot = captureCoreSnapshot();
        stateMachine.onRoleChanged(change);
    }

    /**
     * Reads entries that a lagging follower needs. They come from the in-memory cache of the newest entries, or
     * otherwise from the disk on a reader thread.
     */
    private void readForFollower(RaftOutput.LogRead read) {
        long durable = core.durableIndex();
        long from = read.fromIndex();
        List<LogEntry> run = tailCache.slice(from, core.lastIndex(), read.bytesMax(), Integer.MAX_VALUE);
        if (!run.isEmpty()) {
            core.onLogRead(read.peer(), read.session(), run);
            return;
        }
        try {
            readExecutor.execute(() -> {
                List<LogEntry> entries = List.of();
                try {
                    entries = committedLogReader.readFromDisk(from, durable, read.bytesMax());
                } catch (RuntimeException e) {
                    log.warn("cannot read entries for a follower peer={} fromIndex={}", read.peer(), from, e);
                }
                enqueue(new RaftLoopEvent.LogReadCompleted(read.peer(), read.session(), entries));
            });
        } catch (RejectedExecutionException e) {
            log.debug("not reading for peer={}, closing", read.peer());
        }
    }

    private CoreSnapshot captureCoreSnapshot() {
        return new CoreSnapshot(
                core.role(),
                core.term(),
                core.leader(),
                core.lastIndex(),
                core.durableIndex(),
                core.commitIndex(),
                core.transferTarget(),
                List.copyOf(core.peers()));
    }

    private NotLeaderException notLeaderException() {
        return new NotLeaderException("replica " + self + " is not the leader of group " + config.groupName());
    }

    // -------------------------------------------------------------------------------------------------- shutdown

    /**
     * Fails the inputs that the stopped event loop will not process. Called by the loop when it ends, and by any thread
     * that queues an input afterwards.
     */
    private void rejectQueuedEvents() {
        List<RaftLoopEvent> late = new ArrayList<>();
        List<CompletableFuture<Long>> openReads;
        List<CompletableFuture<RaftAdminResult>> openRequests;
        // The lock is needed because several threads may call this method, but the input queue allows only one consumer
        // at a time. Callbacks run outside the lock (R58).
        synchronized (this) {
            for (RaftLoopEvent input = inbox.poll(); input != null; input = inbox.poll()) {
                late.add(input);
            }
            openReads = List.copyOf(waitingReads.values());
            waitingReads.clear();
            openRequests = pendingAdminRequests.removeAll();
        }
        late.forEach(this::rejectEvent);
        openReads.forEach(response -> response.completeExceptionally(notLeaderException()));
        openRequests.forEach(response -> response.complete(new RaftAdminResult.Unknown()));
    }

    private void rejectEvent(RaftLoopEvent input) {
        if (input instanceof RaftProposal proposal) {
            proposal.listener.accept(new ProposeResult.NotLeader(Optional.empty()));
        } else if (input instanceof RaftLoopEvent.ReadIndexRequested read) {
            read.response().completeExceptionally(notLeaderException());
        } else if (input instanceof RaftLoopEvent.Adopted adopted) {
            // Report success: joining the group is already durable, although the stopped event loop will not act on it.
            adopted.response().complete(null);
        } else if (input instanceof RaftLoopEvent.Change change) {
            change.response().complete(new RaftAdminResult.NotLeader(Optional.empty()));
        } else if (input instanceof RaftLoopEvent.Judge asked) {
            asked.response().complete(new RaftAdminResult.NotLeader(Optional.empty()));
        } else if (input instanceof RaftLoopEvent.Transfer asked) {
            asked.response().complete(new RaftAdminResult.NotLeader(Optional.empty()));
        }
    }

    /**
     * Stops the replica after a worker has thrown. Returns false if it had already stopped.
     *
     * @param threadName the name of the worker
     */
    boolean fail(String threadName, Throwable cause) {
        boolean first = failed.compareAndSet(false, true);
        if (first) {
            stop(threadName, cause);
        }
        if (threadName.equals(LOOP_THREAD)) {
            loopEnded = true;
            rejectQueuedEvents();
        }
        return first;
    }

    private void stop(String threadName, Throwable cause) {
        boolean disk = cause instanceof DiskFailure || cause instanceof IOException;
        // Write diagnostic files unless the cause is a disk failure, because a failed disk must not be written to again
        // (R30).
        String bundle = disk ? "none" : diagnosticText(threadName, cause);
        failure = Optional.of(threadName + ": " + cause + (disk ? "" : "; evidence: " + bundle));
        log.error(
                "replica is stopping because it cannot continue safely replica={} group={} thread={} evidence={}",
                self,
                config.groupName(),
                threadName,
                bundle,
                cause);
        clearLeader();
        environment
                .fatalErrors()
                .onFatalError(disk ? FatalErrorHandler.EXIT_DISK_FAILED : FatalErrorHandler.EXIT_INTERNAL_ERROR, cause);
        // Reached if the process has other replicas, and therefore does not halt.
        stopWorkers();
    }

    /** Stops the replica like a crash, without logging. Unwritten data is lost. May be called from any thread. */
    void kill() {
        if (failed.compareAndSet(false, true)) {
            clearLeader();
            stopWorkers();
        }
    }

    private void clearLeader() {
        coreSnapshot = new CoreSnapshot(
                RaftRole.FOLLOWER,
                coreSnapshot.term(),
                Optional.empty(),
                coreSnapshot.lastIndex(),
                coreSnapshot.durableIndex(),
                coreSnapshot.commitIndex(),
                Optional.empty(),
                coreSnapshot.peers());
    }

    private void stopWorkers() {
        writer.stop();
        applier.stop();
        bulkTransferWorker.stop();
        wake.signal();
    }

    private String diagnosticText(String threadName, Throwable cause) {
        long now = environment.nanoClock().getAsLong();
        String state;
        String lines;
        try {
            // This may read the event loop's state from another thread. The values may then be inconsistent, but are
            // still useful for diagnostics.
            state = "status " + status() + "\ncore " + core.describe() + "\nwriter persistedSequence="
                    + writer.persistedSequence() + " oldestPendingNanos=" + writer.oldestPendingNanos(now)
                    + "\napplier targetIndex=" + applier.targetIndex() + " appliedIndex=" + applier.appliedIndex()
                    + "\ninputs " + recentInputHistory.count() + "\n";
            lines = recentInputHistory.formatRecordedInputs(now);
        } catch (RuntimeException e) {
            state = "the state cannot be described: " + e;
            lines = "";
        }
        return diagnostics
                .write(environment.clock().instant(), threadName, cause, state, lines)
                .map(Path::toString)
                .orElse("none");
    }

    /**
     * Makes this replica step down if it is the leader, and stops the event loop. The caller can then stop the
     * {@link #writer} and the {@link #applier}.
     */
    void stepDownAndStop() {
        closing = true;
        enqueue(new RaftLoopEvent.Close());
    }

    /** Fails all pending requests. Called after all workers have stopped. */
    void failPending() {
        applier.failPending(notLeaderException());
        writer.failPending(response -> response.completeExceptionally(new IllegalStateException("closed")));
    }
}
