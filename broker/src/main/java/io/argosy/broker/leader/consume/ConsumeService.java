package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BatchReader;
import io.argosy.broker.api.ConsumerOffsetApi;
import io.argosy.broker.api.FollowerPullApi;
import io.argosy.broker.api.PullByOffsetApi;
import io.argosy.broker.api.ReceiveAndAckApi;
import io.argosy.broker.api.ShareSessionApi;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.deadletter.DeadLetterMover;
import io.argosy.broker.leader.deadletter.DeadLetterService;
import io.argosy.broker.leader.deadletter.ExpiredMessageMover;
import io.argosy.broker.leader.group.ConsumerGroupRegistry;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.leader.group.ProgressLog;
import io.argosy.broker.leader.group.kafka.GroupCoordinator;
import io.argosy.broker.leader.group.kafka.GroupOffsets;
import io.argosy.broker.leader.group.kafka.KafkaMembership;
import io.argosy.broker.leader.group.remoting.RemotingGroupRegistry;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.DeliverySettingsResolver;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.FilterScanner;
import io.argosy.broker.leader.leases.LeaderSubscriptions;
import io.argosy.broker.leader.leases.LeaderSubscriptions.ActiveSubscription;
import io.argosy.broker.leader.leases.LeaderSubscriptions.GroupTopicKey;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.leases.ProgressReplicator;
import io.argosy.broker.leader.leases.QueueMessageSource;
import io.argosy.broker.leader.publish.AtomicAckClaimer;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.leader.session.ClientLiveness;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.raft.RaftNode;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.route.HandleBrokerGroupParser;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Assembles the leader's services for consumers, and passes the events of the replica on to them. A single event loop thread
 * owns the leader's in-memory delivery state. Worker threads load and encode messages.
 */
public final class ConsumeService implements AutoCloseable {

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

    /**
     * The other parts of the leader that the services consult.
     *
     * @param deadLetterGate keeps expired and failed messages until their dead-letter queue has space for the copies
     * @param otherQueues returns a topic's queues in the other broker groups
     * @param cluster the other broker groups, as Kafka clients see them
     */
    public record Collaborators(
            ReplicatedState state,
            ClientRegistry clients,
            RemotingGroupRegistry remoting,
            Supplier<WriteGate> deadLetterGate,
            Function<String, List<TopicQueues>> otherQueues,
            Supplier<Optional<BrokerGroupCluster>> cluster) {}

    private final Collaborators collaborators;
    private final EventLoop loop;
    private final LeaderSubscriptions term;
    private final DeadLetterMover mover;
    private final ExpiredMessageMover expiredMover;
    private final ConsumerMetadataReplicator records;
    private final ConsumeContext shared;
    private final GroupCoordinator kafka;
    private final RecreatedTopicOffsetGuard offsetGuard;
    private final TopicStartTimes startTimes;
    private final StartOffsetResolver startOffsets;
    private final PullService pulls;
    private final AppendWaiters followerPullWaiters = new AppendWaiters();
    private final OffsetService offsets;
    private final DeliveryLeadershipCheck leadershipCheck;
    private final ReceiveAndAckService receiveService;
    private final LeaseMaintenance maintenance;

    ConsumeService(
            Dependencies dependencies,
            Collaborators collaborators,
            ConsumeConfig config,
            QueueMessageSource queueMessages,
            EventLoop loop) {
        this.collaborators = collaborators;
        this.loop = loop;
        ReplicatedState state = collaborators.state;
        LeaseContext leases = leaseContext(dependencies, config, queueMessages, loop);
        term = new LeaderSubscriptions(leases, this::onAttemptsExhausted, this::onExpired, this::onStoppedServing);
        mover = new DeadLetterMover(
                leases, term, dependencies.dlqRetention, collaborators.deadLetterGate, dependencies.features);
        expiredMover = new ExpiredMessageMover(mover);
        maintenance = new LeaseMaintenance(leases, term);
        records = new ConsumerMetadataReplicator(
                state.consumers(),
                dependencies.proposer,
                dependencies.leadership,
                () -> dependencies.features.test(Feature.CONSUMER_RECORDS),
                dependencies.workers,
                dependencies.clock,
                leases.logWrites());

        var progress = new ProgressLog(leases, term);
        var members = new KafkaMembership(progress, collaborators.clients, records);
        var groups = new ConsumerGroupRegistry(
                progress, dependencies.topicAccess, collaborators.clients, members, collaborators.remoting, records);
        var groupOffsets = new GroupOffsets(
                dependencies.brokerGroup,
                dependencies.topicAccess,
                dependencies.groupTable,
                state.restores().points(),
                state.transactions(),
                state.features(),
                collaborators.cluster);
        kafka = new GroupCoordinator(
                progress, groupOffsets, members, groups, collaborators.clients, state.offsetCopies(), records);

        shared = new ConsumeContext(
                dependencies,
                progress,
                groups,
                HandleBrokerGroupParser.groupHash(dependencies.brokerGroup),
                new ByteBudget(config.longPollsMax(), 0),
                new AtomicBoolean(),
                new BacklogRateLimiter(dependencies.clock, loop::nanoTime));
        offsetGuard = new RecreatedTopicOffsetGuard(records);
        var restoreGuard = new RestoredOffsetGuard(state, records, dependencies.clock);
        startTimes = new TopicStartTimes(leases, records);
        term.setStartOffsetSource(startTimes);
        startOffsets = new StartOffsetResolver(shared, startTimes);
        pulls = new PullService(shared, offsetGuard, restoreGuard, collaborators.remoting);
        offsets = new OffsetService(shared, offsetGuard, restoreGuard, collaborators.remoting, startOffsets);
        leadershipCheck = new DeliveryLeadershipCheck(dependencies.proposer.proposals(), term, loop);
        receiveService = new ReceiveAndAckService(
                shared, new MissingTopicWaiters(leases), leadershipCheck, mover, collaborators.otherQueues);
        subscribeToEvents(leases);
    }

    private static LeaseContext leaseContext(
            Dependencies dependencies, ConsumeConfig config, QueueMessageSource queueMessages, EventLoop loop) {
        return new LeaseContext(
                dependencies.raft,
                dependencies.leadership,
                config,
                dependencies.memory,
                new ProgressReplicator(dependencies.proposer, loop, dependencies.clock),
                loop,
                dependencies.workers,
                dependencies.clock,
                queueMessages,
                new FilterScanner(queueMessages, dependencies.workers),
                new DeliverySettingsResolver(
                        dependencies.groupTable,
                        () -> dependencies.features.test(Feature.DELIVERY_ATTEMPTS),
                        () -> dependencies.features.test(Feature.RETAINED_FILTERS),
                        () -> dependencies.features.test(Feature.CONSUMER_BACKOFF),
                        () -> dependencies.features.test(Feature.ACK_TIMEOUT)),
                dependencies.groupTable,
                dependencies.topics,
                dependencies.proposer,
                dependencies.liveness,
                dependencies.topicAccess.logWrites());
    }

    private void subscribeToEvents(LeaseContext leases) {
        LeadershipView leadership = leases.leadership();
        leases.replicator().onCommitUncertain(() -> term.discardAndReloadState(leadership.view()));
        loop.onIterationEnd(() -> {
            term.sendBatchedReadIndexRequest();
            leases.replicator().flush();
        });
        leadership.onChange(() -> loop.execute(() -> {
            term.onLeadershipChanged(leadership.view());
            kafka.syncLeadership();
        }));
        leases.liveness().onDeparted(clientId -> loop.execute(() -> maintenance.releaseLeases(clientId)));
        leases.liveness().onDisconnected(clientId -> loop.execute(() -> term.onDisconnected(clientId)));
        leases.groupTable()
                .onSkippedByDeletion((group, topicId) ->
                        term.executeAsLeader(() -> term.reopen(new GroupTopicKey(group, topicId)), () -> {}));
        leases.topics().onChange(change -> {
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
            Dependencies dependencies,
            Collaborators collaborators,
            ConsumeConfig config,
            QueueIndex index,
            QueueReader reader,
            EventLoop loop) {
        ConsumeService consumeService =
                new ConsumeService(dependencies, collaborators, config, QueueMessageSource.of(index, reader), loop);
        index.addAppendListener(consumeService::onAppended);
        loop.start();
        return consumeService;
    }

    public BacklogRateLimiter backlogLimiter() {
        return shared.backlogLimiter();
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

    /** Notifies waiting consumers that a queue has new messages. Called on the thread that applies Raft log entries. */
    void onAppended(int topicId, int queueId, long maxOffset) {
        followerPullWaiters.onAppended(topicId, queueId, maxOffset);
        if (!shared.hasHadConsumers().get()) {
            // No consumer has asked this replica for messages, as is usual on a follower. Skip the notification,
            // because waking the event loop would cost more than applying the message batch did.
            return;
        }
        loop.execute(() -> {
            leadershipCheck.deliverNewMessages(topicId, queueId, maxOffset);
            pulls.waiters().onAppended(topicId, queueId, maxOffset);
        });
    }

    private void onAttemptsExhausted(
            ActiveSubscription subscription, GroupQueueKey queue, long offset, Lease lease, String reason) {
        mover.add(new DeadLetterMover.MoveRequest(
                subscription, queue, offset, lease, reason, DeadLetterMover.MoveMode.TO_DLQ_WITH_RETRY, outcome -> {}));
    }

    private void onExpired(ActiveSubscription subscription, int queueId) {
        expiredMover.add(subscription, queueId);
    }

    private void onStoppedServing() {
        pulls.waiters().wakeTopics(any -> true);
        ShareSessionService.onStoppedServing(term, collaborators.clients);
    }

    private void dropDeletedTopics() {
        IntPredicate isDeleted =
                topicId -> shared.dependencies().topics().topic(topicId).isEmpty();
        term.topicIds().stream().filter(isDeleted::test).forEach(term::onTopicDeleted);
        pulls.waiters().wakeTopics(isDeleted);
    }

    private void runPeriodicMaintenance() {
        maintenance.run();
        kafka.runMaintenance();
        loop.scheduleAt(loop.nanoTime() + MAINTENANCE_INTERVAL_NANOS, this::runPeriodicMaintenance);
    }

    public ReceiveAndAckApi leases() {
        return receiveService;
    }

    public PullByOffsetApi pulls() {
        return pulls;
    }

    /** @param admitsReadInTerm tests whether this replica follows the leader of a term, and may serve reads */
    public FollowerPullApi newFollowerPulls(LongPredicate admitsReadInTerm) {
        return new FollowerPullService(shared, followerPullWaiters, admitsReadInTerm);
    }

    public ConsumerOffsetApi offsets() {
        return offsets;
    }

    public BatchReader newBatchReader(BatchLoader loader) {
        return new BatchReadService(shared, offsetGuard, collaborators.clients, collaborators.state, loader);
    }

    public ShareSessionApi newShareSessions(BatchLoader loader) {
        return new ShareSessionService(shared, collaborators, leadershipCheck, kafka.shareHost(), loader);
    }

    /** Returns the service that prevents the redelivery of messages while an atomic send acknowledges them. */
    public AtomicAckClaimer ackClaimer() {
        return new AtomicSendLeaseExtender(shared);
    }

    public GroupCoordinator kafka() {
        return kafka;
    }

    public ConsumerGroupRegistry groups() {
        return shared.groups();
    }

    public ProgressLog progress() {
        return shared.progress();
    }

    public StartOffsetResolver startOffsets() {
        return startOffsets;
    }

    public TopicStartTimes startTimes() {
        return startTimes;
    }

    public ConsumerMetadataReplicator metadataReplicator() {
        return records;
    }

    public ConsumerGroupAdmin admin() {
        return new ConsumerGroupAdmin(shared.progress(), shared.groups());
    }

    public DeadLetterService deadLetters() {
        return new DeadLetterService(mover, shared::enableAppendNotifications);
    }

    public DeliveryInspector inspector() {
        return new DeliveryInspector(shared.progress().context(), term);
    }

    Dependencies dependencies() {
        return shared.dependencies();
    }
}
