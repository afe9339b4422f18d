package io.argosy.broker.api;

/**
 * One queue of a topic, as a request names it. The queue need not exist.
 *
 * @param topic the full name, including its namespace
 */
public record QueueName(String topic, int queueId) {}
