package io.argosy.cli.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.ReloadRequest;
import io.argosy.proto.v1.ReloadResponse;
import io.argosy.proto.v1.ReloadedKey;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code argosy raft reload}: makes a running replica reload its configuration file. */
@Command(
        name = "reload",
        description = {
            "Reloads the configuration file of a running replica.",
            "A change to raft.maxBytes takes effect within seconds, unless the new limit needs smaller log segments."
                    + " A lower limit that would delete unread messages takes effect after an hour, also with a restart."
                    + " All other changes need a restart, and the command lists those keys. If the file is invalid,"
                    + " nothing changes.",
            "The command needs --yes only if a lower raft.maxBytes would delete messages."
        },
        footer = "argosy raft reload --replica 2")
final class ReloadConfigCommand extends SingleReplicaCommand {

    private static final OutputFields<ReloadedKey> RELOADED_KEY_FIELDS = new OutputFields<ReloadedKey>()
            .json("name", ReloadedKey::getName)
            .json("before", ReloadedKey::getBefore)
            .json("now", ReloadedKey::getNow)
            .json("needsRestart", ReloadedKey::getNeedsRestart);

    @Mixin
    private final ConfirmationOption confirmation = new ConfirmationOption();

    @Override
    protected void run(AdminClient admin, Group group) {
        ReloadResponse response = reload(admin, group, false);
        if (!response.getWouldDelete().isEmpty()) {
            confirmation.requireConfirmed(connection.clusterLabel(), response::getWouldDelete);
            connection.printNote("warning: " + response.getWouldDelete());
            response = reload(admin, group, true);
        }
        ObjectNode body = JsonDocuments.newObject().put("replicaId", id);
        body.set("keys", RELOADED_KEY_FIELDS.toJsonArray(response.getKeysList()));
        connection.printOneLineResult("Reloaded", body, "replica " + id + ": " + summarizeKeys(response.getKeysList()));
    }

    private ReloadResponse reload(AdminClient admin, Group group, boolean mayDelete) {
        return callReplica(
                admin,
                group,
                stub -> stub.reload(
                        ReloadRequest.newBuilder().setMayDelete(mayDelete).build()));
    }

    static String summarizeKeys(List<ReloadedKey> keys) {
        return keys.isEmpty()
                ? "the configuration is unchanged"
                : keys.stream()
                        .map(key -> key.getName()
                                + (key.getNeedsRestart()
                                        ? " needs a restart"
                                        : ": " + key.getBefore() + ", now " + key.getNow()))
                        .collect(Collectors.joining("; "));
    }
}
