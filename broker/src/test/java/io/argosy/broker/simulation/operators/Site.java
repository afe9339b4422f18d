package io.argosy.broker.simulation.operators;

import java.util.Arrays;
import java.util.Optional;

/** The machines of one site, which run either a primary or a standby. */
final class Site {
    final Simulation simulation;
    final StoreNetwork network = new StoreNetwork();

    /** How far the clock of each replica is ahead. */
    final long[] clockSkewMillis;

    private final String name;
    private Optional<Primary> primary = Optional.empty();
    private Optional<Standby> standby = Optional.empty();

    Site(Simulation simulation, String name) {
        this.simulation = simulation;
        this.name = name;
        this.clockSkewMillis = new long[simulation.oneIn(3) ? 3 : 1];
    }

    Optional<Primary> primary() {
        return primary;
    }

    Optional<Standby> standby() {
        return standby;
    }

    Primary replaceClusterWith(Primary next) {
        stop();
        primary = Optional.of(next);
        return next;
    }

    Standby replaceClusterWith(Standby next) {
        stop();
        standby = Optional.of(next);
        return next;
    }

    void stop() {
        primary.ifPresent(Primary::close);
        primary = Optional.empty();
        standby = Optional.empty();
    }

    /** Returns the median of the replicas' clocks, which a running broker group uses. */
    long medianClockMillis() {
        long[] sorted = clockSkewMillis.clone();
        Arrays.sort(sorted);
        return simulation.millis() + sorted[sorted.length / 2];
    }

    void log(String event) {
        simulation.log(name + " " + event);
    }
}
