package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KafkaGroupCheckerTest {
    private final KafkaGroupChecker checker = new KafkaGroupChecker(1);

    @BeforeEach
    void firstMemberCommitsOneRecord() {
        checker.onAssigned("a", 0);
        checker.onReceived("a", 0, 0, 0);
        checker.onCommitted(0, 1);
    }

    @Test
    void handOverAtTheCommittedOffsetPasses() {
        checker.onRevoked("a", 0);
        checker.onAssigned("b", 0);
        checker.onReceived("b", 0, 1, 1);

        assertThat(checker.finish()).isEmpty();
    }

    @Test
    void secondOwnerIsReported() {
        checker.onAssigned("b", 0);
        checker.onReceived("a", 0, 1, 1);

        assertThat(checker.finish())
                .containsExactly("a and b both own partition 0", "a reads partition 0 without owning it");
    }

    @Test
    void skippedAndRepeatedRecordsAreReported() {
        checker.onReceived("a", 0, 2, 2);
        checker.onReceived("a", 0, 3, 2);

        assertThat(checker.finish())
                .containsExactly("a received 2 at 0@2 instead of 1", "a received 2 at 0@3 instead of 3");
    }

    @Test
    void undoneCommitIsReported() {
        checker.onResumed(0, 0, checker.now());

        assertThat(checker.finish()).singleElement().asString().endsWith("resumed at 0@0 and had committed 1");
    }
}
