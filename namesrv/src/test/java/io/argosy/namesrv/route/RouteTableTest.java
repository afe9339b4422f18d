package io.argosy.namesrv.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.namesrv.route.BrokerGroupRoute.ReplicaRoute;
import io.argosy.namesrv.route.RegistrationResult.Accepted;
import io.argosy.namesrv.route.RegistrationResult.FullStateRequired;
import io.argosy.namesrv.route.RegistrationResult.Rejected;
import io.argosy.namesrv.route.RouteTable.RegistrationSession;
import io.argosy.namesrv.route.RouteTable.TopicPlacement;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.GroupOutage;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v2.MessageType;
import io.argosy.wire.route.RouteSource;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RouteTableTest {

    private static final UUID GROUP = new UUID(1, 1);
    private static final UUID RECREATED_GROUP = new UUID(2, 2);
    private static final RegistrationFencingToken OTHER_LEADER =
            new RegistrationFencingToken("g2", new UUID(3, 3), 0, 1, Optional.of(1));

    private final RouteTable table = new RouteTable(Duration.ofMinutes(2), OptionalLong.empty());
    private long nowNanos = TimeUnit.DAYS.toNanos(-1); // a monotonic clock may well be negative

    @Test
    void fullRegistrationCreatesARoute() {
        RegistrationSession leader = table.openSession();

        assertThat(leader.applyFullRegistration(registration(2, leaderToken(7, 2), 3, "orders", "bills"), nowNanos))
                .isEqualTo(new Accepted());

        BrokerGroupRoute group = onlyGroup();
        assertThat(group.leader()).contains(2);
        assertThat(group.term()).isEqualTo(7);
        assertThat(connectedFlags(group)).containsExactly(false, true, false);
        assertThat(group.replicas())
                .extracting(r -> r.address().getClientPort())
                .containsExactly(10911, 10912, 10913);
        assertThat(table.queuesPerBrokerGroup("orders")).hasSize(1);
        assertThat(table.queuesPerBrokerGroup("unknown")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30})
    void replicaIsOmittedAfterThreeMissedHeartbeatsUntilItSendsOne(int intervalSeconds) {
        List<RegistrationSession> replicas = registerThreeReplicas();

        for (int missed = 1; missed <= 3; missed++) {
            nowNanos += TimeUnit.SECONDS.toNanos(intervalSeconds);
            replicas.subList(0, 2).forEach(replica -> replica.heartbeat(followerToken(7), 3, nowNanos));
            assertThat(connectedFlags(onlyGroup())).containsExactly(true, true, missed < 3);
        }

        replicas.get(2).heartbeat(followerToken(7), 3, nowNanos);
        assertThat(connectedFlags(onlyGroup())).containsOnly(true);
    }

    @Test
    void pausedNameServerOmitsNoReplicaWhileItReadsTheWaitingHeartbeats() {
        List<RegistrationSession> replicas = registerThreeReplicas();
        nowNanos += TimeUnit.SECONDS.toNanos(15);

        for (RegistrationSession replica : replicas) {
            for (int waiting = 0; waiting < 15; waiting++) {
                nowNanos += TimeUnit.MILLISECONDS.toNanos(10);
                replica.heartbeat(followerToken(7), 3, nowNanos);
                assertThat(connectedFlags(onlyGroup())).containsOnly(true);
            }
        }
    }

    @Test
    void outageBeginsAfterFiveSecondsWithoutALeaderAndEndsWithTheNextLeader() {
        List<RegistrationSession> replicas = registerThreeReplicas();
        replicas.get(0).heartbeat(leaderToken(7, 1), 3, nowNanos);

        for (int second = 1; second <= 6; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            replicas.get(1).heartbeat(followerToken(7), 3, nowNanos);
            assertThat(table.outageOf("g1"))
                    .isEqualTo(second < 5 ? GroupOutage.GROUP_OUTAGE_NONE : GroupOutage.GROUP_OUTAGE_NO_LEADER);
        }

        replicas.get(1).heartbeat(leaderToken(8, 2), 3, nowNanos);
        assertThat(table.outageOf("g1")).isEqualTo(GroupOutage.GROUP_OUTAGE_NONE);
    }

    @Test
    void onlyRegisteredFollowerKeepsItsBrokerGroupAvailableWhileItFollowsALeader() {
        RegistrationSession follower = table.openSession();
        follower.applyFullRegistration(registration(3, followerToken(7, 1), 3, "orders"), nowNanos);
        for (int second = 1; second <= 10; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            follower.heartbeat(followerToken(7, 1), 3, nowNanos);
        }
        assertThat(onlyGroup().leader()).contains(1);
        assertThat(connectedFlags(onlyGroup())).containsExactly(false, false, true);
        assertThat(isAvailable()).isTrue();
        assertThat(table.outageOf("g1")).isEqualTo(GroupOutage.GROUP_OUTAGE_NONE);

        // The follower is cut off from the majority, and its election timeout has passed.
        for (int second = 1; second <= 5; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            follower.heartbeat(followerToken(7), 3, nowNanos);
            assertThat(isAvailable()).isFalse();
        }
        assertThat(table.outageOf("g1")).isEqualTo(GroupOutage.GROUP_OUTAGE_NO_LEADER);
    }

    @Test
    void followerReportEndsWithItsTermOrItsStream() {
        List<RegistrationSession> replicas = registerThreeReplicas();
        replicas.get(0).onStreamClosed();
        replicas.get(1).heartbeat(followerToken(7, 1), 3, nowNanos);
        assertThat(onlyGroup().leader()).contains(1);

        replicas.get(2).heartbeat(followerToken(8), 3, nowNanos);
        assertThat(onlyGroup().leader()).isEmpty();
        replicas.get(1).heartbeat(followerToken(7, 1), 3, nowNanos);
        assertThat(onlyGroup().leader()).isEmpty();

        replicas.get(1).heartbeat(followerToken(8, 1), 3, nowNanos);
        assertThat(onlyGroup().leader()).contains(1);
        replicas.get(1).onStreamClosed();
        assertThat(onlyGroup().leader()).isEmpty();
    }

    @Test
    void followerReportDoesNotOutweighALeaderThatHasSteppedDownOrStopped() {
        List<RegistrationSession> replicas = registerThreeReplicas();
        replicas.get(0).heartbeat(leaderToken(7, 1), 3, nowNanos);
        replicas.get(0).heartbeat(followerToken(7), 3, nowNanos);
        replicas.get(1).heartbeat(followerToken(7, 1), 3, nowNanos);
        assertThat(onlyGroup().leader()).isEmpty();

        replicas.get(0).heartbeat(leaderToken(8, 1), 3, nowNanos);
        replicas.get(1).heartbeat(followerToken(8, 1), 3, nowNanos);
        replicas.get(0).onStreamClosed();
        assertThat(onlyGroup().leader()).isEmpty();
    }

    private boolean isAvailable() {
        return new RouteTableSource(table).allBrokerGroups().get(0).available();
    }

    @Test
    void frozenBrokerGroupIsUnresponsiveWhileItsConnectionsAreOpen() {
        List<RegistrationSession> frozen = registerThreeReplicas();
        RegistrationSession other = registerOtherBrokerGroup();

        for (int second = 1; second <= 6; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            other.heartbeat(OTHER_LEADER, 3, nowNanos);
            assertThat(table.outageOf("g1"))
                    .isEqualTo(second < 5 ? GroupOutage.GROUP_OUTAGE_NONE : GroupOutage.GROUP_OUTAGE_UNRESPONSIVE);
        }
        assertThat(table.outageOf("g2")).isEqualTo(GroupOutage.GROUP_OUTAGE_NONE);

        frozen.get(0).heartbeat(leaderToken(7, 1), 3, nowNanos);
        assertThat(table.outageOf("g1")).isEqualTo(GroupOutage.GROUP_OUTAGE_NONE);
    }

    @Test
    void pauseOfTheNameServerOrALongHeartbeatIntervalIsNoOutage() {
        RegistrationSession leader = registerThreeReplicas().get(0);
        RegistrationSession other = registerOtherBrokerGroup();

        for (int pauseSeconds : List.of(1, 1, 1, 60, 1, 1, 30, 30, 30)) {
            leader.heartbeat(leaderToken(7, 1), 3, nowNanos);
            nowNanos += TimeUnit.SECONDS.toNanos(pauseSeconds);
            other.heartbeat(OTHER_LEADER, 3, nowNanos);
            assertThat(table.outageOf("g1")).isEqualTo(GroupOutage.GROUP_OUTAGE_NONE);
        }
    }

    @Test
    void routeQueryIsAuthorizedByABrokerGroupWithoutAnOutage() {
        registerThreeReplicas();
        RegistrationSession other = registerOtherBrokerGroup();
        RouteSource routes = new RouteTableSource(table);
        RouteSource.BrokerGroup host = routes.allBrokerGroups().get(0);
        assertThat(routes.avoidOutage(host)).isEqualTo(host);

        for (int second = 1; second <= 5; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            other.heartbeat(OTHER_LEADER, 3, nowNanos);
        }

        assertThat(routes.avoidOutage(host).name()).isEqualTo("g2");
    }

    @Test
    void forgottenBrokerGroupIsOmittedOnceItsLastReplicaHasDisconnected() {
        RegistrationSession lost = table.openSession();
        lost.applyFullRegistration(registration(1, leaderToken(7, 1), 3, "orders"), nowNanos);
        registerOtherBrokerGroup().onGroupsForgotten(List.of(GROUP), nowNanos);
        assertThat(table.groups()).hasSize(2);

        lost.onStreamClosed();
        table.removeExpiredReplicas(nowNanos);

        assertThat(onlyGroup().name()).isEqualTo("g2");
        assertThat(table.queuesPerBrokerGroup("orders")).isEmpty();
    }

    @Test
    void memberIsListedUntilARunningBrokerGroupForgetsIt() {
        RegistrationSession other = registerOtherBrokerGroup();
        other.onMembersListed(Map.of(GROUP, "g1"));
        assertThat(table.memberNames()).containsExactly("g1");

        other.onGroupsForgotten(List.of(GROUP), nowNanos);

        assertThat(table.memberNames()).isEmpty();
    }

    @Test
    void brokerGroupThatWasForgottenByMistakeRegistersAgain() {
        registerThreeReplicas().forEach(RegistrationSession::onStreamClosed);
        registerOtherBrokerGroup().onGroupsForgotten(List.of(GROUP), nowNanos);

        table.openSession().applyFullRegistration(registration(1, leaderToken(8, 1), 3, "orders"), nowNanos);
        table.removeExpiredReplicas(nowNanos);

        assertThat(table.queuesPerBrokerGroup("orders")).hasSize(1);
    }

    @Test
    void nameOfAForgottenBrokerGroupIsFreeAtAnotherAddress() {
        registerThreeReplicas().forEach(RegistrationSession::onStreamClosed);
        var replacement = new ReplicaRegistration(
                4,
                new RegistrationFencingToken("g1", RECREATED_GROUP, 0, 1, Optional.of(4)),
                List.of(address(4)),
                0,
                List.of(),
                AutoCreate.getDefaultInstance(),
                0,
                0,
                SeparateNamespaces.getDefaultInstance(),
                List.of(),
                false);
        assertThat(table.openSession()
                        .applyFullRegistration(replacement, nowNanos)
                        .toString())
                .contains("argosy broker-group forget g1");

        registerOtherBrokerGroup().onGroupsForgotten(List.of(GROUP), nowNanos);

        assertThat(table.openSession().applyFullRegistration(replacement, nowNanos))
                .isEqualTo(new Accepted());
    }

    private RegistrationSession registerOtherBrokerGroup() {
        RegistrationSession session = table.openSession();
        assertThat(session.applyFullRegistration(registration(1, OTHER_LEADER, 3), nowNanos))
                .isEqualTo(new Accepted());
        return session;
    }

    private List<RegistrationSession> registerThreeReplicas() {
        List<RegistrationSession> sessions = List.of(table.openSession(), table.openSession(), table.openSession());
        for (int id = 1; id <= 3; id++) {
            sessions.get(id - 1).applyFullRegistration(registration(id, followerToken(7), 3), nowNanos);
        }
        return sessions;
    }

    @Test
    void laggingReplicaDoesNotClearTheDrainingFlag() {
        ReplicaRegistration plain = registration(1, leaderToken(7, 1), 4);
        table.openSession()
                .applyFullRegistration(
                        new ReplicaRegistration(
                                1,
                                plain.token(),
                                plain.replicas(),
                                4,
                                List.of(),
                                plain.autoCreate(),
                                0,
                                0,
                                plain.namespaces(),
                                List.of(),
                                true),
                        nowNanos);

        table.openSession().applyFullRegistration(registration(2, followerToken(7), 3), nowNanos);
        assertThat(onlyGroup().draining()).isTrue();

        table.openSession().applyFullRegistration(registration(3, followerToken(7), 5), nowNanos);
        assertThat(onlyGroup().draining()).isFalse();
    }

    @Test
    void groupRemovalImmediatelyDropsAllItsReplicasAndReleasesItsName() {
        RegistrationSession leader = table.openSession();
        RegistrationSession lagging = table.openSession();
        leader.applyFullRegistration(registration(1, leaderToken(7, 1), 3, "orders"), nowNanos);
        lagging.applyFullRegistration(registration(2, followerToken(7), 3, "orders"), nowNanos);

        leader.onGroupRemoved(registration(1, leaderToken(7, 1), 5));
        lagging.heartbeat(followerToken(7), 3, nowNanos);
        lagging.applyFullRegistration(registration(2, followerToken(7), 3, "orders"), nowNanos);

        assertThat(table.groups()).isEmpty();
        assertThat(table.rejectedReplicas()).isEmpty();
        table.openSession()
                .applyFullRegistration(
                        registration(1, new RegistrationFencingToken("g1", RECREATED_GROUP, 0, 1, Optional.of(1)), 0),
                        nowNanos);
        leader.onGroupRemoved(registration(1, leaderToken(7, 1), 5));
        assertThat(onlyGroup().groupUuid()).isEqualTo(RECREATED_GROUP);
    }

    @Test
    void deposedLeaderCannotOverwriteTheCurrentLeader() {
        RegistrationSession old = table.openSession();
        RegistrationSession elected = table.openSession();
        old.applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);
        elected.applyFullRegistration(registration(2, leaderToken(8, 2), 1), nowNanos);

        old.heartbeat(leaderToken(7, 1), 1, nowNanos);
        assertThat(onlyGroup().leader()).contains(2);
        old.applyDelta(leaderToken(7, 1), new TopicChanges(1, 2, List.of(topic("stale")), List.of()), nowNanos);
        assertThat(onlyGroup().leader()).contains(2);
        old.applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);
        assertThat(onlyGroup().leader()).contains(2);
        RegistrationSession again = table.openSession();
        again.applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);

        assertThat(onlyGroup().leader()).contains(2);
        assertThat(onlyGroup().term()).isEqualTo(8);
    }

    @Test
    void followerUpdateInTheSameTermDoesNotClearTheLeader() {
        table.openSession().applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);

        table.openSession().applyFullRegistration(registration(2, followerToken(7), 1), nowNanos);

        assertThat(onlyGroup().leader()).contains(1);
    }

    @Test
    void stepDownWithinATermClearsTheLeader() {
        RouteTable.RegistrationSession leader = table.openSession();
        leader.applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);

        leader.heartbeat(followerToken(7), 1, nowNanos);

        assertThat(onlyGroup().leader()).isEmpty();
    }

    @Test
    void newTermWithoutALeaderClearsTheOldLeader() {
        table.openSession().applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);

        table.openSession().applyFullRegistration(registration(2, followerToken(8), 1), nowNanos);

        assertThat(onlyGroup().leader()).isEmpty();
    }

    @Test
    void streamCloseDisconnectsTheReplicaImmediatelyButKeepsTheRoute() {
        RegistrationSession leader = table.openSession();
        leader.applyFullRegistration(registration(1, leaderToken(7, 1), 1, "orders"), nowNanos);

        leader.onStreamClosed();

        assertThat(connectedFlags(onlyGroup())).containsExactly(false, false, false);
        assertThat(onlyGroup().leader()).isEmpty();
        assertThat(table.queuesPerBrokerGroup("orders")).hasSize(1);
    }

    @Test
    void closingAnOlderStreamOfTheSameReplicaIsIgnored() {
        RegistrationSession older = table.openSession();
        RegistrationSession newer = table.openSession();
        older.applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);
        newer.applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);

        older.onStreamClosed();

        assertThat(connectedFlags(onlyGroup())).containsExactly(true, false, false);
        assertThat(older.heartbeat(leaderToken(7, 1), 1, nowNanos)).isEqualTo(new FullStateRequired());
    }

    @Test
    void groupExpiresOnlyAfterTheHeartbeatTimeout() {
        RegistrationSession leader = table.openSession();
        leader.applyFullRegistration(registration(1, leaderToken(7, 1), 1, "orders"), nowNanos);
        leader.onStreamClosed();

        table.removeExpiredReplicas(nowNanos + TimeUnit.SECONDS.toNanos(119));
        assertThat(table.groups()).hasSize(1);
        table.removeExpiredReplicas(nowNanos + TimeUnit.SECONDS.toNanos(120));

        assertThat(table.groups()).isEmpty();
        assertThat(table.queuesPerBrokerGroup("orders")).isEmpty();
    }

    @Test
    void fifoAndPinnedTopicsStayRoutedToADeadBrokerGroupUntilItsNameReservationExpires() {
        RegistrationSession leader = table.openSession();
        leader.applyFullRegistration(registration(1, leaderToken(7, 1), 1, "orders"), nowNanos);
        TopicRoute pinned = topic("clicks").toBuilder().setPinned(true).build();
        TopicRoute inOrder = topic("steps").toBuilder()
                .addAcceptMessageTypes(MessageType.FIFO_VALUE)
                .build();
        nowNanos += TimeUnit.HOURS.toNanos(1);
        leader.applyDelta(leaderToken(7, 1), new TopicChanges(1, 2, List.of(inOrder, pinned), List.of()), nowNanos);

        table.removeExpiredReplicas(nowNanos + TimeUnit.MINUTES.toNanos(2));
        table.removeExpiredReplicas(nowNanos + TimeUnit.MINUTES.toNanos(59));

        assertThat(connectedFlags(onlyGroup())).containsExactly(false, false, false);
        assertThat(onlyGroup().leader()).isEmpty();
        assertThat(onlyGroup().autoCreate().getEnabled()).isFalse();
        assertThat(table.liveGroupCount()).isZero();
        assertThat(table.queuesPerBrokerGroup("orders")).isEmpty();
        assertThat(table.queuesPerBrokerGroup("steps")).hasSize(1);
        assertThat(table.queuesPerBrokerGroup("clicks")).hasSize(1);

        table.removeExpiredReplicas(nowNanos + TimeUnit.HOURS.toNanos(1));
        assertThat(table.groups()).isEmpty();
    }

    @Test
    void deadGroupThatReturnsHasAllItsTopicsAgain() {
        RegistrationSession leader = table.openSession();
        leader.applyFullRegistration(registration(1, leaderToken(7, 1), 1, "orders"), nowNanos);
        nowNanos += TimeUnit.HOURS.toNanos(1);
        leader.heartbeat(leaderToken(7, 1), 1, nowNanos);
        nowNanos += TimeUnit.MINUTES.toNanos(5);
        table.removeExpiredReplicas(nowNanos);

        assertThat(leader.heartbeat(leaderToken(7, 1), 1, nowNanos)).isEqualTo(new FullStateRequired());
        assertThat(leader.applyFullRegistration(registration(1, leaderToken(7, 1), 1, "orders"), nowNanos))
                .isEqualTo(new Accepted());

        assertThat(table.queuesPerBrokerGroup("orders")).hasSize(1);
        assertThat(onlyGroup().leader()).contains(1);
    }

    @Test
    void heartbeatsKeepAGroupAlive() {
        RegistrationSession leader = table.openSession();
        leader.applyFullRegistration(registration(1, leaderToken(7, 1), 1, "orders"), nowNanos);

        for (int minute = 0; minute < 10; minute++) {
            nowNanos += TimeUnit.MINUTES.toNanos(1);
            assertThat(leader.heartbeat(leaderToken(7, 1), 1, nowNanos)).isEqualTo(new Accepted());
            table.removeExpiredReplicas(nowNanos);
        }

        assertThat(table.queuesPerBrokerGroup("orders")).hasSize(1);
    }

    @Test
    void unresponsiveReplicaExpiresAndMustRegisterAgain() {
        RegistrationSession silent = table.openSession();
        RegistrationSession leader = table.openSession();
        silent.applyFullRegistration(registration(2, followerToken(7), 1), nowNanos);
        leader.applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);

        nowNanos += TimeUnit.SECONDS.toNanos(120);
        leader.heartbeat(leaderToken(7, 1), 1, nowNanos);
        table.removeExpiredReplicas(nowNanos);

        assertThat(connectedFlags(onlyGroup())).containsExactly(true, false, false);
        assertThat(silent.heartbeat(followerToken(7), 1, nowNanos)).isEqualTo(new FullStateRequired());
    }

    @Test
    void recreatedBrokerGroupIsAcceptedOnlyAfterTheOldGroupDisconnects() {
        RegistrationSession old = table.openSession();
        RegistrationSession recreated = table.openSession();
        old.applyFullRegistration(registration(1, leaderToken(70, 1), 9, "orders"), nowNanos);
        RegistrationFencingToken newborn = new RegistrationFencingToken("g1", RECREATED_GROUP, 0, 1, Optional.of(1));

        assertThat(recreated.applyFullRegistration(registration(1, newborn, 1, "fresh"), nowNanos))
                .isInstanceOf(Rejected.class);
        assertThat(onlyGroup().groupUuid()).isEqualTo(GROUP);
        old.onStreamClosed();
        assertThat(recreated.applyFullRegistration(registration(1, newborn, 1, "fresh"), nowNanos))
                .isEqualTo(new Accepted());

        assertThat(onlyGroup().groupUuid()).isEqualTo(RECREATED_GROUP);
        assertThat(onlyGroup().term()).isEqualTo(1);
        assertThat(table.queuesPerBrokerGroup("orders")).isEmpty();
        assertThat(table.queuesPerBrokerGroup("fresh")).hasSize(1);
        assertThat(old.heartbeat(leaderToken(71, 1), 9, nowNanos)).isInstanceOf(Rejected.class);
    }

    @Test
    void recoveredGroupReplacesItsOldRegistrationRegardlessOfTerm() {
        RegistrationSession former = table.openSession();
        RegistrationSession recovered = table.openSession();
        former.applyFullRegistration(registration(1, leaderToken(70, 1), 9, "lost"), nowNanos);

        RegistrationResult verdict = recovered.applyFullRegistration(
                registration(2, new RegistrationFencingToken("g1", GROUP, 1, 3, Optional.of(2)), 8, "orders"),
                nowNanos);

        assertThat(verdict).isEqualTo(new Accepted());
        assertThat(onlyGroup().leader()).contains(2);
        assertThat(table.queuesPerBrokerGroup("lost")).isEmpty();
        assertThat(former.heartbeat(leaderToken(70, 1), 9, nowNanos)).isInstanceOf(Rejected.class);
        assertThat(former.applyFullRegistration(registration(1, leaderToken(71, 1), 10), nowNanos))
                .isInstanceOf(Rejected.class);
    }

    @Test
    void topicChangesReportedBySeveralReplicasAreAppliedOnce() {
        RegistrationSession first = table.openSession();
        RegistrationSession second = table.openSession();
        first.applyFullRegistration(registration(1, leaderToken(7, 1), 1, "orders"), nowNanos);
        second.applyFullRegistration(registration(2, followerToken(7), 1, "orders"), nowNanos);
        TopicChanges changes = new TopicChanges(1, 3, List.of(topic("bills")), List.of("orders"));

        assertThat(first.applyDelta(leaderToken(7, 1), changes, nowNanos)).isEqualTo(new Accepted());
        first.applyDelta(leaderToken(7, 1), new TopicChanges(3, 4, List.of(), List.of("bills")), nowNanos);
        assertThat(second.applyDelta(followerToken(7), changes, nowNanos)).isEqualTo(new Accepted());

        assertThat(table.queuesPerBrokerGroup("orders")).isEmpty();
        assertThat(table.queuesPerBrokerGroup("bills")).isEmpty();
        assertThat(onlyGroup().topicsVersion()).isEqualTo(4);
    }

    @Test
    void gapInTopicChangesRequestsFullState() {
        RegistrationSession leader = table.openSession();
        leader.applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);

        assertThat(leader.applyDelta(
                        leaderToken(7, 1), new TopicChanges(2, 3, List.of(topic("b")), List.of()), nowNanos))
                .isEqualTo(new FullStateRequired());
        assertThat(leader.heartbeat(leaderToken(7, 1), 2, nowNanos)).isEqualTo(new FullStateRequired());
        assertThat(leader.heartbeat(leaderToken(7, 1), 1, nowNanos)).isEqualTo(new Accepted());
        assertThat(table.queuesPerBrokerGroup("b")).isEmpty();
    }

    @Test
    void laggingReplicaDoesNotRevertTopics() {
        table.openSession().applyFullRegistration(registration(1, leaderToken(7, 1), 5, "orders", "bills"), nowNanos);

        table.openSession().applyFullRegistration(registration(2, followerToken(7), 4, "orders"), nowNanos);

        assertThat(table.queuesPerBrokerGroup("bills")).hasSize(1);
    }

    @Test
    void heartbeatOfAnUnknownReplicaRequestsFullState() {
        assertThat(table.openSession().heartbeat(leaderToken(7, 1), 1, nowNanos))
                .isEqualTo(new FullStateRequired());
    }

    @Test
    void addressThatAReplicaReportsForItselfTakesPrecedence() {
        ReplicaAddress moved = address(2).toBuilder().setClientPort(4711).build();
        table.openSession().applyFullRegistration(registration(1, leaderToken(7, 1), 1), nowNanos);
        table.openSession()
                .applyFullRegistration(
                        new ReplicaRegistration(
                                2,
                                followerToken(7),
                                List.of(address(1), moved, address(3)),
                                1,
                                List.of(),
                                AutoCreate.getDefaultInstance(),
                                0,
                                0,
                                SeparateNamespaces.getDefaultInstance(),
                                List.of(),
                                false),
                        nowNanos);

        assertThat(onlyGroup().replicas())
                .extracting(r -> r.address().getClientPort())
                .containsExactly(10911, 4711, 10913);
    }

    @Test
    void topicInTwoGroupsListsBothSortedByName() {
        RegistrationFencingToken other = new RegistrationFencingToken("g0", RECREATED_GROUP, 0, 1, Optional.of(1));
        table.openSession().applyFullRegistration(registration(1, leaderToken(7, 1), 1, "orders"), nowNanos);
        table.openSession().applyFullRegistration(registration(1, other, 1, "orders"), nowNanos);

        assertThat(table.queuesPerBrokerGroup("orders"))
                .extracting(TopicPlacement::group)
                .extracting(BrokerGroupRoute::name)
                .containsExactly("g0", "g1");
    }

    private BrokerGroupRoute onlyGroup() {
        assertThat(table.groups()).hasSize(1);
        return table.groups().get(0);
    }

    private static List<Boolean> connectedFlags(BrokerGroupRoute group) {
        return group.replicas().stream().map(ReplicaRoute::connected).toList();
    }

    private static RegistrationFencingToken leaderToken(long term, int replicaId) {
        return new RegistrationFencingToken("g1", GROUP, 0, term, Optional.of(replicaId));
    }

    private static RegistrationFencingToken followerToken(long term) {
        return new RegistrationFencingToken("g1", GROUP, 0, term, Optional.empty());
    }

    private static RegistrationFencingToken followerToken(long term, int leaderId) {
        return new RegistrationFencingToken("g1", GROUP, 0, term, Optional.empty(), Optional.of(leaderId));
    }

    private static ReplicaRegistration registration(
            int replicaId, RegistrationFencingToken token, long topicsVersion, String... topics) {
        return new ReplicaRegistration(
                replicaId,
                token,
                IntStream.rangeClosed(1, 3).mapToObj(RouteTableTest::address).toList(),
                topicsVersion,
                Arrays.stream(topics).map(RouteTableTest::topic).toList(),
                AutoCreate.newBuilder().setEnabled(true).setQueueCount(8).build(),
                0,
                0,
                SeparateNamespaces.getDefaultInstance(),
                List.of(),
                false);
    }

    private static ReplicaAddress address(int replicaId) {
        return ReplicaAddress.newBuilder()
                .setReplicaId(replicaId)
                .setClientHost("127.0.0.1")
                .setClientPort(10910 + replicaId)
                .build();
    }

    private static TopicRoute topic(String name) {
        return TopicRoute.newBuilder().setName(name).setQueueCount(8).build();
    }
}
