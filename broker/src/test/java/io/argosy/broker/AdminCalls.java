package io.argosy.broker;

import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;

/** Admin RPCs that several cluster tests make. */
final class AdminCalls {

    private AdminCalls() {}

    static DescribeTopicResponse describeTopic(AdminBlockingStub admin, String name) {
        return admin.describeTopic(
                DescribeTopicRequest.newBuilder().setName(name).build());
    }

    static AdminStatus deleteTopic(AdminBlockingStub admin, String name) {
        return admin.deleteTopic(DeleteTopicRequest.newBuilder().setName(name).build())
                .getStatus();
    }

    static AdminStatus createGroup(AdminBlockingStub admin, String name) {
        var request = ConfigureGroupRequest.newBuilder().setName(name).setCreate(true);
        return admin.configureGroup(request.build()).getStatus();
    }

    static AdminStatus replaceSettings(AdminBlockingStub admin, ClusterSettings settings, long version) {
        return admin.replaceSettings(AccessSettings.replaceRequest(settings, version))
                .getStatus();
    }
}
