package io.argosy.broker.api;

/** The reason why a request conflicts with the members of its consumer group. It has no stack trace. */
public final class GroupError extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The category of the error, which tells a consumer how to continue. */
    public enum Reason {
        /** The consumer must join again as a new member. */
        UNKNOWN_MEMBER,
        /** The member has missed a rebalance, so its queues may have other owners. */
        STALE_GENERATION,
        /** The consumer group does not exist, or has never had members. */
        NO_GENERATION,
        /** The member must take part in a rebalance. */
        REBALANCING,
        /** Another consumer has taken over the instance ID. */
        FENCED,
        /** The consumer has no protocol in common with the others. */
        INCOMPATIBLE_PROTOCOL,
        ILLEGAL_SESSION_TIMEOUT,
        GROUP_FULL,
        /** The members use Kafka's other protocol. The consumer must retry until they have left. */
        OTHER_PROTOCOL,
        /** A share consumer cannot join, because the members commit offsets. */
        NOT_A_SHARE_GROUP,
        /** The member must give up its queues, and join again. */
        FENCED_EPOCH,
        /** The member has not owned the queues of a commit since the epoch that it claims. */
        STALE_EPOCH,
        /** The member that has the instance ID has not left. */
        INSTANCE_IN_USE,
        UNKNOWN_ASSIGNOR,
        FORBIDDEN_TOPIC,
        /** The feature level is too low for the consumer's protocol. */
        UNSUPPORTED_PROTOCOL
    }

    private final Reason reason;
    private final String text;

    public GroupError(Reason reason, String text) {
        super(text, null, false, false);
        this.reason = reason;
        this.text = text;
    }

    public Reason reason() {
        return reason;
    }

    public String text() {
        return text;
    }
}
