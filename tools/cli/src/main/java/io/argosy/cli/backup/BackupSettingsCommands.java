package io.argosy.cli.backup;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.ChangeBackup;
import io.argosy.admin.change.ClusterChange;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.basics.DurationConverter;
import io.argosy.cli.connection.ClusterChangeCommand;
import io.argosy.proto.v1.ChangeBackupRequest.Action;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code argosy backup enable}, {@code alter}, {@code disable} and {@code reset}. */
final class BackupSettingsCommands {

    private BackupSettingsCommands() {}

    private static ClusterChange changeWithRestoreWindow(Action action, @Nullable Duration window) {
        // Reject a backup window (how far back a restore must be possible) of zero. The broker would not reject it,
        // because zero in the request means "keep the current window".
        CommandFailure.throwUsageErrorIf(
                window != null && window.isZero(), "the backup window must be from 1m to 3650d");
        return new ChangeBackup(action, Optional.ofNullable(window), false);
    }

    @Command(
            name = "enable",
            description = {
                "Starts the continuous backup to the store that backup.url names in the broker configuration.",
                "The command first checks that every replica can write to the same store, and that the store never"
                        + " overwrites an object. All replicas must be running."
            },
            footer = "argosy backup enable --window 7d")
    static final class Enable extends ClusterChangeCommand {
        @Option(
                names = "--window",
                paramLabel = "DURATION",
                converter = DurationConverter.class,
                description = "How far back the backup must be restorable (default: the previous window, or 7d)")
        private @Nullable Duration restoreWindow;

        @Override
        protected ClusterChange change() {
            return changeWithRestoreWindow(Action.ENABLE, restoreWindow);
        }
    }

    @Command(
            name = "alter",
            description = {
                "Changes how far back the backup must be restorable.",
                "A shorter window takes effect after one hour, and then permanently deletes older data from the store."
                        + " Below feature level 17, it takes effect at the next checkpoint."
            },
            footer = "argosy backup alter --window 30d")
    static final class Alter extends ClusterChangeCommand {
        @Option(
                names = "--window",
                paramLabel = "DURATION",
                required = true,
                converter = DurationConverter.class,
                description = "How far back the backup must be restorable")
        private @Nullable Duration restoreWindow;

        @Override
        protected ClusterChange change() {
            return changeWithRestoreWindow(Action.ALTER, restoreWindow);
        }
    }

    @Command(
            name = "disable",
            description = "Stops the backup. Its objects stay in the store and remain restorable.",
            footer = "argosy backup disable --yes")
    static final class Disable extends ClusterChangeCommand {
        @Mixin
        private final ConfirmationOption confirmation = new ConfirmationOption();

        @Override
        protected ClusterChange change() {
            confirmation.requireConfirmed(
                    connection.clusterLabel(),
                    () -> "new messages will not be backed up, and a standby cluster will no longer receive them");
            return new ChangeBackup(Action.DISABLE);
        }
    }

    @Command(
            name = "reset",
            description = {
                "Starts a new timeline of the backup, and uploads the whole log again. Use it when the backup has"
                        + " diverged or is damaged.",
                "The previous timeline stays in the store for one window. A reset also cancels a hand-over."
            },
            footer = "argosy backup reset --broker-group g1 --yes")
    static final class Reset extends ClusterChangeCommand {
        @Option(
                names = "--accept-two-primaries",
                description = "Serve clients again even if another cluster has taken over, or if the store cannot rule"
                        + " that out. Stop the other cluster first")
        private boolean acceptTwoPrimaries;

        @Mixin
        private final ConfirmationOption confirmation = new ConfirmationOption();

        @Override
        protected ClusterChange change() {
            confirmation.requireConfirmed(
                    connection.clusterLabel(),
                    () -> "the whole log will be uploaded again, and broker groups that were handed over"
                            + (acceptTwoPrimaries ? " or taken over" : "")
                            + " will serve clients again");
            return new ChangeBackup(Action.RESET, Optional.empty(), acceptTwoPrimaries);
        }
    }
}
