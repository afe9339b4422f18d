package io.argosy.cli.migrate;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.basics.RemovableShutdownHook;
import io.argosy.cli.migrate.source.SourceCluster;
import java.io.Console;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy migrate rocketmq cut-over}: switches topics and their consumer groups to Argosy. */
@Command(
        name = "cut-over",
        description = {
            "Switches topics to Argosy, with their consumer groups and the other topics of those. Stop the consumers first.",
            "The command shows its plan and asks. It then seals the topics in RocketMQ, copies the rest and the consumer offsets,"
                    + " proves that nothing is missing, and opens the topics in Argosy. Delayed messages, retries and dead letters"
                    + " follow. After any failure, the same command resumes."
        },
        footer = {"argosy migrate rocketmq cut-over orders", "argosy migrate rocketmq cut-over orders payments --yes"})
final class CutOverCommand extends MigrationCommand {

    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "Topics to switch")
    private List<String> topics = new ArrayList<>();

    @Option(
            names = "--ignore-group",
            paramLabel = "GROUP",
            description =
                    "Leave a consumer group in RocketMQ, with its offsets, retries and dead letters. Can be repeated")
    private List<String> ignoredGroups = new ArrayList<>();

    @Option(
            names = "--ignore-broker",
            paramLabel = "BROKER",
            description = "Continue although this RocketMQ broker, which 'follow' has seen, is gone. Can be repeated")
    private List<String> ignoredBrokers = new ArrayList<>();

    @Option(
            names = "--transaction-timeout",
            paramLabel = "DURATION",
            description =
                    "How long the sealed topics wait for open transactions before they are unsealed (default: 2m)")
    private Duration transactionTimeout = Duration.ofMinutes(2);

    @Option(names = "--yes", description = "Switch without asking. Required if the command does not run in a terminal")
    private boolean confirmed;

    @Mixin
    private final SkipPolicy skips = new SkipPolicy();

    private Optional<RemovableShutdownHook> interruptionHint = Optional.empty();

    @Override
    int run(TargetCluster target) {
        try (SourceCluster from = openSourceOf(target.state().copiesOf(topics))) {
            var cutOver = new CutOver(
                    migration(from, target, /* bytesPerSecond= */ 0, skips),
                    transactionTimeout,
                    CutOver.SEND_TIMEOUT,
                    Set.copyOf(ignoredBrokers));
            print(cutOver.run(topics, Set.copyOf(ignoredGroups), this::confirm));
        } finally {
            interruptionHint.ifPresent(RemovableShutdownHook::remove);
        }
        return CliExitCodes.OK;
    }

    private void confirm(CutOverPlanner.Plan plan) {
        plan.describe().lines().forEach(connection::printNote);
        if (!confirmed) {
            Console console = connection.isTerminal() ? System.console() : null;
            if (console == null) {
                throw CommandFailure.usage("add --yes to confirm this cut-over for " + connection.clusterLabel());
            }
            String answer = console.readLine("Continue for %s? [y/N] ", connection.clusterLabel());
            CommandFailure.throwUsageErrorIf(
                    answer == null || !answer.strip().matches("(?i)y|yes"), "nothing was changed");
        }
        interruptionHint = Optional.of(new RemovableShutdownHook(
                () -> connection.printNote(CutOver.stillSealedText(plan.stored().record()))));
    }

    private void print(CutOver.Result result) {
        ObjectNode body = JsonDocuments.newObject();
        result.record().topics().forEach(body.putArray("topics")::add);
        result.record().groups().forEach(body.putArray("consumerGroups")::add);
        result.sealedTime().ifPresent(time -> body.put("sealedMillis", time.toMillis()));
        connection.printOneLineResult(
                "MigrationCutOver",
                body.put("pendingMessages", result.pendingCount()).put("skipped", skips.count()),
                "cut over " + String.join(", ", result.record().topics())
                        + result.sealedTime()
                                .map(time -> TextFormatting.format(" in %.1f s", time.toMillis() / 1000.0))
                                .orElse("")
                        + ", with " + TextFormatting.formatCount(result.pendingCount(), "pending message")
                        + (skips.count() == 0 ? "" : ", and skipped " + skips.count())
                        + "; run 'argosy migrate rocketmq verify' before you shut down RocketMQ");
    }
}
