package io.argosy.cli.connection;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/**
 * The base class of commands that contact all broker groups, or those named by {@code --broker-group}. Exits with code
 * 5 if a broker group could not be queried.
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

    /** Validates the arguments before the cluster is contacted. */
    protected void checkWords() {}

    protected abstract void run(AdminClient admin, EachBrokerGroup each);
}
