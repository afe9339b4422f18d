package io.argosy.cli.backup;

import io.argosy.admin.change.ChangeOffloading;
import io.argosy.admin.change.ClusterChange;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.basics.SizeLimitConverter;
import io.argosy.cli.connection.ClusterChangeCommand;
import io.argosy.wire.text.SizeLimits;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** {@code argosy backup offload on} and {@code off}. */
@Command(
        name = "offload",
        description = "Keeps old messages only in the backup's store, so that the disks do not limit retention.",
        subcommands = {BackupOffloadCommand.On.class, BackupOffloadCommand.Off.class},
        footer = "argosy backup offload on --limit 50TiB --yes")
final class BackupOffloadCommand extends ParentCommand {

    @Command(
            name = "on",
            description = {
                "Moves old messages to the backup's store, which then holds their only copy. Compacted topics and"
                        + " pending messages stay on the replicas.",
                "The backup must be restorable, and all replicas must be running. No broker group changes unless all"
                        + " accept the change. Run the command again to change its options, which needs no --yes."
            },
            footer = "argosy backup offload on --limit 50TiB --yes")
    static final class On extends ClusterChangeCommand {
        @Option(
                names = "--limit",
                paramLabel = "SIZE|none",
                converter = SizeLimitConverter.class,
                description = "Storage limit of each broker group, for local and offloaded messages together. It"
                        + " replaces raft.maxBytes as the limit that deletes messages (default: the current value, or"
                        + " none)")
        private @Nullable Long limitBytes;

        @Option(
                names = "--local-log",
                paramLabel = "SIZE",
                converter = LocalLogConverter.class,
                description = "Log size beyond which messages are offloaded, from 64KiB to a quarter of raft.maxBytes."
                        + " The word default selects 1GiB, or that quarter if it is less (default: the current value)")
        private @Nullable Long localLogBytes;

        @Mixin
        private final ConfirmationOption confirmation = new ConfirmationOption();

        @Override
        protected ClusterChange change() {
            return ChangeOffloading.on(
                    Optional.ofNullable(limitBytes),
                    Optional.ofNullable(localLogBytes),
                    consequence -> confirmation.requireConfirmed(connection.clusterLabel(), () -> consequence));
        }
    }

    @Command(
            name = "off",
            description = {
                "Stops offloading, and moves the offloaded messages back to the replicas.",
                "No broker group changes unless the messages of each fit its raft.maxBytes. Keep the store until"
                        + " 'argosy backup status' shows nothing offloaded."
            },
            footer = "argosy backup offload off")
    static final class Off extends ClusterChangeCommand {
        @Override
        protected ClusterChange change() {
            return ChangeOffloading.off();
        }
    }

    /** The request has the size 0 for the default, so the word {@code none} would be misleading. */
    static final class LocalLogConverter implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            if (text.equals("default")) {
                return 0L;
            }
            return SizeLimits.parse(text)
                    .filter(bytes -> bytes > 0)
                    .orElseThrow(() -> new TypeConversionException(
                            "'" + text + "' is not a size with a unit, such as 512MiB, or default"));
        }
    }
}
