package io.argosy.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.broker.BrokerConfig;
import io.argosy.broker.BrokerConfigFile;
import io.argosy.broker.hosts.HostEntry;
import io.argosy.broker.hosts.HostList;
import io.argosy.cli.output.OfflineCommand;
import io.argosy.server.config.ConfigException;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.YamlFile;
import io.argosy.wire.auth.ClusterSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code argosy cluster init}: writes the files that all machines of a new cluster or broker group share. */
@Command(
        name = "init",
        description = {
            "Writes the configuration files and the cluster secret for a new cluster. All machines use the same files.",
            "If you start the servers within one hour, they create the broker groups automatically. The command"
                    + " contacts no server and overwrites no file.",
            "Without --groups, it also writes broker-NAME.yaml, which only scripts that use that name need."
        },
        footer = {
            "argosy cluster init --hosts mq1,mq2,mq3 --when-full refuse --out conf",
            "argosy cluster init --hosts mq1,mq2,mq3 --groups 3 --storage 300GiB --when-full refuse --out conf",
            "argosy cluster init --hosts mq4,mq5,mq6 --group g2 --name-servers mq1,mq2,mq3 --when-full refuse --out conf"
        })
final class InitClusterCommand extends OfflineCommand implements Runnable {

    private static final String SECRET_FILE = "cluster.secret";
    private static final String NAMESRV_FILE = "namesrv.yaml";
    private static final String BROKERS_FILE = "brokers.yaml";
    private static final int REGISTRATION_PORT = 8082;
    private static final int NAMESRV_OPS_PORT = 8083;
    private static final int MACHINE_OPS_PORT = 10904;
    private static final int CLIENT_PORT = 10911;

    /** Kafka clients can start while any of these broker groups is up, and learn the others from it. */
    private static final int BOOTSTRAP_GROUPS_MAX = 3;

    /** Matches text that needs no quotes in YAML, also inside a list. */
    private static final Pattern PLAIN_YAML_SCALAR = Pattern.compile("(?i)(?!null$)[a-z0-9/][a-z0-9/_.=-]*(:[0-9]+)?");

    @Option(
            names = "--hosts",
            required = true,
            paramLabel = "HOST[,...]",
            description = "Host names or IP addresses of the machines, normally three. Servers and clients must be"
                    + " able to reach them. HOST:PORT sets a broker's client port, which its other three ports follow")
    private String hosts = "";

    @Option(names = "--out", required = true, paramLabel = "DIR", description = "Directory to write the files to")
    private Path outputDirectory = Path.of("");

    @Option(
            names = "--group",
            paramLabel = "NAME",
            defaultValue = "g1",
            description = "Name of the broker group (default: ${DEFAULT-VALUE})")
    private String group = "";

    @Option(
            names = "--name-servers",
            paramLabel = "HOST[,...]",
            description = "Name servers of an existing cluster. The command then writes only the broker"
                    + " configuration of additional broker groups")
    private @Nullable String existingNameServers;

    @Option(
            names = "--config-dir",
            paramLabel = "DIR",
            defaultValue = "/etc/argosy",
            description = "Absolute path at which the machines will have the files (default: ${DEFAULT-VALUE})")
    private Path configDirectory = Path.of("");

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            defaultValue = "/var/lib/argosy",
            description = "Absolute path under which the brokers store their data (default: ${DEFAULT-VALUE})")
    private Path dataDirectory = Path.of("");

    @Option(
            names = "--when-full",
            paramLabel = "POLICY",
            defaultValue = "delete-oldest",
            description = "Default policy of new topics when the storage is full: 'refuse' rejects sends, and"
                    + " 'delete-oldest' (default) can delete unread messages. Choose refuse for production")
    private String whenFull = "";

    @ArgGroup(exclusive = false)
    private @Nullable InitGroupsOptions groups;

    @Override
    public void run() {
        List<HostEntry> brokers = parseHosts("--hosts", hosts);
        validate();
        boolean newCluster = existingNameServers == null;
        List<HostPort> nameServers = existingNameServers == null
                ? brokers.stream()
                        .map(entry -> new HostPort(entry.host(), REGISTRATION_PORT))
                        .distinct()
                        .toList()
                : parseHosts("--name-servers", existingNameServers).stream()
                        .map(entry -> entry.address(0, REGISTRATION_PORT))
                        .toList();
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        List<Path> files = filesToWrite(newCluster);
        files.forEach(file -> CommandFailure.throwUsageErrorIf(
                Files.exists(file, LinkOption.NOFOLLOW_LINKS),
                file + " already exists and may belong to a running cluster: choose another --out directory"));
        List<BrokerConfig> brokerGroups;
        try {
            String brokersYaml = brokersYaml(brokers, nameServers, now);
            brokerGroups =
                    BrokerConfigFile.readGroups(YamlFile.parse(brokersFile().toString(), brokersYaml));
            Files.createDirectories(outputDirectory);
            if (files.contains(brokersFile())) {
                Files.writeString(brokersFile(), brokersYaml, StandardOpenOption.CREATE_NEW);
            }
            if (files.contains(singleGroupFile())) {
                Files.writeString(
                        singleGroupFile(), singleGroupYaml(brokers, nameServers, now), StandardOpenOption.CREATE_NEW);
            }
            if (newCluster) {
                Files.writeString(outputDirectory.resolve(NAMESRV_FILE), namesrvYaml(), StandardOpenOption.CREATE_NEW);
                ClusterSecret.generateFile(outputDirectory.resolve(SECRET_FILE), new SecureRandom());
            }
        } catch (ConfigException | IllegalArgumentException e) {
            throw CommandFailure.usage("invalid options: " + e.getMessage());
        } catch (IOException e) {
            throw CommandFailure.failed("cannot write to " + outputDirectory + ": " + FileErrorText.describe(e));
        }
        if (brokers.size() < 3) {
            outputOptions.printNote(
                    "warning: a broker group needs at least three hosts to tolerate the failure of one");
        }
        printFilesAndInstructions(files, brokers, brokerGroups, now.plus(HostList.BOOTSTRAP_PERIOD));
    }

    private Path brokersFile() {
        return outputDirectory.resolve(BROKERS_FILE);
    }

    private Path singleGroupFile() {
        return outputDirectory.resolve("broker-" + group + ".yaml");
    }

    /** Scripts can rely on this order in the JSON output. */
    private List<Path> filesToWrite(boolean newCluster) {
        List<Path> files = new ArrayList<>();
        files.add(groups == null ? singleGroupFile() : brokersFile());
        if (newCluster) {
            files.add(outputDirectory.resolve(NAMESRV_FILE));
            files.add(outputDirectory.resolve(SECRET_FILE));
        }
        // The directory of an additional broker group can be that of the cluster's first one.
        boolean besideOtherGroup = !newCluster && Files.exists(brokersFile(), LinkOption.NOFOLLOW_LINKS);
        if (groups == null && !besideOtherGroup) {
            files.add(brokersFile());
        }
        return files;
    }

    private static List<HostEntry> parseHosts(String option, String text) {
        try {
            List<HostEntry> entries = HostEntry.LIST.read(text);
            CommandFailure.throwUsageErrorIf(entries.isEmpty(), option + " names no host");
            return entries;
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("invalid " + option + ": " + e.getMessage());
        }
    }

    /** Applies the broker's own checks to the options, before any file is written. */
    private void validate() {
        CommandFailure.throwUsageErrorIf(
                !List.of("delete-oldest", "refuse").contains(whenFull), "--when-full must be delete-oldest or refuse");
        CommandFailure.throwUsageErrorIf(
                !configDirectory.isAbsolute() || !dataDirectory.isAbsolute(),
                "--config-dir and --data-dir must be absolute paths");
        try {
            var _ = BrokerConfigFile.read(
                    Optional.empty(),
                    Map.of(
                            "ARGOSY_GROUP", group,
                            "ARGOSY_HOSTS", hosts,
                            "ARGOSY_SELF", "1",
                            "ARGOSY_SECRET_FILE", SECRET_FILE));
        } catch (ConfigException e) {
            throw CommandFailure.usage(e.problems().stream()
                    .map(problem -> problem.replaceFirst("^ARGOSY_[A-Z]+: ", "invalid --"))
                    .collect(Collectors.joining("; ")));
        }
    }

    private String brokersYaml(List<HostEntry> brokers, List<HostPort> nameServers, Instant now) {
        String shared = brokerYaml("namesrv: " + toYaml(nameServers));
        if (groups == null) {
            return shared
                    + InitGroupsOptions.ENTRIES_START
                    + InitGroupsOptions.entry(group, brokers, dataDirectory, now);
        }
        List<HostPort> clients =
                brokers.stream().map(entry -> entry.address(0, CLIENT_PORT)).toList();
        return shared + groups.yaml(clients, group, dataDirectory, now);
    }

    /** Returns the same settings as {@link #brokersYaml} for one broker group, without {@code groups}. */
    private String singleGroupYaml(List<HostEntry> brokers, List<HostPort> nameServers, Instant now) {
        return brokerYaml(String.join(
                "\n",
                "group: " + toYaml(group),
                "# To add replicas, append hosts. Never reorder the list.",
                "hosts: " + toYaml(brokers),
                "# Empty hosts create the broker group only in the hour after this time. Do not update it.",
                "bootstrap.at: " + now,
                "namesrv: " + toYaml(nameServers),
                "dataDir: " + toYaml(dataDirectory.resolve("broker-" + group).toString())));
    }

    private String brokerYaml(String firstKeys) {
        return String.join(
                "\n",
                "# Use this file on every host. 'argosy broker --help' lists all keys.",
                firstKeys,
                "secretFile: " + toYaml(configDirectory.resolve(SECRET_FILE).toString()),
                "# Clients on other machines need a user: argosy user create NAME",
                "client.openTo: this-machine",
                "client.host: 0.0.0.0",
                "peer.host: 0.0.0.0",
                "admin.host: 0.0.0.0",
                "ops.host: 0.0.0.0",
                whenFull.equals("refuse") ? "topic.whenFull: refuse\n" : "");
    }

    private String namesrvYaml() {
        return String.join(
                "\n",
                "# Use this file on every host. 'argosy namesrv --help' lists all keys.",
                "secretFile: " + toYaml(configDirectory.resolve(SECRET_FILE).toString()),
                "client.host: 0.0.0.0",
                "registration.host: 0.0.0.0",
                "ops.host: 0.0.0.0",
                "");
    }

    static String toYaml(List<?> values) {
        return values.stream().map(value -> toYaml(value.toString())).collect(Collectors.joining(", ", "[", "]"));
    }

    /** Formats text as a YAML scalar. Text that needs quotes is written as a JSON string, which is valid YAML. */
    static String toYaml(String text) {
        return PLAIN_YAML_SCALAR.matcher(text).matches()
                ? text
                : TextNode.valueOf(text).toString();
    }

    private void printFilesAndInstructions(
            List<Path> files, List<HostEntry> brokers, List<BrokerConfig> brokerGroups, Instant deadline) {
        boolean newCluster = existingNameServers == null;
        boolean machineProcess = files.contains(brokersFile());
        String bootstrapServers = brokerGroups.stream()
                .limit(BOOTSTRAP_GROUPS_MAX)
                .flatMap(config -> config.replicas().values().stream())
                .map(replica -> replica.client().toString())
                .collect(Collectors.joining(","));
        List<String> scrapeTargets = scrapeTargets(brokers, machineProcess, newCluster);
        ObjectNode body = JsonDocuments.newObject()
                .put("brokerGroup", group)
                .put("startBefore", deadline.toString())
                .put("kafkaBootstrapServers", bootstrapServers);
        ArrayNode names = body.putArray("files");
        files.forEach(file -> names.add(file.toAbsolutePath().toString()));
        scrapeTargets.forEach(body.putArray("scrapeTargets")::add);

        List<String> lines = new ArrayList<>();
        lines.add("wrote " + files.stream().map(Path::toString).collect(Collectors.joining(", ")));
        String brokerFileName = (machineProcess ? brokersFile() : singleGroupFile())
                .getFileName()
                .toString();
        lines.add("copy " + brokerFileName + (newCluster ? ", " + NAMESRV_FILE + " and " : " and the cluster's ")
                + SECRET_FILE + " to " + configDirectory + " on each host, and start the servers before " + deadline
                + ":");
        lines.add("  systemctl enable --now " + (newCluster ? "argosy-namesrv " : "")
                + (machineProcess ? "argosy-broker" : "argosy-broker@" + group));
        if (!machineProcess) {
            lines.add("on a host that runs argosy-broker, run 'argosy replica start " + group
                    + "' instead, and add no scrape target");
        } else if (!newCluster) {
            lines.add("if a host already has a " + BROKERS_FILE + ", add the new entries under 'groups' to it instead");
        }
        if (machineProcess && groups == null) {
            lines.add("only scripts that use the name " + singleGroupFile().getFileName()
                    + " need that file; where it is installed, it replaces " + BROKERS_FILE);
        }
        lines.add("Kafka clients connect with bootstrap.servers=" + bootstrapServers);
        lines.add("Prometheus scrapes the targets " + body.get("scrapeTargets"));
        outputOptions.printOneLineResult("ClusterFiles", body, String.join(System.lineSeparator(), lines));
    }

    private static List<String> scrapeTargets(List<HostEntry> brokers, boolean machineProcess, boolean nameServers) {
        List<HostPort> targets = new ArrayList<>();
        for (HostEntry entry : brokers) {
            targets.add(
                    machineProcess
                            ? new HostPort(entry.host(), MACHINE_OPS_PORT)
                            : entry.address(HostEntry.OPS_PORT_OFFSET, CLIENT_PORT + HostEntry.OPS_PORT_OFFSET));
        }
        if (nameServers) {
            brokers.forEach(entry -> targets.add(new HostPort(entry.host(), NAMESRV_OPS_PORT)));
        }
        return targets.stream().map(HostPort::toString).distinct().toList();
    }
}
