package io.argosy.client;

import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.wire.protocol.TagWildcards;
import java.util.StringJoiner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Selects the messages of a topic that a consumer receives. The broker evaluates the filter. Immutable. */
public final class Filter {

    /** The filter that matches every message. */
    public static final Filter ALL = new Filter(FilterType.TAG, "*");

    private static final Logger log = LoggerFactory.getLogger(Filter.class);

    private final FilterType type;
    private final String expression;

    private Filter(FilterType type, String expression) {
        this.type = type;
        this.expression = expression;
    }

    /**
     * Returns a filter that matches messages with any of the given tags. Tags are compared literally, so one that looks
     * like a {@link #tagPattern pattern} logs a warning.
     */
    public static Filter tags(String first, String... others) {
        StringBuilder text = new StringBuilder(first);
        for (String other : others) {
            text.append(" || ").append(other);
        }
        TagWildcards.firstIn(text.toString())
                .ifPresent(tag -> log.warn(
                        "a tag filter has no wildcards: '{}' matches only that exact tag, and the consumer group skips messages"
                                + " with other tags. For a pattern, use Filter.tagPattern or the SQL filter TAGS MATCHES '{}'",
                        tag,
                        tag));
        return new Filter(FilterType.TAG, text.toString());
    }

    /** Returns a filter that matches messages whose properties satisfy an SQL92 condition. */
    public static Filter sql(String condition) {
        return new Filter(FilterType.SQL, condition);
    }

    /**
     * Returns a filter that matches messages whose tag matches any of the patterns, as in a RabbitMQ topic exchange.
     * Dots separate words, {@code *} is exactly one word, and {@code #} is zero or more, as in {@code orders.*.eu}. The
     * result is the SQL92 condition {@code TAGS MATCHES 'pattern'}, which requires feature level 18.
     *
     * @throws IllegalArgumentException if there is no pattern, or one is empty or has a wildcard inside a word
     */
    public static Filter tagPattern(String... patterns) {
        if (patterns.length == 0) {
            throw new IllegalArgumentException("at least one tag pattern is required");
        }
        StringJoiner condition = new StringJoiner(" OR ");
        for (String pattern : patterns) {
            if (!TagWildcards.isPattern(pattern)) {
                throw new IllegalArgumentException("invalid tag pattern '" + pattern
                        + "': it must not be empty, and * and #" + " must stand alone between dots, as in orders.*.eu");
            }
            condition.add("TAGS MATCHES '" + pattern.replace("'", "''") + "'");
        }
        return sql(condition.toString());
    }

    FilterExpression toProto() {
        return FilterExpression.newBuilder()
                .setType(type)
                .setExpression(expression)
                .build();
    }

    @Override
    public String toString() {
        return expression;
    }
}
