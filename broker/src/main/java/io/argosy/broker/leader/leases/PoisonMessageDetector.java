package io.argosy.broker.leader.leases;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Tracks the suspected poison messages of one queue, which may be crashing their consumers. A message becomes a suspect
 * after two failed deliveries that could not be blamed on it, as when its consumer crashed while holding several
 * messages. A consumer gets one suspect at a time, so that a crash identifies the cause. Runs on the event loop.
 */
final class PoisonMessageDetector {

    /**
     * The number of failed deliveries without a known cause after which a message is a suspected poison message. A
     * single failure may be chance, so the messages are then still redelivered immediately and together.
     */
    private static final int EXCUSED_MIN = 2;

    /**
     * Orders suspected poison messages so that the one with the most failed attempts is delivered first. It is the
     * likeliest cause, and the others wait for its result.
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

    /** Returns the suspected poison message that the consumer may get next, if there is one. */
    Optional<UnackedMessage> next(String clientId, LongPredicate wanted) {
        if (suspects.isEmpty() || consumers.isInTrial(clientId)) {
            return Optional.empty();
        }
        return suspects.stream()
                .filter(delivery -> delivery.state == UnackedMessage.State.COMES_AGAIN && wanted.test(delivery.offset))
                .max(LIKELY);
    }

    /**
     * Returns whether the consumer may get the message. If it is a suspected poison message, this also starts to
     * observe the consumer for a crash.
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
