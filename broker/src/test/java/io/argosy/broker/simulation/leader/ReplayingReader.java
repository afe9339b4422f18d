package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;

/** A Kafka consumer without a consumer group in a {@link SpaceWorkload}, which reads again and again from a random offset. */
record ReplayingReader(SpaceWorkload workload, Queue queue) implements SpaceWorkload.FetchListener {

    void start() {
        BrokerSimulation simulation = workload.simulation();
        workload.fetch(
                queue, workload.random().nextLong(simulation.checker().needs().endOffset(queue) + 1), this);
        simulation.time().schedule(workload.random().nextLong(20 * VirtualTime.SECOND), this::start);
    }

    @Override
    public void onRecord(long offset) {}

    @Override
    public void onSkipped(long from, long to) {
        workload.simulation().checker().losses().onSkipped(queue, from, to);
        workload.simulation().checker().count("skips without a consumer group");
    }

    @Override
    public void onFetched(long nextOffset) {}

    @Override
    public void onOutOfRange() {
        workload.simulation().checker().count("errors without a consumer group");
    }
}
