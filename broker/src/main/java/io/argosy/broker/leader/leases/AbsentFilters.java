package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.KeepFilters;
import io.argosy.broker.state.command.KeptFilter;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.filter.IllegalFilterException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Tracks a subscription's absent filters: those that still apply for a while although no client uses them. The filters
 * are replicated for the next leader when they appear, when they disappear, and periodically in between. Nothing is
 * replicated while all clients accept all messages. Runs on the event loop.
 */
final class AbsentFilters {

    /**
     * The initial delay before a proposal is repeated; by then it is committed or lost. The delay doubles each time,
     * because the state machine stores only a limited number of filters.
     */
    private static final long TOLD_MILLIS = TimeUnit.SECONDS.toMillis(2);

    private static final long TOLD_MILLIS_MAX = TimeUnit.HOURS.toMillis(1);

    /** How many times per retention period a filter in use is replicated again. */
    private static final int TOLD_TIMES = 24;

    private static final long TOLD_AGAIN_MILLIS_MIN = TimeUnit.SECONDS.toMillis(10);

    private final String group;
    private final int topicId;
    private final Leases context;

    /** The time when each filter was last in use. A filter is removed once it is known that no client uses it. */
    private final Map<Filter, Long> seen = new HashMap<>();
    /** The times of last use that are not replicated yet. */
    private final Map<Filter, Long> untold = new HashMap<>();

    private long tellsFromMillis;
    private long pauseMillis = TOLD_MILLIS;

    AbsentFilters(Leases context, String group, int topicId) {
        this.context = context;
        this.group = group;
        this.topicId = topicId;
    }

    void askedForAll() {
        seen.put(Filter.ALL, context.clock().millis());
    }

    /**
     * Returns whether a filter has expired. Its stored time of last use can be one refresh interval old if a leader
     * failed, so that interval is added: a filter may apply slightly too long, but never too briefly.
     */
    static boolean isOver(long usedMillis, long nowMillis, long keepMillis) {
        return nowMillis - usedMillis >= keepMillis + toldAgainMillis(keepMillis);
    }

    /** Returns the interval at which a filter in use is replicated again; one hour with the default retention. */
    private static long toldAgainMillis(long keepMillis) {
        return Math.max(keepMillis / TOLD_TIMES, TOLD_AGAIN_MILLIS_MIN);
    }

    /**
     * Returns the absent filters, and replicates any changes.
     *
     * @param now the filters that clients are known to use
     * @param complete whether the filters of all clients are known
     */
    Set<Filter> beside(Set<Filter> now, boolean complete) {
        if (!context.policies().filtersAreKept()) {
            return Set.of();
        }
        Map<Filter, Long> used = stored();
        if (used.isEmpty() && untold.isEmpty() && now.stream().allMatch(Filter::isAll)) {
            return Set.of();
        }
        long nowMillis = context.clock().millis();
        long keepMillis = context.policies().keepFilters(group).toMillis();
        now.forEach(filter -> seen.put(filter, nowMillis));
        if (complete) {
            seen.forEach((filter, millis) -> {
                if (!now.contains(filter) && millis > used.getOrDefault(filter, 0L)) {
                    untold.put(filter, millis);
                }
            });
            seen.keySet().retainAll(now);
        }
        for (Filter filter : now) {
            if (nowMillis - used.getOrDefault(filter, 0L) >= toldAgainMillis(keepMillis)) {
                untold.put(filter, nowMillis);
            }
        }
        List<Filter> over = used.keySet().stream()
                .filter(filter -> !now.contains(filter) && !untold.containsKey(filter))
                .filter(filter -> isOver(used.getOrDefault(filter, 0L), nowMillis, keepMillis))
                .toList();
        untold.values().removeIf(millis -> isOver(millis, nowMillis, keepMillis));
        tell(nowMillis, complete ? over : List.of());
        Set<Filter> absent = new HashSet<>(used.keySet());
        absent.addAll(untold.keySet());
        absent.removeAll(now);
        over.forEach(absent::remove);
        return absent;
    }

    /** Returns the replicated time of last use of each filter. */
    private Map<Filter, Long> stored() {
        Map<Filter, Long> stored = new HashMap<>();
        for (KeptFilter kept : context.applied().keptFilters(group, topicId)) {
            parse(kept).ifPresent(filter -> stored.put(filter, kept.usedMillis()));
        }
        return stored;
    }

    private void tell(long nowMillis, List<Filter> over) {
        if (untold.isEmpty() && over.isEmpty()) {
            pauseMillis = TOLD_MILLIS;
        } else if (nowMillis >= tellsFromMillis || tellsFromMillis - nowMillis > TOLD_MILLIS_MAX) {
            tellsFromMillis = nowMillis + pauseMillis;
            pauseMillis = Math.min(2 * pauseMillis, TOLD_MILLIS_MAX);
            Map<Filter, Long> told = Map.copyOf(untold);
            List<KeptFilter> news = new ArrayList<>();
            told.forEach((filter, usedMillis) -> news.add(kept(filter, usedMillis)));
            over.forEach(filter -> news.add(kept(filter, 0)));
            news.sort(KeptFilter.BY_EXPRESSION);
            context.proposals().propose(new KeepFilters(nowMillis, group, topicId, news), outcome -> {
                if (outcome.isDone()) {
                    // Once applied, only the replicated state counts, so that an operator can remove a filter.
                    context.loop().execute(() -> told.forEach(untold::remove));
                }
            });
        }
    }

    private static KeptFilter kept(Filter filter, long usedMillis) {
        return new KeptFilter(filter.isOfSql(), filter.expression(), usedMillis);
    }

    /** Parses a stored filter. Returns empty if this version rejects it, in which case no client can use it either. */
    static Optional<Filter> parse(KeptFilter kept) {
        try {
            return Optional.of(kept.sql() ? Filter.ofSql(kept.expression()) : Filter.ofTags(kept.expression()));
        } catch (IllegalFilterException e) {
            return Optional.empty();
        }
    }
}
