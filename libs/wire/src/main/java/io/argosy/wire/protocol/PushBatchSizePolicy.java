package io.argosy.wire.protocol;

import io.argosy.proto.v2.ReceiveMessageRequest;

/**
 * Decides when the push consumer of RocketMQ's Java gRPC client gets larger receive responses. Larger responses raise
 * its throughput, because it has only one receive in flight, and each receive costs the brokers several replicated
 * writes regardless of its size.
 *
 * <p>A large response must never fill the client's message cache, because the client then pauses for a second. The
 * client requests the batch size that the server announced, or the free space in its cache if that is less. The server
 * therefore announces one message more than a large response contains. A request for that full size proves that a large
 * response will not fill the cache.
 */
public final class PushBatchSizePolicy {

    /**
     * The number of messages in the enlarged receive response that the push consumer of RocketMQ's Java gRPC client
     * gets while its message cache has room.
     */
    public static final int MESSAGES_MAX = 128;

    /**
     * The batch size that the server tells the push consumer of RocketMQ's Java gRPC client to request. The client
     * requests less if its message cache has less room. This size is one more than the largest response, so a request
     * for it proves that the response will not fill the cache, which would make the client pause.
     */
    public static final int ANNOUNCED_BATCH_SIZE = MESSAGES_MAX + 1;

    private PushBatchSizePolicy() {}

    public static boolean isOfferedTo(ClientHeaders client) {
        return client.language().equals("JAVA") && !client.argosy() && !client.remoting() && !client.node();
    }

    public static boolean isRequested(ReceiveMessageRequest request) {
        return request.getAutoRenew() && request.getBatchSize() == ANNOUNCED_BATCH_SIZE;
    }
}
