package io.argosy.broker.leader.leases;

import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.StoreConsumerFilters;
import io.argosy.broker.state.filter.IllegalFilterException;
import io.argosy.broker.state.filter.MessageFilter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Tracks a subscription's absent filters. A filter is absent when its last consumer has left. It still applies for a
 * while, so that its messages are not skipped.
 *
 * <p>For the next leader, a filter is replicated when it is first used, when its use ends, and periodically in between.
 * Nothing is replicated while all clients accept all messages. Runs on the event loop.
 */
final class OfflineFilterTracker {

    /**
     * The initial delay before a filter is proposed again, by which time the first proposal is committed or lost. The
     * delay doubles each time, because the state machine stores a limited number of filters and may never keep this
     * one.
     */
    private static final long RETRY_MILLIS = TimeUnit.SECONDS.toMillis(2);

    private static final long RETRY_MILLIS_MAX = TimeUnit.HOURS.toMillis(1);

    /** How many times per retention period a filter in use is replicated again. */
    private static final int REFRESHES = 24;

    private static final long REFRESH_MILLIS_MIN = TimeUnit.SECONDS.toMillis(10);

    private final String group;
    private final int topicId;
    private final LeaseContext context;

    /** The time when each filter was last in use. A filter is removed once it is known that no client uses it. */
    private final Map<MessageFilter, Long> seen = new HashMap<>();
    /** The times of last use that are not replicated yet. */
    private final Map<MessageFilter, Long> pending = new HashMap<>();

    private long nextTryMillis;
    private long pauseMillis = RETRY_MILLIS;

    OfflineFilterTracker(LeaseContext context, String group, int topicId) {
        this.context = context;
        this.group = group;
        this.topicId = topicId;
    }

    void askedForAll() {
        seen.put(MessageFilter.ALL, context.clock().millis());
    }

    /**
     * Returns whether an unused filter has expired. After a leader failure, the stored time of last use can be one
     * refresh interval too old. That interval is therefore added, so that a filter never expires too early.
     */
    static boolean isExpired(long usedMillis, long nowMillis, long keepMillis) {
        return nowMillis - usedMillis >= keepMillis + refreshMillis(keepMillis);
    }

    /** Returns the interval at which a filter in use is replicated again; one hour with the default retention. */
    private static long refreshMillis(long keepMillis) {
        return Math.max(keepMillis / REFRESHES, REFRESH_MILLIS_MIN);
    }

    /**
     * Returns the filters that still apply although no client uses them, and replicates any changes.
     *
     * @param now the filters that clients are known to use
     * @param complete whether the filters of all clients are known
     */
    Set<MessageFilter> update(Set<MessageFilter> now, boolean complete) {
        if (!context.policies().filtersAreKept()) {
            return Set.of();
        }
        Map<MessageFilter, Long> used = stored();
        if (used.isEmpty() && pending.isEmpty() && now.stream().allMatch(MessageFilter::isAll)) {
            return Set.of();
        }
        long nowMillis = context.clock().millis();
        long keepMillis = context.policies().keepFilters(group).toMillis();
        now.forEach(filter -> seen.put(filter, nowMillis));
        if (complete) {
            seen.forEach((filter, millis) -> {
                if (!now.contains(filter) && millis > used.getOrDefault(filter, 0L)) {
                    pending.put(filter, millis);
                }
            });
            seen.keySet().retainAll(now);
        }
        for (MessageFilter filter : now) {
            if (nowMillis - used.getOrDefault(filter, 0L) >= refreshMillis(keepMillis)) {
                pending.put(filter, nowMillis);
            }
        }
        List<MessageFilter> over = used.keySet().stream()
                .filter(filter -> !now.contains(filter) && !pending.containsKey(filter))
                .filter(filter -> isExpired(used.getOrDefault(filter, 0L), nowMillis, keepMillis))
                .toList();
        pending.values().removeIf(millis -> isExpired(millis, nowMillis, keepMillis));
        replicate(nowMillis, complete ? over : List.of());
        Set<MessageFilter> absent = new HashSet<>(used.keySet());
        absent.addAll(pending.keySet());
        absent.removeAll(now);
        over.forEach(absent::remove);
        return absent;
    }

    /** Returns the replicated time of last use of each filter. */
    private Map<MessageFilter, Long> stored() {
        Map<MessageFilter, Long> stored = new HashMap<>();
        for (RetainedFilter kept : context.applied().keptFilters(group, topicId)) {
            parse(kept).ifPresent(filter -> stored.put(filter, kept.usedMillis()));
        }
        return stored;
    }

    private void replicate(long nowMillis, List<MessageFilter> over) {
        if (pending.isEmpty() && over.isEmpty()) {
            pauseMillis = RETRY_MILLIS;
        } else if (nowMillis >= nextTryMillis || nextTryMillis - nowMillis > RETRY_MILLIS_MAX) {
            nextTryMillis = nowMillis + pauseMillis;
            pauseMillis = Math.min(2 * pauseMillis, RETRY_MILLIS_MAX);
            Map<MessageFilter, Long> told = Map.copyOf(pending);
            List<RetainedFilter> news = new ArrayList<>();
            told.forEach((filter, usedMillis) -> news.add(kept(filter, usedMillis)));
            over.forEach(filter -> news.add(kept(filter, 0)));
            news.sort(RetainedFilter.BY_EXPRESSION);
            context.proposals().propose(new StoreConsumerFilters(nowMillis, group, topicId, news), outcome -> {
                if (outcome.isDone()) {
                    // Drop the local copies of the applied times, so that they do not override an operator's removal of
                    // a filter.
                    context.loop().execute(() -> told.forEach(pending::remove));
                }
            });
        }
    }

    private static RetainedFilter kept(MessageFilter filter, long usedMillis) {
        return new RetainedFilter(filter.isOfSql(), filter.expression(), usedMillis);
    }

    /** Parses a stored filter. Returns empty if this version rejects it, in which case no client can use it either. */
    static Optional<MessageFilter> parse(RetainedFilter kept) {
        try {
            return Optional.of(
                    kept.sql() ? MessageFilter.ofSql(kept.expression()) : MessageFilter.ofTags(kept.expression()));
        } catch (IllegalFilterException e) {
            return Optional.empty();
        }
    }
}
