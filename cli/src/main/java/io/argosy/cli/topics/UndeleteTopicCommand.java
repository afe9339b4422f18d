package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.query.Deleted;
import io.argosy.cli.connection.Undelete;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.BrokerGroupAdmin;
import io.argosy.proto.v1.AdminGrpc.AdminBlockingStub;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.proto.v1.UndeleteResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code argosy topic undelete}: restores a topic that was deleted in the last 24 hours. */
@Command(
        name = "undelete",
        description = {
            "Restores a topic that was deleted in the last 24 hours, with its messages and the offsets of its"
                    + " consumer groups.",
            "--replace is rejected while pull consumers or RocketMQ remoting consumers of the topic are connected."
        },
        footer = {"argosy topic undelete orders", "argosy topic undelete orders --as orders-restored"})
final class UndeleteTopicCommand extends Undelete {

    @Parameters(paramLabel = "TOPIC", description = "Name of the deleted topic")
    private String name = "";

    UndeleteTopicCommand() {
        super(Deleted.Kind.TOPIC);
    }

    @Override
    protected String name() {
        return name;
    }

    @Override
    protected Other describe(AdminClient admin, Group where, String taken) {
        DescribeTopicResponse topic = admin.at(where).describeTopic(taken, false);
        return new Other(
                BrokerGroupAdmin.messages(topic),
                topic.getCanComeBack(),
                topic.getTopic().getTopicId(),
                topic.getTopic().getChangedMillis(),
                topic.getTopic().getType() == TopicType.TOPIC_TYPE_FIFO);
    }

    @Override
    protected Object delete(AdminClient admin, Group where, String taken) {
        DeleteTopicRequest request =
                DeleteTopicRequest.newBuilder().setName(taken).build();
        return admin.ask(where, stub -> stub.deleteTopic(request));
    }

    @Override
    protected UndeleteResponse undelete(AdminBlockingStub stub, UndeleteRequest request) {
        return stub.undeleteTopic(request);
    }
}
