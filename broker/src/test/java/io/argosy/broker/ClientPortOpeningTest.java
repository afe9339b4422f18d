package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.testing.LongRun;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client port of the first of three replicas to restart. */
@LongRun
final class ClientPortOpeningTest {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();

    private LocalCluster cluster;
    private int port;

    @BeforeEach
    void createStoppedCluster(@TempDir Path directory) throws Exception {
        cluster = LocalCluster.start(directory, 3);
        port = cluster.broker(1).clientAddress().port();
        List.of(1, 2, 3).forEach(cluster::stopBroker);
    }

    @AfterEach
    void stopCluster() {
        cluster.close();
    }

    @Test
    void portIsClosedWhileTheLagIsUnknownAndOpenOnceTheReplicaIsReady() throws Exception {
        cluster.startBroker(1);
        assertThatThrownBy(() -> new Socket(HOST, port).close()).isInstanceOf(ConnectException.class);

        cluster.startBroker(2);
        new Socket(HOST, port).close();
    }

    @Test
    void portThatIsInUseFailsTheStart() throws Exception {
        try (ServerSocket other = new ServerSocket(port, 1, HOST)) {
            assertThatThrownBy(() -> cluster.startBroker(1))
                    .isInstanceOf(ServerStartException.class)
                    .hasMessageContaining("cannot listen on client address 127.0.0.1:" + other.getLocalPort());
        }
    }

    @Test
    void portThatIsTakenBeforeItOpensStopsTheReplica() throws Exception {
        CompletableFuture<Integer> exitCode = new CompletableFuture<>();
        try (Broker broker = Broker.start(cluster.config(1), (code, cause) -> exitCode.complete(code));
                ServerSocket other = new ServerSocket()) {
            other.bind(broker.clientAddress().resolve());
            cluster.startBroker(2);

            assertThat(exitCode.get(60, TimeUnit.SECONDS)).isEqualTo(ExitCode.CANNOT_LISTEN.value());
            assertThat(broker.replicaState().ready()).isFalse();
        }
    }

    @Test
    void portZeroIsBoundAtTheStart() throws Exception {
        BrokerConfig.Listen listen = cluster.config(1).listen();
        var anyPort = new BrokerConfig.Listen(listen.client().withPort(0), listen.peer(), listen.admin(), listen.ops());
        try (Broker broker = Broker.start(cluster.config(1).withListen(anyPort), (code, cause) -> {})) {
            new Socket(HOST, broker.clientAddress().port()).close();
        }
    }
}
