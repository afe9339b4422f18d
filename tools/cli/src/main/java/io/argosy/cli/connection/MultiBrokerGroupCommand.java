package io.argosy.cli.connection;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/**
 * The base class of commands that contact all broker groups, or those named by {@code --broker-group}. Exits with code
 * 5 if a broker group could not be queried.
 */
public abstract class MultiBrokerGroupCommand extends ClusterClientCommand implements Callable<Integer> {
    @Mixin
    protected final BrokerGroupOption brokerGroup = new BrokerGroupOption();

    @Override
    public final Integer call() {
        validateArgs();
        BrokerGroupFanOut fanOut = brokerGroup.fanOut(connection::printNote);
        try (AdminClient admin = connection.openAdminClient()) {
            run(admin, fanOut);
        }
        return fanOut.exitCode();
    }

    /** Validates the arguments before the cluster is contacted. */
    protected void validateArgs() {}

    protected abstract void run(AdminClient admin, BrokerGroupFanOut fanOut);
}
