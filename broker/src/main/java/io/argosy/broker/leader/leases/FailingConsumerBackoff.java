package io.argosy.broker.leader.leases;

import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Slows down the delivery of one topic to a consumer group whose consumers fail on every message (docs/adr/0025). Runs
 * on the event loop, except for {@link #status}. The state is not replicated.
 *
 * <p>The backoff starts once {@link #FAILED_MESSAGES_BEFORE_BACKOFF} messages have failed and none has succeeded for
 * {@link #FAILURE_PERIOD_MILLIS_MIN}. The group then receives only an occasional test message (a trial), which shows whether it
 * has recovered. Failures during the backoff do not count toward a message's attempt limit. The backoff ends with the
 * first acknowledgement, or when an operator disables it.
 */
public final class FailingConsumerBackoff {

    private static final Logger log = LoggerFactory.getLogger(FailingConsumerBackoff.class);

    /** This many distinct messages must fail in a row, so that a few poison messages cannot start the backoff. */
    private static final int FAILED_MESSAGES_BEFORE_BACKOFF = 5;

    /** How long every message must fail, counted from the first failure, before the backoff starts. */
    private static final long FAILURE_PERIOD_MILLIS_MIN = 30_000;

    /** During the backoff, the consumer group gets one message (a probe) per interval to test for recovery. */
    public static final long PROBE_INTERVAL_MILLIS = 10_000;

    /** The extra wait of a consumer that has already had a probe, so that consumers take turns. */
    private static final long REPROBE_DELAY_MILLIS = 1_000;

    private static final int PROBED_CONSUMERS_MAX = 256;

    /**
     * A consumer group that fails on every message gets occasional test messages. Each new one stays unacknowledged and
     * takes memory. So once the group has reached its limit of unacknowledged messages, new test messages become rarer:
     * the delay between them is the length of the outage so far, divided by this number. That gives fewer than 700
     * messages in three days, and fewer than 1,200 in a year.
     */
    private static final int NEW_MESSAGE_PROBE_DIVISOR = 100;

    /**
     * The status of a consumer group whose delivery is slowed down because all its messages fail.
     *
     * @param sinceMillis the time of the first failure, in epoch milliseconds
     * @param lastFailureWasNack whether the last failure was a negative acknowledgement, as opposed to a timeout
     */
    public record BackoffStatus(long sinceMillis, boolean lastFailureWasNack) {}

    private record FailedMessage(int queueId, long offset) {}

    private final String group;
    private final String topic;
    private final BooleanSupplier enabled;
    private final LongSupplier monotonicMillis;
    private final InstantSource clock;

    /** The messages that have failed since the last success, up to {@link #FAILED_MESSAGES_BEFORE_BACKOFF}. */
    private final Set<FailedMessage> failedMessages = new HashSet<>();

    /** The recently probed consumers. They take turns, so that one broken consumer does not get all probes. */
    private final Set<String> probedConsumers = new HashSet<>();

    private boolean otherConsumerIsPolling;
    private long firstFailureMillis;
    private long nextProbeMillis;
    private long nextNewMessageProbeMillis;
    private boolean lastFailureWasNack;
    private volatile Optional<BackoffStatus> status = Optional.empty();

    /** @param enabled whether the consumer group's settings allow delivery to be slowed down while all messages fail */
    FailingConsumerBackoff(
            String group, String topic, BooleanSupplier enabled, LongSupplier monotonicMillis, InstantSource clock) {
        this.group = group;
        this.topic = topic;
        this.enabled = enabled;
        this.monotonicMillis = monotonicMillis;
        this.clock = clock;
    }

    /** Call this only for failures that would normally count toward the limit on delivery attempts. */
    void failed(int queueId, long offset, DeliveryFailureKind end) {
        if (failedMessages.isEmpty()) {
            firstFailureMillis = monotonicMillis.getAsLong();
        }
        if (failedMessages.size() < FAILED_MESSAGES_BEFORE_BACKOFF) {
            failedMessages.add(new FailedMessage(queueId, offset));
        }
        lastFailureWasNack = end == DeliveryFailureKind.NACKED;
        status = status.map(before -> new BackoffStatus(before.sinceMillis, lastFailureWasNack));
    }

    /** Records an acknowledgement, which ends the backoff. */
    void onSuccess() {
        if (!failedMessages.isEmpty()) {
            failedMessages.clear();
            deactivate("a message has succeeded");
        }
    }

    /**
     * Returns whether delivery to the consumer group is currently slowed down. As a side effect, starts the backoff if
     * messages have been failing for long enough, and ends it if the group's settings disable it.
     */
    public boolean isActive() {
        if (failedMessages.size() < FAILED_MESSAGES_BEFORE_BACKOFF) {
            return false;
        }
        long failingMillis = monotonicMillis.getAsLong() - firstFailureMillis;
        if (failingMillis < FAILURE_PERIOD_MILLIS_MIN || !enabled.getAsBoolean()) {
            deactivate("its settings disable the backoff");
        } else if (status.isEmpty()) {
            long sinceMillis = clock.millis() - failingMillis;
            status = Optional.of(new BackoffStatus(sinceMillis, lastFailureWasNack));
            nextProbeMillis = monotonicMillis.getAsLong();
            nextNewMessageProbeMillis = nextProbeMillis;
            log.warn(
                    "all messages of a topic are failing in a consumer group: delivering one message every {}"
                            + " s until one succeeds group={} topic={} since={}",
                    PROBE_INTERVAL_MILLIS / 1000,
                    group,
                    topic,
                    Instant.ofEpochMilli(sinceMillis));
        }
        return status.isPresent();
    }

    private void deactivate(String reason) {
        if (status.isPresent()) {
            status = Optional.empty();
            probedConsumers.clear();
            otherConsumerIsPolling = false;
            log.info("a consumer group is no longer backing off: {} group={} topic={}", reason, group, topic);
        }
    }

    /** Returns the status as of the last {@link #isActive} call, or empty without a backoff. Thread-safe. */
    public Optional<BackoffStatus> status() {
        return status;
    }

    boolean mayDeliverProbeMessage(String clientId) {
        boolean hadOne = probedConsumers.contains(clientId);
        otherConsumerIsPolling |= !hadOne;
        return monotonicMillis.getAsLong()
                >= nextProbeMillis + (hadOne && otherConsumerIsPolling ? REPROBE_DELAY_MILLIS : 0);
    }

    /**
     * Returns whether a consumer group that fails on every message may get one more new message, to test whether it has
     * recovered. That message is delivered even if the group has reached its limit of unacknowledged messages.
     */
    boolean mayProbeWithNewMessage() {
        return monotonicMillis.getAsLong() >= nextNewMessageProbeMillis;
    }

    /**
     * Records that a consumer got a message to test whether its failing consumer group has recovered. Also schedules
     * the next test.
     *
     * @param isNew whether the message is delivered for the first time
     */
    void startProbe(String clientId, boolean isNew) {
        if (isNew) {
            long nowMillis = monotonicMillis.getAsLong();
            nextNewMessageProbeMillis = nowMillis + (nowMillis - firstFailureMillis) / NEW_MESSAGE_PROBE_DIVISOR;
        }
        if (probedConsumers.contains(clientId) || probedConsumers.size() == PROBED_CONSUMERS_MAX) {
            probedConsumers.clear();
        }
        probedConsumers.add(clientId);
        otherConsumerIsPolling = false;
        nextProbeMillis = monotonicMillis.getAsLong() + PROBE_INTERVAL_MILLIS;
    }

    /** Allows the next probe immediately, because a selected message, possibly the probe, was not sent. */
    void cancelProbe() {
        nextProbeMillis = Math.min(nextProbeMillis, monotonicMillis.getAsLong() - REPROBE_DELAY_MILLIS);
    }

    /** Zero or negative if a probe is due. */
    long millisUntilProbe() {
        return nextProbeMillis - monotonicMillis.getAsLong();
    }
}
