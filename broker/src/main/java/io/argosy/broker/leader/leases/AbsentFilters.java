package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.KeepFilters;
import io.argosy.broker.state.command.KeptFilter;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.filter.IllegalFilterException;
import io.argosy.broker.state.group.AppliedProgress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Filters of one group in one topic that count although no client has them now. The log knows them, so that the next
 * leader does too: it is told when a filter comes, when it leaves, and now and then meanwhile. A group costs nothing
 * while all of its clients want everything. On the loop.
 */
final class AbsentFilters {

    /**
     * What was told is in the log by then, or was lost. Longer each time: of very many filters the log keeps only some.
     */
    private static final long TOLD_MILLIS = TimeUnit.SECONDS.toMillis(2);

    private static final long TOLD_MILLIS_MAX = TimeUnit.HOURS.toMillis(1);

    /** While it would be kept. */
    private static final int TOLD_TIMES = 24;

    private static final long TOLD_AGAIN_MILLIS_MIN = TimeUnit.SECONDS.toMillis(10);

    /** Where what is told goes. */
    interface Log {

        /** @param done it is applied; on the loop, and never if it was lost */
        void tell(KeepFilters command, Runnable done);
    }

    private final String group;
    private final int topicId;
    private final AppliedProgress applied;
    private final GroupPolicies policies;
    private final InstantSource clock;
    private final Log log;

    /** When clients had filters last, except for clients that had not left at the last look. */
    private final Map<Filter, Long> seen = new HashMap<>();
    /** Last uses that the log does not have yet. */
    private final Map<Filter, Long> untold = new HashMap<>();

    private long tellsFromMillis;
    private long pauseMillis = TOLD_MILLIS;

    /** @param readBefore the group has read the topic, and the log names no filter: so it wanted everything */
    AbsentFilters(
            String group,
            int topicId,
            AppliedProgress applied,
            GroupPolicies policies,
            InstantSource clock,
            Log log,
            boolean readBefore) {
        this.group = group;
        this.topicId = topicId;
        this.applied = applied;
        this.policies = policies;
        this.clock = clock;
        this.log = log;
        if (readBefore) {
            askedForAll();
        }
    }

    void askedForAll() {
        seen.put(Filter.ALL, clock.millis());
    }

    /**
     * It counts no longer. The last time that the log knows may be that of a leader that died before it told the next
     * one: so a filter may count a little longer than it must, and never shorter.
     */
    static boolean isOver(long usedMillis, long nowMillis, long keepMillis) {
        return nowMillis - usedMillis >= keepMillis + toldAgainMillis(keepMillis);
    }

    /** A filter that is in use is told again after that: once an hour, mostly. */
    private static long toldAgainMillis(long keepMillis) {
        return Math.max(keepMillis / TOLD_TIMES, TOLD_AGAIN_MILLIS_MIN);
    }

    /**
     * The filters that count beside those that clients have now.
     *
     * @param now what clients have, as far as that is known
     * @param complete it is known of all clients
     */
    Set<Filter> beside(Set<Filter> now, boolean complete) {
        if (!policies.filtersAreKept()) {
            return Set.of();
        }
        Map<Filter, Long> used = stored();
        if (used.isEmpty() && untold.isEmpty() && now.stream().allMatch(Filter::isAll)) {
            return Set.of();
        }
        long nowMillis = clock.millis();
        long keepMillis = policies.keepFilters(group).toMillis();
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

    /** When each filter was in use, as the log has it. */
    private Map<Filter, Long> stored() {
        Map<Filter, Long> stored = new HashMap<>();
        for (KeptFilter kept : applied.keptFilters(group, topicId)) {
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
            // From then on the log alone counts: an operator may drop a filter.
            log.tell(new KeepFilters(nowMillis, group, topicId, news), () -> told.forEach(untold::remove));
        }
    }

    private static KeptFilter kept(Filter filter, long usedMillis) {
        return new KeptFilter(filter.isOfSql(), filter.expression(), usedMillis);
    }

    /** Empty for one that this program takes for none: no client can have it either. */
    static Optional<Filter> parse(KeptFilter kept) {
        try {
            return Optional.of(kept.sql() ? Filter.ofSql(kept.expression()) : Filter.ofTags(kept.expression()));
        } catch (IllegalFilterException e) {
            return Optional.empty();
        }
    }
}
