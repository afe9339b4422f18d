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
        /** The member must take part in a rebalance. */
        REBALANCING,
        /** Another consumer has taken over the instance ID. */
        FENCED,
        /** The consumer has no protocol in common with the others. */
        INCOMPATIBLE_PROTOCOL,
        ILLEGAL_SESSION_TIMEOUT,
        GROUP_FULL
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
