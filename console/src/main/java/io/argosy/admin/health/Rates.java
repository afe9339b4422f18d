package io.argosy.admin.health;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** How fast two counters rise, over about the last minute. Not thread-safe. */
public final class Rates {

    private static final long OVER_MILLIS = TimeUnit.SECONDS.toMillis(60);

    private record Sample(long millis, long one, long other) {}

    private final Deque<Sample> samples = new ArrayDeque<>();

    public void add(long nowMillis, long one, long other) {
        Sample last = samples.peekLast();
        if (last != null && (one < last.one || other < last.other || nowMillis <= last.millis)) {
            samples.clear(); // A group went back, a topic is a new one, or the clock was set: it begins again.
        }
        samples.addLast(new Sample(nowMillis, one, other));
        // The first one goes when the others tell of a whole minute: however long it is between two looks.
        while (samples.size() > 2 && nowMillis - second().millis >= OVER_MILLIS) {
            samples.removeFirst();
        }
    }

    private Sample second() {
        Iterator<Sample> all = samples.iterator();
        all.next();
        return all.next();
    }

    /** What was counted until now tells nothing of what comes. */
    public void begin() {
        samples.clear();
    }

    /** A second; empty until two values are known. */
    public OptionalDouble one() {
        return rate(samples.isEmpty() ? 0 : samples.getLast().one - samples.getFirst().one);
    }

    public OptionalDouble other() {
        return rate(samples.isEmpty() ? 0 : samples.getLast().other - samples.getFirst().other);
    }

    /** Over how long. */
    public double seconds() {
        return samples.isEmpty() ? 0 : (samples.getLast().millis - samples.getFirst().millis) / 1e3;
    }

    /** Empty unless there are some, and all are known. */
    public static <T> OptionalDouble sum(List<T> all, Function<T, OptionalDouble> rate) {
        return all.isEmpty() || all.stream().anyMatch(each -> rate.apply(each).isEmpty())
                ? OptionalDouble.empty()
                : OptionalDouble.of(all.stream()
                        .mapToDouble(each -> rate.apply(each).orElseThrow())
                        .sum());
    }

    private OptionalDouble rate(long risen) {
        return samples.size() < 2
                ? OptionalDouble.empty()
                : OptionalDouble.of(risen * 1000.0 / (samples.getLast().millis - samples.getFirst().millis));
    }
}
