package io.argosy.chaos.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.history.FloodHistoryChecker.Position;
import io.argosy.chaos.history.FloodHistoryChecker.Subscription;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FloodHistoryCheckerTest {

    private static final Subscription BILLING = new Subscription("billing", "payments");

    private final FloodHistoryChecker checker = new FloodHistoryChecker(Map.of("ledger", 1_000L));

    /** Stores 100 bytes for each ID, at the offset that equals the ID. */
    private void store(String topic, int count) {
        for (long id = 0; id < count; id++) {
            checker.onAcknowledged(topic, id, 100, new Position(0, id));
        }
    }

    private void receive(long id, boolean firstAttempt) {
        checker.onReceived(BILLING, TestMessageBody.of(id, 100), Optional.of(new Position(0, id)), firstAttempt);
    }

    private List<GuaranteeViolation> violations() {
        return checker.anomalies().examples().stream()
                .map(AnomalyCollector.Example::kind)
                .toList();
    }

    @Test
    void duplicatesAndLateRedeliveriesAreAllowed() {
        store("payments", 3);

        receive(0, true);
        receive(2, true);
        receive(0, true);
        receive(1, false);
        checker.onConsumerFinished(BILLING);

        assertThat(violations()).isEmpty();
        assertThat(checker.redeliveries()).isEqualTo(1);
    }

    @Test
    void evictedMessageIsReported() {
        store("payments", 2);

        receive(1, true);
        checker.onConsumerFinished(BILLING);

        assertThat(violations()).containsExactly(GuaranteeViolation.UNDELIVERED);
    }

    @Test
    void firstDeliveryOutOfOrderIsReported() {
        store("payments", 2);

        receive(1, true);
        receive(0, true);

        assertThat(violations()).containsExactly(GuaranteeViolation.DISORDER);
    }

    @Test
    void changedOffsetsChangedBodiesAndUnknownMessagesAreReported() {
        store("payments", 1);

        checker.onReceived(BILLING, TestMessageBody.of(0, 100), Optional.of(new Position(0, 7)), true);
        checker.onReceived(BILLING, new byte[100], Optional.empty(), true);
        receive(5, true);

        assertThat(violations())
                .containsExactly(GuaranteeViolation.MOVED, GuaranteeViolation.CORRUPT, GuaranteeViolation.PHANTOM);
    }

    @Test
    void sendsMayBeRejectedOnlyIfTheTopicsReservedSpaceIsFull() {
        store("ledger", 10);

        checker.onRejected("ledger", "its reserve is full");
        assertThat(violations()).isEmpty();
        assertThat(checker.hasFilledReservedSpace("ledger")).isTrue();

        checker.onRejected("clicks", "the log is full");
        assertThat(violations()).containsExactly(GuaranteeViolation.BLOCKED);
    }

    @Test
    void rejectionBeforeReservedSpaceIsFullIsReported() {
        store("ledger", 5);

        checker.onRejected("ledger", "the log is full");

        assertThat(violations()).containsExactly(GuaranteeViolation.BLOCKED);
    }

    @Test
    void topicThatFarExceedsItsReservedSpaceIsReported() {
        store("ledger", 13);

        assertThat(violations()).containsExactly(GuaranteeViolation.OVER_RESERVE);
    }
}
