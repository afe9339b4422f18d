package io.argosy.wire.protocol;

import io.argosy.proto.v2.ReceiveMessageRequest;

/**
 * Decides when the push consumer of RocketMQ's Java gRPC client gets more messages per receive response. That consumer
 * has only one receive in flight, and each receive costs several replicated writes. Larger responses therefore raise
 * its throughput.
 *
 * <p>A response must not fill the client's message cache, because the client then pauses for a second. The server
 * infers the free space from the request: the client asks for the batch size that the server announced, or for less if
 * its cache has less room. So the server announces one message more than it will send. A request for that full size
 * proves that the response will not fill the cache.
 */
public final class PushBatchSizePolicy {

    /**
     * The number of messages in a large receive response. The push consumer of RocketMQ's Java gRPC client gets such
     * responses while its message cache has room.
     */
    public static final int MESSAGES_MAX = 128;

    /**
     * The batch size that RocketMQ's Java push consumer is told to request. It is one more than the server ever sends.
     * The client requests less when its cache is short of room. So a request for the full size proves that the response
     * will not fill the cache, which would pause the client.
     */
    public static final int BATCH_SIZE_ADVERTISED_TO_CLIENT = MESSAGES_MAX + 1;

    private PushBatchSizePolicy() {}

    public static boolean isLargeBatchOfferedTo(ClientHeaders client) {
        return client.language().equals("JAVA") && !client.isArgosy() && !client.isRemoting() && !client.isNodeJs();
    }

    public static boolean isLargeBatchRequested(ReceiveMessageRequest request) {
        return request.getAutoRenew() && request.getBatchSize() == BATCH_SIZE_ADVERTISED_TO_CLIENT;
    }
}
