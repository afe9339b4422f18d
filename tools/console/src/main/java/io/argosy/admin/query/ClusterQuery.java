package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;

/** A read-only operation on a cluster. Implementations are records of the operation's parameters. */
public interface ClusterQuery<R extends QueryResult> {

    /**
     * Opens the clients that the query needs, and runs it.
     *
     * @param each selects the broker groups, receives warnings, and records whether the result is incomplete
     * @throws CommandFailure if there is no result
     */
    R run(ClusterConnectionConfig cluster, BrokerGroupFanOut each);

    /** A query that sends only admin requests. */
    interface Admin<R extends QueryResult> extends ClusterQuery<R> {
        R run(AdminClient admin, BrokerGroupFanOut each);

        @Override
        default R run(ClusterConnectionConfig cluster, BrokerGroupFanOut each) {
            try (AdminClient admin = cluster.admin()) {
                return run(admin, each);
            }
        }
    }
}
