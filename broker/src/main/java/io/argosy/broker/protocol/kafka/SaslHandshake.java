package io.argosy.broker.protocol.kafka;

import java.util.List;

/** The messages that select a SASL mechanism. After version 0, the tokens follow with a size but without a header. */
final class SaslHandshake {
    static final KafkaApi<Request, Response> API =
            new KafkaApi<>(17, 0, 1, Integer.MAX_VALUE, Request.class, Response.class);

    private SaslHandshake() {}

    record Request(String mechanism) {}

    record Response(KafkaError errorCode, List<String> mechanisms) {}
}
