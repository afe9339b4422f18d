package io.argosy.broker.protocol.kafka;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.argosy.broker.state.transaction.TransactionalProducer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The filters of a ListTransactions request. A pattern has RE2's syntax, as in Kafka, and is matched in linear time. */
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

    /** RE2/J expands repetitions without a limit of its own, and recurses over the result. */
    private static final int PATTERN_CHARS_MAX = 1024;

    private static final int EXPANDED_CHARS_MAX = 100_000;
    private static final int INSTRUCTIONS_MAX = 2000;

    /** Only a repetition after a group, or after an empty quotation, can contain another one. */
    private static final java.util.regex.Pattern REPETITION =
            java.util.regex.Pattern.compile("(?<=([)E])|.)\\{(?:\\d*,)?(\\d+),?}", java.util.regex.Pattern.DOTALL);

    private final Set<String> states;
    private final Set<Long> producerIds;
    private final long beganBeforeMillis;
    private final @Nullable Pattern pattern;

    /** @throws AdminRejection if the pattern is invalid or too large */
    TransactionFilter(ListTransactions.Request request, long nowMillis) {
        states = new HashSet<>(request.stateFilters());
        producerIds = new HashSet<>(request.producerIdFilters());
        beganBeforeMillis = request.durationFilter() < 0 ? Long.MAX_VALUE : nowMillis - request.durationFilter();
        String regex = request.transactionalIdPattern();
        pattern = regex == null || regex.isEmpty() ? null : compile(regex);
    }

    private static Pattern compile(String regex) {
        try {
            Pattern compiled = regex.length() <= PATTERN_CHARS_MAX && expandedCharsOf(regex) <= EXPANDED_CHARS_MAX
                    ? Pattern.compile(regex)
                    : null;
            if (compiled == null || compiled.programSize() > INSTRUCTIONS_MAX) {
                throw new AdminRejection(
                        KafkaError.INVALID_REGULAR_EXPRESSION,
                        "the pattern is too large; shorten it or its repetitions");
            }
            return compiled;
        } catch (PatternSyntaxException e) {
            throw new AdminRejection(
                    KafkaError.INVALID_REGULAR_EXPRESSION, "the pattern is invalid: " + e.getDescription());
        }
    }

    /** Returns an upper bound. */
    private static double expandedCharsOf(String regex) {
        double outer = 1;
        double inner = 1;
        for (var repetition = REPETITION.matcher(regex); repetition.find(); ) {
            double count = 1 + Double.parseDouble(repetition.group(2));
            if (repetition.group(1) == null) {
                inner = Math.max(inner, count);
            } else {
                outer *= count;
            }
        }
        return outer * inner * regex.length();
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
