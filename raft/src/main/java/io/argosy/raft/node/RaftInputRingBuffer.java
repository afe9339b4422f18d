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
 * A ring buffer of the latest inputs to the Raft event loop, which is dumped to a diagnostic file after a fatal error.
 * Each input is stored as eight longs, without its payload. Recording allocates nothing, because it runs for every
 * message. Only the event loop writes. Another thread may read, but can see a partly written input.
 */
@SuppressWarnings("EnumOrdinal") // Enum ordinals appear only in memory and in diagnostics.
final class RaftInputRingBuffer {

    /** The number of inputs that are kept. */
    static final int CAPACITY = 10_000;

    private static final int LONGS_PER_INPUT = 8;

    private static final List<Class<?>> RARE_EVENT_TYPES =
            List.of(RaftLoopEvent.RareEvent.class.getPermittedSubclasses());

    private static final List<Kind> KINDS = List.of(Kind.values());

    /** The type of an event loop input, with the labels under which its recorded numbers are printed. */
    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private enum Kind {
        /**
         * A received vote request. The value labeled "why" gives the reason for the election: 0 for a timeout, 1 for a
         * leadership transfer, and 2 if the leader is known to have died or resigned.
         */
        VOTE_REQUEST("term", "lastIndex", "lastTerm", "preVote", "why", "hollow"),
        VOTE_RESPONSE("term", "granted", "preVote", "refusal"),
        APPEND_REQUEST("term", "prevIndex", "prevTerm", "commitIndex", "session", "entries"),
        APPEND_RESPONSE("term", "rejected", "index", "hintTerm", "hintIndex", "appliedIndex"),
        HEARTBEAT("term", "commitIndex", "readRound", "session", "windowEnd", "windowHash"),
        HEARTBEAT_RESPONSE("term", "readRound", "durableIndex", "appliedIndex", "diskSlow", "completeFrom"),
        TIMEOUT_NOW("term"),
        SNAPSHOT_OFFER("term", "prevIndex", "prevTerm"),
        LEADER_RESIGNED("term"),
        PROPOSAL("bytes"),
        READ,
        PEER_RESET("session"),
        PEER_UNREACHABLE,
        PEER_LOST,
        LOG_READ("session", "entries"),
        /** An infrequent event, identified by its position in {@link RaftInputRingBuffer#RARE_EVENT_TYPES}. */
        OTHER,
        PERSISTED("sequence"),
        APPLIED("index"),
        ROLE("leading", "term", "leader", "lastIndex", "commitIndex");

        private final List<String> valueNames;

        Kind(String... valueNames) {
            this.valueNames = List.of(valueNames);
        }
    }

    private final long[] buffer = new long[CAPACITY * LONGS_PER_INPUT];
    private long count;

    void recordInput(RaftLoopEvent input, long nowNanos) {
        switch (input) {
            case RaftLoopEvent.MessageReceived received ->
                recordMessage(received.from().value(), received.message(), nowNanos);
            case RaftProposal proposal -> append(Kind.PROPOSAL, 0, nowNanos, proposal.sizeBytes);
            case RaftLoopEvent.ReadIndexRequested _ -> append(Kind.READ, 0, nowNanos);
            case RaftLoopEvent.PeerStateChanged peer -> {
                Kind kind = switch (peer.event()) {
                    case RESET -> Kind.PEER_RESET;
                    case UNREACHABLE -> Kind.PEER_UNREACHABLE;
                    case LOST -> Kind.PEER_LOST;
                };
                append(kind, peer.peer().value(), nowNanos, peer.session());
            }
            case RaftLoopEvent.LogReadCompleted read -> {
                writeValuesToNextSlot(read.session(), read.entries().size(), 0, 0, 0, 0);
                append(Kind.LOG_READ, read.peer().value(), nowNanos);
            }
            default -> append(Kind.OTHER, 0, nowNanos, RARE_EVENT_TYPES.indexOf(input.getClass()));
        }
    }

    void recordPersisted(long sequence, long nowNanos) {
        append(Kind.PERSISTED, 0, nowNanos, sequence);
    }

    void recordApplied(long index, long nowNanos) {
        append(Kind.APPLIED, 0, nowNanos, index);
    }

    void recordRole(boolean leading, long term, int leader, long lastIndex, long commitIndex, long nowNanos) {
        writeValuesToNextSlot(toBit(leading), term, leader, lastIndex, commitIndex, 0);
        append(Kind.ROLE, 0, nowNanos);
    }

    private void recordMessage(int from, RaftMessage message, long nowNanos) {
        switch (message) {
            case AppendRequest m -> {
                int entries = m.entries().size();
                writeValuesToNextSlot(m.term(), m.prevIndex(), m.prevTerm(), m.commitIndex(), m.session(), entries);
                append(Kind.APPEND_REQUEST, from, nowNanos);
            }
            case AppendResponse m -> {
                writeValuesToNextSlot(
                        m.term(), toBit(m.rejected()), m.index(), m.hintTerm(), m.hintIndex(), m.appliedIndex());
                append(Kind.APPEND_RESPONSE, from, nowNanos);
            }
            case Heartbeat m -> {
                writeValuesToNextSlot(
                        m.term(),
                        m.commitIndex(),
                        m.readRound(),
                        m.session(),
                        m.appliedHashEndIndex(),
                        m.appliedEntriesHash());
                append(Kind.HEARTBEAT, from, nowNanos);
            }
            case HeartbeatResponse m -> {
                long diskSlow = toBit(m.diskSlow());
                writeValuesToNextSlot(
                        m.term(),
                        m.readRound(),
                        m.durableIndex(),
                        m.appliedIndex(),
                        diskSlow,
                        m.logCompleteFromIndex());
                append(Kind.HEARTBEAT_RESPONSE, from, nowNanos);
            }
            case VoteRequest m -> {
                long reason = m.leadershipTransfer() ? 1 : m.leaderLost() ? 2 : 0;
                writeValuesToNextSlot(
                        m.term(), m.lastIndex(), m.lastTerm(), toBit(m.preVote()), reason, toBit(m.backfilling()));
                append(Kind.VOTE_REQUEST, from, nowNanos);
            }
            case VoteResponse m -> {
                int rejection = m.rejection().ordinal();
                writeValuesToNextSlot(m.term(), toBit(m.granted()), toBit(m.preVote()), rejection, 0, 0);
                append(Kind.VOTE_RESPONSE, from, nowNanos);
            }
            case TimeoutNow m -> append(Kind.TIMEOUT_NOW, from, nowNanos, m.term());
            case SnapshotOffer m -> {
                writeValuesToNextSlot(m.term(), m.prevIndex(), m.prevTerm(), 0, 0, 0);
                append(Kind.SNAPSHOT_OFFER, from, nowNanos);
            }
            case LeaderResigned m -> append(Kind.LEADER_RESIGNED, from, nowNanos, m.term());
        }
    }

    private static long toBit(boolean set) {
        return set ? 1 : 0;
    }

    /**
     * Writes the six numbers that describe an event loop input into the next slot of the ring buffer. The caller must
     * then call {@code append} to complete the slot.
     */
    private void writeValuesToNextSlot(long a, long b, long c, long d, long e, long f) {
        int at = (int) (count % CAPACITY) * LONGS_PER_INPUT;
        buffer[at + 2] = a;
        buffer[at + 3] = b;
        buffer[at + 4] = c;
        buffer[at + 5] = d;
        buffer[at + 6] = e;
        buffer[at + 7] = f;
    }

    private void append(Kind kind, int from, long nowNanos, long onlyValue) {
        writeValuesToNextSlot(onlyValue, 0, 0, 0, 0, 0);
        append(kind, from, nowNanos);
    }

    private void append(Kind kind, int from, long nowNanos) {
        int at = (int) (count % CAPACITY) * LONGS_PER_INPUT;
        buffer[at] = nowNanos;
        buffer[at + 1] = (long) kind.ordinal() << 32 | from;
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
    String formatRecordedInputs(long nowNanos) {
        StringBuilder out = new StringBuilder();
        for (long i = Math.max(0, count - CAPACITY); i < count; i++) {
            int at = (int) (i % CAPACITY) * LONGS_PER_INPUT;
            Kind kind = KINDS.get((int) (buffer[at + 1] >>> 32));
            int from = (int) buffer[at + 1];
            out.append(String.format(Locale.ROOT, "%,.3f ms ", (buffer[at] - nowNanos) / 1e6))
                    .append(kind);
            if (from > 0) {
                out.append(" from=").append(new ReplicaId(from));
            }
            if (kind == Kind.OTHER) {
                out.append(' ')
                        .append(RARE_EVENT_TYPES.get((int) buffer[at + 2]).getSimpleName());
            }
            for (int v = 0; v < kind.valueNames.size(); v++) {
                out.append(' ').append(kind.valueNames.get(v)).append('=').append(buffer[at + 2 + v]);
            }
            out.append('\n');
        }
        return out.toString();
    }
}
