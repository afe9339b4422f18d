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
    private String peerAddress = "";

    @Option(
            names = "--client",
            paramLabel = "HOST:PORT",
            description = "Client address of the new replica (default: the peer port minus 1)")
    private @Nullable String clientAddress;

    @Option(
            names = "--admin",
            paramLabel = "HOST:PORT",
            description = "Admin address of the new replica (default: the peer port plus 1)")
    private @Nullable String adminAddress;

    String peerAddress() {
        return withPortOffset(0);
    }

    /** Derives a default client or admin address by adding {@code ports} to the port of {@code --peer}. */
    String withPortOffset(int ports) {
        int colon = peerAddress.lastIndexOf(':');
        try {
            if (colon > 0) {
                return peerAddress.substring(0, colon) + ":"
                        + (Integer.parseInt(peerAddress.substring(colon + 1)) + ports);
            }
        } catch (NumberFormatException e) {
            // Reported by the exception below.
        }
        throw CommandFailure.usage("'" + peerAddress + "' is not a valid address; use HOST:PORT");
    }

    /** Adds this replica to the broker group as a learner. */
    void addReplicaTo(AdminClient cluster, Group group, int id) {
        var learner = AddLearner.newBuilder()
                .setReplicaId(id)
                .setPeerAddress(peerAddress())
                .setClientAddress(clientAddress == null ? withPortOffset(-1) : clientAddress)
                .setAdminAddress(adminAddress == null ? withPortOffset(1) : adminAddress);
        MembershipOperations.addLearner(
                cluster, group, learner.build(), adminAddress != null, () -> withPortOffset(-1));
    }
}
