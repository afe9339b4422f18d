package io.argosy.admin;

import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Outage;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.wire.route.OutageRemedy;
import java.util.List;

/** Decides for which broker groups a read-only operation does not wait (docs/adr/0127). */
public final class KnownOutages {

    private KnownOutages() {}

    /**
     * Returns the broker groups of one operation, in which only those have an outage that the operation need not wait
     * for. A change waits for all, and so does a read if all its broker groups are down, because it would have no result.
     */
    public static List<Group> mark(ClusterConnectionConfig config, List<Group> groups) {
        boolean skips = config.readOnly() && groups.stream().anyMatch(group -> outageOf(group) == Outage.NONE);
        return groups.stream()
                .map(group -> withOutage(group, skips ? outageOf(group) : Outage.NONE))
                .toList();
    }

    /** Returns whether {@link #mark} has marked the broker group. */
    public static boolean isDown(Group group) {
        return group.outage() != Outage.NONE;
    }

    /** Returns whether only the other broker groups still know of this one, so that it has no address to try. */
    public static boolean isAbsent(Group group) {
        return group.replicas().isEmpty();
    }

    /** Returns the replicas of a broker group. Fails if it is {@linkplain #isAbsent absent}, so that no command skips it silently. */
    public static List<Replica> replicasOf(Group group) {
        if (isAbsent(group)) {
            throw CommandFailure.unreachable(absenceText(group));
        }
        return group.replicas();
    }

    /** Explains an {@linkplain #isAbsent absent} broker group to an operator. */
    public static String absenceText(Group group) {
        return "broker group " + group.name() + " is down, or is not registered with the name server that responded. "
                + OutageRemedy.of(group.name());
    }

    /** Closed connections show at once that the processes have stopped, also at an older name server. */
    private static Outage outageOf(Group group) {
        return group.replicas().stream().noneMatch(Replica::connected) ? Outage.UNRESPONSIVE : group.outage();
    }

    /** The replicas of an unresponsive broker group count as disconnected before their connections have timed out. */
    private static Group withOutage(Group group, Outage outage) {
        List<Replica> replicas = group.replicas().stream()
                .map(replica -> new Replica(
                        replica.replicaId(),
                        replica.clientAddress(),
                        replica.adminAddress(),
                        replica.connected() && outage != Outage.UNRESPONSIVE))
                .toList();
        return new Group(group.name(), group.uuid(), group.term(), group.leaderId(), replicas, group.leaving(), outage);
    }
}
