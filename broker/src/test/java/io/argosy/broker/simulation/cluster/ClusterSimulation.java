package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.SimulatedConsumer.CALLER;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.ClusterMetadataApi.Topic;
import io.argosy.broker.api.ClusterMetadataApi.TopicQuery;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One seeded run: clients and operators act while faults occur, and afterwards everything must work again. */
final class ClusterSimulation {

    private static final int STEPS = 600;
    private static final int BROKER_GROUPS_MAX = 3;

    /** The history of a topic's only partition since its first send. */
    private static final class Partition {
        final String host;

        @Nullable
        CommittedOffset storedCommit;

        long storedOffset;
        long acknowledgedOffset;

        /** The numbers of the consumers that have looked up the offset, and of those whose successor has done so. */
        final Set<String> started = new HashSet<>();

        final Set<String> superseded = new HashSet<>();

        Partition(String host) {
            this.host = host;
        }
    }

    private final SimulatedCluster world;
    private final Random random;
    private final Map<String, Partition> partitions = new TreeMap<>();
    private final Set<String> abandonedTopics = new HashSet<>();
    private final Set<String> stoppedGroups = new TreeSet<>();
    private final List<String> violations = new ArrayList<>();

    /** Names arrive in descending order, and all have the same hash code. */
    private final Deque<String> names =
            new ArrayDeque<>(List.of("BBBBBB", "BBBBAa", "BBAaBB", "BBAaAa", "AaBBBB", "AaAaAa"));

    private int step;
    private int consumerCount;
    private int homeEra = 1;

    ClusterSimulation(long seed, PlantedFault fault) {
        world = new SimulatedCluster(seed, fault);
        random = world.random;
        world.onStart = leader ->
                leader.replica.machine.onApplied(entries -> entries.forEach(entry -> checkCommits(leader, entry)));
    }

    /** Returns the violations of safety. Each seed omits some kinds of fault, so that the others meet a working cluster. */
    List<String> run() {
        List<Runnable> faults = Stream.<Runnable>of(
                        this::failOver,
                        this::failOver,
                        this::isolate,
                        this::stallLog,
                        this::changeRoutes,
                        this::copyTopic,
                        this::retire,
                        () -> world.moveHome(anyLeader(), ++homeEra))
                .filter(fault -> random.nextBoolean())
                .toList();
        world.delayedPercent = random.nextInt(3) * 4;
        world.start(names.remove());
        for (; step < STEPS && violations.isEmpty(); step++) {
            faults.stream().filter(fault -> random.nextInt(40) == 0).forEach(Runnable::run);
            switch (random.nextInt(30)) {
                case 0 -> add();
                case 1, 2, 3 -> consume();
                case 4, 5, 6, 7, 8, 9, 10, 11, 12, 13 -> produce(recentTopic(), world.pick(world.running));
                default -> {}
            }
            world.run(100);
        }
        return violations;
    }

    void assertRecovers() {
        world.delayedPercent = 0;
        world.run(10_000);
        world.running.forEach(world::refreshRoutes);
        stoppedGroups.forEach(name -> world.await(anyLeader().cluster.forget(name)));
        world.run(10_000);
        world.running.forEach(leader -> produce("new", leader));
        world.run(4000);
        assertThat(world.running)
                .filteredOn(leader -> leader.replica.topics.topic("new").isPresent())
                .hasSize(1);
        assertThat(partitions).containsKey("new");
        var cluster = world.await(anyLeader().metadata.describeCluster());
        assertThat(cluster.liveNodesOfAllBrokerGroups())
                .extracting(node -> node.id())
                .doesNotHaveDuplicates()
                .hasSameSizeAs(world.running);
        for (SimulatedLeader leader : world.running) {
            assertThat(world.await(leader.metadata.describeCluster()).coordinator())
                    .isPresent()
                    .isEqualTo(cluster.coordinator());
        }
        partitions.forEach((topic, partition) -> {
            var consumer = new SimulatedConsumer(
                    topic, leaderOf(cluster.coordinator().orElseThrow().host()));
            assertThat(world.await(consumer.start())).isEqualTo(partition.storedOffset);
            assertThat(world.await(consumer.commit(partition.storedOffset + 1, "")))
                    .isEmpty();
            assertThat(leaderOf(partition.host).coordinator.assignments(topic)).hasSize(1);
            consumer.leave();
        });
        world.run(6000);
        partitions
                .keySet()
                .forEach(topic -> assertThat(world.running).noneMatch(leader -> leader.clients.hasKafkaMembers(topic)));
        assertThat(violations).isEmpty();
    }

    private SimulatedLeader leaderOf(String name) {
        return Objects.requireNonNull(world.leaders.get(name));
    }

    private SimulatedLeader anyLeader() {
        return world.pick(world.leaders.values());
    }

    private String recentTopic() {
        return "t" + (step / 30 + random.nextInt(3));
    }

    private void check(boolean condition, String topic, String violation) {
        if (!condition && !abandonedTopics.contains(topic)) {
            violations.add("step " + step + ", topic " + topic + ": " + violation);
        }
    }

    /** Runs the action outside the future, which would hide its exceptions. */
    private <T> void onSuccess(CompletableFuture<T> future, Consumer<T> action) {
        var _ = future.whenComplete((result, failure) -> world.after(0, () -> {
            if (failure == null) {
                action.accept(result);
            } else {
                SimulatedCluster.requireExpected(failure);
            }
        }));
    }

    private void produce(String name, SimulatedLeader bootstrap) {
        Partition used = partitions.get(name);
        onSuccess(
                bootstrap.metadata.describeTopics(
                        CALLER, new TopicQuery(false, List.of(name), List.of(), true), bootstrap.loop),
                description -> {
                    Topic topic = description.topics().get(0);
                    topic.error()
                            .ifPresent(error -> check(
                                    used == null || error.code() == ErrorCode.HA_NOT_AVAILABLE, name, error.text()));
                    topic.hosts().stream()
                            .findFirst()
                            .map(replicas -> replicas.brokerGroup())
                            .ifPresent(host -> {
                                check(used == null || used.host.equals(host), name, "the metadata names a second host");
                                world.after(
                                        random.nextInt(2000),
                                        () -> Optional.ofNullable(world.leaders.get(host))
                                                .ifPresent(leader -> send(name, leader)));
                            });
                });
    }

    private void send(String topic, SimulatedLeader leader) {
        onSuccess(leader.metadata.prepareTopics(CALLER, () -> Stream.of(topic), leader.loop), prepared -> {
            boolean accepted = leader.metadata
                    .ensurePinned(CALLER, topic)
                    .filter(error ->
                            world.fault != PlantedFault.PIN_NOT_AWAITED || error.code() != ErrorCode.HA_NOT_AVAILABLE)
                    .isEmpty();
            if (accepted
                    && leader.replica.topics.topic(topic).isPresent()
                    && !leader.metadata.localPartitions(topic).isElsewhere(0)) {
                // Any entry can stand for the batch.
                leader.replica.proposer.propose(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED), outcome -> {
                    if (outcome.isDone() && !abandonedTopics.contains(topic)) {
                        check(
                                partitions
                                        .computeIfAbsent(topic, first -> new Partition(leader.name))
                                        .host
                                        .equals(leader.name),
                                topic,
                                "two broker groups have stored records");
                    }
                });
            }
        });
    }

    private void findCoordinator(Consumer<SimulatedLeader> action) {
        onSuccess(
                anyLeader().metadata.describeCluster(),
                cluster -> cluster.coordinator()
                        .map(node -> world.leaders.get(node.host()))
                        .ifPresent(action));
    }

    private void consume() {
        if (partitions.isEmpty()) {
            return;
        }
        String topic = world.pick(partitions.keySet().stream().limit(5).toList());
        Partition partition = Objects.requireNonNull(partitions.get(topic));
        String number = Integer.toString(++consumerCount);
        Set<String> predecessors = Set.copyOf(partition.started);
        long acknowledged = partition.acknowledgedOffset;
        findCoordinator(leader -> {
            var consumer = new SimulatedConsumer(topic, leader);
            onSuccess(consumer.start(), offset -> {
                check(offset >= acknowledged, topic, "a lookup misses an acknowledged commit");
                partition.superseded.addAll(predecessors);
                partition.started.add(number);
                keepCommitting(consumer, number, partition, offset + 1);
            });
        });
    }

    /** The consumer ignores all errors, so it continues after its removal. */
    private void keepCommitting(SimulatedConsumer consumer, String number, Partition partition, long offset) {
        if (step == STEPS || random.nextInt(25) == 0) {
            return;
        }
        onSuccess(
                consumer.commit(offset, number),
                error -> partition.acknowledgedOffset =
                        Math.max(partition.acknowledgedOffset, error.isEmpty() ? offset : 0));
        if (random.nextInt(8) == 0) {
            findCoordinator(leader -> consumer.coordinator = leader);
        }
        world.after(100 + random.nextInt(1000), () -> keepCommitting(consumer, number, partition, offset + 1));
    }

    private void checkCommits(SimulatedLeader leader, LogEntry entry) {
        if (Command.kindOf(entry.payload()) != Command.Kind.CONSUME) {
            return;
        }
        for (var change : UpdateConsumerProgress.decode(entry.payload()).changes()) {
            String topic = change.queue().group();
            Partition partition = partitions.get(topic);
            if (partition != null && change.change() instanceof CommittedOffset commit) {
                check(partition.host.equals(leader.name), topic, "an offset is stored with another copy");
                check(!partition.superseded.contains(commit.metadata()), topic, "a removed member has committed");
                // The coordinator sends a commit from an outage again if the host's response is lost.
                boolean isRetry = commit.equals(partition.storedCommit);
                check(isRetry || commit.offset() > partition.storedOffset, topic, "the committed offset goes back");
                partition.storedCommit = commit;
                partition.storedOffset = commit.offset();
            }
        }
    }

    /** The design's one assumption: a name server shows a new broker group at least one of the others. */
    private void add() {
        if (world.leaders.size() < BROKER_GROUPS_MAX && !names.isEmpty()) {
            BrokerGroup contact = anyLeader().route();
            world.start(names.remove()).routes = List.of(contact);
        }
    }

    /** The new leader has no routes, as if the name servers had restarted. */
    private void failOver() {
        world.start(anyLeader().name);
    }

    private void isolate() {
        String name = anyLeader().name;
        world.isolated.add(name);
        world.after(random.nextInt(6000), () -> world.isolated.remove(name));
    }

    private void stallLog() {
        SimulatedLeader leader = anyLeader();
        if (random.nextBoolean()) {
            leader.replica.raft.pauseCommits();
        } else {
            leader.replica.raft.rejectProposalsWith(new ProposeResult.Busy("full"));
        }
        world.after(random.nextInt(4000), () -> {
            if (!leader.deposed) {
                leader.replica.raft.acceptAllProposals();
                leader.replica.raft.resumeCommits();
            }
        });
    }

    private void changeRoutes() {
        SimulatedLeader leader = anyLeader();
        world.refreshRoutes(leader);
        leader.routes =
                leader.routes.stream().filter(route -> random.nextBoolean()).toList();
    }

    /** An operator or a RocketMQ producer creates a topic, or spreads it. */
    private void copyTopic() {
        anyLeader().create(recentTopic());
        anyLeader().create("t" + random.nextInt(5));
    }

    /** Drains a broker group. One that is already draining is removed or lost, and the operator gives up its topics. */
    private void retire() {
        SimulatedLeader leader = anyLeader();
        if (leader.stage() == BrokerGroupStage.SERVING) {
            leader.propose(new SetBrokerGroupStage(1, BrokerGroupStage.LEAVING, 0));
        } else if (world.leaders.keySet().stream()
                                .filter(name -> !stoppedGroups.contains(name))
                                .count()
                        > 1
                && stoppedGroups.add(leader.name)) {
            abandonTopics(leader);
            if (random.nextBoolean()) {
                leader.propose(new SetBrokerGroupStage(
                        1, BrokerGroupStage.GONE, leader.replica.raft.status().appliedIndex()));
            }
            world.after(random.nextInt(1000), () -> {
                abandonTopics(leaderOf(leader.name));
                world.stop(leader.name);
                SimulatedLeader other = anyLeader();
                world.refreshRoutes(other);
                onSuccess(other.cluster.forget(leader.name), rejection -> {});
            });
        }
    }

    private void abandonTopics(SimulatedLeader leader) {
        leader.replica.topics.all().forEach(topic -> abandonedTopics.add(topic.name()));
        partitions.keySet().removeAll(abandonedTopics);
    }
}
