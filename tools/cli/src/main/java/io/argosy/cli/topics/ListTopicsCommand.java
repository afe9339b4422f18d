package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextTable;
import io.argosy.admin.query.DeletedResource;
import io.argosy.admin.query.ListDeletedResources;
import io.argosy.admin.query.ListResult;
import io.argosy.admin.query.ListTopics;
import io.argosy.admin.query.ListTopics.Row;
import io.argosy.admin.query.LogUsage;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.cli.output.OutputOptions;
import io.argosy.cli.output.TerminalTable;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy topic list}: lists all topics with their message counts and sizes. */
@Command(
        name = "list",
        description = {
            "Lists all topics with their message counts and their stored and unread bytes, and shows the free space in the"
                    + " log.",
            "Exits with code 5 if a broker group could not be queried."
        },
        footer = {"argosy topic list", "argosy topic list --sort stored", "argosy topic list --deleted"})
public final class ListTopicsCommand extends MultiBrokerGroupCommand {
    private static final int ASSUMED_TERMINAL_WIDTH = 120;

    enum SortOrder {
        /** Sorts by the number of messages ever written, largest first. */
        written,
        /** Sorts by the number of stored messages, largest first. */
        messages,
        /** Sorts by the stored bytes in all broker groups, largest first. */
        stored,
        /** Sorts by the unread bytes in all broker groups, largest first. */
        unread,
        name;

        private Comparator<Row> comparator() {
            return switch (this) {
                case written -> descendingBy(row -> row.topic().statistics().map(TopicFigures::getWritten));
                case messages -> descendingBy(row -> row.topic().statistics().map(TopicFigures::getMessages));
                case stored -> descendingBy(row -> row.usageAcrossBrokerGroups().storedBytes());
                case unread -> descendingBy(row -> row.usageAcrossBrokerGroups().unreadBytes());
                case name -> Comparator.comparing(row -> row.topic().name());
            };
        }

        private static Comparator<Row> descendingBy(Function<Row, Optional<Long>> metric) {
            return Comparator.<Row>comparingLong(row -> metric.apply(row).orElse(0L))
                    .reversed()
                    .thenComparing(row -> row.topic().name());
        }
    }

    @Option(
            names = "--sort",
            paramLabel = "ORDER",
            description =
                    "Sort order: ${COMPLETION-CANDIDATES}. Numbers are sorted largest first (default: by broker group)")
    private @Nullable SortOrder order;

    @Option(
            names = "--deleted",
            description = "List the deleted topics that can be restored, most recently deleted first")
    private boolean listDeleted;

    @Override
    protected void validateArgs() {
        CommandFailure.throwUsageErrorIf(listDeleted && order != null, "--deleted cannot be combined with --sort");
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        if (listDeleted) {
            connection.output().printList(new ListDeletedResources(DeletedResource.Kind.TOPIC).run(admin, fanOut));
            return;
        }
        ListResult<Row> topics = new ListTopics().run(admin, fanOut);
        if (order != null) {
            topics.items().sort(order.comparator());
        }
        List<LogUsage> logs = LogUsage.of(topics.items());
        int detected = TerminalTable.width();
        int width = detected == TextTable.UNLIMITED && connection.isTerminal() ? ASSUMED_TERMINAL_WIDTH : detected;
        connection.output().printList(topics, () -> topics.renderTable(width) + formatLogUsageTable(logs));
        connection.printPermissionHintIfEmpty(topics.items());
        explainCounts(connection, topics.items(), topics.items().stream().filter(Row::hasGaps));
    }

    /** @param withGaps the rows whose message counts include gaps */
    static void explainCounts(OutputOptions options, List<Row> rows, Stream<Row> withGaps) {
        if (!options.output().isTable()) {
            return;
        }
        if (rows.stream().anyMatch(ListTopicsCommand::isCompacted)) {
            options.printNote(
                    "note: for a compacted topic, MESSAGES is an upper bound that includes the messages removed by compaction");
        }
        String names = withGaps.filter(row -> !isCompacted(row))
                .map(row -> row.topic().name())
                .distinct()
                .collect(Collectors.joining(", "));
        if (!names.isEmpty()) {
            options.printNote("note: for " + names
                    + ", MESSAGES is an upper bound that includes messages deleted between the stored ones");
        }
    }

    private static boolean isCompacted(Row row) {
        return TopicPlacementPolicy.isCompacted(row.topic().settings().getCompaction());
    }

    /** Returns an empty line and the table of the logs, or nothing if no broker group has reported its log. */
    static String formatLogUsageTable(List<LogUsage> logs) {
        return logs.isEmpty() ? "" : System.lineSeparator() + TerminalTable.render(LogUsage.FIELDS, logs);
    }
}
