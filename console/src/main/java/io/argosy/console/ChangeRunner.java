package io.argosy.console;

import io.argosy.admin.AdminClient;
import io.argosy.admin.ClusterAccess;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.change.Change;
import io.argosy.admin.change.ChangeResult;
import java.util.List;
import java.util.StringJoiner;

/** Applies changes to the cluster on behalf of one identity. Thread-safe. */
@FunctionalInterface
public interface ChangeRunner {

    /**
     * The outcome of a change, as the equivalent CLI command reports it.
     *
     * @param out the text of the result
     * @param err the notes, the warnings and the error
     */
    record Answer(int exitCode, String out, String err) {}

    /** @param brokerGroups the names of the broker groups to change; empty for all */
    Answer run(Change change, List<String> brokerGroups);

    static ChangeRunner of(ClusterAccess cluster) {
        return (change, brokerGroups) -> {
            StringJoiner notes = new StringJoiner(System.lineSeparator());
            EachBrokerGroup each = new EachBrokerGroup(notes::add, brokerGroups);

            try (AdminClient admin = cluster.admin()) {
                ChangeResult result = change.apply(admin, each);
                result.notes().forEach(notes::add);
                return new Answer(each.exitCode(), result.text(Integer.MAX_VALUE), notes.toString());
            } catch (RuntimeException e) {
                CommandFailure failure = CommandFailure.from(e, cluster);
                notes.add("argosy: " + failure.getMessage());
                return new Answer(failure.exitCode(), "", notes.toString());
            }
        };
    }
}
