package io.argosy.broker;

import static io.argosy.broker.TestProtos.grant;
import static io.argosy.server.remoting.RemotingSocket.SEND_CODE;
import static io.argosy.server.remoting.RemotingSocket.sendRequestFields;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.RpcAuthorizationMatrixTest.TestUser;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CheckChangesRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.TopicRisk;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.proto.v1.User;
import io.argosy.proto.v1.WhenFull;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.protocol.TopicRetention;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A tenant's admin requests on topics of 25 MiB, in a broker group in which a single topic's share is 24 MiB. */
class RefuseBacklogAdmissionTest {

    private static final long LOG_BYTES = 40 << 20;
    private static final int RESET_OFFSETS = 222;
    private static final TestUser TENANT = TestUser.WRITER;
    private static final String GROUP = "billing";

    private LocalCluster cluster;
    private ClusterSettingsFixture clusterSettings;
    private ClusterSettings.Builder settings;
    private ManagedChannel channel;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        var storage = new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, LOG_BYTES);
        cluster =
                LocalCluster.create(directory, 1, RaftConfig.ReplicationLimits.DEFAULT, storage, new FileSystemDisk());
        await().until(() -> cluster.broker(1).leader().state().features().isOn(Feature.HISTORY_FILES));
        settings = AccessSettings.withUsers(
                ClusterSecret.load(cluster.secretFile),
                RpcAuthorizationMatrixTest.SECRET,
                List.of(
                        User.newBuilder().setName(TestUser.SUPERUSER.name()).setSuperuser(true),
                        User.newBuilder().setName(TENANT.name())));
        for (String resource : List.of("topic:*", "group:*")) {
            for (var action : List.of(GrantedAction.GRANTED_ACTION_MANAGE, GrantedAction.GRANTED_ACTION_SUBSCRIBE)) {
                settings.addGrants(grant(TENANT.name(), action, resource));
            }
        }
        clusterSettings = new ClusterSettingsFixture(cluster);
        clusterSettings.replace(settings.build());
        channel = ManagedChannelBuilder.forTarget(
                        cluster.broker(1).clientAddress().toString())
                .usePlaintext()
                .build();
        var group = ConfigureGroupRequest.newBuilder().setName(GROUP).setCreate(true);
        assertAccepted(adminAs(TENANT).configureGroup(group.build()).getStatus());
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        cluster.close();
    }

    @Test
    void switchToRefusePolicyIsRejectedWhileTheBacklogIsTooLarge() throws Exception {
        createBacklog("changed");
        assertAccepted(seekAs(TENANT, seekRequest("changed", 0)));

        assertThat(dryRunErrors(TENANT, switchToRefusePolicyRequest("changed")).get(0))
                .contains("of unread messages");
        assertThat(dryRunErrors(TestUser.SUPERUSER, switchToRefusePolicyRequest("changed")))
                .isEmpty();
        assertRejected(alterTopicAs(TENANT, switchToRefusePolicyRequest("changed")));

        assertAccepted(seekAs(TENANT, seekRequest("changed", 20)));
        assertThat(dryRunErrors(TENANT, switchToRefusePolicyRequest("changed"))).isEmpty();
        assertAccepted(alterTopicAs(TENANT, switchToRefusePolicyRequest("changed")));
    }

    @Test
    void oversizedTopicIsNeitherKeptForeverNorUndeleted() throws Exception {
        createBacklog("kept");
        assertAccepted(seekAs(TENANT, seekRequest("kept", 20)));
        var forever =
                AlterTopicRequest.newBuilder().setName("kept").setRetentionMillis(TopicRetention.FOREVER.toMillis());
        String error = "of messages with --retention forever";

        assertThat(dryRunErrors(TENANT, forever).get(0)).contains(error);
        assertThat(alterTopicAs(TENANT, forever).getMessage()).contains(error);
        assertThat(adminAs(TestUser.SUPERUSER).alterTopic(forever.build()).getSpaceWarning())
                .contains("topic kept has 25", "rejects sends at its share of 24");
        assertAccepted(alterTopicAs(TENANT, forever));

        int id = cluster.broker(1)
                .leader()
                .state()
                .topics()
                .topic("kept")
                .orElseThrow()
                .topicId();
        assertAccepted(adminAs(TENANT)
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("kept").build())
                .getStatus());
        var undelete = UndeleteRequest.newBuilder().setName("kept").setId(id).build();
        assertThat(adminAs(TENANT).undeleteTopic(undelete).getStatus().getMessage())
                .contains(error);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void topicThatHasBeenReadIsReportedOnlyAsARiskToItsRetention() throws Exception {
        createBacklog("read");
        assertAccepted(seekAs(TENANT, seekRequest("read", 0)));
        var figures = ListGroupsRequest.newBuilder().setFigures(true).build();
        long oldestMillis = await().until(
                        () -> adminAs(TestUser.SUPERUSER).listGroups(figures).getFiguresList().stream()
                                .mapToLong(GroupFigures::getOldestUnreadMillis)
                                .max()
                                .orElse(0),
                        millis -> millis > 0);
        assertAccepted(seekAs(TENANT, seekRequest("read", 20)));

        await().untilAsserted(() -> {
            var replica = adminAs(TestUser.SUPERUSER).describeReplica(DescribeReplicaRequest.getDefaultInstance());
            assertThat(replica.getTopicsAtRiskList()).isEmpty();
            assertThat(replica.getRetentionRisksList())
                    .extracting(TopicRisk::getTopic)
                    .containsExactly("read");
            var topic = adminAs(TestUser.SUPERUSER)
                    .describeTopic(DescribeTopicRequest.newBuilder()
                            .setName("read")
                            .setWithSpace(true)
                            .build());
            assertThat(topic.getSpace().getRetainedBytes())
                    .isBetween(25L << 20, 26L << 20)
                    .isEqualTo(topic.getLogSpace().getRetainedBytes());
            assertThat(topic.getSpace().getOldestMessageMillis()).isEqualTo(oldestMillis);
        });
    }

    @Test
    void offsetRewindThatCreatesAnOversizedBacklogIsRejected() throws Exception {
        createBacklog("reset");
        assertAccepted(seekAs(TENANT, seekRequest("reset", 20)));
        assertAccepted(alterTopicAs(TENANT, switchToRefusePolicyRequest("reset")));

        assertRejected(seekAs(TENANT, seekRequest("reset", 0).setDryRun(true)));
        assertRejected(seekAs(TENANT, seekRequest("reset", 0)));
        try (RemotingSocket mqadmin = connect(TENANT)) {
            assertThat(mqadmin.call(RESET_OFFSETS, Map.of("group", GROUP, "topic", "reset", "timestamp", "0"), "")
                            .remark())
                    .contains("manage the cluster");
        }

        assertAccepted(seekAs(TENANT, seekRequest("reset", 19)));
        assertAccepted(seekAs(TestUser.SUPERUSER, seekRequest("reset", 0)));
        // A backlog that is already too large prevents no change that leaves it the same or smaller.
        assertAccepted(seekAs(TENANT, seekRequest("reset", 1)));
        assertAccepted(alterTopicAs(TENANT, switchToRefusePolicyRequest("reset")));
        assertAccepted(seekAs(TENANT, seekRequest("reset", 20)));
    }

    @Test
    void oversizedBacklogPreventsReducingReservedSpaceAndUndeletingTheTopic() throws Exception {
        createBacklog("restored");
        assertAccepted(alterTopicAs(
                TestUser.SUPERUSER, switchToRefusePolicyRequest("restored").setReserveBytes(2 << 20)));
        var topics = cluster.broker(1).leader().state().topics();
        int id = topics.topic("restored").orElseThrow().topicId();

        assertRejected(alterTopicAs(
                TENANT, AlterTopicRequest.newBuilder().setName("restored").setReserveBytes(0)));

        assertAccepted(adminAs(TENANT)
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("restored").build())
                .getStatus());
        var undelete = UndeleteRequest.newBuilder().setName("restored").setId(id);
        assertRejected(adminAs(TENANT).undeleteTopic(undelete.build()).getStatus());
        assertRejected(
                adminAs(TENANT).undeleteTopic(undelete.setDryRun(true).build()).getStatus());
        assertAccepted(
                adminAs(TestUser.SUPERUSER).undeleteTopic(undelete.build()).getStatus());
    }

    @Test
    void dryRunIncludesBacklogsOfEarlierChangesInTheRequest() throws Exception {
        createBacklog("first", 14);
        createBacklog("second", 9);

        assertThat(dryRunErrors(TENANT, switchToRefusePolicyRequest("second"))).isEmpty();
        assertThat(dryRunErrors(TENANT, switchToRefusePolicyRequest("first"), switchToRefusePolicyRequest("second")))
                .containsOnlyKeys(1);
    }

    @Test
    void dryRunRejectsTooManyChangesToTheSameTopic() {
        var change = switchToRefusePolicyRequest("repeated");

        assertThat(dryRunErrors(TENANT, change, change, change)).containsOnlyKeys(2);
    }

    @Test
    void dryRunRejectsTheSameRetentionAsTheRealChange() {
        var change = switchToRefusePolicyRequest("invalid").setRetentionMillis(1);

        assertThat(dryRunErrors(TENANT, change))
                .containsEntry(
                        0,
                        adminAs(TENANT).alterTopic(change.build()).getStatus().getMessage());
    }

    private Map<Integer, String> dryRunErrors(TestUser who, AlterTopicRequest.Builder... changes) {
        var request = CheckChangesRequest.newBuilder();
        List.of(changes).forEach(change -> request.addChangesBuilder().setTopic(change));
        var response = adminAs(who).checkChanges(request.build());
        assertAccepted(response.getStatus());
        return response.getRejectionsMap();
    }

    /** Sends 20 messages of 1.25 MiB to one queue. */
    private void createBacklog(String topic) throws Exception {
        createBacklog(topic, 20);
    }

    /** Disables access control meanwhile, because signing and verifying the bodies would take most of the time. */
    private void createBacklog(String topic, int messages) throws Exception {
        clusterSettings.replace(settings.setAccess(AccessMode.ACCESS_MODE_OFF).build());
        try (var producer = new RemotingSocket(cluster.broker(1).clientAddress().port(), "", "")) {
            for (int i = 0; i < messages; i++) {
                var response =
                        producer.call(SEND_CODE, sendRequestFields(topic, "queueId", "0"), "x".repeat(1280 << 10));
                assertThat(response.code()).as(response.remark()).isZero();
            }
        }
        clusterSettings.replace(settings.setAccess(AccessMode.ACCESS_MODE_ON).build());
    }

    private RemotingSocket connect(TestUser who) throws IOException {
        return new RemotingSocket(
                cluster.broker(1).clientAddress().port(), who.name(), RpcAuthorizationMatrixTest.SECRET);
    }

    private AdminBlockingStub adminAs(TestUser who) {
        return AdminGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(who)));
    }

    private static SeekGroupRequest.Builder seekRequest(String topic, long offset) {
        return SeekGroupRequest.newBuilder().setGroup(GROUP).setTopic(topic).setOffset(offset);
    }

    private AdminStatus seekAs(TestUser who, SeekGroupRequest.Builder request) {
        return adminAs(who).seekGroup(request.build()).getStatus();
    }

    private static AlterTopicRequest.Builder switchToRefusePolicyRequest(String topic) {
        return AlterTopicRequest.newBuilder().setName(topic).setWhenFull(WhenFull.WHEN_FULL_REFUSE);
    }

    private AdminStatus alterTopicAs(TestUser who, AlterTopicRequest.Builder request) {
        return adminAs(who).alterTopic(request.build()).getStatus();
    }

    private static void assertAccepted(AdminStatus status) {
        assertThat(status.getCode()).as("%s", status).isEqualTo(AdminCode.ADMIN_CODE_OK);
    }

    private static void assertRejected(AdminStatus status) {
        assertThat(status.getCode()).as("%s", status).isEqualTo(AdminCode.ADMIN_CODE_FAILED_PRECONDITION);
        assertThat(status.getMessage()).contains("of unread messages", "manage the cluster");
    }
}
