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
 * messages once they are delivered. Only queues that have messages to deliver are visited, so empty queues cost no
 * time. Not thread-safe; callers pass in the current time.
 */
public final class SubscriptionDispatcher implements LeaseTable.AvailabilityListener {

    /**
     * The parameters of a consumer's receive request, and of the leases that will hide the selected messages from other
     * consumers.
     *
     * @param onePerGroup whether to deliver at most one message per message group (ordering key), because the client
     *     may process the messages of a response concurrently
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

        private LeaseRequest forSingleMessage() {
            return new LeaseRequest(1, clientId, attemptKey, visibleAtMillis, nonce, kind, onePerGroup, filter);
        }
    }

    /** Selects which previously failed messages are redelivered before any new message is delivered. */
    private enum Redelivery {
        LOWEST,
        /** No failed message, so that a consumer group in backoff is probed with a new message. */
        NONE,
        /** The failed messages in rotation, so that each probe of a consumer group in backoff uses another. */
        IN_TURN
    }

    /** The unacknowledged messages that a subscription may have even if the leader's memory is exhausted. */
    public static final int IN_FLIGHT_MIN = 64;

    public final LeaseTable leases;

    private final boolean fifo;
    private final ConsumeConfig config;
    private final MemoryCharge filteredBytes;
    private final FailingConsumerBackoff backoff;
    private final SubscriptionFilters filters;
    private final SubscriptionFilters.FilterEnvironment environment;
    private final Deque<QueueDeliveryState> readyQueues = new ArrayDeque<>();
    /** Whether the last {@link #lease} left messages in a queue because there was no memory to track them. */
    private boolean backlogLimited;

    /** The user of the most recent receive request, who is charged for this dispatcher's memory. */
    private String chargedUser = "";

    SubscriptionDispatcher(
            String group,
            int topicId,
            int queueCount,
            boolean fifo,
            ConsumeConfig config,
            LeaderMemoryBudget memory,
            ProgressJournal journal,
            SubscriptionFilters.FilterEnvironment environment,
            AttemptLimit lastAttempts,
            FailingConsumerBackoff backoff,
            ConsumerCrashTracker consumers) {
        this.fifo = fifo;
        this.environment = environment;
        this.config = config;
        this.backoff = backoff;
        this.filteredBytes = new MemoryCharge(memory.of(LeaderMemoryBudget.Category.FILTERED_MESSAGES));
        this.leases = new LeaseTable(
                group, topicId, queueCount, fifo, memory, journal, lastAttempts, backoff, consumers, this);
        this.filters = new SubscriptionFilters(environment, filteredBytes);
    }

    /** Returns whether the topic is FIFO, so that messages with the same ordering key are delivered in order. */
    public boolean isFifo() {
        return fifo;
    }

    /**
     * Initializes delivery from one queue with the consumer group's replicated progress. Must be called before any
     * other use of that queue.
     *
     * @param start the offset at which the group starts if it has never read this queue
     */
    void openQueue(int queueId, QueueProgress progress, long end, long start) {
        QueueDeliveryState queue = leases.openQueue(queueId, progress, end);
        start(queue, id -> start);
        checkQueue(queue);
    }

    /** Records the new end offset of a queue. */
    void onAppended(int queueId, long end, IntToLongFunction startOf) {
        QueueDeliveryState queue = leases.queue(queueId);
        if (end > queue.endOffset) {
            queue.endOffset = end;
            start(queue, startOf);
            checkQueue(queue);
        }
    }

    /** Makes a failed message available for redelivery, or skips it if no member's filter matches it any more. */
    @Override
    public void onRedeliverable(UnackedMessage delivery) {
        QueueDeliveryState queue = delivery.queue;
        long offset = delivery.offset;
        if (offset < queue.filteredUpTo) {
            filters.matches(queue, limit(queue))
                    .filter(matches -> !matches.acceptsAll() && offset < matches.scannedUpTo())
                    .ifPresent(matches -> skipUnmatched(queue, matches, offset, offset + 1));
        }
        checkQueue(queue);
    }

    /**
     * A last resort when the memory for tracking out-of-order acknowledgements is exhausted. An offset reset may have
     * skipped messages that consumers are still processing, and the broker normally waits for their acknowledgements.
     * If these are the queue's oldest unacknowledged messages, this method stops waiting and marks them as
     * acknowledged.
     */
    private void forgetSkipped(QueueDeliveryState queue) {
        while (leases.isAckMemoryFull()) {
            long base = queue.progress.base();
            UnackedMessage first = queue.deliveries.get(base);
            if (first == null || !first.lease.isSkipped()) {
                return;
            }
            leases.endStaleLease(first);
        }
    }

    public boolean hasMessages() {
        return !readyQueues.isEmpty();
    }

    /** Returns whether any member of the consumer group uses a message filter. */
    boolean hasFilters() {
        return filters.hasFilters();
    }

    /** Returns whether the limit of unacknowledged messages is reached, so that only redeliveries are possible. */
    boolean isFull() {
        return capacity() <= 0;
    }

    /** The reason why a consumer group receives no new messages although it has a backlog. */
    public enum StallReason {
        NONE("there is none"),
        HOLDS_ALL_IT_MAY("it has reached its limit of in-flight messages"),
        MEMORY_FOR_HELD(
                "the leader's memory for the in-flight messages of all groups is exhausted, or the user's share of it"),
        MEMORY_FOR_BACKLOG("the leader has no memory left to track the messages that follow unacknowledged ones");

        /** The text that describes this reason in the broker's warning that delivery to a consumer group is stalled. */
        final String reason;

        StallReason(String reason) {
            this.reason = reason;
        }

        /** Returns whether the stall can end when other consumer groups release memory. */
        public boolean isMemoryShortage() {
            return this == MEMORY_FOR_HELD || this == MEMORY_FOR_BACKLOG;
        }
    }

    public StallReason stallReason() {
        if (!hasMessages()) {
            return StallReason.NONE;
        }
        if (isFull()) {
            return leases.count() < config.leasesMax() ? StallReason.MEMORY_FOR_HELD : StallReason.HOLDS_ALL_IT_MAY;
        }
        return backlogLimited ? StallReason.MEMORY_FOR_BACKLOG : StallReason.NONE;
    }

    /** Returns how many new messages fit the limit of unacknowledged ones. Redeliveries are already counted. */
    private int capacity() {
        return (leases.isFull() ? Math.min(IN_FLIGHT_MIN, config.leasesMax()) : config.leasesMax()) - leases.count();
    }

    /**
     * Returns how many more messages may be delivered for the first time, given the limit on unacknowledged messages. A
     * consumer group that fails on every message occasionally gets one new message beyond that limit. Otherwise it
     * could never recover if all its outstanding messages are poison messages.
     */
    private int capacity(Redelivery redelivery) {
        return redelivery == Redelivery.NONE && backoff.mayHoldOneMore() ? 1 : capacity();
    }

    /** Releases the bytes that this dispatcher has reserved in the leader's memory limit. */
    void close() {
        leases.close();
        filteredBytes.close();
    }

    /** Removes a departed client's filter, and {@linkplain LeaseTable#release releases} its messages. */
    public void releaseClient(String clientId, long visibleAtMillis) {
        filters.onClientGone(clientId);
        leases.release(clientId, visibleAtMillis);
    }

    /** Leases up to the requested number of messages to a consumer, visiting the queues in round-robin order. */
    public LeasedBatch lease(LeaseRequest claim) {
        chargeTo(ClientKey.user(claim.clientId));
        filters.setFilter(claim.clientId, claim.filter);
        backlogLimited = false;
        if (fifo) {
            leases.queues().stream()
                    .filter(queue -> queue.isDeferredFor(claim.filter))
                    .forEach(queue -> {
                        queue.restoreDeferred();
                        checkQueue(queue);
                    });
        }
        return backoff.isActive() ? leaseProbe(claim.forSingleMessage()) : lease(claim, Redelivery.LOWEST);
    }

    private void chargeTo(String user) {
        if (!user.equals(chargedUser)) {
            chargedUser = user;
            leases.chargeTo(user);
            filteredBytes.chargeTo(user);
        }
    }

    /**
     * Selects at most one message to test whether a consumer group that fails on every message has recovered. Prefers a
     * message that was never delivered, because a few poison messages would otherwise be retried forever.
     */
    private LeasedBatch leaseProbe(LeaseRequest claim) {
        if (!backoff.mayProbe(claim.clientId)) {
            return new LeasedBatch(false);
        }
        int before = leases.count();
        LeasedBatch batch = lease(claim, Redelivery.NONE);
        if (batch.isEmpty()) {
            batch = lease(claim, Redelivery.IN_TURN);
        }
        if (!batch.isEmpty()) {
            backoff.startProbe(claim.clientId, leases.count() > before);
        }
        return batch;
    }

    private LeasedBatch lease(LeaseRequest claim, Redelivery redelivery) {
        LeasedBatch batch = new LeasedBatch(false);
        for (int turns = readyQueues.size(); turns > 0 && batch.messages() < claim.messagesMax; turns--) {
            QueueDeliveryState queue = readyQueues.pollFirst();
            queue.scheduled = false;
            if (redelivery == Redelivery.NONE && capacity(redelivery) > 0) {
                probeWithNewest(queue, claim, batch);
            }
            if (queue.groups.isPresent()) {
                leaseInOrder(queue, queue.groups.get(), redelivery, claim, batch);
            } else if (claim.filter.matchesAll()) {
                lease(queue, redelivery, claim, batch);
            } else {
                leaseMatching(queue, redelivery, claim, batch);
            }
            checkQueue(queue);
        }
        return batch;
    }

    /**
     * Selects the queue's newest message to test whether a failing consumer group has recovered. Testing only in offset
     * order could take days to get past a long sequence of poison messages. If the newest message fails too, the
     * following test uses offset order again. In a FIFO topic, this method only chooses which ordering key is delivered
     * next.
     */
    private void probeWithNewest(QueueDeliveryState queue, LeaseRequest claim, LeasedBatch batch) {
        FilterMatchOffsets matches = filters.matchesOf(queue, claim.filter);
        OptionalLong newest;
        if (queue.deliveries.containsKey(queue.probedOffset)) {
            newest = OptionalLong.empty();
        } else if (queue.groups.isPresent()) {
            newest = queue.groups.get().selectNewest(offset -> matches.matches(offset) && isUndelivered(queue, offset));
        } else {
            newest = matches.newestUndelivered(queue.progress, limit(queue));
            newest.ifPresent(offset -> grantLease(queue, offset, 1, 1, claim, batch));
        }
        queue.probedOffset = newest.orElse(-1);
        scanMore(queue, matches);
    }

    private void lease(QueueDeliveryState queue, Redelivery redelivery, LeaseRequest claim, LeasedBatch batch) {
        redeliver(queue, redelivery, offset -> true, claim, batch);
        while (queue.progress.nextOffset() < limit(queue)) {
            int room = Math.min(claim.messagesMax - batch.messages(), capacity(redelivery));
            if (room <= 0) {
                return;
            }
            long first = queue.progress.nextOffset();
            long limit = Math.min(limit(queue), first + room);
            long end = first + 1;
            while (end < limit && queue.progress.nextUndelivered(end) == end) {
                end++;
            }
            grantLease(queue, first, (int) (end - first), 1, claim, batch);
        }
        backlogLimited |= queue.progress.nextOffset() < queue.endOffset;
    }

    private void redeliver(
            QueueDeliveryState queue,
            Redelivery redelivery,
            LongPredicate wanted,
            LeaseRequest claim,
            LeasedBatch batch) {
        switch (redelivery) {
            case LOWEST -> redeliverDue(queue, wanted, claim, batch);
            case IN_TURN -> redeliverProbe(queue, wanted, claim, batch);
            case NONE -> {}
        }
    }

    /**
     * Redelivers one failed message to test whether a consumer group that fails on every message has recovered. The
     * failed messages are used in rotation, including those that are suspected of crashing consumers. The usual choice,
     * the suspect with the most delivery attempts, would always be the same message, because these tests do not count
     * as attempts.
     */
    private void redeliverProbe(QueueDeliveryState queue, LongPredicate wanted, LeaseRequest claim, LeasedBatch batch) {
        for (Map<Long, UnackedMessage> part : List.of(
                queue.redeliverable.tailMap(queue.lastProbedOffset, false),
                queue.redeliverable.headMap(queue.lastProbedOffset, true))) {
            for (UnackedMessage delivery : part.values()) {
                if (wanted.test(delivery.offset)
                        && queue.poison.mayDeliver(delivery, claim.clientId, Optional.of(delivery))) {
                    queue.lastProbedOffset = delivery.offset;
                    grantLease(queue, delivery.offset, 1, delivery.lease.attempt() + 1, claim, batch);
                    return;
                }
            }
        }
    }

    /** Adds the queue's messages that are waiting for redelivery to the response, lowest offset first. */
    private void redeliverDue(QueueDeliveryState queue, LongPredicate wanted, LeaseRequest claim, LeasedBatch batch) {
        Optional<UnackedMessage> suspect = queue.poison.nextSuspect(claim.clientId, wanted);
        for (Map.Entry<Long, UnackedMessage> next = queue.redeliverable.firstEntry();
                next != null && batch.messages() < claim.messagesMax;
                next = queue.redeliverable.higherEntry(next.getKey())) {
            UnackedMessage delivery = next.getValue();
            if (wanted.test(delivery.offset) && queue.poison.mayDeliver(delivery, claim.clientId, suspect)) {
                grantLease(queue, delivery.offset, 1, delivery.lease.attempt() + 1, claim, batch);
            }
        }
    }

    private void leaseMatching(QueueDeliveryState queue, Redelivery redelivery, LeaseRequest claim, LeasedBatch batch) {
        FilterMatchOffsets matches = filters.matchesOf(queue, claim.filter);
        redeliver(queue, redelivery, matches::matches, claim, batch);
        OptionalLong next = matches.nextUndelivered();
        while (next.isPresent()) {
            int room = Math.min(claim.messagesMax - batch.messages(), capacity(redelivery));
            if (room <= 0) {
                return;
            }
            long first = next.getAsLong();
            long end = first;
            while (end < first + room && matches.matches(end) && isUndelivered(queue, end)) {
                end++;
            }
            matches.onDelivered(Math.max(first, end - 1));
            if (end > first) {
                grantLease(queue, first, (int) (end - first), 1, claim, batch);
            }
            next = matches.nextUndelivered();
        }
        scanMore(queue, matches);
    }

    /** Leases the oldest undelivered messages of each message group that has no message in flight. */
    private void leaseInOrder(
            QueueDeliveryState queue,
            FifoDeliveryScheduler groups,
            Redelivery redelivery,
            LeaseRequest claim,
            LeasedBatch batch) {
        forgetSkipped(queue);
        groups.skipTo(queue.progress.nextUnacked(groups.scanEndOffset()));
        boolean further = groups.areInFlightGroupsKnown() && leaseUnblocked(queue, groups, redelivery, claim, batch);
        long limit = limit(queue);
        // While the consumer group fails on every message, keep looking for more ordering keys, because each key found
        // so far may be blocked by a poison message.
        groups.scan(queue.progress.base(), limit, further || backoff.isActive())
                .ifPresent(range -> environment.scanGroups(queue.key.queueId(), range.from(), range.limit()));
        backlogLimited |=
                groups.scanEndOffset() < queue.endOffset && (groups.scanEndOffset() >= limit || !groups.hasMemory());
    }

    /**
     * Selects messages for a receive request, from the ordering keys that have no message in flight.
     *
     * @return whether reading further in the queue may help: the response is not full, and the consumer's filter
     *     rejected some candidates
     */
    private boolean leaseUnblocked(
            QueueDeliveryState queue,
            FifoDeliveryScheduler groups,
            Redelivery redelivery,
            LeaseRequest claim,
            LeasedBatch batch) {
        Optional<FilterMatchOffsets> matching =
                claim.filter.matchesAll() ? Optional.empty() : Optional.of(filters.matchesOf(queue, claim.filter));
        boolean unwanted = false;
        List<FifoDeliveryScheduler.PendingGroup> aside = new ArrayList<>();
        while (batch.messages() < claim.messagesMax) {
            Optional<FifoDeliveryScheduler.PendingGroup> next = groups.pollReadyGroup();
            if (next.isEmpty()) {
                break;
            }
            int before = batch.messages();
            for (long offset : next.get().nextOffsets(claim.onePerGroup ? 1 : claim.messagesMax - before)) {
                Optional<UnackedMessage> known = Optional.ofNullable(queue.deliveries.get(offset));
                boolean wanted = matching.isEmpty() || matching.get().matches(offset);
                unwanted |= !wanted;
                if (!wanted
                        || (known.isEmpty() && capacity(redelivery) <= 0)
                        || (known.isPresent() && !queue.poison.mayDeliver(known.get(), claim.clientId, known))) {
                    break;
                }
                groups.onDelivered(next.get(), offset);
                int attempts = known.map(delivery -> delivery.lease.attempt()).orElse(0);
                grantLease(queue, offset, 1, attempts + 1, claim, batch);
            }
            if (batch.messages() == before) {
                aside.add(next.get());
            }
        }
        groups.requeue(aside);
        boolean isShort = batch.messages() < claim.messagesMax;
        if (isShort) {
            matching.ifPresent(filterMatches -> scanMore(queue, filterMatches));
        }
        return isShort && unwanted;
    }

    private void scanMore(QueueDeliveryState queue, FilterMatchOffsets matches) {
        long limit = limit(queue);
        backlogLimited |= !filters.scanMore(queue, matches, limit)
                || (matches.scanEndOffset() >= limit && limit < queue.endOffset);
    }

    /**
     * Receives the result of an index lookup that determined the message group (ordering key) of consecutive messages
     * in a queue.
     *
     * @param minOffset the queue's oldest retained offset
     * @param hashes the message group hash of each message, starting at offset {@code first}; 0 for a message without a
     *     group
     */
    void onGroupsScanned(int queueId, long minOffset, long first, List<Integer> hashes) {
        QueueDeliveryState queue = leases.queue(queueId);
        FifoDeliveryScheduler groups = queue.groups.orElseThrow();
        leases.dropBelow(queueId, minOffset);
        groups.onScanned(first, hashes);
        checkQueue(queue);
    }

    private static boolean isUndelivered(QueueDeliveryState queue, long offset) {
        return !queue.progress.isAcked(offset) && queue.progress.lease(offset).isEmpty();
    }

    /** Receives the matching offsets that a filter scan has found below {@code end}. */
    void onScanned(int queueId, FilterMatchOffsets matches, long end, List<Long> wanted) {
        matches.onScanned(end, wanted);
        applyFilters(leases.queue(queueId));
    }

    /** Filters every queue's backlog again, because filters can change or become known without a new message. */
    void reapplyFilters() {
        if (filters.hasFilters()) {
            leases.queues().stream()
                    .filter(queue -> queue.progress.base() < queue.endOffset)
                    .forEach(this::applyFilters);
        }
    }

    private void applyFilters(QueueDeliveryState queue) {
        filters.matches(queue, limit(queue)).ifPresent(matches -> {
            deferUnmatched(queue, matches);
            if (!matches.acceptsAll()) {
                skipUnmatched(queue, matches);
                freeMemory(queue, matches);
            }
        });
        checkQueue(queue);
    }

    /** Sets aside FIFO messages that match no connected consumer, so that they do not block their message group. */
    private static void deferUnmatched(QueueDeliveryState queue, SubscriptionFilters.QueueMatches matches) {
        if (queue.groups.isPresent()) {
            if (!queue.onlineMatches.containsAll(matches.online())) {
                queue.restoreDeferred();
            }
            queue.onlineMatches = matches.online();
            queue.deferredEndOffset = Math.max(queue.deferredEndOffset, matches.onlineScannedUpTo());
        }
    }

    private void skipUnmatched(QueueDeliveryState queue, SubscriptionFilters.QueueMatches queueMatches) {
        long decided = queueMatches.scannedUpTo();
        if (decided > queue.filteredUpTo) {
            long from = Math.max(queue.filteredUpTo, queue.progress.base());
            skipUnmatched(queue, queueMatches, from, decided);
            queue.filteredUpTo = decided;
            queueMatches.offline().forEach(matches -> matches.removeBelow(decided));
        }
    }

    /** Skips the messages in the range that match no filter of a connected or recently departed consumer. */
    private void skipUnmatched(QueueDeliveryState queue, SubscriptionFilters.QueueMatches matches, long from, long to) {
        // Jump to the next unacknowledged offset, because millions in between may already be acknowledged.
        long first = queue.progress.nextUnacked(from);
        while (first < to) {
            long wanted = matches.nextMatch(first, to);
            skip(queue, first, wanted);
            first = queue.progress.nextUnacked(wanted + 1);
        }
    }

    /**
     * Skips old messages that match only the filters of consumers that have left. Such messages are normally kept in
     * case those consumers return. They are skipped only as a last resort, when they would stall the queue because the
     * memory for out-of-order acknowledgements is exhausted.
     */
    private void freeMemory(QueueDeliveryState queue, SubscriptionFilters.QueueMatches matches) {
        long before = Math.min(queue.endOffset - config.offsetSpanMax(), matches.onlineScannedUpTo());
        long base = queue.progress.base();
        if (leases.isAckMemoryFull() && base < before && !matches.offline().isEmpty()) {
            skipUnmatched(queue, matches.withoutOffline(), base, before);
            if (queue.progress.base() > base) {
                environment.onEvicted(queue.key.queueId(), before);
            }
        }
    }

    /** Acknowledges a range of messages without delivering them, except those that a consumer is processing. */
    private void skip(QueueDeliveryState queue, long from, long to) {
        long first = from;
        for (UnackedMessage delivery :
                List.copyOf(queue.deliveries.subMap(from, to).values())) {
            long offset = delivery.offset;
            if (queue.redeliverable.containsKey(offset)) {
                leases.removeMessage(delivery);
                environment.onDropped(queue.key.queueId(), offset);
            } else {
                skipRange(queue, first, offset);
                first = offset + 1;
            }
        }
        skipRange(queue, first, to);
    }

    private void skipRange(QueueDeliveryState queue, long first, long end) {
        if (first < end) {
            leases.applyAndRecord(queue, new ProgressChange.Acked(first, (int) (end - first)));
        }
    }

    private void grantLease(
            QueueDeliveryState queue, long first, int count, int attempt, LeaseRequest claim, LeasedBatch batch) {
        Lease lease = new Lease(
                attempt, claim.visibleAtMillis, claim.nonce, claim.clientId, claim.attemptKey, claim.kind, "");
        batch.add(new LeasedBatch.LeasedRange(queue, first, count, lease));
        leases.lease(queue, first, count, lease);
    }

    private void start(QueueDeliveryState queue, IntToLongFunction startOf) {
        if (!queue.progress.opened()) {
            leases.applyAndRecord(queue, new ProgressChange.Opened(startOf.applyAsLong(queue.key.queueId())));
        }
    }

    @Override
    public void checkQueue(QueueDeliveryState queue) {
        if (!queue.scheduled && queue.hasMessages()) {
            queue.scheduled = true;
            readyQueues.addLast(queue);
        }
        resumeFilterScan(queue);
    }

    /**
     * Resumes the search for messages that match the consumers' filters, once all matches found so far are
     * acknowledged. This does not wait for a receive request, because messages that match no filter must be skipped
     * even while nobody polls.
     */
    private void resumeFilterScan(QueueDeliveryState queue) {
        long base = queue.progress.base();
        if (filters.hasFilters()
                && base >= queue.filteredUpTo
                && base < queue.endOffset
                && base != queue.lastFilterScanOffset) {
            queue.lastFilterScanOffset = base;
            filters.matches(queue, limit(queue));
        }
    }

    /**
     * Returns the offset below which the queue's messages may be delivered. This is normally the end of the queue. If
     * the memory for tracking out-of-order acknowledgements is exhausted, it is at most a fixed distance after the
     * first unacknowledged message.
     */
    private long limit(QueueDeliveryState queue) {
        return leases.isAckMemoryFull()
                ? Math.min(queue.endOffset, queue.progress.base() + config.offsetSpanMax())
                : queue.endOffset;
    }
}
