package io.argosy.chaos.run;

import io.argosy.chaos.Cluster;
import io.argosy.chaos.history.History;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Records every leader election in the history, including those caused by machine load rather than by an injected
 * fault.
 */
final class Elections implements AutoCloseable {

    private static final long LOOK_MILLIS = 1_000;

    private final Cluster cluster;
    private final Members members;
    private final History history;
    private final ScheduledExecutorService looking = Executors.newSingleThreadScheduledExecutor();
    private long term;
    private long lookedNanos = System.nanoTime();

    Elections(Cluster cluster, Members members, History history) {
        this.cluster = cluster;
        this.members = members;
        this.history = history;
        var unused = looking.scheduleWithFixedDelay(this::look, 0, LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void look() {
        long now = members.get().stream().mapToLong(cluster::term).max().orElse(0);
        long nanos = System.nanoTime();
        if (now > term) {
            term = now;
            history.faulty(lookedNanos - Campaign.ON_ITS_WAY_NANOS, nanos + Campaign.ON_ITS_WAY_NANOS);
        }
        lookedNanos = nanos;
    }

    @Override
    public void close() {
        looking.shutdownNow();
    }
}
