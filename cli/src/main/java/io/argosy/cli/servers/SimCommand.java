package io.argosy.cli.servers;

import io.argosy.admin.CommandFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/** {@code argosy sim}: the script that starts this JVM runs it instead. */
@Command(
        name = "sim",
        description = {
            "Runs a deterministic simulation with seeded random faults, and checks Raft's safety rules.",
            "For all options, run: argosy sim --help"
        },
        footer = "argosy sim")
public final class SimCommand implements Runnable {

    @Unmatched
    @SuppressWarnings("unused") // Only so that its options are no errors here.
    private String[] words = {};

    @Override
    public void run() {
        throw CommandFailure.failed(
                "this command must be started through the argosy launcher script, with no options before"
                        + " 'sim'. The script is included in the archive, the Debian package and the source tree."
                        + " Run it as: argosy sim [OPTIONS]");
    }
}
