package io.argosy.broker.leader.retention;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * The consumer group with the most unread messages of a topic, whose progress frees the most space. The search visits all consumer groups
 * of the topic, and only a topic near its limit needs the result, so it runs at the first use. Thread-safe.
 */
public final class MostLaggingGroup {

    static final MostLaggingGroup NONE = new MostLaggingGroup(Optional::empty);

    private final Supplier<Optional<String>> search;
    private volatile Optional<String> result = Optional.empty();
    private volatile boolean hasSearched;

    MostLaggingGroup(Supplier<Optional<String>> search) {
        this.search = search;
    }

    /** Holds no lock during the search, which takes that of the consumer groups. Concurrent first callers may therefore each search. */
    public Optional<String> name() {
        if (!hasSearched) {
            result = search.get();
            hasSearched = true;
        }
        return result;
    }
}
