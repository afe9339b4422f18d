package io.argosy.server.session;

import io.argosy.wire.access.AuthenticationResult;

/**
 * Builds and parses the key that identifies a client on the servers. It combines the client ID and the user, because
 * two users can send the same client ID. An unauthenticated client's key is its client ID alone.
 */
public final class ClientKey {

    /**
     * The separator between the client ID and the user name in a client key. It is a non-ASCII character, which a
     * client ID cannot contain because gRPC headers are ASCII.
     */
    private static final char USER_SEPARATOR = '\u00a7';

    private ClientKey() {}

    public static String of(AuthenticationResult identity, String clientId) {
        return of(identity.user(), clientId);
    }

    /**
     * Builds the key that identifies a client, from its user and client ID.
     *
     * @param user the user name, or empty if unknown
     */
    public static String of(String user, String clientId) {
        return user.isEmpty() ? clientId : clientId + USER_SEPARATOR + user;
    }

    /** Returns the client ID part of a key, for display. */
    public static String clientId(String key) {
        int end = key.indexOf(USER_SEPARATOR);
        return end < 0 ? key : key.substring(0, end);
    }

    /** Returns the user part of a key, or an empty string if it has none. */
    public static String user(String key) {
        int end = key.indexOf(USER_SEPARATOR);
        return end < 0 ? "" : key.substring(end + 1);
    }
}
