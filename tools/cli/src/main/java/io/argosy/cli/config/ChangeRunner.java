package io.argosy.cli.config;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.ClusterChange;
import java.util.List;
import java.util.function.Consumer;

/** Applies configuration changes to the cluster, and fails if a change reaches only some of the broker groups. */
record ChangeRunner(AdminClient admin, Consumer<String> notePrinter) {

    void printNote(String text) {
        notePrinter.accept(text);
    }

    /**
     * Applies a change and shows its notes.
     *
     * @param brokerGroups the names of the broker groups to change; empty for all
     */
    void apply(ClusterChange change, List<String> brokerGroups) {
        runOnBrokerGroups(
                brokerGroups, fanOut -> change.apply(admin, fanOut).notes().forEach(notePrinter));
    }

    void runOnBrokerGroups(List<String> brokerGroups, Consumer<BrokerGroupFanOut> requests) {
        BrokerGroupFanOut fanOut = new BrokerGroupFanOut(notePrinter, brokerGroups);
        requests.accept(fanOut);
        if (fanOut.exitCode() != CliExitCodes.OK) {
            throw new CommandFailure(fanOut.exitCode(), "only some broker groups made the change");
        }
    }
}
