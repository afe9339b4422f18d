package io.argosy.broker.state.filter;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import org.apache.rocketmq.filter.expression.BooleanExpression;
import org.apache.rocketmq.filter.expression.EvaluationContext;
import org.apache.rocketmq.filter.expression.MQFilterException;
import org.apache.rocketmq.filter.parser.SelectorParser;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random conditions mean the same here and in the official server's own parser, but for two things. It compares numbers
 * by type: where a text is no number of the other side's type it gives up the whole condition, and here the rest of it
 * still counts. And the sides of its {@code =} cannot always change places.
 */
class SqlOracleTest {

    private static final int CONDITIONS = 10_000;
    private static final List<String> NAMES = List.of("a", "b", "_c", "TAGS");
    private static final List<String> VALUES =
            List.of("x", "it's", "", "5", "7.5", "-3", "99999999999", "true", "TRUE", "1e3");

    private Random random = new Random(0);

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void conditionsEvaluateAsOnRocketMq(long seed) throws ReflectiveOperationException {
        random = new Random(seed);
        int compared = 0;
        int held = 0;
        for (int i = 0; i < CONDITIONS; i++) {
            String condition = or(3);
            Map<String, String> message = message();

            Optional<SqlNode> ours = parsed(condition);
            Optional<BooleanExpression> theirs = officiallyParsed(condition);

            if (ours.isPresent() && isOneSided(ours.get(), name -> Optional.ofNullable(message.get(name)))) {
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
        assertThat(compared).isGreaterThan(CONDITIONS / 4);
        assertThat(held).isBetween(compared / 20, compared * 19 / 20);
    }

    /**
     * Whether the official server goes by the left side of one of its equations: a value there and none on the right,
     * or a truth and another constant.
     */
    private static boolean isOneSided(SqlNode node, MessagePropertyLookup message) throws ReflectiveOperationException {
        if (node instanceof SqlNode.Equal equal) {
            Object left = equal.left().evaluate(message);
            Object right = equal.right().evaluate(message);
            if ((left != SqlNode.Unknown.UNKNOWN && right == SqlNode.Unknown.UNKNOWN)
                    || (left instanceof Boolean && !(right instanceof Boolean))) {
                return true;
            }
        }
        for (RecordComponent part : node.getClass().getRecordComponents()) {
            if (part.getAccessor().invoke(node) instanceof SqlNode inner && isOneSided(inner, message)) {
                return true;
            }
        }
        return false;
    }

    @ParameterizedTest
    @CsvSource({"=,=", "<>,<>", "<,>", "<=,>="})
    void sidesOfAComparisonCanChangePlaces(String word, String mirrored) {
        random = new Random(5);
        int held = 0;
        for (int i = 0; i < CONDITIONS; i++) {
            String first = "(" + unary(1) + ")";
            String second = "(" + unary(1) + ")";
            Map<String, String> message = message();
            MessagePropertyLookup properties = name -> Optional.ofNullable(message.get(name));

            Optional<Object> value = parsed(first + word + second).map(node -> node.evaluate(properties));

            assertThat(parsed(second + mirrored + first).map(node -> node.evaluate(properties)))
                    .as(first + word + second + " of " + message)
                    .isEqualTo(value);
            held += value.equals(Optional.of(true)) ? 1 : 0;
        }
        assertThat(held).isGreaterThan(CONDITIONS / 100);
    }

    @Test
    void propertyMayBeOnEitherSide() {
        assertThat(evaluate(SqlParser.parse("TRUE = paid"), Map.of("paid", "true")))
                .isTrue();
        assertThat(evaluate(SqlParser.parse("TRUE = paid"), Map.of("paid", "false")))
                .isFalse();
        assertThat(evaluate(SqlParser.parse("'eu' <> region"), Map.of("region", "us")))
                .isTrue();
        assertThat(evaluate(SqlParser.parse("'eu' <> region"), Map.of())).isFalse();
    }

    @Test
    void andAndOrAreCommutative() {
        random = new Random(4);
        int held = 0;
        for (int i = 0; i < CONDITIONS; i++) {
            String first = "(" + or(2) + ")";
            String second = "(" + or(2) + ")";
            String word = random.nextBoolean() ? " OR " : " AND ";
            Optional<SqlNode> condition = parsed(first + word + second);
            if (condition.isPresent()) {
                SqlNode turned = SqlParser.parse(second + word + first);
                Map<String, String> message = message();

                boolean holds = evaluate(condition.get(), message);
                assertThat(evaluate(turned, message))
                        .as(first + word + second + " of " + message)
                        .isEqualTo(holds);
                held += holds ? 1 : 0;
            }
        }
        assertThat(held).isGreaterThan(CONDITIONS / 100);
    }

    private static boolean evaluate(SqlNode condition, Map<String, String> message) {
        return MessageFilter.isTrueFor(condition, name -> Optional.ofNullable(message.get(name)));
    }

    private static Optional<SqlNode> parsed(String condition) {
        try {
            return Optional.of(SqlParser.parse(condition));
        } catch (IllegalFilterException illegal) {
            return Optional.empty();
        }
    }

    private static Optional<BooleanExpression> officiallyParsed(String condition) {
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

    private Map<String, String> message() {
        Map<String, String> message = new HashMap<>();
        for (String name : NAMES) {
            if (random.nextInt(4) > 0) {
                message.put(name, pick(VALUES));
            }
        }
        return message;
    }

    private String or(int depth) {
        return joined(depth, " OR ", () -> joined(depth, " and ", () -> equality(depth)));
    }

    private String joined(int depth, String word, Supplier<String> part) {
        StringBuilder text = new StringBuilder(part.get());
        while (depth > 0 && random.nextInt(4) == 0) {
            text.append(word).append(part.get());
        }
        return text.toString();
    }

    private String equality(int depth) {
        return switch (random.nextInt(8)) {
            case 0, 1 -> comparison(depth) + " = " + comparison(depth);
            case 2 -> comparison(depth) + "<>" + comparison(depth);
            case 3 -> comparison(depth) + " is null";
            case 4 -> comparison(depth) + " IS NOT NULL";
            default -> comparison(depth);
        };
    }

    private String comparison(int depth) {
        return switch (random.nextInt(16)) {
            case 0 -> unary(depth) + " > " + unary(depth);
            case 1 -> unary(depth) + ">=" + unary(depth);
            case 2 -> unary(depth) + " < " + unary(depth);
            case 3 -> unary(depth) + " <= " + unary(depth);
            case 4 -> unary(depth) + not() + " BETWEEN " + unary(depth) + " AND " + unary(depth);
            case 5 -> unary(depth) + not() + " IN (" + text() + ", " + text() + ")";
            case 6 -> unary(depth) + not() + " contains " + text();
            case 7 -> unary(depth) + not() + " STARTSWITH " + text();
            case 8 -> unary(depth) + not() + " ENDSWITH " + text();
            default -> unary(depth);
        };
    }

    private String unary(int depth) {
        return switch (random.nextInt(10)) {
            case 0 -> "NOT " + unary(depth);
            case 1 -> "- " + unary(depth);
            case 2 -> "+" + unary(depth);
            case 3 -> depth > 0 ? "(" + or(depth - 1) + ")" : pick(NAMES);
            case 4 -> text();
            case 5 -> pick(List.of("5", "7", "0", "99999999999", "12L", "7.5", "1e3", ".5"));
            case 6 -> pick(List.of("TRUE", "false", "NULL"));
            default -> pick(NAMES);
        };
    }

    private String not() {
        return random.nextInt(3) == 0 ? " not" : "";
    }

    private String text() {
        return "'" + pick(VALUES).replace("'", "''") + "'";
    }

    private <T> T pick(List<T> from) {
        return from.get(random.nextInt(from.size()));
    }
}
