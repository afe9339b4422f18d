package io.argosy.cli.servers;

import io.argosy.admin.CommandFailure;
import io.argosy.cli.basics.ParentCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/** {@code argosy chaos}: runs fault-injection tests on a temporary cluster. */
@Command(
        name = "chaos",
        description = "Runs fault-injection tests on a temporary cluster, and checks the delivery guarantees.",
        subcommands = ChaosCommand.Run.class,
        footer = "argosy chaos run")
public final class ChaosCommand extends ParentCommand {

    /** A placeholder that lists {@code argosy chaos run} in the help. The launcher script runs the real command. */
    @Command(
            name = "run",
            description = {
                "Starts three brokers and several clients, and injects crashes, pauses, network partitions"
                        + " and disk faults. Then checks the messages that the clients sent and received against the"
                        + " delivery guarantees.",
                "For all options, run: argosy chaos run --help"
            },
            footer = "argosy chaos run")
    static final class Run implements Runnable {

        @Unmatched
        @SuppressWarnings("unused") // Accepts any arguments, so that picocli reports no usage error.
        private String[] args = {};

        @Override
        public void run() {
            throw CommandFailure.failed(
                    "this command must be started through the argosy launcher script, with no options before"
                            + " 'chaos run'. Run it as: argosy chaos run [OPTIONS]");
        }
    }
}
