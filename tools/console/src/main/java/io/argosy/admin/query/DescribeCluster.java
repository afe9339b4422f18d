package io.argosy.admin.query;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.AdminClient.ReplicaResult;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.KnownOutages;
import io.argosy.admin.ParallelRequests;
import io.argosy.admin.RetryingClusterClient;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.admin.health.AdvertisedAddressCheck;
import io.argosy.admin.health.ClusterHealth;
import io.argosy.admin.health.ClusterSecretCheck;
import io.argosy.admin.health.HealthIssue;
import io.argosy.admin.health.Machines;
import io.argosy.admin.health.NameServerCheck;
import io.argosy.admin.health.ObservedReplica;
import io.argosy.admin.health.PlaintextReplication;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.proto.v1.Catchup;
import io.argosy.proto.v1.DamageReport;
import io.argosy.proto.v1.DescribeReplicaResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Collects the state of all replicas and the health issues of the cluster.
 *
 * @param checkConsumerGroups whether to check consumer groups and dead-letter queues too
 */
public record DescribeCluster(boolean checkConsumerGroups) implements ClusterQuery<DescribeCluster.Result> {

    /**
     * The status of all replicas, and the cluster's health issues.
     *
     * @param permissionError the permission error that limited the result to replica names and leaders; empty if there was none
     */
    public record Result(
            ClusterDescription cluster,
            List<ObservedReplica> observedReplicas,
            ClusterHealth health,
            String permissionError)
            implements QueryResult {
        public List<ReplicaRow> rows() {
            return observedReplicas.stream()
                    .map(replica -> new ReplicaRow(replica, observedReplicas))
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
                                ObservedReplica.leaderId(group, observedReplicas)
                                        .orElse(0))
                        .put("leaving", group.leaving())
                        .set("replicas", REPLICA_FIELDS.toJsonArray(replicas.toList()));
            }
            body.set("machines", Machines.FIELDS.toJsonArray(new Machines(observedReplicas).rows()));
            health.notes().forEach(body.putArray("notes")::add);
            ArrayNode issues = body.putArray("troubles");
            health.issues().forEach(issue -> issues.add(issue.json()));
            if (!permissionError.isEmpty()) {
                body.put("lacks", permissionError);
            }
            return body;
        }
    }

    @Override
    public Result run(ClusterConnectionConfig config, BrokerGroupFanOut fanOut) {
        ClusterDescription cluster;
        try (RetryingClusterClient client = config.client()) {
            ClusterDescription described = client.describe();
            cluster = new ClusterDescription(KnownOutages.mark(config, described.groups()), described.refused());
        }
        List<ObservedReplica> observed = replicasWithoutStatus(cluster.groups());
        List<HealthIssue> waiting = List.of();
        String problem = "";
        if (config.hasAdminCredentials()) {
            try (AdminClient admin = config.openAdminClient()) {
                try {
                    observed = queryReplicas(admin, cluster.groups());
                } catch (CommandFailure e) {
                    if (admin.hasClusterSecret() || !e.isRejected()) {
                        throw e;
                    }
                    problem = e.getMessage();
                    fanOut.printNote("only replica names and leaders are shown: " + problem);
                }
                waiting = StoredDataHealthCheck.issues(admin, cluster.groups(), observed, checkConsumerGroups);
            }
        } else {
            fanOut.printNote("only replica names and leaders are shown. To also see Raft terms, lag, disks, consumer"
                    + " groups and transactions, pass --secret-file or --user");
        }
        Set<String> missingAtEndpoint = new NameServerCheck(observed).brokerGroupsMissingAtEndpoint();
        cluster = withoutAbsentGroupsThatRun(cluster, missingAtEndpoint);
        if (!config.hasAdminCredentials() || !problem.isEmpty()) {
            List<Group> groups =
                    ParallelRequests.start(cluster.groups(), group -> withLeaderFromReplicas(config, group)).stream()
                            .map(Supplier::get)
                            .toList();
            List<Group> described = cluster.groups();
            groups.stream()
                    .filter(group -> !described.contains(group))
                    .forEach(group -> missingAtEndpoint.add(group.name()));
            cluster = new ClusterDescription(groups, cluster.refused());
            observed = replicasWithoutStatus(groups);
        }
        ClusterHealth health = ClusterHealth.of(cluster, observed)
                .withIssues(AdvertisedAddressCheck.findIssues(observed))
                .withIssues(waiting);
        if (!missingAtEndpoint.isEmpty()) {
            health = health.withIssues(List.of(NameServerCheck.endpointIssue(config.endpoints(), missingAtEndpoint)));
        }
        return new Result(cluster, observed, health, problem);
    }

    /** A broker group that another name server lists as available has no outage. */
    private static ClusterDescription withoutAbsentGroupsThatRun(ClusterDescription cluster, Set<String> running) {
        List<Group> groups = cluster.groups().stream()
                .filter(group -> !KnownOutages.isAbsent(group) || !running.contains(group.name()))
                .toList();
        return new ClusterDescription(groups, cluster.refused());
    }

    /**
     * Asks the client ports of a broker group that has no leader at the endpoint, because a name server can lack its
     * registrations. Returns the argument unless they report a leader.
     */
    private static Group withLeaderFromReplicas(ClusterConnectionConfig config, Group group) {
        if (group.leaderId().isPresent() || KnownOutages.isAbsent(group)) {
            return group;
        }
        String addresses = group.replicas().stream().map(Replica::clientAddress).collect(Collectors.joining(","));
        try (RetryingClusterClient client = config.withEndpoints(addresses).client()) {
            return client.requestOnce(asked -> asked.describeCluster(config.probeTimeout())).groups().stream()
                    .filter(own ->
                            own.uuid().equals(group.uuid()) && own.leaderId().isPresent())
                    .findFirst()
                    .orElse(group);
        } catch (ArgosyException e) {
            return group; // Replicas without a leader can refuse connections.
        }
    }

    private static List<ObservedReplica> replicasWithoutStatus(List<Group> groups) {
        return groups.stream()
                .flatMap(group -> group.replicas().stream()
                        .map(replica -> new ObservedReplica(
                                group, replica, Optional.empty(), replica.connected() ? "" : "not connected", false)))
                .toList();
    }

    /** Queries all replicas. Fails if none returns a status and at least one rejects the credentials. */
    public static List<ObservedReplica> queryReplicas(AdminClient admin, List<Group> groups) {
        List<ObservedReplica> observed = new ArrayList<>();
        List<CommandFailure> rejections = new ArrayList<>();
        var responses = admin.requestInParallel(groups, admin::describeEachReplica);
        for (int i = 0; i < groups.size(); i++) {
            Group group = groups.get(i);
            for (ReplicaResult<DescribeReplicaResponse> result :
                    responses.get(i).get()) {
                if (result.isRejected()) {
                    result.failure().ifPresent(rejections::add);
                }
                boolean rejectsSecret = result.isRejected() && admin.hasClusterSecret();
                String problem = rejectsSecret
                        ? ClusterSecretCheck.MISMATCH_TEXT + ", so it cannot join the cluster"
                                + ClusterSecretCheck.FIX_HINT
                        : result.failure().map(CommandFailure::getMessage).orElse("");
                observed.add(new ObservedReplica(group, result.replica(), result.response(), problem, rejectsSecret));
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

        <V> Optional<V> replicaStatusField(Function<DescribeReplicaResponse, V> value) {
            return observed.status().map(value);
        }

        /**
         * Returns how many entries the replica's applied index is behind the highest commit index in its broker group.
         */
        public long lag(DescribeReplicaResponse status) {
            long commit = ObservedReplica.statusResponsesOf(observed.group(), allReplicas).stream()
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
            return replicaStatusField(DescribeReplicaResponse::getDiskState)
                    .map(state -> state.isEmpty() ? "-" : state)
                    .orElse(observed.queryError().isEmpty() ? "-" : "?");
        }
    }

    private static final OutputFields<Catchup> CATCH_UP_FIELDS = new OutputFields<Catchup>()
            .json("what", Catchup::getWhat)
            .json("from", Catchup::getFromReplica)
            .json("doneBytes", Catchup::getDoneBytes)
            .json("totalBytes", Catchup::getTotalBytes);

    private static final OutputFields<DamageReport> CORRUPTION_FIELDS = new OutputFields<DamageReport>()
            .json("file", DamageReport::getFile)
            .json("fromIndex", DamageReport::getFromIndex)
            .json("toIndex", DamageReport::getToIndex)
            .json("detail", DamageReport::getDetail);

    /** The layout of columns that show "-" for a replica that did not respond. */
    private static final ColumnLayout STATUS_COLUMN = ColumnLayout.PLAIN.withPlaceholder("-");

    public static final OutputFields<ReplicaRow> REPLICA_FIELDS = new OutputFields<ReplicaRow>()
            .column("REPLICA", row -> row.observed.name())
            .json("replicaId", row -> row.observed.replica().replicaId())
            .columnAndJson(
                    "CLIENT ADDRESS",
                    "clientAddress",
                    row -> row.observed.replica().clientAddress(),
                    ColumnLayout.PLAIN.withHideOrder(6))
            .json("adminAddress", row -> row.observed.replica().adminAddress())
            .json("role", row -> row.observed.role(row.allReplicas))
            .column("ROLE", ReplicaRow::role)
            .json("problem", row -> row.observed.queryError())
            .json("silentMillis", row -> row.observed.unresponsiveMillis(row.allReplicas))
            .columnAndJson(
                    "TERM",
                    "term",
                    row -> row.replicaStatusField(DescribeReplicaResponse::getTerm),
                    STATUS_COLUMN.withHideOrder(3))
            .json("firstIndex", row -> row.replicaStatusField(DescribeReplicaResponse::getFirstIndex))
            .columnAndJson(
                    "LAST",
                    "lastIndex",
                    row -> row.replicaStatusField(DescribeReplicaResponse::getLastIndex),
                    STATUS_COLUMN.withHideOrder(2))
            .json("durableIndex", row -> row.replicaStatusField(DescribeReplicaResponse::getDurableIndex))
            .columnAndJson(
                    "COMMIT",
                    "commitIndex",
                    row -> row.replicaStatusField(DescribeReplicaResponse::getCommitIndex),
                    STATUS_COLUMN.withHideOrder(1))
            .columnAndJson(
                    "APPLIED",
                    "appliedIndex",
                    row -> row.replicaStatusField(DescribeReplicaResponse::getAppliedIndex),
                    STATUS_COLUMN.withHideOrder(4))
            .column("LAG", row -> row.replicaStatusField(row::lag), STATUS_COLUMN)
            .json("logBytes", row -> row.replicaStatusField(DescribeReplicaResponse::getLogBytes))
            .column(
                    "LOG MIB",
                    row -> row.replicaStatusField(status -> status.getLogBytes() >> 20),
                    STATUS_COLUMN.withHideOrder(5))
            .json("historyBytes", row -> row.replicaStatusField(DescribeReplicaResponse::getHistoryBytes))
            .column(
                    "HISTORY MIB",
                    row -> row.observed
                            .status()
                            .filter(status -> status.getHistoryBytes() > 0)
                            .map(status -> status.getHistoryBytes() >> 20),
                    ColumnLayout.SPARSE.withHideOrder(5))
            .json("plaintextAllowed", row -> row.replicaStatusField(PlaintextReplication::isAllowed))
            .json("plaintextPeers", row -> row.replicaStatusField(PlaintextReplication::peerCount))
            .json("missingHistoryFiles", row -> row.replicaStatusField(DescribeReplicaResponse::getMissingHistoryFiles))
            .json(
                    "retainedBytes",
                    row -> row.observed
                            .status()
                            .filter(DescribeReplicaResponse::hasRetainedBytes)
                            .map(DescribeReplicaResponse::getRetainedBytes))
            .column(
                    "RETAINED MIB",
                    row -> row.observed
                            .status()
                            .map(status -> status.getRetainedBytes() >> 20)
                            .filter(mebibytes -> mebibytes > 0),
                    ColumnLayout.SPARSE.withHideOrder(6))
            .json("disk", row -> row.replicaStatusField(DescribeReplicaResponse::getDiskState))
            .json(
                    "diskFreeBytes",
                    row -> row.observed
                            .status()
                            .filter(status -> status.getDiskBytes() > 0)
                            .map(DescribeReplicaResponse::getDiskFreeBytes))
            .column("DISK", ReplicaRow::diskStateText)
            .json("uptimeMillis", row -> row.replicaStatusField(DescribeReplicaResponse::getUptimeMillis))
            .json("clockAheadMillis", row -> row.replicaStatusField(DescribeReplicaResponse::getClockAheadMillis))
            .json("argosy", row -> row.replicaStatusField(DescribeReplicaResponse::getVersion))
            .json("hollow", row -> row.replicaStatusField(DescribeReplicaResponse::getHollow))
            .json(
                    "catchup",
                    row -> row.observed
                            .status()
                            .filter(DescribeReplicaResponse::hasCatchup)
                            .map(status -> CATCH_UP_FIELDS.json(status.getCatchup())))
            .json(
                    "damage",
                    row -> row.replicaStatusField(status -> CORRUPTION_FIELDS.toJsonArray(status.getDamageList())));
}
