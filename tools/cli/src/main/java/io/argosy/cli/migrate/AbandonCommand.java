package io.argosy.cli.migrate;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.migrate.source.RocketMqCluster;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.cli.migrate.source.SourceException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy migrate rocketmq abandon}: undoes a migration that has opened nothing. */
@Command(
        name = "abandon",
        description = {
            "Unseals the topics of an unfinished cut-over in RocketMQ, and permanently deletes the copies of the named topics.",
            "It is rejected once a cut-over has begun to open its topics."
        },
        footer = {"argosy migrate rocketmq abandon orders --yes", "argosy migrate rocketmq abandon --keep-copies orders"
        })
final class AbandonCommand extends MigrationCommand {

    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "Topics whose migration ends")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--keep-copies", description = "Only unseal RocketMQ, so that 'follow' can continue")
    private boolean keepsCopies;

    @Mixin
    private final ConfirmationOption confirmation = new ConfirmationOption();

    @Override
    int run(TargetCluster target) {
        MigrationState state = target.state();
        List<StoredCutOver> cutOvers = Rollback.cutOversToCancel(state, topics);
        if (!keepsCopies) {
            confirmation.requireConfirmed(
                    connection.clusterLabel(),
                    () -> "this permanently deletes the copies of " + String.join(", ", topics)
                            + " with their topic settings");
        }
        Set<String> unsealed = new TreeSet<>();
        for (StoredCutOver cutOver : cutOvers) {
            List<TopicCopy> copies = state.remainingCopiesOf(cutOver.record().topics());
            try (SourceCluster from = copies.isEmpty()
                    ? RocketMqCluster.open(source.access(connection.command()))
                    : openSourceOf(copies)) {
                new Rollback(migration(from, target, /* bytesPerSecond= */ 0, new SkipPolicy())).cancel(cutOver);
            }
            unsealed.addAll(cutOver.record().topics());
        }
        requireUnsealed(
                target,
                topics.stream()
                        .filter(topic -> !unsealed.contains(topic))
                        .flatMap(topic -> state.layoutOf(topic).stream())
                        .toList());
        if (!keepsCopies) {
            Rollback.deleteCopies(target, topics);
        }
        ObjectNode body = JsonDocuments.newObject();
        unsealed.forEach(body.putArray("unsealed")::add);
        (keepsCopies ? List.<String>of() : topics).forEach(body.putArray("deleted")::add);
        connection.printOneLineResult(
                "MigrationAbandoned",
                body,
                (unsealed.isEmpty()
                                ? "found no cut-over to undo"
                                : "unsealed " + String.join(", ", unsealed) + " in RocketMQ")
                        + (keepsCopies
                                ? "; the copies are kept"
                                : "; deleted the copies of " + String.join(", ", topics)));
        return CliExitCodes.OK;
    }

    private void requireUnsealed(TargetCluster target, List<CopyLayout> layouts) {
        Map<List<String>, List<CopyLayout>> bySource = layouts.stream()
                .collect(Collectors.groupingBy(layout -> List.of(layout.nameServers(), layout.cluster())));
        for (List<CopyLayout> ofOneSource : bySource.values()) {
            List<String> names = ofOneSource.stream().map(CopyLayout::topic).toList();
            readTopics(ofOneSource.get(0)).ifPresent(found -> UnrecordedSeal.requireNone(found, target, names));
        }
    }

    /** A copy must be deletable after RocketMQ is shut down, so a failure is then only a warning. */
    private Optional<SourceTopics> readTopics(CopyLayout layout) {
        try (SourceCluster from = openSourceOf(layout)) {
            return Optional.of(SourceTopics.of(from));
        } catch (SourceException | CommandFailure e) {
            if (keepsCopies || Thread.currentThread().isInterrupted()) {
                throw e;
            }
            connection.printNote("warning: cannot check whether RocketMQ is sealed: " + e.getMessage());
            return Optional.empty();
        }
    }
}
