package io.argosy.console;

import io.argosy.admin.ClusterConnectionConfig;

/** Runs queries and changes on the cluster for one identity: the console itself or a logged-in user. */
public record ConsoleBackend(ClusterQueryRunner reader, ClusterChangeRunner changes) {

    public static ConsoleBackend of(ClusterConnectionConfig cluster) {
        return new ConsoleBackend(ClusterQueryRunner.of(cluster), ClusterChangeRunner.of(cluster));
    }

    /**
     * Creates a backend that acts with a user's credentials. The secret is not verified here, but by the cluster on
     * each request.
     */
    @FunctionalInterface
    public interface UserBackendFactory {
        ConsoleBackend forUser(String user, String secret);
    }
}
