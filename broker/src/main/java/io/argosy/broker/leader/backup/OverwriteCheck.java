package io.argosy.broker.leader.backup;

import io.argosy.archive.Archive;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * Checks at the start of a session, and then daily, that the store still rejects overwrites. Some stores stop doing so
 * when versioning is enabled, which ends all fencing. Uploads continue, because stopping them would lose more.
 */
final class OverwriteCheck {

    private static final Duration INTERVAL = Duration.ofDays(1);

    private final SessionContext context;
    private final TaskSlot slot;
    private long lastSuccessNanos;

    OverwriteCheck(SessionContext context) {
        this.context = context;
        this.slot = new TaskSlot(context);
        this.lastSuccessNanos = context.nowNanos() - INTERVAL.toNanos();
    }

    /** @param timeline names the test object, so that failed checks leave at most one behind */
    void runIfDue(UUID timeline) {
        if (slot.isReady() && context.hasElapsed(lastSuccessNanos, INTERVAL)) {
            slot.run(
                    "use the store",
                    () -> {
                        Archive archive = context.dependencies.openArchive();
                        archive.writeProbeObject(timeline);
                        archive.deleteProbeObject(timeline);
                        return context.nowNanos();
                    },
                    nanos -> lastSuccessNanos = nanos);
        }
    }

    Optional<String> problem() {
        return slot.problem();
    }
}
