package io.argosy.cli.migrate;

import io.argosy.admin.CliExitCodes;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.source.RocketMqCluster;
import io.argosy.cli.migrate.source.SourceAccess;
import io.argosy.cli.migrate.source.SourceCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy migrate rocketmq follow}: copies topics, and keeps the copies up to date. */
@Command(
        name = "follow",
        description = {
            "Copies topics from RocketMQ, and keeps the copies up to date until they are cut over. Writes nothing to RocketMQ.",
            "Each message is read back and compared. Clients cannot use a copy yet, and none of its messages expires. You can stop"
                    + " the command at any time, and resume it on any machine."
        },
        footer = {
            "argosy migrate rocketmq follow --from ns1:9876 --rate 20MiB",
            "argosy migrate rocketmq follow orders --from ns1:9876 --map broker-a,broker-b=g1"
        })
final class FollowCommand extends MigrationCommand {

    @Parameters(paramLabel = "TOPIC", description = "Topics to copy (default: all topics of applications)")
    private List<String> topics = new ArrayList<>();

    @Mixin
    private final BrokerMapping mapping = new BrokerMapping();

    @Mixin
    private final RateOption rate = new RateOption();

    @Mixin
    private final SkipPolicy skips = new SkipPolicy();

    @Option(names = "--once", description = "Exit after the messages that RocketMQ has now are copied")
    private boolean once;

    @Override
    int run(TargetCluster target) {
        SourceAccess access = source.access(connection.command());
        try (SourceCluster from = RocketMqCluster.open(access)) {
            mapping.validate(from);
            Migration migration = migration(from, target, rate.bytesPerSecond, skips);
            var starter =
                    new CopyStarter(migration, mapping, source.nameServers().orElseThrow());
            var follower = new Follower(migration, starter, topics);
            long startNanos = System.nanoTime();
            if (once) {
                follower.catchUp();
            } else {
                follower.follow();
            }
            connection.printOneLineResult(
                    "MigrationCopied",
                    JsonDocuments.newObject()
                            .put("messages", follower.storedCount() - skips.count())
                            .put("skipped", skips.count())
                            .put(
                                    "millis",
                                    Duration.ofNanos(System.nanoTime() - startNanos)
                                            .toMillis()),
                    "copied and verified "
                            + TextFormatting.formatCount(follower.storedCount() - skips.count(), "message")
                            + (skips.count() == 0 ? "" : ", and skipped " + skips.count()));
        }
        return CliExitCodes.OK;
    }
}
