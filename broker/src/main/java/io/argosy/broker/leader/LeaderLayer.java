package io.argosy.broker.leader;

import io.argosy.broker.api.AtomicPublisher;
import io.argosy.broker.api.BatchPublisher;
import io.argosy.broker.api.BatchReads;
import io.argosy.broker.api.ConsumerLocks;
import io.argosy.broker.api.DeadLetterCopies;
import io.argosy.broker.api.DelayedMessages;
import io.argosy.broker.api.GroupMembers;
import io.argosy.broker.api.MessageLeases;
import io.argosy.broker.api.Offsets;
import io.argosy.broker.api.Publisher;
import io.argosy.broker.api.QueueAssignments;
import io.argosy.broker.api.QueueReads;
import io.argosy.broker.api.TopicCreator;
import io.argosy.broker.api.Transactions;
import io.argosy.broker.api.Transactions.StatusCheckEncoder;
import io.argosy.broker.leader.consume.BatchReadService;
import io.argosy.broker.leader.consume.ConsumeService;
import io.argosy.broker.leader.consume.ConsumeService.ResetMode;
import io.argosy.broker.leader.consume.ConsumerGroupExpiry;
import io.argosy.broker.leader.consume.ConsumerRecordReplicator;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.LeadershipTracker;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.publish.AtomicSendPublisher;
import io.argosy.broker.leader.publish.CompactBatchPublisher;
import io.argosy.broker.leader.publish.MessagePublisher;
import io.argosy.broker.leader.publish.PublishTopicResolver;
import io.argosy.broker.leader.publish.RemoteTopicLocator;
import io.argosy.broker.leader.remoting.ProducerTopicCreator;
import io.argosy.broker.leader.remoting.QueueLockTable;
import io.argosy.broker.leader.remoting.RemotingDeadLetterWriter;
import io.argosy.broker.leader.remoting.RemotingGroupCoordinator;
import io.argosy.broker.leader.remoting.RemotingGroupRegistry;
import io.argosy.broker.leader.retention.DeletedResourcePurger;
import io.argosy.broker.leader.retention.LogRetention;
import io.argosy.broker.leader.retention.PendingMessageMover;
import io.argosy.broker.leader.retention.RetentionConfig;
import io.argosy.broker.leader.retention.UnreadDeletionMonitor;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.leader.session.TransactionCheckSource;
import io.argosy.broker.leader.share.QueueAssignmentCoordinator;
import io.argosy.broker.leader.timer.DelayedMessagePolicy;
import io.argosy.broker.leader.timer.DelayedMessageRecaller;
import io.argosy.broker.leader.timer.DelayedMessageScheduler;
import io.argosy.broker.leader.timer.EndTransactionProcessor;
import io.argosy.broker.leader.timer.TransactionCheckProgress;
import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import io.argosy.broker.leader.timer.TransactionResolver;
import io.argosy.broker.leader.upgrade.ExistingDataCheck;
import io.argosy.broker.leader.upgrade.FeatureLevelComponents;
import io.argosy.broker.leader.upgrade.FeatureLevelHold;
import io.argosy.broker.leader.upgrade.FeatureLevelUpgrader;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.message.DeliveryEncoder;
import io.argosy.broker.state.pending.PendingMessageReader;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.raft.RaftNode;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.process.ComponentLifecycle;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Creates and wires the components of the leader layer. The server and the simulator both use this class, so they run
 * the same wiring. The layer is created before the Raft node starts, because it observes every applied entry; call
 * {@link #begin} once the node runs.
 */
public final class LeaderLayer {

    /**
     * The dependencies of the leader layer.
     *
     * @param group the name of the broker group
     * @param node the Raft node, which need not be running yet
     * @param timers the timers for queue assignments, group membership and queue locks
     * @param responseBudget the memory budget for responses, shared by all client reads
     * @param otherGroups the view of the other broker groups
     * @param hold limits the feature level that this replica advertises
     * @param clockChecked whether the clock skew check has run, so that a wrong clock would have been detected
     */
    public record Dependencies(
            String group,
            ReplicaId self,
            RaftNode node,
            MessageLog log,
            ReplicatedState state,
            ResourceAuthorizer access,
            TopicDefaults topicDefaults,
            Duration groupExpiry,
            RetentionConfig retention,
            LeaderExecutors loops,
            MonotonicScheduler timers,
            ByteBudget responseBudget,
            LeaderMemoryBudget memory,
            RemoteTopicLocator otherGroups,
            FeatureLevelHold hold,
            InstantSource clock,
            BooleanSupplier clockChecked,
            LongSupplier nanoClock) {}

    private final Dependencies parts;
    private final CommandProposer proposals;
    private final LeadershipTracker leadership;
    private final ClientRegistry clients;
    private final TopicAccessChecker uses;
    private final ConsumeService consuming;
    private final RemotingGroupCoordinator members;
    private final ConsumerRecordReplicator consumerRecorder;
    private final OffsetCommandValidator offsetConsumers;
    private final UnreadDeletionMonitor deletedUnread;
    private final PendingMessageReader bodies;
    private final LogRetention retention;
    private final FeatureLevelComponents upgrade;
    private final TransactionResolver transactionEnds;
    private final PublishTopicResolver topicResolver;
    private final Publisher publisher;
    private final BatchPublisher batchPublisher;
    private final AtomicPublisher atomicPublisher;
    private final DelayedMessages delayedMessages;
    private final Transactions transactions;
    private final ConsumerGroupExpiry groupExpiry;
    private final DeletedResourcePurger deletionsDue;
    private final QueueAssignmentCoordinator sharedQueues;
    private final QueueLockTable queueLocks;
    private final ProducerTopicCreator ensureTopic;
    private final RemotingDeadLetterWriter deadLetters;
    private volatile Optional<DelayedMessageScheduler> dueMessages = Optional.empty();

    /** @param lifecycle closes the components that this constructor starts */
    public LeaderLayer(Dependencies parts, ComponentLifecycle lifecycle) {
        this.parts = parts;
        ReplicatedState state = parts.state;
        RaftNode node = parts.node;
        InstantSource clock = parts.clock;
        proposals = new CommandProposer(node, state.machine()::result);
        leadership = new LeadershipTracker(parts.self);
        state.machine().onRoleChange(leadership::roleChanged);
        state.machine().onApplied(leadership::applied);
        // Messages are read from the log, so all entries after the last trimmed one are still needed.
        state.machine().readsFrom(() -> state.queues().trimIndex() + 1);
        clients = new ClientRegistry(
                parts.self.value(), parts.nanoClock, parts.memory.of(LeaderMemoryBudget.Use.SUBSCRIPTIONS));
        uses = new TopicAccessChecker(state.topics(), parts.access);
        consuming = lifecycle.add(
                "consuming",
                ConsumeService.start(
                        new ConsumeService.Dependencies(
                                node,
                                proposals,
                                leadership,
                                state.topics(),
                                uses,
                                state.progress(),
                                clients,
                                parts.group,
                                parts.loops.workers(),
                                parts.responseBudget,
                                parts.memory,
                                new ConsumeService.RetryFeatures(
                                        () -> state.features().isOn(Feature.ATTEMPTS),
                                        () -> state.features().isOn(Feature.FAILURES),
                                        () -> state.features().isOn(Feature.GROUPS_WAIT),
                                        () -> state.features().isOn(Feature.ACK_TIMEOUT),
                                        parts.topicDefaults.retention()),
                                () -> state.features().isOn(Feature.KEPT_FILTERS),
                                () -> state.features().isOn(Feature.USERS_OF_CLIENTS),
                                clock),
                        ConsumeConfig.DEFAULT.withAutoCreateTopics(
                                parts.topicDefaults.autoCreate().enabled()),
                        state.queues(),
                        new QueueReader(parts.log, state.topics()),
                        parts.loops.loop("consume")));
        members = new RemotingGroupCoordinator(uses, leadership, parts.timers);
        consuming.yieldToRemoting(members::reads);
        consuming.track(members.published());
        consumerRecorder = new ConsumerRecordReplicator(
                state.consumers(),
                proposals,
                leadership,
                () -> state.features().isOn(Feature.CONSUMER_RECORDS),
                parts.loops.workers(),
                clock);
        consuming.positions().replicateWith(consumerRecorder);
        offsetConsumers = new OffsetCommandValidator(
                clients,
                members.published(),
                state.progress(),
                new ConsumerGroupModeRecords(consumerRecorder, state.progress()::groups, parts.nanoClock));
        consuming.setRemotePlacements(parts.otherGroups::places);
        groupExpiry = new ConsumerGroupExpiry(
                parts.groupExpiry,
                state.progress(),
                () -> leadership.view().self() && state.features().isOn(Feature.SETTINGS),
                clients::clientsOf,
                group -> {
                    offsetConsumers.groupDeleted(group);
                    consuming.deleteGroup(group, deletion -> {});
                },
                clock,
                parts.nanoClock);
        deletionsDue = new DeletedResourcePurger(
                state, proposals, () -> leadership.view().self() && parts.clockChecked.getAsBoolean(), clock);
        deletedUnread =
                new UnreadDeletionMonitor(state.progress(), state.topics(), state.queues()::trims, parts.nanoClock);
        bodies = new PendingMessageReader(state.pending(), parts.log);
        retention = new LogRetention(
                node,
                parts.log,
                state,
                proposals,
                state.topics()::rejecting,
                groupExpiry::isExpired,
                deletedUnread,
                consuming::expire,
                new PendingMessageMover(proposals, state.pending(), bodies, parts.loops.workers(), clock),
                parts.retention,
                clock);
        upgrade = new FeatureLevelComponents(
                state.features(),
                parts.hold,
                new FeatureLevelUpgrader(
                        node,
                        proposals,
                        state.features(),
                        parts.hold,
                        new ExistingDataCheck(state.topics(), parts.log, clock.millis()),
                        clock,
                        parts.nanoClock));
        topicResolver = new PublishTopicResolver(
                proposals,
                state.topics(),
                uses,
                parts.topicDefaults.autoCreate(),
                parts.topicDefaults.retention(),
                parts.otherGroups,
                () -> state.features().isOn(Feature.SPREAD),
                retention,
                clock);
        transactionEnds =
                new TransactionResolver(parts.group, proposals, state.pending(), bodies, clock, parts.loops.workers());
        DelayedMessagePolicy delays =
                new DelayedMessagePolicy(parts.group, state.features(), state.pending(), parts.clockChecked);
        publisher = new MessagePublisher(proposals, topicResolver, delays, clock);
        batchPublisher = new CompactBatchPublisher(proposals, topicResolver, state.features(), delays, clock);
        atomicPublisher =
                new AtomicSendPublisher(proposals, topicResolver, state.features(), consuming.inputs(), clock);
        delayedMessages = new DelayedMessageRecaller(proposals, uses, delays, clock);
        transactions = new EndTransactionProcessor(transactionEnds, uses);
        QueueAssignmentCoordinator.ConsumerGroupAccess groups = new QueueAssignmentCoordinator.ConsumerGroupAccess(
                state.progress()::groups, () -> state.features().isOn(Feature.KNOWN_SHARERS), consuming::withGroup);
        sharedQueues = new QueueAssignmentCoordinator(state.topics(), groups, uses, leadership, parts.timers);
        queueLocks = new QueueLockTable(uses, leadership, parts.timers, members.published());
        ensureTopic = new ProducerTopicCreator(topicResolver);
        deadLetters = new RemotingDeadLetterWriter(
                uses, state.topics(), proposals, retention, parts.topicDefaults.retention(), clock);
        leadership.onChange(() -> {
            if (leadership.view().self()) {
                clients.beganToLead();
            }
        });
    }

    /**
     * Starts delivering delayed messages and checking open transactions. Call this once the Raft node runs.
     *
     * @param questions receives the source of transaction status checks
     */
    public TransactionCheckProgress begin(
            Consumer<TransactionCheckSource> questions, StatusCheckEncoder checkEncoder, ComponentLifecycle lifecycle) {
        DelayedMessageScheduler due = lifecycle.add(
                "delayed messages",
                new DelayedMessageScheduler(
                        proposals,
                        leadership,
                        parts.state.pending(),
                        bodies,
                        parts.state.features(),
                        parts.clock,
                        parts.clockChecked,
                        topicResolver::lookupCount,
                        parts.loops.timer("delayed-messages")));
        dueMessages = Optional.of(due);
        TransactionCheckScheduler transactionChecks = lifecycle.add(
                "transaction checks",
                new TransactionCheckScheduler(
                        parts.group,
                        leadership,
                        parts.state.pending(),
                        bodies,
                        parts.state.topics(),
                        new DeliveryEncoder(parts.group),
                        checkEncoder,
                        parts.memory.of(LeaderMemoryBudget.Use.PRODUCER_QUESTIONS),
                        parts.clock,
                        parts.loops.timer("transaction-checks")));
        questions.accept(transactionChecks);
        return transactionChecks;
    }

    /**
     * Runs the periodic checks: feature level, group expiry, due deletions and consumer records. The maintenance thread
     * calls this twice a second.
     *
     * @param featureLevel asks another replica for its feature level
     */
    public void runChecks(Function<ReplicaId, CompletableFuture<Integer>> featureLevel) {
        upgrade.rise().check(featureLevel);
        groupExpiry.check();
        deletionsDue.check();
        if (leadership.view().self()) {
            offsetConsumers.record();
            consumerRecorder.flush();
        }
    }

    /** Delegates to {@link DelayedMessageScheduler#deliverDue}. Requires an earlier call of {@link #begin}. */
    public boolean deliverDue(Instant time) {
        return dueMessages.orElseThrow().deliverDue(time);
    }

    public Publisher publisher() {
        return publisher;
    }

    public BatchPublisher batchPublisher() {
        return batchPublisher;
    }

    public AtomicPublisher atomicPublisher() {
        return atomicPublisher;
    }

    public DelayedMessages delayedMessages() {
        return delayedMessages;
    }

    public MessageLeases leases() {
        return consuming.leases();
    }

    public QueueReads reads() {
        return consuming.reads();
    }

    public Offsets offsets() {
        return consuming.offsets();
    }

    public Transactions transactions() {
        return transactions;
    }

    public MessageLog log() {
        return parts.log;
    }

    public ReplicatedState state() {
        return parts.state;
    }

    public MonotonicScheduler timers() {
        return parts.timers;
    }

    /** Returns the memory budget for responses, which all client reads share. */
    public ByteBudget responseBudget() {
        return parts.responseBudget;
    }

    public TopicDefaults topicDefaults() {
        return parts.topicDefaults;
    }

    public CommandProposer proposals() {
        return proposals;
    }

    public LeadershipTracker leadership() {
        return leadership;
    }

    /** Returns the topic and permission checks, which also work on a follower. */
    public TopicAccessChecker uses() {
        return uses;
    }

    public ClientRegistry clients() {
        return clients;
    }

    public ConsumeService consuming() {
        return consuming;
    }

    public QueueAssignments assignments() {
        return (context, request, completion) -> {
            sharedQueues.assign(context, request, completion);
            consuming.subscribed(request.group(), request.topic());
        };
    }

    public BatchReads batchReads() {
        return new BatchReadService(consuming, parts.state.queues(), clients);
    }

    /** Returns the name of the broker group. */
    public String group() {
        return parts.group;
    }

    public InstantSource clock() {
        return parts.clock;
    }

    /** Returns the membership of remoting consumers. Joining also records the consumer and its subscriptions. */
    public GroupMembers members() {
        return (context, request, completion) -> {
            String group = request.group();
            // The call checks the caller's permissions, and throws if one is missing.
            members.watch(
                    context,
                    request,
                    completion,
                    () -> offsetConsumers.remotingConsumerAdmitted(context, group, request.mode()));
            request.topics().forEach(topic -> consuming.subscribed(group, topic));
        };
    }

    public ConsumerLocks queueLocks() {
        return queueLocks;
    }

    public TopicCreator ensureTopic() {
        return ensureTopic;
    }

    public DeadLetterCopies deadLetters() {
        return deadLetters;
    }

    /** Returns the consumer groups that currently have remoting consumers. */
    public RemotingGroupRegistry remotingGroups() {
        return members.published();
    }

    public ConsumerRecordReplicator consumerRecorder() {
        return consumerRecorder;
    }

    public OffsetCommandValidator offsetConsumers() {
        return offsetConsumers;
    }

    /** Resets offsets with {@link ConsumeService#seek}, and notifies the group's remoting consumers. */
    public void seek(
            String group, int topicId, ResetMode move, Map<Integer, Long> offsets, Consumer<Outcome<?>> answer) {
        consuming.seek(group, topicId, move, offsets, outcome -> {
            if (outcome.isDone()) {
                offsets.keySet().forEach(queueId -> remotingGroups().reset(new GroupQueueKey(group, topicId, queueId)));
                parts.state
                        .topics()
                        .topic(topicId)
                        .ifPresent(topic -> members.offsetsReset(group, topic.name(), offsets));
            }
            answer.accept(outcome);
        });
    }

    /** Returns the reader of pending messages, which also works on a follower. */
    public PendingMessageReader bodies() {
        return bodies;
    }

    public LogRetention retention() {
        return retention;
    }

    public UnreadDeletionMonitor deletedUnread() {
        return deletedUnread;
    }

    public FeatureLevelComponents upgrade() {
        return upgrade;
    }

    public TransactionResolver transactionEnds() {
        return transactionEnds;
    }
}
