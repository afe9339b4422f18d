package io.argosy.cli.cluster;

import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.health.ClusterHealth;
import io.argosy.admin.health.Machines;
import io.argosy.admin.query.DescribeCluster;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.output.TerminalTable;
import io.argosy.cli.secrets.GenerateSecretCommand;
import io.argosy.cli.users.AccessControlCommands;
import io.argosy.cli.users.OidcCommand;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy cluster}: sets up a cluster, shows its health, and manages access control and the cluster secret. */
@Command(
        name = "cluster",
        description = "Sets up a cluster, shows its health, and manages access control and the cluster secret.",
        subcommands = {
            InitClusterCommand.class,
            PlanMachinesCommand.class,
            ClusterCommand.Status.class,
            AccessControlCommands.SetAccessMode.class,
            AccessControlCommands.SetHomeBrokerGroup.class,
            OidcCommand.class,
            DelayLevelsCommand.class,
            GenerateSecretCommand.class,
            AccessControlCommands.Rekey.class
        },
        footer = "argosy cluster status")
public final class ClusterCommand extends ParentCommand {

    @Command(
            name = "status",
            description = {
                "Shows the health of all broker groups and replicas: leaders, replication lag, unresponsive replicas"
                        + " and disk corruption.",
                "Exits with code 5 in any of these cases: a broker group has no leader; a replica is"
                        + " missing, unresponsive or corrupted; servers have different cluster secrets; the log or a"
                        + " topic is full and rejects new messages.",
                "The output can also contain notes, which do not affect the exit code. Notes report less"
                        + " severe health issues, such as lagging consumer groups, dead-letter messages and"
                        + " transactions that have been open for too long."
            },
            footer = {"argosy cluster status", "argosy cluster status --no-groups -o json"})
    static final class Status extends ClusterClientCommand implements Callable<Integer> {
        @Option(
                names = "--no-groups",
                description = "Skip the checks of consumer groups and dead-letter queues. This is faster if the cluster"
                        + " has thousands of consumer groups")
        private boolean skipConsumerGroups;

        @Override
        public Integer call() {
            var status = new DescribeCluster(!skipConsumerGroups)
                    .run(connection.config(), new BrokerGroupFanOut(connection::printNote));
            var machines = new Machines(status.observedReplicas()).rows();
            connection.printResult(
                    status,
                    () -> formatHealth(status.health())
                            + TerminalTable.render(DescribeCluster.REPLICA_FIELDS, status.rows())
                            + (machines.size() > 1 && status.cluster().groups().size() > 1
                                    ? System.lineSeparator() + TerminalTable.render(Machines.FIELDS, machines)
                                    : ""));
            return status.health().problems().isEmpty() ? CliExitCodes.OK : CliExitCodes.PARTIAL;
        }

        private static String formatHealth(ClusterHealth health) {
            StringBuilder text = new StringBuilder();
            String newline = System.lineSeparator();
            health.problems().forEach(problem -> text.append("!! " + ControlCharEscaper.escape(problem) + newline));
            health.notes().forEach(note -> text.append("note: " + ControlCharEscaper.escape(note) + newline));
            return text.isEmpty() ? "" : text + newline;
        }
    }
}
