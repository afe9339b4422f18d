package io.argosy.server.remoting;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The topics that one connection was told do not exist, although a send would create them (ADR 142). An admin client then creates the
 * topic. A producer asks for the route of the placeholder topic next, and a consumer asks for the same route again. Thread-safe.
 */
final class ReportedMissingTopics {

    private static final int TOPICS_MAX = 256;

    /** A Java producer waits this long for its turn to ask for the route of the placeholder topic. */
    private static final long FALLBACK_MILLIS_MAX = 3000;

    private final Set<String> topics = new HashSet<>();
    private Optional<String> latest = Optional.empty();
    private long latestMillis;

    /** An admin client creates a missing topic instead of asking again. */
    private boolean hasAskedAgain;

    private Optional<String> consumerGroup = Optional.empty();

    /**
     * Records a report and returns true, unless the client must get the route that the topic would have.
     *
     * @param needsOtherFallback whether a producer of the given earlier topic could not use this topic's route
     */
    synchronized boolean tryReport(String topic, long nowMillis, Predicate<String> needsOtherFallback) {
        hasAskedAgain |= topics.contains(topic);
        boolean fallbackIsTaken =
                awaitingFallback(nowMillis).filter(needsOtherFallback).isPresent();
        if (hasAskedAgain || fallbackIsTaken || topics.size() == TOPICS_MAX) {
            return false;
        }
        topics.add(topic);
        latest = Optional.of(topic);
        latestMillis = nowMillis;
        return true;
    }

    /** Records that the client gets the topic's route. Returns whether it was last told that the topic is missing. */
    synchronized boolean onRouteSent(String topic) {
        return topics.remove(topic);
    }

    /** Records the consumer group of a retry topic, whose route every clustering push consumer queries. */
    synchronized void onRetryTopicQueried(String group) {
        consumerGroup = Optional.of(group);
    }

    synchronized Optional<String> consumerGroup() {
        return consumerGroup;
    }

    /** Returns the topic for which a producer would now ask for the route of the placeholder topic. */
    synchronized Optional<String> awaitingFallback(long nowMillis) {
        return latest.filter(topic -> Math.abs(nowMillis - latestMillis) < FALLBACK_MILLIS_MAX);
    }
}
