package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.leases.LeaseTable.AttemptLimit;
import io.argosy.broker.leader.leases.LeaseTable.ProgressJournal;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.server.session.ClientKey;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;

/**
 * Decides which queues serve a receive request, for one consumer group in one topic. {@link QueueLeaser} and
 * {@link FifoQueueLeaser} select the messages, and {@link LeaseTable} tracks them once they are delivered.
 * Only queues that have messages to deliver are visited, so empty queues cost no
 * time. Not thread-safe; callers pass in the current time.
 */
public final class SubscriptionDispatcher implements LeaseTable.AvailabilityListener {

    /**
     * The parameters of a consumer's receive request, and of the leases that will hide the selected messages from other
     * consumers.
     *
     * @param onePerMessageGroup whether to deliver at most one message per message group (ordering key), because the client
     *     may process the messages of a response concurrently
     * @param queues selects the IDs of the queues that may be read
     */
    public record LeaseRequest(
            int messagesMax,
            String clientId,
            long receiveAttemptKey,
            long visibleAtMillis,
            long nonce,
            Lease.Kind kind,
            boolean onePerMessageGroup,
            MessageFilter filter,
            IntPredicate queues,
            LastAttempts lastAttempts) {

        /** Creates a request for any message of any queue. */
        public LeaseRequest(
                int messagesMax,
                String clientId,
                long receiveAttemptKey,
                long visibleAtMillis,
                long nonce,
                Lease.Kind kind,
                boolean onePerMessageGroup,
                MessageFilter filter) {
            this(
                    messagesMax,
                    clientId,
                    receiveAttemptKey,
                    visibleAtMillis,
                    nonce,
                    kind,
                    onePerMessageGroup,
                    filter,
                    queueId -> true,
                    LastAttempts.INCLUDED);
        }

        private LeaseRequest forSingleMessage() {
            return new LeaseRequest(
                    1,
                    clientId,
                    receiveAttemptKey,
                    visibleAtMillis,
                    nonce,
                    kind,
                    onePerMessageGroup,
                    filter,
                    queues,
                    lastAttempts);
        }
    }

    /** Whether a request gets the messages that are dead-lettered if this delivery fails. */
    public enum LastAttempts {
        INCLUDED,
        EXCLUDED,
        ONLY
    }

    /** The unacknowledged messages that a subscription may have even if the leader's memory is exhausted. */
    public static final int GUARANTEED_IN_FLIGHT_MESSAGES = 64;

    public final LeaseTable leases;

    private final boolean fifo;
    private final ConsumeConfig config;
    private final MemoryCharge filterMemory;
    private final FailingConsumerBackoff backoff;
    private final SubscriptionFilters filters;
    private final DeliveryLimits limits;
    private final QueueLeaser leaser;
    private final FifoQueueLeaser fifoLeaser;
    private final UnmatchedMessageSkipper skipper;
    private final MessageDeadlines deadlines;
    private final MessageExpiry expiry;
    /** Empty unless the topic is a priority topic. */
    private final Optional<PriorityOrder> priorityOrder;

    private final Deque<QueueDeliveryState> readyQueues = new ArrayDeque<>();

    private final BitSet queueIdsAwaitingDownload = new BitSet();

    /** The user of the most recent receive request, who is charged for this dispatcher's memory. */
    private String userChargedForMemory = "";

    SubscriptionDispatcher(
            String group,
            int topicId,
            int queueCount,
            boolean fifo,
            ConsumeConfig config,
            LeaderMemoryBudget memory,
            ProgressJournal journal,
            SubscriptionFilters.FilterEnvironment environment,
            AttemptLimit lastAttempts,
            FailingConsumerBackoff backoff,
            ConsumerCrashTracker consumers,
            MessageExpiry.Environment expiryEnvironment,
            Optional<PriorityOrder> priorityOrder) {
        this.fifo = fifo;
        this.config = config;
        this.backoff = backoff;
        this.filterMemory = new MemoryCharge(memory.accountFor(LeaderMemoryBudget.Category.FILTERED_MESSAGES));
        this.priorityOrder = priorityOrder;
        this.deadlines = new MessageDeadlines(expiryEnvironment);
        this.leases = new LeaseTable(
                group, topicId, queueCount, fifo, memory, journal, lastAttempts, backoff, consumers, deadlines, this);
        this.expiry = new MessageExpiry(expiryEnvironment, deadlines, leases);
        this.filters = new SubscriptionFilters(environment, filterMemory);
        this.limits = new DeliveryLimits(config, leases, backoff);
        this.leaser = new QueueLeaser(leases, filters, expiry, limits);
        this.fifoLeaser = new FifoQueueLeaser(leases, filters, expiry, limits, leaser, backoff, environment);
        this.skipper = new UnmatchedMessageSkipper(leases, filters, limits, config, environment);
    }

    /** Returns whether the topic is FIFO, so that messages with the same ordering key are delivered in order. */
    public boolean isFifo() {
        return fifo;
    }

    /**
     * Initializes delivery from one queue with the consumer group's replicated progress. Must be called before any
     * other use of that queue.
     *
     * @param start the offset at which the group starts if it has never read this queue
     */
    void openQueue(int queueId, QueueProgress progress, long end, long start) {
        QueueDeliveryState queue = leases.openQueue(queueId, progress, end);
        start(queue, id -> start);
        onQueueMayHaveMessages(queue);
    }

    void onAppended(int queueId, long end, IntToLongFunction startOf) {
        QueueDeliveryState queue = leases.queue(queueId);
        if (end > queue.endOffset) {
            queue.endOffset = end;
            start(queue, startOf);
            onQueueMayHaveMessages(queue);
        }
    }

    /** Makes a failed message available for redelivery, or skips it if no member's filter matches it any more. */
    @Override
    public void onRedeliverable(UnackedRange delivery) {
        skipper.skipIfUnmatched(delivery);
        onQueueMayHaveMessages(delivery.queue);
    }

    public boolean hasMessages() {
        return !readyQueues.isEmpty();
    }

    public boolean isInBackoff() {
        return backoff.isActive();
    }

    /** Returns whether one of the queues has a message for {@link LastAttempts#ONLY}. */
    public boolean hasLastAttempt(IntPredicate queueIds) {
        boolean allowsOneAttempt = leases.allowsOneAttempt();
        for (QueueDeliveryState queue : readyQueues) {
            if (queueIds.test(queue.key.queueId())
                    && (allowsOneAttempt || !leases.lastAttemptsOf(queue).isEmpty())) {
                return true;
            }
        }
        return false;
    }

    boolean hasFilters() {
        return filters.hasFilters();
    }

    /** Returns whether the limit of unacknowledged messages is reached, so that only redeliveries are possible. */
    boolean isFull() {
        return limits.remainingUnackedCapacity() <= 0;
    }

    /** The reason why a consumer group receives no new messages although it has a backlog. */
    public enum StallReason {
        NONE("there is none"),
        IN_FLIGHT_LIMIT("it has reached its limit of in-flight messages"),
        IN_FLIGHT_MEMORY(
                "the leader's memory for the in-flight messages of all groups is exhausted, or the user's share of it"),
        BACKLOG_MEMORY("the leader has no memory left to track the messages that follow unacknowledged ones");

        final String reason;

        StallReason(String reason) {
            this.reason = reason;
        }

        /** Returns whether the stall can end when other consumer groups release memory. */
        public boolean isMemoryShortage() {
            return this == IN_FLIGHT_MEMORY || this == BACKLOG_MEMORY;
        }
    }

    public StallReason stallReason() {
        if (!hasMessages()) {
            return StallReason.NONE;
        }
        if (isFull()) {
            return leases.count() < config.leasesMax() ? StallReason.IN_FLIGHT_MEMORY : StallReason.IN_FLIGHT_LIMIT;
        }
        return limits.limitedByMemory ? StallReason.BACKLOG_MEMORY : StallReason.NONE;
    }

    /** Releases the bytes that this dispatcher has reserved in the leader's memory limit. */
    void close() {
        leases.close();
        filterMemory.close();
    }

    /** Removes a departed client's filter, and {@linkplain LeaseTable#release releases} its messages. */
    public void releaseClient(String clientId, long visibleAtMillis) {
        filters.onClientGone(clientId);
        leases.release(clientId, visibleAtMillis);
    }

    /** Leases up to the requested number of messages to a consumer, visiting the queues in turn or by priority. */
    public LeasedBatch lease(LeaseRequest request) {
        chargeMemoryToUser(ClientKey.user(request.clientId));
        filters.setFilter(request.clientId, request.filter);
        limits.limitedByMemory = false;
        if (fifo) {
            leases.queues().stream()
                    .filter(queue -> queue.mustRetestDeferredMessagesWith(request.filter))
                    .forEach(queue -> {
                        queue.makeUnmatchedMessagesDeliverable();
                        onQueueMayHaveMessages(queue);
                    });
        }
        return backoff.isActive()
                ? leaseBackoffProbeMessage(request.forSingleMessage())
                : lease(request, Redelivery.LOWEST);
    }

    private void chargeMemoryToUser(String user) {
        if (!user.equals(userChargedForMemory)) {
            userChargedForMemory = user;
            leases.chargeMemoryToUser(user);
            filterMemory.chargeTo(user);
        }
    }

    /** Leases at most one backoff probe. Prefers a new message, or poison messages would be retried forever. */
    private LeasedBatch leaseBackoffProbeMessage(LeaseRequest request) {
        if (!backoff.mayDeliverProbeMessage(request.clientId)) {
            return new LeasedBatch(false);
        }
        int before = leases.count();
        LeasedBatch batch = lease(request, Redelivery.NONE);
        if (batch.isEmpty()) {
            batch = lease(request, Redelivery.ROUND_ROBIN);
        }
        if (!batch.isEmpty()) {
            backoff.startProbe(request.clientId, leases.count() > before);
            if (priorityOrder.isPresent()) {
                priorityOrder.get().onProbed(batch);
            }
        }
        return batch;
    }

    private LeasedBatch lease(LeaseRequest request, Redelivery redelivery) {
        LeasedBatch batch = new LeasedBatch(false);
        boolean byPriority = priorityOrder.isPresent() && redelivery == Redelivery.LOWEST;
        if (byPriority) {
            priorityOrder.get().sort(readyQueues);
        } else if (priorityOrder.isPresent()) {
            priorityOrder.get().sortForProbe(readyQueues);
        }
        for (int turns = readyQueues.size(); turns > 0 && batch.messageCount() < request.messagesMax; turns--) {
            QueueDeliveryState queue = readyQueues.pollFirst();
            if (!request.queues.test(queue.key.queueId()) || (byPriority && isBelowADownload(queue))) {
                readyQueues.addLast(queue);
                continue;
            }
            queue.inReadyQueues = false;
            if (queue.awaitsDownload) {
                continue;
            }
            expiry.beginQueue();
            if (redelivery == Redelivery.NONE && limits.remainingUnackedCapacity(redelivery) > 0) {
                leaser.probeWithNewestMessage(queue, request, batch);
            }
            if (queue.fifoScheduler.isPresent()) {
                fifoLeaser.leaseInOrder(queue, queue.fifoScheduler.get(), redelivery, request, batch);
            } else {
                leaser.lease(queue, redelivery, request, batch);
            }
            onQueueMayHaveMessages(queue);
            if (byPriority && (expiry.isQueueBlocked() || leaser.awaitsFilterMatches(queue, request.filter))) {
                break;
            }
        }
        deadlines.clearCache();
        batch.urgent |= isFull() || limits.limitedByMemory;
        if (byPriority && !batch.isEmpty()) {
            priorityOrder.get().onServed(batch);
        }
        return batch;
    }

    /**
     * Receives the result of an index lookup that determined the message group (ordering key) of consecutive messages
     * in a queue.
     *
     * @param minOffset the queue's oldest retained offset
     * @param first the end of the gap in which the lookup began, if any; otherwise its first retained offset
     * @param hashes the message group hash of each message, starting at offset {@code first}; 0 for a message without a
     *     group
     */
    void onMessageGroupsScanned(int queueId, long minOffset, long first, List<Integer> hashes) {
        fifoLeaser.onMessageGroupsScanned(queueId, minOffset, first, hashes);
        onQueueMayHaveMessages(leases.queue(queueId));
    }

    /** Returns whether a higher priority level waits for a download. Its messages must be delivered first. */
    private boolean isBelowADownload(QueueDeliveryState queue) {
        return queueIdsAwaitingDownload.nextSetBit(queue.key.queueId() + 1) >= 0;
    }

    boolean awaitsDownload(int queueId) {
        return leases.queue(queueId).awaitsDownload;
    }

    /** Suspends delivery from a queue during a download, or resumes it. */
    void setAwaitsDownload(int queueId, boolean awaits) {
        QueueDeliveryState queue = leases.queue(queueId);
        queue.awaitsDownload = awaits;
        queueIdsAwaitingDownload.set(queueId, awaits);
        if (!awaits) {
            onQueueMayHaveMessages(queue);
        }
    }

    /** Receives the matching offsets that a filter scan has found below {@code end}. */
    void onFilterScanCompleted(int queueId, FilterMatchOffsets matches, long end, List<Long> wanted) {
        matches.onScanned(end, wanted);
        applyFilters(leases.queue(queueId));
    }

    /** Filters every queue's backlog again, because filters can change or become known without a new message. */
    void reapplyFilters() {
        if (filters.hasFilters()) {
            leases.queues().stream()
                    .filter(queue -> queue.progress.baseOffset() < queue.endOffset)
                    .forEach(this::applyFilters);
        }
    }

    private void applyFilters(QueueDeliveryState queue) {
        skipper.applyFilters(queue);
        onQueueMayHaveMessages(queue);
    }

    private void start(QueueDeliveryState queue, IntToLongFunction startOf) {
        if (!queue.progress.hasStartOffset()) {
            leases.applyAndRecord(queue, new ProgressChange.Opened(startOf.applyAsLong(queue.key.queueId())));
        }
    }

    @Override
    public void onQueueMayHaveMessages(QueueDeliveryState queue) {
        if (!queue.inReadyQueues && queue.hasMessages()) {
            queue.inReadyQueues = true;
            readyQueues.addLast(queue);
        }
        skipper.resumeFilterScan(queue);
    }
}
