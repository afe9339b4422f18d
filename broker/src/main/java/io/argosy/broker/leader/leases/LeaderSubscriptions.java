package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's in-memory consumer state for one Raft term, including changes that are not replicated yet. It has one
 * {@link SubscriptionDispatcher} for each subscription (a consumer group and a topic) in use. It is built from the
 * replicated state once all log entries of earlier terms are applied, and is discarded when the term ends. Runs on the
 * event loop.
 */
public final class LeaderSubscriptions {

    private static final Logger log = LoggerFactory.getLogger(LeaderSubscriptions.class);
    private static final long READ_BARRIER_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MISSING_OBJECT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How often blocked receive requests are retried when no event will wake them. */
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long EXPIRY_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A long-polling request that waits for messages. */
    public interface WaitingRequest {

        /** Tries to deliver messages. Returns true if the request stops waiting, as when served or cancelled. */
        boolean tryDeliver();

        /** Returns whether a later request may get the messages that this one has left. */
        default boolean isSelective() {
            return false;
        }

        /** Fails the request, because this replica is no longer the leader. */
        void notLeader();

        /** Fails the request, because the topic was deleted. */
        void onTopicDeleted();
    }

    private enum State {
        FOLLOWING,
        /** Elected, but not serving consumers until all log entries of earlier terms are applied. */
        CONFIRMING,
        LEADING
    }

    /** A request that waits until a new leader is ready, or until an operation such as an offset reset ends. */
    private record DeferredRequest(Runnable onLeader, Runnable onNotLeader) {}

    public record GroupTopicKey(String group, int topicId) {}

    /** Receives the messages whose last delivery attempt has failed. */
    public interface AttemptsExhaustedListener {
        void accept(ActiveSubscription active, GroupQueueKey queue, long offset, Lease lease, String reason);
    }

    /** The in-memory delivery state of one consumer group in one topic, with its long-polling requests and timers. */
    public final class ActiveSubscription {

        public final GroupTopicKey key;
        public final SubscriptionDispatcher subscription;
        private final String topicName;
        public final Deque<WaitingRequest> waiters = new ArrayDeque<>();

        /** The average message size in the latest response; 0 if unknown. Worker threads write it. */
        public volatile int averageMessageBytes;

        private final Map<Integer, Long> pendingEndOffsets = new HashMap<>();
        private final List<Runnable> onOpenCallbacks = new ArrayList<>();
        /** The filters of the receive requests that arrived while this state was loading. */
        private final Set<MessageFilter> earlyFilters = new HashSet<>();

        private boolean open;
        private boolean closed;
        private boolean serving;
        private Optional<EventLoop.Timer> expiryTimer = Optional.empty();
        private long expiryMillis = Long.MAX_VALUE;
        /** The number of unacknowledged messages at the last warning of {@link #logStall}; 0 if there was none. */
        private int unackedAtLastWarning;

        private long lastLogNanos;
        private boolean retryScheduled;
        private final SubscriptionTermState termState;
        public final FailingConsumerBackoff backoff;

        ActiveSubscription(
                GroupTopicKey key,
                String topicName,
                SubscriptionDispatcher subscription,
                SubscriptionTermState termState) {
            this.termState = termState;
            this.backoff = termState.backoff;
            this.key = key;
            this.topicName = topicName;
            this.subscription = subscription;
        }

        public void setConsumingUser(String user) {
            termState.consumingUser = user;
        }

        /** Records a receive request that waits until this state is loaded. */
        public void onEarlyReceive(String user, MessageFilter filter) {
            setConsumingUser(user);
            earlyFilters.add(filter);
        }

        public void chargeConsumingUser(long logBytes) {
            context.logWrites().charge(termState.consumingUser, LogWriteMeter.Kind.DELIVERY, logBytes);
        }

        /** Returns whether this state was discarded, as after a leader change, offset reset or topic deletion. */
        public boolean closed() {
            return closed;
        }

        /** Delivers available messages to the long-polling requests, and schedules the next lease expiry. */
        public void wake() {
            if (closed || !open || serving) {
                return;
            }
            serving = true;
            subscription.leases.expire(clock.millis());
            while (!waiters.isEmpty()
                    && subscription.hasMessages()
                    && waiters.peekFirst().tryDeliver()) {
                waiters.pollFirst();
            }
            boolean leftMessages =
                    !waiters.isEmpty() && waiters.peekFirst().isSelective() && subscription.hasMessages();
            if (subscription.hasFilters() || backoff.isActive() || leftMessages) {
                // Try every waiting request, not only the first. A message that the first request cannot get, for
                // example because of its filter, may suit another.
                waiters.removeIf(WaitingRequest::tryDeliver);
            }
            serving = false;
            scheduleExpiry();
        }

        /** Leases nothing from a queue until the download of its next messages has ended. The other queues are served meanwhile. */
        public void awaitDownload(int queueId, FileNotCachedException miss) {
            // Each wait ends with another read. Several waits per queue would multiply with each failed download.
            if (subscription.awaitsDownload(queueId)) {
                return;
            }
            subscription.setAwaitsDownload(queueId, true);
            var _ = miss.download().thenRunAsync(() -> resume(queueId), loop::execute);
        }

        /** Leases nothing from a queue for a while, so that the failure of its next messages does not hold back the other queues. */
        public void pauseAtMissingObject(int queueId) {
            if (subscription.awaitsDownload(queueId)) {
                return;
            }
            subscription.setAwaitsDownload(queueId, true);
            loop.scheduleAt(loop.nanoTime() + MISSING_OBJECT_PAUSE_NANOS, () -> resume(queueId));
        }

        private void resume(int queueId) {
            if (!closed) {
                subscription.setAwaitsDownload(queueId, false);
                wake();
            }
        }

        /** Expires leases after a test has advanced the clock, and replaces the timer, which would fire too late. */
        private void expireLeasesAfterClockAdvance() {
            expiryTimer.ifPresent(EventLoop.Timer::cancel);
            expiryMillis = Long.MAX_VALUE;
            wake();
        }

        private void scheduleExpiry() {
            // A timer for the next lease expiry is needed only if a request is waiting for messages, or if delivery
            // attempts are limited. In the latter case, an expiry may have to move a message to the dead-letter queue.
            OptionalLong next = waiters.isEmpty() && !deliverySettings.limitsDeliveryAttempts()
                    ? OptionalLong.empty()
                    : subscription.leases.nextExpiryMillis();
            long nextMillis = next.orElse(Long.MAX_VALUE);
            if (nextMillis == expiryMillis) {
                return;
            }
            expiryTimer.ifPresent(EventLoop.Timer::cancel);
            expiryTimer = Optional.empty();
            expiryMillis = nextMillis;
            if (next.isPresent()) {
                long delayNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(0, nextMillis - clock.millis()));
                expiryTimer = Optional.of(loop.scheduleAt(loop.nanoTime() + delayNanos, () -> {
                    expiryMillis = Long.MAX_VALUE;
                    wake();
                }));
            }
        }

        /** Retries the waiting requests in a second, because no event ends a pause or a memory shortage. */
        public void retrySoon() {
            retryAfter(RECHECK_NANOS);
        }

        /**
         * A consumer group that fails on every message gets only an occasional test message. This method schedules a
         * retry of the group's waiting receive requests for when the next test message is due. The delay is at most a
         * second, because an operator may restore normal delivery meanwhile.
         */
        public void scheduleBackoffProbe() {
            long nanos = TimeUnit.MILLISECONDS.toNanos(backoff.millisUntilProbe());
            retryAfter(nanos > 0 ? Math.min(nanos, RECHECK_NANOS) : RECHECK_NANOS);
        }

        private void retryAfter(long nanos) {
            if (!retryScheduled) {
                retryScheduled = true;
                loop.scheduleAt(loop.nanoTime() + nanos, () -> {
                    retryScheduled = false;
                    wake();
                });
            }
        }

        /**
         * Logs a warning with the reason why a consumer group gets no new messages. The warning repeats at most once a
         * minute, and only after the group's number of unacknowledged messages has dropped by a tenth.
         */
        public void logStall(SubscriptionDispatcher.StallReason shortage) {
            boolean alreadyLogged = unackedAtLastWarning > 0
                    && (subscription.leases.count() > unackedAtLastWarning - unackedAtLastWarning / 10
                            || loop.nanoTime() - lastLogNanos < LOG_INTERVAL_NANOS);
            if (alreadyLogged) {
                return;
            }
            unackedAtLastWarning = Math.max(1, subscription.leases.count());
            lastLogNanos = loop.nanoTime();
            log.warn(
                    "delivery of new messages to a consumer group is suspended: {} group={} topic={} messages={}",
                    shortage.reason,
                    key.group,
                    topicName,
                    subscription.leases.count());
        }

        private void advanceEndOffset(int queueId, long end) {
            subscription.onAppended(queueId, end, id -> context.queueMessages().minOffset(key.topicId, id));
        }

        private void close() {
            closed = true;
            subscription.close();
            expiryTimer.ifPresent(EventLoop.Timer::cancel);
        }
    }

    private final LeaseContext context;
    private final EventLoop loop;
    private final InstantSource clock;
    private final ConsumerGroupTable groupTable;
    private final ProgressReplicator replicator;
    private final DeliverySettingsResolver deliverySettings;
    private final AttemptsExhaustedListener exhaustedListener;

    private State state = State.FOLLOWING;
    private long term;
    /** When this leader began to serve consumers. Monotonic, because the wall clock may be corrected later. */
    private long startMonotonicMillis;
    /** Inherited renewable leases last at least this long after the start, because the election prevented renewals. */
    private long inheritedLeaseGraceMillis;

    private long nonceCounter;
    private final List<DeferredRequest> deferredRequests = new ArrayList<>();
    private final ObjIntConsumer<ActiveSubscription> onExpiredReserved;
    private final Runnable onStoppedServing;
    private final ConsumerCrashTracker consumerCrashTracker;
    private StartOffsetSource startOffsets = StartOffsetSource.NONE;
    private final ShareHolders shareHolders = new ShareHolders();
    private final InFlightReceiveResponses responses = new InFlightReceiveResponses();
    private final Map<GroupTopicKey, ActiveSubscription> subscriptions = new LinkedHashMap<>();
    private final Map<Integer, Set<ActiveSubscription>> subscriptionsByTopicId = new HashMap<>();
    /** The state that lasts for the whole Raft term. Other threads read the backoff status from it. */
    private final Map<GroupTopicKey, SubscriptionTermState> termStates = new ConcurrentHashMap<>();

    private final Set<String> knownGroups = new HashSet<>();
    /** The subscriptions that {@link #suspend} has suspended, each with its waiting requests. */
    private final Map<GroupTopicKey, List<DeferredRequest>> suspendedRequests = new HashMap<>();

    private Optional<CompletableFuture<Void>> leadershipConfirmation = Optional.empty();

    /**
     * @param onExpiredReserved dead-letters the expired messages of a subscription's queue
     * @param onStoppedServing runs after this replica has stopped serving consumers and discarded their state
     */
    public LeaderSubscriptions(
            LeaseContext context,
            AttemptsExhaustedListener exhaustedListener,
            ObjIntConsumer<ActiveSubscription> onExpiredReserved,
            Runnable onStoppedServing) {
        this.onExpiredReserved = onExpiredReserved;
        this.onStoppedServing = onStoppedServing;
        this.context = context;
        this.loop = context.loop();
        this.clock = context.clock();
        this.groupTable = context.groupTable();
        this.replicator = context.replicator();
        this.deliverySettings = context.deliverySettings();
        this.exhaustedListener = exhaustedListener;
        this.consumerCrashTracker = new ConsumerCrashTracker(loop, context.liveness()::closedCleanly);
    }

    /** Call it before the first request. */
    public void setStartOffsetSource(StartOffsetSource source) {
        startOffsets = source;
    }

    public void onLeadershipChanged(LeadershipView.View view) {
        if (state != State.FOLLOWING && (!view.isLeader() || view.term() != term)) {
            stopServing();
        }
        if (state == State.FOLLOWING && view.isLeader()) {
            state = State.CONFIRMING;
            term = view.term();
            consumerCrashTracker.startTerm(term);
            long confirmed = term;
            replicator.whenIdle(() -> awaitReadBarrier(confirmed));
        }
    }

    /** Discards the in-memory state. A leader then confirms its leadership and reloads the replicated state. */
    public void discardAndReloadState(LeadershipView.View view) {
        if (state != State.FOLLOWING) {
            stopServing();
            onLeadershipChanged(view);
        }
    }

    /** Runs {@link #whenLeading} on the event loop. Thread-safe. */
    public void executeAsLeader(Runnable action, Runnable notLeader) {
        loop.execute(() -> whenLeading(action, notLeader));
    }

    /**
     * Runs the action if this replica is the leader, and otherwise runs {@code notLeader}. If this replica was just
     * elected and is not ready to serve yet, the decision is deferred until it is ready or loses the leadership.
     */
    public void whenLeading(Runnable action, Runnable notLeader) {
        switch (state) {
            case LEADING -> action.run();
            case FOLLOWING -> notLeader.run();
            case CONFIRMING -> deferredRequests.add(new DeferredRequest(action, notLeader));
        }
    }

    /** Returns the Raft term in which new leases are granted. */
    public long raftTerm() {
        return term;
    }

    /** Returns a new lease ID. It is unique across replicas, because its upper half is the leader's Raft term. */
    public long nextUniqueLeaseNonce() {
        return term << 32 | (++nonceCounter & 0xffff_ffffL);
    }

    /**
     * Returns a future that completes once a quorum has confirmed, after this call, that this replica is still the
     * leader. All calls in one event loop iteration share a single Raft ReadIndex request.
     */
    public CompletableFuture<Void> leadershipConfirmation() {
        if (leadershipConfirmation.isEmpty()) {
            leadershipConfirmation = Optional.of(new CompletableFuture<>());
        }
        return leadershipConfirmation.get();
    }

    /** Starts one ReadIndex request for all callers of {@link #leadershipConfirmation}. Called after each loop iteration. */
    public void sendBatchedReadIndexRequest() {
        long confirmed = term;
        leadershipConfirmation.ifPresent(waiting -> readIndex(failure -> {
            if (failure.isPresent()) {
                waiting.completeExceptionally(failure.get());
            } else if (context.leadership().view().term() != confirmed) {
                // This replica is the leader, but in a later term. It has discarded the message leases that the waiting
                // requests obtained in the earlier term, so those requests must be retried.
                waiting.completeExceptionally(new RaftNode.NotLeaderException("its term is over"));
            } else {
                waiting.complete(null);
            }
        }));
        leadershipConfirmation = Optional.empty();
    }

    /** Creates the consumer group in the background if it does not exist. */
    public void ensureGroup(String group) {
        if (knownGroups.add(group) && !groupTable.exists(group)) {
            replicator.createGroup(group);
        }
    }

    /** Runs the action with the subscription's delivery state, which is loaded if necessary. Leader only. */
    public void withSubscription(
            String group, TopicView topic, Consumer<ActiveSubscription> action, Runnable notLeader) {
        withSubscription(group, topic, loading -> {}, action, notLeader);
    }

    /** @param whileLoading runs first if the action has to wait until the delivery state is loaded */
    public void withSubscription(
            String group,
            TopicView topic,
            Consumer<ActiveSubscription> whileLoading,
            Consumer<ActiveSubscription> action,
            Runnable notLeader) {
        GroupTopicKey key = new GroupTopicKey(group, topic.topicId());
        List<DeferredRequest> held = suspendedRequests.get(key);
        if (held != null) {
            held.add(new DeferredRequest(
                    () -> withSubscription(group, topic, whileLoading, action, notLeader), notLeader));
            return;
        }
        ActiveSubscription active = Optional.ofNullable(subscriptions.get(key)).orElseGet(() -> load(key, topic));
        if (active.open) {
            action.accept(active);
        } else {
            whileLoading.accept(active);
            active.onOpenCallbacks.add(() -> {
                if (active.closed) {
                    notLeader.run();
                } else {
                    action.accept(active);
                }
            });
        }
    }

    /** Returns whether the subscription's delivery state is in memory. A consumer's first poll loads it. */
    public boolean isLoaded(GroupTopicKey key) {
        return subscriptions.containsKey(key);
    }

    /** Returns the subscription's delivery state if {@link #withSubscription} would not have to wait for it. */
    public Optional<ActiveSubscription> findOpen(GroupTopicKey key) {
        return Optional.ofNullable(subscriptions.get(key)).filter(active -> active.open);
    }

    public ShareHolders shareHolders() {
        return shareHolders;
    }

    public ConsumerCrashTracker consumerCrashTracker() {
        return consumerCrashTracker;
    }

    /** Returns the tracker of the responses to receive requests that are still being loaded or sent. Thread-safe. */
    public InFlightReceiveResponses responses() {
        return responses;
    }

    /**
     * Marks messages as received if they were sent to a push consumer so long ago that a lost response would have been
     * noticed. Unlike recently sent messages, they are then not redelivered early if the consumer disconnects. Call
     * this method every few seconds.
     */
    public void markOldDeliveriesAsReceived() {
        subscriptions.values().forEach(active -> active.subscription.leases.pushLeases.markOldDeliveriesAsReceived());
        termStates.forEach((key, termState) -> {
            if (!termState.deliveryTimesByLeaseNonce.isEmpty()
                    && !suspendedRequests.containsKey(key)
                    && !subscriptions.containsKey(key)) {
                reloadToMarkDeliveriesReceived(key, termState);
            }
        });
    }

    /**
     * Reloads a consumer group's delivery state for a topic after that state was discarded, for example by an offset
     * reset. {@link #markOldDeliveriesAsReceived} needs the state in memory to mark sent messages as received. The next poll would
     * reload it too, but a busy consumer may not poll soon enough.
     */
    private void reloadToMarkDeliveriesReceived(GroupTopicKey key, SubscriptionTermState termState) {
        boolean hasLeases = groupTable.copyProgress(key.group, key.topicId).values().stream()
                .anyMatch(QueueProgress::hasLeases);
        context.topics()
                .topic(key.topicId)
                .filter(topic -> hasLeases)
                .ifPresentOrElse(topic -> load(key, topic), termState.deliveryTimesByLeaseNonce::clear);
    }

    /** Lets leases expire in application tests. The caller must already have advanced the wall clock. */
    public void advanceTime(Duration time) {
        consumerCrashTracker.advanceTime(time);
        if (time.compareTo(LeaseRenewalTerms.TOTAL_LEASE_MAX) < 0) {
            inheritedLeaseGraceMillis += time.toMillis();
            subscriptions.values().forEach(active -> active.subscription.leases.pushLeases.advanceTime(time));
        }
        List.copyOf(subscriptions.values()).forEach(ActiveSubscription::expireLeasesAfterClockAdvance);
    }

    /** Forgets the assignments of push consumers that have stopped polling. Call it every few seconds. */
    public void evictIdleAssignments() {
        subscriptions.values().forEach(active -> active.subscription.leases.lostDeliveries.evictIdleAssignments());
    }

    /** Keeps the backoff status current for operators even while no consumer polls. Call it every few seconds. */
    public void refreshBackoffs() {
        termStates.values().forEach(termState -> termState.backoff.isActive());
    }

    /** Returns the subscription's backoff status; empty if delivery is not slowed down. Thread-safe. */
    public Optional<FailingConsumerBackoff.BackoffStatus> backoff(GroupTopicKey key) {
        return Optional.ofNullable(termStates.get(key)).flatMap(termState -> termState.backoff.status());
    }

    /** Shortens the leases of messages recently sent to the client, which may have been lost with its connection. */
    public void onDisconnected(String clientId) {
        consumerCrashTracker.onDisconnected(clientId);
        for (ActiveSubscription active : List.copyOf(subscriptions.values())) {
            if (active.subscription.leases.pushLeases.shortenIfDisconnected(clientId, clock.millis())) {
                active.wake();
            }
        }
    }

    public Collection<ActiveSubscription> subscriptions() {
        return subscriptions.values();
    }

    /** Records a queue's new end offset, and delivers the new messages to long-polling requests. */
    public void onAppended(int topicId, int queueId, long maxOffset) {
        for (ActiveSubscription active : subscriptionsByTopicId.getOrDefault(topicId, Set.of())) {
            if (active.open) {
                active.advanceEndOffset(queueId, maxOffset);
                active.wake();
            } else {
                active.pendingEndOffsets.merge(queueId, maxOffset, Math::max);
            }
        }
    }

    public List<GroupTopicKey> keysOf(int topicId) {
        return subscriptionsByTopicId.getOrDefault(topicId, Set.of()).stream()
                .map(active -> active.key)
                .toList();
    }

    /** Returns the topics about which this term remembers anything, even if their subscriptions are closed. */
    public Set<Integer> topicIds() {
        Set<Integer> topicIds = new HashSet<>(subscriptionsByTopicId.keySet());
        termStates.keySet().forEach(key -> topicIds.add(key.topicId));
        return topicIds;
    }

    public void onTopicDeleted(int topicId) {
        termStates.keySet().removeIf(key -> key.topicId == topicId);
        Optional.ofNullable(subscriptionsByTopicId.remove(topicId))
                .orElse(Set.of())
                .forEach(active -> {
                    subscriptions.remove(active.key);
                    active.close();
                    active.onOpenCallbacks.forEach(Runnable::run);
                    active.waiters.forEach(WaitingRequest::onTopicDeleted);
                });
    }

    public boolean hasWaiters(String group) {
        return subscriptions.values().stream()
                .anyMatch(active -> active.key.group.equals(group) && !active.waiters.isEmpty());
    }

    public boolean hasWaiters(GroupTopicKey key) {
        ActiveSubscription active = subscriptions.get(key);
        return active != null && !active.waiters.isEmpty();
    }

    /** Discards a deleted consumer group's in-memory state. A later request reloads the replicated state. */
    public void onGroupDeleted(String group) {
        knownGroups.remove(group);
        termStates.keySet().removeIf(key -> key.group.equals(group));
        for (ActiveSubscription active : List.copyOf(subscriptions.values())) {
            if (active.key.group.equals(group)) {
                close(active);
            }
        }
    }

    /**
     * Suspends delivery of a topic to a consumer group, and discards its in-memory delivery state. New requests are
     * deferred until {@link #resume}. Requests that are already long-polling fail, and their clients retry them.
     *
     * @return false if delivery is already suspended
     */
    public boolean suspend(GroupTopicKey key) {
        if (suspendedRequests.putIfAbsent(key, new ArrayList<>()) != null) {
            return false;
        }
        Optional.ofNullable(subscriptions.get(key)).ifPresent(active -> {
            if (active.open) {
                active.termState.clockOffset = active.subscription.leases.clockOffset();
            }
            if (active.termState.deliveryTimesByLeaseNonce.isEmpty()) {
                active.termState.deliveryTimesByLeaseNonce.putAll(
                        active.subscription.leases.pushLeases.deliveryTimesByLeaseNonce());
            }
            close(active);
        });
        return true;
    }

    /** Returns whether delivery is suspended. All suspensions end when this replica loses its leadership. */
    public boolean isSuspended(GroupTopicKey key) {
        return suspendedRequests.containsKey(key);
    }

    /** Undoes {@link #suspend} and runs the deferred requests, which reload the replicated state. */
    public void resume(GroupTopicKey key) {
        Optional.ofNullable(suspendedRequests.remove(key)).ifPresent(held -> held.forEach(call -> call.onLeader.run()));
    }

    /**
     * Discards a consumer group's in-memory delivery state for a topic, so that later requests reload it with the
     * current topic settings and offsets. Those requests wait until the outstanding progress updates are committed.
     */
    public void reopen(GroupTopicKey key) {
        if (suspend(key)) {
            replicator.onCommit(outcome -> resumeAfterCommit(key, outcome));
        }
    }

    /**
     * Resumes delivery of a topic to a consumer group once its outstanding progress updates are committed. If the Raft
     * log was too busy to commit them, this method waits again. Resuming earlier would let a request load outdated
     * offsets.
     */
    public void resumeAfterCommit(GroupTopicKey key, CommandProposer.Outcome<?> outcome) {
        if (outcome.isBusy()) {
            replicator.onCommit(later -> resumeAfterCommit(key, later));
        } else {
            resume(key);
        }
    }

    private void close(ActiveSubscription active) {
        subscriptions.remove(active.key);
        subscriptionsByTopicId.computeIfPresent(active.key.topicId, (topicId, ofTopic) -> {
            ofTopic.remove(active);
            return ofTopic.isEmpty() ? null : ofTopic;
        });
        active.close();
        active.onOpenCallbacks.forEach(Runnable::run);
        active.waiters.forEach(WaitingRequest::notLeader);
    }

    private void awaitReadBarrier(long confirmed) {
        if (state != State.CONFIRMING || term != confirmed) {
            return;
        }
        readIndex(failure -> loop.execute(() -> {
            if (state != State.CONFIRMING || term != confirmed) {
                return;
            }
            if (failure.isEmpty()) {
                startServing();
            } else {
                // The leadership could not be confirmed. Retry until a quorum responds, or until this replica learns
                // that it is no longer the leader.
                loop.scheduleAt(loop.nanoTime() + READ_BARRIER_RETRY_NANOS, () -> awaitReadBarrier(confirmed));
            }
        }));
    }

    /** Confirms the leadership with a ReadIndex request. The listener gets the failure, if any, on any thread. */
    private void readIndex(Consumer<Optional<Throwable>> listener) {
        CompletableFuture<Long> _ = context.raft()
                .readIndex()
                .whenComplete((index, failure) -> listener.accept(Optional.ofNullable(failure)));
    }

    private void startServing() {
        log.info("serving consumers term={}", term);
        state = State.LEADING;
        startMonotonicMillis = consumerCrashTracker.monotonicMillis();
        inheritedLeaseGraceMillis = LeaseRenewalTerms.LEASE_DURATION.toMillis();
        List<DeferredRequest> waiting = List.copyOf(deferredRequests);
        deferredRequests.clear();
        waiting.forEach(call -> call.onLeader.run());
    }

    private void stopServing() {
        log.info("stopped serving consumers term={}", term);
        state = State.FOLLOWING;
        List<ActiveSubscription> closing = List.copyOf(subscriptions.values());
        closing.forEach(ActiveSubscription::close);
        responses.clear();
        List<DeferredRequest> waiting = new ArrayList<>(deferredRequests);
        suspendedRequests.values().forEach(waiting::addAll);
        suspendedRequests.clear();
        deferredRequests.clear();
        replicator.discardPending();
        subscriptions.clear();
        subscriptionsByTopicId.clear();
        termStates.clear();
        knownGroups.clear();
        waiting.forEach(call -> call.onNotLeader.run());
        closing.forEach(active -> {
            active.onOpenCallbacks.forEach(Runnable::run);
            active.waiters.forEach(WaitingRequest::notLeader);
        });
        onStoppedServing.run();
    }

    /**
     * Starts loading a consumer group's delivery state for a topic from the replicated state.
     *
     * @param known the topic's metadata as the request saw it; used only if the topic has been deleted since
     */
    private ActiveSubscription load(GroupTopicKey key, TopicView known) {
        TopicView topic = context.topics().topic(key.topicId).orElse(known);
        Map<Integer, QueueProgress> progress = groupTable.copyProgress(key.group, key.topicId);
        FilterScanScheduler filterScans = new FilterScanScheduler(context, key.group, topic);
        boolean hasStarted = progress.values().stream().anyMatch(QueueProgress::hasLeasingStart);
        if (deliverySettings.isFilterRetentionEnabled()
                && hasStarted
                && groupTable.retainedFilters(key.group, key.topicId).isEmpty()) {
            // Filters are stored only once some member of a consumer group uses one. This consumer group has read the
            // topic but has no stored filter, so its members must have subscribed to all messages.
            filterScans.onUnfilteredSubscription();
        }
        LeaseTable.ProgressJournal journal = (queue, change) -> {
            if (change instanceof ProgressChange.Acked) {
                replicator.enqueueUrgently(queue, change);
            } else {
                replicator.enqueue(queue, change);
            }
        };
        var attemptLimit = new GroupAttemptLimit(key.group, topic.name().startsWith(ResourceNames.DEAD_LETTER_PREFIX));
        SubscriptionTermState termState = termStates.computeIfAbsent(
                key,
                first -> new SubscriptionTermState(new FailingConsumerBackoff(
                        key.group,
                        topic.name(),
                        () -> deliverySettings.isBackoffEnabled(key.group),
                        consumerCrashTracker::monotonicMillis,
                        clock)));
        SubscriptionDispatcher subscription = new SubscriptionDispatcher(
                key.group,
                key.topicId,
                topic.queueCount(),
                topic.isFifo(),
                context.config(),
                context.memory(),
                journal,
                filterScans,
                attemptLimit,
                termState.backoff,
                consumerCrashTracker,
                new ExpiryEnvironment(key),
                topic.isPriority()
                        ? Optional.of(new PriorityOrder(
                                () -> groupTable.settings(key.group).effectivePriorityFactor()))
                        : Optional.empty());
        subscription.leases.setMinHandleNonce(groupTable.minValidHandleNonce(key.group));
        ActiveSubscription active = new ActiveSubscription(key, topic.name(), subscription, termState);
        attemptLimit.active = Optional.of(active);
        filterScans.attach(active);
        subscriptions.put(key, active);
        subscriptionsByTopicId
                .computeIfAbsent(key.topicId, id -> new LinkedHashSet<>())
                .add(active);
        boolean isFirstLatestRead = deliverySettings.startsAtLatest(key.group)
                && progress.values().stream().noneMatch(QueueProgress::hasConsumerPosition)
                // All messages of such a topic are later than the subscription.
                && !context.liveness().subscribedBeforeCreation(key.group, topic.name(), key.topicId);
        boolean latest = isFirstLatestRead && progress.values().stream().noneMatch(QueueProgress::fixesTopicStart);
        StartOffsetSource starts = isFirstLatestRead ? startOffsets : StartOffsetSource.NONE;
        long nowMillis = clock.millis();
        // Look up the queues' end offsets on a worker thread, because after a restart this reads from disk.
        context.workers().execute(() -> {
            List<QueueSnapshot> found = readQueues(topic, progress, latest);
            var _ = starts.earlierStarts(key.group, topic, nowMillis).thenAccept(earlier -> {
                Runnable open = () -> open(active, found, latest ? earlier : Map.of(), latest);
                loop.execute(hasStarted ? open : () -> filterScans.storeFirstFilters(active.earlyFilters, open));
            });
        });
        return active;
    }

    /** Dead-letters messages that reach a consumer group's attempt limit. Dead-letter topics have no limit. */
    private final class GroupAttemptLimit implements LeaseTable.AttemptLimit {

        private final String group;
        private final boolean isDeadLetterTopic;
        private Optional<ActiveSubscription> active = Optional.empty();

        GroupAttemptLimit(String group, boolean isDeadLetterTopic) {
            this.group = group;
            this.isDeadLetterTopic = isDeadLetterTopic;
        }

        @Override
        public OptionalInt attemptsMax() {
            return isDeadLetterTopic ? OptionalInt.empty() : deliverySettings.attemptsMax(group);
        }

        @Override
        public void onAttemptsExhausted(GroupQueueKey queue, long offset, Lease lease, String reason) {
            exhaustedListener.accept(active.orElseThrow(), queue, offset, lease, reason);
        }
    }

    private final class ExpiryEnvironment implements MessageExpiry.Environment {

        private final GroupTopicKey key;

        ExpiryEnvironment(GroupTopicKey key) {
            this.key = key;
        }

        @Override
        public boolean hasExpiringMessages() {
            return context.queueMessages().hasExpiringMessages(key.topicId);
        }

        @Override
        public long[] readDeadlines(int queueId, long offset, int count) {
            return context.queueMessages().deadlines(key.topicId, queueId, offset, count);
        }

        @Override
        public void awaitDownload(int queueId, FileNotCachedException miss) {
            Optional.ofNullable(subscriptions.get(key)).ifPresent(active -> active.awaitDownload(queueId, miss));
        }

        @Override
        public long nowMillis() {
            return clock.millis();
        }

        @Override
        public boolean discardsExpired() {
            return groupTable.settings(key.group).discardsExpired();
        }

        @Override
        public void deadLetterExpired(int queueId) {
            Optional.ofNullable(subscriptions.get(key)).ifPresent(active -> onExpiredReserved.accept(active, queueId));
        }

        @Override
        public void scheduleNextStep(Runnable action) {
            loop.scheduleAt(loop.nanoTime() + EXPIRY_STEP_NANOS, () -> {
                action.run();
                Optional.ofNullable(subscriptions.get(key)).ifPresent(ActiveSubscription::wake);
            });
        }
    }

    private record QueueSnapshot(
            int queueId, QueueProgress progress, long endOffset, long startOffset, boolean isBeyondEnd) {}

    private List<QueueSnapshot> readQueues(TopicView topic, Map<Integer, QueueProgress> progress, boolean latest) {
        List<QueueSnapshot> found = new ArrayList<>();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            long end = context.queueMessages().stableOffset(topic.topicId(), queueId);
            // Set the consumer group's start offset in this queue. An empty queue can be left out, except in two cases.
            // First, if the topic keeps unread messages, because it keeps them only for groups that have an offset.
            // Second, if the group starts at the latest message, because a future leader would choose a later offset
            // and skip messages.
            if (end > 0 || latest || progress.containsKey(queueId) || topic.whenFull() == FullLogPolicy.REFUSE) {
                QueueProgress known = progress.getOrDefault(queueId, new QueueProgress());
                boolean startsAtEnd = latest && !known.hasPosition();
                long start = startsAtEnd ? end : context.queueMessages().minOffset(topic.topicId(), queueId);
                // Do not start before an offset that the consumer group's pull consumers have committed.
                long position = known.hasStartOffset()
                        ? known.baseOffset()
                        : known.resumeOffset().orElse(0);
                boolean isBeyondEnd = position > context.queueMessages().maxOffset(topic.topicId(), queueId);
                found.add(new QueueSnapshot(
                        queueId,
                        known,
                        end,
                        isBeyondEnd ? end : Math.max(start, known.pullOffset().orElse(0)),
                        isBeyondEnd));
            }
        }
        if (found.isEmpty()) {
            // Retention and lag count only the consumer groups that have an offset in the topic.
            found.add(new QueueSnapshot(0, new QueueProgress(), 0, 0, false));
        }
        return found;
    }

    private void open(
            ActiveSubscription active, List<QueueSnapshot> found, Map<Integer, Long> earlierStarts, boolean latest) {
        if (active.closed) {
            return;
        }
        for (QueueSnapshot queue : found) {
            if (queue.isBeyondEnd) {
                // A client has committed an offset that the queue does not have. It would hide the next messages.
                var reset = new ProgressChange.OffsetReset(queue.startOffset, queue.progress.minValidReceiptNonce());
                reset.applyTo(queue.progress);
                context.replicator()
                        .enqueue(new GroupQueueKey(active.key.group, active.key.topicId, queue.queueId), reset);
            }
            long start = queue.progress.hasPosition()
                    ? queue.startOffset
                    : Math.min(queue.startOffset, earlierStarts.getOrDefault(queue.queueId, Long.MAX_VALUE));
            active.subscription.openQueue(queue.queueId, queue.progress, queue.endOffset, start);
        }
        if (latest) {
            openAfterStartOffsetsCommit(active);
        } else {
            onSubscriptionOpened(active);
        }
    }

    /** Waits for the commit, because the next leader could otherwise choose later offsets and skip messages. */
    private void openAfterStartOffsetsCommit(ActiveSubscription active) {
        replicator.onCommit(outcome -> {
            if (outcome.isDone()) {
                onSubscriptionOpened(active);
            } else if (outcome.isBusy()) {
                openAfterStartOffsetsCommit(active);
            } // Otherwise the leadership is ending, and there is nothing to open.
        });
    }

    private void onSubscriptionOpened(ActiveSubscription active) {
        if (active.closed) {
            return;
        }
        active.pendingEndOffsets.forEach(active::advanceEndOffset);
        active.pendingEndOffsets.clear();
        LeaseTable leases = active.subscription.leases;
        long nowMillis = clock.millis();
        long startMillis = nowMillis - (consumerCrashTracker.monotonicMillis() - startMonotonicMillis);
        leases.restoreClockOffset(active.termState.clockOffset, nowMillis);
        leases.shareLeases.releaseOrphans(shareHolders, active.key.group, nowMillis);
        leases.markInheritedLeasesMaybeUndelivered(startMillis);
        if (!active.termState.inheritedLeaseExpiriesAdjusted) {
            active.termState.inheritedLeaseExpiriesAdjusted = true;
            leases.pushLeases.adjustPreviousTermLeases(startMillis, startMillis + inheritedLeaseGraceMillis);
        }
        // Catch up on disconnections that happened while this delivery state was not in memory, for example during an
        // offset reset. Messages recently sent to those clients may be lost, so their leases are shortened.
        leases.autoRenewingClients().forEach(client -> leases.pushLeases.shortenIfDisconnected(client, clock.millis()));
        if (!active.termState.deliveryTimesByLeaseNonce.isEmpty()) {
            leases.pushLeases.restoreDeliveryNanos(active.termState.deliveryTimesByLeaseNonce);
            active.termState.deliveryTimesByLeaseNonce.clear();
        }
        active.open = true;
        leases.expire(clock.millis());
        List<Runnable> waiting = List.copyOf(active.onOpenCallbacks);
        active.onOpenCallbacks.clear();
        waiting.forEach(Runnable::run);
    }
}
