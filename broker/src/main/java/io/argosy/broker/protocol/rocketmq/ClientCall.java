package io.argosy.broker.protocol.rocketmq;

/**
 * What the broker knows of a method of clients that its leader answers. To which broker group a call belongs stands in
 * its request.
 *
 * @param answers at the leader
 * @param messages count for the quotas of its user
 * @param withoutLeader what the client hears
 */
public record ClientCall(LeaderCall answers, Messages messages, WithoutLeader withoutLeader) {

    /** Which way a call carries messages. */
    public enum Messages {
        NONE,
        IN,
        /** They may be long, and acknowledgements of the same client come first. */
        OUT
    }

    /** If no leader took the call in time, or one did and was lost (client-plane 2). */
    public enum WithoutLeader {
        REPEAT,
        /** Official clients repeat a send by themselves, after some codes at once. */
        SEND_AGAIN,
        /** The client has waited for messages, and none came. */
        NO_MESSAGE
    }

    /** The same, answered by something that stands before this. */
    public ClientCall with(LeaderCall before) {
        return new ClientCall(before, messages, withoutLeader);
    }
}
