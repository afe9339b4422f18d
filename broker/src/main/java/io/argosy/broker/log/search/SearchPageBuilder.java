package io.argosy.broker.log.search;

import io.argosy.broker.state.message.ProtoMessageValidator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects search results until a page is full. */
final class SearchPageBuilder {

    /** The limit on the total size of the messages in one page of search results. The last message may exceed it. */
    static final long BYTES_MAX = 8 << 20;

    private final MessageSearchQuery query;
    private final OffloadedScope scope;
    private final List<MessageSearchHit> hits = new ArrayList<>();
    private final ProtoMessageValidator validator = new ProtoMessageValidator();
    private long bytes;
    private Optional<SearchPosition> lastPosition = Optional.empty();

    SearchPageBuilder(MessageSearchQuery query, OffloadedScope scope) {
        this.query = query;
        this.scope = scope;
    }

    boolean isFull() {
        return hits.size() >= query.limit() || bytes >= BYTES_MAX;
    }

    boolean isEmpty() {
        return hits.isEmpty();
    }

    /** Adds the message if it is within the query's time range and matches the query's filter. */
    void add(MessageSearchHit message, SearchPosition position) {
        lastPosition = Optional.of(position);
        if (message.storedMillis() >= query.fromMillis()
                && message.storedMillis() < query.toMillis()
                && (query.filter().matchesAll()
                        || (validator.scan(message.bytes()) && query.filter().matches(validator)))) {
            hits.add(message);
            bytes += message.bytes().remaining();
        }
    }

    /** {@code rest} is the position at which to resume if the search stopped before the page was full. */
    MessageSearch.Page build(Optional<SearchPosition> rest, long readBytes, long diskBytes) {
        Optional<SearchPosition> next = isFull() ? lastPosition : rest;
        return new MessageSearch.Page(
                hits,
                next.map(SearchPosition::toString).orElse(""),
                readBytes,
                diskBytes,
                "",
                scope.hasSkipped(),
                scope.hasPausedForDownload() && !isFull());
    }
}
