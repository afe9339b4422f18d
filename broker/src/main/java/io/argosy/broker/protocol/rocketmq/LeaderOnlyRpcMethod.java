package io.argosy.broker.protocol.rocketmq;

/**
 * One gRPC method that only the leader serves; a row of {@link LeaderMethodTable}.
 *
 * @param handler the handler that the leader runs for each call
 * @param messages the direction in which a call carries messages, which selects the user quota that the call is charged
 *     to
 */
public record LeaderOnlyRpcMethod(LeaderRpcHandler handler, MessageFlow messages, NoLeaderResponse noLeaderResponse) {

    /** The direction in which a call carries messages. */
    public enum MessageFlow {
        NONE,
        IN,
        /**
         * The call delivers messages to the client. Its response may be large, so the client's acknowledgements are
         * dispatched to the leader before such a call.
         */
        OUT
    }

    /**
     * The kind of response that a client gets if no leader accepted its call in time, or if the leader was lost during
     * the call.
     */
    public enum NoLeaderResponse {
        REPEAT,
        /** An error that makes RocketMQ clients retry the send. */
        RETRY_SEND,
        /** The response of a long poll that found no message. */
        NO_MESSAGE
    }

    /** Returns a copy of this method definition with another handler, usually one that wraps the current handler. */
    public LeaderOnlyRpcMethod withHandler(LeaderRpcHandler before) {
        return new LeaderOnlyRpcMethod(before, messages, noLeaderResponse);
    }
}
