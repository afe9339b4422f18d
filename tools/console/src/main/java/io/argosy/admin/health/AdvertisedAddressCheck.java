package io.argosy.admin.health;

import io.argosy.admin.ConnectionFailureProbe;
import io.argosy.admin.ParallelRequests;
import io.argosy.admin.format.JsonDocuments;
import java.util.List;
import java.util.Optional;

/**
 * Checks that this machine can connect to the address that each replica advertises to clients. A broker cannot check
 * this itself: behind container or cloud networking, it may look healthy while clients cannot connect.
 */
public final class AdvertisedAddressCheck {

    private AdvertisedAddressCheck() {}

    public static List<HealthIssue> findIssues(List<ObservedReplica> observed) {
        List<ObservedReplica> open = observed.stream()
                .filter(replica -> acceptsClients(replica, observed))
                .toList();
        return ParallelRequests.start(open, AdvertisedAddressCheck::probeClientAddress).stream()
                .flatMap(response -> response.get().stream())
                .toList();
    }

    /**
     * Returns whether the replica is expected to accept client connections. A replica that has no leader or is catching
     * up may close its client port, and a different health check reports that.
     */
    private static boolean acceptsClients(ObservedReplica replica, List<ObservedReplica> observed) {
        return replica.group().leaderId().isPresent()
                && replica.replica().connected()
                && replica.unresponsiveMillis(observed).isEmpty()
                && replica.status()
                        .map(status -> status.getLeaderId() != 0
                                && !status.hasCatchup()
                                && !NoLeaderDiagnosis.isUninitialized(status))
                        .orElse(true);
    }

    private static Optional<HealthIssue> probeClientAddress(ObservedReplica observed) {
        String address = observed.replica().clientAddress();
        return ConnectionFailureProbe.unreachableReason(address)
                .map(reason -> new HealthIssue(
                        HealthIssueKind.ADDRESS_UNREACHABLE,
                        observed.name(),
                        "replica " + observed.name()
                                + " is running, but this machine cannot reach the address that the replica advertises to clients: "
                                + reason + ".",
                        "If clients cannot reach that address either, correct advertisedClientAddress in the"
                                + " replica's configuration.",
                        JsonDocuments.newObject().put("address", address)));
    }
}
