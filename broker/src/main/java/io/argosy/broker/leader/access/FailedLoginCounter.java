package io.argosy.broker.leader.access;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Counts consecutive failed logins per host and user, only so that the error message can offer advice after repeated
 * failures. Users are never locked out, for three reasons: anyone could trigger a lockout, an attacker could guess
 * secrets through ordinary client requests instead, and generated secrets are too long to guess. Thread-safe.
 */
public final class FailedLoginCounter {

    static final int FAILURES_BEFORE_SHOWING_HINT = 5;

    /** The maximum number of (host, user) pairs whose failed logins are counted. The oldest pair is evicted first. */
    private static final int ENTRIES_MAX = 1_000;

    private final Map<String, Integer> failureCounts = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Integer> eldest) {
            return size() > ENTRIES_MAX;
        }
    };

    /** Records a failed login, and returns advice for the user after more than {@link #FAILURES_BEFORE_SHOWING_HINT} consecutive failures. */
    public synchronized Optional<String> onFailure(String host, String user) {
        String key = key(host, user);
        Integer before = failureCounts.remove(key);
        int now = Math.min(FAILURES_BEFORE_SHOWING_HINT, before == null ? 0 : before) + 1;
        failureCounts.put(key, now);
        return now <= FAILURES_BEFORE_SHOWING_HINT
                ? Optional.empty()
                : Optional.of("authentication of user '" + user + "' failed again after " + FAILURES_BEFORE_SHOWING_HINT
                        + " consecutive wrong secrets; a superuser can generate a new secret with 'argosy user secret "
                        + user + "'");
    }

    public synchronized void onSuccess(String host, String user) {
        failureCounts.remove(key(host, user));
    }

    private static String key(String host, String user) {
        return host + ' ' + user;
    }
}
