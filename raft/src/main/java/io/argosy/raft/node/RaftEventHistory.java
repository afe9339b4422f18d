package io.argosy.raft.node;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RaftMessage.AppendRequest;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.Heartbeat;
import io.argosy.raft.core.RaftMessage.HeartbeatResponse;
import io.argosy.raft.core.RaftMessage.LeaderResigned;
import io.argosy.raft.core.RaftMessage.SnapshotOffer;
import io.argosy.raft.core.RaftMessage.TimeoutNow;
import io.argosy.raft.core.RaftMessage.VoteRequest;
import io.argosy.raft.core.RaftMessage.VoteResponse;
import java.util.List;
import java.util.Locale;

/**
 * A ring buffer of the latest event loop inputs, for the diagnostic bundle. Each input takes eight longs. Recording
 * allocates nothing, because it runs for every message. Payloads are not recorded. Owned by the event loop; another
 * thread that reads it while the loop runs may see a partly written record.
 */
final class RaftEventHistory {

    /** The number of inputs that are kept. */
    static final int INPUTS = 10_000;

    private static final int WORDS = 8;
    private static final int VALUES = WORDS - 2;
    private static final List<Class<?>> OTHERS = List.of(RaftLoopEvent.RareEvent.class.getPermittedSubclasses());

    /**
     * The format of one type of input.
     *
     * @param code its position in {@link #KINDS}
     */
    private record EventFormat(int code, String name, List<String> values) {}

    /**
     * The value "why" is 0 for an election timeout, 1 for a leadership transfer, and 2 if the leader is known to be
     * gone.
     */
    private static final EventFormat VOTE_REQUEST =
            new EventFormat(0, "VOTE_REQUEST", List.of("term", "lastIndex", "lastTerm", "preVote", "why", "hollow"));

    private static final EventFormat VOTE_RESPONSE =
            new EventFormat(1, "VOTE_RESPONSE", List.of("term", "granted", "preVote", "refusal"));
    private static final EventFormat APPEND_REQUEST = new EventFormat(
            2, "APPEND_REQUEST", List.of("term", "prevIndex", "prevTerm", "commitIndex", "session", "entries"));
    private static final EventFormat APPEND_RESPONSE = new EventFormat(
            3, "APPEND_RESPONSE", List.of("term", "rejected", "index", "hintTerm", "hintIndex", "appliedIndex"));
    private static final EventFormat HEARTBEAT = new EventFormat(
            4, "HEARTBEAT", List.of("term", "commitIndex", "readRound", "session", "windowEnd", "windowHash"));
    private static final EventFormat HEARTBEAT_RESPONSE = new EventFormat(
            5,
            "HEARTBEAT_RESPONSE",
            List.of("term", "readRound", "durableIndex", "appliedIndex", "diskSlow", "completeFrom"));
    private static final EventFormat TIMEOUT_NOW = new EventFormat(6, "TIMEOUT_NOW", List.of("term"));
    private static final EventFormat SNAPSHOT_OFFER =
            new EventFormat(7, "SNAPSHOT_OFFER", List.of("term", "prevIndex", "prevTerm"));
    private static final EventFormat LEADER_RESIGNED = new EventFormat(8, "LEADER_RESIGNED", List.of("term"));
    private static final EventFormat PROPOSAL = new EventFormat(9, "PROPOSAL", List.of("bytes"));
    private static final EventFormat READ = new EventFormat(10, "READ", List.of());
    private static final EventFormat PEER_RESET = new EventFormat(11, "PEER_RESET", List.of("session"));
    private static final EventFormat PEER_UNREACHABLE = new EventFormat(12, "PEER_UNREACHABLE", List.of());
    private static final EventFormat PEER_LOST = new EventFormat(13, "PEER_LOST", List.of());
    private static final EventFormat LOG_READ = new EventFormat(14, "LOG_READ", List.of("session", "entries"));
    /** An infrequent event, identified by its position in {@link #OTHERS}. */
    private static final EventFormat OTHER = new EventFormat(15, "OTHER", List.of());

    private static final EventFormat PERSISTED = new EventFormat(16, "PERSISTED", List.of("sequence"));
    private static final EventFormat APPLIED = new EventFormat(17, "APPLIED", List.of("index"));
    private static final EventFormat ROLE =
            new EventFormat(18, "ROLE", List.of("leading", "term", "leader", "lastIndex", "commitIndex"));

    private static final List<EventFormat> KINDS = List.of(
            VOTE_REQUEST,
            VOTE_RESPONSE,
            APPEND_REQUEST,
            APPEND_RESPONSE,
            HEARTBEAT,
            HEARTBEAT_RESPONSE,
            TIMEOUT_NOW,
            SNAPSHOT_OFFER,
            LEADER_RESIGNED,
            PROPOSAL,
            READ,
            PEER_RESET,
            PEER_UNREACHABLE,
            PEER_LOST,
            LOG_READ,
            OTHER,
            PERSISTED,
            APPLIED,
            ROLE);

    private final long[] words = new long[INPUTS * WORDS];
    private long count;

    void input(RaftLoopEvent input, long nowNanos) {
        if (input instanceof RaftLoopEvent.MessageReceived received) {
            message(received.from().value(), received.message(), nowNanos);
        } else if (input instanceof RaftProposal proposal) {
            store(PROPOSAL, 0, nowNanos, proposal.sizeBytes, 0, 0, 0, 0, 0);
        } else if (input instanceof RaftLoopEvent.ReadIndexRequested) {
            store(READ, 0, nowNanos, 0, 0, 0, 0, 0, 0);
        } else if (input instanceof RaftLoopEvent.PeerStateChanged peer) {
            EventFormat kind = switch (peer.event()) {
                case RESET -> PEER_RESET;
                case UNREACHABLE -> PEER_UNREACHABLE;
                case LOST -> PEER_LOST;
            };
            store(kind, peer.peer().value(), nowNanos, peer.session(), 0, 0, 0, 0, 0);
        } else if (input instanceof RaftLoopEvent.LogReadCompleted read) {
            store(
                    LOG_READ,
                    read.peer().value(),
                    nowNanos,
                    read.session(),
                    read.entries().size(),
                    0,
                    0,
                    0,
                    0);
        } else {
            store(OTHER, 0, nowNanos, OTHERS.indexOf(input.getClass()), 0, 0, 0, 0, 0);
        }
    }

    void persisted(long sequence, long nowNanos) {
        store(PERSISTED, 0, nowNanos, sequence, 0, 0, 0, 0, 0);
    }

    void applied(long index, long nowNanos) {
        store(APPLIED, 0, nowNanos, index, 0, 0, 0, 0, 0);
    }

    void role(boolean leading, long term, int leader, long lastIndex, long commitIndex, long nowNanos) {
        store(ROLE, 0, nowNanos, flag(leading), term, leader, lastIndex, commitIndex, 0);
    }

    private void message(int from, RaftMessage message, long nowNanos) {
        if (message instanceof AppendRequest m) {
            store(
                    APPEND_REQUEST,
                    from,
                    nowNanos,
                    m.term(),
                    m.prevIndex(),
                    m.prevTerm(),
                    m.commitIndex(),
                    m.session(),
                    m.entries().size());
        } else if (message instanceof AppendResponse m) {
            store(
                    APPEND_RESPONSE,
                    from,
                    nowNanos,
                    m.term(),
                    flag(m.rejected()),
                    m.index(),
                    m.hintTerm(),
                    m.hintIndex(),
                    m.appliedIndex());
        } else if (message instanceof Heartbeat m) {
            store(
                    HEARTBEAT,
                    from,
                    nowNanos,
                    m.term(),
                    m.commitIndex(),
                    m.readRound(),
                    m.session(),
                    m.windowEnd(),
                    m.windowHash());
        } else if (message instanceof HeartbeatResponse m) {
            store(
                    HEARTBEAT_RESPONSE,
                    from,
                    nowNanos,
                    m.term(),
                    m.readRound(),
                    m.durableIndex(),
                    m.appliedIndex(),
                    flag(m.diskSlow()),
                    m.completeFrom());
        } else if (message instanceof VoteRequest m) {
            store(
                    VOTE_REQUEST,
                    from,
                    nowNanos,
                    m.term(),
                    m.lastIndex(),
                    m.lastTerm(),
                    flag(m.preVote()),
                    m.transfer() ? 1 : m.leaderLost() ? 2 : 0,
                    flag(m.hollow()));
        } else if (message instanceof VoteResponse m) {
            store(
                    VOTE_RESPONSE,
                    from,
                    nowNanos,
                    m.term(),
                    flag(m.granted()),
                    flag(m.preVote()),
                    code(m.refusal()),
                    0,
                    0);
        } else if (message instanceof TimeoutNow m) {
            store(TIMEOUT_NOW, from, nowNanos, m.term(), 0, 0, 0, 0, 0);
        } else if (message instanceof SnapshotOffer m) {
            store(SNAPSHOT_OFFER, from, nowNanos, m.term(), m.prevIndex(), m.prevTerm(), 0, 0, 0);
        } else if (message instanceof LeaderResigned m) {
            store(LEADER_RESIGNED, from, nowNanos, m.term(), 0, 0, 0, 0, 0);
        } else {
            throw new AssertionError(message);
        }
    }

    private static long code(RaftMessage.VoteRejection refusal) {
        return switch (refusal) {
            case NONE -> 0;
            case LEADER_ALIVE -> 1;
            case LOG_BEHIND -> 2;
            case STALE_TERM -> 3;
            case ALREADY_VOTED -> 4;
            case UNKNOWN_MEMBER -> 5;
            case CANDIDATE_HOLLOW -> 6;
            case LOST_MORE -> 7;
        };
    }

    private static long flag(boolean set) {
        return set ? 1 : 0;
    }

    private void store(EventFormat kind, int from, long nowNanos, long a, long b, long c, long d, long e, long f) {
        int at = (int) (count % INPUTS) * WORDS;
        words[at] = nowNanos;
        words[at + 1] = (long) kind.code << 32 | from;
        words[at + 2] = a;
        words[at + 3] = b;
        words[at + 4] = c;
        words[at + 5] = d;
        words[at + 6] = e;
        words[at + 7] = f;
        count++;
    }

    /** Returns the total number of recorded inputs, including overwritten ones. */
    long count() {
        return count;
    }

    /**
     * Formats one line per input, oldest first.
     *
     * @param nowNanos the time to which the printed timestamps are relative
     */
    String lines(long nowNanos) {
        StringBuilder out = new StringBuilder();
        for (long i = Math.max(0, count - INPUTS); i < count; i++) {
            int at = (int) (i % INPUTS) * WORDS;
            EventFormat kind = KINDS.get((int) (words[at + 1] >>> 32));
            int from = (int) words[at + 1];
            out.append(String.format(Locale.ROOT, "%,.3f ms ", (words[at] - nowNanos) / 1e6))
                    .append(kind.name);
            if (from > 0) {
                out.append(" from=").append(new ReplicaId(from));
            }
            if (kind.code == OTHER.code) {
                out.append(' ').append(OTHERS.get((int) words[at + 2]).getSimpleName());
            }
            for (int v = 0; v < Math.min(VALUES, kind.values.size()); v++) {
                out.append(' ').append(kind.values.get(v)).append('=').append(words[at + 2 + v]);
            }
            out.append('\n');
        }
        return out.toString();
    }
}
