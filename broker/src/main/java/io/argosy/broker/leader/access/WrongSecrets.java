package io.argosy.broker.leader.access;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Whose secret was wrong several times in a row at an address. That keeps nobody out: whoever reaches the port could
 * lock out a user by it, and can try secrets with the calls of clients as well. Secrets that the cluster makes are too
 * long to be found so. Any thread.
 */
public final class WrongSecrets {

    static final int TRIES = 5;

    /** More addresses and names: the oldest are forgotten. */
    private static final int MAX = 1_000;

    private final Map<String, Integer> tries = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Integer> eldest) {
            return size() > MAX;
        }
    };

    /** @return what to do about it, for people; empty if it was not wrong so often */
    public synchronized Optional<String> wrong(String host, String user) {
        String key = key(host, user);
        Integer before = tries.remove(key);
        int now = Math.min(TRIES, before == null ? 0 : before) + 1;
        tries.put(key, now);
        return now <= TRIES
                ? Optional.empty()
                : Optional.of("authentication of user '" + user + "' failed again after " + TRIES
                        + " consecutive wrong secrets; a superuser can generate a new secret with 'argosy user secret "
                        + user + "'");
    }

    public synchronized void right(String host, String user) {
        tries.remove(key(host, user));
    }

    private static String key(String host, String user) {
        return host + ' ' + user;
    }
}
