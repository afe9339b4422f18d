package io.argosy.broker.leader.leases;

import java.util.NavigableMap;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The messages of one queue that wait for redelivery, and whose next attempt is the last. It is built again when the consumer
 * group's limit has changed. Event loop only.
 */
final class LastAttemptIndex {

    private final Supplier<Stream<UnackedRange>> waitingMessages;
    private final NavigableMap<Long, UnackedRange> byOffset = new TreeMap<>();

    /** The limit of the last query. */
    private OptionalInt attemptsMax = OptionalInt.empty();

    LastAttemptIndex(Supplier<Stream<UnackedRange>> waitingMessages) {
        this.waitingMessages = waitingMessages;
    }

    /** Ignores a message that has more than one attempt left. */
    void add(UnackedRange waiting) {
        if (attemptsMax.isPresent() && waiting.lease.attempt() + 1 >= attemptsMax.getAsInt()) {
            byOffset.put(waiting.offset, waiting);
        }
    }

    void remove(UnackedRange waiting) {
        byOffset.remove(waiting.offset);
    }

    /** Returns a live view by offset. */
    NavigableMap<Long, UnackedRange> under(OptionalInt limit) {
        if (!limit.equals(attemptsMax)) {
            attemptsMax = limit;
            byOffset.clear();
            waitingMessages.get().forEach(this::add);
        }
        return byOffset;
    }
}
