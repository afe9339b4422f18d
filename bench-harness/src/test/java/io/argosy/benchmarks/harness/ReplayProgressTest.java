package io.argosy.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ReplayProgressTest {

    @Test
    void replayReportsItsPercentage() {
        assertThat(ReplayProgress.parse("restore: replaying file:/a, 7 b, 42 % done\n"))
                .hasValue(new ReplayProgress(42, 0));
    }

    @Test
    void standbyReportsItsLag() {
        assertThat(ReplayProgress.parse("restore: a standby of file:/a, 3 s behind; 'argosy backup promote' starts"))
                .hasValue(new ReplayProgress(100, 3));
    }

    @Test
    void waitingForReplicaLineIsNotParsedAsProgress() {
        assertThat(ReplayProgress.parse("restore: waiting for replica 2")).isEmpty();
    }

    @Test
    void failedReplayFailsTheBenchmark() {
        assertThatThrownBy(() -> ReplayProgress.parse("restore: the replay has stopped: an object is missing\n"))
                .hasMessageEndingWith("an object is missing");
    }
}
