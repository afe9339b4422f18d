package io.argosy.cli.migrate;

import io.argosy.cli.basics.ParentCommand;
import picocli.CommandLine.Command;

/** {@code argosy migrate}: moves data from other systems. */
@Command(
        name = "migrate",
        description = "Moves topics and consumer offsets from another system.",
        subcommands = RocketMqCommand.class,
        footer = "argosy migrate rocketmq follow --from ns1:9876")
public final class MigrateCommand extends ParentCommand {}
