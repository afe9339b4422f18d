package io.argosy.broker.leader.group.remoting;

import io.argosy.broker.api.GroupMembershipApi.WatchRequest;
import io.argosy.proto.v1.FilterSummary;
import java.util.HashMap;
import java.util.Map;

/**
 * The topics and filters of one remoting consumer.
 *
 * @param filters the filters by topic; empty for a pull consumer without a subscription, which may read anything
 */
record MemberSubscription(Map<String, FilterSummary> filters) {

    /** A subscription with more topics plus tags than this is assumed to overlap all others. */
    static final int COMPARED_TOPICS_AND_TAGS_MAX = 256;

    MemberSubscription {
        filters = Map.copyOf(filters);
    }

    static MemberSubscription of(WatchRequest request) {
        Map<String, FilterSummary> filters = new HashMap<>();
        for (int i = 0; i < request.topics().size(); i++) {
            filters.put(
                    request.topics().get(i),
                    i < request.filters().size() ? request.filters().get(i) : FilterSummarizer.ALL);
        }
        return new MemberSubscription(filters);
    }

    /** Returns whether a message may match both; true if in doubt. Takes O({@link #COMPARED_TOPICS_AND_TAGS_MAX}) steps. */
    boolean overlaps(MemberSubscription other) {
        return !canBeCheckedForOverlap()
                || !other.canBeCheckedForOverlap()
                || filters.entrySet().stream().anyMatch(own -> {
                    FilterSummary theirs = other.filters.get(own.getKey());
                    return theirs != null && overlap(own.getValue(), theirs);
                });
    }

    private boolean canBeCheckedForOverlap() {
        int size = filters.size();
        if (size == 0 || size > COMPARED_TOPICS_AND_TAGS_MAX) {
            return false;
        }
        for (FilterSummary filter : filters.values()) {
            size += filter.getTagHashesCount();
        }
        return size <= COMPARED_TOPICS_AND_TAGS_MAX;
    }

    /** Returns whether two filters may match the same tag. Their tag hashes must be sorted. */
    private static boolean overlap(FilterSummary one, FilterSummary other) {
        int i = 0;
        int j = 0;
        while (i < one.getTagHashesCount() && j < other.getTagHashesCount()) {
            int order = Integer.compare(one.getTagHashes(i), other.getTagHashes(j));
            if (order == 0) {
                return true;
            }
            if (order < 0) {
                i++;
            } else {
                j++;
            }
        }
        return one.getTagHashesCount() == 0 || other.getTagHashesCount() == 0;
    }

    boolean mayMatch(String topic, String tag) {
        FilterSummary filter = filters.get(topic);
        return filter != null
                && (filter.getTagHashesCount() == 0 || filter.getTagHashesList().contains(tag.hashCode()));
    }
}
