package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.ClusterQuery;
import io.argosy.admin.query.QueryResult;
import java.util.List;
import java.util.StringJoiner;

/** Runs queries of the admin library on the console's cluster. Thread-safe. */
public interface ClusterQueryRunner {

    /**
     * A query result with its completeness and warnings.
     *
     * @param complete whether every broker group responded
     * @param warnings the notes on the result, such as which broker group was skipped
     * @param missingBrokerGroups the broker groups whose data the result lacks
     */
    record Response<R>(R report, boolean complete, String warnings, List<String> missingBrokerGroups) {}

    /** @throws CommandFailure if there is no result */
    <R extends QueryResult> Response<R> runQuery(ClusterQuery<R> query);

    default <R extends QueryResult> R report(ClusterQuery<R> query) {
        return runQuery(query).report();
    }

    /** Runs a query, and returns its result as a JSON document that can be sent to the browser as is. */
    default Response<JsonNode> runQueryAsJson(ClusterQuery<?> query) {
        Response<? extends QueryResult> response = runQuery(query);
        return new Response<>(
                response.report.document(), response.complete, response.warnings, response.missingBrokerGroups);
    }

    static ClusterQueryRunner of(ClusterConnectionConfig cluster) {
        return new ClusterQueryRunner() {
            @Override
            public <R extends QueryResult> Response<R> runQuery(ClusterQuery<R> query) {
                StringJoiner warnings = new StringJoiner(System.lineSeparator());
                BrokerGroupFanOut fanOut = new BrokerGroupFanOut(warnings::add);
                try {
                    R report = query.run(cluster.asReadOnly(), fanOut);
                    return new Response<>(
                            report, fanOut.exitCode() == CliExitCodes.OK, warnings.toString(), fanOut.missingGroups());
                } catch (RuntimeException e) {
                    throw CommandFailure.from(e, cluster);
                }
            }
        };
    }
}
