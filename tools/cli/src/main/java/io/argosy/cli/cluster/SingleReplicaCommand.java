package io.argosy.cli.cluster;

import com.google.protobuf.Message;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.KnownOutages;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.connection.SingleBrokerGroupCommand;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** The base class of commands that target one replica, selected with {@code --replica}. */
abstract class SingleReplicaCommand extends SingleBrokerGroupCommand {

    @Option(
            names = "--replica",
            required = true,
            paramLabel = "N",
            converter = ReplicaIdConverter.class,
            description = "ID of the replica")
    int id;

    static Replica replica(Group group, int id) {
        return KnownOutages.replicasOf(group).stream()
                .filter(replica -> replica.replicaId() == id)
                .findFirst()
                .orElseThrow(() -> CommandFailure.rejected("broker group " + group.name() + " has no replica " + id
                        + ": 'argosy raft status' lists its replicas"));
    }

    /** Sends the request directly to the selected replica instead of to the leader. */
    final <T extends Message> T callReplica(AdminClient admin, Group group, Function<AdminBlockingStub, T> call) {
        return callReplica(admin, group, id, call);
    }

    static <T extends Message> T callReplica(
            AdminClient admin, Group group, int id, Function<AdminBlockingStub, T> call) {
        AdminClient.ReplicaResult<T> result =
                admin.requestReplicas(List.of(replica(group, id)), call).get(0);
        return result.response().orElseThrow(() -> result.failure().orElseThrow());
    }

    final void printResult(String kind, String summary) {
        connection.printOneLineResult(kind, JsonDocuments.newObject().put("replicaId", id), summary);
    }
}
