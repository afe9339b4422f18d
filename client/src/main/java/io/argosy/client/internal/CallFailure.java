package io.argosy.client.internal;

/**
 * The failure of an RPC. It has no stack trace, because the stack of the network thread that detected the failure is
 * not informative.
 */
public final class CallFailure extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** The category of a failure, which determines whether a retry is useful and safe. */
    public enum Kind {
        /** No server could be reached, and the request is not known to have taken effect. */
        NOT_REACHABLE,
        /** The server rejected the request, so retrying it unchanged is pointless. */
        REFUSED,
        /** The server is temporarily unable to process the request. */
        BUSY,
        /** The request timed out, and may have taken effect. */
        UNKNOWN_OUTCOME,
        /** The client was closed. */
        CLOSED
    }

    private final Kind kind;
    private final int code;
    private final boolean followsUnknownOutcome;

    /** Creates a failure with a RocketMQ status code, which is 0 if no server responded. */
    public CallFailure(Kind kind, int code, String message) {
        this(kind, code, message, false);
    }

    private CallFailure(Kind kind, int code, String message, boolean followsUnknownOutcome) {
        super(message, null, false, false);
        this.kind = kind;
        this.code = code;
        this.followsUnknownOutcome = followsUnknownOutcome;
    }

    /** Returns this failure, marked with whether an earlier attempt of the request had an unknown outcome. */
    CallFailure following(boolean unknownOutcome) {
        return unknownOutcome ? new CallFailure(kind, code, getMessage(), true) : this;
    }

    /** Returns whether any attempt may have taken effect. A rejection proves nothing about earlier attempts. */
    public boolean mayHaveTakenEffect() {
        return followsUnknownOutcome || kind == Kind.UNKNOWN_OUTCOME;
    }

    /** Returns whether a server rejected the last attempt with a status code that rules out a plain retry. */
    public boolean isRejection() {
        return kind == Kind.REFUSED && code != 0;
    }

    public Kind kind() {
        return kind;
    }

    public int code() {
        return code;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
