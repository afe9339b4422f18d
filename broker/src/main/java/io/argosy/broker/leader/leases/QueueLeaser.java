package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.leases.SubscriptionDispatcher.LastAttempts;
import io.argosy.broker.leader.leases.SubscriptionDispatcher.LeaseRequest;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.Lease;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongPredicate;

/** Leases the messages of one queue to a receive request: first those that await redelivery, and then new ones. */
record QueueLeaser(LeaseTable leases, SubscriptionFilters filters, MessageExpiry expiry, DeliveryLimits limits) {

    /** Leases messages of a queue that is not FIFO. */
    void lease(QueueDeliveryState queue, Redelivery redelivery, LeaseRequest request, LeasedBatch batch) {
        if (request.lastAttempts() == LastAttempts.EXCLUDED && leases.allowsOneAttempt()) {
            return;
        }
        if (request.lastAttempts() == LastAttempts.ONLY && !leases.allowsOneAttempt()) {
            redeliverInOrder(queue, leases.lastAttemptsOf(queue), offset -> true, request, batch);
        } else if (request.filter().matchesAll()) {
            leaseUnfiltered(queue, redelivery, request, batch);
        } else {
            leaseMessagesMatchingFilter(queue, redelivery, request, batch);
        }
    }

    boolean awaitsFilterMatches(QueueDeliveryState queue, MessageFilter filter) {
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
    void probeWithNewestMessage(QueueDeliveryState queue, LeaseRequest request, LeasedBatch batch) {
        FilterMatchOffsets matches = filters.matchesOf(queue, request.filter());
        OptionalLong newest;
        if (queue.progress.lease(queue.newMessageBackoffProbeOffset).isPresent()) {
            newest = OptionalLong.empty();
        } else if (queue.fifoScheduler.isPresent()) {
            newest = queue.fifoScheduler
                    .get()
                    .selectNewestDeliverableOffset(offset -> matches.matches(offset) && isUndelivered(queue, offset));
        } else {
            newest = matches.newestUndelivered(queue.progress, limits.deliverableEndOffset(queue));
            if (newest.isPresent() && expiry.admit(queue, newest.getAsLong())) {
                grantLease(queue, newest.getAsLong(), 1, 1, request, batch);
            }
        }
        queue.newMessageBackoffProbeOffset = newest.orElse(-1);
        scanForMoreFilterMatches(queue, matches);
    }

    private void leaseUnfiltered(
            QueueDeliveryState queue, Redelivery redelivery, LeaseRequest request, LeasedBatch batch) {
        redeliver(queue, redelivery, offset -> true, request, batch);
        while (queue.nextOffset() < limits.deliverableEndOffset(queue)) {
            int room =
                    Math.min(request.messagesMax() - batch.messageCount(), limits.remainingUnackedCapacity(redelivery));
            if (room <= 0 || expiry.isQueueBlocked()) {
                return;
            }
            long first = queue.nextOffset();
            long limit = Math.min(limits.deliverableEndOffset(queue), first + room);
            long end = queue.progress.endOfUndelivered(first, limit);
            leaseUnexpired(queue, first, end, offset -> true, request, batch);
        }
        limits.limitedByMemory |= queue.nextOffset() < queue.endOffset;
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
        long admitted = expiry.admit(queue, first, end, limits.deliverableEndOffset(queue), wanted);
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
                        && queue.poisonMessageDetector.mayDeliver(delivery, request.clientId())) {
                    queue.lastRedeliveredBackoffProbeOffset = delivery.offset;
                    grantLease(queue, delivery.offset, 1, delivery.lease.attempt() + 1, request, batch);
                    return;
                }
            }
        }
    }

    /** Redelivers at most one suspected poison message, and then the other waiting messages, lowest offset first. */
    private void redeliverDue(QueueDeliveryState queue, LongPredicate wanted, LeaseRequest request, LeasedBatch batch) {
        LongPredicate selected = wanted;
        if (request.lastAttempts() == LastAttempts.EXCLUDED) {
            Map<Long, UnackedRange> excluded = leases.lastAttemptsOf(queue);
            selected = wanted.and(offset -> !excluded.containsKey(offset));
        }
        redeliverSuspect(queue, selected, request, batch);
        redeliverInOrder(queue, queue.redeliverable, selected, request, batch);
    }

    private void redeliverInOrder(
            QueueDeliveryState queue,
            NavigableMap<Long, UnackedRange> waiting,
            LongPredicate wanted,
            LeaseRequest request,
            LeasedBatch batch) {
        for (Map.Entry<Long, UnackedRange> next = waiting.firstEntry();
                next != null && batch.messageCount() < request.messagesMax() && !expiry.isQueueBlocked();
                next = waiting.higherEntry(next.getKey())) {
            UnackedRange delivery = next.getValue();
            if (wanted.test(delivery.offset) && expiry.admit(queue, delivery.offset)) {
                grantLease(queue, delivery.offset, 1, delivery.lease.attempt() + 1, request, batch);
            }
        }
    }

    private void redeliverSuspect(
            QueueDeliveryState queue, LongPredicate wanted, LeaseRequest request, LeasedBatch batch) {
        PoisonMessageDetector detector = queue.poisonMessageDetector;
        for (Optional<UnackedRange> next = detector.nextSuspect(request.clientId(), wanted);
                next.isPresent() && !expiry.isQueueBlocked();
                next = detector.nextSuspect(request.clientId(), wanted)) {
            UnackedRange suspect = next.get();
            if (expiry.admit(queue, suspect.offset) && detector.mayDeliver(suspect, request.clientId())) {
                grantLease(queue, suspect.offset, 1, suspect.lease.attempt() + 1, request, batch);
                return;
            }
        }
    }

    private void leaseMessagesMatchingFilter(
            QueueDeliveryState queue, Redelivery redelivery, LeaseRequest request, LeasedBatch batch) {
        FilterMatchOffsets matches = filters.matchesOf(queue, request.filter());
        redeliver(queue, redelivery, matches::matches, request, batch);
        OptionalLong next = matches.nextUndelivered();
        while (next.isPresent()) {
            int room =
                    Math.min(request.messagesMax() - batch.messageCount(), limits.remainingUnackedCapacity(redelivery));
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

    void scanForMoreFilterMatches(QueueDeliveryState queue, FilterMatchOffsets matches) {
        long limit = limits.deliverableEndOffset(queue);
        limits.limitedByMemory |= !filters.scanForMoreMatches(queue, matches, limit)
                || (matches.scanEndOffset() >= limit && limit < queue.endOffset);
    }

    private static boolean isUndelivered(QueueDeliveryState queue, long offset) {
        return !queue.progress.isAcked(offset) && queue.progress.lease(offset).isEmpty();
    }

    void grantLease(
            QueueDeliveryState queue, long first, int count, int attempt, LeaseRequest request, LeasedBatch batch) {
        Lease lease = new Lease(
                attempt,
                request.visibleAtMillis(),
                request.nonce(),
                request.clientId(),
                request.receiveAttemptKey(),
                request.kind(),
                "");
        batch.add(new LeasedBatch.LeasedRange(queue, first, count, lease));
        // A message that is passed from one closing consumer to the next must not restart its wait each time.
        batch.urgent |= queue.firstDelivery(first, first + 1)
                .filter(known -> known.cleanCloses > 1)
                .isPresent();
        leases.lease(queue, first, count, lease);
    }
}
