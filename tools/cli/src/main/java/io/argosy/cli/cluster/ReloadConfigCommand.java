package io.argosy.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.AdminClient.ReplicaResult;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.KnownOutages;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.health.Machines;
import io.argosy.admin.health.NameServerCheck;
import io.argosy.admin.health.ObservedReplica;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.connection.BrokerGroupOption;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.ReloadRequest;
import io.argosy.proto.v1.ReloadResponse;
import io.argosy.proto.v1.ReloadedKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code argosy raft reload}: makes running replicas reload their configuration files. */
@Command(
        name = "reload",
        description = {
            "Reloads the configuration file of one running replica, of those on one machine, or of all.",
            "Changes to namesrv and raft.maxBytes take effect within seconds, unless namesrv was or becomes empty, or the new limit needs smaller log segments."
                    + " A lower limit that would delete unread messages takes effect after an hour, also with a restart."
                    + " All other changes need a restart, and the command lists those keys. If a replica's file is invalid,"
                    + " that replica does not change.",
            "The command needs --yes only if a lower raft.maxBytes would delete messages."
        },
        footer = {"argosy raft reload --all", "argosy raft reload --replica 2 --broker-group g1"})
final class ReloadConfigCommand extends ClusterClientCommand implements Callable<Integer> {

    private static final OutputFields<ReloadedKey> RELOADED_KEY_FIELDS = new OutputFields<ReloadedKey>()
            .json("name", ReloadedKey::getName)
            .json("before", ReloadedKey::getBefore)
            .json("now", ReloadedKey::getNow)
            .json("needsRestart", ReloadedKey::getNeedsRestart);

    @Mixin
    private final BrokerGroupOption brokerGroup = new BrokerGroupOption();

    @Option(
            names = "--replica",
            paramLabel = "N",
            converter = ReplicaIdConverter.class,
            description = "ID of the replica. This option, --machine or --all is required")
    private int id;

    @Option(
            names = "--machine",
            paramLabel = "NAME",
            description = "Reload the replicas of all broker groups on this machine")
    private String machine = "";

    @Option(names = "--all", description = "Reload all replicas of all broker groups")
    private boolean all;

    @Mixin
    private final ConfirmationOption confirmation = new ConfirmationOption();

    @Override
    public Integer call() {
        CommandFailure.throwUsageErrorIf(
                Collections.frequency(List.of(id != 0, !machine.isEmpty(), all), true) != 1,
                "pass exactly one of --replica, --machine and --all");
        try (AdminClient admin = connection.openAdminClient()) {
            List<Group> groups = brokerGroup.fanOut(connection::printNote).groups(admin);
            if (id == 0) {
                int exitCode = reloadSeveral(admin, select(admin, groups));
                List<Group> absent =
                        groups.stream().filter(KnownOutages::isAbsent).toList();
                absent.forEach(
                        group -> connection.printNote("warning: not reloaded: " + KnownOutages.absenceText(group)));
                return exitCode == CliExitCodes.OK && !absent.isEmpty() ? CliExitCodes.NOT_REACHABLE : exitCode;
            }
            reloadOne(admin, AdminClient.requireSingleGroup(groups));
            return CliExitCodes.OK;
        }
    }

    private void reloadOne(AdminClient admin, Group group) {
        ReloadResponse response = SingleReplicaCommand.callReplica(admin, group, id, reload(false));
        if (!response.getWouldDelete().isEmpty()) {
            confirmDeletion(response.getWouldDelete());
            response = SingleReplicaCommand.callReplica(admin, group, id, reload(true));
        }
        printWarnings(Stream.of(response));
        ObjectNode body = JsonDocuments.newObject().put("replicaId", id);
        body.set("keys", RELOADED_KEY_FIELDS.toJsonArray(response.getKeysList()));
        connection.printOneLineResult("Reloaded", body, "replica " + id + ": " + summarizeKeys(response.getKeysList()));
    }

    private List<ObservedReplica> select(AdminClient admin, List<Group> groups) {
        Machines machines = new Machines(DescribeCluster.queryReplicas(admin, groups));
        if (brokerGroup.names().isEmpty()) {
            new NameServerCheck(machines.replicas()).requireAllBrokerGroupsListed();
        }
        return all ? machines.replicas() : machines.requireReplicasOn(machine);
    }

    /** Reloads the other replicas even if one fails, and returns the exit code of the first failure. */
    private int reloadSeveral(AdminClient admin, List<ObservedReplica> replicas) {
        List<ReplicaResult<ReloadResponse>> results = new ArrayList<>(admin.requestReplicas(
                replicas.stream().map(ObservedReplica::replica).toList(), reload(false)));
        Map<Integer, String> deletions = new TreeMap<>();
        for (int i = 0; i < replicas.size(); i++) {
            String deletion = results.get(i)
                    .response()
                    .map(ReloadResponse::getWouldDelete)
                    .orElse("");
            if (!deletion.isEmpty()) {
                deletions.put(i, "replica " + replicas.get(i).name() + ": " + deletion);
            }
        }
        if (!deletions.isEmpty()) {
            if (!confirmation.isConfirmed()) {
                IntStream.range(0, replicas.size())
                        .filter(i -> !deletions.containsKey(i))
                        .forEach(i -> connection.printNote(summarize(replicas.get(i), results.get(i))));
            }
            confirmDeletion(String.join("; ", deletions.values()));
            for (int i : deletions.keySet()) {
                results.set(
                        i,
                        admin.requestReplicas(List.of(replicas.get(i).replica()), reload(true))
                                .get(0));
            }
        }
        printWarnings(results.stream().flatMap(result -> result.response().stream()));
        print(replicas, results);
        return results.stream()
                .flatMap(result -> result.failure().stream())
                .map(CommandFailure::exitCode)
                .findFirst()
                .orElse(CliExitCodes.OK);
    }

    private void print(List<ObservedReplica> replicas, List<ReplicaResult<ReloadResponse>> results) {
        ObjectNode body = JsonDocuments.newObject();
        ArrayNode rows = body.putArray("replicas");
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < replicas.size(); i++) {
            ReplicaResult<ReloadResponse> result = results.get(i);
            ObjectNode row = rows.addObject()
                    .put("brokerGroup", replicas.get(i).group().name())
                    .put("replicaId", result.replica().replicaId())
                    .put(
                            "error",
                            result.failure().map(CommandFailure::getMessage).orElse(""));
            row.set(
                    "keys",
                    RELOADED_KEY_FIELDS.toJsonArray(
                            result.response().map(ReloadResponse::getKeysList).orElse(List.of())));
            lines.add(summarize(replicas.get(i), result));
        }
        connection.printOneLineResult("ReloadedReplicas", body, String.join(System.lineSeparator(), lines));
    }

    private void printWarnings(Stream<ReloadResponse> responses) {
        responses
                .flatMap(response -> response.getWarningsList().stream())
                .distinct()
                .forEach(warning -> connection.printNote("warning: " + warning));
    }

    private void confirmDeletion(String consequence) {
        confirmation.requireConfirmed(connection.clusterLabel(), () -> consequence);
        connection.printNote("warning: " + consequence);
    }

    private static Function<AdminBlockingStub, ReloadResponse> reload(boolean mayDelete) {
        return stub ->
                stub.reload(ReloadRequest.newBuilder().setMayDelete(mayDelete).build());
    }

    private static String summarize(ObservedReplica replica, ReplicaResult<ReloadResponse> result) {
        return "replica " + replica.name() + ": "
                + result.response()
                        .map(response -> summarizeKeys(response.getKeysList()))
                        .orElseGet(() ->
                                "failed: " + result.failure().orElseThrow().getMessage());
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
