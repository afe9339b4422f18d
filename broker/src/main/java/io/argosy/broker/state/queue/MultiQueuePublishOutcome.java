package io.argosy.broker.state.queue;

import java.util.List;

/**
 * The result of applying a log entry that publishes batches to several queues: one outcome per batch, in the order of
 * the entry.
 */
public record MultiQueuePublishOutcome(List<PublishOutcome> batchOutcomes) {}
