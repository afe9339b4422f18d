package io.argosy.broker.protocol.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.ManualTimers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConsumerShutdownDetectorTest {

    private final ManualTimers timers = new ManualTimers();
    private final List<String> stoppedClients = new ArrayList<>();
    private final ConsumerShutdownDetector detector = new ConsumerShutdownDetector(timers, stoppedClients::add);

    @Test
    void receivesStayOpenWhileAssignmentQueriesContinue() {
        for (int i = 0; i < 20; i++) {
            detector.onAssignmentQuery("a");
            detector.onAssignmentQuery("a");
            timers.advance(Duration.ofSeconds(5));
        }

        assertThat(stoppedClients).isEmpty();
    }

    @Test
    void receivesAreCompletedOnceAfterAssignmentQueriesStop() {
        detector.onAssignmentQuery("a");
        timers.advance(Duration.ofSeconds(4));
        detector.onAssignmentQuery("a");
        detector.onAssignmentQuery("b");
        timers.advance(Duration.ofSeconds(5));
        detector.onAssignmentQuery("b");
        assertThat(stoppedClients).isEmpty();

        timers.advance(Duration.ofMillis(100));
        assertThat(stoppedClients).containsExactly("a");
        timers.advance(Duration.ofMinutes(1));
        assertThat(stoppedClients).containsExactly("a", "b");
    }

    @Test
    void newAssignmentQueryRestartsMonitoring() {
        detector.onAssignmentQuery("a");
        timers.advance(Duration.ofSeconds(6));
        detector.onAssignmentQuery("a");
        timers.advance(Duration.ofSeconds(6));

        assertThat(stoppedClients).containsExactly("a", "a");
    }
}
