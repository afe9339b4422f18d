package io.argosy.cli.connection;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.change.ClusterChange;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A command that builds a {@link ClusterChange} from its options, applies it and prints the result. */
public abstract class ClusterChangeCommand extends MultiBrokerGroupCommand {

    private @Nullable ClusterChange change;

    /** Returns the change that the options describe. Called before the cluster is contacted. */
    protected abstract ClusterChange change();

    @Override
    protected final void validateArgs() {
        change = change();
    }

    @Override
    protected final void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        connection.printResult(Objects.requireNonNull(change).apply(admin, fanOut));
    }
}
