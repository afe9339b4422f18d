package io.argosy.broker.api;

/**
 * The reason why the broker rejects a request, or one message of a request. It is thrown when a check rejects the whole
 * request, and passed as a value otherwise. It has no stack trace, so it is cheap to create.
 */
public final class BrokerError extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private final String text;
    private final boolean fenced;

    /** @param text the message for the client: what is wrong and what to do next */
    public BrokerError(ErrorCode code, String text) {
        this(code, text, false);
    }

    private BrokerError(ErrorCode code, String text, boolean fenced) {
        super(text, null, false, false);
        this.fenced = fenced;
        this.code = code;
        this.text = text;
    }

    /** Returns the error for a request that had no effect and may succeed if it is retried shortly. */
    public static BrokerError retryLater(String reason) {
        return new BrokerError(ErrorCode.TOO_MANY_REQUESTS, reason);
    }

    /** Returns the error for a request that is forbidden only because a standby cluster is taking over. */
    public static BrokerError fenced(String reason) {
        return new BrokerError(ErrorCode.FORBIDDEN, reason, true);
    }

    /** Returns this error for a client that stops permanently after FORBIDDEN, although a hand-over can be canceled. */
    public BrokerError retriableIfFenced() {
        return fenced ? retryLater(text) : this;
    }

    public ErrorCode code() {
        return code;
    }

    public String text() {
        return text;
    }
}
