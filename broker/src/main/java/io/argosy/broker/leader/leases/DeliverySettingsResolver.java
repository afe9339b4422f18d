package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.group.ConsumerGroupTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Resolves the delivery settings of a consumer group from its own settings, the defaults and the feature level.
 * Thread-safe.
 *
 * @param deadLetters whether the feature level has dead-letter queues
 * @param filtersKept whether the feature level allows consumers' filters to be replicated
 * @param backoff whether a consumer group may back off when all its messages fail
 * @param ackTimeouts whether the feature level has acknowledgement timeouts and renewable leases
 */
public record DeliverySettingsResolver(
        ConsumerGroupTable applied,
        BooleanSupplier deadLetters,
        BooleanSupplier filtersKept,
        BooleanSupplier backoff,
        BooleanSupplier ackTimeouts) {

    /** Returns whether delivery attempts are limited, so that messages can be dead-lettered. */
    public boolean limitsAttempts() {
        return deadLetters.getAsBoolean();
    }

    /**
     * Returns whether the feature level has lease renewal and late acknowledgements, so that any future leader supports
     * them too.
     */
    public boolean hasAckTimeouts() {
        return ackTimeouts.getAsBoolean();
    }

    /** Returns the duration of the lease of a push consumer that does not renew it. */
    public Duration ackTimeout(String group, boolean fifo) {
        return applied.ackTimeout(group, fifo);
    }

    /** Returns whether filters still apply after their last consumer has left. All replicas must support this. */
    public boolean filtersAreKept() {
        return filtersKept.getAsBoolean();
    }

    /** Returns how long a filter still applies after its last consumer has left. */
    Duration keepFilters(String group) {
        return applied.settings(group).keepFilters().orElse(ConsumerGroupSettings.KEEP_FILTERS_DEFAULT);
    }

    /** Returns whether this is the last delivery attempt that the consumer group allows. */
    public boolean isLast(String group, int attempt) {
        return limitsAttempts() && attempt >= applied.settings(group).effectiveAttempts();
    }

    /** Returns whether the group backs off when all its messages fail. See {@link FailingConsumerBackoff}. */
    boolean backsOff(String group) {
        return backoff.getAsBoolean() && applied.settings(group).waitsIfAllFail();
    }

    /**
     * Returns how long a message stays invisible after a push consumer's negative acknowledgement.
     *
     * @param node whether this is the Node.js client, which sends a number of seconds as milliseconds
     */
    public long delayMillis(String group, int attempt, long askedMillis, boolean node) {
        ConsumerGroupSettings own = applied.settings(group);
        if (own.delays().isEmpty() && !node) {
            return askedMillis;
        }
        List<Duration> delays = own.effectiveDelays();
        Duration delay = delays.get(Math.max(0, Math.min(attempt, delays.size()) - 1));
        return Math.max(askedMillis, delay.toMillis());
    }

    /** Returns whether a new group skips the messages that a topic already has. */
    public boolean startsAtLatest(String group) {
        return applied.settings(group).startsAtTheEnd();
    }

    /** Returns the group's current pause, during which it receives no messages. */
    public Optional<Pause> pause(String group, long nowMillis) {
        return applied.settings(group).pause().filter(pause -> nowMillis < pause.untilMillis());
    }
}
