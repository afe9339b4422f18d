package io.argosy.console;

import com.sun.net.httpserver.HttpExchange;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Authenticates browsers by the access token that the console prints at startup, for clusters without access control.
 * Pages send the token in a header, which other sites cannot set. A cookie would leak, because browsers send cookies to
 * every port of a host.
 */
final class AccessTokenAuthenticator {

    /** The HTTP header in which the console's pages send the access token or session key with every API request. */
    static final String HEADER = "X-Argosy-Console";

    private static final int TOKEN_BYTES = 16;

    private final String token;

    AccessTokenAuthenticator(RandomGenerator random) {
        this.token = LoginSessionStore.randomHex(random, TOKEN_BYTES);
    }

    String token() {
        return token;
    }

    boolean accepts(HttpExchange exchange) {
        return LoginSessionStore.constantTimeEquals(header(exchange), token);
    }

    /** Returns the token or session key from the request header, or an empty string. */
    static String header(HttpExchange exchange) {
        return Optional.ofNullable(exchange.getRequestHeaders().getFirst(HEADER))
                .orElse("")
                .strip();
    }
}
