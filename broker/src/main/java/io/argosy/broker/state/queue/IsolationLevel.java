package io.argosy.broker.state.queue;

/** Tells whether a reader passes open Kafka transactions. Readers of both levels skip aborted records (ADR 88). */
public enum IsolationLevel {
    /** The level of all RocketMQ and Argosy consumers. */
    READ_COMMITTED,
    READ_UNCOMMITTED
}
