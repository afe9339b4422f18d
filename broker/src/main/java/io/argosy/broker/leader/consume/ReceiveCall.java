package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.DeliveredMessage;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.MessageLeases.LeaseMode;
import io.argosy.broker.api.MessageLeases.ReceiveRequest;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.core.TopicUse.Use;
import io.argosy.broker.leader.leases.ChangeProposer;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.HandOut;
import io.argosy.broker.leader.leases.HandOut.Slice;
import io.argosy.broker.leader.leases.LiveTerm;
import io.argosy.broker.leader.leases.LiveTerm.Room;
import io.argosy.broker.leader.leases.Outage;
import io.argosy.broker.leader.leases.ReceiptHandle;
import io.argosy.broker.leader.leases.Subscription;
import io.argosy.broker.state.command.GroupSettings.Pause;
import io.argosy.broker.state.command.Stage;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.message.DeliveryFacts;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode;
import io.argosy.server.forwarding.HandleOrigin;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.LeaseRenewal;
import io.argosy.wire.route.RouteSource.Place;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One receive request, from its arrival to its completion. Runs on the loop; workers load messages and complete it.
 *
 * <p>An answer with messages leaves after a quorum round that began after the request arrived (D21): a deposed leader
 * hands out nothing. Waiting costs a timer and a place in a queue. Messages that find no room in memory are visible
 * again, and the call waits for room.
 */
final class ReceiveCall implements LiveTerm.Waiter {

    private static final Logger log = LoggerFactory.getLogger(ReceiveCall.class);

    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** While a broker group is leaving, it is usual that one has nothing and another much. */
    private static final long DRAINING_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Consuming consuming;
    private final String group;
    private final TopicView topic;
    private final int messagesMax;
    private final boolean autoRenew;
    /** Whether the push consumer has announced that it renews its leases. */
    private final boolean renews;
    /** The lease that a simple consumer asks for; 0 for a push consumer. */
    private final long invisibleMillis;

    private final long attemptKey;
    private final long pollUntilNanos;
    private final String clientId;
    private final Filter filter;
    private final CallContext context;
    private final Completion<List<DeliveredMessage>> completion;
    private final AnswerMemory memory;

    private Optional<Room> room = Optional.empty();
    private Optional<EventLoop.Timer> timeout = Optional.empty();
    private boolean parked;
    private boolean over;

    private ReceiveCall(
            Consuming consuming,
            ReceiveRequest request,
            CallContext context,
            Completion<List<DeliveredMessage>> completion) {
        Requests.clientId(context);
        this.consuming = consuming;
        this.context = context;
        this.completion = completion;
        this.memory = new AnswerMemory(
                consuming.parts().answerBytes().of(context.identity().user()), ConsumeConfig.ANSWER_BYTES_MAX);
        this.group = consuming.parts().uses().group(context, request.source().group());
        this.topic =
                consuming.parts().uses().get(context, Use.READ, request.source().topic());
        this.filter = request.selector().compile();
        this.clientId = consuming.holder(context);
        this.messagesMax = Requests.batchSize(request.messagesMax());
        this.autoRenew = request.mode() != LeaseMode.TIMED;
        this.renews = request.mode() == LeaseMode.RENEWABLE;
        this.invisibleMillis = autoRenew ? 0 : Requests.receiveInvisibleMillis(request.invisibleDuration());
        this.attemptKey =
                request.attemptId().isEmpty() ? 0 : HandleOrigin.hashOf(clientId + '\n' + request.attemptId()) | 1;
        long askedNanos = consuming.loop().nanoTime() - context.waitedNanos();
        long untilNanos = Requests.pollUntilNanos(
                request.waitMax(), context, consuming.loop().nanoTime());
        long turnNanos = autoRenew ? Long.MAX_VALUE : turnNanos();
        this.pollUntilNanos = untilNanos - askedNanos > turnNanos ? askedNanos + turnNanos : untilNanos;
    }

    /** Simple consumers ask one broker group after the other: while one has nothing, messages may wait in the next. */
    private long turnNanos() {
        List<Place> others = consuming.elsewhere(topic.name());
        if (others.isEmpty()) {
            return Long.MAX_VALUE;
        }
        boolean drains = consuming.parts().topics().stage() != Stage.SERVING
                || others.stream().anyMatch(place -> place.group().leaving());
        return drains ? DRAINING_TURN_NANOS : TURN_NANOS;
    }

    /** On any thread. */
    static void begin(
            Consuming consuming,
            ReceiveRequest request,
            CallContext context,
            Completion<List<DeliveredMessage>> completion) {
        ReceiveCall call = new ReceiveCall(consuming, request, context, completion);
        consuming.onLeaderLoop(completion, call::enter);
    }

    private void enter() {
        consuming.term().mention(group);
        consuming.term().enter(group, topic, this::entered, completion::notLeader);
    }

    private void entered(Room opened) {
        room = Optional.of(opened);
        consuming.term().consumers().asks(clientId);
        opened.subscription.held.expire(consuming.nowMillis());
        if (consuming.proposer().overloaded()) {
            refuse(ChangeProposer.refusal());
        } else if (!tryAgain()) {
            park(opened);
        }
        opened.wake();
    }

    private void park(Room opened) {
        if (consuming.loop().nanoTime() - pollUntilNanos >= 0) {
            nothing();
            return;
        }
        if (opened.waiters.size() >= consuming.config().parkedPerKeyMax()
                || !consuming.parkingSlots(context).take(1)) {
            refuse(ErrorCode.TOO_MANY_REQUESTS, "too many receive requests are waiting for messages");
            return;
        }
        parked = true;
        opened.waiters.addLast(this);
        timeout = Optional.of(consuming.loop().at(pollUntilNanos, () -> {
            leave();
            nothing();
        }));
        completion.onCancel(() -> consuming.loop().execute(() -> {
            if (parked) {
                leave();
                over = true;
            }
        }));
    }

    /** Out of the waiting line, by way of the timer or because the client went away. */
    private void leave() {
        room.ifPresent(opened -> opened.waiters.remove(this));
        unpark();
    }

    private void unpark() {
        if (parked) {
            parked = false;
            consuming.parkingSlots(context).giveBack(1);
            timeout.ifPresent(EventLoop.Timer::cancel);
        }
    }

    @Override
    public boolean tryAgain() {
        if (over || completion.cancelled()) {
            unpark();
            memory.giveBack();
            return true;
        }
        if (parked) {
            Optional<BrokerError> lost = consuming.parts().uses().lostRight(context, topic.name(), group);
            if (lost.isPresent()) {
                unpark();
                memory.giveBack();
                refuse(lost.get());
                return true;
            }
        }
        Room opened = room.orElseThrow();
        Subscription subscription = opened.subscription;
        long now = consuming.nowMillis();
        if (consuming.policies().pause(group, now).isPresent() || consuming.isReadElsewhere(group, topic.name())) {
            opened.lookAgainSoon();
            return false;
        }
        Subscription.Claim claim = claim(now);
        HandOut handOut = subscription.held.again(claim, now);
        boolean something = !handOut.isEmpty() || subscription.hasSomething();
        if (something && !memory.take()) {
            awaitMemory();
            return true;
        }
        if (handOut.isEmpty()) {
            handOut = subscription.take(claim);
        }
        if (handOut.isEmpty()) {
            if (consuming.term().consumers().tries(clientId)) {
                opened.lookAgainSoon(); // There may be more suspects, which wait for the end of that.
            }
            if (opened.outage.waits()) {
                opened.awaitTrial();
            }
            memory.giveBack();
            Subscription.Shortage shortage = subscription.shortage();
            if (shortage != Subscription.Shortage.NONE) {
                opened.sayWhyNothingCame(shortage);
            }
            if (shortage.isOfMemory()) {
                opened.lookAgainSoon();
            }
            return false;
        }
        unpark();
        consuming.term().responses().add(handOut);
        if (handOut.repeated()) {
            subscription.held.repeated(handOut);
        }
        deliver(handOut);
        return true;
    }

    /** The lease is chosen now, because the group's settings can change while the request waits. */
    private Subscription.Claim claim(long nowMillis) {
        Lease.Kind kind;
        long leaseMillis;
        if (!autoRenew) {
            kind = Lease.Kind.TIMED;
            leaseMillis = invisibleMillis;
        } else if (renews && consuming.policies().hasAckTimeouts()) {
            kind = Lease.Kind.RENEWABLE;
            leaseMillis = LeaseRenewal.LEASE.toMillis();
        } else {
            kind = Lease.Kind.PUSH;
            leaseMillis = consuming.policies().ackTimeout(group, topic.isFifo()).toMillis();
        }
        long nonce = consuming.term().nextNonce();
        // A key of 0 would mark the lease as confirmed, so the nonce stands in for a missing attempt id.
        long key = attemptKey == 0 && autoRenew ? nonce : attemptKey;
        return new Subscription.Claim(
                messagesMax, clientId, key, nowMillis + leaseMillis, nonce, kind, autoRenew, filter);
    }

    private void awaitMemory() {
        unpark();
        memory.await(consuming.loop(), pollUntilNanos, completion, this::memoryCame, () -> {
            refuse(ErrorCode.TOO_MANY_REQUESTS, AnswerMemory.NONE);
            room.orElseThrow().wake();
        });
    }

    private void memoryCame() {
        Room opened = room.orElseThrow();
        if (opened.closed()) {
            memory.giveBack();
            completion.notLeader();
        } else {
            entered(opened);
        }
    }

    @Override
    public void notLeader() {
        unpark();
        completion.notLeader();
    }

    @Override
    public void topicDeleted() {
        unpark();
        refuse(TopicUse.missing(topic.name()));
    }

    static String paused(Pause pause) {
        return "the consumer group is paused until " + Instant.ofEpochMilli(pause.untilMillis()) + ": "
                + pause.reason();
    }

    private void nothing() {
        Optional<Pause> pause = consuming.pause(group);
        if (pause.isPresent()) {
            refuse(ErrorCode.MESSAGE_NOT_FOUND, paused(pause.get()));
            return;
        }
        if (consuming.isReadElsewhere(group, topic.name())) {
            refuse(
                    ErrorCode.MESSAGE_NOT_FOUND,
                    "remoting consumers of the group are reading this topic: stop them before using this client");
            return;
        }
        Subscription subscription = room.orElseThrow().subscription;
        Optional<Outage.Waiting> waiting = room.orElseThrow().outage.told();
        if (waiting.isPresent() && subscription.hasSomething()) {
            refuse(
                    ErrorCode.MESSAGE_NOT_FOUND,
                    "all messages of this topic delivered to the group have failed since "
                            + Instant.ofEpochMilli(waiting.get().sinceMillis())
                            + ": the group receives one message every " + Outage.TRIAL_MILLIS / 1000
                            + " s until one succeeds");
            return;
        }
        refuse(
                ErrorCode.MESSAGE_NOT_FOUND,
                switch (subscription.shortage()) {
                    case NONE -> "no message arrived within the polling time";
                    case HOLDS_ALL_IT_MAY ->
                        "the group has reached its limit of "
                                + consuming.config().leasesMax()
                                + " in-flight messages for this topic: delivery resumes when messages are acknowledged or"
                                + " their invisible duration expires";
                    case MEMORY_FOR_HELD ->
                        "the group has " + subscription.held.count()
                                + " in-flight messages of this topic, and the broker's memory for the in-flight messages of"
                                + " all groups is exhausted, or this user's share of it: delivery resumes when messages are"
                                + " acknowledged or their invisible duration expires";
                    case MEMORY_FOR_BACKLOG ->
                        "old messages of this topic are still unacknowledged, and the broker has no memory left to"
                                + " track the messages after them: delivery resumes when the group acknowledges the old messages";
                });
    }

    private void refuse(ErrorCode code, String text) {
        refuse(new BrokerError(code, text));
    }

    private void refuse(BrokerError refusal) {
        over = true;
        memory.giveBack();
        completion.reject(refusal);
    }

    private void deliver(HandOut handOut) {
        over = true;
        if (room.orElseThrow().subscription.isInOrder()) {
            deliverOnceStored(handOut);
            return;
        }
        CompletableFuture<Void> confirmed = consuming.term().confirmation();
        consuming.parts().workers().execute(() -> loadAndAnswer(handOut, confirmed));
    }

    /**
     * The next leader must know which consumer has messages of a message group, or it would give the group's next
     * message to another one.
     */
    private void deliverOnceStored(HandOut handOut) {
        consuming.proposer().answer(outcome -> {
            if (outcome.isDone()) {
                // That it is committed proves that this replica led after the request had come.
                consuming
                        .parts()
                        .workers()
                        .execute(() -> loadAndAnswer(handOut, CompletableFuture.completedFuture(null)));
            } else if (outcome.isLater()) {
                deliverOnceStored(handOut);
            } else {
                consuming.term().responses().remove(handOut);
                memory.giveBack();
                completion.notLeader();
            }
        });
    }

    private void loadAndAnswer(HandOut handOut, CompletableFuture<Void> confirmed) {
        CompletableFuture<Void> unused = new Loading(consuming.queueMessages(), topic.topicId(), handOut, memory)
                .go()
                .thenAcceptBothAsync(
                        confirmed,
                        (loaded, done) -> answer(handOut, loaded),
                        consuming.parts().workers())
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        failed(handOut, failure);
                    }
                });
    }

    private void answer(HandOut handOut, Loading loaded) {
        if (!loaded.all().allMatch(message -> message.isFor(group))) {
            // Nothing is sent yet. A response would let the client confirm a lease that includes the skipped messages,
            // and if the skip were then lost in a failover, they would block their message groups until the timeout.
            memory.giveBack();
            consuming.loop().execute(() -> takeBack(handOut, Optional.of(loaded), false));
            return;
        }
        List<DeliveredMessage> messages = new ArrayList<>();
        for (int i = 0; i < handOut.slices().size(); i++) {
            for (StoredMessage message : loaded.messages(i)) {
                messages.add(delivered(handOut.slices().get(i), message));
            }
        }
        boolean reaches = !messages.isEmpty() && !completion.cancelled();
        if (reaches) {
            completion.complete(messages);
            consuming.parts().liveness().took(clientId, messages.size());
        }
        memory.giveBack();
        if (!reaches || messages.size() < handOut.messages()) {
            consuming.loop().execute(() -> takeBack(handOut, Optional.of(loaded), reaches));
        } else {
            consuming.term().responses().remove(handOut);
        }
    }

    private DeliveredMessage delivered(Slice slice, StoredMessage message) {
        long groupHash = room.orElseThrow().subscription.held.groupHash();
        String handle = ReceiptHandle.of(slice.queue().ref, groupHash, message.offset(), slice.lease())
                .encode(consuming.brokerGroup());
        return new DeliveredMessage(
                message.bytes(),
                new DeliveryFacts(
                        Namespaces.strip(context.namespace(), topic.name()),
                        slice.queue().ref.queueId(),
                        message.offset(),
                        message.timestampMillis(),
                        Optional.of(handle),
                        slice.lease().attempt(),
                        autoRenew ? Optional.empty() : Optional.of(Duration.ofMillis(invisibleMillis))));
    }

    /** Makes visible again what was handed out and does not reach the client. */
    private void takeBack(HandOut handOut, Optional<Loading> loading, boolean answered) {
        Room opened = room.orElseThrow();
        if (opened.closed()) {
            enterAgain(() -> takeBack(handOut, loading, answered), () -> {
                consuming.term().responses().remove(handOut);
                if (!answered && !completion.cancelled()) {
                    completion.notLeader();
                }
            });
            return;
        }
        boolean lost = false;
        boolean skipped = false;
        boolean undone = consuming.term().responses().remove(handOut);
        for (int i = 0; i < handOut.slices().size(); i++) {
            Slice slice = handOut.slices().get(i);
            int queueId = slice.queue().ref.queueId();
            List<StoredMessage> sent =
                    answered && loading.isPresent() ? loading.get().messages(i) : List.of();
            long min = consuming.queueMessages().minOffset(topic.topicId(), queueId);
            for (StoredMessage message : loading.isPresent() ? loading.get().messages(i) : List.<StoredMessage>of()) {
                if (!message.isFor(group)) {
                    opened.subscription.held.skip(queueId, message.offset());
                    skipped = true;
                }
            }
            if (undone || answered) {
                long offset = slice.first();
                for (StoredMessage message : sent) {
                    leftOut(opened, slice, offset, message.offset(), undone);
                    offset = message.offset() + 1;
                }
                leftOut(opened, slice, offset, slice.first() + slice.count(), undone);
            }
            // In this order: messages without a lease count as deleted unread when the group passes them.
            if (min > slice.first()) {
                lost = true;
                opened.subscription.held.lost(queueId, min);
            }
        }
        if (!answered && !completion.cancelled()) {
            if (loading.filter(Loading::foundNoMemory).isPresent()) {
                over = false;
                awaitMemory();
                return;
            }
            if (skipped
                    && consuming.loop().nanoTime() - pollUntilNanos >= 0
                    && loading.orElseThrow().all().noneMatch(message -> message.isFor(group))) {
                nothing();
                opened.wake();
                return;
            }
            if (lost || skipped) {
                // The messages were trimmed, or redriven to another group; there may be others.
                over = false;
                entered(opened);
                return;
            }
            refuse(ErrorCode.INTERNAL_ERROR, "messages cannot be read now");
        }
        opened.wake();
    }

    /** The group was set to another place, or the topic has changed. The leases of messages still count. */
    private void enterAgain(Runnable action, Runnable notLeader) {
        LiveTerm term = consuming.term();
        if (consuming.parts().topics().topic(topic.topicId()).isEmpty()) {
            notLeader.run();
            return;
        }
        term.whenLeading(
                () -> term.enter(
                        group,
                        topic,
                        opened -> {
                            room = Optional.of(opened);
                            action.run();
                        },
                        notLeader),
                notLeader);
    }

    /**
     * Handles messages that the response lacks. Their leases are undone, or only shortened if another response to the same
     * request may have carried them.
     */
    private void leftOut(Room opened, Slice slice, long from, long to, boolean undone) {
        if (undone) {
            undo(opened, slice, from, to);
        } else if (from < to) {
            opened.subscription.held.pushLeases.leftOut(
                    new Slice(slice.queue(), from, (int) (to - from), slice.lease()), consuming.nowMillis());
        }
    }

    private static void undo(Room opened, Slice slice, long from, long to) {
        if (from < to) {
            opened.subscription.held.undo(slice.queue().ref.queueId(), from, (int) (to - from), slice.lease());
        }
    }

    private void failed(HandOut handOut, Throwable failure) {
        memory.giveBack();
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof RaftNode.NotLeaderException) {
            completion.notLeader();
            // If this replica goes on leading, the messages were not delivered.
            consuming.loop().execute(() -> takeBackUnanswered(handOut));
        } else {
            log.error("cannot deliver group={} topic={}", group, topic.name(), cause);
            consuming.loop().execute(() -> takeBack(handOut, Optional.empty(), false));
        }
    }

    private void takeBackUnanswered(HandOut handOut) {
        Room opened = room.orElseThrow();
        if (consuming.term().responses().remove(handOut) && !opened.closed()) {
            for (Slice slice : handOut.slices()) {
                undo(opened, slice, slice.first(), slice.first() + slice.count());
            }
            opened.wake();
        }
    }
}
