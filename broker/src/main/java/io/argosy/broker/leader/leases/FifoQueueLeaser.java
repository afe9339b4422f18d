package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.leases.SubscriptionDispatcher.LeaseRequest;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.queue.OffsetInterval;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;

/** Leases the messages of one FIFO queue to a receive request, in the order of each message group. */
record FifoQueueLeaser(
        LeaseTable leases,
        SubscriptionFilters filters,
        MessageExpiry expiry,
        DeliveryLimits limits,
        QueueLeaser leaser,
        FailingConsumerBackoff backoff,
        SubscriptionFilters.FilterEnvironment environment) {

    /** Leases the oldest undelivered messages of each message group that has no message in flight. */
    void leaseInOrder(
            QueueDeliveryState queue,
            FifoDeliveryScheduler groups,
            Redelivery redelivery,
            LeaseRequest request,
            LeasedBatch batch) {
        dropMessagesSkippedByReset(queue);
        groups.skipTo(queue.afterLongGap(queue.progress.nextUnacked(groups.scanEndOffset())));
        boolean further = groups.areInFlightGroupsKnown()
                && leaseFromUnblockedMessageGroups(queue, groups, redelivery, request, batch);
        long limit = limits.deliverableEndOffset(queue);
        // While the consumer group fails on every message, keep looking for more ordering keys, because each key found
        // so far may be blocked by a poison message.
        groups.scan(queue.progress.baseOffset(), limit, further || backoff.isActive())
                .ifPresent(range -> environment.scanMessageGroups(queue.key.queueId(), range.from(), range.limit()));
        limits.limitedByMemory |= groups.scanEndOffset() < queue.endOffset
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
        Optional<FilterMatchOffsets> matching = request.filter().matchesAll()
                ? Optional.empty()
                : Optional.of(filters.matchesOf(queue, request.filter()));
        LongPredicate matches = offset -> matching.isEmpty() || matching.get().matches(offset);
        boolean unwanted = false;
        List<FifoDeliveryScheduler.PendingMessageGroup> aside = new ArrayList<>();
        while (batch.messageCount() < request.messagesMax() && !expiry.isQueueBlocked()) {
            Optional<FifoDeliveryScheduler.PendingMessageGroup> next = groups.pollReadyGroup();
            if (next.isEmpty()) {
                break;
            }
            int before = batch.messageCount();
            boolean expired = false;
            for (long offset :
                    next.get().nextOffsets(request.onePerMessageGroup() ? 1 : request.messagesMax() - before)) {
                Optional<UnackedRange> known = leases.find(queue.key.queueId(), offset);
                boolean wanted = matches.test(offset);
                unwanted |= !wanted;
                expired = wanted
                        && expiry.admit(queue, offset, offset + 1, limits.deliverableEndOffset(queue), matches)
                                == offset;
                if (!wanted
                        || expired
                        || (known.isEmpty() && limits.remainingUnackedCapacity(redelivery) <= 0)
                        || (known.isPresent()
                                && !queue.poisonMessageDetector.mayDeliver(known.get(), request.clientId()))) {
                    break;
                }
                batch.urgent = batch.urgent
                        || groups.scanEndOffset() < queue.endOffset
                        || next.get().nextOffsets(2).size() > 1;
                groups.onDelivered(next.get(), offset);
                int attempts = known.map(delivery -> delivery.lease.attempt()).orElse(0);
                leaser.grantLease(queue, offset, 1, attempts + 1, request, batch);
            }
            if (expired) {
                groups.requeue(List.of(next.get()));
            } else if (batch.messageCount() == before) {
                aside.add(next.get());
            }
        }
        groups.requeue(aside);
        boolean isShort = batch.messageCount() < request.messagesMax();
        if (isShort) {
            matching.ifPresent(filterMatches -> leaser.scanForMoreFilterMatches(queue, filterMatches));
        }
        return isShort && unwanted;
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

    /** See {@link SubscriptionDispatcher#onMessageGroupsScanned}. */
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
    }
}
