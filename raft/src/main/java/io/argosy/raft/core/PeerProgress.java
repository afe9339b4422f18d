package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;

/** The leader's replication progress for one peer. Everything except the stream state is reset on each election. */
final class PeerProgress {

    enum ReplicationState {
        /** The match index is unknown. The leader sends one request at a time until one is accepted. */
        PROBE,
        /** The leader pipelines requests, up to the in-flight limit. */
        REPLICATE,
        /** The peer needs trimmed entries. The leader offers it a snapshot and sends it no entries. */
        SNAPSHOT
    }

    final ReplicaId id;
    final InflightAppends inflight = new InflightAppends();

    // The peer's attributes from the membership.
    boolean voter;
    int priority;
    /**
     * Whether the peer was removed. The leader keeps replicating to it for a while, so that it learns of its removal.
     */
    boolean leaving;

    long leavesNanos = Long.MAX_VALUE;

    // State of the append stream. Responses with a different session belong to an earlier stream (R27).
    long session;
    boolean streamOpen;

    ReplicationState state = ReplicationState.PROBE;
    /** The highest index that matches the leader's log and is durable on the peer; {@code matchIndex < nextIndex}. */
    long matchIndex;

    long nextIndex = 1;
    /**
     * Whether the peer has accepted an append on the current stream. Until it has, a rejection at the match index means
     * that the peer has lost entries that it had acknowledged (R36).
     */
    boolean matchConfirmed;
    /** Whether a probe is in flight, in state PROBE. */
    boolean probeSent;
    /** Whether to send an empty append next, which only checks whether the earlier requests arrived. */
    boolean emptyAppendDue;
    /** Whether a snapshot offer must be sent, in state SNAPSHOT. */
    boolean offerDue;

    /** The first index of the disk read in progress for this peer, or 0 if there is none. */
    long readFrom;
    /** Whether a disk read failed. No entries are sent until the retry time or until a new stream opens (R22). */
    boolean readFailed;

    long readRetryNanos;

    /** The time of the peer's last response, or the time at which this leader started tracking it. */
    long lastSeenNanos;
    /** Whether the peer has responded to this leader. */
    boolean answered;
    /** The time of the last append response, or the time at which the first in-flight append was sent. */
    long progressNanos;

    long confirmedRound;
    boolean diskSlow;
    long appliedIndex;
    /**
     * The index from which the peer's log has no trimmed or corrupt entries (D2). Until the peer reports it, the leader
     * assumes that the peer is still fetching older entries.
     */
    long completeFrom = Long.MAX_VALUE;

    boolean hasReportedRange() {
        return completeFrom != Long.MAX_VALUE;
    }

    void recordResponse(long nowNanos) {
        lastSeenNanos = nowNanos;
        answered = true;
    }

    PeerProgress(ReplicaId id) {
        this.id = id;
    }

    /** Resets the progress for a new leadership term. */
    void begin(long next, long nowNanos) {
        matchIndex = 0;
        nextIndex = next;
        matchConfirmed = false;
        lastSeenNanos = nowNanos;
        answered = false;
        confirmedRound = 0;
        diskSlow = false;
        appliedIndex = 0;
        completeFrom = Long.MAX_VALUE;
        readFailed = false;
        readFrom = 0;
        probe(next, nowNanos);
    }

    /** Discards the in-flight requests and starts probing at the index. */
    void probe(long next, long nowNanos) {
        state = ReplicationState.PROBE;
        nextIndex = Math.max(next, matchIndex + 1);
        inflight.clear();
        probeSent = false;
        emptyAppendDue = false;
        readFrom = 0;
        progressNanos = nowNanos;
    }
}
