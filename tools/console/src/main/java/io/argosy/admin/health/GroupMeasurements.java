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

    /** The forecast horizon. Current rates cannot predict further ahead. */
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

    /** The consumption and arrival rates derived from a {@link AggregatedGroupStats.MessageCounts}. */
    public record TopicRates(String topic, OptionalDouble taking, OptionalDouble arriving, double seconds) {}

    /**
     * Computes the rates between two samples. An offset rewind counts as no consumption, and a newly subscribed topic
     * has no rates yet.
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

    /** Returns a copy with the summed rates, excluding topics that the group no longer reads. */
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

    /** Returns the consumer that holds more than half of the lag, if that is more than it can process at once. */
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

    /** Returns the time until the group catches up at the current rates, or empty unless its lag is shrinking. */
    public OptionalDouble etaSeconds() {
        return state() == ConsumerGroupHealth.SHRINKS
                ? OptionalDouble.of(seen.wanted().lag() / (taking.orElseThrow() - arriving.orElseThrow()))
                : OptionalDouble.empty();
    }

    /**
     * Returns the time until the oldest unread message reaches the age limit at the current rates, or 0 if it has.
     * Empty if that time is unknown or over a day, or if the group is paused or backing off.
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
        // Detect a failing message that newer messages overtake: the lag is then much smaller than the number of
        // messages that arrived after it.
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
