package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.Filter;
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
final class Selection {

    /**
     * The filters that apply to a subscription.
     *
     * @param present the filters of live clients
     * @param absent the retained filters that no client currently uses
     */
    record Audience(Set<Filter> present, Set<Filter> absent) {

        Audience {
            present = inOrder(present);
            absent = inOrder(absent);
        }

        /**
         * Copies a set and keeps its order. The order of {@link Set#copyOf} varies by process, which would be
         * nondeterministic.
         */
        private static Set<Filter> inOrder(Set<Filter> filters) {
            return filters.isEmpty() ? Set.of() : Collections.unmodifiableSet(new LinkedHashSet<>(filters));
        }
    }

    /** Supplies the group's filters, runs scans and reports skipped messages. */
    interface Outside {

        /**
         * Returns the filters of all the group's clients that read the topic; empty while those of some client are
         * unknown.
         *
         * @param asked the filters from the clients' latest receive requests
         */
        Optional<Audience> audience(Collection<Filter> asked);

        /** Records that a client receives without a filter. */
        void askedForAll();

        /** Scans from the end of the known matches up to the limit, and reports to {@link Subscription#looked}. */
        void look(int queueId, Lookahead ahead, long limit);

        /** Scans the message groups of a range, and reports to {@link Subscription#groupsSeen}. */
        void lookAtGroups(int queueId, long from, long limit);

        /** Reports that a message is skipped instead of redelivered, because no filter matches it any more. */
        void dropped(int queueId, long offset);

        /** Reports that messages below the offset are no longer kept for absent filters, for lack of memory. */
        void keptNoLonger(int queueId, long before);
    }

    /** The matches of all filters in one queue. At least one filter is present. */
    record Judges(List<Lookahead> present, List<Lookahead> absent) {

        /** Returns the offset up to which all present filters have been scanned. */
        long decidedByPresent() {
            return decided(present);
        }

        /** Returns the offset up to which all present and absent filters have been scanned. */
        long decided() {
            return Math.min(decided(present), decided(absent));
        }

        /** Returns whether a present filter accepts all messages, so that none is skipped or set aside. */
        boolean wantAll() {
            return present.stream().anyMatch(ahead -> ahead.filter.isAll());
        }

        long nextWanted(long from, long limit) {
            long wanted = limit;
            for (Lookahead ahead : present) {
                wanted = ahead.nextWanted(from, wanted);
            }
            for (Lookahead ahead : absent) {
                wanted = ahead.nextWanted(from, wanted);
            }
            return wanted;
        }

        Judges withoutAbsent() {
            return new Judges(present, List.of());
        }

        private static long decided(List<Lookahead> all) {
            return all.stream().mapToLong(Lookahead::end).min().orElse(Long.MAX_VALUE);
        }
    }

    /** How far a filter can always scan beyond its first remaining match, even if the shared memory is exhausted. */
    private static final int LOOKED_ALWAYS = 65_536;

    private final Outside outside;
    private final Share memory;
    /** The filter of each client's latest receive request. */
    private final Map<String, Filter> asked = new HashMap<>();

    private final Map<Integer, Map<Filter, Lookahead>> lookaheads = new HashMap<>();
    /** The matches of absent filters. They drop evaluated offsets, so a filter that returns must scan again. */
    private final Map<Integer, Map<Filter, Lookahead>> absent = new HashMap<>();

    private Audience judged = new Audience(Set.of(), Set.of());
    private int selective;
    /** Incremented whenever the set of filters changes, which causes all messages to be evaluated again. */
    private int generation = 1;

    Selection(Outside outside, Share memory) {
        this.outside = outside;
        this.memory = memory;
    }

    /** Returns whether any client uses a filter. */
    boolean isSelective() {
        return selective > 0;
    }

    void asks(String clientId, Filter filter) {
        Filter before = asked.put(clientId, filter);
        selective += (filter.isAll() ? 0 : 1) - (before == null || before.isAll() ? 0 : 1);
        if (filter.isAll()) {
            outside.askedForAll();
        } else {
            // Record the filter now, even if there is no message to evaluate.
            outside.audience(asked.values());
        }
    }

    void gone(String clientId) {
        Filter before = asked.remove(clientId);
        if (before != null && !before.isAll()) {
            selective--;
        }
    }

    /** Returns the filter's known matches in the queue. */
    Lookahead of(LiveQueue queue, Filter filter) {
        return of(lookaheads, queue, filter);
    }

    private Lookahead of(Map<Integer, Map<Filter, Lookahead>> known, LiveQueue queue, Filter filter) {
        Lookahead ahead = known.computeIfAbsent(queue.ref.queueId(), id -> new HashMap<>())
                .computeIfAbsent(filter, first -> new Lookahead(first, queue.progress.base(), memory));
        ahead.forgetDone(queue.progress);
        return ahead;
    }

    /**
     * Starts the filter's next scan, if one is needed.
     *
     * @return false if there is no memory for more matches
     */
    boolean lookOn(LiveQueue queue, Lookahead ahead, long limit) {
        if (ahead.looking || ahead.end() >= limit) {
            return true;
        }
        ahead.forgetDone(queue.progress);
        if (memory.isFull() && ahead.end() - ahead.lowest() >= LOOKED_ALWAYS) {
            return false;
        }
        ahead.looking = true;
        outside.look(queue.ref.queueId(), ahead, limit);
        return true;
    }

    /**
     * Returns the matches of all filters in the queue, or empty if the filters are unknown. Starts scans for filters
     * that lag behind. A present filter with undelivered matches is not scanned further, unless it could block message
     * groups.
     */
    Optional<Judges> judges(LiveQueue queue, long limit) {
        Audience audience = outside.audience(asked.values())
                .filter(known -> !known.present.isEmpty())
                .orElse(null);
        if (audience == null) {
            return Optional.empty();
        }
        if (!audience.equals(judged)) {
            judged = audience;
            lookaheads.values().forEach(known -> keep(known, judged.present));
            absent.values().forEach(known -> keep(known, Set.of()));
            generation++;
        }
        if (queue.judgedBy != generation) {
            queue.judgedBy = generation;
            queue.settled = 0;
        }
        Judges judges = new Judges(
                audience.present.stream().map(filter -> of(queue, filter)).toList(),
                audience.absent.stream()
                        .map(filter -> of(absent, queue, filter))
                        .toList());
        if (audience.present.stream().anyMatch(Filter::isAll)) {
            return Optional.of(judges);
        }
        long furthest = judges.present.stream().mapToLong(Lookahead::end).max().orElse(0);
        judges.present.stream()
                .filter(ahead -> ahead.end() < furthest
                        && (queue.groups.isPresent() || ahead.next().isEmpty()))
                .forEach(ahead -> lookOn(queue, ahead, limit));
        judges.absent.stream().filter(ahead -> ahead.end() < furthest).forEach(ahead -> lookOn(queue, ahead, limit));
        return Optional.of(judges);
    }

    private static void keep(Map<Filter, Lookahead> known, Set<Filter> filters) {
        known.values().removeIf(ahead -> {
            boolean over = !filters.contains(ahead.filter);
            if (over) {
                ahead.drop();
            }
            return over;
        });
    }
}
