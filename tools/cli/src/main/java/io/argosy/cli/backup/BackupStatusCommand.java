package io.argosy.cli.backup;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.DescribeBackup;
import io.argosy.admin.query.ListResult;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.cli.output.TerminalTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy backup status}: shows the backup of each broker group. */
@Command(
        name = "status",
        description = {
            "Shows the state of the backup, its lag, the earliest restorable time and the gaps.",
            "LAG is the age of the oldest committed log entry that is not in the backup.",
            "With offloading, OFFLOADED exists only in the store, CACHED is the leader's copy of it, and WAITING is due"
                    + " to be offloaded.",
            "With --config or --admin, the command shows the replay of a restore or a standby instead. LAG is then the age of the"
                    + " last replayed entry."
        },
        footer = {
            "argosy backup status",
            "argosy backup status --config /etc/argosy/brokers.yaml",
            "argosy backup status --admin standby1:10913"
        })
final class BackupStatusCommand extends MultiBrokerGroupCommand {

    @Option(
            names = "--admin",
            split = ",",
            paramLabel = "HOST:PORT",
            description =
                    "Admin address of any replica of each broker group that is being restored, separated by commas")
    private List<String> restoringAddresses = new ArrayList<>();

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "Configuration file of the brokers that are being restored, instead of --admin. It selects all its broker groups")
    private Optional<Path> configFile = Optional.empty();

    @Override
    protected void validateArgs() {
        if (configFile.isPresent()) {
            CommandFailure.throwUsageErrorIf(!restoringAddresses.isEmpty(), "pass only one of --config and --admin");
            restoringAddresses =
                    new RestoreConfigFile(configFile.get(), brokerGroup.names(), connection.command()).adminAddresses();
        }
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        if (!restoringAddresses.isEmpty()) {
            RestoreStatus.printStatus(connection, fanOut, RestoringGroup.find(admin, restoringAddresses));
            return;
        }
        ListResult<DescribeBackup.Row> rows = new DescribeBackup().run(admin, fanOut);
        connection.output().printList(rows, () -> formatRows(rows));
    }

    private static String formatRows(ListResult<DescribeBackup.Row> rows) {
        StringBuilder text = new StringBuilder(TerminalTable.render(rows.fields(), rows.items()));
        for (DescribeBackup.Row row : rows.items()) {
            Stream.of(
                            row.describeProblemsAndGaps().stream(),
                            row.describeOffloading().stream(),
                            row.describeWindowGracePeriod().stream())
                    .flatMap(lines -> lines)
                    .forEach(line -> text.append("%s: %s%n".formatted(row.brokerGroup(), line)));
        }
        return text.toString();
    }
}
