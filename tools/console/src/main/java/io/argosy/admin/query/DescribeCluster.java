package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.AdminClient.ReplicaResult;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.RetryingClusterClient;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.health.AdvertisedAddressCheck;
import io.argosy.admin.health.ClusterHealth;
import io.argosy.admin.health.ClusterSecretCheck;
import io.argosy.admin.health.HealthIssue;
import io.argosy.admin.health.ObservedReplica;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.Catchup;
import io.argosy.proto.v1.DamageReport;
import io.argosy.proto.v1.DescribeReplicaResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Collects the state of all replicas and the health issues of the cluster.
 *
 * @param checkConsumerGroups whether to check consumer groups and dead-letter queues too
 */
public record DescribeCluster(boolean checkConsumerGroups) implements ClusterQuery<DescribeCluster.Result> {

    /**
     * The status of all replicas, and the cluster's health issues.
     *
     * @param problem the permission error that limited the result to replica names and leaders; empty if there was none
     */
    public record Result(
            ClusterDescription cluster, List<ObservedReplica> observed, ClusterHealth health, String problem)
            implements QueryResult {
        public List<ReplicaRow> rows() {
            return observed.stream()
                    .map(replica -> new ReplicaRow(replica, observed))
                    .toList();
        }

        @Override
        public String kind() {
            return "ClusterStatus";
        }

        @Override
        public ObjectNode json() {
            ObjectNode body =
                    JsonDocuments.newObject().put("healthy", health.problems().isEmpty());
            health.problems().forEach(body.putArray("problems")::add);
            ArrayNode groups = body.putArray("groups");
            for (Group group : cluster.groups()) {
                var replicas =
                        rows().stream().filter(row -> row.observed.group().equals(group));
                groups.addObject()
                        .put("name", group.name())
                        .put("uuid", group.uuid())
                        .put("term", group.term())
                        .put(
                                "leaderId",
                                ObservedReplica.leaderId(group, observed).orElse(0))
                        .put("leaving", group.leaving())
                        .set("replicas", REPLICAS.toJsonArray(replicas.toList()));
            }
            health.notes().forEach(body.putArray("notes")::add);
            ArrayNode issues = body.putArray("troubles");
            health.issues().forEach(issue -> issues.add(issue.json()));
            if (!problem.isEmpty()) {
                body.put("lacks", problem);
            }
            return body;
        }
    }

    @Override
    public Result run(ClusterConnectionConfig config, BrokerGroupFanOut fanOut) {
        ClusterDescription cluster;
        try (RetryingClusterClient client = config.client()) {
            cluster = client.describe();
        }
        List<ObservedReplica> observed = replicasWithoutStatus(cluster.groups());
        List<HealthIssue> waiting = List.of();
        String problem = "";
        if (config.hasAdminCredentials()) {
            try (AdminClient admin = config.admin()) {
                try {
                    observed = queryReplicas(admin, cluster.groups());
                } catch (CommandFailure e) {
                    if (admin.hasClusterSecret() || !e.isRejected()) {
                        throw e;
                    }
                    problem = e.getMessage();
                    fanOut.printNote("only replica names and leaders are shown: " + problem);
                }
                waiting = StoredDataHealthCheck.issues(admin, observed, checkConsumerGroups);
            }
        } else {
            fanOut.printNote("only replica names and leaders are shown. To also see Raft terms, lag, disks, consumer"
                    + " groups and transactions, pass --secret-file or --user");
        }
        ClusterHealth health = ClusterHealth.of(cluster, observed)
                .withIssues(AdvertisedAddressCheck.issues(observed))
                .withIssues(waiting);
        return new Result(cluster, observed, health, problem);
    }

    private static List<ObservedReplica> replicasWithoutStatus(List<Group> groups) {
        return groups.stream()
                .flatMap(group -> group.replicas().stream()
                        .map(replica -> new ObservedReplica(
                                group, replica, Optional.empty(), replica.connected() ? "" : "not connected")))
                .toList();
    }

    /** Queries all replicas. Fails if none returns a status and at least one rejects the credentials. */
    private static List<ObservedReplica> queryReplicas(AdminClient admin, List<Group> groups) {
        List<ObservedReplica> observed = new ArrayList<>();
        List<CommandFailure> rejections = new ArrayList<>();
        var responses = admin.inParallel(groups, admin::describeEachReplica);
        for (int i = 0; i < groups.size(); i++) {
            Group group = groups.get(i);
            for (ReplicaResult<DescribeReplicaResponse> result :
                    responses.get(i).get()) {
                result.failure().filter(reason -> result.isRejected()).ifPresent(rejections::add);
                String problem = result.isRejected() && admin.hasClusterSecret()
                        ? ClusterSecretCheck.MISMATCH_TEXT + ", so it cannot join the cluster"
                                + ClusterSecretCheck.FIX_HINT
                        : result.failure().map(CommandFailure::getMessage).orElse("");
                observed.add(new ObservedReplica(group, result.replica(), result.response(), problem));
            }
        }
        if (!rejections.isEmpty()
                && observed.stream().allMatch(replica -> replica.status().isEmpty())) {
            throw rejections.get(0);
        }
        return observed;
    }

    /** @param allReplicas all replicas of the cluster, including this one */
    public record ReplicaRow(ObservedReplica observed, List<ObservedReplica> allReplicas) {

        <V> Optional<V> statusValue(Function<DescribeReplicaResponse, V> value) {
            return observed.status().map(value);
        }

        /**
         * Returns how many entries the replica's applied index is behind the highest commit index in its broker group.
         */
        public long lag(DescribeReplicaResponse status) {
            long commit = ObservedReplica.responses(observed.group(), allReplicas).stream()
                    .mapToLong(DescribeReplicaResponse::getCommitIndex)
                    .max()
                    .orElse(0);
            return Math.max(0, commit - status.getAppliedIndex());
        }

        String role() {
            // Brokers and the JSON output use the former names of these two roles.
            return observed.role(allReplicas).replace("STRANGER", "NON_MEMBER").replace("UNBORN", "UNINITIALIZED")
                    + (observed.group().leaving() ? ", draining" : "")
                    + (observed.isCorrupt() ? " DAMAGED" : "");
        }

        String diskStateText() {
            return statusValue(DescribeReplicaResponse::getDiskState)
                    .map(state -> state.isEmpty() ? "-" : state)
                    .orElse(observed.problem().isEmpty() ? "-" : "?");
        }
    }

    private static final OutputFields<Catchup> CATCHUP = new OutputFields<Catchup>()
            .json("what", Catchup::getWhat)
            .json("from", Catchup::getFromReplica)
            .json("doneBytes", Catchup::getDoneBytes)
            .json("totalBytes", Catchup::getTotalBytes);

    private static final OutputFields<DamageReport> DAMAGE = new OutputFields<DamageReport>()
            .json("file", DamageReport::getFile)
            .json("fromIndex", DamageReport::getFromIndex)
            .json("toIndex", DamageReport::getToIndex)
            .json("detail", DamageReport::getDetail);

    /** The layout of columns that show "-" for a replica that did not respond. */
    private static final ColumnLayout STATUS_COLUMN = ColumnLayout.PLAIN.withPlaceholder("-");

    public static final OutputFields<ReplicaRow> REPLICAS = new OutputFields<ReplicaRow>()
            .column("REPLICA", row -> row.observed.name())
            .json("replicaId", row -> row.observed.replica().replicaId())
            .columnAndJson(
                    "CLIENT ADDRESS",
                    "clientAddress",
                    row -> row.observed.replica().clientAddress(),
                    ColumnLayout.PLAIN.dropOrder(6))
            .json("adminAddress", row -> row.observed.replica().adminAddress())
            .json("role", row -> row.observed.role(row.allReplicas))
            .column("ROLE", ReplicaRow::role)
            .json("problem", row -> row.observed.problem())
            .json("silentMillis", row -> row.observed.unresponsiveMillis(row.allReplicas))
            .columnAndJson(
                    "TERM",
                    "term",
                    row -> row.statusValue(DescribeReplicaResponse::getTerm),
                    STATUS_COLUMN.dropOrder(3))
            .json("firstIndex", row -> row.statusValue(DescribeReplicaResponse::getFirstIndex))
            .columnAndJson(
                    "LAST",
                    "lastIndex",
                    row -> row.statusValue(DescribeReplicaResponse::getLastIndex),
                    STATUS_COLUMN.dropOrder(2))
            .json("durableIndex", row -> row.statusValue(DescribeReplicaResponse::getDurableIndex))
            .columnAndJson(
                    "COMMIT",
                    "commitIndex",
                    row -> row.statusValue(DescribeReplicaResponse::getCommitIndex),
                    STATUS_COLUMN.dropOrder(1))
            .columnAndJson(
                    "APPLIED",
                    "appliedIndex",
                    row -> row.statusValue(DescribeReplicaResponse::getAppliedIndex),
                    STATUS_COLUMN.dropOrder(4))
            .column("LAG", row -> row.statusValue(row::lag), STATUS_COLUMN)
            .json("logBytes", row -> row.statusValue(DescribeReplicaResponse::getLogBytes))
            .column("LOG MIB", row -> row.statusValue(status -> status.getLogBytes() >> 20), STATUS_COLUMN.dropOrder(5))
            .json("disk", row -> row.statusValue(DescribeReplicaResponse::getDiskState))
            .json(
                    "diskFreeBytes",
                    row -> row.observed
                            .status()
                            .filter(status -> status.getDiskBytes() > 0)
                            .map(DescribeReplicaResponse::getDiskFreeBytes))
            .column("DISK", ReplicaRow::diskStateText)
            .json("uptimeMillis", row -> row.statusValue(DescribeReplicaResponse::getUptimeMillis))
            .json("clockAheadMillis", row -> row.statusValue(DescribeReplicaResponse::getClockAheadMillis))
            .json("argosy", row -> row.statusValue(DescribeReplicaResponse::getVersion))
            .json("hollow", row -> row.statusValue(DescribeReplicaResponse::getHollow))
            .json(
                    "catchup",
                    row -> row.observed
                            .status()
                            .filter(DescribeReplicaResponse::hasCatchup)
                            .map(status -> CATCHUP.json(status.getCatchup())))
            .json("damage", row -> row.statusValue(status -> DAMAGE.toJsonArray(status.getDamageList())));
}
