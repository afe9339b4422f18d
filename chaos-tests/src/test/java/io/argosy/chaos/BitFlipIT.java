package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.chaos.ProcessCluster.ScriptResult;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.wire.testing.LongRun;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Flips bits in each file of one replica. The replica is repaired from its peers, or fails to start and says how to
 * recover. Corrupt data is never served, and no send fails.
 */
@LongRun
class BitFlipIT {

    private static final String TOPIC = "rotting";
    private static final int MESSAGES = 1500;
    private static final String BODY_PADDING = "-" + "x".repeat(4000);

    /** After a segment's header, within its first entries. */
    private static final long BIT_FLIP_POSITION = 20_000;

    private static TestCluster cluster;
    private int victimReplicaId;

    @BeforeAll
    static void startAndFill() {
        cluster = TestCluster.start("bitflip", Map.of("ARGOSY_RAFT_SEGMENT_SIZE", "1MiB"));
        try (ArgosyClient client = cluster.newClient();
                // Small batches, so that each segment holds several.
                Producer producer = client.producer().batch(128 << 10, 100).build()) {
            List<CompletableFuture<?>> sends = new ArrayList<>();
            for (int i = 0; i < MESSAGES; i++) {
                sends.add(producer.sendAsync(Message.builder(TOPIC, (i + BODY_PADDING).getBytes(StandardCharsets.UTF_8))
                        .queueIndex(0)
                        .build()));
            }
            CompletableFuture.allOf(sends.toArray(CompletableFuture[]::new)).join();
        }
    }

    @BeforeEach
    void chooseAFollower() {
        victimReplicaId = cluster.awaitLeader() % 3 + 1;
    }

    @AfterAll
    static void assertAllLogsEqual() {
        if (cluster == null) {
            return; // It did not start.
        }
        try (TestCluster stopped = cluster) {
            stopped.stop();
            assertThat(ReplicaLogComparer.compare(stopped)).startsWith(ReplicaLogComparer.EQUAL_LOGS_MESSAGE);
        }
    }

    @Test
    void scrubRepairsCorruptionOnARunningReplica() throws Exception {
        try (SteadyLoad load = new SteadyLoad(cluster, "load")) {
            List<Path> sealed = files(".log");
            sealed.remove(sealed.size() - 1);
            long before = scrub().get("damaged").asLong();
            flipByte(sealed.get(0), Files.size(sealed.get(0)) / 2);
            corruptFirstMessageBody(sealed.get(sealed.size() - 1));
            flipByte(files(".index").get(1), 50);
            flipByte(cluster.replicaDirectory(victimReplicaId).resolve("hardstate"), 9);
            flipByte(cluster.replicaDirectory(victimReplicaId).resolve("tailmark"), 9);
            flipByte(cluster.replicaDirectory(victimReplicaId).resolve("membership"), 9);

            assertThat(scrubAndAssertRepaired()).isGreaterThanOrEqualTo(before + 2);
            awaitHealthy();
            assertVictimServesAllMessages();
            assertThat(load.finish()).isNotEmpty();
        }
    }

    @Test
    void corruptionOnTheLeaderIsNeverServed() throws Exception {
        victimReplicaId = cluster.awaitLeader();
        try (SteadyLoad load = new SteadyLoad(cluster, "load")) {
            List<Path> sealed = files(".log");
            sealed.remove(sealed.size() - 1);
            long before = scrub().get("damaged").asLong();
            for (Path file : sealed) {
                corruptFirstMessageBody(file);
            }

            // Until the repair or a failover, a read is rejected or ends early.
            await().ignoreException(StatusRuntimeException.class).until(() -> servedMessageCount() == MESSAGES);
            assertThat(scrubAndAssertRepaired()).isGreaterThanOrEqualTo(before + sealed.size());
            assertVictimServesAllMessages();
            assertThat(load.finish()).isNotEmpty();
        }
    }

    @Test
    void corruptionInActiveFilesIsRepairedByTheNextStart() throws Exception {
        Path directory = cluster.replicaDirectory(victimReplicaId);
        try (SteadyLoad load = new SteadyLoad(cluster, "load")) {
            List<Path> log = files(".log");
            flipByte(log.get(log.size() - 1), BIT_FLIP_POSITION);
            flipByte(findStateFile("MANIFEST-\\d+"), 9);
            flipByte(findStateFile("CURRENT"), 9);
            flipByte(findStateFile("OPTIONS-\\d+"), 9);
            flipByte(findStateFile("IDENTITY"), 9);
            flipByte(directory.resolve("identity"), 9);

            scrubAndAssertRepaired();
            assertVictimServesAllMessages();

            // The scrub wrote the identity again; RocksDB reads these files of its own at a start only.
            stopVictim();
            cluster.restart(victimReplicaId);
            assertVictimServesAllMessages();
            assertThat(load.finish()).isNotEmpty();
        }
    }

    @Test
    void stoppedCorruptReplicaIsRepairedOrGivesRecoveryAdvice() throws Exception {
        Path directory = cluster.replicaDirectory(victimReplicaId);
        try (SteadyLoad load = new SteadyLoad(cluster, "load")) {
            stopVictim();
            flipByte(files(".log").get(0), BIT_FLIP_POSITION);
            flipByte(files(".index").get(0), 50);
            flipByte(directory.resolve("tailmark"), 9);
            flipByte(directory.resolve("membership"), 9);
            Files.writeString(directory.resolve("LOCK"), "?");
            cluster.restart(victimReplicaId);

            stopVictim();
            List<Path> log = files(".log");
            flipByte(log.get(log.size() - 1), BIT_FLIP_POSITION);
            flipByte(directory.resolve("hardstate"), 9);
            cluster.restart(victimReplicaId);

            stopVictim();
            flipByte(directory.resolve("identity"), 9);
            ScriptResult rejected = cluster.scriptResult("restart", Integer.toString(victimReplicaId));
            assertThat(rejected.exitCode()).isNotZero();
            assertThat(rejected.output())
                    .contains(directory.resolve("identity")
                            + " is corrupt: the identity of the store is unknown. Restore the"
                            + " file, or remove the replica from its group and add it again empty.");
            flipByte(directory.resolve("identity"), 9);
            cluster.restart(victimReplicaId);

            assertVictimServesAllMessages();
            assertThat(load.finish()).isNotEmpty();
        }
    }

    @Test
    void tornLastWriteIsTruncatedOnStartup() throws Exception {
        try (SteadyLoad load = new SteadyLoad(cluster, "load")) {
            cluster.kill(victimReplicaId);
            List<Path> log = files(".log");
            appendTornWrite(log.get(log.size() - 1));

            cluster.restart(victimReplicaId);

            assertVictimServesAllMessages();
            assertThat(load.finish()).isNotEmpty();
        }
    }

    @Test
    void corruptStateIsRestoredFromPeers() throws Exception {
        try (SteadyLoad load = new SteadyLoad(cluster, "load")) {
            // An orderly stop leaves tables.
            stopVictim();
            cluster.restart(victimReplicaId);
            flipByte(findStateFile("\\d+\\.sst"), 9);
            cluster.cliResult("raft", "scrub", "--replica", Integer.toString(victimReplicaId), "--rate", "1000");
            await().until(this::victimIsDown);
            cluster.restart(victimReplicaId);

            stopVictim();
            flipByte(findStateFile("OPTIONS-\\d+"), 9);
            flipByte(findStateFile("IDENTITY"), 9);
            flipByte(findStateFile("\\d+\\.sst"), 9);
            int logLength = cluster.readLog(victimReplicaId).length();
            BooleanSupplier rebuilt =
                    () -> cluster.readLog(victimReplicaId).indexOf("its files were moved aside", logLength) >= 0;
            // Unless opening the store reads that block, the scrub after the start finds it and stops the replica.
            cluster.scriptResult("restart", Integer.toString(victimReplicaId));
            await().until(() -> rebuilt.getAsBoolean() || victimIsDown());
            cluster.start();
            assertThat(rebuilt.getAsBoolean()).as("the state was rebuilt").isTrue();

            assertVictimServesAllMessages();
            assertThat(load.finish()).isNotEmpty();
        }
    }

    private boolean victimIsDown() {
        // The script starts two JVMs, so it only confirms that the process has ended.
        return !TestCluster.isListening(cluster.replicaPort(victimReplicaId))
                && cluster.scriptResult("status").output().contains("broker-" + victimReplicaId + ": down");
    }

    /** A fixed position can be in the padding between two records, which holds no data and has no checksum. */
    private static void corruptFirstMessageBody(Path segment) throws IOException {
        Matcher body =
                Pattern.compile("-xxxx|load-\\d").matcher(Files.readString(segment, StandardCharsets.ISO_8859_1));
        assertThat(body.find()).as("%s has a message", segment).isTrue();
        flipByte(segment, body.start());
    }

    static void flipByte(Path file, long position) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            assertThat(position).as("%s is long enough", file).isLessThan(bytes.length());
            bytes.seek(position);
            int old = bytes.read();
            bytes.seek(position);
            bytes.write(old ^ 4);
        }
    }

    /** Of the victim's log, the oldest first. */
    private List<Path> files(String suffix) throws IOException {
        try (Stream<Path> files = Files.list(cluster.replicaDirectory(victimReplicaId))) {
            return new ArrayList<>(files.filter(file -> file.toString().endsWith(suffix))
                    .sorted()
                    .toList());
        }
    }

    private Path findStateFile(String name) throws IOException {
        try (Stream<Path> files =
                Files.list(cluster.replicaDirectory(victimReplicaId).resolve("state"))) {
            return files.filter(file -> file.getFileName().toString().matches(name))
                    .max(Path::compareTo)
                    .orElseThrow();
        }
    }

    private JsonNode scrub() throws IOException {
        String output = cluster.runCli(
                "raft", "scrub", "--replica", Integer.toString(victimReplicaId), "--rate", "1000", "-o", "json");
        // Progress lines precede the JSON.
        String json = output.substring(output.indexOf('{'));
        return new ObjectMapper().readTree(json).get("replicas").get(0);
    }

    /** Returns the replica's count of corruptions found. */
    private long scrubAndAssertRepaired() throws IOException {
        JsonNode scrubbed = scrub();
        assertThat(scrubbed.get("repaired")).isEqualTo(scrubbed.get("damaged"));
        assertThat(scrubbed.get("open")).isEmpty();
        return scrubbed.get("damaged").asLong();
    }

    private void stopVictim() {
        cluster.runScript("stop", Integer.toString(victimReplicaId));
    }

    private void awaitHealthy() {
        await().untilAsserted(() -> {
            ScriptResult status = cluster.cliResult("cluster", "status", "--timeout", "60s");
            assertThat(status.output()).doesNotContain("!!");
            assertThat(status.exitCode()).isZero();
        });
    }

    private void assertVictimServesAllMessages() {
        Leadership.transfer(cluster, victimReplicaId);
        assertThat(servedMessageCount()).isEqualTo(MESSAGES);
    }

    /** How many messages the victim serves, each of which must be as it was sent. */
    private int servedMessageCount() {
        List<String> bodies = cluster.storedBodies(victimReplicaId, TOPIC);
        for (int i = 0; i < bodies.size(); i++) {
            assertThat(bodies.get(i)).isEqualTo(i + BODY_PADDING);
        }
        return bodies.size();
    }

    /** What a crash in the middle of a write leaves: the first bytes of the last batch once more, after it. */
    private static void appendTornWrite(Path file) throws Exception {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            byte[] content = Files.readAllBytes(file);
            int end = content.length;
            while (end > 0 && content[end - 1] == 0) {
                end--;
            }
            bytes.seek(end);
            bytes.write(content, 0, 100);
        }
    }
}
