package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.leases.LeaseTable.AttemptLimit;
import io.argosy.broker.leader.leases.LeaseTable.ProgressJournal;
import io.argosy.broker.state.filter.MessageFilter;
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
 * Decides which consumer gets which message, for one consumer group in one topic. {@link LeaseTable} tracks the
 * messages once they are delivered. Queues without messages cost no time. Not thread-safe; callers pass in the time.
 */
public final class SubscriptionDispatcher implements LeaseTable.AvailabilityListener {

    /**
     * The parameters of a receive request, and of the leases to grant to it.
     *
     * @param onePerGroup whether to deliver at most one message per message group, because the client may process a
     *     response's messages concurrently
     */
    public record LeaseRequest(
            int messagesMax,
            String clientId,
            long attemptKey,
            long visibleAtMillis,
            long nonce,
            Lease.Kind kind,
            boolean onePerGroup,
            MessageFilter filter) {

        private LeaseRequest ofOne() {
            return new LeaseRequest(1, clientId, attemptKey, visibleAtMillis, nonce, kind, onePerGroup, filter);
        }
    }

    /** Selects which messages are redelivered before new ones. */
    private enum Redelivery {
        LOWEST,
        /** Redelivers nothing. Used during a backoff, to test the consumers with a new message. */
        NONE,
        /**
         * Redelivers the failed messages in rotation. Used during a backoff, so that each test delivery uses another
         * message.
         */
        IN_TURN
    }

    /**
     * The number of in-flight messages that a subscription can always have, so that other groups' memory use never
     * stalls it.
     */
    public static final int IN_FLIGHT_MIN = 64;

    public final LeaseTable held;

    private final boolean inOrder;
    private final ConsumeConfig config;
    private final MemoryCharge filteredBytes;
    private final FailingConsumerBackoff backoff;
    private final SubscriptionFilters selection;
    private final SubscriptionFilters.FilterEnvironment environment;
    private final Deque<QueueDeliveryState> ring = new ArrayDeque<>();
    /** Whether the last {@link #take} stopped early because there was no memory to track more of the backlog. */
    private boolean backlogLimited;

    /** The user of the most recent receive request, to whom the subscription's memory is charged. */
    private String chargedUser = "";

    SubscriptionDispatcher(
            String group,
            int topicId,
            int queueCount,
            boolean inOrder,
            ConsumeConfig config,
            LeaderMemoryBudget memory,
            ProgressJournal journal,
            SubscriptionFilters.FilterEnvironment environment,
            AttemptLimit lastAttempts,
            FailingConsumerBackoff backoff,
            ConsumerCrashTracker consumers) {
        this.inOrder = inOrder;
        this.environment = environment;
        this.config = config;
        this.backoff = backoff;
        this.filteredBytes = new MemoryCharge(memory.of(LeaderMemoryBudget.Use.FILTERED_MESSAGES));
        this.held = new LeaseTable(
                group, topicId, queueCount, inOrder, memory, journal, lastAttempts, backoff, consumers, this);
        this.selection = new SubscriptionFilters(environment, filteredBytes);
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
        QueueDeliveryState queue = held.open(queueId, progress, end);
        start(queue, id -> start);
        checkQueue(queue);
    }

    /** Records the new end offset of a queue. */
    void advanced(int queueId, long end, IntToLongFunction startOf) {
        QueueDeliveryState queue = held.queue(queueId);
        if (end > queue.end) {
            queue.end = end;
            start(queue, startOf);
            checkQueue(queue);
        }
    }

    /** Makes a message available for redelivery, or skips it if no filter matches it any more. */
    @Override
    public void onRedeliverable(UnackedMessage delivery) {
        QueueDeliveryState queue = delivery.queue;
        long offset = delivery.offset;
        if (offset < queue.settled) {
            selection
                    .matches(queue, limit(queue))
                    .filter(judges -> !judges.acceptsAll() && offset < judges.decided())
                    .ifPresent(judges -> skipUnmatched(queue, judges, offset, offset + 1));
        }
        checkQueue(queue);
    }

    /**
     * Frees memory for tracking acknowledgements if it is exhausted. To do so, it ends the leases of in-flight messages
     * at the start of the queue that an offset reset has skipped.
     */
    private void forgetSkipped(QueueDeliveryState queue) {
        while (held.isAckMemoryFull()) {
            long base = queue.progress.base();
            UnackedMessage first = queue.deliveries.get(base);
            if (first == null || !first.lease.isSkipped()) {
                return;
            }
            held.endStale(first);
        }
    }

    public boolean hasMessages() {
        return !ring.isEmpty();
    }

    /** Returns whether any consumer of the group uses a filter. */
    boolean isSelective() {
        return selection.isSelective();
    }

    /** Returns whether the in-flight limit is reached, so that only redeliveries are possible. */
    boolean isFull() {
        return capacity() <= 0;
    }

    /** The reason why a group receives no new messages although it has a backlog. */
    public enum StallReason {
        NONE("there is none"),
        HOLDS_ALL_IT_MAY("it has reached its limit of in-flight messages"),
        MEMORY_FOR_HELD(
                "the leader's memory for the in-flight messages of all groups is exhausted, or the user's share of it"),
        MEMORY_FOR_BACKLOG("the leader has no memory left to track the messages that follow unacknowledged ones");

        /** The explanation for the operators' log. */
        final String reason;

        StallReason(String reason) {
            this.reason = reason;
        }

        /**
         * Returns whether delivery is stalled for lack of memory, so that it can resume when other groups release some.
         */
        public boolean isOfMemory() {
            return this == MEMORY_FOR_HELD || this == MEMORY_FOR_BACKLOG;
        }
    }

    public StallReason shortage() {
        if (!hasMessages()) {
            return StallReason.NONE;
        }
        if (isFull()) {
            return held.count() < config.leasesMax() ? StallReason.MEMORY_FOR_HELD : StallReason.HOLDS_ALL_IT_MAY;
        }
        return backlogLimited ? StallReason.MEMORY_FOR_BACKLOG : StallReason.NONE;
    }

    /** Returns how many new messages can be delivered. Redeliveries do not add to the in-flight count. */
    private int capacity() {
        return (held.isFull() ? Math.min(IN_FLIGHT_MIN, config.leasesMax()) : config.leasesMax()) - held.count();
    }

    /**
     * Returns how many new messages can be delivered, allowing a backoff's test delivery to exceed the in-flight limit.
     * Otherwise a group whose in-flight messages are all poison could never recover.
     */
    private int capacity(Redelivery again) {
        return again == Redelivery.NONE && backoff.mayHoldOneMore() ? 1 : capacity();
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

    /** Leases available messages up to the request's limit, from the queues in round-robin order. */
    public LeasedBatch take(LeaseRequest claim) {
        chargeTo(ClientKey.user(claim.clientId));
        selection.setFilter(claim.clientId, claim.filter);
        backlogLimited = false;
        if (inOrder) {
            held.queues().stream()
                    .filter(queue -> queue.isAsideFor(claim.filter))
                    .forEach(queue -> {
                        queue.restoreAside();
                        checkQueue(queue);
                    });
        }
        return backoff.isActive() ? trial(claim.ofOne()) : take(claim, Redelivery.LOWEST);
    }

    private void chargeTo(String user) {
        if (!user.equals(chargedUser)) {
            chargedUser = user;
            held.chargeTo(user);
            filteredBytes.chargeTo(user);
        }
    }

    /**
     * Leases one message during a backoff, to test whether the consumers have recovered. Undelivered messages are
     * preferred, because a few poison messages would otherwise be retried forever.
     */
    private LeasedBatch trial(LeaseRequest claim) {
        if (!backoff.mayTry(claim.clientId)) {
            return new LeasedBatch(false);
        }
        int before = held.count();
        LeasedBatch handOut = take(claim, Redelivery.NONE);
        if (handOut.isEmpty()) {
            handOut = take(claim, Redelivery.IN_TURN);
        }
        if (!handOut.isEmpty()) {
            backoff.startTrial(claim.clientId, held.count() > before);
        }
        return handOut;
    }

    private LeasedBatch take(LeaseRequest claim, Redelivery again) {
        LeasedBatch handOut = new LeasedBatch(false);
        for (int turns = ring.size(); turns > 0 && handOut.messages() < claim.messagesMax; turns--) {
            QueueDeliveryState queue = ring.pollFirst();
            queue.listed = false;
            if (again == Redelivery.NONE && capacity(again) > 0) {
                tryNewest(queue, claim, handOut);
            }
            if (queue.groups.isPresent()) {
                takeInOrder(queue, queue.groups.get(), again, claim, handOut);
            } else if (claim.filter.isAll()) {
                take(queue, again, claim, handOut);
            } else {
                takeWanted(queue, again, claim, handOut);
            }
            checkQueue(queue);
        }
        return handOut;
    }

    /**
     * Selects the queue's newest message for a backoff's test delivery, because testing in offset order could take days
     * to get past a long run of poison messages. If that message fails, the next test takes the next message in order.
     * In an ordered topic, this only selects the message group.
     */
    private void tryNewest(QueueDeliveryState queue, LeaseRequest claim, LeasedBatch handOut) {
        FilterMatchOffsets ahead = selection.of(queue, claim.filter);
        OptionalLong newest;
        if (queue.deliveries.containsKey(queue.triedNewest)) {
            newest = OptionalLong.empty();
        } else if (queue.groups.isPresent()) {
            newest = queue.groups.get().newestFirst(offset -> ahead.matches(offset) && isUntouched(queue, offset));
        } else {
            newest = ahead.newestUntouched(queue.progress, limit(queue));
            newest.ifPresent(offset -> give(queue, offset, 1, 1, claim, handOut));
        }
        queue.triedNewest = newest.orElse(-1);
        scanMore(queue, ahead);
    }

    private void take(QueueDeliveryState queue, Redelivery again, LeaseRequest claim, LeasedBatch handOut) {
        redeliver(queue, again, offset -> true, claim, handOut);
        while (queue.progress.next() < limit(queue)) {
            int room = Math.min(claim.messagesMax - handOut.messages(), capacity(again));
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
        backlogLimited |= queue.progress.next() < queue.end;
    }

    private void redeliver(
            QueueDeliveryState queue, Redelivery again, LongPredicate wanted, LeaseRequest claim, LeasedBatch handOut) {
        switch (again) {
            case LOWEST -> giveDue(queue, wanted, claim, handOut);
            case IN_TURN -> giveInTurn(queue, wanted, claim, handOut);
            case NONE -> {}
        }
    }

    /**
     * Redelivers the failed messages in rotation during a backoff. Suspected poison messages rotate too: they are
     * normally ranked by attempt count, which does not change during a backoff.
     */
    private void giveInTurn(QueueDeliveryState queue, LongPredicate wanted, LeaseRequest claim, LeasedBatch handOut) {
        for (Map<Long, UnackedMessage> part :
                List.of(queue.due.tailMap(queue.tried, false), queue.due.headMap(queue.tried, true))) {
            for (UnackedMessage delivery : part.values()) {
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
    private void giveDue(QueueDeliveryState queue, LongPredicate wanted, LeaseRequest claim, LeasedBatch handOut) {
        Optional<UnackedMessage> suspect = queue.poison.next(claim.clientId, wanted);
        for (Map.Entry<Long, UnackedMessage> next = queue.due.firstEntry();
                next != null && handOut.messages() < claim.messagesMax;
                next = queue.due.higherEntry(next.getKey())) {
            UnackedMessage delivery = next.getValue();
            if (wanted.test(delivery.offset) && queue.poison.mayTry(delivery, claim.clientId, suspect)) {
                give(queue, delivery.offset, 1, delivery.lease.attempt() + 1, claim, handOut);
            }
        }
    }

    private void takeWanted(QueueDeliveryState queue, Redelivery again, LeaseRequest claim, LeasedBatch handOut) {
        FilterMatchOffsets ahead = selection.of(queue, claim.filter);
        redeliver(queue, again, ahead::matches, claim, handOut);
        OptionalLong next = ahead.next();
        while (next.isPresent()) {
            int room = Math.min(claim.messagesMax - handOut.messages(), capacity(again));
            if (room <= 0) {
                return;
            }
            long first = next.getAsLong();
            long end = first;
            while (end < first + room && ahead.matches(end) && isUntouched(queue, end)) {
                end++;
            }
            ahead.delivered(Math.max(first, end - 1));
            if (end > first) {
                give(queue, first, (int) (end - first), 1, claim, handOut);
            }
            next = ahead.next();
        }
        scanMore(queue, ahead);
    }

    /** Leases the first pending messages of the message groups that are not blocked. */
    private void takeInOrder(
            QueueDeliveryState queue,
            FifoDeliveryScheduler groups,
            Redelivery again,
            LeaseRequest claim,
            LeasedBatch handOut) {
        forgetSkipped(queue);
        groups.skipTo(queue.progress.nextUnacked(groups.end()));
        boolean further = groups.knowsBlockers() && takeFree(queue, groups, again, claim, handOut);
        long limit = limit(queue);
        // During a backoff, keep scanning: every known message group may start with a poison message.
        groups.scan(queue.progress.base(), limit, further || backoff.isActive())
                .ifPresent(range -> environment.scanGroups(queue.ref.queueId(), range.from(), range.limit()));
        backlogLimited |= groups.end() < queue.end && (groups.end() >= limit || !groups.hasMemory());
    }

    /**
     * Leases messages of the message groups that are not blocked. Returns whether the request's filter rejected some of
     * them, in which case scanning further may find more messages for the request.
     */
    private boolean takeFree(
            QueueDeliveryState queue,
            FifoDeliveryScheduler groups,
            Redelivery again,
            LeaseRequest claim,
            LeasedBatch handOut) {
        Optional<FilterMatchOffsets> ahead =
                claim.filter.isAll() ? Optional.empty() : Optional.of(selection.of(queue, claim.filter));
        boolean unwanted = false;
        List<FifoDeliveryScheduler.PendingGroup> aside = new ArrayList<>();
        while (handOut.messages() < claim.messagesMax) {
            Optional<FifoDeliveryScheduler.PendingGroup> next = groups.pollFree();
            if (next.isEmpty()) {
                break;
            }
            int before = handOut.messages();
            for (long offset : next.get().next(claim.onePerGroup ? 1 : claim.messagesMax - before)) {
                Optional<UnackedMessage> known = Optional.ofNullable(queue.deliveries.get(offset));
                boolean wanted = ahead.isEmpty() || ahead.get().matches(offset);
                unwanted |= !wanted;
                if (!wanted
                        || (known.isEmpty() && capacity(again) <= 0)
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
            ahead.ifPresent(look -> scanMore(queue, look));
        }
        return isShort && unwanted;
    }

    private void scanMore(QueueDeliveryState queue, FilterMatchOffsets ahead) {
        long limit = limit(queue);
        backlogLimited |= !selection.scanMore(queue, ahead, limit) || (ahead.end() >= limit && limit < queue.end);
    }

    /**
     * Applies the result of a scan for message groups.
     *
     * @param minOffset the queue's oldest retained offset
     * @param hashes the message group hashes from offset {@code first}; 0 for a message without a group
     */
    void groupsScanned(int queueId, long minOffset, long first, List<Integer> hashes) {
        QueueDeliveryState queue = held.queue(queueId);
        FifoDeliveryScheduler groups = queue.groups.orElseThrow();
        held.dropBelow(queueId, minOffset);
        groups.scanned(first, hashes);
        checkQueue(queue);
    }

    private static boolean isUntouched(QueueDeliveryState queue, long offset) {
        return !queue.progress.isAcked(offset) && queue.progress.lease(offset).isEmpty();
    }

    /** Applies the result of a filter scan, which found exactly these matches below {@code end}. */
    void scanned(int queueId, FilterMatchOffsets ahead, long end, List<Long> wanted) {
        ahead.scanned(end, wanted);
        evaluate(held.queue(queueId));
    }

    /** Evaluates the backlog again, because the group's filters can change or become known without a new message. */
    void reevaluate() {
        if (selection.isSelective()) {
            held.queues().stream()
                    .filter(queue -> queue.progress.base() < queue.end)
                    .forEach(this::evaluate);
        }
    }

    private void evaluate(QueueDeliveryState queue) {
        selection.matches(queue, limit(queue)).ifPresent(judges -> {
            setAside(queue, judges);
            if (!judges.acceptsAll()) {
                skipUnmatched(queue, judges);
                freeMemory(queue, judges);
            }
        });
        checkQueue(queue);
    }

    /** Marks the messages that match no connected consumer's filter, so that they do not block their message groups. */
    private static void setAside(QueueDeliveryState queue, SubscriptionFilters.QueueMatches judges) {
        if (queue.groups.isPresent()) {
            if (!queue.present.containsAll(judges.present())) {
                queue.restoreAside();
            }
            queue.present = judges.present();
            queue.asideBelow = Math.max(queue.asideBelow, judges.decidedByPresent());
        }
    }

    private void skipUnmatched(QueueDeliveryState queue, SubscriptionFilters.QueueMatches judges) {
        long decided = judges.decided();
        if (decided > queue.settled) {
            long from = Math.max(queue.settled, queue.progress.base());
            skipUnmatched(queue, judges, from, decided);
            queue.settled = decided;
            judges.absent().forEach(ahead -> ahead.forgetBelow(decided));
        }
    }

    /**
     * Skips the messages in the range that match no filter, neither of a connected consumer nor of one that left
     * recently.
     */
    private void skipUnmatched(QueueDeliveryState queue, SubscriptionFilters.QueueMatches judges, long from, long to) {
        // Jump over acknowledged ranges, of which there may be millions.
        long first = queue.progress.nextUnacked(from);
        while (first < to) {
            long wanted = judges.nextMatch(first, to);
            skip(queue, first, wanted);
            first = queue.progress.nextUnacked(wanted + 1);
        }
    }

    /**
     * Skips messages that are kept only for the filters of departed consumers, if memory is exhausted and they would
     * stall the queue.
     */
    private void freeMemory(QueueDeliveryState queue, SubscriptionFilters.QueueMatches judges) {
        long before = Math.min(queue.end - config.spanMax(), judges.decidedByPresent());
        long base = queue.progress.base();
        if (held.isAckMemoryFull() && base < before && !judges.absent().isEmpty()) {
            skipUnmatched(queue, judges.withoutAbsent(), base, before);
            if (queue.progress.base() > base) {
                environment.keptNoLonger(queue.ref.queueId(), before);
            }
        }
    }

    /** Acknowledges a range of unmatched messages, except for those that are still leased. */
    private void skip(QueueDeliveryState queue, long from, long to) {
        long first = from;
        for (UnackedMessage delivery :
                List.copyOf(queue.deliveries.subMap(from, to).values())) {
            long offset = delivery.offset;
            if (queue.due.containsKey(offset)) {
                held.forget(delivery);
                environment.dropped(queue.ref.queueId(), offset);
            } else {
                skipRange(queue, first, offset);
                first = offset + 1;
            }
        }
        skipRange(queue, first, to);
    }

    private void skipRange(QueueDeliveryState queue, long first, long end) {
        if (first < end) {
            held.change(queue, new ProgressChange.Acked(first, (int) (end - first)));
        }
    }

    private void give(
            QueueDeliveryState queue, long first, int count, int attempt, LeaseRequest claim, LeasedBatch handOut) {
        Lease lease = new Lease(
                attempt, claim.visibleAtMillis, claim.nonce, claim.clientId, claim.attemptKey, claim.kind, "");
        handOut.add(new LeasedBatch.LeasedRange(queue, first, count, lease));
        held.lease(queue, first, count, lease);
    }

    private void start(QueueDeliveryState queue, IntToLongFunction startOf) {
        if (!queue.progress.opened()) {
            held.change(queue, new ProgressChange.Opened(startOf.applyAsLong(queue.ref.queueId())));
        }
    }

    @Override
    public void checkQueue(QueueDeliveryState queue) {
        if (!queue.listed && queue.hasMessages()) {
            queue.listed = true;
            ring.addLast(queue);
        }
        evaluateMore(queue);
    }

    /**
     * Continues the filter scans once all known matches are acknowledged. Receive requests cannot be relied on to
     * trigger these scans, because the remaining messages may match no filter and only need to be skipped.
     */
    private void evaluateMore(QueueDeliveryState queue) {
        long base = queue.progress.base();
        if (selection.isSelective() && base >= queue.settled && base < queue.end && base != queue.evaluatedAt) {
            queue.evaluatedAt = base;
            selection.matches(queue, limit(queue));
        }
    }

    /**
     * Returns the offset below which messages can be delivered. Out-of-order acknowledgements take memory; once it is
     * exhausted, delivery stays within a fixed distance of the first unacknowledged message.
     */
    private long limit(QueueDeliveryState queue) {
        return held.isAckMemoryFull() ? Math.min(queue.end, queue.progress.base() + config.spanMax()) : queue.end;
    }
}
