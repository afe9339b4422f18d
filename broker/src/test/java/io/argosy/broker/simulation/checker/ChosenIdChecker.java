package io.argosy.broker.simulation.checker;

import java.util.HashMap;
import java.util.Map;

/** Checks {@link Rule#CHOSEN_ID} in a topic with one queue. */
public final class ChosenIdChecker {

    /** The deduplication window of the topic. It is longer than the window for a client's own retries. */
    public static final long WINDOW_MILLIS = 75_000;

    /** One attempt to send an ID. */
    public record Send(String producerName, String id, long sentMillis) {
        private boolean isSameMessage(Send other) {
            return producerName.equals(other.producerName) && id.equals(other.id);
        }
    }

    private record Copy(Send send, long storedMillis) {}

    private final Map<Long, Copy> copiesByOffset = new HashMap<>();

    ChosenIdChecker() {}

    void onStored(long now, Send send, long offset) {
        for (Copy earlier : copiesByOffset.values()) {
            if (earlier.send.isSameMessage(send)
                    && now < earlier.send.sentMillis + WINDOW_MILLIS - SendChecker.CLOCK_SKEW_MILLIS) {
                throw new RuleViolation(Rule.CHOSEN_ID, send.id, send + " is stored within the window of " + earlier);
            }
        }
        copiesByOffset.put(offset, new Copy(send, now));
    }

    void onAcknowledged(Send send, long offset) {
        Copy copy = copiesByOffset.get(offset);
        if (copy == null
                || !copy.send.isSameMessage(send)
                || send.sentMillis > copy.storedMillis + WINDOW_MILLIS + SendChecker.CLOCK_SKEW_MILLIS) {
            throw new RuleViolation(
                    Rule.CHOSEN_ID, send.id, send + " is acknowledged at offset " + offset + ", which has " + copy);
        }
    }
}
