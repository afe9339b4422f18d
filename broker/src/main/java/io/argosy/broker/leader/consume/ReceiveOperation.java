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
import io.argosy.broker.leader.leases.FailingConsumerBackoff;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeasedBatch;
import io.argosy.broker.leader.leases.LeasedBatch.LeasedRange;
import io.argosy.broker.leader.leases.LostDeliveryDetector.Poll;
import io.argosy.broker.leader.leases.ProgressReplicator;
import io.argosy.broker.leader.leases.ReceiptHandle;
import io.argosy.broker.leader.leases.SubscriptionDispatcher;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.queue.StoredMessages;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.RangeDelivery;
import io.argosy.wire.route.HandleBrokerGroupParser;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One receive request of a consumer, from its arrival to its response. The request leases messages, which hides them
 * from the rest of the consumer group. It runs on the event loop; worker threads load the messages and send the
 * response.
 *
 * <p>Messages are returned only after a quorum has confirmed the leadership since the request arrived (design decision
 * D21), so a deposed leader delivers nothing. A waiting long poll costs one timer and one entry in a wait list. If
 * there is no memory for the response, the leases are undone and the request waits for memory.
 */
final class ReceiveOperation implements LeaderSubscriptions.WaitingRequest {

    private static final Logger log = LoggerFactory.getLogger(ReceiveOperation.class);

    private static final long POLL_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The maximum long-poll time of a RocketMQ SimpleConsumer while some broker group is being emptied for removal from
     * the cluster. Such a consumer polls the broker groups one at a time. It should not wait long at an empty broker
     * group while another one has a backlog.
     */
    private static final long POLL_LIMIT_WHILE_DRAINING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ConsumeContext shared;
    private final DeliveryLeadershipCheck leadershipCheck;
    private final String group;
    private final TopicView topic;
    private final int messagesMax;
    private final int batchBytesMax;
    private final boolean autoRenew;
    /** Whether the push consumer periodically extends the leases of the messages that it is still processing. */
    private final boolean clientRenewsLeases;
    /** The invisible duration that a RocketMQ SimpleConsumer has requested; 0 for a push consumer. */
    private final long invisibleMillis;

    private final long receiveAttemptKey;
    private final Optional<CacheReport> cache;
    private final long lastProposalAtArrival;
    private final String clientId;
    private final MessageFilter filter;
    private final CallContext context;
    private final Completion<Delivery> completion;
    private final ResponseMemoryReservation memory;

    private Optional<ActiveSubscription> activeSubscription = Optional.empty();
    private Optional<EventLoop.Timer> timeout = Optional.empty();
    private long pollUntilNanos;
    private boolean parked;
    private boolean finished;
    private boolean ackPromptly;
    private boolean probe;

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
        probe = opened.backoff.isActive()
                || shared.term().consumerCrashTracker().isTestingSuspectedPoisonMessage(clientId);
        ackPromptly =
                probe || subscription.isFifo() || subscription.stallReason() != SubscriptionDispatcher.StallReason.NONE;
        deliver(delivery);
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

    static String pausedText(Pause pause) {
        return "the consumer group is paused until " + Instant.ofEpochMilli(pause.untilMillis()) + ": "
                + pause.reason();
    }

    private void respondWithoutMessages() {
        Optional<Pause> pause = shared.pauseOf(group);
        if (pause.isPresent()) {
            reject(ErrorCode.MESSAGE_NOT_FOUND, pausedText(pause.get()));
            return;
        }
        if (verdict() == Verdict.WITHHOLD) {
            reject(
                    ErrorCode.MESSAGE_NOT_FOUND,
                    "remoting consumers of the group are reading this topic: stop them before using this client");
            return;
        }
        SubscriptionDispatcher subscription = activeSubscription.orElseThrow().subscription;
        Optional<FailingConsumerBackoff.BackoffStatus> waiting =
                activeSubscription.orElseThrow().backoff.status();
        if (waiting.isPresent() && subscription.hasMessages()) {
            reject(
                    ErrorCode.MESSAGE_NOT_FOUND,
                    "all messages of this topic delivered to the group have failed since "
                            + Instant.ofEpochMilli(waiting.get().sinceMillis())
                            + ": the group receives one message every "
                            + FailingConsumerBackoff.PROBE_INTERVAL_MILLIS / 1000
                            + " s until one succeeds");
            return;
        }
        reject(
                ErrorCode.MESSAGE_NOT_FOUND,
                switch (subscription.stallReason()) {
                    case NONE -> "no message arrived within the polling time";
                    case IN_FLIGHT_LIMIT ->
                        "the group has reached its limit of "
                                + shared.config().leasesMax()
                                + " in-flight messages for this topic: delivery resumes when messages are acknowledged or"
                                + " their invisible duration expires";
                    case IN_FLIGHT_MEMORY ->
                        "the group has " + subscription.leases.count()
                                + " in-flight messages of this topic, and the broker's memory for the in-flight messages of"
                                + " all groups is exhausted, or this user's share of it: delivery resumes when messages are"
                                + " acknowledged or their invisible duration expires";
                    case BACKLOG_MEMORY ->
                        "old messages of this topic are still unacknowledged, and the broker has no memory left to"
                                + " track the messages after them: delivery resumes when the group acknowledges the old messages";
                });
    }

    private void reject(ErrorCode code, String text) {
        reject(new BrokerError(code, text));
    }

    private void reject(BrokerError rejection) {
        finished = true;
        memory.release();
        completion.reject(rejection);
    }

    private void deliver(LeasedBatch delivery) {
        finished = true;
        if (activeSubscription.orElseThrow().subscription.isFifo()) {
            deliverAfterLeasesCommit(delivery);
            return;
        }
        CompletableFuture<Void> confirmed = leadershipCheck.confirm(delivery, lastProposalAtArrival);
        workers().execute(() -> loadAndRespond(delivery, confirmed));
    }

    private Executor workers() {
        return shared.dependencies().workers();
    }

    /**
     * Sends messages of a FIFO topic only after their leases are committed in the Raft log. Otherwise a new leader
     * would not know that they are in flight, and could deliver the next message with the same ordering key to another
     * consumer.
     */
    private void deliverAfterLeasesCommit(LeasedBatch delivery) {
        shared.replicator().onCommit(outcome -> {
            if (outcome.isDone()) {
                // No separate quorum check is needed: the successful commit proves that this replica was still the
                // leader after the request arrived.
                workers().execute(() -> loadAndRespond(delivery, CompletableFuture.completedFuture(null)));
            } else if (outcome.isBusy()) {
                deliverAfterLeasesCommit(delivery);
            } else {
                shared.term().responses().remove(delivery);
                memory.release();
                completion.notLeader();
            }
        });
    }

    private void loadAndRespond(LeasedBatch delivery, CompletableFuture<Void> confirmed) {
        var loader = new LeasedMessageLoader(shared.queueMessages(), topic.topicId(), delivery, memory, batchBytesMax);
        // A delay must leave most of the invisible duration to the consumer.
        long delayNanosMax =
                invisibleMillis == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(invisibleMillis) / 10;
        // Inside a stage, a read that throws also reaches onDeliveryFailed.
        CompletableFuture<LeasedMessageLoader> loading = CompletableFuture.completedFuture(loader)
                .thenCompose(LeasedMessageLoader::load)
                .thenCompose(loaded -> shared.afterBacklogDelay(loaded, loaded.allMessages(), delayNanosMax));
        Executor responder = loading.isDone() && confirmed.isDone() ? Runnable::run : workers();
        CompletableFuture<Void> unused = loading.thenAcceptBothAsync(
                        confirmed, (loaded, done) -> respond(delivery, loaded), responder)
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        onDeliveryFailed(delivery, failure);
                    }
                });
    }

    private void respond(LeasedBatch delivery, LeasedMessageLoader loaded) {
        if (!loaded.allMessages().allMatch(message -> message.isVisibleTo(group))) {
            // Some of these messages were re-published from a dead-letter queue for another consumer group, and must be
            // skipped. Send nothing yet, and undo the leases (in-flight markers) of the whole batch. Consecutive
            // messages share a lease, so a client that confirms its messages could also confirm skipped ones. After a
            // failover, those could count as in flight, and block their ordering keys until the lease expires.
            memory.release();
            shared.loop().execute(() -> revokeLeases(delivery, Optional.of(loaded), false));
            return;
        }
        List<Delivery.Range> ranges = new ArrayList<>();
        for (int i = 0; i < delivery.ranges().size(); i++) {
            ranges.add(toRange(delivery.ranges().get(i), loaded.messages(i)));
        }
        String clientTopic = Namespaces.stripPrefix(context.namespace(), topic.name());
        List<Long> expiresMillis = loaded.readExpiresMillis();
        boolean delivered = loaded.messageCount() > 0
                && completion.completeUnlessCancelled(new Delivery(
                        clientTopic,
                        ranges,
                        ackPromptly,
                        probe,
                        expiresMillis,
                        batchWaitMillis(delivery, expiresMillis)));
        if (delivered) {
            activeSubscription.orElseThrow().averageMessageBytes = (int) (loaded.bytes() / loaded.messageCount());
            shared.dependencies().liveness().recordReceived(clientId, loaded.messageCount());
            if (autoRenew && !topic.isFifo()) {
                completion.onResponseStalled(() -> shared.loop().execute(() -> redeliver(delivery)));
            }
        }
        memory.release();
        if (!delivered || loaded.messageCount() < delivery.messageCount()) {
            shared.loop().execute(() -> revokeLeases(delivery, Optional.of(loaded), delivered));
        } else {
            shared.term().responses().remove(delivery);
        }
    }

    /** The stalled response may still arrive, so this is not safe for ordered messages. */
    private void redeliver(LeasedBatch delivery) {
        ActiveSubscription opened = activeSubscription.orElseThrow();
        if (!opened.closed()) {
            opened.subscription.leases.pushLeases.endLeasesOfStalledResponse(delivery, shared.nowMillis());
            opened.wake();
        }
    }

    /** Limits the wait of urgent messages, and leaves the listener half of the remaining time to live. */
    private OptionalLong batchWaitMillis(LeasedBatch delivery, List<Long> expiresMillis) {
        if (batchBytesMax == 0) {
            return OptionalLong.empty();
        }
        boolean urgent = delivery.isUrgent()
                || (topic.isPriority()
                        && delivery.ranges().stream()
                                .anyMatch(range -> range.queue().key.queueId() == topic.queueCount() - 1));
        long waitMillis = urgent ? RangeDelivery.URGENT_BATCH_WAIT_MILLIS : Long.MAX_VALUE;
        long nowMillis = shared.nowMillis();
        for (long deadline : expiresMillis) {
            if (deadline != 0) {
                waitMillis = Math.min(waitMillis, Math.max(0, deadline - nowMillis) / 2);
            }
        }
        return waitMillis == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(waitMillis);
    }

    private Delivery.Range toRange(LeasedRange slice, List<StoredMessages> messages) {
        long groupHash = activeSubscription.orElseThrow().subscription.leases.consumerGroupHash();
        LongFunction<String> handles = offset -> ReceiptHandle.of(slice.queue().key, groupHash, offset, slice.lease())
                .encode(shared.brokerGroup());
        return new Delivery.Range(slice.queue().key.queueId(), slice.lease().attempt(), handles, messages);
    }

    /** Releases the leased messages that were never sent. Then retries or fails the request if it is unanswered. */
    private void revokeLeases(LeasedBatch delivery, Optional<LeasedMessageLoader> loading, boolean answered) {
        ActiveSubscription opened = activeSubscription.orElseThrow();
        if (opened.closed()) {
            reloadSubscription(() -> revokeLeases(delivery, loading, answered), () -> {
                shared.term().responses().remove(delivery);
                if (!answered && !completion.isCancelled()) {
                    completion.notLeader();
                }
            });
            return;
        }
        boolean lost = false;
        boolean skipped = false;
        boolean undone = shared.term().responses().remove(delivery);
        for (int i = 0; i < delivery.ranges().size(); i++) {
            LeasedRange slice = delivery.ranges().get(i);
            int queueId = slice.queue().key.queueId();
            List<StoredMessages> loaded = loading.isPresent() ? loading.get().messages(i) : List.of();
            List<StoredMessages> sent = answered ? loaded : List.of();
            long min = shared.queueMessages().minOffset(topic.topicId(), queueId);
            for (StoredMessages message : loaded) {
                if (!message.isVisibleTo(group)) {
                    opened.subscription.leases.skip(queueId, message.offset());
                    skipped = true;
                }
            }
            if (undone || answered) {
                long offset = slice.firstOffset();
                for (StoredMessages message : sent) {
                    releaseOmittedMessages(opened, slice, offset, message.offset(), undone);
                    offset = message.offset() + message.count();
                }
                releaseOmittedMessages(opened, slice, offset, slice.firstOffset() + slice.count(), undone);
            }
            if (min > slice.firstOffset()) {
                lost = true;
                opened.subscription.leases.dropBelow(queueId, min);
            }
        }
        Optional<LeasedMessageLoader.Gaps> gaps = loading.flatMap(LeasedMessageLoader::gaps);
        if (gaps.isPresent()) {
            lost = true;
            opened.subscription.leases.skipGaps(gaps.get().queueId(), gaps.get().intervals());
        }
        if (!answered && !completion.isCancelled()) {
            if (loading.filter(LeasedMessageLoader::memoryExhausted).isPresent()) {
                finished = false;
                awaitMemory();
                return;
            }
            if (skipped
                    && shared.loop().nanoTime() - pollUntilNanos >= 0
                    && loading.orElseThrow().allMessages().noneMatch(message -> message.isVisibleTo(group))) {
                respondWithoutMessages();
                opened.wake();
                return;
            }
            if (lost || skipped) {
                // The selected messages were deleted or compacted, or they are for another consumer group. Look for
                // others.
                finished = false;
                onSubscriptionReady(opened);
                return;
            }
            reject(ErrorCode.INTERNAL_ERROR, "messages cannot be read now");
        }
        opened.wake();
    }

    /**
     * Reloads the consumer group's in-memory delivery state and runs the action on it. This is needed when an offset
     * reset or a topic change has discarded the state that this request was using. The messages that were leased to
     * this request remain leased to it.
     */
    private void reloadSubscription(Runnable action, Runnable notLeader) {
        LeaderSubscriptions term = shared.term();
        if (shared.dependencies().topics().topic(topic.topicId()).isEmpty()) {
            notLeader.run();
            return;
        }
        Consumer<ActiveSubscription> entered = opened -> {
            activeSubscription = Optional.of(opened);
            action.run();
        };
        term.whenLeading(() -> term.withSubscription(group, topic, entered, notLeader), notLeader);
    }

    /**
     * Releases messages that were reserved (leased) for a response but not included in it. Normally they become
     * available again immediately. If the client has retried its request, however, the response to the retry may have
     * delivered them. In that case their leases are only shortened.
     */
    private void releaseOmittedMessages(
            ActiveSubscription opened, LeasedRange slice, long from, long to, boolean undone) {
        if (undone) {
            undoLeases(opened, slice, from, to);
        } else if (from < to) {
            opened.subscription.leases.pushLeases.shortenLeasesOfOmittedMessages(
                    new LeasedRange(slice.queue(), from, (int) (to - from), slice.lease()), shared.nowMillis());
        }
    }

    private static void undoLeases(ActiveSubscription opened, LeasedRange slice, long from, long to) {
        if (from < to) {
            opened.subscription.leases.undoLeases(slice.queue().key.queueId(), from, (int) (to - from), slice.lease());
        }
    }

    private void onDeliveryFailed(LeasedBatch delivery, Throwable failure) {
        memory.release();
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof RaftNode.NotLeaderException) {
            completion.notLeader();
            // The leadership could not be confirmed, but this replica may still be the leader. Make the unsent messages
            // available to other consumers again.
            shared.loop().execute(() -> revokeLeasesOfUnsentMessages(delivery));
        } else {
            log.error("cannot deliver group={} topic={}", group, topic.name(), cause);
            shared.loop().execute(() -> revokeLeases(delivery, Optional.empty(), false));
        }
    }

    private void revokeLeasesOfUnsentMessages(LeasedBatch delivery) {
        ActiveSubscription opened = activeSubscription.orElseThrow();
        if (shared.term().responses().remove(delivery) && !opened.closed()) {
            for (LeasedRange slice : delivery.ranges()) {
                undoLeases(opened, slice, slice.firstOffset(), slice.firstOffset() + slice.count());
            }
            opened.wake();
        }
    }
}
