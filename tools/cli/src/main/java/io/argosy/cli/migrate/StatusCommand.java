package io.argosy.cli.migrate;

import io.argosy.admin.CliExitCodes;
import io.argosy.cli.migrate.source.SourceCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code argosy migrate rocketmq status}: shows the progress of each topic. */
@Command(
        name = "status",
        description = {
            "Shows how far each topic is copied, and the time that remains. Writes nothing to RocketMQ.",
            "A topic is copying, sealed, opening or open. If it stays sealed or opening, repeat its cut-over."
        },
        footer = "argosy migrate rocketmq status")
final class StatusCommand extends MigrationCommand {

    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(2);

    @Parameters(paramLabel = "TOPIC", description = "Topics to show (default: all that have a copy)")
    private List<String> topics = new ArrayList<>();

    @Override
    int run(TargetCluster target) {
        MigrationState state = target.state();
        List<TopicStatus> statuses = new ArrayList<>();
        List<TopicCopy> copying = new ArrayList<>();
        for (TopicCopy copy : state.copiesOf(topics)) {
            if (state.isSwitched(copy.name())) {
                statuses.add(TopicStatus.ofSwitched(state, copy));
            } else {
                copying.add(copy);
            }
        }
        if (!copying.isEmpty()) {
            try (SourceCluster from = openSourceOf(copying)) {
                Migration migration = migration(from, target, /* bytesPerSecond= */ 0, new SkipPolicy());
                List<String> names = copying.stream().map(TopicCopy::name).toList();
                statuses.addAll(TopicStatus.measure(migration, state, names, SAMPLE_INTERVAL));
            }
        }
        statuses.sort(Comparator.comparing(TopicStatus::topic));
        connection.output().printList("MigrationStatus", statuses, TopicStatus.FIELDS);
        return CliExitCodes.OK;
    }
}
