package io.argosy.cli.cluster;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.MembershipOperations;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AddLearner;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that give the peer, client and admin addresses of a new replica. */
final class ReplicaAddressOptions {

    @Option(
            names = "--peer",
            required = true,
            paramLabel = "HOST:PORT",
            description = "Address of the new replica's peer (Raft replication) port. That port is normally the"
                    + " replica's client port plus 1")
    private String peer = "";

    @Option(
            names = "--client",
            paramLabel = "HOST:PORT",
            description = "Client address of the new replica (default: the peer port minus 1)")
    private @Nullable String client;

    @Option(
            names = "--admin",
            paramLabel = "HOST:PORT",
            description = "Admin address of the new replica (default: the peer port plus 1)")
    private @Nullable String admin;

    String peer() {
        return withPortOffset(0);
    }

    /** Derives a default client or admin address by adding {@code ports} to the port of {@code --peer}. */
    String withPortOffset(int ports) {
        int colon = peer.lastIndexOf(':');
        try {
            if (colon > 0) {
                return peer.substring(0, colon) + ":" + (Integer.parseInt(peer.substring(colon + 1)) + ports);
            }
        } catch (NumberFormatException e) {
            // Reported by the exception below.
        }
        throw CommandFailure.usage("'" + peer + "' is not a valid address; use HOST:PORT");
    }

    /** Adds this replica to the broker group as a learner. */
    void addTo(AdminClient cluster, Group group, int id) {
        var learner = AddLearner.newBuilder()
                .setReplicaId(id)
                .setPeerAddress(peer())
                .setClientAddress(client == null ? withPortOffset(-1) : client)
                .setAdminAddress(admin == null ? withPortOffset(1) : admin);
        MembershipOperations.add(cluster, group, learner.build(), admin != null, () -> withPortOffset(-1));
    }
}
