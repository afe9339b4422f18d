package io.argosy.cli.topics;

import io.argosy.admin.query.DeletedResource;
import io.argosy.cli.connection.AbstractUndeleteCommand;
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
final class UndeleteTopicCommand extends AbstractUndeleteCommand {

    @Parameters(paramLabel = "TOPIC", description = "Name of the deleted topic")
    private String name = "";

    UndeleteTopicCommand() {
        super(DeletedResource.Kind.TOPIC);
    }

    @Override
    protected String name() {
        return name;
    }
}
