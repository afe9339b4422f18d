package io.argosy.broker.protocol.kafka;

import java.util.random.RandomGenerator;

/** Gives each idempotent producer a random ID. That needs no replicated counter, so every replica can do it. */
record InitProducerIdHandler(RandomGenerator random)
        implements KafkaHandler<InitProducerId.Request, InitProducerId.Response> {
    @Override
    public void handle(InitProducerId.Request request, KafkaCall<InitProducerId.Response> call) {
        if ("".equals(request.transactionalId())) {
            reject(call, KafkaError.INVALID_REQUEST, "the transactional ID is empty");
        } else if (request.transactionalId() != null) {
            reject(
                    call,
                    FindCoordinatorHandler.transactionError(call),
                    "transactions are not supported; remove transactional.id");
        } else if ((request.producerId() == -1) != (request.producerEpoch() == -1)) {
            reject(
                    call,
                    KafkaError.INVALID_REQUEST,
                    "the request must have both a producer ID and an epoch, or neither");
        } else {
            call.respond(new InitProducerId.Response(0, KafkaError.NONE, random.nextLong() >>> 1, (short) 0));
        }
    }

    private static void reject(KafkaCall<InitProducerId.Response> call, KafkaError error, String reason) {
        call.respond(new InitProducerId.Response(0, call.rejected(error, reason), -1, (short) -1));
    }
}
