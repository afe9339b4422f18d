package io.argosy.admin.health;

import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.PeerProgress;
import java.util.List;
import java.util.Optional;

/**
 * One replica in the cluster's status.
 *
 * @param group as the name server or a broker tells it
 * @param own what the replica says of itself, if it could be asked
 * @param problem why it could not be asked; empty if it was
 */
public record SeenReplica(Group group, Replica replica, Optional<DescribeReplicaResponse> own, String problem) {

    public String name() {
        return group.name() + "/" + replica.replicaId();
    }

    /** What the group's leader says of its group; empty if there is none that answers. */
    static Optional<DescribeReplicaResponse> leaderOf(Group group, List<SeenReplica> all) {
        return all.stream()
                .filter(each -> each.group.equals(group))
                .flatMap(each -> each.own.stream())
                .filter(Leaderless::leads)
                .findFirst();
    }

    /** Name servers may not know yet of a leader that is gone: the word of replicas that answer counts more. */
    public static Optional<Integer> leaderId(Group group, List<SeenReplica> all) {
        List<DescribeReplicaResponse> answers = all.stream()
                .filter(each -> each.group.equals(group))
                .flatMap(each -> each.own.stream())
                .filter(own -> !Leaderless.isEmpty(own))
                .toList();
        if (answers.isEmpty()) {
            return group.leaderId();
        }
        return leaderOf(group, all)
                .map(DescribeReplicaResponse::getReplicaId)
                .or(() -> answers.stream()
                        .map(DescribeReplicaResponse::getLeaderId)
                        .filter(id -> id != 0)
                        .findFirst());
    }

    /** As the leader knows it; empty if it is no learner. */
    Optional<PeerProgress> learner(DescribeReplicaResponse leader) {
        boolean learner = member(leader, replica.replicaId())
                .filter(member -> !member.getVoter())
                .isPresent();
        return progress(leader, replica.replicaId()).filter(peer -> learner);
    }

    /** Since it last answered its leader, in milliseconds, if it counts as gone there. */
    public Optional<Long> silence(List<SeenReplica> all) {
        return leaderOf(group, all)
                .flatMap(leader -> progress(leader, replica.replicaId()))
                .filter(PeerProgress::getSilent)
                .map(PeerProgress::getSilentMillis);
    }

    /**
     * It does not answer, and neither its leader nor, without one, the name server hears it: else the fault may be on
     * the way from here.
     */
    boolean isDown(List<SeenReplica> all) {
        return own.isEmpty()
                && !problem.startsWith(ServerSecrets.ANOTHER)
                && (leaderOf(group, all).isPresent() ? silence(all).isPresent() : !replica.connected());
    }

    /** @param rest of the line, after the replica's name */
    Trouble trouble(TroubleKind kind, String rest) {
        return new Trouble(kind, name(), "replica " + name() + rest);
    }

    public boolean isDamaged() {
        return own.filter(o -> o.getDamageCount() > 0).isPresent();
    }

    /** Its id belongs to a store that is no more: the folder was emptied, or the disk is another one. */
    boolean lostItsStore(List<SeenReplica> all) {
        Optional<MemberInfo> member = leaderOf(group, all).flatMap(leader -> member(leader, replica.replicaId()));
        return own.isPresent()
                && member.filter(known -> !known.getStoreUuid().equals(own.get().getStoreUuid()))
                        .isPresent();
    }

    public String role(List<SeenReplica> all) {
        if (own.isPresent()) {
            // One that reads the log from its beginning does not know yet that it was added.
            return leaderOf(group, all).flatMap(this::learner).isPresent()
                    ? "LEARNER"
                    : own.get().getRole();
        }
        return leaderId(group, all).filter(id -> id == replica.replicaId()).isPresent() ? "LEADER" : "?";
    }

    /** As the replica that was asked knows the members. */
    public static Optional<MemberInfo> member(DescribeReplicaResponse seen, int id) {
        return seen.getMembersList().stream()
                .filter(member -> member.getReplicaId() == id)
                .findFirst();
    }

    /** What the replica that was asked knows of another one: of use if it leads. */
    public static Optional<PeerProgress> progress(DescribeReplicaResponse seen, int id) {
        return seen.getPeersList().stream()
                .filter(peer -> peer.getReplicaId() == id)
                .findFirst();
    }
}
