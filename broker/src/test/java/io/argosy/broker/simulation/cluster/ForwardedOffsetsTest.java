package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.SimulatedConsumer.CALLER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.leader.group.ConsumerKind;
import io.argosy.broker.leader.group.NoEffectCommandExplainer;
import io.argosy.broker.leader.group.ReadState.Verdict;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.group.MemberState;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.server.session.ClientActivityListener.TopicSubscription;
import io.argosy.server.session.ClientKind;
import io.argosy.wire.testing.LongRun;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Broker group "m" has a running consumer when "a" is added, which hosts the topic "remote". */
final class ForwardedOffsetsTest {

    private final SimulatedCluster world = new SimulatedCluster(1, PlantedFault.NONE);
    private final SimulatedLeader first = world.start("m");
    private final SimulatedLeader added = world.start("a");
    private final SimulatedConsumer local = new SimulatedConsumer("local", first);
    private final SimulatedConsumer remote = new SimulatedConsumer("remote", first);

    @BeforeEach
    void addBrokerGroup() {
        first.create("local");
        world.await(local.start());
        world.refreshRoutes(added);
        added.create("remote");
        world.await(added.metadata.prepareTopics(CALLER, () -> Stream.of("remote"), added.loop));
        world.await(first.metadata.prepareTopics(CALLER, () -> Stream.of("local"), first.loop));
        world.run(3000);
    }

    @Test
    void brokerGroupWithALowerNameLeavesTheCoordinatorAndItsMembers() {
        assertThat(coordinatorSeenBy(added)).contains("m");
        assertThat(world.await(local.commit(1, ""))).isEmpty();
        assertThatThrownBy(() -> world.await(new SimulatedConsumer("local", added).start()))
                .hasMessageContaining("not the coordinator");
    }

    @Test
    void brokerGroupWithALowerNameLeavesTheCoordinatorOfTransactions() {
        var cluster = new SimulatedCluster(1, PlantedFault.NONE);
        SimulatedLeader old = cluster.start("m");
        old.propose(TransactionCommand.init(1, new TransactionCommand.Claim("sink", -1, (short) -1), 7, 60_000, 0));
        cluster.run(100);

        cluster.start("a");
        cluster.running.forEach(cluster::refreshRoutes);
        cluster.run(8000);

        assertThat(old.cluster.stored().coordinator().map(listing -> listing.name()))
                .contains("m");
        assertThat(old.replica.state.transactions().find("sink")).isPresent();
    }

    @Test
    void coordinatorThatReturnsHasNoneOfItsFormerMembers() {
        world.moveHome(added, 2);
        world.run(3000);
        assertThat(coordinatorSeenBy(first)).contains("a");
        world.moveHome(first, 3);
        world.run(3000);

        assertThat(coordinatorSeenBy(added)).contains("m");
        assertThatThrownBy(() -> world.await(local.commit(1, ""))).hasCauseInstanceOf(GroupError.class);
    }

    @Test
    void removedCoordinatorIsReplacedAlthoughTheRoutesStillListIt() {
        first.propose(new SetBrokerGroupStage(1, BrokerGroupStage.LEAVING, 0));
        first.propose(new SetBrokerGroupStage(
                1, BrokerGroupStage.GONE, first.replica.raft.status().appliedIndex()));
        world.run(200);
        world.stop("m");
        world.run(1000);

        assertThat(coordinatorSeenBy(added)).contains("a");
    }

    @Test
    void restoredBrokerGroupReplacesItsPredecessor() {
        world.stop("m");
        world.start("m");
        world.running.forEach(world::refreshRoutes);
        world.run(8000);

        assertThat(world.running)
                .allMatch(leader -> leader.cluster.view().unavailable().isEmpty());
        assertThat(coordinatorSeenBy(added)).contains("m");
    }

    @Test
    void restoredBrokerGroupAcceptsNoMemberInTheEpochOfItsPredecessor() {
        SimulatedLeader restored = world.start("copy");
        restored.create("local");
        world.run(100);
        restored.propose(new MergeDirectory(1, first.uuid, first.cluster.stored()));
        restored.propose(new MarkRestored(1, MarkRestored.TICKET_SHIFT_MIN, Optional.empty()));
        SimulatedConsumer consumer = new SimulatedConsumer("local", restored);

        assertThatThrownBy(() -> world.await(consumer.start())).hasMessageContaining("not the coordinator");
        world.run(3000);
        world.await(consumer.start());
        assertThat(world.await(consumer.commit(1, ""))).isEmpty();
    }

    @Test
    void onlyAnUnresponsiveBrokerGroupIsForgottenAndItCanReturn() {
        assertThat(world.await(first.cluster.forget("a")).orElseThrow()).contains("is running");
        assertThat(world.await(first.cluster.forget("typo"))).isPresent();
        world.isolated.add("a");
        assertThat(world.await(first.cluster.forget("a"))).isEmpty();
        assertThat(first.cluster.view().peers()).isEmpty();

        world.isolated.clear();
        world.run(8000);
        assertThat(first.cluster.view().peers()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void coordinatorAndHostBothCheckTheCallersPermissions(boolean atHost) {
        world.await(remote.start());
        assertThat(world.await(remote.commit(5, ""))).isEmpty();
        assertThat(world.await(remote.lookUp(Optional.empty()))).isEqualTo(5);
        (atHost ? added : first).authorizer = (caller, action, resource, name) ->
                !caller.identity().user().equals("shop") || !resource.name().equals("TOPIC");

        assertThat(world.await(remote.commit(6, ""))).contains(ErrorCode.FORBIDDEN);
        assertThat(world.await(remote.lookUp(Optional.empty()))).isZero();
        assertThatThrownBy(() -> world.await(remote.lookUp(Optional.of(Set.of(remote.queue)))))
                .hasMessageContaining("lacks the permission");
    }

    @Test
    void unavailableHostIsAnErrorOfItsOwnQueuesAndNeverAMissingOffset() {
        world.await(remote.start());
        world.isolated.add("a");

        assertThat(world.await(remote.commit(1, ""))).contains(ErrorCode.HA_NOT_AVAILABLE);
        assertThat(world.await(remote.commit(1, "x".repeat(4097)))).contains(ErrorCode.PAYLOAD_TOO_LARGE);
        assertThatThrownBy(() -> world.await(remote.lookUp(Optional.empty())))
                .hasMessageContaining("broker group a does not respond");
        assertThat(world.await(local.commit(1, ""))).isEmpty();
        assertThat(world.await(local.lookUp(Optional.of(Set.of(local.queue))))).isOne();
    }

    @Test
    void hostProtectsUnreadMessagesAndLearnsTheMembersAgainAfterAFailover() {
        world.await(remote.start());
        assertThat(added.replica.groupTable.hasProgress("remote", 1)).isTrue();
        SimulatedLeader next = world.start("a");
        world.run(8000);

        assertThat(next.service.groups().isInUse("remote")).isTrue();
        assertThat(next.verdictForPushConsumer("remote")).isEqualTo(Verdict.REJECT);
        assertThat(first.coordinator.assignments("remote")).isEmpty();
    }

    @Test
    void consumersOfAnotherProtocolAtTheHostKeepTheirTopic() {
        startPushConsumerAtHost();

        assertThatThrownBy(() -> world.await(remote.start()))
                .hasMessageContaining("RocketMQ, Argosy or share consumers");
        assertThatThrownBy(() -> world.await(remote.commit(1, "")))
                .hasMessageContaining("RocketMQ, Argosy or share consumers");
    }

    @Test
    void membersKeepTheirTopicThroughTheHostsFailoverEvenIfTheCoordinatorIsUnreachable() {
        world.await(remote.start());
        world.run(1000);
        world.isolated.add("m");
        SimulatedLeader next = world.start("a");
        assertThat(next.verdictForPushConsumer("remote")).isEqualTo(Verdict.RETRY);
        world.run(2 * (int) ClientRegistry.NEW_LEADER_GRACE.toMillis());
        next.clients.onActivity("push", ClientKind.PUSH_CONSUMER, "remote");

        assertThatThrownBy(() -> next.service.groups().admit(CALLER, ConsumerKind.PULL, "remote", List.of("remote")))
                .hasMessageContaining("Kafka consumers of consumer group remote may still be reading");
        assertThat(next.service.groups().isInUse("remote")).isTrue();
        var explainer = new NoEffectCommandExplainer(next.service.groups(), next.clients, next.replica.groupTable);
        assertThat(explainer.explainConsumersStillReconnecting("remote")).isPresent();
        assertThat(next.service.groups().verdict(ConsumerKind.LEASE, "remote", "other"))
                .isEqualTo(Verdict.ADMIT);

        world.isolated.clear();
        world.run(8000);
        assertThat(next.verdictForPushConsumer("remote")).isEqualTo(Verdict.REJECT);
        assertThat(explainer.explainConsumersStillReconnecting("remote")).isEmpty();
        world.await(remote.start());
        assertThat(world.await(remote.commit(1, ""))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void topicOfMembersThatEndedDuringTheHostsFailoverBecomesFree(boolean hostCoordinates) {
        world.await(remote.start());
        world.run(1000);
        world.isolated.add("a");
        SimulatedLeader next = world.start("a");
        // Members end with the epoch of their coordinator.
        world.moveHome(hostCoordinates ? next : first, 2);
        world.run(3000);
        world.isolated.clear();
        world.run(20_000 + (int) ClientRegistry.NEW_LEADER_GRACE.toMillis());

        assertThat(next.verdictForPushConsumer("remote")).isEqualTo(Verdict.ADMIT);
        SimulatedLeader third = world.start("a");
        world.run(100);
        assertThat(third.verdictForPushConsumer("remote")).isEqualTo(Verdict.ADMIT);
    }

    @Test
    void memberThatJoinedWhileTheHostWasUnreachableLeavesTheTopicToAnEarlierConsumer() {
        startPushConsumerAtHost();
        world.isolated.add("a");
        assertThatThrownBy(() -> world.await(remote.start()))
                .as("only the lookup fails")
                .hasMessageContaining("broker group a does not respond");
        world.isolated.clear();
        world.run(8000);

        assertThatThrownBy(() -> world.await(remote.commit(1, ""))).hasCauseInstanceOf(GroupError.class);
        assertThatThrownBy(() -> world.await(remote.join()))
                .cause()
                .hasMessageContaining("RocketMQ, Argosy or share consumers")
                .isInstanceOfSatisfying(
                        GroupError.class,
                        error -> assertThat(error.reason()).isEqualTo(GroupError.Reason.INCOMPATIBLE_PROTOCOL));
    }

    @Test
    void memberOfTheConsumerProtocolThatJoinedDuringAnOutageIsRemovedAndKeepsItsOtherTopicsUntilThen() {
        createAtHost(List.of("second"));
        startPushConsumerAtHost();
        world.isolated.add("a");
        remote.namedTopics = List.of("remote", "second");
        world.await(remote.heartbeat(false));
        world.isolated.clear();
        world.run(8000);
        world.await(remote.heartbeat(false));

        assertThat(added.service.groups().verdict(ConsumerKind.LEASE, "remote", "second"))
                .isEqualTo(Verdict.REJECT);
        assertThat(added.verdictForPushConsumer("remote")).isEqualTo(Verdict.ADMIT);
        assertThatThrownBy(() -> world.await(remote.commit(1, ""))).hasCauseInstanceOf(GroupError.class);
        assertThatThrownBy(() -> world.await(remote.heartbeat(false)))
                .hasMessageContaining("RocketMQ, Argosy or share consumers");
    }

    @Test
    void topicOfARemovedMemberIsNotPassedOnUntilItsHostAdmitsIt() {
        startPushConsumerAtHost();
        world.isolated.add("a");
        var other = new SimulatedConsumer("remote", first);
        other.name = "other";
        for (SimulatedConsumer member : List.of(remote, remote, other, remote)) {
            world.await(member.heartbeat(false));
            world.run(3000);
        }
        world.isolated.clear();
        world.run(8000);

        assertThatThrownBy(() -> world.await(remote.commit(1, ""))).hasCauseInstanceOf(GroupError.class);
        assertThat(partitionsAfterRefreshes(other)).isEmpty();
        added.clients.onTermination("push");
        assertThat(partitionsAfterRefreshes(other)).hasSize(1);
    }

    private Set<MemberState.Partition> partitionsAfterRefreshes(SimulatedConsumer member) {
        for (int beat = 0; beat < 3; beat++) {
            world.await(member.heartbeat(false));
            world.run(3000);
        }
        return world.await(member.heartbeat(false)).assignment().orElseThrow();
    }

    @Test
    void patternDoesNotTakeATopicOfOtherConsumersWhileItsHostIsUnreachable() {
        createAtHost(List.of("remote-free"));
        startPushConsumerAtHost();
        for (int beat = 0; beat < 8; beat++) {
            world.await(remote.heartbeat(true));
            if (beat == 2) {
                world.isolated.add("a");
            } else if (beat == 5) {
                world.isolated.clear();
            }
            world.run(3000);
        }

        assertThat(world.await(remote.heartbeat(true)).assignment().orElseThrow())
                .map(partition -> partition.topic().name())
                .containsExactly("remote-free");
    }

    @Test
    void hostLearnsAllMembersAlthoughTheirSubscriptionsExceedABatch() {
        // 7,000 subscriptions exceed a batch. Each join sends all members again, so fewer members are faster.
        int members = LongRun.ENABLED ? 70 : 20;
        List<String> topics = IntStream.range(0, 7000 / members)
                .mapToObj(i -> "t".repeat(110) + i)
                .toList();
        createAtHost(topics);
        List<String> names = IntStream.range(0, members).mapToObj(i -> "m" + i).toList();
        for (String name : names) {
            var member = new SimulatedConsumer("remote", first);
            member.name = name;
            member.namedTopics = topics;
            world.await(member.heartbeat(false));
        }
        world.run(1000);

        assertThat(names).allMatch(name -> added.coordinator.hasReconcilingMember(CALLER, name));
        assertThat(topics)
                .allMatch(
                        topic -> added.service.groups().verdict(ConsumerKind.LEASE, "remote", topic) == Verdict.REJECT);
    }

    private void createAtHost(List<String> topics) {
        topics.forEach(added::create);
        world.await(added.metadata.prepareTopics(CALLER, topics::stream, added.loop));
        world.run(3000);
    }

    private void startPushConsumerAtHost() {
        added.clients.onActivity("push", ClientKind.PUSH_CONSUMER, "remote");
        added.clients.onSubscriptions("push", List.of(new TopicSubscription("remote", false, "*")));
    }

    @Test
    void joinWaitsWhileTheHostExpectsConsumersOfAnotherProtocol() {
        assertThat(world.await(remote.commit(5, ""))).isEmpty();
        added.clients.onActivity("pull", ClientKind.PULL_CONSUMER, "remote");
        added.service.groups().replicateConsumeModes();
        world.run(100);
        world.start("a");
        world.run(8000);

        assertThatThrownBy(() -> world.await(remote.join())).hasMessageContaining("may still be reconnecting");

        world.run((int) ClientRegistry.NEW_LEADER_GRACE.toMillis());
        assertThat(world.await(remote.start())).isEqualTo(5);
    }

    @Test
    void unavailableHostDoesNotPreventARebalance() {
        world.await(remote.start());
        world.isolated.add("a");

        assertThat(world.await(remote.join()).generation()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void memberOfTheConsumerProtocolKeepsItsPartitionThroughAnOutageOfTheHost(boolean byPattern) {
        world.await(remote.heartbeat(byPattern));
        world.run(1000);
        var assigned = world.await(remote.heartbeat(byPattern));
        var topic = new MemberState.Topic("remote", ClusterMetadataApi.topicUuid(added.uuid, 1));
        assertThat(assigned.assignment()).contains(Set.of(new MemberState.Partition(topic, 0)));
        assertThat(world.await(remote.commit(5, ""))).isEmpty();
        assertThat(added.verdictForPushConsumer("remote")).isEqualTo(Verdict.REJECT);

        world.isolated.add("a");
        for (int beat = 0; beat < 24; beat++) {
            if (beat == 10) {
                remote.coordinator = world.start("m");
            } else if (beat == 20) {
                world.isolated.clear();
            }
            world.run(5000);
            var result = world.await(remote.heartbeat(byPattern));
            assertThat(result.assignment()).as("heartbeat %d", beat).isEqualTo(assigned.assignment());
            assertThat(result.epoch()).isEqualTo(assigned.epoch());
        }
        assertThat(world.await(remote.lookUp(Optional.of(Set.of(remote.queue)))))
                .isEqualTo(5);
    }

    @Test
    void secondPinDoesNotMakeAConsumerResetItsPosition() {
        world.await(remote.commit(5, ""));
        first.create("remote");
        first.propose(new ConfigureTopic(1, "remote", TopicSettings.PIN));

        assertThatThrownBy(() -> world.await(remote.start())).hasMessageContaining("spans several broker groups");
    }

    private Optional<String> coordinatorSeenBy(SimulatedLeader leader) {
        return world.await(leader.metadata.describeCluster()).coordinator().map(node -> node.host());
    }
}
