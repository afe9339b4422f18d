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
 * @param withGroups whether to check consumer groups and dead-letter queues too
 */
public record DescribeCluster(boolean withGroups) implements ClusterQuery<DescribeCluster.Result> {

    /**
     * The status of all replicas, and the cluster's health issues.
     *
     * @param lacks the permission error that limited the result to replica names and leaders; empty if there was none
     */
    public record Result(ClusterDescription cluster, List<ObservedReplica> seen, ClusterHealth health, String lacks)
            implements QueryResult {
        public List<ReplicaRow> rows() {
            return seen.stream().map(each -> new ReplicaRow(each, seen)).toList();
        }

        @Override
        public String kind() {
            return "ClusterStatus";
        }

        @Override
        public ObjectNode json() {
            ObjectNode body =
                    JsonDocuments.object().put("healthy", health.problems().isEmpty());
            health.problems().forEach(body.putArray("problems")::add);
            ArrayNode groups = body.putArray("groups");
            for (Group group : cluster.groups()) {
                var replicas = rows().stream().filter(row -> row.each.group().equals(group));
                groups.addObject()
                        .put("name", group.name())
                        .put("uuid", group.uuid())
                        .put("term", group.term())
                        .put("leaderId", ObservedReplica.leaderId(group, seen).orElse(0))
                        .put("leaving", group.leaving())
                        .set("replicas", REPLICAS.array(replicas.toList()));
            }
            health.notes().forEach(body.putArray("notes")::add);
            ArrayNode issues = body.putArray("troubles");
            health.troubles().forEach(issue -> issues.add(issue.json()));
            if (!lacks.isEmpty()) {
                body.put("lacks", lacks);
            }
            return body;
        }
    }

    @Override
    public Result run(ClusterConnectionConfig access, BrokerGroupFanOut each) {
        ClusterDescription cluster;
        try (RetryingClusterClient client = access.client()) {
            cluster = client.describe();
        }
        List<ObservedReplica> seen = names(cluster.groups());
        List<HealthIssue> waiting = List.of();
        String lacks = "";
        if (access.isOperator()) {
            try (AdminClient admin = access.admin()) {
                try {
                    seen = ask(admin, cluster.groups());
                } catch (CommandFailure e) {
                    if (admin.hasSecret() || !e.isRejected()) {
                        throw e;
                    }
                    lacks = e.getMessage();
                    each.say("only replica names and leaders are shown: " + lacks);
                }
                waiting = StoredDataHealthCheck.issues(admin, seen, withGroups);
            }
        } else {
            each.say("only replica names and leaders are shown. To also see Raft terms, lag, disks, consumer"
                    + " groups and transactions, pass --secret-file or --user");
        }
        ClusterHealth health = ClusterHealth.of(cluster, seen)
                .and(AdvertisedAddressCheck.issues(seen))
                .and(waiting);
        return new Result(cluster, seen, health, lacks);
    }

    private static List<ObservedReplica> names(List<Group> groups) {
        return groups.stream()
                .flatMap(group -> group.replicas().stream()
                        .map(replica -> new ObservedReplica(
                                group, replica, Optional.empty(), replica.connected() ? "" : "not connected")))
                .toList();
    }

    /** Queries all replicas. Fails if none returns a status and at least one rejects the credentials. */
    private static List<ObservedReplica> ask(AdminClient admin, List<Group> groups) {
        List<ObservedReplica> seen = new ArrayList<>();
        List<CommandFailure> rejections = new ArrayList<>();
        var answers = admin.inParallel(groups, admin::describeEach);
        for (int i = 0; i < groups.size(); i++) {
            Group group = groups.get(i);
            for (ReplicaResult<DescribeReplicaResponse> said : answers.get(i).get()) {
                said.failure().filter(why -> said.rejected()).ifPresent(rejections::add);
                String problem = said.rejected() && admin.hasSecret()
                        ? ClusterSecretCheck.DIFFERS + ", so it cannot join the cluster" + ClusterSecretCheck.CORRECT
                        : said.failure().map(CommandFailure::getMessage).orElse("");
                seen.add(new ObservedReplica(group, said.replica(), said.answer(), problem));
            }
        }
        if (!rejections.isEmpty() && seen.stream().allMatch(each -> each.own().isEmpty())) {
            throw rejections.get(0);
        }
        return seen;
    }

    /**
     * The table row of one replica.
     *
     * @param all all replicas of the cluster, including this one
     */
    public record ReplicaRow(ObservedReplica each, List<ObservedReplica> all) {

        <V> Optional<V> own(Function<DescribeReplicaResponse, V> value) {
            return each.own().map(value);
        }

        /**
         * Returns how many entries the replica's applied index is behind the highest commit index in its broker group.
         */
        public long lag(DescribeReplicaResponse own) {
            long commit = ObservedReplica.answers(each.group(), all).stream()
                    .mapToLong(DescribeReplicaResponse::getCommitIndex)
                    .max()
                    .orElse(0);
            return Math.max(0, commit - own.getAppliedIndex());
        }

        String role() {
            // Brokers and the JSON output use the former names of these two roles.
            return each.role(all).replace("STRANGER", "NON_MEMBER").replace("UNBORN", "UNINITIALIZED")
                    + (each.group().leaving() ? ", draining" : "")
                    + (each.isCorrupt() ? " DAMAGED" : "");
        }

        String disk() {
            return own(DescribeReplicaResponse::getDiskState)
                    .map(state -> state.isEmpty() ? "-" : state)
                    .orElse(each.problem().isEmpty() ? "-" : "?");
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
    private static final ColumnLayout OWN = ColumnLayout.PLAIN.orElse("-");

    public static final OutputFields<ReplicaRow> REPLICAS = new OutputFields<ReplicaRow>()
            .column("REPLICA", row -> row.each.name())
            .json("replicaId", row -> row.each.replica().replicaId())
            .both(
                    "CLIENT ADDRESS",
                    "clientAddress",
                    row -> row.each.replica().clientAddress(),
                    ColumnLayout.PLAIN.leftOut(6))
            .json("adminAddress", row -> row.each.replica().adminAddress())
            .json("role", row -> row.each.role(row.all))
            .column("ROLE", ReplicaRow::role)
            .json("problem", row -> row.each.problem())
            .json("silentMillis", row -> row.each.silence(row.all))
            .both("TERM", "term", row -> row.own(DescribeReplicaResponse::getTerm), OWN.leftOut(3))
            .json("firstIndex", row -> row.own(DescribeReplicaResponse::getFirstIndex))
            .both("LAST", "lastIndex", row -> row.own(DescribeReplicaResponse::getLastIndex), OWN.leftOut(2))
            .json("durableIndex", row -> row.own(DescribeReplicaResponse::getDurableIndex))
            .both("COMMIT", "commitIndex", row -> row.own(DescribeReplicaResponse::getCommitIndex), OWN.leftOut(1))
            .both("APPLIED", "appliedIndex", row -> row.own(DescribeReplicaResponse::getAppliedIndex), OWN.leftOut(4))
            .column("LAG", row -> row.own(row::lag), OWN)
            .json("logBytes", row -> row.own(DescribeReplicaResponse::getLogBytes))
            .column("LOG MIB", row -> row.own(own -> own.getLogBytes() >> 20), OWN.leftOut(5))
            .json("disk", row -> row.own(DescribeReplicaResponse::getDiskState))
            .json(
                    "diskFreeBytes",
                    row -> row.each
                            .own()
                            .filter(own -> own.getDiskBytes() > 0)
                            .map(DescribeReplicaResponse::getDiskFreeBytes))
            .column("DISK", ReplicaRow::disk)
            .json("uptimeMillis", row -> row.own(DescribeReplicaResponse::getUptimeMillis))
            .json("clockAheadMillis", row -> row.own(DescribeReplicaResponse::getClockAheadMillis))
            .json("argosy", row -> row.own(DescribeReplicaResponse::getVersion))
            .json("hollow", row -> row.own(DescribeReplicaResponse::getHollow))
            .json(
                    "catchup",
                    row -> row.each
                            .own()
                            .filter(DescribeReplicaResponse::hasCatchup)
                            .map(own -> CATCHUP.json(own.getCatchup())))
            .json("damage", row -> row.own(own -> DAMAGE.array(own.getDamageList())));
}
