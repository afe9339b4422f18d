package io.argosy.broker.protocol.kafka;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages that list the transactional IDs of a coordinator. */
final class ListTransactions {
    static final KafkaApi<Request, Response> API = new KafkaApi<>(66, 0, 2, 0, Request.class, Response.class);

    private ListTransactions() {}

    /** @param durationFilter selects the IDs whose last transaction began more milliseconds ago; all if it is negative */
    record Request(
            List<String> stateFilters,
            List<Long> producerIdFilters,
            @Wire(since = 1, absent = -1) long durationFilter,
            @Wire(since = 2, nullSince = 0) @Nullable String transactionalIdPattern) {}

    record Response(
            int throttleTimeMs,
            KafkaError errorCode,
            List<String> unknownStateFilters,
            List<Listing> transactionStates) {}

    record Listing(String transactionalId, long producerId, String transactionState) {}
}
