package io.argosy.console;

import com.fasterxml.jackson.databind.node.ArrayNode;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** One metric's history: two hours in one-minute steps, and 24 hours in five-minute steps. Not thread-safe. */
final class MetricHistory {

    enum ChartRange {
        TWO_HOURS(TimeUnit.MINUTES.toMillis(1), 120),
        DAY(TimeUnit.MINUTES.toMillis(5), 288);

        final long stepMillis;
        final int steps;

        ChartRange(long stepMillis, int steps) {
            this.stepMillis = stepMillis;
            this.steps = steps;
        }
    }

    private final Ring highResolutionSamples = new Ring(ChartRange.TWO_HOURS);
    private final Ring lowResolutionSamples = new Ring(ChartRange.DAY);

    void add(long nowMillis, double value) {
        highResolutionSamples.add(nowMillis, value);
        lowResolutionSamples.add(nowMillis, value);
    }

    /** Appends the values up to now, oldest first, with null for intervals without a measurement. */
    void writeTo(ArrayNode values, long nowMillis, ChartRange span) {
        Ring ring = span == ChartRange.DAY ? lowResolutionSamples : highResolutionSamples;
        long last = nowMillis / span.stepMillis;
        for (long step = last - span.steps + 1; step <= last; step++) {
            float value = ring.valueAt(step);
            if (Float.isNaN(value)) {
                values.addNull();
            } else {
                values.add(value);
            }
        }
    }

    /** A ring buffer that holds the latest value of each interval. */
    private static final class Ring {

        private final long stepMillis;
        private final float[] values;
        private long lastStep = -1;

        Ring(ChartRange span) {
            this.stepMillis = span.stepMillis;
            this.values = new float[span.steps];
            Arrays.fill(values, Float.NaN);
        }

        void add(long nowMillis, double value) {
            long step = nowMillis / stepMillis;
            if (step < lastStep) {
                return; // The clock was set back.
            }
            for (long missed = Math.max(lastStep + 1, step - values.length + 1); missed < step; missed++) {
                values[(int) (missed % values.length)] = Float.NaN;
            }
            values[(int) (step % values.length)] = (float) value;
            lastStep = step;
        }

        float valueAt(long step) {
            return step > lastStep || step <= lastStep - values.length || step < 0
                    ? Float.NaN
                    : values[(int) (step % values.length)];
        }
    }
}
