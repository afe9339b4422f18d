package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.SimulatedConsumer.CALLER;
import static java.util.Objects.requireNonNull;

import io.argosy.broker.api.ClusterMetadataApi.TopicQuery;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork;
import io.argosy.broker.leader.cluster.TopicSurveyor.TopicReport;
import io.argosy.broker.leader.sync.QueueListRecorder;
import io.argosy.broker.leader.topic.TopicChange.Source;
import io.argosy.broker.leader.topic.TopicPlan;
import io.argosy.broker.simulation.cluster.SimulatedCluster.Restore;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.KafkaSettings;
import io.argosy.broker.state.command.RecordPeerTopics;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * One seeded run of all mechanisms by which three broker groups agree, through outages, restores and restarts of the name server.
 *
 * <p>Sends and operators must be able to create topics during an outage, so a FIFO topic may exist twice if a fault was near its
 * creation, or if the operator was warned. It must not if the cluster had been calm, or once it has existed for a calm period.
 */
final class MemberSimulation {
    private static final List<String> NAMES = List.of("g1", "g2", "g3");
    private static final String HOME = "g1";
    private static final String ORDERED_TOPIC = "ordered";
    private static final String MAPPED_TOPIC = "mapped";
    private static final int STEPS = 600;
    private static final int STEP_MILLIS = 100;

    /** Covers the calls that a fault has delayed, and the next survey. */
    private static final int CALM_MILLIS = 7000;

    /** Each disables one rule, from outside the production classes. */
    enum Break {
        NONE,
        /** A leader does not report the changes that it is about to make. */
        CLAIMS_NOT_REPORTED,
        /** Only the replica that has seen a FIFO topic remembers its host. */
        HOSTS_NOT_REPLICATED,
        /** A leader asks only the broker groups that a name server lists about a topic. */
        TOPIC_PEERS_FROM_NAME_SERVERS,
        /** A leader copies users only from the broker groups that a name server lists. */
        USER_PEERS_FROM_NAME_SERVERS,
        /** A copy of the users counts as a new change. */
        COPIED_USERS_COUNT_AS_NEWER
    }

    private final SimulatedCluster world;
    private final SimulatedNameServer nameServer;
    private final Random random;
    private final Break planted;
    private final List<String> violations = new ArrayList<>();

    /** The latest leader of each broker group, even if it is stopped. */
    private final Map<String, SimulatedLeader> latest = new TreeMap<>();

    private final Map<String, SimulatedMember> members = new HashMap<>();
    private final Map<String, Integer> oldestRestorableIndexes = new HashMap<>();
    private final Map<String, Long> createdMillisByTopic = new TreeMap<>();

    /** For each FIFO topic that has existed for a calm period, the last index of each broker group at its end. */
    private final Map<String, Map<String, Integer>> settledTopics = new TreeMap<>();

    private final Set<String> excusedTopics = new HashSet<>();

    /** The number of revoked permissions in each broker group. The content of the cluster settings is only this number. */
    private final Map<String, Integer> revokedCounts = new HashMap<>();

    private long lastFaultMillis;
    private int step;

    MemberSimulation(long seed, Break planted) {
        this.planted = planted;
        world = new SimulatedCluster(seed, PlantedFault.NONE);
        random = world.random;
        nameServer = new SimulatedNameServer(world);
        world.clockSkewMillis = 1 + random.nextInt(2000);
        world.onStart = this::onStart;
        world.alterNetwork = this::plantInCalls;
    }

    /** Returns the violations. Each seed omits some kinds of fault, so that the others meet a working cluster. */
    List<String> run() {
        setUp();
        List<Runnable> faults = Stream.<Runnable>of(
                        this::failOver,
                        this::isolate,
                        this::interrupt,
                        this::restore,
                        this::restore,
                        this::restartNameServer)
                .filter(fault -> random.nextInt(3) > 0)
                .toList();
        world.delayedPercent = 50;
        world.delayMillisMax = 200;
        for (; step < STEPS && violations.isEmpty(); step++) {
            // Faults come in bursts, so that they overlap and topics settle between them.
            if (step % 200 > 130 && !faults.isEmpty() && random.nextInt(12) == 0) {
                world.pick(faults).run();
            }
            switch (random.nextInt(20)) {
                case 0 -> revokePermission();
                case 1 -> changeRetention();
                case 2, 3, 4, 5, 6 -> useFifoTopic();
                default -> {}
            }
            advance();
        }
        if (violations.isEmpty()) {
            checkAgreement();
        }
        return violations;
    }

    private void setUp() {
        NAMES.forEach(world::start);
        var ordered = TopicSettings.of(TopicValues.NONE.with(TopicSetting.ORDERED, 1), KafkaSettings.NONE, 0);
        for (SimulatedLeader leader : latest.values()) {
            leader.create(ORDERED_TOPIC);
            leader.propose(new ConfigureTopic(1, ORDERED_TOPIC, ordered.withChangeTime(1)));
        }
        revokePermission();
        world.run(3000);
        var mapped = new CreateTopic(1, MAPPED_TOPIC, NAMES.size(), Duration.ofDays(1));
        world.await(world.leader(HOME).cluster.maps().create("", mapped, NAMES, List.of()));
        world.run(4000);
        latest.forEach((name, leader) -> oldestRestorableIndexes.put(name, leader.lastIndex()));
    }

    private void onStart(SimulatedLeader leader) {
        latest.put(leader.name, leader);
        members.put(leader.name, new SimulatedMember(leader));
        nameServer.connect(leader);
        leader.alterCommand = command -> plantInLog(leader, command);
    }

    private void advance() {
        world.run(STEP_MILLIS);
        if (world.leaders.size() < NAMES.size() || !world.isolated.isEmpty()) {
            lastFaultMillis = world.millis();
        }
        createdMillisByTopic.replaceAll(this::checkFifoTopic);
        latest.values().forEach(this::checkLeader);
    }

    private void check(boolean condition, String violation, Object subject) {
        if (!condition) {
            violations.add(violation + ": " + subject + " at " + world.millis() + " ms");
        }
    }

    /** Returns since when the topic exists. */
    private long checkFifoTopic(String topic, long createdMillis) {
        long copyCount = latest.values().stream()
                .filter(leader -> leader.replica.topics.topic(topic).isPresent())
                .count();
        boolean isCalm = world.millis() - lastFaultMillis > CALM_MILLIS;
        if (copyCount == 0) {
            settledTopics.remove(topic);
            return world.millis();
        }
        if (copyCount > 1 && excusedTopics.add(topic)) {
            check(!isCalm && !settledTopics.containsKey(topic), "a FIFO topic exists twice", topic);
        }
        if (isCalm && world.millis() - createdMillis > CALM_MILLIS / 2 && !settledTopics.containsKey(topic)) {
            Map<String, Integer> indexes = new HashMap<>();
            latest.forEach((name, leader) -> indexes.put(name, leader.lastIndex()));
            settledTopics.put(topic, indexes);
        }
        return createdMillis;
    }

    private void checkLeader(SimulatedLeader leader) {
        int count = revokedCountOf(leader);
        check(count >= revokedCounts.getOrDefault(leader.name, 0), "a revoked permission is back", leader.name);
        revokedCounts.put(leader.name, count);
        var queueList = QueueListRecorder.toProto(orderedTopicOf(leader).queueList());
        check(queueList.getOtherHostsCount() == NAMES.size() - 1, "a queue list lacks a host", leader.name);
    }

    /** All faults end, except that the name server may stay down. */
    private void checkAgreement() {
        while (world.millis() - lastFaultMillis < 1000) {
            advance();
        }
        // A new UUID is known only once a name server has introduced it.
        world.run(6000);
        if (random.nextBoolean()) {
            nameServer.stop();
        }
        SimulatedLeader last = world.leader(world.pick(NAMES));
        world.stop(last.name);
        restoreNow(last, Restore.FORCED_RECOVERY);
        int revokedCount = latest.values().stream()
                .mapToInt(MemberSimulation::revokedCountOf)
                .max()
                .orElseThrow();
        long changedMillis = latest.values().stream()
                .mapToLong(MemberSimulation::changedMillisOf)
                .max()
                .orElseThrow();
        while (world.millis() - lastFaultMillis < 2 * CALM_MILLIS) {
            advance();
        }
        var query = new TopicQuery(false, List.of(MAPPED_TOPIC), List.of(), false);
        for (SimulatedLeader leader : latest.values()) {
            check(revokedCountOf(leader) == revokedCount, "a revoked permission is back", leader.name);
            check(changedMillisOf(leader) == changedMillis, "a topic has outdated settings", leader.name);
            var topic = world.await(leader.metadata.describeTopics(CALLER, query, leader.loop))
                    .topics()
                    .get(0);
            check(topic.error().isEmpty() && topic.queueCount() == NAMES.size(), "partitions are missing", topic);
            var coordinator = leader.cluster.stored().coordinator();
            check(
                    coordinator
                            .filter(listing -> listing.uuid().equals(world.leader(HOME).uuid))
                            .isPresent(),
                    "the home group does not coordinate",
                    coordinator);
        }
    }

    private Optional<SimulatedLeader> anyLeader() {
        return Optional.ofNullable(world.leaders.get(world.pick(NAMES)));
    }

    /** Several clients use one name at about the same time, in any broker group. */
    private void useFifoTopic() {
        String topic = "fifo" + (random.nextBoolean() ? step / 10 : random.nextInt(step / 10 + 1));
        createdMillisByTopic.putIfAbsent(topic, world.millis());
        for (int client = random.nextInt(3); client >= 0; client--) {
            world.after(random.nextInt(200), () -> anyLeader().ifPresent(leader -> useFifoTopic(topic, leader)));
        }
    }

    private void useFifoTopic(String topic, SimulatedLeader leader) {
        SimulatedMember member = requireNonNull(members.get(leader.name));
        if (random.nextBoolean()) {
            var _ = member.send(topic);
            return;
        }
        member.create(topic, random.nextInt(4) == 0 ? Source.OPERATOR : Source.BROADCAST, plan -> {
            if (plan instanceof TopicPlan.Accepted accepted
                    && accepted.warning().isPresent()) {
                excusedTopics.add(topic);
            }
        });
    }

    /** The operator changes users only while the home group has the newest ones. */
    private void revokePermission() {
        SimulatedLeader home = world.leaders.get(HOME);
        if (home == null || latest.values().stream().anyMatch(other -> revokedCountOf(other) > revokedCountOf(home))) {
            return;
        }
        long version = home.replica
                .state
                .settings()
                .current()
                .map(users -> users.version().version())
                .orElse(0L);
        home.propose(users(version + 1, ByteBuffer.allocate(4).putInt(0, revokedCountOf(home) + 1)));
    }

    private static ReplaceClusterSettings users(long version, ByteBuffer content) {
        return new ReplaceClusterSettings(
                1,
                ReplaceClusterSettings.NO_BASE_VERSION,
                new SettingsVersion(new UUID(1, 1), 2, HOME, version),
                content);
    }

    private static int revokedCountOf(SimulatedLeader leader) {
        return leader.replica
                .state
                .settings()
                .current()
                .map(users -> users.content().duplicate().getInt())
                .orElse(0);
    }

    private void changeRetention() {
        var settings =
                TopicSettings.NONE.withRetention(Duration.ofHours(25 + step)).withChangeTime(world.millis());
        anyLeader().ifPresent(leader -> leader.propose(new ConfigureTopic(world.millis(), ORDERED_TOPIC, settings)));
    }

    private static TopicView orderedTopicOf(SimulatedLeader leader) {
        return leader.replica.topics.topic(ORDERED_TOPIC).orElseThrow();
    }

    private static long changedMillisOf(SimulatedLeader leader) {
        return orderedTopicOf(leader).clusterWideSettings().changedMillis();
    }

    private void failOver() {
        lastFaultMillis = world.millis();
        anyLeader().ifPresent(world::restart);
    }

    private void isolate() {
        String name = world.pick(NAMES);
        world.isolated.add(name);
        world.after(STEP_MILLIS + random.nextInt(8000), () -> world.isolated.remove(name));
    }

    private void interrupt() {
        anyLeader().ifPresent(leader -> stopUntil(leader, () -> world.restart(leader)));
    }

    private void restore() {
        anyLeader()
                .ifPresent(leader ->
                        stopUntil(leader, () -> restoreNow(leader, world.pick(List.of(Restore.values())))));
    }

    private void stopUntil(SimulatedLeader leader, Runnable restart) {
        world.stop(leader.name);
        world.after(STEP_MILLIS + random.nextInt(8000), restart);
    }

    /** The restore itself may undo revocations, and the records of topics. */
    private void restoreNow(SimulatedLeader old, Restore kind) {
        int lostCount = kind == Restore.HAND_OVER ? 0 : random.nextInt(20);
        int lastIndex = Math.max(old.lastIndex() - lostCount, requireNonNull(oldestRestorableIndexes.get(old.name)));
        SimulatedLeader restored = world.restoreUnannounced(old, kind, lastIndex);
        oldestRestorableIndexes.put(old.name, restored.lastIndex());
        settledTopics.values().removeIf(indexes -> requireNonNull(indexes.get(old.name)) > lastIndex);
        revokedCounts.remove(old.name);
        lastFaultMillis = world.millis();
    }

    private void restartNameServer() {
        nameServer.stop();
        world.after(random.nextInt(3000), nameServer::start);
    }

    private ByteBuffer plantInLog(SimulatedLeader leader, ByteBuffer command) {
        Command.Kind kind = Command.kindOf(command);
        if (planted == Break.HOSTS_NOT_REPLICATED && kind == Command.Kind.PEER_TOPICS) {
            return new RecordPeerTopics(1, leader.name, false, List.of()).encode();
        }
        if (planted == Break.COPIED_USERS_COUNT_AS_NEWER && kind == Command.Kind.REPLACE_SETTINGS) {
            ReplaceClusterSettings copy = ReplaceClusterSettings.decode(command.duplicate());
            return users(copy.version().version() + 1, copy.content()).encode();
        }
        return command;
    }

    private BrokerGroupNetwork plantInCalls(SimulatedLeader caller, BrokerGroupNetwork network) {
        return (BrokerGroupNetwork) Proxy.newProxyInstance(
                BrokerGroupNetwork.class.getClassLoader(),
                new Class<?>[] {BrokerGroupNetwork.class},
                (proxy, method, arguments) -> {
                    boolean isRouted = caller.routes.stream()
                            .anyMatch(route -> route.name().equals(arguments[0]));
                    boolean asksForTopic = method.getName().equals("describeTopic");
                    if (planted == Break.CLAIMS_NOT_REPORTED && asksForTopic) {
                        return network.describeTopic((String) arguments[0], (String) arguments[1])
                                .thenApply(report -> new TopicReport(report.copy(), List.of()));
                    }
                    if (planted == Break.TOPIC_PEERS_FROM_NAME_SERVERS && asksForTopic && !isRouted) {
                        return CompletableFuture.completedFuture(new TopicReport(Optional.empty(), List.of()));
                    }
                    if (planted == Break.USER_PEERS_FROM_NAME_SERVERS
                            && method.getName().equals("describeSettings")
                            && !isRouted) {
                        return CompletableFuture.completedFuture(Optional.empty());
                    }
                    return method.invoke(network, arguments);
                });
    }
}
