package io.argosy.broker.leader.leases;

import io.argosy.broker.api.ShareSessionApi;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.group.ConsumerGroupTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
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
    public boolean limitsDeliveryAttempts() {
        return dlqEnabled.getAsBoolean();
    }

    /** Returns whether the feature level, and so any future leader, supports extended timeouts and late acks. */
    public boolean hasAckTimeouts() {
        return ackTimeoutsEnabled.getAsBoolean();
    }

    /** Returns how long a push consumer that does not renew its leases has to acknowledge a message. */
    public Duration ackTimeout(String group, boolean fifo) {
        return groupTable.ackTimeout(group, fifo);
    }

    /** Returns how long a share consumer has to acknowledge or renew a message. */
    public Duration lockDuration(String group) {
        return groupTable.settings(group).ackTimeout().orElse(ShareSessionApi.LOCK_DURATION_DEFAULT);
    }

    /** Returns whether a filter outlasts its last consumer for a while, which all replicas must support. */
    public boolean isFilterRetentionEnabled() {
        return filterRetentionOn.getAsBoolean();
    }

    /** Returns how long messages that match a filter are kept after the filter's last consumer has left. */
    Duration filterRetention(String group) {
        return groupTable.settings(group).filterRetention().orElse(ConsumerGroupSettings.FILTER_RETENTION_DEFAULT);
    }

    /** Returns whether this is the last delivery attempt that the consumer group allows. */
    public boolean isLastAttempt(String group, int attempt) {
        return attempt >= attemptsMax(group).orElse(Integer.MAX_VALUE);
    }

    /** Returns the consumer group's limit; empty while attempts are not limited. */
    OptionalInt attemptsMax(String group) {
        return limitsDeliveryAttempts()
                ? OptionalInt.of(groupTable.settings(group).effectiveDeliveryAttempts())
                : OptionalInt.empty();
    }

    /** See {@link FailingConsumerBackoff}. */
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

    /** Returns whether the consumer group starts at the end of a topic that it has never read. */
    public boolean startsAtLatest(String group) {
        return groupTable.settings(group).startsAtTheEnd();
    }

    /** Returns the operator's pause of the consumer group, if one is in effect. */
    public Optional<Pause> pauseOf(String group, long nowMillis) {
        return groupTable.settings(group).pause().filter(pause -> nowMillis < pause.untilMillis());
    }
}
