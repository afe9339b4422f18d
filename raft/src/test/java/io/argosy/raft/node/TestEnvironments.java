package io.argosy.raft.node;

import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.ThreadFactory;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Creates the {@link RaftEnvironment} of a replica under test. */
public final class TestEnvironments {
    private TestEnvironments() {}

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
