package io.argosy.cli.backup;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.ChangeBackup;
import io.argosy.admin.format.TextFormatting;
import io.argosy.admin.query.DescribeBackup;
import io.argosy.admin.query.DescribeBackup.Row;
import io.argosy.admin.query.ListResult;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.basics.DurationConverter;
import io.argosy.cli.connection.MultiBrokerGroupCommand;
import io.argosy.proto.v1.BackupInfo.State;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code argosy backup hand-over}: prepares a planned switch to a standby cluster. Stops serving clients, and waits
 * until every acknowledged message is in the backup.
 */
@Command(
        name = "hand-over",
        description = {
            "Stops serving clients, and waits until everything that was acknowledged is in the backup.",
            "It then prints the command that promotes the standby cluster without loss. The hand-over can be repeated.",
            BackupHandOverCommand.NOT_READY_NOTICE
        },
        footer = {"argosy backup hand-over --yes", "argosy backup hand-over --cancel"})
final class BackupHandOverCommand extends MultiBrokerGroupCommand {

    static final String NOT_READY_NOTICE =
            "The brokers report that they are not ready, so a load balancer disconnects them."
                    + " To repeat or cancel the hand-over then, pass --secret-file, and a name server or broker as --endpoints.";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(2);
    private static final String NEXT_STEP_HINT =
            "Run the command again, or serve clients again with 'argosy backup hand-over --cancel'";

    @Option(
            names = "--cancel",
            description =
                    "Serve clients again, unless the standby cluster has taken over. This needs a write to the store")
    private boolean cancel;

    @Option(
            names = "--accept-two-primaries",
            description = "With --cancel, serve clients again even if the store is unreachable. Stop the standby"
                    + " cluster first, because it can still be promoted")
    private boolean acceptTwoPrimaries;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description = "Maximum time to wait for the upload (default: 10m)")
    private Duration waitMax = Duration.ofMinutes(10);

    @Mixin
    private final ConfirmationOption confirmation = new ConfirmationOption();

    @Override
    protected void validateArgs() {
        if (!cancel) {
            CommandFailure.throwUsageErrorIf(acceptTwoPrimaries, "--accept-two-primaries needs --cancel");
            confirmation.requireConfirmed(
                    connection.clusterLabel(), () -> "the broker groups will reject all sends and receives");
        }
    }

    @Override
    protected void run(AdminClient admin, BrokerGroupFanOut fanOut) {
        if (cancel) {
            connection.printResult(new ChangeBackup(Action.CANCEL_HAND_OVER, Optional.empty(), acceptTwoPrimaries)
                    .apply(admin, fanOut));
            return;
        }
        requireAllReady(admin, fanOut);
        if (!admin.hasClusterSecret()) {
            connection.printNote(NOT_READY_NOTICE);
        }
        var _ = new ChangeBackup(Action.HAND_OVER).apply(admin, fanOut);
        if (fanOut.exitCode() != 0) {
            throw CommandFailure.failed("only some broker groups have stopped serving clients. " + NEXT_STEP_HINT);
        }
        List<Row> rows = awaitUpload(admin, fanOut);
        // A promotion needs the marks of all broker groups or of none.
        boolean marked =
                rows.stream().noneMatch(row -> row.backup().getHandOverMark().isEmpty());
        String expected = rows.stream()
                .map(row -> " --expect-mark " + row.backup().getHandOverMark())
                .collect(Collectors.joining());
        connection.printOneLineResult(
                "BackupHandedOver",
                new ListResult<>("Backup", rows, DescribeBackup.FIELDS).json(),
                "handed over " + rows.stream().map(Row::brokerGroup).collect(Collectors.joining(", "))
                        + ": everything that was acknowledged is in the backup. Next, promote the standby or the"
                        + " restored cluster: argosy backup promote --admin HOST:PORT --take-over"
                        + (marked ? expected : "") + " --yes");
        if (marked) {
            connection.printNote("note: to restore to an earlier time with restore.to, omit --expect-mark");
        } else {
            connection.printNote(
                    "warning: below feature level 17, a hand-over leaves no mark for the promotion to check. First"
                            + " make sure that restore.from of the standby is "
                            + rows.get(0).backup().getUrl());
        }
    }

    /** Fails unless every broker group is ready for the hand-over. Called before any of them stops serving clients. */
    private static void requireAllReady(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<Row> rows = new DescribeBackup().run(admin, fanOut).items();
        fanOut.requireAllAvailable("a hand-over needs all broker groups");
        for (Row row : rows) {
            State state = row.backup().getState();
            CommandFailure.rejectIfPresent(
                    state != State.ARCHIVING && state != State.HANDING_OVER && state != State.HANDED_OVER,
                    "nothing was changed, because the backup of broker group " + row.brokerGroup() + " is "
                            + row.state() + " instead of archiving; see 'argosy backup status'");
        }
    }

    private List<Row> awaitUpload(AdminClient admin, BrokerGroupFanOut fanOut) {
        var groups = fanOut.groups(admin);
        long startNanos = System.nanoTime();
        long reportedNanos = startNanos;
        while (true) {
            List<Row> rows = groups.stream()
                    .map(group -> DescribeBackup.fetchBackupStatus(admin, group))
                    .toList();
            List<Row> behind = rows.stream()
                    .filter(row -> row.backup().getState() != State.HANDED_OVER)
                    .toList();
            if (behind.isEmpty()) {
                return rows;
            }
            for (Row row : behind) {
                // Fail if the leader says that the switch to the standby cluster is no longer in progress. Ignore a
                // follower's response, because the follower may not have applied the start of the switch yet.
                CommandFailure.rejectIfPresent(
                        row.fromLeader() && row.backup().getState() != State.HANDING_OVER,
                        "the hand-over did not complete: the backup of broker group " + row.brokerGroup() + " is now "
                                + row.state());
            }
            String progress =
                    behind.stream().map(BackupHandOverCommand::formatProgress).collect(Collectors.joining("; "));
            if (System.nanoTime() - startNanos >= waitMax.toNanos()) {
                throw CommandFailure.failed("the hand-over is not complete after " + Durations.format(waitMax) + ": "
                        + progress + ". " + NEXT_STEP_HINT);
            }
            if (System.nanoTime() - reportedNanos >= PROGRESS_INTERVAL.toNanos()) {
                reportedNanos = System.nanoTime();
                connection.printNote(progress);
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            if (Thread.currentThread().isInterrupted()) {
                throw CommandFailure.interrupted();
            }
        }
    }

    private static String formatProgress(Row row) {
        String problem = row.backup().getProblem();
        return row.fromLeader()
                ? row.brokerGroup() + " has "
                        + TextFormatting.formatSize(row.backup().getLagBytes()) + " left to upload"
                        + (problem.isEmpty() ? "" : " (" + problem + ")")
                : row.brokerGroup() + " has no leader";
    }
}
