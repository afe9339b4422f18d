package io.argosy.broker.api;

/**
 * The reason why the broker rejects a request, or one message of a request. It is thrown when a check rejects the whole
 * request, and passed as a value otherwise. It has no stack trace, so it is cheap to create.
 */
public final class BrokerError extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private final String text;

    /** @param text the message for the client: what is wrong and what to do next */
    public BrokerError(ErrorCode code, String text) {
        super(text, null, false, false);
        this.code = code;
        this.text = text;
    }

    /** Returns the error for a request that had no effect and may succeed if it is retried shortly. */
    public static BrokerError retryLater(String reason) {
        return new BrokerError(ErrorCode.TOO_MANY_REQUESTS, reason);
    }

    public ErrorCode code() {
        return code;
    }

    public String text() {
        return text;
    }
}
