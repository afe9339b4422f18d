package io.argosy.broker.simulation.leader;

import io.argosy.broker.simulation.checker.KafkaTransactionChecker;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The owner of a transactional ID and a consumer group, which both have its name. It replaces its producer again and again, and looks
 * up the consumer offset that the producers commit.
 */
final class TransactionalApplication {

    final String name;
    final boolean usesNewProtocol;

    /** The InitProducerId requests without a producer ID that have reached a broker. Each can fence a producer. */
    int fencingRequestCount;

    private final BrokerSimulation simulation;
    private final SplittableRandom random;
    private int producerCount;

    TransactionalApplication(
            BrokerSimulation simulation, String name, boolean usesNewProtocol, SplittableRandom random) {
        this.simulation = simulation;
        this.name = name;
        this.usesNewProtocol = usesNewProtocol;
        this.random = random;
    }

    void start() {
        startProducer();
        lookUpOffset();
    }

    private void startProducer() {
        if (simulation.time().millis() > simulation.script().durationMillis()) {
            return;
        }
        int number = ++producerCount;
        var producer = new KafkaTransactionalProducer(
                simulation, this, name + "." + number, () -> replace(number), random.split());
        producer.start();
        simulation.time().schedule(random.nextLong(30 * VirtualTime.SECOND), () -> {
            // A producer that keeps running is a zombie, which its successor must fence.
            if (random.nextBoolean()) {
                producer.stop("crashes");
            } else {
                replace(number);
            }
        });
    }

    /** After a long pause, the open transaction times out before the successor aborts it. */
    private void replace(int producerNumber) {
        long pauseNanosMax = random.nextInt(4) == 0 ? 8 * VirtualTime.SECOND : VirtualTime.SECOND;
        simulation.time().schedule(random.nextLong(pauseNanosMax), () -> {
            if (producerNumber == producerCount) {
                startProducer();
            }
        });
    }

    private void lookUpOffset() {
        KafkaTransactionChecker checker = simulation.checker().transactions();
        int stagedCount = checker.stagedCount(name);
        var request = new OffsetFetchRequestData().setGroupId(name).setRequireStable(true);
        request.topics()
                .add(new OffsetFetchRequestData.OffsetFetchRequestTopic()
                        .setName(TransactionalTopics.ORDERS.name())
                        .setPartitionIndexes(List.of(0)));
        KafkaSocket.toPresumedLeader(simulation, 0, random)
                .ifPresent(socket -> socket.call(request, 7, new OffsetFetchResponseData(), response -> {
                    var result = response.topics().get(0).partitions().get(0);
                    if (result.errorCode() == Errors.NONE.code()) {
                        simulation.checker().transactions().onOffsetLookedUp(name, stagedCount, result.metadata());
                    }
                }));
        simulation.time().schedule(random.nextLong(2 * VirtualTime.SECOND), this::lookUpOffset);
    }
}
