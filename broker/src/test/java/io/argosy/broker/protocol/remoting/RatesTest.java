package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RatesTest {

    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;

    private final Rates rates = new Rates();

    @Test
    void theRateIsThatSinceTheLastLookAlsoWhenAToolAsksTwice() {
        assertThat(rates.look("t", 1000, 0).perSecond()).isZero();
        assertThat(rates.look("t", 1600, MINUTE).perSecond()).isEqualTo(10);
        assertThat(rates.look("t", 1600, MINUTE).perSecond()).isEqualTo(10);
        assertThat(rates.look("t", 1660, 2 * MINUTE).perSecond()).isEqualTo(1);
    }

    @Test
    void aCountIsRememberedForTwoDaysByTheHour() {
        for (long minute = 0; minute < 100 * 60; minute++) {
            rates.look("t", minute, minute * MINUTE);
        }

        Rates.Count count = rates.look("t", 6000, 100 * HOUR);

        assertThat(count.at(76 * HOUR)).isEqualTo(76 * 60);
        assertThat(count.at(52 * HOUR)).isEqualTo(52 * 60);
        assertThat(count.at(0)).isEqualTo(51 * 60);
    }

    @Test
    void aCountThatGoesBackBeginsAgain() {
        rates.look("t", 1000, 0);

        Rates.Count count = rates.look("t", 5, MINUTE);

        assertThat(count.perSecond()).isZero();
        assertThat(count.at(0)).isEqualTo(5);
    }

    @Test
    void whatWasNotAskedForForTheLongestTimeIsForgotten() {
        rates.look("kept", 0, 0);
        rates.look("forgotten", 0, 0);
        rates.look("kept", 0, 0);
        for (int i = 1; i < Rates.COUNTS_MAX; i++) {
            rates.look("t" + i, 0, 0);
        }

        assertThat(rates.look("kept", 60, MINUTE).perSecond()).isEqualTo(1);
        assertThat(rates.look("forgotten", 60, MINUTE).perSecond()).isZero();
    }
}
