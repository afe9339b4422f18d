package io.argosy.broker.simulation.checker;

import java.util.Map;

/**
 * A message as its producer sends it.
 *
 * @param messageGroup empty without one
 * @param tag empty without one
 * @param dueMillis when it may be delivered; 0 for at once
 * @param isHalfMessage it is sent within a transaction
 * @param priority -1 without one
 * @param ttlMillis its own time to live; 0 without one
 */
public record SentMessage(
        String id,
        String producer,
        String topic,
        String messageGroup,
        String tag,
        long dueMillis,
        boolean isHalfMessage,
        int priority,
        long ttlMillis) {

    public SentMessage(
            String id,
            String producer,
            String topic,
            String messageGroup,
            String tag,
            long dueMillis,
            boolean isHalfMessage) {
        this(id, producer, topic, messageGroup, tag, dueMillis, isHalfMessage, -1, 0);
    }

    public Map<String, String> userProperties() {
        return ttlMillis == 0 ? Map.of() : Map.of("ARGOSY_TTL_MS", Long.toString(ttlMillis));
    }
}
