package io.argosy.chaos.run;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.RunDirectoryCleaner;
import io.argosy.chaos.faulty.FaultControlFile;
import io.argosy.chaos.link.FaultProxy.Direction;
import io.argosy.chaos.run.ChaosFault.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Combinations of faults that have exposed bugs in other systems. */
final class CompoundFaults {

    /** How long the test waits for a new leader. This is longer than an election takes on a busy machine. */
    private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(10);

    /** Messages that were in flight to consumers when the leader was killed are redelivered after 30 s. */
    private static final Duration REDELIVERY_TIMEOUT = Duration.ofSeconds(60);

    private static final long UNCOMMITTED_WRITE_PERIOD_MILLIS = 300;

    /**
     * Kills a leader that has unreplicated entries, and pauses all producers. Acknowledged messages must be delivered
     * even though nothing new is sent.
     */
    static final ChaosFault IDLE_FAILOVER =
            new ChaosFault("the leader dies with entries of its own, and nothing is sent", Kind.KILL, context -> {
                int leader = context.leader();
                List<Direction> ways = context.linkProxies().directionsFromReplica(leader);
                ways.forEach(Direction::block);
                PollingWaiter.pause(UNCOMMITTED_WRITE_PERIOD_MILLIS);
                context.clients().setPaused(true);
                try {
                    context.cluster().kill(leader);
                    // The network proxies still hold bytes that the killed leader had sent. Reset the connections
                    // between replicas, so that those bytes are never delivered.
                    var _ = context.linkProxies().resetPeerConnections();
                    ways.forEach(Direction::heal);
                    if (!PollingWaiter.waitUntil(
                            FAILOVER_TIMEOUT, () -> context.findLeader().isPresent())) {
                        throw new IllegalStateException("no new leader within " + FAILOVER_TIMEOUT.toSeconds() + " s");
                    }
                    HistoryFileTailer tailer = context.tailer();
                    if (!PollingWaiter.waitUntil(REDELIVERY_TIMEOUT, () -> {
                        tailer.catchUp();
                        return tailer.history().outstandingMessageCount(context.groups()) == 0;
                    })) {
                        throw new IllegalStateException("without new messages the old ones are not delivered: "
                                + tailer.history().outstandingMessageCount(context.groups()) + " are missing");
                    }
                } finally {
                    context.clients().setPaused(false);
                }
                context.cluster().restart(leader);
            });

    /** Restarts a majority with empty disks. The Raft group must accept no write while that data is missing. */
    static final ChaosFault MAJORITY_WIPED =
            new ChaosFault("two of three disks are empty after a loss of power", Kind.BEYOND, context -> {
                List<Integer> lost = context.followers(context.leader());
                context.cluster().runScript("kill", "all");
                lost.forEach(replica -> renameDirectory(context.cluster().replicaDirectory(replica), "", ".aside"));
                // Run the restart script in the background. It waits for the replica to become ready, which cannot
                // happen while most disks are empty.
                List<CompletableFuture<?>> starts = new ArrayList<>();
                for (int replica : context.members()) {
                    starts.add(CompletableFuture.supplyAsync(
                            () -> context.cluster().scriptResult("restart", Integer.toString(replica))));
                }
                for (int replica : context.members()) {
                    PollingWaiter.await(
                            "replica " + replica + " lives",
                            () -> context.cluster().isAlive(replica));
                }
                requireNoAcks(context);
                context.cluster().runScript("kill", "all");
                starts.forEach(CompletableFuture::join);
                for (int replica : lost) {
                    RunDirectoryCleaner.delete(
                            context.cluster().replicaDirectory(replica).resolveSibling("broker-" + replica + ".empty"));
                    renameDirectory(context.cluster().replicaDirectory(replica), "", ".empty");
                    renameDirectory(context.cluster().replicaDirectory(replica), ".aside", "");
                }
                context.cluster().runScript("restart", "all");
            });

    static final ChaosFault MAJORITY_FROZEN = new ChaosFault("both followers are paused", Kind.BEYOND, context -> {
        List<Integer> followers = context.followers(context.leader());
        followers.forEach(context.cluster()::pause);
        try {
            requireNoAcks(context);
        } finally {
            followers.forEach(context.cluster()::resume);
        }
    });

    static final ChaosFault MAJORITY_FSYNC_FAILURE =
            new ChaosFault("fsync fails on both followers", Kind.BEYOND, context -> {
                List<Integer> followers = context.followers(context.leader());
                followers.forEach(replica -> context.faultControl(replica).activate(FaultControlFile.FaultKind.ERROR));
                try {
                    requireNoAcks(context);
                } finally {
                    followers.forEach(replica -> context.faultControl(replica).deactivate());
                }
                followers.forEach(context.cluster()::restart);
            });

    private CompoundFaults() {}

    /**
     * Checks that the cluster acknowledges no message that is sent from now on. Called while a majority of the replicas
     * is unavailable. Sends that started earlier may still be acknowledged.
     */
    private static void requireNoAcks(FaultInjectionContext context) {
        long startMillis = context.tailer().history().millisSinceRunStart(System.nanoTime());
        PollingWaiter.pause(1_000);
        context.sleepForFaultDuration();
        context.tailer().catchUp();
        long sentMillis = context.tailer().latestAckedSendStartMillis();
        if (sentMillis > startMillis) {
            throw new IllegalStateException("a message that was sent " + (sentMillis - startMillis)
                    + " ms after the majority was gone was acknowledged");
        }
    }

    private static void renameDirectory(Path directory, String from, String to) {
        try {
            Files.move(
                    directory.resolveSibling(directory.getFileName() + from),
                    directory.resolveSibling(directory.getFileName() + to));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
