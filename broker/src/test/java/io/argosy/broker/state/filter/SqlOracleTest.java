package io.argosy.broker.state.filter;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.rocketmq.filter.expression.BooleanExpression;
import org.apache.rocketmq.filter.expression.EvaluationContext;
import org.apache.rocketmq.filter.expression.MQFilterException;
import org.apache.rocketmq.filter.parser.SelectorParser;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random conditions evaluate as in RocketMQ's parser, with two exceptions. If a text is not a number of the other
 * operand's type, RocketMQ abandons the whole condition, whereas Argosy evaluates the rest. And RocketMQ's {@code =} is
 * not always commutative.
 */
class SqlOracleTest {

    private static final int CONDITION_COUNT = LongRun.ENABLED ? 10_000 : 2_000;
    private static final List<String> PROPERTY_NAMES = List.of("a", "b", "_c", "TAGS");
    private static final List<String> VALUES =
            List.of("x", "it's", "", "5", "7.5", "-3", "99999999999", "true", "TRUE", "1e3");

    private Random random = new Random(0);

    @ParameterizedTest
    @MethodSource("seeds")
    void conditionsEvaluateAsOnRocketMq(long seed) throws ReflectiveOperationException {
        random = new Random(seed);
        int compared = 0;
        int held = 0;
        for (int i = 0; i < CONDITION_COUNT; i++) {
            String condition = randomOrExpression(3);
            Map<String, String> message = randomMessageProperties();

            Optional<SqlParser.Condition> ours = tryParse(condition);
            Optional<BooleanExpression> theirs = tryParseWithRocketMq(condition);

            if (ours.isPresent()
                    && dependsOnOperandOrder(ours.get().root(), name -> Optional.ofNullable(message.get(name)))) {
                continue;
            }
            assertThat(ours.isPresent()).as(condition).isEqualTo(theirs.isPresent());
            if (ours.isPresent()) {
                Optional<Boolean> official = evaluate(theirs.get(), message);
                if (official.isEmpty()) {
                    continue;
                }
                boolean holds = evaluate(ours.get(), message);
                assertThat(holds).as(condition + " of " + message).isEqualTo(official.get());
                compared++;
                held += holds ? 1 : 0;
            }
        }
        assertThat(compared).isGreaterThan(CONDITION_COUNT / 4);
        assertThat(held).isBetween(compared / 20, compared * 19 / 20);
    }

    /**
     * Returns whether RocketMQ's result for an equation depends on which operand is on the left: a value and a missing
     * one, or a boolean and another constant.
     */
    private static boolean dependsOnOperandOrder(SqlNode node, MessagePropertyLookup message)
            throws ReflectiveOperationException {
        if (node instanceof SqlNode.Equal equal) {
            Object left = equal.left().evaluate(message);
            Object right = equal.right().evaluate(message);
            if ((left != SqlNode.Unknown.UNKNOWN && right == SqlNode.Unknown.UNKNOWN)
                    || (left instanceof Boolean && !(right instanceof Boolean))) {
                return true;
            }
        }
        for (RecordComponent part : node.getClass().getRecordComponents()) {
            if (part.getAccessor().invoke(node) instanceof SqlNode inner && dependsOnOperandOrder(inner, message)) {
                return true;
            }
        }
        return false;
    }

    @ParameterizedTest
    @CsvSource({"=,=", "<>,<>", "<,>", "<=,>="})
    void swappingComparisonOperandsPreservesTheResult(String word, String mirrored) {
        random = new Random(5);
        int held = 0;
        for (int i = 0; i < CONDITION_COUNT; i++) {
            String first = "(" + randomUnary(1) + ")";
            String second = "(" + randomUnary(1) + ")";
            Map<String, String> message = randomMessageProperties();
            MessagePropertyLookup properties = name -> Optional.ofNullable(message.get(name));

            Optional<Object> value =
                    tryParse(first + word + second).map(parsed -> parsed.root().evaluate(properties));

            assertThat(tryParse(second + mirrored + first)
                            .map(parsed -> parsed.root().evaluate(properties)))
                    .as(first + word + second + " of " + message)
                    .isEqualTo(value);
            held += value.equals(Optional.of(true)) ? 1 : 0;
        }
        assertThat(held).isGreaterThan(CONDITION_COUNT / 100);
    }

    @Test
    void propertyMayBeOnEitherSideOfAComparison() {
        assertThat(evaluate(SqlParser.parse("TRUE = paid"), Map.of("paid", "true")))
                .isTrue();
        assertThat(evaluate(SqlParser.parse("TRUE = paid"), Map.of("paid", "false")))
                .isFalse();
        assertThat(evaluate(SqlParser.parse("'eu' <> region"), Map.of("region", "us")))
                .isTrue();
        assertThat(evaluate(SqlParser.parse("'eu' <> region"), Map.of())).isFalse();
    }

    @Test
    void conjunctionAndDisjunctionAreCommutative() {
        random = new Random(4);
        int held = 0;
        for (int i = 0; i < CONDITION_COUNT; i++) {
            String first = "(" + randomOrExpression(2) + ")";
            String second = "(" + randomOrExpression(2) + ")";
            String word = random.nextBoolean() ? " OR " : " AND ";
            Optional<SqlParser.Condition> condition = tryParse(first + word + second);
            if (condition.isPresent()) {
                SqlParser.Condition turned = SqlParser.parse(second + word + first);
                Map<String, String> message = randomMessageProperties();

                boolean holds = evaluate(condition.get(), message);
                assertThat(evaluate(turned, message))
                        .as(first + word + second + " of " + message)
                        .isEqualTo(holds);
                held += holds ? 1 : 0;
            }
        }
        assertThat(held).isGreaterThan(CONDITION_COUNT / 100);
    }

    static LongStream seeds() {
        long first = Long.getLong("argosy.firstSeed", 1);
        return LongStream.range(first, first + (LongRun.ENABLED ? 3 : 1));
    }

    private static boolean evaluate(SqlParser.Condition condition, Map<String, String> message) {
        return MessageFilter.isTrueFor(condition, name -> Optional.ofNullable(message.get(name)));
    }

    private static Optional<SqlParser.Condition> tryParse(String condition) {
        try {
            return Optional.of(SqlParser.parse(condition));
        } catch (IllegalFilterException illegal) {
            return Optional.empty();
        }
    }

    private static Optional<BooleanExpression> tryParseWithRocketMq(String condition) {
        try {
            return Optional.of(SelectorParser.parse(condition));
        } catch (MQFilterException illegal) {
            return Optional.empty();
        }
    }

    /** Empty if it gives up. */
    private static Optional<Boolean> evaluate(BooleanExpression expression, Map<String, String> message) {
        try {
            return Optional.of(Boolean.TRUE.equals(expression.evaluate(new EvaluationContext() {
                @Override
                public @Nullable Object get(String name) {
                    return message.get(name);
                }

                @Override
                public Map<String, Object> keyValues() {
                    return new HashMap<>(message);
                }
            })));
        } catch (Exception incomparable) {
            return Optional.empty();
        }
    }

    private Map<String, String> randomMessageProperties() {
        Map<String, String> message = new HashMap<>();
        for (String name : PROPERTY_NAMES) {
            if (random.nextInt(4) > 0) {
                message.put(name, pick(VALUES));
            }
        }
        return message;
    }

    private String randomOrExpression(int depth) {
        return joinRandomParts(depth, " OR ", () -> joinRandomParts(depth, " and ", () -> randomEquality(depth)));
    }

    private String joinRandomParts(int depth, String word, Supplier<String> part) {
        StringBuilder text = new StringBuilder(part.get());
        while (depth > 0 && random.nextInt(4) == 0) {
            text.append(word).append(part.get());
        }
        return text.toString();
    }

    private String randomEquality(int depth) {
        return switch (random.nextInt(8)) {
            case 0, 1 -> randomComparison(depth) + " = " + randomComparison(depth);
            case 2 -> randomComparison(depth) + "<>" + randomComparison(depth);
            case 3 -> randomComparison(depth) + " is null";
            case 4 -> randomComparison(depth) + " IS NOT NULL";
            default -> randomComparison(depth);
        };
    }

    private String randomComparison(int depth) {
        return switch (random.nextInt(16)) {
            case 0 -> randomUnary(depth) + " > " + randomUnary(depth);
            case 1 -> randomUnary(depth) + ">=" + randomUnary(depth);
            case 2 -> randomUnary(depth) + " < " + randomUnary(depth);
            case 3 -> randomUnary(depth) + " <= " + randomUnary(depth);
            case 4 ->
                randomUnary(depth) + optionalNotKeyword() + " BETWEEN " + randomUnary(depth) + " AND "
                        + randomUnary(depth);
            case 5 ->
                randomUnary(depth) + optionalNotKeyword() + " IN (" + randomStringLiteral() + ", "
                        + randomStringLiteral() + ")";
            case 6 -> randomUnary(depth) + optionalNotKeyword() + " contains " + randomStringLiteral();
            case 7 -> randomUnary(depth) + optionalNotKeyword() + " STARTSWITH " + randomStringLiteral();
            case 8 -> randomUnary(depth) + optionalNotKeyword() + " ENDSWITH " + randomStringLiteral();
            default -> randomUnary(depth);
        };
    }

    private String randomUnary(int depth) {
        return switch (random.nextInt(10)) {
            case 0 -> "NOT " + randomUnary(depth);
            case 1 -> "- " + randomUnary(depth);
            case 2 -> "+" + randomUnary(depth);
            case 3 -> depth > 0 ? "(" + randomOrExpression(depth - 1) + ")" : pick(PROPERTY_NAMES);
            case 4 -> randomStringLiteral();
            case 5 -> pick(List.of("5", "7", "0", "99999999999", "12L", "7.5", "1e3", ".5"));
            case 6 -> pick(List.of("TRUE", "false", "NULL"));
            default -> pick(PROPERTY_NAMES);
        };
    }

    private String optionalNotKeyword() {
        return random.nextInt(3) == 0 ? " not" : "";
    }

    private String randomStringLiteral() {
        return "'" + pick(VALUES).replace("'", "''") + "'";
    }

    private <T> T pick(List<T> from) {
        return from.get(random.nextInt(from.size()));
    }
}
