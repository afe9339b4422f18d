package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.StoreConsumerFilters;
import io.argosy.broker.state.filter.MessageFilter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Tracks the message filters of one consumer group and topic whose consumers have all disconnected. Such a filter stays
 * in effect for a while, so that matching messages are kept in case a consumer returns.
 *
 * <p>The next leader must know the filters too. Each is therefore replicated when it is first used, when its use ends,
 * and periodically in between. Nothing is replicated for a consumer group that uses no filters. Runs on the event loop.
 */
final class OfflineFilterTracker {

    /**
     * The initial delay between attempts to replicate a consumer's filter. It is long enough for the previous attempt
     * to be committed or lost. The replicated state holds a limited number of filters and may never accept this one, so
     * the delay doubles each time.
     */
    private static final long RETRY_MILLIS = TimeUnit.SECONDS.toMillis(2);

    private static final long RETRY_MILLIS_MAX = TimeUnit.HOURS.toMillis(1);

    /** How many times per retention period the "last used" time of a filter in use is replicated. */
    private static final int REFRESHES_PER_RETENTION_PERIOD = 24;

    private static final long REFRESH_MILLIS_MIN = TimeUnit.SECONDS.toMillis(10);

    private final String group;
    private final int topicId;
    private final LeaseContext context;
    private final LongConsumer chargeLogBytes;

    /** As seen by this leader. An entry is removed once it is certain that no client uses the filter. */
    private final Map<MessageFilter, Long> lastUsedMillis = new HashMap<>();
    /** For each message filter, the time of its last use, if that time has not been replicated yet. */
    private final Map<MessageFilter, Long> unreplicatedLastUseTimes = new HashMap<>();

    private long nextTryMillis;
    private long backoffMillis = RETRY_MILLIS;

    OfflineFilterTracker(LeaseContext context, String group, int topicId, LongConsumer chargeLogBytes) {
        this.chargeLogBytes = chargeLogBytes;
        this.context = context;
        this.group = group;
        this.topicId = topicId;
    }

    void onUnfilteredSubscription() {
        lastUsedMillis.put(MessageFilter.ALL, context.clock().millis());
    }

    /**
     * Returns whether a message filter has been unused for longer than {@code keepMillis}. The time of its last use is
     * replicated only periodically, so a new leader may see a time that is too early. To compensate, the filter is kept
     * for one extra replication interval.
     */
    static boolean isExpired(long usedMillis, long nowMillis, long keepMillis) {
        return nowMillis - usedMillis >= keepMillis + refreshMillis(keepMillis);
    }

    /** Returns how often a filter's time of last use is replicated: once an hour by default. */
    private static long refreshMillis(long keepMillis) {
        return Math.max(keepMillis / REFRESHES_PER_RETENTION_PERIOD, REFRESH_MILLIS_MIN);
    }

    /**
     * Returns the message filters that are still in effect although no client uses them any more. Also replicates the
     * filters' times of last use where necessary.
     *
     * @param now the filters that clients are known to use
     * @param complete whether the filters of all the consumer group's clients are known
     */
    Set<MessageFilter> update(Set<MessageFilter> now, boolean complete) {
        if (!context.deliverySettings().isFilterRetentionEnabled()) {
            return Set.of();
        }
        Map<MessageFilter, Long> used = storedFilters();
        if (used.isEmpty() && unreplicatedLastUseTimes.isEmpty() && now.stream().allMatch(MessageFilter::matchesAll)) {
            return Set.of();
        }
        long nowMillis = context.clock().millis();
        long keepMillis = context.deliverySettings().filterRetention(group).toMillis();
        now.forEach(filter -> lastUsedMillis.put(filter, nowMillis));
        // This cannot wait until all clients are known: once one filter is stored, the next leader keeps messages only
        // for the stored filters.
        lastUsedMillis.forEach((filter, millis) -> {
            if (!now.contains(filter) && millis > used.getOrDefault(filter, 0L)) {
                unreplicatedLastUseTimes.put(filter, millis);
            }
        });
        if (complete) {
            lastUsedMillis.keySet().retainAll(now);
        }
        for (MessageFilter filter : now) {
            if (nowMillis - used.getOrDefault(filter, 0L) >= refreshMillis(keepMillis)) {
                unreplicatedLastUseTimes.put(filter, nowMillis);
            }
        }
        List<MessageFilter> expired = used.keySet().stream()
                .filter(filter -> !now.contains(filter) && !unreplicatedLastUseTimes.containsKey(filter))
                .filter(filter -> isExpired(used.getOrDefault(filter, 0L), nowMillis, keepMillis))
                .toList();
        unreplicatedLastUseTimes.values().removeIf(millis -> isExpired(millis, nowMillis, keepMillis));
        replicate(nowMillis, complete ? expired : List.of());
        Set<MessageFilter> absent = new HashSet<>(used.keySet());
        absent.addAll(unreplicatedLastUseTimes.keySet());
        absent.removeAll(now);
        expired.forEach(absent::remove);
        return absent;
    }

    /** Returns the consumer group's filters in the replicated state, each with its time of last use. */
    private Map<MessageFilter, Long> storedFilters() {
        Map<MessageFilter, Long> stored = new HashMap<>();
        for (RetainedFilter kept : context.groupTable().retainedFilters(group, topicId)) {
            MessageFilter.ofRetained(kept).ifPresent(filter -> stored.put(filter, kept.lastUsedMillis()));
        }
        return stored;
    }

    private void replicate(long nowMillis, List<MessageFilter> expired) {
        if (unreplicatedLastUseTimes.isEmpty() && expired.isEmpty()) {
            backoffMillis = RETRY_MILLIS;
        } else if (nowMillis >= nextTryMillis || nextTryMillis - nowMillis > RETRY_MILLIS_MAX) {
            nextTryMillis = nowMillis + backoffMillis;
            backoffMillis = Math.min(2 * backoffMillis, RETRY_MILLIS_MAX);
            Map<MessageFilter, Long> told = Map.copyOf(unreplicatedLastUseTimes);
            List<RetainedFilter> news = new ArrayList<>();
            told.forEach((filter, usedMillis) -> news.add(toRetained(filter, usedMillis)));
            expired.forEach(filter -> news.add(toRetained(filter, 0)));
            propose(nowMillis, news, outcome -> {
                if (outcome.isDone()) {
                    // The filters' times of last use are now replicated, so drop the local copies. Otherwise they would
                    // bring back a filter that an operator removes later.
                    context.loop().execute(() -> told.forEach(unreplicatedLastUseTimes::remove));
                }
            });
        }
    }

    /** Replicates that the filters are in use now. The listener runs on any thread. */
    void store(Set<MessageFilter> filters, Consumer<Outcome<Object>> listener) {
        long nowMillis = context.clock().millis();
        propose(
                nowMillis,
                filters.stream().map(filter -> toRetained(filter, nowMillis)).toList(),
                listener);
    }

    private void propose(long nowMillis, List<RetainedFilter> changes, Consumer<Outcome<Object>> listener) {
        List<RetainedFilter> sorted =
                changes.stream().sorted(RetainedFilter.BY_EXPRESSION).toList();
        ByteBuffer command = new StoreConsumerFilters(nowMillis, group, topicId, sorted).encode();
        chargeLogBytes.accept(command.remaining());
        context.proposer().propose(command, Object.class, listener);
    }

    private static RetainedFilter toRetained(MessageFilter filter, long usedMillis) {
        return new RetainedFilter(filter.isSqlFilter(), filter.expression(), usedMillis);
    }
}
