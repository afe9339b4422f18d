package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class BacklogReadThrottleTest {

    private static final long WORK_NANOS = 100_000;

    private final AtomicLong nowNanos = new AtomicLong();
    private final AtomicLong newMessages = new AtomicLong(77);
    private double cpuLoad;
    private long readers = 1;
    private final BacklogReadThrottle throttle =
            new BacklogReadThrottle(() -> cpuLoad, newMessages::get, () -> readers, nowNanos::get);

    /** Until the load has been that high for a while. */
    private long pauseAtLoad(long came, long left, double load) {
        cpuLoad = load;
        for (int i = 0; i < 40; i++) {
            newMessages.addAndGet(came);
            throttle.recordSent(left);
            nowNanos.addAndGet(BacklogReadThrottle.WINDOW_NANOS);
            throttle.pauseNanos(WORK_NANOS);
        }
        return throttle.pauseNanos(WORK_NANOS);
    }

    @Test
    void pausesGrowWithCpuLoadWhilePublishing() {
        assertThat(pauseAtLoad(10, 1000, 0.3)).isZero();
        long busy = pauseAtLoad(10, 1000, 0.6);
        long full = pauseAtLoad(10, 1000, 1);

        assertThat(busy).isBetween(5 * WORK_NANOS, 15 * WORK_NANOS);
        assertThat(full).isBetween(29 * WORK_NANOS, 30 * WORK_NANOS);
        assertThat(pauseAtLoad(10, 1000, 0.1)).isZero();
    }

    @Test
    void doesNotThrottleWithoutPublishers() {
        assertThat(pauseAtLoad(0, 1000, 1)).isZero();
    }

    @Test
    void throttledReaderKeepsUpWithPublishers() {
        assertThat(pauseAtLoad(1000, 3999, 1)).isZero();
        assertThat(pauseAtLoad(1000, 4000, 1)).isPositive();

        readers = 3;
        assertThat(pauseAtLoad(1000, 11_999, 1)).isZero();
        assertThat(pauseAtLoad(1000, 12_000, 1)).isPositive();
    }

    @Test
    void unknownCpuLoadCountsAsIdle() {
        assertThat(pauseAtLoad(10, 1000, -1)).isZero();
    }

    @Test
    void slowReadDoesNotCauseALongPause() {
        pauseAtLoad(10, 1000, 1);

        assertThat(throttle.pauseNanos(1_000_000_000)).isEqualTo(BacklogReadThrottle.WINDOW_NANOS / 2);
    }
}
