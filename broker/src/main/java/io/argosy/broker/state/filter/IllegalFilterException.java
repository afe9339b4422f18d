package io.argosy.broker.state.filter;

/** An expression that is no filter; the message says what is wrong, and where. */
public final class IllegalFilterException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    IllegalFilterException(String message) {
        super(message);
    }
}
