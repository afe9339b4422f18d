package io.argosy.broker.log.search;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What happened to one message, and what has become of it.
 *
 * @param message as it was sent; empty if there is none with the id
 * @param events in the order of the log
 * @param fates of each consumer group, at each place where the message is
 * @param whole whether all of the log was looked at; else events may be missing
 * @param readBytes of log
 */
public record Life(Optional<ByteBuffer> message, List<Event> events, List<Fate> fates, boolean whole, long readBytes) {

    public Life {
        events = List.copyOf(events);
        fates = List.copyOf(fates);
    }

    /** Where it is, or was. Offset -1: it is in no queue, or is deleted. */
    public record Place(int topicId, int queueId, long offset) {

        static final long NONE = -1;
    }

    /** What can happen. */
    public enum What {
        STORED,
        /** Its client sent it twice; it is stored once. */
        SENT_AGAIN,
        WAITS_FOR_TIME,
        WAITS_FOR_COMMIT,
        CAME_DUE,
        COMMITTED,
        /** Or its transaction was rolled back. */
        WITHDRAWN,
        TAKEN,
        /** Its consumer has more time. */
        EXTENDED,
        /** It can be taken again from some time on. */
        RETURNED,
        ACKNOWLEDGED,
        DEAD_LETTER,
        SENT_BACK,
        /** The group went back: it gets the message again. */
        WENT_BACK,
        /** The group went on after it. */
        PASSED_OVER
    }

    /**
     * One step.
     *
     * @param millis the leader's clock
     * @param place where the message was
     * @param to where it went, if it became a dead letter or went back
     * @param group whose step it is; empty if it is none's
     * @param client that took the message
     * @param untilMillis when it comes, or may be taken again; 0 if that does not apply
     * @param failure what its consumer said of the attempt that failed; empty if it said nothing
     * @param last no attempt follows the one that failed
     * @param committedMillis by when a majority had it, if this replica knows that to within a second
     */
    public record Event(
            What what,
            long millis,
            long logIndex,
            long term,
            Place place,
            Optional<Place> to,
            String group,
            String client,
            int attempt,
            long untilMillis,
            String reason,
            String failure,
            boolean last,
            OptionalLong committedMillis) {

        Event committedBy(OptionalLong time) {
            return new Event(
                    what,
                    millis,
                    logIndex,
                    term,
                    place,
                    to,
                    group,
                    client,
                    attempt,
                    untilMillis,
                    reason,
                    failure,
                    last,
                    time);
        }

        /** Of one that was returned: it does not come again. */
        Event asLast() {
            return new Event(
                    what,
                    millis,
                    logIndex,
                    term,
                    place,
                    to,
                    group,
                    client,
                    attempt,
                    0,
                    reason,
                    failure,
                    true,
                    committedMillis);
        }
    }

    /** How a consumer group stands to it now. */
    public enum State {
        UNREAD,
        IN_WORK,
        /** It failed, and comes again. */
        COMES_AGAIN,
        DONE,
        /** No filter of the group wants it. */
        UNWANTED,
        PASSED_OVER,
        DEAD_LETTER
    }

    /**
     * @param filters that were looked at, if none wants it
     * @param last its last attempt has failed: it does not come again, but is on its way to the dead letters
     */
    public record Fate(
            String group,
            Place place,
            State state,
            int attempts,
            String client,
            long untilMillis,
            List<String> filters,
            boolean last) {
        public Fate {
            filters = List.copyOf(filters);
        }
    }
}
