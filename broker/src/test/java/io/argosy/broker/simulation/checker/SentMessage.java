package io.argosy.broker.simulation.checker;

/**
 * A message as its producer sends it.
 *
 * @param messageGroup empty without one
 * @param tag empty without one
 * @param dueMillis when it may be delivered; 0 for at once
 * @param isHalfMessage it is sent within a transaction
 */
public record SentMessage(
        String id,
        String producer,
        String topic,
        String messageGroup,
        String tag,
        long dueMillis,
        boolean isHalfMessage) {}
