package io.argosy.raft.node;

import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftConfig.ElectionTiming;
import io.argosy.raft.RaftConfig.ReplicationLimits;
import io.argosy.raft.RaftConfig.StorageConfig;
import io.argosy.raft.ReplicaId;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ThreadFactory;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Creates the {@link RaftEnvironment} and the configuration of a replica under test. */
public final class TestEnvironments {
    private TestEnvironments() {}

    /** Returns the configuration of a replica of group g1 with default timing and limits. */
    public static RaftConfig config(
            ReplicaId self, Map<ReplicaId, InetSocketAddress> peers, Path directory, StorageConfig storage) {
        InetSocketAddress address = Objects.requireNonNull(peers.get(self));
        return new RaftConfig(
                "g1", self, peers, address, directory, ElectionTiming.DEFAULT, ReplicationLimits.DEFAULT, storage);
    }

    /** Returns an environment whose wall clock treats the monotonic clock as the time since 1970. */
    public static RaftEnvironment of(
            LongSupplier nanoClock,
            RandomGenerator random,
            Supplier<UUID> uuids,
            ThreadFactory threads,
            FatalErrorHandler fatalErrors) {
        return new RaftEnvironment(
                nanoClock, random, uuids, threads, fatalErrors, () -> Instant.EPOCH.plusNanos(nanoClock.getAsLong()));
    }
}
