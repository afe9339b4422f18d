package io.argosy.wire.protocol;

import io.argosy.proto.v2.ReceiveMessageRequest;

/**
 * Gives the push consumer of RocketMQ's Java gRPC client larger responses while it keeps up. It has one receive in
 * flight at a time, and each receive costs the brokers several replicated writes, however few messages it returns.
 *
 * <p>That client pauses for a second when its cache is full, so a large response must never fill the cache. It requests
 * the batch size of its settings, or the free space of its cache if that is less. The settings therefore name one
 * message more than a large response has: a request for that size shows that the response fits with space to spare.
 */
public final class LargeReceivePolicy {

    /** The number of messages in a large response. */
    public static final int MESSAGES_MAX = 128;

    /** The batch size in the settings of that client. */
    public static final int ANNOUNCED_BATCH_SIZE = MESSAGES_MAX + 1;

    private LargeReceivePolicy() {}

    public static boolean isOfferedTo(ClientHeaders client) {
        return client.language().equals("JAVA") && !client.argosy() && !client.remoting() && !client.node();
    }

    public static boolean isRequested(ReceiveMessageRequest request) {
        return request.getAutoRenew() && request.getBatchSize() == ANNOUNCED_BATCH_SIZE;
    }
}
