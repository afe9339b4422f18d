package io.argosy.cli.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.Broker;
import io.argosy.broker.BrokerConfig;
import io.argosy.broker.ReplicaAddresses;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.embedded.DevPorts;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.server.config.HostPort;
import io.argosy.wire.testing.Background;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code raft bootstrap}, as a script calls it that has just started the brokers. */
final class BootstrapTest {

    @TempDir
    private Path directory;

    private final PortBlockReservation reservation = PortBlockReservation.take(1);
    private final DevPorts ports = reservation.ports();
    private final SortedMap<Integer, ReplicaAddresses> addresses = ports.addresses();
    private final List<Broker> brokers = new ArrayList<>();

    @AfterEach
    void stop() {
        brokers.forEach(Broker::close);
        reservation.close();
    }

    private void start(int id, Path secret) {
        HostPort client = requireNonNull(addresses.get(id)).client();
        brokers.add(Broker.start(
                BrokerConfig.local(
                                id, addresses, client.withPort(0), directory.resolve("broker-" + id), secret, List.of())
                        .withRaft(TestClusters.raftConfig(3)),
                (exitCode, cause) -> {
                    throw new AssertionError("replica " + id + " failed", cause);
                }));
    }

    @Test
    void bootstrapWaitsForBrokersToListen() throws Exception {
        Path secret = Files.writeString(directory.resolve("cluster.secret"), "5".repeat(64));
        String admin = requireNonNull(addresses.get(1)).admin().toString();
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();

        CompletableFuture<Integer> code = CompletableFuture.supplyAsync(
                () -> Run.execute(
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        "raft",
                        "bootstrap",
                        "--admin",
                        admin,
                        "--secret-file",
                        secret.toString(),
                        "--timeout",
                        "2m"),
                Background.THREADS);
        // No broker listens, then only the one that is asked does.
        await().until(() -> err.toString().contains("connection refused"));
        start(1, secret);
        await().until(() -> err.toString().contains("did not say what its store is"));
        start(2, secret);
        start(3, secret);

        assertThat(code.get(2, TimeUnit.MINUTES)).as(err.toString()).isZero();
        assertThat(out.toString()).startsWith("created group ");
        assertThat(err.toString()).contains("retrying for 2m");
    }
}
