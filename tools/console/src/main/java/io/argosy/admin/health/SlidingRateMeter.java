package io.argosy.admin.health;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Computes the rates of two counters over a sliding window of about one minute. Not thread-safe. */
public final class SlidingRateMeter {

    private static final long WINDOW_MILLIS = TimeUnit.SECONDS.toMillis(60);

    private record Sample(long timeMillis, long firstCounterValue, long secondCounterValue) {}

    private final Deque<Sample> samples = new ArrayDeque<>();

    public void addSample(long nowMillis, long first, long second) {
        Sample last = samples.peekLast();
        if (last != null
                && (first < last.firstCounterValue
                        || second < last.secondCounterValue
                        || nowMillis <= last.timeMillis)) {
            // A counter or the clock went backward, so discard the old samples. This happens when offsets are rewound,
            // a topic is re-created or the clock is set back.
            samples.clear();
        }
        samples.addLast(new Sample(nowMillis, first, second));
        // Drop the oldest sample only if the remaining ones still span a full minute. This works for any sampling
        // interval.
        while (samples.size() > 2 && nowMillis - secondOldestSample().timeMillis >= WINDOW_MILLIS) {
            samples.removeFirst();
        }
    }

    private Sample secondOldestSample() {
        Iterator<Sample> all = samples.iterator();
        all.next();
        return all.next();
    }

    /** Discards all samples, so that the measurement starts again. */
    public void reset() {
        samples.clear();
    }

    /** Returns the first counter's rate per second, or empty until there are two samples. */
    public OptionalDouble firstCounterRate() {
        return ratePerSecond(
                samples.isEmpty() ? 0 : samples.getLast().firstCounterValue - samples.getFirst().firstCounterValue);
    }

    public OptionalDouble secondCounterRate() {
        return ratePerSecond(
                samples.isEmpty() ? 0 : samples.getLast().secondCounterValue - samples.getFirst().secondCounterValue);
    }

    /** Returns the time that the samples span. */
    public double measuredSeconds() {
        return samples.isEmpty() ? 0 : (samples.getLast().timeMillis - samples.getFirst().timeMillis) / 1e3;
    }

    /** Returns the sum of the rates, or empty if the list is empty or any rate is unknown. */
    public static <T> OptionalDouble sum(List<T> all, Function<T, OptionalDouble> rate) {
        return all.isEmpty() || all.stream().anyMatch(each -> rate.apply(each).isEmpty())
                ? OptionalDouble.empty()
                : OptionalDouble.of(all.stream()
                        .mapToDouble(each -> rate.apply(each).orElseThrow())
                        .sum());
    }

    private OptionalDouble ratePerSecond(long increase) {
        return samples.size() < 2
                ? OptionalDouble.empty()
                : OptionalDouble.of(increase * 1000.0 / (samples.getLast().timeMillis - samples.getFirst().timeMillis));
    }
}
