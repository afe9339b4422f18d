package io.argosy.console;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.ChangeResult;
import io.argosy.admin.change.ClusterChange;
import java.util.List;
import java.util.StringJoiner;

/** Applies changes to the cluster with the credentials of one logged-in user or of the console. Thread-safe. */
@FunctionalInterface
public interface ClusterChangeRunner {

    /**
     * The outcome of a change, as the equivalent CLI command reports it.
     *
     * @param out the text of the result
     * @param err the notes, the warnings and the error
     */
    record ChangeOutput(int exitCode, String out, String err) {}

    /** @param brokerGroups the names of the broker groups to change; empty for all */
    ChangeOutput run(ClusterChange change, List<String> brokerGroups);

    static ClusterChangeRunner of(ClusterConnectionConfig cluster) {
        return (change, brokerGroups) -> {
            StringJoiner notes = new StringJoiner(System.lineSeparator());
            BrokerGroupFanOut fanOut = new BrokerGroupFanOut(notes::add, brokerGroups);

            try (AdminClient admin = cluster.openAdminClient()) {
                ChangeResult result = change.apply(admin, fanOut);
                result.notes().forEach(notes::add);
                return new ChangeOutput(fanOut.exitCode(), result.renderText(Integer.MAX_VALUE), notes.toString());
            } catch (RuntimeException e) {
                CommandFailure failure = CommandFailure.from(e, cluster);
                notes.add("argosy: " + failure.getMessage());
                return new ChangeOutput(failure.exitCode(), "", notes.toString());
            }
        };
    }
}
