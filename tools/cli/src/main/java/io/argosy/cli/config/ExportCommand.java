package io.argosy.cli.config;

import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.cli.connection.ClusterClientCommand;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy export}: prints the configuration of the cluster as a file for {@code argosy apply}. */
@Command(
        name = "export",
        description = {
            "Prints the topics, consumer groups, namespaces, users and cluster-wide settings as YAML.",
            "'argosy apply' reads this format. The output contains no secrets, messages or offsets. The command"
                    + " prints nothing and exits with code 3 if a broker group is unavailable."
        },
        footer = {"argosy export", "argosy export --sections topics,groups"})
public final class ExportCommand extends ClusterClientCommand implements Runnable {

    @Option(
            names = "--sections",
            paramLabel = "NAME",
            split = ",",
            description = "Export only these sections (comma-separated): cluster, namespaces, topics, groups or users."
                    + " A user who is not a superuser can export only topics and groups")
    private List<String> sections = new ArrayList<>();

    @Override
    public void run() {
        ExportConfig query = sections.isEmpty() ? new ExportConfig() : new ExportConfig(sections);
        ExportConfig.Result config = connection.run(query, new BrokerGroupFanOut(connection::printNote));
        connection.printResult(config, config::yaml);
    }
}
