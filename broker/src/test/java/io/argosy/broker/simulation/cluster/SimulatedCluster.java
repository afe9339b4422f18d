package io.argosy.broker.simulation.cluster;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Survey;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.cluster.ForwardedBatch.Stamp;
import io.argosy.broker.leader.cluster.MetadataLeader;
import io.argosy.broker.leader.cluster.PartHost;
import io.argosy.broker.leader.cluster.ReportedTopics;
import io.argosy.broker.leader.cluster.TopicPreparation;
import io.argosy.broker.leader.cluster.TopicSurveyor.TopicReport;
import io.argosy.broker.leader.sync.ClusterSettingsSync;
import io.argosy.broker.leader.sync.TopicAndGroupSettingsSync;
import io.argosy.broker.simulation.leader.VirtualTime;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.Recall;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.route.HistoryTerms;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The broker groups, and a network that delays and loses their requests and responses. An address is a name. */
final class SimulatedCluster {

    private static final Duration TICK = Duration.ofMillis(50);
    private static final int TIMEOUT_MILLIS = 2000;

    final Random random;
    final PlantedFault fault;
    final Map<String, SimulatedLeader> leaders = new TreeMap<>();

    /** Includes deposed leaders. */
    final List<SimulatedLeader> running = new ArrayList<>();

    /** The broker groups that can neither call nor be called by others. Their clients still reach them. */
    final Set<String> isolated = new TreeSet<>();

    /** The leaders that still run after a take-over of their broker group, by UUID. */
    final Map<UUID, SimulatedLeader> originals = new TreeMap<>();

    /** The leaders whose process is paused, with the client requests that wait for them. */
    final Map<SimulatedLeader, List<Runnable>> paused = new HashMap<>();

    /** Plants a fault: a leader cannot tell that it was paused. */
    boolean pauseStopsClock;

    int delayedPercent;
    int delayMillisMax = 8000;
    int clockSkewMillis = 1_000_000;

    /** The level of the broker groups that start from now on. */
    int featureLevel = Feature.LEVEL_SUPPORTED;

    /** The topics of a forgotten broker group are missing instead of unavailable. */
    boolean hasForgottenBrokerGroup;

    /** The share of calls that reach a deposed leader while there is one. */
    int misdirectedPercent;

    /** Lets a test hold back or replace the steps of branches and their outcomes. */
    BiFunction<BranchCommand, Supplier<CompletableFuture<BranchOutcome>>, CompletableFuture<BranchOutcome>>
            interceptStep = (step, call) -> call.get();

    /** Lets a test change the reports that broker groups receive. */
    UnaryOperator<Report> alterReport = UnaryOperator.identity();

    /** Lets a test change the calls of each leader that starts from now on. */
    BiFunction<SimulatedLeader, BrokerGroupNetwork, BrokerGroupNetwork> alterNetwork = (caller, network) -> network;

    Consumer<SimulatedLeader> onStart = leader -> {};
    private final VirtualTime time = new VirtualTime();

    private long arrivalCount;

    SimulatedCluster(long seed, PlantedFault fault) {
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.fault = fault;
    }

    /** Starts a new broker group, or the next term of an existing one. */
    SimulatedLeader start(String name) {
        SimulatedLeader previous = leaders.get(name);
        if (previous != null) {
            return restart(previous);
        }
        var store = new InMemoryStateStore();
        store.setFeatureLevel(featureLevel);
        return install(new SimulatedLeader(this, name, new UUID(random.nextLong(), 0), 1, store, List.of()));
    }

    /** Starts the next term, also of a stopped broker group. Uncommitted entries are lost. */
    SimulatedLeader restart(SimulatedLeader previous) {
        return install(new SimulatedLeader(
                this,
                previous.name,
                previous.uuid,
                previous.term + 1,
                previous.copyOfStore(),
                previous.replica.raft.entries()));
    }

    enum Restore {
        HAND_OVER,
        TAKE_OVER,
        FORCED_RECOVERY
    }

    /**
     * Replaces a broker group by one with its log up to the index. After a take-over, the previous leader continues until
     * {@link #stopOriginal}, unless it was stopped before. A hand-over fences it first, and a forced recovery follows its loss.
     */
    SimulatedLeader restore(SimulatedLeader previous, Restore kind, int lastIndex) {
        SimulatedLeader leader = restoreUnannounced(previous, kind, lastIndex);
        leaders.values().forEach(this::refreshRoutes);
        return leader;
    }

    /** Like {@link #restore}, but changes no routes. */
    SimulatedLeader restoreUnannounced(SimulatedLeader previous, Restore kind, int lastIndex) {
        if (kind == Restore.TAKE_OVER && leaders.remove(previous.name, previous)) {
            originals.put(previous.uuid, previous);
        } else {
            stop(previous.name);
        }

        boolean forced = kind == Restore.FORCED_RECOVERY;
        var leader = new SimulatedLeader(
                this,
                previous.name,
                forced ? previous.uuid : new UUID(random.nextLong(), 0),
                previous.term + HistoryTerms.JUMP,
                new InMemoryStateStore(),
                previous.replica.raft.entries().subList(0, lastIndex));
        leader.replica.commit(new MarkRestored(
                leader.loop.millis(),
                MarkRestored.TICKET_SHIFT_MIN,
                forced ? Optional.empty() : Optional.of(previous.uuid),
                forced,
                kind == Restore.HAND_OVER));
        return install(leader);
    }

    /** Starts an independent copy of another cluster's broker group. */
    SimulatedLeader startCopyOf(SimulatedLeader original) {
        var copy = new SimulatedLeader(
                this,
                original.name,
                new UUID(random.nextLong(), 0),
                original.term + HistoryTerms.JUMP,
                new InMemoryStateStore(),
                original.replica.raft.entries());
        copy.replica.commit(new MarkRestored(copy.loop.millis(), MarkRestored.TICKET_SHIFT_MIN, Optional.empty()));
        return install(copy);
    }

    /** Starts broker groups that know each other. Each hosts a topic with its own name and ID 1. The first one coordinates. */
    void startWithTopics(List<String> names) {
        for (String name : names) {
            SimulatedLeader leader = start(name);
            leader.create(name);
            leader.propose(new ConfigureTopic(1, name, TopicSettings.PIN));
        }
        running.forEach(this::refreshRoutes);
        run(500);
        moveHome(leader(names.get(0)), 2);
        run(2000);
    }

    SimulatedLeader leader(String name) {
        return Objects.requireNonNull(leaders.get(name), name);
    }

    /** Returns the leader that a request for the broker group reaches, which may be a deposed one. */
    Optional<SimulatedLeader> reach(String name) {
        Optional<SimulatedLeader> reached = misdirectedPercent > 0 && random.nextInt(100) < misdirectedPercent
                ? running.stream().filter(leader -> leader.name.equals(name)).findFirst()
                : Optional.ofNullable(leaders.get(name));
        return reached.filter(leader -> !paused.containsKey(leader));
    }

    /** An original has other addresses than its replacement, and only those who know its UUID use them. */
    Optional<SimulatedLeader> reach(String name, UUID uuid) {
        SimulatedLeader original = originals.get(uuid);
        return original == null ? reach(name) : Optional.of(original).filter(leader -> !paused.containsKey(leader));
    }

    boolean isOriginal(SimulatedLeader leader) {
        return leader.equals(originals.get(leader.uuid));
    }

    /** The original reads the seal of the take-over in its backup store. */
    void stopOriginal(SimulatedLeader original) {
        originals.remove(original.uuid);
        original.deposed = true;
        original.replica.raft.pauseCommits();
        running.remove(original);
    }

    void pause(SimulatedLeader leader) {
        paused.putIfAbsent(leader, new ArrayList<>());
    }

    /** The leader serves the waiting requests before any of its timers runs. */
    void resume(SimulatedLeader leader) {
        Objects.requireNonNullElse(paused.remove(leader), List.<Runnable>of()).forEach(Runnable::run);
    }

    long millis() {
        return time.millis();
    }

    private SimulatedLeader install(SimulatedLeader leader) {
        SimulatedLeader previous = leaders.put(leader.name, leader);
        if (previous != null) {
            previous.deposed = true;
            previous.replica.raft.pauseCommits();
            after(random.nextInt(10_000), () -> {
                running.remove(previous);
                previous.replica.raft.failPendingProposals(new ProposeResult.Indeterminate(previous.term));
            });
        }
        running.add(leader);
        onStart.accept(leader);
        return leader;
    }

    void stop(String name) {
        SimulatedLeader stopped = leaders.remove(name);
        if (stopped != null) {
            stopped.deposed = true;
            stopped.replica.raft.pauseCommits();
        }
        running.removeIf(leader -> leader.name.equals(name) && !isOriginal(leader));
    }

    void refreshRoutes(SimulatedLeader leader) {
        leader.routes = leaders.values().stream()
                .filter(other -> !other.name.equals(leader.name))
                .map(SimulatedLeader::route)
                .toList();
    }

    /** Runs {@code argosy cluster home}. */
    void moveHome(SimulatedLeader home, int era) {
        home.propose(new ReplaceClusterSettings(
                1,
                ReplaceClusterSettings.NO_BASE_VERSION,
                new SettingsVersion(new UUID(1, 1), era, home.name, era),
                ByteBuffer.allocate(0)));
    }

    void after(int millis, Runnable action) {
        time.schedule(Duration.ofMillis(millis).toNanos(), action);
    }

    void run(int millis) {
        for (long passed = 0; passed < millis; passed += TICK.toMillis()) {
            time.runUntil(time.nanos() + TICK.toNanos());
            for (SimulatedLeader leader : List.copyOf(running)) {
                if (!paused.containsKey(leader)) {
                    leader.loop.advance(TICK);
                } else if (!pauseStopsClock) {
                    leader.loop.pause(TICK);
                }
            }
        }
    }

    <T> T await(CompletableFuture<T> future) {
        for (int tick = 0; tick < 400 && !future.isDone(); tick++) {
            run(1);
        }
        if (!future.isDone()) {
            throw new AssertionError("a request has no response");
        }
        return future.join();
    }

    <T> T pick(Collection<T> choices) {
        return List.copyOf(choices).get(random.nextInt(choices.size()));
    }

    BrokerGroupNetwork networkOf(SimulatedLeader caller) {
        return new BrokerGroupNetwork() {
            @Override
            public CompletableFuture<Void> recallCopies(String address, String topic, Recall recall) {
                return call(caller, address, leader -> leader.recallCopies(topic, recall));
            }

            @Override
            public CompletableFuture<BranchOutcome> executeBranchStep(String address, UUID target, BranchCommand step) {
                return interceptStep.apply(
                        step, () -> call(caller, address, target, leader -> leader.transactions.execute(target, step)));
            }

            @Override
            public CompletableFuture<Report> survey(String address, Survey survey) {
                SimulatedLeader addressed = leaders.get(address);
                if (fault == PlantedFault.UNRESPONSIVE_MEANS_EMPTY && addressed != null && isolated.contains(address)) {
                    return CompletableFuture.completedFuture(plainReport(
                            addressed.route(),
                            new MetadataLeader.Confirmation(new ReplicaId(1), 0, 0, List.of()),
                            survey.directory(),
                            ReportedTopics.all(Map.of())));
                }
                return call(
                        caller,
                        address,
                        survey.target(),
                        leader -> fault != PlantedFault.CALLER_NOT_STORED
                                ? leader.cluster.report(survey).thenApply(alterReport)
                                : leader.cluster
                                        .report(new Survey(survey.target(), BrokerGroupDirectory.EMPTY, 0, 0, false))
                                        .thenApply(report -> plainReport(
                                                report.group(),
                                                report.confirmation(),
                                                report.directory().merge(survey.directory()),
                                                report.topics())));
            }

            @Override
            public CompletableFuture<Optional<SettingsTable>> describeSettings(
                    String address, Optional<SettingsVersion> known) {
                return call(
                        caller,
                        address,
                        leader -> CompletableFuture.completedFuture(ClusterSettingsSync.respond(
                                leader.replica.state.settings().current(), known)));
            }

            @Override
            public CompletableFuture<SettingsPage> listSettings(String address, SettingsQuery query) {
                return call(
                        caller,
                        address,
                        leader -> CompletableFuture.completedFuture(TopicAndGroupSettingsSync.respond(
                                leader.replica.state,
                                leader.uuid.getMostSignificantBits() + (leader.term << 32),
                                query)));
            }

            @Override
            public CompletableFuture<PartHost.Response> changePart(String address, PartHost.Request request) {
                return call(caller, address, leader -> leader.cluster.partHost().execute(request));
            }

            @Override
            public CompletableFuture<TopicReport> describeTopic(String address, String topic) {
                return call(
                        caller,
                        address,
                        leader -> leader.cluster.topicSurveyor().report(topic));
            }

            @Override
            public CompletableFuture<Void> prepareTopics(String address, TopicPreparation request) {
                return call(caller, address, leader -> leader.cluster.prepareTopics(request));
            }

            @Override
            public CompletableFuture<Map<String, BrokerError>> autoCreate(
                    String address, String user, List<String> topics) {
                return call(caller, address, leader -> leader.autoCreate(user, topics));
            }

            @Override
            public CompletableFuture<List<ForwardedBatch.Result>> forward(String address, ForwardedBatch batch) {
                return call(
                        caller, address, batch.host(), leader -> leader.coordinator.execute(withFault(batch, leader)));
            }
        };
    }

    private ForwardedBatch withFault(ForwardedBatch batch, SimulatedLeader host) {
        Stamp sent = batch.stamp();
        Stamp stamp = switch (fault) {
            case SEQUENCE_IGNORED -> new Stamp(sent.coordinator(), sent.epoch(), sent.term(), ++arrivalCount);
            case EPOCH_IGNORED ->
                host.cluster
                        .stored()
                        .coordinator()
                        .map(current -> new Stamp(current.uuid(), current.epoch(), sent.term(), sent.sequence()))
                        .orElse(sent);
            default -> sent;
        };
        return new ForwardedBatch(
                stamp,
                batch.host(),
                fault == PlantedFault.HOST_TERM_IGNORED ? host.term : batch.hostTerm(),
                batch.operations());
    }

    private <R> CompletableFuture<R> call(
            SimulatedLeader caller, String address, Function<SimulatedLeader, CompletableFuture<R>> handler) {
        return call(caller, address, new UUID(0, 0), handler);
    }

    private <R> CompletableFuture<R> call(
            SimulatedLeader caller,
            String address,
            UUID target,
            Function<SimulatedLeader, CompletableFuture<R>> handler) {
        CompletableFuture<R> response = new CompletableFuture<>();
        Runnable fail = () -> response.completeExceptionally(BrokerError.retryLater("no response"));
        after(TIMEOUT_MILLIS, fail);
        if (running.contains(caller)
                && !paused.containsKey(caller)
                && !isolated.contains(caller.name)
                && !isolated.contains(address)) {
            after(
                    delayMillis(),
                    () -> reach(address, target)
                            .ifPresentOrElse(
                                    leader -> {
                                        var _ = handler.apply(leader)
                                                .whenComplete((result, failure) -> after(delayMillis(), () -> {
                                                    if (!running.contains(caller)) {
                                                        return;
                                                    }
                                                    if (failure == null) {
                                                        response.complete(result);
                                                    } else {
                                                        requireExpected(failure);
                                                        fail.run();
                                                    }
                                                }));
                                    },
                                    fail));
        }
        return response;
    }

    static void requireExpected(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (!(cause instanceof BrokerError || cause instanceof GroupError)) {
            throw new IllegalStateException("unexpected failure", failure);
        }
    }

    private int delayMillis() {
        return random.nextInt(100) < delayedPercent ? random.nextInt(delayMillisMax) : 0;
    }

    /** Returns the report of a new broker group of this version. */
    static Report plainReport(
            BrokerGroup group,
            MetadataLeader.Confirmation confirmation,
            BrokerGroupDirectory directory,
            ReportedTopics topics) {
        return new Report(
                group,
                confirmation,
                directory,
                topics,
                false,
                FeatureLevel.LEGACY_CLUSTER_ID,
                Set.of(),
                Feature.LEVEL_SUPPORTED,
                List.of());
    }
}
