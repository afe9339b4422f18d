package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.BackupBenchmark.print;
import static io.argosy.benchmarks.harness.BackupBenchmarkCluster.REPLICAS;
import static io.argosy.benchmarks.harness.BackupBenchmarkCluster.quoteYaml;
import static io.argosy.benchmarks.harness.MeasuredCluster.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.client.ArgosyClient;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.MemberInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Measures how long a wiped replica, a machine move and a copy take while the offloaded messages grow tenfold. benchmarks/README.md
 * describes the method. An instance measures once.
 */
final class OffloadedRecoveryBenchmark {

    private static final List<Long> OFFLOADED_BYTES = List.of(1L << 30, 10L << 30);
    private static final String LIMIT_SETTING = "raft.maxBytes: 512MiB";

    /** The topic grows in steps of at least this size, until enough of it is offloaded. */
    private static final long STEP_BYTES_MIN = 32 << 20;

    /** After each operation, this many parts of the topic are checked, from its start to its end. */
    private static final int CHECKED_PARTS = 4;

    private static final int CHECKED_OFFSETS = 100;
    private static final long CHECK_BUFFER_BYTES = 1 << 20;
    private static final int COPY_PORT_OFFSET = 40;

    private final BackupBenchmarkCluster.Setup setup;
    private final double dataSizeFactor;
    private final String secret = UUID.randomUUID().toString();
    private final Path keyFile;
    private int machineCount;

    /** @param dataSizeFactor the factor by which the offloaded bytes are multiplied */
    OffloadedRecoveryBenchmark(BackupBenchmarkCluster.Setup setup, double dataSizeFactor) {
        this.setup = setup;
        this.dataSizeFactor = dataSizeFactor;
        this.keyFile = setup.workDirectory().resolve("backup.key");
    }

    void measure(int rounds) throws Exception {
        List<String> hosts = new ArrayList<>();
        while (hosts.size() < REPLICAS) {
            hosts.add(newHost());
        }
        List<String> settings =
                List.of(MachineProcesses.bootstrapSetting(), LIMIT_SETTING, storeSetting("backup.url"), keySetting());
        try (var cluster = new MachineProcesses(
                        setup.workDirectory().resolve("machines"), setup.basePort(), secret, hosts, settings);
                ArgosyClient client = cluster.openClient()) {
            start(cluster, hosts);
            NumberedTopic topic = NumberedTopic.create(client, cluster.cli()::runCli);
            for (long bytes : OFFLOADED_BYTES) {
                double gibibytes = (double) fill(cluster, topic, (long) (bytes * dataSizeFactor)) / (1 << 30);
                for (int round = 1; round <= rounds; round++) {
                    String label = String.format(Locale.ROOT, "%.1f GiB offloaded, round %d", gibibytes, round);
                    print("%s: wiped replica %.1f s", label, replaceWipedReplica(cluster, topic));
                    print("%s: machine move %.1f s", label, moveReplica(cluster, topic));
                    print("%s: copy %.1f s", label, startCopy(topic.endOffset()));
                }
            }
        } finally {
            MeasuredCluster.delete(keyFile);
            MeasuredCluster.delete(setup.backupDirectory());
        }
    }

    private String newHost() {
        machineCount++;
        return "127.0." + machineCount / 250 + "." + (1 + machineCount % 250);
    }

    private String storeSetting(String key) {
        return key + ": " + quoteYaml("file:" + setup.backupDirectory());
    }

    private String keySetting() {
        return "backup.keyFile: " + quoteYaml(keyFile);
    }

    private void start(MachineProcesses cluster, List<String> hosts) throws Exception {
        cluster.cli().runCli("backup", "keygen", keyFile.toString());
        cluster.startNameServer();
        for (String host : hosts) {
            cluster.startBroker(host);
        }
        for (String host : hosts) {
            awaitReplica(
                    cluster,
                    host,
                    "the start",
                    replica -> replica.getLeaderId() != 0
                            && replica.getFeatureLevelInForce() == replica.getFeatureLevelOfProgram());
        }
        await("a healthy cluster", () -> cluster.cli().cliSucceeds("cluster", "status"));
        cluster.cli().runCli("backup", "enable");
        await(
                "the first checkpoint",
                () -> backupStatus(cluster).findPath("state").asText().equals("archiving"));
        cluster.cli().runCli("backup", "offload", "on", "--yes");
    }

    /** Fails if the backup has a gap. */
    private static JsonNode backupStatus(MachineProcesses cluster) throws IOException {
        JsonNode status = cluster.cli().cliJson("backup", "status");
        if (!status.findPath("gaps").isEmpty()) {
            throw new IOException("the backup was slower than the load, and has a gap");
        }
        return status;
    }

    /** Sends until at least so many bytes are offloaded, and returns their number. */
    private static long fill(MachineProcesses cluster, NumberedTopic topic, long bytes) throws Exception {
        while (true) {
            await(
                    "the end of offloading",
                    () -> backupStatus(cluster).findPath("waitingBytes").asLong(-1) == 0);
            long offloadedBytes =
                    backupStatus(cluster).findPath("offloadedBytes").asLong();
            if (offloadedBytes >= bytes) {
                return offloadedBytes;
            }
            topic.send(Math.max(STEP_BYTES_MIN, bytes - offloadedBytes));
        }
    }

    /** Returns the seconds from the start of an empty broker until it has replaced its predecessor. */
    private static double replaceWipedReplica(MachineProcesses cluster, NumberedTopic topic) throws Exception {
        String host = followerOf(cluster);
        cluster.wipe(host);
        long startNanos = System.nanoTime();
        cluster.startBroker(host);
        awaitReplica(cluster, host, "the replacement", OffloadedRecoveryBenchmark::isCompleteVoter);
        double seconds = secondsSince(startNanos);
        checkAsLeader(cluster, host, topic);
        return seconds;
    }

    /** Returns the seconds from the plan until the old machine may be stopped. */
    private double moveReplica(MachineProcesses cluster, NumberedTopic topic) throws Exception {
        String from = followerOf(cluster);
        String to = newHost();
        String config = "--config=" + cluster.configFile();
        long startNanos = System.nanoTime();
        cluster.cli().runCli("cluster", "plan", config, "--add=" + to, "--retire=" + from, "--yes");
        cluster.startBroker(to);
        awaitReplica(
                cluster,
                to,
                "the move",
                replica -> replica.getMove().startsWith("has moved") && isCompleteVoter(replica));
        double seconds = secondsSince(startNanos);
        cluster.wipe(from);
        await(
                "the end of the move",
                () -> cluster.cli()
                        .cliResult("cluster", "plan", config, "--yes")
                        .output()
                        .contains(": finished"));
        checkAsLeader(cluster, to, topic);
        return seconds;
    }

    /** Returns the seconds from the start of an empty machine until a consumer has read the oldest messages from it. */
    private double startCopy(long endOffset) throws Exception {
        String host = newHost();
        List<String> settings = List.of(LIMIT_SETTING, storeSetting("restore.from"), keySetting());
        int basePort = setup.basePort() + COPY_PORT_OFFSET;
        try (var copy = new MachineProcesses(
                setup.workDirectory().resolve("copy"), basePort, secret, List.of(host), settings)) {
            long startNanos = System.nanoTime();
            copy.startNameServer();
            copy.startBroker(host);
            awaitReplica(copy, host, "the start of the copy", _ -> true);
            copy.cli().runCli("backup", "promote", "--admin=" + copy.adminAddress(host), "--copy", "--yes");
            await("the route to the copy", () -> copy.cli().cliSucceeds("topic", "describe", NumberedTopic.NAME));
            try (ArgosyClient client = copy.openClient()) {
                var topic = new NumberedTopic(client);
                var _ = topic.read(NumberedTopic.ALL_QUEUES, 0, CHECKED_OFFSETS, CHECK_BUFFER_BYTES);
                double seconds = secondsSince(startNanos);
                check(topic, endOffset);
                return seconds;
            }
        }
    }

    private static String followerOf(MachineProcesses cluster) throws IOException {
        for (String host : cluster.hosts()) {
            if (cluster.describe(host)
                    .filter(replica -> replica.getRole().equals("FOLLOWER"))
                    .isPresent()) {
                return host;
            }
        }
        throw new IOException("no replica is a follower");
    }

    private static boolean isCompleteVoter(DescribeReplicaResponse replica) {
        List<MemberInfo> members = replica.getMembersList();
        return members.size() == REPLICAS
                && members.stream().allMatch(MemberInfo::getVoter)
                && members.stream().anyMatch(member -> member.getReplicaId() == replica.getReplicaId())
                && !replica.getHollow()
                && replica.getAppliedIndex() == replica.getCommitIndex();
    }

    private static void checkAsLeader(MachineProcesses cluster, String host, NumberedTopic topic) throws Exception {
        int replicaId = cluster.describe(host).orElseThrow().getReplicaId();
        cluster.cli().runCli("raft", "transfer", "--to=" + replicaId);
        awaitReplica(
                cluster, host, "the leadership", replica -> replica.getRole().equals("LEADER"));
        check(topic, topic.endOffset());
    }

    private static void check(NumberedTopic topic, long endOffset) throws IOException {
        for (int part = 0; part < CHECKED_PARTS; part++) {
            long from = (endOffset - CHECKED_OFFSETS) * part / (CHECKED_PARTS - 1);
            var _ = topic.read(NumberedTopic.ALL_QUEUES, from, from + CHECKED_OFFSETS, CHECK_BUFFER_BYTES);
        }
    }

    private static void awaitReplica(
            MachineProcesses cluster, String host, String what, Predicate<DescribeReplicaResponse> condition)
            throws Exception {
        await(
                what + " on " + host,
                () -> cluster.describe(host).filter(condition).isPresent());
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
