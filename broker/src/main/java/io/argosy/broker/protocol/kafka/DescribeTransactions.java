package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages that describe the open or last transaction of transactional IDs. */
final class DescribeTransactions {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(65, 0, 0, 0, Request.class, Response.class);

    private DescribeTransactions() {}

    record Request(List<String> transactionalIds) {}

    record Response(int throttleTimeMs, List<Transaction> transactionStates) {}

    record Transaction(
            KafkaError errorCode,
            String transactionalId,
            String transactionState,
            int transactionTimeoutMs,
            long transactionStartTimeMs,
            long producerId,
            short producerEpoch,
            List<Topic> topics) {}

    record Topic(String topic, List<Integer> partitions) {}
}
