package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SendPacerTest {
    private long nowMillis;
    private final SendPacer pacer = new SendPacer(() -> Instant.ofEpochMilli(nowMillis));

    @Test
    void freeSpaceLastsForThePendingJobsAtTheirMeasuredSpeed() {
        assertThat(pacer.rateOf(1, 1000, false)).isEmpty();

        nowMillis = 2000;
        pacer.onJobsEnded(100, 0);
        pacer.setPendingWork(pacer.secondsFor(500), 5, Map.of(2, 7L));

        assertThat(pacer.rateOf(1, 1000, false)).hasValue(50);
        assertThat(pacer.rateOf(2, 1000, false)).hasValue(7);
    }

    @Test
    void firstJobSlowsSendsBeforeItEnds() {
        pacer.setPendingWork(0, 10, Map.of());
        nowMillis = 2000;

        assertThat(pacer.rateOf(1, 1000, false)).hasValue(25);
    }

    @Test
    void rateFallsWhileARoundTakesLongerThanTheLastOne() {
        nowMillis = 500;
        pacer.onRoundEnded(0);
        assertThat(pacer.rateOf(1, 1000, true)).hasValue(1000);

        nowMillis += 5000;
        assertThat(pacer.rateOf(1, 1000, true)).hasValue(100);
    }
}
