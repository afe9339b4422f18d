package io.argosy.cli.users;

import com.google.protobuf.ByteString;
import io.argosy.admin.AdminClient;
import io.argosy.admin.AdminClient.ReplicaResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.ParallelRequests;
import io.argosy.admin.SettingsVersions;
import io.argosy.admin.UserSecretSealer;
import io.argosy.broker.state.feature.Feature;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.DescribeSettingsRequest;
import io.argosy.proto.v1.DescribeSettingsResponse;
import io.argosy.proto.v1.ReplaceSettingsRequest;
import io.argosy.proto.v1.SettingsStamp;
import io.argosy.proto.v1.SettingsTable;
import io.argosy.proto.v1.User;
import io.argosy.wire.access.CertificateRevocations;
import io.argosy.wire.access.ClusterSettingsValidator;
import io.argosy.wire.access.UserSecretCipher;
import io.argosy.wire.auth.ClusterSecret;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reads and changes the cluster-wide settings: users, permissions and namespaces. Every broker group has a copy, and a
 * read returns the newest one. Changes go to one designated broker group, called the home, which is initially the first
 * by name. A change is retried if it conflicts with a concurrent one.
 */
public final class ClusterSettingsEditor {

    private static final long SYNC_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /**
     * A modification of the cluster-wide settings. It may be called several times, because it is applied afresh if
     * another client changes the settings concurrently.
     */
    @FunctionalInterface
    public interface SettingsEdit {
        void apply(SettingsDraft draft);
    }

    /** A mutable copy of the settings, with operations that encrypt users' secrets. */
    public static final class SettingsDraft {
        private final UserSecretSealer sealer;
        private final Set<ByteString> encryptedSecrets;
        public final ClusterSettings.Builder settings;

        /** @param encryptedSecrets collects the user secrets of all attempts, so that a retry recognizes them */
        private SettingsDraft(ClusterSettings settings, UserSecretSealer sealer, Set<ByteString> encryptedSecrets) {
            this.settings = settings.toBuilder();
            this.sealer = sealer;
            this.encryptedSecrets = encryptedSecrets;
        }

        /** Encrypts a user's secret for storage in the settings. */
        public ByteString encrypt(byte[] userSecret) {
            if (settings.getUsersList().stream().allMatch(user -> user.getSecretsCount() == 0)) {
                settings.clearLockedKeys(); // No user has a stored secret, so the old encryption keys can be discarded.
            }
            ByteString next = sealer.seal(settings, userSecret);
            encryptedSecrets.add(next);
            return next;
        }

        /**
         * Returns whether the user already has a secret that an earlier attempt of this change added. That happens if
         * the attempt succeeded but its response was lost.
         */
        boolean hasEncryptedSecret(User user) {
            return user.getSecretsList().stream().anyMatch(encryptedSecrets::contains);
        }

        /**
         * Makes the stored user secrets decryptable with the cluster secret {@code next} as well as with the cluster
         * secret {@code known}. Used while the cluster secret is rotated.
         */
        void addClusterSecret(ClusterSecret next, ClusterSecret known) {
            UserSecretCipher cipher = UserSecretCipher.of(settings.build(), known)
                    .orElseThrow(() -> CommandFailure.rejected(
                            "the older of the two cluster secrets cannot decrypt the users' secrets; check that"
                                    + " --secret-file names the secret file of this cluster"));
            List<ByteString> own = settings.getLockedKeysList().stream()
                    .filter(key -> canDecrypt(known, key))
                    .toList();
            settings.clearLockedKeys().addAllLockedKeys(own).addAllLockedKeys(cipher.wrapKey(next, new SecureRandom()));
        }

        /**
         * Re-encrypts the stored user secrets so that only the newest cluster secret can decrypt them. They get a new
         * encryption key, because someone who had the old cluster secret may have saved the previous key.
         */
        void reencryptFor(ClusterSecret cluster) {
            SecureRandom random = new SecureRandom();
            UserSecretCipher before = UserSecretCipher.of(settings.build(), cluster)
                    .orElseThrow(() -> CommandFailure.rejected(
                            "neither of the two cluster secrets can decrypt the users' secrets; check that"
                                    + " --secret-file names the secret file of this cluster"));
            UserSecretCipher next = UserSecretCipher.withRandomKey(random);
            for (User.Builder user : settings.getUsersBuilderList()) {
                for (int i = 0; i < user.getSecretsCount(); i++) {
                    byte[] secret = before.decrypt(user.getSecrets(i))
                            .orElseThrow(() -> CommandFailure.rejected("a secret of user '" + user.getName()
                                    + "' cannot be decrypted: give the user a new secret, or delete the user"));
                    user.setSecrets(i, next.encrypt(secret, random));
                }
            }
            settings.clearLockedKeys().addAllLockedKeys(next.wrapKey(cluster.withOnlyNewestSecret(), random));
        }

        private static boolean canDecrypt(ClusterSecret secret, ByteString key) {
            return UserSecretCipher.of(
                            ClusterSettings.newBuilder().addLockedKeys(key).build(), secret)
                    .isPresent();
        }
    }

    /** One broker group's copy of the cluster-wide settings. */
    private record BrokerGroupCopy(Group group, DescribeSettingsResponse response) {

        /** Returns the settings and their version, or empty if the broker group has no settings yet. */
        Optional<SettingsTable> table() {
            return response.hasTable() ? Optional.of(response.getTable()) : Optional.empty();
        }
    }

    private final AdminClient admin;
    private final Consumer<String> notePrinter;
    private final SecureRandom random = new SecureRandom();
    private final List<Group> groups;
    private final List<CommandFailure> groupFailures = new ArrayList<>();

    /** Creates an editor that passes its notes and warnings for the user to {@code notePrinter}. */
    public ClusterSettingsEditor(AdminClient admin, Consumer<String> notePrinter) {
        this.admin = admin;
        this.notePrinter = notePrinter;
        this.groups = admin.groups();
    }

    /** Reads the cluster-wide settings, using an admin client that is opened for this call. */
    static ClusterSettings read(ClusterConnectionOptions connection) {
        try (AdminClient admin = connection.openAdminClient()) {
            return new ClusterSettingsEditor(admin, connection::printNote).read();
        }
    }

    /** Changes the cluster-wide settings, using an admin client that is opened for this call. */
    static ClusterSettings change(ClusterConnectionOptions connection, SettingsEdit edit) {
        try (AdminClient admin = connection.openAdminClient()) {
            return new ClusterSettingsEditor(admin, connection::printNote).change(edit);
        }
    }

    /** Reads each broker group's copy of the cluster-wide settings, and returns the newest. */
    public ClusterSettings read() {
        List<BrokerGroupCopy> copies = readSettingsOfAllGroups();
        Optional<SettingsTable> newest = newestSettings(copies);
        for (Group group : groups) {
            boolean mayBeHome =
                    newest.isEmpty() || newest.get().getStamp().getHome().equals(group.name());
            if (admin.config().readOnly() && mayBeHome && copies.stream().noneMatch(copy -> copy.group.equals(group))) {
                admin.config().listener().onBrokerGroupMissing(group.name());
                notePrinter.accept("warning: broker group " + group.name()
                        + " is unavailable, and may have newer users and permissions");
            }
        }
        return SettingsVersions.parse(newest);
    }

    /** Fails if a broker group is unreachable or does not support cluster-wide settings yet. */
    public void requireAllBrokerGroupsAvailable() {
        readSettingsOfAllGroups();
        if (!groupFailures.isEmpty()) {
            throw groupFailures.get(0);
        }
    }

    private List<BrokerGroupCopy> readSettingsOfAllGroups() {
        groupFailures.clear();
        List<BrokerGroupCopy> copies = new ArrayList<>();
        List<Supplier<DescribeSettingsResponse>> responses = admin.requestInParallel(groups, this::describe);
        for (int i = 0; i < groups.size(); i++) {
            Group group = groups.get(i);
            try {
                DescribeSettingsResponse response = responses.get(i).get();
                copies.add(new BrokerGroupCopy(group, response));
                if (!response.getReady()) {
                    groupFailures.add(CommandFailure.rejected("broker group " + group.name()
                            + " cannot store users and permissions yet: upgrade all its replicas to this version, then run 'argosy"
                            + " raft features --raise'"));
                }
            } catch (CommandFailure e) {
                if (!admin.hasClusterSecret() && e.isRejected()) {
                    throw e; // The user lacks the permission, so every broker group would reject the request.
                }
                groupFailures.add(new CommandFailure(
                        e.exitCode(),
                        "this command needs broker group " + group.name() + ", which is unavailable: "
                                + e.getMessage()));
            }
        }
        if (copies.isEmpty() && !groupFailures.isEmpty()) {
            throw groupFailures.get(0);
        }
        return copies;
    }

    private DescribeSettingsResponse describe(Group group) {
        return admin.requestOnce(group, stub -> stub.describeSettings(DescribeSettingsRequest.getDefaultInstance()));
    }

    private static Optional<SettingsTable> newestSettings(List<BrokerGroupCopy> copies) {
        Map<ByteString, String> clusters = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
        for (BrokerGroupCopy part : copies) {
            part.table()
                    .ifPresent(table -> clusters.merge(
                            table.getStamp().getClusterId(), part.group.name(), (one, other) -> one + ", " + other));
        }
        if (clusters.size() > 1) {
            throw CommandFailure.rejected("these broker groups have conflicting users and permissions: ("
                    + String.join(") and (", clusters.values())
                    + "). Their users were set up separately and cannot be merged. To keep the users of broker"
                    + " group GROUP and discard the others, run 'argosy cluster home GROUP --replace'");
        }
        return SettingsVersions.newest(copies.stream().flatMap(part -> part.table().stream()));
    }

    /** Applies the edit, and waits briefly until all replicas have the new settings. */
    public ClusterSettings change(SettingsEdit edit) {
        long startNanos = System.nanoTime();
        // Maps the settings that each attempt read to the edited settings that the attempt sent. If a retry reads
        // settings that are a value in this map, an earlier attempt succeeded and only its response was lost.
        Map<ClusterSettings, ClusterSettings> sent = new HashMap<>();
        Set<ByteString> sealed = new HashSet<>();
        Optional<CommandFailure> failure = Optional.empty();
        while (true) {
            List<BrokerGroupCopy> copies = readSettingsOfAllGroups();
            Optional<SettingsTable> table = newestSettings(copies);
            if (table.isEmpty() && !groupFailures.isEmpty()) {
                throw groupFailures.get(0); // No settings were found, but an unreachable broker group may have them.
            }
            ClusterSettings before = SettingsVersions.parse(table);
            boolean again = !sent.isEmpty();
            ClusterSettings next = sent.containsValue(before)
                    ? before
                    : sent.computeIfAbsent(before, state -> applyEdit(state, edit, sealed));
            // Another broker group's copy can be outdated, so only the home can tell that nothing needs to change.
            boolean isConfirmed = table.isEmpty()
                    || copies.stream()
                            .anyMatch(copy -> copy.group
                                    .name()
                                    .equals(table.get().getStamp().getHome()))
                    || sent.entrySet().stream()
                            .anyMatch(attempt -> !attempt.getKey().equals(before)
                                    && attempt.getValue().equals(before));
            if (next.equals(before) && isConfirmed) {
                if (again) { // This is a retry, so an earlier attempt has applied the change.
                    table.map(SettingsTable::getStamp).ifPresent(this::awaitPropagation);
                }
                return before;
            }
            CommandFailure.rejectIfPresent(ClusterSettingsValidator.validationError(next));
            if ((ClusterSettingsValidator.addsDelayLevels(before, next)
                            || ClusterSettingsValidator.addsTokenIssuers(before, next))
                    && !groupFailures.isEmpty()) {
                throw groupFailures.get(0); // That broker group may be too old to apply them.
            }
            requireBrokersSupportNewLimits(before, next, copies);
            SettingsStamp stamp = nextVersionStamp(table.map(SettingsTable::getStamp));
            try {
                if (compareAndSet(
                        owningBrokerGroup(stamp.getHome()), stamp, next.toByteString(), expectedVersion(table))) {
                    awaitPropagation(stamp);
                    return next;
                }
            } catch (CommandFailure e) {
                if (!isRetryable(e)) {
                    throw e;
                }
                failure = Optional.of(e);
            }
            if (System.nanoTime() - startNanos > admin.timeout().toNanos()) {
                throw failure.map(e -> new CommandFailure(
                                e.exitCode(),
                                AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME,
                                "the home broker group " + stamp.getHome()
                                        + ", which handles changes to users and permissions, did not confirm this change: "
                                        + e.getMessage()
                                        + ". If that broker group is permanently lost, select another home with 'argosy cluster home"
                                        + " GROUP'"))
                        .orElseGet(() -> CommandFailure.failed(
                                "nothing was changed, because another command changed the same settings at the same time:"
                                        + " try again"));
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    /**
     * Fails if the change adds limits, such as a user's maximum number of topics, that some broker group is too old
     * to enforce. The check must be in the CLI, because the broker group that commits the change does not know the
     * versions of the others.
     */
    private static void requireBrokersSupportNewLimits(
            ClusterSettings before, ClusterSettings next, List<BrokerGroupCopy> copies) {
        for (BrokerGroupCopy part : copies) {
            if (!part.response.getEnforcesTenantLimits() && ClusterSettingsValidator.addsPerUserLimits(before, next)) {
                throw featureLevelFailure(
                        "--topics, --groups and --remoting-admin false need", Feature.TENANT_LIMITS, part);
            }
            if (!part.response.getAppliesKafkaUsers() && ClusterSettingsValidator.addsKafkaUsers(before, next)) {
                throw featureLevelFailure("an operation of Kafka's ACLs needs", Feature.KAFKA_USERS, part);
            }
            if (!part.response.getEnforcesQueueQuotas() && ClusterSettingsValidator.addsQueueQuotas(before, next)) {
                throw featureLevelFailure("--queues needs", Feature.QUEUE_QUOTAS, part);
            }
            if (!part.response.getAppliesDelayLevels() && ClusterSettingsValidator.addsDelayLevels(before, next)) {
                throw featureLevelFailure("custom delay levels need", Feature.DELAY_LEVELS, part);
            }
            if (!part.response.getAcceptsTokens() && ClusterSettingsValidator.addsTokenIssuers(before, next)) {
                throw featureLevelFailure("a token issuer needs", Feature.TOKEN_LOGIN, part);
            }
            if (!part.response.getAppliesIssuerOptions() && ClusterSettingsValidator.addsIssuerOptions(before, next)) {
                throw featureLevelFailure(
                        "--client, --alias, --subject-claim and --keys-url need", Feature.ISSUER_OPTIONS, part);
            }
            if (!part.response.getEnforcesReserves() && ClusterSettingsValidator.addsReservedSpace(before, next)) {
                throw featureLevelFailure("the reserve of a namespace needs", Feature.RESERVES, part);
            }
            if (!part.response.getEnforcesStorageLimits() && ClusterSettingsValidator.addsStorageLimits(before, next)) {
                throw featureLevelFailure("the storage limit of a namespace needs", Feature.HISTORY_FILES, part);
            }
        }
    }

    private static CommandFailure featureLevelFailure(String subject, Feature feature, BrokerGroupCopy part) {
        return CommandFailure.rejected("nothing was changed: " + subject + " feature level " + feature.level()
                + ", which broker group " + part.group.name()
                + " has not reached. Upgrade all its replicas, then run 'argosy raft features --raise'");
    }

    private ClusterSettings applyEdit(ClusterSettings before, SettingsEdit edit, Set<ByteString> sealed) {
        SettingsDraft draft = new SettingsDraft(before, admin.secretSealer(), sealed);
        edit.apply(draft);
        return CertificateRevocations.carryOver(before, draft.settings.build());
    }

    /** Returns whether to retry: the failure is transient, or the outcome is unknown. */
    private static boolean isRetryable(CommandFailure failure) {
        return failure.isRetryable() || failure.isOutcomeUnknown();
    }

    private static OptionalLong expectedVersion(Optional<SettingsTable> table) {
        return OptionalLong.of(
                table.map(settingsTable -> settingsTable.getStamp().getVersion())
                        .orElse(0L));
    }

    /**
     * Makes {@code next} the home broker group, which handles all changes to users and permissions. If the current home
     * has a leader, that leader commits the switch, so that no concurrent settings change is lost.
     *
     * @param replace whether the users and permissions of {@code next} overwrite those of all other broker groups
     */
    void moveOwnershipTo(Group next, boolean replace) {
        List<BrokerGroupCopy> copies = readSettingsOfAllGroups();
        Optional<SettingsTable> own = copies.stream()
                .filter(part -> part.group.name().equals(next.name()))
                .flatMap(part -> part.table().stream())
                .findFirst();
        SettingsTable table = (replace ? own : newestSettings(copies))
                .orElseThrow(() -> groupFailures.isEmpty()
                        ? CommandFailure.rejected(
                                "there are no users and permissions yet; create a user first with 'argosy user create'")
                        : groupFailures.get(0));
        int era = copies.stream()
                .flatMap(part -> part.table().stream())
                .mapToInt(settingsTable -> settingsTable.getStamp().getEra())
                .max()
                .orElse(0);
        SettingsStamp stamp = table.getStamp().toBuilder()
                .setEra(era + 1)
                .setHome(next.name())
                .setVersion(table.getStamp().getVersion() + 1)
                .build();
        Optional<Group> before = copies.stream()
                .map(BrokerGroupCopy::group)
                .filter(group ->
                        !replace && group.name().equals(table.getStamp().getHome()))
                .findFirst();
        SettingsTable moved = table.toBuilder().setStamp(stamp).build();
        boolean done = before.isPresent()
                ? writeNewOwner(before.get(), next, moved, expectedVersion(Optional.of(table)))
                : write(next, moved, OptionalLong.empty());
        if (!done) {
            throw CommandFailure.failed(
                    "another command changed the users and permissions at the same time: try again");
        }
        if (replace) {
            List<Group> others = copies.stream()
                    .map(BrokerGroupCopy::group)
                    .filter(group -> !group.name().equals(next.name()))
                    .toList();
            // Write in parallel, so that the timeouts of broker groups without a leader do not add up.
            admin.requestInParallel(others, group -> writeAndReturnError(group, moved))
                    .forEach(response -> response.get().ifPresent(notePrinter));
        }
        awaitPropagation(stamp);
    }

    /**
     * Writes settings that name {@code next} as the home: to the current home if it has a leader, or else to the new
     * home. Their version has a higher epoch, so they replace the copies in all other broker groups.
     */
    private boolean writeNewOwner(Group home, Group next, SettingsTable moved, OptionalLong changed) {
        try {
            return write(home, moved, changed);
        } catch (CommandFailure e) {
            if (!isRetryable(e) || home.name().equals(next.name())) {
                throw e;
            }
            return write(next, moved, OptionalLong.empty());
        }
    }

    private Optional<String> writeAndReturnError(Group group, SettingsTable moved) {
        try {
            // A conflict is harmless: the broker group may have copied the settings already.
            var _ = write(group, moved, OptionalLong.empty());
            return Optional.empty();
        } catch (CommandFailure e) {
            if (!isRetryable(e)) {
                throw e;
            }
            return Optional.of("warning: broker group " + group.name()
                    + " may still have its own users and permissions. Run this command again once that broker"
                    + " group has a leader: " + e.getMessage());
        }
    }

    /** Writes the settings, retrying while the broker group has no leader. Returns false if a concurrent change won. */
    private boolean write(Group brokerGroup, SettingsTable table, OptionalLong changed) {
        return admin.withRetries(
                        () -> compareAndSet(brokerGroup, table.getStamp(), table.getContent(), changed),
                        ClusterSettingsEditor::isRetryable)
                // A version conflict can also mean that an earlier attempt of this write succeeded.
                || describe(brokerGroup).getTable().getStamp().equals(table.getStamp());
    }

    private SettingsStamp nextVersionStamp(Optional<SettingsStamp> before) {
        if (before.isPresent()) {
            return before.get().toBuilder()
                    .setVersion(before.get().getVersion() + 1)
                    .build();
        }
        byte[] cluster = new byte[16];
        random.nextBytes(cluster);
        return SettingsStamp.newBuilder()
                .setClusterId(ByteString.copyFrom(cluster))
                .setEra(1)
                .setHome(groups.stream().map(Group::name).sorted().findFirst().orElseThrow())
                .setVersion(1)
                .build();
    }

    private Group owningBrokerGroup(String name) {
        return groups.stream()
                .filter(group -> group.name().equals(name))
                .findFirst()
                .orElseThrow(() -> CommandFailure.unreachable("the home broker group " + name
                        + ", which handles changes to users and permissions, is not registered with the name"
                        + " servers. If that broker group is permanently lost, select another home with 'argosy"
                        + " cluster home GROUP'"));
    }

    /** Replaces a broker group's settings if they still have the expected version. Returns false otherwise. */
    private boolean compareAndSet(Group brokerGroup, SettingsStamp stamp, ByteString content, OptionalLong changed) {
        ReplaceSettingsRequest.Builder request = ReplaceSettingsRequest.newBuilder()
                .setTable(SettingsTable.newBuilder().setStamp(stamp).setContent(content));
        changed.ifPresent(request::setChanged);
        return !admin.requestOnce(brokerGroup, stub -> stub.replaceSettings(request.build()))
                .getOutdated();
    }

    /**
     * Waits up to five seconds until every replica has the given version of the cluster-wide settings. Prints a note
     * about the replicas that do not, because they still authorize clients with the old settings.
     */
    private void awaitPropagation(SettingsStamp stamp) {
        long endNanos = System.nanoTime() + SYNC_TIMEOUT_NANOS;
        List<ReplicaResult<DescribeSettingsResponse>> lagging;
        do {
            lagging = this.<DescribeSettingsResponse>queryAll(group -> admin.requestEachReplica(
                            group, stub -> stub.describeSettings(DescribeSettingsRequest.getDefaultInstance())))
                    .stream()
                    .filter(result -> result.response()
                            .filter(response -> response.hasTable()
                                    && SettingsVersions.ORDER.compare(
                                                    response.getTable().getStamp(), stamp)
                                            >= 0)
                            .isEmpty())
                    .toList();
            if (lagging.isEmpty()) {
                return;
            }
            if (!admin.hasClusterSecret() && lagging.stream().allMatch(ReplicaResult::isRejected)) {
                notePrinter.accept("note: the change was applied, and has ended your own access to these settings");
                return;
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        } while (System.nanoTime() - endNanos < 0
                // Do not wait for replicas that are down.
                && lagging.stream()
                        .anyMatch(result -> result.replica().connected()
                                || result.response().isPresent()));
        List<String> addresses =
                lagging.stream().map(result -> result.replica().clientAddress()).toList();
        notePrinter.accept("note: the change was applied, but these replicas have not confirmed it yet: "
                + String.join(", ", addresses));
    }

    /** Queries all broker groups in parallel, and returns the responses of all their replicas. */
    <T> List<ReplicaResult<T>> queryAll(Function<Group, List<ReplicaResult<T>>> query) {
        return ParallelRequests.start(groups, query).stream()
                .map(Supplier::get)
                .flatMap(List::stream)
                .toList();
    }
}
