package io.argosy.chaos.run;

import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.history.ChaosHistoryChecker;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Reports every leader election to the history checker, which tolerates redeliveries around an election. This includes
 * elections caused by machine load rather than by an injected fault.
 */
final class LeaderElectionMonitor implements AutoCloseable {

    private static final long POLL_MILLIS = 1_000;

    private final ProcessCluster cluster;
    private final ClusterMembers members;
    private final ChaosHistoryChecker history;
    private final ScheduledExecutorService poller = Executors.newSingleThreadScheduledExecutor();
    private long term;
    private long lastPollNanos = System.nanoTime();

    LeaderElectionMonitor(ProcessCluster cluster, ClusterMembers members, ChaosHistoryChecker history) {
        this.cluster = cluster;
        this.members = members;
        this.history = history;
        var _ = poller.scheduleWithFixedDelay(this::poll, 0, POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void poll() {
        long now = members.replicaIds().stream().mapToLong(cluster::term).max().orElse(0);
        long nanos = System.nanoTime();
        if (now > term) {
            term = now;
            history.onLeaderChanged(lastPollNanos);
            history.onFaultPeriod(
                    lastPollNanos - ChaosRunExecutor.RESPONSE_DELAY_NANOS_MAX,
                    nanos + ChaosRunExecutor.RESPONSE_DELAY_NANOS_MAX);
        }
        lastPollNanos = nanos;
    }

    @Override
    public void close() {
        poller.shutdownNow();
    }
}
