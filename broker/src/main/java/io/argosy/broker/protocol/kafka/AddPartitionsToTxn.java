package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages that announce a transaction's partitions before KIP-890. Later versions are used only between Kafka's brokers. */
final class AddPartitionsToTxn {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(24, 0, 3, 3, Request.class, Response.class);

    private AddPartitionsToTxn() {}

    record Request(
            String v3AndBelowTransactionalId,
            long v3AndBelowProducerId,
            short v3AndBelowProducerEpoch,
            List<RequestTopic> v3AndBelowTopics) {}

    record RequestTopic(String name, List<Integer> partitions) {}

    record Response(int throttleTimeMs, List<ResponseTopic> resultsByTopicV3AndBelow) {}

    record ResponseTopic(String name, List<ResponsePartition> resultsByPartition) {}

    record ResponsePartition(int partitionIndex, KafkaError partitionErrorCode) {}
}
