package io.argosy.broker.log.search;

import io.argosy.broker.state.filter.MessageFilter;
import java.util.Set;

/**
 * The criteria of a message search.
 *
 * @param id the message ID, or empty
 * @param topicIds the topics to search unless an ID is given; exactly one topic if there is no key
 * @param key the message key, or empty for all messages of the topic
 * @param filter an additional tag or SQL filter
 * @param fromMillis the start of the store time range, inclusive
 * @param toMillis the end of the store time range, exclusive
 * @param limit the maximum number of messages per page
 * @param pageToken the continuation token from the previous page; empty for the first page
 */
public record MessageSearchQuery(
        String id,
        Set<Integer> topicIds,
        String key,
        MessageFilter filter,
        long fromMillis,
        long toMillis,
        boolean newestFirst,
        int limit,
        String pageToken) {

    public MessageSearchQuery {
        topicIds = Set.copyOf(topicIds);
    }

    /** Returns the topic of a query that lists all messages of one topic instead of searching by message ID or key. */
    int topicId() {
        return topicIds.iterator().next();
    }
}
