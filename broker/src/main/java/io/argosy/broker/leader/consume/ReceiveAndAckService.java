package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.api.EmptyResult;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.ReceiveAndAckApi;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveMode;
import io.argosy.broker.leader.deadletter.DeadLetterMover.MoveRequest;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaseTable.HandleStatus;
import io.argosy.broker.leader.leases.ReceiptHandle;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Implements {@link ReceiveAndAckApi}. A request is validated on the calling thread and executed on the event loop. An
 * acknowledgement or lease change completes once it is committed in the Raft log. Receive requests are delegated to
 * {@link ReceiveOperation}.
 */
record ReceiveAndAckService(ConsumeService consuming, MissingTopicWaiters absentTopics) implements ReceiveAndAckApi {

    /** How long a message stays hidden from consumers while it is being moved to the dead-letter queue. */
    private static final long FORWARD_MILLIS = 60_000;

    private static final String LOG_BUSY = "the log accepts no entries now";

    private record Target(String group, TopicView topic) {}

    /** @throws BrokerError if the caller may not acknowledge messages of the topic for the consumer group */
    private Target authorize(CallContext context, GroupTopic source) {
        consuming.watchQueues();
        ConsumeValidator.clientId(context);
        TopicAccessChecker uses = consuming.parts().uses();
        return new Target(uses.group(context, source.group()), uses.get(context, Use.SETTLE, source.topic()));
    }

    @Override
    public void receive(CallContext context, ReceiveRequest request, Completion<List<DeliveredMessage>> completion) {
        consuming.watchQueues();
        try {
            consuming.onLeaderLoop(completion, new ReceiveOperation(consuming, request, context, completion)::enter);
        } catch (BrokerError error) {
            String topic = request.source().topic();
            if (error.code() != ErrorCode.TOPIC_NOT_FOUND || !absentTopics.mayAppear(topic)) {
                completion.reject(error);
                return;
            }
            EventLoop loop = consuming.loop();
            long sinceNanos = loop.nanoTime();
            long untilNanos = ConsumeValidator.pollUntilNanos(request.waitMax(), context, sinceNanos);
            Runnable again = () ->
                    receive(context.waited(context.waitedNanos() + loop.nanoTime() - sinceNanos), request, completion);
            loop.execute(() -> absentTopics.await(
                    topic, request.source().group(), consuming.parkingSlots(context), untilNanos, completion, again));
        }
    }

    @Override
    public void ack(CallContext context, GroupTopic source, List<String> handles, Completion<BitSet> completion) {
        Target target = authorize(context, source);
        if (handles.isEmpty()) {
            throw new BrokerError(ErrorCode.BAD_REQUEST, "no entries to acknowledge");
        }
        enter(target, completion, room -> ack(handles, room, completion));
    }

    @Override
    public void changeInvisibleDuration(CallContext context, VisibilityChange change, Completion<String> completion) {
        Target target = authorize(context, change.source());
        long invisibleMillis = ConsumeValidator.invisibleMillis(change.invisibleDuration(), 0);
        enter(target, completion, room -> change(change, invisibleMillis, context, room, completion));
    }

    @Override
    public void renew(CallContext context, GroupTopic source, List<String> handles, Completion<BitSet> completion) {
        Target target = authorize(context, source);
        int count = handles.size();
        if (count == 0 || count > LeaseRenewalTerms.HANDLES_MAX) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "a renewal must have 1 to " + LeaseRenewalTerms.HANDLES_MAX + " receipt handles, not " + count);
        }
        enter(target, completion, room -> renew(handles, context, room, completion));
    }

    private void renew(
            List<String> handles, CallContext context, ActiveSubscription room, Completion<BitSet> completion) {
        if (!consuming.policies().hasAckTimeouts()) {
            completion.reject(
                    ErrorCode.UNSUPPORTED, "leases last 3 hours and cannot be renewed below feature level 11");
            return;
        }
        if (consuming.rejectIfOverloaded(completion)) {
            return;
        }
        long now = consuming.nowMillis();
        String holder = consuming.holder(context);
        BitSet ended = new BitSet();
        for (int i = 0; i < handles.size(); i++) {
            Optional<ReceiptHandle> handle = ReceiptHandle.decode(handles.get(i), consuming.brokerGroup());
            if (handle.isEmpty() || !room.subscription.held.pushLeases.renew(handle.get(), holder, now)) {
                ended.set(i);
            }
        }
        room.wake();
        complete(ended, completion);
    }

    /**
     * Responds to an acknowledgement or a lease renewal once it is committed. If the response reports a receipt handle
     * as invalid, a quorum must first confirm the leadership. A deposed leader could be wrong about the handle, and the
     * consumer would then drop the message by mistake.
     */
    private void complete(BitSet invalid, Completion<BitSet> completion) {
        Runnable respond = () -> completion.complete(invalid);
        onceStored(invalid.isEmpty() ? respond : () -> onceConfirmed(respond, completion), completion);
    }

    private void enter(Target target, PendingRequest completion, Consumer<ActiveSubscription> action) {
        consuming.onLeaderLoop(
                completion, () -> consuming.term().enter(target.group, target.topic, action, completion::notLeader));
    }

    private void ack(List<String> handles, ActiveSubscription room, Completion<BitSet> completion) {
        if (consuming.rejectIfOverloaded(completion)) {
            return;
        }
        BitSet invalid = new BitSet();
        for (int i = 0; i < handles.size(); i++) {
            Optional<ReceiptHandle> handle = ReceiptHandle.decode(handles.get(i), consuming.brokerGroup());
            invalid.set(i, handle.isEmpty() || !ack(handle.get(), room));
        }
        room.wake();
        complete(invalid, completion);
    }

    /**
     * Acknowledges the message that the receipt handle refers to. Returns true on success or if the message was already
     * acknowledged, and false if the handle is invalid.
     */
    private boolean ack(ReceiptHandle handle, ActiveSubscription room) {
        long now = consuming.nowMillis();
        return switch (room.subscription.held.use(handle, now)) {
            case VALID -> {
                room.subscription.held.ack(handle);
                yield true;
            }
            case ACKNOWLEDGED -> true;
            case INVALID -> consuming.policies().hasAckTimeouts() && room.subscription.held.ackLate(handle, now);
        };
    }

    private void change(
            VisibilityChange change,
            long invisibleMillis,
            CallContext context,
            ActiveSubscription room,
            Completion<String> completion) {
        if (consuming.rejectIfOverloaded(completion)) {
            return;
        }
        long now = consuming.nowMillis();
        Optional<ReceiptHandle> handle = ReceiptHandle.decode(change.receiptHandle(), consuming.brokerGroup())
                .filter(known -> room.subscription.held.use(known, now) == HandleStatus.VALID);
        if (handle.isEmpty()) {
            room.wake();
            rejectHandle(completion);
            return;
        }
        ReceiptHandle changed = changed(handle.get(), invisibleMillis, change, context, room);
        room.wake();
        consuming.proposer().onCommit(outcome -> completeChange(outcome, changed, completion));
    }

    /**
     * Fails the request because its receipt handle is invalid. On this error the client drops the message, so the
     * handle must also be invalid at any future leader. An uncommitted change, such as an earlier try of this request,
     * may have invalidated the handle. The error is therefore sent only after all outstanding changes are committed and
     * a quorum has confirmed the leadership.
     */
    private void rejectHandle(PendingRequest completion) {
        Runnable reject =
                () -> completion.reject(ErrorCode.INVALID_RECEIPT_HANDLE, "receipt handle is unknown, used or expired");
        onceStored(() -> onceConfirmed(reject, completion), completion);
    }

    /**
     * Runs {@code answer} once the outstanding changes to consumer progress are committed in the Raft log. Use this
     * only for idempotent requests, because the request is retried at the next leader if the outcome is unknown.
     */
    private void onceStored(Runnable answer, PendingRequest completion) {
        consuming.proposer().onCommit(outcome -> {
            if (outcome.isDone()) {
                answer.run();
            } else if (outcome.isBusy()) {
                completion.reject(ErrorCode.HA_NOT_AVAILABLE, LOG_BUSY);
            } else {
                completion.notLeader();
            }
        });
    }

    /**
     * Runs {@code answer} once a quorum has confirmed that this replica is still the leader. This is required before
     * treating a receipt handle as invalid, because a newer leader may have issued it.
     */
    private void onceConfirmed(Runnable answer, PendingRequest completion) {
        CompletableFuture<Void> unused = consuming.term().confirmation().whenComplete((done, failure) -> {
            if (failure == null) {
                answer.run();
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
    private ReceiptHandle changed(
            ReceiptHandle handle,
            long askedMillis,
            VisibilityChange change,
            CallContext context,
            ActiveSubscription room) {
        String failure = consuming.parts().attempts().failuresKept().getAsBoolean() ? change.failure() : "";
        long now = consuming.nowMillis();
        long nonce = consuming.term().nextNonce();
        long invisibleMillis = askedMillis;
        if (handle.autoRenew()) {
            room.subscription.held.nacked(handle);
            // Skip the retry delay in two cases. First, after the last delivery attempt, because the message goes
            // straight to the dead-letter queue. Second, while the consumer group fails on every message, because
            // delivery to that group is already slowed down.
            invisibleMillis = room.backoff.isActive() || room.subscription.held.isLast(handle)
                    ? 0
                    : consuming
                            .policies()
                            .delayMillis(room.key.group(), handle.attempt(), askedMillis, change.enforceBackoff());
        }
        return room.subscription.held.changeVisibility(
                handle, consuming.holder(context), now + invisibleMillis, nonce, failure);
    }

    @Override
    public void deadLetter(
            CallContext context, GroupTopic source, String receiptHandle, Completion<EmptyResult> completion) {
        Target target = authorize(context, source);
        ReceiptHandle handle = ReceiptHandle.decode(receiptHandle, consuming.brokerGroup())
                .orElseThrow(() -> new BrokerError(ErrorCode.INVALID_RECEIPT_HANDLE, "invalid receipt handle"));
        if (!consuming.policies().limitsAttempts()) {
            throw new BrokerError(
                    ErrorCode.UNSUPPORTED,
                    "dead-letter queues need a higher feature level: run 'argosy raft features' to see what"
                            + " blocks the upgrade");
        }
        enter(target, completion, room -> {
            long now = consuming.nowMillis();
            if (room.subscription.held.use(handle, now) != HandleStatus.VALID) {
                room.wake();
                onceConfirmed(() -> completion.complete(EmptyResult.DONE), completion);
                return;
            }
            // Hide the message from other consumers while it moves to the dead-letter queue. Keep its receipt handle,
            // so that the client can retry with that handle after a leader change.
            Lease lease = room.subscription.held.keep(handle, consuming.holder(context), now + FORWARD_MILLIS);
            GroupQueueKey queue = new GroupQueueKey(target.group, target.topic.topicId(), handle.queueId());
            Consumer<String> done = problem -> {
                if (room.closed()) {
                    completion.notLeader();
                } else {
                    completion.complete(EmptyResult.DONE);
                }
            };
            String reason = "given up by its consumer";
            consuming
                    .deadLetters()
                    .add(new MoveRequest(room, queue, handle.offset(), lease, reason, MoveMode.THERE, done));
        });
    }

    private void completeChange(Outcome<?> outcome, ReceiptHandle changed, Completion<String> completion) {
        if (outcome.isDone()) {
            completion.complete(changed.encode(consuming.brokerGroup()));
        } else if (outcome instanceof Outcome.NotLeader) {
            completion.notLeader();
        } else {
            // The visibility change may or may not be committed. If it was, it has replaced the client's receipt
            // handle, and the next leader would reject a retry with the old handle. So fail the request instead of
            // retrying it.
            completion.reject(
                    ErrorCode.HA_NOT_AVAILABLE, outcome.isBusy() ? LOG_BUSY : "leadership changed, outcome unknown");
        }
    }
}
