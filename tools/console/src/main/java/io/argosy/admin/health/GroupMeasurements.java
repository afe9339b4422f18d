package io.argosy.admin.health;

import io.argosy.proto.v1.DescribeGroupResponse;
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
 * @param seen the statistics of the latest sample
 * @param taking the acknowledged messages per second; empty until there are two samples
 * @param arriving the messages per second sent to the topics that the group reads
 * @param measuredSeconds the period over which both rates were measured
 * @param left the consumers that disconnected within the last hour, most recent first
 * @param described the descriptions of all broker groups, merged; empty if they were not requested
 */
public record GroupMeasurements(
        String name,
        AggregatedGroupStats seen,
        OptionalDouble taking,
        OptionalDouble arriving,
        double measuredSeconds,
        List<DisconnectedConsumer> left,
        Optional<DescribeGroupResponse> described) {

    /** The furthest into the future that lag is predicted, because current rates say little about later times. */
    private static final double FORECAST_SECONDS = 24 * 3600;

    /**
     * A consumer that has disconnected.
     *
     * @param silent whether it timed out instead of closing normally
     */
    public record DisconnectedConsumer(String clientId, Instant at, boolean silent) {}

    public GroupMeasurements {
        left = List.copyOf(left);
    }

    /** Returns the measurements from a single sample, without rates. */
    public static GroupMeasurements of(String name, AggregatedGroupStats seen) {
        return new GroupMeasurements(
                name, seen, OptionalDouble.empty(), OptionalDouble.empty(), 0, List.of(), Optional.empty());
    }

    /**
     * A consumer group's consumption rate ({@code taking}) and the arrival rate in one topic, in messages per second,
     * measured over {@code seconds}.
     */
    public record TopicRates(String topic, OptionalDouble taking, OptionalDouble arriving, double seconds) {}

    /**
     * Computes a consumer group's consumption and arrival rates from two samples. If its offsets were rewound in
     * between, the consumption rate is 0. A topic that is missing from the first sample has no rates.
     */
    public static GroupMeasurements between(
            String name, AggregatedGroupStats before, AggregatedGroupStats now, double seconds) {
        List<TopicRates> speeds = new ArrayList<>();
        now.counters().forEach((key, last) -> {
            AggregatedGroupStats.MessageCounts first = before.counters().get(key);
            if (first == null || seconds <= 0) {
                speeds.add(new TopicRates(last.topic(), OptionalDouble.empty(), OptionalDouble.empty(), 0));
            } else {
                var taking = OptionalDouble.of(Math.max(0, last.taken() - first.taken()) / seconds);
                var arriving = OptionalDouble.of(Math.max(0, last.arrived() - first.arrived()) / seconds);
                speeds.add(new TopicRates(last.topic(), taking, arriving, seconds));
            }
        });
        return of(name, now).measured(speeds);
    }

    /**
     * Returns a copy whose consumption and arrival rates are the sums of the given per-topic rates. Topics to which the
     * consumer group no longer subscribes are left out.
     */
    public GroupMeasurements measured(List<TopicRates> speeds) {
        List<TopicRates> read = speeds.stream()
                .filter(speed -> !seen.leftTopics().containsKey(speed.topic))
                .toList();
        return measured(
                SlidingRateMeter.sum(read, TopicRates::taking),
                SlidingRateMeter.sum(read, TopicRates::arriving),
                read.stream().mapToDouble(TopicRates::seconds).min().orElse(0));
    }

    /**
     * Returns a copy with the given rates.
     *
     * @param seconds the time between the two samples
     */
    public GroupMeasurements measured(OptionalDouble taken, OptionalDouble arrived, double seconds) {
        return new GroupMeasurements(name, seen, taken, arrived, seconds, left, described);
    }

    public GroupMeasurements with(List<DisconnectedConsumer> gone, DescribeGroupResponse description) {
        return new GroupMeasurements(name, seen, taking, arriving, measuredSeconds, gone, Optional.of(description));
    }

    /** A consumer and the number of unacknowledged messages that it holds. */
    record BacklogHolder(String clientId, long messages) {}

    /**
     * Returns the consumer that holds more than half of the consumer group's backlog as received but unacknowledged
     * messages. Returns empty if there is no such consumer. Also returns empty if it holds so few messages that it
     * could be processing all of them.
     */
    Optional<BacklogHolder> backlogHolder() {
        long threshold = Math.max(ConsumerGroupHealth.IN_WORK_MAX, seen.wanted().lag() / 2);
        return described.stream()
                .flatMap(group -> new TreeMap<>(group.getInFlightByClientMap()).entrySet().stream())
                .map(entry -> new BacklogHolder(entry.getKey(), entry.getValue()))
                .max(Comparator.comparingLong(BacklogHolder::messages))
                .filter(holder -> seen.clients() > 0 && holder.messages() > threshold);
    }

    public long lag() {
        return seen.unread().lag();
    }

    /**
     * Returns the seconds until the consumer group catches up at the current rates, or empty if its lag is not
     * shrinking.
     */
    public OptionalDouble etaSeconds() {
        return state() == ConsumerGroupHealth.SHRINKS
                ? OptionalDouble.of(seen.wanted().lag() / (taking.orElseThrow() - arriving.orElseThrow()))
                : OptionalDouble.empty();
    }

    /**
     * Predicts how many seconds remain until the consumer group's oldest unread message is {@code limitSeconds} old, at
     * the current rates. Returns 0 if it is that old already.
     *
     * <p>Returns empty if the result is unknown or more than a day. There is also no prediction while the consumer
     * group is paused or all its deliveries fail.
     */
    public OptionalDouble lateInSeconds(double limitSeconds) {
        ConsumerGroupHealth state = state();
        if (state == ConsumerGroupHealth.UNKNOWN
                || state == ConsumerGroupHealth.PAUSED
                || state == ConsumerGroupHealth.ALL_FAIL) {
            return OptionalDouble.empty();
        }
        double left = limitSeconds - seen.wanted().seconds();
        double seconds = left <= 0 ? 0 : left / ageing(state);
        return seconds <= FORECAST_SECONDS ? OptionalDouble.of(seconds) : OptionalDouble.empty();
    }

    /**
     * Returns how fast the age of the oldest unread message grows, in seconds per second; 0 if it does not grow or is
     * unknown.
     */
    private double ageing(ConsumerGroupHealth state) {
        if (taking.isEmpty() || arriving.isEmpty() || state == ConsumerGroupHealth.KEEPS) {
            return 0;
        }
        AggregatedGroupStats.Backlog wanted = seen.wanted();
        // Detect whether the oldest unread message is merely stuck in retries while consumers have moved on to newer
        // messages. Its age times the arrival rate estimates how many messages came after it. If the lag is below half
        // of that estimate, most of those have been consumed.
        boolean isPassed = !seen.failing().isEmpty() && wanted.lag() < wanted.seconds() * arriving.getAsDouble() / 2;
        if (isPassed || (wanted.lag() > 0 && taking.getAsDouble() == 0)) {
            return 1;
        }
        return state == ConsumerGroupHealth.GROWS ? 1 - taking.getAsDouble() / arriving.getAsDouble() : 0;
    }

    public ConsumerGroupHealth state() {
        return ConsumerGroupHealth.of(this);
    }
}
