package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.Delivery;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.ReceiveAndAckApi;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.deadletter.DeadLetterMover;
import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveMode;
import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveRequest;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaseTable;
import io.argosy.broker.leader.leases.LeaseTable.HandleStatus;
import io.argosy.broker.leader.leases.ReceiptHandle;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.RangeDelivery;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Implements {@link ReceiveAndAckApi}. A request is validated on the calling thread and executed on the event loop. An
 * acknowledgement or lease change completes once it is committed in the Raft log. Receive requests are delegated to
 * {@link ReceiveOperation}.
 */
record ReceiveAndAckService(
        ConsumeContext shared,
        MissingTopicWaiters topicWaiters,
        DeliveryLeadershipCheck leadershipCheck,
        DeadLetterMover deadLetters,
        Function<String, List<TopicQueues>> otherQueues)
        implements ReceiveAndAckApi {

    /** How long a message stays hidden from consumers while it is being moved to the dead-letter queue. */
    private static final long DLQ_LEASE_MILLIS = 60_000;

    /** A renewal counts against the quota if its lease has more than this time left. */
    private static final long EARLY_RENEWAL_MILLIS =
            LeaseRenewalTerms.LEASE_DURATION.toMillis() - LeaseRenewalTerms.INTERVAL.toMillis() / 2;

    private static final String LOG_BUSY_TEXT = "the log accepts no entries now";

    private record Target(String group, TopicView topic) {}

    /** @throws BrokerError if the caller may not acknowledge messages of the topic for the consumer group */
    private Target authorize(CallContext context, GroupTopic source) {
        shared.enableAppendNotifications();
        ConsumeValidator.requireClientId(context);
        TopicAccessChecker topicAccess = shared.dependencies().topicAccess();
        return new Target(
                topicAccess.authorizeGroup(context, source.group()),
                topicAccess.requireAuthorizedTopic(context, Use.ACKNOWLEDGE, source.topic()));
    }

    @Override
    public void receive(CallContext context, ReceiveRequest request, Completion<Delivery> completion) {
        shared.enableAppendNotifications();
        try {
            shared.progress()
                    .runAsLeader(
                            completion,
                            new ReceiveOperation(shared, leadershipCheck, otherQueues, request, context, completion)
                                    ::start);
        } catch (BrokerError error) {
            String topic = request.source().topic();
            if (error.code() != ErrorCode.TOPIC_NOT_FOUND || !topicWaiters.canBeAutoCreated(topic)) {
                completion.reject(error);
                return;
            }
            EventLoop loop = shared.loop();
            long sinceNanos = loop.nanoTime();
            long untilNanos = ConsumeValidator.pollUntilNanos(request.waitMax(), context, sinceNanos);
            Runnable again = () -> receive(
                    context.withWaitTime(context.alreadyWaitedNanos() + loop.nanoTime() - sinceNanos),
                    request,
                    completion);
            loop.execute(() -> topicWaiters.await(
                    topic, request.source().group(), shared.longPollSlots(context), untilNanos, completion, again));
        }
    }

    @Override
    public void ack(CallContext context, GroupTopic source, List<AckRange> ranges, Completion<BitSet> completion) {
        Target target = authorize(context, source);
        if (ranges.isEmpty()) {
            throw new BrokerError(ErrorCode.BAD_REQUEST, "no entries to acknowledge");
        }
        long count = ranges.stream().mapToLong(AckRange::count).sum();
        if (count > Math.max(ranges.size(), RangeDelivery.ACK_MESSAGES_MAX)) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "the ranges of an acknowledgement must have at most " + RangeDelivery.ACK_MESSAGES_MAX
                            + " messages, not " + count);
        }
        withSubscription(target, completion, subscription -> ack(ranges, subscription, completion));
    }

    @Override
    public void changeInvisibleDuration(CallContext context, VisibilityChange change, Completion<String> completion) {
        Target target = authorize(context, change.source());
        long invisibleMillis = ConsumeValidator.validateInvisibleMillis(change.invisibleDuration(), 0);
        withSubscription(
                target,
                completion,
                subscription -> changeVisibility(change, invisibleMillis, context, subscription, completion));
    }

    @Override
    public void renewLeases(
            CallContext context, GroupTopic source, List<String> handles, Completion<BitSet> completion) {
        Target target = authorize(context, source);
        int count = handles.size();
        if (count == 0 || count > LeaseRenewalTerms.RECEIPT_HANDLES_MAX) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "a renewal must have 1 to " + LeaseRenewalTerms.RECEIPT_HANDLES_MAX + " receipt handles, not "
                            + count);
        }
        withSubscription(target, completion, subscription -> renew(handles, context, subscription, completion));
    }

    private void renew(
            List<String> handles, CallContext context, ActiveSubscription subscription, Completion<BitSet> completion) {
        if (!shared.deliverySettings().hasAckTimeouts()) {
            completion.reject(
                    ErrorCode.UNSUPPORTED, "leases last 3 hours and cannot be renewed below feature level 11");
            return;
        }
        if (shared.progress().rejectIfOverloaded(completion)) {
            return;
        }
        long now = shared.nowMillis();
        String holder = shared.leaseHolder(context);
        BitSet ended = new BitSet();
        int earlyCount = 0;
        for (int i = 0; i < handles.size(); i++) {
            Optional<ReceiptHandle> handle = ReceiptHandle.decode(handles.get(i), shared.brokerGroup());
            long untilMillis = handle.map(subscription.subscription.leases.pushLeases::heldUntilMillis)
                    .orElse(0L);
            if (handle.isEmpty() || !subscription.subscription.leases.pushLeases.renew(handle.get(), holder, now)) {
                ended.set(i);
            } else if (untilMillis - now > EARLY_RENEWAL_MILLIS) {
                earlyCount++;
            }
        }
        if (earlyCount > 0) {
            chargeLeaseChanges(context, subscription, earlyCount, holder);
        }
        subscription.wake();
        respondAfterCommit(ended, completion);
    }

    /**
     * Responds to an acknowledgement or a lease renewal once it is committed. If the response reports a receipt handle
     * as invalid, a quorum must first confirm the leadership. A deposed leader could be wrong about the handle, and the
     * consumer would then drop the message by mistake.
     */
    private void respondAfterCommit(BitSet invalid, Completion<BitSet> completion) {
        Runnable respond = () -> completion.complete(invalid);
        afterCommit(invalid.isEmpty() ? respond : () -> afterLeadershipConfirmed(respond, completion), completion);
    }

    private void chargeLeaseChanges(CallContext context, ActiveSubscription subscription, long count, String texts) {
        long bytes = LogWriteMeter.entryBytes(subscription.key.group() + texts) + count * LogWriteMeter.CHANGE_BYTES;
        shared.dependencies()
                .topicAccess()
                .logWrites()
                .charge(context.identity().user(), LogWriteMeter.Kind.PROGRESS, bytes);
    }

    private void withSubscription(Target target, PendingRequest completion, Consumer<ActiveSubscription> action) {
        shared.progress()
                .runAsLeader(
                        completion,
                        () -> shared.term()
                                .withSubscription(target.group, target.topic, action, completion::notLeader));
    }

    private void ack(List<AckRange> ranges, ActiveSubscription subscription, Completion<BitSet> completion) {
        if (shared.progress().rejectIfOverloaded(completion)) {
            return;
        }
        BitSet invalid = new BitSet();
        // A simple consumer waits for the response, and a FIFO topic waits for the commit.
        boolean mayWait = !subscription.subscription.isFifo();
        for (int i = 0; i < ranges.size(); i++) {
            AckRange range = ranges.get(i);
            Optional<ReceiptHandle> first = ReceiptHandle.decode(range.receiptHandle(), shared.brokerGroup());
            invalid.set(i, first.isEmpty() || !ack(first.get(), range.count(), subscription));
            mayWait &= first.isPresent() && first.get().autoRenew();
        }
        subscription.wake();
        if (mayWait && invalid.isEmpty()) {
            shared.replicator().onSharedCommit(commitListener(() -> completion.complete(invalid), completion));
        } else {
            respondAfterCommit(invalid, completion);
        }
    }

    /** Acknowledges each message of a range whose handle is valid, and returns whether all handles were. */
    private boolean ack(ReceiptHandle first, int count, ActiveSubscription subscription) {
        if (count > 1 && subscription.subscription.leases.ackRange(first, count, shared.nowMillis())) {
            return true;
        }
        boolean valid = true;
        for (int i = 0; i < count; i++) {
            valid &= ack(first.plus(i), subscription);
        }
        return valid;
    }

    /** Returns true on success or if the message was already acknowledged, and false if the handle is invalid. */
    private boolean ack(ReceiptHandle handle, ActiveSubscription subscription) {
        long now = shared.nowMillis();
        return switch (subscription.subscription.leases.validateHandle(handle, now)) {
            case VALID -> {
                subscription.subscription.leases.ack(handle);
                yield true;
            }
            case ACKNOWLEDGED -> true;
            case INVALID ->
                shared.deliverySettings().hasAckTimeouts()
                        && subscription.subscription.leases.ackExpiredLease(handle, now);
        };
    }

    private void changeVisibility(
            VisibilityChange change,
            long invisibleMillis,
            CallContext context,
            ActiveSubscription subscription,
            Completion<String> completion) {
        if (shared.progress().rejectIfOverloaded(completion)) {
            return;
        }
        long now = shared.nowMillis();
        Optional<ReceiptHandle> handle = ReceiptHandle.decode(change.receiptHandle(), shared.brokerGroup())
                .filter(known -> subscription.subscription.leases.validateHandle(known, now) == HandleStatus.VALID);
        if (handle.isEmpty()) {
            subscription.wake();
            rejectReceiptHandle(completion);
            return;
        }
        // A push consumer's first negative acknowledgement of a delivery is free.
        if (subscription.subscription.leases.pushLeases.heldUntilMillis(handle.get()) == 0) {
            chargeLeaseChanges(context, subscription, 1, context.clientId() + change.failureReason());
        }
        ReceiptHandle changed = changeLease(handle.get(), invisibleMillis, change, context, subscription);
        subscription.wake();
        shared.replicator().onCommit(outcome -> completeVisibilityChange(outcome, changed, completion));
    }

    /**
     * Fails the request because its receipt handle is invalid. On this error the client drops the message, so the
     * handle must also be invalid at any future leader. An uncommitted change, such as an earlier try of this request,
     * may have invalidated the handle. The error is therefore sent only after all outstanding changes are committed and
     * a quorum has confirmed the leadership.
     */
    private void rejectReceiptHandle(PendingRequest completion) {
        Runnable reject =
                () -> completion.reject(ErrorCode.INVALID_RECEIPT_HANDLE, "receipt handle is unknown, used or expired");
        afterCommit(() -> afterLeadershipConfirmed(reject, completion), completion);
    }

    /**
     * Runs {@code callback} once the outstanding changes to consumer progress are committed in the Raft log. Use this
     * only for idempotent requests, because the request is retried at the next leader if the outcome is unknown.
     */
    private void afterCommit(Runnable callback, PendingRequest completion) {
        shared.replicator().onCommit(commitListener(callback, completion));
    }

    private static Consumer<Outcome<?>> commitListener(Runnable callback, PendingRequest completion) {
        return outcome -> {
            if (outcome.isDone()) {
                callback.run();
            } else if (outcome.isBusy()) {
                completion.reject(ErrorCode.HA_NOT_AVAILABLE, LOG_BUSY_TEXT);
            } else {
                completion.notLeader();
            }
        };
    }

    /** Required before treating a receipt handle as invalid, because a newer leader may have issued it. */
    private void afterLeadershipConfirmed(Runnable callback, PendingRequest completion) {
        CompletableFuture<Void> _ = shared.term().leadershipConfirmation().whenComplete((done, failure) -> {
            if (failure == null) {
                callback.run();
            } else {
                completion.notLeader();
            }
        });
    }

    /**
     * Changes when a delivered message becomes available for redelivery, and returns its new receipt handle. For a push
     * consumer, this is a negative acknowledgement, and the consumer group's retry delay applies. For a RocketMQ
     * SimpleConsumer, it only changes how long the message stays hidden.
     */
    private ReceiptHandle changeLease(
            ReceiptHandle handle,
            long requestedMillis,
            VisibilityChange change,
            CallContext context,
            ActiveSubscription subscription) {
        String failure = shared.isOn(Feature.FAILURE_REASONS) ? change.failureReason() : "";
        long now = shared.nowMillis();
        long nonce = shared.term().nextUniqueLeaseNonce();
        long invisibleMillis = requestedMillis;
        if (handle.autoRenew()) {
            subscription.subscription.leases.onNacked(handle);
            // Skip the retry delay in two cases. First, after the last delivery attempt, because the message goes
            // straight to the dead-letter queue. Second, while the consumer group fails on every message, because
            // delivery to that group is already slowed down.
            invisibleMillis = subscription.backoff.isActive() || subscription.subscription.leases.isLastAttempt(handle)
                    ? 0
                    : shared.deliverySettings()
                            .retryDelayMillis(
                                    subscription.key.group(),
                                    handle.attempt(),
                                    requestedMillis,
                                    change.enforceBackoff());
        }
        return subscription.subscription.leases.changeVisibility(
                handle, shared.leaseHolder(context), now + invisibleMillis, nonce, failure);
    }

    @Override
    public void deadLetter(
            CallContext context, GroupTopic source, String receiptHandle, Completion<EmptyResult> completion) {
        Target target = authorize(context, source);
        ReceiptHandle handle = ReceiptHandle.decode(receiptHandle, shared.brokerGroup())
                .orElseThrow(() -> new BrokerError(ErrorCode.INVALID_RECEIPT_HANDLE, "invalid receipt handle"));
        if (!shared.deliverySettings().limitsDeliveryAttempts()) {
            throw new BrokerError(
                    ErrorCode.UNSUPPORTED,
                    "dead-letter queues need a higher feature level: run 'argosy raft features' to see what"
                            + " blocks the upgrade");
        }
        withSubscription(target, completion, subscription -> {
            long now = shared.nowMillis();
            if (subscription.subscription.leases.validateHandle(handle, now) != HandleStatus.VALID) {
                subscription.wake();
                afterLeadershipConfirmed(() -> completion.complete(EmptyResult.DONE), completion);
                return;
            }
            subscription.setConsumingUser(context.identity().user());
            // Hide the message from other consumers while it moves to the dead-letter queue. Keep its receipt handle,
            // so that the client can retry with that handle after a leader change.
            Lease lease = subscription.subscription.leases.extendLease(
                    handle, shared.leaseHolder(context), now + DLQ_LEASE_MILLIS);
            GroupQueueKey queue = new GroupQueueKey(target.group, target.topic.topicId(), handle.queueId());
            Consumer<DeadLetterMover.MoveOutcome> done = outcome -> {
                if (subscription.closed()) {
                    completion.notLeader();
                } else {
                    completion.complete(EmptyResult.DONE);
                }
            };
            deadLetters.add(new MoveRequest(
                    subscription,
                    queue,
                    handle.offset(),
                    lease,
                    LeaseTable.GIVEN_UP_REASON,
                    MoveMode.TO_DLQ_WITH_RETRY,
                    done));
        });
    }

    private void completeVisibilityChange(Outcome<?> outcome, ReceiptHandle changed, Completion<String> completion) {
        if (outcome.isDone()) {
            completion.complete(changed.encode(shared.brokerGroup()));
        } else if (outcome instanceof Outcome.NotLeader) {
            completion.notLeader();
        } else {
            // The visibility change may or may not be committed. If it was, it has replaced the client's receipt
            // handle, and the next leader would reject a retry with the old handle. So fail the request instead of
            // retrying it.
            completion.reject(
                    ErrorCode.HA_NOT_AVAILABLE,
                    outcome.isBusy() ? LOG_BUSY_TEXT : "leadership changed, outcome unknown");
        }
    }
}
