package io.argosy.broker.leader.consume;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.MessageLeases;
import io.argosy.broker.api.Offsets;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.api.QueueReads;
import io.argosy.broker.leader.core.Leadership;
import io.argosy.broker.leader.core.Proposals;
import io.argosy.broker.leader.core.Proposals.Outcome;
import io.argosy.broker.leader.core.TopicUse;
import io.argosy.broker.leader.core.WorkingMemory;
import io.argosy.broker.leader.deadletter.Burying;
import io.argosy.broker.leader.deadletter.DeadLetterCalls;
import io.argosy.broker.leader.deadletter.DeadLetters;
import io.argosy.broker.leader.deadletter.Expiring;
import io.argosy.broker.leader.deadletter.LetterList;
import io.argosy.broker.leader.deadletter.Redrive;
import io.argosy.broker.leader.leases.AbsentFilter;
import io.argosy.broker.leader.leases.ChangeProposer;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.leader.leases.GroupPolicies;
import io.argosy.broker.leader.leases.KeptMessages;
import io.argosy.broker.leader.leases.Leases;
import io.argosy.broker.leader.leases.LiveTerm;
import io.argosy.broker.leader.leases.Outage;
import io.argosy.broker.leader.leases.QueueMessages;
import io.argosy.broker.leader.leases.Scout;
import io.argosy.broker.leader.publish.Inputs;
import io.argosy.broker.leader.session.ClientLiveness;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.GroupSettings.Pause;
import io.argosy.broker.state.command.ResolveDeletion;
import io.argosy.broker.state.command.Undo;
import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.AppliedProgress;
import io.argosy.broker.state.group.DeleteGroup;
import io.argosy.broker.state.group.ForgetTopic;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.QueueReader;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.topic.Topics;
import io.argosy.raft.RaftNode;
import io.argosy.server.forwarding.HandleOrigin;
import io.argosy.server.listener.ByteBudget;
import io.argosy.wire.route.RouteSource.Place;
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

/**
 * What consumers call, at the leader. One loop thread owns what the leader knows ahead of the log; loading and encoding
 * of messages happen on the workers.
 */
public final class Consuming implements AutoCloseable, DeadLetterCalls {

    private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * What consuming stands on.
     *
     * @param brokerGroup the name of this broker group
     * @param workers a few threads that may wait for the store and encode messages
     * @param answerBytes memory for answers, shared with everything else that clients read
     * @param memory for what is known of messages while this replica leads
     * @param filtersKept whether the log may say which filters there are
     * @param usersNamed whether it may name the user of a client
     */
    public record Parts(
            RaftNode raft,
            Proposals proposals,
            Leadership leadership,
            Topics topics,
            TopicUse uses,
            AppliedProgress applied,
            ClientLiveness liveness,
            String brokerGroup,
            Executor workers,
            ByteBudget answerBytes,
            WorkingMemory memory,
            Attempts attempts,
            BooleanSupplier filtersKept,
            BooleanSupplier usersNamed,
            InstantSource clock) {}

    /**
     * The end of attempts, and what comes then.
     *
     * @param end whether they have one: all replicas must know what follows
     * @param failuresKept whether the log may say why a consumer refused a message
     * @param groupsWait whether groups in which everything fails may wait: operators must be able to switch that off
     * @param ackTimeouts whether the feature level has acknowledgement timeouts and renewable leases
     * @param letterRetention of topics for dead letters
     */
    public record Attempts(
            BooleanSupplier end,
            BooleanSupplier failuresKept,
            BooleanSupplier groupsWait,
            BooleanSupplier ackTimeouts,
            Duration letterRetention) {}

    private final Parts parts;
    private final int brokerGroup;
    private final ConsumeConfig config;
    private final QueueMessages queueMessages;
    private final EventLoop loop;
    private final ChangeProposer proposer;
    private final LiveTerm term;
    private final LeaseCalls leaseCalls;
    private final DeadLetters deadLetters;
    private final PullCalls pulls;
    private final StartOffsets starts = new StartOffsets(this);
    private final ReadPositions positions = new ReadPositions();

    private final GroupPolicies policies;
    private final Leases leases;
    /** A consumer has asked for messages, so the loop is told of each new one. */
    private volatile boolean consumed;

    /** Whether a group has consumers of another kind in a topic, which alone get its messages then. */
    private volatile BiPredicate<String, String> readElsewhere = (group, topic) -> false;

    private volatile RemotingConsumers remoting = RemotingConsumers.NONE;

    private volatile Function<String, List<Place>> elsewhere = topic -> List.of();

    /** One unit for each waiting call. */
    private final ByteBudget parkingSlots;

    /** What the log calls a client that has messages: replicas of a lower feature level know its id alone. */
    String holder(Caller caller) {
        return parts.usersNamed().getAsBoolean() ? caller.client() : caller.clientId();
    }

    Consuming(Parts parts, ConsumeConfig config, QueueMessages queueMessages, EventLoop loop) {
        this.parts = parts;
        this.brokerGroup = HandleOrigin.mark(parts.brokerGroup());
        this.config = config;
        this.parkingSlots = new ByteBudget(config.parkedMax(), 0);
        this.queueMessages = queueMessages;
        this.loop = loop;
        this.proposer = new ChangeProposer(parts.proposals(), loop, parts.clock());
        this.policies = new GroupPolicies(
                parts.applied(),
                parts.attempts().end(),
                parts.filtersKept(),
                parts.attempts().groupsWait(),
                parts.attempts().ackTimeouts());
        this.term = new LiveTerm(
                parts.raft(),
                parts.leadership(),
                parts.proposals(),
                loop,
                parts.clock(),
                config,
                parts.applied(),
                queueMessages,
                proposer,
                parts.workers(),
                parts.liveness(),
                policies,
                this::failed,
                parts.topics(),
                parts.memory());
        this.leases = new Leases(
                term,
                proposer,
                loop,
                parts.workers(),
                parts.clock(),
                queueMessages,
                new Scout(queueMessages, parts.workers()),
                policies,
                parts.applied(),
                parts.topics(),
                parts.proposals(),
                parts.liveness());
        this.deadLetters = new DeadLetters(leases, parts.attempts().letterRetention());

        this.pulls = new PullCalls(this);
        this.leaseCalls = new LeaseCalls(this, new AbsentTopics(this, parts.topics()));
        term.onEnd(pulls::termEnded);
        proposer.onLost(() -> term.restart(parts.leadership().view()));
        loop.onTurnEnd(() -> {
            term.flush();
            proposer.flush();
        });
        parts.leadership()
                .onChange(() ->
                        loop.execute(() -> term.leadership(parts.leadership().view())));
        parts.liveness().onGone(clientId -> loop.execute(() -> release(clientId)));
        parts.liveness().onDisconnected(clientId -> loop.execute(() -> term.disconnected(clientId)));
        parts.topics().onChange(change -> {
            if (change instanceof Topics.Change.Deleted) {
                loop.execute(this::dropDeletedTopics);
            } else if (change instanceof Topics.Change.Altered altered) {
                term.executeAsLeader(
                        () -> term.keysOf(altered.topic().topicId()).forEach(term::reopen), () -> {});
            }
        });
        loop.execute(() -> {
            term.leadership(parts.leadership().view());
            sweep();
        });
    }

    /**
     * Starts the loop. Create it before the first entry is applied: it listens for new messages.
     *
     * @param loop not started yet; {@link #close} closes it
     */
    public static Consuming start(
            Parts parts, ConsumeConfig config, QueueIndex index, QueueReader reader, EventLoop loop) {
        Consuming consuming = new Consuming(parts, config, QueueMessages.of(index, reader), loop);
        index.onAdvance(consuming::advanced);
        loop.start();
        return consuming;
    }

    /** Stops the loop; calls that wait get no answer any more. */
    @Override
    public void close() {
        loop.close();
    }

    /**
     * So much time passes at once: leases end, where they would move along with a clock that jumps. Any thread.
     *
     * @param moveClock adds the time to the clock; run on the loop, so that no lease sees the one without the other
     */
    public CompletableFuture<Void> pass(Duration time, Runnable moveClock) {
        return CompletableFuture.runAsync(
                () -> {
                    moveClock.run();
                    term.skipTime(time);
                },
                loop::execute);
    }

    /** @param places of a topic in other broker groups */
    public void sharesWithOtherGroups(Function<String, List<Place>> places) {
        elsewhere = places;
    }

    List<Place> elsewhere(String topic) {
        return elsewhere.apply(topic);
    }

    /** While this holds for a group and a topic, receives of the group get nothing of it. */
    public void leaveTo(BiPredicate<String, String> others) {
        readElsewhere = others;
    }

    /** Pulls and commits of remoting consumers are reported to the argument from now on. */
    public void track(RemotingConsumers consumers) {
        remoting = consumers;
    }

    RemotingConsumers remoting() {
        return remoting;
    }

    boolean isReadElsewhere(String group, String topic) {
        return readElsewhere.test(group, topic);
    }

    /**
     * A group that begins at the end begins now in these topics, unless it has begun. A simple consumer asks one broker
     * group after the other, and would miss what comes to this one before its turn. Any thread.
     */
    public void begin(String group, Set<String> topics) {
        if (!policies.startsAtTheEnd(group)) {
            return;
        }
        for (String name : topics) {
            parts.topics()
                    .topic(name)
                    .filter(topic -> !parts.applied().hasBegun(group, topic.topicId()))
                    .ifPresent(topic -> {
                        consumed = true;
                        term.executeAsLeader(() -> term.enter(group, topic, room -> {}, () -> {}), () -> {});
                    });
        }
    }

    /** Notes that a pull or remoting consumer of the group subscribes to the topic, which may not exist. Any thread. */
    public void subscribed(String group, String topic) {
        starts.subscribed(group, topic);
    }

    /** Returns where the consumers that this replica serves by offset last read. */
    public ReadPositions positions() {
        return positions;
    }

    StartOffsets starts() {
        return starts;
    }

    /** Runs the action once the group is in the log, or ends the request if that fails. Any thread. */
    public void withGroup(String group, PendingRequest completion, Runnable action) {
        if (parts.applied().exists(group)) {
            action.run();
            return;
        }
        onLeaderLoop(completion, () -> {
            if (!rejectIfOverloaded(completion)) {
                term.mention(group);
                whenCommitted(completion, action);
            }
        });
    }

    /** Runs the action on the loop if this replica leads, and otherwise ends the request. Any thread. */
    void onLeaderLoop(PendingRequest completion, Runnable action) {
        term.executeAsLeader(action, completion::notLeader);
    }

    /** Runs the action on a worker after a quorum has confirmed the leadership. Requests share a round. Any thread. */
    void afterQuorumRound(PendingRequest completion, Runnable action) {
        onLeaderLoop(completion, () -> {
            CompletableFuture<Void> unused = term.confirmation()
                    .thenRunAsync(action, parts.workers())
                    .whenComplete((done, failure) -> {
                        if (failure != null) {
                            completion.notLeader();
                        }
                    });
        });
    }

    /** Runs the action once all proposed changes are committed, or ends the request if that fails. */
    void whenCommitted(PendingRequest completion, Runnable action) {
        proposer.answer(outcome -> {
            if (outcome.isDone()) {
                action.run();
            } else if (outcome instanceof Proposals.Outcome.NotLeader) {
                completion.notLeader();
            } else {
                completion.reject(ErrorCode.HA_NOT_AVAILABLE, "the log accepts no entries now; retry the request");
            }
        });
    }

    public MessageLeases leases() {
        return leaseCalls;
    }

    public QueueReads reads() {
        return pulls;
    }

    public Offsets offsets() {
        return new OffsetCalls(this);
    }

    /** For messages that are acknowledged together with what was made of them. */
    public Inputs inputs() {
        InputClaims claims = new InputClaims(this);
        return (inputs, context, answer) -> {
            consumed = true;
            claims.claim(inputs, context, answer);
        };
    }

    /** How a group goes on elsewhere. */
    public enum Move {
        /** What it knew of the queue is forgotten. */
        SEEK,
        /** Leases and acknowledgements after the new place stay as they are. */
        SKIP
    }

    /**
     * Forgets the group and its progress, after everything that was decided for it is in the log. Refused while a
     * consumer waits for messages of the group. Any thread.
     */
    public void deleteGroup(String group, Consumer<Outcome<?>> answer) {
        deleteGroup(group, 0, answer);
    }

    /** @param untilMillis it can come back until then; 0 for never */
    public void deleteGroup(String group, long untilMillis, Consumer<Outcome<?>> answer) {
        exchange(group, nonce -> new DeleteGroup(parts.clock().millis(), group, nonce, untilMillis), answer);
    }

    /**
     * A deleted group comes back under the name; refused as {@link #deleteGroup} is. What is done has an {@link
     * Undo.Result}. Any thread.
     */
    public void undeleteGroup(int groupId, String name, Undo.Step step, Consumer<Outcome<?>> answer) {
        long now = parts.clock().millis();
        exchange(
                name,
                nonce -> ResolveDeletion.ofGroup(now, groupId, step, now + Undo.DELETION.toMillis(), nonce, name),
                answer);
    }

    /** @param command after which the name is that of another group, or of none; made of a new nonce */
    private void exchange(String group, LongFunction<Command> command, Consumer<Outcome<?>> answer) {
        term.executeAsLeader(
                () -> {
                    if (term.isWaitedFor(group)) {
                        answer.accept(
                                refused("a consumer of group " + group + " is waiting for messages: stop it first"));
                        return;
                    }
                    term.groupDeleted(group);
                    proposer.answer(outcome -> {
                        if (outcome.isDone()) {
                            proposeExchange(group, command.apply(term.nextNonce()), answer);
                        } else {
                            answer.accept(outcome);
                        }
                    });
                },
                () -> answer.accept(ChangeProposer.NOT_LEADER));
    }

    private static Outcome<?> refused(String why) {
        return new Outcome.Refused<>(BrokerError.later(why));
    }

    /**
     * The group forgets the topic, after everything that was decided for it is in the log. Refused while a consumer
     * waits for messages of it. Any thread.
     */
    public void forgetTopic(String group, int topicId, Consumer<Outcome<?>> answer) {
        LiveTerm.Key key = new LiveTerm.Key(group, topicId);
        term.executeAsLeader(
                () -> {
                    if (term.isWaitedFor(key) || !term.suspend(key)) {
                        answer.accept(refused("a consumer of group " + group
                                + " is waiting for messages of the topic, or a seek is in progress: stop it first"));
                        return;
                    }
                    proposer.answer(stored -> {
                        if (!stored.isDone()) {
                            answer.accept(stored);
                            term.resumeOnceStored(key, stored);
                        } else if (term.isSuspended(key)) {
                            proposeToForget(key, answer);
                        } else {
                            answer.accept(ChangeProposer.NOT_LEADER); // Its term ended meanwhile.
                        }
                    });
                },
                () -> answer.accept(ChangeProposer.NOT_LEADER));
    }

    private void proposeToForget(LiveTerm.Key key, Consumer<Outcome<?>> answer) {
        parts.proposals()
                .propose(
                        new ForgetTopic(parts.clock().millis(), key.group(), key.topicId()),
                        outcome -> loop.execute(() -> {
                            term.resume(key);
                            answer.accept(outcome);
                        }));
    }

    /**
     * Sets where the group goes on, after everything that was decided for it is in the log. It gets nothing of the
     * topic meanwhile. After {@link Outcome.Later} it still happens if this leader stays. Any thread.
     *
     * @param offsets by queue
     */
    public void seek(String group, int topicId, Move move, Map<Integer, Long> offsets, Consumer<Outcome<?>> answer) {
        LiveTerm.Key key = new LiveTerm.Key(group, topicId);
        term.executeAsLeader(
                () -> {
                    if (!term.suspend(key)) {
                        answer.accept(
                                refused("another seek or skip of this group is in progress: try again in a moment"));
                        return;
                    }
                    proposer.answer(outcome -> {
                        if (!outcome.isDone()) {
                            term.resume(key);
                            // Nothing was asked of the log yet, so it will not happen later.
                            answer.accept(outcome.isLater() ? new Outcome.Unknown<>() : outcome);
                            return;
                        }
                        if (!term.isSuspended(key)) {
                            // Its term ended meanwhile, whether it leads again or not.
                            answer.accept(ChangeProposer.NOT_LEADER);
                            return;
                        }
                        long handlesFrom = term.nextNonce();
                        // Older programs would take a stale lease for one that is good.
                        boolean inOrder = policies.filtersAreKept()
                                && parts.topics()
                                        .topic(topicId)
                                        .filter(TopicView::isFifo)
                                        .isPresent();
                        Map<Integer, QueueProgress> before = parts.applied().copyOf(group, topicId);
                        boolean received = before.values().stream().anyMatch(QueueProgress::opened);
                        offsets.forEach((queueId, offset) -> {
                            QueueRef queue = new QueueRef(group, topicId, queueId);
                            NewPlace place = new NewPlace(move, offset, handlesFrom);
                            QueueProgress known = before.get(queueId);
                            List<ProgressChange> changes;
                            if (known == null && !received) {
                                changes = place.firstChanges(!before.isEmpty());
                            } else if (known != null && inOrder) {
                                changes = place.changes(known, parts.clock().millis());
                            } else {
                                changes = List.of(place.change());
                            }
                            changes.forEach(change -> proposer.now(queue, change));
                        });
                        proposer.answer(sought -> {
                            answer.accept(sought);
                            term.resumeOnceStored(key, sought);
                        });
                    });
                },
                () -> answer.accept(ChangeProposer.NOT_LEADER));
    }

    @Override
    public void listLetters(String group, Filter filter, int queueId, long from, Consumer<Page> answer) {
        LetterList.look(leases, group, filter, queueId, from, answer);
    }

    @Override
    public void redrive(String group, List<Letter> letters, RedriveOptions options, Consumer<Redriven> answer) {
        Redrive.begin(deadLetters, group, letters, options, answer);
    }

    @Override
    public void redrive(String group, Filter filter, int max, RedriveOptions options, Consumer<Redriven> answer) {
        Redrive.begin(deadLetters, group, filter, max, options, answer);
    }

    @Override
    public void bury(String group, String topic, int queueId, long offset, Consumer<Buried> answer) {
        consumed = true;
        Burying.begin(deadLetters, group, topic, queueId, offset, answer);
    }

    /**
     * Moves messages that are about to be deleted to the dead letters of groups that have had them and did not
     * acknowledge them; runs the action after that, or when it has taken too long. Any thread.
     *
     * @param deleted with the first offset that stays
     * @param full there is no room for letters
     */
    public void expire(Map<QueueRef, Long> deleted, BooleanSupplier full, Runnable then) {
        if (deleted.isEmpty() || !policies.attemptsEnd()) {
            then.run();
            return;
        }
        consumed = true;
        Expiring.begin(deadLetters, deleted, full, then);
    }

    /** Which filters of the group count although no consumer has them, and what waits for them. Any thread. */
    public void absentFilters(String group, Consumer<List<AbsentFilter>> answer) {
        KeptMessages.count(leases, group, answer);
    }

    /** How many of those are filters of the topic. Any thread. */
    public int countAbsentFilters(String group, TopicView topic) {
        return KeptMessages.filters(leases, group, topic);
    }

    /**
     * Runs the action on a worker once all that was decided so far can be seen; at once if this replica does not lead.
     */
    public void whenSettled(Runnable action) {
        Runnable onWorker = () -> parts.workers().execute(action);
        term.executeAsLeader(() -> proposer.answer(outcome -> onWorker.run()), onWorker);
    }

    private void proposeExchange(String group, Command command, Consumer<Outcome<?>> answer) {
        parts.proposals()
                .propose(
                        command,
                        Object.class,
                        outcome -> loop.execute(() -> {
                            // Consumers that came meanwhile looked at the old progress.
                            term.groupDeleted(group);
                            answer.accept(outcome);
                        }));
    }

    /** Notifies the loop of new messages from now on. A request must call this before it looks at a queue. */
    void watchQueues() {
        consumed = true;
    }

    /** New messages can be read; on the applier thread. */
    void advanced(int topicId, int queueId, long maxOffset) {
        if (!consumed) {
            return; // Followers, mostly: waking the loop for each run would cost them more than applying it.
        }
        loop.execute(() -> {
            term.advanced(topicId, queueId, maxOffset);
            pulls.advanced(topicId, queueId, maxOffset);
        });
    }

    // ---- for the calls ----

    Parts parts() {
        return parts;
    }

    long nowMillis() {
        return parts.clock().millis();
    }

    /** Returns the operator's pause of the consumer group; empty if it is not paused now. Any thread. */
    Optional<Pause> pause(String group) {
        return policies.pause(group, nowMillis());
    }

    /** Rejects the request if too many changes are waiting for the log, and returns whether it did. On the loop. */
    boolean rejectIfOverloaded(PendingRequest completion) {
        if (!proposer.overloaded()) {
            return false;
        }
        completion.reject(ChangeProposer.refusal());
        return true;
    }

    Scout scout() {
        return leases.scout();
    }

    /** Whether a message is not delivered to the group again if this attempt fails. Any thread. */
    public boolean isLastAttempt(String group, int attempt) {
        return policies.isLast(group, attempt);
    }

    /** Empty unless this replica leads, and everything fails that the group gets of the topic. Any thread. */
    public Optional<Outage.Waiting> waiting(String group, int topicId) {
        return term.waiting(new LiveTerm.Key(group, topicId));
    }

    GroupPolicies policies() {
        return policies;
    }

    DeadLetters deadLetters() {
        return deadLetters;
    }

    ConsumeConfig config() {
        return config;
    }

    EventLoop loop() {
        return loop;
    }

    /** This one, as it stands in handles. */
    int brokerGroup() {
        return brokerGroup;
    }

    public QueueMessages queueMessages() {
        return queueMessages;
    }

    ChangeProposer proposer() {
        return proposer;
    }

    LiveTerm term() {
        return term;
    }

    /** Returns the caller's share of the slots for waiting calls; a call takes one. */
    ByteBudget parkingSlots(Caller caller) {
        return parkingSlots.of(caller.identity().user());
    }

    // ---- on the loop ----

    private void failed(LiveTerm.Failed message) {
        deadLetters.add(new DeadLetters.Dead(
                message.room(),
                message.queue(),
                message.offset(),
                message.lease(),
                message.reason(),
                DeadLetters.Way.THERE,
                problem -> {}));
    }

    private void release(String clientId) {
        long now = parts.clock().millis();
        long visibleAtMillis = now + ConsumeConfig.RELEASE_DELAY.toMillis();
        term.consumers().left(clientId);
        for (LiveTerm.Room room : List.copyOf(term.rooms())) {
            room.subscription.held.follow(now);
            room.subscription.release(clientId, visibleAtMillis);
            room.wake();
        }
    }

    /** Finds clients that were gone before this replica led, so that their end was never reported here. */
    private void sweep() {
        Set<String> clients = new TreeSet<>();
        term.rooms().forEach(room -> clients.addAll(room.subscription.held.autoRenewingClients()));
        for (String client : clients) {
            if (!parts.liveness().alive(client)) {
                release(client);
            }
        }
        term.consumers().forgetEnded();
        term.confirmOldLeases();
        term.lookAtOutages();
        loop.at(loop.nanoTime() + SWEEP_NANOS, this::sweep);
    }

    private void dropDeletedTopics() {
        Set<Integer> gone = new HashSet<>();
        term.rooms().forEach(room -> gone.add(room.key.topicId()));
        pulls.waitingTopics().forEach(gone::add);
        gone.removeIf(topicId -> parts.topics().topic(topicId).isPresent());
        gone.forEach(topicId -> {
            term.topicDeleted(topicId);
            pulls.topicDeleted(topicId);
        });
    }
}
