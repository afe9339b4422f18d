package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.ClusterAccess;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.ExitCodes;
import io.argosy.admin.query.Query;
import io.argosy.admin.query.Report;
import java.util.ArrayList;
import java.util.List;

/** Runs queries of the admin library on the console's cluster. Thread-safe. */
public interface ClusterReader {

    /**
     * A query result with its completeness and warnings.
     *
     * @param whole whether every broker group responded
     * @param warnings the notes on the result, such as which broker group was skipped
     */
    record Response<R>(R report, boolean whole, String warnings) {}

    /**
     * Runs a query.
     *
     * @throws CommandFailure if there is no result
     */
    <R extends Report> Response<R> read(Query<R> query);

    default <R extends Report> R report(Query<R> query) {
        return read(query).report();
    }

    /** Returns a result that goes to the browser unchanged. */
    default JsonNode json(Query<?> query) {
        return report(query).document();
    }

    static ClusterReader of(ClusterAccess cluster) {
        return new ClusterReader() {
            @Override
            public <R extends Report> Response<R> read(Query<R> query) {
                List<String> warnings = new ArrayList<>();
                EachBrokerGroup each = new EachBrokerGroup(warnings::add);
                try {
                    R report = query.run(cluster, each);
                    return new Response<>(
                            report, each.exitCode() == ExitCodes.OK, String.join(System.lineSeparator(), warnings));
                } catch (RuntimeException e) {
                    throw CommandFailure.from(e, cluster);
                }
            }
        };
    }
}
