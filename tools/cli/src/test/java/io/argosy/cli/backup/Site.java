package io.argosy.cli.backup;

import static io.argosy.cli.TestClusters.awaitCommand;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.AdminClient;
import io.argosy.broker.Broker;
import io.argosy.broker.BrokerConfig;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.cli.Run;
import io.argosy.cli.StandaloneNameServer;
import io.argosy.cli.TestClusters;
import io.argosy.cli.backup.StoredMessages.Position;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Producer;
import io.argosy.embedded.topology.InJvmRunner;
import io.argosy.embedded.topology.Topology;
import io.argosy.raft.RaftConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A {@link Topology} in this JVM that writes to, or is restored from, a backup directory. By default, broker group g1 has
 * three replicas, and each other one has a single replica.
 */
public final class Site implements AutoCloseable {

    public record Id(String group, int replica) {}

    public static Id firstGroupReplica(int replica) {
        return new Id("g1", replica);
    }

    private final Path backupDir;
    private final Path secretFile;
    private final InJvmRunner runner;
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private boolean salvageEnabled;

    public Site(Path root, String name, int groups) throws Exception {
        this(root, name, topologyOf(3, groups));
    }

    static Site withOneReplica(Path root, String name) throws Exception {
        return withOneReplica(root, name, 1);
    }

    static Site withOneReplica(Path root, String name, int groups) throws Exception {
        return new Site(root, name, topologyOf(1, groups));
    }

    private static Topology topologyOf(int replicasOfFirstGroup, int groups) {
        int[] replicaCounts = new int[groups];
        Arrays.fill(replicaCounts, 1);
        replicaCounts[0] = replicasOfFirstGroup;
        return Topology.ofReplicas(replicaCounts);
    }

    /** Starts the name server. Sites with the same root directory share the cluster secret and the backup. */
    public Site(Path root, String name, Topology topology) throws Exception {
        backupDir = Files.createDirectories(root.resolve("backup"));
        secretFile = Files.exists(root.resolve("cluster.secret"))
                ? root.resolve("cluster.secret")
                : StandaloneNameServer.secretFile(root);
        runner = new InJvmRunner(
                topology.withBackup(backupDir)
                        .withSetting("backup.interval", "100ms")
                        .withSetting("backup.checkpointInterval", "2s"),
                root.resolve(name),
                secretFile,
                (code, cause) -> failures.add(cause));
        // The keys would cap the segments of such a small storage at 768 KiB.
        runner.configure(config -> config.withRaft(new BrokerConfig.Raft(
                TestClusters.timing(config.replicas().size()),
                RaftConfig.ReplicationLimits.DEFAULT,
                new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 1 << 20, 24 << 20))));
    }

    public InJvmRunner runner() {
        return runner;
    }

    /** Makes the replicas that start from now on use another store than the backup directory. */
    Site useStore(BackupConfig store) {
        return configure(config -> config.withBackup(store));
    }

    /** Changes the configuration of the replicas that start from now on. */
    public Site configure(UnaryOperator<BrokerConfig> change) {
        runner.configure(change);
        return this;
    }

    /** Advances the wall clock of all replicas, including those that start later. */
    public void advanceTime(Duration time) {
        runner.advanceTime(time);
    }

    /** Returns the wall clock of the replicas. */
    public InstantSource clock() {
        return runner.clock();
    }

    /** Sets restore.salvage on the replicas that start from now on. */
    Site enableSalvage() {
        salvageEnabled = true;
        return this;
    }

    public BrokerConfig config(Id id) {
        return runner.config(id.group, id.replica);
    }

    List<Id> replicaIds() {
        return runner.topology().groups().stream()
                .flatMap(group -> group.replicas().stream().map(replica -> new Id(group.name(), replica)))
                .toList();
    }

    public Path backupDir() {
        return backupDir;
    }

    Site createGroupsWithBackup() {
        return createGroups().enableBackup();
    }

    public Site createGroups() {
        runner.createGroups();
        return this;
    }

    /** Waits until the backup can be restored. */
    public Site enableBackup() {
        runOk("backup enable");
        awaitCommand()
                .untilAsserted(() -> assertThat(backupStatuses()).allMatch(row -> row.hasNonNull("restorableFrom")));
        return this;
    }

    /** Starts a replica without the restore keys. */
    public void start(Id id) {
        runner.start(id.group, id.replica);
    }

    /** Starts a replica with the restore keys; without a time, as a standby. */
    void restore(Id id, Optional<Instant> to) {
        var restore = new RestoreConfig(config(id).backup().url().orElseThrow(), to, Optional.empty(), salvageEnabled);
        runner.restore(id.group, id.replica, restore);
    }

    public Site restoreAll(Optional<Instant> to) {
        replicaIds().forEach(id -> restore(id, to));
        return this;
    }

    Optional<Broker> runningBroker(Id id) {
        return runner.findBroker(id.group, id.replica);
    }

    public Broker broker(Id id) {
        return runner.broker(id.group, id.replica);
    }

    public Id leader() {
        return firstGroupReplica(runner.leader("g1"));
    }

    /** Stops a broker like a crash, or a replica that is still being restored like a shutdown. */
    public void stop(Id id) {
        runner.kill(id.group, id.replica);
    }

    void stopAll() {
        replicaIds().forEach(this::stop);
    }

    /** Stops a replica and deletes its data directory. */
    void wipe(Id id) {
        stop(id);
        try (Stream<Path> files = Files.walk(config(id).dataDir())) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void wipeAll() {
        stopAll();
        replicaIds().forEach(this::wipe);
    }

    /** Waits until all started replicas run as brokers, and clients can use them. */
    public void awaitReady() {
        runner.awaitReady();
    }

    /** Waits until the backup has everything that is committed now. */
    public void awaitArchived() throws IOException {
        for (JsonNode row : backupStatuses()) {
            String group = row.get("brokerGroup").asText();
            long appliedIndex = replicaIds().stream()
                    .filter(id -> id.group.equals(group))
                    .flatMap(id -> runningBroker(id).stream())
                    .mapToLong(broker -> broker.node().status().appliedIndex())
                    .max()
                    .orElseThrow();
            awaitCommand()
                    .untilAsserted(() -> assertThat(backupStatuses())
                            .anyMatch(now -> now.get("brokerGroup").asText().equals(group)
                                    && now.get("archivedIndex").asLong() >= appliedIndex));
        }
    }

    /** Returns the rows of {@code backup status}. */
    JsonNode backupStatuses() throws IOException {
        return run("backup status -o json").items();
    }

    /** Waits until the backup of the first broker group has the given state. */
    void awaitBackupState(String state) {
        awaitCommand()
                .untilAsserted(() ->
                        assertThat(backupStatuses().at("/0/state").asText()).isEqualTo(state));
    }

    /** Returns the rows of {@code backup status --admin}. */
    JsonNode restoreStatuses() throws IOException {
        return run("backup status --admin", adminAddresses(), "-o", "json").items();
    }

    /** Waits until all started replicas report the state of a restore, and returns their rows. */
    public List<JsonNode> awaitRestores(String state) {
        List<JsonNode> rows = new ArrayList<>();
        awaitCommand().untilAsserted(() -> {
            rows.clear();
            restoreStatuses().forEach(rows::add);
            rows.removeIf(row -> row.get("state").asText().equals("unreachable"));
            assertThat(rows)
                    .hasSize(runner.restoreCount())
                    .allMatch(row -> row.get("state").asText().equals(state));
        });
        return rows;
    }

    /** Returns the admin address of one started replica of each broker group. */
    String adminAddresses() {
        Map<String, String> first = new LinkedHashMap<>();
        replicaIds().stream()
                .filter(id -> runner.isStarted(id.group, id.replica))
                .forEach(id ->
                        first.putIfAbsent(id.group, config(id).listen().admin().toString()));
        return String.join(",", first.values());
    }

    Run tryPromote(String... options) {
        return run(Run.concat(Run.splitArgs("backup promote --yes --admin", adminAddresses()), options));
    }

    /** Promotes all broker groups, and waits until clients can use them. */
    public Run promote(String... options) {
        Run promoted = tryPromote(options).assertSucceeded();
        awaitReady();
        return promoted;
    }

    public Run run(String... args) {
        return Run.runWithOptions(args, "--endpoints", endpoints(), "--secret-file", secretFile.toString());
    }

    Run runOk(String... args) {
        return run(args).assertSucceeded();
    }

    public AdminClient openAdminClient() {
        return Run.connectionOptions("--endpoints", endpoints(), "--secret-file", secretFile.toString())
                .openAdminClient(TestClusters.TIMEOUT);
    }

    public String endpoints() {
        return runner.endpoints();
    }

    public ArgosyClient client() {
        return TestClusters.client(endpoints());
    }

    Map<Position, String> sendOrders(String prefix, int count) {
        try (ArgosyClient client = client();
                Producer producer = client.producer().build()) {
            return StoredMessages.send(producer, "orders", prefix, count);
        }
    }

    Map<Position, String> read(String topic) {
        try (ArgosyClient client = client()) {
            return StoredMessages.read(client, topic);
        }
    }

    @Override
    public void close() {
        List<Throwable> whileRunning = List.copyOf(failures);
        stopAll();
        runner.close();
        assertThat(whileRunning).as("fatal errors of replicas").isEmpty();
    }
}
