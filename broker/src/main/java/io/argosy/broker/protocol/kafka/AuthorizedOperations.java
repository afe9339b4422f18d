package io.argosy.broker.protocol.kafka;

import io.argosy.wire.access.AccessPermission.Resource;

/** Reports what a caller may do, so that its user interface can offer only that. */
@FunctionalInterface
interface AuthorizedOperations {
    int NOT_REPORTED = Integer.MIN_VALUE;

    /** Returns a bit for each of Kafka's operations that the caller may perform on the resource. */
    int operations(KafkaCall<?> call, Resource resource, String name);

    default int ifRequested(boolean requested, KafkaCall<?> call, Resource resource, String name) {
        return requested ? operations(call, resource, name) : NOT_REPORTED;
    }
}
