package io.argosy.cli.migrate;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.source.SourceCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code argosy migrate rocketmq verify}: compares both clusters again. */
@Command(
        name = "verify",
        description = {
            "Compares every copied message that both clusters still have. Writes nothing, and exits with 1 if one differs.",
            "After a cut-over, it also checks that Argosy has all delayed messages, retries and dead letters, and that nothing else"
                    + " has reached RocketMQ. Run it before you shut down RocketMQ."
        },
        footer = "argosy migrate rocketmq verify")
final class VerifyCommand extends MigrationCommand {

    private static final int PRINTED_PROBLEMS_MAX = 100;

    @Parameters(paramLabel = "TOPIC", description = "Topics to compare (default: all that have a copy)")
    private List<String> topics = new ArrayList<>();

    @Mixin
    private final RateOption rate = new RateOption();

    @Override
    int run(TargetCluster target) {
        MigrationState state = target.state();
        List<TopicCopy> copies = state.copiesOf(topics);
        if (copies.isEmpty()) {
            throw CommandFailure.notFound("no topic has a copy in Argosy; run 'argosy migrate rocketmq follow'");
        }
        try (SourceCluster from = openSourceOf(copies)) {
            Migration migration = migration(from, target, rate.bytesPerSecond, new SkipPolicy());
            Verification result = Verification.run(migration, state, copies);
            Set<String> remaining =
                    new TreeSet<>(topics.isEmpty() ? SourceTopics.of(from).applicationTopics() : topics);
            remaining.removeIf(state::isSwitched);
            print(
                    result,
                    remaining,
                    topics.isEmpty() ? Verification.groupsWithMessagesLeft(migration, state) : Set.of());
            return result.problems().isEmpty() ? CliExitCodes.OK : CliExitCodes.FAILED;
        }
    }

    private void print(Verification result, Set<String> notCutOver, Set<String> groupsLeft) {
        ObjectNode body = JsonDocuments.newObject()
                .put("messages", result.comparedCount())
                .put("skipped", result.skippedCount());
        result.problems().forEach(body.putArray("problems")::add);
        notCutOver.forEach(body.putArray("topicsNotCutOver")::add);
        groupsLeft.forEach(body.putArray("consumerGroupsWithMessagesLeft")::add);
        result.problems().stream().limit(PRINTED_PROBLEMS_MAX).forEach(connection::printNote);
        if (!notCutOver.isEmpty()) {
            connection.printNote("warning: these topics still need RocketMQ: " + String.join(", ", notCutOver));
        }
        if (!groupsLeft.isEmpty()) {
            connection.printNote("warning: these consumer groups have retries or dead letters only in RocketMQ: "
                    + String.join(", ", groupsLeft)
                    + ". Unless a later cut-over moves them, consume those messages there");
        }
        connection.printOneLineResult(
                "MigrationVerified",
                body,
                "compared " + TextFormatting.formatCount(result.comparedCount(), "message") + ", and found "
                        + TextFormatting.formatCount(result.problems().size(), "problem")
                        + (result.skippedCount() == 0 ? "" : "; --skip has omitted " + result.skippedCount()));
    }
}
