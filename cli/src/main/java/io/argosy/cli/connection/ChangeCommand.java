package io.argosy.cli.connection;

import io.argosy.admin.AdminClient;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.change.Change;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A command that builds a {@link Change} from its options, applies it and prints the result. */
public abstract class ChangeCommand extends OnEachGroup {

    private @Nullable Change change;

    /** Returns the change that the options describe. Called before the cluster is contacted. */
    protected abstract Change change();

    @Override
    protected final void checkWords() {
        change = change();
    }

    @Override
    protected final void run(AdminClient admin, EachBrokerGroup each) {
        common.show(Objects.requireNonNull(change).apply(admin, each));
    }
}
