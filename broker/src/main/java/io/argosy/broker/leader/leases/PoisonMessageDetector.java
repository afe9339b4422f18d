package io.argosy.broker.leader.leases;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Tracks the suspected poison messages of one queue: those with two uncounted failed attempts, which may be crashing
 * their consumers. A consumer gets one suspect at a time, so that a crash identifies the cause. Runs on the event loop.
 */
final class PoisonMessageDetector {

    /**
     * The number of uncounted failures that make a message a suspect. After a single failure, which may be chance, a
     * consumer's messages are redelivered immediately and together.
     */
    private static final int EXCUSED_MIN = 2;

    /**
     * Ranks suspects by their counted attempts. A message that has failed before is the likeliest cause, and the others
     * wait for its result.
     */
    private static final Comparator<UnackedMessage> LIKELY = Comparator.comparingInt(
                    (UnackedMessage delivery) -> delivery.lease.attempt())
            .thenComparing(delivery -> -delivery.offset);

    private final ConsumerCrashTracker consumers;
    private final Set<UnackedMessage> suspects = new HashSet<>();

    PoisonMessageDetector(ConsumerCrashTracker consumers) {
        this.consumers = consumers;
    }

    private static boolean isSuspect(UnackedMessage delivery) {
        return delivery.excused >= EXCUSED_MIN;
    }

    void excused(UnackedMessage delivery) {
        if (isSuspect(delivery)) {
            suspects.add(delivery);
        }
    }

    /** Removes a message that the group has finished with. */
    void forget(UnackedMessage delivery) {
        if (isSuspect(delivery)) {
            suspects.remove(delivery);
        }
    }

    /** Returns the only suspect that the consumer can get now. */
    Optional<UnackedMessage> next(String clientId, LongPredicate wanted) {
        if (suspects.isEmpty() || consumers.isInTrial(clientId)) {
            return Optional.empty();
        }
        return suspects.stream()
                .filter(delivery -> delivery.state == UnackedMessage.State.COMES_AGAIN && wanted.test(delivery.offset))
                .max(LIKELY);
    }

    /**
     * Returns whether the consumer may get the message, and starts a trial if it is a suspect.
     *
     * @param chosen the suspect that {@link #next} returned
     */
    boolean mayTry(UnackedMessage delivery, String clientId, Optional<UnackedMessage> chosen) {
        if (!isSuspect(delivery)) {
            return true;
        }
        if (chosen.filter(delivery::equals).isEmpty() || consumers.isInTrial(clientId)) {
            return false;
        }
        consumers.startTrial(clientId, delivery);
        return true;
    }
}
