package io.argosy.cli.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.Broker;
import io.argosy.broker.ReplicaAddresses;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.embedded.DevPorts;
import io.argosy.embedded.PortBlockReservation;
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

/** Runs {@code raft bootstrap} like a script that has just started the brokers. */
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
        brokers.add(TestClusters.startReplica(id, addresses, directory, secret, List.of()));
    }

    @Test
    void bootstrapWaitsForBrokersToListen() throws Exception {
        Path secret = Files.writeString(directory.resolve("cluster.secret"), "5".repeat(64));
        String admin = requireNonNull(addresses.get(1)).admin().toString();
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();

        String[] args = {"raft bootstrap --timeout 2m --admin", admin, "--secret-file", secret.toString()};
        CompletableFuture<Integer> code = CompletableFuture.supplyAsync(
                () -> Run.execute(new PrintWriter(out, true), new PrintWriter(err, true), args), Background.THREADS);
        // At first no broker listens, and then only the one that the command contacts.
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
