package io.argosy.admin.health;

import io.argosy.admin.AtOnce;
import io.argosy.admin.Reachability;
import io.argosy.admin.format.Json;
import java.util.List;
import java.util.Optional;

/**
 * Checks that the client addresses that replicas advertise are reachable from this machine. A server cannot check this
 * itself: behind container or cloud networking, it looks healthy while clients cannot connect.
 */
public final class ClientAddresses {

    private ClientAddresses() {}

    public static List<Trouble> troubles(List<SeenReplica> seen) {
        List<SeenReplica> open =
                seen.stream().filter(each -> takesClients(each, seen)).toList();
        return AtOnce.ask(open, ClientAddresses::trouble).stream()
                .flatMap(answer -> answer.get().stream())
                .toList();
    }

    /**
     * Returns whether the replica should be accepting clients. A leaderless or lagging replica may close its port,
     * which is reported as another issue.
     */
    private static boolean takesClients(SeenReplica each, List<SeenReplica> seen) {
        return each.group().leaderId().isPresent()
                && each.replica().connected()
                && each.silence(seen).isEmpty()
                && each.own()
                        .map(own -> own.getLeaderId() != 0 && !own.hasCatchup() && !Leaderless.isEmpty(own))
                        .orElse(true);
    }

    private static Optional<Trouble> trouble(SeenReplica each) {
        String address = each.replica().clientAddress();
        return Reachability.problem(address)
                .map(why -> new Trouble(
                        TroubleKind.ADDRESS_UNREACHABLE,
                        each.name(),
                        "replica " + each.name()
                                + " is running, but this machine cannot reach the address that the replica advertises to clients: "
                                + why + ".",
                        "If clients cannot reach that address either, correct advertisedClientAddress in the"
                                + " replica's configuration.",
                        Json.object().put("address", address)));
    }
}
