package io.argosy.cli.users;

import io.argosy.admin.AdminClient;
import io.argosy.admin.AdminClient.ReplicaResult;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.ClusterSecretTransport;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.query.AccessControlMode;
import io.argosy.admin.query.BrokerGroupDrainStatus;
import io.argosy.cli.basics.ConfirmationOption;
import io.argosy.cli.connection.ClusterClientCommand;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.cli.connection.ConsequenceReview;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.MissingRight;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.error.Notice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The security subcommands of {@code argosy cluster}: {@code access}, {@code home} and {@code rekey}. */
public final class AccessControlCommands {

    private AccessControlCommands() {}

    @Command(
            name = "access",
            description = {
                "Shows or changes the access control mode, which determines whether permissions are enforced.",
                "Start with mode 'log'. Brokers then allow the same requests as in mode 'off', and 'argosy acl missing'"
                        + " lists the permissions that clients lack. The console requires a user instead of its token."
                        + " In every mode, client.openTo can require clients to have a user.",
                "Then switch to mode 'on', which needs a superuser. The switch requires --yes if you skipped mode 'log',"
                        + " if clients still lack permissions, or if the list of missing permissions is incomplete."
            },
            footer = {"argosy cluster access log", "argosy cluster access on"})
    public static final class SetAccessMode extends ClusterClientCommand implements Runnable {

        @Parameters(
                paramLabel = "off|log|on",
                arity = "0..1",
                description = "New mode (default: show the current mode)")
        private @Nullable AccessControlMode mode;

        @Option(names = "--yes", description = "Switch to mode 'on' even if clients lack permissions that they need")
        private boolean confirmed;

        @Override
        public void run() {
            ClusterSettings settings;
            try (AdminClient admin = connection.openAdminClient()) {
                ClusterSettingsEditor editor = new ClusterSettingsEditor(admin, connection::printNote);
                AccessControlMode wanted = mode;
                if (wanted == null) {
                    settings = editor.read();
                } else {
                    if (wanted == AccessControlMode.ON) {
                        editor.requireAllBrokerGroupsAvailable();
                        if (!confirmed) {
                            requireNoMissingPermissions(
                                    admin, connection, AccessControlMode.of(editor.read()), "--yes");
                        }
                    }
                    settings = editor.change(draft -> draft.settings
                            .setAccess(wanted.wireMode)
                            .setSignaturesEnd(draft.settings.getSignaturesEnd() || wanted != AccessControlMode.OFF));
                }
            }
            AccessControlMode now = AccessControlMode.of(settings);
            connection.printResult(
                    "Access",
                    JsonDocuments.newObject().put("access", now.label()),
                    () -> now.label() + ": " + now.description + System.lineSeparator()
                            + (now == AccessControlMode.ON && !settings.getSignaturesEnd()
                                    ? "client signatures do not expire yet: run 'argosy cluster access on' to make them expire"
                                            + System.lineSeparator()
                                    : ""));
        }
    }

    /**
     * Fails if switching access control on could reject clients that work now.
     *
     * @param override the option that skips this check, for the error message
     */
    public static void requireNoMissingPermissions(
            AdminClient admin, ClusterConnectionOptions connection, AccessControlMode now, String override) {
        if (now == AccessControlMode.ON) {
            return;
        }
        String anyway = " " + override + " to enable access control anyway for " + connection.clusterLabel();
        CommandFailure.rejectIfPresent(
                now == AccessControlMode.OFF,
                "access control is off, so Argosy cannot tell which clients mode 'on' would reject. To"
                        + " find out, first run 'argosy cluster access log'. Alternatively, add" + anyway);
        AclCommand.MissingPermissions counted = AclCommand.fetchMissingPermissions(admin, connection, false);
        if (!counted.allResponded()) {
            throw CommandFailure.rejected(
                    "not all replicas reported which permissions their clients lack. Try again when all"
                            + " replicas respond, or add" + anyway);
        }
        List<MissingRight> missing = counted.permissions().stream()
                .filter(right -> !AclCommand.hasUnknownAccessKey(right))
                .toList();
        if (!missing.isEmpty()) {
            throw CommandFailure.rejected("clients lack " + missing.size()
                    + " permissions that they need, so their requests would be rejected. Grant the permissions"
                    + " that 'argosy acl missing' lists, or add" + anyway);
        }
        CommandFailure.rejectIfPresent(
                counted.truncated(),
                "the list of missing permissions overflowed, so clients may lack permissions that it does"
                        + " not show. Reset the list with 'argosy acl missing --clear' and let all clients run for"
                        + " a while. Alternatively, add" + anyway);
        // Clients with unknown access keys cause only a warning. Anyone can send a made-up key, and that must not
        // keep an operator from enabling access control.
        if (missing.size() < counted.permissions().size()) {
            connection.printNote(
                    "warning: some clients use access keys that belong to no user. These clients are rejected"
                            + " from now on; 'argosy acl missing' lists their addresses");
        }
    }

    @Command(
            name = "home",
            description = {
                "Selects the home broker group, which handles all changes to users and permissions. Every"
                        + " other broker group keeps a copy of the users and permissions.",
                "The broker group also becomes the coordinator of Kafka consumer groups, whose members then join again.",
                "The former coordinator aborts its open Kafka transactions when it learns of the change, which requires --yes."
                        + " While it is unreachable, their records hold back consumers, and new producers with their transactional IDs"
                        + " wait; see 'argosy cluster status'.",
                "If the former coordinator may be running without a connection to the other broker groups, stop it. It could"
                        + " otherwise still commit transactions in the broker groups that have missed the change.",
                "You need this command only if the current home or coordinator is unavailable or will be removed."
            },
            footer = "argosy cluster home g2")
    public static final class SetHomeBrokerGroup extends ClusterClientCommand implements Runnable {

        @Parameters(paramLabel = "BROKER-GROUP", description = "Name of the broker group")
        private String name = "";

        @Option(
                names = "--replace",
                description = "Overwrite the users and permissions of the other broker groups with those of this broker"
                        + " group. Use this option when you merge two clusters that both have users")
        private boolean replace;

        @Mixin
        private final ConfirmationOption confirmation = new ConfirmationOption();

        @Override
        public void run() {
            try (AdminClient admin = connection.openAdminClient()) {
                Group home = admin.group(name);
                List<Notice> warnings = admin.groups().stream()
                        .filter(other -> !other.name().equals(name))
                        .flatMap(other -> warningsAbout(admin, other).stream())
                        .map(Notice::warning)
                        .toList();
                warnings.forEach(each -> connection.printNote(each.line()));
                if (!confirmation.isConfirmed()) {
                    ConsequenceReview.askAboutWarnings(connection, warnings);
                }
                new ClusterSettingsEditor(admin, connection::printNote).moveOwnershipTo(home, replace);
            }
            connection.printOneLineResult(
                    "SettingsHome",
                    JsonDocuments.newObject().put("home", name),
                    "broker group " + name + " now handles changes to users and permissions");
        }

        /** Fails without {@code --yes} if a transaction is open, because an abort makes its records unreadable. */
        private List<String> warningsAbout(AdminClient admin, Group other) {
            String effects =
                    " Kafka transactions. It aborts the open ones when it learns of the move, including those that Flink"
                            + " has prepared. Transactional applications must then create new producers";
            var state = other.leader()
                    .flatMap(any -> CommandFailure.emptyOnFailure(
                            failure -> failure.isUnreachable() || failure.isUnsupported(),
                            () -> BrokerGroupDrainStatus.describe(other, admin)));
            if (state.isEmpty()) {
                return List.of(
                        "changes to users and permissions that only broker group " + other.name()
                                + " has stored are lost, even if it returns. Check afterwards with 'argosy user list' and 'argosy acl list' that recent revocations still apply",
                        "broker group " + other.name() + " cannot be checked, and may coordinate" + effects
                                + ", which wait until it returns if their ID has an open transaction. If it may be running without"
                                + " a connection to the other broker groups, stop it, because it could still commit."
                                + " While it is down, Kafka consumer groups with a partition in it wait on all their partitions,"
                                + " because a new coordinator has no copy of its offsets");
            }
            if (state.get().getOpenKafkaTransactions() > 0) {
                confirmation.requireConfirmed(
                        connection.clusterLabel(), () -> "broker group " + other.name() + " has open" + effects);
            }
            return state.get().getHasTransactionalIds()
                    ? List.of("broker group " + other.name() + " coordinates" + effects)
                    : List.of();
        }
    }

    @Command(
            name = "rekey",
            description = {
                "Rotates the cluster secret without downtime. First, add two lines to the secret file on"
                        + " every server and to your own copy: a line with ---, and a line with the new secret."
                        + " Next, run this command with --end. Finally, remove the old secret and the --- line from"
                        + " all the files.",
                "You can also rotate the secret with a full restart. In that case, run this command with"
                        + " --new-secret-file before you stop the servers. If the servers already use the new"
                        + " secret, run this command with --old-secret-file instead."
            },
            footer = "argosy cluster rekey --end --secret-file cluster.secret")
    public static final class Rekey extends ClusterClientCommand implements Callable<Integer> {

        @ArgGroup(multiplicity = "1")
        private final RotationOptions rotationOptions = new RotationOptions();

        /**
         * The mutually exclusive options of {@code cluster rekey}. They either finish a rotation of the cluster secret,
         * or name the file with the new or the previous secret.
         */
        static final class RotationOptions {
            @Option(
                    names = "--end",
                    description =
                            "Retire the older of the two secrets in --secret-file. The command is rejected while any server"
                                    + " lacks the newer secret")
            private boolean endRotation;

            @Option(
                    names = "--new-secret-file",
                    paramLabel = "FILE",
                    description = "File that contains the new cluster secret")
            private @Nullable Path nextSecretFile;

            @Option(
                    names = "--old-secret-file",
                    paramLabel = "FILE",
                    description = "File that contains the previous cluster secret")
            private @Nullable Path oldSecretFile;
        }

        @Override
        public Integer call() {
            if (rotationOptions.endRotation) {
                return finishSecretRotation();
            }
            ClusterSecret given = rotationOptions.nextSecretFile != null
                    ? loadClusterSecret(rotationOptions.nextSecretFile)
                    : loadClusterSecret(rotationOptions.oldSecretFile);
            try (AdminClient admin = connection.openAdminClient()) {
                ClusterSettingsEditor editor = new ClusterSettingsEditor(admin, connection::printNote);
                if (editor.read().getLockedKeysCount() > 0) {
                    ClusterSecret now = admin.secret();
                    editor.change(draft -> draft.addClusterSecret(
                            rotationOptions.nextSecretFile != null ? given : now,
                            rotationOptions.nextSecretFile != null ? now : given));
                }
            }
            connection.printOneLineResult(
                    "ClusterSecret",
                    JsonDocuments.newObject().put("ready", true),
                    "ready: both cluster secrets can decrypt the users' secrets");
            return CliExitCodes.OK;
        }

        private int finishSecretRotation() {
            try (AdminClient admin = connection.openAdminClient()) {
                ClusterSecret both = admin.secret();
                CommandFailure.throwUsageErrorIf(
                        both.secretCount() == 1,
                        "the --secret-file has only one secret. Add a line with --- and a line with the new"
                                + " secret, copy the file to all servers, and run this command again");
                requireSecretDeployed(admin, both.withOnlyNewestSecret());
                ClusterSettingsEditor editor = new ClusterSettingsEditor(admin, connection::printNote);
                if (editor.read().getLockedKeysCount() > 0) {
                    editor.change(draft -> draft.reencryptFor(both));
                }
            }
            connection.printOneLineResult(
                    "ClusterSecret",
                    JsonDocuments.newObject().put("ready", true).put("ended", true),
                    "ready: the older cluster secret can no longer decrypt the users' secrets. Now remove the"
                            + " older secret and the --- line from the secret file of each server");
            return CliExitCodes.OK;
        }

        /**
         * Fails if a reachable server does not have the new cluster secret yet. Such a server would be locked out once
         * the others stop accepting the old secret.
         */
        private void requireSecretDeployed(AdminClient admin, ClusterSecret newest) {
            Map<String, String> servers = new TreeMap<>();
            for (Group group : admin.groups()) {
                for (ReplicaResult<DescribeReplicaResponse> result : admin.describeEachReplica(group)) {
                    servers.put(
                            result.replica().adminAddress(),
                            "replica " + group.name() + "/" + result.replica().replicaId());
                    result.response()
                            .ifPresent(status -> status.getNameServersList()
                                    .forEach(server ->
                                            servers.put(server.getAddress(), "name server " + server.getAddress())));
                }
            }
            ClusterSecretTransport transport =
                    new ClusterSecretTransport(newest, connection.config().peerTlsFiles(), admin.timeout());
            List<String> without = new ArrayList<>();
            List<String> unresponsive = new ArrayList<>();
            servers.forEach((address, name) -> {
                try {
                    transport.connect(address).shutdownNow();
                } catch (CommandFailure e) {
                    (e.isRejected() ? without : unresponsive).add(name);
                }
            });
            Collections.sort(without);
            Collections.sort(unresponsive);
            if (!without.isEmpty()) {
                throw CommandFailure.rejected(
                        "nothing was changed, because these servers do not have the newer secret yet: "
                                + String.join(", ", without)
                                + ". Copy your secret file to these servers. They reload the file within seconds");
            }
            if (!unresponsive.isEmpty()) {
                connection.printNote(
                        "note: these servers do not respond. Give them the new secret file before you start them again: "
                                + String.join(", ", unresponsive));
            }
        }

        private static ClusterSecret loadClusterSecret(@Nullable Path file) {
            try {
                return ClusterSecret.load(Objects.requireNonNull(file));
            } catch (IOException e) {
                throw CommandFailure.usage("cannot read " + file + ": " + FileErrorText.describe(e));
            } catch (IllegalArgumentException e) {
                throw CommandFailure.usage(String.valueOf(e.getMessage()));
            }
        }
    }
}
