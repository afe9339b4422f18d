package io.argosy.broker.log.search;

import io.argosy.broker.state.message.MessageScan;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects search results until a page is full. */
final class PageOfMessages {

    /** The size limit of a page. The last message may exceed it. */
    static final long BYTES_MAX = 8 << 20;

    private final Query query;
    private final List<Found> found = new ArrayList<>();
    private final MessageScan scan = new MessageScan();
    private long bytes;
    private Optional<Position> last = Optional.empty();

    PageOfMessages(Query query) {
        this.query = query;
    }

    boolean isFull() {
        return found.size() >= query.limit() || bytes >= BYTES_MAX;
    }

    boolean isEmpty() {
        return found.isEmpty();
    }

    /** Adds the message if it is within the query's time range and matches the query's filter. */
    void add(Found message, Position position) {
        last = Optional.of(position);
        if (message.storedMillis() >= query.fromMillis()
                && message.storedMillis() < query.toMillis()
                && (query.filter().isAll()
                        || (scan.scan(message.bytes()) && query.filter().matches(scan)))) {
            found.add(message);
            bytes += message.bytes().remaining();
        }
    }

    /**
     * Builds the page.
     *
     * @param rest the position at which to resume, if the search stopped before the page was full
     */
    MessageSearch.Page end(Optional<Position> rest, long readBytes, long diskBytes) {
        Optional<Position> next = isFull() ? last : rest;
        return new MessageSearch.Page(found, next.map(Position::toString).orElse(""), readBytes, diskBytes, "");
    }
}
