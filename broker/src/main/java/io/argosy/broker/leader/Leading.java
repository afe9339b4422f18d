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
import io.argosy.broker.leader.consume.BatchLocator;
import io.argosy.broker.leader.consume.ConsumerRecorder;
import io.argosy.broker.leader.consume.Consuming;
import io.argosy.broker.leader.consume.Consuming.Move;
import io.argosy.broker.leader.consume.GroupExpiry;
import io.argosy.broker.leader.core.Access;
import io.argosy.broker.leader.core.GroupLeadership;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.Proposals.Outcome;
import io.argosy.broker.leader.core.Timers;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.publish.OtherPlaces;
import io.argosy.broker.leader.publish.PublishCompact;
import io.argosy.broker.leader.publish.SendMessage;
import io.argosy.broker.leader.publish.SendTogether;
import io.argosy.broker.leader.publish.TopicDoor;
import io.argosy.broker.leader.remoting.EnsureTopic;
import io.argosy.broker.leader.remoting.Letters;
import io.argosy.broker.leader.remoting.Members;
import io.argosy.broker.leader.remoting.QueueLocks;
import io.argosy.broker.leader.remoting.RemotingGroups;
import io.argosy.broker.leader.retention.DeletedUnread;
import io.argosy.broker.leader.retention.DeletionsDue;
import io.argosy.broker.leader.retention.Keeping;
import io.argosy.broker.leader.retention.Retention;
import io.argosy.broker.leader.retention.RetentionConfig;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.leader.session.QuestionSource;
import io.argosy.broker.leader.share.SharedQueues;
import io.argosy.broker.leader.timer.AskedTransactions;
import io.argosy.broker.leader.timer.Delays;
import io.argosy.broker.leader.timer.DueMessages;
import io.argosy.broker.leader.timer.EndTransactions;
import io.argosy.broker.leader.timer.OrphanChecks;
import io.argosy.broker.leader.timer.RecallMessage;
import io.argosy.broker.leader.timer.TransactionEnds;
import io.argosy.broker.leader.upgrade.EarlierUse;
import io.argosy.broker.leader.upgrade.LevelHold;
import io.argosy.broker.leader.upgrade.LevelRise;
import io.argosy.broker.leader.upgrade.Upgrade;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.message.DeliveryEncoder;
import io.argosy.broker.state.pending.WaitingBodies;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.raft.RaftNode;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.process.Lifecycle;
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
public final class Leading {

    /**
     * The dependencies of the leader layer.
     *
     * @param group the name of the broker group
     * @param node the Raft node, which need not be running yet
     * @param timers the timers for queue assignments, group membership and queue locks
     * @param answers the memory budget for responses, shared by all client reads
     * @param elsewhere the view of the other broker groups
     * @param hold limits the feature level that this replica advertises
     * @param clockIsCompared whether the clock skew check has run, so that a wrong clock would have been detected
     */
    public record Parts(
            String group,
            ReplicaId self,
            RaftNode node,
            MessageLog log,
            ReplicatedState state,
            Access access,
            TopicDefaults topicDefaults,
            Duration groupExpiry,
            RetentionConfig retention,
            Loops loops,
            Timers timers,
            ByteBudget answers,
            WorkingMemory memory,
            OtherPlaces elsewhere,
            LevelHold hold,
            InstantSource clock,
            BooleanSupplier clockIsCompared,
            LongSupplier nanoClock) {}

    private final Parts parts;
    private final Proposals proposals;
    private final GroupLeadership leadership;
    private final ClientRegistry clients;
    private final TopicUse uses;
    private final Consuming consuming;
    private final Members members;
    private final ConsumerRecorder consumerRecorder;
    private final OffsetConsumers offsetConsumers;
    private final DeletedUnread deletedUnread;
    private final WaitingBodies bodies;
    private final Retention retention;
    private final Upgrade upgrade;
    private final TransactionEnds transactionEnds;
    private final TopicDoor topicDoor;
    private final Publisher publisher;
    private final BatchPublisher batchPublisher;
    private final AtomicPublisher atomicPublisher;
    private final DelayedMessages delayedMessages;
    private final Transactions transactions;
    private final GroupExpiry groupExpiry;
    private final DeletionsDue deletionsDue;
    private final SharedQueues sharedQueues;
    private final QueueLocks queueLocks;
    private final EnsureTopic ensureTopic;
    private final Letters letters;
    private volatile Optional<DueMessages> dueMessages = Optional.empty();

    /** @param lifecycle closes the components that this constructor starts */
    public Leading(Parts parts, Lifecycle lifecycle) {
        this.parts = parts;
        ReplicatedState state = parts.state;
        RaftNode node = parts.node;
        InstantSource clock = parts.clock;
        proposals = new Proposals(node, state.machine()::result);
        leadership = new GroupLeadership(parts.self);
        state.machine().onRoleChange(leadership::roleChanged);
        state.machine().onApplied(leadership::applied);
        // Messages in entries below the trim point can still be read.
        state.machine().readsFrom(() -> state.queues().trimIndex() + 1);
        clients = new ClientRegistry(
                parts.self.value(), parts.nanoClock, parts.memory.of(WorkingMemory.Use.SUBSCRIPTIONS));
        uses = new TopicUse(state.topics(), parts.access);
        consuming = lifecycle.add(
                "consuming",
                Consuming.start(
                        new Consuming.Parts(
                                node,
                                proposals,
                                leadership,
                                state.topics(),
                                uses,
                                state.progress(),
                                clients,
                                parts.group,
                                parts.loops.workers(),
                                parts.answers,
                                parts.memory,
                                new Consuming.Attempts(
                                        () -> state.features().isOn(Feature.ATTEMPTS),
                                        () -> state.features().isOn(Feature.FAILURES),
                                        () -> state.features().isOn(Feature.GROUPS_WAIT),
                                        () -> state.features().isOn(Feature.ACK_TIMEOUT),
                                        parts.topicDefaults.retention()),
                                () -> state.features().isOn(Feature.KEPT_FILTERS),
                                () -> state.features().isOn(Feature.USERS_OF_CLIENTS),
                                clock),
                        ConsumeConfig.DEFAULT.withTopicsThatAppear(
                                parts.topicDefaults.autoCreate().enabled()),
                        state.queues(),
                        new QueueReader(parts.log, state.topics()),
                        parts.loops.loop("consume")));
        members = new Members(uses, leadership, parts.timers);
        consuming.leaveTo(members::reads);
        consuming.track(members.published());
        consumerRecorder = new ConsumerRecorder(
                state.consumers(),
                proposals,
                leadership,
                () -> state.features().isOn(Feature.CONSUMER_RECORDS),
                parts.loops.workers(),
                clock);
        consuming.positions().replicateWith(consumerRecorder);
        offsetConsumers = new OffsetConsumers(
                clients,
                members.published(),
                state.progress(),
                new RecordedGroups(consumerRecorder, state.progress()::groups, parts.nanoClock));
        consuming.sharesWithOtherGroups(parts.elsewhere::places);
        groupExpiry = new GroupExpiry(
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
        deletionsDue = new DeletionsDue(
                state, proposals, () -> leadership.view().self() && parts.clockIsCompared.getAsBoolean(), clock);
        deletedUnread = new DeletedUnread(state.progress(), state.topics(), state.queues()::trims, parts.nanoClock);
        bodies = new WaitingBodies(state.waiting(), parts.log);
        retention = new Retention(
                node,
                parts.log,
                state,
                proposals,
                state.topics()::refusing,
                groupExpiry::isExpired,
                deletedUnread,
                consuming::expire,
                new Keeping(proposals, state.waiting(), bodies, parts.loops.workers(), clock),
                parts.retention,
                clock);
        upgrade = new Upgrade(
                state.features(),
                parts.hold,
                new LevelRise(
                        node,
                        proposals,
                        state.features(),
                        parts.hold,
                        new EarlierUse(state.topics(), parts.log, clock.millis()),
                        clock,
                        parts.nanoClock));
        topicDoor = new TopicDoor(
                proposals,
                state.topics(),
                uses,
                parts.topicDefaults.autoCreate(),
                parts.topicDefaults.retention(),
                parts.elsewhere,
                () -> state.features().isOn(Feature.SPREAD),
                retention,
                clock);
        transactionEnds =
                new TransactionEnds(parts.group, proposals, state.waiting(), bodies, clock, parts.loops.workers());
        Delays delays = new Delays(parts.group, state.features(), state.waiting(), parts.clockIsCompared);
        publisher = new SendMessage(proposals, topicDoor, delays, clock);
        batchPublisher = new PublishCompact(proposals, topicDoor, state.features(), delays, clock);
        atomicPublisher = new SendTogether(proposals, topicDoor, state.features(), consuming.inputs(), clock);
        delayedMessages = new RecallMessage(proposals, uses, delays, clock);
        transactions = new EndTransactions(transactionEnds, uses);
        SharedQueues.Groups groups = new SharedQueues.Groups(
                state.progress()::groups, () -> state.features().isOn(Feature.KNOWN_SHARERS), consuming::withGroup);
        sharedQueues = new SharedQueues(state.topics(), groups, uses, leadership, parts.timers);
        queueLocks = new QueueLocks(uses, leadership, parts.timers, members.published());
        ensureTopic = new EnsureTopic(topicDoor);
        letters = new Letters(uses, state.topics(), proposals, retention, parts.topicDefaults.retention(), clock);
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
    public AskedTransactions begin(
            Consumer<QuestionSource> questions, StatusCheckEncoder checkEncoder, Lifecycle lifecycle) {
        DueMessages due = lifecycle.add(
                "delayed messages",
                new DueMessages(
                        proposals,
                        leadership,
                        parts.state.waiting(),
                        bodies,
                        parts.state.features(),
                        parts.clock,
                        parts.clockIsCompared,
                        topicDoor::lookupCount,
                        parts.loops.timer("delayed-messages")));
        dueMessages = Optional.of(due);
        OrphanChecks transactionChecks = lifecycle.add(
                "transaction checks",
                new OrphanChecks(
                        parts.group,
                        leadership,
                        parts.state.waiting(),
                        bodies,
                        parts.state.topics(),
                        new DeliveryEncoder(parts.group),
                        checkEncoder,
                        parts.memory.of(WorkingMemory.Use.PRODUCER_QUESTIONS),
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
    public void look(Function<ReplicaId, CompletableFuture<Integer>> featureLevel) {
        upgrade.rise().check(featureLevel);
        groupExpiry.check();
        deletionsDue.check();
        if (leadership.view().self()) {
            offsetConsumers.record();
            consumerRecorder.flush();
        }
    }

    /** Delegates to {@link DueMessages#deliverWhatIsDue}. Requires an earlier call of {@link #begin}. */
    public boolean deliverWhatIsDue(Instant time) {
        return dueMessages.orElseThrow().deliverWhatIsDue(time);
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

    public Timers timers() {
        return parts.timers;
    }

    /** Returns the memory budget for responses, which all client reads share. */
    public ByteBudget answers() {
        return parts.answers;
    }

    public TopicDefaults topicDefaults() {
        return parts.topicDefaults;
    }

    public Proposals proposals() {
        return proposals;
    }

    public GroupLeadership leadership() {
        return leadership;
    }

    /** Returns the topic and permission checks, which also work on a follower. */
    public TopicUse uses() {
        return uses;
    }

    public ClientRegistry clients() {
        return clients;
    }

    public Consuming consuming() {
        return consuming;
    }

    public QueueAssignments assignments() {
        return (context, request, completion) -> {
            sharedQueues.assign(context, request, completion);
            consuming.subscribed(request.group(), request.topic());
        };
    }

    public BatchReads batchReads() {
        return new BatchLocator(consuming, parts.state.queues(), clients);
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
            // Members checks the permissions, and throws if one is missing.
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

    public DeadLetterCopies letters() {
        return letters;
    }

    /** Returns the consumer groups that currently have remoting consumers. */
    public RemotingGroups remotingGroups() {
        return members.published();
    }

    public ConsumerRecorder consumerRecorder() {
        return consumerRecorder;
    }

    public OffsetConsumers offsetConsumers() {
        return offsetConsumers;
    }

    /** Resets offsets with {@link Consuming#seek}, and notifies the group's remoting consumers. */
    public void seek(String group, int topicId, Move move, Map<Integer, Long> offsets, Consumer<Outcome<?>> answer) {
        consuming.seek(group, topicId, move, offsets, outcome -> {
            if (outcome.isDone()) {
                offsets.keySet().forEach(queueId -> remotingGroups().reset(new QueueRef(group, topicId, queueId)));
                parts.state.topics().topic(topicId).ifPresent(topic -> members.sought(group, topic.name(), offsets));
            }
            answer.accept(outcome);
        });
    }

    /** Returns the reader of pending messages, which also works on a follower. */
    public WaitingBodies bodies() {
        return bodies;
    }

    public Retention retention() {
        return retention;
    }

    public DeletedUnread deletedUnread() {
        return deletedUnread;
    }

    public Upgrade upgrade() {
        return upgrade;
    }

    public TransactionEnds transactionEnds() {
        return transactionEnds;
    }
}
