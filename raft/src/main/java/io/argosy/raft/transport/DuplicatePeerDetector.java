package io.argosy.raft.transport;

import io.argosy.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Detects a second process that runs on a copy of a peer's data directory. Such a duplicate must be rejected, because
 * it could vote a second time or act on responses meant for the real peer.
 *
 * <p>Each process picks a random incarnation ID at startup, and sends it when a stream opens. Older versions send 0.
 * The real peer is the process that listens at the peer's address. Thread-safe.
 */
final class DuplicatePeerDetector {

    private final long ownIncarnation;
    private final Map<StreamKey, Long> incarnationByStream = new ConcurrentHashMap<>();
    /** For each peer, the most recently detected duplicate: a second process that runs on a copy of the peer's data. */
    private final Map<ReplicaId, DuplicateProcess> duplicates = new ConcurrentHashMap<>();

    private final Map<ReplicaId, String> rejectionsByPeer = new ConcurrentHashMap<>();
    private final AtomicLong duplicateCount = new AtomicLong();

    /**
     * How long a duplicate process is still reported after its last connection attempt. While it runs, it reconnects
     * every few seconds.
     */
    private static final long REPORT_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record DuplicateProcess(long incarnation, String description, long seenNanos) {}

    private record StreamKey(ReplicaId peer, PeerStreamKind kind) {}

    /**
     * Creates a detector.
     *
     * @param ownIncarnation the incarnation ID of this process: a random, non-zero number that differs on every start
     */
    DuplicatePeerDetector(long ownIncarnation) {
        this.ownIncarnation = ownIncarnation;
    }

    long ownIncarnation() {
        return ownIncarnation;
    }

    /**
     * Records which process listens at the peer's address, after a stream to that address has opened. The process is
     * identified by its incarnation, a random ID chosen at startup. An older version reports 0 or echoes this process's
     * own ID; both values are ignored.
     */
    void onPeerConnected(ReplicaId peer, PeerStreamKind kind, long incarnation) {
        rejectionsByPeer.remove(peer);
        if (incarnation != 0 && incarnation != ownIncarnation) {
            incarnationByStream.put(new StreamKey(peer, kind), incarnation);
        }
    }

    void onStreamBroken(ReplicaId peer, PeerStreamKind kind) {
        incarnationByStream.remove(new StreamKey(peer, kind));
    }

    /**
     * Returns whether the process at the peer's address has an incarnation other than the given one. An incarnation is
     * a random ID that a process chooses at startup. A mismatch means that the peer has restarted, or that the given
     * incarnation belongs to a duplicate running on a copy of the peer's data directory.
     */
    boolean hasOtherIncarnation(ReplicaId peer, long incarnation) {
        boolean responses = false;
        for (PeerStreamKind kind : PeerStreamKind.values()) {
            Long there = incarnationByStream.get(new StreamKey(peer, kind));
            if (there != null && there == incarnation) {
                return false;
            }
            responses |= there != null;
        }
        return responses && incarnation != 0;
    }

    /**
     * Records a second process that runs on a copy of the peer's data directory.
     *
     * @param text a description for operators
     * @return whether that process was detected for the first time
     */
    boolean recordDuplicate(ReplicaId peer, long incarnation, String text, long nowNanos) {
        DuplicateProcess before = duplicates.put(peer, new DuplicateProcess(incarnation, text, nowNanos));
        boolean news = before == null || before.incarnation != incarnation;
        if (news) {
            duplicateCount.incrementAndGet();
        }
        return news;
    }

    boolean isDuplicate(ReplicaId peer, long incarnation) {
        DuplicateProcess copy = duplicates.get(peer);
        return copy != null && copy.incarnation == incarnation;
    }

    List<String> describeRecentDuplicates(long nowNanos) {
        return duplicates.values().stream()
                .filter(copy -> nowNanos - copy.seenNanos < REPORT_WINDOW_NANOS)
                .map(DuplicateProcess::description)
                .toList();
    }

    long duplicateCount() {
        return duplicateCount.get();
    }

    /**
     * Records that the peer rejects this process for running on a copy of another replica's data directory.
     *
     * @return whether this is the first such rejection
     */
    boolean recordRejectionByPeer(ReplicaId peer, String reason) {
        boolean first = rejectionsByPeer.isEmpty();
        rejectionsByPeer.put(peer, reason);
        return first;
    }

    /** Returns why a peer rejects this process as a duplicate of a running replica, or empty if none does. */
    Optional<String> duplicateRejectionReason() {
        return rejectionsByPeer.values().stream().findFirst();
    }
}
