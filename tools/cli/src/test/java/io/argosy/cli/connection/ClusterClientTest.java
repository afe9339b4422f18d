package io.argosy.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.RetryingClusterClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code --timeout} against a cluster that takes connections and says nothing. */
final class ClusterClientTest {

    @Command(name = "asking")
    private static final class StubCommand {
        @Mixin
        private final ClusterConnectionOptions connection = new ClusterConnectionOptions();
    }

    @Test
    void hangingRequestTimesOut() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            StubCommand asking = new StubCommand();
            new CommandLine(asking).parseArgs("-e", "127.0.0.1:" + silent.getLocalPort(), "--timeout", "100ms");
            CountDownLatch interrupted = new CountDownLatch(1);

            try (RetryingClusterClient client = asking.connection.client()) {
                assertThatThrownBy(() -> client.request(cluster -> waitForEver(interrupted)))
                        .isInstanceOfSatisfying(
                                CommandFailure.class,
                                failure -> assertThat(failure.exitCode()).isEqualTo(CliExitCodes.NOT_REACHABLE))
                        .hasMessageContaining("did not respond within 100ms");
                assertThat(awaitLatch(interrupted)).isTrue();
            }
        }
    }

    private static boolean waitForEver(CountDownLatch interrupted) {
        try {
            new CountDownLatch(1).await();
            return true;
        } catch (InterruptedException e) {
            interrupted.countDown();
            throw new IllegalStateException(e);
        }
    }

    private static boolean awaitLatch(CountDownLatch latch) {
        try {
            return latch.await(60, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
