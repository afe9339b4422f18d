package io.argosy.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.ClusterDescription.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class UnresponsiveReplicasTest {

    private static final Replica DISCONNECTED = new Replica(1, "host:1", "host:3", false);
    private static final Replica CONNECTED = new Replica(1, "host:1", "host:3", true);

    private final AtomicLong nowNanos = new AtomicLong();
    private final AtomicInteger probes = new AtomicInteger();
    private final List<Runnable> backgroundProbes = new ArrayList<>();
    private final UnresponsiveReplicas replicas = new UnresponsiveReplicas(nowNanos::get, backgroundProbes::add);
    private volatile boolean frozen = true;

    private Set<Replica> skipped(Replica replica) {
        return replicas.among(List.of(replica), probed -> {
            probes.incrementAndGet();
            return frozen;
        });
    }

    @Test
    void onlyTheFirstRequestWaitsForAProbe() {
        for (int i = 0; i < 5; i++) {
            assertThat(skipped(DISCONNECTED)).containsExactly(DISCONNECTED);
            assertThat(skipped(DISCONNECTED)).containsExactly(DISCONNECTED);
            nowNanos.addAndGet(UnresponsiveReplicas.PROBE_INTERVAL.toNanos());
        }

        assertThat(probes).hasValue(1);
        assertThat(backgroundProbes).hasSize(4);
    }

    @Test
    void replicaThatOnlyTheNameServerCannotReachIsNotSkipped() {
        frozen = false;

        assertThat(skipped(DISCONNECTED)).isEmpty();
    }

    @Test
    void replicaIsUsedAsSoonAsItIsConnectedAgain() {
        skipped(DISCONNECTED);
        frozen = false;

        assertThat(skipped(CONNECTED)).isEmpty();
        assertThat(probes).hasValue(1);
        assertThat(skipped(DISCONNECTED)).isEmpty();
    }

    @Test
    void disconnectedReplicaIsUsedAfterABackgroundProbeHasSucceeded() {
        skipped(DISCONNECTED);
        nowNanos.addAndGet(UnresponsiveReplicas.PROBE_INTERVAL.toNanos());
        skipped(DISCONNECTED);
        backgroundProbes.get(0).run();
        assertThat(skipped(DISCONNECTED)).isNotEmpty();

        frozen = false;
        backgroundProbes.get(0).run();

        assertThat(skipped(DISCONNECTED)).isEmpty();
    }
}
