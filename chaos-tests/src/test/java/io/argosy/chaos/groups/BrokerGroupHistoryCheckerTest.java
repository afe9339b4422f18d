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
    private static final StoredLocation FIRST_LOCATION = new StoredLocation("g1", 0, 0, "id");
    private static final StoredLocation SECOND_LOCATION = new StoredLocation("g2", 0, 0, "id");

    private final BrokerGroupHistoryChecker checker = new BrokerGroupHistoryChecker(Set.of(ConsumerType.OWN), 70_000);

    private void recordStoredMessage(String body, long ackedMillis, StoredLocation... places) {
        checker.onSendAcked("own", body, ackedMillis);
        for (StoredLocation place : places) {
            checker.onConsumed(body, place, ackedMillis);
        }
    }

    @Test
    void onlyMessagesInFlightDuringTheOutageMayBeInBothGroups() {
        checker.onKillStarted(1_000);
        checker.onGroupDown(1_100);
        recordStoredMessage("comes again", 500, FIRST_LOCATION, FIRST_LOCATION);
        recordStoredMessage("repeated", 3_000, FIRST_LOCATION, SECOND_LOCATION);
        assertThat(checker.verdict().passed()).isTrue();

        recordStoredMessage("before", 999, FIRST_LOCATION, SECOND_LOCATION);
        recordStoredMessage("long after", 60_000, FIRST_LOCATION, SECOND_LOCATION);
        recordStoredMessage("in one group", 3_000, FIRST_LOCATION, new StoredLocation("g1", 1, 0, "id"));
        recordStoredMessage("with two ids", 3_000, FIRST_LOCATION, new StoredLocation("g2", 0, 0, "other"));

        assertThat(checker.verdict().anomalies()).isEqualTo(Map.of(GuaranteeViolation.TWICE, 4L));
    }

    @Test
    void excessiveAckGapDuringAGroupOutageFailsTheRun() {
        recordStoredMessage("first", 1, FIRST_LOCATION);
        recordStoredMessage("long after, but before the death", 100_000, FIRST_LOCATION);
        checker.onKillStarted(101_000);
        recordStoredMessage("at the limit", 170_000, FIRST_LOCATION);
        assertThat(checker.verdict().passed()).isTrue();

        recordStoredMessage("over it", 240_001, FIRST_LOCATION);

        BrokerGroupHistoryChecker.CheckResult verdict = checker.verdict();
        assertThat(verdict.passed()).isFalse();
        assertThat(verdict.violationExamples()).singleElement().asString().contains("own", "70001 ms");
    }

    @Test
    void lostMessagesAndEarlyOrRolledBackDeliveriesAreDetected() {
        recordStoredMessage("lost", 1);
        checker.onBacklogMessage("early", 5_000, 1);
        checker.onConsumed("early", FIRST_LOCATION, 4_999);
        checker.rolledBack("aborted");
        checker.onConsumed("aborted", FIRST_LOCATION, 1);

        assertThat(checker.verdict().anomalies())
                .containsOnlyKeys(GuaranteeViolation.LOST, GuaranteeViolation.EARLY, GuaranteeViolation.ABORTED);
    }

    @Test
    void sendToADrainedGroupAfterTheRouteRefreshFailsTheRun() {
        checker.onGroupDrained("g1", 1_000);
        recordStoredMessage("in time", 30_000, FIRST_LOCATION);
        assertThat(checker.verdict().passed()).isTrue();

        recordStoredMessage("late", 40_000, FIRST_LOCATION);

        assertThat(checker.verdict().passed()).isFalse();
    }
}
