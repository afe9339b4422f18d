package io.argosy.broker.leader.leases;

import io.argosy.broker.api.ShareSessionApi;
import io.argosy.broker.api.ShareSessionApi.Acknowledgement;
import io.argosy.broker.state.group.Lease;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToLongFunction;

/**
 * Ends and renews the leases that share consumers hold in one consumer group and topic (docs/adr/0149). As in Kafka, each
 * delivery spends an attempt, unless a change or shutdown of the leader has ended it. Runs on the event loop.
 */
public final class ShareLeaseAdjuster {

    /**
     * The times with which acknowledgements are applied.
     *
     * @param retryDelayMillis the delay after the failure of an attempt
     */
    public record Timing(long nowMillis, long lockMillis, IntToLongFunction retryDelayMillis) {}

    private final LeaseTable leases;
    private final LeaseIndex index;
    private final LeaseTable.AttemptLimit attemptLimit;
    private final FailingConsumerBackoff backoff;

    ShareLeaseAdjuster(
            LeaseTable leases, LeaseIndex index, LeaseTable.AttemptLimit attemptLimit, FailingConsumerBackoff backoff) {
        this.leases = leases;
        this.index = index;
        this.attemptLimit = attemptLimit;
        this.backoff = backoff;
    }

    /**
     * Applies a decision to those of the messages that the session holds. The caller must have expired the leases.
     *
     * @return false if there are others. The retry of an acknowledgement can also name messages that are already acknowledged
     */
    public boolean acknowledge(ShareHolder holder, int queueId, Acknowledgement acknowledgement, Timing timing) {
        QueueDeliveryState queue = leases.queue(queueId);
        long first = acknowledgement.first();
        long end = acknowledgement.end();
        List<UnackedRange> held = new ArrayList<>();
        long heldCount = 0;
        for (UnackedRange range : index.rangesWithin(queue, first, end)) {
            if (range.state == UnackedRange.State.IN_FLIGHT && holder.holds(range.lease)) {
                held.add(range);
                heldCount += range.count();
            }
        }
        long expectedCount = acknowledgement.decision() == ShareSessionApi.Decision.ACCEPT
                ? queue.progress.countUnacked(first, end)
                : end - first;
        for (UnackedRange range : held) {
            switch (acknowledgement.decision()) {
                case ACCEPT -> accept(range);
                case RELEASE -> release(range, timing);
                case REJECT -> reject(range, timing.nowMillis);
                case RENEW -> leases.lease(range, range.lease.withVisibleAt(timing.nowMillis + timing.lockMillis));
            }
        }
        return heldCount == expectedCount;
    }

    private void accept(UnackedRange range) {
        leases.ack(
                ReceiptHandle.of(range.queue.key, leases.consumerGroupHash(), range.offset, range.lease),
                range.count());
    }

    private void release(UnackedRange range, Timing timing) {
        int attempt = range.lease.attempt();
        boolean isDelayed = !backoff.isActive() && !attemptLimit.isLastAttempt(attempt);
        long delayMillis = isDelayed ? timing.retryDelayMillis.applyAsLong(attempt) : 0;
        endAttempts(List.of(range), DeliveryFailureKind.NACKED, timing.nowMillis + delayMillis);
    }

    /** A message of a dead-letter queue is only acknowledged, because its copy could be delivered and rejected forever. */
    private void reject(UnackedRange range, long nowMillis) {
        if (attemptLimit.attemptsMax().isPresent()) {
            leases.lease(range, range.lease.asRejected(nowMillis));
        } else {
            accept(range);
        }
    }

    /** Ends the leases of a session that has closed. */
    public void releaseAll(ShareHolder holder, ShareSessionApi.ClosedBy closedBy, long nowMillis) {
        leases.adjustForClockJump(nowMillis);
        endAttempts(
                index.unexpiredRanges(range -> holder.holds(range.lease)),
                closedBy == ShareSessionApi.ClosedBy.CONSUMER
                        ? DeliveryFailureKind.CONSUMER_DIED
                        : DeliveryFailureKind.RESPONSE_LOST,
                afterDeparture(nowMillis));
    }

    /** Ends the stored leases of sessions that are not open, such as those of an earlier leader. */
    void releaseOrphans(ShareHolders holders, String group, long nowMillis) {
        List<UnackedRange> orphans = index.unexpiredRanges(range -> range.lease.kind() == Lease.Kind.SHARE
                && holders.find(group, range.lease.clientId())
                        .filter(holder -> holder.holds(range.lease))
                        .isEmpty());
        endAttempts(orphans, DeliveryFailureKind.RESPONSE_LOST, afterDeparture(nowMillis));
    }

    private static long afterDeparture(long nowMillis) {
        return nowMillis + ConsumeConfig.DEPARTED_CONSUMER_REDELIVERY_DELAY.toMillis();
    }

    private void endAttempts(List<UnackedRange> ranges, DeliveryFailureKind kind, long visibleAtMillis) {
        for (UnackedRange message : index.splitIntoMessages(ranges)) {
            leases.endDeliveryAttempt(message, kind, visibleAtMillis);
        }
    }
}
