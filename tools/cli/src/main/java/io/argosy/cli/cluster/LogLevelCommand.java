package io.argosy.cli.cluster;

import io.argosy.admin.AdminClient;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.SetLogLevelRequest;
import io.argosy.wire.text.Durations;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code argosy raft log-level}: temporarily changes the logging level of a running replica. */
@Command(
        name = "log-level",
        description = {
            "Temporarily changes the log level of a running replica, and so of the other replicas in its process.",
            "The configured level is restored when the time given with --for has passed, or when the"
                    + " process restarts."
        },
        footer = "argosy raft log-level debug --replica 2 --component raft --for 10m")
final class LogLevelCommand extends SingleReplicaCommand {

    /** The logging levels, in lower case as on the command line. */
    enum Level {
        error,
        warn,
        info,
        debug,
        trace
    }

    @Parameters(paramLabel = "LEVEL", description = "Log level: ${COMPLETION-CANDIDATES}")
    private Level level = Level.info;

    @Option(
            names = "--component",
            paramLabel = "NAME",
            description = "Component whose log level to change, such as leases or raft (default: all components). If"
                    + " you pass an unknown name, the command lists the valid names")
    private String component = "";

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            defaultValue = "10m",
            description = "How long the new level applies, at most 1d (default: ${DEFAULT-VALUE})")
    private Duration duration = Duration.ZERO;

    @Override
    protected void run(AdminClient admin, Group group) {
        SetLogLevelRequest request = SetLogLevelRequest.newBuilder()
                .setLevel(level.name())
                .setPart(component)
                .setForMillis(duration.toMillis())
                .build();
        callReplica(admin, group, stub -> stub.setLogLevel(request));
        connection.printOneLineResult(
                "LogLevelSet",
                JsonDocuments.newObject()
                        .put("replicaId", id)
                        .put("level", level.name())
                        .put("part", component)
                        .put("forMillis", duration.toMillis()),
                "replica " + id + " logs " + (component.isEmpty() ? "" : component + " ") + "at level " + level
                        + " for " + Durations.format(duration));
    }
}
