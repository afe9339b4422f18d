package io.argosy.broker;

import static io.argosy.broker.KafkaFetchTest.commit;
import static io.argosy.broker.KafkaFetchTest.viewOf;
import static io.argosy.broker.TestProtos.assertOk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.consume.ConsumerProgressWorkload;
import io.argosy.broker.leader.retention.SettingsCopyWait.Coverage;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.wire.route.PartitionMap;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Broker group "g1" returns from an outage, and takes no irreversible step by outdated settings. */
final class ReturningBrokerGroupTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration RETENTION = Duration.ofHours(1);
    private static final int SETTINGS_PER_PAGE = 2000;
    private static final int MIB = 1 << 20;

    @TempDir
    private Path directory;

    /** The peer has the latest level, so level 22 is a rollback hold in the middle of an upgrade. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retentionThatWasRaisedDuringTheOutageAppliesWithoutNameServers(boolean isHeldAtLevel22) throws Exception {
        int level = isHeldAtLevel22 ? 22 : Feature.LEVEL_SUPPORTED;
        try (LocalCluster cluster = LocalCluster.startAtFeatureLevel(directory, level)) {
            ReplicaAddresses addresses = LocalCluster.freeAddresses();
            Broker peer = cluster.startGroup("g2", addresses);
            Broker host = cluster.broker(1);
            await().atMost(TIMEOUT)
                    .until(() -> host.leader().state().directory().peerNames().equals(List.of("g2")));
            var map = PartitionMap.of(new UUID(1, 1), List.of("g2", "g1"));
            KafkaPartitionMapTest.createPart(peer, "g2", "raised", map);
            KafkaPartitionMapTest.createPart(host, "g1", "raised", map);
            commit(host, new CreateTopic(0, "unchanged", 1, RETENTION));
            storeOneMessage(host, "raised");
            storeOneMessage(host, "unchanged");

            cluster.stopBroker(1);
            var admin = cluster.admin(addresses.admin());
            var forever = AlterTopicRequest.newBuilder()
                    .setName("raised")
                    .setRetentionMillis(TopicLimits.RETENTION_FOREVER.toMillis());
            assertOk(admin.alterTopic(forever.build()).getStatus());
            var namespaces = ClusterSettings.newBuilder().addNamespaces("team");
            assertOk(AdminCalls.replaceSettings(admin, namespaces.build(), 1));
            fillFirstPageOfSettings(peer);
            cluster.namesrv().close();

            try (Broker returned = restartAfterTheRetention(cluster)) {
                awaitExpiry(returned, "unchanged");
                assertThat(startOffset(returned, "raised")).isZero();
                assertThat(viewOf(returned, "raised").retainsForever()).isTrue();
                assertThat(returned.leader().state().settings().current()).isPresent();
            }
        }
    }

    @Test
    void singleBrokerGroupDeletesWithoutNameServersAndStoresNoDirectory() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1)) {
            commit(cluster.broker(1), new CreateTopic(0, "orders", 1, RETENTION));
            storeOneMessage(cluster.broker(1), "orders");
            cluster.stopBroker(1);
            cluster.namesrv().close();

            try (Broker returned = restartAfterTheRetention(cluster)) {
                awaitExpiry(returned, "orders");
                assertThat(returned.leader().state().directory().isEmpty()).isTrue();
            }
        }
    }

    @Test
    void purgeAndConsumerGroupExpiryWaitForTheCopy() throws Exception {
        AtomicLong nanos = new AtomicLong();
        try (var single = new SingleNodeLeader(BrokerFixtures.ALLOW_ALL, directory, nanos::get)) {
            LeaderWiring leader = single.leader();
            ReplicatedState state = single.state();
            var peer = new Listing(new UUID(2, 2), "g2", 1, false, BrokerGroupDirectory.NO_EPOCH, List.of());
            single.apply(new MergeDirectory(1, new UUID(1, 1), BrokerGroupDirectory.EMPTY.with(peer)));
            single.apply(new CreateTopic(1, "orders", 1, RETENTION));
            single.apply(ConsumerProgressWorkload.consumeUpTo("idle", 1, 0, 0));
            single.apply(new CreateTopic(1, "deleted", 1, RETENTION));
            single.apply(new DeleteTopic(1, "deleted", 2));
            long term = single.raft().status().term();
            leader.leadership().onRoleChanged(new RoleChange(RaftRole.LEADER, term, Optional.of(new ReplicaId(1))));
            assertThat(leader.leadership().view().isLeader()).isTrue();
            runTasksForTenMinutes(leader, nanos, Coverage.NONE);
            nanos.addAndGet(Duration.ofDays(8).toNanos());

            runTasksForTenMinutes(leader, nanos, Coverage.NONE);
            assertThat(state.topics().softDeletedTopics()).hasSize(1);
            assertThat(state.consumerGroups().groups()).containsExactly("idle");

            runTasksForTenMinutes(leader, nanos, Coverage.ALL_PEERS);
            assertThat(state.topics().softDeletedTopics()).isEmpty();
            await().atMost(TIMEOUT).until(() -> state.consumerGroups().groups().isEmpty());
        }
    }

    @Test
    void namespaceOverItsStorageLimitDoesNotWaitForAnUnreachablePeer() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1)) {
            Broker host = cluster.broker(1);
            var settings = ClusterSettings.newBuilder().addNamespaces("team").putNamespaceStorageLimits("team", MIB);
            assertOk(AdminCalls.replaceSettings(cluster.admin(1), settings.build(), 1));
            Broker peer = cluster.startGroup("g2", LocalCluster.freeAddresses());
            await().atMost(TIMEOUT).until(() -> host.leader().settingsWait().needsCopies());
            peer.close();
            await().atMost(TIMEOUT).until(() -> !host.leader().settingsWait().allowsDeletions());

            commit(host, new CreateTopic(0, "team%clicks", 1, RETENTION));
            for (int i = 0; i < 8; i++) {
                storeOneMessage(host, "team%clicks", "x".repeat(MIB / 4));
            }

            await().atMost(TIMEOUT).until(() -> startOffset(host, "team%clicks") > 0);
        }
    }

    private static void runTasksForTenMinutes(LeaderWiring leader, AtomicLong nanos, Coverage copied) {
        for (int second = 0; second < 600; second++) {
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
            leader.settingsWait().onAttemptEnded(leader.settingsWait().startAttempt(), copied);
            leader.runPeriodicTasks(replica -> CompletableFuture.completedFuture(Feature.LEVEL_SUPPORTED));
        }
    }

    /** Consumer groups are listed first, so the topics follow on the second page. */
    private static void fillFirstPageOfSettings(Broker peer) {
        IntStream.range(0, SETTINGS_PER_PAGE)
                .mapToObj(i -> new ConfigureConsumerGroup(0, "group-" + i, TestSettings.groupWithMaxAttempts(3)))
                .forEach(command -> peer.leader().proposer().propose(command, outcome -> {}));
        await().atMost(TIMEOUT)
                .until(() -> peer.leader().state().consumerGroups().groups().size() == SETTINGS_PER_PAGE);
    }

    private static Broker restartAfterTheRetention(LocalCluster cluster) {
        return Broker.start(cluster.config(1), RETENTION.multipliedBy(2), (exitCode, cause) -> {
            throw new AssertionError("the broker halted", cause);
        });
    }

    private static void storeOneMessage(Broker broker, String topic) {
        storeOneMessage(broker, topic, "value");
    }

    private static void storeOneMessage(Broker broker, String topic, String value) {
        int topicId = viewOf(broker, topic).topicId();
        var batch = TestRecordBatch.of(value).build();
        commit(
                broker,
                new PublishRecords(broker.leader().state().machine().entryTimeMillis(), topicId, 0, 0, 0, batch));
    }

    private static void awaitExpiry(Broker broker, String topic) {
        await().atMost(TIMEOUT)
                .until(() -> broker.leader().leadership().view().isLeader() && startOffset(broker, topic) == 1);
    }

    private static long startOffset(Broker broker, String topic) {
        return broker.leader().state().queues().minOffset(viewOf(broker, topic).topicId(), 0);
    }
}
