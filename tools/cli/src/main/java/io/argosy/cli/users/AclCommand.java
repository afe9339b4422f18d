package io.argosy.cli.users;

import io.argosy.admin.AdminClient;
import io.argosy.admin.AdminClient.ReplicaResult;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ColumnLayout;
import io.argosy.admin.format.OutputFields;
import io.argosy.cli.basics.ParentCommand;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.cli.output.TerminalTable;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.ListMissingRightsRequest;
import io.argosy.proto.v1.ListMissingRightsResponse;
import io.argosy.proto.v1.MissingRight;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessTable;
import io.argosy.wire.error.ErrorReason;
import io.argosy.wire.error.ErrorReasons;
import io.argosy.wire.name.ResourceNames;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code argosy acl}: grants, revokes, lists and tests the permissions of users. */
@Command(
        name = "acl",
        description = {
            "Manages the permissions of users (access control lists). Anything that is not granted is rejected.",
            "The publish and subscribe permissions are enforced only after you run 'argosy cluster"
                    + " access on'. The describe and manage permissions are always enforced."
        },
        subcommands = {
            AclCommand.GrantPermission.class,
            AclCommand.Revoke.class,
            AclCommand.ListAll.class,
            AclCommand.CheckPermission.class,
            AclCommand.ListMissing.class
        },
        footer = {"argosy acl grant shop publish topic:orders", "argosy acl list"})
public final class AclCommand extends ParentCommand {

    /** Parses an action by its label. */
    static final class ActionConverter implements ITypeConverter<Action> {
        @Override
        public Action convert(String text) {
            return Action.ofLabel(text)
                    .orElseThrow(() -> new TypeConversionException("expected one of "
                            + Stream.of(Action.values()).map(Action::label).toList() + " but was '" + text + "'"));
        }
    }

    /** The arguments that identify a permission: user, action and resource. */
    static final class PermissionArguments {

        @Parameters(index = "0", paramLabel = "USER", description = "Name of the user, or '*' for all users")
        private String user = "";

        @Parameters(
                index = "1",
                paramLabel = "ACTION",
                converter = ActionConverter.class,
                description =
                        "Action: publish, subscribe, describe or manage, or an operation of Kafka's ACLs, such as kafka-read")
        private Action action = Action.SUBSCRIBE;

        @Parameters(
                index = "2",
                paramLabel = "RESOURCE",
                description =
                        "Resource: topic:NAME, group:NAME, transaction:NAME or cluster. A trailing * matches all names"
                                + " with that prefix")
        private String resource = "";

        AccessPermission permission() {
            try {
                return AccessPermission.parse(action, resource);
            } catch (IllegalArgumentException e) {
                throw CommandFailure.usage(String.valueOf(e.getMessage()));
            }
        }

        Grant grant() {
            return Grant.newBuilder()
                    .setUser(user)
                    .setAction(action.proto())
                    .setResource(permission().resourceText())
                    .build();
        }

        private void printChange(ClusterConnectionOptions connection, boolean granted, String verb) {
            connection.printResult(
                    "Right",
                    FIELDS.json(grant()).put("granted", granted),
                    () -> user + verb + permission() + System.lineSeparator());
        }
    }

    static final OutputFields<Grant> FIELDS = new OutputFields<Grant>()
            .columnAndJson("USER", "user", Grant::getUser)
            .columnAndJson("ACTION", "action", grant -> action(grant.getAction()))
            .columnAndJson("RESOURCE", "resource", Grant::getResource);

    static String action(io.argosy.proto.v1.GrantedAction told) {
        return Action.of(told).map(Action::label).orElse("unknown");
    }

    @Command(
            name = "grant",
            description = {
                "Grants a permission to a user. To consume messages, a user needs the subscribe permission"
                        + " on both the topic and the consumer group.",
                "The publish permission also lets a user create a topic automatically, by sending the"
                        + " first message to it.",
                "Two permissions are meant for operators. The describe permission allows viewing"
                        + " everything except message contents. The manage permission also allows making changes."
            },
            footer = {
                "argosy acl grant shop publish topic:orders",
                "argosy acl grant billing subscribe 'group:billing-*'"
            })
    static final class GrantPermission extends ClusterClientCommand implements Runnable {
        @Mixin
        private final PermissionArguments arguments = new PermissionArguments();

        @Option(
                names = "--yes",
                description = "Suppress the warning that appears when you grant the manage permission to all users")
        private boolean confirmed;

        @Override
        public void run() {
            Grant grant = arguments.grant();
            ClusterSettingsEditor.change(connection, draft -> {
                if (!draft.settings.getGrantsList().contains(grant)) {
                    draft.settings.addGrants(grant);
                }
            });
            if (!confirmed && arguments.user.equals(AccessTable.WILDCARD_USER) && arguments.action.allowsChanges()) {
                connection.printNote("warning: every user can now " + arguments.permission()
                        + ", so any user can change or delete resources that others need. Undo this with 'argosy acl"
                        + " revoke', and grant the permission to specific users instead");
            }
            if (arguments.resource.startsWith("topic:" + ResourceNames.RETRY_PREFIX)) {
                connection.printNote(
                        "warning: this permission has no effect, because a retry topic belongs to its consumer group: grant it on group:NAME");
            }
            arguments.printChange(connection, true, " may ");
        }
    }

    @Command(
            name = "revoke",
            description = "Revokes a permission. Write the permission exactly as it was granted. Connected clients"
                    + " lose the permission immediately.",
            footer = "argosy acl revoke shop publish topic:orders")
    static final class Revoke extends ClusterClientCommand implements Runnable {
        @Mixin
        private final PermissionArguments arguments = new PermissionArguments();

        @Override
        public void run() {
            Grant grant = arguments.grant();
            ClusterSettings after = ClusterSettingsEditor.change(connection, draft -> {
                int at = draft.settings.getGrantsList().indexOf(grant);
                if (at < 0) {
                    throw CommandFailure.rejected("this permission was not granted; 'argosy acl list " + arguments.user
                            + "' lists the granted permissions");
                }
                draft.settings.removeGrants(at);
            });
            Optional<String> remaining =
                    AccessTable.ofPermissions(after).explainGrant(arguments.user, arguments.permission());
            remaining.ifPresent(reason -> connection.printNote(
                    "warning: " + arguments.user + " still may " + arguments.permission() + ": " + reason));
            arguments.printChange(
                    connection,
                    false,
                    remaining.isPresent() ? " no longer has its own permission to " : " may no longer ");
        }
    }

    private static void requireUser(ClusterSettings settings, String name) {
        if (!name.equals(AccessTable.WILDCARD_USER)
                && settings.getUsersList().stream()
                        .noneMatch(user -> user.getName().equals(name))) {
            throw UserCommand.unknownUser(name);
        }
    }

    @Command(name = "list", description = "Lists the granted permissions.", footer = "argosy acl list shop")
    static final class ListAll extends ClusterClientCommand implements Runnable {
        @Parameters(
                paramLabel = "USER",
                arity = "0..1",
                description = "List only the permissions of this user, and the permissions granted to all users ('*')")
        private @Nullable String user;

        @Override
        public void run() {
            ClusterSettings settings = ClusterSettingsEditor.read(connection);
            if (user != null) {
                requireUser(settings, user);
            }
            List<Grant> grants = settings.getGrantsList().stream()
                    .filter(grant -> user == null
                            || grant.getUser().equals(user)
                            || grant.getUser().equals(AccessTable.WILDCARD_USER))
                    .toList();
            connection.output().printList("Right", grants, FIELDS);
        }
    }

    @Command(
            name = "test",
            description = {
                "Checks whether a user may perform an action, and shows the permission that allows the action.",
                "Exits with code 4 if the action is not allowed."
            },
            footer = "argosy acl test shop publish topic:orders")
    static final class CheckPermission extends ClusterClientCommand implements Callable<Integer> {
        @Mixin
        private final PermissionArguments arguments = new PermissionArguments();

        @Override
        public Integer call() {
            AccessPermission named = arguments.permission();
            CommandFailure.throwUsageErrorIf(
                    named.isPrefixMatch(),
                    "specify one topic or consumer group, without *: this command checks a single resource,"
                            + " not a prefix");
            AccessPermission permission = AccessPermission.forAction(named.action(), named.resource(), named.name());
            ClusterSettings settings = ClusterSettingsEditor.read(connection);
            requireUser(settings, arguments.user);
            Optional<String> reason = AccessTable.ofPermissions(settings).explainGrant(arguments.user, permission);
            connection.printResult(
                    "RightTest",
                    FIELDS.json(arguments.grant())
                            .put("allowed", reason.isPresent())
                            .put("by", reason.orElse("")),
                    () -> (reason.isPresent()
                                    ? "yes: " + reason.get()
                                    : "no: " + arguments.user + " may not " + permission)
                            + System.lineSeparator());
            return reason.isPresent() ? CliExitCodes.OK : CliExitCodes.REJECTED;
        }
    }

    @Command(
            name = "missing",
            description = {
                "Lists the permissions that clients recently needed but did not have. Also prints the"
                        + " commands that grant these permissions.",
                "Missing permissions are tracked only while the access control mode is 'log' or 'on'; see"
                        + " 'argosy cluster access'."
            },
            footer = "argosy acl missing")
    static final class ListMissing extends ClusterClientCommand implements Runnable {
        @Option(
                names = "--clear",
                description =
                        "Clear the list after printing it, for example after you have given clients their access keys")
        private boolean clearList;

        @Override
        public void run() {
            MissingPermissions counted;
            ClusterSettings settings;
            try (AdminClient admin = connection.openAdminClient()) {
                counted = fetchMissingPermissions(admin, connection, clearList);
                settings = new ClusterSettingsEditor(admin, connection::printNote).read();
            }
            if (counted.truncated) {
                connection.printNote("warning: the list is incomplete, because clients lacked more permissions than the"
                        + " replicas can track. Grant the listed permissions, then "
                        + (clearList ? "run this command again" : "reset the list with 'argosy acl missing --clear'"));
            }
            if (clearList) {
                connection.printNote("the list has been reset");
            }
            List<MissingRight> missing = counted.permissions;
            if (connection.output().isTable()) {
                connection.printNote("counted since "
                        + Instant.ofEpochMilli(counted.sinceMillis).truncatedTo(ChronoUnit.SECONDS));
            }
            UserNamespaceIndex own = new UserNamespaceIndex(settings);
            Set<String> commands = new LinkedHashSet<>();
            Set<String> crossing = new LinkedHashSet<>();
            missing.forEach(right ->
                    grantCommandFor(right).ifPresent((own.isInUserNamespace(right) ? commands : crossing)::add));
            var items = missing.stream()
                    .map(right -> FIELDS.json(right).put("otherNamespace", !own.isInUserNamespace(right)))
                    .toList();
            Supplier<String> text =
                    () -> TerminalTable.render(FIELDS, missing) + formatBlock(commands) + asShellComments(crossing);
            connection.output().printList("MissingRight", items, text);
        }

        private static String formatBlock(Collection<String> lines) {
            String newline = System.lineSeparator();
            return lines.isEmpty() ? "" : newline + String.join(newline, lines) + newline;
        }

        /** Formats grants that would give access to another tenant's namespace as shell comments below a warning. */
        private static String asShellComments(Collection<String> commands) {
            String warning = "these permissions are in a namespace where the user has no permissions yet: ask the"
                    + " owners of the namespace before you grant them";
            Stream<String> lines = Stream.concat(Stream.of(warning), commands.stream());
            return commands.isEmpty()
                    ? ""
                    : formatBlock(lines.map(line -> "# " + line).toList());
        }

        private static final OutputFields<MissingRight> FIELDS = new OutputFields<MissingRight>()
                .json("user", MissingRight::getUser)
                .column("USER", right -> right.getUser().isEmpty() ? "-" : right.getUser())
                .columnAndJson(
                        "NOTE",
                        "problem",
                        MissingRight::getProblem,
                        ColumnLayout.SPARSE.atPosition(5).withHideOrder(2).wrapped())
                .columnAndJson(
                        "CLIENT",
                        "client",
                        MissingRight::getClient,
                        ColumnLayout.PLAIN.atPosition(4).withHideOrder(1).wrapped())
                .json("address", MissingRight::getAddress)
                .columnAndJson("ACTION", "action", right -> action(right.getAction()))
                .columnAndJson("RESOURCE", "resource", MissingRight::getResource)
                .columnAndJson("TIMES", "times", MissingRight::getTimes, ColumnLayout.PLAIN.withHideOrder(3))
                .json("last", right -> Instant.ofEpochMilli(right.getLastMillis()))
                .json("command", ListMissing::grantCommandFor);

        /** Returns the command that grants the permission, or empty if the client was not authenticated. */
        private static Optional<String> grantCommandFor(MissingRight right) {
            return right.getUser().isEmpty()
                    ? Optional.empty()
                    : Optional.of("argosy acl grant " + right.getUser() + " " + action(right.getAction()) + " '"
                            + right.getResource().replace("'", "'\\''") + "'");
        }
    }

    /**
     * The permissions that clients needed but did not have, as reported by the replicas.
     *
     * @param allResponded whether all replicas responded
     * @param sinceMillis the time since which every responding replica has been recording missing permissions
     * @param truncated whether a replica saw more missing permissions than it can store
     */
    record MissingPermissions(
            List<MissingRight> permissions, boolean allResponded, long sinceMillis, boolean truncated) {}

    /** Returns whether the client used an access key that belongs to no user. */
    static boolean hasUnknownAccessKey(MissingRight right) {
        return ErrorReasons.ofLogin(right.getReason(), right.getProblem()) == ErrorReason.UNKNOWN_KEY;
    }

    /**
     * Asks all replicas which permissions their clients needed but did not have.
     *
     * @param forget whether the replicas clear their lists of such permissions afterwards
     */
    static MissingPermissions fetchMissingPermissions(
            AdminClient admin, ClusterConnectionOptions connection, boolean forget) {
        ListMissingRightsRequest request =
                ListMissingRightsRequest.newBuilder().setForget(forget).build();
        List<ReplicaResult<ListMissingRightsResponse>> results = new ClusterSettingsEditor(admin, connection::printNote)
                .queryAll(group -> admin.requestEachReplica(group, stub -> stub.listMissingRights(request)));
        List<ListMissingRightsResponse> responses =
                results.stream().flatMap(result -> result.response().stream()).toList();
        if (responses.isEmpty()) {
            // No replica responded. Throw, because an empty list would suggest that no permission is missing. Report a
            // permission error in preference to a connection error.
            throw results.stream()
                    .sorted(Comparator.comparing(result -> !result.isRejected()))
                    .flatMap(result -> result.failure().stream())
                    .findFirst()
                    .orElseThrow();
        }
        results.forEach(result -> result.failure()
                .ifPresent(reason -> connection.printNote("warning: the clients of replica "
                        + result.replica().clientAddress() + " are not included: " + reason.getMessage())));
        return new MissingPermissions(
                responses.stream()
                        .flatMap(response -> response.getRightsList().stream())
                        .toList(),
                responses.size() == results.size(),
                responses.stream()
                        .mapToLong(ListMissingRightsResponse::getSinceMillis)
                        .max()
                        .orElse(0),
                responses.stream().anyMatch(ListMissingRightsResponse::getIncomplete));
    }
}
