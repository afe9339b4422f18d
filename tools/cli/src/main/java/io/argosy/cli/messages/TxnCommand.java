package io.argosy.cli.messages;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.ClusterChange;
import io.argosy.admin.change.EndTransaction;
import io.argosy.admin.query.ListTransactions;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.ClusterChangeCommand;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy txn}: lists open transactions, and commits or rolls them back. */
@Command(
        name = "txn",
        description = "Lists open transactions, and commits or rolls them back.",
        subcommands = {TxnCommand.ListOpen.class, TxnCommand.Commit.class, TxnCommand.Rollback.class},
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
                "Exits with code 5 if a broker group could not be queried."
            },
            footer = "argosy txn list --parked")
    static final class ListOpen extends MultiBrokerGroupCommand {
        @Option(names = "--parked", description = "List only parked transactions (open for more than 7 minutes)")
        private boolean parkedOnly;

        @Option(
                names = {"-n", "--count"},
                paramLabel = "N",
                description = "Maximum number of transactions per broker group (default: 100)")
        private int count = 100;

        @Override
        protected void validateArgs() {
            CommandFailure.throwUsageErrorIf(count < 1, "--count must be 1 or more");
        }

        @Override
        protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
            var rows = new ListTransactions(parkedOnly, count).run(admin, fanOut);
            connection.output().printList(rows);
            connection.warnIfLimitReached(rows.items().size(), "--count", count);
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
}
