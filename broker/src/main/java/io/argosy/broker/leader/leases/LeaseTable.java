package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.LeaseRanges;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.wire.route.HandleBrokerGroupParser;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Tracks the delivered but unacknowledged messages of one consumer group in one topic. Each such message has a lease,
 * which hides it from other consumers until the lease expires. This class validates receipt handles, processes
 * acknowledgements, and expires and changes leases. Messages are kept in {@link UnackedRange}s, and each failed
 * delivery is classified by a {@link DeliveryFailureKind}.
 *
 * <p>Changes take effect here immediately, and are replicated through the {@link ProgressJournal} in the same order.
 * Not thread-safe; callers pass in the current time.
 */
public final class LeaseTable {

    /**
     * The estimated heap bytes per unacknowledged message, in this table and the replicated state together. A message in
     * a range takes far less, but is charged the same, because the range can be split at any time.
     */
    public static final int BYTES_PER_LEASE = 300;

    /**
     * The number of failed deliveries per message that are excused because they were not the message's fault, such as a
     * clean consumer shutdown. Further failures count toward the message's attempt limit. Otherwise a message that
     * makes every consumer shut down would never be dead-lettered.
     */
    static final int UNCOUNTED_DELIVERY_FAILURES_MAX = 5;

    /** The reason in the dead-letter message of a consumer that has asked for the move. */
    public static final String GIVEN_UP_REASON = "given up by its consumer";

    /** How often the same messages are resent to a client that retries its receive request after a lost response. */
    private static final int LOST_RESPONSE_RESENDS_MAX = 5;

    /** The delay of messages that have reached {@link #LOST_RESPONSE_RESENDS_MAX}, so that later messages are delivered first. */
    private static final long RESENDS_EXHAUSTED_DELAY_MILLIS = 10_000;

    /** A larger shift of the wall clock relative to the monotonic clock counts as a jump. */
    private static final long CLOCK_JUMP_MILLIS = 1_000;

    /** Bounds the bitmap that one skipped interval adds to the replicated state. */
    private static final int ACKED_OFFSETS_MAX = 1 << 20;

    /** Replicates each change of a consumer group's progress, such as a new lease or an acknowledgement. */
    interface ProgressJournal {
        void record(GroupQueueKey queue, ProgressChange change);
    }

    /** Decides when a message has used up its delivery attempts, and dead-letters it. */
    interface AttemptLimit {

        /** Returns the current limit; empty if messages are retried forever. */
        OptionalInt attemptsMax();

        default boolean isLastAttempt(int attempt) {
            OptionalInt limit = attemptsMax();
            return limit.isPresent() && attempt >= limit.getAsInt();
        }

        /** Starts dead-lettering the message, which stays hidden until {@link #onDlqMoveCompleted}. */
        void onAttemptsExhausted(GroupQueueKey queue, long offset, Lease lease, String reason);
    }

    /** Is notified when messages may have become deliverable, for example because a lease has expired. */
    interface AvailabilityListener {

        void onRedeliverable(UnackedRange delivery);

        /** Signals that the queue may have messages to deliver. */
        void onQueueMayHaveMessages(QueueDeliveryState queue);
    }

    /** The result of validating a receipt handle. */
    public enum HandleStatus {
        VALID,
        /** The message is already acknowledged, and the handle has not expired. */
        ACKNOWLEDGED,
        /** The handle has expired, its message has been redelivered, or it refers to no delivered message. */
        INVALID
    }

    public final PushLeaseAdjuster pushLeases;
    public final ShareLeaseAdjuster shareLeases;
    public final LostDeliveryDetector lostDeliveries;

    private final String group;
    private final int topicId;
    private final int queueCount;
    private final boolean fifo;
    private final long consumerGroupHash;
    private final LeaseIndex index;
    private final MemoryCharge ackTrackingMemory;
    private final MemoryCharge messageGroupMemory;
    private final ProgressJournal journal;
    private final AttemptLimit attemptLimit;
    private final FailingConsumerBackoff backoff;
    private final ConsumerCrashTracker consumerCrashTracker;
    private final MessageDeadlines deadlines;
    private final AvailabilityListener listener;
    private final Map<Integer, QueueDeliveryState> queues = new HashMap<>();

    private boolean closed;
    private long lowestValidReceiptHandleNonce;
    /** The last observed difference between the wall clock and the monotonic clock. */
    private OptionalLong wallToMonotonicClockOffset = OptionalLong.empty();

    LeaseTable(
            String group,
            int topicId,
            int queueCount,
            boolean fifo,
            LeaderMemoryBudget memory,
            ProgressJournal journal,
            AttemptLimit attemptLimit,
            FailingConsumerBackoff backoff,
            ConsumerCrashTracker consumerCrashTracker,
            MessageDeadlines deadlines,
            AvailabilityListener listener) {
        this.group = group;
        this.topicId = topicId;
        this.queueCount = queueCount;
        this.fifo = fifo;
        this.consumerGroupHash = HandleBrokerGroupParser.hashOf(group);
        this.index = new LeaseIndex(memory);
        this.ackTrackingMemory = new MemoryCharge(memory.accountFor(LeaderMemoryBudget.Category.ACKNOWLEDGED_MESSAGES));
        this.messageGroupMemory = new MemoryCharge(memory.accountFor(LeaderMemoryBudget.Category.MESSAGE_GROUPS));
        this.journal = journal;
        this.attemptLimit = attemptLimit;
        this.backoff = backoff;
        this.consumerCrashTracker = consumerCrashTracker;
        this.deadlines = deadlines;
        this.listener = listener;
        this.pushLeases = new PushLeaseAdjuster(this, index, consumerCrashTracker);
        this.shareLeases = new ShareLeaseAdjuster(this, index, attemptLimit, backoff);
        this.lostDeliveries = new LostDeliveryDetector(this, index, consumerCrashTracker);
    }

    /** Initializes a queue from the replicated progress. Must be called before any other use of that queue. */
    QueueDeliveryState openQueue(int queueId, QueueProgress progress, long end) {
        QueueDeliveryState queue = new QueueDeliveryState(
                new GroupQueueKey(group, topicId, queueId),
                progress,
                end,
                fifo,
                messageGroupMemory,
                consumerCrashTracker);
        queues.put(queueId, queue);
        for (LeaseRanges.Range range : progress.leaseRanges()) {
            track(new UnackedRange(queue, range.first(), range.end(), range.lease()));
            lostDeliveries.onLeaseLoaded(range.lease());
            queue.fifoScheduler.ifPresent(groups -> range.offsets().forEach(groups::blockMessageGroupOf));
        }
        updateAckTrackingMemory(queue);
        return queue;
    }

    /** Releases this table's memory, and subtracts its messages from each consumer's unacknowledged count. */
    void close() {
        queues.values()
                .forEach(queue ->
                        queue.deliveries.values().forEach(delivery -> addToConsumer(delivery, -delivery.count())));
        closed = true;
        index.close();
        ackTrackingMemory.close();
        messageGroupMemory.close();
    }

    Collection<QueueDeliveryState> queues() {
        return queues.values();
    }

    QueueDeliveryState queue(int queueId) {
        return queues.computeIfAbsent(
                queueId,
                id -> new QueueDeliveryState(
                        new GroupQueueKey(group, topicId, id),
                        new QueueProgress(),
                        0,
                        fifo,
                        messageGroupMemory,
                        consumerCrashTracker));
    }

    /** Returns a delivered, unacknowledged message as a range of its own. */
    Optional<UnackedRange> find(int queueId, long offset) {
        return queue(queueId).firstDelivery(offset, offset + 1).map(range -> index.split(range, offset, offset + 1));
    }

    /** Returns each delivered, unacknowledged message in [first, end) as a range of its own. */
    List<UnackedRange> findAll(QueueDeliveryState queue, long first, long end) {
        return index.splitIntoMessages(index.rangesWithin(queue, first, end));
    }

    /** Returns the progress in a queue, including changes that are not replicated yet. */
    public Optional<QueueProgress> progress(int queueId) {
        return Optional.ofNullable(queues.get(queueId)).map(queue -> queue.progress);
    }

    public int count() {
        return index.count();
    }

    /** Counts the memory that this table uses toward the given user's share of the leader's memory limit. */
    void chargeMemoryToUser(String user) {
        index.chargeMemoryToUser(user);
        ackTrackingMemory.chargeTo(user);
        messageGroupMemory.chargeTo(user);
    }

    /** Returns whether the memory for unacknowledged messages is exhausted, in total or for the charged user. */
    boolean isFull() {
        return index.isFull();
    }

    boolean isAckTrackingMemoryFull() {
        return ackTrackingMemory.isFull();
    }

    public OptionalLong nextExpiryMillis() {
        return index.nextExpiryMillis();
    }

    /** Returns the IDs of the push consumers that have received messages and not acknowledged them yet. */
    public Set<String> autoRenewingClients() {
        return index.autoRenewingClients();
    }

    /**
     * Detects a jump of the wall clock, and shifts the expiry times of the leases that this leader granted, so that
     * their remaining duration stays the same. Leases from earlier leaders are based on other clocks and stay
     * unchanged, except as in {@link PushLeaseAdjuster#adjustInheritedLeasesForClockJump}.
     * Call this method before computing a lease's expiry from the wall clock.
     *
     * @param nowMillis the current wall clock time
     */
    public void adjustForClockJump(long nowMillis) {
        long offset = nowMillis - consumerCrashTracker.monotonicMillis();
        long jump = wallToMonotonicClockOffset.isEmpty() ? 0 : offset - wallToMonotonicClockOffset.getAsLong();
        wallToMonotonicClockOffset = OptionalLong.of(offset);
        if (Math.abs(jump) > CLOCK_JUMP_MILLIS) {
            for (UnackedRange known :
                    index.unexpiredRanges(message -> consumerCrashTracker.isOfThisTerm(message.lease))) {
                lease(known, known.lease.withVisibleAt(known.lease.visibleAtMillis() + jump));
            }
            pushLeases.adjustInheritedLeasesForClockJump(jump, nowMillis);
        }
    }

    OptionalLong clockOffset() {
        return wallToMonotonicClockOffset;
    }

    /** Adjusts for a clock jump since the previous table of this Raft term had the given {@link #clockOffset}. */
    void restoreClockOffset(OptionalLong offset, long nowMillis) {
        wallToMonotonicClockOffset = offset;
        adjustForClockJump(nowMillis);
    }

    // ---- failed attempts ----

    /** Ends an unacknowledged attempt. Unless it was the last, the message is redelivered from the given time. */
    void endDeliveryAttempt(UnackedRange delivery, DeliveryFailureKind end, long visibleAtMillis) {
        if (delivery.lease.isStaleAfterSeek()) {
            endStaleLease(delivery);
            return;
        }
        boolean counts = end.countsAsAttempt;
        if (!counts) {
            delivery.failuresNotCountedAsAttempts++;
            delivery.cleanCloses += end == DeliveryFailureKind.CONSUMER_CLOSED ? 1 : 0;
            counts = delivery.failuresNotCountedAsAttempts >= UNCOUNTED_DELIVERY_FAILURES_MAX;
        }
        if (counts) {
            backoff.failed(delivery.queue.key.queueId(), delivery.offset, end);
            counts = !backoff.isActive();
        }
        delivery.failureKind = end;
        delivery.clearSignsOfLoss();
        if (!counts || visibleAtMillis != delivery.lease.visibleAtMillis()) {
            lease(delivery, delivery.lease.asReleased(counts, visibleAtMillis));
        }
    }

    /** Processes the expired leases: each message is queued for redelivery or dead-lettered. */
    public void expire(long nowMillis) {
        adjustForClockJump(nowMillis);
        for (Optional<UnackedRange> next = index.firstExpired(nowMillis);
                next.isPresent();
                next = index.firstExpired(nowMillis)) {
            UnackedRange expired = next.get();
            if (expired.lease.isStaleAfterSeek()) {
                endStaleLease(expired);
                continue;
            }
            if (!expired.lease.clientId().isEmpty()) {
                endDeliveryAttempt(
                        expired, consumerCrashTracker.classifyLeaseExpiry(expired), expired.lease.visibleAtMillis());
            }
            boolean isRejected = expired.lease.kind() == Lease.Kind.REJECTED;
            if (isRejected || attemptLimit.isLastAttempt(expired.lease.attempt())) {
                endLease(expired, UnackedRange.State.MOVING_TO_DLQ);
                attemptLimit.onAttemptsExhausted(
                        expired.queue.key,
                        expired.offset,
                        expired.lease,
                        isRejected ? GIVEN_UP_REASON : expired.failureKind.reason());
            } else {
                requeue(expired);
            }
        }
    }

    /** Returns the messages that wait for redelivery, and whose next attempt is the last, by offset. */
    NavigableMap<Long, UnackedRange> lastAttemptsOf(QueueDeliveryState queue) {
        return queue.lastAttempts.under(attemptLimit.attemptsMax());
    }

    /** Returns whether every delivery is a last attempt. */
    boolean allowsOneAttempt() {
        return attemptLimit.isLastAttempt(1);
    }

    private void requeue(UnackedRange delivery) {
        endLease(delivery, UnackedRange.State.AWAITING_RETRY);
        delivery.resendCount = 0;
        if (PoisonMessageDetector.isSuspect(delivery)) {
            delivery.queue.poisonMessageDetector.waitingSuspects.add(delivery);
        } else {
            delivery.queue.redeliverable.put(delivery.offset, delivery);
        }
        delivery.queue.lastAttempts.add(delivery);
        delivery.queue.fifoScheduler.ifPresent(groups -> groups.unblockMessageGroupOf(delivery.offset));
        listener.onRedeliverable(delivery);
    }

    /**
     * Ends the lease of a message that was delivered before an offset reset. The lease was kept only to block later
     * messages with the same ordering key. If the reset skipped the message, it is now acknowledged. Otherwise it is
     * redelivered.
     */
    void endStaleLease(UnackedRange delivery) {
        remove(delivery);
        if (delivery.lease.isSkipped()) {
            ackOrSkip(delivery.queue, new ProgressChange.Acked(delivery.offset, 1));
        } else {
            requeue(leaseMessage(delivery.queue, delivery.offset, delivery.lease.asUndelivered()));
        }
    }

    /** Ends the leases of a departed push consumer no later than the given time. */
    void release(String clientId, long visibleAtMillis) {
        if (index.hasAutoRenewingLeases(clientId)) {
            index.splitIntoMessages(index.unexpiredRanges(known ->
                            known.lease.autoRenew() && known.lease.clientId().equals(clientId)))
                    .forEach(known -> endDeliveryAttempt(
                            known,
                            consumerCrashTracker.classifyConsumerTermination(known),
                            Math.min(visibleAtMillis, known.lease.visibleAtMillis())));
        }
    }

    /** Releases messages that were leased to a consumer but never sent, without counting a delivery attempt. */
    public void undoLeases(int queueId, long first, int count, Lease delivered) {
        QueueDeliveryState queue = queue(queueId);
        for (UnackedRange known : findAll(queue, first, first + count)) {
            if (known.lease.receiptHandleNonce() != delivered.receiptNonce()) {
                continue;
            }
            if (known.lease.isStaleAfterSeek()) {
                endStaleLease(known);
            } else {
                known.clearSignsOfLoss();
                lease(known, delivered.asUndelivered());
                requeue(known);
            }
            consumerCrashTracker.onNotHeld(delivered.clientId(), 1);
            consumerCrashTracker.onLeaseUndone(delivered.clientId(), known);
        }
        listener.onQueueMayHaveMessages(queue);
    }

    // ---- lost responses ----

    /**
     * Handles the retry of a receive request whose response was lost, which the client marks by reusing its attempt ID.
     * Returns the same messages again, without counting another delivery attempt. Messages that were acknowledged or
     * have expired since are left out. If the retry asks for fewer messages, the surplus is redelivered separately:
     * immediately for a RocketMQ SimpleConsumer, and after 30 s for a push consumer.
     *
     * <p>Some clients cannot accept a message of the maximum size and would retry forever. After {@link #LOST_RESPONSE_RESENDS_MAX}
     * retries, the delivery is therefore treated as if the messages had crashed the client.
     */
    public LeasedBatch leasesForRetriedReceive(SubscriptionDispatcher.LeaseRequest claim, long nowMillis) {
        adjustForClockJump(nowMillis);
        LeasedBatch delivery = new LeasedBatch(true);
        List<UnackedRange> sent =
                index.splitIntoMessages(index.rangesOfReceiveAttempt(claim.receiveAttemptKey())).stream()
                        .filter(known -> known.lease.visibleAtMillis() > nowMillis)
                        .toList();
        boolean resendsExhausted = sent.stream().anyMatch(known -> known.resendCount >= LOST_RESPONSE_RESENDS_MAX);
        DeliveryFailureKind end =
                sent.size() > 1 ? DeliveryFailureKind.CONSUMER_DIED_WITH_SEVERAL : DeliveryFailureKind.CONSUMER_DIED;
        for (UnackedRange known : sent) {
            if (known.lease.isStaleAfterSeek()) {
                endStaleLease(known);
            } else if (resendsExhausted) {
                endDeliveryAttempt(
                        known, end, retryMillis(known.queue, known.offset, nowMillis + RESENDS_EXHAUSTED_DELAY_MILLIS));
            } else if (delivery.messageCount() < claim.messagesMax()
                    && !deadlines.isExpired(known.queue, known.offset, nowMillis)) {
                known.clearSignsOfLoss();
                Lease lease = known.lease.withVisibleAt(claim.visibleAtMillis());
                delivery.add(new LeasedBatch.LeasedRange(known.queue, known.offset, 1, lease));
            } else if (known.lease.autoRenew()) {
                // The client retried its request, and this message has expired or does not fit in the response. The
                // first response may have arrived after all, so the consumer may be processing the message. Shorten its
                // lease instead of redelivering it at once.
                pushLeases.shortenLeasesOfOmittedMessages(
                        new LeasedBatch.LeasedRange(known.queue, known.offset, 1, known.lease), nowMillis);
            } else {
                undoLeases(known.queue.key.queueId(), known.offset, 1, known.lease);
            }
        }
        delivery.ranges().forEach(slice -> lease(slice.queue(), slice.firstOffset(), slice.count(), slice.lease()));
        return delivery;
    }

    /** Counts the sending of a batch from {@link #leasesForRetriedReceive} toward {@link #LOST_RESPONSE_RESENDS_MAX}. */
    public void onResent(LeasedBatch delivery) {
        delivery.ranges().forEach(slice -> rangesStillLeased(slice).forEach(known -> known.resendCount++));
    }

    /** Returns the messages of the range that have been neither acknowledged nor redelivered since. */
    List<UnackedRange> rangesStillLeased(LeasedBatch.LeasedRange slice) {
        QueueDeliveryState queue = queue(slice.queue().key.queueId());
        return index.rangesWithin(queue, slice.firstOffset(), slice.firstOffset() + slice.count()).stream()
                .filter(known ->
                        known.lease.receiptHandleNonce() == slice.lease().receiptNonce())
                .toList();
    }

    /**
     * Marks the messages that an earlier leader sent to RocketMQ SimpleConsumers as possibly lost in the leader change.
     * If such a message is not acknowledged in time, that does not count as a failed delivery attempt.
     */
    void markInheritedLeasesMaybeUndelivered(long startMillis) {
        index.unexpiredRanges(known -> !consumerCrashTracker.isOfThisTerm(known.lease)
                        && !known.lease.autoRenew()
                        && known.lease.visibleAtMillis() > startMillis)
                .forEach(known -> known.maybeUndelivered = true);
    }

    // ---- receipt handles ----

    /** Sets the lowest valid nonce. Lower ones were issued to a deleted consumer group of the same name. */
    void setMinHandleNonce(long nonce) {
        lowestValidReceiptHandleNonce = nonce;
    }

    public long consumerGroupHash() {
        return consumerGroupHash;
    }

    /**
     * Validates a receipt handle that a consumer presents, for example in an acknowledgement. A handle from before an
     * offset reset is invalid. It still shows that the consumer has finished with the message, so the message stops
     * counting as in flight.
     */
    public HandleStatus validateHandle(ReceiptHandle handle, long nowMillis) {
        adjustForClockJump(nowMillis);
        HandleStatus status = validate(handle, nowMillis);
        if (status != HandleStatus.VALID && owns(handle)) {
            find(handle.queueId(), handle.offset())
                    .filter(known ->
                            known.lease.isStaleAfterSeek() && known.lease.receiptHandleNonce() == handle.nonce())
                    .ifPresent(this::endStaleLease);
        }
        return status;
    }

    boolean owns(ReceiptHandle handle) {
        return handle.consumerGroupHash() == consumerGroupHash
                && handle.topicId() == topicId
                && handle.queueId() >= 0
                && handle.queueId() < queueCount
                && handle.nonce() >= lowestValidReceiptHandleNonce;
    }

    /** Returns whether the handle is for this topic, and newer than the consumer group's last reset or deletion. */
    private boolean wasIssuedAfterLastOffsetReset(ReceiptHandle handle) {
        if (!owns(handle)) {
            return false;
        }
        QueueDeliveryState queue = queue(handle.queueId());
        return handle.nonce() >= queue.progress.minValidReceiptNonce()
                && handle.offset() >= 0
                && handle.offset() < queue.endOffset;
    }

    HandleStatus validate(ReceiptHandle handle, long nowMillis) {
        if (!wasIssuedAfterLastOffsetReset(handle)) {
            return HandleStatus.INVALID;
        }
        QueueDeliveryState queue = queue(handle.queueId());
        long offset = handle.offset();
        boolean unexpired = handle.visibleAtMillis() > nowMillis;
        Optional<Lease> lease = queue.progress.lease(offset);
        if (queue.progress.isAcked(offset) || lease.filter(Lease::isSkipped).isPresent()) {
            return unexpired ? HandleStatus.ACKNOWLEDGED : HandleStatus.INVALID;
        }
        if (lease.isPresent() && lease.get().receiptNonce() == handle.nonce()) {
            return lease.get().visibleAtMillis() > nowMillis ? HandleStatus.VALID : HandleStatus.INVALID;
        }
        // Accept a receipt handle that is newer than the recorded lease (design decision D20). This happens if the
        // previous leader delivered the message and failed before replicating the lease. To tell which is newer,
        // compare the lease IDs (nonces), which increase with every delivery. Attempt numbers would not work, because
        // some deliveries do not count as attempts.
        boolean newerThanLease = lease.map(Lease::receiptNonce).orElse(0L) < handle.nonce();
        return newerThanLease && unexpired ? HandleStatus.VALID : HandleStatus.INVALID;
    }

    /**
     * Accepts a push consumer's acknowledgement even though the message's lease has expired. Without this, a consumer
     * that is slower than the acknowledgement timeout would get the same messages forever.
     *
     * @return false if the receipt handle was not issued to a push consumer, or if the consumer group's offsets were
     *     reset or deleted since the delivery
     */
    public boolean ackExpiredLease(ReceiptHandle handle, long nowMillis) {
        if (!handle.autoRenew() || !wasIssuedAfterLastOffsetReset(handle)) {
            return false;
        }
        Optional<UnackedRange> redelivered = find(handle.queueId(), handle.offset())
                .filter(known ->
                        fifo && known.state == UnackedRange.State.IN_FLIGHT && known.lease.isInFlight(nowMillis));
        if (redelivered.isPresent()) {
            // The message was already redelivered to a second consumer. To preserve ordering, later messages with the
            // same key stay blocked until that consumer has finished too.
            backoff.onSuccess();
            lease(redelivered.get(), redelivered.get().lease.asStaleAfterSeek(false));
        } else if (!queue(handle.queueId()).progress.isAcked(handle.offset())) {
            ack(handle);
        }
        return true;
    }

    // ---- operations on valid handles ----

    public void ack(ReceiptHandle handle) {
        ack(handle, 1);
    }

    /**
     * Acknowledges {@code count} consecutive messages, beginning with the handle's, if all of them have the handle's
     * lease and that lease is valid. The handle needs no earlier validation.
     *
     * @return false if nothing was acknowledged. Single messages may still be valid; see {@link #validateHandle}.
     */
    public boolean ackRange(ReceiptHandle first, int count, long nowMillis) {
        adjustForClockJump(nowMillis);
        if (count <= 0 || !wasIssuedAfterLastOffsetReset(first)) {
            return false;
        }
        QueueDeliveryState queue = queue(first.queueId());
        int valid = queue.progress.countLeases(
                first.offset(),
                first.offset() + count,
                lease -> lease.receiptNonce() == first.nonce() && lease.visibleAtMillis() > nowMillis);
        if (valid == count) {
            ack(first, count);
        }
        return valid == count;
    }

    void ack(ReceiptHandle handle, int count) {
        QueueDeliveryState queue = queue(handle.queueId());
        long first = handle.offset();
        backoff.onSuccess();
        long end = first + count;
        Optional<UnackedRange> next = queue.firstDelivery(first, end);
        while (next.isPresent()) {
            UnackedRange range = index.split(next.get(), first, Long.MAX_VALUE);
            int acked = (int) (Math.min(end, range.endOffset()) - range.offset);
            if (range.endOffset() > end) {
                addToConsumer(range, -acked);
                index.removeFirst(range, acked);
            } else {
                remove(range);
            }
            reportAckToCrashTracker(handle, range, acked);
            next = queue.firstDelivery(range.endOffset(), end);
        }
        ackOrSkip(queue, new ProgressChange.Acked(first, count));
    }

    /** Call it after the messages have left the consumer's count. */
    private void reportAckToCrashTracker(ReceiptHandle handle, UnackedRange range, int messages) {
        if (range.lease.receiptNonce() == handle.nonce()) {
            consumerCrashTracker.onNotHeld(range.lease.clientId(), messages);
        }
        consumerCrashTracker.onAckOrNack(range.lease.clientId(), range);
    }

    /** Reports a negative acknowledgement to the backoff. The caller must then call {@link #changeVisibility}. */
    public void onNacked(ReceiptHandle handle) {
        backoff.failed(handle.queueId(), handle.offset(), DeliveryFailureKind.NACKED);
    }

    /** Returns whether the receipt handle was issued for the last delivery attempt that the consumer group allows. */
    public boolean isLastAttempt(ReceiptHandle handle) {
        return attemptLimit.isLastAttempt(handle.attempt());
    }

    /**
     * Changes when a delivered message becomes available for redelivery. From a push consumer, this is a negative
     * acknowledgement. A RocketMQ SimpleConsumer may instead continue to process the message until the new time.
     *
     * @param freshNonce the nonce for a SimpleConsumer's new receipt handle; a push consumer's handle keeps its old
     *     nonce
     * @param failure the reason for a negative acknowledgement, which is stored if there is memory for it
     * @return the receipt handle that is valid from now on
     */
    public ReceiptHandle changeVisibility(
            ReceiptHandle handle, String clientId, long visibleAtMillis, long freshNonce, String failure) {
        boolean rejected = handle.autoRenew();
        long nonce = rejected ? handle.nonce() : freshNonce;
        String kept = rejected && index.canStoreFailureTexts() ? failure : "";
        int attempt = rejected && backoff.isActive() ? handle.attempt() - 1 : handle.attempt();
        long untilMillis =
                rejected ? retryMillis(queue(handle.queueId()), handle.offset(), visibleAtMillis) : visibleAtMillis;
        UnackedRange delivery = leaseMessage(
                queue(handle.queueId()),
                handle.offset(),
                new Lease(attempt, untilMillis, nonce, rejected ? "" : clientId, 0, Lease.Kind.TIMED, kept));
        delivery.failureKind = DeliveryFailureKind.NACKED;
        delivery.clearSignsOfLoss();
        if (rejected) {
            consumerCrashTracker.onNotHeld(clientId, 1);
        }
        consumerCrashTracker.onAckOrNack(clientId, delivery);
        return new ReceiptHandle(
                consumerGroupHash,
                topicId,
                handle.queueId(),
                handle.offset(),
                handle.attempt(),
                nonce,
                visibleAtMillis,
                handle.autoRenew());
    }

    /** Hides a delivered message from other consumers until the given time. Its receipt handle stays valid. */
    public Lease extendLease(ReceiptHandle handle, String clientId, long visibleAtMillis) {
        Lease lease = new Lease(handle.attempt(), visibleAtMillis, handle.nonce(), clientId, 0, false);
        lease(queue(handle.queueId()), handle.offset(), 1, lease);
        return lease;
    }

    /** Extends or recreates the message's lease if necessary, so that it lasts at least until the given time. */
    public void ensureLeased(ReceiptHandle handle, String clientId, long untilMillis) {
        boolean isHeld = find(handle.queueId(), handle.offset())
                .filter(known ->
                        known.lease.receiptNonce() == handle.nonce() && known.lease.visibleAtMillis() >= untilMillis)
                .isPresent();
        if (!isHeld) {
            extendLease(handle, clientId, untilMillis);
        }
    }

    // ---- moves to and from the dead-letter queue ----

    /** Returns the offsets of delivered but unacknowledged messages below the given one, in ascending order. */
    public List<Long> unackedOffsets(int queueId, long below) {
        return index.rangesWithin(queue(queueId), 0, below).stream()
                .filter(known -> known.lease.wasDelivered() && !known.lease.isStaleAfterSeek())
                .flatMap(known ->
                        LongStream.range(known.offset, known.endOffset()).boxed())
                .toList();
    }

    /**
     * Prevents the redelivery of a message until the given time, because it is being moved into or out of a dead-letter
     * queue. A consumer that is processing the message can still acknowledge it.
     *
     * @return the message's current lease; empty if the message is already acknowledged
     */
    public Optional<Lease> leaseForDlqMove(int queueId, long offset, long visibleAtMillis) {
        Optional<UnackedRange> known = find(queueId, offset);
        known.filter(delivery -> delivery.state == UnackedRange.State.AWAITING_RETRY)
                .ifPresent(delivery -> lease(delivery, delivery.lease.asReleased(true, visibleAtMillis)));
        return known.map(delivery -> delivery.lease);
    }

    /**
     * Prevents the delivery of a message while it is being moved into or out of a dead-letter queue. Unlike
     * {@link #leaseForDlqMove}, this also works for a message that was never delivered.
     *
     * @param freshNonce the ID for the lease that is created if the message has none
     */
    public Optional<Lease> forceLeaseForDlqMove(int queueId, long offset, long visibleAtMillis, long freshNonce) {
        QueueDeliveryState queue = queue(queueId);
        if (queue.progress.isAcked(offset)) {
            return Optional.empty();
        }
        if (queue.progress.lease(offset).isEmpty()) {
            lease(queue, offset, 1, new Lease(0, visibleAtMillis, freshNonce, "", 0, false));
        }
        return leaseForDlqMove(queueId, offset, visibleAtMillis);
    }

    /** Returns the offset of another in-flight message that blocks the message group with the given hash. */
    public OptionalLong otherOffsetBlockingMessageGroup(int queueId, long offset, int hash) {
        return queue(queueId)
                .fifoScheduler
                .map(groups -> groups.otherOffsetBlockingMessageGroup(offset, hash))
                .orElse(OptionalLong.empty());
    }

    /**
     * Stops tracking a message after the command that moves it into or out of the dead-letter queue was committed. Does
     * nothing if the message's lease no longer has the given nonce, for example because it was redelivered.
     */
    public void onDlqMoveCompleted(int queueId, long offset, long nonce) {
        if (find(queueId, offset)
                .filter(known -> known.lease.receiptNonce() == nonce)
                .isPresent()) {
            onDlqMoveCompleted(queueId, offset);
        }
    }

    /** Acknowledges a message after an atomic send has committed, unless offsets were reset since its delivery. */
    public void markAcked(ReceiptHandle handle) {
        QueueDeliveryState queue = queue(handle.queueId());
        if (handle.nonce() >= Math.max(lowestValidReceiptHandleNonce, queue.progress.minValidReceiptNonce())) {
            backoff.onSuccess();
            List<UnackedRange> acked = index.rangesWithin(queue, handle.offset(), handle.offset() + 1);
            onDlqMoveCompleted(handle.queueId(), handle.offset());
            acked.forEach(range -> reportAckToCrashTracker(handle, range, 1));
        }
    }

    /**
     * Marks a message as acknowledged in the leader's memory, even if it has been redelivered meanwhile. Called after
     * the commit of a log entry that acknowledges the message, such as a move into or out of the dead-letter queue.
     */
    public void onDlqMoveCompleted(int queueId, long offset) {
        onRangeMoved(queueId, offset, offset + 1);
    }

    /** Like {@link #onDlqMoveCompleted(int, long)}, for the messages in [first, end). */
    public void onRangeMoved(int queueId, long first, long end) {
        QueueDeliveryState queue = queue(queueId);
        index.rangesWithin(queue, first, end).forEach(delivery -> {
            remove(delivery);
            apply(queue, new ProgressChange.Acked(delivery.offset, delivery.count()));
            passLongGaps(queue);
        });
        listener.onQueueMayHaveMessages(queue);
    }

    /** Acknowledges, undelivered, a message redriven for another group. Counts as neither success nor failure. */
    public void skip(int queueId, long offset) {
        QueueDeliveryState queue = queue(queueId);
        if (!queue.progress.isAcked(offset)) {
            backoff.cancelProbe();
            find(queueId, offset).ifPresent(this::remove);
            ackOrSkip(queue, new ProgressChange.Acked(offset, 1));
        }
    }

    /** Skips the offsets that compaction has removed, except those whose message a consumer is still processing. */
    public void skipGaps(int queueId, List<OffsetInterval> gaps) {
        QueueDeliveryState queue = queue(queueId);
        backoff.cancelProbe();
        for (OffsetInterval gap : gaps) {
            long first = gap.from();
            for (UnackedRange delivery : findAll(queue, gap.from(), gap.to())) {
                skipUndelivered(queue, first, delivery.offset);
                first = delivery.offset + 1;
                if (delivery.state == UnackedRange.State.AWAITING_RETRY
                        || (delivery.state == UnackedRange.State.IN_FLIGHT
                                && delivery.lease.clientId().isEmpty())) {
                    remove(delivery);
                    applyAndRecord(queue, new ProgressChange.Acked(delivery.offset, 1));
                }
            }
            skipUndelivered(queue, first, gap.to());
        }
        listener.onQueueMayHaveMessages(queue);
    }

    /** Acknowledges offsets that no consumer holds. A long interval waits in {@link QueueDeliveryState#longGaps}. */
    void skipUndelivered(QueueDeliveryState queue, long from, long to) {
        long first = queue.progress.nextUnacked(from);
        if (to - first > ACKED_OFFSETS_MAX) {
            queue.addLongGap(first, to);
            passLongGaps(queue);
        } else if (first < to) {
            applyAndRecord(queue, new ProgressChange.Acked(first, (int) (to - first)));
        }
    }

    private void passLongGaps(QueueDeliveryState queue) {
        Map.Entry<Long, Long> gap = queue.longGaps.firstEntry();
        if (gap != null && gap.getKey() <= queue.progress.baseOffset()) {
            queue.longGaps.remove(gap.getKey());
            index.rangesWithin(
                            queue, queue.progress.baseOffset(), Math.max(queue.progress.baseOffset(), gap.getValue()))
                    .forEach(this::remove);
            applyAndRecord(queue, new ProgressChange.Advanced(gap.getValue()));
        }
    }

    /** Drops the messages below {@code minOffset}, which retention has deleted, and advances the progress. */
    public void dropBelow(int queueId, long minOffset) {
        QueueDeliveryState queue = queue(queueId);
        if (minOffset > queue.progress.baseOffset()) {
            index.rangesWithin(queue, 0, minOffset).forEach(this::remove);
            ackOrSkip(queue, new ProgressChange.Advanced(minOffset));
        }
    }

    // ---- messages whose time to live has ended ----

    /** Ends a retry delay in a FIFO topic when the message expires, because the delay blocks its message group. */
    private long retryMillis(QueueDeliveryState queue, long offset, long requestedMillis) {
        return fifo ? Math.min(requestedMillis, deadlines.of(queue, offset)) : requestedMillis;
    }

    /** Acknowledges expired messages that no consumer holds. Counts as neither success nor failure. */
    public void discardExpired(int queueId, long first, int count) {
        QueueDeliveryState queue = queue(queueId);
        index.rangesWithin(queue, first, first + count).forEach(this::remove);
        applyAndRecord(queue, new ProgressChange.Acked(first, count, true));
    }

    /**
     * Reserves undelivered messages, or one that waits for a retry, for a move to the dead-letter queue. Their lease
     * ends now, so the next leader finds them expired again, even if its clock is behind.
     */
    void reserveExpired(QueueDeliveryState queue, long first, int count, long nowMillis) {
        Lease lease = queue.progress
                .lease(first)
                .map(last -> last.asReleased(true, nowMillis))
                .orElseGet(() -> new Lease(0, nowMillis, 0, "", 0, false));
        lease(queue, first, count, lease);
        index.rangesWithin(queue, first, first + count).forEach(index::reserveExpired);
        queue.fifoScheduler.ifPresent(groups -> groups.onAcked(first, first + count));
    }

    /** Returns the oldest expired messages that await {@link #onRangeMoved}, within {@code spanMax} offsets. */
    public List<LeaseRanges.Range> reservedExpired(int queueId, int spanMax) {
        Collection<UnackedRange> ranges = queue(queueId).expired.values();
        long end = ranges.isEmpty() ? 0 : ranges.iterator().next().offset + spanMax;
        return ranges.stream()
                .takeWhile(range -> range.offset < end)
                .map(range -> new LeaseRanges.Range(range.offset, Math.min(end, range.endOffset()), range.lease))
                .toList();
    }

    public boolean isReservedExpired(int queueId, long offset) {
        return queue(queueId).isReservedExpired(offset);
    }

    int reservedExpiredCount() {
        return index.reservedExpiredCount();
    }

    // ---- state changes ----

    /** Applies and replicates the change, and rechecks the queue, because a message group may now be unblocked. */
    private void ackOrSkip(QueueDeliveryState queue, ProgressChange done) {
        applyAndRecord(queue, done);
        listener.onQueueMayHaveMessages(queue);
    }

    void lease(UnackedRange delivery, Lease lease) {
        lease(delivery.queue, delivery.offset, delivery.count(), lease);
    }

    private UnackedRange leaseMessage(QueueDeliveryState queue, long offset, Lease lease) {
        lease(queue, offset, 1, lease);
        return queue.firstDelivery(offset, offset + 1).orElseThrow();
    }

    /** Leases {@code count} consecutive messages, and replicates the change. */
    void lease(QueueDeliveryState queue, long first, int count, Lease lease) {
        long next = first;
        for (UnackedRange known : index.rangesWithin(queue, first, first + count)) {
            if (next < known.offset) {
                track(new UnackedRange(queue, next, known.offset, lease));
            }
            remove(known);
            known.lease = lease;
            track(known);
            next = known.endOffset();
        }
        if (next < first + count) {
            track(new UnackedRange(queue, next, first + count, lease));
        }
        applyAndRecord(queue, new ProgressChange.Leased(first, count, lease));
    }

    private void track(UnackedRange delivery) {
        delivery.state = UnackedRange.State.IN_FLIGHT;
        delivery.leasedAtNanos = consumerCrashTracker.nanoTime();
        index.add(delivery);
        addToConsumer(delivery, delivery.count());
    }

    /** Changes the count of unacknowledged messages of the consumer that holds the range, if there is one. */
    private void addToConsumer(UnackedRange delivery, int messages) {
        if (delivery.state == UnackedRange.State.IN_FLIGHT && !closed) {
            consumerCrashTracker.addLeases(delivery.lease.clientId(), messages);
        }
    }

    /** Records that the message is no longer leased to a consumer. */
    private void endLease(UnackedRange delivery, UnackedRange.State state) {
        addToConsumer(delivery, -1);
        index.onExpired(delivery);
        delivery.state = state;
    }

    void remove(UnackedRange delivery) {
        addToConsumer(delivery, -delivery.count());
        if (delivery.state == UnackedRange.State.AWAITING_RETRY) {
            delivery.queue.redeliverable.remove(delivery.offset);
            delivery.queue.lastAttempts.remove(delivery);
            delivery.queue.poisonMessageDetector.waitingSuspects.remove(delivery);
        }
        index.remove(delivery);
    }

    void applyAndRecord(QueueDeliveryState queue, ProgressChange change) {
        apply(queue, change);
        journal.record(queue.key, change);
        passLongGaps(queue);
    }

    private void apply(QueueDeliveryState queue, ProgressChange change) {
        change.applyTo(queue.progress);
        updateAckTrackingMemory(queue);
        queue.fifoScheduler.ifPresent(groups -> {
            if (change instanceof ProgressChange.Acked acked) {
                groups.onAcked(acked.firstOffset(), acked.firstOffset() + acked.count());
            } else if (change instanceof ProgressChange.Advanced advanced) {
                groups.onAcked(0, advanced.offset());
            } else if (change instanceof ProgressChange.Leased given) {
                for (long offset = given.firstOffset(); offset < given.firstOffset() + given.count(); offset++) {
                    groups.blockMessageGroupOf(offset);
                }
            }
        });
    }

    private void updateAckTrackingMemory(QueueDeliveryState queue) {
        ackTrackingMemory.charge(queue.progress.ackedOffsetsMemoryBytes() - queue.ackTrackingBytes);
        queue.ackTrackingBytes = queue.progress.ackedOffsetsMemoryBytes();
    }
}
