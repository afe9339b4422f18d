package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.SimulatedConsumer.CALLER;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ClusterMetadataApi.Replicas;
import io.argosy.broker.api.ClusterMetadataApi.Topic;
import io.argosy.broker.api.ClusterMetadataApi.TopicQuery;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.simulation.cluster.SimulatedCluster.Restore;
import io.argosy.broker.simulation.cluster.SimulatedConsumer.Reply;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka clients use topics with copies in several broker groups. A topic's hosts are written with one letter per partition. */
final class FirstUseTest {
    private static final List<String> GROUPS = List.of("a", "b", "c");
    private static final String DLQ = "%DLQ%billing";
    private static final String RETRY = "%RETRY%billing";

    /** Covers the wait for a deletion, and the repair after it. */
    private static final int REPAIR_MILLIS = 25_000;

    private SimulatedCluster world = start(0);

    /** Broker group "a" coordinates the consumer groups. */
    private static SimulatedCluster start(long seed) {
        var started = new SimulatedCluster(seed, PlantedFault.NONE);
        started.startWithTopics(GROUPS);
        return started;
    }

    @Test
    void metadataShowsTheQueuesInTheOrderOfTheirBrokerGroupsAndChangesNothing() {
        create("t", "ccc", "a", "bb");
        List<Integer> lastIndexes = lastIndexes();

        UUID uuid = describe("a", "t").uuid().orElseThrow();
        for (String group : GROUPS) {
            for (TopicQuery query : List.of(
                    new TopicQuery(true, List.of(), List.of(), true),
                    new TopicQuery(false, List.of("t"), List.of(), true),
                    new TopicQuery(false, List.of(), List.of(uuid), true))) {
                assertThat(ask(group, query))
                        .filteredOn(topic -> topic.uuid().equals(Optional.of(uuid)))
                        .extracting(FirstUseTest::hostsOf)
                        .containsExactly("abbccc");
            }
            assertThat(world.leader(group).metadata.topicName(uuid)).contains("t");
        }
        assertThat(lastIndexes()).isEqualTo(lastIndexes);
    }

    @Test
    void topicIdChangesWhenAQueueGetsAnotherPartitionNumber() {
        create("t", "b", "c");
        UUID before = describe("a", "t").uuid().orElseThrow();
        create("t", "a");

        assertThat(describe("a", "t").uuid().orElseThrow()).isNotEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void firstUseInAnyBrokerGroupStoresTheMapThatClientsHaveSeen(String group) {
        create("t", "bb", "c");
        Topic seen = describe("a", "t");

        CompletableFuture<?> prepared = prepare(group, "t");
        while (!prepared.isDone()) {
            assertThat(hostsOf(describe("c", "t"))).isEqualTo("bbc");
        }

        assertThat(copy("b", "t").partitionMap()).isEqualTo(seen.map());
        assertThat(use("b", "t")).isEmpty();
        assertThat(use("c", "t")).isEmpty();
        assertThat(describe("a", "t").uuid()).isEqualTo(seen.uuid());
    }

    @Test
    void concurrentFirstUsesAllSucceed() {
        create("t", "a", "b", "c");
        var uses = GROUPS.stream()
                .map(group -> prepare(group, "t").thenApply(done -> errorOf(group, "t")))
                .toList();

        assertThat(uses.stream().map(world::await)).containsOnly(Optional.empty());
    }

    @Test
    void lookupFindsTheOffsetsOfOtherProtocolsWithoutPinning() {
        create("t", "bb", "cc");
        commitWithAnotherProtocol("b", "t", 1, 11);
        commitWithAnotherProtocol("c", "t", 0, 20);
        commitWithAnotherProtocol("c", "t", 1, 21);
        world.run(3000);
        // The other hosts have not seen this copy yet.
        create("t", "a");

        assertThat(lookUp("t", 5)).isEqualTo(Map.of(2, 11L, 3, 20L, 4, 21L));
        assertThat(GROUPS).noneMatch(group -> copy(group, "t").pinned());
        assertThat(use("a", "t")).isEmpty();
        assertThat(lookUp("t", 5)).isEqualTo(Map.of(2, 11L, 3, 20L, 4, 21L));
    }

    @ParameterizedTest
    @CsvSource({"a, bb c", "c, bb c", "a, bb", "b, bb"})
    void offsetsThatAConsumerHasLookedUpKeepTheirQueues(String askedGroup, String copies) {
        create("t", copies.split(" ", -1));
        commitWithAnotherProtocol("b", "t", 1, 11);
        String hosts = hostsOf(describe("a", "t"));
        assertThat(pinForConsumer(askedGroup, "t")).isTrue();
        assertThat(lookUp("t", 2)).isEqualTo(Map.of(1, 11L));

        create("t", "a");
        assertThat(use("b", "t")).isEmpty();
        assertThat(hostsOf(describe("a", "t"))).isEqualTo(hosts);
    }

    @Test
    void consumerGetsNoOffsetUntilTheMapIsStored() {
        create("t", "b", "c");
        world.leader("c").replica.raft.pauseCommits();
        assertThat(pinForConsumer("a", "t")).isFalse();

        world.leader("c").replica.raft.resumeCommits();
        world.run(5000);
        assertThat(pinForConsumer("a", "t")).isTrue();
    }

    @Test
    void offsetIsNotCommittedUnderAProvisionalNumber() {
        create("t", "b", "c");
        var consumer = new SimulatedConsumer("t", world.leader("a"));
        world.await(consumer.start());

        assertThat(world.await(consumer.commit(5, ""))).contains(ErrorCode.HA_NOT_AVAILABLE);
        world.await(prepare("a", "t"));
        assertThat(world.await(consumer.commit(5, ""))).isEmpty();
    }

    @Test
    void firstUseWaitsForABrokerGroupThatIsDown() {
        create("t", "aa", "bb");
        world.isolated.add("a");
        world.start("b");

        assertThat(use("b", "t")).contains(ErrorCode.HA_NOT_AVAILABLE);
        assertThat(world.leader("b").metadata.partitionsForLookups("t").isElsewhere(1))
                .as("must not be taken for queue 1")
                .isTrue();
        assertThat(copy("b", "t").pinned()).isFalse();

        world.isolated.clear();
        world.run(5000);
        assertThat(use("b", "t")).isEmpty();
        assertThat(hostsOf(describe("b", "t"))).isEqualTo("aabb");
    }

    @ParameterizedTest
    @EnumSource(names = {"FIFO", "PRIORITY"})
    void topicOfAnotherTypeGetsNoMap(TopicType type) {
        for (String group : List.of("b", "c")) {
            world.leader(group)
                    .propose(new CreateTopic(1, "t", 2, Duration.ofDays(1), FullLogPolicy.DELETE_OLDEST, type));
        }
        assertIsRejectedAndUnchanged();
    }

    @Test
    void compactedTopicKeepsItsRocketMqProducers() {
        create("t", "b", "c");
        compact("c", "t");
        assertIsRejectedAndUnchanged();
    }

    private void assertIsRejectedAndUnchanged() {
        assertThat(describe("a", "t").error().map(BrokerError::code)).contains(ErrorCode.ILLEGAL_TOPIC);
        assertThat(use("b", "t")).contains(ErrorCode.ILLEGAL_TOPIC);
        assertThat(List.of("b", "c")).noneMatch(group -> copy(group, "t").pinned());
    }

    @Test
    void olderBrokerGroupPreventsAllNewMaps() {
        create(DLQ, "b");
        assertThat(use("b", DLQ)).isEmpty();
        world.featureLevel = Feature.FIRST_USE_MAPS.level() - 1;
        world.start("d");
        world.running.forEach(world::refreshRoutes);
        world.run(5000);
        create(DLQ, "c");
        create("t", "b", "c");
        world.run(REPAIR_MILLIS);

        assertIsRejectedAndUnchanged();
        assertThat(describe("d", "t").error().orElseThrow()).hasMessageContaining("finish the upgrade");
        assertThat(hostsOf(describe("a", DLQ))).isEqualTo("b");
    }

    @Test
    void pinThatTheOwnerHasNotSeenKeepsItsPartitionNumbers() {
        create("t", "b");
        world.leader("b").replica.raft.pauseCommits();
        var pinned = prepare("b", "t");
        world.run(500);
        create("t", "a");
        var mapped = prepare("a", "t");
        world.run(1200);
        assertThat(copy("a", "t").partitionMap()).isPresent();

        world.leader("b").replica.raft.resumeCommits();
        world.await(CompletableFuture.allOf(pinned, mapped));
        world.run(10_000);
        assertThat(hostsOf(describe("c", "t"))).isEqualTo("b");
    }

    @Test
    void laterCopiesAreAppendedAndStartTheConsumerGroupsAtTheirFirstMessage() {
        create(DLQ, "c");
        assertThat(use("c", DLQ)).isEmpty();
        UUID uuid = describe("a", DLQ).uuid().orElseThrow();
        commitWithAnotherProtocol("c", DLQ, 0, 7);

        create(DLQ, "b");
        world.run(6000);
        create(DLQ, "aa");
        commitWithAnotherProtocol("a", DLQ, 1, 3);
        world.run(6000);

        assertThat(hostsOf(describe("a", DLQ))).isEqualTo("cbaa");
        assertThat(describe("a", DLQ).uuid()).contains(uuid);
        assertThat(lookUp(DLQ, 4)).isEqualTo(Map.of(0, 7L, 1, 0L, 2, 0L, 3, 3L));
    }

    @Test
    void firstDeadLetterIsAppendedWhileABrokerGroupWithoutAPartIsDown() {
        create(DLQ, "a");
        assertThat(use("a", DLQ)).isEmpty();
        commitWithAnotherProtocol("a", DLQ, 0, 7);
        create(DLQ, "b", "c");
        world.isolated.add("c");
        world.run(10_000);

        assertThat(hostsOf(describe("a", DLQ))).isEqualTo("ab");
        assertThat(use("b", DLQ)).isEmpty();
        assertThat(lookUp(DLQ, 2)).isEqualTo(Map.of(0, 7L, 1, 0L));

        world.isolated.clear();
        world.run(10_000);
        assertThat(hostsOf(describe("c", DLQ))).isEqualTo("abc");
    }

    @Test
    void restoredOwnerAppendsNothingWhileABrokerGroupMayHaveALongerMap() {
        create(DLQ, "a");
        assertThat(use("a", DLQ)).isEmpty();
        int beforeAppend = world.leader("a").lastIndex();
        create(DLQ, "c");
        world.run(6000);

        world.isolated.add("c");
        world.restore(world.leader("a"), Restore.FORCED_RECOVERY, beforeAppend);
        create(DLQ, "b");
        world.run(REPAIR_MILLIS);
        world.isolated.clear();
        world.run(REPAIR_MILLIS);

        assertThat(hostsOf(describe("b", DLQ))).isEqualTo("acb");
    }

    @Test
    void copyOfAnOrdinaryTopicIsNotAppended() {
        create("t", "b", "c");
        assertThat(use("b", "t")).isEmpty();
        create("t", "a");
        world.run(REPAIR_MILLIS);

        assertThat(hostsOf(describe("a", "t"))).isEqualTo("bc");
    }

    @ParameterizedTest
    @ValueSource(strings = {"abc", "cba"})
    void retryTopicIsDeletedWithItsConsumerGroupInAnyOrder(String order) {
        create(RETRY, "a", "b", "c");
        assertThat(use("a", RETRY)).isEmpty();
        order.chars().mapToObj(Character::toString).forEach(group -> {
            world.leader(group).propose(new DeleteConsumerGroup(1, "billing", 0, Long.MAX_VALUE));
            world.run(4000);
        });
        world.run(REPAIR_MILLIS);

        assertThat(world.leaders.values()).allSatisfy(leader -> {
            assertThat(leader.replica.topics.topic(RETRY)).isEmpty();
            assertThat(leader.replica.topics.softDeletedTopics())
                    .singleElement()
                    .matches(topic -> !topic.pinned());
        });
    }

    @Test
    void deletedPartReturnsEmptyUnderItsNumber() {
        create(DLQ, "a", "b", "c");
        assertThat(use("a", DLQ)).isEmpty();
        int deletedId = copy("b", DLQ).topicId();
        world.leader("b").propose(new DeleteTopic(1, DLQ, Long.MAX_VALUE));
        world.run(REPAIR_MILLIS);

        assertThat(copy("b", DLQ).topicId()).isNotEqualTo(deletedId);
        assertThat(hostsOf(describe("a", DLQ))).isEqualTo("abc");
    }

    @ParameterizedTest
    @ValueSource(strings = {DLQ, RETRY, ResourceNames.TRACE_TOPIC})
    void partThatTheOwnerHasDeletedReturnsEmptyUnderItsNumber(String topic) {
        assertLossOfPartRenumbersNothing(topic, () -> world.leader("a").propose(new DeleteTopic(1, topic, 0)));
    }

    @Test
    void replacementOfTheOwnerKeepsTheNumbersOfDeadLetterQueues() {
        assertLossOfPartRenumbersNothing(DLQ, () -> {
            world.stop("a");
            world.leaders.values().forEach(world::refreshRoutes);
            world.run(8000);
            assertThat(world.await(world.leader("b").cluster.forget("a"))).isEmpty();
            world.start("a");
            world.leaders.values().forEach(world::refreshRoutes);
        });
    }

    private void assertLossOfPartRenumbersNothing(String topic, Runnable loss) {
        create(topic, "a", "b", "c");
        assertThat(use("a", topic)).isEmpty();
        world.run(1000);
        TopicView survivor = copy("c", topic);
        loss.run();
        for (int millis = 0; millis < REPAIR_MILLIS; millis += 500) {
            world.run(500);
            assertThat(copy("c", topic)).isEqualTo(survivor);
        }

        assertThat(hostsOf(describe("b", topic))).isEqualTo("abc");
        assertThat(use("a", topic)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"aa, aabb", "a, aabb", "aaa, aabba", "b, aabb", "bbb, aabbb", "a bbb, aabbb"})
    void recreatedCopiesTakeTheirNumbersAndStartAtTheirFirstMessage(String copies, String hosts) {
        create(DLQ, "aa", "bb");
        assertThat(use("a", DLQ)).isEmpty();
        create(DLQ, "c");
        world.run(6000);
        commitWithAnotherProtocol("c", DLQ, 0, 7);
        UUID uuid = describe("c", DLQ).uuid().orElseThrow();

        String[] recreated = copies.split(" ", -1);
        for (String copy : recreated) {
            world.leader(copy.substring(0, 1)).propose(new DeleteTopic(1, DLQ, 0));
        }
        create(DLQ, recreated);
        world.run(REPAIR_MILLIS);

        String expected = new StringBuilder(hosts).insert(4, 'c').toString();
        assertThat(hostsOf(describe("c", DLQ))).isEqualTo(expected);
        assertThat(describe("c", DLQ).uuid()).contains(uuid);
        Map<Integer, Long> offsets = lookUp(DLQ, expected.length());
        assertThat(offsets).containsEntry(4, 7L);
        for (int partition = 0; partition < expected.length(); partition++) {
            if (copies.indexOf(expected.charAt(partition)) >= 0) {
                assertThat(offsets).containsEntry(partition, 0L);
            }
        }
    }

    @Test
    void restoredPartOfAnEarlierMapIsAppendedToTheCurrentOne() {
        create(DLQ, "a", "b");
        assertThat(use("a", DLQ)).isEmpty();
        world.run(1000);
        int beforeDeletion = world.leader("b").lastIndex();
        world.await(world.leader("a").cluster.maps().delete(copy("a", DLQ), 0));
        world.run(3000);
        create(DLQ, "c");
        assertThat(use("c", DLQ)).isEmpty();

        world.restore(world.leader("b"), Restore.FORCED_RECOVERY, beforeDeletion);
        world.run(REPAIR_MILLIS);

        assertThat(hostsOf(describe("a", DLQ))).isEqualTo("cb");
    }

    @ParameterizedTest
    @ValueSource(strings = {"t", DLQ})
    void ownerThatWasRestoredToBeforeTheFirstUseKeepsAllNumbers(String topic) {
        create(topic, "bb", "c");
        int beforeUse = world.leader("b").lastIndex();
        assertThat(use("b", topic)).isEmpty();
        UUID uuid = describe("a", topic).uuid().orElseThrow();
        loseAndRestore("b", beforeUse);
        world.run(REPAIR_MILLIS);

        assertThat(hostsOf(describe("a", topic))).isEqualTo("bbc");
        assertThat(describe("a", topic).uuid()).contains(uuid);
    }

    @ParameterizedTest
    @ValueSource(strings = {"t", DLQ})
    void copyThatWasRestoredToBeforeTheFirstUseBecomesItsPartAgain(String topic) {
        create(topic, "a", "bb", "c");
        int beforeUse = world.leader("b").lastIndex();
        assertThat(use("a", topic)).isEmpty();
        loseAndRestore("b", beforeUse);
        world.run(REPAIR_MILLIS);

        assertThat(hostsOf(describe("a", topic))).isEqualTo("abbc");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "ab"})
    void copyThatWasRestoredWithFewerQueuesGrowsIntoItsPart(String restored) {
        create("t", "a", "b", "cc");
        int topicId = copy("b", "t").topicId();
        Map<String, Integer> backups = new TreeMap<>();
        for (String group : List.of("a", "b")) {
            if (restored.contains(group)) {
                backups.put(group, world.leader(group).lastIndex());
            }
            world.leader(group)
                    .propose(new ConfigureTopic(1, "t", new CreateTopic(1, "t", 2, Duration.ofDays(1)).settings()));
        }
        assertThat(use("a", "t")).isEmpty();
        Topic used = describe("c", "t");
        backups.forEach(this::loseAndRestore);
        world.run(REPAIR_MILLIS);

        assertThat(hostsOf(describe("c", "t"))).isEqualTo("aabbcc");
        assertThat(GROUPS).allSatisfy(group -> {
            assertThat(copy(group, "t").partitionMap()).isEqualTo(used.map());
            assertThat(copy(group, "t").queueCount()).isEqualTo(2);
        });
        assertThat(copy("b", "t").topicId()).isEqualTo(topicId);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void restoredCopyOfATopicThatWasCompactedLaterBecomesItsPartAgain(String restored) {
        create("t", "a", "bb", "c");
        int beforeUse = world.leader(restored).lastIndex();
        assertThat(use("a", "t")).isEmpty();
        GROUPS.forEach(group -> compact(group, "t"));
        loseAndRestore(restored, beforeUse);
        // A restored broker group copies the newer settings of the others.
        compact(restored, "t");
        assertThat(copy(restored, "t")).matches(topic -> topic.isCompacted() && !topic.pinned());
        world.run(REPAIR_MILLIS);

        assertThat(hostsOf(describe("c", "t"))).isEqualTo("abbc");
        assertThat(use(restored, "t")).isEmpty();
    }

    @Test
    void fifoTopicInThePlaceOfACompactedPartDoesNotBlockTheOwner() {
        create("t", "a", "b");
        assertThat(use("a", "t")).isEmpty();
        compact("a", "t");
        TopicView owner = copy("a", "t");
        world.stop("b");
        world.leaders.values().forEach(world::refreshRoutes);
        world.run(8000);
        assertThat(world.await(world.leader("a").cluster.forget("b"))).isEmpty();
        world.start("b")
                .propose(new CreateTopic(1, "t", 1, Duration.ofDays(1), FullLogPolicy.DELETE_OLDEST, TopicType.FIFO));
        world.leaders.values().forEach(world::refreshRoutes);
        world.run(REPAIR_MILLIS);

        assertThat(copy("b", "t").pinned()).isFalse();
        assertThat(copy("a", "t")).isEqualTo(owner);
    }

    /** An original that still ran would keep serving its part. */
    private void loseAndRestore(String group, int lastIndex) {
        SimulatedLeader original = world.leader(group);
        world.stop(group);
        world.restore(original, Restore.TAKE_OVER, lastIndex);
    }

    private void compact(String group, String topic) {
        var compaction = CompactionPolicy.of(CleanupPolicy.COMPACT, 0, 0, 1, 0.5);
        world.leader(group).propose(new ConfigureTopic(1, topic, TopicSettings.NONE.withCompaction(compaction)));
    }

    @Test
    void usedPartitionNeverChangesItsQueueAndEveryDeadLetterCopyBecomesOne() {
        int usedPartitions = 0;
        for (int seed = 1; seed <= Integer.getInteger("firstUse.seeds", 12); seed++) {
            usedPartitions += simulate(seed);
        }
        assertThat(usedPartitions).isGreaterThan(100);
    }

    /** Returns the number of partitions that have accepted a request. */
    private int simulate(int seed) {
        world = start(seed);
        world.delayedPercent = 4;
        Map<PartitionName, String> queues = new HashMap<>();
        List<String> violations = new ArrayList<>();
        for (int tick = 0; tick < 1200; tick++) {
            String group = world.pick(GROUPS);
            String name = world.pick(List.of("t", "%DLQ%g")) + tick / 120;
            int choice = world.random.nextInt(200);
            if (choice < 12) {
                create(name, group.repeat(1 + world.random.nextInt(2)));
            } else if (choice < 30) {
                SimulatedLeader leader = world.leader(group);
                var _ = prepare(group, name).whenComplete((done, failure) -> {
                    if (failure != null) {
                        violations.add(failure.toString());
                    } else if (!leader.deposed) {
                        recordAcceptedQueues(leader, name, queues, violations);
                    }
                });
            } else if (choice == 30) {
                world.start(group);
            } else if (choice == 31) {
                stall(world.leader(group));
            }
            world.run(1);
        }
        world.delayedPercent = 0;
        world.run(40_000);
        for (String group : GROUPS) {
            for (TopicView topic : world.leader(group).replica.topics.all()) {
                if (topic.name().startsWith("%DLQ%")) {
                    assertThat(use(group, topic.name()))
                            .as("seed %d: %s", seed, topic)
                            .isEmpty();
                }
                recordAcceptedQueues(world.leader(group), topic.name(), queues, violations);
            }
        }
        assertThat(violations).as("seed %d", seed).isEmpty();
        return queues.size();
    }

    private void stall(SimulatedLeader leader) {
        leader.replica.raft.pauseCommits();
        world.after(world.random.nextInt(3000), () -> {
            if (!leader.deposed) {
                leader.replica.raft.resumeCommits();
            }
        });
    }

    private static void recordAcceptedQueues(
            SimulatedLeader leader, String name, Map<PartitionName, String> queues, List<String> violations) {
        TopicView topic = leader.replica.topics.topic(name).orElse(null);
        if (topic == null || leader.metadata.ensurePinned(CALLER, name).isPresent()) {
            return;
        }
        var local = leader.metadata.localPartitions(name);
        local.partitionsOf(IntStream.range(0, topic.queueCount())).forEach(partition -> {
            String queue = leader.name + ":" + local.queueIdOf(partition);
            String earlier = queues.putIfAbsent(new PartitionName(name, partition), queue);
            if (earlier != null && !earlier.equals(queue)) {
                violations.add("partition " + partition + " of " + name + " moved from " + earlier + " to " + queue);
            }
        });
    }

    /** @param copies each repeats its broker group's name once per queue */
    private void create(String topic, String... copies) {
        for (String copy : copies) {
            world.leader(copy.substring(0, 1)).propose(new CreateTopic(1, topic, copy.length(), Duration.ofDays(1)));
        }
    }

    private TopicView copy(String group, String topic) {
        return world.leader(group).replica.topics.topic(topic).orElseThrow();
    }

    private List<Integer> lastIndexes() {
        return world.leaders.values().stream().map(SimulatedLeader::lastIndex).toList();
    }

    private CompletableFuture<?> prepare(String group, String topic) {
        SimulatedLeader leader = world.leader(group);
        return leader.metadata.prepareTopics(CALLER, () -> Stream.of(topic), leader.loop);
    }

    /** Returns whether the consumer's lookup can proceed. */
    private boolean pinForConsumer(String group, String topic) {
        SimulatedLeader leader = world.leader(group);
        world.await(leader.metadata.pinForConsumer(CALLER, () -> Stream.of(topic), leader.loop));
        return !leader.metadata.awaitsPinForConsumer(CALLER, topic);
    }

    /** Returns the error of a send or fetch. */
    private Optional<ErrorCode> use(String group, String topic) {
        world.await(prepare(group, topic));
        return errorOf(group, topic);
    }

    private Optional<ErrorCode> errorOf(String group, String topic) {
        return world.leader(group).metadata.ensurePinned(CALLER, topic).map(BrokerError::code);
    }

    private List<Topic> ask(String group, TopicQuery query) {
        SimulatedLeader leader = world.leader(group);
        return world.await(leader.metadata.describeTopics(CALLER, query, leader.loop))
                .topics();
    }

    private Topic describe(String group, String topic) {
        return ask(group, new TopicQuery(false, List.of(topic), List.of(), false))
                .get(0);
    }

    private static String hostsOf(Topic topic) {
        return topic.hosts().stream().map(FirstUseTest::nameIfLed).collect(Collectors.joining());
    }

    private static String nameIfLed(Replicas host) {
        return host.leader().isPresent() ? host.brokerGroup() : "?";
    }

    private void commitWithAnotherProtocol(String group, String topic, int queueId, long offset) {
        var queue = new GroupQueueKey("readers", copy(group, topic).topicId(), queueId);
        var commit = new QueueChange(queue, new ProgressChange.PullCommitted(offset));
        world.leader(group).propose(new UpdateConsumerProgress(1, List.of("readers"), List.of(commit)));
    }

    /** Returns the committed offsets by partition, as OffsetFetch does. */
    private Map<Integer, Long> lookUp(String topic, int partitionCount) {
        SimulatedLeader coordinator = world.leader("a");
        world.await(coordinator.metadata.prepareLookupsInAllHosts(CALLER, () -> Stream.of(topic), coordinator.loop));
        Set<PartitionName> partitions = IntStream.range(0, partitionCount)
                .mapToObj(index -> new PartitionName(topic, index))
                .collect(Collectors.toSet());
        var reply = new Reply<Offsets>();
        coordinator.coordinator.fetchCommitted(CALLER, "readers", Optional.of(partitions), reply);
        Offsets found = world.await(reply.future);
        assertThat(found.errorsByTopic()).isEmpty();
        Map<Integer, Long> offsets = new TreeMap<>();
        found.offsets().forEach((partition, committed) -> offsets.put(partition.index(), committed.offset()));
        return offsets;
    }
}
