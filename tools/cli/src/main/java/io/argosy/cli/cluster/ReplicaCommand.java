package io.argosy.cli.cluster;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.Sleeper;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.cluster.MachineClient.Operation;
import io.argosy.cli.cluster.MachineClient.Row;
import io.argosy.cli.connection.ClusterClientCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy replica}: controls the replicas of processes that run all replicas of a machine. */
@Command(
        name = "replica",
        description = {
            "Lists, stops and starts the replicas of a machine, without stopping its process.",
            "These commands need the cluster secret, and a process that was started without --group."
        },
        subcommands = {
            ReplicaCommand.ListReplicas.class,
            ReplicaCommand.Stop.class,
            ReplicaCommand.Start.class,
            ReplicaCommand.Restart.class
        },
        footer = "argosy replica list")
public final class ReplicaCommand extends ParentCommand {

    /** A start recovers the log, and a stop flushes the state. */
    private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(2);

    abstract static class MachinesCommand extends ClusterClientCommand implements Callable<Integer> {

        @Option(
                names = "--machines",
                split = ",",
                paramLabel = "HOST[:PORT]",
                description = "Machines, with their machine.admin.port if it is not 10903 (default: this machine)")
        private List<String> addresses = new ArrayList<>();

        final List<MachineClient> machines(AdminClient admin) {
            var _ = admin.secret();
            return (addresses.isEmpty() ? List.of("127.0.0.1") : addresses)
                    .stream()
                            .distinct()
                            .map(address -> MachineClient.of(admin, address))
                            .toList();
        }

        final void print(List<Row> rows) {
            connection.output().printList("LocalReplicaList", rows, MachineClient.FIELDS);
        }
    }

    @Command(
            name = "list",
            description = {
                "Lists the replicas of a machine, and why a replica has failed or is not ready.",
                "Exits with code 5 if a replica has failed."
            },
            footer = "argosy replica list --machines mq1,mq2,mq3")
    static final class ListReplicas extends MachinesCommand {

        @Override
        public Integer call() {
            List<Row> rows = new ArrayList<>();
            try (AdminClient admin = connection.openAdminClient()) {
                machines(admin).forEach(machine -> rows.addAll(machine.list(List.of())));
            }
            print(rows);
            return rows.stream().anyMatch(Row::hasFailed) ? CliExitCodes.PARTIAL : CliExitCodes.OK;
        }
    }

    /** Checks the change on all machines, and then makes it on one machine after the other. */
    abstract static class Change extends MachinesCommand {

        @Parameters(paramLabel = "BROKER_GROUP", arity = "0..*", description = "Broker groups of the replicas")
        List<String> brokerGroups = new ArrayList<>();

        @Option(names = "--all", description = "Select the replicas of all broker groups")
        private boolean all;

        private final Operation operation;

        Change(Operation operation) {
            this.operation = operation;
        }

        @Override
        public final Integer call() {
            CommandFailure.throwUsageErrorIf(
                    all != brokerGroups.isEmpty(), "name the broker groups of the replicas, or pass only --all");
            connection.setDefaultTimeout(CHANGE_TIMEOUT);
            List<Row> changed = new ArrayList<>();
            try (AdminClient admin = connection.openAdminClient()) {
                List<MachineClient> machines = machines(admin);
                check(machines);
                for (MachineClient machine : machines) {
                    List<Row> rows = changeOrPrintEarlier(machine, changed);
                    changed.addAll(rows);
                    if (rows.stream().anyMatch(Row::hasFailed)) {
                        break;
                    }
                }
            }
            print(changed);
            for (Row row : changed) {
                if (row.hasFailed()) {
                    throw CommandFailure.failed(row.label() + " has " + row.problem());
                }
            }
            return CliExitCodes.OK;
        }

        private List<Row> changeOrPrintEarlier(MachineClient machine, List<Row> earlier) {
            try {
                return change(machine);
            } catch (CommandFailure e) {
                if (!earlier.isEmpty()) {
                    print(earlier);
                }
                throw e;
            }
        }

        private void check(List<MachineClient> machines) {
            List<String> unknown = new ArrayList<>(brokerGroups);
            for (MachineClient machine : machines) {
                machine.call(operation, brokerGroups, true).forEach(row -> unknown.remove(row.brokerGroup()));
            }
            if (!unknown.isEmpty()) {
                throw CommandFailure.notFound("nothing was changed, because " + machines + " has no replica of "
                        + String.join(", ", unknown) + ": 'argosy replica list' lists the replicas");
            }
        }

        List<Row> change(MachineClient machine) {
            return machine.call(operation, brokerGroups, false);
        }
    }

    @Command(
            name = "stop",
            description = {
                "Stops replicas, and returns when their data directories are released.",
                "A replica stays stopped until 'argosy replica start', even if its process restarts. To fail no send, first"
                        + " run 'argosy raft drain'."
            },
            footer = {"argosy replica stop g1", "argosy replica stop --all --machines mq1,mq2,mq3"})
    static final class Stop extends Change {
        Stop() {
            super(Operation.STOP);
        }
    }

    @Command(
            name = "start",
            description = {
                "Reads the configuration again, and starts replicas that are stopped, have failed or are new in the file.",
                "The command does not wait until they are ready."
            },
            footer = "argosy replica start g4 --machines mq1,mq2,mq3")
    static final class Start extends Change {
        Start() {
            super(Operation.START);
        }
    }

    @Command(
            name = "restart",
            description = {
                "Restarts replicas with their current configuration, on one machine after the other.",
                "Nothing changes if the configuration of a replica is invalid. Before the next machine, the command waits"
                        + " until the replicas that were ready, or are ready on the next machine, are ready. To fail no send, restart one machine at"
                        + " a time, after 'argosy raft drain'."
            },
            footer = "argosy replica restart g1")
    static final class Restart extends Change {

        private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

        private final List<MachineClient> restarted = new ArrayList<>();

        Restart() {
            super(Operation.RESTART);
        }

        @Override
        List<Row> change(MachineClient machine) {
            List<String> wereReady = machine.list(brokerGroups).stream()
                    .filter(Row::isReady)
                    .map(Row::brokerGroup)
                    .toList();
            // Without an earlier machine's replica, this restart would cost its broker group the majority.
            for (MachineClient earlier : restarted) {
                var _ = awaitReady(earlier, earlier.list(brokerGroups), wereReady);
            }
            List<Row> rows = super.change(machine);
            restarted.add(machine);
            return awaitReady(machine, rows, wereReady);
        }

        /** Returns the last rows. A failed replica ends the wait, and a stopped one is not awaited. */
        private List<Row> awaitReady(MachineClient machine, List<Row> first, List<String> awaitedGroups) {
            List<Row> rows = first;
            long deadline = System.nanoTime() + connection.timeout().toNanos();
            while (rows.stream().noneMatch(Row::hasFailed)) {
                List<Row> awaited = rows.stream()
                        .filter(row -> awaitedGroups.contains(row.brokerGroup()) && !row.isReady() && !row.isStopped())
                        .toList();
                if (awaited.isEmpty()) {
                    break;
                }
                if (System.nanoTime() - deadline > 0) {
                    throw CommandFailure.failed(awaited.get(0).label()
                            + " is not ready after its restart, so no further" + " machine was restarted: "
                            + awaited.get(0).problem());
                }
                Sleeper.sleep(POLL_INTERVAL);
                rows = machine.list(brokerGroups);
            }
            return rows;
        }
    }
}
