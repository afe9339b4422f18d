package io.argosy.broker.state.group;

import io.argosy.broker.state.command.RetainedFilter;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/**
 * Merges changes into the message filters that are stored for a consumer group and topic. The number and total length
 * of these filters are limited, and the least recently used ones are evicted first.
 */
final class RetainedFilterMerger {

    /**
     * The maximum number of stored filters per consumer group and topic. All replicas must use the same value here and
     * for {@link #CHARACTERS_MAX}, so changing either needs a new feature level.
     */
    static final int FILTERS_MAX = 256;

    static final int CHARACTERS_MAX = 65_536;

    private static final Comparator<RetainedFilter> LEAST_RECENTLY_USED_FIRST =
            Comparator.comparingLong(RetainedFilter::lastUsedMillis).thenComparing(RetainedFilter.BY_EXPRESSION);

    private RetainedFilterMerger() {}

    /** Applies the changes, evicts the least recently used filters above the limits, and sorts by expression. */
    static List<RetainedFilter> merge(List<RetainedFilter> before, List<RetainedFilter> changes) {
        TreeSet<RetainedFilter> filters = new TreeSet<>(RetainedFilter.BY_EXPRESSION);
        filters.addAll(before);
        for (RetainedFilter change : changes) {
            filters.remove(change);
            if (change.lastUsedMillis() > 0) {
                filters.add(change);
            }
        }
        while (filters.size() > FILTERS_MAX
                || filters.stream()
                                .mapToInt(filter -> filter.expression().length())
                                .sum()
                        > CHARACTERS_MAX) {
            filters.remove(filters.stream().min(LEAST_RECENTLY_USED_FIRST).orElseThrow());
        }
        return List.copyOf(filters);
    }
}
