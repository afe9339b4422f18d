package io.argosy.raft.node;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.raft.RaftStatus.CatchUpProgress;
import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.RaftLog;
import io.argosy.raft.storage.ReplacementSegment;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.transport.BulkTransferMessages;
import io.argosy.raft.transport.BulkTransferMessages.ReadLog;
import io.argosy.raft.transport.BulkTransferMessages.Reason;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches log entries from peers, for two purposes. It replaces corrupt local entries. It also extends the log backward
 * with older entries that the state machine still needs (D2). It builds one segment at a time in a temporary file,
 * which the log writer then renames into place.
 *
 * <p>A peer's entry is accepted only if it is certainly the right one (R32). Either its index is committed on both
 * replicas, or its term matches the term that the local log records. Runs on the thread of the
 * {@code BulkTransferWorker}.
 */
final class MissingLogFetcher {

    private static final Logger log = LoggerFactory.getLogger(MissingLogFetcher.class);

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final ReplicaStore store;
    private final RaftLog raftLog;
    private final BulkFetchClient fetchClient;
    private final ByteRateLimiter rateLimiter;
    private final ReplicaCallbacks replica;

    private Phase phase = Phase.IDLE;
    private long requestId;
    private Optional<ReplacementSegment> replacement = Optional.empty();
    private List<ReplicaId> sourcePeers = List.of();
    private int sourcePeerIndex;
    /**
     * The index of the log entry that a peer most recently failed to provide. The next field counts how many peers have
     * failed to provide that entry.
     */
    private long lastFailedFetchIndex;

    private int failureCount;
    /**
     * The peers that responded that they cannot provide the entry at {@code lastFailedFetchIndex}, because it is trimmed,
     * corrupt or beyond the end of their log.
     */
    private final Set<ReplicaId> peersLackingEntry = new HashSet<>();

    private boolean backfilling;
    /**
     * The index range of the corrupt segment file that is being repaired. The replacement file may cover only a part of
     * this range; the field {@code targetRange} holds that part.
     */
    private IndexRange corruptSegmentRange = new IndexRange(1, 1);

    private IndexRange targetRange = new IndexRange(1, 1);

    /**
     * The index ranges of the segments whose repair has failed. They are skipped until all other corrupt segments have
     * been attempted, and are then retried.
     */
    private final Set<IndexRange> failedRanges = new HashSet<>();

    private boolean backfillBlocked;

    private long fetchedBytes;
    private boolean trimmedOnPeer;
    /**
     * Whether the replacement segment covers only the later part of the corrupt segment, because no replica has the
     * earlier entries any more.
     */
    private boolean skipsUnrecoverablePrefix;

    private long nextStepNanos;
    private boolean stepScheduled;
    private volatile Optional<CatchUpProgress> progress = Optional.empty();

    private enum Phase {
        IDLE,
        /**
         * The fetcher is asking a peer for what it needs to start a new segment file: the segment's first index, or the
         * term of the entry before that index.
         */
        LOCATING,
        FILLING,
        /** A request to a peer is in flight. */
        WAITING,
        /** The log writer thread is renaming the rebuilt segment file into the log directory. */
        INSERTING
    }

    /** The operations that the fetcher needs from the replica. */
    interface ReplicaCallbacks {
        /** Returns the peers to fetch from, in order of preference. */
        List<ReplicaId> peers();

        /** Returns the commit index, up to which all replicas have the same entries. */
        long committedIndex();

        /** Returns the lowest log index whose entry the state machine still needs to read. */
        long firstNeededIndex();

        /**
         * Returns the highest index that may be trimmed: the state machine has durably applied it, and no peer that is
         * downloading a snapshot needs it.
         */
        long trimmableIndex();

        /** Runs {@code action} on the log writer thread, and then {@code done} on the fetcher's own thread. */
        void runOnWriter(RaftLogWriter.DiskAction action, Runnable done);

        /**
         * Reports that the first log entry of the given range cannot be repaired. The local copy of that entry is
         * corrupt, and the peers have already trimmed it from their logs.
         */
        void onUnrepairable(IndexRange entries);

        /**
         * Reports that entries fetched from a peer were added to the log, either in place of corrupt entries or before
         * the log's first index.
         */
        void onRepaired();

        /** Reports that the first index of the log has increased. */
        void onTrimmed();
    }

    MissingLogFetcher(
            ReplicaStore store, BulkFetchClient fetchClient, ByteRateLimiter rateLimiter, ReplicaCallbacks replica) {
        this.store = store;
        this.raftLog = store.log();
        this.fetchClient = fetchClient;
        this.rateLimiter = rateLimiter;
        this.replica = replica;
    }

    /** Returns the progress of the current fetch. May be called from any thread. */
    Optional<CatchUpProgress> progress() {
        return progress;
    }

    /** Schedules a check for missing or corrupt entries. */
    void scheduleMissingEntryCheck(long nowNanos) {
        if (phase == Phase.IDLE) {
            stepScheduled = true;
            nextStepNanos = nowNanos;
        }
    }

    /** Performs the pending work, and returns the nanoseconds until the next step. */
    long step(long nowNanos) throws IOException {
        if (phase == Phase.IDLE) {
            if (!stepScheduled) {
                return Long.MAX_VALUE;
            }
            if (nextStepNanos - nowNanos > 0) {
                return nextStepNanos - nowNanos;
            }
            startFetch();
        }
        while (phase == Phase.LOCATING || phase == Phase.FILLING) {
            long waitNanos = rateLimiter.waitNanos(nowNanos);
            if (waitNanos > 0) {
                return waitNanos;
            }
            if (phase == Phase.LOCATING) {
                fetchSegmentStartMetadata();
            } else {
                fetchEntries();
            }
        }
        return phase == Phase.IDLE && stepScheduled ? Math.max(1, nextStepNanos - nowNanos) : Long.MAX_VALUE;
    }

    private void startFetch() throws IOException {
        stepScheduled = false;
        sourcePeers = replica.peers();
        sourcePeerIndex = 0;
        fetchedBytes = 0;
        trimmedOnPeer = false;
        failureCount = 0;
        peersLackingEntry.clear();
        skipsUnrecoverablePrefix = false;
        Optional<IndexRange> range = raftLog.rangesToRepair().stream()
                .filter(r -> !failedRanges.contains(r))
                .findFirst();
        if (range.isPresent()) {
            backfilling = false;
            corruptSegmentRange = range.get();
            startRangeRepair(corruptSegmentRange);
        } else if (isActiveSegmentCorrupt()) {
            phase = Phase.INSERTING;
            replica.runOnWriter(() -> runUnlessDiskFull(store::rollIfCorrupt), () -> {
                phase = Phase.IDLE;
                retryLater(isActiveSegmentCorrupt() ? RETRY_NANOS : 0);
            });
        } else if (!backfillBlocked && raftLog.firstIndex() > Math.max(1, replica.firstNeededIndex())) {
            backfilling = true;
            phase = Phase.LOCATING;
        } else if (backfillBlocked || !failedRanges.isEmpty()) {
            backfillBlocked = false;
            failedRanges.clear();
            retryLater(RETRY_NANOS);
        }
    }

    private void startRangeRepair(IndexRange range) throws IOException {
        targetRange = range;
        if (raftLog.isPrevTermKnown(range.from())) {
            start(range, termAt(range.from() - 1));
        } else {
            phase = Phase.LOCATING;
        }
    }

    /**
     * Returns whether the segment that is currently being appended to is corrupt. That segment must be closed for
     * appends (sealed) before it can be rewritten.
     */
    private boolean isActiveSegmentCorrupt() {
        List<IndexRange> ranges = raftLog.rangesToRepair();
        return raftLog.corruptRanges().stream()
                .anyMatch(d -> ranges.stream().noneMatch(r -> r.from() <= d.toIndex() && d.toIndex() <= r.to()));
    }

    /** Runs the action on the log writer thread. A full disk is only logged, and the repair is retried later. */
    private static void runUnlessDiskFull(RaftLogWriter.DiskAction action) throws IOException {
        try {
            action.run();
        } catch (DiskFullException e) {
            log.warn("disk full, the log is repaired later reason={}", e.getMessage());
        }
    }

    private void start(IndexRange range, long prevTerm) throws IOException {
        log.info(
                "rewriting a file of the log fromIndex={} toIndex={} because={}",
                range.from(),
                range.to(),
                backfilling ? "older log entries are missing on this replica" : "entries or headers are corrupt");
        replacement = Optional.of(store.beginReplacementSegment(range, prevTerm));
        phase = Phase.FILLING;
    }

    /**
     * Asks a peer for the term of the log entry just before the range that is being repaired. The header of the
     * replacement segment file needs that term. The peer reports it along with the first entries of the range.
     */
    private void fetchTermBeforeRepairRange() {
        IndexRange range = targetRange;
        send(new ReadLog(range.from(), range.to(), BulkTransferMessages.CHUNK_BYTES_MAX), first -> {
            if (first.entries().isEmpty() || !isEntryVerified(first.entries().get(0), first.committedIndex())) {
                switchToNextPeer(range.from(), "the peer's entry cannot be verified to be the same entry");
                return;
            }
            if (first.prevTerm() == BulkTransferMessages.LogChunk.TERM_UNKNOWN) {
                switchToNextPeer(range.from(), "the peer does not know the term of the preceding entry");
                return;
            }
            start(range, first.prevTerm());
            appendFetchedEntries(first);
        });
    }

    /**
     * Asks a peer for what is needed to start a new segment file. A repair needs the term of the entry before the
     * segment. Extending the log backward also needs the index at which the peer's segment starts.
     */
    private void fetchSegmentStartMetadata() {
        if (!backfilling) {
            fetchTermBeforeRepairRange();
            return;
        }
        long last = raftLog.firstIndex() - 1;
        send(new ReadLog(last, last, 1), part -> {
            long from = Math.max(1, Math.max(part.firstIndex(), replica.firstNeededIndex()));
            if (from > last || last > part.committedIndex()) {
                switchToNextPeer(last, "the peer does not have this range of the log");
                return;
            }
            send(new ReadLog(from, last, BulkTransferMessages.CHUNK_BYTES_MAX), first -> {
                if (first.prevTerm() == BulkTransferMessages.LogChunk.TERM_UNKNOWN) {
                    switchToNextPeer(last, "the peer does not know the term of the preceding entry");
                    return;
                }
                start(new IndexRange(from, last), first.prevTerm());
                appendFetchedEntries(first);
            });
        });
    }

    private void fetchEntries() throws IOException {
        ReplacementSegment filling = replacement.orElseThrow();
        if (filling.isComplete()) {
            insertSegment(filling);
            return;
        }
        long next = filling.nextIndex();
        if (!backfilling && !isCorrupt(next)) {
            try {
                List<LogEntry> own = raftLog.read(next, BulkTransferMessages.CHUNK_BYTES_MAX);
                filling.add(own);
                rateLimiter.consume(sizeOf(own), fetchClient.nowNanos());
                return;
            } catch (CorruptEntryException e) {
                log.debug("more corruption found during repair index={}", next);
            } catch (TrimmedException | IllegalArgumentException e) {
                // The segment under repair was trimmed or truncated. Stop now instead of finishing the slow,
                // rate-limited fetch, because the log would reject the replacement segment anyway.
                abandonFetch("the log was trimmed or truncated during the fetch");
                return;
            }
        }
        long last = backfilling ? filling.range().to() : corruptRangeEnd(next);
        send(new ReadLog(next, last, BulkTransferMessages.CHUNK_BYTES_MAX), this::appendFetchedEntries);
    }

    private boolean isCorrupt(long index) {
        return raftLog.corruptRanges().stream().anyMatch(d -> d.fromIndex() <= index && index <= d.toIndex());
    }

    private long corruptRangeEnd(long index) {
        long to = index;
        for (CorruptRange d : raftLog.corruptRanges()) {
            if (d.fromIndex() <= index && d.toIndex() >= to) {
                to = d.toIndex();
            }
        }
        return Math.min(to, replacement.orElseThrow().range().to());
    }

    private void appendFetchedEntries(BulkTransferMessages.LogChunk part) throws IOException {
        ReplacementSegment filling = replacement.orElseThrow();
        int certain = 0;
        for (LogEntry entry : part.entries()) {
            if (entry.index() != filling.nextIndex() + certain || !isEntryVerified(entry, part.committedIndex())) {
                break;
            }
            fetchedBytes += entry.frameBytes();
            certain++;
        }
        if (certain == 0) {
            switchToNextPeer(filling.nextIndex(), "the peer's entry cannot be verified to be the same entry");
            return;
        }
        filling.add(part.entries().subList(0, certain));
        progress = Optional.of(new CatchUpProgress(
                backfilling ? "older log" : "damaged entries", sourcePeers.get(sourcePeerIndex), fetchedBytes, 0));
    }

    private boolean isEntryVerified(LogEntry entry, long committedThere) {
        long index = entry.index();
        return (index <= committedThere && index <= replica.committedIndex())
                || (raftLog.isTermKnown(index) && termAt(index) == entry.term());
    }

    @FunctionalInterface
    private interface ChunkHandler {
        void receive(BulkTransferMessages.LogChunk part) throws IOException;
    }

    private void send(ReadLog request, ChunkHandler receiver) {
        if (sourcePeerIndex >= sourcePeers.size()) {
            postponeSegmentRepair("there is no other replica");
            return;
        }
        Phase before = phase;
        phase = Phase.WAITING;
        long question = ++requestId;
        fetchClient.send(sourcePeers.get(sourcePeerIndex), request, response -> {
            if (phase != Phase.WAITING || question != requestId) {
                return; // Stale response: a snapshot has restarted the fetch.
            }
            phase = before;
            if (response.isPresent() && response.get() instanceof BulkTransferMessages.LogChunk part) {
                rateLimiter.consume(sizeOf(part.entries()), fetchClient.nowNanos());
                receiver.receive(part);
            } else {
                // Choose the log index under which this failure is counted; the count shows when every peer has failed.
                // A fetch of entries older than the local log begins with two requests for different indexes. Their
                // failures must add up, so both use the index just before the local log.
                long index = backfilling && before == Phase.LOCATING ? raftLog.firstIndex() - 1 : request.fromIndex();
                if (response.isPresent() && response.get() instanceof BulkTransferMessages.Rejected rejected) {
                    onRejected(index, rejected.reason());
                }
                switchToNextPeer(index, response.map(Object::toString).orElse("the request to the peer failed"));
            }
        });
    }

    private void onRejected(long index, Reason reason) {
        resetPeerFailuresIfIndexChanged(index);
        if (reason == Reason.TRIMMED) {
            trimmedOnPeer = true;
        }
        if (reason == Reason.TRIMMED || reason == Reason.DAMAGED || reason == Reason.NEVER_HAD) {
            peersLackingEntry.add(sourcePeers.get(sourcePeerIndex));
        }
    }

    /**
     * Resets the count of peers that failed to provide an entry if the given index is a different entry. A peer that
     * lacks one entry may still have the next.
     */
    private void resetPeerFailuresIfIndexChanged(long index) {
        if (lastFailedFetchIndex != index) {
            lastFailedFetchIndex = index;
            failureCount = 0;
            peersLackingEntry.clear();
        }
    }

    private static long sizeOf(List<LogEntry> entries) {
        return entries.stream().mapToLong(LogEntry::frameBytes).sum();
    }

    /**
     * Switches to the next peer after the current one failed to provide the entry at the given index. Gives up once
     * every peer has failed for that entry.
     */
    private void switchToNextPeer(long index, String reason) throws IOException {
        log.info(
                "cannot fetch log entries index={} from={} reason={}", index, sourcePeers.get(sourcePeerIndex), reason);
        resetPeerFailuresIfIndexChanged(index);
        sourcePeerIndex = (sourcePeerIndex + 1) % sourcePeers.size();
        if (++failureCount == sourcePeers.size()) {
            if (canTrimUnrepairableEntry()) {
                trimUnrepairableEntry();
            } else {
                postponeSegmentRepair("no replica could provide the entries");
            }
        }
    }

    private long nextIndex() {
        return replacement.map(ReplacementSegment::nextIndex).orElse(targetRange.from());
    }

    /**
     * Returns whether a corrupt entry that no peer has can be trimmed instead of repaired. That requires that the state
     * machine has durably applied the whole segment, and will not read the entry again.
     */
    private boolean canTrimUnrepairableEntry() {
        long index = nextIndex();
        return !backfilling
                && trimmedOnPeer
                && lastFailedFetchIndex == index
                && peersLackingEntry.containsAll(sourcePeers)
                && index < replica.firstNeededIndex()
                && targetRange.to() <= replica.trimmableIndex()
                && targetRange.to() <= replica.committedIndex();
    }

    /**
     * Trims the log past a corrupt entry that no peer can provide. If later entries of the same segment are still
     * needed, they are rewritten into a shorter segment.
     */
    private void trimUnrepairableEntry() throws IOException {
        long index = nextIndex();
        long to = targetRange.to();
        long from = Math.max(index + 1, replica.firstNeededIndex());
        log.warn(
                "a corrupt entry is dropped because no replica has a copy: the log now starts after it index={}",
                index);
        reset();
        if (from > to) {
            phase = Phase.INSERTING;
            replica.runOnWriter(() -> raftLog.trim(to), () -> {
                phase = Phase.IDLE;
                if (raftLog.firstIndex() > to) {
                    replica.onTrimmed();
                    replica.onRepaired();
                } else {
                    failedRanges.add(corruptSegmentRange);
                }
                retryLater(0);
            });
            return;
        }
        skipsUnrecoverablePrefix = true;
        startRangeRepair(new IndexRange(from, to));
    }

    private void insertSegment(ReplacementSegment filled) throws IOException {
        filled.seal();
        phase = Phase.INSERTING;
        boolean[] inserted = new boolean[1];
        boolean trims = skipsUnrecoverablePrefix;
        boolean[] trimmed = new boolean[1];
        RaftLogWriter.DiskAction into = () -> {
            if (trims) {
                long before = raftLog.firstIndex();
                raftLog.trim(filled.range().to());
                trimmed[0] = raftLog.firstIndex() > before;
            }
            inserted[0] = store.insertSegment(filled);
        };
        replica.runOnWriter(() -> runUnlessDiskFull(into), () -> {
            boolean done = inserted[0];
            reset();
            if (trimmed[0]) {
                replica.onTrimmed();
            }
            if (done) {
                replica.onRepaired();
                retryLater(0);
            } else {
                log.info("the log changed while one of its files was being rewritten, or the rewritten file does"
                        + " not match the log");
                markRangeFailed();
            }
        });
    }

    /** Postpones the segment that is being fetched, so that other segments are repaired first. */
    private void postponeSegmentRepair(String reason) {
        if (trimmedOnPeer && !backfilling) {
            replica.onUnrepairable(new IndexRange(nextIndex(), targetRange.to()));
        }
        abandonFetch(reason);
        markRangeFailed();
    }

    private void markRangeFailed() {
        if (backfilling) {
            backfillBlocked = true;
        } else {
            failedRanges.add(corruptSegmentRange);
        }
        retryLater(0);
    }

    private void abandonFetch(String reason) {
        log.warn("missing log entries cannot be fetched for now reason={}", reason);
        reset();
        retryLater(RETRY_NANOS);
    }

    /** Aborts the current fetch because the disk is full. */
    void abort() {
        if (phase == Phase.IDLE) {
            retryLater(RETRY_NANOS); // The disk may have been too full to even start a fetch, so retry later.
        } else if (phase != Phase.INSERTING) {
            abandonFetch("disk full");
        }
    }

    /** Cancels the current fetch and checks for missing entries again, because a snapshot has replaced the log. */
    void restart() {
        reset();
        failedRanges.clear();
        backfillBlocked = false;
        retryLater(0);
    }

    private void reset() {
        if (replacement.isPresent()) {
            try {
                replacement.get().close();
            } catch (IOException e) {
                // This failure is harmless, because leftover temporary files are deleted before the next replacement
                // segment is built.
                log.debug("closing a temporary log file failed", e);
            }
        }
        replacement = Optional.empty();
        phase = Phase.IDLE;
        progress = Optional.empty();
    }

    private void retryLater(long nanos) {
        stepScheduled = true;
        nextStepNanos = fetchClient.nowNanos() + nanos;
    }

    private long termAt(long index) {
        long term = 0;
        for (TermStart start : raftLog.terms()) {
            if (start.firstIndex() <= index) {
                term = start.term();
            }
        }
        return term;
    }
}
