package io.argosy.broker.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.cluster.Members.Member;
import io.argosy.broker.simulation.cluster.SimulatedCluster.Restore;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Whom a broker group counts as a member of its cluster, and where it calls each. */
final class MemberListTest {
    private final SimulatedCluster world = new SimulatedCluster(1, PlantedFault.NONE);

    @BeforeEach
    void start() {
        world.clockSkewMillis = 1;
        world.startWithTopics(List.of("g1", "g2"));
    }

    private List<Member> members() {
        return world.leader("g1").cluster.members().list();
    }

    @Test
    void memberKeepsItsAddressWithoutNameServers() {
        world.start("g1");
        world.run(1000);

        assertThat(members()).containsExactly(new Member("g2", Optional.of("g2"), false));
    }

    @Test
    void stoppedMemberIsAbsentOnceNoNameServerListsIt() {
        registerPeer(new Replica(1, "g2", 1, "g2", false));
        world.stop("g2");
        world.run(6000);
        assertThat(members()).containsExactly(new Member("g2", Optional.empty(), true));

        world.refreshRoutes(world.leader("g1"));

        assertThat(members()).singleElement().matches(Member::isAbsent);
    }

    @Test
    void absentMemberMayHostAnyTopicOnceARestartHasDiscardedItsLastReport() {
        world.stop("g2");
        world.refreshRoutes(world.leader("g1"));
        world.run(6000);
        assertThat(unreachableHostsOf("g2")).containsExactly("g2");
        assertThat(unreachableHostsOf("other")).isEmpty();

        world.refreshRoutes(world.restart(world.leader("g1")));
        world.run(6000);

        assertThat(unreachableHostsOf("other")).containsExactly("g2");
    }

    private List<String> unreachableHostsOf(String topic) {
        return world.await(world.leader("g1").cluster.topicSurveyor().survey(topic, Optional.empty()))
                .unreachable();
    }

    @Test
    void ownerAsksANameServerAboutABrokerGroupThatItDoesNotKnowYet() {
        SimulatedLeader owner = world.leader("g1");
        world.refreshRoutes(world.start("g3"));
        world.isolated.add("g3");
        owner.nameServers.refresher = task -> {
            world.isolated.clear();
            world.refreshRoutes(owner);
            task.run();
        };
        var topic = new CreateTopic(1, "orders", 2, Duration.ofDays(1));

        TopicView part = world.await(owner.cluster.maps().create("", topic, List.of("g1", "g3"), List.of()));

        assertThat(part.partitionMap().orElseThrow().groups()).containsExactly("g1", "g3");
    }

    @Test
    void brokerGroupThatOnlyTheDirectoryListsIsLookedUpBeforeItCausesARejection() {
        SimulatedLeader leader = world.leader("g1");
        world.start("g3");
        world.isolated.add("g3");
        world.refreshRoutes(world.leader("g2"));
        world.run(10_000);
        leader.nameServers.refresher = task -> {
            world.isolated.clear();
            world.refreshRoutes(leader);
            task.run();
        };
        var surveyor = leader.cluster.topicSurveyor();

        var harmless = world.await(surveyor.recall("orders", Optional::empty, others -> false));
        var decisive = world.await(surveyor.recall("orders", Optional::empty, others -> true));

        assertThat(harmless.absent()).containsExactly("g3");
        assertThat(decisive.unreachable()).isEmpty();
    }

    @Test
    void forgottenBrokerGroupIsNoMemberAlthoughANameServerListsIt() {
        registerPeer(new Replica(1, "g2", 1, "g2", false));
        world.stop("g2");

        assertThat(world.await(world.leader("g1").cluster.forget("g2"))).isEmpty();

        assertThat(members()).isEmpty();
    }

    @Test
    void runningReplicaIsPreferredToASurveyedLeaderThatHasStopped() {
        registerPeer(new Replica(1, "g2", 1, "g2", false), new Replica(2, "follower", 1, "follower", true));

        assertThat(members()).containsExactly(new Member("g2", Optional.of("follower"), true));
    }

    @Test
    void runningPredecessorIsNoMember() {
        SimulatedLeader original = world.leader("g1");
        world.restore(original, Restore.TAKE_OVER, original.lastIndex());
        world.run(3000);

        assertThat(members()).extracting(Member::name).containsExactly("g2");
        assertThat(world.leader("g2").cluster.members().list()).singleElement().matches(Member::isRegistered);
    }

    private void registerPeer(Replica... replicas) {
        var uuid = Optional.of(world.leader("g2").uuid);
        world.leader("g1").routes =
                List.of(new BrokerGroup("g2", uuid, 1, Optional.empty(), List.of(replicas), Optional.empty()));
    }
}
