package io.argosy.admin;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * The secret or the token with which requests authenticate as a user.
 *
 * @param user with a token, it may be empty, so that the login rules choose the user
 * @param token returns a current token for each request, and may block; replaces the secret
 */
public record UserCredential(String user, String secret, Optional<Supplier<String>> token) {

    public UserCredential(String user, String secret) {
        this(user, secret, Optional.empty());
    }

    public static UserCredential ofToken(String user, Supplier<String> token) {
        return new UserCredential(user, "", Optional.of(token));
    }

    /** Omits the secret, so that it cannot appear in logs. */
    @Override
    public String toString() {
        return "Credential[" + user + "]";
    }
}
