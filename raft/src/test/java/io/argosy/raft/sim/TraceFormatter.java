package io.argosy.raft.sim;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.raft.core.HardState;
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

/** Formats the events of a trace for people. */
final class TraceFormatter {

    private TraceFormatter() {}

    /** Anything that a trace may hold; what has no words of its own says itself what it is. */
    static String formatEvent(Object event) {
        return switch (event) {
            case RaftMessage message -> formatMessage(message);
            case RoleChange change -> formatRoleChange(change);
            case HardState state ->
                "term " + state.term()
                        + state.votedFor()
                                .map(id -> ", voted for " + formatReplica(id))
                                .orElse(", has not voted");
            case RaftAdminResult result -> formatResult(result);
            case Throwable failure -> String.valueOf(failure.getMessage());
            default -> String.valueOf(event);
        };
    }

    static String formatReplica(ReplicaId id) {
        return "r" + id;
    }

    private static String formatMessage(RaftMessage message) {
        return switch (message) {
            case VoteRequest m ->
                (m.preVote() ? "would you vote for me in term " : "vote for me in term ") + m.term()
                        + ", my log ends with " + formatEntry(m.lastIndex(), m.lastTerm())
                        + (m.leadershipTransfer() ? ", the leader asked me to" : "")
                        + (m.leaderLost() ? ", the leader has died" : "")
                        + (m.backfilling() ? ", I lack messages" : "")
                        + (m.discardsLostEntries() ? ", no replica has more entries" : "");
            case VoteResponse m -> {
                String vote = m.preVote() ? "would vote" : "votes";
                yield m.granted()
                        ? "yes, " + vote + " in term " + m.term()
                        : "no, " + vote + " not, is in term " + m.term() + ": " + lowerCaseName(m.rejection());
            }
            case AppendRequest m ->
                formatEntries(m.entries()) + " after " + formatEntry(m.prevIndex(), m.prevTerm())
                        + ", committed up to " + m.commitIndex() + ", leader of term " + m.term() + ", session "
                        + m.session();
            case AppendResponse m -> {
                String outcome = m.rejected()
                        ? "refused after entry " + m.index() + ", may agree up to "
                                + formatEntry(m.hintIndex(), m.hintTerm())
                        : "has entries up to " + m.index();
                yield outcome + ", applied up to " + m.appliedIndex() + ", term " + m.term() + ", session "
                        + m.session() + (m.diskSlow() ? ", disk slow" : "");
            }
            case Heartbeat m ->
                "heartbeat, committed up to " + m.commitIndex() + ", leader of term " + m.term()
                        + ", read round "
                        + m.readRound()
                        + (m.appliedHashEndIndex() > 0
                                ? ", hash of what was applied up to " + m.appliedHashEndIndex()
                                : "");
            case HeartbeatResponse m ->
                "answer to a heartbeat, on disk up to " + m.durableIndex() + ", applied up to "
                        + m.appliedIndex()
                        + ", term " + m.term() + ", read round " + m.readRound()
                        + (m.logCompleteFromIndex() == Long.MAX_VALUE
                                ? ", holds nothing"
                                : ", holds all from " + m.logCompleteFromIndex())
                        + (m.diskSlow() ? ", disk slow" : "");
            case TimeoutNow m -> "campaign at once, says the leader of term " + m.term();
            case SnapshotOffer m ->
                "fetch a snapshot, my log begins after " + formatEntry(m.prevIndex(), m.prevTerm())
                        + ", leader of term " + m.term();
            case LeaderResigned m -> "no longer the leader of term " + m.term();
        };
    }

    private static String formatRoleChange(RoleChange change) {
        return lowerCaseName(change.role()) + " in term " + change.term()
                + change.leader().map(id -> ", leader is " + formatReplica(id)).orElse(", knows no leader");
    }

    private static String formatResult(RaftAdminResult result) {
        return switch (result) {
            case RaftAdminResult.Done _ -> "done";
            case RaftAdminResult.Rejected rejected ->
                "refused: " + rejected.reason().text();
            case RaftAdminResult.NotLeader not ->
                "does not lead"
                        + not.leader()
                                .map(id -> ", " + formatReplica(id) + " does")
                                .orElse("");
            default -> "not known whether it was done";
        };
    }

    private static String formatEntries(List<LogEntry> entries) {
        if (entries.isEmpty()) {
            return "no entries";
        }
        LogEntry first = entries.get(0);
        LogEntry last = entries.get(entries.size() - 1);
        return first == last
                ? formatEntry(first.index(), first.term()) + " (" + lowerCaseName(first.type()) + ")"
                : "entries " + first.index() + " to " + last.index() + " up to term " + last.term();
    }

    private static String formatEntry(long index, long term) {
        return index == 0 ? "the beginning" : "entry " + index + " of term " + term;
    }

    private static String lowerCaseName(Enum<?> name) {
        return name.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
