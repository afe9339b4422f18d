package io.argosy.broker.leader.leases;

import java.util.List;

/** Acknowledges, without a delivery, the messages that match no filter of a consumer group's members. */
record UnmatchedMessageSkipper(
        LeaseTable leases,
        SubscriptionFilters filters,
        DeliveryLimits limits,
        ConsumeConfig config,
        SubscriptionFilters.FilterEnvironment environment) {

    /** Skips a failed message if no member's filter matches it any more. */
    void skipIfUnmatched(UnackedRange delivery) {
        QueueDeliveryState queue = delivery.queue;
        long offset = delivery.offset;
        if (offset < queue.unmatchedSkippedUpToOffset) {
            filters.matches(queue, limits.deliverableEndOffset(queue))
                    .filter(matches -> !matches.acceptsAll() && offset < matches.scannedUpTo())
                    .ifPresent(matches -> skipUnmatched(queue, matches, offset, offset + 1));
        }
    }

    /** Skips or sets aside the unmatched messages among those that the filter scans have reached. */
    void applyFilters(QueueDeliveryState queue) {
        filters.matches(queue, limits.deliverableEndOffset(queue)).ifPresent(matches -> {
            deferUnmatched(queue, matches);
            if (!matches.acceptsAll()) {
                skipUnmatched(queue, matches);
                freeMemory(queue, matches);
            }
        });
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

    /**
     * Resumes the search for messages that match the consumers' filters, once all matches found so far are
     * acknowledged. This does not wait for a receive request, because messages that match no filter must be skipped
     * even while nobody polls.
     */
    void resumeFilterScan(QueueDeliveryState queue) {
        long base = queue.progress.baseOffset();
        if (filters.hasFilters()
                && base >= queue.unmatchedSkippedUpToOffset
                && base < queue.endOffset
                && base != queue.lastFilterScanOffset) {
            queue.lastFilterScanOffset = base;
            filters.matches(queue, limits.deliverableEndOffset(queue));
        }
    }
}
