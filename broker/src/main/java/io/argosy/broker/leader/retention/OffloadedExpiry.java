package io.argosy.broker.leader.retention;

import io.argosy.broker.state.history.DeleteBefore.StartOffset;
import io.argosy.broker.state.history.FileNotCachedException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the expiry of messages is worth a download. A deletion rounds down to a whole offloaded extent, which soon expires too in a
 * busy queue. That of a quiet queue can span days, so a queue that stays at such an extent is searched exactly. Not thread-safe.
 */
final class OffloadedExpiry {

    private static final Logger log = LoggerFactory.getLogger(OffloadedExpiry.class);

    // Together with a download, these keep within the ten minutes in which retention is enforced.
    private static final long PASS_INTERVAL_MILLIS = Duration.ofMinutes(1).toMillis();
    private static final long ROUNDING_MILLIS_MAX = Duration.ofMinutes(5).toMillis();

    // The rounded start offsets of this pass and of the previous one, with the times since which they apply.
    private Map<StartOffset, Long> sinceMillis = new HashMap<>();
    private Map<StartOffset, Long> previousSinceMillis = Map.of();

    private long passMillis;
    private boolean awaitsDownload;

    /** Returns whether a pass has begun, in which the caller must {@link #refine} the start offsets of all queues. */
    boolean beginPassIfDue(long nowMillis) {
        if (!awaitsDownload && Math.abs(nowMillis - passMillis) < PASS_INTERVAL_MILLIS) {
            return false;
        }
        previousSinceMillis = sinceMillis;
        sinceMillis = new HashMap<>();
        passMillis = nowMillis;
        awaitsDownload = false;
        return true;
    }

    /** Returns the start offset of a queue whose first extent is offloaded, and may begin with expired messages. */
    long refine(StartOffset rounded, LongSupplier exactSearch) {
        long since = previousSinceMillis.getOrDefault(rounded, passMillis);
        sinceMillis.put(rounded, since);
        if (Math.abs(passMillis - since) < ROUNDING_MILLIS_MAX) {
            return rounded.offset();
        }
        try {
            long exact = exactSearch.getAsLong();
            if (exact == rounded.offset()) {
                sinceMillis.put(rounded, passMillis);
            }
            return exact;
        } catch (FileNotCachedException e) {
            log.debug("expired messages wait for a download start={} cause={}", rounded, e.getMessage());
            awaitsDownload = true;
            return rounded.offset();
        }
    }
}
