package io.argosy.server.session;

import java.util.List;
import java.util.Optional;

/**
 * The kinds of client that servers support. Do not reorder the constants: each ordinal is also RocketMQ's number for
 * that client type. Replicas send these numbers to each other and to admin tools.
 */
public enum ClientKind {
    UNSPECIFIED,
    PRODUCER,
    PUSH_CONSUMER,
    SIMPLE_CONSUMER,
    PULL_CONSUMER;

    private static final List<ClientKind> ALL = List.of(values());

    /** Returns the kind of a RocketMQ client type; empty if servers do not support that type. */
    public static Optional<ClientKind> ofNumber(int number) {
        return number >= 0 && number < ALL.size() ? Optional.of(ALL.get(number)) : Optional.empty();
    }

    /** Returns the number of the RocketMQ client type. */
    @SuppressWarnings("EnumOrdinal") // ClientKindTest fails if an ordinal changes.
    public int number() {
        return ordinal();
    }
}
