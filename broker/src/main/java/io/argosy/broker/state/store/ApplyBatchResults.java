package io.argosy.broker.state.store;

import java.util.ArrayList;
import java.util.List;

/** The results of the log entries in the latest apply batch, by log index. Applier thread only. */
final class ApplyBatchResults {

    private final List<Object> results = new ArrayList<>();
    private long firstIndex;

    /** Starts a new apply batch, and discards the results of the previous one. */
    void begin(long firstIndex) {
        results.clear();
        this.firstIndex = firstIndex;
    }

    void add(Object result) {
        results.add(result);
    }

    Object of(long logIndex) {
        if (logIndex < firstIndex || logIndex >= firstIndex + results.size()) {
            throw new IllegalStateException(
                    "entry " + logIndex + " is not of the newest run, from " + firstIndex + " on");
        }
        return results.get((int) (logIndex - firstIndex));
    }
}
