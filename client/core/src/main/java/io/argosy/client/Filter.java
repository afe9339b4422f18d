package io.argosy.client;

import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;

/** Selects the messages of a topic that a consumer receives. The broker evaluates the filter. Immutable. */
public final class Filter {

    /** The filter that matches every message. */
    public static final Filter ALL = new Filter(FilterType.TAG, "*");

    private final FilterType type;
    private final String expression;

    private Filter(FilterType type, String expression) {
        this.type = type;
        this.expression = expression;
    }

    /** Returns a filter that matches messages with any of the given tags. */
    public static Filter tags(String first, String... others) {
        StringBuilder text = new StringBuilder(first);
        for (String other : others) {
            text.append(" || ").append(other);
        }
        return new Filter(FilterType.TAG, text.toString());
    }

    /** Returns a filter that matches messages whose properties satisfy an SQL92 condition. */
    public static Filter sql(String condition) {
        return new Filter(FilterType.SQL, condition);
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
