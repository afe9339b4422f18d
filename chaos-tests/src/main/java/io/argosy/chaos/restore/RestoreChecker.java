package io.argosy.chaos.restore;

import io.argosy.chaos.history.GuaranteeViolation;
import io.argosy.chaos.restore.RecordedMessage.Kind;
import io.argosy.chaos.restore.RestoredState.QueuedMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks a broker group that was restored from a backup to a point in time, against the requests that clients recorded.
 * A request that had succeeded by that time must have taken effect. A request that began later must not have. For a
 * request that was in flight or had failed, either is allowed.
 */
final class RestoreChecker {

    record Violation(GuaranteeViolation kind, long id, String detail) {}

    /**
     * The kinds of expectation about a restored message that can be derived from the clients' recorded requests. If a
     * test run never produces one of these kinds, that case was not tested.
     */
    enum Expectation {
        QUEUED,
        SENT_LATER,
        DELAYED,
        OPEN_TRANSACTION,
        CANCELED,
        CONSUMED,
        UNCONSUMED
    }

    /**
     * The result of checking one restore from a backup.
     *
     * @param checkCounts for each kind of expectation, the number of messages that were checked against it
     */
    record Result(List<Violation> violations, Map<Expectation, Long> checkCounts) {}

    private enum Location {
        ABSENT,
        WAITING,
        QUEUED
    }

    private final long timeMillis;
    private final RestoredState restored;
    private final List<Violation> violations = new ArrayList<>();
    private final Map<Expectation, Long> checkCounts = new EnumMap<>(Expectation.class);

    private RestoreChecker(long timeMillis, RestoredState restored) {
        this.timeMillis = timeMillis;
        this.restored = restored;
    }

    static Result check(Collection<RecordedMessage> history, long timeMillis, RestoredState restored) {
        return new RestoreChecker(timeMillis, restored).check(history);
    }

    private Result check(Collection<RecordedMessage> history) {
        Map<Long, Location> places = new HashMap<>();
        Map<Long, Long> offsets = new HashMap<>();
        Map<Integer, Long> queueEnds = new HashMap<>();
        for (QueuedMessage message : restored.queuedMessages()) {
            long end = queueEnds.getOrDefault(message.queueId(), 0L);
            if (message.offset() != end) {
                reportViolation(
                        GuaranteeViolation.GAP, message.id(), "has offset " + message.offset() + " instead of " + end);
            }
            if (!message.body().equals(ByteBuffer.wrap(RecordedMessage.body(message.id())))) {
                reportViolation(
                        GuaranteeViolation.CORRUPT, message.id(), "has another body than the one that was sent");
            }
            queueEnds.put(message.queueId(), message.offset() + 1);
            offsets.put(message.id(), message.offset());
            recordLocation(places, message.id(), Location.QUEUED);
        }
        restored.pendingIds().forEach(id -> recordLocation(places, id, Location.WAITING));
        for (long id : restored.deliveredIds()) {
            if (!offsets.containsKey(id)) {
                reportViolation(GuaranteeViolation.VANISHED, id, "was delivered, but is in no queue");
            }
        }
        for (RecordedMessage message : history) {
            Location place = places.getOrDefault(message.id, Location.ABSENT);
            places.remove(message.id);
            checkLocation(message, place);
            Long offset = offsets.get(message.id);
            if (offset != null) {
                checkOffset(message, offset);
                checkConsumerProgress(message);
            }
        }
        places.keySet().forEach(id -> reportViolation(GuaranteeViolation.PHANTOM, id, "was never sent"));
        return new Result(List.copyOf(violations), checkCounts);
    }

    private void recordLocation(Map<Long, Location> places, long id, Location place) {
        if (places.put(id, place) != null) {
            reportViolation(GuaranteeViolation.TWICE, id, "is stored twice");
        }
    }

    private void checkLocation(RecordedMessage message, Location place) {
        Set<Location> allowed = allowedLocations(message);
        if (!allowed.contains(place)) {
            reportViolation(
                    violationOf(message, place),
                    message.id,
                    "(" + message.kind + ") is " + place + " instead of " + allowed);
        } else if (allowed.size() == 1) {
            countCheck(
                    switch (place) {
                        case QUEUED -> Expectation.QUEUED;
                        case WAITING ->
                            message.kind == Kind.DUE_TOMORROW ? Expectation.DELAYED : Expectation.OPEN_TRANSACTION;
                        case ABSENT ->
                            message.sendRequest.hadStartedAt(timeMillis)
                                    ? Expectation.CANCELED
                                    : Expectation.SENT_LATER;
                    });
        }
    }

    private Set<Location> allowedLocations(RecordedMessage message) {
        Set<Location> allowed = EnumSet.noneOf(Location.class);
        if (!message.sendRequest.hadSucceededAt(timeMillis)) {
            allowed.add(Location.ABSENT);
        }
        if (message.sendRequest.hadStartedAt(timeMillis)
                && !message.endTransactionOrRecallRequest.hadSucceededAt(timeMillis)) {
            allowed.add(
                    message.kind == Kind.NORMAL || message.kind == Kind.DUE_SOON ? Location.QUEUED : Location.WAITING);
        }
        if (message.endTransactionOrRecallRequest.hadStartedAt(timeMillis)) {
            allowed.add(message.kind == Kind.COMMITTED ? Location.QUEUED : Location.ABSENT);
        }
        // If a client had seen the message's queue offset by the restore point, the message must be in a queue. This
        // holds even if the responses to the send and the commit were lost.
        if (message.offsetKnownAt(timeMillis).isPresent()) {
            allowed.retainAll(Set.of(Location.QUEUED));
        }
        return allowed;
    }

    private GuaranteeViolation violationOf(RecordedMessage message, Location place) {
        if (!message.sendRequest.hadStartedAt(timeMillis)) {
            return GuaranteeViolation.PHANTOM;
        }
        if (place != Location.QUEUED) {
            return GuaranteeViolation.LOST;
        }
        if (message.endTransactionOrRecallRequest.hadStartedAt(timeMillis)) {
            return GuaranteeViolation.ABORTED;
        }
        return message.kind == Kind.DUE_TOMORROW ? GuaranteeViolation.EARLY : GuaranteeViolation.BEFORE_COMMIT;
    }

    private void checkOffset(RecordedMessage message, long offset) {
        long expected = message.offsetKnownAt(timeMillis).orElse(offset);
        if (offset != expected) {
            reportViolation(GuaranteeViolation.MOVED, message.id, "has offset " + offset + ", but had " + expected);
        }
    }

    private void checkConsumerProgress(RecordedMessage message) {
        boolean delivered = restored.deliveredIds().contains(message.id);
        if (message.ackRequest.hadSucceededAt(timeMillis)) {
            countCheck(Expectation.CONSUMED);
            if (delivered) {
                reportViolation(GuaranteeViolation.AFTER_ACK, message.id, "was acknowledged, but is delivered again");
            }
        } else if (!message.ackRequest.hadStartedAt(timeMillis)) {
            countCheck(Expectation.UNCONSUMED);
            if (!delivered) {
                reportViolation(
                        GuaranteeViolation.UNDELIVERED, message.id, "was not acknowledged, but is not delivered");
            }
        }
    }

    private void countCheck(Expectation fact) {
        checkCounts.merge(fact, 1L, Long::sum);
    }

    private void reportViolation(GuaranteeViolation kind, long id, String detail) {
        violations.add(new Violation(kind, id, detail));
    }
}
