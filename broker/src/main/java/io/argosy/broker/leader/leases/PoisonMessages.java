package io.argosy.broker.leader.leases;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Messages of one queue whose attempts ended twice without that they counted: they may end their consumers. A consumer
 * tries one of them at a time, so that it is known which one is to blame. On the loop.
 */
final class PoisonMessages {

    /** Once may be chance, and what a consumer had comes again at once, and together. */
    private static final int EXCUSED_MIN = 2;

    /** One that has failed before is likely to do so again, and others wait for the answer. */
    private static final Comparator<Delivery> LIKELY = Comparator.comparingInt(
                    (Delivery delivery) -> delivery.lease.attempt())
            .thenComparing(delivery -> -delivery.offset);

    private final ConsumersAtWork consumers;
    private final Set<Delivery> suspects = new HashSet<>();

    PoisonMessages(ConsumersAtWork consumers) {
        this.consumers = consumers;
    }

    private static boolean isSuspect(Delivery delivery) {
        return delivery.excused >= EXCUSED_MIN;
    }

    void excused(Delivery delivery) {
        if (isSuspect(delivery)) {
            suspects.add(delivery);
        }
    }

    /** It is done with. */
    void forget(Delivery delivery) {
        if (isSuspect(delivery)) {
            suspects.remove(delivery);
        }
    }

    /** The only suspect that the consumer can get now. */
    Optional<Delivery> next(String clientId, LongPredicate wanted) {
        if (suspects.isEmpty() || consumers.tries(clientId)) {
            return Optional.empty();
        }
        return suspects.stream()
                .filter(delivery -> delivery.state == Delivery.State.COMES_AGAIN && wanted.test(delivery.offset))
                .max(LIKELY);
    }

    /** @param chosen as {@link #next} says */
    boolean mayTry(Delivery delivery, String clientId, Optional<Delivery> chosen) {
        if (!isSuspect(delivery)) {
            return true;
        }
        if (chosen.filter(delivery::equals).isEmpty() || consumers.tries(clientId)) {
            return false;
        }
        consumers.begins(clientId, delivery);
        return true;
    }
}
