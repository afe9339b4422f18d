package io.argosy.broker.leader.history;

import io.argosy.broker.log.HistoryFileName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Chooses the files that leave the {@link HistoryCache}: first those that no reader has wanted, then the least recently used. A
 * download is protected briefly, so that each reader progresses even if the cache is too small for all of them. Thread-safe.
 */
final class CacheEviction {

    /** How long a download waits for the reader that has requested it. */
    private static final long UNREAD_PROTECTION_NANOS = Duration.ofSeconds(30).toNanos();

    /** How long a reader can keep a file while others wait, and the pause after which it counts as finished. */
    private static final long READ_PROTECTION_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long PAUSE_NANOS = Duration.ofMillis(500).toNanos();

    private enum Stage {
        READ_AHEAD,
        AWAITED,
        READ
    }

    private record Use(Stage stage, long arrivedNanos, long lastNanos) {
        boolean isProtectedAt(long nowNanos) {
            return switch (stage) {
                case READ_AHEAD -> false;
                case AWAITED -> nowNanos - arrivedNanos < UNREAD_PROTECTION_NANOS;
                case READ -> nowNanos - arrivedNanos < READ_PROTECTION_NANOS && nowNanos - lastNanos < PAUSE_NANOS;
            };
        }
    }

    private final LongSupplier nanoClock;
    private final Map<HistoryFileName, Use> uses = new ConcurrentHashMap<>();

    CacheEviction(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** @param isAwaited whether a reader waits for the file */
    void onDownloaded(HistoryFileName name, boolean isAwaited) {
        long nowNanos = nanoClock.getAsLong();
        // A reader can find the file a moment before this call.
        uses.putIfAbsent(name, new Use(isAwaited ? Stage.AWAITED : Stage.READ_AHEAD, nowNanos, nowNanos));
    }

    void onRead(HistoryFileName name) {
        long nowNanos = nanoClock.getAsLong();
        uses.compute(name, (key, use) -> new Use(Stage.READ, use == null ? nowNanos : use.arrivedNanos, nowNanos));
    }

    void forget(HistoryFileName name) {
        uses.remove(name);
    }

    /** Returns those of the files that are not protected, the first to be evicted first. */
    List<HistoryFileName> evictable(List<HistoryFileName> names) {
        record Candidate(HistoryFileName name, long idleNanos) {}
        long nowNanos = nanoClock.getAsLong();
        List<Candidate> candidates = new ArrayList<>();
        for (HistoryFileName name : names) {
            Use use = uses.get(name);
            if (use == null || !use.isProtectedAt(nowNanos)) {
                candidates.add(new Candidate(name, use == null ? Long.MAX_VALUE : nowNanos - use.lastNanos));
            }
        }
        candidates.sort(Comparator.comparingLong(Candidate::idleNanos).reversed());
        return candidates.stream().map(Candidate::name).toList();
    }
}
