package io.argosy.cli.backup;

import io.argosy.cli.basics.ParentCommand;
import picocli.CommandLine.Command;

/** {@code argosy backup}: the parent of the backup and restore commands. */
@Command(
        name = "backup",
        description = "Backs up broker groups continuously to a bucket or a directory, and restores them.",
        subcommands = {
            BackupSettingsCommands.Enable.class,
            BackupStatusCommand.class,
            BackupSettingsCommands.Alter.class,
            BackupSettingsCommands.Disable.class,
            BackupSettingsCommands.Reset.class,
            BackupOffloadCommand.class,
            BackupHandOverCommand.class,
            PrepareRestoreCommand.class,
            PromoteCommand.class,
            BackupVerifyCommand.class,
            BackupKeygenCommand.class,
        },
        footer = "argosy backup status")
public final class BackupCommand extends ParentCommand {}
