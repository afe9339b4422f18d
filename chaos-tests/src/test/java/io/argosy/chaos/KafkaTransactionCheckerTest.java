package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.KafkaTransactionChecker.Delivery;
import io.argosy.chaos.KafkaTransactionChecker.Violations;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class KafkaTransactionCheckerTest {
    private final KafkaTransactionChecker checker = new KafkaTransactionChecker("p", false, Set.of(1, 2), Set.of(3));
    private final List<Delivery> deliveries = new ArrayList<>();

    private void deliver(String transaction, int records, long firstOffset) {
        for (int index = 0; index < records; index++) {
            deliveries.add(new Delivery(transaction + "/" + index, firstOffset + index));
        }
    }

    @Test
    void redeliveriesUnknownOutcomesAndOtherProducersAreNoViolations() {
        deliver("p/1", 4, 0);
        deliver("p/1", 4, 0);
        deliver("p/2", 4, 4);
        deliver("p/4", 4, 12);
        deliver("q/3", 1, 16);

        assertThat(checker.violations(deliveries)).isEqualTo(Violations.NONE);
    }

    @Test
    void duplicatedLostAbortedAndPartialTransactionsAreFound() {
        deliver("p/1", 4, 0);
        deliver("p/1", 1, 4);
        deliver("p/3", 4, 8);
        deliver("p/4", 3, 12);

        assertThat(checker.violations(deliveries))
                .isEqualTo(new Violations(
                        List.of(), List.of("duplicated p/1/0", "lost p/2", "aborted p/3", "partial p/4")));
    }

    @Test
    void violationsThatADelayedEndOfTheOldProtocolExplainsAreReportedSeparately() {
        var old = new KafkaTransactionChecker("p", true, Set.of(1, 4, 5, 7), Set.of(2, 3, 6));
        deliver("p/1", 4, 0);
        deliver("p/2", 2, 4);
        deliver("p/3", 4, 8);
        deliver("p/4", 1, 12);
        deliver("p/4", 1, 13);
        deliver("p/5", 3, 16);

        assertThat(old.violations(deliveries))
                .isEqualTo(new Violations(
                        List.of("aborted p/2", "partial p/4", "lost p/7"),
                        List.of("duplicated p/4/0", "aborted p/3", "partial p/5")));
    }
}
