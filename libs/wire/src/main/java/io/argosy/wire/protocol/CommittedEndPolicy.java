package io.argosy.wire.protocol;

/** The policy that Argosy adds to RocketMQ's QueryOffset: the end of the committed messages, also behind an open Kafka transaction. */
public final class CommittedEndPolicy {
    /** Older brokers reject it with {@code BAD_REQUEST}. */
    public static final int NUMBER = 1000;

    private CommittedEndPolicy() {}
}
