package io.argosy.console;

import io.argosy.admin.ClusterConnectionConfig;

/** Runs queries and changes on the cluster for one identity: the console itself or a logged-in user. */
public record ConsoleBackend(ClusterQueryRunner queryRunner, ClusterChangeRunner changeRunner) {

    public static ConsoleBackend of(ClusterConnectionConfig cluster) {
        return new ConsoleBackend(ClusterQueryRunner.of(cluster), ClusterChangeRunner.of(cluster));
    }

    /** Creates a backend with a user's credentials. Only the cluster verifies the secret, on each request. */
    @FunctionalInterface
    public interface UserBackendFactory {
        ConsoleBackend forUser(String user, String secret);
    }
}
