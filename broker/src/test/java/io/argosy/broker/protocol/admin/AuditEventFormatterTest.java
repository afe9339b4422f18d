package io.argosy.broker.protocol.admin;

import static io.argosy.broker.TestProtos.grant;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.argosy.broker.state.settings.ClusterSettingsApplier;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.AccessMode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ListMissingRightsRequest;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.proto.v1.User;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditEventFormatterTest {

    private final AuditEventFormatter formatter =
            new AuditEventFormatter(new ClusterSettingsApplier(new InMemoryStateStore()));
    private final AdminDependencyStubs stubs;
    private final AdminRpcTable rpcTable;

    AuditEventFormatterTest(@TempDir Path directory) throws IOException {
        stubs = new AdminDependencyStubs(directory);
        rpcTable = stubs.rpcTable();
    }

    @AfterEach
    void stop() {
        stubs.close();
    }

    private <Q> Optional<AuditEventFormatter.AuditText> format(MethodDescriptor<Q, ?> method, Q request) {
        return formatter.toAuditText(rpcTable.policyOf(method).audit(), request);
    }

    /** The service cannot be built without one. */
    @Test
    void everyAdminMethodIsInTheRpcTable() {
        assertThat(rpcTable.service().getMethods())
                .hasSameSizeAs(AdminGrpc.getServiceDescriptor().getMethods());
    }

    /** A new method is noted, unless it is added here: then it must change nothing. */
    @Test
    void everyRequestThatIsNotKnownToBeReadOnlyIsAudited() {
        List<String> reading = new ArrayList<>();
        for (MethodDescriptor<?, ?> method : AdminGrpc.getServiceDescriptor().getMethods()) {
            if (!rpcTable.policyOf(method).audit().isMutating()) {
                reading.add(method.getBareMethodName());
                continue;
            }
            Message response =
                    (Message) ((PrototypeMarshaller<?>) method.getResponseMarshaller()).getMessagePrototype();
            assertThat(AuditEventFormatter.outcome(response))
                    .as(method.getBareMethodName())
                    .isNotNull();
        }

        assertThat(reading)
                .containsExactlyInAnyOrder(
                        "DescribeReplica",
                        "DescribeTopic",
                        "DescribeGroup",
                        "DescribeSettings",
                        "DescribeCaller",
                        "DescribeLeft",
                        "ListTopics",
                        "ListDeleted",
                        "CheckChanges",
                        "PlanTruncation",
                        "ListGroups",
                        "ListClients",
                        "ListDeadLetters",
                        "ListTimers",
                        "ListTransactions",
                        "ListChanges",
                        "Diagnostics",
                        "CountTimers",
                        "FindMessages",
                        "ExplainMessage",
                        "Scrub",
                        // Encrypts, and keeps nothing.
                        "SealSecret",
                        "CheckToken",
                        // Between servers.
                        "ReportStop",
                        "ProbeBackupStore",
                        "ListChangedSettings",
                        "ListTopicUses",
                        "DescribeTopicStart",
                        "ChangePart",
                        "PrepareTopics",
                        "CreateTopicBatch",
                        "ConfirmLeader",
                        "AutoCreateTopics",
                        "RecallCopies",
                        "SurveyBrokerGroup",
                        "ForwardOffsets",
                        "ExecuteBranchStep",
                        "NoteChange",
                        // The audit log has the beginning and the end of an import.
                        "DescribeImports",
                        "ImportMessages",
                        "ReadImported");
    }

    @Test
    void auditEventDescribesTheChange() {
        var alterTopic = AlterTopicRequest.newBuilder()
                .setName("orders")
                .setRetentionMillis(7)
                .setChangedMillis(9)
                .build();
        AuditEventFormatter.AuditText altered =
                format(AdminGrpc.getAlterTopicMethod(), alterTopic).orElseThrow();

        assertThat(altered)
                .isEqualTo(new AuditEventFormatter.AuditText(
                        "alter topic", "topic:orders", List.of("retention millis 7"), false));
        assertThat(format(
                        AdminGrpc.getSeekGroupMethod(),
                        SeekGroupRequest.newBuilder().setDryRun(true).build()))
                .isEmpty();
        assertThat(format(AdminGrpc.getListMissingRightsMethod(), ListMissingRightsRequest.getDefaultInstance()))
                .isEmpty();
    }

    @Test
    void usersAndPermissionsAreFormattedWithoutSecrets() {
        ByteString secret = ByteString.copyFromUtf8("sealed-secret");
        ClusterSettings settings = ClusterSettings.newBuilder()
                .setAccess(AccessMode.ACCESS_MODE_ON)
                .addLockedKeys(secret)
                .addUsers(User.newBuilder()
                        .setName("root")
                        .setSuperuser(true)
                        .addSecrets(secret)
                        .setMessagesIn(100))
                .addNamespaces("shop")
                .addGrants(grant("shop", GrantedAction.GRANTED_ACTION_PUBLISH, "topic:orders"))
                .build();

        var request = ReplaceSettingsRequest.newBuilder()
                .setTable(SettingsTable.newBuilder().setContent(settings.toByteString()))
                .build();
        AuditEventFormatter.AuditText changed =
                format(AdminGrpc.getReplaceSettingsMethod(), request).orElseThrow();

        assertThat(changed.details())
                .containsExactly("access on, create user root, user root is a superuser, user root messages-in 100,"
                        + " grant shop publish topic:orders, create namespace shop, key of the users' secrets");
    }

    @Test
    void longValueDoesNotHideTheFieldsAfterIt() {
        RedriveRequest padded = RedriveRequest.newBuilder()
                .setTags("a" + " ".repeat(5000))
                .setMax(7)
                .build();

        assertThat(format(AdminGrpc.getRedriveMethod(), padded).orElseThrow().details())
                .singleElement()
                .asString()
                .endsWith("..., max 7")
                .hasSizeLessThan(1100);
    }
}
