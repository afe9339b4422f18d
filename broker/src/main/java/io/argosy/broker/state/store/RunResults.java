package io.argosy.broker.state.store;

import java.util.ArrayList;
import java.util.List;

/** What the entries of the newest run led to, each with the index after that of the one before. Applier thread only. */
final class RunResults {

    private final List<Object> results = new ArrayList<>();
    private long firstIndex;

    /** Those of the run before are not asked for any more. */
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
