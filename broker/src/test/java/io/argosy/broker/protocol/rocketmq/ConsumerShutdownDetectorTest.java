package io.argosy.broker.protocol.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.ManualTimers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConsumerShutdownDetectorTest {

    private final ManualTimers timers = new ManualTimers();
    private final List<String> answered = new ArrayList<>();
    private final ConsumerShutdownDetector consumers = new ConsumerShutdownDetector(timers, answered::add);

    @Test
    void consumerThatAsksEveryFiveSecondsKeepsItsReceives() {
        for (int i = 0; i < 20; i++) {
            consumers.onQueried("a");
            consumers.onQueried("a");
            timers.advance(Duration.ofSeconds(5));
        }

        assertThat(answered).isEmpty();
    }

    @Test
    void receivesOfAConsumerThatStopsAskingAreAnsweredOnce() {
        consumers.onQueried("a");
        timers.advance(Duration.ofSeconds(4));
        consumers.onQueried("a");
        consumers.onQueried("b");
        timers.advance(Duration.ofSeconds(5));
        consumers.onQueried("b");
        assertThat(answered).isEmpty();

        timers.advance(Duration.ofMillis(100));
        assertThat(answered).containsExactly("a");
        timers.advance(Duration.ofMinutes(1));
        assertThat(answered).containsExactly("a", "b");
    }

    @Test
    void consumerThatAsksAgainIsWatchedAgain() {
        consumers.onQueried("a");
        timers.advance(Duration.ofSeconds(6));
        consumers.onQueried("a");
        timers.advance(Duration.ofSeconds(6));

        assertThat(answered).containsExactly("a", "a");
    }
}
