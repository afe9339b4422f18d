package io.argosy.wire.protocol;

/**
 * A component that a task needs has been closed because the server is stopping. This is an ordinary outcome during
 * shutdown: the task ends, nothing is logged as an error, and a waiting client is told to retry elsewhere.
 */
public class ServerStoppingException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public ServerStoppingException(String message) {
        super(message);
    }
}
