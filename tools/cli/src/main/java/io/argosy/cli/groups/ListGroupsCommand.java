package io.argosy.cli.groups;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.Sleeper;
import io.argosy.admin.health.AggregatedGroupStats;
import io.argosy.admin.health.GroupMeasurements;
import io.argosy.admin.health.GroupStatsSample;
import io.argosy.admin.health.GroupStatsSample.Rate;
import io.argosy.admin.query.DeletedResource;
import io.argosy.admin.query.ListDeletedResources;
import io.argosy.admin.query.ListGroups;
import io.argosy.cli.connection.BrokerGroupOption;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.output.TerminalScreen;
import io.argosy.cli.output.TerminalTable;
import io.argosy.cli.output.WatchLoop;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedGroup;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code argosy group list}: lists all consumer groups and their lag. */
@Command(
        name = "list",
        description = {
            "Lists all consumer groups and their lag.",
            "A consumer group that reads from several broker groups has one row for each broker group.",
            "RETRIES counts the messages that failed on remoting consumers and wait for a retry. They are not part of"
                    + " the lag before they are due.",
            "The table omits the internal %%REDRIVE%% consumer groups, which track the progress of"
                    + " dead-letter redrives. The other output formats include these consumer groups.",
            "If a consumer group has no connected clients, the table shows 0 messages in flight. In"
                    + " the other output formats, the field inFlight still counts the messages that are waiting"
                    + " for redelivery.",
            "Exits with code 5 if a broker group could not be queried."
        },
        footer = {"argosy group list", "argosy group list --sort lag --watch"})
public final class ListGroupsCommand extends ClusterClientCommand implements Callable<Integer> {

    enum SortOrder {
        /** Sorts by lag, largest first. */
        lag,
        name;

        private Comparator<ListedGroup> comparator() {
            Comparator<ListedGroup> byName = Comparator.comparing(ListedGroup::name);
            return switch (this) {
                case lag ->
                    Comparator.<ListedGroup>comparingLong(group ->
                                    group.statistics().map(GroupFigures::getLag).orElse(0L))
                            .reversed()
                            .thenComparing(byName);
                case name -> byName;
            };
        }
    }

    private record GroupKey(String brokerGroup, String name) {}

    @Mixin
    private final BrokerGroupOption brokerGroup = new BrokerGroupOption();

    @Option(
            names = "--sort",
            paramLabel = "ORDER",
            description = "Sort order: ${COMPLETION-CANDIDATES}. With 'lag', the largest lag comes first (default:"
                    + " by broker group)")
    private @Nullable SortOrder order;

    @Option(
            names = "--watch",
            description = "Refresh every 2 seconds until Ctrl-C, and show the consumption and arrival rates of each"
                    + " consumer group. If the output is not a terminal, each refresh prints a complete new list")
    private boolean watch;

    @Option(
            names = "--lag-threshold",
            paramLabel = "DURATION",
            description = "Predict when each consumer group's oldest unread message will reach this age. The"
                    + " prediction uses two samples taken 3 seconds apart")
    private @Nullable Duration lagThreshold;

    @Option(
            names = "--deleted",
            description = "List the deleted consumer groups that can be restored, most recently deleted first")
    private boolean listDeleted;

    /** The statistics of the previous query, from which arrival and consumption rates are computed. */
    private Map<GroupKey, GroupStatsSample> previousSamples = Map.of();

    @Override
    public Integer call() {
        CommandFailure.throwUsageErrorIf(
                lagThreshold != null && lagThreshold.toSeconds() < 1, "--lag-threshold must be 1s or more");
        CommandFailure.throwUsageErrorIf(
                listDeleted && (watch || order != null || lagThreshold != null),
                "--deleted cannot be combined with --watch, --sort or --lag-threshold");
        try (AdminClient admin = connection.openAdminClient()) {
            if (watch) {
                Optional<TerminalScreen> screen = connection.screen();
                return new WatchLoop(connection).watch(() -> fetchAndPreparePrint(admin, screen));
            }
            if (lagThreshold != null) {
                fetchRows(admin, brokerGroup.fanOut(ignoredWarning -> {}));
                Sleeper.sleep(ExplainGroupCommand.SAMPLE_INTERVAL);
            }
            BrokerGroupFanOut fanOut = brokerGroup.fanOut(connection::printNote);
            if (listDeleted) {
                connection.output().printList(new ListDeletedResources(DeletedResource.Kind.GROUP).run(admin, fanOut));
                return fanOut.exitCode();
            }
            List<GroupStatsSample> rows = fetchRows(admin, fanOut);
            print(rows);
            connection.printPermissionHintIfEmpty(rows);
            return fanOut.exitCode();
        }
    }

    private Runnable fetchAndPreparePrint(AdminClient admin, Optional<TerminalScreen> screen) {
        if (screen.isEmpty()) {
            List<GroupStatsSample> rows = fetchRows(admin, brokerGroup.fanOut(connection::printNote));
            return () -> print(rows);
        }
        // Show warnings below the table as part of the screen. If they were printed separately, the next redraw would
        // erase them.
        List<String> lines = new ArrayList<>();
        lines.add(
                0,
                TerminalTable.render(
                        ListGroups.FIELDS, withoutInternalGroups(fetchRows(admin, brokerGroup.fanOut(lines::add)))));
        return () -> screen.get().show(String.join(System.lineSeparator(), lines));
    }

    private List<GroupStatsSample> fetchRows(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<GroupStatsSample> rows = new ArrayList<>();
        Map<GroupKey, GroupStatsSample> seen = new HashMap<>();
        for (GroupStatsSample row : new ListGroups().run(admin, fanOut).items()) {
            GroupKey key = new GroupKey(row.brokerGroup(), row.name());
            Optional<Rate> rate = Optional.ofNullable(previousSamples.get(key)).flatMap(earlier -> rate(earlier, row));
            seen.put(key, row);
            rows.add(new GroupStatsSample(row.group(), row.brokerGroup(), rate));
        }
        previousSamples = seen;
        if (order != null) {
            rows.sort(Comparator.comparing(GroupStatsSample::group, order.comparator()));
        }
        return rows;
    }

    private Optional<Rate> rate(GroupStatsSample earlier, GroupStatsSample now) {
        double seconds =
                (now.group().statisticsComputedAtMillis() - earlier.group().statisticsComputedAtMillis()) / 1e3;
        GroupMeasurements measurements = GroupMeasurements.fromSamples(
                now.name(), AggregatedGroupStats.of(List.of(earlier)), AggregatedGroupStats.of(List.of(now)), seconds);
        Optional<Duration> lateIn = Optional.ofNullable(lagThreshold)
                .flatMap(limit -> ExplainGroupCommand.timeUntilLagging(measurements, limit));
        return measurements.consumeRate().isEmpty()
                        || measurements.arrivalRate().isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Rate(roundRate(measurements.consumeRate()), roundRate(measurements.arrivalRate()), lateIn));
    }

    private static double roundRate(OptionalDouble rate) {
        return Math.round(10 * rate.orElseThrow()) / 10.0;
    }

    private void print(List<GroupStatsSample> rows) {
        connection
                .output()
                .printList(
                        "ConsumerGroup",
                        connection.output().isTable() ? withoutInternalGroups(rows) : rows,
                        ListGroups.FIELDS);
    }

    /** Removes the internal consumer groups of redrives, because their lag would mislead the user. */
    private static List<GroupStatsSample> withoutInternalGroups(List<GroupStatsSample> rows) {
        return rows.stream()
                .filter(row -> !row.name().startsWith(ResourceNames.REDRIVE_PREFIX))
                .toList();
    }
}
