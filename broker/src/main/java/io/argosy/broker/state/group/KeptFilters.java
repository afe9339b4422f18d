package io.argosy.broker.state.group;

import io.argosy.broker.state.command.KeptFilter;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/**
 * Which filters a group has in a topic, also for consumers that are away. Bounded: those that were in use last stay.
 */
final class KeptFilters {

    /** What is applied must be equal on all replicas: these numbers belong to the feature level that brought them. */
    static final int FILTERS_MAX = 256;

    static final int CHARACTERS_MAX = 65_536;

    private static final Comparator<KeptFilter> LONGEST_AWAY =
            Comparator.comparingLong(KeptFilter::usedMillis).thenComparing(KeptFilter.BY_EXPRESSION);

    private KeptFilters() {}

    /** Sorted by expression. */
    static List<KeptFilter> changed(List<KeptFilter> before, List<KeptFilter> changes) {
        TreeSet<KeptFilter> filters = new TreeSet<>(KeptFilter.BY_EXPRESSION);
        filters.addAll(before);
        for (KeptFilter change : changes) {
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
            filters.remove(filters.stream().min(LONGEST_AWAY).orElseThrow());
        }
        return List.copyOf(filters);
    }
}
