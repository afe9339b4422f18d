package io.argosy.console;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.oidc.BrowserLogin;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * The company logins whose browser is at the identity provider. Each has a key that only the browser tab which started
 * it knows, and that appears in no URL. Thread-safe.
 */
final class PendingLogins {

    /** Anyone can start a login, so the oldest one is dropped beyond this number. */
    static final int LOGINS_MAX = 10_000;

    static final Duration TIMEOUT = Duration.ofMinutes(30);

    private static final int KEY_BYTES = 32;

    private record Pending(BrowserLogin login, Instant deadline) {}

    private final Map<String, Pending> oldestFirst = new LinkedHashMap<>();
    private final InstantSource clock;
    private final RandomGenerator random;

    PendingLogins(InstantSource clock, RandomGenerator random) {
        this.clock = clock;
        this.random = random;
    }

    /** Returns the key of the login. */
    synchronized String add(BrowserLogin login) {
        if (oldestFirst.size() == LOGINS_MAX) {
            oldestFirst.remove(oldestFirst.keySet().iterator().next());
        }
        String key = LoginSessionStore.randomHex(random, KEY_BYTES);
        oldestFirst.put(key, new Pending(login, clock.instant().plus(TIMEOUT)));
        return key;
    }

    /** Each key works once. */
    synchronized BrowserLogin take(String key) {
        Pending pending = oldestFirst.remove(key);
        if (pending == null || clock.instant().isAfter(pending.deadline)) {
            throw CommandFailure.rejected("this login has expired, or was not started in this tab; log in again");
        }
        return pending.login;
    }
}
