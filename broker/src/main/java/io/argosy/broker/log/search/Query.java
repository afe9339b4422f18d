package io.argosy.broker.log.search;

import io.argosy.broker.state.filter.Filter;
import java.util.Set;

/**
 * What somebody looks for.
 *
 * @param id of one message; else empty
 * @param topicIds where to look, unless there is an id; without a key, one topic
 * @param key empty for all messages of the topic
 * @param filter what else must hold
 * @param fromMillis the first time at which it may have come
 * @param toMillis the first time at which it may not
 * @param limit at most so many at once
 * @param next from the page before this one; empty at first
 */
public record Query(
        String id,
        Set<Integer> topicIds,
        String key,
        Filter filter,
        long fromMillis,
        long toMillis,
        boolean newestFirst,
        int limit,
        String next) {

    public Query {
        topicIds = Set.copyOf(topicIds);
    }

    /** Of a query for all messages of a topic. */
    int topicId() {
        return topicIds.iterator().next();
    }
}
