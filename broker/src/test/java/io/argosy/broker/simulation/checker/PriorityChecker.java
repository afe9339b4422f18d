package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.SendChecker.SendRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks {@link Rule#PRIORITY} for one consumer group in one topic, at the priority factor 100 and without filters or
 * offset resets. A message certainly waits if no leader has sent it, and no other receive can have leased it.
 */
final class PriorityChecker {

    /** How much later than the first replica a slow leader may apply a message. */
    private static final long APPLY_LAG_MILLIS = 4_500;
    /** How long a receive can lease messages after its arrival, including a pause of the leader. */
    private static final long RECEIVE_MILLIS_MAX = 20_000;
    /** The leases of messages that did not fit into a response end within this time. */
    private static final long RELEASE_MILLIS = 5;

    private record Receive(String reader, long arrivalMillis) {}

    private final SendChecker sends;
    private final DeliveryChecker deliveries;
    private final int levels;
    private final List<Receive> unanswered = new ArrayList<>();
    private final Set<String> sentIds = new HashSet<>();
    private long lastResponseMillis;

    PriorityChecker(SendChecker sends, DeliveryChecker deliveries, int levels) {
        this.sends = sends;
        this.deliveries = deliveries;
        this.levels = levels;
    }

    private int levelOf(SendRecord send) {
        return Math.min(send.sent.priority(), levels - 1);
    }

    void onReceiveArrived(long now, String reader) {
        unanswered.add(new Receive(reader, now));
    }

    /** @param ids the messages of the response, in their order */
    void onReceiveAnswered(long now, String reader, long arrivalMillis, Collection<String> ids, boolean resent) {
        unanswered.remove(new Receive(reader, arrivalMillis));
        sentIds.addAll(ids);
        if (!resent) {
            checkOrder(now, reader, arrivalMillis, ids);
        }
        lastResponseMillis = now;
    }

    private void checkOrder(long now, String reader, long arrivalMillis, Collection<String> ids) {
        int lowestLevel = levels;
        for (String id : ids) {
            int level = levelOf(sends.recordOf(id));
            if (level > lowestLevel) {
                throw new RuleViolation(Rule.PRIORITY, id, reader + " gets " + id + " after a lower level in " + ids);
            }
            lowestLevel = level;
        }
        for (SendRecord send : sends.allRecords()) {
            if (levelOf(send) > lowestLevel && wasWaiting(send, arrivalMillis)) {
                deliveries.reportUnlessDeleted(
                        now,
                        reader,
                        send,
                        new RuleViolation(
                                Rule.PRIORITY,
                                send.sent.id(),
                                reader + " gets " + ids + " at " + now + " ms, while " + send.sent.id()
                                        + " of a higher level waits"));
            }
        }
    }

    private boolean wasWaiting(SendRecord send, long millis) {
        return !sentIds.contains(send.sent.id())
                && lastResponseMillis + RELEASE_MILLIS < millis
                && send.positionMatches(at -> at.enqueuedMillis() + APPLY_LAG_MILLIS < millis
                        && unanswered.stream()
                                .allMatch(other -> other.arrivalMillis + RECEIVE_MILLIS_MAX < at.enqueuedMillis()));
    }
}
