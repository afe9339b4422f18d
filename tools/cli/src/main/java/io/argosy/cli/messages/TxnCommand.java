package io.argosy.cli.messages;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.AbortKafkaTransaction;
import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.EndTransaction;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.admin.query.ListTransactions;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.ClusterChangeCommand;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.cli.output.TerminalTable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy txn}: lists open transactions, and ends them. */
@Command(
        name = "txn",
        description = "Lists open transactions, and commits, rolls back or aborts them.",
        subcommands = {
            TxnCommand.ListOpen.class,
            TxnCommand.Commit.class,
            TxnCommand.Rollback.class,
            TxnCommand.Abort.class
        },
        footer = "argosy txn list --parked")
public final class TxnCommand extends ParentCommand {

    @Command(
            name = "list",
            description = {
                "Lists open transactions, oldest first.",
                "The CHECKS column counts the transaction status checks that the current leader has sent to"
                        + " producers. The NEXT column shows when the next check is due. A check is sent only when a"
                        + " producer is connected.",
                "A transaction that has been open for more than 7 minutes is called parked. If the"
                        + " producer does not resolve a parked transaction, commit it or roll it back yourself.",
                "Kafka transactions follow in a table of their own. They end at their timeout, and are never parked."
                        + " A transaction has a row for each of its broker groups, and WAITS FOR names the one that must act next."
                        + " You see them only with a permission on their transactional ID.",
                "Exits with code 5 if a broker group could not be queried."
            },
            footer = "argosy txn list --parked")
    static final class ListOpen extends MultiBrokerGroupCommand {
        @Option(names = "--parked", description = "List only parked transactions (open for more than 7 minutes)")
        private boolean parkedOnly;

        @Option(
                names = {"-n", "--count"},
                paramLabel = "N",
                description = "Maximum number of transactions per protocol and broker group (default: 100)")
        private int count = 100;

        @Override
        protected void validateArgs() {
            CommandFailure.throwUsageErrorIf(count < 1, "--count must be 1 or more");
        }

        @Override
        protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
            var report = new ListTransactions(parkedOnly, count).run(admin, fanOut);
            connection
                    .output()
                    .printList("Transaction", report.items(), () -> report.renderTables(TerminalTable.width()));
            connection.warnIfLimitReached(
                    Math.max(
                            report.rocketmq().items().size(),
                            report.kafka().items().size()),
                    "--count",
                    count);
        }
    }

    abstract static class EndTransactionCommand extends ClusterChangeCommand {
        @Parameters(paramLabel = "TRANSACTION", description = "Transaction ID, as shown by 'argosy txn list'")
        private String id = "";

        abstract boolean isCommit();

        @Override
        protected ClusterChange change() {
            return new EndTransaction(id, isCommit());
        }
    }

    @Command(
            name = "commit",
            description = "Commits an open transaction, so that its message is delivered.",
            footer = "argosy txn commit TRANSACTION")
    static final class Commit extends EndTransactionCommand {
        @Override
        boolean isCommit() {
            return true;
        }
    }

    @Command(
            name = "rollback",
            description = "Rolls back an open transaction, so that its message is never delivered.",
            footer = "argosy txn rollback TRANSACTION")
    static final class Rollback extends EndTransactionCommand {
        @Override
        boolean isCommit() {
            return false;
        }
    }

    @Command(
            name = "abort",
            description = {
                "Aborts the open transaction of a Kafka producer, as its timeout would.",
                "Its records are never delivered, its consumer offsets are discarded, and the producer gets an error."
                        + " If a Flink checkpoint includes the transaction, Flink does not send the records again.",
                "If a former coordinator does not respond after 'argosy cluster home', the command aborts the transaction in the other"
                        + " broker groups. It is then partial if that coordinator has committed it, but the commit is never acknowledged.",
                "In a copy that was restored without some broker groups, it also ends what waits for those. A decided commit stays committed."
            },
            footer = "argosy txn abort billing-1 --begin-index 4711 --yes")
    static final class Abort extends ClusterChangeCommand {
        @Parameters(
                paramLabel = "TRANSACTIONAL_ID",
                description = "The producer's transactional.id, as shown by 'argosy txn list'")
        private String id = "";

        @Option(
                names = "--begin-index",
                paramLabel = "INDEX",
                description =
                        "Abort only the transaction that 'argosy txn list' shows with this index, and no later one")
        private long beginIndex;

        @Mixin
        private final ConfirmationOption confirmation = new ConfirmationOption();

        @Override
        protected ClusterChange change() {
            var change = new AbortKafkaTransaction(id, beginIndex);
            confirmation.requireConfirmed(
                    connection.clusterLabel(),
                    () ->
                            "unless its coordinator responds and has decided to commit, this permanently discards the records of the open transaction of "
                                    + ControlCharEscaper.escape(id));
            return change;
        }
    }
}
