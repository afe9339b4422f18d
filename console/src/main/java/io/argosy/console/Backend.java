package io.argosy.console;

import io.argosy.admin.ClusterAccess;

/** Runs queries and changes on the cluster for one identity: the console itself or a logged-in user. */
public record Backend(ClusterReader reader, ChangeRunner changes) {

    public static Backend of(ClusterAccess cluster) {
        return new Backend(ClusterReader.of(cluster), ChangeRunner.of(cluster));
    }

    /** Creates the backend of a user. The cluster checks the secret with each request. */
    @FunctionalInterface
    public interface ForUser {
        Backend as(String user, String secret);
    }
}
