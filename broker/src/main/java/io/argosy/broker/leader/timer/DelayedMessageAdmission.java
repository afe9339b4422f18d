package io.argosy.broker.leader.timer;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.pending.PendingMessageTable;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Decides whether the broker accepts a delayed message or a half message (an uncommitted transactional message). The
 * decision depends on the delivery time, the feature level and how many such messages are already stored.
 */
public record DelayedMessageAdmission(
        String brokerGroup,
        FeatureLevel features,
        PendingMessageTable waiting,
        BooleanSupplier clockIsCompared,
        long messagesMax,
        long bytesMax) {

    static final Duration MAX = Duration.ofDays(366);

    /**
     * The maximum number of stored delayed and uncommitted transactional messages, which bounds their space in each
     * replica's state store.
     */
    private static final long MESSAGES_MAX = 10_000_000;

    private static final long BYTES_MAX = 32L << 30;

    /**
     * Creates the admission check with the default limits.
     *
     * @param clockIsCompared whether this replica has compared its clock with the other replicas, so that a wrong clock
     *     would have been detected
     */
    public DelayedMessageAdmission(
            String brokerGroup, FeatureLevel features, PendingMessageTable waiting, BooleanSupplier clockIsCompared) {
        this(brokerGroup, features, waiting, clockIsCompared, MESSAGES_MAX, BYTES_MAX);
    }

    /** Returns whether all replicas support FIFO topics. */
    public boolean mayOrder() {
        return features.isOn(Feature.ORDER);
    }

    /** Returns whether all replicas support batches of FIFO messages, which carry a message group (an ordering key). */
    public boolean mayOrderInBatches() {
        return features.isOn(Feature.BATCH_VERSION_2);
    }

    /** Returns whether all replicas identify a client by its user name together with its client ID. */
    public boolean knowsUsers() {
        return features.isOn(Feature.USERS_OF_CLIENTS);
    }

    /**
     * Returns whether the message must be stored for later delivery instead of being enqueued now. A message that seems
     * due is also stored if this replica has not yet compared its clock with the other replicas, because the clock may
     * be wrong.
     */
    public boolean waits(PendingReleaseCondition until, long nowMillis) {
        return !(until instanceof PendingReleaseCondition.Time time)
                || time.millis() > nowMillis
                || !clockIsCompared.getAsBoolean();
    }

    /** Returns an error if the broker currently rejects all delayed and transactional messages. */
    Optional<BrokerError> closed() {
        Optional<String> lacks = features.whyDisabled(Feature.DELAY);
        if (lacks.isPresent()) {
            return Optional.of(new BrokerError(ErrorCode.UNSUPPORTED, lacks.get()));
        }
        PendingMessageTable.Totals totals = waiting.totals();
        return totals.messages() >= messagesMax || totals.bytes() >= bytesMax
                ? Optional.of(new BrokerError(
                        ErrorCode.TOO_MANY_REQUESTS,
                        totals.messages() + " delayed messages are pending, which is the limit"))
                : Optional.empty();
    }

    /** Returns the error with which a delayed or transactional message is rejected; empty if it is accepted. */
    public Optional<BrokerError> problem(PendingReleaseCondition until, long nowMillis) {
        return until instanceof PendingReleaseCondition.Time time && time.millis() > nowMillis + MAX.toMillis()
                ? Optional.of(new BrokerError(
                        ErrorCode.ILLEGAL_DELIVERY_TIME,
                        "the delivery time must be at most " + MAX.toDays() + " days from now"))
                : closed();
    }
}
