package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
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
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's in-memory consumer state for one Raft term, including changes that are not replicated yet. It has one
 * {@link SubscriptionDispatcher} for each consumer group and topic in use. It is built from the applied state once all
 * entries of earlier terms are applied, and discarded when the term ends. Runs on the event loop.
 */
public final class LeaderSubscriptions {

    private static final Logger log = LoggerFactory.getLogger(LeaderSubscriptions.class);
    private static final long BARRIER_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The polling interval for conditions whose change triggers no event. */
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** A long-polling request that waits for messages. */
    public interface WaitingRequest {

        /** Tries to serve the request, and returns true if it no longer waits. */
        boolean tryAgain();

        /** Fails the request, because this replica is no longer the leader. */
        void notLeader();

        /** Fails the request, because the topic was deleted. */
        void topicDeleted();
    }

    private enum State {
        FOLLOWING,
        /**
         * This replica is the leader, and waits until all entries of earlier terms are applied. It then enters
         * {@link #LEADING}. The end of the term leads back to {@link #FOLLOWING}.
         */
        CONFIRMING,
        LEADING
    }

    /** A request that is deferred until the leadership is confirmed or its subscription is resumed. */
    private record DeferredRequest(Runnable leading, Runnable notLeader) {}

    public record GroupTopicKey(String group, int topicId) {}

    /** Receives the messages whose last delivery attempt has failed. */
    public interface ExhaustedListener {
        void accept(ActiveSubscription room, GroupQueueKey queue, long offset, Lease lease, String reason);
    }

    /** A subscription with its long-polling requests and timers. */
    public final class ActiveSubscription {

        public final GroupTopicKey key;
        public final SubscriptionDispatcher subscription;
        private final String topicName;
        public final Deque<WaitingRequest> waiters = new ArrayDeque<>();
        private final Map<Integer, Long> advancedMeanwhile = new HashMap<>();
        private final List<Runnable> whenOpen = new ArrayList<>();
        private boolean open;
        private boolean closed;
        private boolean serving;
        private Optional<EventLoop.Timer> expiry = Optional.empty();
        private long expiryMillis = Long.MAX_VALUE;
        /**
         * The number of in-flight messages when the last warning about suspended delivery was logged; 0 before the
         * first.
         */
        private int fullAt;

        private long loggedNanos;
        private boolean retryScheduled;
        private final SubscriptionTermState history;
        public final FailingConsumerBackoff backoff;

        ActiveSubscription(
                GroupTopicKey key,
                String topicName,
                SubscriptionDispatcher subscription,
                SubscriptionTermState history) {
            this.history = history;
            this.backoff = history.backoff;
            this.key = key;
            this.topicName = topicName;
            this.subscription = subscription;
        }

        /**
         * Returns whether this state is obsolete, for example after the end of the term, a seek or the topic's
         * deletion.
         */
        public boolean closed() {
            return closed;
        }

        /** Serves the waiting requests while there are messages, and schedules a timer for the next lease expiry. */
        public void wake() {
            if (closed || !open || serving) {
                return;
            }
            serving = true;
            subscription.held.expire(clock.millis());
            while (!waiters.isEmpty()
                    && subscription.hasMessages()
                    && waiters.peekFirst().tryAgain()) {
                waiters.pollFirst();
            }
            if (subscription.isSelective() || backoff.isActive()) {
                // Try all waiting requests. A message that the first one cannot get, because of its filter or a
                // delivery restriction, may suit another.
                waiters.removeIf(WaitingRequest::tryAgain);
            }
            serving = false;
            scheduleExpiry();
        }

        /**
         * Calls {@link #wake} after a test has advanced the clock, and replaces the expiry timer, which would now fire
         * too late.
         */
        private void wakeAfterTimePassed() {
            expiry.ifPresent(EventLoop.Timer::cancel);
            expiryMillis = Long.MAX_VALUE;
            wake();
        }

        private void scheduleExpiry() {
            // A timer for lease expiry is needed in two cases: requests are waiting for messages, or an expiry could
            // end the last attempt and dead-letter a message.
            OptionalLong next = waiters.isEmpty() && !policies.limitsAttempts()
                    ? OptionalLong.empty()
                    : subscription.held.nextExpiryMillis();
            long nextMillis = next.orElse(Long.MAX_VALUE);
            if (nextMillis == expiryMillis) {
                return;
            }
            expiry.ifPresent(EventLoop.Timer::cancel);
            expiry = Optional.empty();
            expiryMillis = nextMillis;
            if (next.isPresent()) {
                long delayNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(0, nextMillis - clock.millis()));
                expiry = Optional.of(loop.at(loop.nanoTime() + delayNanos, () -> {
                    expiryMillis = Long.MAX_VALUE;
                    wake();
                }));
            }
        }

        /** Retries the waiting requests soon. No event signals the end of a pause or of a memory shortage. */
        public void retrySoon() {
            retryAfter(RECHECK_NANOS);
        }

        /**
         * Schedules a retry of the waiting requests while the group backs off. The retry runs when the next test
         * delivery is due, or sooner in case an operator changes the settings.
         */
        public void awaitTrial() {
            long nanos = TimeUnit.MILLISECONDS.toNanos(backoff.untilTrialMillis());
            retryAfter(nanos > 0 ? Math.min(nanos, RECHECK_NANOS) : RECHECK_NANOS);
        }

        private void retryAfter(long nanos) {
            if (!retryScheduled) {
                retryScheduled = true;
                loop.at(loop.nanoTime() + nanos, () -> {
                    retryScheduled = false;
                    wake();
                });
            }
        }

        /**
         * Logs why delivery is suspended. The warning repeats at most once a minute, and only after the number of
         * in-flight messages has dropped by a tenth.
         */
        public void logShortage(SubscriptionDispatcher.StallReason shortage) {
            boolean said = fullAt > 0
                    && (subscription.held.count() > fullAt - fullAt / 10
                            || loop.nanoTime() - loggedNanos < LOG_INTERVAL_NANOS);
            if (said) {
                return;
            }
            fullAt = Math.max(1, subscription.held.count());
            loggedNanos = loop.nanoTime();
            log.warn(
                    "delivery of new messages to a consumer group is suspended: {} group={} topic={} messages={}",
                    shortage.reason,
                    key.group,
                    topicName,
                    subscription.held.count());
        }

        private void advance(int queueId, long end) {
            subscription.advanced(queueId, end, id -> context.queueMessages().minOffset(key.topicId, id));
        }

        private void close() {
            closed = true;
            subscription.close();
            expiry.ifPresent(EventLoop.Timer::cancel);
        }
    }

    private final LeaseContext context;
    private final EventLoop loop;
    private final InstantSource clock;
    private final ConsumerGroupTable applied;
    private final ProgressReplicator proposer;
    private final DeliverySettingsResolver policies;
    private final ExhaustedListener deadLetters;

    private State state = State.FOLLOWING;
    private long term;
    private long beganMillis;
    /** The earliest time at which a renewable lease of an earlier leader can expire. */
    private long graceEndMillis;

    private long noncesGiven;
    private final List<DeferredRequest> whenLeading = new ArrayList<>();
    private Runnable onEnd = () -> {};
    private final ConsumerCrashTracker consumers;
    private final InFlightReceiveResponses responses = new InFlightReceiveResponses();
    private final Map<GroupTopicKey, ActiveSubscription> subscriptions = new LinkedHashMap<>();
    private final Map<Integer, Set<ActiveSubscription>> byTopic = new HashMap<>();
    /** Concurrent, because other threads read the backoff state. */
    private final Map<GroupTopicKey, SubscriptionTermState> histories = new ConcurrentHashMap<>();

    private final Set<String> knownGroups = new HashSet<>();
    /** The deferred requests of subscriptions that are suspended, for example during a seek. */
    private final Map<GroupTopicKey, List<DeferredRequest>> suspended = new HashMap<>();

    private Optional<CompletableFuture<Void>> confirmation = Optional.empty();

    public LeaderSubscriptions(LeaseContext context, ExhaustedListener deadLetters) {
        this.context = context;
        this.loop = context.loop();
        this.clock = context.clock();
        this.applied = context.applied();
        this.proposer = context.proposer();
        this.policies = context.policies();
        this.deadLetters = deadLetters;
        this.consumers = new ConsumerCrashTracker(loop, context.liveness()::closedCleanly);
    }

    /** Sets the listener that runs at the end of each term, after the subscriptions are closed. */
    public void onEnd(Runnable listener) {
        onEnd = listener;
    }

    public void leadership(LeadershipView.View view) {
        if (state != State.FOLLOWING && (!view.self() || view.term() != term)) {
            end();
        }
        if (state == State.FOLLOWING && view.self()) {
            state = State.CONFIRMING;
            term = view.term();
            consumers.startTerm(term);
            long confirmed = term;
            proposer.whenIdle(() -> barrier(confirmed));
        }
    }

    /**
     * Discards the in-memory state. If this replica is still the leader, it confirms its leadership with a quorum and
     * rebuilds the state.
     */
    public void restart(LeadershipView.View view) {
        if (state != State.FOLLOWING) {
            end();
            leadership(view);
        }
    }

    /** Runs {@link #whenLeading} on the event loop. Thread-safe. */
    public void executeAsLeader(Runnable action, Runnable notLeader) {
        loop.execute(() -> whenLeading(action, notLeader));
    }

    /**
     * Runs the action if this replica is the leader, and otherwise {@code notLeader}. Waits while the leadership is
     * unconfirmed.
     */
    public void whenLeading(Runnable action, Runnable notLeader) {
        switch (state) {
            case LEADING -> action.run();
            case FOLLOWING -> notLeader.run();
            case CONFIRMING -> whenLeading.add(new DeferredRequest(action, notLeader));
        }
    }

    /**
     * Returns a nonce that is unique in the broker group, because it contains the term and each term has one leader.
     */
    public long nextNonce() {
        return term << 32 | (++noncesGiven & 0xffff_ffffL);
    }

    /**
     * Returns a future that completes when a quorum round that begins after this call has confirmed the leadership. All
     * calls in one event loop iteration share a round.
     */
    public CompletableFuture<Void> confirmation() {
        if (confirmation.isEmpty()) {
            confirmation = Optional.of(new CompletableFuture<>());
        }
        return confirmation.get();
    }

    /** Starts the quorum round for {@link #confirmation}. Called at the end of each event loop iteration. */
    public void flush() {
        long confirmed = term;
        confirmation.ifPresent(waiting -> readIndex(failure -> {
            if (failure.isPresent()) {
                waiting.completeExceptionally(failure.get());
            } else if (context.leadership().view().term() != confirmed) {
                // This replica was re-elected in a later term, and has discarded the leases of the term in which the
                // request began.
                waiting.completeExceptionally(new RaftNode.NotLeaderException("its term is over"));
            } else {
                waiting.complete(null);
            }
        }));
        confirmation = Optional.empty();
    }

    /** Creates the consumer group in the background if it does not exist. */
    public void ensureGroup(String group) {
        if (knownGroups.add(group) && !applied.exists(group)) {
            proposer.createGroup(group);
        }
    }

    /** Runs the action once the subscription is open. Must be called only while this replica is the leader. */
    public void enter(String group, TopicView topic, Consumer<ActiveSubscription> action, Runnable notLeader) {
        GroupTopicKey key = new GroupTopicKey(group, topic.topicId());
        List<DeferredRequest> held = suspended.get(key);
        if (held != null) {
            held.add(new DeferredRequest(() -> enter(group, topic, action, notLeader), notLeader));
            return;
        }
        ActiveSubscription room = Optional.ofNullable(subscriptions.get(key)).orElseGet(() -> load(key, topic));
        if (room.open) {
            action.accept(room);
        } else {
            room.whenOpen.add(() -> {
                if (room.closed) {
                    notLeader.run();
                } else {
                    action.accept(room);
                }
            });
        }
    }

    /** Returns whether the subscription is loaded, as it is once a consumer of the group has polled the topic. */
    public boolean isLoaded(GroupTopicKey key) {
        return subscriptions.containsKey(key);
    }

    public ConsumerCrashTracker consumers() {
        return consumers;
    }

    /** Returns the responses in flight. Thread-safe. */
    public InFlightReceiveResponses responses() {
        return responses;
    }

    /**
     * Marks push consumers' leases as confirmed once they are so old that a lost response would have been noticed. Call
     * it every few seconds.
     */
    public void confirmOldLeases() {
        subscriptions.values().forEach(room -> room.subscription.held.pushLeases.confirmOld());
        histories.forEach((key, history) -> {
            if (!history.deliveryNanos.isEmpty() && !suspended.containsKey(key) && !subscriptions.containsKey(key)) {
                openToConfirm(key, history);
            }
        });
    }

    /**
     * Loads a closed subscription so that its leases can be marked as confirmed, which happens only in open
     * subscriptions. A busy consumer may not poll, and thereby reopen it, in time.
     */
    private void openToConfirm(GroupTopicKey key, SubscriptionTermState history) {
        boolean hasLeases = applied.copyOf(key.group, key.topicId).values().stream()
                .anyMatch(queue -> !queue.leases().isEmpty());
        context.topics()
                .topic(key.topicId)
                .filter(topic -> hasLeases)
                .ifPresentOrElse(topic -> load(key, topic), history.deliveryNanos::clear);
    }

    /** Skips time in an application's test. The clock must have been advanced already. */
    public void skipTime(Duration time) {
        consumers.skipTime(time);
        if (time.compareTo(LeaseRenewalTerms.TOTAL_MAX) < 0) {
            graceEndMillis += time.toMillis();
            subscriptions.values().forEach(room -> room.subscription.held.pushLeases.skipTime(time));
        }
        List.copyOf(subscriptions.values()).forEach(ActiveSubscription::wakeAfterTimePassed);
    }

    /**
     * Refreshes the backoff states, so that operators see current values while no consumer polls. Call it every few
     * seconds.
     */
    public void refreshBackoffs() {
        histories.values().forEach(history -> history.backoff.isActive());
    }

    /** Returns the subscription's backoff; empty unless all its messages fail. Thread-safe. */
    public Optional<FailingConsumerBackoff.BackoffStatus> backoff(GroupTopicKey key) {
        return Optional.ofNullable(histories.get(key)).flatMap(history -> history.backoff.status());
    }

    /**
     * Shortens a client's recent (unconfirmed) leases after one of its connections has ended, because the responses
     * with those messages may have been lost.
     */
    public void disconnected(String clientId) {
        consumers.left(clientId);
        for (ActiveSubscription room : List.copyOf(subscriptions.values())) {
            if (room.subscription.held.pushLeases.shortenIfDisconnected(clientId, clock.millis())) {
                room.wake();
            }
        }
    }

    public Collection<ActiveSubscription> subscriptions() {
        return subscriptions.values();
    }

    /** Serves the topic's waiting requests after new messages were applied. */
    public void advanced(int topicId, int queueId, long maxOffset) {
        for (ActiveSubscription room : byTopic.getOrDefault(topicId, Set.of())) {
            if (room.open) {
                room.advance(queueId, maxOffset);
                room.wake();
            } else {
                room.advancedMeanwhile.merge(queueId, maxOffset, Math::max);
            }
        }
    }

    public List<GroupTopicKey> keysOf(int topicId) {
        return byTopic.getOrDefault(topicId, Set.of()).stream()
                .map(room -> room.key)
                .toList();
    }

    public void topicDeleted(int topicId) {
        histories.keySet().removeIf(key -> key.topicId == topicId);
        Optional.ofNullable(byTopic.remove(topicId)).orElse(Set.of()).forEach(room -> {
            subscriptions.remove(room.key);
            room.close();
            room.whenOpen.forEach(Runnable::run);
            room.waiters.forEach(WaitingRequest::topicDeleted);
        });
    }

    public boolean isWaitedFor(String group) {
        return subscriptions.values().stream()
                .anyMatch(room -> room.key.group.equals(group) && !room.waiters.isEmpty());
    }

    public boolean isWaitedFor(GroupTopicKey key) {
        ActiveSubscription room = subscriptions.get(key);
        return room != null && !room.waiters.isEmpty();
    }

    /** Discards the group's in-memory state. Later requests load the applied state. */
    public void groupDeleted(String group) {
        knownGroups.remove(group);
        histories.keySet().removeIf(key -> key.group.equals(group));
        for (ActiveSubscription room : List.copyOf(subscriptions.values())) {
            if (room.key.group.equals(group)) {
                close(room);
            }
        }
    }

    /**
     * Closes the subscription and defers new requests until {@link #resume}. Waiting requests fail, and clients retry
     * them.
     *
     * @return false if the subscription is already suspended
     */
    public boolean suspend(GroupTopicKey key) {
        if (suspended.putIfAbsent(key, new ArrayList<>()) != null) {
            return false;
        }
        Optional.ofNullable(subscriptions.get(key)).ifPresent(room -> {
            if (room.history.deliveryNanos.isEmpty()) {
                room.history.deliveryNanos.putAll(room.subscription.held.pushLeases.deliveryNanos());
            }
            close(room);
        });
        return true;
    }

    /** Returns whether the subscription is suspended. The end of the term ends a suspension. */
    public boolean isSuspended(GroupTopicKey key) {
        return suspended.containsKey(key);
    }

    /** Ends a suspension. The deferred requests load the applied state. */
    public void resume(GroupTopicKey key) {
        Optional.ofNullable(suspended.remove(key)).ifPresent(held -> held.forEach(call -> call.leading.run()));
    }

    /**
     * Reloads the subscription once its pending changes are committed, so that later requests see the current topic and
     * offsets.
     */
    public void reopen(GroupTopicKey key) {
        if (suspend(key)) {
            proposer.onCommit(outcome -> resumeOnceStored(key, outcome));
        }
    }

    /** Resumes once the pending changes are committed. A request that ran earlier would load the old state. */
    public void resumeOnceStored(GroupTopicKey key, CommandProposer.Outcome<?> outcome) {
        if (outcome.isBusy()) {
            proposer.onCommit(later -> resumeOnceStored(key, later));
        } else {
            resume(key);
        }
    }

    private void close(ActiveSubscription room) {
        subscriptions.remove(room.key);
        byTopic.getOrDefault(room.key.topicId, new HashSet<>()).remove(room);
        room.close();
        room.whenOpen.forEach(Runnable::run);
        room.waiters.forEach(WaitingRequest::notLeader);
    }

    private void barrier(long confirmed) {
        if (state != State.CONFIRMING || term != confirmed) {
            return;
        }
        readIndex(failure -> loop.execute(() -> {
            if (state != State.CONFIRMING || term != confirmed) {
                return;
            }
            if (failure.isEmpty()) {
                begin();
            } else {
                // Retry until the quorum is back, or until leadership() reports the end of the term.
                loop.at(loop.nanoTime() + BARRIER_RETRY_NANOS, () -> barrier(confirmed));
            }
        }));
    }

    /** @param listener receives the failure, or empty on success; called on any thread */
    private void readIndex(Consumer<Optional<Throwable>> listener) {
        CompletableFuture<Long> unused = context.raft()
                .readIndex()
                .whenComplete((index, failure) -> listener.accept(Optional.ofNullable(failure)));
    }

    private void begin() {
        log.info("serving consumers term={}", term);
        state = State.LEADING;
        beganMillis = clock.millis();
        graceEndMillis = beganMillis + LeaseRenewalTerms.LEASE.toMillis();
        List<DeferredRequest> waiting = List.copyOf(whenLeading);
        whenLeading.clear();
        waiting.forEach(call -> call.leading.run());
    }

    private void end() {
        log.info("stopped serving consumers term={}", term);
        state = State.FOLLOWING;
        List<ActiveSubscription> closing = List.copyOf(subscriptions.values());
        closing.forEach(ActiveSubscription::close);
        responses.clear();
        List<DeferredRequest> waiting = new ArrayList<>(whenLeading);
        suspended.values().forEach(waiting::addAll);
        suspended.clear();
        whenLeading.clear();
        proposer.abandon();
        subscriptions.clear();
        byTopic.clear();
        histories.clear();
        knownGroups.clear();
        waiting.forEach(call -> call.notLeader.run());
        closing.forEach(room -> {
            room.whenOpen.forEach(Runnable::run);
            room.waiters.forEach(WaitingRequest::notLeader);
        });
        onEnd.run();
    }

    /** @param known the topic as the request saw it, which may have changed since */
    private ActiveSubscription load(GroupTopicKey key, TopicView known) {
        TopicView topic = context.topics().topic(key.topicId).orElse(known);
        Map<Integer, QueueProgress> progress = applied.copyOf(key.group, key.topicId);
        FilterScanScheduler filterLooks = new FilterScanScheduler(context, key.group, topic);
        if (policies.filtersAreKept()
                && progress.values().stream().anyMatch(QueueProgress::opened)
                && applied.keptFilters(key.group, key.topicId).isEmpty()) {
            // The group has read the topic and has no stored filter, so its consumers must have accepted all messages.
            filterLooks.askedForAll();
        }
        LeaseTable.ProgressJournal journal = (queue, change) -> {
            if (change instanceof ProgressChange.Acked) {
                proposer.now(queue, change);
            } else {
                proposer.later(queue, change);
            }
        };
        var ends = new GroupAttemptLimit(key.group, topic.name().startsWith(ResourceNames.DEAD_LETTER_PREFIX));
        SubscriptionTermState history = histories.computeIfAbsent(
                key,
                first -> new SubscriptionTermState(new FailingConsumerBackoff(
                        key.group, topic.name(), () -> policies.backsOff(key.group), consumers::steadyMillis, clock)));
        SubscriptionDispatcher subscription = new SubscriptionDispatcher(
                key.group,
                key.topicId,
                topic.queueCount(),
                topic.isFifo(),
                context.config(),
                context.memory(),
                journal,
                filterLooks,
                ends,
                history.backoff,
                consumers);
        subscription.held.handlesFrom(applied.handlesFrom(key.group));
        ActiveSubscription room = new ActiveSubscription(key, topic.name(), subscription, history);
        ends.room = Optional.of(room);
        filterLooks.attach(room);
        subscriptions.put(key, room);
        byTopic.computeIfAbsent(key.topicId, id -> new LinkedHashSet<>()).add(room);
        boolean latest = progress.isEmpty() && policies.startsAtLatest(key.group);
        // Use a worker, because after a restart the end of each queue is read from the store.
        context.workers().execute(() -> {
            List<QueueSnapshot> found = readQueues(topic, progress, latest);
            loop.execute(() -> open(room, found, latest));
        });
        return room;
    }

    /** Applies the group's attempt limit. Messages in a dead-letter queue have no limit. */
    private final class GroupAttemptLimit implements LeaseTable.AttemptLimit {

        private final String group;
        private final boolean ofLetters;
        private Optional<ActiveSubscription> room = Optional.empty();

        GroupAttemptLimit(String group, boolean ofLetters) {
            this.group = group;
            this.ofLetters = ofLetters;
        }

        @Override
        public boolean isLast(int attempt) {
            return !ofLetters && policies.isLast(group, attempt);
        }

        @Override
        public void failed(GroupQueueKey queue, long offset, Lease lease, String reason) {
            deadLetters.accept(room.orElseThrow(), queue, offset, lease, reason);
        }
    }

    private record QueueSnapshot(int queueId, QueueProgress progress, long end, long start) {}

    private List<QueueSnapshot> readQueues(TopicView topic, Map<Integer, QueueProgress> progress, boolean latest) {
        List<QueueSnapshot> found = new ArrayList<>();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            long end = context.queueMessages().maxOffset(topic.topicId(), queueId);
            // An empty queue also needs a start offset in two cases. A topic that retains unread messages does so only
            // for groups with an offset. A group that starts at the latest message would otherwise be started at a
            // later offset by the next leader.
            if (end > 0 || latest || progress.containsKey(queueId) || topic.whenFull() == FullLogPolicy.REFUSE) {
                long start = latest ? end : context.queueMessages().minOffset(topic.topicId(), queueId);
                QueueProgress known = progress.getOrDefault(queueId, new QueueProgress());
                // Start no earlier than the offset that pull consumers have committed.
                found.add(new QueueSnapshot(
                        queueId, known, end, Math.max(start, known.pullOffset().orElse(0))));
            }
        }
        return found;
    }

    private void open(ActiveSubscription room, List<QueueSnapshot> found, boolean latest) {
        if (room.closed) {
            return;
        }
        found.forEach(queue -> room.subscription.open(queue.queueId, queue.progress, queue.end, queue.start));
        if (latest) {
            openOnceStored(room);
        } else {
            opened(room);
        }
    }

    /**
     * Opens the subscription once its start offsets are committed. Otherwise the next leader could start the group
     * later.
     */
    private void openOnceStored(ActiveSubscription room) {
        proposer.onCommit(outcome -> {
            if (outcome.isDone()) {
                opened(room);
            } else if (outcome.isBusy()) {
                openOnceStored(room);
            } // Any other outcome means that the term is ending, which closes the subscription.
        });
    }

    private void opened(ActiveSubscription room) {
        if (room.closed) {
            return;
        }
        room.advancedMeanwhile.forEach(room::advance);
        room.advancedMeanwhile.clear();
        LeaseTable held = room.subscription.held;
        held.doubtEarlierLeaders(beganMillis);
        if (!room.history.takenOver) {
            room.history.takenOver = true;
            held.pushLeases.takeOver(beganMillis, graceEndMillis);
        }
        // A connection may have ended while the subscription was closed, after a seek for example.
        held.autoRenewingClients().forEach(client -> held.pushLeases.shortenIfDisconnected(client, clock.millis()));
        if (!room.history.deliveryNanos.isEmpty()) {
            held.pushLeases.restoreDeliveryNanos(room.history.deliveryNanos);
            room.history.deliveryNanos.clear();
        }
        room.open = true;
        held.expire(clock.millis());
        List<Runnable> waiting = List.copyOf(room.whenOpen);
        room.whenOpen.clear();
        waiting.forEach(Runnable::run);
    }
}
