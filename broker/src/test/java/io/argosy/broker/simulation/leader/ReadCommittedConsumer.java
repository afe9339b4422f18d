package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.CompactionChecker.Queue;
import io.argosy.broker.simulation.checker.KafkaTransactionChecker;
import io.argosy.proto.v2.Message;
import java.util.SplittableRandom;

/** Receives one of the {@link TransactionalTopics} with leases. */
final class ReadCommittedConsumer extends SoleConsumer {

    ReadCommittedConsumer(BrokerSimulation simulation, String name, String topic, SplittableRandom random) {
        super(simulation, name, topic, "*", random);
    }

    private KafkaTransactionChecker checker() {
        return simulation.checker().transactions();
    }

    @Override
    void start() {
        TransactionalTopics.QUEUES.stream()
                .filter(queue -> queue.topic().equals(topic))
                .forEach(queue -> checker().onReaderStarted(name, queue));
        super.start();
    }

    @Override
    void onDelivered(Queue queue, Message message) {
        checker().onDelivered(name, queue, TransactionalTopics.copyOf(message));
    }

    @Override
    void onCommitted(Queue queue, long offset) {
        checker().onAdvanced(name, queue, offset);
    }
}
