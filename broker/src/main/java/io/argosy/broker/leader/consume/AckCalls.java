package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.Proposals.Outcome;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.core.TopicUse.Use;
import io.argosy.broker.leader.deadletter.DeadLetters;
import io.argosy.broker.leader.leases.ChangeProposer;
import io.argosy.broker.leader.leases.HeldMessages.Verdict;
import io.argosy.broker.leader.leases.LiveTerm;
import io.argosy.broker.leader.leases.LiveTerm.Room;
import io.argosy.broker.leader.leases.ReceiptHandle;
import io.argosy.broker.protocol.rocketmq.ResponseSink;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v1.RenewLeasesResponse;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.AckMessageResultEntry;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueResponse;
import io.argosy.proto.v2.Resource;
import io.argosy.wire.protocol.FailureText;
import io.argosy.wire.protocol.LeaseRenewal;
import io.argosy.wire.protocol.Statuses;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The requests that name receipt handles. They are decided at once, and answered when what they changed is committed. The first half
 * of each call runs on any thread, the rest on the loop.
 */
record AckCalls(Consuming consuming) {

    /** What the client of Node.js calls itself; it asks for seconds as if they were milliseconds. */
    private static final String NODE = "grpc-node-js";

    /** For a message to become a dead letter. */
    private static final long FORWARD_MILLIS = 60_000;

    private static final String LOG_BUSY = "the log accepts no entries now";

    private record Target(String group, TopicView topic) {}

    /** @throws BrokerError if the caller may not acknowledge messages of the topic for the consumer group */
    private Target authorize(CallContext context, Resource group, Resource topic) {
        Requests.clientId(context);
        TopicUse uses = consuming.parts().uses();
        return new Target(uses.group(context, group.getName()), uses.get(context, Use.SETTLE, topic.getName()));
    }

    void ack(CallContext context, AckMessageRequest request, ResponseSink sink) {
        Target target = authorize(context, request.getGroup(), request.getTopic());
        if (request.getEntriesCount() == 0) {
            throw new BrokerError(ErrorCode.BAD_REQUEST, "no entries to acknowledge");
        }
        enter(target, sink, room -> ack(request, room, sink));
    }

    void change(CallContext context, ChangeInvisibleDurationRequest request, ResponseSink sink) {
        Target target = authorize(context, request.getGroup(), request.getTopic());
        long invisibleMillis = Requests.changeInvisibleMillis(request.getInvisibleDuration());
        enter(target, sink, room -> change(request, invisibleMillis, context, room, sink));
    }

    void renew(CallContext context, RenewLeasesRequest request, ResponseSink sink) {
        Target target = authorize(context, request.getGroup(), request.getTopic());
        int count = request.getReceiptHandlesCount();
        if (count == 0 || count > LeaseRenewal.HANDLES_MAX) {
            throw new BrokerError(
                    ErrorCode.BAD_REQUEST,
                    "a renewal must have 1 to " + LeaseRenewal.HANDLES_MAX + " receipt handles, not " + count);
        }
        enter(target, sink, room -> renew(request, context, room, sink));
    }

    private void renew(RenewLeasesRequest request, CallContext context, Room room, ResponseSink sink) {
        if (!consuming.policies().hasAckTimeouts()) {
            sink.reject(ErrorCode.UNSUPPORTED, "leases last 3 hours and cannot be renewed below feature level 11");
            return;
        }
        if (consuming.proposer().overloaded()) {
            sink.reject(ChangeProposer.refusal());
            return;
        }
        long now = consuming.parts().clock().millis();
        String holder = consuming.holder(context);
        RenewLeasesResponse.Builder response = RenewLeasesResponse.newBuilder().setStatus(Statuses.OK);
        for (int i = 0; i < request.getReceiptHandlesCount(); i++) {
            Optional<ReceiptHandle> handle =
                    ReceiptHandle.decode(request.getReceiptHandles(i), consuming.brokerGroup());
            if (handle.isEmpty() || !room.subscription.held.pushLeases.renew(handle.get(), holder, now)) {
                response.addEnded(i);
            }
        }
        room.wake();
        Runnable respond = () -> Answers.unary(sink, response.build());
        // The consumer drops a message whose lease has ended, so a deposed leader must not report that.
        onceStored(response.getEndedCount() == 0 ? respond : () -> onceConfirmed(respond, sink), sink);
    }

    private void enter(Target target, ResponseSink sink, Consumer<Room> action) {
        LiveTerm term = consuming.term();
        consuming
                .loop()
                .execute(() -> term.whenLeading(
                        () -> term.enter(target.group, target.topic, action, sink::notLeader), sink::notLeader));
    }

    private void ack(AckMessageRequest request, Room room, ResponseSink sink) {
        if (consuming.proposer().overloaded()) {
            sink.reject(ChangeProposer.refusal());
            return;
        }
        List<Code> codes = new ArrayList<>();
        for (AckMessageEntry entry : request.getEntriesList()) {
            codes.add(ack(entry, room));
        }
        room.wake();
        // A refusal waits, too: it may come from what is not replicated yet, and may never be.
        onceStored(
                () -> {
                    if (codes.contains(Code.INVALID_RECEIPT_HANDLE)) {
                        onceConfirmed(() -> answer(request, codes, sink), sink);
                    } else {
                        answer(request, codes, sink);
                    }
                },
                sink);
    }

    private Code ack(AckMessageEntry entry, Room room) {
        Optional<ReceiptHandle> handle = ReceiptHandle.decode(entry.getReceiptHandle(), consuming.brokerGroup());
        if (handle.isEmpty()) {
            return Code.INVALID_RECEIPT_HANDLE;
        }
        long now = consuming.parts().clock().millis();
        return switch (room.subscription.held.use(handle.get(), now)) {
            case VALID -> {
                room.subscription.held.ack(handle.get());
                yield Code.OK;
            }
            case ACKNOWLEDGED -> Code.OK;
            case INVALID ->
                consuming.policies().hasAckTimeouts() && room.subscription.held.ackLate(handle.get(), now)
                        ? Code.OK
                        : Code.INVALID_RECEIPT_HANDLE;
        };
    }

    private static void answer(AckMessageRequest request, List<Code> codes, ResponseSink sink) {
        boolean same = codes.stream().distinct().count() == 1;
        AckMessageResponse.Builder response =
                AckMessageResponse.newBuilder().setStatus(Statuses.of(same ? codes.get(0) : Code.MULTIPLE_RESULTS));
        for (int i = 0; i < codes.size(); i++) {
            AckMessageEntry entry = request.getEntries(i);
            response.addEntries(AckMessageResultEntry.newBuilder()
                    .setMessageId(entry.getMessageId())
                    .setReceiptHandle(entry.getReceiptHandle())
                    .setStatus(Statuses.of(codes.get(i))));
        }
        Answers.unary(sink, response.build());
    }

    private void change(
            ChangeInvisibleDurationRequest request,
            long invisibleMillis,
            CallContext context,
            Room room,
            ResponseSink sink) {
        String old = request.getReceiptHandle();
        if (consuming.proposer().overloaded()) {
            sink.reject(ChangeProposer.refusal());
            return;
        }
        long now = consuming.parts().clock().millis();
        Optional<ReceiptHandle> handle = ReceiptHandle.decode(old, consuming.brokerGroup())
                .filter(known -> room.subscription.held.use(known, now) == Verdict.VALID);
        if (handle.isEmpty()) {
            room.wake();
            refuse(sink);
            return;
        }
        String failure = consuming.parts().attempts().failuresKept().getAsBoolean() ? FailureText.in(request) : "";
        ReceiptHandle changed = changed(handle.get(), invisibleMillis, failure, context, room);
        room.wake();
        consuming.proposer().answer(outcome -> answer(outcome, changed, sink));
    }

    /**
     * Clients give up a message then, so it must be true for every leader. The handle may have been used by an earlier
     * try of the same call that the log did not take yet.
     */
    private void refuse(ResponseSink sink) {
        onceStored(
                () -> onceConfirmed(
                        () -> sink.reject(
                                ErrorCode.INVALID_RECEIPT_HANDLE, "receipt handle is unknown, used or expired"),
                        sink),
                sink);
    }

    /** For calls that may be made twice: the next leader is asked even if it knows already. */
    private void onceStored(Runnable answer, ResponseSink sink) {
        consuming.proposer().answer(outcome -> {
            if (outcome.isDone()) {
                answer.run();
            } else if (outcome.isLater()) {
                sink.reject(ErrorCode.HA_NOT_AVAILABLE, LOG_BUSY);
            } else {
                sink.notLeader();
            }
        });
    }

    /** Another replica may lead by now, and the handle be one of its own. */
    private void onceConfirmed(Runnable answer, ResponseSink sink) {
        CompletableFuture<Void> unused = consuming.term().confirmation().whenComplete((done, failure) -> {
            if (failure == null) {
                answer.run();
            } else {
                sink.notLeader();
            }
        });
    }

    /**
     * Push consumers never extend their time: they change it when they refuse a message. Others gain time with the same
     * call, and for them only the end of it counts.
     */
    private ReceiptHandle changed(
            ReceiptHandle handle, long askedMillis, String failure, CallContext context, Room room) {
        long now = consuming.parts().clock().millis();
        long nonce = consuming.term().nextNonce();
        long invisibleMillis = askedMillis;
        if (handle.autoRenew()) {
            room.subscription.held.refused(handle);
            // In a group that waits, trials take the place of delays.
            invisibleMillis = room.outage.waits() || room.subscription.held.isLast(handle)
                    ? 0
                    : consuming
                            .policies()
                            .delayMillis(
                                    room.key.group(),
                                    handle.attempt(),
                                    askedMillis,
                                    context.userAgent().startsWith(NODE));
        }
        return room.subscription.held.changeVisibility(
                handle, consuming.holder(context), now + invisibleMillis, nonce, failure);
    }

    /**
     * A consumer of messages in order has tried for long enough. Answered once the message is a dead letter. Also
     * succeeds if another consumer has the message by now.
     */
    void forward(CallContext context, ForwardMessageToDeadLetterQueueRequest request, ResponseSink sink) {
        Target target = authorize(context, request.getGroup(), request.getTopic());
        ReceiptHandle handle = ReceiptHandle.decode(request.getReceiptHandle(), consuming.brokerGroup())
                .orElseThrow(() -> new BrokerError(ErrorCode.INVALID_RECEIPT_HANDLE, "invalid receipt handle"));
        if (!consuming.policies().attemptsEnd()) {
            throw new BrokerError(
                    ErrorCode.UNSUPPORTED,
                    "dead-letter queues need a higher feature level: run 'argosy raft features' to see what"
                            + " blocks the upgrade");
        }
        enter(target, sink, room -> {
            long now = consuming.parts().clock().millis();
            if (room.subscription.held.use(handle, now) != Verdict.VALID) {
                room.wake();
                onceConfirmed(() -> forwarded(sink), sink);
                return;
            }
            // The next leader takes the same handle, if this one does not get as far.
            Lease lease = room.subscription.held.keep(handle, consuming.holder(context), now + FORWARD_MILLIS);
            QueueRef queue = new QueueRef(target.group, target.topic.topicId(), handle.queueId());
            consuming
                    .deadLetters()
                    .add(new DeadLetters.Dead(
                            room,
                            queue,
                            handle.offset(),
                            lease,
                            "given up by its consumer",
                            DeadLetters.Way.THERE,
                            problem -> {
                                if (room.closed()) {
                                    sink.notLeader();
                                } else {
                                    forwarded(sink);
                                }
                            }));
        });
    }

    private static void forwarded(ResponseSink sink) {
        Answers.unary(
                sink,
                ForwardMessageToDeadLetterQueueResponse.newBuilder()
                        .setStatus(Statuses.OK)
                        .build());
    }

    private void answer(Outcome<?> outcome, ReceiptHandle changed, ResponseSink sink) {
        if (outcome.isDone()) {
            Answers.unary(
                    sink,
                    ChangeInvisibleDurationResponse.newBuilder()
                            .setStatus(Statuses.OK)
                            .setReceiptHandle(changed.encode(consuming.brokerGroup()))
                            .build());
        } else if (outcome instanceof Outcome.NotLeader) {
            sink.notLeader();
        } else {
            // The next leader could find that this handle was replaced by one that no client received.
            sink.reject(
                    ErrorCode.HA_NOT_AVAILABLE, outcome.isLater() ? LOG_BUSY : "leadership changed, outcome unknown");
        }
    }
}
