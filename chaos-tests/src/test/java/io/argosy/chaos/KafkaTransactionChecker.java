package io.argosy.chaos;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Compares the deliveries to one consumer with the outcomes that one producer has reported. The producer numbers its
 * transactions, and one without a reported outcome may be committed or aborted.
 *
 * @param usesOldProtocol whether the producer predates KIP-890
 */
record KafkaTransactionChecker(String producer, boolean usesOldProtocol, Set<Integer> committed, Set<Integer> aborted) {
    static final int RECORDS_PER_TRANSACTION = 4;

    /** @param value PRODUCER/TRANSACTION/INDEX */
    record Delivery(String value, long offset) {
        int transaction() {
            return Integer.parseInt(value.split("/", -1)[1]);
        }
    }

    /**
     * @param kafka17754 the violations that a delayed EndTxn of the previous transaction explains, as it would in Kafka
     * @param others all other violations
     */
    record Violations(List<String> kafka17754, List<String> others) {
        static final Violations NONE = new Violations(List.of(), List.of());
    }

    /** A redelivery of the same offset is no violation, because most consumers are at-least-once. */
    Violations violations(Collection<Delivery> deliveries) {
        var violations = new Violations(new ArrayList<>(), new ArrayList<>());
        List<Delivery> stored = own(deliveries);
        stored.stream().collect(groupingBy(Delivery::value, counting())).forEach((value, copies) -> {
            if (copies > 1) {
                violations.others.add("duplicated " + value);
            }
        });
        Map<Integer, Set<String>> seen =
                stored.stream().collect(groupingBy(Delivery::transaction, mapping(Delivery::value, toSet())));
        Set<Integer> numbers = new TreeSet<>(committed);
        numbers.addAll(seen.keySet());
        for (int number : numbers) {
            int count = seen.getOrDefault(number, Set.of()).size();
            List<String> kind = mayHaveEndedLikeThePrevious(number) ? violations.kafka17754 : violations.others;
            if (aborted.contains(number)) {
                kind.add("aborted " + producer + "/" + number);
            } else if (count != RECORDS_PER_TRANSACTION) {
                kind.add((count == 0 ? "lost " : "partial ") + producer + "/" + number);
            }
        }
        return violations;
    }

    /** A delayed EndTxn gives records the previous transaction's outcome, which shows only if their own differs. */
    private boolean mayHaveEndedLikeThePrevious(int number) {
        return usesOldProtocol
                && ((committed.contains(number - 1) && !committed.contains(number))
                        || (aborted.contains(number - 1) && !aborted.contains(number)));
    }

    Set<Integer> deliveredTransactions(Collection<Delivery> deliveries) {
        return own(deliveries).stream().map(Delivery::transaction).collect(toSet());
    }

    private List<Delivery> own(Collection<Delivery> deliveries) {
        return deliveries.stream()
                .filter(delivery -> delivery.value().startsWith(producer + "/"))
                .distinct()
                .toList();
    }
}
