package io.argosy.cli.groups;

import io.argosy.admin.query.DeletedResource;
import io.argosy.cli.connection.AbstractUndeleteCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code argosy group undelete}: restores a consumer group that was deleted in the last 24 hours. */
@Command(
        name = "undelete",
        description = {
            "Restores a consumer group that was deleted in the last 24 hours, with its settings, offsets and retry topic.",
            "The command is rejected while consumers that use this consumer group name are connected."
        },
        footer = "argosy group undelete billing")
final class UndeleteGroupCommand extends AbstractUndeleteCommand {

    @Parameters(paramLabel = "GROUP", description = "Name of the deleted consumer group")
    private String name = "";

    UndeleteGroupCommand() {
        super(DeletedResource.Kind.GROUP);
    }

    @Override
    protected String name() {
        return name;
    }
}
