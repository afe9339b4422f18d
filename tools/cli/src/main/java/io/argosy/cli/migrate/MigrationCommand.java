package io.argosy.cli.migrate;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.migrate.source.RocketMqCluster;
import io.argosy.cli.migrate.source.SourceCluster;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceOptions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** The base class of the commands that use both RocketMQ and Argosy. */
abstract class MigrationCommand extends ClusterClientCommand implements Callable<Integer> {

    /** Outlasts an election, and a short lack of space. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @Mixin
    final SourceOptions source = new SourceOptions();

    @Override
    public final Integer call() {
        connection.setDefaultTimeout(TIMEOUT);
        try (AdminClient admin = connection.openAdminClient()) {
            return run(new TargetCluster(admin));
        } catch (SourceException e) {
            throw e.toCommandFailure();
        }
    }

    /** Returns the exit code. */
    abstract int run(TargetCluster target);

    /** Connects to the cluster that the copies come from. {@code --from} replaces its stored address. */
    SourceCluster openSourceOf(List<TopicCopy> copies) {
        CopyLayout layout = copies.get(0).layout();
        for (TopicCopy copy : copies) {
            boolean isSameSource = copy.layout().cluster().equals(layout.cluster())
                    && (source.nameServers().isPresent()
                            || copy.layout().nameServers().equals(layout.nameServers()));
            CommandFailure.throwUsageErrorIf(
                    !isSameSource,
                    "topics " + copies.get(0).name() + " and " + copy.name()
                            + " were copied from different addresses; name the topics of one cluster, or pass --from");
        }
        return openSourceOf(layout);
    }

    SourceCluster openSourceOf(CopyLayout layout) {
        return RocketMqCluster.open(source.access(
                connection.command(),
                source.nameServers().orElse(layout.nameServers()),
                source.cluster().or(() -> Optional.of(layout.cluster()))));
    }

    Migration migration(SourceCluster from, TargetCluster target, long bytesPerSecond, SkipPolicy skips) {
        return new Migration(
                from, target, new RateLimiter(bytesPerSecond), skips, InstantSource.system(), connection::printNote);
    }
}
