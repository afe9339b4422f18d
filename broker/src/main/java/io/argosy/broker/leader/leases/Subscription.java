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
 * Decides which consumer gets which message, for one consumer group in one topic. {@link HeldMessages} tracks the
 * messages once they are delivered. Queues without messages cost no time. Not thread-safe; callers pass in the time.
 */
public final class Subscription implements HeldMessages.Chooser {

    /**
     * The parameters of a receive request, and of the leases to grant to it.
     *
     * @param oneOfAGroup whether to deliver at most one message per message group, because the client may process a
     *     response's messages concurrently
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

    /** Selects which messages are redelivered before new ones. */
    private enum Again {
        LOWEST,
        /** Redelivers nothing, for a trial with a new message. */
        NONE,
        /** Redelivers the message that follows the previous trial. */
        IN_TURN
    }

    /**
     * The number of in-flight messages that a subscription can always have, so that other groups' memory use never
     * stalls it.
     */
    public static final int HELD_ALWAYS = 64;

    public final HeldMessages held;

    private final boolean inOrder;
    private final ConsumeConfig config;
    private final Share filteredBytes;
    private final Outage outage;
    private final Selection selection;
    private final Selection.Outside outside;
    private final Deque<LiveQueue> ring = new ArrayDeque<>();
    /** Whether the last {@link #take} stopped early because there was no memory to track more of the backlog. */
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

    /** Returns whether the messages of each message group are delivered sequentially. */
    public boolean isInOrder() {
        return inOrder;
    }

    /**
     * Loads a queue's applied state. Must be called before any other use of the queue.
     *
     * @param start the offset at which the group starts if it has never read this queue
     */
    void open(int queueId, QueueProgress progress, long end, long start) {
        LiveQueue queue = held.open(queueId, progress, end);
        start(queue, id -> start);
        look(queue);
    }

    /** Records the new end offset of a queue. */
    void advanced(int queueId, long end, IntToLongFunction startOf) {
        LiveQueue queue = held.queue(queueId);
        if (end > queue.end) {
            queue.end = end;
            start(queue, startOf);
            look(queue);
        }
    }

    /** Makes a message available for redelivery, or skips it if no filter matches it any more. */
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
     * Ends the stale leases of skipped messages at the start of the queue while the memory for later acknowledgements
     * is exhausted.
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

    /** Returns whether any consumer of the group uses a filter. */
    boolean isSelective() {
        return selection.isSelective();
    }

    /** Returns whether the in-flight limit is reached, so that only redeliveries are possible. */
    boolean isFull() {
        return room() <= 0;
    }

    /** The reason why a group receives no new messages although it has a backlog. */
    public enum Shortage {
        NONE("there is none"),
        HOLDS_ALL_IT_MAY("it has reached its limit of in-flight messages"),
        MEMORY_FOR_HELD(
                "the leader's memory for the in-flight messages of all groups is exhausted, or the user's share of it"),
        MEMORY_FOR_BACKLOG("the leader has no memory left to track the messages that follow unacknowledged ones");

        /** The explanation for the operators' log. */
        final String reason;

        Shortage(String reason) {
            this.reason = reason;
        }

        /** Returns whether the shortage can end when other groups release memory. */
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

    /** Returns how many new messages can be delivered. Redeliveries do not add to the in-flight count. */
    private int room() {
        return (held.isFull() ? Math.min(HELD_ALWAYS, config.leasesMax()) : config.leasesMax()) - held.count();
    }

    /**
     * Allows a trial beyond the in-flight limit. If all in-flight messages are poison, the group could otherwise never
     * recover.
     */
    private int room(Again again) {
        return again == Again.NONE && outage.mayHoldOneMore() ? 1 : room();
    }

    /** Releases the subscription's memory. */
    void close() {
        held.close();
        filteredBytes.close();
    }

    /** Removes a departed client's filter and push leases. Its messages become visible no later than the given time. */
    public void release(String clientId, long visibleAtMillis) {
        selection.gone(clientId);
        held.release(clientId, visibleAtMillis);
    }

    /** Leases available messages up to the claim's limit, from the queues in round-robin order. */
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
     * Leases one trial message during a backoff. Undelivered messages come first, or a few poison messages would be
     * retried forever.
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
     * Selects the queue's newest message as the trial, because sequential trials would take days to get past a long run
     * of poison messages. If that trial fails, the next one takes the next message in order. In an ordered topic, this
     * only selects the message group.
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

    /**
     * Redelivers messages in rotation. Suspects rotate too, because attempts do not count during a backoff and their
     * ranking would never change.
     */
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

    /** Redelivers the messages that are due, lowest offset first. */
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

    /** Leases the first pending messages of the message groups that are not blocked. */
    private void takeInOrder(LiveQueue queue, MessageGroups groups, Again again, Claim claim, HandOut handOut) {
        forgetSkipped(queue);
        groups.passOver(queue.progress.nextUnacked(groups.end()));
        boolean further = groups.knowsWhatIsOut() && takeFree(queue, groups, again, claim, handOut);
        long limit = limit(queue);
        // During a backoff, keep scanning: every known message group may start with a poison message.
        groups.look(queue.progress.base(), limit, further || outage.waits())
                .ifPresent(range -> outside.lookAtGroups(queue.ref.queueId(), range.from(), range.limit()));
        looksLessFar |= groups.end() < queue.end && (groups.end() >= limit || !groups.hasRoom());
    }

    /**
     * Leases messages of free groups. Returns whether the claim's filter rejected some, so that a further scan may help
     * to fill it.
     */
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
                int attempts = known.map(delivery -> delivery.lease.attempt()).orElse(0);
                give(queue, offset, 1, attempts + 1, claim, handOut);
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
     * Applies the result of a scan for message groups.
     *
     * @param minOffset the queue's oldest retained offset
     * @param hashes the message group hashes from offset {@code first}; 0 for a message without a group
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

    /** Applies the result of a filter scan, which found exactly these matches below {@code end}. */
    void looked(int queueId, Lookahead ahead, long end, List<Long> wanted) {
        ahead.looked(end, wanted);
        judge(held.queue(queueId));
    }

    /** Evaluates the backlog again, because the group's filters can change or become known without a new message. */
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

    /** Sets aside the messages that no present filter matches, so that they do not block their message groups. */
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

    /** Skips the messages in the range that no present or absent filter matches. */
    private void settle(LiveQueue queue, Selection.Judges judges, long from, long to) {
        // Jump over acknowledged ranges, of which there may be millions.
        long first = queue.progress.nextUnacked(from);
        while (first < to) {
            long wanted = judges.nextWanted(first, to);
            pass(queue, first, wanted);
            first = queue.progress.nextUnacked(wanted + 1);
        }
    }

    /** Skips messages that only absent filters match, if memory is exhausted and they would stall the queue. */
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

    /** Acknowledges a range of unmatched messages, except for those that are still leased. */
    private void pass(LiveQueue queue, long from, long to) {
        long first = from;
        for (Delivery delivery : List.copyOf(queue.deliveries.subMap(from, to).values())) {
            long offset = delivery.offset;
            if (queue.due.containsKey(offset)) {
                held.forget(delivery);
                outside.dropped(queue.ref.queueId(), offset);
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
     * Continues the filter scans once all known matches are acknowledged. Later messages may match no filter, and then
     * no receive request would trigger the scan that skips them.
     */
    private void judgeOn(LiveQueue queue) {
        long base = queue.progress.base();
        if (selection.isSelective() && base >= queue.settled && base < queue.end && base != queue.judgedAt) {
            queue.judgedAt = base;
            selection.judges(queue, limit(queue));
        }
    }

    /**
     * Returns the offset below which messages can be delivered. Out-of-order acknowledgements take memory; once it is
     * exhausted, delivery stays within a fixed distance of the first unacknowledged message.
     */
    private long limit(LiveQueue queue) {
        return held.knowsNoMore() ? Math.min(queue.end, queue.progress.base() + config.spanMax()) : queue.end;
    }
}
