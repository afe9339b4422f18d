package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class BacklogReadThrottleTest {

    private static final long READ_DURATION_NANOS = 100_000;

    private final AtomicLong nowNanos = new AtomicLong();
    private final AtomicLong publishedMessageCount = new AtomicLong(77);
    private double cpuLoad;
    private long readerCount = 1;
    private final BacklogReadThrottle throttle =
            new BacklogReadThrottle(() -> cpuLoad, publishedMessageCount::get, () -> readerCount, nowNanos::get);

    /** Until the load has been that high for a while. */
    private long pauseNanosAtLoad(long came, long left, double load) {
        cpuLoad = load;
        for (int i = 0; i < 40; i++) {
            publishedMessageCount.addAndGet(came);
            throttle.recordSent(left);
            nowNanos.addAndGet(BacklogReadThrottle.WINDOW_NANOS);
            throttle.pauseNanos(READ_DURATION_NANOS);
        }
        return throttle.pauseNanos(READ_DURATION_NANOS);
    }

    @Test
    void pausesGrowWithCpuLoadWhilePublishing() {
        assertThat(pauseNanosAtLoad(10, 1000, 0.3)).isZero();
        long busy = pauseNanosAtLoad(10, 1000, 0.6);
        long full = pauseNanosAtLoad(10, 1000, 1);

        assertThat(busy).isBetween(full / 6, full / 2);
        long longest = BacklogReadThrottle.PAUSE_TO_WORK_RATIO_MAX * READ_DURATION_NANOS;
        assertThat(full).isBetween(longest * 29 / 30, longest);
        assertThat(pauseNanosAtLoad(10, 1000, 0.1)).isZero();
    }

    @Test
    void doesNotThrottleWithoutPublishers() {
        assertThat(pauseNanosAtLoad(0, 1000, 1)).isZero();
    }

    @Test
    void throttledReaderKeepsUpWithPublishers() {
        assertThat(pauseNanosAtLoad(1000, 3999, 1)).isZero();
        assertThat(pauseNanosAtLoad(1000, 4000, 1)).isPositive();

        readerCount = 3;
        assertThat(pauseNanosAtLoad(1000, 11_999, 1)).isZero();
        assertThat(pauseNanosAtLoad(1000, 12_000, 1)).isPositive();
    }

    @Test
    void unknownCpuLoadCountsAsIdle() {
        assertThat(pauseNanosAtLoad(10, 1000, -1)).isZero();
    }

    @Test
    void slowReadDoesNotCauseALongPause() {
        pauseNanosAtLoad(10, 1000, 1);

        assertThat(throttle.pauseNanos(1_000_000_000)).isEqualTo(BacklogReadThrottle.WINDOW_NANOS / 2);
    }
}
