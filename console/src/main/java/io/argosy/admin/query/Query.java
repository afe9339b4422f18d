package io.argosy.admin.query;

import io.argosy.admin.AdminClient;
import io.argosy.admin.ClusterAccess;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;

/** A read-only operation on a cluster. Implementations are records of the operation's parameters. */
public interface Query<R extends Report> {

    /**
     * Opens the clients that the query needs, and runs it.
     *
     * @param each selects the broker groups, receives warnings, and records whether the result is incomplete
     * @throws CommandFailure if there is no result
     */
    R run(ClusterAccess cluster, EachBrokerGroup each);

    /** A query that sends only admin requests. */
    interface Admin<R extends Report> extends Query<R> {
        R run(AdminClient admin, EachBrokerGroup each);

        @Override
        default R run(ClusterAccess cluster, EachBrokerGroup each) {
            try (AdminClient admin = cluster.admin()) {
                return run(admin, each);
            }
        }
    }
}
