package io.argosy.cli.connection;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.server.forwarding.HandleOrigin;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Mixin;

/** A command about one broker group: the one that is named, or else the only one there is. */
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

    /** The one that made a recall handle or the id of a transaction; for other texts any, which says what is wrong. */
    protected static Group makerOf(String handle, List<Group> groups) {
        return groups.stream()
                .filter(group -> HandleOrigin.ofWaiting(handle).equals(Optional.of(group.name())))
                .findFirst()
                .orElseGet(() -> AdminClient.any(groups));
    }

    /** Before the cluster is asked. */
    protected void checkWords() {}

    protected abstract void run(AdminClient admin, Group where);
}
