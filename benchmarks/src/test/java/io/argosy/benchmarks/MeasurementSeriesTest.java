package io.argosy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Map;
import org.junit.jupiter.api.Test;

class MeasurementSeriesTest {

    private static IntervalMeasurements interval(double seconds, long messages, double others) {
        return new IntervalMeasurements(seconds, messages, 0, 0.5, Map.of("a", 1.0, "b", 0.5), others, 0, 2);
    }

    @Test
    void onlyQuietIntervalsAreCountedIfAnyExist() {
        MeasurementSeries slices = new MeasurementSeries();
        slices.add(interval(4, 400, 0.1));
        slices.add(interval(4, 100, 4));
        slices.add(interval(2, 300, 0));

        assertThat(slices.undisturbedIntervalCount()).isEqualTo(2);
        assertThat(slices.undisturbedSeconds()).isEqualTo(6);
        assertThat(slices.total().messages()).isEqualTo(700);
        assertThat(slices.total().rate()).isCloseTo(700 / 6.0, within(1e-9));
        assertThat(slices.total().totalServerCpu()).isCloseTo(3.0, within(1e-9));
    }

    @Test
    void seriesWithOnlyNoisyIntervalsUsesAllIntervalsAndIsFlagged() {
        MeasurementSeries slices = new MeasurementSeries();
        slices.add(interval(4, 400, 3));
        slices.add(interval(4, 200, 4));

        assertThat(slices.hasUndisturbedInterval()).isFalse();
        assertThat(slices.total().rate()).isEqualTo(75);
    }

    @Test
    void failuresInNoisyIntervalsAreStillCounted() {
        MeasurementSeries slices = new MeasurementSeries();
        slices.add(interval(4, 400, 0));
        slices.add(new IntervalMeasurements(4, 1, 7, 0, Map.of(), 8, 0, 2));

        assertThat(slices.failures()).isEqualTo(7);
    }

    @Test
    void cpuStealTimeMakesAnIntervalNoisy() {
        IntervalMeasurements slice = new IntervalMeasurements(10, 1, 0, 0, Map.of(), 0.8, 0.9, 2);

        assertThat(slice.externalCpuShare()).isCloseTo(0.085, within(1e-9));
        assertThat(slice.hasLowExternalCpuLoad()).isFalse();
    }

    @Test
    void processSeenInOnlyOneIntervalIsStillCounted() {
        IntervalMeasurements sum = new IntervalMeasurements(1, 1, 0, 0, Map.of("a", 1.0), 0, 0, 2)
                .plus(new IntervalMeasurements(1, 1, 0, 0, Map.of("b", 2.0), 0, 0, 2));

        assertThat(sum.cpuByServer()).containsExactlyInAnyOrderEntriesOf(Map.of("a", 1.0, "b", 2.0));
    }
}
