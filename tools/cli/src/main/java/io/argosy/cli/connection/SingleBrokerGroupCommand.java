package io.argosy.cli.connection;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.client.ClusterDescription.Group;
import picocli.CommandLine.Mixin;

/** The base class of commands that target the broker group named by {@code --broker-group}, or the only one. */
public abstract class SingleBrokerGroupCommand extends ClusterClientCommand implements Runnable {

    @Mixin
    private final BrokerGroupOption brokerGroup = new BrokerGroupOption();

    @Override
    public final void run() {
        validateArgs();
        try (AdminClient admin = connection.openAdminClient()) {
            run(admin, selectGroup(admin, brokerGroup.fanOut(connection::printNote)));
        }
    }

    protected Group selectGroup(AdminClient admin, BrokerGroupFanOut fanOut) {
        return AdminClient.requireSingleGroup(fanOut.groups(admin));
    }

    /** Validates the arguments before the cluster is contacted. */
    protected void validateArgs() {}

    protected abstract void run(AdminClient admin, Group brokerGroup);
}
