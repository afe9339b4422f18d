package io.argosy.raft.transport;

import io.argosy.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Detects a duplicate process that runs on a copy of a peer's store. Each process has a random incarnation ID, which
 * both ends of a stream exchange; older versions send 0. The real peer is the process at the peer's address. A
 * duplicate is rejected, because it could vote a second time and mistake the real peer's responses for its own.
 * Thread-safe.
 */
final class DuplicatePeerDetector {

    private final long own;
    private final Map<StreamKey, Long> reached = new ConcurrentHashMap<>();
    /** The most recently detected duplicate of each peer. */
    private final Map<ReplicaId, DuplicateProcess> copies = new ConcurrentHashMap<>();

    private final Map<ReplicaId, String> rejectedBy = new ConcurrentHashMap<>();
    private final AtomicLong copiesSeen = new AtomicLong();

    /** How long a duplicate counts as recent. A running duplicate reconnects every few seconds. */
    private static final long LATELY_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record DuplicateProcess(long incarnation, String text, long seenNanos) {}

    private record StreamKey(ReplicaId peer, PeerStreamKind kind) {}

    /**
     * Creates a detector.
     *
     * @param own the non-zero incarnation ID of this process
     */
    DuplicatePeerDetector(long own) {
        this.own = own;
    }

    long own() {
        return own;
    }

    /** Records the incarnation ID at the peer's address when a stream opens. An older version echoes our own ID. */
    void reached(ReplicaId peer, PeerStreamKind kind, long incarnation) {
        rejectedBy.remove(peer);
        if (incarnation != 0 && incarnation != own) {
            reached.put(new StreamKey(peer, kind), incarnation);
        }
    }

    void broke(ReplicaId peer, PeerStreamKind kind) {
        reached.remove(new StreamKey(peer, kind));
    }

    /**
     * Returns whether the open streams to the peer's address lead to a different incarnation, which means that the peer
     * has restarted or is duplicated.
     */
    boolean isElsewhere(ReplicaId peer, long incarnation) {
        boolean answers = false;
        for (PeerStreamKind kind : PeerStreamKind.values()) {
            Long there = reached.get(new StreamKey(peer, kind));
            if (there != null && there == incarnation) {
                return false;
            }
            answers |= there != null;
        }
        return answers && incarnation != 0;
    }

    /**
     * Records a duplicate process.
     *
     * @param text a description for operators
     * @return whether this duplicate is new
     */
    boolean foundCopy(ReplicaId peer, long incarnation, String text, long nowNanos) {
        DuplicateProcess before = copies.put(peer, new DuplicateProcess(incarnation, text, nowNanos));
        boolean news = before == null || before.incarnation != incarnation;
        if (news) {
            copiesSeen.incrementAndGet();
        }
        return news;
    }

    boolean isCopy(ReplicaId peer, long incarnation) {
        DuplicateProcess copy = copies.get(peer);
        return copy != null && copy.incarnation == incarnation;
    }

    List<String> recentCopies(long nowNanos) {
        return copies.values().stream()
                .filter(copy -> nowNanos - copy.seenNanos < LATELY_NANOS)
                .map(DuplicateProcess::text)
                .toList();
    }

    /** Returns the number of duplicate processes detected. */
    long copiesSeen() {
        return copiesSeen.get();
    }

    /**
     * Records that the peer rejects this process as a duplicate.
     *
     * @return whether this is the first such rejection
     */
    boolean rejectedBy(ReplicaId peer, String reason) {
        boolean first = rejectedBy.isEmpty();
        rejectedBy.put(peer, reason);
        return first;
    }

    /** Returns the reason if a peer rejects this process as a duplicate. */
    Optional<String> rejection() {
        return rejectedBy.values().stream().findFirst();
    }
}
