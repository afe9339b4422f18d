package io.argosy.broker.protocol.admin;

import static io.argosy.broker.TestProtos.grant;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.RecallHandle;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.PassedOnBy;
import io.argosy.proto.v1.RecallTimerRequest;
import io.argosy.proto.v1.RecallTimerResponse;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.AccessTable;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdminPermissionInterceptorTest {

    private static final AccessTable PERMISSIONS = AccessTable.ofPermissions(ClusterSettings.newBuilder()
            .addUsers(User.newBuilder().setName("clerk"))
            .addUsers(User.newBuilder().setName("keeper"))
            .addGrants(grant("clerk", GrantedAction.GRANTED_ACTION_MANAGE, "topic:orders"))
            .addGrants(grant("keeper", GrantedAction.GRANTED_ACTION_MANAGE, "cluster"))
            .build());

    @TempDir
    Path directory;

    @Test
    void unknownTopicRequiresClusterManagePermission() throws IOException {
        String handle = new RecallHandle("g1", 7, 1, 1, "id").encode();

        assertThat(recallAndCollectRejections("clerk", handle))
                .singleElement()
                .satisfies(rejection -> assertThat(rejection.getCode()).isEqualTo(Status.Code.PERMISSION_DENIED))
                .satisfies(rejection ->
                        assertThat(rejection.getDescription()).contains("lacks the permission to manage cluster"));
        assertThat(recallAndCollectRejections("keeper", handle)).isEmpty();
    }

    @Test
    void malformedOrForeignRecallHandleIsPassedThroughToTheHandler() throws IOException {
        assertThat(recallAndCollectRejections("clerk", "no handle")).isEmpty();
        assertThat(recallAndCollectRejections("clerk", new RecallHandle("g2", 7, 1, 1, "id").encode()))
                .isEmpty();
    }

    private List<Status> recallAndCollectRejections(String user, String handle) throws IOException {
        try (AdminDependencyStubs parts = new AdminDependencyStubs(directory)) {
            return recallAndCollectRejections(new AdminPermissionInterceptor(parts.rpcTable()), user, handle);
        }
    }

    private static List<Status> recallAndCollectRejections(
            AdminPermissionInterceptor gate, String user, String handle) {
        List<Status> rejections = new ArrayList<>();
        ServerCall<RecallTimerRequest, RecallTimerResponse> call = new ServerCall<>() {
            @Override
            public void request(int count) {}

            @Override
            public void sendHeaders(Metadata headers) {}

            @Override
            public void sendMessage(RecallTimerResponse response) {}

            @Override
            public void close(Status status, Metadata trailers) {
                rejections.add(status);
            }

            @Override
            public boolean isCancelled() {
                return false;
            }

            @Override
            public MethodDescriptor<RecallTimerRequest, RecallTimerResponse> getMethodDescriptor() {
                return AdminGrpc.getRecallTimerMethod();
            }
        };
        ServerCall.Listener<RecallTimerRequest> command = new ServerCall.Listener<RecallTimerRequest>() {};
        new AdminCaller(PassedOnBy.newBuilder().setUser(user).build(), Optional.empty(), true, false, PERMISSIONS)
                .attachTo(Context.ROOT)
                .run(() -> gate.interceptCall(call, new Metadata(), (next, headers) -> command)
                        .onMessage(RecallTimerRequest.newBuilder()
                                .setRecallHandle(handle)
                                .build()));
        return rejections;
    }
}
