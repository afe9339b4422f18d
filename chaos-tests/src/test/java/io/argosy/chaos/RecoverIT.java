package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.wire.testing.LongRun;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A broker group that lost two of three replicas is recovered by force, and the lost replicas are fenced. */
@LongRun
class RecoverIT {

    private static final int EXIT_REJECTED = 4;
    private static final String TOPIC = "recovered";

    @AutoClose
    private TestCluster cluster;

    @BeforeEach
    void startCluster() {
        cluster = TestCluster.start("recover");
    }

    @Test
    void forcedRecoveryKeepsTheLastReplicaAndFencesTheOthers() {
        List<String> acknowledged = send(0, 100);
        // The two others may have acknowledged the last ones without replica 1, which goes on with what it has.
        long committed = await().until(() -> cluster.commitIndex(cluster.awaitLeader()), index -> index > 0);
        await().until(() -> cluster.commitIndex(1) >= committed);
        assertThat(recover().exitCode()).isEqualTo(EXIT_REJECTED);
        assertThat(recover().output()).contains("in use");
        cluster.kill(1);
        assertThat(recover().output()).contains("a server responds");
        cluster.kill(2);
        cluster.kill(3);
        ProcessCluster.ScriptResult unknownHost = recover("--dead", "3=replica-3.invalid:8082");
        assertThat(unknownHost.exitCode()).as(unknownHost.output()).isEqualTo(EXIT_REJECTED);
        assertThat(unknownHost.output()).contains("'replica-3.invalid'").contains("last IP address");

        ProcessCluster.ScriptResult dryRun = recover();
        assertThat(dryRun.exitCode()).as(dryRun.output()).isZero();
        assertThat(dryRun.output()).contains("would continue with").contains("Nothing was changed");
        assertThat(recover("--execute", "--group", "another").exitCode()).isEqualTo(EXIT_REJECTED);
        ProcessCluster.ScriptResult done = recover("--execute", "--group", "g1");
        assertThat(done.exitCode()).as(done.output()).isZero();

        cluster.restart(1);
        acknowledged.addAll(send(100, 150));

        // Together these two were a majority, and elect a leader among themselves.
        cluster.restartWithoutWaiting(2);
        cluster.restartWithoutWaiting(3);
        await().untilAsserted(() ->
                assertThat(cluster.readLog(2) + cluster.readLog(3)).contains("recovery epoch 1"));
        acknowledged.addAll(send(150, 200));
        assertThat(cluster.storedBodies(1, TOPIC)).isEqualTo(acknowledged);
    }

    private ProcessCluster.ScriptResult recover(String... more) {
        String data = cluster.replicaDirectory(1).toString();
        List<String> command = new ArrayList<>(List.of("raft", "recover", "--data", data));
        command.addAll(List.of("--dead", "2=" + cluster.peerAddress(2), "--dead", "3=" + cluster.peerAddress(3)));
        command.addAll(List.of(more));
        return cluster.cliResult(command.toArray(String[]::new));
    }

    private List<String> send(int from, int to) {
        List<String> ids = new ArrayList<>();
        // Through the name server: it must not believe the replicas of the older epoch.
        try (ArgosyClient client = cluster.newClient();
                Producer producer = client.producer().build()) {
            for (int i = from; i < to; i++) {
                producer.send(Message.builder(TOPIC, ("m" + i).getBytes(StandardCharsets.UTF_8))
                        .queueIndex(0)
                        .build());
                ids.add("m" + i);
            }
        }
        return ids;
    }
}
