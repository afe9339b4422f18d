package io.argosy.chaos.run;

import io.argosy.chaos.run.HistoryFileTailer.ClientLibrary;
import java.util.ArrayList;
import java.util.List;

/** Records the number and latency of send acknowledgements for each second of a run. Thread-safe. */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
final class AckLatencyTimeline {

    /** The number of latency histogram buckets. Bucket bounds grow by a factor of the square root of two. */
    private static final int BUCKETS = 40;

    private static final class SecondStats {
        private final int[] ackCountsByLibrary = new int[ClientLibrary.values().length];
        private final int[][] latencyHistogramsByLibrary = new int[ClientLibrary.values().length][BUCKETS];
    }

    private final List<SecondStats> statsPerSecond = new ArrayList<>();

    synchronized void recordAck(ClientLibrary library, long atMillis, long tookMillis) {
        int second = (int) Math.max(0, atMillis / 1000);
        while (statsPerSecond.size() <= second) {
            statsPerSecond.add(new SecondStats());
        }
        SecondStats in = statsPerSecond.get(second);
        in.ackCountsByLibrary[library.ordinal()]++;
        in.latencyHistogramsByLibrary[library.ordinal()][bucketOf(tookMillis)]++;
    }

    private static int bucketOf(long millis) {
        return millis <= 1 ? 0 : Math.min(BUCKETS - 1, (int) Math.round(2 * Math.log((double) millis) / Math.log(2)));
    }

    synchronized int statsPerSecond() {
        return statsPerSecond.size();
    }

    synchronized int ackCount(ClientLibrary library, int second) {
        return statsPerSecond.get(second).ackCountsByLibrary[library.ordinal()];
    }

    /**
     * Returns a latency percentile for one second, in milliseconds and accurate to 20 %, or 0 if nothing was
     * acknowledged.
     */
    synchronized long percentile(ClientLibrary library, int second, int percent) {
        int[] latencies = statsPerSecond.get(second).latencyHistogramsByLibrary[library.ordinal()];
        long wanted = (long) Math.ceil(ackCount(library, second) * percent / 100.0);
        long sum = 0;
        for (int step = 0; step < BUCKETS && wanted > 0; step++) {
            sum += latencies[step];
            if (sum >= wanted) {
                return Math.round(Math.pow(2, step / 2.0));
            }
        }
        return 0;
    }
}
