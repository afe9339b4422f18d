package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.Delivery;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.ReceiveAndAckApi.CacheReport;
import io.argosy.broker.api.ReceiveAndAckApi.LeaseMode;
import io.argosy.broker.api.ReceiveAndAckApi.ReceiveRequest;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.group.ReadState.Verdict;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeasedBatch;
import io.argosy.broker.leader.leases.LostDeliveryDetector.Poll;
import io.argosy.broker.leader.leases.ProgressReplicator;
import io.argosy.broker.leader.leases.SubscriptionDispatcher;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.history.MissingObjectException;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.RangeDelivery;
import io.argosy.wire.route.HandleBrokerGroupParser;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * One receive request of a consumer, from its arrival to its response. The request leases messages, which hides them
 * from the rest of the consumer group. It runs on the event loop; a {@link ReceiveResponder} loads the messages and sends the
 * response.
 *
 * <p>A waiting long poll costs one timer and one entry in a wait list. If
 * there is no memory for the response, the leases are undone and the request waits for memory.
 */
final class ReceiveOperation implements LeaderSubscriptions.WaitingRequest {

    private static final long POLL_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The maximum long-poll time of a RocketMQ SimpleConsumer while some broker group is being emptied for removal from
     * the cluster. Such a consumer polls the broker groups one at a time. It should not wait long at an empty broker
     * group while another one has a backlog.
     */
    private static final long POLL_LIMIT_WHILE_DRAINING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    final ConsumeContext shared;
    private final DeliveryLeadershipCheck leadershipCheck;
    final String group;
    final TopicView topic;
    private final int messagesMax;
    final int batchBytesMax;
    final boolean autoRenew;
    /** Whether the push consumer periodically extends the leases of the messages that it is still processing. */
    private final boolean clientRenewsLeases;
    /** The invisible duration that a RocketMQ SimpleConsumer has requested; 0 for a push consumer. */
    final long invisibleMillis;

    private final long receiveAttemptKey;
    private final Optional<CacheReport> cache;
    private final long lastProposalAtArrival;
    final String clientId;
    private final MessageFilter filter;
    final CallContext context;
    final Completion<Delivery> completion;
    final ResponseMemoryReservation memory;

    private Optional<ActiveSubscription> activeSubscription = Optional.empty();
    private Optional<EventLoop.Timer> timeout = Optional.empty();
    private Optional<MissingObjectException> missingObject = Optional.empty();
    private long pollUntilNanos;
    private boolean parked;
    private boolean finished;

    /** @throws BrokerError if the request is invalid or not permitted */
    ReceiveOperation(
            ConsumeContext shared,
            DeliveryLeadershipCheck leadershipCheck,
            Function<String, List<TopicQueues>> otherQueues,
            ReceiveRequest request,
            CallContext context,
            Completion<Delivery> completion) {
        ConsumeValidator.requireClientId(context);
        this.shared = shared;
        this.leadershipCheck = leadershipCheck;
        this.lastProposalAtArrival = leadershipCheck.lastProposal();
        this.context = context;
        this.completion = completion;
        this.memory = shared.responseMemory(context);
        TopicAccessChecker access = shared.dependencies().topicAccess();
        this.group = access.authorizeGroup(context, request.source().group());
        this.topic = access.requireAuthorizedTopic(
                context, Use.READ, request.source().topic());
        shared.groups().admit(context, ConsumerKind.LEASE, group, List.of(topic.name()));
        this.filter = shared.dependencies().liveness().compile(request.filter());
        this.clientId = shared.leaseHolder(context);
        this.messagesMax = Math.max(1, Math.min(request.messagesMax(), RangeDelivery.RECEIVE_MESSAGES_MAX));
        this.batchBytesMax = request.batchBytesMax();
        this.autoRenew = request.mode() != LeaseMode.TIMED;
        this.clientRenewsLeases = request.mode() == LeaseMode.RENEWABLE;
        this.invisibleMillis = autoRenew
                ? 0
                : ConsumeValidator.validateInvisibleMillis(
                        request.invisibleDuration(), ConsumeValidator.RECEIVE_INVISIBLE_MILLIS_MIN);
        this.receiveAttemptKey = request.attemptId().isEmpty()
                ? 0
                : HandleBrokerGroupParser.hashOf(clientId + '\n' + request.attemptId()) | 1;
        // The probe gets no messages at any feature level.
        this.cache = request.cache()
                .filter(report -> report.assignment() == CacheReport.PROBE || shared.isOn(Feature.LEASE_ASSIGNMENTS));
        long arrivalNanos = shared.loop().nanoTime() - context.alreadyWaitedNanos();
        long untilNanos = ConsumeValidator.pollUntilNanos(
                request.waitMax(), context, shared.loop().nanoTime());
        long limitNanos = autoRenew ? Long.MAX_VALUE : pollLimitNanos(otherQueues.apply(topic.name()));
        this.pollUntilNanos = untilNanos - arrivalNanos > limitNanos ? arrivalNanos + limitNanos : untilNanos;
    }

    /**
     * Returns how long a RocketMQ SimpleConsumer may long-poll this broker group. If other broker groups also host the
     * topic, the time is limited, because the consumer polls them one at a time and the next one may have messages.
     */
    private long pollLimitNanos(List<TopicQueues> others) {
        if (others.isEmpty()) {
            return Long.MAX_VALUE;
        }
        boolean drains = shared.dependencies().topics().brokerGroupStage() != BrokerGroupStage.SERVING
                || others.stream().anyMatch(placement -> placement.group().draining());
        return drains ? POLL_LIMIT_WHILE_DRAINING_NANOS : POLL_LIMIT_NANOS;
    }

    /** Starts the request. Must be called on the event loop while this replica is the leader. */
    void start() {
        shared.term().ensureGroup(group);
        shared.term()
                .withSubscription(
                        group,
                        topic,
                        loading -> loading.onEarlyReceive(context.identity().user(), filter),
                        this::evaluateCacheReport,
                        completion::notLeader);
    }

    private void evaluateCacheReport(ActiveSubscription opened) {
        opened.setConsumingUser(context.identity().user());
        Poll poll = cache.map(report -> opened.subscription.leases.lostDeliveries.onReceive(
                        clientId, report, receiveAttemptKey, shared.nowMillis(), this::endPoll))
                .orElse(Poll.NORMAL);
        long nowNanos = shared.loop().nanoTime();
        pollUntilNanos = nowNanos + Math.min(pollUntilNanos - nowNanos, poll.waitNanosMax);
        if (poll.getsMessages) {
            onSubscriptionReady(opened);
        } else {
            activeSubscription = Optional.of(opened);
            park(opened, false);
        }
    }

    private void onSubscriptionReady(ActiveSubscription opened) {
        activeSubscription = Optional.of(opened);
        shared.term().consumerCrashTracker().onPolled(clientId);
        opened.subscription.leases.expire(shared.nowMillis());
        if (shared.replicator().isOverloaded()) {
            reject(ProgressReplicator.overloadError());
        } else if (!tryDeliver()) {
            park(opened, true);
        }
        opened.wake();
    }

    private void park(ActiveSubscription opened, boolean getsMessages) {
        if (shared.loop().nanoTime() - pollUntilNanos >= 0) {
            respondWithoutMessages();
            return;
        }
        if (opened.waiters.size() >= shared.config().longPollsPerSubscriptionMax()
                || !shared.longPollSlots(context).tryReserve(1)) {
            reject(ErrorCode.TOO_MANY_REQUESTS, "too many receive requests are waiting for messages");
            return;
        }
        parked = true;
        if (getsMessages) {
            opened.waiters.addLast(this);
        }
        timeout = Optional.of(shared.loop().scheduleAt(pollUntilNanos, this::endPoll));
        completion.onCancel(() -> shared.loop().execute(() -> {
            if (parked) {
                stopWaiting();
                finished = true;
            }
        }));
    }

    private void endPoll() {
        if (parked) {
            stopWaiting();
            respondWithoutMessages();
        }
    }

    /** Removes this receive request from the list of waiting long polls, after it has timed out or was cancelled. */
    private void stopWaiting() {
        activeSubscription.ifPresent(opened -> opened.waiters.remove(this));
        unpark();
    }

    private void unpark() {
        if (parked) {
            parked = false;
            shared.longPollSlots(context).release(1);
            timeout.ifPresent(EventLoop.Timer::cancel);
        }
    }

    @Override
    public boolean tryDeliver() {
        if (finished || completion.isCancelled()) {
            unpark();
            memory.release();
            return true;
        }
        if (parked) {
            Optional<BrokerError> lost =
                    shared.dependencies().topicAccess().readErrorAfterWait(context, topic.name(), group);
            if (lost.isPresent()) {
                unpark();
                memory.release();
                reject(lost.get());
                return true;
            }
        }
        ActiveSubscription opened = activeSubscription.orElseThrow();
        SubscriptionDispatcher subscription = opened.subscription;
        long now = shared.nowMillis();
        if (shared.deliverySettings().pauseOf(group, now).isPresent() || verdict() != Verdict.ADMIT) {
            opened.retrySoon();
            return false;
        }
        // A retry gets all messages of the lost response, even if the size estimate has changed since.
        SubscriptionDispatcher.LeaseRequest claim = leaseRequest(now, messagesMax);
        int fitting = fittingMessages();
        LeasedBatch delivery = subscription.leases.leasesForRetriedReceive(claim, now);
        boolean hasMessages = !delivery.isEmpty() || subscription.hasMessages();
        if (hasMessages && !memory.reserve()) {
            awaitMemory();
            return true;
        }
        if (delivery.isEmpty()) {
            delivery = subscription.lease(fitting < messagesMax ? leaseRequest(now, fitting) : claim);
        }
        if (delivery.isEmpty()) {
            if (shared.term().consumerCrashTracker().isTestingSuspectedPoisonMessage(clientId)) {
                // This consumer is already processing a message that is suspected of crashing consumers. It gets only
                // one such message at a time, so check again soon.
                opened.retrySoon();
            }
            if (opened.backoff.isActive()) {
                opened.scheduleBackoffProbe();
            }
            memory.release();
            SubscriptionDispatcher.StallReason shortage = subscription.stallReason();
            if (shortage != SubscriptionDispatcher.StallReason.NONE) {
                opened.logStall(shortage);
            }
            if (shortage.isMemoryShortage()) {
                opened.retrySoon();
            }
            return false;
        }
        unpark();
        shared.term().responses().add(delivery);
        if (delivery.resent()) {
            subscription.leases.onResent(delivery);
        }
        finished = true;
        new ReceiveResponder(this, opened).deliver(delivery);
        return true;
    }

    private Verdict verdict() {
        return shared.groups().verdict(ConsumerKind.LEASE, group, topic.name());
    }

    /** Computes the lease at delivery time, because the consumer group's settings can change during a long poll. */
    private SubscriptionDispatcher.LeaseRequest leaseRequest(long nowMillis, int messages) {
        Lease.Kind kind;
        long leaseMillis;
        if (!autoRenew) {
            kind = Lease.Kind.TIMED;
            leaseMillis = invisibleMillis;
        } else if (clientRenewsLeases && shared.deliverySettings().hasAckTimeouts()) {
            kind = Lease.Kind.RENEWABLE;
            leaseMillis = LeaseRenewalTerms.LEASE_DURATION.toMillis();
        } else {
            kind = Lease.Kind.PUSH;
            leaseMillis =
                    shared.deliverySettings().ackTimeout(group, topic.isFifo()).toMillis();
        }
        long nonce = shared.term().nextUniqueLeaseNonce();
        // Each lease (record of a delivered message) stores a key that identifies the receive request. The key 0 is
        // reserved to mean that the consumer has certainly received the message. If a push consumer's request has no
        // ID, its key would be 0, so use the lease's unique number (nonce) instead.
        long key = receiveAttemptKey == 0 && autoRenew ? nonce : receiveAttemptKey;
        if (cache.isPresent()) {
            key = activeSubscription
                    .orElseThrow()
                    .subscription
                    .leases
                    .lostDeliveries
                    .keyOf(clientId, cache.get(), key);
        }
        return new SubscriptionDispatcher.LeaseRequest(
                messages, clientId, key, nowMillis + leaseMillis, nonce, kind, autoRenew, filter);
    }

    /** Estimates how many messages fit into a response with ranges, because surplus leases are undone one by one. */
    private int fittingMessages() {
        int messageBytes = activeSubscription.orElseThrow().averageMessageBytes;
        if (batchBytesMax == 0 || messageBytes == 0) {
            return messagesMax;
        }
        long fitting = Math.min(batchBytesMax, memory.expectedBytes()) / (messageBytes + messageBytes / 8);
        return (int) Math.max(1, Math.min(messagesMax, fitting));
    }

    private void awaitMemory() {
        unpark();
        memory.await(shared.loop(), pollUntilNanos, completion, this::onMemoryReserved, () -> {
            reject(ErrorCode.TOO_MANY_REQUESTS, ResponseMemoryReservation.EXHAUSTED_TEXT);
            activeSubscription.orElseThrow().wake();
        });
    }

    private void onMemoryReserved() {
        ActiveSubscription opened = activeSubscription.orElseThrow();
        if (opened.closed()) {
            memory.release();
            completion.notLeader();
        } else {
            onSubscriptionReady(opened);
        }
    }

    @Override
    public void notLeader() {
        unpark();
        completion.notLeader();
    }

    @Override
    public void onTopicDeleted() {
        unpark();
        reject(TopicAccessChecker.notFound(topic.name()));
    }

    CompletableFuture<Void> confirmLeadership(LeasedBatch delivery) {
        return leadershipCheck.confirm(delivery, lastProposalAtArrival);
    }

    /** Retries or fails the request after the responder has undone all its leases. */
    void onNothingSent(ActiveSubscription opened, ReceiveResponder.Obstacle obstacle) {
        activeSubscription = Optional.of(opened);
        finished = false;
        if (obstacle == ReceiveResponder.Obstacle.NO_MEMORY) {
            awaitMemory();
        } else if (obstacle == ReceiveResponder.Obstacle.UNREADABLE) {
            reject(ErrorCode.INTERNAL_ERROR, "messages cannot be read now");
            opened.wake();
        } else if (obstacle == ReceiveResponder.Obstacle.ALL_SKIPPED
                && shared.loop().nanoTime() - pollUntilNanos >= 0) {
            respondWithoutMessages();
            opened.wake();
        } else {
            onSubscriptionReady(opened);
        }
    }

    /** Ends the long poll, so that the next attempt to lease messages is the last. */
    void failUnlessOtherQueuesHaveMessages(MissingObjectException cause) {
        missingObject = Optional.of(cause);
        pollUntilNanos = shared.loop().nanoTime();
    }

    private void respondWithoutMessages() {
        if (missingObject.isPresent()) {
            reject(ErrorCode.INTERNAL_ERROR, ReadFailures.textOf(missingObject.get()));
            return;
        }
        reject(
                ErrorCode.MESSAGE_NOT_FOUND,
                EmptyReceiveExplainer.explain(shared, activeSubscription.orElseThrow(), verdict()));
    }

    private void reject(ErrorCode code, String text) {
        reject(new BrokerError(code, text));
    }

    private void reject(BrokerError rejection) {
        finished = true;
        memory.release();
        completion.reject(rejection);
    }
}
