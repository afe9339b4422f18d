package io.argosy.broker.leader.leases;

/** Selects which previously failed messages are redelivered before any new message is delivered. */
enum Redelivery {
    LOWEST,
    /** No failed message, so that a consumer group in backoff is probed with a new message. */
    NONE,
    /** The failed messages in rotation, so that each probe of a consumer group in backoff uses another. */
    ROUND_ROBIN
}
