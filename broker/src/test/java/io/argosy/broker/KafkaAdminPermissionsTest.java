package io.argosy.broker;

import static io.argosy.broker.KafkaAdminClient.ONE_DAY;
import static io.argosy.broker.KafkaAdminClient.RETENTION;
import static io.argosy.broker.KafkaAdminClient.assertRejected;
import static io.argosy.broker.KafkaAdminClient.auditEvents;
import static io.argosy.broker.KafkaAdminClient.join;
import static io.argosy.broker.KafkaAdminClient.resource;
import static io.argosy.broker.KafkaAdminClient.topic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ListMissingRightsRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.User;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests who may administer what through the Kafka protocol. */
final class KafkaAdminPermissionsTest {
    private static final String SECRET = "a-secret-of-all-users";

    @TempDir
    private Path directory;

    private static void setUsers(FileConfiguredBroker server, AccessMode mode) {
        var settings = AccessSettings.withUsers(
                        server.secret,
                        SECRET,
                        List.of(
                                User.newBuilder().setName("root").setSuperuser(true),
                                User.newBuilder().setName("app"),
                                User.newBuilder()
                                        .setName("operator")
                                        .setQueues(100)
                                        .setGroups(2)))
                .setAccess(mode);
        for (String grant : List.of(
                "app PUBLISH topic:a%*",
                "app SUBSCRIBE topic:a%*",
                "app SUBSCRIBE group:a%*",
                "operator MANAGE topic:a%*",
                "operator MANAGE group:a%*",
                "operator DESCRIBE cluster")) {
            String[] words = grant.split(" ", -1);
            settings.addGrantsBuilder()
                    .setUser(words[0])
                    .setAction(GrantedAction.valueOf("GRANTED_ACTION_" + words[1]))
                    .setResource(words[2]);
        }
        assertThat(server.adminChannel()
                        .replaceSettings(AccessSettings.replaceRequest(settings.build(), 1))
                        .getStatus()
                        .getCode())
                .isEqualTo(AdminCode.ADMIN_CODE_OK);
    }

    private static void assertHasOnlyTheRightsOfAnApplication(KafkaAdminClient kafka, String advice) throws Exception {
        var partition = new TopicPartition("a%orders", 0);
        kafka.create("a%orders", 64).get();
        kafka.commit("a%billing", partition);
        assertThat(kafka.groups()).containsExactly("a%billing");
        assertThat(kafka.describe("a%orders").authorizedOperations())
                .containsExactlyInAnyOrder(
                        AclOperation.READ,
                        AclOperation.WRITE,
                        AclOperation.CREATE,
                        AclOperation.DESCRIBE,
                        AclOperation.DESCRIBE_CONFIGS);
        for (var change : List.of(
                kafka.create("a%large", 65),
                kafka.create(topic("a%short", 1).configs(Map.of(RETENTION, ONE_DAY)), false),
                kafka.create(topic("a%table", 1).configs(Map.of("cleanup.policy", "compact")), false),
                kafka.grow("a%orders", 65, false),
                kafka.set("a%orders", Map.of(RETENTION, ONE_DAY), false),
                kafka.delete("a%orders"))) {
            assertRejected(change, Errors.TOPIC_AUTHORIZATION_FAILED, advice);
        }
        assertRejected(kafka.deleteOffset("a%billing", partition), Errors.GROUP_AUTHORIZATION_FAILED, "");
        assertRejected(kafka.deleteGroup("a%billing"), Errors.GROUP_AUTHORIZATION_FAILED, "");
        describeGroupSettings(kafka, "a%billing").get();
        assertRejected(setAttempts(kafka, "a%billing"), Errors.GROUP_AUTHORIZATION_FAILED, advice);
        assertRejected(
                kafka.admin()
                        .deleteShareGroupOffsets("a%billing", Set.of("a%orders"))
                        .all(),
                Errors.GROUP_AUTHORIZATION_FAILED,
                "");
    }

    private static KafkaFuture<?> describeGroupSettings(KafkaAdminClient kafka, String group) {
        return kafka.admin()
                .describeConfigs(List.of(new ConfigResource(ConfigResource.Type.GROUP, group)))
                .all();
    }

    private static KafkaFuture<Void> setAttempts(KafkaAdminClient kafka, String group) {
        var change = new AlterConfigOp(new ConfigEntry("share.delivery.count.limit", "3"), AlterConfigOp.OpType.SET);
        return kafka.admin()
                .incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(change)))
                .all();
    }

    @ParameterizedTest
    @CsvSource({"'', ACCESS_MODE_OFF", "client.kafkaLocalAdmin: true, ACCESS_MODE_LOG"})
    void anonymousClientCreatesTopicsOnlyLikeAProducer(String setting, AccessMode mode) throws Exception {
        try (var server = new FileConfiguredBroker(directory, setting);
                var kafka = KafkaAdminClient.connect(server.broker)) {
            setUsers(server, mode);
            assertHasOnlyTheRightsOfAnApplication(kafka, "log in with SASL");
        }
    }

    @Test
    @LongRun
    void creationNeedsAUserWithoutAutoCreation() throws Exception {
        try (var server = new FileConfiguredBroker(directory, "topic.autoCreate: false");
                var kafka = KafkaAdminClient.connect(server.broker)) {
            assertRejected(kafka.create("new", 1), Errors.TOPIC_AUTHORIZATION_FAILED, "manage topic:new");
        }
    }

    @ParameterizedTest
    @CsvSource({"ACCESS_MODE_OFF", "ACCESS_MODE_ON"})
    void usersNeedTheManagePermissionInEveryMode(AccessMode mode) throws Exception {
        try (var server = new FileConfiguredBroker(directory)) {
            setUsers(server, mode);
            try (var app = KafkaAdminClient.logIn(server.broker, "app", SECRET);
                    var operator = KafkaAdminClient.logIn(server.broker, "operator", SECRET)) {
                assertHasOnlyTheRightsOfAnApplication(app, "argosy acl grant app manage");
                setAttempts(operator, "a%workers").get();
                operator.deleteGroup("a%billing").get();
                operator.delete("a%orders").get();
            }
            assertThat(auditEvents(server.adminChannel(), NoteKind.NOTE_KIND_CHANGE))
                    .contains("app create topic topic:a%orders", "operator delete group group:a%billing");
            await().untilAsserted(() -> assertThat(auditEvents(server.adminChannel(), NoteKind.NOTE_KIND_REFUSED))
                    .contains("app delete topics topic:a%orders"));
        }
    }

    @Test
    @LongRun
    void logModeListsThePermissionsThatDescriptionsWillNeed() throws Exception {
        try (var server = new FileConfiguredBroker(directory)) {
            setUsers(server, AccessMode.ACCESS_MODE_LOG);
            try (var app = KafkaAdminClient.logIn(server.broker, "app", SECRET)) {
                app.admin()
                        .describeConsumerGroups(List.of("a%own", "b%foreign", "invalid*name"))
                        .all()
                        .get();
                assertThat(app.sizes()).isNotEmpty();
            }
            assertThat(server.adminChannel()
                            .listMissingRights(ListMissingRightsRequest.getDefaultInstance())
                            .getRightsList())
                    .extracting(missing -> missing.getAction() + " " + missing.getResource())
                    .containsExactlyInAnyOrder(
                            "GRANTED_ACTION_DESCRIBE group:b%foreign", "GRANTED_ACTION_DESCRIBE cluster");
        }
    }

    @Test
    @LongRun
    void logModeListsThePermissionsThatTopicRequestsWillNeed() throws Exception {
        try (var server = new FileConfiguredBroker(directory)) {
            setUsers(server, AccessMode.ACCESS_MODE_LOG);
            try (var operator = KafkaAdminClient.logIn(server.broker, "operator", SECRET)) {
                for (String name : List.of("a%own", "b%foreign")) {
                    operator.create(name, 1).get();
                    assertThat(operator.settings(resource(name))).isNotEmpty();
                }
            }
            assertThat(server.adminChannel()
                            .listMissingRights(ListMissingRightsRequest.getDefaultInstance())
                            .getRightsList())
                    .extracting(missing -> missing.getAction() + " " + missing.getResource())
                    .containsExactlyInAnyOrder(
                            "GRANTED_ACTION_PUBLISH topic:b%foreign", "GRANTED_ACTION_DESCRIBE topic:b%foreign");
        }
    }

    @Test
    void usersStayWithinTheirNamespaceAndQuota() throws Exception {
        try (var server = new FileConfiguredBroker(directory)) {
            setUsers(server, AccessMode.ACCESS_MODE_ON);
            try (var root = KafkaAdminClient.logIn(server.broker, "root", SECRET);
                    var operator = KafkaAdminClient.logIn(server.broker, "operator", SECRET);
                    var member =
                            new KafkaTestClient(server.broker.clientAddress().port()).logIn("root", SECRET)) {
                var foreign = new TopicPartition("b%secret", 0);
                root.create(foreign.topic(), 1).get();
                root.commit("b%secret", foreign);
                join(member, "a%billing", foreign);
                operator.create("a%orders", 1).get();

                assertThat(operator.groups()).containsExactly("a%billing");
                assertThat(operator.sizes()).containsOnlyKeys(new TopicPartition("a%orders", 0));
                assertThat(root.describeGroup("a%billing").toString()).contains("secret");
                assertThat(operator.describeGroup("a%billing").toString()).doesNotContain("secret");
                assertRejected(
                        operator.admin()
                                .deleteTopics(TopicCollection.ofTopicIds(
                                        List.of(root.describe("b%secret").topicId())))
                                .all(),
                        Errors.UNKNOWN_TOPIC_ID,
                        "");
                for (String name : List.of("b%secret", "b%missing")) {
                    assertRejected(operator.create(name, 1), Errors.TOPIC_AUTHORIZATION_FAILED, "");
                    assertRejected(
                            operator.admin()
                                    .describeConfigs(List.of(resource(name)))
                                    .all(),
                            Errors.TOPIC_AUTHORIZATION_FAILED,
                            "");
                    assertRejected(
                            operator.deleteOffset("a%billing", new TopicPartition(name, 0)),
                            Errors.TOPIC_AUTHORIZATION_FAILED,
                            "");
                    assertRejected(
                            operator.admin()
                                    .describeConsumerGroups(List.of(name))
                                    .all(),
                            Errors.GROUP_AUTHORIZATION_FAILED,
                            "");
                    assertRejected(describeGroupSettings(operator, name), Errors.GROUP_AUTHORIZATION_FAILED, "");
                    assertRejected(setAttempts(operator, name), Errors.GROUP_AUTHORIZATION_FAILED, "");
                }
                root.commit("a%second", foreign);
                root.commit("a%third", foreign);
                assertRejected(setAttempts(operator, "a%fourth"), Errors.POLICY_VIOLATION, "quota");
                for (boolean validateOnly : List.of(true, false)) {
                    assertRejected(
                            operator.create(topic("a%huge", 100), validateOnly), Errors.POLICY_VIOLATION, "quota");
                }
            }
        }
    }
}
