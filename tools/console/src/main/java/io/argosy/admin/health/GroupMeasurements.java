package io.argosy.admin.health;

import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.GroupQueueInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.TreeMap;

/**
 * The measurements of a consumer group from which its health is derived.
 *
 * @param stats the statistics of the latest sample
 * @param consumeRate the acknowledged messages per second; empty until there are two samples
 * @param arrivalRate the messages per second sent to the topics that the group reads
 * @param measuredSeconds the period over which both rates were measured
 * @param disconnectedConsumers the consumers that disconnected within the last hour, most recent first
 * @param description the descriptions of all broker groups, merged; empty if they were not requested
 */
public record GroupMeasurements(
        String name,
        AggregatedGroupStats stats,
        OptionalDouble consumeRate,
        OptionalDouble arrivalRate,
        double measuredSeconds,
        List<DisconnectedConsumer> disconnectedConsumers,
        Optional<DescribeGroupResponse> description) {

    /** A broker lists no more consumers that hold messages. */
    private static final int LISTED_HOLDERS_MAX = 20;

    /** The furthest into the future that lag is predicted, because current rates say little about later times. */
    private static final double FORECAST_SECONDS = 24 * 3600;

    /** @param timedOut whether the consumer timed out instead of closing normally */
    public record DisconnectedConsumer(String clientId, Instant disconnectedAt, boolean timedOut) {}

    public GroupMeasurements {
        disconnectedConsumers = List.copyOf(disconnectedConsumers);
    }

    /** Returns the measurements from a single sample, without rates. */
    public static GroupMeasurements of(String name, AggregatedGroupStats stats) {
        return new GroupMeasurements(
                name, stats, OptionalDouble.empty(), OptionalDouble.empty(), 0, List.of(), Optional.empty());
    }

    /** A consumer group's rates in one topic, in messages per second, measured over {@code measuredSeconds}. */
    public record TopicRates(
            String topic, OptionalDouble consumeRate, OptionalDouble arrivalRate, double measuredSeconds) {}

    /**
     * Computes a consumer group's consumption and arrival rates from two samples. If its offsets were rewound in
     * between, the consumption rate is 0. A topic that is missing from the first sample has no rates.
     */
    public static GroupMeasurements fromSamples(
            String name, AggregatedGroupStats before, AggregatedGroupStats now, double seconds) {
        List<TopicRates> topicRates = new ArrayList<>();
        now.cumulativeMessageCounts().forEach((key, last) -> {
            AggregatedGroupStats.MessageCounts first =
                    before.cumulativeMessageCounts().get(key);
            if (first == null || seconds <= 0) {
                topicRates.add(new TopicRates(last.topic(), OptionalDouble.empty(), OptionalDouble.empty(), 0));
            } else {
                var consumeRate = OptionalDouble.of(Math.max(0, last.consumed() - first.consumed()) / seconds);
                var arrivalRate = OptionalDouble.of(Math.max(0, last.arrived() - first.arrived()) / seconds);
                topicRates.add(new TopicRates(last.topic(), consumeRate, arrivalRate, seconds));
            }
        });
        return of(name, now).withRates(topicRates);
    }

    /** Returns a copy with the sums of the given rates, counting only topics that are still subscribed. */
    public GroupMeasurements withRates(List<TopicRates> topicRates) {
        List<TopicRates> read = topicRates.stream()
                .filter(speed -> !stats.abandonedTopics().containsKey(speed.topic))
                .toList();
        return withRates(
                SlidingRateMeter.sum(read, TopicRates::consumeRate),
                SlidingRateMeter.sum(read, TopicRates::arrivalRate),
                read.stream().mapToDouble(TopicRates::measuredSeconds).min().orElse(0));
    }

    /** @param seconds the time between the two samples */
    public GroupMeasurements withRates(OptionalDouble taken, OptionalDouble arrived, double seconds) {
        return new GroupMeasurements(name, stats, taken, arrived, seconds, disconnectedConsumers, description);
    }

    public GroupMeasurements withDetails(List<DisconnectedConsumer> gone, DescribeGroupResponse description) {
        return new GroupMeasurements(
                name, stats, consumeRate, arrivalRate, measuredSeconds, gone, Optional.of(description));
    }

    record BacklogHolder(String clientId, long messages) {}

    /**
     * Returns the consumer that holds more than half of the consumer group's backlog as received but unacknowledged
     * messages. Returns empty if there is no such consumer. Also returns empty if it holds so few messages that it
     * could be processing all of them.
     */
    Optional<BacklogHolder> consumerHoldingMostBacklog() {
        long threshold = Math.max(
                ConsumerGroupHealth.CONCURRENT_MESSAGES_PER_CONSUMER_MAX,
                stats.subscribedBacklog().lag() / 2);
        return description.stream()
                .flatMap(group -> new TreeMap<>(group.getInFlightByClientMap()).entrySet().stream())
                .map(entry -> new BacklogHolder(entry.getKey(), entry.getValue()))
                .max(Comparator.comparingLong(BacklogHolder::messages))
                .filter(holder -> stats.clientCount() > 0 && holder.messages() > threshold);
    }

    /** Returns how many messages in flight no consumer holds, if they are more than half of the backlog of connected consumers. */
    Optional<Long> unheldBacklog() {
        return description
                .filter(group -> stats.clientCount() > 0 && group.getInFlightByClientCount() < LISTED_HOLDERS_MAX)
                .map(GroupMeasurements::countUnheld)
                .filter(unheld -> unheld > stats.subscribedBacklog().lag() / 2);
    }

    private static long countUnheld(DescribeGroupResponse group) {
        long inFlight = group.getQueuesList().stream()
                .mapToLong(GroupQueueInfo::getInFlight)
                .sum();
        return inFlight
                - group.getInFlightByClientMap().values().stream()
                        .mapToLong(Long::longValue)
                        .sum();
    }

    public long lag() {
        return stats.totalBacklog().lag();
    }

    /** Returns the time to catch up at the current rates, or empty if the lag is not shrinking. */
    public OptionalDouble secondsUntilCaughtUp() {
        return healthState() == ConsumerGroupHealth.SHRINKS
                ? OptionalDouble.of(
                        stats.subscribedBacklog().lag() / (consumeRate.orElseThrow() - arrivalRate.orElseThrow()))
                : OptionalDouble.empty();
    }

    /**
     * Predicts how many seconds remain until the consumer group's oldest unread message is {@code limitSeconds} old, at
     * the current rates. Returns 0 if it is that old already.
     *
     * <p>Returns empty if the result is unknown or more than a day. There is also no prediction while the consumer
     * group is paused or all its deliveries fail.
     */
    public OptionalDouble secondsUntilLagging(double limitSeconds) {
        ConsumerGroupHealth state = healthState();
        if (state == ConsumerGroupHealth.UNKNOWN
                || state == ConsumerGroupHealth.PAUSED
                || state == ConsumerGroupHealth.ALL_FAIL) {
            return OptionalDouble.empty();
        }
        double left = limitSeconds - stats.subscribedBacklog().oldestAgeSeconds();
        double seconds = left <= 0 ? 0 : left / backlogAgeGrowthRate(state);
        return seconds <= FORECAST_SECONDS ? OptionalDouble.of(seconds) : OptionalDouble.empty();
    }

    /** Returns the seconds per second by which the oldest unread age grows; 0 if it does not grow or is unknown. */
    private double backlogAgeGrowthRate(ConsumerGroupHealth state) {
        if (consumeRate.isEmpty() || arrivalRate.isEmpty() || state == ConsumerGroupHealth.KEEPS) {
            return 0;
        }
        AggregatedGroupStats.Backlog backlog = stats.subscribedBacklog();
        // Detect whether the oldest unread message is merely stuck in retries while consumers have moved on to newer
        // messages. Its age times the arrival rate estimates how many messages came after it. If the lag is below half
        // of that estimate, most of those have been consumed.
        boolean isPassed = !stats.failingMessagesByTopic().isEmpty()
                && backlog.lag() < backlog.oldestAgeSeconds() * arrivalRate.getAsDouble() / 2;
        if (isPassed || (backlog.lag() > 0 && consumeRate.getAsDouble() == 0)) {
            return 1;
        }
        return state == ConsumerGroupHealth.GROWS ? 1 - consumeRate.getAsDouble() / arrivalRate.getAsDouble() : 0;
    }

    public ConsumerGroupHealth healthState() {
        return ConsumerGroupHealth.of(this);
    }
}
