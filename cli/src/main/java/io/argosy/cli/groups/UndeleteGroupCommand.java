package io.argosy.cli.groups;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.query.Deleted;
import io.argosy.cli.connection.Undelete;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.proto.v1.UndeleteResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code argosy group undelete}: restores a consumer group that was deleted in the last 24 hours. */
@Command(
        name = "undelete",
        description = {
            "Restores a consumer group that was deleted in the last 24 hours, with its settings and offsets.",
            "The command is rejected while consumers that use this consumer group name are connected."
        },
        footer = "argosy group undelete billing")
final class UndeleteGroupCommand extends Undelete {

    @Parameters(paramLabel = "GROUP", description = "Name of the deleted consumer group")
    private String name = "";

    UndeleteGroupCommand() {
        super(Deleted.Kind.GROUP);
    }

    @Override
    protected String name() {
        return name;
    }

    @Override
    protected void check(AdminClient admin, EachBrokerGroup each, List<Group> groups, String taken) {
        DeleteGroupCommand.requireNoConsumers(admin, each, groups, taken, "so nothing was restored");
    }

    @Override
    protected Other describe(AdminClient admin, Group where, String taken) {

        DescribeGroupResponse group = admin.at(where).describeGroup(taken);
        return new Other(0, group.getCanComeBack(), group.getGroupId(), 0, false);
    }

    @Override
    protected Object delete(AdminClient admin, Group where, String taken) {
        DeleteGroupRequest request =
                DeleteGroupRequest.newBuilder().setName(taken).build();
        return admin.ask(where, stub -> stub.deleteGroup(request));
    }

    @Override
    protected UndeleteResponse undelete(AdminBlockingStub stub, UndeleteRequest request) {
        return stub.undeleteGroup(request);
    }
}
