package io.argosy.wire.protocol;

/**
 * The policy that Argosy adds to RocketMQ's QueryOffset: the oldest stored message, even if readers by offset begin after it because a
 * full storage has deleted the acknowledged messages that follow it.
 */
public final class OldestStoredPolicy {
    /** Older brokers reject it with {@code BAD_REQUEST}. */
    public static final int NUMBER = 1001;

    private OldestStoredPolicy() {}
}
