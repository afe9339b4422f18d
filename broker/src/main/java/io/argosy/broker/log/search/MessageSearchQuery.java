package io.argosy.broker.log.search;

import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.queue.IsolationLevel;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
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
 * @param withHeldBack whether a listing, or an oldest-first search by key, continues behind open Kafka transactions
 */
public record MessageSearchQuery(
        String id,
        Set<Integer> topicIds,
        Optional<ByteBuffer> key,
        MessageFilter filter,
        long fromMillis,
        long toMillis,
        boolean newestFirst,
        int limit,
        String pageToken,
        boolean withHeldBack) {

    public MessageSearchQuery {
        topicIds = Set.copyOf(topicIds);
    }

    /** Creates a query with a text key, which is empty for none. */
    public MessageSearchQuery(
            String id,
            Set<Integer> topicIds,
            String key,
            MessageFilter filter,
            long fromMillis,
            long toMillis,
            boolean newestFirst,
            int limit,
            String pageToken) {
        this(
                id,
                topicIds,
                Optional.of(StandardCharsets.UTF_8.encode(key)).filter(ByteBuffer::hasRemaining),
                filter,
                fromMillis,
                toMillis,
                newestFirst,
                limit,
                pageToken,
                false);
    }

    /** Returns the level that decides where a listing ends. No search shows uncommitted records. */
    IsolationLevel isolation() {
        return withHeldBack ? IsolationLevel.READ_UNCOMMITTED : IsolationLevel.READ_COMMITTED;
    }

    /** Returns the topic of a query that lists all messages of one topic instead of searching by message ID or key. */
    int topicId() {
        return topicIds.iterator().next();
    }
}
