package io.argosy.broker.leader.timer;

import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.state.pending.WaitingMessage;
import io.argosy.broker.state.pending.WaitingMessages;
import io.argosy.broker.state.pending.WaitingMessages.Due;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * How often producers were asked about transactions, and when they are asked again: the tickets, never the messages. A
 * topic is looked through as its producers can be asked; so a transaction without a producer costs nothing here. One
 * thread changes it, any thread reads {@link #progress}.
 */
final class OpenTransactions {

    /** Of heap, for each transaction that a producer is being asked about. */
    static final int TRANSACTION_BYTES = 256;

    /**
     * Transactions of one topic that wait in memory for their first check. Later ones of that topic stay in the store
     * meanwhile, so that a producer with a long check immunity does not take the memory that other topics need.
     */
    static final int IMMUNE_MAX = 2000;

    /** Then the questions to a topic's producers may be forgotten, if others need the memory. */
    private static final long UNWANTED_MILLIS = TimeUnit.MINUTES.toMillis(1);

    /** How far the questions about a transaction are. */
    record Progress(int checks, long nextMillis) {}

    private static final class Open {
        final long ticket;
        final Topic topic;
        final WorkingMemory.Account charged;
        volatile int checks;
        volatile long nextMillis;
        /** A replica has the question, and has not said that a producer got it. */
        boolean given;
        /** The end of its check immunity; 0 if it has none, or that is over. */
        volatile long immuneUntilMillis;

        Open(long ticket, Topic topic, WorkingMemory.Account charged) {
            this.charged = charged;
            this.ticket = ticket;
            this.topic = topic;
        }
    }

    private static final class Topic {
        /** All before this were looked at: those that are not in memory were asked about for the last time. */
        volatile Due lookedTo = new Due(0, 0);

        final TreeSet<Open> queue = new TreeSet<>(
                Comparator.comparingLong((Open open) -> open.nextMillis).thenComparingLong(open -> open.ticket));
        long wantedMillis;
        int immune;
    }

    /** The replica that wants questions waits; the next time it goes on where this ended. */
    private static final long LOOK_MILLIS_MAX = 500;

    private final WaitingMessages waiting;
    private final WorkingMemory.Account memory;
    private final InstantSource clock;
    private final Map<Long, Open> byTicket = new ConcurrentHashMap<>();
    private final Map<Integer, Topic> topics = new ConcurrentHashMap<>();

    OpenTransactions(WaitingMessages waiting, WorkingMemory.Account memory, InstantSource clock) {
        this.waiting = waiting;
        this.memory = memory;
        this.clock = clock;
    }

    /** Any thread. */
    Progress progress(WaitingMessage half) {
        Open open = byTicket.get(half.ticket());
        if (open != null) {
            return new Progress(open.checks, Math.max(open.nextMillis, open.immuneUntilMillis));
        }
        Topic topic = topics.get(half.topicId());
        boolean over = topic != null && new Due(half.dueMillis(), half.ticket()).compareTo(topic.lookedTo) < 0;
        return new Progress(over ? OrphanChecks.CHECKS : 0, half.dueMillis() + OrphanChecks.FIRST_MILLIS);
    }

    void clear() {
        byTicket.values().forEach(open -> open.charged.giveBack(TRANSACTION_BYTES));
        byTicket.clear();
        topics.clear();
    }

    /**
     * Gives the half messages of these topics that producers should be asked about now: first those that were never
     * asked about, so that each has its first question before others have their second.
     *
     * @param patienceMillis after that it is given again, unless {@link #asked} is called before
     * @param taker returns false once it has enough
     */
    void give(Set<Integer> topicIds, long patienceMillis, Predicate<WaitingMessage> taker) {
        long nowMillis = clock.millis();
        long againMillis = nowMillis + patienceMillis;
        Map<Integer, Topic> wanted = new HashMap<>();
        for (int topicId : topicIds) {
            Topic topic = topics.computeIfAbsent(topicId, id -> new Topic());
            topic.wantedMillis = nowMillis;
            wanted.put(topicId, topic);
        }
        Map<Integer, Topic> withRoom = new HashMap<>(wanted);
        withRoom.values().removeIf(topic -> topic.immune >= IMMUNE_MAX);
        boolean more;
        int topicsBefore;
        do {
            topicsBefore = withRoom.size();
            more = giveNew(withRoom, nowMillis, againMillis, taker);
        } while (more && withRoom.size() < topicsBefore && clock.millis() - nowMillis < LOOK_MILLIS_MAX);
        if (more) {
            giveAgain(wanted, nowMillis, againMillis, taker);
        }
    }

    /**
     * Stops at a half message whose user has used up its share, and removes that topic from {@code wanted}, so that the
     * next scan gets past the topic's backlog.
     *
     * @return false if the taker has enough
     */
    private boolean giveNew(
            Map<Integer, Topic> wanted, long nowMillis, long againMillis, Predicate<WaitingMessage> taker) {
        Optional<Due> from =
                wanted.values().stream().map(topic -> topic.lookedTo).min(Comparator.naturalOrder());
        if (from.isEmpty() || waiting.totals().messages() == 0) {
            return true;
        }
        boolean[] more = {true};
        Due[] end = {from.get()};
        Set<Integer> overShare = new HashSet<>();
        waiting.scanHalves(from.get(), nowMillis - OrphanChecks.FIRST_MILLIS + 1, due -> {
            Optional<WaitingMessage> half = waiting.find(due.ticket()).filter(OpenTransactions::isOpen);
            Topic topic = half.map(found -> wanted.get(found.topicId())).orElse(null);
            if (topic != null && due.compareTo(topic.lookedTo) >= 0) {
                WorkingMemory.Account share = memory.of(half.get().user());
                if (!takeMemory(share, nowMillis)) {
                    if (!half.get().user().isEmpty()) {
                        overShare.add(half.get().topicId());
                    }
                    return false; // Until others have ended.
                }
                Open open = new Open(due.ticket(), topic, share);
                byTicket.put(due.ticket(), open);
                open.given = true;
                open.nextMillis = againMillis;
                topic.queue.add(open);
                more[0] = taker.test(half.get());
            }
            end[0] = new Due(due.millis(), due.ticket() + 1);
            boolean topicIsFull = topic != null && topic.immune >= IMMUNE_MAX;
            return more[0] && !topicIsFull && clock.millis() - nowMillis < LOOK_MILLIS_MAX;
        });
        for (Topic topic : wanted.values()) {
            topic.lookedTo = topic.lookedTo.compareTo(end[0]) < 0 ? end[0] : topic.lookedTo;
        }
        wanted.keySet().removeAll(overShare);
        return more[0];
    }

    private static boolean isOpen(WaitingMessage message) {
        return message.state() == WaitingMessage.State.HALF;
    }

    private boolean takeMemory(WorkingMemory.Account share, long nowMillis) {
        if (share.take(TRANSACTION_BYTES)) {
            return true;
        }
        topics.values().removeIf(topic -> {
            boolean unwanted = nowMillis - topic.wantedMillis >= UNWANTED_MILLIS;
            if (unwanted) {
                List.copyOf(topic.queue).forEach(this::forget);
            }
            return unwanted;
        });
        return share.take(TRANSACTION_BYTES);
    }

    /** One of each topic in turn. */
    private void giveAgain(
            Map<Integer, Topic> wanted, long nowMillis, long againMillis, Predicate<WaitingMessage> taker) {
        HashSet<Topic> left = new HashSet<>(wanted.values());
        while (!left.isEmpty()) {
            for (Topic topic : List.copyOf(left)) {
                if (topic.queue.isEmpty() || topic.queue.first().nextMillis > nowMillis) {
                    left.remove(topic);
                    continue;
                }
                Open open = topic.queue.first();
                Optional<WaitingMessage> half = waiting.find(open.ticket).filter(OpenTransactions::isOpen);
                if (half.isEmpty()) {
                    forget(open);
                    continue;
                }
                if (open.immuneUntilMillis > nowMillis) {
                    postpone(open.ticket, open.immuneUntilMillis);
                    continue;
                }
                setImmunity(open, 0);
                open.given = true;
                later(open, againMillis);
                if (!taker.test(half.get())) {
                    return;
                }
            }
        }
    }

    /** A producer got the question. */
    void asked(long ticket) {
        Open open = byTicket.get(ticket);
        if (open == null || !open.given) {
            return; // It was told twice, or the transaction has ended.
        }
        open.given = false;
        int checks = open.checks + 1;
        open.checks = checks;
        if (checks == OrphanChecks.CHECKS) {
            forget(open);
        } else {
            later(open, clock.millis() + OrphanChecks.NEXT_MILLIS);
        }
    }

    /** No producer that may be asked is at the replica that it was given to: the next one may have it at once. */
    void leave(long ticket) {
        Open open = byTicket.get(ticket);
        if (open != null) {
            open.given = false;
            later(open, clock.millis() + 1);
        }
    }

    /**
     * The transaction must not be checked before that time. Most such transactions end long before, so it is looked at
     * again at the usual interval to free its memory.
     */
    void postpone(long ticket, long untilMillis) {
        Open open = byTicket.get(ticket);
        if (open != null) {
            open.given = false;
            setImmunity(open, untilMillis);
            later(open, Math.min(untilMillis, clock.millis() + OrphanChecks.NEXT_MILLIS));
        }
    }

    private static void setImmunity(Open open, long untilMillis) {
        open.topic.immune += Long.signum(untilMillis) - Long.signum(open.immuneUntilMillis);
        open.immuneUntilMillis = untilMillis;
    }

    private static void later(Open open, long nextMillis) {
        open.topic.queue.remove(open);
        open.nextMillis = nextMillis;
        open.topic.queue.add(open);
    }

    private void forget(Open open) {
        setImmunity(open, 0);
        open.topic.queue.remove(open);
        byTicket.remove(open.ticket);
        open.charged.giveBack(TRANSACTION_BYTES);
    }
}
