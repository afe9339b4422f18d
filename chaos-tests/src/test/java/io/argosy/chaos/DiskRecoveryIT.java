package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.wire.testing.LongRun;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Recovers two disks of one broker group. It replaces a replica, so it is the last user of the shared cluster. */
@ExtendWith(SharedCluster.class)
@Order(Integer.MAX_VALUE)
class DiskRecoveryIT {

    @RegisterExtension
    static final AfterAllCallback STOP_CLUSTER = SharedCluster::stop;

    private static final String TOPIC = "disk-recovery";
    private static final int REPLACEMENT_REPLICA_ID = 4;
    private static final List<String> BODIES = IntStream.range(0, 20)
            .mapToObj(i -> "stored before the disk failed " + i)
            .toList();

    @Test
    @LongRun
    void corruptLogIsRepairedAndAWipedFollowerIsReplaced(TestCluster cluster) throws IOException {
        cluster.runCli("topic", "create", TOPIC, "--queues", "1");
        try (ArgosyClient client = cluster.newClient();
                Producer producer =
                        client.producer().compression(Compression.NONE).build()) {
            BODIES.forEach(body -> producer.send(Message.of(TOPIC, body.getBytes(UTF_8))));
        }
        int leader = cluster.awaitLeader();
        int corrupt = leader % 3 + 1;
        int wiped = corrupt % 3 + 1;
        long committed = await().until(() -> cluster.commitIndex(leader), index -> index > 0);
        await().until(() -> cluster.commitIndex(corrupt) >= committed);

        cluster.runScript("stop", Integer.toString(corrupt));
        flipBitIn(BODIES.get(10), cluster.replicaDirectory(corrupt));
        cluster.restart(corrupt);
        assertServesAllMessagesAsLeader(cluster, corrupt);

        cluster.kill(wiped);
        cluster.wipeData(wiped);
        cluster.replaceReplica(wiped, REPLACEMENT_REPLICA_ID);
        assertServesAllMessagesAsLeader(cluster, REPLACEMENT_REPLICA_ID);

        cluster.stop();
        assertThat(ReplicaLogComparer.compare(cluster, List.of(leader, corrupt, REPLACEMENT_REPLICA_ID), committed))
                .startsWith(ReplicaLogComparer.EQUAL_LOGS_MESSAGE);
    }

    private static void flipBitIn(String body, Path replicaDirectory) throws IOException {
        Path segment;
        try (Stream<Path> files = Files.list(replicaDirectory)) {
            segment = files.filter(file -> file.toString().endsWith(".log"))
                    .max(Path::compareTo)
                    .orElseThrow();
        }
        int position = Files.readString(segment, ISO_8859_1).indexOf(body);
        assertThat(position).as("the position of the message in %s", segment).isPositive();
        BitFlipIT.flipByte(segment, position);
    }

    private static void assertServesAllMessagesAsLeader(TestCluster cluster, int replica) {
        Leadership.transfer(cluster, replica);
        try (RawGrpcClient client = new RawGrpcClient(cluster.replicaAddress(replica), "reader")) {
            // A read may end early until the repair is complete, but it must never return a corrupt message.
            await().ignoreException(StatusRuntimeException.class).until(() -> {
                List<String> served = client.readBodies(TOPIC, 0);
                assertThat(served).isEqualTo(BODIES.subList(0, served.size()));
                return served.size() == BODIES.size();
            });
        }
    }
}
