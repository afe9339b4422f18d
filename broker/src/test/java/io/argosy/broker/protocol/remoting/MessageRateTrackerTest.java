package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MessageRateTrackerTest {

    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;

    private final MessageRateTracker rates = new MessageRateTracker();

    @Test
    void rateIsStableWhenQueriedTwice() {
        assertThat(rates.sample("t", 1000, 0).perSecond()).isZero();
        assertThat(rates.sample("t", 1600, MINUTE).perSecond()).isEqualTo(10);
        assertThat(rates.sample("t", 1600, MINUTE).perSecond()).isEqualTo(10);
        assertThat(rates.sample("t", 1660, 2 * MINUTE).perSecond()).isEqualTo(1);
    }

    @Test
    void hourlyCountsAreRetainedForTwoDays() {
        for (long minute = 0; minute < 100 * 60; minute++) {
            rates.sample("t", minute, minute * MINUTE);
        }

        MessageRateTracker.CounterHistory count = rates.sample("t", 6000, 100 * HOUR);

        assertThat(count.valueAt(76 * HOUR)).isEqualTo(76 * 60);
        assertThat(count.valueAt(52 * HOUR)).isEqualTo(52 * 60);
        assertThat(count.valueAt(0)).isEqualTo(51 * 60);
    }

    @Test
    void decreasingCountRestartsTheMeasurement() {
        rates.sample("t", 1000, 0);

        MessageRateTracker.CounterHistory count = rates.sample("t", 5, MINUTE);

        assertThat(count.perSecond()).isZero();
        assertThat(count.valueAt(0)).isEqualTo(5);
    }

    @Test
    void leastRecentlyQueriedRateIsEvicted() {
        rates.sample("kept", 0, 0);
        rates.sample("forgotten", 0, 0);
        rates.sample("kept", 0, 0);
        for (int i = 1; i < MessageRateTracker.COUNTERS_MAX; i++) {
            rates.sample("t" + i, 0, 0);
        }

        assertThat(rates.sample("kept", 60, MINUTE).perSecond()).isEqualTo(1);
        assertThat(rates.sample("forgotten", 60, MINUTE).perSecond()).isZero();
    }
}
