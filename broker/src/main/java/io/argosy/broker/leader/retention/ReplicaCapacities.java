package io.argosy.broker.leader.retention;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.LocalHistory;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Derives the storage limit from what the voters can hold. Each replica reports the most that its disk allowed during the grace
 * period, so neither a brief shortage nor a minority lowers the limit, and a failover does not restart the period. Below feature level
 * 22, each replica uses only its own report. Thread-safe.
 */
final class ReplicaCapacities {

    private static final long POLL_INTERVAL_MILLIS = 500;
    private static final long REPORT_AGE_MILLIS_MAX = 15_000;
    private static final int REPORT_BYTES = 16;
    private static final int INTERVALS_PER_GRACE_PERIOD = 60;

    /** The free disk space changes all the time, so the stored limit follows in steps of this fraction. */
    private static final double LIMIT_STEP_RATIO = 0.01;

    /** @param peakBytes the highest capacity of the grace period, within the current {@code raft.maxBytes} */
    private record Report(long currentBytes, long peakBytes, long atMillis) {}

    private final RaftNode raft;
    private final ReplicatedState state;
    private final RetentionConfig config;
    private final InstantSource clock;
    private final Map<ReplicaId, Report> reports = new ConcurrentHashMap<>();

    // Guarded by this.
    private final Map<Long, Long> diskPeaksByInterval = new HashMap<>();
    private final long startMillis;
    private long lastDiskBytes;

    // Used only by the thread that polls.
    private long lastPollMillis;

    ReplicaCapacities(RaftNode raft, ReplicatedState state, RetentionConfig config, InstantSource clock) {
        this.raft = raft;
        this.state = state;
        this.config = config;
        this.clock = clock;
        this.startMillis = clock.millis();
    }

    /** Requests the reports of the other voters. Call it at least every few seconds, from one thread. */
    void poll() {
        long nowMillis = clock.millis();
        if (Math.abs(nowMillis - lastPollMillis) < POLL_INTERVAL_MILLIS) {
            return;
        }
        lastPollMillis = nowMillis;
        RaftStatus status = raft.status();
        for (ReplicaId peer : voters(status)) {
            if (!peer.equals(status.self())) {
                // The report of a peer that cannot be reached expires.
                var unused = raft.readPeerFile(peer, LocalHistory.CAPACITY_REPORT, 0, REPORT_BYTES)
                        .thenAccept(response -> response.ifPresent(
                                in -> reports.put(peer, new Report(in.getLong(), in.getLong(), nowMillis))));
            }
        }
    }

    private List<ReplicaId> voters(RaftStatus status) {
        return status.membership()
                .filter(any -> state.features().isOn(Feature.STORAGE_LIMIT))
                .map(members -> members.voters().stream().map(RaftMember::id).toList())
                .orElse(List.of(status.self()));
    }

    /** Measures this replica's disk, which may block, and combines the result with the last reports of the other voters. */
    synchronized StorageCapacity measure() {
        RaftStatus status = raft.status();
        long storedBytes = state.history().storageLimitBytes();
        long configuredBytes = config.capacity().isFixed() ? config.capacity().logBytesMax(0, 0) : Long.MAX_VALUE;
        Report own = measureDisk(
                status,
                configuredBytes,
                storedBytes == 0 && config.capacity().isFixed() ? configuredBytes : storedBytes);
        state.localHistory()
                .setCapacityReport(ByteBuffer.allocate(REPORT_BYTES)
                        .putLong(own.currentBytes)
                        .putLong(own.peakBytes)
                        .flip());
        reports.put(status.self(), own);
        reports.values().removeIf(report -> Math.abs(own.atMillis - report.atMillis) > REPORT_AGE_MILLIS_MAX);

        List<Optional<Report>> ofVoters = voters(status).stream()
                .map(id -> Optional.ofNullable(reports.get(id)))
                .toList();
        int majority = ofVoters.size() / 2 + 1;
        // A voter without a report neither lowers nor raises the limit.
        long unchangedBytes = storedBytes == 0 ? Long.MAX_VALUE : storedBytes;
        List<Long> peaks = ofVoters.stream()
                .map(report -> report.map(Report::peakBytes).orElse(unchangedBytes))
                .toList();
        // Half of the voters keep the limit, so that replacing a replica does not lower it to the smallest disk.
        long heldBytes = Math.max(
                heldBy(majority, peaks.stream()),
                Math.min(storedBytes, heldBy((peaks.size() + 1) / 2, peaks.stream())));
        boolean isKnown = heldBytes < Long.MAX_VALUE;
        boolean changes =
                heldBytes == configuredBytes || Math.abs(heldBytes - storedBytes) > LIMIT_STEP_RATIO * storedBytes;
        long limitBytes = !isKnown ? own.peakBytes : changes ? heldBytes : storedBytes;
        long usableBytes =
                heldBy(majority, ofVoters.stream().flatMap(Optional::stream).map(Report::currentBytes));
        return new StorageCapacity(
                limitBytes, isKnown, Math.min(limitBytes, usableBytes), own.currentBytes, configuredBytes);
    }

    /** @param earlierBytes the capacity that is assumed for the time before this process started */
    private Report measureDisk(RaftStatus status, long configuredBytes, long earlierBytes) {
        long nowMillis = clock.millis();
        long graceMillis = config.limitGracePeriod().toMillis();
        long usedBytes = status.logBytes() + state.localHistory().sizeBytes();
        long diskBytes = Math.max(1, config.capacity().diskBytesMax(usedBytes, status.spareSegmentBytes()));
        long interval = nowMillis * INTERVALS_PER_GRACE_PERIOD / graceMillis;

        // The previous measurement may have been valid until now.
        diskPeaksByInterval.merge(interval, Math.max(diskBytes, lastDiskBytes), Math::max);
        diskPeaksByInterval.keySet().removeIf(other -> Math.abs(interval - other) > INTERVALS_PER_GRACE_PERIOD);
        lastDiskBytes = diskBytes;
        long peakBytes = Math.max(
                Collections.max(diskPeaksByInterval.values()),
                Math.abs(nowMillis - startMillis) < graceMillis ? earlierBytes : 0);
        if (!state.features().isOn(Feature.HISTORY_FILES)) {
            // The pool of saved messages must fit the disk now. They count as free space, or saving would shrink it.
            peakBytes = config.capacity()
                    .logBytesMax(
                            usedBytes,
                            status.spareSegmentBytes() + state.savedMessages().totalBytes());
        }
        return new Report(Math.min(configuredBytes, diskBytes), Math.min(configuredBytes, peakBytes), nowMillis);
    }

    /** Returns the size that so many of the replicas can hold, or all of them if there are fewer. */
    private static long heldBy(int count, Stream<Long> capacities) {
        return capacities.sorted(Comparator.reverseOrder()).limit(count).reduce(Long.MAX_VALUE, Math::min);
    }
}
