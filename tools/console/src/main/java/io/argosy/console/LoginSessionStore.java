package io.argosy.console;

import com.sun.net.httpserver.HttpExchange;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The login sessions of the console. A request must carry both an HttpOnly cookie and a session key in a header. The
 * cookie alone is not enough, because browsers share cookies with other programs on the same host.
 */
final class LoginSessionStore {

    /** A session expires after this long without a request. An open page keeps it alive by polling. */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(30);

    /** The maximum lifetime of a session, regardless of activity. */
    static final Duration LIFETIME_MAX = Duration.ofHours(12);

    private static final int SECRET_BYTES = 32;

    /**
     * The session of one user in one browser.
     *
     * @param id the value of the cookie
     * @param csrfToken the value that the pages send in a header
     */
    record Session(String id, String csrfToken, ConsoleLogin login, long startMillis) {}

    private record SessionEntry(Session session, long lastUsedMillis) {
        boolean isExpired(long nowMillis) {
            return nowMillis - lastUsedMillis > IDLE_TIMEOUT.toMillis()
                    || nowMillis - session.startMillis > LIFETIME_MAX.toMillis();
        }
    }

    private final Map<String, SessionEntry> sessionsById = new ConcurrentHashMap<>();
    private final InstantSource clock;
    private final RandomGenerator random;
    private final String cookieName;

    /** @param port the console's port, which makes the cookie name unique among consoles on one host */
    LoginSessionStore(InstantSource clock, RandomGenerator random, int port) {
        this.clock = clock;
        this.random = random;
        this.cookieName = "argosy-console-" + port;
    }

    /** Starts a session for an authenticated user, and sets the cookie in the response. */
    Session startSession(HttpExchange exchange, ConsoleLogin login) {
        long nowMillis = clock.millis();
        sessionsById.values().removeIf(seen -> seen.isExpired(nowMillis));
        Session session =
                new Session(randomHex(random, SECRET_BYTES), randomHex(random, SECRET_BYTES), login, nowMillis);
        sessionsById.put(session.id, new SessionEntry(session, nowMillis));
        setCookie(exchange, session.id, LIFETIME_MAX.toSeconds());
        return session;
    }

    /** Returns the request's session and refreshes its idle timer. Empty if there is no session or it has expired. */
    Optional<Session> findSession(HttpExchange exchange) {
        long nowMillis = clock.millis();
        String key = AccessTokenAuthenticator.header(exchange);
        return cookies(exchange)
                .flatMap(id -> Stream.ofNullable(
                        sessionsById.computeIfPresent(id, (same, seen) -> seen.isExpired(nowMillis) ? null : seen)))
                .filter(seen -> constantTimeEquals(seen.session.csrfToken, key))
                .findFirst()
                .map(seen -> {
                    sessionsById.replace(seen.session.id, new SessionEntry(seen.session, nowMillis));
                    return seen.session;
                });
    }

    void endSession(HttpExchange exchange, Session session) {
        sessionsById.remove(session.id);
        setCookie(exchange, "", 0);
    }

    /**
     * Sets the session cookie. It has no Path attribute, so the browser scopes it to the {@code api} directory under
     * whatever prefix a proxy serves the console.
     */
    private void setCookie(HttpExchange exchange, String value, long seconds) {
        // Decide from the browser's Origin header whether the cookie is Secure, because a proxy may terminate TLS
        // without the console knowing.
        boolean tls =
                String.valueOf(exchange.getRequestHeaders().getFirst("Origin")).startsWith("https://");
        exchange.getResponseHeaders()
                .set(
                        "Set-Cookie",
                        cookieName + "=" + value + "; Max-Age=" + seconds + "; HttpOnly; SameSite=Strict"
                                + (tls ? "; Secure" : ""));
    }

    /** Returns all values of the session cookie. A browser may send several, for different paths. */
    private Stream<String> cookies(HttpExchange exchange) {
        return exchange.getRequestHeaders().getOrDefault("Cookie", List.of()).stream()
                .flatMap(line -> Stream.of(line.split(";", -1)))
                .map(String::strip)
                .filter(pair -> pair.startsWith(cookieName + "="))
                .map(pair -> pair.substring(cookieName.length() + 1));
    }

    static String randomHex(RandomGenerator random, int length) {
        byte[] bytes = new byte[length];
        synchronized (random) {
            random.nextBytes(bytes);
        }
        return HexFormat.of().formatHex(bytes);
    }

    static boolean constantTimeEquals(String one, String other) {
        return MessageDigest.isEqual(one.getBytes(StandardCharsets.UTF_8), other.getBytes(StandardCharsets.UTF_8));
    }
}
