package io.argosy.embedded;

import io.argosy.broker.Broker;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/** The former name of {@link EmbeddedBrokerGroup}, which documents the methods. Existing programs refer to it. */
public abstract sealed class Replicas implements AutoCloseable permits EmbeddedBrokerGroup {

    /** Makes the compiler also generate {@link DevCluster#replicas} with its former return type. */
    interface Owner {
        Replicas replicas();
    }

    Replicas() {}

    public abstract Broker broker(int id);

    public abstract List<Integer> dead();

    public abstract int leader();

    public abstract void kill(int id);

    public abstract int killLeader();

    public abstract void start(int id);

    public abstract void advanceTime(Duration time);

    public abstract Duration timeAdvanced();

    /** @deprecated Use {@link #advanceTime}. */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // The public API does not depend on Error Prone's annotations.
    public void pass(Duration time) {
        advanceTime(time);
    }

    /** @deprecated Use {@link #timeAdvanced}. */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // The public API does not depend on Error Prone's annotations.
    public Duration passed() {
        return timeAdvanced();
    }

    public abstract InstantSource clock();

    @Override
    public abstract void close();
}
