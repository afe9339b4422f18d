package io.argosy.broker.leader.cluster;

import io.argosy.broker.state.command.TopicSettings;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToIntFunction;

/** Starts the rounds of the owner. One survey runs at a time, and all topics that ask meanwhile share the next. Thread-safe. */
final class PartSurveys {
    private record Result(String own, ToIntFunction<UUID> fences, ClusterView view) {}

    private final BrokerGroupCluster cluster;
    private final BrokerGroupCluster.Dependencies broker;
    private final PartHost host;
    private final BurstDelay burstDelay;

    // Guarded by this.
    private CompletableFuture<Result> next = new CompletableFuture<>();
    private int waitingCount;
    private boolean running;

    PartSurveys(BrokerGroupCluster cluster, BrokerGroupCluster.Dependencies broker, PartHost host) {
        this.cluster = cluster;
        this.broker = broker;
        this.host = host;
        this.burstDelay = new BurstDelay(broker.timers());
    }

    /** Returns a future of the topic's round in a survey that begins after this call. */
    CompletableFuture<PartRound> roundOf(String name, TopicSettings settings) {
        CompletableFuture<Result> result;
        boolean isIdle;
        synchronized (this) {
            waitingCount++;
            result = next;
            isIdle = !running;
            running = true;
        }
        var round = result.thenApply(
                survey -> new PartRound(broker, host, survey.fences, survey.view, survey.own, name, settings));
        if (isIdle) {
            burstDelay.start(this::waitingCount, this::startNext);
        }
        return round;
    }

    private synchronized int waitingCount() {
        return waitingCount;
    }

    private void startNext() {
        CompletableFuture<Result> result;
        synchronized (this) {
            running = waitingCount > 0;
            if (!running) {
                return;
            }
            result = next;
            next = new CompletableFuture<>();
            waitingCount = 0;
        }
        var _ = CompletableFuture.completedFuture(null)
                .thenCompose(started -> survey())
                .whenCompleteAsync(
                        (survey, failure) -> {
                            if (failure == null) {
                                result.complete(survey);
                            } else {
                                result.completeExceptionally(failure);
                            }
                            burstDelay.start(this::waitingCount, this::startNext);
                        },
                        broker.workers());
    }

    private CompletableFuture<Result> survey() {
        String own = broker.ownGroup().get().name();
        var fences = broker.state().topics().parts().copyOfFences();
        var view = cluster.isAlone() ? cluster.survey() : cluster.announce();
        return view.thenApply(current -> new Result(own, fences, current));
    }
}
