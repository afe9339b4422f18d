package io.argosy.cli.servers;

import io.argosy.admin.CommandFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/** A placeholder that lists {@code argosy sim} in the help. The launcher script runs the real command. */
@Command(
        name = "sim",
        description = {
            "Runs a deterministic simulation with seeded random faults, and checks Raft's safety rules.",
            "For all options, run: argosy sim --help"
        },
        footer = "argosy sim")
public final class SimulationCommand implements Runnable {

    @Unmatched
    @SuppressWarnings("unused") // Accepts any arguments, so that picocli reports no usage error.
    private String[] args = {};

    @Override
    public void run() {
        throw CommandFailure.failed(
                "this command must be started through the argosy launcher script, with no options before"
                        + " 'sim'. The script is included in the archive, the Debian package and the source tree."
                        + " Run it as: argosy sim [OPTIONS]");
    }
}
