package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.BoundedPattern;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.state.transaction.TransactionalProducer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The filters of a ListTransactions request. */
final class TransactionFilter {
    private static final String ONGOING = "Ongoing";

    /** A transaction ends in one step, so the last four never occur. */
    private static final Set<String> STATES = Set.of(
            "Empty",
            ONGOING,
            "CompleteCommit",
            "CompleteAbort",
            "PrepareCommit",
            "PrepareAbort",
            "PrepareEpochFence",
            "Dead");

    private final Set<String> states;
    private final Set<Long> producerIds;
    private final long beganBeforeMillis;
    private final @Nullable BoundedPattern pattern;

    /** @throws AdminRejection if the pattern is invalid or too large */
    TransactionFilter(ListTransactions.Request request, long nowMillis) {
        states = new HashSet<>(request.stateFilters());
        producerIds = new HashSet<>(request.producerIdFilters());
        beganBeforeMillis = request.durationFilter() < 0 ? Long.MAX_VALUE : nowMillis - request.durationFilter();
        String regex = request.transactionalIdPattern();
        pattern = regex == null || regex.isEmpty() ? null : compile(regex);
    }

    private static BoundedPattern compile(String regex) {
        try {
            return BoundedPattern.compile(regex);
        } catch (BrokerError error) {
            throw new AdminRejection(KafkaError.INVALID_REGULAR_EXPRESSION, error.text());
        }
    }

    static String stateOf(TransactionalProducer producer) {
        return switch (producer.state()) {
            case EMPTY -> "Empty";
            case OPEN -> ONGOING;
            case COMMITTED -> "CompleteCommit";
            case ABORTED, FORCE_ABORTED -> "CompleteAbort";
        };
    }

    static long startMillisOf(TransactionalProducer producer) {
        return producer.state() == TransactionalProducer.State.EMPTY ? -1 : producer.beginMillis();
    }

    List<String> unknownStates() {
        return states.stream().filter(state -> !STATES.contains(state)).toList();
    }

    boolean selectsOnlyOpen() {
        return states.equals(Set.of(ONGOING));
    }

    boolean accepts(TransactionalProducer producer) {
        return (states.isEmpty() || states.contains(stateOf(producer)))
                && (producerIds.isEmpty() || producerIds.contains(producer.producerId()))
                && startMillisOf(producer) < beganBeforeMillis
                && (pattern == null || pattern.matches(producer.transactionalId()));
    }
}
