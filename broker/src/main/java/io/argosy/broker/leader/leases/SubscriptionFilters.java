package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.MessageFilter;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks the filters of one subscription and their matches in each queue. It costs nothing while all clients accept all
 * messages. Runs on the event loop.
 *
 * <p>A filter is <i>present</i> while a client uses it, and <i>absent</i> for a retention period after that. A message
 * that matches neither kind is skipped as if it were acknowledged. Any other message waits for a client with a matching
 * filter. A message that only absent filters match blocks nothing.
 */
final class SubscriptionFilters {

    /**
     * The filters that apply to a subscription.
     *
     * @param present the filters of live clients
     * @param absent the retained filters that no client currently uses
     */
    record ActiveFilters(Set<MessageFilter> present, Set<MessageFilter> absent) {

        ActiveFilters {
            present = inOrder(present);
            absent = inOrder(absent);
        }

        /**
         * Copies a set and keeps its order. The order of {@link Set#copyOf} varies by process, which would be
         * nondeterministic.
         */
        private static Set<MessageFilter> inOrder(Set<MessageFilter> filters) {
            return filters.isEmpty() ? Set.of() : Collections.unmodifiableSet(new LinkedHashSet<>(filters));
        }
    }

    /** Supplies the group's filters, runs scans and reports skipped messages. */
    interface FilterEnvironment {

        /**
         * Returns the filters of all the group's clients that read the topic; empty while those of some client are
         * unknown.
         *
         * @param asked the filters from the clients' latest receive requests
         */
        Optional<ActiveFilters> activeFilters(Collection<MessageFilter> asked);

        /** Records that a client receives without a filter. */
        void askedForAll();

        /** Scans from the end of the known matches up to the limit, and reports to {@link SubscriptionDispatcher#scanned}. */
        void scan(int queueId, FilterMatchOffsets ahead, long limit);

        /** Scans the message groups of a range, and reports to {@link SubscriptionDispatcher#groupsScanned}. */
        void scanGroups(int queueId, long from, long limit);

        /** Reports that a message is skipped instead of redelivered, because no filter matches it any more. */
        void dropped(int queueId, long offset);

        /**
         * Reports that, for lack of memory, messages below the offset are no longer kept for the filters of departed
         * consumers.
         */
        void keptNoLonger(int queueId, long before);
    }

    /**
     * The matching offsets of all filters in one queue.
     *
     * @param present the matches of connected consumers' filters; never empty
     * @param absent the matches of filters that are retained after their consumers have left
     */
    record QueueMatches(List<FilterMatchOffsets> present, List<FilterMatchOffsets> absent) {

        /** Returns the offset up to which the queue has been scanned for all filters of connected consumers. */
        long decidedByPresent() {
            return decided(present);
        }

        /**
         * Returns the offset up to which the queue has been scanned for all filters, including those of departed
         * consumers.
         */
        long decided() {
            return Math.min(decided(present), decided(absent));
        }

        /** Returns whether a connected consumer accepts all messages, so that every message must be delivered. */
        boolean acceptsAll() {
            return present.stream().anyMatch(ahead -> ahead.filter.isAll());
        }

        long nextMatch(long from, long limit) {
            long wanted = limit;
            for (FilterMatchOffsets ahead : present) {
                wanted = ahead.nextMatch(from, wanted);
            }
            for (FilterMatchOffsets ahead : absent) {
                wanted = ahead.nextMatch(from, wanted);
            }
            return wanted;
        }

        QueueMatches withoutAbsent() {
            return new QueueMatches(present, List.of());
        }

        private static long decided(List<FilterMatchOffsets> all) {
            return all.stream().mapToLong(FilterMatchOffsets::end).min().orElse(Long.MAX_VALUE);
        }
    }

    /** How far a filter can always scan beyond its first remaining match, even if the shared memory is exhausted. */
    private static final int SCAN_SPAN_MIN = 65_536;

    private final FilterEnvironment outside;
    private final MemoryCharge memory;
    /** The filter of each client's latest receive request. */
    private final Map<String, MessageFilter> asked = new HashMap<>();

    private final Map<Integer, Map<MessageFilter, FilterMatchOffsets>> lookaheads = new HashMap<>();
    /**
     * The matches of the filters whose consumers have left. Offsets are dropped once they are evaluated, so the queue
     * must be scanned again if such a consumer returns.
     */
    private final Map<Integer, Map<MessageFilter, FilterMatchOffsets>> absent = new HashMap<>();

    private ActiveFilters evaluated = new ActiveFilters(Set.of(), Set.of());
    private int selective;
    /** Incremented whenever the set of filters changes, which causes all messages to be evaluated again. */
    private int generation = 1;

    SubscriptionFilters(FilterEnvironment outside, MemoryCharge memory) {
        this.outside = outside;
        this.memory = memory;
    }

    /** Returns whether any client uses a filter. */
    boolean isSelective() {
        return selective > 0;
    }

    void setFilter(String clientId, MessageFilter filter) {
        MessageFilter before = asked.put(clientId, filter);
        selective += (filter.isAll() ? 0 : 1) - (before == null || before.isAll() ? 0 : 1);
        if (filter.isAll()) {
            outside.askedForAll();
        } else {
            // Record the filter now, even if there is no message to evaluate.
            outside.activeFilters(asked.values());
        }
    }

    void gone(String clientId) {
        MessageFilter before = asked.remove(clientId);
        if (before != null && !before.isAll()) {
            selective--;
        }
    }

    /** Returns the filter's known matches in the queue. */
    FilterMatchOffsets of(QueueDeliveryState queue, MessageFilter filter) {
        return of(lookaheads, queue, filter);
    }

    private FilterMatchOffsets of(
            Map<Integer, Map<MessageFilter, FilterMatchOffsets>> known,
            QueueDeliveryState queue,
            MessageFilter filter) {
        FilterMatchOffsets ahead = known.computeIfAbsent(queue.ref.queueId(), id -> new HashMap<>())
                .computeIfAbsent(filter, first -> new FilterMatchOffsets(first, queue.progress.base(), memory));
        ahead.forgetDone(queue.progress);
        return ahead;
    }

    /**
     * Starts the filter's next scan, if one is needed.
     *
     * @return false if there is no memory for more matches
     */
    boolean scanMore(QueueDeliveryState queue, FilterMatchOffsets ahead, long limit) {
        if (ahead.scanning || ahead.end() >= limit) {
            return true;
        }
        ahead.forgetDone(queue.progress);
        if (memory.isFull() && ahead.end() - ahead.lowest() >= SCAN_SPAN_MIN) {
            return false;
        }
        ahead.scanning = true;
        outside.scan(queue.ref.queueId(), ahead, limit);
        return true;
    }

    /**
     * Returns the matches of all filters in the queue, or empty if the filters are unknown. Starts scans for filters
     * that lag behind. A connected consumer's filter is not scanned further while it has undelivered matches, unless
     * message groups could be blocked.
     */
    Optional<QueueMatches> matches(QueueDeliveryState queue, long limit) {
        ActiveFilters audience = outside.activeFilters(asked.values())
                .filter(known -> !known.present.isEmpty())
                .orElse(null);
        if (audience == null) {
            return Optional.empty();
        }
        if (!audience.equals(evaluated)) {
            evaluated = audience;
            lookaheads.values().forEach(known -> keep(known, evaluated.present));
            absent.values().forEach(known -> keep(known, Set.of()));
            generation++;
        }
        if (queue.generation != generation) {
            queue.generation = generation;
            queue.settled = 0;
        }
        QueueMatches matches = new QueueMatches(
                audience.present.stream().map(filter -> of(queue, filter)).toList(),
                audience.absent.stream()
                        .map(filter -> of(absent, queue, filter))
                        .toList());
        if (audience.present.stream().anyMatch(MessageFilter::isAll)) {
            return Optional.of(matches);
        }
        long furthest = matches.present.stream()
                .mapToLong(FilterMatchOffsets::end)
                .max()
                .orElse(0);
        matches.present.stream()
                .filter(ahead -> ahead.end() < furthest
                        && (queue.groups.isPresent() || ahead.next().isEmpty()))
                .forEach(ahead -> scanMore(queue, ahead, limit));
        matches.absent.stream().filter(ahead -> ahead.end() < furthest).forEach(ahead -> scanMore(queue, ahead, limit));
        return Optional.of(matches);
    }

    private static void keep(Map<MessageFilter, FilterMatchOffsets> known, Set<MessageFilter> filters) {
        known.values().removeIf(ahead -> {
            boolean over = !filters.contains(ahead.filter);
            if (over) {
                ahead.drop();
            }
            return over;
        });
    }
}
