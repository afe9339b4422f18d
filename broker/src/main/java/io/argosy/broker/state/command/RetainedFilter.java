package io.argosy.broker.state.command;

import java.util.Comparator;

/**
 * A consumer group's filter for a topic, which still applies for some time after its last consumer left.
 *
 * @param sql true for a SQL92 expression, false for a tag expression
 * @param lastUsedMillis when a consumer last used the filter, in epoch milliseconds; 0 in a command removes the filter
 */
public record RetainedFilter(boolean sql, String expression, long lastUsedMillis) {

    /** Compares filters by type and expression, ignoring when they were last used. */
    public static final Comparator<RetainedFilter> BY_EXPRESSION =
            Comparator.comparing(RetainedFilter::sql).thenComparing(RetainedFilter::expression);
}
