package io.argosy.cli.connection;

import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.UndoDeletion;
import io.argosy.admin.query.DeletedResource.Kind;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The base class of {@code topic undelete} and {@code group undelete}. Restores a deleted resource in all its broker
 * groups, and resolves name conflicts.
 */
public abstract class AbstractUndeleteCommand extends ClusterChangeCommand {

    @Option(
            names = "--replace",
            description = "If the name is now used by another topic or consumer group, delete that one to free the"
                    + " name. You can undo that deletion for 24 hours")
    private boolean replace;

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description = "Restore the topic or consumer group under this name instead of its original name")
    private String newName = "";

    @Option(
            names = "--id",
            paramLabel = "N",
            description =
                    "ID of the deletion to undo, as shown by 'list --deleted' (default: the most recent deletion with"
                            + " this name)")
    private @Nullable Integer id;

    private final Kind kind;

    protected AbstractUndeleteCommand(Kind kind) {
        this.kind = kind;
    }

    /** Returns the name that the deleted resource had. */
    protected abstract String name();

    @Override
    protected ClusterChange change() {
        return new UndoDeletion(kind, name(), newName, replace, id);
    }
}
