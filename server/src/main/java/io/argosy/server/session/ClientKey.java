package io.argosy.server.session;

import io.argosy.wire.access.Identity;

/**
 * What servers call a client: its id and its user, because two users may come with the same id. The client of a user
 * without a valid access key is called by its id alone.
 */
public final class ClientKey {

    /** No client can write it: headers are ASCII. */
    private static final char BEFORE_USER = '\u00a7';

    private ClientKey() {}

    public static String of(Identity identity, String clientId) {
        return of(identity.user(), clientId);
    }

    /** @param user empty if it is not known */
    public static String of(String user, String clientId) {
        return user.isEmpty() ? clientId : clientId + BEFORE_USER + user;
    }

    /** The client's own id, for people. */
    public static String clientId(String key) {
        int end = key.indexOf(BEFORE_USER);
        return end < 0 ? key : key.substring(0, end);
    }

    /** Empty if it is not known. */
    public static String user(String key) {
        int end = key.indexOf(BEFORE_USER);
        return end < 0 ? "" : key.substring(end + 1);
    }
}
