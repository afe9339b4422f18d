package io.argosy.broker.state.filter;

import java.math.BigDecimal;
import java.util.Optional;
import java.util.Set;

/**
 * A node in the syntax tree of a SQL92 message filter. It evaluates to a {@link Boolean}, {@link BigDecimal},
 * {@link String} or {@link Unknown}. Message properties are strings, which are parsed as numbers when compared with a
 * number. Numbers compare by value, and comparing a number with a non-numeric string yields unknown. This differs from
 * Apache RocketMQ's broker, which stops evaluating the whole expression when two operand types do not match.
 */
sealed interface SqlNode {

    /** SQL's UNKNOWN: the value of a missing property, and of expressions that depend on it. */
    enum Unknown {
        UNKNOWN
    }

    /** The maximum length of a string that is parsed as a number, because parsing takes quadratic time. */
    int NUMBER_CHARACTERS_MAX = 400;

    Object evaluate(MessagePropertyLookup message);

    /** Returns whether this node is syntactically a boolean expression. */
    default boolean isBoolean() {
        return true;
    }

    record Constant(Object value) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            return value;
        }

        @Override
        public boolean isBoolean() {
            return value instanceof Boolean || value == Unknown.UNKNOWN;
        }
    }

    record Property(String name) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            Optional<String> value = message.get(name);
            return value.isPresent() ? value.get() : Unknown.UNKNOWN;
        }

        @Override
        public boolean isBoolean() {
            return false;
        }
    }

    /**
     * A property used as a boolean. Properties are strings, so it evaluates to false, or to unknown if it is missing.
     */
    record Cast(Property property) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            return property.evaluate(message) == Unknown.UNKNOWN ? Unknown.UNKNOWN : (Object) false;
        }
    }

    record Negative(SqlNode operand) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            return operand.evaluate(message) instanceof BigDecimal number ? number.negate() : Unknown.UNKNOWN;
        }

        @Override
        public boolean isBoolean() {
            return false;
        }
    }

    record Not(SqlNode operand) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            Object value = operand.evaluate(message);
            return value instanceof Boolean truth ? (Object) !truth : Unknown.UNKNOWN;
        }
    }

    record And(SqlNode left, SqlNode right) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            return evaluateAndOr(left, right, false, message);
        }
    }

    record Or(SqlNode left, SqlNode right) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            return evaluateAndOr(left, right, true, message);
        }
    }

    /**
     * Evaluates AND or OR in three-valued logic.
     *
     * @param decisive the operand value that determines the result even if the other operand is unknown
     */
    private static Object evaluateAndOr(SqlNode left, SqlNode right, boolean decisive, MessagePropertyLookup message) {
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
        public Object evaluate(MessagePropertyLookup message) {
            return operand.evaluate(message) == Unknown.UNKNOWN;
        }
    }

    /** The equality operator. Swapping its operands never changes the result, unlike in Apache RocketMQ's broker. */
    record Equal(SqlNode left, SqlNode right) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            Object first = left.evaluate(message);
            Object second = right.evaluate(message);
            if (first == Unknown.UNKNOWN || second == Unknown.UNKNOWN) {
                // Two missing values are equal, as in Apache RocketMQ's broker.
                return first.equals(second) ? (Object) true : Unknown.UNKNOWN;
            }
            Optional<Integer> comparison = compare(first, second);
            return comparison.isPresent() ? (Object) (comparison.get() == 0) : Unknown.UNKNOWN;
        }
    }

    enum ComparisonOperator {
        LESS,
        LESS_OR_EQUAL,
        GREATER,
        GREATER_OR_EQUAL;

        boolean isSatisfiedBy(int comparison) {
            return switch (this) {
                case LESS -> comparison < 0;
                case LESS_OR_EQUAL -> comparison <= 0;
                case GREATER -> comparison > 0;
                case GREATER_OR_EQUAL -> comparison >= 0;
            };
        }
    }

    record Comparison(SqlNode left, ComparisonOperator operator, SqlNode right) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            Object first = left.evaluate(message);
            if (first == Unknown.UNKNOWN) {
                return first;
            }
            Object second = right.evaluate(message);
            if (second == Unknown.UNKNOWN) {
                return second;
            }
            // The ordering operators do not compare strings lexically, so two strings are parsed and compared as
            // numbers.
            Optional<Integer> comparison = first instanceof String && second instanceof String
                    ? compareNumbers(first, second)
                    : compare(first, second);
            return comparison.isPresent() ? (Object) operator.isSatisfiedBy(comparison.get()) : Unknown.UNKNOWN;
        }
    }

    record In(Property property, Set<String> texts, boolean negated) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            Object value = property.evaluate(message);
            return value instanceof String text ? (Object) (texts.contains(text) != negated) : Unknown.UNKNOWN;
        }
    }

    enum SubstringOperator {
        CONTAINS,
        STARTSWITH,
        ENDSWITH;

        boolean isSatisfiedBy(String text, String part) {
            return switch (this) {
                case CONTAINS -> text.contains(part);
                case STARTSWITH -> text.startsWith(part);
                case ENDSWITH -> text.endsWith(part);
            };
        }
    }

    /**
     * A CONTAINS, STARTSWITH or ENDSWITH test. It is never unknown: if the operand is not a string or the pattern is
     * empty, both the test and its negation are false.
     */
    record SubstringMatch(SqlNode left, SubstringOperator operator, String text, boolean negated) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            return !text.isEmpty()
                    && left.evaluate(message) instanceof String whole
                    && operator.isSatisfiedBy(whole, text) != negated;
        }
    }

    /** A MATCHES test. It is never unknown: a missing property has no words. */
    record PatternMatch(Property property, WordPattern pattern, boolean negated) implements SqlNode {
        @Override
        public Object evaluate(MessagePropertyLookup message) {
            return pattern.matches(message.get(property.name()).orElse("")) != negated;
        }
    }

    /** Compares two values; returns empty if they are not comparable. */
    private static Optional<Integer> compare(Object left, Object right) {
        if (left instanceof String text && right instanceof String other) {
            return Optional.of(text.compareTo(other));
        }
        if (left instanceof Boolean || right instanceof Boolean) {
            // Booleans have no order, and are compared only for equality.
            return Optional.of(asBoolean(left).equals(asBoolean(right)) ? 0 : 1);
        }
        return compareNumbers(left, right);
    }

    /** Converts a string to a boolean. A number is returned unchanged, so it equals neither true nor false. */
    private static Object asBoolean(Object value) {
        return value instanceof String text ? Boolean.valueOf(text) : value;
    }

    private static Optional<Integer> compareNumbers(Object left, Object right) {
        return toNumber(left).flatMap(first -> toNumber(right).map(first::compareTo));
    }

    private static Optional<BigDecimal> toNumber(Object value) {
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
