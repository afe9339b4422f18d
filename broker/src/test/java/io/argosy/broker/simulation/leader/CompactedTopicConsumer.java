package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CompactionChecker;
import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.proto.v2.Message;
import java.util.List;
import java.util.SplittableRandom;

/** Receives a compacted topic with leases, and possibly with a filter. */
final class CompactedTopicConsumer extends SoleConsumer {

    private final CompactedTopicPlan plan;

    CompactedTopicConsumer(BrokerSimulation simulation, String name, CompactedTopicPlan plan, SplittableRandom random) {
        super(simulation, name, plan.name(), List.of("*", "*", "a", "a || b").get(random.nextInt(4)), random);
        this.plan = plan;
    }

    private CompactionChecker checker() {
        return simulation.checker().compaction();
    }

    @Override
    void start() {
        checker().addGroup(name, tag -> tags.equals("*") || (!tag.isEmpty() && tags.contains(tag)));
        plan.queues().forEach(queue -> checker().onReaderStarted(name, queue));
        super.start();
    }

    @Override
    void onDelivered(Queue queue, Message message) {
        checker().onDelivered(name, simulation.group().lastIndex(), queue, KeyedMessages.copyOf(message), plan.fifo());
    }

    @Override
    void onCommitted(Queue queue, long offset) {
        checker().onCommitted(name, simulation.group().lastIndex(), queue, offset);
    }
}
