package io.argosy.console;

/** The access of one identity, the console itself or a logged-in user, to the cluster. */
public record Backend(ClusterReader reader, Commands commands) {

    /** Creates the backend of a user. The cluster checks the secret with each request. */
    @FunctionalInterface
    public interface ForUser {
        Backend as(String user, String secret);
    }
}
