package io.argosy.broker.leader.leases;

import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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
                    (UnackedRange delivery) -> -delivery.lease.attempt())
            .thenComparingLong(delivery -> delivery.offset);

    private final ConsumerCrashTracker consumerCrashTracker;
    /** The suspects that wait for redelivery. A suspect must be removed before its lease changes. */
    final Set<UnackedRange> waitingSuspects = new TreeSet<>(BY_SUSPICION);

    PoisonMessageDetector(ConsumerCrashTracker consumerCrashTracker) {
        this.consumerCrashTracker = consumerCrashTracker;
    }

    /**
     * Clean shutdowns raise no suspicion until the next one would count as an attempt. From then on, a message that makes
     * its consumers shut down would use up the attempts of the messages that are delivered with it.
     */
    static boolean isSuspect(UnackedRange delivery) {
        int failures = delivery.failuresNotCountedAsAttempts;
        return failures - delivery.cleanCloses >= SUSPECT_FAILURES_MIN
                || failures + 1 >= LeaseTable.UNCOUNTED_DELIVERY_FAILURES_MAX;
    }

    /** Empty if there is no suspect to redeliver, or if the consumer is still being tested with another one. */
    Optional<UnackedRange> nextSuspect(String clientId, LongPredicate wanted) {
        if (waitingSuspects.isEmpty() || consumerCrashTracker.isTestingSuspectedPoisonMessage(clientId)) {
            return Optional.empty();
        }
        return waitingSuspects.stream()
                .filter(delivery -> wanted.test(delivery.offset))
                .findFirst();
    }

    /**
     * Returns whether the message may be delivered to the consumer now. Only messages that are suspected of crashing
     * consumers are restricted. The consumer must have no other suspect, and is then watched for a crash.
     */
    boolean mayDeliver(UnackedRange delivery, String clientId) {
        if (!isSuspect(delivery)) {
            return true;
        }
        if (consumerCrashTracker.isTestingSuspectedPoisonMessage(clientId)) {
            return false;
        }
        consumerCrashTracker.startPoisonMessageTest(clientId, delivery);
        return true;
    }
}
