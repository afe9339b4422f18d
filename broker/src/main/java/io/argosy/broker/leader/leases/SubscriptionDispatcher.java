package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.leases.LeaseTable.AttemptLimit;
import io.argosy.broker.leader.leases.LeaseTable.ProgressJournal;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.queue.OffsetInterval;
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
     * @param onePerMessageGroup whether to deliver at most one message per message group (ordering key), because the client
     *     may process the messages of a response concurrently
     */
    public record LeaseRequest(
            int messagesMax,
            String clientId,
            long receiveAttemptKey,
            long visibleAtMillis,
            long nonce,
            Lease.Kind kind,
            boolean onePerMessageGroup,
            MessageFilter filter) {

        private LeaseRequest forSingleMessage() {
            return new LeaseRequest(
                    1, clientId, receiveAttemptKey, visibleAtMillis, nonce, kind, onePerMessageGroup, filter);
        }
    }

    /** Selects which previously failed messages are redelivered before any new message is delivered. */
    private enum Redelivery {
        LOWEST,
        /** No failed message, so that a consumer group in backoff is probed with a new message. */
        NONE,
        /** The failed messages in rotation, so that each probe of a consumer group in backoff uses another. */
        ROUND_ROBIN
    }

    /** The unacknowledged messages that a subscription may have even if the leader's memory is exhausted. */
    public static final int GUARANTEED_IN_FLIGHT_MESSAGES = 64;

    public final LeaseTable leases;

    private final boolean fifo;
    private final ConsumeConfig config;
    private final MemoryCharge filterMemory;
    private final FailingConsumerBackoff backoff;
    private final SubscriptionFilters filters;
    private final SubscriptionFilters.FilterEnvironment environment;
    private final MessageDeadlines deadlines;
    private final MessageExpiry expiry;
    /** Empty unless the topic is a priority topic. */
    private final Optional<PriorityOrder> priorityOrder;

    private final Deque<QueueDeliveryState> readyQueues = new ArrayDeque<>();
    /** Whether the last {@link #lease} left messages in a queue because there was no memory to track them. */
    private boolean deliveryLimitedByMemory;

    /** The user of the most recent receive request, who is charged for this dispatcher's memory. */
    private String userChargedForMemory = "";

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
            ConsumerCrashTracker consumers,
            MessageExpiry.Environment expiryEnvironment,
            Optional<PriorityOrder> priorityOrder) {
        this.fifo = fifo;
        this.environment = environment;
        this.config = config;
        this.backoff = backoff;
        this.filterMemory = new MemoryCharge(memory.accountFor(LeaderMemoryBudget.Category.FILTERED_MESSAGES));
        this.priorityOrder = priorityOrder;
        this.deadlines = new MessageDeadlines(expiryEnvironment);
        this.leases = new LeaseTable(
                group, topicId, queueCount, fifo, memory, journal, lastAttempts, backoff, consumers, deadlines, this);
        this.expiry = new MessageExpiry(expiryEnvironment, deadlines, leases);
        this.filters = new SubscriptionFilters(environment, filterMemory);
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
        onQueueMayHaveMessages(queue);
    }

    void onAppended(int queueId, long end, IntToLongFunction startOf) {
        QueueDeliveryState queue = leases.queue(queueId);
        if (end > queue.endOffset) {
            queue.endOffset = end;
            start(queue, startOf);
            onQueueMayHaveMessages(queue);
        }
    }

    /** Makes a failed message available for redelivery, or skips it if no member's filter matches it any more. */
    @Override
    public void onRedeliverable(UnackedRange delivery) {
        QueueDeliveryState queue = delivery.queue;
        long offset = delivery.offset;
        if (offset < queue.unmatchedSkippedUpToOffset) {
            filters.matches(queue, deliverableEndOffset(queue))
                    .filter(matches -> !matches.acceptsAll() && offset < matches.scannedUpTo())
                    .ifPresent(matches -> skipUnmatched(queue, matches, offset, offset + 1));
        }
        onQueueMayHaveMessages(queue);
    }

    /**
     * A last resort when the memory for tracking out-of-order acknowledgements is exhausted. An offset reset may have
     * skipped messages that consumers are still processing, and the broker normally waits for their acknowledgements.
     * If these are the queue's oldest unacknowledged messages, this method stops waiting and marks them as
     * acknowledged.
     */
    private void dropMessagesSkippedByReset(QueueDeliveryState queue) {
        while (leases.isAckTrackingMemoryFull()) {
            long base = queue.progress.baseOffset();
            if (queue.progress.lease(base).filter(Lease::isSkipped).isEmpty()) {
                return;
            }
            leases.endStaleLease(leases.find(queue.key.queueId(), base).orElseThrow());
        }
    }

    public boolean hasMessages() {
        return !readyQueues.isEmpty();
    }

    boolean hasFilters() {
        return filters.hasFilters();
    }

    /** Returns whether the limit of unacknowledged messages is reached, so that only redeliveries are possible. */
    boolean isFull() {
        return remainingUnackedCapacity() <= 0;
    }

    /** The reason why a consumer group receives no new messages although it has a backlog. */
    public enum StallReason {
        NONE("there is none"),
        IN_FLIGHT_LIMIT("it has reached its limit of in-flight messages"),
        IN_FLIGHT_MEMORY(
                "the leader's memory for the in-flight messages of all groups is exhausted, or the user's share of it"),
        BACKLOG_MEMORY("the leader has no memory left to track the messages that follow unacknowledged ones");

        final String reason;

        StallReason(String reason) {
            this.reason = reason;
        }

        /** Returns whether the stall can end when other consumer groups release memory. */
        public boolean isMemoryShortage() {
            return this == IN_FLIGHT_MEMORY || this == BACKLOG_MEMORY;
        }
    }

    public StallReason stallReason() {
        if (!hasMessages()) {
            return StallReason.NONE;
        }
        if (isFull()) {
            return leases.count() < config.leasesMax() ? StallReason.IN_FLIGHT_MEMORY : StallReason.IN_FLIGHT_LIMIT;
        }
        return deliveryLimitedByMemory ? StallReason.BACKLOG_MEMORY : StallReason.NONE;
    }

    /** Returns how many new messages fit the limit of unacknowledged ones. Redeliveries are already counted. */
    private int remainingUnackedCapacity() {
        return (leases.isFull() ? Math.min(GUARANTEED_IN_FLIGHT_MESSAGES, config.leasesMax()) : config.leasesMax())
                - leases.count();
    }

    /**
     * Returns how many more messages may be delivered for the first time, given the limit on unacknowledged messages. A
     * consumer group that fails on every message occasionally gets one new message beyond that limit. Otherwise it
     * could never recover if all its outstanding messages are poison messages.
     */
    private int remainingUnackedCapacity(Redelivery redelivery) {
        return redelivery == Redelivery.NONE && backoff.mayProbeWithNewMessage() ? 1 : remainingUnackedCapacity();
    }

    /** Releases the bytes that this dispatcher has reserved in the leader's memory limit. */
    void close() {
        leases.close();
        filterMemory.close();
    }

    /** Removes a departed client's filter, and {@linkplain LeaseTable#release releases} its messages. */
    public void releaseClient(String clientId, long visibleAtMillis) {
        filters.onClientGone(clientId);
        leases.release(clientId, visibleAtMillis);
    }

    /** Leases up to the requested number of messages to a consumer, visiting the queues in turn or by priority. */
    public LeasedBatch lease(LeaseRequest request) {
        chargeMemoryToUser(ClientKey.user(request.clientId));
        filters.setFilter(request.clientId, request.filter);
        deliveryLimitedByMemory = false;
        if (fifo) {
            leases.queues().stream()
                    .filter(queue -> queue.mustRetestDeferredMessagesWith(request.filter))
                    .forEach(queue -> {
                        queue.makeUnmatchedMessagesDeliverable();
                        onQueueMayHaveMessages(queue);
                    });
        }
        return backoff.isActive()
                ? leaseBackoffProbeMessage(request.forSingleMessage())
                : lease(request, Redelivery.LOWEST);
    }

    private void chargeMemoryToUser(String user) {
        if (!user.equals(userChargedForMemory)) {
            userChargedForMemory = user;
            leases.chargeMemoryToUser(user);
            filterMemory.chargeTo(user);
        }
    }

    /** Leases at most one backoff probe. Prefers a new message, or poison messages would be retried forever. */
    private LeasedBatch leaseBackoffProbeMessage(LeaseRequest request) {
        if (!backoff.mayDeliverProbeMessage(request.clientId)) {
            return new LeasedBatch(false);
        }
        int before = leases.count();
        LeasedBatch batch = lease(request, Redelivery.NONE);
        if (batch.isEmpty()) {
            batch = lease(request, Redelivery.ROUND_ROBIN);
        }
        if (!batch.isEmpty()) {
            backoff.startProbe(request.clientId, leases.count() > before);
            if (priorityOrder.isPresent()) {
                priorityOrder.get().onProbed(batch);
            }
        }
        return batch;
    }

    private LeasedBatch lease(LeaseRequest request, Redelivery redelivery) {
        LeasedBatch batch = new LeasedBatch(false);
        boolean byPriority = priorityOrder.isPresent() && redelivery == Redelivery.LOWEST;
        if (byPriority) {
            priorityOrder.get().sort(readyQueues);
        } else if (priorityOrder.isPresent()) {
            priorityOrder.get().sortForProbe(readyQueues);
        }
        for (int turns = readyQueues.size(); turns > 0 && batch.messageCount() < request.messagesMax; turns--) {
            QueueDeliveryState queue = readyQueues.pollFirst();
            queue.inReadyQueues = false;
            expiry.beginQueue();
            if (redelivery == Redelivery.NONE && remainingUnackedCapacity(redelivery) > 0) {
                probeWithNewestMessage(queue, request, batch);
            }
            if (queue.fifoScheduler.isPresent()) {
                leaseInOrder(queue, queue.fifoScheduler.get(), redelivery, request, batch);
            } else if (request.filter.matchesAll()) {
                lease(queue, redelivery, request, batch);
            } else {
                leaseMessagesMatchingFilter(queue, redelivery, request, batch);
            }
            onQueueMayHaveMessages(queue);
            if (byPriority && (expiry.isQueueBlocked() || awaitsFilterMatches(queue, request.filter))) {
                break;
            }
        }
        deadlines.clearCache();
        batch.urgent |= isFull() || deliveryLimitedByMemory;
        if (byPriority && !batch.isEmpty()) {
            priorityOrder.get().onServed(batch);
        }
        return batch;
    }

    private boolean awaitsFilterMatches(QueueDeliveryState queue, MessageFilter filter) {
        if (filter.matchesAll()) {
            return false;
        }
        FilterMatchOffsets matches = filters.matchesOf(queue, filter);
        matches.expectsMatches |= !matches.scanning;
        return matches.scanning && matches.expectsMatches;
    }

    /**
     * Selects the queue's newest message to test whether a failing consumer group has recovered. Testing only in offset
     * order could take days to get past a long sequence of poison messages. If the newest message fails too, the
     * following test uses offset order again. In a FIFO topic, this method only chooses which ordering key is delivered
     * next.
     */
    private void probeWithNewestMessage(QueueDeliveryState queue, LeaseRequest request, LeasedBatch batch) {
        FilterMatchOffsets matches = filters.matchesOf(queue, request.filter);
        OptionalLong newest;
        if (queue.progress.lease(queue.newMessageBackoffProbeOffset).isPresent()) {
            newest = OptionalLong.empty();
        } else if (queue.fifoScheduler.isPresent()) {
            newest = queue.fifoScheduler
                    .get()
                    .selectNewestDeliverableOffset(offset -> matches.matches(offset) && isUndelivered(queue, offset));
        } else {
            newest = matches.newestUndelivered(queue.progress, deliverableEndOffset(queue));
            if (newest.isPresent() && expiry.admit(queue, newest.getAsLong())) {
                grantLease(queue, newest.getAsLong(), 1, 1, request, batch);
            }
        }
        queue.newMessageBackoffProbeOffset = newest.orElse(-1);
        scanForMoreFilterMatches(queue, matches);
    }

    private void lease(QueueDeliveryState queue, Redelivery redelivery, LeaseRequest request, LeasedBatch batch) {
        redeliver(queue, redelivery, offset -> true, request, batch);
        while (queue.nextOffset() < deliverableEndOffset(queue)) {
            int room = Math.min(request.messagesMax - batch.messageCount(), remainingUnackedCapacity(redelivery));
            if (room <= 0 || expiry.isQueueBlocked()) {
                return;
            }
            long first = queue.nextOffset();
            long limit = Math.min(deliverableEndOffset(queue), first + room);
            long end = queue.progress.endOfUndelivered(first, limit);
            leaseUnexpired(queue, first, end, offset -> true, request, batch);
        }
        deliveryLimitedByMemory |= queue.nextOffset() < queue.endOffset;
    }

    /**
     * Leases the undelivered messages in [first, end) up to the first expired one, or removes leading expired messages.
     *
     * @return the end of the leased messages
     */
    private long leaseUnexpired(
            QueueDeliveryState queue,
            long first,
            long end,
            LongPredicate wanted,
            LeaseRequest request,
            LeasedBatch batch) {
        long admitted = expiry.admit(queue, first, end, deliverableEndOffset(queue), wanted);
        if (admitted > first) {
            grantLease(queue, first, (int) (admitted - first), 1, request, batch);
        }
        return admitted;
    }

    private void redeliver(
            QueueDeliveryState queue,
            Redelivery redelivery,
            LongPredicate wanted,
            LeaseRequest request,
            LeasedBatch batch) {
        switch (redelivery) {
            case LOWEST -> redeliverDue(queue, wanted, request, batch);
            case ROUND_ROBIN -> redeliverBackoffProbeMessage(queue, wanted, request, batch);
            case NONE -> {}
        }
    }

    /**
     * Redelivers one failed message to test whether a consumer group that fails on every message has recovered. The
     * failed messages are used in rotation, including those that are suspected of crashing consumers. The usual choice,
     * the suspect with the most delivery attempts, would always be the same message, because these tests do not count
     * as attempts.
     */
    private void redeliverBackoffProbeMessage(
            QueueDeliveryState queue, LongPredicate wanted, LeaseRequest request, LeasedBatch batch) {
        for (Map<Long, UnackedRange> part : List.of(
                queue.deliveries.tailMap(queue.lastRedeliveredBackoffProbeOffset, false),
                queue.deliveries.headMap(queue.lastRedeliveredBackoffProbeOffset, true))) {
            for (UnackedRange delivery : List.copyOf(part.values())) {
                if (expiry.isQueueBlocked()) {
                    return;
                }
                if (delivery.state == UnackedRange.State.AWAITING_RETRY
                        && wanted.test(delivery.offset)
                        && expiry.admit(queue, delivery.offset)
                        && queue.poisonMessageDetector.mayDeliver(delivery, request.clientId)) {
                    queue.lastRedeliveredBackoffProbeOffset = delivery.offset;
                    grantLease(queue, delivery.offset, 1, delivery.lease.attempt() + 1, request, batch);
                    return;
                }
            }
        }
    }

    /** Redelivers at most one suspected poison message, and then the other waiting messages, lowest offset first. */
    private void redeliverDue(QueueDeliveryState queue, LongPredicate wanted, LeaseRequest request, LeasedBatch batch) {
        redeliverSuspect(queue, wanted, request, batch);
        for (Map.Entry<Long, UnackedRange> next = queue.redeliverable.firstEntry();
                next != null && batch.messageCount() < request.messagesMax && !expiry.isQueueBlocked();
                next = queue.redeliverable.higherEntry(next.getKey())) {
            UnackedRange delivery = next.getValue();
            if (wanted.test(delivery.offset) && expiry.admit(queue, delivery.offset)) {
                grantLease(queue, delivery.offset, 1, delivery.lease.attempt() + 1, request, batch);
            }
        }
    }

    private void redeliverSuspect(
            QueueDeliveryState queue, LongPredicate wanted, LeaseRequest request, LeasedBatch batch) {
        PoisonMessageDetector detector = queue.poisonMessageDetector;
        for (Optional<UnackedRange> next = detector.nextSuspect(request.clientId, wanted);
                next.isPresent() && !expiry.isQueueBlocked();
                next = detector.nextSuspect(request.clientId, wanted)) {
            UnackedRange suspect = next.get();
            if (expiry.admit(queue, suspect.offset) && detector.mayDeliver(suspect, request.clientId)) {
                grantLease(queue, suspect.offset, 1, suspect.lease.attempt() + 1, request, batch);
                return;
            }
        }
    }

    private void leaseMessagesMatchingFilter(
            QueueDeliveryState queue, Redelivery redelivery, LeaseRequest request, LeasedBatch batch) {
        FilterMatchOffsets matches = filters.matchesOf(queue, request.filter);
        redeliver(queue, redelivery, matches::matches, request, batch);
        OptionalLong next = matches.nextUndelivered();
        while (next.isPresent()) {
            int room = Math.min(request.messagesMax - batch.messageCount(), remainingUnackedCapacity(redelivery));
            if (room <= 0 || expiry.isQueueBlocked()) {
                return;
            }
            long first = next.getAsLong();
            long end = first;
            long limit = isUndelivered(queue, first) ? queue.progress.endOfUndelivered(first, first + room) : first;
            while (end < limit && matches.matches(end)) {
                end++;
            }
            if (end > first) {
                end = leaseUnexpired(queue, first, end, matches::matches, request, batch);
            }
            if (!expiry.isQueueBlocked()) {
                matches.onDelivered(Math.max(first, end - 1));
            }
            next = matches.nextUndelivered();
        }
        scanForMoreFilterMatches(queue, matches);
    }

    /** Leases the oldest undelivered messages of each message group that has no message in flight. */
    private void leaseInOrder(
            QueueDeliveryState queue,
            FifoDeliveryScheduler groups,
            Redelivery redelivery,
            LeaseRequest request,
            LeasedBatch batch) {
        dropMessagesSkippedByReset(queue);
        groups.skipTo(queue.afterLongGap(queue.progress.nextUnacked(groups.scanEndOffset())));
        boolean further = groups.areInFlightGroupsKnown()
                && leaseFromUnblockedMessageGroups(queue, groups, redelivery, request, batch);
        long limit = deliverableEndOffset(queue);
        // While the consumer group fails on every message, keep looking for more ordering keys, because each key found
        // so far may be blocked by a poison message.
        groups.scan(queue.progress.baseOffset(), limit, further || backoff.isActive())
                .ifPresent(range -> environment.scanMessageGroups(queue.key.queueId(), range.from(), range.limit()));
        deliveryLimitedByMemory |= groups.scanEndOffset() < queue.endOffset
                && (groups.scanEndOffset() >= limit || !groups.hasFreeMemory());
    }

    /**
     * Selects messages for a receive request, from the ordering keys that have no message in flight.
     *
     * @return whether reading further in the queue may help: the response is not full, and the consumer's filter
     *     rejected some candidates
     */
    private boolean leaseFromUnblockedMessageGroups(
            QueueDeliveryState queue,
            FifoDeliveryScheduler groups,
            Redelivery redelivery,
            LeaseRequest request,
            LeasedBatch batch) {
        Optional<FilterMatchOffsets> matching =
                request.filter.matchesAll() ? Optional.empty() : Optional.of(filters.matchesOf(queue, request.filter));
        LongPredicate matches = offset -> matching.isEmpty() || matching.get().matches(offset);
        boolean unwanted = false;
        List<FifoDeliveryScheduler.PendingMessageGroup> aside = new ArrayList<>();
        while (batch.messageCount() < request.messagesMax && !expiry.isQueueBlocked()) {
            Optional<FifoDeliveryScheduler.PendingMessageGroup> next = groups.pollReadyGroup();
            if (next.isEmpty()) {
                break;
            }
            int before = batch.messageCount();
            boolean expired = false;
            for (long offset : next.get().nextOffsets(request.onePerMessageGroup ? 1 : request.messagesMax - before)) {
                Optional<UnackedRange> known = leases.find(queue.key.queueId(), offset);
                boolean wanted = matches.test(offset);
                unwanted |= !wanted;
                expired = wanted
                        && expiry.admit(queue, offset, offset + 1, deliverableEndOffset(queue), matches) == offset;
                if (!wanted
                        || expired
                        || (known.isEmpty() && remainingUnackedCapacity(redelivery) <= 0)
                        || (known.isPresent()
                                && !queue.poisonMessageDetector.mayDeliver(known.get(), request.clientId))) {
                    break;
                }
                batch.urgent = batch.urgent
                        || groups.scanEndOffset() < queue.endOffset
                        || next.get().nextOffsets(2).size() > 1;
                groups.onDelivered(next.get(), offset);
                int attempts = known.map(delivery -> delivery.lease.attempt()).orElse(0);
                grantLease(queue, offset, 1, attempts + 1, request, batch);
            }
            if (expired) {
                groups.requeue(List.of(next.get()));
            } else if (batch.messageCount() == before) {
                aside.add(next.get());
            }
        }
        groups.requeue(aside);
        boolean isShort = batch.messageCount() < request.messagesMax;
        if (isShort) {
            matching.ifPresent(filterMatches -> scanForMoreFilterMatches(queue, filterMatches));
        }
        return isShort && unwanted;
    }

    private void scanForMoreFilterMatches(QueueDeliveryState queue, FilterMatchOffsets matches) {
        long limit = deliverableEndOffset(queue);
        deliveryLimitedByMemory |= !filters.scanForMoreMatches(queue, matches, limit)
                || (matches.scanEndOffset() >= limit && limit < queue.endOffset);
    }

    /**
     * Receives the result of an index lookup that determined the message group (ordering key) of consecutive messages
     * in a queue.
     *
     * @param minOffset the queue's oldest retained offset
     * @param first the end of the gap in which the lookup began, if any; otherwise its first retained offset
     * @param hashes the message group hash of each message, starting at offset {@code first}; 0 for a message without a
     *     group
     */
    void onMessageGroupsScanned(int queueId, long minOffset, long first, List<Integer> hashes) {
        QueueDeliveryState queue = leases.queue(queueId);
        FifoDeliveryScheduler groups = queue.fifoScheduler.orElseThrow();
        leases.dropBelow(queueId, minOffset);
        long gapStart = Math.max(minOffset, groups.scanStartOffset());
        groups.onScanned(first, hashes);
        if (gapStart < first) {
            leases.skipGaps(queueId, List.of(new OffsetInterval(gapStart, first)));
        }
        if (hashes.contains(FifoDeliveryScheduler.REMOVED_HASH)) {
            // A removed message would block all message groups until its retry delay ends.
            leases.skipGaps(
                    queueId,
                    leases.findAll(queue, first, first + hashes.size()).stream()
                            .filter(delivery ->
                                    hashes.get((int) (delivery.offset - first)) == FifoDeliveryScheduler.REMOVED_HASH)
                            .map(delivery -> new OffsetInterval(delivery.offset, delivery.offset + 1))
                            .toList());
        }
        onQueueMayHaveMessages(queue);
    }

    private static boolean isUndelivered(QueueDeliveryState queue, long offset) {
        return !queue.progress.isAcked(offset) && queue.progress.lease(offset).isEmpty();
    }

    /** Receives the matching offsets that a filter scan has found below {@code end}. */
    void onFilterScanCompleted(int queueId, FilterMatchOffsets matches, long end, List<Long> wanted) {
        matches.onScanned(end, wanted);
        applyFilters(leases.queue(queueId));
    }

    /** Filters every queue's backlog again, because filters can change or become known without a new message. */
    void reapplyFilters() {
        if (filters.hasFilters()) {
            leases.queues().stream()
                    .filter(queue -> queue.progress.baseOffset() < queue.endOffset)
                    .forEach(this::applyFilters);
        }
    }

    private void applyFilters(QueueDeliveryState queue) {
        filters.matches(queue, deliverableEndOffset(queue)).ifPresent(matches -> {
            deferUnmatched(queue, matches);
            if (!matches.acceptsAll()) {
                skipUnmatched(queue, matches);
                freeMemory(queue, matches);
            }
        });
        onQueueMayHaveMessages(queue);
    }

    /** Sets aside FIFO messages that match no connected consumer, so that they do not block their message group. */
    private static void deferUnmatched(QueueDeliveryState queue, SubscriptionFilters.QueueMatches matches) {
        if (queue.fifoScheduler.isPresent()) {
            if (!queue.onlineFilterMatches.containsAll(matches.onlineConsumerMatches())) {
                queue.makeUnmatchedMessagesDeliverable();
            }
            queue.onlineFilterMatches = matches.onlineConsumerMatches();
            queue.onlineFiltersTestedUpToOffset =
                    Math.max(queue.onlineFiltersTestedUpToOffset, matches.onlineFiltersScanEndOffset());
        }
    }

    private void skipUnmatched(QueueDeliveryState queue, SubscriptionFilters.QueueMatches queueMatches) {
        long decided = queueMatches.scannedUpTo();
        if (decided > queue.unmatchedSkippedUpToOffset) {
            long from = Math.max(queue.unmatchedSkippedUpToOffset, queue.progress.baseOffset());
            skipUnmatched(queue, queueMatches, from, decided);
            queue.unmatchedSkippedUpToOffset = decided;
            queueMatches.offlineConsumerMatches().forEach(matches -> matches.removeBelow(decided));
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
        long before =
                Math.min(queue.endOffset - config.offsetsBeyondFirstUnackedMax(), matches.onlineFiltersScanEndOffset());
        long base = queue.progress.baseOffset();
        if (leases.isAckTrackingMemoryFull()
                && base < before
                && !matches.offlineConsumerMatches().isEmpty()) {
            skipUnmatched(queue, matches.withoutOfflineConsumers(), base, before);
            if (queue.progress.baseOffset() > base) {
                environment.onOfflineConsumerBacklogEvicted(queue.key.queueId(), before);
            }
        }
    }

    /** Acknowledges a range of messages without delivering them, except those that a consumer is processing. */
    private void skip(QueueDeliveryState queue, long from, long to) {
        long first = from;
        List<UnackedRange> deliveries = leases.findAll(queue, from, to);
        long minOffset = deliveries.stream().anyMatch(delivery -> delivery.state == UnackedRange.State.AWAITING_RETRY)
                ? environment.dropDeleted(queue.key.queueId(), from)
                : from;
        for (UnackedRange delivery : deliveries) {
            long offset = delivery.offset;
            if (delivery.state == UnackedRange.State.AWAITING_RETRY && offset >= minOffset) {
                leases.remove(delivery);
                environment.onUnmatchedRedeliverySkipped(queue.key.queueId(), offset);
            } else {
                leases.skipUndelivered(queue, first, offset);
                first = offset + 1;
            }
        }
        leases.skipUndelivered(queue, first, to);
    }

    private void grantLease(
            QueueDeliveryState queue, long first, int count, int attempt, LeaseRequest request, LeasedBatch batch) {
        Lease lease = new Lease(
                attempt,
                request.visibleAtMillis,
                request.nonce,
                request.clientId,
                request.receiveAttemptKey,
                request.kind,
                "");
        batch.add(new LeasedBatch.LeasedRange(queue, first, count, lease));
        // A message that is passed from one closing consumer to the next must not restart its wait each time.
        batch.urgent |= queue.firstDelivery(first, first + 1)
                .filter(known -> known.cleanCloses > 1)
                .isPresent();
        leases.lease(queue, first, count, lease);
    }

    private void start(QueueDeliveryState queue, IntToLongFunction startOf) {
        if (!queue.progress.hasStartOffset()) {
            leases.applyAndRecord(queue, new ProgressChange.Opened(startOf.applyAsLong(queue.key.queueId())));
        }
    }

    @Override
    public void onQueueMayHaveMessages(QueueDeliveryState queue) {
        if (!queue.inReadyQueues && queue.hasMessages()) {
            queue.inReadyQueues = true;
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
        long base = queue.progress.baseOffset();
        if (filters.hasFilters()
                && base >= queue.unmatchedSkippedUpToOffset
                && base < queue.endOffset
                && base != queue.lastFilterScanOffset) {
            queue.lastFilterScanOffset = base;
            filters.matches(queue, deliverableEndOffset(queue));
        }
    }

    /**
     * Returns the offset below which the queue's messages may be delivered. This is normally the end of the queue. If
     * the memory for tracking out-of-order acknowledgements is exhausted, it is at most a fixed distance after the
     * first unacknowledged message.
     */
    private long deliverableEndOffset(QueueDeliveryState queue) {
        return leases.isAckTrackingMemoryFull()
                ? Math.min(queue.endOffset, queue.progress.baseOffset() + config.offsetsBeyondFirstUnackedMax())
                : queue.endOffset;
    }
}
