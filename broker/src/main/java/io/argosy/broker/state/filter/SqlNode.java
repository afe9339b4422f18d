package io.argosy.broker.state.filter;

import java.math.BigDecimal;
import java.util.Optional;
import java.util.Set;

/**
 * A part of a condition. Values are {@link Boolean}, {@link BigDecimal}, {@link String} or {@link Unknown}; properties
 * are texts. A text is read as a number where the other side is one. Numbers are compared by value, and nothing is
 * known of a comparison with a text that is none. The official server compares by type instead, and gives up the whole
 * condition where that fails.
 */
sealed interface SqlNode {

    /** Nothing is known of a value that is not there, nor of what is derived from it. */
    enum Unknown {
        UNKNOWN
    }

    /** Longer texts are no numbers: reading one takes time that grows with the square of its length. */
    int NUMBER_CHARACTERS_MAX = 400;

    Object evaluate(Properties message);

    /** Whether it is a truth value by its form, whatever the message holds. */
    default boolean isTruth() {
        return true;
    }

    record Constant(Object value) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            return value;
        }

        @Override
        public boolean isTruth() {
            return value instanceof Boolean || value == Unknown.UNKNOWN;
        }
    }

    record Property(String name) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            Optional<String> value = message.get(name);
            return value.isPresent() ? value.get() : Unknown.UNKNOWN;
        }

        @Override
        public boolean isTruth() {
            return false;
        }
    }

    /** A property in place of a truth value: it is a text, so it is false, or unknown. */
    record Cast(Property property) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            return unknownOr(property.evaluate(message), false);
        }
    }

    record Negative(SqlNode operand) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            Object value = operand.evaluate(message);
            if (value instanceof BigDecimal number) {
                return number.negate();
            }
            return Unknown.UNKNOWN;
        }

        @Override
        public boolean isTruth() {
            return false;
        }
    }

    record Not(SqlNode operand) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            Object value = operand.evaluate(message);
            return value instanceof Boolean truth ? (Object) !truth : Unknown.UNKNOWN;
        }
    }

    record And(SqlNode left, SqlNode right) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            return combine(left, right, false, message);
        }
    }

    record Or(SqlNode left, SqlNode right) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            return combine(left, right, true, message);
        }
    }

    /** @param decisive one side with this value decides, known or not what the other one is */
    private static Object combine(SqlNode left, SqlNode right, boolean decisive, Properties message) {
        Object first = left.evaluate(message);
        if (first.equals(decisive)) {
            return decisive;
        }
        Object second = right.evaluate(message);
        if (second.equals(decisive)) {
            return decisive;
        }
        return first == Unknown.UNKNOWN || second == Unknown.UNKNOWN ? Unknown.UNKNOWN : (Object) !decisive;
    }

    record IsNull(SqlNode operand) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            return operand.evaluate(message) == Unknown.UNKNOWN;
        }
    }

    /** Means the same with its sides exchanged, which it does not on the official server. */
    record Equal(SqlNode left, SqlNode right) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            Object first = left.evaluate(message);
            Object second = right.evaluate(message);
            if (first == Unknown.UNKNOWN || second == Unknown.UNKNOWN) {
                // Two that are both missing are equal, as on the official server.
                return first == second ? (Object) true : Unknown.UNKNOWN;
            }
            Optional<Integer> comparison = compare(first, second);
            return comparison.isPresent() ? (Object) (comparison.get() == 0) : Unknown.UNKNOWN;
        }
    }

    enum Order {
        LESS,
        LESS_OR_EQUAL,
        GREATER,
        GREATER_OR_EQUAL;

        boolean holds(int comparison) {
            return switch (this) {
                case LESS -> comparison < 0;
                case LESS_OR_EQUAL -> comparison <= 0;
                case GREATER -> comparison > 0;
                case GREATER_OR_EQUAL -> comparison >= 0;
            };
        }
    }

    record Ordered(SqlNode left, Order order, SqlNode right) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            Object first = left.evaluate(message);
            if (first == Unknown.UNKNOWN) {
                return first;
            }
            Object second = right.evaluate(message);
            if (second == Unknown.UNKNOWN) {
                return second;
            }
            // Texts have no order of their own.
            Optional<Integer> comparison = first instanceof String && second instanceof String
                    ? compareNumbers(first, second)
                    : compare(first, second);
            return comparison.isPresent() ? (Object) order.holds(comparison.get()) : Unknown.UNKNOWN;
        }
    }

    record In(Property property, Set<String> texts, boolean negated) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            Object value = property.evaluate(message);
            return value instanceof String text ? (Object) (texts.contains(text) != negated) : Unknown.UNKNOWN;
        }
    }

    enum Part {
        CONTAINS,
        STARTSWITH,
        ENDSWITH;

        boolean holds(String text, String part) {
            return switch (this) {
                case CONTAINS -> text.contains(part);
                case STARTSWITH -> text.startsWith(part);
                case ENDSWITH -> text.endsWith(part);
            };
        }
    }

    /** Never unknown: without a text, or for an empty part, both it and its negation are false. */
    record PartOf(SqlNode left, Part part, String text, boolean negated) implements SqlNode {
        @Override
        public Object evaluate(Properties message) {
            return !text.isEmpty()
                    && left.evaluate(message) instanceof String whole
                    && part.holds(whole, text) != negated;
        }
    }

    private static Object unknownOr(Object value, boolean otherwise) {
        return value == Unknown.UNKNOWN ? value : (Object) otherwise;
    }

    /** Empty if they cannot be compared. */
    private static Optional<Integer> compare(Object left, Object right) {
        if (left instanceof String text && right instanceof String other) {
            return Optional.of(text.compareTo(other));
        }
        if (left instanceof Boolean || right instanceof Boolean) {
            // They have no order: only whether they are equal is asked.
            return Optional.of(asTruth(left).equals(asTruth(right)) ? 0 : 1);
        }
        return compareNumbers(left, right);
    }

    /** A number stays one, and is neither true nor false. */
    private static Object asTruth(Object value) {
        return value instanceof String text ? Boolean.valueOf(text) : value;
    }

    private static Optional<Integer> compareNumbers(Object left, Object right) {
        return number(left).flatMap(first -> number(right).map(first::compareTo));
    }

    private static Optional<BigDecimal> number(Object value) {
        if (value instanceof BigDecimal number) {
            return Optional.of(number);
        }
        String text = String.valueOf(value).strip();
        if (text.length() > NUMBER_CHARACTERS_MAX) {
            return Optional.empty();
        }
        try {
            return Optional.of(new BigDecimal(text));
        } catch (NumberFormatException notANumber) {
            return Optional.empty();
        }
    }
}
