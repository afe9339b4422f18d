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
    protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        for (GroupResult<GroupStatus> part :
                fanOut.query(admin, fanOut.groups(admin), group -> fetchStatus(admin, group))) {
            printStatus(part.response().group, part.response().problem, part.response().drainedIds);
            if (!part.response().problem.isEmpty()) {
                fanOut.markResultPartial();
            }
        }
    }

    /**
     * The Raft status of one broker group.
     *
     * @param problem why the broker group has no leader, or an empty string
     * @param drainedIds the IDs of the replicas that an operator has prepared for shutdown with {@code argosy raft drain}
     */
    private record GroupStatus(DescribeReplicaResponse group, String problem, List<Integer> drainedIds) {}

    private static GroupStatus fetchStatus(AdminClient admin, Group group) {
        DescribeReplicaResponse status = admin.describeBrokerGroup(group);
        if (status.getLeaderId() != 0) {
            // The leader reports a follower as unfit to lead in two cases: its disk is slow, or an operator has
            // prepared it for shutdown (drained it). Ask those followers directly to find out which case applies.
            List<Replica> unwilling = group.replicas().stream()
                    .filter(replica -> ObservedReplica.progress(status, replica.replicaId())
                            .filter(peer -> peer.getDiskSlow() && !peer.getSilent())
                            .isPresent())
                    .toList();
            Stream<DescribeReplicaResponse> own =
                    admin.requestReplicas(unwilling, AdminClient::describeReplica).stream()
                            .flatMap(result -> result.response().stream());
            return new GroupStatus(status, "", drained(Stream.concat(Stream.of(status), own)));
        }
        List<DescribeReplicaResponse> responses = admin.describeRespondingReplicas(group);
        DescribeReplicaResponse best =
                NoLeaderDiagnosis.mostReliableStatus(responses).orElse(status);
        return new GroupStatus(
                best,
                NoLeaderDiagnosis.isLeader(best) ? "" : NoLeaderDiagnosis.explainMissingLeader(best, responses),
                drained(responses.stream()));
    }

    private static List<Integer> drained(Stream<DescribeReplicaResponse> responses) {
        return responses
                .filter(status -> status.getDrainedMillis() > 0)
                .map(DescribeReplicaResponse::getReplicaId)
                .toList();
    }

    /** @param peer the member's replication progress, as seen by the queried replica */
    private record MemberRow(
            MemberInfo member, DescribeReplicaResponse status, Optional<PeerProgress> peer, boolean drained) {

        String stateText() {
            Function<PeerProgress, String> ofPeer = known -> RaftStatusCommand.stateText(
                    drained ? known.toBuilder().setDiskSlow(false).build() : known);
            String state = isRespondingReplica() ? "HERE" : replicationProgressField(ofPeer, "?");
            return state + (drained ? ", drained" : "");
        }

        boolean isRespondingReplica() {
            return member.getReplicaId() == status.getReplicaId();
        }

        /**
         * Extracts a value from this member's replication progress. Returns {@code otherwise} if the status did not
         * come from the leader, because only the leader tracks progress.
         */
        <V> V replicationProgressField(Function<PeerProgress, V> value, V otherwise) {
            return isSeenByLeader() ? peer.map(value).orElse(otherwise) : otherwise;
        }

        private boolean isSeenByLeader() {
            return status.getLeaderId() == status.getReplicaId();
        }

        /** Returns the last log index that the member has stored, or empty if it is unknown. */
        Optional<Long> matchIndex() {
            return isRespondingReplica()
                    ? Optional.of(status.getDurableIndex())
                    : Optional.of(replicationProgressField(PeerProgress::getMatchIndex, 0L))
                            .filter(index -> isSeenByLeader()
                                    && !replicationProgressField(PeerProgress::getNeverAnswered, false));
        }

        Optional<Long> lag() {
            return matchIndex().map(index -> status.getLastIndex() - index);
        }

        String role() {
            return !member.getVoter() ? "LEARNER" : member.getReplicaId() == status.getLeaderId() ? "LEADER" : "VOTER";
        }
    }

    private static final ColumnLayout UNKNOWN_PLACEHOLDER_LAYOUT = ColumnLayout.PLAIN.withPlaceholder("?");

    private static final OutputFields<MemberRow> MEMBER_FIELDS = new OutputFields<MemberRow>()
            .columnAndJson("REPLICA", "replicaId", row -> row.member.getReplicaId(), ColumnLayout.NAME)
            .columnAndJson("ROLE", "role", MemberRow::role)
            .columnAndJson("PRIORITY", "priority", row -> row.member.getPriority(), ColumnLayout.PLAIN.withHideOrder(1))
            .json("matchIndex", row -> row.matchIndex().orElse(0L))
            .column("MATCH", MemberRow::matchIndex, UNKNOWN_PLACEHOLDER_LAYOUT.withHideOrder(2))
            .json("lagEntries", row -> row.lag().orElse(-1L))
            .column("LAG", MemberRow::lag, UNKNOWN_PLACEHOLDER_LAYOUT)
            .columnAndJson("STATE", "state", MemberRow::stateText, ColumnLayout.PLAIN.wrapped())
            .json(
                    "caughtUp",
                    row -> row.isRespondingReplica()
                            || row.peer
                                    .filter(peer -> peer.getCaughtUp() && !peer.getSilent())
                                    .isPresent())
            .json("drained", MemberRow::drained)
            .json("silent", row -> row.replicationProgressField(PeerProgress::getSilent, false))
            .json("silentMillis", row -> row.replicationProgressField(PeerProgress::getSilentMillis, 0L))
            .json("neverAnswered", row -> row.replicationProgressField(PeerProgress::getNeverAnswered, false))
            .json(
                    "hollow",
                    row -> row.isRespondingReplica()
                            ? row.status.getHollow()
                            : row.peer.map(PeerProgress::getHollow).orElse(false))
            .json("address", row -> row.member.getPeerAddress());

    private void printStatus(DescribeReplicaResponse status, String problem, List<Integer> drainedIds) {
        List<MemberRow> members = status.getMembersList().stream()
                .map(member -> new MemberRow(
                        member,
                        status,
                        ObservedReplica.progress(status, member.getReplicaId()),
                        drainedIds.contains(member.getReplicaId())))
                .toList();
        ObjectNode body = JsonDocuments.newObject()
                .put("group", status.getGroupName())
                .put("seenBy", status.getReplicaId())
                .put("leaderId", status.getLeaderId())
                .put("term", status.getTerm())
                .put("lastIndex", status.getLastIndex())
                .put("commitIndex", status.getCommitIndex())
                .put("handingOverTo", status.getHandingOverTo())
                .put("flush", flushModeText(status))
                .put("problem", problem);
        body.set("members", MEMBER_FIELDS.toJsonArray(members));
        status.getRetiredIdsList().forEach(body.putArray("retiredIds")::add);
        connection.printResult("RaftStatus", body, () -> {
            String newline = System.lineSeparator();
            return (problem.isEmpty() ? "" : "!! " + problem + newline)
                    + TextFormatting.format(
                            "group %s, term %d, leader %s, log up to %d, flush %s, seen by replica %d%n",
                            status.getGroupName(),
                            status.getTerm(),
                            status.getLeaderId() == 0 ? "none" : status.getLeaderId(),
                            status.getLastIndex(),
                            flushModeText(status),
                            status.getReplicaId())
                    + TerminalTable.render(MEMBER_FIELDS, members)
                    + (status.getRetiredIdsCount() == 0
                            ? ""
                            : "retired ids, which cannot be reused: " + status.getRetiredIdsList() + newline);
        });
    }

    private static String flushModeText(DescribeReplicaResponse status) {
        return switch (status.getFlush()) {
            case FLUSH_MODE_FSYNC -> "fsync";
            case FLUSH_MODE_ASYNC -> "async";
            case FLUSH_MODE_UNSPECIFIED, UNRECOGNIZED -> "?";
        };
    }

    static String stateText(PeerProgress peer) {
        String silent = peer.getSilent() ? ", " + unresponsiveText(peer) : "";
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
    private static String unresponsiveText(PeerProgress peer) {
        String span = TextFormatting.format("%.1f s", peer.getSilentMillis() / 1e3);
        if (!peer.getNeverAnswered()) {
            return "silent " + span;
        }
        return peer.getStanding().equals("LEARNER")
                ? "no response to the current leader yet, " + span
                : "silent since the current leader was elected, " + span;
    }
}
