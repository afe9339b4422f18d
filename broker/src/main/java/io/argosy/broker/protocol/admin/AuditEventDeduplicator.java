package io.argosy.broker.protocol.admin;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Lets retries of a failed change, and the steps of a multi-step change, reuse one audit event. Otherwise a command
 * that retries until it succeeds would evict all other events. Any other change by the same caller ends the reuse, so
 * the audit log still shows all changes in order.
 */
final class AuditEventDeduplicator {

    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int MAX = 100;

    private record ReusableEvent(String change, long number, long nanos) {}

    /** The latest reusable event of each caller. */
    private final Map<String, ReusableEvent> noted = new LinkedHashMap<>();

    /** Starts a change, and returns the number of an audit event that it can reuse, if there is one. */
    synchronized OptionalLong begin(String caller, String change, long nowNanos) {
        ReusableEvent latest = noted.remove(caller);
        return latest != null && latest.change.equals(change) && nowNanos - latest.nanos <= KEPT_NANOS
                ? OptionalLong.of(latest.number)
                : OptionalLong.empty();
    }

    /** Records that the caller may repeat a finished change without creating another audit event. */
    synchronized void allowReuse(String caller, String change, long number, long nowNanos) {
        noted.remove(caller);
        if (noted.size() == MAX) {
            noted.remove(noted.keySet().iterator().next());
        }
        noted.put(caller, new ReusableEvent(change, number, nowNanos));
    }
}
