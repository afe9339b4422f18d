package io.argosy.broker.state.command;

import java.util.Comparator;

/**
 * A filter of a consumer group in a topic, which counts for some time after its last consumer left.
 *
 * @param sql a condition; else tags
 * @param usedMillis when a consumer had it last, since 1970; 0 in a command: it counts no longer
 */
public record KeptFilter(boolean sql, String expression, long usedMillis) {

    /** Whatever the time is: equal ones want the same. */
    public static final Comparator<KeptFilter> BY_EXPRESSION =
            Comparator.comparing(KeptFilter::sql).thenComparing(KeptFilter::expression);
}
