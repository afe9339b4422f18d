package io.argosy.broker.leader.history;

import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.history.HistoryFile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;

/**
 * Chooses the files that the {@link HistoryCache} reads ahead. A reader's window begins with one file, and grows while the reader
 * reaches its files soon after their arrival. A fast replay thereby hides the latency of the store, and a short or slow one downloads
 * little in vain. Readers are anonymous, so each file records the window in which it was requested. Thread-safe.
 */
final class ReadAheadWindows {

    static final int FILES_MAX = 8;

    /** Each step costs a fast reader one round trip to the store. */
    private static final int GROWTH_FACTOR = 4;

    /** The file that reaches this size ends a window. */
    private static final long BYTES_MAX = 64L << 20;

    /** A reader that reaches a file later than this after its arrival does not need a larger window. */
    private static final long PROMPT_NANOS = Duration.ofSeconds(2).toNanos();

    private static final long AGE_NANOS_MAX = Duration.ofMinutes(1).toNanos();

    /** @param sinceNanos the time of the file's arrival, or of its first request until then */
    private record Window(int fileCount, long sinceNanos) {}

    private final LongSupplier nanoClock;
    private final Map<HistoryFileName, Window> windows = new ConcurrentHashMap<>();

    ReadAheadWindows(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Returns the offloaded files in the window of a reader that has reached the file. */
    List<HistoryFile> advance(HistoryFile current, IntFunction<List<HistoryFile>> nextFiles) {
        long nowNanos = nanoClock.getAsLong();
        Window previous = windows.get(current.name());
        int fileCount = 1;
        if (previous != null && nowNanos - previous.sinceNanos < PROMPT_NANOS) {
            fileCount = Math.min(FILES_MAX, GROWTH_FACTOR * previous.fileCount);
        }
        List<HistoryFile> files = new ArrayList<>();
        long bytes = 0;
        for (HistoryFile file : nextFiles.apply(fileCount)) {
            if (file.isOffloaded() && bytes < BYTES_MAX) {
                windows.merge(
                        file.name(),
                        new Window(fileCount, nowNanos),
                        (known, wanted) -> new Window(wanted.fileCount, known.sinceNanos));
                files.add(file);
                bytes += file.name().sizeBytes();
            }
        }
        return files;
    }

    void onDownloaded(HistoryFileName name) {
        windows.computeIfPresent(name, (_, window) -> new Window(window.fileCount, nanoClock.getAsLong()));
    }

    /** Bounds the memory. Call it every few seconds. */
    void forgetUnused() {
        windows.values().removeIf(window -> nanoClock.getAsLong() - window.sinceNanos > AGE_NANOS_MAX);
    }
}
