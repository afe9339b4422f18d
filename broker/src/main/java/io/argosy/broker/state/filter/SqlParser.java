package io.argosy.broker.state.filter;

import io.argosy.broker.state.filter.SqlLexer.Kind;
import io.argosy.broker.state.filter.SqlLexer.Token;
import io.argosy.broker.state.filter.SqlNode.ComparisonOperator;
import io.argosy.broker.state.filter.SqlNode.SubstringOperator;
import java.math.BigDecimal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Parses a SQL92 filter expression. Operators, from lowest to highest precedence:
 * <pre>
 * OR
 * AND
 * =  &lt;&gt;  IS [NOT] NULL
 * &gt;  &gt;=  &lt;  &lt;=  [NOT] BETWEEN  [NOT] IN  [NOT] CONTAINS | STARTSWITH | ENDSWITH | MATCHES
 * +  -  NOT
 * </pre>
 * Thus {@code NOT a = 'x'} means {@code (NOT a) = 'x'}, as in Apache RocketMQ's broker.
 */
final class SqlParser {

    static final int LENGTH_MAX = 4096;
    static final int NODES_MAX = 256;
    static final int DEPTH_MAX = 32;

    private static final Set<String> WORD_OPERATORS = Set.of("BETWEEN", "IN", "CONTAINS", "STARTSWITH", "ENDSWITH");

    private final List<Token> tokens;
    private int position;
    private int nodeCount;
    private int depth;
    private boolean hasPattern;

    /** @param hasPattern whether the condition uses the operator MATCHES */
    record Condition(SqlNode root, boolean hasPattern) {}

    private SqlParser(List<Token> tokens) {
        this.tokens = tokens;
    }

    static Condition parse(String condition) {
        if (condition.length() > LENGTH_MAX) {
            throw new IllegalFilterException(
                    "the condition has " + condition.length() + " characters, at most " + LENGTH_MAX + " are allowed");
        }
        SqlParser parser = new SqlParser(SqlLexer.tokens(condition));
        SqlNode root = parser.asBoolean(parser.parseOr());
        if (parser.current().kind() != Kind.END) {
            throw parser.unexpected("AND, OR or the end");
        }
        return new Condition(root, parser.hasPattern);
    }

    private SqlNode parseOr() {
        SqlNode left = parseAnd();
        while (accept("OR")) {
            left = countNode(new SqlNode.Or(asBoolean(left), asBoolean(parseAnd())));
        }
        return left;
    }

    private SqlNode parseAnd() {
        SqlNode left = parseEquality();
        while (accept("AND")) {
            left = countNode(new SqlNode.And(asBoolean(left), asBoolean(parseEquality())));
        }
        return left;
    }

    private SqlNode parseEquality() {
        SqlNode left = parseComparison();
        while (true) {
            if (accept("=")) {
                left = equalityNode(left, parseComparison());
            } else if (accept("<>")) {
                left = countNode(new SqlNode.Not(equalityNode(left, parseComparison())));
            } else if (accept("IS")) {
                boolean negated = accept("NOT");
                expect("NULL");
                SqlNode isNull = countNode(new SqlNode.IsNull(left));
                left = negated ? countNode(new SqlNode.Not(isNull)) : isNull;
            } else {
                return left;
            }
        }
    }

    private SqlNode equalityNode(SqlNode left, SqlNode right) {
        for (SqlNode side : List.of(left, right)) {
            if (side instanceof SqlNode.Constant constant && constant.value() == SqlNode.Unknown.UNKNOWN) {
                throw syntaxError("NULL cannot be compared: write IS NULL or IS NOT NULL");
            }
        }
        return countNode(new SqlNode.Equal(left, right));
    }

    private SqlNode parseComparison() {
        SqlNode left = parseUnary();
        while (true) {
            Token operator = current();
            if (accept(">")) {
                left = comparisonNode(left, ComparisonOperator.GREATER, parseUnary());
            } else if (accept(">=")) {
                left = comparisonNode(left, ComparisonOperator.GREATER_OR_EQUAL, parseUnary());
            } else if (accept("<")) {
                left = comparisonNode(left, ComparisonOperator.LESS, parseUnary());
            } else if (accept("<=")) {
                left = comparisonNode(left, ComparisonOperator.LESS_OR_EQUAL, parseUnary());
            } else {
                boolean negated = operator.is("NOT");
                Token token = negated ? tokens.get(position + 1) : operator;
                // MATCHES is not a reserved word, because a property may have that name.
                boolean isMatches = token.kind() == Kind.WORD && token.text().equalsIgnoreCase("MATCHES");
                String word = isMatches ? "MATCHES" : token.text();
                if (!isMatches && !WORD_OPERATORS.contains(word)) {
                    return left;
                }
                position += negated ? 2 : 1;
                left = switch (word) {
                    case "BETWEEN" -> parseBetween(left, negated);
                    case "IN" -> parseIn(left, negated);
                    case "MATCHES" -> parseMatches(left, negated);
                    default ->
                        countNode(new SqlNode.SubstringMatch(
                                left, SubstringOperator.valueOf(word), parseStringLiteral(), negated));
                };
            }
        }
    }

    private SqlNode comparisonNode(SqlNode left, ComparisonOperator order, SqlNode right) {
        for (SqlNode side : List.of(left, right)) {
            if (side.isBoolean() || (side instanceof SqlNode.Constant constant && constant.value() instanceof String)) {
                throw syntaxError("only numbers and properties can be compared with <, <=, > or >=");
            }
        }
        return countNode(new SqlNode.Comparison(left, order, right));
    }

    private SqlNode parseBetween(SqlNode value, boolean negated) {
        SqlNode low = parseUnary();
        expect("AND");
        SqlNode high = parseUnary();
        if (negated) {
            return countNode(new SqlNode.Or(
                    comparisonNode(value, ComparisonOperator.LESS, low),
                    comparisonNode(value, ComparisonOperator.GREATER, high)));
        }
        SqlNode range = countNode(new SqlNode.And(
                comparisonNode(value, ComparisonOperator.GREATER_OR_EQUAL, low),
                comparisonNode(value, ComparisonOperator.LESS_OR_EQUAL, high)));
        if (low instanceof SqlNode.Constant first
                && high instanceof SqlNode.Constant second
                && first.value() instanceof BigDecimal from
                && second.value() instanceof BigDecimal to
                && from.compareTo(to) > 0) {
            throw syntaxError("there is no value between " + first.value() + " and " + second.value());
        }
        return range;
    }

    private SqlNode parseIn(SqlNode left, boolean negated) {
        if (!(left instanceof SqlNode.Property property)) {
            throw syntaxError("IN must follow a property name");
        }
        Set<String> texts = new LinkedHashSet<>();
        expect("(");
        do {
            texts.add(parseStringLiteral());
            countNode(left);
        } while (accept(","));
        expect(")");
        return countNode(new SqlNode.In(property, texts, negated));
    }

    private SqlNode parseMatches(SqlNode left, boolean negated) {
        if (!(left instanceof SqlNode.Property property)) {
            throw syntaxError("MATCHES must follow a property name, such as TAGS");
        }
        int quotePosition = current().position();
        WordPattern pattern = WordPattern.parse(parseStringLiteral(), quotePosition);
        nodeCount += pattern.words().size();
        hasPattern = true;
        return countNode(new SqlNode.PatternMatch(property, pattern, negated));
    }

    private SqlNode parseUnary() {
        if (++depth > DEPTH_MAX) {
            throw new IllegalFilterException("the condition is nested deeper than " + DEPTH_MAX);
        }
        SqlNode found;
        if (accept("+")) {
            found = parseUnary();
        } else if (accept("-")) {
            found = countNode(new SqlNode.Negative(parseUnary()));
        } else if (accept("NOT")) {
            found = countNode(new SqlNode.Not(asBoolean(parseUnary())));
        } else {
            found = parsePrimary();
        }
        depth--;
        return found;
    }

    @SuppressWarnings("ReferenceEquality")
    private SqlNode parsePrimary() {
        Token token = current();
        if (accept("(")) {
            SqlNode inner = parseOr();
            expect(")");
            return inner;
        }
        Object value = switch (token.kind()) {
            case WORD -> token;
            case TEXT -> token.text();
            case INTEGER, DECIMAL -> parseNumber(token);
            default -> {
                if (token.is("TRUE") || token.is("FALSE")) {
                    yield token.is("TRUE");
                } else if (token.is("NULL")) {
                    yield SqlNode.Unknown.UNKNOWN;
                }
                throw unexpected("a property, a string in single quotes or a number");
            }
        };
        position++;
        return countNode(value == token ? new SqlNode.Property(token.text()) : new SqlNode.Constant(value));
    }

    private static BigDecimal parseNumber(Token token) {
        try {
            return new BigDecimal(token.text());
        } catch (NumberFormatException tooLarge) {
            throw new IllegalFilterException(
                    "the exponent of " + token.text() + " is too large, at character " + token.position());
        }
    }

    private String parseStringLiteral() {
        Token token = current();
        if (token.kind() != Kind.TEXT) {
            throw unexpected("a string in single quotes");
        }
        position++;
        return token.text();
    }

    private SqlNode asBoolean(SqlNode node) {
        if (node instanceof SqlNode.Property property) {
            return new SqlNode.Cast(property);
        }
        if (!node.isBoolean()) {
            throw syntaxError("expected a condition, found a value");
        }
        return node;
    }

    private SqlNode countNode(SqlNode node) {
        if (++nodeCount > NODES_MAX) {
            throw new IllegalFilterException("the condition has more than " + NODES_MAX + " parts");
        }
        return node;
    }

    private Token current() {
        return tokens.get(position);
    }

    private boolean accept(String keywordOrSymbol) {
        if (current().is(keywordOrSymbol)) {
            position++;
            return true;
        }
        return false;
    }

    private void expect(String keywordOrSymbol) {
        if (!accept(keywordOrSymbol)) {
            throw unexpected(keywordOrSymbol);
        }
    }

    private IllegalFilterException unexpected(String expected) {
        Token token = current();
        String found = token.kind() == Kind.END ? "the end" : "'" + token.text() + "'";
        return syntaxError("expected " + expected + ", found " + found);
    }

    private IllegalFilterException syntaxError(String what) {
        return new IllegalFilterException(what + ", at character " + current().position());
    }
}
