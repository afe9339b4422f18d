package io.argosy.cli.migrate;

import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.migrate.plan.PlanCommand;
import picocli.CommandLine.Command;

/** {@code argosy migrate rocketmq}: the steps of a migration from RocketMQ. */
@Command(
        name = "rocketmq",
        description =
                "Moves a running RocketMQ cluster to Argosy. Every message keeps its queue, offset, ID and store time.",
        subcommands = {
            PlanCommand.class,
            FollowCommand.class,
            StatusCommand.class,
            CutOverCommand.class,
            VerifyCommand.class,
            AbandonCommand.class
        },
        footer = {"argosy migrate rocketmq follow --from ns1:9876", "argosy migrate rocketmq cut-over orders"})
final class RocketMqCommand extends ParentCommand {}
