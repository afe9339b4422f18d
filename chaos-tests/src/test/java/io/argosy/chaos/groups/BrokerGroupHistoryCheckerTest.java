package io.argosy.chaos.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.groups.BrokerGroupHistoryChecker.ConsumerType;
import io.argosy.chaos.groups.BrokerGroupHistoryChecker.StoredLocation;
import io.argosy.chaos.history.GuaranteeViolation;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The judge of two broker groups finds each broken promise. */
final class BrokerGroupHistoryCheckerTest {
    private static final StoredLocation FIRST = new StoredLocation("g1", 0, 0, "id");
    private static final StoredLocation SECOND = new StoredLocation("g2", 0, 0, "id");

    private final BrokerGroupHistoryChecker checker = new BrokerGroupHistoryChecker(Set.of(ConsumerType.OWN), 70_000);

    private void storedAt(String body, long ackedMillis, StoredLocation... places) {
        checker.acked("own", body, ackedMillis);
        for (StoredLocation place : places) {
            checker.read(body, place, ackedMillis);
        }
    }

    @Test
    void onlyMessagesInFlightDuringTheOutageMayBeInBothGroups() {
        checker.killBegins(1_000);
        checker.onGroupDown(1_100);
        storedAt("comes again", 500, FIRST, FIRST);
        storedAt("repeated", 3_000, FIRST, SECOND);
        assertThat(checker.verdict().isGood()).isTrue();

        storedAt("before", 999, FIRST, SECOND);
        storedAt("long after", 60_000, FIRST, SECOND);
        storedAt("in one group", 3_000, FIRST, new StoredLocation("g1", 1, 0, "id"));
        storedAt("with two ids", 3_000, FIRST, new StoredLocation("g2", 0, 0, "other"));

        assertThat(checker.verdict().anomalies()).isEqualTo(Map.of(GuaranteeViolation.TWICE, 4L));
    }

    @Test
    void gapOverTheLimitWhileAGroupIsDeadFailsTheRun() {
        storedAt("first", 1, FIRST);
        storedAt("long after, but before the death", 100_000, FIRST);
        checker.killBegins(101_000);
        storedAt("at the limit", 170_000, FIRST);
        assertThat(checker.verdict().isGood()).isTrue();

        storedAt("over it", 240_001, FIRST);

        BrokerGroupHistoryChecker.CheckResult verdict = checker.verdict();
        assertThat(verdict.isGood()).isFalse();
        assertThat(verdict.examples()).singleElement().asString().contains("own", "70001 ms");
    }

    @Test
    void lostEarlyAndRolledBackMessagesAreDetected() {
        storedAt("lost", 1);
        checker.onBacklogMessage("early", 5_000, 1);
        checker.read("early", FIRST, 4_999);
        checker.rolledBack("aborted");
        checker.read("aborted", FIRST, 1);

        assertThat(checker.verdict().anomalies())
                .containsOnlyKeys(GuaranteeViolation.LOST, GuaranteeViolation.EARLY, GuaranteeViolation.ABORTED);
    }

    @Test
    void messageInTheDrainedGroupAfterTheNextRoutesFailsTheRun() {
        checker.drained("g1", 1_000);
        storedAt("in time", 30_000, FIRST);
        assertThat(checker.verdict().isGood()).isTrue();

        storedAt("late", 40_000, FIRST);

        assertThat(checker.verdict().isGood()).isFalse();
    }
}
