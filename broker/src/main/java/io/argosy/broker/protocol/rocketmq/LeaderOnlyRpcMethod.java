package io.argosy.broker.protocol.rocketmq;

/**
 * A row of {@link LeaderMethodTable}: one gRPC method that only the leader serves.
 *
 * @param handler the handler at the leader
 * @param messages determines which quotas of the user the call is charged to
 */
public record LeaderOnlyRpcMethod(LeaderRpcHandler handler, MessageFlow messages, NoLeaderResponse withoutLeader) {

    /** The direction in which a call carries messages. */
    public enum MessageFlow {
        NONE,
        IN,
        /**
         * From the broker to the client. These responses may be large, so the client's acknowledgements are dispatched
         * first.
         */
        OUT
    }

    /** The response if no leader accepted the call in time, or if the leader was lost during the call. */
    public enum NoLeaderResponse {
        REPEAT,
        /** An error that makes RocketMQ clients retry the send. */
        SEND_AGAIN,
        /** The response of a long poll that found no message. */
        NO_MESSAGE
    }

    /** Returns this row with another handler, usually one that wraps the current handler. */
    public LeaderOnlyRpcMethod with(LeaderRpcHandler before) {
        return new LeaderOnlyRpcMethod(before, messages, withoutLeader);
    }
}
