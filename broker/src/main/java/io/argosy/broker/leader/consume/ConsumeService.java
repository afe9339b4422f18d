package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ConsumerOffsetApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.PullByOffsetApi;
import io.argosy.broker.api.ReceiveAndAckApi;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.deadletter.DeadLetterLister;
import io.argosy.broker.leader.deadletter.DeadLetterMover;
import io.argosy.broker.leader.deadletter.DeadLetterOperations;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterPage;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterRef;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.MoveResult;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveResult;
import io.argosy.broker.leader.deadletter.ExpiredMessageMover;
import io.argosy.broker.leader.deadletter.ManualDeadLetterMove;
import io.argosy.broker.leader.deadletter.RedriveJob;
import io.argosy.broker.leader.deadletter.RetentionDeadLetterJob;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.DeliverySettingsResolver;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.FailingConsumerBackoff;
import io.argosy.broker.leader.leases.FilterScanner;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.leases.OfflineFilterBacklog;
import io.argosy.broker.leader.leases.OfflineFilterBacklogCounter;
import io.argosy.broker.leader.leases.ProgressReplicator;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.leader.publish.AtomicAckClaimer;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.leader.session.ClientLiveness;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.group.DeleteTopicProgress;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.RaftNode;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.route.HandleBrokerGroupParser;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/**
 * Assembles the leader's APIs for consumers, and implements operator commands on consumer groups, such as offset
 * resets. A single event loop thread owns the leader's in-memory delivery state. Worker threads load and encode
 * messages.
 */
public final class ConsumeService implements AutoCloseable, DeadLetterOperations {

    private static final long MAINTENANCE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * The dependencies of {@link ConsumeService}.
     *
     * @param brokerGroup the name of this broker group
     * @param workers a small thread pool for encoding messages and for tasks that may block on the state store
     * @param responseBudget the limit on memory held by responses, shared with all other client reads
     * @param memory the limit on memory for tracking in-flight messages and backlogs while this replica is the leader
     * @param features whether the feature level includes a feature
     * @param dlqRetention the retention period of dead-letter topics
     */
    public record Dependencies(
            RaftNode raft,
            CommandProposer proposer,
            LeadershipView leadership,
            TopicCatalog topics,
            TopicAccessChecker topicAccess,
            ConsumerGroupTable groupTable,
            ClientLiveness liveness,
            String brokerGroup,
            Executor workers,
            ByteBudget responseBudget,
            LeaderMemoryBudget memory,
            Predicate<Feature> features,
            Duration dlqRetention,
            InstantSource clock) {}

    private final Dependencies dependencies;
    private final int brokerGroup;

    private final EventLoop loop;
    private final ProgressReplicator replicator;
    private final LeaderSubscriptions term;
    private final DeliveryLeadershipCheck leadershipCheck;
    private final ReceiveAndAckService receiveService;
    private final DeadLetterMover deadLetters;
    private final ExpiredMessageMover expiredMessages;
    private final PullService pulls;
    private final StartOffsetResolver startOffsetResolver = new StartOffsetResolver(this);
    private final RecreatedTopicOffsetGuard offsetGuard = new RecreatedTopicOffsetGuard();
    private volatile Optional<RestoredOffsetGuard> restoreGuard = Optional.empty();

    private final DeliverySettingsResolver deliverySettings;
    private final LeaseContext leases;
    /** Whether any consumer has requested messages yet. Until then, the event loop is not notified of new messages. */
    private volatile boolean hasHadConsumers;

    private volatile BiPredicate<String, String> readViaRemoting = (group, topic) -> false;

    private volatile RemotingPullCoordinator remotingPullCoordinator = RemotingPullCoordinator.NONE;
    private volatile CoordinatedGroups kafkaGroups = CoordinatedGroups.NONE;

    private volatile Function<String, List<TopicQueues>> otherBrokerGroupQueuesLookup = topic -> List.of();

    /** Limits the number of waiting long-poll requests. It counts requests, not bytes. */
    private final ByteBudget longPollSlots;

    /**
     * Returns the name under which a consumer is recorded as the holder of the messages that it receives. The name is
     * the user plus the client ID. The user is omitted while the cluster's feature level does not support it.
     */
    String leaseHolder(Caller caller) {
        return isOn(Feature.USER_SCOPED_CLIENTS) ? caller.uniqueClientKey() : caller.clientId();
    }

    boolean isOn(Feature feature) {
        return dependencies.features().test(feature);
    }

    ConsumeService(Dependencies dependencies, ConsumeConfig config, QueueMessageSource queueMessages, EventLoop loop) {
        this.dependencies = dependencies;
        this.brokerGroup = HandleBrokerGroupParser.groupHash(dependencies.brokerGroup());

        this.longPollSlots = new ByteBudget(config.longPollsMax(), 0);

        this.loop = loop;
        this.replicator = new ProgressReplicator(dependencies.proposer(), loop, dependencies.clock());
        this.deliverySettings = new DeliverySettingsResolver(
                dependencies.groupTable(),
                () -> isOn(Feature.DELIVERY_ATTEMPTS),
                () -> isOn(Feature.RETAINED_FILTERS),
                () -> isOn(Feature.CONSUMER_BACKOFF),
                () -> isOn(Feature.ACK_TIMEOUT));

        this.leases = new LeaseContext(
                dependencies.raft(),
                dependencies.leadership(),
                config,
                dependencies.memory(),
                replicator,
                loop,
                dependencies.workers(),
                dependencies.clock(),
                queueMessages,
                new FilterScanner(queueMessages, dependencies.workers()),
                deliverySettings,
                dependencies.groupTable(),
                dependencies.topics(),
                dependencies.proposer(),
                dependencies.liveness(),
                dependencies.topicAccess().logWrites());
        this.term = new LeaderSubscriptions(leases, this::onAttemptsExhausted);
        this.deadLetters = new DeadLetterMover(leases, term, dependencies.dlqRetention());

        this.pulls = new PullService(this);
        this.leadershipCheck =
                new DeliveryLeadershipCheck(dependencies.proposer().proposals(), term, loop);
        this.receiveService = new ReceiveAndAckService(this, new MissingTopicWaiters(this));
        this.expiredMessages = new ExpiredMessageMover(deadLetters);
        term.setExpiredListener(expiredMessages::add);
        term.setStoppedServingListener(pulls::onTermEnded);
        LeadershipView leadership = dependencies.leadership();
        replicator.onCommitUncertain(() -> term.discardAndReloadState(leadership.view()));
        loop.onIterationEnd(() -> {
            term.sendBatchedReadIndexRequest();
            replicator.flush();
        });
        leadership.onChange(() -> loop.execute(() -> {
            term.onLeadershipChanged(leadership.view());
            kafkaGroups.syncLeadership();
        }));
        dependencies.liveness().onDeparted(clientId -> loop.execute(() -> releaseLeases(clientId)));
        dependencies.liveness().onDisconnected(clientId -> loop.execute(() -> term.onDisconnected(clientId)));
        dependencies.topics().onChange(change -> {
            if (change instanceof TopicCatalog.Change.Deleted) {
                loop.execute(this::dropDeletedTopics);
            } else if (change instanceof TopicCatalog.Change.Altered altered) {
                term.executeAsLeader(
                        () -> term.keysOf(altered.topic().topicId()).forEach(term::reopen), () -> {});
            }
        });
        loop.execute(() -> {
            term.onLeadershipChanged(leadership.view());
            runPeriodicMaintenance();
        });
    }

    /**
     * Creates the service and starts its event loop. Call this before the first Raft log entry is applied, so that the
     * service is notified of every new message.
     *
     * @param loop an event loop that is not started yet; {@link #close} closes it
     */
    public static ConsumeService start(
            Dependencies dependencies, ConsumeConfig config, QueueIndex index, QueueReader reader, EventLoop loop) {
        ConsumeService consumeService =
                new ConsumeService(dependencies, config, QueueMessageSource.of(index, reader), loop);
        index.addAppendListener(consumeService::onAppended);
        loop.start();
        return consumeService;
    }

    /** Stops the event loop. Pending requests get no response. */
    @Override
    public void close() {
        loop.close();
    }

    /**
     * Simulates the passing of time in an application's test, so that unacknowledged messages become due for
     * redelivery. Moving the wall clock is not enough, because the broker compensates for clock jumps. Thread-safe.
     *
     * @param moveClock advances the wall clock; runs on the event loop, so that the clock and the redelivery times
     *     change atomically
     */
    public CompletableFuture<Void> advanceTime(Duration time, Runnable moveClock) {
        return CompletableFuture.runAsync(
                () -> {
                    moveClock.run();
                    term.advanceTime(time);
                },
                loop::execute);
    }

    /** Keeps expired and failed messages until their dead-letter queue has space for the copies. */
    public void setDeadLetterWriteGate(WriteGate gate) {
        deadLetters.setGate(gate);
    }

    /** Sets the function that returns a topic's queues in the other broker groups. */
    public void setOtherBrokerGroupQueuesLookup(Function<String, List<TopicQueues>> placements) {
        otherBrokerGroupQueuesLookup = placements;
    }

    List<TopicQueues> queuesInOtherBrokerGroups(String topic) {
        return otherBrokerGroupQueuesLookup.apply(topic);
    }

    /**
     * Sets the predicate that tells whether a consumer group is reading a topic through remoting, RocketMQ's older TCP
     * protocol. If so, the group's members that use other protocols receive nothing from that topic.
     */
    public void setReadViaRemotingPredicate(BiPredicate<String, String> check) {
        readViaRemoting = check;
    }

    /** Sets the coordinator that is consulted on each pull and offset commit of a remoting consumer. */
    public void setPullCoordinator(RemotingPullCoordinator consumers) {
        remotingPullCoordinator = consumers;
    }

    RemotingPullCoordinator remotingPullCoordinator() {
        return remotingPullCoordinator;
    }

    public void setKafkaGroups(CoordinatedGroups coordinator) {
        kafkaGroups = coordinator;
    }

    /** Rejects a consumer of another protocol while Kafka members of its consumer group read the topic. Thread-safe. */
    public void requireNoKafkaMembers(Caller caller, String group, String topic) {
        if (kafkaGroups.isConsuming(group, topic)) {
            throw dependencies
                    .topicAccess()
                    .revokedPermission(caller, topic, group)
                    .orElseGet(() -> new BrokerError(
                            ErrorCode.FORBIDDEN,
                            "consumer group " + group + " reads topic " + topic
                                    + " with Kafka consumers: stop them first, or use another consumer group"));
        }
    }

    boolean isReadViaRemoting(String group, String topic) {
        return readViaRemoting.test(group, topic);
    }

    /**
     * Stores a consumer group's start offsets in these topics now, instead of at its first poll. Affects only a
     * consumer group that starts at the latest message and has no offsets yet. Thread-safe.
     *
     * <p>A RocketMQ SimpleConsumer polls the cluster's broker groups one at a time, so its first poll may arrive here
     * late. Without this call, it would miss the messages that were stored before that poll.
     */
    public void storeStartOffsets(String group, Set<String> topics) {
        if (!deliverySettings.startsAtLatest(group)) {
            return;
        }
        for (String name : topics) {
            dependencies
                    .topics()
                    .topic(name)
                    .filter(topic -> !dependencies.groupTable().hasPosition(group, topic.topicId())
                            && !kafkaGroups.isConsuming(group, name))
                    .ifPresent(topic -> {
                        hasHadConsumers = true;
                        term.executeAsLeader(
                                () -> term.withSubscription(group, topic, subscription -> {}, () -> {}), () -> {});
                    });
        }
    }

    /**
     * Records that a consumer that reads by offset has subscribed to the topic. If the topic does not exist yet, the
     * consumer group will later start at its first message. Thread-safe.
     */
    public void onSubscribed(String group, String topic) {
        startOffsetResolver.onSubscribed(group, topic);
    }

    public RecreatedTopicOffsetGuard offsetGuard() {
        return offsetGuard;
    }

    /** Call it before the first request. */
    public void setRestoreGuard(RestoredOffsetGuard guard) {
        restoreGuard = Optional.of(guard);
    }

    Optional<RestoredOffsetGuard> restoreGuard() {
        return restoreGuard;
    }

    StartOffsetResolver startOffsetResolver() {
        return startOffsetResolver;
    }

    /** Creates the consumer group if necessary, and then runs the action or fails the request. Thread-safe. */
    public void ensureGroupThenRun(String group, PendingRequest completion, Runnable action) {
        if (dependencies.groupTable().exists(group)) {
            action.run();
            return;
        }
        runOnLeaderLoop(completion, () -> {
            if (!rejectIfOverloaded(completion)) {
                term.ensureGroup(group);
                runAfterProgressCommitted(completion, action);
            }
        });
    }

    /** Runs the action on the event loop, or fails the request if this replica is not the leader. Thread-safe. */
    void runOnLeaderLoop(PendingRequest completion, Runnable action) {
        term.executeAsLeader(action, completion::notLeader);
    }

    /** Runs the action on a worker after a leadership confirmation that concurrent requests share. Thread-safe. */
    void runAfterLeadershipConfirmed(PendingRequest completion, Runnable action) {
        runOnLeaderLoop(completion, () -> {
            CompletableFuture<Void> unused = term.leadershipConfirmation()
                    .thenRunAsync(action, dependencies.workers())
                    .whenComplete((done, failure) -> {
                        if (failure != null) {
                            completion.notLeader();
                        }
                    });
        });
    }

    /** Runs the action once all progress changes proposed so far are committed, or else fails the request. */
    void runAfterProgressCommitted(PendingRequest completion, Runnable action) {
        replicator.onCommit(outcome -> {
            if (outcome.isDone()) {
                action.run();
            } else if (outcome instanceof CommandProposer.Outcome.NotLeader) {
                completion.notLeader();
            } else {
                completion.reject(ErrorCode.HA_NOT_AVAILABLE, "the log accepts no entries now; retry the request");
            }
        });
    }

    public ReceiveAndAckApi leases() {
        return receiveService;
    }

    public PullByOffsetApi pulls() {
        return pulls;
    }

    public ConsumerOffsetApi offsets() {
        return new OffsetService(this);
    }

    /** Returns the service that prevents the redelivery of messages while an atomic send acknowledges them. */
    public AtomicAckClaimer ackClaimer() {
        AtomicSendLeaseExtender claims = new AtomicSendLeaseExtender(this);
        return (inputs, context, callback) -> {
            hasHadConsumers = true;
            claims.claim(inputs, context, callback);
        };
    }

    /** How an operator changes the offset of a consumer group. */
    public enum ResetMode {
        /** Moves to the new offset, and forgets which messages are in flight or individually acknowledged. */
        SEEK,
        /** Skips the messages before the new offset. Later messages stay in flight or acknowledged. */
        SKIP
    }

    /**
     * Deletes a consumer group and its offsets, after the group's outstanding progress updates are committed. The
     * deletion is rejected while a consumer of the group is long polling. Thread-safe.
     */
    public void deleteGroup(String group, Consumer<Outcome<?>> callback) {
        deleteGroup(group, 0, callback);
    }

    /** @param untilMillis the time until which the deletion can be undone; 0 if it is permanent */
    public void deleteGroup(String group, long untilMillis, Consumer<Outcome<?>> callback) {
        deleteOrRestoreGroup(group, nonce -> new DeleteConsumerGroup(nowMillis(), group, nonce, untilMillis), callback);
    }

    /**
     * Restores a deleted consumer group under the given name. Like {@link #deleteGroup}, this is rejected while a
     * consumer is long polling under that name. A successful outcome carries an {@link UndoWindow.Result}. Thread-safe.
     */
    public void undeleteGroup(int groupId, String name, UndoWindow.Action step, Consumer<Outcome<?>> callback) {
        long now = nowMillis();
        deleteOrRestoreGroup(
                name,
                nonce -> RestoreOrPurgeDeleted.ofGroup(
                        now, groupId, step, now + UndoWindow.UNDELETE_PERIOD.toMillis(), nonce, name),
                callback);
    }

    /**
     * Deletes a consumer group, or undoes its deletion. Discards the group's in-memory state, and then proposes the
     * command to the Raft log.
     *
     * @param command builds the log command, given a new lease ID (the increasing number that is embedded in receipt
     *     handles)
     */
    private void deleteOrRestoreGroup(String group, LongFunction<Command> command, Consumer<Outcome<?>> callback) {
        runAsLeader(callback, () -> {
            if (term.hasWaiters(group) || kafkaGroups.isInUse(group)) {
                callback.accept(retryLater("a consumer of group " + group + " is waiting for messages: stop it first"));
                return;
            }
            term.onGroupDeleted(group);
            replicator.onCommit(outcome -> {
                if (outcome.isDone()) {
                    proposeGroupDeleteOrRestore(group, command.apply(term.nextUniqueLeaseNonce()), callback);
                } else {
                    callback.accept(outcome);
                }
            });
        });
    }

    /** Runs an operator's command on the event loop if this replica is the leader, and otherwise fails it. */
    private void runAsLeader(Consumer<Outcome<?>> callback, Runnable command) {
        term.executeAsLeader(command, () -> callback.accept(ProgressReplicator.NOT_LEADER));
    }

    private static Outcome<?> retryLater(String reason) {
        return new Outcome.Rejected<>(BrokerError.retryLater(reason));
    }

    /**
     * Deletes a consumer group's offsets in a topic, after the group's outstanding progress updates are committed. The
     * deletion is rejected while a consumer of the group is long polling the topic. Thread-safe.
     */
    public void deleteOffsets(String group, int topicId, Consumer<Outcome<?>> callback) {
        deleteOffsets(
                new GroupTopicKey(group, topicId), new DeleteTopicProgress(nowMillis(), group, topicId), callback);
    }

    /** Like {@link #deleteOffsets}, but only hides the offsets of some queues from Kafka consumers. Thread-safe. */
    public void deleteKafkaOffsets(
            String group, int topicId, List<GroupQueueKey> queues, Consumer<Outcome<?>> callback) {
        var changes = queues.stream()
                .map(queue -> new UpdateConsumerProgress.QueueChange(queue, CommittedOffset.DELETED))
                .toList();
        deleteOffsets(
                new GroupTopicKey(group, topicId),
                new UpdateConsumerProgress(nowMillis(), List.of(group), changes),
                callback);
    }

    private void deleteOffsets(GroupTopicKey key, Command command, Consumer<Outcome<?>> callback) {
        String group = key.group();
        runAsLeader(callback, () -> {
            if (term.hasWaiters(key) || !term.suspend(key)) {
                callback.accept(retryLater("a consumer of group " + group
                        + " is waiting for messages of the topic, or a seek is in progress: stop it first"));
                return;
            }
            replicator.onCommit(stored -> {
                if (!stored.isDone()) {
                    callback.accept(stored);
                    term.resumeAfterCommit(key, stored);
                } else if (term.isSuspended(key)) {
                    proposeOffsetDeletion(key, command, callback);
                } else {
                    callback.accept(ProgressReplicator.NOT_LEADER); // The leader's term has ended in the meantime.
                }
            });
        });
    }

    private void proposeOffsetDeletion(GroupTopicKey key, Command command, Consumer<Outcome<?>> callback) {
        Consumer<Outcome<?>> onOutcome = outcome -> {
            term.resume(key);
            callback.accept(outcome);
        };
        dependencies.proposer().propose(command, outcome -> loop.execute(() -> onOutcome.accept(outcome)));
    }

    /**
     * Resets a consumer group's offsets in a topic. Delivery is suspended first, and the reset waits until earlier
     * acknowledgements and other progress updates are committed. The outcome {@code Busy} is not final: the reset is
     * retried, and takes effect unless the leader changes. Thread-safe.
     *
     * @param offsets the new offsets by queue ID
     */
    public void seek(
            String group, int topicId, ResetMode move, Map<Integer, Long> offsets, Consumer<Outcome<?>> callback) {
        GroupTopicKey key = new GroupTopicKey(group, topicId);
        runAsLeader(callback, () -> {
            if (!term.suspend(key)) {
                callback.accept(retryLater("another seek or skip of this group is in progress: try again in a moment"));
                return;
            }
            replicator.onCommit(outcome -> {
                if (!outcome.isDone()) {
                    term.resume(key);
                    // The offset reset was never proposed. Do not report Busy, because to the caller that would mean
                    // that the reset is still being retried.
                    callback.accept(outcome.isBusy() ? new Outcome.Unknown<>() : outcome);
                } else if (term.isSuspended(key)) {
                    proposeSeek(key, move, offsets, callback);
                } else {
                    // This replica lost its leadership during the wait. It may have been re-elected since, but the
                    // offset reset must start over.
                    callback.accept(ProgressReplicator.NOT_LEADER);
                }
            });
        });
    }

    private void proposeSeek(
            GroupTopicKey key, ResetMode move, Map<Integer, Long> offsets, Consumer<Outcome<?>> callback) {
        long handlesFrom = term.nextUniqueLeaseNonce();
        // In a FIFO topic, an offset reset must not break ordering. Messages that consumers are still processing
        // therefore stay marked as in flight. This needs a minimum feature level, because older brokers cannot tell
        // such messages from those delivered after the reset.
        boolean inOrder = deliverySettings.isFilterRetentionEnabled()
                && leases.topics()
                        .topic(key.topicId())
                        .filter(TopicView::isFifo)
                        .isPresent();
        Map<Integer, QueueProgress> before = dependencies.groupTable().copyProgress(key.group(), key.topicId());
        boolean received = before.values().stream().anyMatch(QueueProgress::hasStartOffset);
        // A start offset would make Kafka consumers read the other queues from their oldest messages.
        boolean omitsQueues = leases.topics()
                .topic(key.topicId())
                .filter(topic -> offsets.size() < topic.queueCount())
                .isPresent();
        offsets.forEach((queueId, offset) -> {
            OffsetResetPlan plan = new OffsetResetPlan(move, offset, handlesFrom);
            QueueProgress known = before.get(queueId);
            List<ProgressChange> changes;
            if ((known == null || known.resumeOffset().isEmpty()) && !received) {
                changes = plan.changesForNeverReadQueue(omitsQueues || !before.isEmpty());
            } else if (known != null && inOrder) {
                changes = plan.changesForFifoQueue(known, nowMillis());
            } else {
                changes = List.of(plan.toSingleChange());
            }
            changes.forEach(change ->
                    replicator.enqueueUrgently(new GroupQueueKey(key.group(), key.topicId(), queueId), change));
        });
        replicator.onCommit(sought -> {
            callback.accept(sought);
            term.resumeAfterCommit(key, sought);
        });
    }

    @Override
    public void listDeadLetters(
            String group, MessageFilter filter, int queueId, long from, Consumer<DeadLetterPage> callback) {
        new DeadLetterLister(deadLetters, group, filter).list(queueId, from, callback);
    }

    @Override
    public void redrive(
            String group, List<DeadLetterRef> letters, RedriveOptions options, Consumer<RedriveResult> callback) {
        new RedriveJob(deadLetters, group, options, callback).start(letters);
    }

    @Override
    public void redrive(
            String group, MessageFilter filter, int max, RedriveOptions options, Consumer<RedriveResult> callback) {
        new RedriveJob(deadLetters, group, options, callback).start(filter, max);
    }

    @Override
    public void deadLetter(String group, String topic, int queueId, long offset, Consumer<MoveResult> callback) {
        hasHadConsumers = true;
        ManualDeadLetterMove.start(deadLetters, group, topic, queueId, offset, callback);
    }

    /**
     * Moves messages to the dead-letter queue if they were delivered but never acknowledged and retention is about to
     * delete them. Runs {@code then} when that is done or has timed out. Thread-safe.
     *
     * @param deleted the affected queues of each consumer group, each with the first offset that retention keeps
     * @param full tests whether the log has no space for dead-letter messages
     */
    public void deadLetterExpiringMessages(Map<GroupQueueKey, Long> deleted, BooleanSupplier full, Runnable then) {
        if (deleted.isEmpty() || !deliverySettings.limitsDeliveryAttempts()) {
            then.run();
            return;
        }
        hasHadConsumers = true;
        RetentionDeadLetterJob.begin(deadLetters, deleted, full, then);
    }

    /**
     * Lists the consumer group's message filters that no connected consumer uses, each with its backlog. A filter stays
     * in effect for a while after its last consumer has left, so that the messages that match it are not skipped.
     * Thread-safe.
     */
    public void listOfflineFilters(String group, Consumer<List<OfflineFilterBacklog>> callback) {
        OfflineFilterBacklogCounter.count(leases, group, callback);
    }

    /** Counts the consumer group's {@linkplain #listOfflineFilters offline filters} for the topic. Thread-safe. */
    public int countOfflineFilters(String group, TopicView topic) {
        return OfflineFilterBacklogCounter.countFilters(leases, group, topic);
    }

    /** Runs the action on a worker once outstanding progress updates are applied. Only the leader waits. */
    public void runAfterProgressApplied(Runnable action) {
        Runnable onWorker = () -> dependencies.workers().execute(action);
        term.executeAsLeader(() -> replicator.onCommit(outcome -> onWorker.run()), onWorker);
    }

    private void proposeGroupDeleteOrRestore(String group, Command command, Consumer<Outcome<?>> callback) {
        Consumer<Outcome<?>> onOutcome = outcome -> {
            // A consumer that arrived during replication may have reloaded the deleted group's offsets.
            term.onGroupDeleted(group);
            callback.accept(outcome);
        };
        dependencies
                .proposer()
                .propose(command, Object.class, outcome -> loop.execute(() -> onOutcome.accept(outcome)));
    }

    /** Notifications are off until first needed, so every request handler must call this before reading a queue. */
    void enableAppendNotifications() {
        hasHadConsumers = true;
    }

    /** Notifies waiting consumers that a queue has new messages. Called on the thread that applies Raft log entries. */
    void onAppended(int topicId, int queueId, long maxOffset) {
        if (!hasHadConsumers) {
            // No consumer has asked this replica for messages, as is usual on a follower. Skip the notification,
            // because waking the event loop would cost more than applying the message batch did.
            return;
        }
        loop.execute(() -> {
            leadershipCheck.deliverNewMessages(topicId, queueId, maxOffset);
            pulls.onAppended(topicId, queueId, maxOffset);
        });
    }

    // ---- for the request handlers ----

    Dependencies dependencies() {
        return dependencies;
    }

    long nowMillis() {
        return dependencies.clock().millis();
    }

    /** Returns the pause that an operator has set for the consumer group, if any. Thread-safe. */
    Optional<Pause> pauseOf(String group) {
        return deliverySettings.pauseOf(group, nowMillis());
    }

    /** Rejects the request and returns true if too many progress updates await replication. Event loop only. */
    boolean rejectIfOverloaded(PendingRequest completion) {
        if (!replicator.isOverloaded()) {
            return false;
        }
        completion.reject(ProgressReplicator.overloadError());
        return true;
    }

    FilterScanner scanner() {
        return leases.scanner();
    }

    /** Returns whether this is the last delivery attempt that the consumer group allows. Thread-safe. */
    public boolean isLastAttempt(String group, int attempt) {
        return deliverySettings.isLastAttempt(group, attempt);
    }

    /** Returns the backoff status; empty if there is no backoff or this replica is not the leader. Thread-safe. */
    public Optional<FailingConsumerBackoff.BackoffStatus> backoff(String group, int topicId) {
        return term.backoff(new GroupTopicKey(group, topicId));
    }

    DeliverySettingsResolver deliverySettings() {
        return deliverySettings;
    }

    DeadLetterMover deadLetters() {
        return deadLetters;
    }

    ConsumeConfig config() {
        return leases.config();
    }

    EventLoop loop() {
        return loop;
    }

    /** Returns the hash that identifies this broker group in receipt handles. */
    int brokerGroup() {
        return brokerGroup;
    }

    public QueueMessageSource queueMessages() {
        return leases.queueMessages();
    }

    ProgressReplicator replicator() {
        return replicator;
    }

    DeliveryLeadershipCheck leadershipCheck() {
        return leadershipCheck;
    }

    LeaderSubscriptions term() {
        return term;
    }

    /** Returns the counter that limits how many long-polling requests the caller's user may have waiting. */
    ByteBudget longPollSlots(Caller caller) {
        return longPollSlots.forUser(caller.identity().user());
    }

    /** Creates the memory reservation for one response, which is charged to the caller's user. */
    ResponseMemoryReservation responseMemory(Caller caller) {
        return new ResponseMemoryReservation(
                dependencies.responseBudget().forUser(caller.identity().user()));
    }

    // ---- on the event loop ----

    private void onAttemptsExhausted(
            ActiveSubscription subscription, GroupQueueKey queue, long offset, Lease lease, String reason) {
        deadLetters.add(new DeadLetterMover.MoveRequest(
                subscription, queue, offset, lease, reason, DeadLetterMover.MoveMode.TO_DLQ_WITH_RETRY, problem -> {}));
    }

    private void releaseLeases(String clientId) {
        long now = nowMillis();
        long visibleAtMillis = now + ConsumeConfig.DEPARTED_CONSUMER_REDELIVERY_DELAY.toMillis();
        term.consumerCrashTracker().onDisconnected(clientId);
        for (ActiveSubscription subscription : List.copyOf(term.subscriptions())) {
            subscription.subscription.leases.adjustForClockJump(now);
            subscription.subscription.releaseClient(clientId, visibleAtMillis);
            subscription.wake();
        }
    }

    /**
     * Runs periodic maintenance, such as releasing the unacknowledged messages of departed consumers for redelivery.
     * Those messages are normally released as soon as the consumer leaves. This method covers consumers that left
     * before this replica became the leader.
     */
    private void runPeriodicMaintenance() {
        Set<String> clients = new TreeSet<>();
        term.subscriptions()
                .forEach(subscription -> clients.addAll(subscription.subscription.leases.autoRenewingClients()));
        for (String client : clients) {
            if (!dependencies.liveness().alive(client)) {
                releaseLeases(client);
            }
        }
        term.consumerCrashTracker().evictDisconnected();
        term.markOldDeliveriesAsReceived();
        term.evictIdleAssignments();
        term.refreshBackoffs();
        kafkaGroups.runMaintenance();
        loop.scheduleAt(loop.nanoTime() + MAINTENANCE_INTERVAL_NANOS, this::runPeriodicMaintenance);
    }

    private void dropDeletedTopics() {
        Set<Integer> gone = new HashSet<>();
        term.subscriptions().forEach(subscription -> gone.add(subscription.key.topicId()));
        gone.addAll(pulls.topicsWithPendingPulls());
        gone.removeIf(topicId -> dependencies.topics().topic(topicId).isPresent());
        gone.forEach(topicId -> {
            term.onTopicDeleted(topicId);
            pulls.onTopicDeleted(topicId);
        });
    }
}
