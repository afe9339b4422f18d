package io.argosy.broker.state.store;

/**
 * Thrown when the state store fails. The replica must stop, because its state may no longer match its applied index.
 */
public final class StateStoreException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    StateStoreException(String message, Throwable cause) {
        super(message, cause);
    }
}
