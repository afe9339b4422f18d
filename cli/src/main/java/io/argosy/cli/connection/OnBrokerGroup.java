package io.argosy.cli.connection;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.client.ClusterDescription.Group;
import picocli.CommandLine.Mixin;

/**
 * The base class of commands that target one broker group: the group named by {@code --broker-group}, or the cluster's
 * only group.
 */
public abstract class OnBrokerGroup extends OnCluster implements Runnable {

    @Mixin
    private final BrokerGroupOption brokerGroup = new BrokerGroupOption();

    @Override
    public final void run() {
        checkWords();
        try (AdminClient admin = common.admin()) {
            run(admin, where(admin, brokerGroup.each(common::say)));
        }
    }

    protected Group where(AdminClient admin, EachBrokerGroup each) {
        return AdminClient.theOnly(each.groups(admin));
    }

    /** Validates the arguments before the cluster is contacted. */
    protected void checkWords() {}

    protected abstract void run(AdminClient admin, Group where);
}
