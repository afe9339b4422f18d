package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.group.ConsumerGroupTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Resolves the delivery settings of a consumer group from the group's own settings, the defaults and the cluster's
 * feature level. Thread-safe.
 *
 * @param dlqEnabled whether the feature level supports dead-letter queues
 * @param filterRetentionOn whether the feature level allows consumers' filters to be replicated
 * @param backoffEnabled whether delivery to a consumer group may be slowed down when all its messages fail
 * @param ackTimeoutsEnabled whether the feature level supports acknowledgement timeouts and renewable leases
 */
public record DeliverySettingsResolver(
        ConsumerGroupTable groupTable,
        BooleanSupplier dlqEnabled,
        BooleanSupplier filterRetentionOn,
        BooleanSupplier backoffEnabled,
        BooleanSupplier ackTimeoutsEnabled) {

    /** Returns whether delivery attempts are limited, so that messages can be dead-lettered. */
    public boolean limitsAttempts() {
        return dlqEnabled.getAsBoolean();
    }

    /**
     * Returns whether consumers may extend the time to acknowledge a message, and may acknowledge it late. This depends
     * on the cluster's feature level, so any future leader supports both too.
     */
    public boolean hasAckTimeouts() {
        return ackTimeoutsEnabled.getAsBoolean();
    }

    /**
     * Returns how long a push consumer has to acknowledge a message before it is redelivered. This applies only to
     * consumers that do not renew their leases.
     */
    public Duration ackTimeout(String group, boolean fifo) {
        return groupTable.ackTimeout(group, fifo);
    }

    /**
     * Returns whether a message filter stays in effect for a while after the last consumer that uses it has left. This
     * is enabled only when all replicas support it.
     */
    public boolean retainsFilters() {
        return filterRetentionOn.getAsBoolean();
    }

    /**
     * Returns how long a consumer group keeps the messages that match a filter after the last consumer with that filter
     * has left.
     */
    Duration filterRetention(String group) {
        return groupTable.settings(group).filterRetention().orElse(ConsumerGroupSettings.FILTER_RETENTION_DEFAULT);
    }

    /** Returns whether this is the last delivery attempt that the consumer group allows. */
    public boolean isLastAttempt(String group, int attempt) {
        return limitsAttempts() && attempt >= groupTable.settings(group).effectiveAttempts();
    }

    /**
     * Returns whether the broker slows down delivery to the consumer group when its consumers fail on every message.
     * See {@link FailingConsumerBackoff}.
     */
    boolean isBackoffEnabled(String group) {
        return backoffEnabled.getAsBoolean() && groupTable.settings(group).waitsIfAllMessagesFail();
    }

    /**
     * Returns the delay before a message is redelivered after a push consumer's negative acknowledgement.
     *
     * @param node whether the client is RocketMQ's Node.js client. It requests far too short a delay because it
     *     confuses seconds with milliseconds, so the consumer group's retry delay is always enforced for it.
     */
    public long retryDelayMillis(String group, int attempt, long requestedMillis, boolean node) {
        ConsumerGroupSettings own = groupTable.settings(group);
        if (own.retryDelays().isEmpty() && !node) {
            return requestedMillis;
        }
        List<Duration> delays = own.effectiveRetryDelays();
        Duration delay = delays.get(Math.max(0, Math.min(attempt, delays.size()) - 1));
        return Math.max(requestedMillis, delay.toMillis());
    }

    /**
     * Returns whether the consumer group starts at the end of a topic that it has never read, skipping the existing
     * messages.
     */
    public boolean startsAtLatest(String group) {
        return groupTable.settings(group).startsAtTheEnd();
    }

    /**
     * Returns the details of the pause if an operator has paused delivery to the consumer group and the pause has not
     * ended yet.
     */
    public Optional<Pause> pauseOf(String group, long nowMillis) {
        return groupTable.settings(group).pause().filter(pause -> nowMillis < pause.untilMillis());
    }
}
