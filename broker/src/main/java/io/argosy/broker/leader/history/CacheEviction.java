package io.argosy.broker.leader.history;

import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Chooses the files that leave the {@link HistoryCache}: first those that no reader has wanted, then the least recently used, and last
 * those that were just read ahead. A download is protected briefly, so that each reader progresses even if the cache is too small for
 * all of them. Thread-safe.
 */
final class CacheEviction {

    /** How long a download waits for the reader that has requested it. */
    private static final long UNREAD_PROTECTION_NANOS = Duration.ofSeconds(30).toNanos();

    /** How long a reader can keep a file while others wait, and the pause after which it counts as finished. */
    private static final long READ_PROTECTION_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long PAUSE_NANOS = Duration.ofMillis(500).toNanos();

    /** The pause for a file that has been read completely. With the longer one, a fast replay would fill the cache with such files. */
    private static final long FINISHED_PAUSE_NANOS = Duration.ofMillis(50).toNanos();

    /** How long a file that was read ahead is expected to get its reader. */
    private static final long READ_AHEAD_NANOS = Duration.ofSeconds(10).toNanos();

    private enum Stage {
        READ_AHEAD,
        AWAITED,
        READ
    }

    /** The extents of a file whose last rows were read. */
    private static final class Progress {
        private final Set<Integer> pagePositions = new HashSet<>();
        private long finishedBytes;
        private volatile boolean isComplete;

        synchronized void add(HistoryFile file, HistoryExtent extent) {
            if (pagePositions.add(extent.pagePosition())) {
                finishedBytes += extent.fileBytes();
                isComplete = finishedBytes
                        >= file.topics().stream()
                                .mapToLong(HistoryFile.TopicPart::fileBytes)
                                .sum();
            }
        }
    }

    private record Use(Stage stage, long arrivedNanos, long lastNanos, Progress progress) {
        Use(Stage stage, long nowNanos) {
            this(stage, nowNanos, nowNanos, new Progress());
        }

        boolean isAheadOfReaderAt(long nowNanos) {
            return stage == Stage.READ_AHEAD && nowNanos - arrivedNanos < READ_AHEAD_NANOS;
        }

        boolean isProtectedAt(long nowNanos) {
            return switch (stage) {
                case READ_AHEAD -> false;
                case AWAITED -> nowNanos - arrivedNanos < UNREAD_PROTECTION_NANOS;
                case READ ->
                    nowNanos - arrivedNanos < READ_PROTECTION_NANOS
                            && nowNanos - lastNanos < (progress.isComplete ? FINISHED_PAUSE_NANOS : PAUSE_NANOS);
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
        uses.putIfAbsent(name, new Use(isAwaited ? Stage.AWAITED : Stage.READ_AHEAD, nowNanos));
    }

    void onRead(HistoryFileName name) {
        long nowNanos = nanoClock.getAsLong();
        uses.compute(
                name,
                (_, use) -> use == null
                        ? new Use(Stage.READ, nowNanos)
                        : new Use(Stage.READ, use.arrivedNanos, nowNanos, use.progress));
    }

    void onExtentFinished(HistoryFile file, HistoryExtent extent) {
        Use use = uses.get(file.name());
        if (use != null) {
            use.progress.add(file, extent);
        }
    }

    /** Returns whether the file was read ahead recently, and its reader has not reached it yet. */
    boolean isAheadOfReader(HistoryFileName name) {
        Use use = uses.get(name);
        return use != null && use.isAheadOfReaderAt(nanoClock.getAsLong());
    }

    void forget(HistoryFileName name) {
        uses.remove(name);
    }

    /** Returns those of the files that are not protected, the first to be evicted first. */
    List<HistoryFileName> evictable(List<HistoryFileName> names) {
        record Candidate(HistoryFileName name, long rank) {}
        long nowNanos = nanoClock.getAsLong();
        List<Candidate> candidates = new ArrayList<>();
        for (HistoryFileName name : names) {
            Use use = uses.get(name);
            if (use == null) {
                candidates.add(new Candidate(name, Long.MAX_VALUE));
            } else if (use.isAheadOfReaderAt(nowNanos)) {
                // The newest of these files is needed last.
                candidates.add(new Candidate(name, use.arrivedNanos - nowNanos - 1));
            } else if (!use.isProtectedAt(nowNanos)) {
                candidates.add(new Candidate(name, nowNanos - use.lastNanos));
            }
        }
        candidates.sort(Comparator.comparingLong(Candidate::rank).reversed());
        return candidates.stream().map(Candidate::name).toList();
    }
}
