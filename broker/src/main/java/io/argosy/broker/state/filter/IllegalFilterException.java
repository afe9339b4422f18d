package io.argosy.broker.state.filter;

/** Thrown for an invalid filter expression. The message describes the error and its position. */
public final class IllegalFilterException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    IllegalFilterException(String message) {
        super(message);
    }
}
