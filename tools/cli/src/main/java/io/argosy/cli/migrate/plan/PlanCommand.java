package io.argosy.cli.migrate.plan;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.TextFormatting;
import io.argosy.cli.migrate.BrokerMapping;
import io.argosy.cli.migrate.source.RocketMqCluster;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceOptions;
import io.argosy.cli.migrate.source.SourceUsers;
import io.argosy.cli.output.OfflineCommand;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.wire.protocol.DelayLevels;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code argosy migrate rocketmq plan}: prints the configuration of a RocketMQ cluster for {@code argosy apply}. */
@Command(
        name = "plan",
        description = {
            "Prints the topics, consumer groups, users and permissions of a RocketMQ cluster as a file for 'argosy"
                    + " apply'.",
            "Comments in the file list what it leaves out, such as a user with a deny rule. The users' secrets go to"
                    + " files that only you can read. The command changes nothing in RocketMQ, and does not contact"
                    + " Argosy. It requires --map if RocketMQ has several brokers."
        },
        footer = {
            "argosy migrate rocketmq plan --from ns1:9876",
            "argosy migrate rocketmq plan --from ns1:9876 --map broker-a,broker-b=g1"
        })
public final class PlanCommand extends OfflineCommand implements Runnable {

    @Mixin
    private final SourceOptions sourceOptions = new SourceOptions();

    @Mixin
    private final BrokerMapping mapping = new BrokerMapping();

    @Option(
            names = "--secrets-dir",
            paramLabel = "DIRECTORY",
            description = "Directory for the users' secrets, which is created if needed (default: rocketmq-secrets)")
    private Path secretsDirectory = Path.of("rocketmq-secrets");

    @Option(
            names = "--plain-acl",
            paramLabel = "FILE",
            description = "Read the users from this copy of plain_acl.yml, for brokers that do not return theirs")
    private @Nullable Path plainAcl;

    @Override
    public void run() {
        Optional<SourceUsers> usersOfFile = Optional.ofNullable(plainAcl).map(PlainAclFile::read);
        MigrationPlan plan = new MigrationPlan();
        SecretFiles secrets = new SecretFiles(secretsDirectory);
        try (RocketMqCluster source = RocketMqCluster.open(sourceOptions.access(outputOptions.command()))) {
            mapping.validate(source);
            Map<String, SourceBroker> brokers = source.brokers();
            if (mapping.isEmpty()) {
                requireSingleBroker(brokers.keySet());
            }
            Map<String, Map<String, String>> settings = new TreeMap<>();
            brokers.forEach((name, broker) -> settings.put(name, broker.settings()));
            boolean requiresUsers =
                    usersOfFile.isPresent() || settings.values().stream().anyMatch(SourceUsers::areRequired);
            if (requiresUsers) {
                plan.section("cluster").put("access", "on");
                outputOptions.printNote("note: the plan turns access control on. If it is off in Argosy, 'argosy apply'"
                        + " needs --force, and a superuser must exist or be in the plan");
            }
            addBrokerSettings(plan, settings);
            brokers.forEach((name, broker) -> broker.pending(
                            Set.of(), broker.consumerGroups().keySet())
                    .unsupported()
                    .forEach(problem -> plan.omit("pending messages", "", problem)));
            new TopicsPlanner(plan, source, mapping, settings).addAll();
            new GroupsPlanner(plan).addAll(brokers.values());
            List<SourceUsers> users = usersOfFile.map(List::of).orElseGet(() -> readUsers(source, plan));
            new UserPlanner(plan, secrets).add(users);
            if (!requiresUsers
                    && users.stream().anyMatch(table -> !table.byName().isEmpty())) {
                plan.omit(
                        "access control",
                        "",
                        "the brokers store users but do not require them; if RocketMQ's proxies do, run 'argosy cluster access on'");
            }
        } catch (SourceException e) {
            throw e.toCommandFailure();
        }
        plan.omissions().forEach(line -> outputOptions.printNote("warning: not in the plan: " + line));
        if (secrets.count() > 0) {
            outputOptions.printNote("note: " + secrets.directory() + " holds the secrets of "
                    + TextFormatting.formatCount(secrets.count(), "user") + "; delete it after 'argosy apply'");
        }
        outputOptions.printResult(plan, plan::yaml);
    }

    /** Without {@code --map}, the file names no broker group. That suits any Argosy cluster only if each topic has one part. */
    private void requireSingleBroker(Set<String> brokers) {
        CommandFailure.throwUsageErrorIf(
                brokers.size() > 1,
                "RocketMQ has several brokers, so --map must name their broker groups, here and for 'follow'. Pass '--map "
                        + String.join(",", brokers) + "=GROUP' for one broker group, or '"
                        + brokers.stream()
                                .map(broker -> "--map " + broker + "=" + broker)
                                .collect(Collectors.joining(" "))
                        + "' for those of the same names");
        outputOptions.printNote("note: if Argosy has several broker groups, pass --map here and to 'follow', or 'apply'"
                + " chooses one for each topic");
    }

    /** A user who may only read messages still gets the rest of the plan. */
    private static List<SourceUsers> readUsers(RocketMqCluster source, MigrationPlan plan) {
        try {
            return source.users();
        } catch (SourceException e) {
            if (e.reason() == SourceException.Reason.UNREACHABLE) {
                throw e;
            }
            plan.omit("users", "", e.getMessage());
            return List.of();
        }
    }

    private static void addBrokerSettings(MigrationPlan plan, Map<String, Map<String, String>> settingsByBroker) {
        settingsByBroker.forEach((broker, settings) -> {
            String size = settings.getOrDefault("maxMessageSize", "");
            if (size.matches("\\d{1,18}") && Long.parseLong(size) > ClientListenerFactory.BODY_BYTES_MAX) {
                plan.omit("maxMessageSize of broker", broker, "Argosy rejects bodies of more than 4 MiB");
            }
            if (SourceUsers.storesUnenforcedPermissions(settings)) {
                plan.omit(
                        "unrestricted access to broker",
                        broker,
                        "it has authorizationEnabled=false, but Argosy enforces its stored permissions; apply the plan with"
                                + " access 'log', and grant what 'argosy acl missing' lists");
            }
            if (Boolean.parseBoolean(settings.get("enableLmq"))) {
                plan.omit(
                        "light message queues of broker",
                        broker,
                        "it has enableLmq=true, and its %LMQ% queues and their consumer offsets cannot move; let their"
                                + " consumers read the parent topics instead");
            }
        });
        try {
            List<DelayLevels> tables = settingsByBroker.values().stream()
                    .map(settings -> DelayLevels.parse(settings.getOrDefault("messageDelayLevel", "")))
                    .distinct()
                    .toList();
            if (tables.size() > 1) {
                plan.omit("delay levels", "", "they differ between the brokers; run 'argosy cluster delay-levels'");
            } else if (!tables.contains(DelayLevels.DEFAULT)) {
                plan.section("cluster").put("delay-levels", tables.get(0).toString());
            }
        } catch (IllegalArgumentException e) {
            plan.omit("delay levels", "", String.valueOf(e.getMessage()));
        }
    }
}
