package io.argosy.namesrv.route;

import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.proto.v1.TopicRoute;
import java.util.List;

/**
 * A full registration: everything that one replica reports to a name server about its broker group.
 *
 * @param replicas all replicas of the group, including the sender
 * @param groupNameOwnershipNanos how long the group has owned its name at this name server, including the time before name server
 *     restarts, as far as the replica remembers
 * @param incarnation a number that identifies the replica's process and changes on restart; 0 if not reported
 * @param namespaces the client namespaces that have their own topics and consumer groups, as known to the replica
 * @param consumerGroupRetryPolicies the custom retry policies of consumer groups
 * @param draining whether the broker group is being drained before its removal
 */
public record ReplicaRegistration(
        int replicaId,
        RegistrationFencingToken token,
        List<ReplicaAddress> replicas,
        long topicsVersion,
        List<TopicRoute> topics,
        AutoCreate autoCreate,
        long groupNameOwnershipNanos,
        long incarnation,
        SeparateNamespaces namespaces,
        List<GroupRetries> consumerGroupRetryPolicies,
        boolean draining) {

    public ReplicaRegistration {
        replicas = List.copyOf(replicas);
        topics = List.copyOf(topics);
        consumerGroupRetryPolicies = List.copyOf(consumerGroupRetryPolicies);
        if (replicas.stream().noneMatch(replica -> replica.getReplicaId() == replicaId)) {
            throw new IllegalArgumentException("replica " + replicaId + " is not among the group's replicas");
        }
    }

    ReplicaAddress ownAddress() {
        return replicas.stream()
                .filter(replica -> replica.getReplicaId() == replicaId)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns a copy with the given fencing token. The copy omits the topics and retry policies, because they are not
     * needed after the registration is applied.
     */
    ReplicaRegistration withTokenWithoutTopicsAndRetryPolicies(RegistrationFencingToken newer) {
        return new ReplicaRegistration(
                replicaId,
                newer,
                replicas,
                topicsVersion,
                List.of(),
                autoCreate,
                groupNameOwnershipNanos,
                incarnation,
                namespaces,
                List.of(),
                draining);
    }
}
