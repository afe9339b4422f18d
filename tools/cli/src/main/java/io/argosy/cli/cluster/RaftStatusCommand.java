package io.argosy.cli.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.health.NoLeaderDiagnosis;
import io.argosy.admin.health.ObservedReplica;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.cli.output.TerminalTable;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.PeerProgress;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** {@code argosy raft status}: shows the members of each broker group and their replication progress. */
@Command(
        name = "status",
        description = {
            "Shows the members of each broker group and their replication progress, as seen by the leader.",
            "SILENT marks a replica that is considered down, because it has not responded to the"
                    + " leader for a full election timeout.",
            "Exits with code 5 if a broker group has no leader."
        },
        footer = "argosy raft status")
final class RaftStatusCommand extends MultiBrokerGroupCommand {

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut each) {
        for (GroupResult<GroupStatus> part :
                each.query(admin, each.groups(admin), group -> fetchStatus(admin, group))) {
            show(part.answer().group, part.answer().problem, part.answer().drained);
            if (!part.answer().problem.isEmpty()) {
                each.markPartial();
            }
        }
    }

    /**
     * The Raft status of one broker group.
     *
     * @param problem why the broker group has no leader, or an empty string
     * @param drained the IDs of the replicas that an operator has prepared for shutdown with {@code argosy raft drain}
     */
    private record GroupStatus(DescribeReplicaResponse group, String problem, List<Integer> drained) {}

    private static GroupStatus fetchStatus(AdminClient admin, Group group) {
        DescribeReplicaResponse seen = admin.describe(group);
        if (seen.getLeaderId() != 0) {
            // The leader reports a follower as unfit to lead in two cases: its disk is slow, or an operator has
            // prepared it for shutdown (drained it). Ask those followers directly to find out which case applies.
            List<Replica> unwilling = group.replicas().stream()
                    .filter(replica -> ObservedReplica.progress(seen, replica.replicaId())
                            .filter(peer -> peer.getDiskSlow() && !peer.getSilent())
                            .isPresent())
                    .toList();
            Stream<DescribeReplicaResponse> own = admin.askEach(unwilling, AdminClient::describeReplica).stream()
                    .flatMap(said -> said.answer().stream());
            return new GroupStatus(seen, "", drained(Stream.concat(Stream.of(seen), own)));
        }
        List<DescribeReplicaResponse> answers = admin.describeAll(group);
        DescribeReplicaResponse best = NoLeaderDiagnosis.mostCurrent(answers).orElse(seen);
        return new GroupStatus(
                best,
                NoLeaderDiagnosis.leads(best) ? "" : NoLeaderDiagnosis.problem(best, answers),
                drained(answers.stream()));
    }

    private static List<Integer> drained(Stream<DescribeReplicaResponse> answers) {
        return answers.filter(own -> own.getDrainedMillis() > 0)
                .map(DescribeReplicaResponse::getReplicaId)
                .toList();
    }

    /**
     * The table row of one member.
     *
     * @param peer the member's replication progress, as seen by the queried replica
     */
    private record MemberRow(
            MemberInfo member, DescribeReplicaResponse seen, Optional<PeerProgress> peer, boolean drained) {

        String state() {
            Function<PeerProgress, String> ofPeer = known -> RaftStatusCommand.state(
                    drained ? known.toBuilder().setDiskSlow(false).build() : known);
            String state = isHere() ? "HERE" : fromLeader(ofPeer, "?");
            return state + (drained ? ", drained" : "");
        }

        boolean isHere() {
            return member.getReplicaId() == seen.getReplicaId();
        }

        /**
         * Extracts a value from this member's replication progress. Returns {@code otherwise} if the status did not
         * come from the leader, because only the leader tracks progress.
         */
        <V> V fromLeader(Function<PeerProgress, V> value, V otherwise) {
            return isSeenByLeader() ? peer.map(value).orElse(otherwise) : otherwise;
        }

        private boolean isSeenByLeader() {
            return seen.getLeaderId() == seen.getReplicaId();
        }

        /** Returns the last log index that the member has stored, or empty if it is unknown. */
        Optional<Long> match() {
            return isHere()
                    ? Optional.of(seen.getDurableIndex())
                    : Optional.of(fromLeader(PeerProgress::getMatchIndex, 0L))
                            .filter(index -> isSeenByLeader() && !fromLeader(PeerProgress::getNeverAnswered, false));
        }

        Optional<Long> lag() {
            return match().map(index -> seen.getLastIndex() - index);
        }

        String role() {
            return !member.getVoter() ? "LEARNER" : member.getReplicaId() == seen.getLeaderId() ? "LEADER" : "VOTER";
        }
    }

    private static final ColumnLayout KNOWN = ColumnLayout.PLAIN.orElse("?");

    private static final OutputFields<MemberRow> MEMBERS = new OutputFields<MemberRow>()
            .both("REPLICA", "replicaId", row -> row.member.getReplicaId(), ColumnLayout.NAME)
            .both("ROLE", "role", MemberRow::role)
            .both("PRIORITY", "priority", row -> row.member.getPriority(), ColumnLayout.PLAIN.leftOut(1))
            .json("matchIndex", row -> row.match().orElse(0L))
            .column("MATCH", MemberRow::match, KNOWN.leftOut(2))
            .json("lagEntries", row -> row.lag().orElse(-1L))
            .column("LAG", MemberRow::lag, KNOWN)
            .both("STATE", "state", MemberRow::state, ColumnLayout.PLAIN.wrapped())
            .json(
                    "caughtUp",
                    row -> row.isHere()
                            || row.peer
                                    .filter(peer -> peer.getCaughtUp() && !peer.getSilent())
                                    .isPresent())
            .json("drained", MemberRow::drained)
            .json("silent", row -> row.fromLeader(PeerProgress::getSilent, false))
            .json("silentMillis", row -> row.fromLeader(PeerProgress::getSilentMillis, 0L))
            .json("neverAnswered", row -> row.fromLeader(PeerProgress::getNeverAnswered, false))
            .json(
                    "hollow",
                    row -> row.isHere()
                            ? row.seen.getHollow()
                            : row.peer.map(PeerProgress::getHollow).orElse(false))
            .json("address", row -> row.member.getPeerAddress());

    private void show(DescribeReplicaResponse seen, String problem, List<Integer> drained) {
        List<MemberRow> members = seen.getMembersList().stream()
                .map(member -> new MemberRow(
                        member,
                        seen,
                        ObservedReplica.progress(seen, member.getReplicaId()),
                        drained.contains(member.getReplicaId())))
                .toList();
        ObjectNode body = JsonDocuments.object()
                .put("group", seen.getGroupName())
                .put("seenBy", seen.getReplicaId())
                .put("leaderId", seen.getLeaderId())
                .put("term", seen.getTerm())
                .put("lastIndex", seen.getLastIndex())
                .put("commitIndex", seen.getCommitIndex())
                .put("handingOverTo", seen.getHandingOverTo())
                .put("flush", flush(seen))
                .put("problem", problem);
        body.set("members", MEMBERS.array(members));
        seen.getRetiredIdsList().forEach(body.putArray("retiredIds")::add);
        common.show("RaftStatus", body, () -> {
            String newline = System.lineSeparator();
            return (problem.isEmpty() ? "" : "!! " + problem + newline)
                    + TextFormatting.format(
                            "group %s, term %d, leader %s, log up to %d, flush %s, seen by replica %d%n",
                            seen.getGroupName(),
                            seen.getTerm(),
                            seen.getLeaderId() == 0 ? "none" : seen.getLeaderId(),
                            seen.getLastIndex(),
                            flush(seen),
                            seen.getReplicaId())
                    + TerminalTable.of(MEMBERS, members)
                    + (seen.getRetiredIdsCount() == 0
                            ? ""
                            : "retired ids, which cannot be reused: " + seen.getRetiredIdsList() + newline);
        });
    }

    private static String flush(DescribeReplicaResponse seen) {
        return switch (seen.getFlush()) {
            case FLUSH_MODE_FSYNC -> "fsync";
            case FLUSH_MODE_ASYNC -> "async";
            case FLUSH_MODE_UNSPECIFIED, UNRECOGNIZED -> "?";
        };
    }

    static String state(PeerProgress peer) {
        String silent = peer.getSilent() ? ", " + silence(peer) : "";
        if (!peer.getReachable()) {
            return "UNREACHABLE" + silent;
        }
        return peer.getState()
                + silent
                + (peer.getCaughtUp() && !peer.getSilent() ? ", caught up" : "")
                + (peer.getHollow() ? ", lacks messages" : "")
                + (peer.getDiskSlow() ? ", disk slow or full, or clock wrong" : "");
    }

    /** Describes how long a peer has been unresponsive. A new leader can measure this only from its own election. */
    private static String silence(PeerProgress peer) {
        String span = TextFormatting.format("%.1f s", peer.getSilentMillis() / 1e3);
        if (!peer.getNeverAnswered()) {
            return "silent " + span;
        }
        return peer.getStanding().equals("LEARNER")
                ? "no response to the current leader yet, " + span
                : "silent since the current leader was elected, " + span;
    }
}
