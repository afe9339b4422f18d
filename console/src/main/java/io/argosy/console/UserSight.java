package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.health.GroupRow;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.admin.query.ListGroups;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.Listing;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Filters the cluster snapshot to what one user may see. The cluster decides this: lists queried as the user contain
 * only the resources that the user may describe.
 */
final class UserSight implements Supplier<Known> {

    private final Watcher watcher;
    private final Lately<DescribeCluster.Result> cluster;
    private final Lately<Listing<ListTopics.Row>> topics;
    private final Lately<Listing<GroupRow>> groups;

    /**
     * Creates a filtered view.
     *
     * @param reader runs queries as the user
     */
    UserSight(Watcher watcher, ClusterReader reader, LongSupplier nanoClock) {
        this.watcher = watcher;
        this.cluster = new Lately<>(reader, Watcher.STATUS, nanoClock);
        this.topics = new Lately<>(reader, new ListTopics(), nanoClock);
        this.groups = new Lately<>(reader, new ListGroups(), nanoClock);
    }

    @Override
    public Known get() {
        Known all = watcher.known();
        if (all.cluster().isEmpty()) {
            return all;
        }
        if (all.down()) {
            // No broker is available to check the user's permissions, so show nothing.
            return all.only(Known.Status.HIDDEN, Set.of(), Set.of());
        }
        try {
            return all.only(
                    Known.Status.of(cluster.get()),
                    topics.get().items().stream().map(row -> row.topic().name()).collect(Collectors.toSet()),
                    groups.get().items().stream().map(GroupRow::name).collect(Collectors.toSet()));
        } catch (CommandFailure e) {
            return Known.NOTHING.withProblem(e.getMessage(), false);
        }
    }
}
