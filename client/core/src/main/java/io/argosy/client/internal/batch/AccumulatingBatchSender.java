package io.argosy.client.internal.batch;

import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.SendListener;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.ProduceStreams;
import io.argosy.client.internal.ProduceStreams.OutgoingBatch;
import io.argosy.client.internal.StaleRouteRefresher;
import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.send.InFlightLimiter;
import io.argosy.client.internal.send.LaneSender;
import io.argosy.client.internal.send.MissingQueueErrors;
import io.argosy.client.internal.send.Partitioner;
import io.argosy.client.internal.send.SendLane;
import io.argosy.client.internal.send.SenderContext;
import io.argosy.proto.v2.Code;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchBuilder.HeaderFields;
import io.argosy.wire.batch.CompactBatchBuilder.SealedBatch;
import io.argosy.wire.bulk.InboundProduceRequest;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accumulates messages into batches in Argosy's compact binary format, and decides when each batch is sent.
 *
 * <p>Each queue has at most one batch in flight. To deduplicate retries, the cluster therefore needs only the latest
 * sequence number of each producer and queue.
 *
 * <p>A batch is sent immediately if its topic has nothing else queued or in flight. Otherwise it is sent when it is
 * full, when it can share a request with another small batch, or one linger time after the topic's last request. A
 * single sender thus never waits, and a busy producer sends large batches. Batching matters because even a small
 * request costs every replica an fsync and a dozen thread switches.
 *
 * <p>A batch for a broker group that is down moves to another group with the same message IDs, unless one of its
 * messages requires a specific queue. If the first group had stored the batch, its messages are duplicated.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
public final class AccumulatingBatchSender extends LaneSender<SendBatch, QueueSendBacklog> {

    private static final Logger log = LoggerFactory.getLogger(AccumulatingBatchSender.class);

    /** The approximate memory overhead of an accepted message, which is mostly its future. */
    public static final int PER_MESSAGE_OVERHEAD_BYTES = 64;

    /** The normal size limit of a produce request that combines the batches of several queues. */
    private static final int MULTI_QUEUE_REQUEST_BYTES_MAX = 64 << 10;

    /**
     * The average batch size up to which batches count as small. A produce request that combines small batches may
     * exceed the normal size limit, {@link #MULTI_QUEUE_REQUEST_BYTES_MAX}.
     */
    private static final int SMALL_BATCH_BYTES = 8 << 10;

    /**
     * The size limit of a produce request that combines many small batches. It is one eighth of the producer's default
     * limit on bytes in flight, because eight requests may be in flight by default.
     */
    private static final int COMBINED_REQUEST_BYTES_MAX = 512 << 10;

    private static final long FAILOVER_CHECK_MILLIS = 100;

    private final ProduceStreams streams;
    private final long producerId;
    private final BodyBufferPool bufferPool;

    /**
     * The topics that have batches ready to send. They take turns, one request each, so that a request can combine
     * several batches of one topic.
     */
    private final Set<TopicSendBacklogs> readyTopics = new LinkedHashSet<>();

    private final IntrusiveList<SendBatch> incompleteBatches = new IntrusiveList<>();
    private int messageIdCounter;

    /**
     * Whether a timer is scheduled to run {@link #failOverBatches}, which moves batches away from broker groups that are
     * down.
     */
    private boolean failoverCheckScheduled;

    /**
     * Creates a sender.
     *
     * @param producerId the nonzero producer ID by which the cluster deduplicates retries
     * @param firstId the initial value of the message ID counter
     */
    public AccumulatingBatchSender(SenderContext context, long producerId, int firstId) {
        super(context);
        this.streams = new ProduceStreams(link, context.signer());
        this.producerId = producerId;
        this.messageIdCounter = firstId;
        this.bufferPool = new BodyBufferPool(options.batchBytesMax());
        start();
    }

    /**
     * Creates the object that holds this sender's unsent batches for one topic. Callers keep it and pass it to
     * {@link #add}.
     */
    public TopicSendBacklogs newTopicBacklogs(TopicRoute route) {
        TopicSendBacklogs topic =
                new TopicSendBacklogs(route.topic(), firstQueueSeed, link.nanoTime(), link::isBrokerGroupDown);
        updateRoute(topic, route);
        return topic;
    }

    public void updateRoute(TopicSendBacklogs topic, TopicRoute route) {
        lock.lock();
        try {
            topic.updateRoute(route);
            if (!topic.isIdle()) {
                scheduleFailoverCheck();
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Adds a message to a batch.
     *
     * @param messageBytes the message's approximate size in the batch
     * @param heldBytes the send buffer space that was acquired for the message
     * @throws CallFailure if the sender is closed or the topic has no queue for the message
     */
    public void add(
            TopicSendBacklogs topic,
            Message message,
            int messageBytes,
            @Nullable SendListener listener,
            int heldBytes) {
        List<InFlightLimiter.Request> outgoing;
        lock.lock();
        try {
            requireOpen();
            QueueSendBacklog backlog = chooseQueue(topic, message);
            SendBatch batch = append(backlog, messageBytes);
            batch.add(message, listener, heldBytes);
            outgoing = onMessageAdded(batch, message);
        } finally {
            lock.unlock();
        }
        InFlightLimiter.sendAll(outgoing);
    }

    /**
     * Adds a delayed or transactional message to a batch, like {@link #add}.
     *
     * @param dueMillis the delivery time; see {@link CompactBatchBuilder#setDueTime}
     * @return false if the message must be sent individually instead. This happens if the broker group is not known to
     *     support batches of such messages, or if the current batch cannot encode the delivery time. Starting a new
     *     batch for each such time could produce many one-message batches, which would be sent one after another.
     */
    boolean addDelayedOrHalfMessage(
            TopicSendBacklogs topic,
            Message message,
            long dueMillis,
            int messageBytes,
            @Nullable SendListener listener,
            int heldBytes) {
        List<InFlightLimiter.Request> outgoing;
        lock.lock();
        try {
            requireOpen();
            QueueSendBacklog backlog = chooseQueue(topic, message);
            SendBatch open = backlog.queuedSends.peekLast();
            if (!link.supportsBatchVersion2(backlog.queue.group())
                    || (open != null
                            && canAppend(open, messageBytes)
                            && !open.batchBuilder.acceptsDueTime(dueMillis))) {
                return false;
            }
            SendBatch batch = append(backlog, messageBytes);
            batch.add(message, listener, heldBytes);
            batch.batchBuilder.setDueTime(dueMillis);
            outgoing = onMessageAdded(batch, message);
        } finally {
            lock.unlock();
        }
        InFlightLimiter.sendAll(outgoing);
        return true;
    }

    /**
     * Called after a message was added to a batch. Decides when the next batch for that queue should be sent, and
     * returns the requests that can be sent right now.
     */
    private List<InFlightLimiter.Request> onMessageAdded(SendBatch batch, Message message) {
        batch.allowsAnyQueue &= Partitioner.allowsAnyQueue(message);
        if (batch.backlog.topic.isIdle()) {
            markReadyToSend(batch.backlog);
        } else {
            markReadyIfDue(batch.backlog);
        }
        return limiter.takeReadyRequests();
    }

    private QueueSendBacklog chooseQueue(TopicSendBacklogs topic, Message message) {
        int queues = topic.writableQueueCount();
        if (queues == 0) {
            throw MissingQueueErrors.noWritableQueue(topic.topic);
        }
        OptionalInt wanted = Partitioner.queueIndexOf(message, queues);
        if (wanted.isEmpty()) {
            return topic.nextQueue();
        }
        if (wanted.getAsInt() >= queues) {
            // The cached route may be outdated, because name servers learn of a new topic only after a short delay.
            // Refresh it so that a retry can find the queue.
            link.refreshRoute(topic.topic);
            throw MissingQueueErrors.noSuchQueue(wanted.getAsInt(), topic.topic, queues);
        }
        return topic.queueAt(wanted.getAsInt());
    }

    /** Returns the batch that the message goes into, starting a new one if necessary. */
    private SendBatch append(QueueSendBacklog backlog, int messageBytes) {
        SendBatch open = backlog.queuedSends.peekLast();
        if (open == null || !canAppend(open, messageBytes)) {
            if (open != null && backlog.equals(backlog.topic.stickyQueue)) {
                backlog.topic.stickyQueue = null;
            }
            long now = link.nanoTime();
            open = new SendBatch(backlog, bufferPool.acquire(), now, now + deliveryTimeoutNanos, flushTracker);
            backlog.queuedSends.add(open);
            incompleteBatches.add(open.listNode);
            if (backlog.topic.hasOtherBrokerGroup(backlog)) {
                scheduleFailoverCheck();
            }
        }
        backlog.assignedMessageCount++;
        return open;
    }

    /**
     * Returns whether a message of this size may be added to the batch. The batch must be within its size limits, and
     * must not have waited longer than a tenth of the delivery timeout. All messages of a batch share its deadline, so
     * a message that joined an old batch would lose much of its timeout.
     */
    private boolean canAppend(SendBatch open, int messageBytes) {
        // Reading the clock would cost as much as adding the message. So use the time of the last periodic timeout
        // check as an approximation of the current time.
        return open.hasRoom(messageBytes, options.batchCountMax(), options.batchBytesMax())
                && lastExpiryCheckNanos - open.createdNanos <= deliveryDeadlineMarginNanos;
    }

    private boolean isFull(SendBatch batch) {
        return !batch.hasRoom(1, options.batchCountMax(), options.batchBytesMax());
    }

    /**
     * Returns how much longer a queue's oldest unsent batch should wait for more messages (linger). Within a topic, the
     * queue that began waiting first is always due first.
     */
    @Override
    protected long lingerLeftNanos(QueueSendBacklog backlog) {
        SendBatch head = backlog.queuedSends.element();
        boolean leaves =
                lingerNanos == 0 || closed || head.skipsLinger || backlog.queuedSends.size() > 1 || isFull(head);
        if (leaves) {
            return 0;
        }
        long now = link.nanoTime();
        return lingerNanos - Math.max(now - head.createdNanos, now - backlog.topic.lastSentNanos);
    }

    @Override
    protected void startLinger(QueueSendBacklog backlog, long nanos) {
        if (backlog.state == SendLane.State.IDLE) {
            backlog.state = SendLane.State.LINGERING;
            backlog.topic.lingeringQueues.add(backlog.listNode);
            armLingerTimer(backlog.topic, nanos);
        }
    }

    @Override
    protected void markReadyToSend(QueueSendBacklog backlog) {
        backlog.topic.lingeringQueues.remove(backlog.listNode);
        backlog.state = SendLane.State.READY;
        backlog.topic.busyQueueCount++;
        backlog.topic.readyQueues.add(backlog.listNode);
        readyTopics.add(backlog.topic);
    }

    private void armLingerTimer(TopicSendBacklogs topic, long delayNanos) {
        if (!topic.lingerTimerArmed) {
            topic.lingerTimerArmed = link.tryScheduleNanos(delayNanos, () -> onLingerExpired(topic));
        }
    }

    private void onLingerExpired(TopicSendBacklogs topic) {
        runLockedThenSendReady(() -> {
            topic.lingerTimerArmed = false;
            while (!topic.lingeringQueues.isEmpty()) {
                QueueSendBacklog oldest = topic.lingeringQueues.first();
                long leftNanos = lingerLeftNanos(oldest);
                if (leftNanos > 0) {
                    armLingerTimer(topic, leftNanos);
                    break;
                }
                markReadyToSend(oldest);
            }
        });
    }

    /**
     * A batch that is about to be sent, paired with the header fields assigned to it: its sequence number and message
     * IDs.
     */
    private record LabeledBatch(SendBatch batch, HeaderFields header) {}

    /** A batch that the broker has stored; see {@link ProduceStreams.BatchCallback#onStored}. */
    private record StoredBatch(SendBatch batch, long baseOffset, int topicId, boolean bufferReusable) {}

    /**
     * One produce request, which carries one or more batches. Its {@code pendingBatchCount} field counts the batches still in
     * flight, and is guarded by the sender's lock.
     */
    private final class Request implements InFlightLimiter.Request {
        private final List<LabeledBatch> batches = new ArrayList<>(1);
        private final long sentNanos = link.nanoTime();
        private long sizeBytes;
        private int pendingBatchCount;

        /**
         * The batches that the broker has acknowledged, and whose send listeners have not been called yet. Guarded by
         * this request's monitor.
         */
        private List<StoredBatch> storedBatches = List.of();

        synchronized void addStoredBatch(StoredBatch batch) {
            if (storedBatches.isEmpty()) {
                storedBatches = new ArrayList<>(batches.size());
            }
            storedBatches.add(batch);
        }

        synchronized List<StoredBatch> takeStoredBatches() {
            List<StoredBatch> taken = storedBatches;
            storedBatches = List.of();
            return taken;
        }

        @Override
        public long sizeBytes() {
            return sizeBytes;
        }

        @Override
        public void send() {
            streams.send(batches.stream()
                    .map(outgoing -> toOutgoingBatch(this, outgoing))
                    .toList());
        }
    }

    @Override
    public boolean hasReadyRequest() {
        return !readyTopics.isEmpty();
    }

    /**
     * Builds the next produce request. It combines small batches of one topic, including batches that are still
     * lingering, which would otherwise need their own request later. A large batch is sent alone, because it would
     * delay the others.
     */
    @Override
    public InFlightLimiter.Request nextRequest() {
        Request request = new Request();
        TopicSendBacklogs topic = readyTopics.iterator().next();
        QueueSendBacklog first = topic.readyQueues.first();
        QueueSendBacklog next = first;
        do {
            SendBatch batch = takeFirstBatch(next);
            request.batches.add(new LabeledBatch(batch, headerFor(next, batch)));
            request.sizeBytes += batch.sizeBytes();
            if (topic.readyQueues.isEmpty() && !topic.lingeringQueues.isEmpty()) {
                QueueSendBacklog oldest = topic.lingeringQueues.first();
                if (canAddBatchToRequest(oldest, first, request)) {
                    markReadyToSend(oldest);
                }
            }
            next = topic.readyQueues.isEmpty() ? null : topic.readyQueues.first();
        } while (next != null && canAddBatchToRequest(next, first, request));
        readyTopics.remove(topic);
        if (next != null) {
            readyTopics.add(topic);
        }
        topic.lastSentNanos = request.sentNanos;
        request.pendingBatchCount = request.batches.size();
        return request;
    }

    private static boolean canAddBatchToRequest(QueueSendBacklog next, QueueSendBacklog first, Request request) {
        int smallBytesMax = Math.min(COMBINED_REQUEST_BYTES_MAX, (request.batches.size() + 1) * SMALL_BATCH_BYTES);
        int bytesMax = Math.max(MULTI_QUEUE_REQUEST_BYTES_MAX, smallBytesMax);
        return next.queue.group().equals(first.queue.group())
                && request.batches.size() < InboundProduceRequest.BATCHES_MAX
                && request.sizeBytes + next.queuedSends.element().batchBuilder.sizeBytes() <= bytesMax;
    }

    private SendBatch takeFirstBatch(QueueSendBacklog backlog) {
        backlog.topic.readyQueues.remove(backlog.listNode);
        backlog.state = SendLane.State.IN_FLIGHT;
        SendBatch batch = backlog.queuedSends.remove();
        if (backlog.equals(backlog.topic.stickyQueue) && backlog.queuedSends.isEmpty()) {
            backlog.topic.stickyQueue = null;
        }
        return batch;
    }

    private HeaderFields headerFor(QueueSendBacklog backlog, SendBatch batch) {
        if (!batch.hasMessageIds()) {
            batch.assignMessageIds(producerId, link.settings().clock().millis(), messageIdCounter);
            messageIdCounter += batch.count();
        }
        return batch.header(++backlog.lastBatchSequence);
    }

    private OutgoingBatch toOutgoingBatch(Request request, LabeledBatch outgoing) {
        SendBatch batch = outgoing.batch;
        Supplier<SealedBatch> sealed = () -> batch.batchBuilder.seal(outgoing.header, options.compression());
        return new OutgoingBatch(batch.backlog.queue, sealed, batch.deadlineNanos, new ProduceStreams.BatchCallback() {
            @Override
            public void onStored(long baseOffset, int topicId, boolean untouched) {
                request.addStoredBatch(
                        new StoredBatch(batch, baseOffset, topicId, untouched && !batch.sentAtLeastOnce));
            }

            @Override
            public void onAllBatchResultsReported() {
                completeStoredBatches(request);
            }

            @Override
            public boolean isAbandoned() {
                return batch.needsFailover;
            }

            @Override
            public void onFailure(CallFailure failure) {
                batch.maybeStored |= failure.mayHaveTakenEffect();
                if (StaleRouteRefresher.isStaleRoute(failure) && !batch.maybeStored) {
                    reroute(request, batch, failure);
                    return;
                }
                // If this batch was abandoned because its broker group is down, requeue it for another broker group. If
                // none is available now, retry in the original broker group, which may have recovered.
                if (!batch.needsFailover
                        || !requeue(
                                request,
                                batch,
                                failure,
                                from -> failoverTarget(batch).or(() -> Optional.of(from)))) {
                    failBatch(request, batch, failure);
                }
            }
        });
    }

    /**
     * Completes all acknowledged batches of a request: frees their buffer space and calls their send listeners. Doing
     * this in one step takes the lock, and wakes a blocked sending thread, only once.
     */
    private void completeStoredBatches(Request request) {
        List<StoredBatch> stored = request.takeStoredBatches();
        if (stored.isEmpty()) {
            return;
        }
        List<SendBatch> batches = stored.stream().map(StoredBatch::batch).toList();
        releaseBuffer(batches);
        runLockedThenSendReady(() -> stored.forEach(batch -> finishBatch(request, batch.batch, batch.bufferReusable)));
        runCallbacks(
                batches,
                () -> stored.forEach(
                        batch -> batch.batch.completeSuccessfully(producerCallbacks, batch.baseOffset, batch.topicId)));
    }

    private void failBatch(Request request, SendBatch batch, CallFailure failure) {
        log.debug("batch failed queue={} messages={} reason={}", batch.backlog.ref, batch.count(), failure);
        if (failure.code() == Code.ILLEGAL_MESSAGE_KEY_VALUE) {
            link.refreshRoute(batch.backlog.topic.topic); // The topic became compacted after its route was cached.
        }
        producerCallbacks.releaseBuffer(batch.bufferedBytes());
        runLockedThenSendReady(() -> finishBatch(request, batch, false));
        ArgosyException exception = producerCallbacks.toException(failure);
        runCallbacks(List.of(batch), () -> batch.completeWithFailure(producerCallbacks, exception));
    }

    /**
     * Retries a batch after the broker responded that its queue does not exist. Later batches for that queue wait
     * meanwhile, which keeps the order.
     */
    private void reroute(Request request, SendBatch batch, CallFailure failure) {
        recordFailedAttempt(failure);
        // The queue may be gone because the topic was replaced by a restored topic with fewer queues. If the batch may
        // go to any queue, try queue 0, which always exists.
        if (batch.allowsAnyQueue
                && requeue(request, batch, failure, from -> from.topic.substituteForRemovedQueue(from))) {
            return;
        }
        link.staleRoutes()
                .refreshForRetry(batch.backlog.topic.topic, batch.staleRouteRetryCount++, batch.deadlineNanos)
                .thenAccept(retry -> {
                    if (!retry || !requeue(request, batch, failure, from -> reassignQueue(batch))) {
                        failBatch(request, batch, failure);
                    }
                });
    }

    /**
     * Chooses a new queue for a rejected batch, after the topic's route was refreshed. Returns the new queue's list of
     * unsent batches. If the application had asked for a specific queue, the later unsent batches for the old queue are
     * moved too, so that they stay in order.
     */
    private Optional<QueueSendBacklog> reassignQueue(SendBatch batch) {
        QueueSendBacklog from = batch.backlog;
        // Do not move a batch of delayed or transactional messages until the target broker group is known to support
        // version 2 of the batch format. The client learns that shortly after it learns the route.
        Optional<QueueSendBacklog> target = from.topic
                .chooseQueueForRetry(batch)
                .map(to ->
                        !batch.batchBuilder.hasDelayedOrHalfMessages() || link.supportsBatchVersion2(to.queue.group())
                                ? to
                                : from);
        if (!batch.allowsAnyQueue && target.isPresent() && !target.get().equals(from)) {
            while (!from.queuedSends.isEmpty()) {
                moveBatch(from.queuedSends.removeLast(), target.get());
            }
        }
        return target;
    }

    /**
     * Cleans up after a batch has succeeded or failed, so that the next batch for the same queue can be sent. Called
     * with the lock held.
     *
     * @param untouched true if no gRPC stream can still be reading the batch's byte array, so that the array can return
     *     to the pool
     */
    private void finishBatch(Request request, SendBatch batch, boolean untouched) {
        clearInFlight(request, batch);
        incompleteBatches.remove(batch.listNode);
        if (untouched) {
            bufferPool.release(batch.batchBuilder.bodiesArray());
        }
        markReadyIfDue(batch.backlog);
    }

    private void clearInFlight(Request request, SendBatch batch) {
        batch.backlog.state = SendLane.State.IDLE;
        batch.backlog.topic.busyQueueCount--;
        request.pendingBatchCount--;
        if (request.pendingBatchCount == 0) {
            limiter.releaseRequest(this);
            limiter.recordLatency(request.sizeBytes, request.sentNanos, link.nanoTime());
        }
        limiter.releaseBytes(batch.sizeBytes());
    }

    // --- The following methods move batches from a broker group that is down to another one.

    private void scheduleFailoverCheck() {
        if (!failoverCheckScheduled) {
            failoverCheckScheduled =
                    link.trySchedule(FAILOVER_CHECK_MILLIS, () -> runLockedThenSendReady(this::failOverBatches));
        }
    }

    /**
     * Moves batches whose broker group is down to another broker group, if they may go to any queue. Reschedules itself
     * as long as some unfinished batch could still need such a move.
     */
    private void failOverBatches() {
        failoverCheckScheduled = false;
        long now = link.nanoTime();
        for (SendBatch batch : incompleteBatches) {
            QueueSendBacklog from = batch.backlog;
            if (!batch.allowsAnyQueue || !from.topic.hasOtherBrokerGroup(from)) {
                continue;
            }
            scheduleFailoverCheck();
            if (now - batch.createdNanos < FAILOVER_DELAY_NANOS) {
                break; // Stop, because the remaining batches are newer and so have not waited long enough either.
            }
            failoverTarget(batch).ifPresent(to -> {
                if (from.queuedSends.remove(batch)) {
                    markIdleIfEmpty(from);
                    moveBatch(batch, to);
                } else {
                    batch.needsFailover = true;
                }
            });
        }
    }

    /** Returns the send backlog of a queue in another broker group, if the batch's own broker group is unreachable. */
    private Optional<QueueSendBacklog> failoverTarget(SendBatch batch) {
        return batch.backlog
                .topic
                .failoverTarget(batch.backlog)
                .filter(to ->
                        !batch.batchBuilder.hasDelayedOrHalfMessages() || link.supportsBatchVersion2(to.queue.group()));
    }

    private void moveBatch(SendBatch batch, QueueSendBacklog to) {
        batch.backlog = to;
        batch.skipsLinger = true;
        to.queuedSends.addFirst(batch);
        markReadyIfDue(to);
    }

    /**
     * Puts a batch that was in flight back among the unsent batches, for the queue that {@code target} chooses. Returns
     * false if {@code target} finds no queue, the batch's deadline has passed, or the producer is closed.
     */
    private boolean requeue(
            Request request,
            SendBatch batch,
            CallFailure failure,
            Function<QueueSendBacklog, Optional<QueueSendBacklog>> target) {
        AtomicBoolean moved = new AtomicBoolean();
        runLockedThenSendReady(() -> {
            QueueSendBacklog from = batch.backlog;
            if (closed || failure.kind() == CallFailure.Kind.CLOSED || link.nanoTime() - batch.deadlineNanos >= 0) {
                return;
            }
            Optional<QueueSendBacklog> to = target.apply(from);
            if (to.isEmpty()) {
                return;
            }
            clearInFlight(request, batch);
            batch.needsFailover = false;
            batch.sentAtLeastOnce = true;
            moveBatch(batch, to.get());
            markReadyIfDue(from);
            moved.set(true);
        });
        return moved.get();
    }

    @Override
    protected List<SendBatch> takeUnsentMessages(Predicate<SendBatch> meant) {
        List<SendBatch> taken = new ArrayList<>(0);
        for (SendBatch batch : incompleteBatches) {
            if (!meant.test(batch)) {
                break; // The list is oldest first, so no later batch can match either.
            }
            if (batch.backlog.queuedSends.remove(batch)) {
                incompleteBatches.remove(batch.listNode);
                markIdleIfEmpty(batch.backlog);
                taken.add(batch);
            }
        }
        return taken;
    }

    private void markIdleIfEmpty(QueueSendBacklog backlog) {
        if (!backlog.queuedSends.isEmpty() || backlog.state == SendLane.State.IN_FLIGHT) {
            return;
        }
        if (backlog.state == SendLane.State.READY) {
            backlog.topic.busyQueueCount--;
            backlog.topic.readyQueues.remove(backlog.listNode);
            if (backlog.topic.readyQueues.isEmpty()) {
                readyTopics.remove(backlog.topic);
            }
        }
        backlog.topic.lingeringQueues.remove(backlog.listNode);
        backlog.state = SendLane.State.IDLE;
    }

    @Override
    protected void skipLinger() {
        for (SendBatch batch : incompleteBatches) {
            batch.skipsLinger = true;
            if (batch.backlog.state == SendLane.State.LINGERING) {
                markReadyToSend(batch.backlog);
            }
        }
    }

    @Override
    public void close() {
        super.close();
        streams.close();
    }
}
