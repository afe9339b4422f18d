package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.leader.leases.HeldMessages.Journal;
import io.argosy.broker.leader.leases.HeldMessages.LastAttempts;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.server.session.ClientKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntToLongFunction;
import java.util.function.LongPredicate;

/**
 * One group in one topic: decides which consumer gets which message. What it has given out is held by
 * {@link HeldMessages}. Only the queues that have something cost anything. Not thread-safe; knows no thread and no
 * clock.
 */
public final class Subscription implements HeldMessages.Chooser {

    /**
     * What a receive asks for.
     *
     * @param oneOfAGroup where messages come in order: the client may work on all that it gets at the same time
     */
    public record Claim(
            int messagesMax,
            String clientId,
            long attemptKey,
            long visibleAtMillis,
            long nonce,
            Lease.Kind kind,
            boolean oneOfAGroup,
            Filter filter) {

        private Claim ofOne() {
            return new Claim(1, clientId, attemptKey, visibleAtMillis, nonce, kind, oneOfAGroup, filter);
        }
    }

    /** Which of the messages that come again are handed out before new ones. */
    private enum Again {
        LOWEST,
        /** A trial of a new one. */
        NONE,
        /** The one after that of the last trial. */
        IN_TURN
    }

    /** That many it can always hold, whatever others do: no group stands still because of them. */
    public static final int HELD_ALWAYS = 64;

    public final HeldMessages held;

    private final boolean inOrder;
    private final ConsumeConfig config;
    private final Share filteredBytes;
    private final Outage outage;
    private final Selection selection;
    private final Selection.Outside outside;
    private final Deque<LiveQueue> ring = new ArrayDeque<>();
    /** The last {@link #take} left something because there was no memory to know more of the backlog. */
    private boolean looksLessFar;

    /** The user of the most recent receive, whose share of the working memory is charged. */
    private String chargedUser = "";

    Subscription(
            String group,
            int topicId,
            int queueCount,
            boolean inOrder,
            ConsumeConfig config,
            WorkingMemory memory,
            Journal journal,
            Selection.Outside outside,
            LastAttempts lastAttempts,
            Outage outage,
            ConsumersAtWork consumers) {
        this.inOrder = inOrder;
        this.outside = outside;
        this.config = config;
        this.outage = outage;
        this.filteredBytes = new Share(memory.of(WorkingMemory.Use.FILTERED_MESSAGES));
        this.held = new HeldMessages(
                group, topicId, queueCount, inOrder, memory, journal, lastAttempts, outage, consumers, this);
        this.selection = new Selection(outside, filteredBytes);
    }

    /** Messages of a message group come one after the other. */
    public boolean isInOrder() {
        return inOrder;
    }

    /**
     * Takes over what is applied; before anything else.
     *
     * @param start where the group begins if it never read this queue
     */
    void open(int queueId, QueueProgress progress, long end, long start) {
        LiveQueue queue = held.open(queueId, progress, end);
        start(queue, id -> start);
        look(queue);
    }

    /** The queue goes on to this offset. */
    void advanced(int queueId, long end, IntToLongFunction startOf) {
        LiveQueue queue = held.queue(queueId);
        if (end > queue.end) {
            queue.end = end;
            start(queue, startOf);
            look(queue);
        }
    }

    /** It can be handed out again, if any consumer wants it by now. */
    @Override
    public void comesAgain(Delivery delivery) {
        LiveQueue queue = delivery.queue;
        long offset = delivery.offset;
        if (offset < queue.settled) {
            selection
                    .judges(queue, limit(queue))
                    .filter(judges -> !judges.wantAll() && offset < judges.decided())
                    .ifPresent(judges -> settle(queue, judges, offset, offset + 1));
        }
        look(queue);
    }

    /**
     * There is no memory to know more of what follows skipped messages: the group waits no longer for their consumers.
     */
    private void forgetSkipped(LiveQueue queue) {
        while (held.knowsNoMore()) {
            long base = queue.progress.base();
            Delivery first = queue.deliveries.get(base);
            if (first == null || !first.lease.isSkipped()) {
                return;
            }
            held.staleEnds(first);
        }
    }

    public boolean hasSomething() {
        return !ring.isEmpty();
    }

    /** True if consumers of the group have different filters. */
    boolean isSelective() {
        return selection.isSelective();
    }

    /** It holds as many messages as it may: only those whose time is over can be handed out. */
    boolean isFull() {
        return room() <= 0;
    }

    /** Why a group gets nothing new although there is something. */
    public enum Shortage {
        NONE("there is none"),
        HOLDS_ALL_IT_MAY("it has reached its limit of in-flight messages"),
        MEMORY_FOR_HELD(
                "the leader's memory for the in-flight messages of all groups is exhausted, or the user's share of it"),
        MEMORY_FOR_BACKLOG("the leader has no memory left to track the messages that follow unacknowledged ones");

        /** For operators. */
        final String reason;

        Shortage(String reason) {
            this.reason = reason;
        }

        /** That ends when others need less. */
        public boolean isOfMemory() {
            return this == MEMORY_FOR_HELD || this == MEMORY_FOR_BACKLOG;
        }
    }

    public Shortage shortage() {
        if (!hasSomething()) {
            return Shortage.NONE;
        }
        if (isFull()) {
            return held.count() < config.leasesMax() ? Shortage.MEMORY_FOR_HELD : Shortage.HOLDS_ALL_IT_MAY;
        }
        return looksLessFar ? Shortage.MEMORY_FOR_BACKLOG : Shortage.NONE;
    }

    /** How many messages it may get that were never handed out: only those add to what is held. */
    private int room() {
        return (held.isFull() ? Math.min(HELD_ALWAYS, config.leasesMax()) : config.leasesMax()) - held.count();
    }

    /** All that it holds may be bad: without a trial beyond its limit it would never get to a good one. */
    private int room(Again again) {
        return again == Again.NONE && outage.mayHoldOneMore() ? 1 : room();
    }

    /** It is over: what was counted for it is free for others. */
    void close() {
        held.close();
        filteredBytes.close();
    }

    /** A client is gone: what it held becomes visible at the time, if it would not sooner. */
    public void release(String clientId, long visibleAtMillis) {
        selection.gone(clientId);
        held.release(clientId, visibleAtMillis);
    }

    /** Hands out what there is, at most the claim's number; queues take turns. */
    public HandOut take(Claim claim) {
        chargeTo(ClientKey.user(claim.clientId));
        selection.asks(claim.clientId, claim.filter);
        looksLessFar = false;
        if (inOrder) {
            held.queues().stream()
                    .filter(queue -> queue.isAsideFor(claim.filter))
                    .forEach(queue -> {
                        queue.callBack();
                        look(queue);
                    });
        }
        return outage.waits() ? trial(claim.ofOne()) : take(claim, Again.LOWEST);
    }

    private void chargeTo(String user) {
        if (!user.equals(chargedUser)) {
            chargedUser = user;
            held.chargeTo(user);
            filteredBytes.chargeTo(user);
        }
    }

    /**
     * A message that was never out comes first: else a few bad ones would be tried for ever, and the good ones after
     * them never.
     */
    private HandOut trial(Claim claim) {
        if (!outage.mayTry(claim.clientId)) {
            return new HandOut(false);
        }
        int before = held.count();
        HandOut handOut = take(claim, Again.NONE);
        if (handOut.isEmpty()) {
            handOut = take(claim, Again.IN_TURN);
        }
        if (!handOut.isEmpty()) {
            outage.tries(claim.clientId, held.count() > before);
        }
        return handOut;
    }

    private HandOut take(Claim claim, Again again) {
        HandOut handOut = new HandOut(false);
        for (int turns = ring.size(); turns > 0 && handOut.messages() < claim.messagesMax; turns--) {
            LiveQueue queue = ring.pollFirst();
            queue.listed = false;
            if (again == Again.NONE && room(again) > 0) {
                tryNewest(queue, claim, handOut);
            }
            if (queue.groups.isPresent()) {
                takeInOrder(queue, queue.groups.get(), again, claim, handOut);
            } else if (claim.filter.isAll()) {
                take(queue, again, claim, handOut);
            } else {
                takeWanted(queue, again, claim, handOut);
            }
            look(queue);
        }
        return handOut;
    }

    /**
     * One trial after the other would take days to cross a long run of bad messages. So a trial takes the newest of the
     * queue; after one that failed, the next in line. Where messages come in order, this only chooses the message
     * group.
     */
    private void tryNewest(LiveQueue queue, Claim claim, HandOut handOut) {
        Lookahead ahead = selection.of(queue, claim.filter);
        OptionalLong newest;
        if (queue.deliveries.containsKey(queue.triedNewest)) {
            newest = OptionalLong.empty();
        } else if (queue.groups.isPresent()) {
            newest = queue.groups.get().newestFirst(offset -> ahead.wants(offset) && isUntouched(queue, offset));
        } else {
            newest = ahead.newestUntouched(queue.progress, limit(queue));
            newest.ifPresent(offset -> give(queue, offset, 1, 1, claim, handOut));
        }
        queue.triedNewest = newest.orElse(-1);
        lookOn(queue, ahead);
    }

    private void take(LiveQueue queue, Again again, Claim claim, HandOut handOut) {
        giveAgain(queue, again, offset -> true, claim, handOut);
        while (queue.progress.next() < limit(queue)) {
            int room = Math.min(claim.messagesMax - handOut.messages(), room(again));
            if (room <= 0) {
                return;
            }
            long first = queue.progress.next();
            long limit = Math.min(limit(queue), first + room);
            long end = first + 1;
            while (end < limit && queue.progress.nextUntouched(end) == end) {
                end++;
            }
            give(queue, first, (int) (end - first), 1, claim, handOut);
        }
        looksLessFar |= queue.progress.next() < queue.end;
    }

    private void giveAgain(LiveQueue queue, Again again, LongPredicate wanted, Claim claim, HandOut handOut) {
        switch (again) {
            case LOWEST -> giveDue(queue, wanted, claim, handOut);
            case IN_TURN -> giveInTurn(queue, wanted, claim, handOut);
            case NONE -> {}
        }
    }

    /** Suspects take turns, too: their attempts do not count now, so the likeliest would stay the same. */
    private void giveInTurn(LiveQueue queue, LongPredicate wanted, Claim claim, HandOut handOut) {
        for (Map<Long, Delivery> part :
                List.of(queue.due.tailMap(queue.tried, false), queue.due.headMap(queue.tried, true))) {
            for (Delivery delivery : part.values()) {
                if (wanted.test(delivery.offset)
                        && queue.poison.mayTry(delivery, claim.clientId, Optional.of(delivery))) {
                    queue.tried = delivery.offset;
                    give(queue, delivery.offset, 1, delivery.lease.attempt() + 1, claim, handOut);
                    return;
                }
            }
        }
    }

    /** What comes again, the lowest first. */
    private void giveDue(LiveQueue queue, LongPredicate wanted, Claim claim, HandOut handOut) {
        Optional<Delivery> suspect = queue.poison.next(claim.clientId, wanted);
        for (Map.Entry<Long, Delivery> next = queue.due.firstEntry();
                next != null && handOut.messages() < claim.messagesMax;
                next = queue.due.higherEntry(next.getKey())) {
            Delivery delivery = next.getValue();
            if (wanted.test(delivery.offset) && queue.poison.mayTry(delivery, claim.clientId, suspect)) {
                give(queue, delivery.offset, 1, delivery.lease.attempt() + 1, claim, handOut);
            }
        }
    }

    private void takeWanted(LiveQueue queue, Again again, Claim claim, HandOut handOut) {
        Lookahead ahead = selection.of(queue, claim.filter);
        giveAgain(queue, again, ahead::wants, claim, handOut);
        OptionalLong next = ahead.next();
        while (next.isPresent()) {
            int room = Math.min(claim.messagesMax - handOut.messages(), room(again));
            if (room <= 0) {
                return;
            }
            long first = next.getAsLong();
            long end = first;
            while (end < first + room && ahead.wants(end) && isUntouched(queue, end)) {
                end++;
            }
            ahead.handedOut(Math.max(first, end - 1));
            if (end > first) {
                give(queue, first, (int) (end - first), 1, claim, handOut);
            }
            next = ahead.next();
        }
        lookOn(queue, ahead);
    }

    /** The lowest messages of groups of which no consumer has a message. */
    private void takeInOrder(LiveQueue queue, MessageGroups groups, Again again, Claim claim, HandOut handOut) {
        forgetSkipped(queue);
        groups.passOver(queue.progress.nextUnacked(groups.end()));
        boolean further = groups.knowsWhatIsOut() && takeFree(queue, groups, again, claim, handOut);
        long limit = limit(queue);
        // All message groups that are known may begin with a bad message.
        groups.look(queue.progress.base(), limit, further || outage.waits())
                .ifPresent(range -> outside.lookAtGroups(queue.ref.queueId(), range.from(), range.limit()));
        looksLessFar |= groups.end() < queue.end && (groups.end() >= limit || !groups.hasRoom());
    }

    /** @return whether there may be more for the claim if more of the queue is known, although there are free groups */
    private boolean takeFree(LiveQueue queue, MessageGroups groups, Again again, Claim claim, HandOut handOut) {
        Optional<Lookahead> ahead =
                claim.filter.isAll() ? Optional.empty() : Optional.of(selection.of(queue, claim.filter));
        boolean unwanted = false;
        List<MessageGroups.Group> aside = new ArrayList<>();
        while (handOut.messages() < claim.messagesMax) {
            Optional<MessageGroups.Group> next = groups.pollFree();
            if (next.isEmpty()) {
                break;
            }
            int before = handOut.messages();
            for (long offset : next.get().next(claim.oneOfAGroup ? 1 : claim.messagesMax - before)) {
                Optional<Delivery> known = Optional.ofNullable(queue.deliveries.get(offset));
                boolean wanted = ahead.isEmpty() || ahead.get().wants(offset);
                unwanted |= !wanted;
                if (!wanted
                        || (known.isEmpty() && room(again) <= 0)
                        || (known.isPresent() && !queue.poison.mayTry(known.get(), claim.clientId, known))) {
                    break;
                }
                groups.take(next.get(), offset);
                give(
                        queue,
                        offset,
                        1,
                        known.map(delivery -> delivery.lease.attempt()).orElse(0) + 1,
                        claim,
                        handOut);
            }
            if (handOut.messages() == before) {
                aside.add(next.get());
            }
        }
        groups.putBack(aside);
        boolean isShort = handOut.messages() < claim.messagesMax;
        if (isShort) {
            ahead.ifPresent(look -> lookOn(queue, look));
        }
        return isShort && unwanted;
    }

    private void lookOn(LiveQueue queue, Lookahead ahead) {
        long limit = limit(queue);
        looksLessFar |= !selection.lookOn(queue, ahead, limit) || (ahead.end() >= limit && limit < queue.end);
    }

    /**
     * Message groups of messages that follow each other.
     *
     * @param minOffset of the queue: what is below is gone
     * @param hashes from the first offset on; 0 without a message group
     */
    void groupsSeen(int queueId, long minOffset, long first, List<Integer> hashes) {
        LiveQueue queue = held.queue(queueId);
        MessageGroups groups = queue.groups.orElseThrow();
        held.lost(queueId, minOffset);
        groups.seen(first, hashes);
        look(queue);
    }

    private static boolean isUntouched(LiveQueue queue, long offset) {
        return !queue.progress.isAcked(offset) && queue.progress.lease(offset).isEmpty();
    }

    /** A filter knows more of the queue: below the end, it wants these and nothing else. */
    void looked(int queueId, Lookahead ahead, long end, List<Long> wanted) {
        ahead.looked(end, wanted);
        judge(held.queue(queueId));
    }

    /** Which filters the group has may be known only now, or have changed, although no message came since. */
    void judgeAgain() {
        if (selection.isSelective()) {
            held.queues().stream()
                    .filter(queue -> queue.progress.base() < queue.end)
                    .forEach(this::judge);
        }
    }

    private void judge(LiveQueue queue) {
        selection.judges(queue, limit(queue)).ifPresent(judges -> {
            setAside(queue, judges);
            if (!judges.wantAll()) {
                settle(queue, judges);
                makeRoom(queue, judges);
            }
        });
        look(queue);
    }

    /** What no present filter wants holds up no message group. */
    private static void setAside(LiveQueue queue, Selection.Judges judges) {
        if (queue.groups.isPresent()) {
            if (!queue.present.containsAll(judges.present())) {
                queue.callBack();
            }
            queue.present = judges.present();
            queue.asideBelow = Math.max(queue.asideBelow, judges.decidedByPresent());
        }
    }

    private void settle(LiveQueue queue, Selection.Judges judges) {
        long decided = judges.decided();
        if (decided > queue.settled) {
            long from = Math.max(queue.settled, queue.progress.base());
            settle(queue, judges, from, decided);
            queue.settled = decided;
            judges.absent().forEach(ahead -> ahead.forgetBelow(decided));
        }
    }

    /** Passes over what no filter that counts wants. */
    private void settle(LiveQueue queue, Selection.Judges judges, long from, long to) {
        // What is acknowledged already may be millions of runs.
        long first = queue.progress.nextUnacked(from);
        while (first < to) {
            long wanted = judges.nextWanted(first, to);
            pass(queue, first, wanted);
            first = queue.progress.nextUnacked(wanted + 1);
        }
    }

    /** Memory is spent, and the queue would have to wait for messages that only absent filters want. */
    private void makeRoom(LiveQueue queue, Selection.Judges judges) {
        long before = Math.min(queue.end - config.spanMax(), judges.decidedByPresent());
        long base = queue.progress.base();
        if (held.knowsNoMore() && base < before && !judges.absent().isEmpty()) {
            settle(queue, judges.withoutAbsent(), base, before);
            if (queue.progress.base() > base) {
                outside.keptNoLonger(queue.ref.queueId(), before);
            }
        }
    }

    /** As if acknowledged, except for messages that a consumer still works on. */
    private void pass(LiveQueue queue, long from, long to) {
        long first = from;
        for (Map.Entry<Long, Delivery> entry :
                List.copyOf(queue.deliveries.subMap(from, true, to, false).entrySet())) {
            long offset = entry.getKey();
            if (queue.due.containsKey(offset)) {
                held.forget(entry.getValue());
                selection.dropped(queue.ref.queueId(), offset);
            } else {
                passRun(queue, first, offset);
                first = offset + 1;
            }
        }
        passRun(queue, first, to);
    }

    private void passRun(LiveQueue queue, long first, long end) {
        if (first < end) {
            held.change(queue, new ProgressChange.Acked(first, (int) (end - first)));
        }
    }

    private void give(LiveQueue queue, long first, int count, int attempt, Claim claim, HandOut handOut) {
        Lease lease = new Lease(
                attempt, claim.visibleAtMillis, claim.nonce, claim.clientId, claim.attemptKey, claim.kind, "");
        handOut.add(new HandOut.Slice(queue, first, count, lease));
        held.lease(queue, first, count, lease);
    }

    private void start(LiveQueue queue, IntToLongFunction startOf) {
        if (!queue.progress.opened()) {
            held.change(queue, new ProgressChange.Opened(startOf.applyAsLong(queue.ref.queueId())));
        }
    }

    @Override
    public void look(LiveQueue queue) {
        if (!queue.listed && queue.hasSomething()) {
            queue.listed = true;
            ring.addLast(queue);
        }
        judgeOn(queue);
    }

    /**
     * All messages that filters are known to want are acknowledged. Those that follow may be wanted by no filter, and
     * then no consumer would ask for them.
     */
    private void judgeOn(LiveQueue queue) {
        long base = queue.progress.base();
        if (selection.isSelective() && base >= queue.settled && base < queue.end && base != queue.judgedAt) {
            queue.judgedAt = base;
            selection.judges(queue, limit(queue));
        }
    }

    /**
     * Below it messages can be handed out. What is acknowledged above the base costs memory: when that is spent, the
     * queue waits for the message that blocks, if it is so far back.
     */
    private long limit(LiveQueue queue) {
        return held.knowsNoMore() ? Math.min(queue.end, queue.progress.base() + config.spanMax()) : queue.end;
    }
}
