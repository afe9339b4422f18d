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
     * @param fanOut selects the broker groups, receives warnings, and records whether the result is incomplete
     * @throws CommandFailure if there is no result
     */
    R run(ClusterConnectionConfig cluster, BrokerGroupFanOut fanOut);

    /** A query that sends only admin requests. */
    interface Admin<R extends QueryResult> extends ClusterQuery<R> {
        R run(AdminClient admin, BrokerGroupFanOut fanOut);

        @Override
        default R run(ClusterConnectionConfig cluster, BrokerGroupFanOut fanOut) {
            try (AdminClient admin = cluster.openAdminClient()) {
                return run(admin, fanOut);
            }
        }
    }
}
