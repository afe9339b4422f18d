package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.health.GroupStatsSample;
import io.argosy.admin.query.DescribeCurrentUser;
import io.argosy.admin.query.ListGroups;
import io.argosy.admin.query.ListTopics;
import io.argosy.console.CachedClusterSnapshot.Status;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Restricts the console's cached cluster snapshot to what one user may see. To learn what that is, it lists topics and
 * consumer groups with the user's credentials, so the brokers apply the user's permissions. It ignores the listings of
 * a broker group with outdated permissions, because a name in them would reveal the data of all broker groups.
 */
final class UserSnapshotFilter implements Supplier<CachedClusterSnapshot> {

    private record Visible(
            Status status,
            List<ListTopics.Row> topics,
            Map<String, List<GroupStatsSample>> groups,
            MissingData missing) {}

    private final ClusterPoller poller;
    private final CachedQuery<Visible> visible;

    /** @param reader runs queries as the user */
    UserSnapshotFilter(ClusterPoller poller, ClusterQueryRunner reader, LongSupplier nanoClock) {
        this.poller = poller;
        this.visible = new CachedQuery<>(() -> queryVisible(new PageQueries(reader)), nanoClock);
    }

    @Override
    public CachedClusterSnapshot get() {
        CachedClusterSnapshot all = poller.snapshot();
        if (all.clusterStatus().isEmpty()) {
            return all;
        }
        if (all.clusterDown()) {
            // No broker is available to check the user's permissions, so show nothing.
            return all.restrictedTo(Status.HIDDEN, List.of(), Map.of(), MissingData.NONE);
        }
        try {
            Visible own = visible.get();
            return all.restrictedTo(own.status, own.topics, own.groups, own.missing);
        } catch (CommandFailure e) {
            return CachedClusterSnapshot.EMPTY.withStaleReason(e.getMessage(), false);
        }
    }

    private static Visible queryVisible(PageQueries queries) {
        Status status = Status.of(queries.report(ClusterPoller.STATUS_QUERY));
        List<String> outdated = status.groups().size() > 1
                ? queries.report(new DescribeCurrentUser()).outdatedBrokerGroups()
                : List.of();
        List<ListTopics.Row> topics = queries.report(new ListTopics()).items().stream()
                .filter(row -> !outdated.contains(row.brokerGroup()))
                .toList();
        Map<String, List<GroupStatsSample>> groups = queries.report(new ListGroups()).items().stream()
                .filter(row -> !outdated.contains(row.brokerGroup()))
                .collect(Collectors.groupingBy(GroupStatsSample::name));
        MissingData missing = queries.missing();
        for (String name : outdated) {
            missing = missing.plus(new MissingData(
                    List.of(name), "warning: broker group " + name + " was skipped: its permissions are outdated"));
        }
        return new Visible(status, topics, groups, missing);
    }
}
