package io.argosy.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.RetryingClusterClient;
import io.argosy.cli.Run;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** {@code --timeout} against a server that accepts connections and never responds. */
final class ClusterClientTest {

    @Test
    void hangingRequestTimesOut() throws IOException, InterruptedException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var connection = Run.connectionOptions("--timeout 100ms -e 127.0.0.1:" + silent.getLocalPort());
            CountDownLatch interrupted = new CountDownLatch(1);

            try (RetryingClusterClient client = connection.client()) {
                assertThatThrownBy(() -> client.request(cluster -> blockUntilInterrupted(interrupted)))
                        .isInstanceOfSatisfying(
                                CommandFailure.class,
                                failure -> assertThat(failure.exitCode()).isEqualTo(CliExitCodes.NOT_REACHABLE))
                        .hasMessageContaining("did not respond within 100ms");
                assertThat(interrupted.await(60, TimeUnit.SECONDS)).isTrue();
            }
        }
    }

    private static boolean blockUntilInterrupted(CountDownLatch interrupted) {
        try {
            new CountDownLatch(1).await();
            return true;
        } catch (InterruptedException e) {
            interrupted.countDown();
            throw new IllegalStateException(e);
        }
    }
}
