package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.KafkaTransactionChecker.Delivery;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class KafkaTransactionCheckerTest {
    private final KafkaTransactionChecker checker = new KafkaTransactionChecker("p", Set.of(1, 2), Set.of(3));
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

        assertThat(checker.violations(deliveries)).isEmpty();
    }

    @Test
    void duplicatedLostAbortedAndPartialTransactionsAreFound() {
        deliver("p/1", 4, 0);
        deliver("p/1", 1, 4);
        deliver("p/3", 4, 8);
        deliver("p/4", 3, 12);

        assertThat(checker.violations(deliveries))
                .containsExactly("duplicated p/1/0", "lost p/2", "aborted p/3", "partial p/4");
    }
}
