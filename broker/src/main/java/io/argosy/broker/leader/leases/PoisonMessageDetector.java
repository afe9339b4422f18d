package io.argosy.broker.leader.leases;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Tracks the messages of one queue that are suspected of crashing their consumers (poison messages). A message becomes
 * a suspect after two failed deliveries with an unclear cause, such as a consumer crash while it was processing several
 * messages. A consumer then gets only one suspect at a time, so that another crash identifies the cause. Runs on the
 * event loop.
 */
final class PoisonMessageDetector {

    /** This many failures with an unclear cause make a message a suspect. A single one may be chance. */
    private static final int SUSPECT_FAILURES_MIN = 2;

    /** The suspect with the most failed attempts is the likeliest cause, so it is tested while the others wait. */
    private static final Comparator<UnackedRange> BY_SUSPICION = Comparator.comparingInt(
                    (UnackedRange delivery) -> delivery.lease.attempt())
            .thenComparing(delivery -> -delivery.offset);

    private final ConsumerCrashTracker consumerCrashTracker;
    private final Set<UnackedRange> suspects = new HashSet<>();

    PoisonMessageDetector(ConsumerCrashTracker consumerCrashTracker) {
        this.consumerCrashTracker = consumerCrashTracker;
    }

    private static boolean isSuspect(UnackedRange delivery) {
        return delivery.failuresNotCountedAsAttempts >= SUSPECT_FAILURES_MIN;
    }

    void onUncountedDeliveryFailure(UnackedRange delivery) {
        if (isSuspect(delivery)) {
            suspects.add(delivery);
        }
    }

    void removeSuspect(UnackedRange delivery) {
        if (isSuspect(delivery)) {
            suspects.remove(delivery);
        }
    }

    /** Empty if there is no suspect to redeliver, or if the consumer is still being tested with another one. */
    Optional<UnackedRange> nextSuspect(String clientId, LongPredicate wanted) {
        if (suspects.isEmpty() || consumerCrashTracker.isTestingSuspectedPoisonMessage(clientId)) {
            return Optional.empty();
        }
        return suspects.stream()
                .filter(delivery -> delivery.state == UnackedRange.State.AWAITING_RETRY && wanted.test(delivery.offset))
                .max(BY_SUSPICION);
    }

    /**
     * Returns whether the message may be delivered to the consumer now. Only messages that are suspected of crashing
     * consumers are restricted. Such a message must be the {@code chosen} one, and the consumer must have no other
     * suspect. If it is allowed, the consumer is then watched for a crash.
     *
     * @param chosen the suspected message that {@link #nextSuspect} selected for this consumer
     */
    boolean mayDeliver(UnackedRange delivery, String clientId, Optional<UnackedRange> chosen) {
        if (!isSuspect(delivery)) {
            return true;
        }
        if (chosen.filter(delivery::equals).isEmpty()
                || consumerCrashTracker.isTestingSuspectedPoisonMessage(clientId)) {
            return false;
        }
        consumerCrashTracker.startPoisonMessageTest(clientId, delivery);
        return true;
    }
}
