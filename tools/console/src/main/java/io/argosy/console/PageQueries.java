package io.argosy.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.query.ClusterQuery;
import io.argosy.admin.query.QueryResult;

/** Runs the queries of one page request, and records which broker groups their results lack. Not thread-safe. */
final class PageQueries {

    private final ClusterQueryRunner runner;
    private MissingData missing = MissingData.NONE;

    PageQueries(ClusterQueryRunner runner) {
        this.runner = runner;
    }

    <R extends QueryResult> ClusterQueryRunner.Response<R> runQuery(ClusterQuery<R> query) {
        return recorded(runner.runQuery(query));
    }

    <R extends QueryResult> R report(ClusterQuery<R> query) {
        return runQuery(query).report();
    }

    <R extends QueryResult> R report(CachedQuery<ClusterQueryRunner.Response<R>> query) {
        return recorded(query.get()).report();
    }

    JsonNode json(ClusterQuery<?> query) {
        return recorded(runner.runQueryAsJson(query)).report();
    }

    MissingData missing() {
        return missing;
    }

    private <R> ClusterQueryRunner.Response<R> recorded(ClusterQueryRunner.Response<R> response) {
        missing = missing.plus(MissingData.of(response));
        return response;
    }
}
