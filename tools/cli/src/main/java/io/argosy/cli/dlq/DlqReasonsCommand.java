package io.argosy.cli.dlq;

import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.CountFailureReasons;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.output.TerminalTable;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy dlq reasons}: counts a consumer group's dead-letter messages by original topic and failure reason. */
@Command(
        name = "reasons",
        description = {
            "Counts the dead-letter messages of a consumer group by original topic and failure reason.",
            "The FAILURE column shows the exception thrown by a listener of the Argosy Java client."
                    + " Exceptions whose texts differ only in numbers, IDs and addresses are counted together."
                    + " The column shows # in place of those parts.",
            "Redriven messages are included. A message that failed again after a redrive is counted once, with its latest failure."
        },
        footer = "argosy dlq reasons billing")
final class DlqReasonsCommand extends ClusterClientCommand implements Callable<Integer> {

    @Parameters(paramLabel = "GROUP", description = "Name of the consumer group")
    private String group = "";

    @Option(
            names = {"-n", "--count"},
            paramLabel = "N",
            description = "Maximum number of messages to read from each queue, newest first (default: 10000)")
    private long count = CountFailureReasons.MESSAGES_PER_QUEUE_DEFAULT;

    @Override
    public Integer call() {
        CommandFailure.throwUsageErrorIf(count < 1, "--count must be 1 or more");
        BrokerGroupFanOut fanOut = new BrokerGroupFanOut(connection::printNote);
        var found = new CountFailureReasons(group, count).run(connection.config(), fanOut);
        long again = found.readCount()
                - found.causes().stream()
                        .mapToLong(CountFailureReasons.CauseCount::count)
                        .sum();
        connection.printResult(
                found,
                () -> "looked at " + found.readCount() + " of " + found.storedCount() + " dead letters of " + group
                        + (again == 0 ? "" : "; " + again + " failed again after a redrive, and are counted once")
                        + System.lineSeparator()
                        + (found.causes().isEmpty()
                                ? ""
                                : TerminalTable.render(CountFailureReasons.FIELDS, found.causes())));
        return fanOut.exitCode();
    }
}
