package io.argosy.broker.protocol.admin;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Avoids duplicate audit events. All retries of a failed admin change share one event, as do all steps of a multi-step
 * change. Otherwise a command that retries until it succeeds would push all other events out of the bounded audit log.
 * An event is no longer shared once its caller makes a different change, so the audit log still shows all changes in
 * order.
 */
final class AuditEventDeduplicator {

    private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int EVENTS_MAX = 100;

    private record ReusableEvent(String deduplicationKey, List<Long> eventNumbers, long timestampNanos) {}

    /** Each caller's latest audit event. It is reused if the caller repeats the same admin change. */
    private final Map<String, ReusableEvent> latestByCaller = new LinkedHashMap<>();

    /** Returns the numbers of the audit events to reuse if the caller is repeating its previous change. */
    synchronized List<Long> onChangeStarted(String caller, String change, long nowNanos) {
        ReusableEvent latest = latestByCaller.remove(caller);
        return latest != null
                        && latest.deduplicationKey.equals(change)
                        && nowNanos - latest.timestampNanos <= WINDOW_NANOS
                ? latest.eventNumbers
                : List.of();
    }

    /** Records that the caller may repeat a finished change without creating another audit event. */
    synchronized void allowEventReuse(String caller, String change, List<Long> numbers, long nowNanos) {
        latestByCaller.remove(caller);
        if (latestByCaller.size() == EVENTS_MAX) {
            latestByCaller.remove(latestByCaller.keySet().iterator().next());
        }
        latestByCaller.put(caller, new ReusableEvent(change, numbers, nowNanos));
    }
}
