package io.argosy.cli;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.CommandFailure;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.cli.connection.ProfileStore;
import io.argosy.cli.connection.RootCommandOptions;
import io.argosy.client.ArgosyException;
import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedGroup;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The kind of resource that an argument names. Shell completion and the suggestions for mistyped names look up the existing names here. */
enum ResourceNameKind {
    TOPIC,
    GROUP,
    PROFILE;

    /** A short timeout, because the names serve only for shell completion and typo suggestions. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** Returns the kind of existing resource that the argument names, or empty for all other arguments. */
    static Optional<ResourceNameKind> of(ArgSpec arg) {
        if (arg instanceof OptionSpec option) {
            return switch (option.longestName()) {
                case "--profile" -> Optional.of(PROFILE);
                case "--group" ->
                    Optional.of(GROUP).filter(kind -> arg.paramLabel().equals("GROUP"));
                default -> Optional.empty();
            };
        }
        CommandSpec command = arg.command();
        if (List.of("create", "undelete").contains(command.name())) {
            return Optional.empty();
        }
        return switch (arg.paramLabel()) {
            case "TOPIC" -> Optional.of(TOPIC);
            case "GROUP" -> Optional.of(GROUP);
            default ->
                Optional.of(PROFILE).filter(kind -> command.qualifiedName().startsWith("argosy profile "));
        };
    }

    /**
     * Returns the existing names in alphabetical order, or no names if they cannot be listed.
     *
     * @param command a parsed command, whose options select the cluster and the user
     */
    List<String> existingNames(CommandSpec command) {
        try {
            if (this == PROFILE) {
                return RootCommandOptions.environmentOf(command)
                        .profiles()
                        .map(ProfileStore::names)
                        .orElse(List.of());
            }
            return ClusterConnectionOptions.of(command)
                    .map(this::namesInCluster)
                    .orElse(List.of());
        } catch (CommandFailure | ArgosyException e) {
            return List.of(); // The names are only a hint: a failed lookup must not hide an error or disturb the shell.
        }
    }

    private List<String> namesInCluster(ClusterConnectionOptions connection) {
        try (AdminClient admin = connection.openAdminClient(TIMEOUT)) {
            return new BrokerGroupFanOut(warning -> {})
                            .queryRows(
                                    admin,
                                    brokerGroup -> this == GROUP
                                            ? admin.forGroup(brokerGroup).groups("", false).stream()
                                                    .map(ListedGroup::name)
                                                    .toList()
                                            : admin.forGroup(brokerGroup).topics().stream()
                                                    .map(TopicInfo::getName)
                                                    .toList(),
                                    (name, brokerGroup) -> name)
                            .stream()
                            .filter(name -> !name.startsWith(ResourceNames.REDRIVE_PREFIX))
                            .distinct()
                            .sorted()
                            .toList();
        }
    }
}
