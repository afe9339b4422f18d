package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.state.transaction.ProducerTransactionTable.TIMEOUT_MAX;

import java.util.random.RandomGenerator;

/**
 * Gives each idempotent producer a random ID. That needs no replicated counter, so every replica can do it.
 *
 * @param transactional serves the valid requests that have a transactional ID
 */
record InitProducerIdHandler(
        RandomGenerator random, KafkaHandler<InitProducerId.Request, InitProducerId.Response> transactional)
        implements KafkaHandler<InitProducerId.Request, InitProducerId.Response> {
    @Override
    public void handle(InitProducerId.Request request, KafkaCall<InitProducerId.Response> call) {
        if ("".equals(request.transactionalId())) {
            reject(call, KafkaError.INVALID_REQUEST, "the transactional ID is empty");
        } else if ((request.producerId() == -1) != (request.producerEpoch() == -1)) {
            reject(
                    call,
                    KafkaError.INVALID_REQUEST,
                    "the request must have both a producer ID and an epoch, or neither");
        } else if (request.transactionalId() == null) {
            call.respond(new InitProducerId.Response(0, KafkaError.NONE, random.nextLong() >>> 1, (short) 0));
        } else if (request.transactionTimeoutMs() < 1 || request.transactionTimeoutMs() > TIMEOUT_MAX.toMillis()) {
            reject(
                    call,
                    KafkaError.INVALID_TRANSACTION_TIMEOUT,
                    "transaction.timeout.ms must be from 1 to " + TIMEOUT_MAX.toMillis());
        } else {
            transactional.handle(request, call);
        }
    }

    private static void reject(KafkaCall<InitProducerId.Response> call, KafkaError error, String reason) {
        call.respond(new InitProducerId.Response(0, call.rejected(error, reason), -1, (short) -1));
    }
}
