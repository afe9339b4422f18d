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
 * The filters of one group in one topic, and what they want of its queues. As long as every client wants everything,
 * nothing here costs anything.
 *
 * <p>A message is passed over, as if it were acknowledged, once no filter that counts wants it. What some of them want
 * waits for those. A filter is present while clients have it, and counts for some time after that. What only absent
 * ones want holds up nothing. On the loop.
 */
final class Selection {

    /**
     * Whose wishes count.
     *
     * @param present of clients that live
     * @param absent no client has them now
     */
    record Audience(Set<Filter> present, Set<Filter> absent) {

        Audience {
            present = inOrder(present);
            absent = inOrder(absent);
        }

        /** Copies of {@link Set#copyOf} have another order in each process: what is done would be too. */
        private static Set<Filter> inOrder(Set<Filter> filters) {
            return filters.isEmpty() ? Set.of() : Collections.unmodifiableSet(new LinkedHashSet<>(filters));
        }
    }

    /** What a selection cannot know or do by itself. */
    interface Outside {

        /**
         * The filters of all clients of the group that read the topic; empty while one of them may want something else.
         *
         * @param asked filters that clients asked with
         */
        Optional<Audience> audience(Collection<Filter> asked);

        /** A client asks for everything. */
        void askedForAll();

        /** Looks from the end of what is decided up to the limit, and tells {@link Subscription#looked}. */
        void look(int queueId, Lookahead ahead, long limit);

        /** Looks which message groups they are of, and tells {@link Subscription#groupsSeen}. */
        void lookAtGroups(int queueId, long from, long limit);

        /** A message was handed out once, came back, and no client wants it any more. */
        void dropped(int queueId, long offset);

        /** There is no memory to keep what lies before the offset for absent consumers. */
        void keptNoLonger(int queueId, long before);
    }

    /** What is known of a queue; there is at least one present filter. */
    record Judges(List<Lookahead> present, List<Lookahead> absent) {

        /** Below, it is known whether a present filter wants a message. */
        long decidedByPresent() {
            return decided(present);
        }

        /** The same for all filters that count. */
        long decided() {
            return Math.min(decided(present), decided(absent));
        }

        /** Nothing is passed over, or aside. */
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

    /** So far above its first message that is left a filter always looks, whatever others take of the memory. */
    private static final int LOOKED_ALWAYS = 65_536;

    private final Outside outside;
    private final Share memory;
    /** By client: the filter of its last receive. */
    private final Map<String, Filter> asked = new HashMap<>();

    private final Map<Integer, Map<Filter, Lookahead>> lookaheads = new HashMap<>();
    /** They forget what they have judged: a filter that comes back looks again. */
    private final Map<Integer, Map<Filter, Lookahead>> absent = new HashMap<>();

    private Audience judged = new Audience(Set.of(), Set.of());
    private int selective;
    /** Counts the sets of filters that messages were judged by: a new one judges them again. */
    private int generation = 1;

    Selection(Outside outside, Share memory) {
        this.outside = outside;
        this.memory = memory;
    }

    /** Whether any client asked for less than everything. */
    boolean isSelective() {
        return selective > 0;
    }

    void asks(String clientId, Filter filter) {
        Filter before = asked.put(clientId, filter);
        selective += (filter.isAll() ? 0 : 1) - (before == null || before.isAll() ? 0 : 1);
        if (filter.isAll()) {
            outside.askedForAll();
        } else {
            // It is remembered from now on, whether there is a message to judge or not.
            outside.audience(asked.values());
        }
    }

    void gone(String clientId) {
        Filter before = asked.remove(clientId);
        if (before != null && !before.isAll()) {
            selective--;
        }
    }

    /** What the filter wants of the queue, as far as that is known. */
    Lookahead of(LiveQueue queue, Filter filter) {
        return of(lookaheads, queue, filter);
    }

    private Lookahead of(Map<Integer, Map<Filter, Lookahead>> known, LiveQueue queue, Filter filter) {
        Lookahead ahead = known.computeIfAbsent(queue.ref.queueId(), id -> new HashMap<>())
                .computeIfAbsent(filter, first -> new Lookahead(first, queue.progress.base(), memory));
        ahead.forgetDone(queue.progress);
        return ahead;
    }

    void dropped(int queueId, long offset) {
        outside.dropped(queueId, offset);
    }

    /**
     * Looks further for what the filter wants.
     *
     * @return false if there is no memory to know more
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
     * What all filters that count want of the queue, if that is known. Looks further for one that has fallen back. A
     * present one of which clients have not yet had what is known can wait, unless it holds up message groups.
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
