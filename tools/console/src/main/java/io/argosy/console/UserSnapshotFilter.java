package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.health.GroupStatsSample;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.admin.query.ListGroups;
import io.argosy.admin.query.ListResult;
import io.argosy.admin.query.ListTopics;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Restricts the console's cached cluster snapshot to what one user may see. To learn what that is, it lists topics and
 * consumer groups with the user's credentials, so the brokers apply the user's permissions.
 */
final class UserSnapshotFilter implements Supplier<CachedClusterSnapshot> {

    private final ClusterPoller poller;
    private final CachedQuery<DescribeCluster.Result> clusterQuery;
    private final CachedQuery<ListResult<ListTopics.Row>> topicsQuery;
    private final CachedQuery<ListResult<GroupStatsSample>> groupsQuery;

    /** @param reader runs queries as the user */
    UserSnapshotFilter(ClusterPoller poller, ClusterQueryRunner reader, LongSupplier nanoClock) {
        this.poller = poller;
        this.clusterQuery = new CachedQuery<>(reader, ClusterPoller.STATUS_QUERY, nanoClock);
        this.topicsQuery = new CachedQuery<>(reader, new ListTopics(), nanoClock);
        this.groupsQuery = new CachedQuery<>(reader, new ListGroups(), nanoClock);
    }

    @Override
    public CachedClusterSnapshot get() {
        CachedClusterSnapshot all = poller.snapshot();
        if (all.clusterStatus().isEmpty()) {
            return all;
        }
        if (all.clusterDown()) {
            // No broker is available to check the user's permissions, so show nothing.
            return all.restrictedTo(CachedClusterSnapshot.Status.HIDDEN, List.of(), Set.of());
        }
        try {
            return all.restrictedTo(
                    CachedClusterSnapshot.Status.of(clusterQuery.get()),
                    topicsQuery.get().items(),
                    groupsQuery.get().items().stream()
                            .map(GroupStatsSample::name)
                            .collect(Collectors.toSet()));
        } catch (CommandFailure e) {
            return CachedClusterSnapshot.EMPTY.withStaleReason(e.getMessage(), false);
        }
    }
}
