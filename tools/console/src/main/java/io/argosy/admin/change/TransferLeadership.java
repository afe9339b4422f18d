package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.health.ObservedReplica;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.MemberInfo;
import java.util.Comparator;
import java.util.Optional;

/**
 * Transfers the leadership of one broker group.
 *
 * @param to the ID of the new leader; 0 for the most suitable replica
 */
public record TransferLeadership(int to) implements ClusterChange {

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut each) {
        Group group = AdminClient.requireSingle(each.groups(admin));
        MembershipOperations.transfer(admin, group, to);
        DescribeReplicaResponse seen = admin.describe(group);
        return new ChangeResult(
                "LeadershipTransferred",
                JsonDocuments.object().put("replicaId", seen.getLeaderId()),
                transferred(to, seen));
    }

    /**
     * Describes the result of a leadership transfer.
     *
     * @param to the requested leader, or 0 if the command named no replica
     */
    public static String transferred(int to, DescribeReplicaResponse seen) {
        int taken = to == 0 || seen.getLeaderId() == 0 ? seen.getLeaderId() : to;
        int priority =
                ObservedReplica.member(seen, taken).map(MemberInfo::getPriority).orElse(Integer.MAX_VALUE);
        Optional<MemberInfo> rival = seen.getMembersList().stream()
                .filter(member -> member.getVoter() && member.getPriority() > priority)
                .max(Comparator.comparingInt(MemberInfo::getPriority));
        String text = seen.getLeaderId() == taken
                ? "replica " + taken + " is the leader"
                : "replica " + taken + " took over, but replica " + seen.getLeaderId() + " has since become the leader";
        return text
                + rival.map(higher -> " (replica " + higher.getReplicaId() + " has priority " + higher.getPriority()
                                + " and may take over again; see 'argosy raft priority')")
                        .orElse("");
    }
}
