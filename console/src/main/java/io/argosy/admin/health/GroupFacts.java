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
 * What was measured of a consumer group.
 *
 * @param seen at the last look
 * @param taking messages a second that it acknowledges; empty until two looks tell it
 * @param arriving messages a second that come in the topics that it reads
 * @param measuredSeconds over how long these two were measured
 * @param left consumers that ended within the last hour, the last one first
 * @param described the descriptions of all broker groups, merged; empty if they were not requested
 */
public record GroupFacts(
        String name,
        GroupSum seen,
        OptionalDouble taking,
        OptionalDouble arriving,
        double measuredSeconds,
        List<Left> left,
        Optional<DescribeGroupResponse> described) {

    /** Rates tell nothing of what is further away. */
    private static final double FORECAST_SECONDS = 24 * 3600;

    /**
     * A consumer that is gone.
     *
     * @param silent it did not say goodbye
     */
    public record Left(String clientId, Instant at, boolean silent) {}

    public GroupFacts {
        left = List.copyOf(left);
    }

    /** What one look at the list of groups tells. */
    public static GroupFacts of(String name, GroupSum seen) {
        return new GroupFacts(
                name, seen, OptionalDouble.empty(), OptionalDouble.empty(), 0, List.of(), Optional.empty());
    }

    /** The rates of a {@link GroupSum.Counter}. */
    public record Speed(String topic, OptionalDouble taking, OptionalDouble arriving, double seconds) {}

    /**
     * What two looks tell. A group that was moved back has taken nothing, and a topic that is new to it tells no rates
     * yet.
     */
    public static GroupFacts between(String name, GroupSum before, GroupSum now, double seconds) {
        List<Speed> speeds = new ArrayList<>();
        now.counters().forEach((key, last) -> {
            GroupSum.Counter first = before.counters().get(key);
            speeds.add(
                    first == null || seconds <= 0
                            ? new Speed(last.topic(), OptionalDouble.empty(), OptionalDouble.empty(), 0)
                            : new Speed(
                                    last.topic(),
                                    OptionalDouble.of(Math.max(0, last.taken() - first.taken()) / seconds),
                                    OptionalDouble.of(Math.max(0, last.arrived() - first.arrived()) / seconds),
                                    seconds));
        });
        return of(name, now).measured(speeds);
    }

    /** Those of topics that it has left do not count. */
    public GroupFacts measured(List<Speed> speeds) {
        List<Speed> read = speeds.stream()
                .filter(speed -> !seen.leftTopics().containsKey(speed.topic))
                .toList();
        return measured(
                Rates.sum(read, Speed::taking),
                Rates.sum(read, Speed::arriving),
                read.stream().mapToDouble(Speed::seconds).min().orElse(0));
    }

    /** @param seconds between the two looks that tell these rates */
    public GroupFacts measured(OptionalDouble taken, OptionalDouble arrived, double seconds) {
        return new GroupFacts(name, seen, taken, arrived, seconds, left, described);
    }

    public GroupFacts with(List<Left> gone, DescribeGroupResponse description) {
        return new GroupFacts(name, seen, taking, arriving, measuredSeconds, gone, Optional.of(description));
    }

    /** A consumer and the number of unacknowledged messages that it holds. */
    record Holder(String clientId, long messages) {}

    /** Returns the consumer that holds more than half of the lag, if that is more than it can process at once. */
    Optional<Holder> backlogHolder() {
        long threshold = Math.max(GroupState.IN_WORK_MAX, seen.wanted().lag() / 2);
        return described.stream()
                .flatMap(group -> new TreeMap<>(group.getInFlightByClientMap()).entrySet().stream())
                .map(entry -> new Holder(entry.getKey(), entry.getValue()))
                .max(Comparator.comparingLong(Holder::messages))
                .filter(holder -> seen.clients() > 0 && holder.messages() > threshold);
    }

    public long lag() {
        return seen.unread().lag();
    }

    /** Until it has caught up at this rate; empty if it never does, or has. */
    public OptionalDouble etaSeconds() {
        return state() == GroupState.SHRINKS
                ? OptionalDouble.of(seen.wanted().lag() / (taking.orElseThrow() - arriving.orElseThrow()))
                : OptionalDouble.empty();
    }

    /**
     * Until its oldest unread message is as old as the limit, at these rates; 0 if it is. Empty if that is more than a
     * day away, or not known, and for a group that is paused or waits.
     */
    public OptionalDouble lateInSeconds(double limitSeconds) {
        GroupState state = state();
        if (state == GroupState.UNKNOWN || state == GroupState.PAUSED || state == GroupState.ALL_FAIL) {
            return OptionalDouble.empty();
        }
        double left = limitSeconds - seen.wanted().seconds();
        double seconds = left <= 0 ? 0 : left / ageing(state);
        return seconds <= FORECAST_SECONDS ? OptionalDouble.of(seconds) : OptionalDouble.empty();
    }

    /** By how many seconds a second the oldest unread message gets older; 0 if it does not, or that is not known. */
    private double ageing(GroupState state) {
        if (taking.isEmpty() || arriving.isEmpty() || state == GroupState.KEEPS) {
            return 0;
        }
        GroupSum.Unread wanted = seen.wanted();
        // Most of what came since the oldest one is done: it fails, and the others pass it.
        boolean isPassed = !seen.failing().isEmpty() && wanted.lag() < wanted.seconds() * arriving.getAsDouble() / 2;
        if (isPassed || (wanted.lag() > 0 && taking.getAsDouble() == 0)) {
            return 1;
        }
        return state == GroupState.GROWS ? 1 - taking.getAsDouble() / arriving.getAsDouble() : 0;
    }

    public GroupState state() {
        return GroupState.of(this);
    }
}
