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
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Derives the storage limit from what the voters can hold. Each replica reports the most that its disk and its {@code raft.maxBytes} allowed
 * during the grace period, so neither a brief shortage nor a minority lowers the limit, and a failover does not restart the period. The
 * leader ends the period of a lower {@code raft.maxBytes} early if the {@link LimitReduction} is harmless. Below feature level 22, each
 * replica uses only its own report, and a lower {@code raft.maxBytes} applies at once. Thread-safe.
 */
final class ReplicaCapacities {

    private static final long POLL_INTERVAL_MILLIS = 500;
    private static final long REPORT_AGE_MILLIS_MAX = 15_000;
    private static final int REPORT_BYTES = 24;

    /** The free disk space changes all the time, so the stored limit follows in steps of this fraction. */
    private static final double LIMIT_STEP_RATIO = 0.01;

    /**
     * @param targetBytes the most that the disk allowed during the grace period, within the current {@code raft.maxBytes}
     * @param peakBytes the same, within the highest {@code raft.maxBytes} of the grace period
     */
    private record Report(long currentBytes, long targetBytes, long peakBytes, long atMillis) {

        ByteBuffer encode() {
            return ByteBuffer.allocate(REPORT_BYTES)
                    .putLong(currentBytes)
                    .putLong(targetBytes)
                    .putLong(peakBytes)
                    .flip();
        }

        /** The report of an older version ends after the target. */
        static Report decode(ByteBuffer in, long atMillis) {
            long currentBytes = in.getLong();
            long targetBytes = in.getLong();
            return new Report(currentBytes, targetBytes, in.hasRemaining() ? in.getLong() : targetBytes, atMillis);
        }
    }

    /**
     * @param targetLimitBytes the storage limit that follows from the current settings. It is below the limit of the capacity only
     *     during the grace period of a lower {@code raft.maxBytes}
     */
    record Measurement(StorageCapacity capacity, long targetLimitBytes) {}

    private final RaftNode raft;
    private final ReplicatedState state;
    private final RetentionConfig config;
    private final InstantSource clock;
    private final Map<ReplicaId, Report> reports = new ConcurrentHashMap<>();

    // Guarded by this.
    private final RecentPeak diskPeak;
    private final RecentPeak configuredPeak;

    // Used only by the thread that polls.
    private long lastPollMillis;

    ReplicaCapacities(RaftNode raft, ReplicatedState state, RetentionConfig config, InstantSource clock) {
        this.raft = raft;
        this.state = state;
        this.config = config;
        this.clock = clock;
        this.diskPeak = new RecentPeak(config.limitGracePeriod(), clock.millis());
        this.configuredPeak = new RecentPeak(config.limitGracePeriod(), clock.millis());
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
                var _ = raft.readPeerFile(peer, LocalHistory.CAPACITY_REPORT, 0, REPORT_BYTES)
                        .thenAccept(
                                response -> response.ifPresent(in -> reports.put(peer, Report.decode(in, nowMillis))));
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
    synchronized Measurement measure() {
        RaftStatus status = raft.status();
        long nowMillis = clock.millis();
        long storedBytes = state.history().storageLimitBytes();
        long configuredBytes = config.capacity().isFixed() ? config.capacity().logBytesMax(0, 0) : Long.MAX_VALUE;
        // The setting of the previous process is unknown, and the stored limit may not be applied yet.
        long configuredPeakBytes = configuredPeak.update(nowMillis, configuredBytes, Long.MAX_VALUE);
        long maxBytesInEffect = Math.max(configuredBytes, Math.min(storedBytes, configuredPeakBytes));

        long usedBytes = status.logBytes() + state.localHistory().sizeBytes();
        // The cache shrinks as the log grows.
        long cachedBytes = state.localHistory().directory().cache().sizeBytes();
        long diskBytes =
                Math.max(1, config.capacity().diskBytesMax(usedBytes, status.spareSegmentBytes() + cachedBytes));
        long diskPeakBytes = diskPeak.update(
                nowMillis, diskBytes, storedBytes == 0 && config.capacity().isFixed() ? configuredBytes : storedBytes);
        if (!state.features().isOn(Feature.HISTORY_FILES)) {
            // The pool of saved messages must fit the disk now. They count as free space, or saving would shrink it.
            diskPeakBytes = config.capacity()
                    .logBytesMax(
                            usedBytes,
                            status.spareSegmentBytes() + state.savedMessages().totalBytes());
        }
        var own = new Report(
                Math.min(maxBytesInEffect, diskBytes),
                Math.min(configuredBytes, diskPeakBytes),
                Math.min(configuredPeakBytes, diskPeakBytes),
                nowMillis);
        state.localHistory().setCapacityReport(own.encode());
        reports.put(status.self(), own);
        reports.values().removeIf(report -> Math.abs(nowMillis - report.atMillis) > REPORT_AGE_MILLIS_MAX);

        var votes = new VoterReports(
                voters(status).stream()
                        .map(id -> Optional.ofNullable(reports.get(id)))
                        .toList(),
                storedBytes,
                configuredBytes);
        long targetBytes = votes.limitFrom(Report::targetBytes);
        boolean isKnown = targetBytes < Long.MAX_VALUE;
        // A grace period keeps the stored limit, but never raises it.
        long limitBytes = isKnown
                ? Math.min(votes.limitFrom(Report::peakBytes), Math.max(storedBytes, targetBytes))
                : own.targetBytes;
        var capacity = new StorageCapacity(
                limitBytes, isKnown, Math.min(limitBytes, votes.usableBytes()), own.currentBytes, maxBytesInEffect);
        return new Measurement(capacity, Math.min(limitBytes, targetBytes));
    }

    /** @param storedBytes the stored limit; 0 if there is none */
    private record VoterReports(List<Optional<Report>> ofVoters, long storedBytes, long configuredBytes) {

        private int majority() {
            return ofVoters.size() / 2 + 1;
        }

        /** Returns the limit that follows from one figure of the reports; {@link Long#MAX_VALUE} if too few voters have reported. */
        long limitFrom(ToLongFunction<Report> figure) {
            // A voter without a report neither lowers nor raises the limit.
            long unchangedBytes = storedBytes == 0 ? Long.MAX_VALUE : storedBytes;
            List<Long> sizes = ofVoters.stream()
                    .map(report -> report.map(figure::applyAsLong).orElse(unchangedBytes))
                    .toList();
            // Half of the voters keep the limit, so that replacing a replica does not lower it to the smallest disk.
            long heldBytes = Math.max(
                    heldBy(majority(), sizes.stream()),
                    Math.min(storedBytes, heldBy((sizes.size() + 1) / 2, sizes.stream())));
            boolean changes =
                    heldBytes == configuredBytes || Math.abs(heldBytes - storedBytes) > LIMIT_STEP_RATIO * storedBytes;
            return changes ? heldBytes : storedBytes;
        }

        long usableBytes() {
            return heldBy(
                    majority(), ofVoters.stream().flatMap(Optional::stream).map(Report::currentBytes));
        }
    }

    /** Returns the size that so many of the replicas can hold, or all of them if there are fewer. */
    private static long heldBy(int count, Stream<Long> capacities) {
        return capacities.sorted(Comparator.reverseOrder()).limit(count).reduce(Long.MAX_VALUE, Math::min);
    }
}
