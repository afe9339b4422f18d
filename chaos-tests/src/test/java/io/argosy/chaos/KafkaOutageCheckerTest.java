package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class KafkaOutageCheckerTest {
    private long seconds;
    private final KafkaOutageChecker checker = new KafkaOutageChecker(2, () -> Instant.ofEpochSecond(seconds));

    @Test
    void skippedAndMisplacedRecordsAreViolationsButRepeatsAreNot() {
        checker.onReceived("a", 0, 0, 0);
        checker.onReceived("b", 0, 0, 0);
        assertThat(checker.violations()).isEmpty();
        assertThat(checker.repeatCount()).isOne();
        assertThat(checker.hasReceivedNewRecords("b")).isFalse();

        checker.onReceived("b", 0, 2, 2);
        checker.onReceived("b", 1, 0, 1);

        assertThat(checker.violations())
                .containsExactly(
                        "b received 2 at 0@2, but the next record is 1",
                        "b received 1 at 1@0, but the next record is 0");
    }

    @Test
    void onlyANewRecordOfItsPartitionEndsAPause() {
        checker.onReceived("a", 0, 0, 0);
        seconds = 20;
        checker.onReceived("a", 0, 0, 0);
        checker.onReceived("a", 1, 0, 0);
        seconds = 31;
        assertThat(checker.longestPause(List.of(0, 1))).hasSeconds(31);

        checker.onReceived("a", 0, 1, 1);
        seconds = 33;
        assertThat(checker.longestPause(List.of(0))).hasSeconds(31);
        assertThat(checker.longestPause(List.of(1))).hasSeconds(20);

        checker.startMeasurement();
        assertThat(checker.longestPause(List.of(0))).hasSeconds(2);
        assertThat(checker.longestPause(List.of(1))).hasSeconds(13);
    }
}
