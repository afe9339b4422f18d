package io.argosy.broker.state.group;

import io.argosy.broker.state.command.RetainedFilter;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/**
 * Merges changes into a consumer group's retained filters for a topic. The list is bounded, and the least recently used
 * filters are evicted first.
 */
final class RetainedFilterMerger {

    /**
     * The maximum number of filters. Replicas must agree on this limit and the next, so changing either needs a feature
     * level.
     */
    static final int FILTERS_MAX = 256;

    static final int CHARACTERS_MAX = 65_536;

    private static final Comparator<RetainedFilter> LEAST_RECENT =
            Comparator.comparingLong(RetainedFilter::usedMillis).thenComparing(RetainedFilter.BY_EXPRESSION);

    private RetainedFilterMerger() {}

    /** Returns the filters after applying the changes and the limits, sorted by expression. */
    static List<RetainedFilter> merge(List<RetainedFilter> before, List<RetainedFilter> changes) {
        TreeSet<RetainedFilter> filters = new TreeSet<>(RetainedFilter.BY_EXPRESSION);
        filters.addAll(before);
        for (RetainedFilter change : changes) {
            filters.remove(change);
            if (change.usedMillis() > 0) {
                filters.add(change);
            }
        }
        while (filters.size() > FILTERS_MAX
                || filters.stream()
                                .mapToInt(filter -> filter.expression().length())
                                .sum()
                        > CHARACTERS_MAX) {
            filters.remove(filters.stream().min(LEAST_RECENT).orElseThrow());
        }
        return List.copyOf(filters);
    }
}
