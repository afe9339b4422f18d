package io.argosy.wire.access;

/**
 * The result of authenticating a client.
 *
 * @param user the user name, or empty if authentication failed
 * @param problem the human-readable reason why authentication failed
 */
public record AuthenticationResult(String user, String problem) {

    public static final AuthenticationResult NONE = new AuthenticationResult("", "it sends no access key");

    private static final String KEPT_OUT = "this port needs a user from clients on other machines (client.openTo): ";
    private static final String UNKNOWN_BEGIN = "there is no user '";
    private static final String UNKNOWN_END = "' with this secret";

    /**
     * The maximum length of a user name in an error message. An unauthenticated client can send a name of any length.
     */
    private static final int NAME_CHARS_MAX = 127;

    /**
     * Returns the identity of an unauthenticated remote client on a port that requires remote clients to authenticate.
     * Such a client has no permissions in any access mode.
     */
    public AuthenticationResult denyRemote() {
        return invalid(KEPT_OUT + problem + "; an operator makes one with 'argosy user create'");
    }

    /** Returns whether {@link #denyRemote} created this identity, which is recognized by the text of the problem. */
    public boolean isRemoteDenied() {
        return problem.startsWith(KEPT_OUT);
    }

    static AuthenticationResult of(String user) {
        return new AuthenticationResult(user, "");
    }

    static AuthenticationResult invalid(String problem) {
        return new AuthenticationResult("", problem);
    }

    /** @param user the access key that the client sent */
    static AuthenticationResult unknownKey(String user) {
        String shown = user.length() <= NAME_CHARS_MAX ? user : user.substring(0, NAME_CHARS_MAX) + "...";
        return invalid(UNKNOWN_BEGIN + shown + UNKNOWN_END);
    }

    /**
     * Returns whether the client sent an unknown access key or a wrong signature. The check uses the problem's text,
     * because that text is what servers forward to each other and to tools.
     */
    public boolean isUnknownKey() {
        return problem.startsWith(UNKNOWN_BEGIN) && problem.endsWith(UNKNOWN_END);
    }

    public boolean isKnown() {
        return !user.isEmpty();
    }
}
