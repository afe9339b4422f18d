package io.argosy.cli.backup;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.query.DescribeBackup;
import io.argosy.admin.query.ListResult;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.cli.output.TerminalTable;
import picocli.CommandLine.Command;

/** {@code argosy backup status}: shows the backup of each broker group. */
@Command(
        name = "status",
        description = {
            "Shows the state of the backup, its lag, the earliest restorable time and the gaps.",
            "LAG is the age of the oldest committed log entry that is not in the backup."
        },
        footer = "argosy backup status")
final class BackupStatusCommand extends MultiBrokerGroupCommand {

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut each) {
        ListResult<DescribeBackup.Row> rows = new DescribeBackup().run(admin, each);
        common.output().list(rows, () -> text(rows));
    }

    private static String text(ListResult<DescribeBackup.Row> rows) {
        StringBuilder text = new StringBuilder(TerminalTable.of(rows.fields(), rows.items()));
        for (DescribeBackup.Row row : rows.items()) {
            row.details().forEach(line -> text.append("%s: %s%n".formatted(row.brokerGroup(), line)));
        }
        return text.toString();
    }
}
