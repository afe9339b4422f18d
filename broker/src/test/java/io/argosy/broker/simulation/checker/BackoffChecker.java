package io.argosy.broker.simulation.checker;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Determines whether a consumer group must be backing off in a topic. Consumers see a counted failure only as a
 * redelivery with a higher attempt, so this class detects a backoff later than the leader.
 */
final class BackoffChecker {

    private static final int FAILED_MESSAGES_BEFORE_BACKOFF = 5;
    private static final long FAILING_BEFORE_BACKOFF_MILLIS = 30_000;
    private static final long PROBE_INTERVAL_MILLIS = 10_000;
    private static final long RESPONSE_DELAY_MILLIS_MAX = 4_500;

    /** The time by which a new leader is certainly elected. */
    private static final long ELECTION_MILLIS = 20_000;

    /** The deliveries allowed per probe interval. The responses of adjacent probes may be delayed into it. */
    private static final int OBSERVATIONS_MAX = 3;

    private record Observation(long observedAtMillis, int attempt) {}

    /** The failures under one leader since the last success. */
    private static final class FailureStreak {
        final Map<String, Observation> observations = new HashMap<>();
        final Set<String> failedMessageIds = new HashSet<>();
        long firstFailureMillis;
        long backoffStartMillis = Long.MAX_VALUE;

        /** Returns whether the message was delivered during the backoff. */
        boolean isProbeDelivery(String id) {
            Observation last = observations.get(id);
            return last != null && last.observedAtMillis >= backoffStartMillis;
        }
    }

    /** By group and topic. */
    private final Map<String, FailureStreak> failureStreaks = new HashMap<>();

    /** By group and topic: acknowledgements without an answer, which may count at any time. */
    private final Map<String, Integer> inFlightAcks = new HashMap<>();

    /** An acknowledgement that a leader accepted at some time between the two. */
    private record Success(long sentMillis, long confirmedMillis) {}

    /** By group and topic: the latest success. */
    private final Map<String, Success> lastSuccessByGroupTopic = new HashMap<>();

    /** By group and message: when its first acknowledgement was sent. */
    private final Map<String, Long> acknowledgedMillis = new HashMap<>();

    private final Set<String> groupsWithBackoffEnabled = new HashSet<>();
    private final Set<String> deadLetterRequestedIds = new HashSet<>();
    private long leaderReadyMillis;

    void enableBackoff(String group) {
        groupsWithBackoffEnabled.add(group);
    }

    private static String groupTopicKey(String group, String topic) {
        return group + "/" + topic;
    }

    boolean isBackingOff(long now, String group, String topic) {
        FailureStreak known = failureStreaks.get(groupTopicKey(group, topic));
        return known != null && now >= known.backoffStartMillis;
    }

    void onDelivered(long now, String group, String topic, String id, int attempt) {
        if (!groupsWithBackoffEnabled.contains(group)
                || now < leaderReadyMillis
                || inFlightAcks.getOrDefault(groupTopicKey(group, topic), 0) > 0) {
            return;
        }
        FailureStreak known = failureStreaks.computeIfAbsent(groupTopicKey(group, topic), first -> new FailureStreak());
        Observation before = known.observations.put(id, new Observation(now, attempt));
        if (before != null && attempt > before.attempt) {
            if (before.observedAtMillis >= known.backoffStartMillis) {
                throw new RuleViolation(Rule.BACKOFF, id, "an attempt of " + id + " counts, and " + group + " waits");
            }
            if (known.failedMessageIds.isEmpty()) {
                known.firstFailureMillis = now;
            }
            if (known.failedMessageIds.add(id) && known.failedMessageIds.size() == FAILED_MESSAGES_BEFORE_BACKOFF) {
                known.backoffStartMillis = Math.max(now, known.firstFailureMillis + FAILING_BEFORE_BACKOFF_MILLIS)
                        + RESPONSE_DELAY_MILLIS_MAX;
            }
        }
        long lately = known.observations.values().stream()
                .filter(observation ->
                        observation.observedAtMillis >= Math.max(known.backoffStartMillis, now - PROBE_INTERVAL_MILLIS))
                .count();
        if (lately > OBSERVATIONS_MAX) {
            throw new RuleViolation(
                    Rule.BACKOFF, id, group + " gets " + lately + " messages within 10 s, and all fail");
        }
    }

    void onConsumeSucceeded(long now, String group, String topic, String id) {
        if (groupsWithBackoffEnabled.contains(group)) {
            lastSuccessByGroupTopic.put(
                    groupTopicKey(group, topic),
                    new Success(acknowledgedMillis.getOrDefault(groupTopicKey(group, id), 0L), now));
        }
    }

    /** Returns whether the group cannot have backed off during the interval, because a message succeeded just before. */
    boolean cannotHaveBackedOff(String group, String topic, long fromMillis, long toMillis) {
        Success last = lastSuccessByGroupTopic.get(groupTopicKey(group, topic));
        return last != null
                && last.confirmedMillis < fromMillis
                && toMillis < last.sentMillis + FAILING_BEFORE_BACKOFF_MILLIS;
    }

    void onAckSent(long now, String group, String topic, String id) {
        acknowledgedMillis.putIfAbsent(groupTopicKey(group, id), now);
        inFlightAcks.merge(groupTopicKey(group, topic), 1, Integer::sum);
        failureStreaks.remove(groupTopicKey(group, topic));
    }

    void onAcked(String group, String topic) {
        inFlightAcks.merge(groupTopicKey(group, topic), -1, Integer::sum);
    }

    /** The next leader counts failures from zero. */
    void onLeaderLost(long now) {
        failureStreaks.clear();
        leaderReadyMillis = now + ELECTION_MILLIS;
    }

    void onDeadLetterRequested(String id) {
        deadLetterRequestedIds.add(id);
    }

    void onDeadLettered(String group, String topic, String id) {
        // If the log stalls, a message may be dead-lettered long after its last attempt.
        FailureStreak known = failureStreaks.get(groupTopicKey(group, topic));
        if (known != null && known.isProbeDelivery(id) && !deadLetterRequestedIds.contains(id)) {
            throw new RuleViolation(Rule.BACKOFF, id, id + " is a dead letter, and " + group + " waits");
        }
    }
}
