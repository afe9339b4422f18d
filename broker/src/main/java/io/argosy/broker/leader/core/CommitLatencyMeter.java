package io.argosy.broker.leader.core;

import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;

/** Averages the time from proposing an entry to applying it, for one reader. Any thread may record. */
public final class CommitLatencyMeter {

    private final LongAdder totalNanos = new LongAdder();
    private final LongAdder count = new LongAdder();

    public void record(long latencyNanos) {
        totalNanos.add(latencyNanos);
        count.increment();
    }

    /** Returns the mean latency since the last call, or empty if no proposal was committed. */
    public OptionalLong takeMeanNanos() {
        long commits = count.sumThenReset();
        return commits == 0 ? OptionalLong.empty() : OptionalLong.of(totalNanos.sumThenReset() / commits);
    }
}
