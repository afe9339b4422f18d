package io.argosy.broker.simulation.checker;

import io.argosy.broker.simulation.checker.SendChecker.SendRecord;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Checks {@link Rule#EXPIRED} and {@link Rule#NOT_EXPIRED}. A time to live begins between the request that makes the
 * message deliverable and the moment when a replica adds it to its queue, so each deadline has two bounds.
 *
 * <p>While a leader cannot tell that its time is slow, messages expire late by that lag. The messages that it adds to
 * their queues get a deadline that is early by the lag.
 */
public final class ExpiryChecker {

    private final LongSupplier clock;
    private final Map<String, Long> defaultTtlMillisByTopic = new HashMap<>();
    private final Map<String, Long> earliestStartMillisById = new HashMap<>();
    private final Set<String> discardingGroups = new HashSet<>();
    private final Map<String, Long> lagMillisAtEnqueueById = new HashMap<>();
    private final Set<Integer> laggingLeaders = new HashSet<>();
    private long lagMillis;
    private long lagEndMillis = Long.MIN_VALUE;

    ExpiryChecker(LongSupplier clock) {
        this.clock = clock;
    }

    public void setDefaultTtl(String topic, long millis) {
        defaultTtlMillisByTopic.put(topic, millis);
    }

    public void addDiscardingGroup(String group) {
        discardingGroups.add(group);
    }

    /** From now on, the replica may lead with a time that is slow by so much. A history has one wrong clock at most. */
    public void permitClockLag(int replica, long millis) {
        if (millis > 0) {
            laggingLeaders.add(replica);
            lagMillis = millis;
        } else if (laggingLeaders.remove(replica)) {
            lagEndMillis = clock.getAsLong();
        }
    }

    private long permittedLagMillisSince(long millis) {
        return !laggingLeaders.isEmpty() || millis <= lagEndMillis ? lagMillis : 0;
    }

    boolean discardsExpired(String group) {
        return discardingGroups.contains(group);
    }

    /** The producer sends the message, or commits it if it is transactional. */
    void onDeliveryRequested(SentMessage sent) {
        earliestStartMillisById.putIfAbsent(sent.id(), Math.max(clock.getAsLong(), sent.dueMillis()));
    }

    void onEnqueued(SentMessage sent) {
        lagMillisAtEnqueueById.putIfAbsent(sent.id(), permittedLagMillisSince(earliestStartMillis(sent)));
    }

    private long earliestStartMillis(SentMessage sent) {
        return earliestStartMillisById.getOrDefault(sent.id(), Long.MAX_VALUE);
    }

    private long ttlMillis(SentMessage sent) {
        return sent.ttlMillis() > 0 ? sent.ttlMillis() : defaultTtlMillisByTopic.getOrDefault(sent.topic(), 0L);
    }

    boolean mayHaveExpired(SentMessage sent) {
        long ttl = ttlMillis(sent);
        return ttl > 0
                && clock.getAsLong() + SendChecker.CLOCK_SKEW_MILLIS - ttl
                        >= earliestStartMillis(sent) - lagMillisAtEnqueueById.getOrDefault(sent.id(), 0L);
    }

    /** A leader has leased the message to a consumer, at the given time or later. */
    void onLeased(String reader, SendRecord send, long millis) {
        long ttl = ttlMillis(send.sent);
        long earliestLeaderMillis = millis - Math.max(SendChecker.CLOCK_SKEW_MILLIS, permittedLagMillisSince(millis));
        if (ttl > 0 && send.positionMatches(at -> earliestLeaderMillis > at.enqueuedMillis() + ttl)) {
            throw new RuleViolation(
                    Rule.EXPIRED,
                    send.sent.id(),
                    reader + " gets " + send.sent.id() + " after its time to live of " + ttl + " ms");
        }
    }

    void onDeadLettered(String group, SentMessage sent, boolean inFlight) {
        if (inFlight || !mayHaveExpired(sent)) {
            throw new RuleViolation(
                    Rule.NOT_EXPIRED,
                    sent.id(),
                    sent.id() + " expires for " + group + (inFlight ? " while it is in flight" : " too early"));
        }
        if (discardsExpired(group)) {
            throw new RuleViolation(
                    Rule.EXPIRED, sent.id(), group + " dead-letters " + sent.id() + " instead of discarding it");
        }
    }
}
