package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ForwardingDisk;
import io.argosy.server.config.HostPort;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.testing.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker that is started on a full disk says so: nothing is wrong with the data folder. */
final class FullDiskStartTest {

    @Test
    void startOnAFullDiskPrintsAdviceAndExitsWithADedicatedExitCode(@TempDir Path directory) throws IOException {
        Path secret = Files.writeString(directory.resolve("cluster.secret"), "0123456789abcdef0123456789abcdef\n");
        TreeMap<Integer, ReplicaAddresses> addresses = new TreeMap<>();
        addresses.put(1, new ReplicaAddresses(freeAddress(), freeAddress(), freeAddress()));
        BrokerConfig config = BrokerConfig.forEmbeddedBroker(
                1, addresses, new HostPort("127.0.0.1", 0), directory.resolve("broker-1"), secret, List.of());
        ForwardingDisk full = new ForwardingDisk(new FileSystemDisk()) {
            @Override
            public DiskFile open(Path file, boolean create) throws IOException {
                throw new DiskFullException("open " + file + ": no room");
            }
        };

        assertThatThrownBy(() ->
                        Broker.start(new BrokerContext(config, InstantSource.system(), (exitCode, cause) -> {}), full))
                .isInstanceOfSatisfying(
                        ServerStartException.class,
                        e -> assertThat(e.exitCode()).isEqualTo(ExitCode.DISK_FULL))
                .hasMessageContaining(directory.toString())
                .hasMessageContaining("free space on it, then start the broker again");
    }

    private static HostPort freeAddress() {
        return new HostPort("127.0.0.1", FreePort.address().getPort());
    }
}
