package io.argosy.server.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SendDelayEstimatorTest {

    private final SendDelayEstimator estimator = new SendDelayEstimator();
    private long nowMillis = 1_000_000;

    @ParameterizedTest
    @ValueSource(longs = {-60_000, 0, 60_000})
    void growingBacklogIsMeasuredWhateverTheClientsClockShows(long skewMillis) {
        read(1, skewMillis);

        for (int delayMillis = 0; delayMillis < 3_000; delayMillis += 50) {
            assertThat(read(100, skewMillis + delayMillis)).isEqualTo(delayMillis);
        }
    }

    @Test
    void pauseCountsAsHalfASecond() {
        read(1, 0);
        nowMillis += 10_000;

        assertThat(read(100, 10_000)).isEqualTo(500);
    }

    @Test
    void clockChangeDoesNotAddUpWhileTheServerKeepsUp() {
        read(1, 0);

        for (int i = 0; i < 50; i++) {
            assertThat(read(8, 60_000)).isZero();
            assertThat(read(100, 60_000)).isEqualTo(100);
        }
    }

    /** Reads sends 100 ms after the previous read, and returns the delay of the last one. */
    private long read(int sends, long apparentAgeMillis) {
        nowMillis += 100;
        long delayMillis = 0;
        for (int i = 0; i < sends; i++) {
            delayMillis = estimator.recordSend(nowMillis - apparentAgeMillis, nowMillis);
        }
        estimator.onReadComplete();
        return delayMillis;
    }
}
