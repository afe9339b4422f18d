package io.argosy.broker.protocol.admin;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * What callers may do again under the note that it has: a change that failed and is tried once more, and one that goes
 * on in steps. Else a command that asks until it succeeds would push all others out of the list. Whatever else the
 * caller changes in between ends that, so that the notes tell all that was done, in its order.
 */
final class RecentChanges {

    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int MAX = 100;

    private record Noted(String change, long number, long nanos) {}

    /** The latest one of each caller. */
    private final Map<String, Noted> noted = new LinkedHashMap<>();

    /** The caller begins with a change: the number of the note that it has already. */
    synchronized OptionalLong begin(String caller, String change, long nowNanos) {
        Noted latest = noted.remove(caller);
        return latest != null && latest.change.equals(change) && nowNanos - latest.nanos <= KEPT_NANOS
                ? OptionalLong.of(latest.number)
                : OptionalLong.empty();
    }

    /** The change is over, and may be made again under its note. */
    synchronized void mayGoOn(String caller, String change, long number, long nowNanos) {
        noted.remove(caller);
        if (noted.size() == MAX) {
            noted.remove(noted.keySet().iterator().next());
        }
        noted.put(caller, new Noted(change, number, nowNanos));
    }
}
