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
 * Whether everything fails that one group gets of one topic. Then the group waits: it gets one message now and then, a
 * trial, and what fails counts as no attempt. The first success ends that. Nothing of it is stored (docs/adr/0025). On
 * the loop, but for {@link #told}.
 */
public final class Outage {

    private static final Logger log = LoggerFactory.getLogger(Outage.class);

    /** Different ones: a few bad messages never stop a group. */
    private static final int MESSAGES_MIN = 5;

    /** Since the first of them failed. */
    private static final long FAILING_MILLIS = 30_000;

    /** From one trial to the next. */
    public static final long TRIAL_MILLIS = 10_000;

    /** So long a trial is kept for a consumer that has had none in this round. */
    private static final long KEPT_MILLIS = 1_000;

    private static final int ROUND_MAX = 256;

    /**
     * A group that holds all it may tries a new message whenever it has failed for longer by one such part. Each costs
     * memory: so they are less than 700 in three days, and 1,200 in a year.
     */
    private static final int NEW_TRIAL_PARTS = 100;

    /**
     * The group waits.
     *
     * @param sinceMillis when the first message failed, since 1970
     * @param refused the last one was; else it was not acknowledged in time
     */
    public record Waiting(long sinceMillis, boolean refused) {}

    private record Message(int queueId, long offset) {}

    private final String group;
    private final String topic;
    private final BooleanSupplier mayWait;
    private final LongSupplier steadyMillis;
    private final InstantSource clock;

    /** Since the last success, until there are enough. */
    private final Set<Message> failed = new HashSet<>();

    /** Consumers that have had a trial: one that is broken must not get them all. */
    private final Set<String> round = new HashSet<>();

    private boolean anotherAsks;
    private long firstMillis;
    private long nextTrialMillis;
    private long nextNewMillis;
    private boolean refused;
    private volatile Optional<Waiting> waiting = Optional.empty();

    /** @param mayWait what the group's settings say now */
    Outage(String group, String topic, BooleanSupplier mayWait, LongSupplier steadyMillis, InstantSource clock) {
        this.group = group;
        this.topic = topic;
        this.mayWait = mayWait;
        this.steadyMillis = steadyMillis;
        this.clock = clock;
    }

    /** An attempt has ended in a way that counts, unless the group waits. */
    void failed(int queueId, long offset, End end) {
        if (failed.isEmpty()) {
            firstMillis = steadyMillis.getAsLong();
        }
        if (failed.size() < MESSAGES_MIN) {
            failed.add(new Message(queueId, offset));
        }
        refused = end == End.REFUSED;
        waiting = waiting.map(before -> new Waiting(before.sinceMillis, refused));
    }

    /** A consumer has acknowledged a message. */
    void succeeded() {
        if (!failed.isEmpty()) {
            failed.clear();
            goOn("a message has succeeded");
        }
    }

    /** Looks whether it begins or ends by now. */
    public boolean waits() {
        if (failed.size() < MESSAGES_MIN) {
            return false;
        }
        long failingMillis = steadyMillis.getAsLong() - firstMillis;
        if (failingMillis < FAILING_MILLIS || !mayWait.getAsBoolean()) {
            goOn("its settings disable the backoff");
        } else if (waiting.isEmpty()) {
            long sinceMillis = clock.millis() - failingMillis;
            waiting = Optional.of(new Waiting(sinceMillis, refused));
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

    private void goOn(String why) {
        if (waiting.isPresent()) {
            waiting = Optional.empty();
            round.clear();
            anotherAsks = false;
            log.info("a consumer group is no longer backing off: {} group={} topic={}", why, group, topic);
        }
    }

    /** As it was when {@link #waits} looked last. Any thread. */
    public Optional<Waiting> told() {
        return waiting;
    }

    /** The consumer asks while the group waits: whether it can have a trial now. */
    boolean mayTry(String clientId) {
        boolean hadOne = round.contains(clientId);
        anotherAsks |= !hadOne;
        return steadyMillis.getAsLong() >= nextTrialMillis + (hadOne && anotherAsks ? KEPT_MILLIS : 0);
    }

    /** Whether the trial can be a message that was never out, however many the group holds. */
    boolean mayHoldOneMore() {
        return steadyMillis.getAsLong() >= nextNewMillis;
    }

    /**
     * The consumer gets a trial.
     *
     * @param isNew the message was never out
     */
    void tries(String clientId, boolean isNew) {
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

    /** A selected message never reached a consumer. If it was a trial, the next one is due at once. */
    void trialUnused() {
        nextTrialMillis = Math.min(nextTrialMillis, steadyMillis.getAsLong() - KEPT_MILLIS);
    }

    /** Not above 0 if the next trial is due. */
    long untilTrialMillis() {
        return nextTrialMillis - steadyMillis.getAsLong();
    }
}
