package io.argosy.broker.leader.timer;

import io.argosy.broker.log.EditableMessage;
import java.util.concurrent.TimeUnit;

/**
 * Computes a transaction's check immunity: how long after storing the transactional message the broker waits before it
 * first asks the producer for the outcome. A producer with a slow local transaction can extend this time. It does so
 * with a message property, so every leader computes the same value.
 */
final class TransactionCheckImmunity {

    static final String PROPERTY = "CHECK_IMMUNITY_TIME_IN_SECONDS";

    private static final long SECONDS_MAX = DelayedMessageAdmission.DELAY_MAX.toSeconds();

    private TransactionCheckImmunity() {}

    /**
     * Returns the delay before the first transaction status check, as the message requests it. The delay is at least
     * {@link TransactionCheckScheduler#FIRST_CHECK_MILLIS}, which also applies if the requested value is not a number.
     */
    static long immunityMillisOf(EditableMessage half) {
        long millis = half.transactionRecoveryDuration()
                .map(asked -> toMillis(asked.getSeconds()) + asked.getNanos() / 1_000_000)
                .orElseGet(() -> toMillis(parseSeconds(half.property(PROPERTY, "0"))));
        return Math.max(TransactionCheckScheduler.FIRST_CHECK_MILLIS, millis);
    }

    private static long toMillis(long seconds) {
        return TimeUnit.SECONDS.toMillis(Math.max(0, Math.min(SECONDS_MAX, seconds)));
    }

    private static long parseSeconds(String text) {
        try {
            return Long.parseLong(text.strip());
        } catch (NumberFormatException e) {
            return 0; // Ignore the invalid value, as RocketMQ does.
        }
    }
}
