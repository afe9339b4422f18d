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
 * Slows delivery to a subscription whose consumers fail on every message (docs/adr/0025). Runs on the event loop,
 * except for {@link #status}. The state is not replicated.
 *
 * <p>The backoff starts once {@link #MESSAGES_MIN} messages have failed and none has succeeded for
 * {@link #FAILING_MILLIS}. The group then receives only an occasional message, called a trial, to test whether it has
 * recovered. Failures do not count as attempts. The backoff ends with the first acknowledgement, or when an operator
 * disables it.
 */
public final class FailingConsumerBackoff {

    private static final Logger log = LoggerFactory.getLogger(FailingConsumerBackoff.class);

    /** The number of distinct messages that must fail, so that a few poison messages never stop a group. */
    private static final int MESSAGES_MIN = 5;

    /** The time from the first failure until the backoff can start. */
    private static final long FAILING_MILLIS = 30_000;

    /**
     * The interval between trials: the single messages that are delivered during a backoff to test whether the
     * consumers have recovered.
     */
    public static final long TRIAL_MILLIS = 10_000;

    /**
     * How long the next test delivery of a backoff is reserved for consumers that have not had one yet, so that
     * consumers take turns.
     */
    private static final long KEPT_MILLIS = 1_000;

    private static final int ROUND_MAX = 256;

    /**
     * Limits the new messages that a backoff delivers as tests once the group is at its in-flight limit, because each
     * takes memory. One more is allowed whenever the duration of the failure has grown by 1/100. That is under 700
     * messages in three days, and 1,200 in a year.
     */
    private static final int NEW_TRIAL_PARTS = 100;

    /**
     * An active backoff.
     *
     * @param sinceMillis the time of the first failure, in epoch milliseconds
     * @param rejected whether the last failure was a negative acknowledgement, as opposed to a timeout
     */
    public record BackoffStatus(long sinceMillis, boolean rejected) {}

    private record FailedMessage(int queueId, long offset) {}

    private final String group;
    private final String topic;
    private final BooleanSupplier enabled;
    private final LongSupplier steadyMillis;
    private final InstantSource clock;

    /** The messages that have failed since the last success, up to {@link #MESSAGES_MIN}. */
    private final Set<FailedMessage> failed = new HashSet<>();

    /**
     * The consumers that have already had a test delivery in the current rotation. Consumers take turns, so that one
     * broken consumer does not get all tests.
     */
    private final Set<String> round = new HashSet<>();

    private boolean anotherAsks;
    private long firstMillis;
    private long nextTrialMillis;
    private long nextNewMillis;
    private boolean refused;
    private volatile Optional<BackoffStatus> waiting = Optional.empty();

    /** @param enabled whether the group's current settings allow a backoff */
    FailingConsumerBackoff(
            String group, String topic, BooleanSupplier enabled, LongSupplier steadyMillis, InstantSource clock) {
        this.group = group;
        this.topic = topic;
        this.enabled = enabled;
        this.steadyMillis = steadyMillis;
        this.clock = clock;
    }

    /** Records a failed delivery attempt, of a kind that normally counts towards the attempt limit. */
    void failed(int queueId, long offset, DeliveryFailureKind end) {
        if (failed.isEmpty()) {
            firstMillis = steadyMillis.getAsLong();
        }
        if (failed.size() < MESSAGES_MIN) {
            failed.add(new FailedMessage(queueId, offset));
        }
        refused = end == DeliveryFailureKind.REFUSED;
        waiting = waiting.map(before -> new BackoffStatus(before.sinceMillis, refused));
    }

    /** Records an acknowledgement, which ends the backoff. */
    void succeeded() {
        if (!failed.isEmpty()) {
            failed.clear();
            deactivate("a message has succeeded");
        }
    }

    /** Starts or ends the backoff if that is due, and returns whether it is active. */
    public boolean isActive() {
        if (failed.size() < MESSAGES_MIN) {
            return false;
        }
        long failingMillis = steadyMillis.getAsLong() - firstMillis;
        if (failingMillis < FAILING_MILLIS || !enabled.getAsBoolean()) {
            deactivate("its settings disable the backoff");
        } else if (waiting.isEmpty()) {
            long sinceMillis = clock.millis() - failingMillis;
            waiting = Optional.of(new BackoffStatus(sinceMillis, refused));
            nextTrialMillis = steadyMillis.getAsLong();
            nextNewMillis = nextTrialMillis;
            log.warn(
                    "all messages of a topic are failing in a consumer group: delivering one message every {}"
                            + " s until one succeeds group={} topic={} since={}",
                    TRIAL_MILLIS / 1000,
                    group,
                    topic,
                    Instant.ofEpochMilli(sinceMillis));
        }
        return waiting.isPresent();
    }

    private void deactivate(String why) {
        if (waiting.isPresent()) {
            waiting = Optional.empty();
            round.clear();
            anotherAsks = false;
            log.info("a consumer group is no longer backing off: {} group={} topic={}", why, group, topic);
        }
    }

    /** Returns the backoff as of the last call of {@link #isActive}. Thread-safe. */
    public Optional<BackoffStatus> status() {
        return waiting;
    }

    /**
     * Returns whether a consumer that polls during the backoff may now get one message, to test whether it has
     * recovered.
     */
    boolean mayTry(String clientId) {
        boolean hadOne = round.contains(clientId);
        anotherAsks |= !hadOne;
        return steadyMillis.getAsLong() >= nextTrialMillis + (hadOne && anotherAsks ? KEPT_MILLIS : 0);
    }

    /**
     * Returns whether the backoff's next test delivery may use a new message, even if that exceeds the group's
     * in-flight limit.
     */
    boolean mayHoldOneMore() {
        return steadyMillis.getAsLong() >= nextNewMillis;
    }

    /**
     * Records that a consumer gets a test delivery during the backoff.
     *
     * @param isNew whether the message is delivered for the first time
     */
    void startTrial(String clientId, boolean isNew) {
        if (isNew) {
            long nowMillis = steadyMillis.getAsLong();
            nextNewMillis = nowMillis + (nowMillis - firstMillis) / NEW_TRIAL_PARTS;
        }
        if (round.contains(clientId) || round.size() == ROUND_MAX) {
            round.clear();
        }
        round.add(clientId);
        anotherAsks = false;
        nextTrialMillis = steadyMillis.getAsLong() + TRIAL_MILLIS;
    }

    /**
     * Records that a selected message never reached its consumer. If it was a test delivery of the backoff, the next
     * test is due immediately.
     */
    void trialUnused() {
        nextTrialMillis = Math.min(nextTrialMillis, steadyMillis.getAsLong() - KEPT_MILLIS);
    }

    /** Returns the time until the backoff's next test delivery; zero or negative if it is due. */
    long untilTrialMillis() {
        return nextTrialMillis - steadyMillis.getAsLong();
    }
}
