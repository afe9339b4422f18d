package io.argosy.spring;

import java.util.Optional;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;

/**
 * The cluster's endpoints and the application's credentials. A bean of this type overrides {@code argosy.endpoints},
 * {@code argosy.user}, the user's secret and the token.
 */
@FunctionalInterface
public interface ArgosyConnectionDetails extends ConnectionDetails {

    /** Returns the name servers or brokers, as comma-separated {@code host:port} addresses. */
    String endpoints();

    /** Returns the user who signs requests, or empty if requests are not signed. */
    default Optional<User> user() {
        return Optional.empty();
    }

    /** Returns the source of the tokens with which the application logs in, if it uses them instead of a secret. */
    default Optional<ArgosyTokenSupplier> token() {
        return Optional.empty();
    }

    /** The credentials of a cluster user. */
    record User(String name, String secret) {

        /** Returns the name only, so that the secret is never logged. */
        @Override
        public String toString() {
            return name;
        }
    }
}
