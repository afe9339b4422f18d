package io.argosy.broker.log.search;

import io.argosy.broker.state.message.MessageScan;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Takes what a search finds until there is enough for one answer. */
final class PageOfMessages {

    /** There may be one message more. */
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

    /** Takes the message if it came in the time that is asked for, and the filter wants it. */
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

    /** @param rest where to go on if the search was broken off before the page was full */
    MessageSearch.Page end(Optional<Position> rest, long readBytes, long diskBytes) {
        Optional<Position> next = isFull() ? last : rest;
        return new MessageSearch.Page(found, next.map(Position::toString).orElse(""), readBytes, diskBytes, "");
    }
}
