package io.argosy.broker.leader.timer;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.state.command.Until;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.pending.WaitingMessages;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** When messages may be delivered later than now. */
public final class Delays {

    static final Duration MAX = Duration.ofDays(366);

    /** A replica keeps what waits in its state: this bounds it. */
    private static final long MESSAGES_MAX = 10_000_000;

    private static final long BYTES_MAX = 32L << 30;

    private final String brokerGroup;
    private final FeatureLevel features;
    private final WaitingMessages waiting;
    private final BooleanSupplier clockIsCompared;
    private final long messagesMax;
    private final long bytesMax;

    /** @param clockIsCompared whether a wrong clock would be known by now */
    public Delays(String brokerGroup, FeatureLevel features, WaitingMessages waiting, BooleanSupplier clockIsCompared) {
        this(brokerGroup, features, waiting, clockIsCompared, MESSAGES_MAX, BYTES_MAX);
    }

    Delays(
            String brokerGroup,
            FeatureLevel features,
            WaitingMessages waiting,
            BooleanSupplier clockIsCompared,
            long messagesMax,
            long bytesMax) {
        this.brokerGroup = brokerGroup;
        this.features = features;
        this.waiting = waiting;
        this.clockIsCompared = clockIsCompared;
        this.messagesMax = messagesMax;
        this.bytesMax = bytesMax;
    }

    public String brokerGroup() {
        return brokerGroup;
    }

    /** Whether all replicas know topics whose messages come in order. */
    public boolean mayOrder() {
        return features.isOn(Feature.ORDER);
    }

    /** Whether all replicas know compact batches with message groups. */
    public boolean mayOrderInBatches() {
        return features.isOn(Feature.BATCH_VERSION_2);
    }

    /** Whether all replicas tell the clients of users apart. */
    public boolean knowsUsers() {
        return features.isOn(Feature.USERS_OF_CLIENTS);
    }

    /** Whether there is still something to wait for; a time that seems to be over counts until that is certain. */
    public boolean waits(Until until, long nowMillis) {
        return !(until instanceof Until.Time time) || time.millis() > nowMillis || !clockIsCompared.getAsBoolean();
    }

    /** Why no message may wait now. */
    Optional<BrokerError> closed() {
        Optional<String> lacks = features.lacks(Feature.DELAY);
        if (lacks.isPresent()) {
            return Optional.of(new BrokerError(ErrorCode.UNSUPPORTED, lacks.get()));
        }
        WaitingMessages.Totals totals = waiting.totals();
        return totals.messages() >= messagesMax || totals.bytes() >= bytesMax
                ? Optional.of(new BrokerError(
                        ErrorCode.TOO_MANY_REQUESTS,
                        totals.messages() + " delayed messages are pending, which is the limit"))
                : Optional.empty();
    }

    /** Why no message may wait for that. */
    public Optional<BrokerError> problem(Until until, long nowMillis) {
        return until instanceof Until.Time time && time.millis() > nowMillis + MAX.toMillis()
                ? Optional.of(new BrokerError(
                        ErrorCode.ILLEGAL_DELIVERY_TIME,
                        "the delivery time must be at most " + MAX.toDays() + " days from now"))
                : closed();
    }
}
