package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.SimulatedConsumer.CALLER;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ClusterMetadataApi.TopicQuery;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Survey;
import io.argosy.broker.leader.cluster.PartError;
import io.argosy.broker.leader.cluster.PartHost;
import io.argosy.broker.leader.cluster.PartitionMapOwner;
import io.argosy.broker.leader.cluster.ReportedTopics;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.ChangePart;
import io.argosy.broker.state.command.ChangePart.Action;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.PartitionMapInfo.Operation;
import io.argosy.wire.route.PartitionMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Creates, grows, deletes, restores and unpins topics with partition maps while leaders crash and calls arrive late. */
final class PartLifeCycleTest {
    private static final List<String> GROUPS = List.of("g1", "g2", "g3");
    private static final CreateTopic TOPIC = new CreateTopic(1, "t", 3, Duration.ofDays(1));

    private SimulatedCluster world = start(0);

    private static SimulatedCluster start(long seed) {
        return start(new SimulatedCluster(seed, PlantedFault.NONE));
    }

    private static SimulatedCluster startWithEqualClocks() {
        var cluster = new SimulatedCluster(0, PlantedFault.NONE);
        cluster.clockSkewMillis = 1;
        return start(cluster);
    }

    private static SimulatedCluster start(SimulatedCluster started) {
        GROUPS.forEach(started::start);
        started.leaders.values().forEach(started::refreshRoutes);
        started.run(5000);
        return started;
    }

    private SimulatedLeader leader(String group) {
        return requireNonNull(world.leaders.get(group));
    }

    private PartitionMapOwner maps(String group) {
        return leader(group).cluster.maps();
    }

    private Optional<TopicView> part(String group) {
        return leader(group).replica.topics.topic("t");
    }

    private TopicView create(String... groups) {
        return world.await(maps(groups[0]).create("", TOPIC, List.of(groups), List.of()));
    }

    /** Writes a part as a restore would leave it. */
    private void plant(String group, PartitionMap map, Subscriber... readers) {
        plant(group, "t", map, readers);
    }

    private void plant(String group, String name, PartitionMap map, Subscriber... readers) {
        int fence = leader(group).replica.topics.parts().fenceOf(map.topicUuid());
        leader(group)
                .propose(new ChangePart(
                        Action.STORE,
                        group,
                        fence,
                        0,
                        new ExtendTopicToBrokerGroup(
                                1, name, TOPIC.settings().withPartitionMap(map), List.of(readers))));
    }

    @Test
    void concurrentCreationsOnDifferentOwnersGiveOneTopic() {
        var creations = GROUPS.stream()
                .map(group -> maps(group).create("", TOPIC, List.of(group), List.of()))
                .toList();
        world.run(20_000);
        assertThat(creations)
                .allMatch(CompletableFuture::isDone)
                .filteredOn(each -> !each.isCompletedExceptionally())
                .hasSize(1);
        assertThat(GROUPS.stream().flatMap(group -> part(group).stream()))
                .singleElement()
                .matches(TopicView::pinned);
    }

    @Test
    void quotaOrOutageOfOnePartChangesNothing() {
        TopicView topic = create("g1", "g2");
        leader("g3").cluster.partHost().setQuotas(request -> Optional.of("over quota"));
        assertThatThrownBy(() -> world.await(maps("g1").grow("", topic, 6, List.of("g3"))))
                .hasMessageContaining("g3: over quota");
        world.isolated.add("g2");
        assertThatThrownBy(() -> world.await(maps("g1").delete(topic, 0))).hasMessageContaining("g2 does not respond");
        assertThat(part("g1")).contains(topic);
    }

    /** Limits the number of topics in one broker group. Its reservations never expire. */
    private record TopicQuota(int limit, Set<String> names) implements PartHost.Quotas {
        @Override
        public Optional<String> reserve(PartHost.Request request) {
            if (names.size() == limit) {
                return Optional.of("over quota");
            }
            names.add(request.command().part().name());
            return Optional.empty();
        }

        @Override
        public void release(PartHost.Request request) {
            names.remove(request.command().part().name());
        }

        @Override
        public boolean limits(String user) {
            return true;
        }
    }

    /** Returns the names that count toward the quota. */
    private Set<String> limitTopics(String group, int limit) {
        var quota = new TopicQuota(limit, new HashSet<>());
        leader(group).cluster.partHost().setQuotas(quota);
        return quota.names();
    }

    @Test
    void concurrentCreationsOfAllOwnersUseTheWholeQuota() {
        var counted = GROUPS.stream().map(group -> limitTopics(group, 10)).toList();
        List<CompletableFuture<TopicView>> creations = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            PartitionMapOwner owner = maps(GROUPS.get(i % 3));
            var topic = new CreateTopic(1, "t" + i, 3, Duration.ofDays(1));
            creations.add(owner.create("shop", topic, owner.groupsFor(topic.name(), 3), List.of()));
        }
        world.run(5000);

        List<String> created = creations.stream()
                .filter(creation -> creation.isDone() && !creation.isCompletedExceptionally())
                .map(creation -> creation.join().name())
                .toList();
        assertThat(created).hasSize(10);
        assertThat(counted).containsOnly(Set.copyOf(created));
    }

    @Test
    void rejectedCreationKeepsNoQuotaInOtherBrokerGroups() {
        var counted = List.of(limitTopics("g1", 1), limitTopics("g2", 1), limitTopics("g3", 0));

        assertThatThrownBy(() -> create("g2", "g3", "g1")).hasMessageContaining("g3: over quota");

        assertThat(counted).allMatch(Set::isEmpty);
    }

    @Test
    void olderBrokerGroupIsNotAskedToReleaseAQuota() {
        world.featureLevel = Feature.FIRST_USE_MAPS.level() - 1;
        world.start("g0");
        world.leaders.values().forEach(world::refreshRoutes);
        world.run(5000);
        Set<String> counted = limitTopics("g0", 1);
        limitTopics("g1", 0);

        assertThatThrownBy(() -> create("g1", "g0")).hasMessageContaining("g1: over quota");

        assertThat(counted).containsExactly("t");
    }

    @Test
    void drainingBrokerGroupGetsNoFurtherPartitions() {
        TopicView topic = create("g1", "g2", "g3");
        leader("g2").propose(new SetBrokerGroupStage(1, BrokerGroupStage.LEAVING, 0));
        world.await(maps("g1").grow("", topic, 7, List.of()));
        assertThat(GROUPS)
                .extracting(group -> part(group).orElseThrow().queueCount())
                .containsExactly(3, 1, 3);
        assertThat(maps("g1").groupsFor("u", 3)).containsExactly("g1", "g3");
    }

    @Test
    void newPartGetsTheConsumerGroupsOfEveryPart() {
        var map = PartitionMap.of(new UUID(1, 1), List.of("g1", "g2"));
        var puller = new Subscriber("a", true, List.of());
        var pusher = new Subscriber("b", false, List.of());
        plant("g1", map, puller);
        plant("g2", map, pusher);
        world.await(maps("g1").grow("", part("g1").orElseThrow(), 3, List.of("g3")));
        assertThat(leader("g3")
                        .replica
                        .groupTable
                        .subscribers(part("g3").orElseThrow().topicId()))
                .containsExactly(puller, pusher);
    }

    @Test
    void ownerThatWasRestoredToBeforeItsMapAdoptsTheLongestCopyFirst() {
        TopicView pinned = create("g1");
        var lost = PartitionMap.of(
                ClusterMetadataApi.topicUuid(new UUID(7, 7), pinned.topicId()), List.of("g1", "g1", "g1", "g3", "g1"));
        plant("g3", lost);
        world.await(maps("g1").grow("", pinned, 6, List.of("g2")));
        assertThat(part("g2").flatMap(TopicView::partitionMap).orElseThrow().includes(lost))
                .isTrue();
        assertThat(part("g1").orElseThrow().queueCount()).isEqualTo(4);
    }

    @Test
    void partWithoutAnOwnerStaysUntilAnOperatorDeletesIt() {
        plant("g2", PartitionMap.of(new UUID(1, 1), List.of("g1", "g2")));
        world.run(20_000);
        assertThatThrownBy(() -> create("g1", "g2")).hasMessageContaining("already exists in broker group g2");
        world.await(maps("g2").delete(part("g2").orElseThrow(), 0));
        assertThat(create("g1", "g2").queueCount()).isEqualTo(2);
    }

    @Test
    void partThatRegainsItsOwnerIsNotDeletedAlone() {
        var map = PartitionMap.of(new UUID(1, 1), List.of("g1", "g2"));
        for (int millis = 0; ; millis += 50) {
            world = start(0);
            plant("g2", map);
            var deletion = maps("g2").delete(part("g2").orElseThrow(), 0);
            world.run(millis);
            if (part("g2").isEmpty()) {
                assertThat(millis).isGreaterThan(50);
                return;
            }
            plant("g1", map);
            plant("g2", map);
            assertThatThrownBy(() -> world.await(deletion)).hasMessageContaining("its owner");
        }
    }

    @Test
    void unpinWaitsForAnUnfinishedUndelete() {
        TopicView topic = create("g1", "g2");
        world.await(maps("g1").delete(topic, Long.MAX_VALUE));
        plant("g1", topic.partitionMap().orElseThrow().withVisibleCount(0));
        world.await(maps("g1").unpin(topic));
        assertThat(part("g2").map(TopicView::pinned)).contains(false);
    }

    @Test
    void forgottenBrokerGroupIsSkippedByADeletionAndCanBeReplacedByName() {
        TopicView topic = create("g1", "g2", "g3");
        world.stop("g3");
        world.leaders.values().forEach(world::refreshRoutes);
        assertThat(world.await(leader("g1").cluster.forget("g3"))).isEmpty();
        world.await(maps("g1").delete(topic, Long.MAX_VALUE));
        assertThat(part("g2")).isEmpty();
        world.refreshRoutes(world.start("g3"));
        world.run(5000);
        world.await(maps("g1")
                .undelete(
                        leader("g1")
                                .replica
                                .topics
                                .softDeletedTopics()
                                .findFirst()
                                .orElseThrow(),
                        "t"));
        assertThat(part("g3").flatMap(TopicView::partitionMap)).isEqualTo(topic.partitionMap());
    }

    private void loseAndForget(String group) {
        world.stop(group);
        world.leaders.values().forEach(world::refreshRoutes);
        // Calls of the lost broker group can still arrive.
        world.run(world.delayMillisMax);
        SimulatedLeader survivor = world.leaders.values().iterator().next();
        assertThat(world.await(survivor.cluster.forget(group))).isEmpty();
    }

    private void startReplacement(String group) {
        world.refreshRoutes(world.start(group));
        world.run(10_000);
    }

    private PartitionMap mapIn(String group) {
        return part(group).flatMap(TopicView::partitionMap).orElseThrow();
    }

    @Test
    void replacementOfTheOwnerAdoptsTheMapWithItsSettingsAndConsumerGroups() {
        var reader = new Subscriber("billing", true, List.of());
        var topic = new CreateTopic(1, "t", 4, Duration.ofDays(400));
        TopicView lost = world.await(maps("g1").create("", topic, GROUPS, List.of(reader)));
        TopicView survivor = part("g2").orElseThrow();
        loseAndForget("g1");
        var query = new TopicQuery(false, List.of("t"), List.of(), false);
        assertThat(world.await(leader("g2").metadata.describeTopics(CALLER, query, Runnable::run))
                        .topics()
                        .get(0)
                        .hosts())
                .extracting(host -> host.leader().isPresent())
                .containsExactly(false, true, true, false);

        startReplacement("g1");

        TopicView adopted = part("g1").orElseThrow();
        assertThat(adopted.partitionMap()).isEqualTo(lost.partitionMap());
        assertThat(adopted.queueCount()).isEqualTo(2);
        assertThat(adopted.clusterWideSettings()).isEqualTo(lost.clusterWideSettings());
        assertThat(leader("g1").replica.groupTable.subscribers(adopted.topicId()))
                .containsExactly(reader);
        assertThat(part("g2")).contains(survivor);
        world.await(maps("g1").grow("", adopted, 6, List.of()));
        assertThat(mapIn("g3").visibleCount()).isEqualTo(6);
        world.await(maps("g1").delete(part("g1").orElseThrow(), 0));
        world.run(10_000);
        assertThat(GROUPS).allMatch(group -> part(group).isEmpty());
    }

    /** Only the messages that follow the removal are protected from consumers with offsets of the predecessor. */
    @Test
    void replacementGetsNoPartitionBeforeItHasStoredTheRemovalOfItsPredecessor() {
        create("g1", "g2");
        world.stop("g2");

        startReplacement("g2");
        assertThat(part("g2")).isEmpty();

        world.leaders.values().forEach(world::refreshRoutes);
        world.run(10_000);
        assertThat(mapIn("g2")).isEqualTo(mapIn("g1"));
        assertThat(leader("g2").replica.state.restores().points().epoch()).isGreaterThan(1);
    }

    @Test
    void replacementWaitsForTheOnlyHostOfAnAddedPartition() {
        world.await(maps("g1").grow("", create("g1"), 4, List.of("g3")));
        PartitionMap grown = mapIn("g3");
        loseAndForget("g1");
        SimulatedLeader host = leader("g3");
        world.stop("g3");

        startReplacement("g1");
        assertThatThrownBy(() -> create("g1", "g2")).hasMessageContaining("g3 does not respond");
        world.restart(host);
        world.run(10_000);

        assertThat(mapIn("g1")).isEqualTo(grown);
        world.await(maps("g1").grow("", part("g1").orElseThrow(), 5, List.of("g2")));
        assertThat(GROUPS).allMatch(group -> mapIn(group).includes(grown));
    }

    @Test
    void replacementAdoptsNoShorterMapWhileABrokerGroupIsDown() {
        create("g1", "g2");
        PartitionMap longer = mapIn("g2").grownTo(4, List.of("g3"), any -> true);
        loseAndForget("g1");
        plant("g3", longer);
        world.run(5000);
        world.isolated.add("g3");

        startReplacement("g1");
        assertThat(part("g1")).isEmpty();
        world.isolated.clear();
        world.run(10_000);

        assertThat(GROUPS).allMatch(group -> mapIn(group).equals(longer.withVisibleCount(4)));
    }

    @Test
    void restoredOwnerAdoptsATopicThatWasCreatedAfterItsBackup() {
        int backupIndex = leader("g1").lastIndex();
        TopicView lost = create("g1", "g2");

        world.restore(leader("g1"), SimulatedCluster.Restore.FORCED_RECOVERY, backupIndex);
        world.run(15_000);

        assertThat(part("g1").flatMap(TopicView::partitionMap)).isEqualTo(lost.partitionMap());
    }

    /** Creates and deletes a topic of "g1", and returns the last index of a backup from between. */
    private int deleteAfterBackupOf(String group) {
        TopicView topic = create("g1", "g2", "g3");
        int backupIndex = leader(group).lastIndex();
        world.await(maps("g1").delete(topic, Long.MAX_VALUE));
        return backupIndex;
    }

    private void recover(String group, int backupIndex) {
        world.restore(leader(group), SimulatedCluster.Restore.FORCED_RECOVERY, backupIndex);
        world.run(20_000);
    }

    private TopicView deletedPart(String group) {
        return leader(group).replica.topics.softDeletedTopics().findFirst().orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({"g1, g1 g2 g3", "g1, g2 g1", "g1, g3 g2", "g3, g1 g2 g3", "g3, g3 g1"})
    void restoreToBeforeADeletionLeavesTheNameToTheNewerTopic(String restored, String newerGroups) {
        int backupIndex = deleteAfterBackupOf(restored);
        PartitionMap newer = create(newerGroups.split(" ", -1)).partitionMap().orElseThrow();

        recover(restored, backupIndex);

        assertThat(newer.groups()).allMatch(group -> mapIn(group).equals(newer));
        assertThat(GROUPS).filteredOn(group -> part(group).isPresent()).hasSameElementsAs(newer.groups());
        assertThat(deletedPart(restored).topicId()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"g1, g1 g2 g3", "g1, g2 g1", "g1, g3 g2", "g3, g1 g2 g3", "g3, g3 g1"})
    void restoreToBeforeARenamingKeepsBothTopics(String restored, String newerGroups) {
        int backupIndex = deleteAfterBackupOf(restored);
        TopicView renamed = world.await(maps("g1").undelete(deletedPart("g1"), "renamed"));
        PartitionMap newer = create(newerGroups.split(" ", -1)).partitionMap().orElseThrow();

        recover(restored, backupIndex);

        for (String group : GROUPS) {
            TopicView part = leader(group).replica.topics.topic("renamed").orElseThrow();
            assertThat(part.topicId()).isEqualTo(1);
            assertThat(part.partitionMap()).isEqualTo(renamed.partitionMap());
        }
        assertThat(newer.groups()).allMatch(group -> mapIn(group).equals(newer));
    }

    @Test
    void restoredPartFollowsTheDeletionOfItsOwnerAndReturnsWithAnUndelete() {
        recover("g3", deleteAfterBackupOf("g3"));
        assertThat(part("g3")).isEmpty();

        world.await(maps("g1").undelete(deletedPart("g1"), "t"));
        world.run(10_000);

        assertThat(part("g3").orElseThrow().topicId()).isEqualTo(1);
    }

    @Test
    void undeleteFinishesAlthoughAPartHasLostTheDeletion() {
        int backupIndex = deleteAfterBackupOf("g3");
        plant("g1", deletedPart("g1").partitionMap().orElseThrow().withVisibleCount(0));

        recover("g3", backupIndex);

        assertThat(GROUPS).allMatch(group -> mapIn(group).visibleCount() == 3);
        assertThat(part("g3").orElseThrow().topicId()).isEqualTo(1);
    }

    @Test
    void restoredOwnerBringsADeletedTopicBackWhileItsNameIsFree() {
        recover("g1", deleteAfterBackupOf("g1"));

        assertThat(GROUPS).allMatch(group -> part(group).orElseThrow().topicId() == 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"g1", "g3"})
    void restoreToBeforeAnUnpinDeletesNothing(String restored) {
        TopicView topic = create("g1", "g2", "g3");
        int backupIndex = leader(restored).lastIndex();
        world.await(maps("g1").unpin(topic));
        world.await(maps("g1").pin(part("g1").orElseThrow()));

        recover(restored, backupIndex);

        assertThat(GROUPS).allMatch(group -> part(group).orElseThrow().topicId() == 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"t", "renamed"})
    void restoredOwnerRepeatsALostUndelete(String name) {
        world = startWithEqualClocks();
        PartitionMap map = create("g1", "g2", "g3").partitionMap().orElseThrow();
        deleteForADay();
        int whileDeleted = leader("g1").lastIndex();
        world.await(maps("g1").undelete(deletedPart("g1"), name));

        recover("g1", whileDeleted);

        for (String group : GROUPS) {
            TopicView part = leader(group).replica.topics.topic(name).orElseThrow();
            assertThat(part.topicId()).isEqualTo(1);
            assertThat(part.partitionMap()).contains(map);
        }
    }

    @Test
    void ownerKeepsADeletionThatFollowsItsRestore() {
        world = startWithEqualClocks();
        create("g1", "g2");
        int backupIndex = leader("g2").lastIndex();
        recover("g1", leader("g1").lastIndex());
        deleteForADay();

        recover("g2", backupIndex);

        assertThat(GROUPS).allMatch(group -> part(group).isEmpty());
    }

    @Test
    void restoredOwnerKeepsADeletionThatAnotherPartConfirms() {
        world = startWithEqualClocks();
        create("g1", "g2", "g3");
        int backupIndex = leader("g3").lastIndex();
        deleteForADay();
        recover("g1", leader("g1").lastIndex());

        recover("g3", backupIndex);

        assertThat(GROUPS).allMatch(group -> part(group).isEmpty());
    }

    private void bringBack(SimulatedLeader forgotten) {
        world.restart(forgotten);
        world.leaders.values().forEach(world::refreshRoutes);
        world.run(20_000);
    }

    @Test
    void forgottenBrokerGroupRepeatsTheDeletionThatItMissed() {
        create("g1", "g2", "g3");
        SimulatedLeader forgotten = leader("g3");
        loseAndForget("g3");
        deleteForADay();

        bringBack(forgotten);
        assertThat(GROUPS).allMatch(group -> part(group).isEmpty());

        world.await(maps("g1").undelete(deletedPart("g1"), "t"));
        world.run(10_000);
        assertThat(GROUPS).allMatch(group -> part(group).orElseThrow().topicId() == 1);
    }

    @ParameterizedTest
    @CsvSource({"g3, g1 g2", "g3, g2", "g1, g2 g3", "g1, g3"})
    void forgottenBrokerGroupLeavesTheNameToTheNewerTopic(String away, String newerGroups) {
        create("g1", "g2", "g3");
        SimulatedLeader forgotten = leader(away);
        loseAndForget(away);
        for (String group : GROUPS) {
            if (!group.equals(away) && part(group).isPresent()) {
                world.await(maps(group).delete(part(group).orElseThrow(), Long.MAX_VALUE));
            }
        }
        String[] newerHosts = newerGroups.split(" ", -1);
        TopicView newer = create(newerHosts);

        bringBack(forgotten);

        assertThat(GROUPS).filteredOn(group -> part(group).isPresent()).containsExactly(newerHosts);
        assertThat(newerHosts).allMatch(group -> part(group).orElseThrow().topicId() == newer.topicId());
        assertThat(deletedPart(away).topicId()).isEqualTo(1);
    }

    @Test
    void forgottenBrokerGroupKeepsItsPartOfAnUnpinnedTopic() {
        TopicView topic = create("g1", "g2", "g3");
        SimulatedLeader forgotten = leader("g3");
        loseAndForget("g3");
        world.await(maps("g1").unpin(topic));

        bringBack(forgotten);

        assertThat(GROUPS).allMatch(group -> part(group).isPresent());
    }

    @Test
    void returnOfAForgottenOwnerKeepsAPartThatWasUndeletedWithoutIt() {
        PartitionMap map = create("g1", "g2").partitionMap().orElseThrow();
        deleteForADay();
        SimulatedLeader forgotten = leader("g1");
        loseAndForget("g1");
        plant("g2", map);

        bringBack(forgotten);

        assertThat(part("g2").orElseThrow().topicId()).isEqualTo(1);
    }

    @Test
    void forgottenOwnerAdoptsTheNameUnderWhichOnePartWasUndeleted() {
        PartitionMap map = create("g1", "g2", "g3").partitionMap().orElseThrow();
        SimulatedLeader forgotten = leader("g1");
        loseAndForget("g1");
        for (String group : List.of("g2", "g3")) {
            world.await(maps(group).delete(part(group).orElseThrow(), Long.MAX_VALUE));
        }
        plant("g2", "renamed", map);
        create("g2", "g3");

        bringBack(forgotten);

        assertThat(GROUPS)
                .map(group -> leader(group).replica.topics.topic("renamed").map(TopicView::topicId))
                .containsOnly(Optional.of(1));
    }

    private void deleteForADay() {
        long untilMillis = leader("g1").loop.millis() + UndoWindow.UNDELETE_PERIOD.toMillis();
        world.await(maps("g1").delete(part("g1").orElseThrow(), untilMillis));
        world.run(1000);
    }

    @Test
    void replacementKeepsAMatchingCopyAndLeavesOtherTopicsOfTheNameAlone() {
        for (int queueCount : List.of(1, 2, 5)) {
            world = start(0);
            create("g1", "g2");
            loseAndForget("g1");
            world.start("g1").propose(new CreateTopic(1, "t", queueCount, Duration.ofDays(1)));
            int topicId = part("g1").orElseThrow().topicId();
            world.refreshRoutes(leader("g1"));
            world.run(10_000);

            assertThat(part("g1").orElseThrow().topicId()).isEqualTo(topicId);
            assertThat(part("g1").orElseThrow().pinned()).isEqualTo(queueCount <= 2);
            assertThat(part("g2")).isPresent();
        }
    }

    @Test
    void lossOfAnOwnerDuringAnyOperationRenumbersNoPartition() {
        int adoptedCount = 0;
        for (int seed = 1; seed <= Integer.getInteger("parts.seeds", 15); seed++) {
            world = start(seed);
            world.delayedPercent = 4;
            for (int tick = 0; tick < 500; tick++) {
                if (world.random.nextInt(10) == 0) {
                    var _ = operate(world.pick(GROUPS));
                }
                world.run(1);
            }
            String lost = world.pick(GROUPS);
            List<PartitionMap> served = leader(lost).replica.topics.all().stream()
                    .flatMap(topic -> topic.partitionMap().stream())
                    .filter(map -> map.owner().equals(lost) && map.toProto().getPending() == Operation.NONE)
                    .filter(map -> map.visibleCount() > 0)
                    .map(map -> PartitionMap.of(
                            map.topicUuid(),
                            IntStream.range(0, map.visibleCount())
                                    .mapToObj(map::groupOf)
                                    .toList()))
                    .filter(visible -> visible.groups().size() > 1)
                    .toList();
            world.delayedPercent = 0;
            loseAndForget(lost);
            startReplacement(lost);
            world.start(world.pick(GROUPS));
            world.run(20_000);

            for (PartitionMap map : served) {
                assertThat(map.groups())
                        .as("seed %d: %s", seed, map)
                        .allMatch(group -> partOf(map, group)
                                .filter(part -> !part.isDeleted())
                                .flatMap(TopicView::partitionMap)
                                .filter(copy -> copy.includes(map) && copy.visibleCount() == copy.size())
                                .isPresent());
            }
            adoptedCount += served.size();
        }
        assertThat(adoptedCount).isPositive();
    }

    @Test
    void topicOfAnIsolatedHostIsDeletedNowhere() {
        TopicView topic = create("g1", "g2");
        TopicView other = part("g2").orElseThrow();
        world.isolated.add("g2");

        assertThatThrownBy(() -> world.await(maps("g1").delete(topic, 0)))
                .hasMessageContaining("g2 does not respond")
                .hasMessageNotContaining("forget");
        assertThatThrownBy(() -> world.await(maps("g2").delete(other, 0))).hasMessageContaining("g1 does not respond");
        assertThat(leader("g2").metadata.ensurePinned(CALLER, "t")).isEmpty();
        world.isolated.clear();
        world.run(10_000);

        assertThat(part("g1")).contains(topic);
        assertThat(part("g2")).contains(other);
    }

    @Test
    void growthNeedsOnlyTheBrokerGroupsOfTheMap() {
        TopicView topic = create("g1", "g2");
        world.isolated.add("g3");

        world.await(maps("g1").grow("", topic, 5, List.of()));

        assertThat(mapIn("g2").visibleCount()).isEqualTo(5);
        assertThatThrownBy(() -> world.await(maps("g1").grow("", topic, 6, List.of("g3"))))
                .hasMessageContaining("g3 does not respond");
    }

    @Test
    void restoredOwnerGrowsNothingWhileABrokerGroupMayHaveALongerMap() {
        TopicView topic = create("g1", "g2");
        world.restore(
                leader("g1"),
                SimulatedCluster.Restore.FORCED_RECOVERY,
                leader("g1").lastIndex());
        world.run(5000);
        world.isolated.add("g3");

        assertThatThrownBy(() -> world.await(maps("g1").grow("", topic, 5, List.of())))
                .hasMessageContaining("g3 does not respond");
    }

    /** An overtaken command would be an additional entry, and rounds that follow each other would take longer. */
    @Test
    void concurrentCreationsOfAllOwnersShareTheirRoundsAndOvertakeNothing() {
        long startMillis = world.millis();
        create("g1", "g2", "g3");
        long singleMillis = world.millis() - startMillis;
        int lastIndex = leader("g1").lastIndex();
        List<CompletableFuture<?>> creations = new ArrayList<>();
        for (int i = 0; i < 64; i++) {
            for (String owner : GROUPS) {
                var topic = new CreateTopic(1, owner + "-" + i, 3, Duration.ofDays(1));
                creations.add(maps(owner).create("", topic, maps(owner).groupsFor(topic.name(), 3), List.of()));
            }
        }

        world.run((int) (2 * singleMillis));

        assertThat(creations).allMatch(creation -> creation.isDone() && !creation.isCompletedExceptionally());
        assertThat(leader("g1").replica.raft.entries())
                .filteredOn(entry ->
                        entry.index() > lastIndex && Command.kindOf(entry.payload()) != Command.Kind.PEER_TOPICS)
                .hasSize(2 * creations.size());
    }

    @Test
    void reportHasOnlyTheChangesSinceTheCallersVersion() {
        SimulatedLeader host = leader("g1");
        List.of("kept", "deleted").forEach(host::create);
        long known = host.replica.topics.version();
        host.create("new");
        host.propose(new DeleteTopic(1, "deleted"));

        ReportedTopics changes = world.await(
                        host.cluster.report(new Survey(host.uuid, BrokerGroupDirectory.EMPTY, host.term, known, true)))
                .topics();
        ReportedTopics forOlderCaller = world.await(
                        host.cluster.report(new Survey(host.uuid, BrokerGroupDirectory.EMPTY, host.term, known, false)))
                .topics();

        assertThat(changes.topics()).containsOnlyKeys("new");
        assertThat(changes.deleted()).containsExactly("deleted");
        assertThat(forOlderCaller.isComplete()).isTrue();
        assertThat(forOlderCaller.topics()).containsOnlyKeys("kept", "new");
    }

    @Test
    void metadataWaitsOnlyOnceForABrokerGroupThatIsDown() {
        world.isolated.add("g3");
        world.await(leader("g1").metadata.describeCluster());

        var next = leader("g1").metadata.describeCluster();
        world.run(200);

        assertThat(next).isCompleted();
    }

    @Test
    void firstMetadataAfterAnOutageHasTheLeaderOfTheBrokerGroup() {
        SimulatedLeader stopped = leader("g3");
        world.stop("g3");
        assertThat(world.await(leader("g1").metadata.describeCluster()).others())
                .anyMatch(group -> group.leader().isEmpty());
        world.run(500);

        world.restart(stopped);

        assertThat(world.await(leader("g1").metadata.describeCluster()).others())
                .hasSize(2)
                .allMatch(group -> group.leader().isPresent());
    }

    @Test
    void creationFinishesAlthoughAFenceRisesAfterTheAdmission() {
        leader("g2").cluster.partHost().setQuotas(request -> {
            ChangePart admitted = request.command();
            int fence =
                    leader("g2").replica.topics.parts().fenceOf(admitted.map().topicUuid());
            leader("g2").propose(new ChangePart(Action.UNPIN, "g2", fence, 0, admitted.part()));
            return Optional.empty();
        });

        create("g1", "g2", "g3");

        assertThat(GROUPS).allMatch(group -> mapIn(group).visibleCount() == 3);
    }

    @Test
    void everyOperationFinishesAfterCrashesAndLateCalls() {
        int visibleMaps = 0;
        for (int seed = 1; seed <= Integer.getInteger("parts.seeds", 15); seed++) {
            world = start(seed);
            world.delayedPercent = 4;
            Map<UUID, PartitionMap> seen = new HashMap<>();
            List<CompletableFuture<?>> operations = new ArrayList<>();
            for (int tick = 0; tick < 2000; tick++) {
                if (world.random.nextInt(25) == 0) {
                    operations.add(operate(world.pick(GROUPS)));
                }
                if (world.random.nextInt(120) == 0) {
                    world.start(world.pick(GROUPS));
                }
                world.run(1);
                assertVisiblePartitionsAreStored(seed, seen);
            }
            world.delayedPercent = 0;
            world.run(40_000);
            assertPartsMatch(seed);
            operations.stream()
                    .filter(CompletableFuture::isCompletedExceptionally)
                    .forEach(failed -> assertThatThrownBy(failed::join).hasCauseInstanceOf(PartError.class));
            visibleMaps += seen.size();
        }
        assertThat(visibleMaps).isGreaterThan(25);
    }

    private CompletableFuture<?> operate(String group) {
        String name = world.pick(List.of("t", "u"));
        var topics = leader(group).replica.topics.allIncludingDeleted();
        PartitionMapOwner maps = maps(group);
        if (topics.isEmpty() || world.random.nextInt(4) == 0) {
            return maps.create(
                    "", new CreateTopic(1, name, 3, Duration.ofDays(1)), List.of(group, world.pick(GROUPS)), List.of());
        }
        TopicView topic = world.pick(topics);
        int choice = world.random.nextInt(8);
        if (topic.isDeleted()) {
            return choice < 3 ? maps.delete(topic, 0) : maps.undelete(topic, name);
        }
        if (!topic.pinned()) {
            return maps.pin(topic);
        }
        if (topic.partitionMap().isEmpty() || choice < 4) {
            return maps.grow(
                    "",
                    topic,
                    topic.partitionMap().map(PartitionMap::size).orElse(topic.queueCount()) + 2,
                    List.of(world.pick(GROUPS)));
        }
        return choice == 4 ? maps.unpin(topic) : maps.delete(topic, choice == 5 ? 0 : Long.MAX_VALUE);
    }

    private Optional<TopicView> partOf(PartitionMap map, String group) {
        return leader(group).replica.topics.allIncludingDeleted().stream()
                .filter(topic ->
                        topic.partitionMap().map(PartitionMap::topicUuid).equals(Optional.of(map.topicUuid())))
                .findFirst();
    }

    private void assertVisiblePartitionsAreStored(int seed, Map<UUID, PartitionMap> seen) {
        Set<String> names = new HashSet<>();
        for (String group : GROUPS) {
            for (TopicView topic : leader(group).replica.topics.topicsMatching(TopicView::pinned)) {
                PartitionMap map = topic.partitionMap().orElse(null);
                if (map != null
                        && (!map.owner().equals(group)
                                || map.visibleCount() == 0
                                || map.toProto().getPending() != Operation.NONE)) {
                    continue;
                }
                assertThat(names.add(topic.name()))
                        .as("seed %d: one topic per name", seed)
                        .isTrue();
                if (map != null) {
                    assertThat(map.groups())
                            .as("seed %d: %s", seed, map)
                            .allMatch(other -> map.partitionsOf(other).get(0) >= map.visibleCount()
                                    || partOf(map, other)
                                            .filter(part -> !part.isDeleted())
                                            .flatMap(TopicView::partitionMap)
                                            .filter(copy -> map.includes(copy) && copy.size() >= map.visibleCount())
                                            .isPresent());
                    seen.put(map.topicUuid(), map);
                }
            }
        }
    }

    private void assertPartsMatch(int seed) {
        for (String group : GROUPS) {
            for (TopicView topic : leader(group).replica.topics.allIncludingDeleted()) {
                topic.partitionMap().ifPresent(map -> {
                    assertThat(map.toProto().getPending())
                            .as("seed %d: %s", seed, topic)
                            .isEqualTo(Operation.NONE);
                    assertThat(partOf(map, map.owner()).map(TopicView::isDeleted))
                            .as("seed %d: %s", seed, topic)
                            .contains(topic.isDeleted());
                    assertThat(topic.queueCount())
                            .isEqualTo(map.partitionsOf(group).size());
                    if (!topic.isDeleted()) {
                        assertThat(map.groups())
                                .as("seed %d: %s", seed, topic)
                                .allMatch(other -> leader(other)
                                        .replica
                                        .topics
                                        .topic(topic.name())
                                        .flatMap(TopicView::partitionMap)
                                        .equals(Optional.of(map.withVisibleCount(map.size()))));
                    }
                });
            }
        }
    }
}
