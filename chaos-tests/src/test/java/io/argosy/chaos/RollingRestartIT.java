package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The rolling restart of the manual, while producers of all three client families send. The long run restarts every
 * server, and the remoting clients refresh their routes at the default interval. The ordinary run restarts the leader.
 */
@ExtendWith(SharedCluster.class)
class RollingRestartIT {

    /** This topic has one queue, so a remoting producer's selector chooses among the three replicas. */
    private static final String TOPIC = "rolling";

    private static final String FIFO_TOPIC = "rolling-fifo";
    private static final int SEND_PAUSE_MILLIS = LongRun.ENABLED ? 100 : 200;

    private final List<ClientException> grpcFailures = new CopyOnWriteArrayList<>();
    private final AtomicInteger completedGrpcSendRounds = new AtomicInteger();
    private volatile boolean finished;

    @Test
    @Timeout(600)
    void noSendFails(TestCluster cluster) throws Exception {
        cluster.runCli("topic", "create", TOPIC, "--queues", "1");
        cluster.runCli("topic", "create", FIFO_TOPIC, "--type", "fifo");
        String[] settings = {"pause=" + SEND_PAUSE_MILLIS, "poll=" + (LongRun.ENABLED ? 30_000 : 2000)};
        try (RemotingClientProcess steady = cluster.reusedRemotingClient("4.9.8");
                RemotingClientProcess rare =
                        LongRun.ENABLED ? RemotingClientProcess.start("5.3.3", replicaEndpoints(cluster)) : steady;
                Producer grpc =
                        TestCluster.grpcClient(cluster.endpoints(), false).producer(TOPIC, FIFO_TOPIC);
                SteadyLoad argosy = new SteadyLoad(cluster, TOPIC)) {
            steady.configure("steady", settings);
            rare.configure("rare", settings);
            sendToEachBrokerName(rare);
            steady.request("loading", "load", "ordered", "steady", TOPIC);
            steady.request("loading", "load", "plain", "steady", TOPIC);
            CompletableFuture<Void> grpcLoad =
                    CompletableFuture.runAsync(() -> sendUntilFinished(grpc), Background.THREADS);
            awaitProgress(steady, argosy);

            if (LongRun.ENABLED) {
                cluster.restartNameServers();
            }
            int leader = cluster.awaitLeader();
            for (int replica :
                    LongRun.ENABLED ? List.of(leader % 3 + 1, leader, (leader + 1) % 3 + 1) : List.of(leader)) {
                String drain =
                        "raft drain --wait 1m --replica " + replica + (LongRun.ENABLED ? "" : " --route-refresh 2s");
                assertThat(cluster.runCli(drain.split(" ", -1))).contains("remoting producers", "you can stop it now");
                cluster.runScript("stop", Integer.toString(replica));
                sendToEachBrokerName(rare);
                awaitProgress(steady, argosy);
                cluster.restart(replica);
            }

            finished = true;
            grpcLoad.join();
            steady.request("stopped", "stop");
            argosy.finish();
            assertThat(steady.linesStartingWith("refused")).isEmpty();
            assertThat(grpcFailures).isEmpty();
        } finally {
            finished = true;
        }
    }

    /** A client with these addresses gets its routes from the replicas instead of the name server. */
    private static String replicaEndpoints(TestCluster cluster) {
        return String.join(";", cluster.replicaAddress(1), cluster.replicaAddress(2), cluster.replicaAddress(3));
    }

    private static void sendToEachBrokerName(RemotingClientProcess client) {
        for (String queue : List.of("0", "1", "2")) {
            client.request("sent", "chosen", "rare", TOPIC, queue, "order");
        }
    }

    private void sendUntilFinished(Producer producer) {
        await().forever().pollInterval(Duration.ofMillis(SEND_PAUSE_MILLIS)).until(() -> {
            try {
                producer.send(RocketMqClientFactory.message(TOPIC, "order"));
                producer.send(
                        RocketMqClientFactory.message(FIFO_TOPIC, "key" + completedGrpcSendRounds.get(), "order"));
            } catch (ClientException e) {
                grpcFailures.add(e);
            }
            completedGrpcSendRounds.incrementAndGet();
            return finished;
        });
    }

    private void awaitProgress(RemotingClientProcess remoting, SteadyLoad argosy) {
        int remotingBefore = remoting.linesStartingWith("acked").size();
        int grpcBefore = completedGrpcSendRounds.get();
        argosy.awaitProgress();
        await().until(() -> remoting.linesStartingWith("acked").size() > remotingBefore + 10
                && completedGrpcSendRounds.get() > grpcBefore + (LongRun.ENABLED ? 10 : 3));
    }
}
