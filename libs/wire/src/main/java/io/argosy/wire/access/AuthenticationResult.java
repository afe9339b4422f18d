package io.argosy.wire.access;

import java.util.Optional;

/**
 * The result of authenticating a client.
 *
 * @param user the user name, or empty if authentication failed
 * @param failureReason the human-readable reason why authentication failed
 * @param token present if the client has logged in with a token
 */
public record AuthenticationResult(String user, String failureReason, Optional<TokenLogin> token) {

    public static final AuthenticationResult NONE = new AuthenticationResult("", "it sends no access key");

    private static final String REJECTION_TEXT =
            "this port needs a user from clients on other machines (client.openTo): ";
    private static final String UNKNOWN_KEY_PREFIX = "there is no user '";
    private static final String UNKNOWN_KEY_SUFFIX = "' with this secret";

    /** Limits a user name in an error message. An unauthenticated client can send a name of any length. */
    private static final int NAME_CHARS_MAX = 127;

    private static final String REJECTED_TOKEN_PREFIX = "the token was rejected: ";
    private static final String UNCHECKED_TOKEN_PREFIX = "the token cannot be checked now: ";

    public AuthenticationResult(String user, String failureReason) {
        this(user, failureReason, Optional.empty());
    }

    public static AuthenticationResult rejectedToken(String reason) {
        return invalid(REJECTED_TOKEN_PREFIX + reason);
    }

    /** Returns the result for a token that may be valid, so that the client should retry. */
    public static AuthenticationResult uncheckedToken(String reason) {
        return invalid(UNCHECKED_TOKEN_PREFIX + reason);
    }

    /** Returns whether the same credentials may be accepted later, or by another replica. */
    public boolean isRetriable() {
        return failureReason.startsWith(UNCHECKED_TOKEN_PREFIX);
    }

    /** Returns whether the client is rejected in every access mode. */
    public boolean isBlocked() {
        return !isAuthenticated()
                && (isRemoteAccessDenied() || isRetriable() || failureReason.startsWith(REJECTED_TOKEN_PREFIX));
    }

    /**
     * Turns this failed authentication into a denial of all access. It is used when clients from other machines must
     * authenticate, which can be required even while access control is off.
     */
    public AuthenticationResult withRemoteAccessDenied() {
        boolean lacksUser = equals(NONE) || isUnknownKey();
        return invalid(REJECTION_TEXT
                + failureReason
                + (lacksUser ? "; an operator creates users with 'argosy user create'" : ""));
    }

    /**
     * Returns whether the client was denied because it connects from another machine without authenticating
     * ({@link #withRemoteAccessDenied}). This is recognized by the prefix of the problem text.
     */
    public boolean isRemoteAccessDenied() {
        return failureReason.startsWith(REJECTION_TEXT);
    }

    /**
     * Returns the error text for a client that {@link #withRemoteAccessDenied} has denied. The problem text itself is the same for
     * all values of {@code client.openTo}, because replicas of older versions must recognize it.
     */
    public String denialText(boolean onlyRemoteClients) {
        return onlyRemoteClients
                ? failureReason
                : "this port needs a user from all clients (client.openTo): "
                        + failureReason.substring(REJECTION_TEXT.length());
    }

    static AuthenticationResult of(String user) {
        return new AuthenticationResult(user, "");
    }

    static AuthenticationResult invalid(String problem) {
        return new AuthenticationResult("", problem);
    }

    /**
     * Returns the result for an unknown access key or a wrong signature.
     *
     * @param user the access key that the client sent
     */
    static AuthenticationResult unknownKey(String user) {
        String shown = user.length() <= NAME_CHARS_MAX ? user : user.substring(0, NAME_CHARS_MAX) + "...";
        return invalid(UNKNOWN_KEY_PREFIX + shown + UNKNOWN_KEY_SUFFIX);
    }

    /**
     * Returns whether the client sent an unknown access key or a wrong signature. The method inspects the error text,
     * because that text is all that other servers and tools receive of this result.
     */
    public boolean isUnknownKey() {
        return failureReason.startsWith(UNKNOWN_KEY_PREFIX) && failureReason.endsWith(UNKNOWN_KEY_SUFFIX);
    }

    public boolean isAuthenticated() {
        return !user.isEmpty();
    }
}
