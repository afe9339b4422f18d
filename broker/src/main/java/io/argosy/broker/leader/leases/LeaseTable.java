package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.wire.route.HandleBrokerGroupParser;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Tracks the delivered, unacknowledged messages of one consumer group in one topic. It validates receipt handles, and
 * acknowledges, expires and changes leases. Each message is a {@link UnackedMessage}, and each failed attempt has an
 * {@link DeliveryFailureKind}.
 *
 * <p>Changes take effect here immediately and are replicated through the {@link ProgressJournal} in the same order. Not
 * thread-safe; callers pass in the time.
 */
public final class LeaseTable {

    /** The heap used per in-flight message, in this table and in the applied state together. */
    public static final int BYTES = 300;

    /**
     * The maximum number of failed deliveries of a message that are exempt from the attempt limit. Without this
     * maximum, a message that makes each consumer shut down cleanly would never be dead-lettered.
     */
    private static final int EXCUSED_MAX = 5;

    /**
     * The maximum number of times that the same messages are sent again to a client that retries its receive request
     * after a lost response.
     */
    private static final int REPEATS_MAX = 5;

    /**
     * The redelivery delay for messages whose response was lost too many times, so that later messages are delivered
     * first.
     */
    private static final long NEVER_ARRIVED_MILLIS = 10_000;

    /** The smallest change of the wall clock that is treated as a clock jump. */
    private static final long JUMP_MILLIS = 1_000;

    /** Receives the changes to replicate. */
    interface ProgressJournal {
        void record(GroupQueueKey queue, ProgressChange change);
    }

    /** Decides when a message has used up its delivery attempts, and dead-letters it. */
    interface AttemptLimit {

        boolean isLast(int attempt);

        /** Dead-letters a message. It stays leased until {@link #moved} is called. */
        void failed(GroupQueueKey queue, long offset, Lease lease, String reason);
    }

    /** Selects messages for consumers, and is notified when more may be available. */
    interface AvailabilityListener {

        void onRedeliverable(UnackedMessage delivery);

        /** Signals that the queue may have messages to deliver. */
        void checkQueue(QueueDeliveryState queue);
    }

    /** The result of validating a receipt handle. */
    public enum HandleStatus {
        VALID,
        /** The message is already acknowledged, and the handle has not expired. */
        ACKNOWLEDGED,
        /** The handle has expired, the message was redelivered, or the handle names no delivered message. */
        INVALID
    }

    public final PushLeaseAdjuster pushLeases;

    private final String group;
    private final int topicId;
    private final int queueCount;
    private final boolean inOrder;
    private final long groupHash;
    private final LeaseIndex index;
    private final MemoryCharge ackedBytes;
    private final MemoryCharge groupBytes;
    private final ProgressJournal journal;
    private final AttemptLimit lastAttempts;
    private final FailingConsumerBackoff backoff;
    private final ConsumerCrashTracker consumers;
    private final AvailabilityListener listener;
    private final Map<Integer, QueueDeliveryState> queues = new HashMap<>();

    private boolean closed;
    private long handlesFrom;
    /** The last observed difference between the wall clock and the monotonic clock. */
    private OptionalLong clockOffset = OptionalLong.empty();

    LeaseTable(
            String group,
            int topicId,
            int queueCount,
            boolean inOrder,
            LeaderMemoryBudget memory,
            ProgressJournal journal,
            AttemptLimit lastAttempts,
            FailingConsumerBackoff backoff,
            ConsumerCrashTracker consumers,
            AvailabilityListener listener) {
        this.group = group;
        this.topicId = topicId;
        this.queueCount = queueCount;
        this.inOrder = inOrder;
        this.groupHash = HandleBrokerGroupParser.hashOf(group);
        this.index = new LeaseIndex(memory);
        this.ackedBytes = new MemoryCharge(memory.of(LeaderMemoryBudget.Use.ACKNOWLEDGED_MESSAGES));
        this.groupBytes = new MemoryCharge(memory.of(LeaderMemoryBudget.Use.MESSAGE_GROUPS));
        this.journal = journal;
        this.lastAttempts = lastAttempts;
        this.backoff = backoff;
        this.consumers = consumers;
        this.listener = listener;
        this.pushLeases = new PushLeaseAdjuster(this, index, consumers);
    }

    /** Loads a queue's applied state. Must be called before any other use of the queue. */
    QueueDeliveryState open(int queueId, QueueProgress progress, long end) {
        QueueDeliveryState queue = new QueueDeliveryState(
                new GroupQueueKey(group, topicId, queueId), progress, end, inOrder, groupBytes, consumers);
        queues.put(queueId, queue);
        progress.leases().forEach((offset, lease) -> track(new UnackedMessage(queue, offset, lease)));
        queue.groups.ifPresent(groups -> progress.leases().keySet().forEach(groups::block));
        countAcked(queue);
        return queue;
    }

    /** Releases the memory and the consumers' lease counts. */
    void close() {
        queues.values()
                .forEach(queue -> queue.deliveries.values().stream()
                        .filter(delivery -> delivery.state == UnackedMessage.State.OUT)
                        .forEach(delivery -> consumers.removeLease(delivery.lease.clientId())));
        closed = true;
        index.close();
        ackedBytes.close();
        groupBytes.close();
    }

    Collection<QueueDeliveryState> queues() {
        return queues.values();
    }

    QueueDeliveryState queue(int queueId) {
        return queues.computeIfAbsent(
                queueId,
                id -> new QueueDeliveryState(
                        new GroupQueueKey(group, topicId, id), new QueueProgress(), 0, inOrder, groupBytes, consumers));
    }

    Optional<UnackedMessage> find(int queueId, long offset) {
        return Optional.ofNullable(queue(queueId).deliveries.get(offset));
    }

    /** Returns the leader's view of the group's progress in a queue. */
    public Optional<QueueProgress> progress(int queueId) {
        return Optional.ofNullable(queues.get(queueId)).map(queue -> queue.progress);
    }

    public int count() {
        return index.count();
    }

    /** Charges the memory of all tracked messages to this user. */
    void chargeTo(String user) {
        index.chargeTo(user);
        ackedBytes.chargeTo(user);
        groupBytes.chargeTo(user);
    }

    /** Returns whether the memory for in-flight messages is exhausted, in total or for the subscription's user. */
    boolean isFull() {
        return index.isFull();
    }

    /** Returns whether the memory for tracking out-of-order acknowledgements is exhausted. */
    boolean isAckMemoryFull() {
        return ackedBytes.isFull();
    }

    public OptionalLong nextExpiryMillis() {
        return index.nextExpiryMillis();
    }

    /** Returns the push consumers that hold leases. */
    public Set<String> autoRenewingClients() {
        return index.autoRenewingClients();
    }

    /**
     * Shifts this leader's leases after a jump of its wall clock, so that their remaining duration stays the same.
     * Leases of earlier leaders are based on other clocks and stay unchanged. Call it before a lease is computed from
     * the wall clock.
     *
     * @param nowMillis the current wall clock time
     */
    public void followClock(long nowMillis) {
        long offset = nowMillis - consumers.steadyMillis();
        long jump = clockOffset.isEmpty() ? 0 : offset - clockOffset.getAsLong();
        clockOffset = OptionalLong.of(offset);
        if (Math.abs(jump) > JUMP_MILLIS) {
            for (UnackedMessage known : index.unexpired(each -> consumers.isOfThisTerm(each.lease))) {
                lease(known, known.lease.visibleAt(known.lease.visibleAtMillis() + jump));
            }
        }
    }

    // ---- failed attempts ----

    /**
     * Ends a delivery attempt that was not acknowledged.
     *
     * @param visibleAtMillis the time from which the message can be redelivered, unless this was the last attempt
     */
    private void endAttempt(UnackedMessage delivery, DeliveryFailureKind end, long visibleAtMillis) {
        if (delivery.lease.isStale()) {
            endStale(delivery);
            return;
        }
        boolean counts = end.counts;
        if (!counts) {
            delivery.excused++;
            delivery.queue.poison.excused(delivery);
            counts = delivery.excused >= EXCUSED_MAX;
        }
        if (counts) {
            backoff.failed(delivery.queue.ref.queueId(), delivery.offset, end);
            counts = !backoff.isActive();
        }
        delivery.outcome = end;
        delivery.maybeLost = false;
        if (!counts || visibleAtMillis != delivery.lease.visibleAtMillis()) {
            lease(delivery, delivery.lease.released(counts, visibleAtMillis));
        }
    }

    /** Processes the expired leases: each message is queued for redelivery or dead-lettered. */
    public void expire(long nowMillis) {
        followClock(nowMillis);
        for (Optional<UnackedMessage> next = index.firstExpired(nowMillis);
                next.isPresent();
                next = index.firstExpired(nowMillis)) {
            UnackedMessage over = next.get();
            if (over.lease.isStale()) {
                endStale(over);
                continue;
            }
            if (!over.lease.clientId().isEmpty()) {
                endAttempt(over, consumers.onExpiry(over), over.lease.visibleAtMillis());
            }
            if (lastAttempts.isLast(over.lease.attempt())) {
                unlease(over, UnackedMessage.State.TO_LETTERS);
                lastAttempts.failed(over.queue.ref, over.offset, over.lease, over.outcome.reason());
            } else {
                requeue(over);
            }
        }
    }

    private void requeue(UnackedMessage delivery) {
        unlease(delivery, UnackedMessage.State.COMES_AGAIN);
        delivery.repeats = 0;
        delivery.queue.due.put(delivery.offset, delivery);
        delivery.queue.groups.ifPresent(groups -> groups.unblock(delivery.offset));
        listener.onRedeliverable(delivery);
    }

    /** Ends a lease that dates from before an offset reset and was kept only to block its message group. */
    void endStale(UnackedMessage delivery) {
        forget(delivery);
        if (delivery.lease.isSkipped()) {
            finish(delivery.queue, new ProgressChange.Acked(delivery.offset, 1));
        } else {
            requeue(lease(delivery.queue, delivery.offset, 1, delivery.lease.undone()));
        }
    }

    /** Ends the push leases of a departed client. Its messages become visible no later than the given time. */
    void release(String clientId, long visibleAtMillis) {
        if (index.hasAutoRenewing(clientId)) {
            index.unexpired(known ->
                            known.lease.autoRenew() && known.lease.clientId().equals(clientId))
                    .forEach(known -> endAttempt(
                            known,
                            consumers.onTermination(known),
                            Math.min(visibleAtMillis, known.lease.visibleAtMillis())));
        }
    }

    /** Undoes the leases of messages that were never sent, without counting an attempt. */
    public void undo(int queueId, long first, int count, Lease handedOut) {
        QueueDeliveryState queue = queue(queueId);
        for (UnackedMessage known :
                List.copyOf(queue.deliveries.subMap(first, first + count).values())) {
            if (known.lease.handleNonce() != handedOut.nonce()) {
                continue;
            }
            if (known.lease.isStale()) {
                endStale(known);
            } else {
                known.maybeLost = false;
                lease(known, handedOut.undone());
                requeue(known);
            }
        }
        listener.checkQueue(queue);
    }

    // ---- lost responses ----

    /**
     * Returns the same messages again when a client retries a receive request with the same attempt ID, without
     * counting an attempt. Messages that were acknowledged or have expired since are left out. If the client now
     * requests fewer, the rest is redelivered: immediately for a simple consumer, and after 30 s for a push consumer.
     *
     * <p>Some clients cannot accept a message of the maximum size and would retry forever. After {@link #REPEATS_MAX}
     * retries, the attempt is treated as if the messages had crashed the client.
     */
    public LeasedBatch repeat(SubscriptionDispatcher.LeaseRequest claim, long nowMillis) {
        followClock(nowMillis);
        LeasedBatch handOut = new LeasedBatch(true);
        List<UnackedMessage> had = index.ofAttempt(claim.attemptKey()).stream()
                .filter(known -> known.lease.visibleAtMillis() > nowMillis)
                .toList();
        boolean arrivesNever = had.stream().anyMatch(known -> known.repeats >= REPEATS_MAX);
        DeliveryFailureKind end =
                had.size() > 1 ? DeliveryFailureKind.CONSUMER_ENDED_WITH_SEVERAL : DeliveryFailureKind.CONSUMER_ENDED;
        for (UnackedMessage known : had) {
            if (known.lease.isStale()) {
                endStale(known);
            } else if (arrivesNever) {
                endAttempt(known, end, nowMillis + NEVER_ARRIVED_MILLIS);
            } else if (handOut.messages() < claim.messagesMax()) {
                known.maybeLost = false;
                Lease lease = known.lease.visibleAt(claim.visibleAtMillis());
                handOut.add(new LeasedBatch.LeasedRange(known.queue, known.offset, 1, lease));
            } else if (known.lease.autoRenew()) {
                // Shorten the lease instead of undoing it. This request may be a delayed duplicate, so the consumer may
                // already be working on the message.
                pushLeases.leftOut(new LeasedBatch.LeasedRange(known.queue, known.offset, 1, known.lease), nowMillis);
            } else {
                undo(known.queue.ref.queueId(), known.offset, 1, known.lease);
            }
        }
        handOut.slices().forEach(slice -> lease(slice.queue(), slice.first(), slice.count(), slice.lease()));
        return handOut;
    }

    /** Records that a response built by {@link #repeat} is being sent, which counts towards the limit on repeats. */
    public void repeated(LeasedBatch handOut) {
        handOut.slices().forEach(slice -> of(slice).forEach(known -> known.repeats++));
    }

    /** Returns the messages in the range that are still under the range's lease. */
    List<UnackedMessage> of(LeasedBatch.LeasedRange slice) {
        return queue(slice.queue().ref.queueId())
                .deliveries
                .subMap(slice.first(), slice.first() + slice.count())
                .values()
                .stream()
                .filter(known -> known.lease.handleNonce() == slice.lease().nonce())
                .toList();
    }

    /**
     * Marks the leases that an earlier leader gave to simple consumers as possibly undelivered, because that leader's
     * responses may have been lost. Their expiry then does not count as a failed attempt.
     */
    void doubtEarlierLeaders(long beganMillis) {
        index.unexpired(known -> !consumers.isOfThisTerm(known.lease)
                        && !known.lease.autoRenew()
                        && known.lease.visibleAtMillis() > beganMillis)
                .forEach(known -> known.maybeLost = true);
    }

    // ---- receipt handles ----

    /** Sets the lowest valid nonce. Handles with a lower nonce belong to a deleted group of the same name. */
    void handlesFrom(long nonce) {
        handlesFrom = nonce;
    }

    public long groupHash() {
        return groupHash;
    }

    /**
     * Validates a receipt handle that a consumer presents. If the lease dates from before an offset reset, this also
     * ends the lease, because the consumer has finished with the message.
     */
    public HandleStatus use(ReceiptHandle handle, long nowMillis) {
        followClock(nowMillis);
        HandleStatus verdict = validate(handle, nowMillis);
        if (verdict != HandleStatus.VALID && owns(handle)) {
            find(handle.queueId(), handle.offset())
                    .filter(known -> known.lease.isStale() && known.lease.handleNonce() == handle.nonce())
                    .ifPresent(this::endStale);
        }
        return verdict;
    }

    boolean owns(ReceiptHandle handle) {
        return handle.groupHash() == groupHash
                && handle.topicId() == topicId
                && handle.queueId() >= 0
                && handle.queueId() < queueCount
                && handle.nonce() >= handlesFrom;
    }

    /** Returns whether the handle names a message of this topic, and the group was not reset or deleted since. */
    private boolean isSinceLastReset(ReceiptHandle handle) {
        if (!owns(handle)) {
            return false;
        }
        QueueDeliveryState queue = queue(handle.queueId());
        return handle.nonce() >= queue.progress.handlesFrom() && handle.offset() >= 0 && handle.offset() < queue.end;
    }

    HandleStatus validate(ReceiptHandle handle, long nowMillis) {
        if (!isSinceLastReset(handle)) {
            return HandleStatus.INVALID;
        }
        QueueDeliveryState queue = queue(handle.queueId());
        long offset = handle.offset();
        boolean inItsTime = handle.visibleAtMillis() > nowMillis;
        Optional<Lease> lease = queue.progress.lease(offset);
        if (queue.progress.isAcked(offset) || lease.filter(Lease::isSkipped).isPresent()) {
            return inItsTime ? HandleStatus.ACKNOWLEDGED : HandleStatus.INVALID;
        }
        if (lease.isPresent() && lease.get().nonce() == handle.nonce()) {
            return lease.get().visibleAtMillis() > nowMillis ? HandleStatus.VALID : HandleStatus.INVALID;
        }
        // Accept a handle that is newer than the known lease: its leader may have failed before replicating the lease
        // (D20). Nonces are compared instead of attempt numbers, because every delivery raises the nonce but not every
        // delivery counts as an attempt.
        boolean unheardOf = lease.map(Lease::nonce).orElse(0L) < handle.nonce();
        return unheardOf && inItsTime ? HandleStatus.VALID : HandleStatus.INVALID;
    }

    /**
     * Accepts the acknowledgement of a push consumer whose lease has expired. Without this, a consumer that is slower
     * than the acknowledgement timeout would get the same messages forever.
     *
     * @return false if the handle is not a push consumer's, or the group was reset or deleted since the delivery
     */
    public boolean ackLate(ReceiptHandle handle, long nowMillis) {
        if (!handle.autoRenew() || !isSinceLastReset(handle)) {
            return false;
        }
        Optional<UnackedMessage> redelivered = find(handle.queueId(), handle.offset())
                .filter(known ->
                        inOrder && known.state == UnackedMessage.State.OUT && known.lease.isInFlight(nowMillis));
        if (redelivered.isPresent()) {
            // The message was already redelivered to a second consumer. Its message group stays blocked until that
            // consumer has finished too.
            backoff.succeeded();
            lease(redelivered.get(), redelivered.get().lease.stale(false));
        } else if (!queue(handle.queueId()).progress.isAcked(handle.offset())) {
            ack(handle);
        }
        return true;
    }

    // ---- operations on valid handles ----

    public void ack(ReceiptHandle handle) {
        backoff.succeeded();
        QueueDeliveryState queue = queue(handle.queueId());
        find(handle.queueId(), handle.offset()).ifPresent(delivery -> {
            consumers.survived(delivery.lease.clientId(), delivery);
            forget(delivery);
        });
        finish(queue, new ProgressChange.Acked(handle.offset(), 1));
    }

    /** Records a push consumer's negative acknowledgement. The caller then calls {@link #changeVisibility}. */
    public void nacked(ReceiptHandle handle) {
        backoff.failed(handle.queueId(), handle.offset(), DeliveryFailureKind.REFUSED);
    }

    /** Returns whether the handle belongs to the last delivery attempt. */
    public boolean isLast(ReceiptHandle handle) {
        return lastAttempts.isLast(handle.attempt());
    }

    /**
     * Changes when a message becomes visible. For a push consumer this is a negative acknowledgement; a simple consumer
     * keeps the message until then.
     *
     * @param freshNonce the nonce of a simple consumer's new handle; a push consumer keeps using the old handle
     * @param failure the reason for a negative acknowledgement, which is stored if there is memory for it
     * @return the handle that is valid from now on
     */
    public ReceiptHandle changeVisibility(
            ReceiptHandle handle, String clientId, long visibleAtMillis, long freshNonce, String failure) {
        boolean rejected = handle.autoRenew();
        long nonce = rejected ? handle.nonce() : freshNonce;
        String kept = rejected && index.canStoreFailures() ? failure : "";
        int attempt = rejected && backoff.isActive() ? handle.attempt() - 1 : handle.attempt();
        UnackedMessage delivery = lease(
                queue(handle.queueId()),
                handle.offset(),
                1,
                new Lease(attempt, visibleAtMillis, nonce, rejected ? "" : clientId, 0, Lease.Kind.TIMED, kept));
        delivery.outcome = DeliveryFailureKind.REFUSED;
        delivery.maybeLost = false;
        consumers.survived(clientId, delivery);
        return new ReceiptHandle(
                groupHash,
                topicId,
                handle.queueId(),
                handle.offset(),
                handle.attempt(),
                nonce,
                visibleAtMillis,
                handle.autoRenew());
    }

    /** Leases the message to the client until the given time, and keeps its receipt handle valid. */
    public Lease keep(ReceiptHandle handle, String clientId, long visibleAtMillis) {
        Lease lease = new Lease(handle.attempt(), visibleAtMillis, handle.nonce(), clientId, 0, false);
        return lease(queue(handle.queueId()), handle.offset(), 1, lease).lease;
    }

    /** Ensures that the handle has a recorded lease that lasts at least until the given time. */
    public void hold(ReceiptHandle handle, String clientId, long untilMillis) {
        boolean isHeld = find(handle.queueId(), handle.offset())
                .filter(known -> known.lease.nonce() == handle.nonce() && known.lease.visibleAtMillis() >= untilMillis)
                .isPresent();
        if (!isHeld) {
            keep(handle, clientId, untilMillis);
        }
    }

    // ---- moves to and from the dead-letter queue ----

    /** Returns the offsets below the limit that were delivered and are not acknowledged, in ascending order. */
    public List<Long> attempted(int queueId, long below) {
        return queue(queueId).deliveries.headMap(below, false).values().stream()
                .filter(known -> known.lease.wasDelivered() && !known.lease.isStale())
                .map(known -> known.offset)
                .toList();
    }

    /**
     * Prevents redelivery until the given time, because the message is being moved. Its current consumer can still
     * acknowledge it.
     *
     * @return the current lease; empty if the message is acknowledged
     */
    public Optional<Lease> reserve(int queueId, long offset, long visibleAtMillis) {
        Optional<UnackedMessage> known = find(queueId, offset);
        known.filter(delivery -> delivery.state == UnackedMessage.State.COMES_AGAIN)
                .ifPresent(delivery -> lease(delivery, delivery.lease.released(true, visibleAtMillis)));
        return known.map(delivery -> delivery.lease);
    }

    /**
     * Reserves a message like {@link #reserve}, even if it was never delivered.
     *
     * @param freshNonce the nonce for the lease of a message that was never delivered
     */
    public Optional<Lease> forceReserve(int queueId, long offset, long visibleAtMillis, long freshNonce) {
        QueueDeliveryState queue = queue(queueId);
        if (queue.progress.isAcked(offset)) {
            return Optional.empty();
        }
        if (queue.progress.lease(offset).isEmpty()) {
            lease(queue, offset, 1, new Lease(0, visibleAtMillis, freshNonce, "", 0, false));
        }
        return reserve(queueId, offset, visibleAtMillis);
    }

    /** Returns the offset of another message that blocks the same message group. */
    public OptionalLong otherBlocker(int queueId, long offset, int hash) {
        return queue(queueId)
                .groups
                .map(groups -> groups.otherBlocker(offset, hash))
                .orElse(OptionalLong.empty());
    }

    /**
     * Records that a move to or from the dead-letter queue was committed, unless the message has another lease by now.
     */
    public void moved(int queueId, long offset, long nonce) {
        if (find(queueId, offset).filter(known -> known.lease.nonce() == nonce).isPresent()) {
            moved(queueId, offset);
        }
    }

    /** Applies an acknowledgement that an atomic send has committed, unless the group was reset since the delivery. */
    public void settled(ReceiptHandle handle) {
        QueueDeliveryState queue = queue(handle.queueId());
        if (handle.nonce() >= Math.max(handlesFrom, queue.progress.handlesFrom())) {
            backoff.succeeded();
            moved(handle.queueId(), handle.offset());
        }
    }

    /**
     * Records that an acknowledgement, or a move to or from the dead-letter queue, was committed. This applies even if
     * the message was redelivered in the meantime.
     */
    public void moved(int queueId, long offset) {
        QueueDeliveryState queue = queue(queueId);
        find(queueId, offset).ifPresent(delivery -> {
            forget(delivery);
            apply(queue, new ProgressChange.Acked(offset, 1));
        });
        listener.checkQueue(queue);
    }

    /** Acknowledges a message that was redriven to another consumer group. It counts as neither success nor failure. */
    public void skip(int queueId, long offset) {
        QueueDeliveryState queue = queue(queueId);
        if (!queue.progress.isAcked(offset)) {
            backoff.trialUnused();
            find(queueId, offset).ifPresent(this::forget);
            finish(queue, new ProgressChange.Acked(offset, 1));
        }
    }

    /** Drops the messages below the offset, which retention has deleted. */
    public void dropBelow(int queueId, long minOffset) {
        QueueDeliveryState queue = queue(queueId);
        if (minOffset > queue.progress.base()) {
            List.copyOf(queue.deliveries.headMap(minOffset, false).values()).forEach(this::forget);
            finish(queue, new ProgressChange.Advanced(minOffset));
        }
    }

    // ---- state changes ----

    /** Records that the group is done with messages, which may unblock their message groups. */
    private void finish(QueueDeliveryState queue, ProgressChange done) {
        change(queue, done);
        listener.checkQueue(queue);
    }

    void lease(UnackedMessage delivery, Lease lease) {
        lease(delivery.queue, delivery.offset, 1, lease);
    }

    /** Leases a range of messages, and returns the last one. */
    UnackedMessage lease(QueueDeliveryState queue, long first, int count, Lease lease) {
        UnackedMessage last = null;
        for (long offset = first; offset < first + count; offset++) {
            last = queue.deliveries.get(offset);
            if (last == null) {
                last = new UnackedMessage(queue, offset, lease);
            } else {
                untrack(last);
                last.lease = lease;
            }
            track(last);
        }
        change(queue, new ProgressChange.Leased(first, count, lease));
        return Objects.requireNonNull(last);
    }

    private void track(UnackedMessage delivery) {
        delivery.state = UnackedMessage.State.OUT;
        delivery.leasedNanos = consumers.nanoTime();
        delivery.queue.deliveries.put(delivery.offset, delivery);
        index.add(delivery);
        if (!closed) {
            consumers.addLease(delivery.lease.clientId());
        }
    }

    /** Records that the message is no longer leased to a consumer. */
    private void unlease(UnackedMessage delivery, UnackedMessage.State state) {
        if (delivery.state == UnackedMessage.State.OUT && !closed) {
            consumers.removeLease(delivery.lease.clientId());
        }
        index.expired(delivery);
        delivery.state = state;
    }

    private void untrack(UnackedMessage delivery) {
        if (delivery.state == UnackedMessage.State.OUT && !closed) {
            consumers.removeLease(delivery.lease.clientId());
        } else if (delivery.state == UnackedMessage.State.COMES_AGAIN) {
            delivery.queue.due.remove(delivery.offset);
        }
        index.remove(delivery);
    }

    /** Stops tracking a message that the group has finished with. */
    void forget(UnackedMessage delivery) {
        untrack(delivery);
        delivery.queue.deliveries.remove(delivery.offset);
        delivery.queue.poison.forget(delivery);
    }

    void change(QueueDeliveryState queue, ProgressChange change) {
        apply(queue, change);
        journal.record(queue.ref, change);
    }

    private void apply(QueueDeliveryState queue, ProgressChange change) {
        change.applyTo(queue.progress);
        countAcked(queue);
        queue.groups.ifPresent(groups -> {
            if (change instanceof ProgressChange.Acked acked) {
                groups.done(acked.first(), acked.first() + acked.count());
            } else if (change instanceof ProgressChange.Advanced advanced) {
                groups.done(0, advanced.offset());
            } else if (change instanceof ProgressChange.Leased given) {
                for (long offset = given.first(); offset < given.first() + given.count(); offset++) {
                    groups.block(offset);
                }
            }
        });
    }

    private void countAcked(QueueDeliveryState queue) {
        ackedBytes.take(queue.progress.ackedBytes() - queue.ackedBytes);
        queue.ackedBytes = queue.progress.ackedBytes();
    }
}
