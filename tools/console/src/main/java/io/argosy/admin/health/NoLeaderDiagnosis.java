package io.argosy.admin.health;

import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.MemberInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Explains why a broker group has no leader, based on the statuses of the replicas that respond. */
public final class NoLeaderDiagnosis {

    private NoLeaderDiagnosis() {}

    /** Returns whether the replica is new or wiped. Such a replica neither votes nor registers with name servers. */
    public static boolean isUninitialized(DescribeReplicaResponse status) {
        return status.getRole().equals("STRANGER") || status.getRole().equals("UNBORN");
    }

    public static boolean isLeader(DescribeReplicaResponse status) {
        return status.getRole().equals("LEADER");
    }

    /**
     * Picks the most reliable of the replicas' statuses: the leader's, or else the one with the highest commit index.
     * Any other replica may be out of date, or may have no data and know no members.
     */
    public static Optional<DescribeReplicaResponse> mostReliableStatus(List<DescribeReplicaResponse> responses) {
        return responses.stream()
                .max(Comparator.comparing(NoLeaderDiagnosis::isLeader)
                        .thenComparingLong(DescribeReplicaResponse::getCommitIndex));
    }

    /**
     * Describes how many voters respond, how many are needed, and how to recover.
     *
     * @param status the status returned by {@link #mostReliableStatus}
     */
    public static String explainMissingLeader(DescribeReplicaResponse status, List<DescribeReplicaResponse> responses) {
        if (status.getMembersCount() == 0) {
            return "no leader: none of the reachable replicas knows the members of the broker group; start"
                    + " the other replicas";
        }
        Map<Integer, String> roles = responses.stream()
                .collect(Collectors.toMap(
                        DescribeReplicaResponse::getReplicaId, DescribeReplicaResponse::getRole, (one, other) -> one));
        List<String> down = new ArrayList<>();
        List<String> failed = new ArrayList<>();
        List<String> emptied = new ArrayList<>();
        int voters = 0;
        for (MemberInfo member : status.getMembersList()) {
            if (!member.getVoter()) {
                continue;
            }
            voters++;
            String id = Integer.toString(member.getReplicaId());
            switch (roles.getOrDefault(member.getReplicaId(), "")) {
                case "" -> down.add(id);
                case "FAILED" -> failed.add(id);
                case "STRANGER", "UNBORN" -> emptied.add(id);
                default -> {}
            }
        }
        int answering = voters - down.size() - failed.size() - emptied.size();
        int needed = voters / 2 + 1;
        String count = "no leader: " + answering + " of " + voters + " voters respond, " + needed + " needed; ";
        if (answering >= needed) {
            return count + "an election takes about a second, so try again. If there is still no leader, check the"
                    + " logs of the replicas";
        }
        List<String> steps = new ArrayList<>();
        if (!down.isEmpty()) {
            steps.add("start " + String.join(", ", down));
        }
        if (!failed.isEmpty()) {
            steps.add("restart " + String.join(", ", failed) + " (failed, see the log)");
        }
        if (!emptied.isEmpty()) {
            steps.add(String.join(", ", emptied) + " lost all data and can no longer vote");
        }
        boolean enoughCanComeBack = answering + down.size() + failed.size() >= needed;
        return count + String.join("; ", steps)
                + (enoughCanComeBack
                        ? ". Only if too many disks are permanently lost"
                        : ". Because too many disks are lost")
                + ", use 'argosy raft recover' to continue with the surviving replicas";
    }
}
