package io.argosy.cli.migrate.source;

/**
 * The settings of a RocketMQ consumer group.
 *
 * @param ordered whether gRPC and POP consumers receive messages in order
 * @param maxRetries the number of deliveries after the first one
 * @param retryPolicy the retry policy of RocketMQ 5 as JSON, or an empty string
 */
public record SourceConsumerGroup(
        String name, boolean consumeEnabled, boolean ordered, int retryQueues, int maxRetries, String retryPolicy) {}
