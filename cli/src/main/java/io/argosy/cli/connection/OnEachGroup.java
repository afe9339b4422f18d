package io.argosy.cli.connection;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/**
 * A command that goes to all broker groups, or to those that are named; it ends with 5 if one of them could not be
 * asked.
 */
public abstract class OnEachGroup extends OnCluster implements Callable<Integer> {
    @Mixin
    protected final BrokerGroupOption brokerGroup = new BrokerGroupOption();

    @Override
    public final Integer call() {
        checkWords();
        EachBrokerGroup each = brokerGroup.each(common::say);
        try (AdminClient admin = common.admin()) {
            run(admin, each);
        }
        return each.exitCode();
    }

    /** Before the cluster is asked. */
    protected void checkWords() {}

    protected abstract void run(AdminClient admin, EachBrokerGroup each);
}
