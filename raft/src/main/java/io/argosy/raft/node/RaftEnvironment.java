package io.argosy.raft.node;

import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.ThreadFactory;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * A Raft node's injected dependencies other than the disk and the network.
 *
 * @param nanoClock a monotonic clock
 * @param random randomizes election timeouts; used only in the event loop
 * @param uuids generates the UUIDs of new groups
 * @param threads creates the node's threads, which the node then names
 * @param fatalErrors called after a fatal error
 * @param clock the wall clock, used to timestamp the diagnostic files that are written after a fatal error; no Raft
 *     decision depends on it
 */
public record RaftEnvironment(
        LongSupplier nanoClock,
        RandomGenerator random,
        Supplier<UUID> uuids,
        ThreadFactory threads,
        FatalErrorHandler fatalErrors,
        InstantSource clock) {}
