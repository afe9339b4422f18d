package io.argosy.broker.state.store;

import java.util.ArrayList;
import java.util.List;

/**
 * The results of the most recently applied batch of log entries, by log index. They are kept so that the proposer of
 * each entry can fetch its result. Applier thread only.
 */
final class ApplyBatchResults {

    private final List<Object> results = new ArrayList<>();
    private long firstIndex;

    /** Discards the previous batch's results. */
    void startBatch(long firstIndex) {
        results.clear();
        this.firstIndex = firstIndex;
    }

    void add(Object result) {
        results.add(result);
    }

    Object resultAt(long logIndex) {
        if (logIndex < firstIndex || logIndex >= firstIndex + results.size()) {
            throw new IllegalStateException(
                    "entry " + logIndex + " is not of the newest run, from " + firstIndex + " on");
        }
        return results.get((int) (logIndex - firstIndex));
    }
}
