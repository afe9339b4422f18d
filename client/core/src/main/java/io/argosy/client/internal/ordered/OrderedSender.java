package io.argosy.client.internal.ordered;

import io.argosy.client.ArgosyException;
import io.argosy.client.ArgosyException.Refused;
import io.argosy.client.Message;
import io.argosy.client.QueueRef;
import io.argosy.client.SendListener;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.RequestHeaderSigner;
import io.argosy.client.internal.RequestTarget;
import io.argosy.client.internal.ResponseCallback;
import io.argosy.client.internal.StatusCodeClassifier;
import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.send.InFlightLimiter;
import io.argosy.client.internal.send.LaneSender;
import io.argosy.client.internal.send.MessageId;
import io.argosy.client.internal.send.MessageIdGenerator;
import io.argosy.client.internal.send.Partitioner;
import io.argosy.client.internal.send.SendLane;
import io.argosy.client.internal.send.SenderContext;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.Status;
import io.argosy.wire.batch.MessageGroupPartitioner;
import io.argosy.wire.protocol.NamedProducerFields;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages that have a message group, a priority, a chosen ID or Kafka attributes, and the delayed and transactional messages that
 * cannot be batched.
 *
 * <p>Each topic has a few lanes per broker group. A lane is a FIFO list of messages with one request in flight at a
 * time. All messages of a message group use the same lane, and a retry goes ahead of all later messages, so their order
 * is preserved across failures.
 *
 * <p>A lane starts with individual messages. Once a response has reported how message groups or priorities map to
 * queues, the lane sends batches ({@link OrderedBatchSender}). If a batch fails, the next request uses individual messages again, so
 * that each gets its own status.
 *
 * <p>The cluster deduplicates individual messages by ID, but only for one minute. A message that may have been stored
 * is therefore not retried for longer than {@link #RETRY_WINDOW_NANOS}.
 */
public final class OrderedSender extends LaneSender<OrderedMessage, OrderedLane> {

    /** The approximate memory overhead of an accepted message. */
    public static final int PER_MESSAGE_OVERHEAD_BYTES = 640;

    private static final long RETRY_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(50);

    /**
     * The maximum difference between the deadlines of messages that are sent in one request. The request fails at the
     * earliest of these deadlines, so a larger difference would cut short the retries of the newer messages.
     */
    private static final long REQUEST_DEADLINE_SPREAD_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    /** The maximum number of messages per request. More would not add throughput, and would delay the response. */
    private static final int REQUEST_MESSAGES_MAX = 4096;

    /**
     * The interval at which a paused send pipeline (a FIFO list of unsent messages) checks whether it may resume. After
     * a topic has moved to another broker group, sending pauses until the messages sent to the previous broker group
     * have succeeded or failed. This preserves their order.
     */
    private static final long PAUSED_LANE_RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final RequestHeaderSigner signer;
    private final MessageIdGenerator idGenerator;
    private final int requestMessagesMax;
    private final Map<String, TopicLaneSelector> laneSelectorsByTopic = new ConcurrentHashMap<>();
    private final Deque<OrderedLane> readyLanes = new ArrayDeque<>();

    /** One batch sender for each lane, indexed by {@link OrderedLane#laneIndex}. */
    private final List<OrderedBatchSender> batchSenders;

    private long acceptedMessageCount;

    /**
     * Creates a sender, which opens no stream before the first message.
     *
     * @param producers supplies the producer IDs for compact batches
     */
    public OrderedSender(SenderContext context, MessageIdGenerator idGenerator, LongSupplier producers) {
        super(context);
        this.batchSenders = Stream.generate(() -> new OrderedBatchSender(context, producers.getAsLong()))
                .limit(TopicLaneSelector.LANES_PER_BROKER_GROUP)
                .toList();
        this.signer = context.signer();
        this.idGenerator = idGenerator;
        this.requestMessagesMax = Math.min(REQUEST_MESSAGES_MAX, options.batchCountMax());
        start();
    }

    /** Returns whether the message cannot go into an ordinary batch. */
    public static boolean handlesMessage(Message message) {
        return message.messageGroup().isPresent()
                || message.priority().isPresent()
                || message.id().isPresent()
                || message.kafkaAttributes().isPresent()
                || message.deliverAt().isPresent()
                || message.deliverAfter().isPresent();
    }

    public void updateRoute(TopicRoute route) {
        TopicLaneSelector topic = laneSelectorsByTopic.get(route.topic());
        if (topic != null) {
            topic.updateRoute(route);
        }
    }

    /**
     * Queues a message.
     *
     * @param route the topic's route, which is used only for the topic's first message
     * @param half whether the message belongs to a transaction
     * @param heldBytes the send buffer space that was acquired for the message
     * @throws CallFailure if the sender is closed or the topic has no queue for the message
     */
    public void add(TopicRoute route, Message message, boolean half, @Nullable SendListener listener, int heldBytes) {
        TopicLaneSelector known = laneSelectorsByTopic.get(message.topic());
        TopicLaneSelector topic = known != null
                ? known
                : laneSelectorsByTopic.computeIfAbsent(
                        message.topic(),
                        name -> new TopicLaneSelector(route, firstQueueSeed, link.nanoTime(), link::isBrokerGroupDown));
        QueueRef queue = topic.chooseQueue(message);
        Instant now = link.settings().clock().instant();
        MessageId id = message.id().isPresent() ? new MessageId(message.id().get()) : idGenerator.next(now);
        var single = new OrderedMessage.UnbatchedForm(message, id, queue, half, signer.namespace(), now);
        runLockedThenSendReady(() -> {
            requireOpen();
            long deadlineNanos = link.nanoTime() + deliveryTimeoutNanos;
            OrderedMessage send = new OrderedMessage(single, listener, heldBytes, deadlineNanos, flushTracker);
            OrderedLane lane = topic.chooseLane(send, queue);
            send.allowsAnyQueue =
                    message.messageGroup().isEmpty() && !send.hasChosenId() && Partitioner.allowsAnyQueue(message);
            send.sequence = ++acceptedMessageCount;
            lane.add(send);
            topic.pendingMessages++;
            // If this is the topic's only unfinished message, send it at once instead of waiting for more messages to
            // batch.
            lane.skipsLinger |= topic.pendingMessages == 1;
            markReadyIfDue(lane);
        });
    }

    // --- The following methods decide when queued messages are sent.

    @Override
    protected void markReadyToSend(OrderedLane lane) {
        lane.state = SendLane.State.READY;
        readyLanes.add(lane);
    }

    @Override
    protected void startLinger(OrderedLane lane, long nanos) {
        if (!lane.lingerTimerArmed) {
            lane.lingerTimerArmed = link.tryScheduleNanos(
                    nanos,
                    () -> runLockedThenSendReady(() -> {
                        lane.lingerTimerArmed = false;
                        markReadyIfDue(lane);
                    }));
        }
    }

    @Override
    protected long lingerLeftNanos(OrderedLane lane) {
        long now = link.nanoTime();
        if (lane.retries > 0) {
            return lane.retryAtNanos - now;
        }
        if (lane.topic.mustPauseToPreserveOrder(lane)) {
            return PAUSED_LANE_RECHECK_NANOS;
        }
        boolean leaves = lingerNanos == 0
                || lane.skipsLinger
                || lane.queuedSends.size() >= requestMessagesMax
                || lane.queuedBytes >= options.batchBytesMax();
        return leaves ? 0 : lingerNanos - (now - lane.topic.lastSentNanos);
    }

    @Override
    public boolean hasReadyRequest() {
        while (!readyLanes.isEmpty() && readyLanes.element().queuedSends.isEmpty()) {
            readyLanes.remove().state = SendLane.State.IDLE;
        }
        return !readyLanes.isEmpty();
    }

    /** One send request: its messages, its retry deadline and its results so far. */
    private final class Request implements InFlightLimiter.Request {
        private final OrderedLane lane;
        private final List<OrderedMessage> sends;
        private final long sizeBytes;
        private final long sentNanos = link.nanoTime();
        private final long deadlineNanos;
        private final List<OrderedMessage> sendsToRetry = new ArrayList<>(0);

        /** The messages whose topic or queue the broker lacks, with the error to report if rerouting fails. */
        private final Map<OrderedMessage, ArgosyException> misroutedSends = new LinkedHashMap<>();

        private final List<OrderedMessage> finishedSends;
        private final List<Runnable> callbacks;

        /** The queue to fail over to. Present only if the request was abandoned because its broker group is down. */
        private Optional<QueueRef> failoverQueue = Optional.empty();

        /**
         * The number of queues among which the broker distributes message groups (ordering keys), which is needed to
         * build one batch per queue. If 0, this request sends its messages individually instead.
         */
        private final int fifoQueueCount;

        /**
         * The topic's queue count, as learned from the outcome of this request. The lane's next request needs it to
         * assign message groups to queues, and to build one batch per queue. It is 0 if the broker reported no count,
         * or if a batch could not be sent; the next request then sends its messages individually.
         */
        private int newFifoQueueCount;

        Request(OrderedLane lane, List<OrderedMessage> sends, long sizeBytes, long deadlineNanos, int fifoQueueCount) {
            this.lane = lane;
            this.fifoQueueCount = fifoQueueCount;
            this.sends = sends;
            this.sizeBytes = sizeBytes;
            this.deadlineNanos = deadlineNanos;
            this.finishedSends = new ArrayList<>(sends.size());
            this.callbacks = new ArrayList<>(sends.size());
        }

        void finishSend(OrderedMessage send, Runnable outcome) {
            finishedSends.add(send);
            callbacks.add(outcome);
        }

        @Override
        public long sizeBytes() {
            return sizeBytes;
        }

        @Override
        public void send() {
            if (fifoQueueCount > 0) {
                batchSenders
                        .get(lane.laneIndex)
                        .send(lane, sends, fifoQueueCount, deadlineNanos, new BatchOutcomes(this));
            } else {
                sendIndividually(this);
            }
        }
    }

    private final class BatchOutcomes implements OrderedBatchSender.OutcomeListener {
        private final Request request;
        private final Map<CallFailure, ArgosyException> failures = new HashMap<>();

        BatchOutcomes(Request request) {
            this.request = request;
            request.newFifoQueueCount = request.fifoQueueCount;
        }

        @Override
        public void onStored(OrderedMessage send, MessageId id, long queueOffset) {
            request.finishSend(send, () -> send.onStored(producerCallbacks, id, queueOffset, "", "", false));
        }

        @Override
        public void onRejected(OrderedMessage send, CallFailure failure) {
            onUnsent(send, failure, true);
        }

        @Override
        public void onFailure(OrderedMessage send, CallFailure failure) {
            onUnsent(send, failure, hadNoEffect(failure));
        }

        private void onUnsent(OrderedMessage send, CallFailure failure, boolean nothingHappened) {
            request.newFifoQueueCount = 0;
            retryOrFail(
                    request, send, nothingHappened, failures.computeIfAbsent(failure, producerCallbacks::toException));
        }

        @Override
        public void onCompleted() {
            refreshStaleRouteAndComplete(request);
        }
    }

    /**
     * Builds the next send request from one of the message lists (lanes) that are ready to send. All messages in a
     * request share one deadline, so messages whose own deadline is much later are left for a later request.
     */
    @Override
    public InFlightLimiter.Request nextRequest() {
        OrderedLane lane = readyLanes.remove();
        long now = link.nanoTime();
        long first = retryDeadlineNanos(lane.queuedSends.element(), now);
        long end = first;
        long sizeBytes = 0;
        OrderedMessage head = lane.queuedSends.element();
        // Only individual messages keep their IDs when they fail over to another broker group.
        boolean mayFailOver = head.allowsAnyQueue && lane.topic.spansBrokerGroups();
        int groupQueues = head.fitsInBatch() && !mayFailOver ? lane.fifoQueueCount : 0;
        List<OrderedMessage> sends = new ArrayList<>(Math.min(requestMessagesMax, lane.queuedSends.size()));
        while (!lane.queuedSends.isEmpty() && sends.size() < requestMessagesMax) {
            OrderedMessage next = lane.queuedSends.element();
            long nextEnd = retryDeadlineNanos(next, now);
            boolean fits = sizeBytes + next.sizeBytes <= options.batchBytesMax()
                    && nextEnd - first <= Math.min(deliveryDeadlineMarginNanos, REQUEST_DEADLINE_SPREAD_NANOS_MAX)
                    && next.hasChosenId() == head.hasChosenId()
                    && (groupQueues == 0 || next.fitsInBatch());
            if (!sends.isEmpty() && !fits) {
                break;
            }
            end = nextEnd - end < 0 ? nextEnd : end;
            sizeBytes += next.sizeBytes;
            sends.add(lane.remove());
        }
        for (OrderedMessage send : sends) {
            lane.highestSentSequence = Math.max(lane.highestSentSequence, send.sequence);
            if (!send.sent) {
                send.sent = true;
                send.firstSentNanos = now;
            }
        }
        lane.skipsLinger &= !lane.queuedSends.isEmpty();
        lane.state = SendLane.State.IN_FLIGHT;
        lane.topic.recordSent(now);
        return new Request(lane, sends, sizeBytes, end, groupQueues);
    }

    /**
     * Returns the time until which a message may be retried, which is normally its delivery deadline. Brokers detect a
     * duplicate only for a limited time after the first attempt, so retries stop earlier if that time ends first.
     */
    private static long retryDeadlineNanos(OrderedMessage send, long now) {
        long repeatable = (send.sent ? send.firstSentNanos : now) + RETRY_WINDOW_NANOS;
        return repeatable - send.deadlineNanos < 0 ? repeatable : send.deadlineNanos;
    }

    // --- The following methods send requests and handle their responses.

    private void sendIndividually(Request request) {
        SendMessageRequest.Builder message = SendMessageRequest.newBuilder();
        request.sends.forEach(send -> message.addMessages(send.unbatchedMessage()));
        if (request.sends.get(0).hasChosenId()) {
            NamedProducerFields.setName(message, options.name().orElseThrow());
        }
        long leftNanos = link.nanoTime();
        link.call(
                new RequestTarget.Group(request.lane.brokerGroup),
                MessagingServiceGrpc.getSendMessageMethod(),
                message.build(),
                signer,
                describeRequest(request),
                request.deadlineNanos,
                SendMessageResponse::getStatus,
                new ResponseCallback<SendMessageResponse>() {
                    @Override
                    public void onResponse(SendMessageResponse response) {
                        OrderedSender.this.onResponse(request, response);
                    }

                    @Override
                    public void onFailure(CallFailure failure) {
                        OrderedSender.this.onRequestFailed(request, failure);
                    }

                    @Override
                    public void onUnknownOutcome() {
                        request.sends.forEach(send -> send.maybeStored = true);
                    }

                    @Override
                    public boolean isAbandoned() {
                        if (link.nanoTime() - leftNanos >= FAILOVER_DELAY_NANOS) {
                            request.failoverQueue = request.lane.topic.failoverTarget(request.lane.brokerGroup);
                        }
                        return request.failoverQueue.isPresent();
                    }
                });
    }

    private static String describeRequest(Request request) {
        return "sending to topic " + request.lane.topic.name;
    }

    /**
     * Handles the response to a request of individual messages. The response normally has one status per message. If
     * those are missing, all messages of the request fail with one error.
     */
    private void onResponse(Request request, SendMessageResponse response) {
        if (response.getEntriesCount() != request.sends.size()) {
            boolean rejected =
                    !StatusCodeClassifier.isSuccess(response.getStatus().getCode());
            onRequestFailed(
                    request,
                    rejected
                            ? StatusCodeClassifier.toCallFailure(response.getStatus(), describeRequest(request))
                            : new CallFailure(
                                    CallFailure.Kind.UNKNOWN_OUTCOME,
                                    0,
                                    describeRequest(request) + " returned results for " + response.getEntriesCount()
                                            + " messages, not for " + request.sends.size()));
            return;
        }
        request.newFifoQueueCount = MessageGroupPartitioner.fifoQueueCountOf(response);
        long now = link.nanoTime();
        Map<Status, ArgosyException> failures = new HashMap<>();
        for (int i = 0; i < request.sends.size(); i++) {
            OrderedMessage send = request.sends.get(i);
            var entry = response.getEntries(i);
            Status status = entry.getStatus();
            if (status.getCode() == Code.OK
                    && send.hasChosenId()
                    && NamedProducerFields.queueIdOf(entry).isEmpty()) {
                rerouteOrFail(
                        request,
                        send,
                        producerCallbacks.toException(new CallFailure(
                                CallFailure.Kind.UNKNOWN_OUTCOME,
                                Code.UNSUPPORTED_VALUE,
                                "the message was stored, possibly as a duplicate: broker group "
                                        + request.lane.brokerGroup + " does not support named producers; upgrade it")));
            } else if (status.getCode() == Code.OK) {
                request.finishSend(send, () -> send.onStored(producerCallbacks, entry));
            } else {
                ArgosyException failure = failures.computeIfAbsent(
                        status,
                        each -> producerCallbacks.toException(
                                StatusCodeClassifier.toCallFailure(each, describeRequest(request))));
                if (StatusCodeClassifier.isRetryable(status.getCode()) && retryDeadlineNanos(send, now) - now > 0) {
                    recordFailedAttempt(failure);
                    send.maybeStored |= StatusCodeClassifier.isUnknownOutcome(status.getCode());
                    request.sendsToRetry.add(send);
                } else {
                    rerouteOrFail(request, send, failure);
                }
            }
        }
        refreshStaleRouteAndComplete(request);
    }

    private void onRequestFailed(Request request, CallFailure failure) {
        ArgosyException exception = producerCallbacks.toException(failure);
        for (OrderedMessage send : request.sends) {
            retryOrFail(request, send, hadNoEffect(failure), exception);
        }
        refreshStaleRouteAndComplete(request);
    }

    private static boolean hadNoEffect(CallFailure failure) {
        return failure.kind() == CallFailure.Kind.BUSY
                || failure.kind() == CallFailure.Kind.NOT_REACHABLE
                || failure.kind() == CallFailure.Kind.LOCAL;
    }

    private void retryOrFail(Request request, OrderedMessage send, boolean nothingHappened, ArgosyException failure) {
        long now = link.nanoTime();
        if (nothingHappened) {
            send.sent = send.maybeStored;
        }
        if ((nothingHappened || request.failoverQueue.isPresent()) && retryDeadlineNanos(send, now) - now > 0) {
            recordFailedAttempt(failure);
            send.maybeStored |= !nothingHappened;
            request.sendsToRetry.add(send);
        } else {
            rerouteOrFail(request, send, failure);
        }
    }

    private void rerouteOrFail(Request request, OrderedMessage send, ArgosyException failure) {
        if (failure instanceof Refused && failure.code() == Code.TOPIC_NOT_FOUND_VALUE && !send.maybeStored) {
            recordFailedAttempt(failure);
            request.misroutedSends.put(send, failure);
        } else {
            request.finishSend(send, () -> send.completeWithFailure(producerCallbacks, failure));
        }
    }

    /**
     * Completes a request whose results are known. If the broker rejected some messages because of a stale route, the
     * route is refreshed first. Later messages wait meanwhile, which preserves the order.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The route refresh never fails, so its future is ignored.
    private void refreshStaleRouteAndComplete(Request request) {
        if (request.misroutedSends.isEmpty()) {
            completeRequest(request, false);
            return;
        }
        OrderedMessage oldest = request.misroutedSends.keySet().iterator().next();
        link.staleRoutes()
                .refreshForRetry(request.lane.topic.name, oldest.staleRouteRetryCount, request.deadlineNanos)
                .thenAccept(retry -> completeRequest(request, retry));
    }

    /**
     * Handles the messages that a broker rejected because the client's route was stale. Requeues each according to the
     * refreshed route, or fails it if that is not possible. Called with the lock held.
     */
    private void reroute(Request request, boolean retry) {
        Map<OrderedLane, List<OrderedMessage>> moved = new LinkedHashMap<>();
        request.misroutedSends.forEach((send, failure) -> {
            Optional<OrderedLane> to = retry && !closed ? reassignQueue(request.lane, send) : Optional.empty();
            if (to.isPresent()) {
                moved.computeIfAbsent(to.get(), lane -> new ArrayList<>()).add(send);
            } else {
                request.finishSend(send, () -> send.completeWithFailure(producerCallbacks, failure));
            }
        });
        moved.forEach((to, sends) -> {
            to.merge(sends);
            markReadyIfDue(to);
        });
    }

    /**
     * Chooses a new queue for a message after a route change, and returns the send pipeline (lane) for it. Returns
     * empty if there is no queue, or if a later message of the same message group may already have been sent.
     */
    private Optional<OrderedLane> reassignQueue(OrderedLane from, OrderedMessage send) {
        QueueRef queue;
        try {
            queue = from.topic.chooseQueue(send.originalMessage);
        } catch (CallFailure noQueue) {
            // The new route has no queue for the message. Ignore this exception: the caller reports the broker's
            // original error, which says the same.
            return Optional.empty();
        }
        OrderedLane to = queue.group().equals(from.brokerGroup) ? from : from.topic.chooseLane(send, queue);
        if (send.messageGroupHash != 0 && !to.equals(from) && to.highestSentSequence > send.sequence) {
            return Optional.empty();
        }
        send.moveToQueue(queue);
        send.sent = false;
        send.staleRouteRetryCount++;
        return Optional.of(to);
    }

    /** Completes a request. The next request is sent before user callbacks run, because they may be slow. */
    private void completeRequest(Request request, boolean retryMisrouted) {
        OrderedLane lane = request.lane;
        List<OrderedMessage> dropped = new ArrayList<>(0);
        runLockedThenSendReady(() -> {
            limiter.releaseBytes(request.sizeBytes);
            limiter.releaseRequest(this);
            limiter.recordLatency(request.sizeBytes, request.sentNanos, link.nanoTime());
            lane.fifoQueueCount = request.newFifoQueueCount;
            if (closed) {
                lane.topic.pendingMessages -= request.sendsToRetry.size();
                dropped.addAll(request.sendsToRetry);
            } else {
                for (int i = request.sendsToRetry.size() - 1; i >= 0; i--) {
                    lane.addFirst(request.sendsToRetry.get(i));
                }
                request.failoverQueue.ifPresent(queue -> failOver(lane, queue));
            }
            reroute(request, retryMisrouted);
            lane.state = SendLane.State.IDLE;
            lane.topic.pendingMessages -= request.finishedSends.size();
            if (request.sendsToRetry.isEmpty()) {
                lane.retries = 0;
            } else {
                lane.retryAtNanos = link.nanoTime() + TimeUnit.MILLISECONDS.toNanos(link.backoffMillis(lane.retries));
                lane.retries++;
            }
            markReadyIfDue(lane);
        });
        releaseBuffer(request.finishedSends);
        runCallbacks(request.finishedSends, () -> request.callbacks.forEach(Runnable::run));
        fail(dropped, producerClosedFailure());
    }

    /**
     * Moves queued messages away from a broker group that is down, to the given queue in another broker group. Only
     * messages that may go to any queue are moved. They are placed ahead of the messages already queued there, because
     * they are older. Called with the lock held.
     */
    private void failOver(OrderedLane from, QueueRef queue) {

        List<OrderedMessage> moved = from.removeMessagesEligibleForFailover();
        for (int i = moved.size() - 1; i >= 0; i--) {
            moved.get(i).moveToQueue(queue);
            OrderedLane to = from.topic.chooseLane(moved.get(i), queue);
            to.addFirst(moved.get(i));
            markReadyIfDue(to);
        }
    }

    // --- Expiry, flush and close.

    @Override
    protected List<OrderedMessage> takeUnsentMessages(Predicate<OrderedMessage> meant) {
        List<OrderedMessage> taken = new ArrayList<>(0);
        for (TopicLaneSelector topic : laneSelectorsByTopic.values()) {
            topic.lanesByBrokerGroup().forEach(lane -> {
                while (!lane.queuedSends.isEmpty() && meant.test(lane.queuedSends.element())) {
                    taken.add(lane.remove());
                    topic.pendingMessages--;
                }
            });
        }
        return taken;
    }

    @Override
    protected void skipLinger() {
        for (TopicLaneSelector topic : laneSelectorsByTopic.values()) {
            topic.lanesByBrokerGroup()
                    .filter(lane -> !lane.queuedSends.isEmpty())
                    .forEach(lane -> {
                        lane.skipsLinger = true;
                        markReadyIfDue(lane);
                    });
        }
    }

    @Override
    public void close() {
        super.close();
        batchSenders.forEach(OrderedBatchSender::close);
    }
}
