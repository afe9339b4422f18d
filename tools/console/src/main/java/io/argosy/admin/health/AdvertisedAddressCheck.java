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

    public static List<HealthIssue> issues(List<ObservedReplica> seen) {
        List<ObservedReplica> open =
                seen.stream().filter(each -> takesClients(each, seen)).toList();
        return ParallelRequests.ask(open, AdvertisedAddressCheck::issue).stream()
                .flatMap(answer -> answer.get().stream())
                .toList();
    }

    /**
     * Returns whether the replica is expected to accept client connections. A replica that has no leader or is catching
     * up may close its client port, and a different health check reports that.
     */
    private static boolean takesClients(ObservedReplica each, List<ObservedReplica> seen) {
        return each.group().leaderId().isPresent()
                && each.replica().connected()
                && each.silence(seen).isEmpty()
                && each.own()
                        .map(own -> own.getLeaderId() != 0 && !own.hasCatchup() && !NoLeaderDiagnosis.isEmpty(own))
                        .orElse(true);
    }

    private static Optional<HealthIssue> issue(ObservedReplica each) {
        String address = each.replica().clientAddress();
        return ConnectionFailureProbe.problem(address)
                .map(why -> new HealthIssue(
                        HealthIssueKind.ADDRESS_UNREACHABLE,
                        each.name(),
                        "replica " + each.name()
                                + " is running, but this machine cannot reach the address that the replica advertises to clients: "
                                + why + ".",
                        "If clients cannot reach that address either, correct advertisedClientAddress in the"
                                + " replica's configuration.",
                        JsonDocuments.object().put("address", address)));
    }
}
